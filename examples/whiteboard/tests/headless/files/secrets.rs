//! Nothing that a page doesn't show reaches another person, unless its owner was warned. `SECRET_SEEDS=100` tries more documents.
//!
//! `desktop::homework` takes the same documents through the clipboard and the library.

use super::*;
use crate::support::{
    SavingHost, Status, homework,
    pdf_files::{document, stream, unpacked, unpacked_blobs},
    poppler,
    secret_documents::{SecretDocument, has_secret},
};
use bevy_quorum_test_support::seeds::seeds;

const WARNING: &str = "With --page-pictures, the board gets only what you see";

fn differing_pixels(one: &[u8], one_page: usize, other: &[u8], other_page: usize) -> usize {
    let draw = |file, page| poppler::run(&format!("pdftoppm -gray -r 72 -cropbox -f {page} -l {page} FILE"), file);
    let [one, other] = [draw(one, one_page), draw(other, other_page)];
    assert_eq!(one.len(), other.len());
    one.iter().zip(&other).filter(|(one, other)| one.abs_diff(**other) > 32).count()
}

#[test]
fn a_secret_reaches_no_host_no_pupil_and_no_export() {
    for seed in seeds("SECRET_SEEDS", 3) {
        println!("SECRET_SEEDS={seed}..{}", seed + 1);
        let secret = SecretDocument::new(seed);
        assert!(has_secret(&unpacked(&secret.file)));
        let lab = Lab::new();
        let host = SavingHost::start(&lab.path("saves"));
        let file = lab.path("sheets.pdf").display().to_string();
        fs::write(&file, &secret.file).unwrap();
        let pages = secret.list();
        let mut arguments = vec!["--signal", &host.url, "--open", &file, "--pages", &pages];
        if secret.needs_warning {
            let Export { messages, file, .. } = Export::with(&["--pages", &pages], "--open", file.as_ref(), "pdf");
            assert!(messages.contains(WARNING) && has_secret(&unpacked(&file)), "{messages}");
            arguments.push("--page-pictures");
        }
        let has_pages = |status: &Status| status.elements.get("picture") == Some(&3) && status.blobs.held == 1;
        let tutor = lab.whiteboard("tutor", &arguments);
        tutor.wait("saved pages", |status| has_pages(status) && status.is_saved());
        let link = tutor.invitation();
        assert_eq!(tutor.leave(), (Some(0), String::new()));

        // The host's files are encrypted. The pupil gets all of them.
        let pupil = lab.whiteboard("pupil", &[&link]);
        pupil.wait("the pages", has_pages);
        pupil.leave();
        let stored = unpacked_blobs(&lab.path("pupil"));
        assert!(stored.contains("Exercise") && !has_secret(&stored));
        assert!(!has_secret(&unpacked(&fs::read(lab.path("pupil/room.redb")).unwrap())));

        let _tutor = lab.whiteboard("tutor", &[]);
        let export = |name: &str| {
            let path = lab.path(name);
            assert_eq!(lab.whiteboard("pupil", &["--export", path.to_str().unwrap()]).end(), (Some(0), String::new()));
            fs::read(path).unwrap()
        };
        let saved = export("saved.pdf");
        assert!(!has_secret(&unpacked(&saved)) && !has_secret(&poppler::texts(&saved).concat()));
        assert!(!has_secret(&unpacked(&export(["saved.svg", "saved.excalidraw", "saved.png"][seed as usize % 3]))));
        for (place, page) in (1..).zip(&secret.chosen).filter(|_| !secret.needs_warning) {
            assert_eq!(differing_pixels(&secret.file, *page, &saved, place), 0, "page {page}");
        }
    }
}

#[test]
fn the_other_half_of_a_sheet_and_a_hidden_layer_stay_behind() {
    for name in ["split-spread.pdf", "hidden-layer.pdf"] {
        let saved = Export::with(&["--pages", "1"], "--open", &homework(name), "pdf").flawless(name);
        assert_eq!(poppler::texts(&saved), ["Exercise: 6 x 7 ="], "{name}");
        assert!(!unpacked(&saved).to_lowercase().contains("solution") && !unpacked(&saved).contains("OCG"), "{name}");
    }
}

/// Returns a page of 300 × 200 points whose scan fills this width.
fn scan(width: u32, on_top: &str) -> Vec<u8> {
    document(&[
        "<</Type/Catalog/Pages 2 0 R>>".to_owned(),
        "<</Type/Pages/Kids[3 0 R]/Count 1>>".to_owned(),
        "<</Type/Page/Parent 2 0 R/MediaBox[0 0 300 200]/Contents 4 0 R\
         /Resources<</XObject<</Scan 5 0 R>>/Font<</F<</Type/Font/Subtype/Type1/BaseFont/Helvetica>>>>>>>>"
            .to_owned(),
        stream("", &format!("q {width} 0 0 200 0 0 cm /Scan Do Q {on_top}")),
        stream("/Subtype/Image/Width 8/Height 8/BitsPerComponent 8/ColorSpace/DeviceGray", &"Scanned!".repeat(8)),
    ])
}

#[test]
fn a_cropped_or_patched_scan_gets_a_warning_when_it_is_added_and_exported() {
    for (file, problem) in
        [(scan(600, ""), "A picture is cropped on"), (scan(300, "1 g 50 50 90 20 re f"), "A box covers")]
    {
        let Export { code, messages, .. } = Export::of_contents(&file, "pdf");
        assert_eq!((code, messages.matches(problem).count()), (Some(0), 2), "{messages}");
    }
}

#[test]
fn a_whole_scan_keeps_its_invisible_text_for_searching() {
    let saved =
        Export::of_contents(&scan(302, "BT /F 20 Tf 3 Tr 30 90 Td (Recognised) Tj ET"), "pdf").flawless("the scan");
    assert_eq!(poppler::texts(&saved), ["Recognised"]);
}
