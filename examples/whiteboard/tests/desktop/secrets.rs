//! Nothing that a page doesn't show reaches another person. `SECRET_SEEDS=100` tries more documents.
//!
//! `homework.rs` takes the same documents through the clipboard and the library.

use crate::support::{
    Lab, OnFailure, SavingHost, Status,
    export::Export,
    homework,
    pdf_files::{scan, unpacked, unpacked_blobs},
    poppler,
    secret_documents::{SecretDocument, has_secret},
};
use bevy_quorum_test_support::seeds::seeds;
use std::{fs, path::Path};

fn differing_pixels(one: &[u8], one_page: usize, other: &[u8], other_page: usize) -> usize {
    let draw = |file, page| poppler::run(&format!("pdftoppm -gray -r 72 -cropbox -f {page} -l {page} FILE"), file);
    let [one, other] = [draw(one, one_page), draw(other, other_page)];
    assert_eq!(one.len(), other.len());
    one.iter().zip(&other).filter(|(one, other)| one.abs_diff(**other) > 32).count()
}

pub fn a_secret_reaches_no_host_no_pupil_and_no_export() {
    for seed in seeds("SECRET_SEEDS", 3) {
        let _seed = OnFailure(format!("SECRET_SEEDS={seed}..{}", seed + 1));
        let secret = SecretDocument::new(seed);
        assert!(has_secret(&unpacked(&secret.file)));
        let lab = Lab::new();
        let host = SavingHost::start(&lab.path("saves"));
        let file = lab.path("sheets.pdf").display().to_string();
        fs::write(&file, &secret.file).unwrap();
        let pages = secret.list();
        let arguments = ["--signal", &host.url, "--open", &file, "--pages", &pages];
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
        for (place, page) in (1..).zip(&secret.chosen) {
            assert_eq!(differing_pixels(&secret.file, *page, &saved, place), 0, "page {page}");
        }
    }
}

pub fn the_other_half_of_a_sheet_and_a_hidden_layer_stay_behind() {
    for name in ["split-spread.pdf", "hidden-layer.pdf"] {
        let saved = Export::with(&["--pages", "1"], "--open", &homework(name), "pdf").flawless(name);
        assert_eq!(poppler::texts(&saved), ["Exercise: 6 x 7 ="], "{name}");
        assert!(!unpacked(&saved).to_lowercase().contains("solution") && !unpacked(&saved).contains("OCG"), "{name}");
    }
}

pub fn a_scan_keeps_its_invisible_text_for_searching_except_where_it_is_blacked_out() {
    let words = "BT /F 20 Tf 3 Tr 30 140 Td (Recognised) Tj 0 -100 Td (Secret) Tj ET";
    let saved = Export::of_contents(&scan(302, &format!("{words} 20 30 100 30 re f")), "pdf").flawless("the scan");
    assert_eq!(poppler::texts(&saved), ["Recognised"]);
}

pub fn a_covered_word_is_in_no_text_no_link_and_no_heading() {
    for entry in fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/support/covered")).unwrap() {
        let path = entry.unwrap().path();
        let original = fs::read(&path).unwrap();
        assert!(unpacked(&original).contains("Hidden42"));
        let name = path.display().to_string();
        let saved = Export::of("--open", &path, "pdf").flawless(&name);
        assert!(!unpacked(&saved).contains("Hidden") && !poppler::texts(&saved).concat().contains("Hidden"), "{name}");
        // The board gives a pen's line round ends.
        assert!(name.contains("marker") || differing_pixels(&original, 1, &saved, 1) == 0, "{name}");
    }
}
