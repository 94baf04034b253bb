//! What can't be seen leaves no device, and what can be seen is still there. `VISIBILITY_SEEDS=500` tries more.
//!
//! Poppler decides: a secret can be seen if changing it changes Poppler's picture of its page.

use crate::support::{
    Lab, OnFailure, SavingHost, Status,
    export::Export,
    pdf_files::{unpacked, unpacked_blobs},
    poppler,
    random_boards::{FRAME_SIZE, ROW_LENGTH, RandomBoards, SPACING},
    random_pages::{RandomPages, Secret, Variant},
};
use base64::{Engine, engine::general_purpose::STANDARD};
use bevy_quorum_test_support::seeds::seeds;
use image::RgbImage;
use std::fs;

/// The number of seeds that share a document, because starting the programs takes longer than a page.
const BATCH: usize = 20;
/// Rounding makes up a smaller difference in a colour's channel, and a larger one is clear to see.
const NOISE: u8 = 1;
const CLEAR: u8 = 48;
/// Poppler places the coarse pixels of a cropped picture a little differently.
const STRAYS_MAX: usize = 8;

#[derive(Clone, Copy, Debug, PartialEq)]
enum Sight {
    Hidden,
    Partly,
    Whole,
}

fn count_differences(one: &RgbImage, other: &RgbImage, least: u8) -> usize {
    assert_eq!(one.dimensions(), other.dimensions());
    let differ =
        |(one, other): &(&image::Rgb<u8>, &image::Rgb<u8>)| (0..3).any(|it| one[it].abs_diff(other[it]) > least);
    one.pixels().zip(other.pixels()).filter(differ).count()
}

/// Returns the variants that [`sights`] needs for the secrets of one seed.
fn variants(secrets: &[Secret]) -> Vec<Variant> {
    let alone = |(number, secret): (usize, &Secret)| secret.is_word.then_some(Variant::Alone(number));
    let of_secret = |(number, secret)| [Variant::Changed(number)].into_iter().chain(alone((number, secret)));
    [Variant::Whole].into_iter().chain(secrets.iter().enumerate().flat_map(of_secret)).collect()
}

/// Takes the pictures of one seed's variants. Also returns the picture of the whole.
fn sights(secrets: &[Secret], pictures: &mut impl Iterator<Item = RgbImage>) -> (RgbImage, Vec<Sight>) {
    let whole = pictures.next().unwrap();
    let blank = RgbImage::from_pixel(whole.width(), whole.height(), [255; 3].into());
    let sight = |secret: &Secret| {
        let changed = pictures.next().unwrap();
        let ink = secret.is_word.then(|| count_differences(&pictures.next().unwrap(), &blank, CLEAR));
        match ink {
            _ if count_differences(&whole, &changed, NOISE) == 0 => Sight::Hidden,
            Some(ink) if 100 * count_differences(&whole, &changed, CLEAR) >= 97 * ink => Sight::Whole,
            _ => Sight::Partly,
        }
    };
    let sights = secrets.iter().map(sight).collect();
    (whole, sights)
}

/// Counts the spots of two by two pixels whose colours aren't among those around the same place in the other picture.
/// Thinner lines come from rounding: Poppler draws a picture one pixel larger than a box in the same place.
fn count_strays(one: &RgbImage, other: &RgbImage) -> usize {
    let is_stray = |x: u32, y: u32| {
        let color = one[(x, y)];
        let around = || (0..25).map(|it| other[(x + it % 5 - 2, y + it / 5 - 2)]);
        other[(x, y)] != color
            && (0..3).any(|it| {
                around().all(|near| near[it] > color[it].saturating_add(CLEAR))
                    || around().all(|near| near[it] < color[it].saturating_sub(CLEAR))
            })
    };
    let places = (2..one.height() - 3).flat_map(|y| (2..one.width() - 3).map(move |x| (x, y)));
    places.filter(|(x, y)| (0..4).all(|it| is_stray(x + it % 2, y + it / 2))).count()
}

/// Returns all that a document has as text, including the pixels of its pictures.
fn contents(document: &[u8]) -> String {
    let pictures = poppler::embedded_pictures(document).into_iter().map(|it| String::from_utf8_lossy(&it).into_owned());
    pictures.chain([unpacked(document)]).collect()
}

/// Collects the faults of all seeds, and checks that the seeds have asked for something.
#[derive(Default)]
struct Findings {
    faults: Vec<String>,
    sights: Vec<Sight>,
}

impl Findings {
    /// `letters` are those that Poppler reads on the exported page. `files` are all the contents that have left the device.
    fn check(&mut self, seed: u64, secrets: &[Secret], sights: &[Sight], letters: &str, files: &[(&str, String)]) {
        for (Secret { token, is_word }, sight) in secrets.iter().zip(sights) {
            let leaks = files.iter().filter(|(_, contents)| contents.contains(token)).map(|(name, _)| *name);
            let mut leaks = leaks.chain((*is_word && letters.contains(&token[..1])).then_some("the text"));
            match sight {
                Sight::Hidden if let Some(name) = leaks.next() => {
                    self.faults.push(format!("seed {seed}: {name} has {token}"))
                }
                Sight::Whole if !letters.contains(&token[..4]) => {
                    self.faults.push(format!("seed {seed}: {token} is lost"))
                }
                _ => {}
            }
        }
        self.sights.extend(sights);
    }

    fn compare(&mut self, seed: u64, original: &RgbImage, exported: &RgbImage) {
        let strays = count_strays(original, exported) + count_strays(exported, original);
        if strays > STRAYS_MAX {
            self.faults.push(format!("seed {seed}: {strays} spots look different"));
        }
    }

    fn finish(self) {
        assert!(self.faults.is_empty(), "{} faults:\n{}", self.faults.len(), self.faults.join("\n"));
        let has_both = [Sight::Hidden, Sight::Whole].iter().all(|sight| self.sights.contains(sight));
        assert!(has_both || self.sights.len() < 30, "{:?}", self.sights);
    }
}

pub fn random_pages_reach_others_as_they_look() {
    let mut findings = Findings::default();
    for batch in Vec::from_iter(seeds("VISIBILITY_SEEDS", BATCH as u64)).chunks(BATCH) {
        let _seeds = OnFailure(format!("VISIBILITY_SEEDS={}..{}", batch[0], batch[batch.len() - 1] + 1));
        let [mut pages, mut all_variants] = [RandomPages::new(), RandomPages::new()];
        let secrets: Vec<_> = batch.iter().map(|seed| pages.add(*seed, Variant::Whole)).collect();
        for (seed, secrets) in batch.iter().zip(&secrets) {
            variants(secrets).into_iter().for_each(|variant| _ = all_variants.add(*seed, variant));
        }
        let mut pictures = poppler::pictures(&all_variants.finish(), 144).into_iter();

        let lab = Lab::new();
        let host = SavingHost::start(&lab.path("saves"));
        let [file, saved] = ["pages.pdf", "saved.pdf"].map(|name| lab.path(name).display().to_string());
        fs::write(&file, pages.finish()).unwrap();
        let tutor = lab.whiteboard("tutor", &["--signal", &host.url, "--open", &file]);
        let has_pages =
            |status: &Status| status.elements.get("picture") == Some(&batch.len()) && status.blobs.held == 1;
        tutor.wait("saved pages", |status| has_pages(status) && status.is_saved());
        let link = tutor.invitation();
        tutor.leave();
        // The host's files are encrypted. The pupil gets all of them.
        assert_eq!(lab.whiteboard("pupil", &[&link, "--export", &saved]).end().0, Some(0));
        let saved = fs::read(saved).unwrap();
        let stored = unpacked_blobs(&lab.path("pupil")) + &unpacked(&fs::read(lab.path("pupil/room.redb")).unwrap());
        assert!(stored.contains("%PDF"));

        let files = [("the store", stored), ("the export", contents(&saved))];
        let exported = poppler::letters(&saved).into_iter().zip(poppler::pictures(&saved, 144));
        for ((seed, secrets), (letters, exported)) in batch.iter().zip(&secrets).zip(exported) {
            let (original, sights) = sights(secrets, &mut pictures);
            findings.check(*seed, secrets, &sights, &letters, &files);
            findings.compare(*seed, &original, &exported);
        }
        assert!(pictures.next().is_none());
    }
    findings.finish();
}

pub fn random_boards_are_exported_as_they_look() {
    let mut findings = Findings::default();
    for batch in Vec::from_iter(seeds("VISIBILITY_SEEDS", 6)).chunks(BATCH) {
        let _seeds = OnFailure(format!("VISIBILITY_SEEDS={}..{}", batch[0], batch[batch.len() - 1] + 1));
        let [mut board, mut all_variants] = [RandomBoards::default(), RandomBoards::default()];
        let secrets: Vec<_> = batch.iter().map(|seed| board.add(*seed, Variant::Whole)).collect();
        for (seed, secrets) in batch.iter().zip(&secrets) {
            variants(secrets).into_iter().for_each(|variant| _ = all_variants.add(*seed, variant));
        }
        let export = |drawing: &[u8], ending: &str| Export::of_contents(drawing, ending).file;
        let mut pictures = poppler::pictures(&export(&all_variants.finish(), "pdf"), 96).into_iter();
        let board = board.finish();
        let saved = export(&board, "pdf");
        let svg = String::from_utf8(export(&board, "svg")).unwrap();
        let embedded = svg.split("data:image/png;base64,").skip(1).map(|rest| {
            let picture = image::load_from_memory(&STANDARD.decode(rest.split('"').next().unwrap()).unwrap()).unwrap();
            String::from_utf8_lossy(&picture.into_luma8()).into_owned()
        });
        let files = [("the SVG image", String::from_iter(embedded) + &svg), ("the PDF document", contents(&saved))];

        // A PNG picture is painted from whole elements, so it shows whether too much has been removed.
        let lab = Lab::new();
        fs::write(lab.path("board"), &board).unwrap();
        let png = Export::with(&["--scale", "1"], "--open", &lab.path("board"), "png").file;
        assert!(!String::from_utf8_lossy(&png).contains("excalidraw"));
        let png = image::load_from_memory(&png).unwrap().into_rgb8();
        let view = svg.split("viewBox=\"").nth(1).unwrap().split(' ').take(2);
        let origin: Vec<i32> = view.map(|corner| -corner.parse::<f32>().unwrap().round() as i32).collect();
        for (((seed, secrets), letters), place) in batch.iter().zip(&secrets).zip(poppler::letters(&saved)).zip(0..) {
            let (exported, sights) = sights(secrets, &mut pictures);
            findings.check(*seed, secrets, &sights, &letters, &files);
            for (Secret { token, .. }, _) in secrets.iter().zip(&sights).filter(|(_, sight)| **sight == Sight::Whole) {
                assert!(svg.contains(&token[..4]), "seed {seed}: {token}");
            }
            // Only the PNG picture has the frame's line.
            let inside = |picture: &RgbImage, left: i32, top: i32| {
                let [width, height] = FRAME_SIZE.map(|side| side as u32 - 16);
                image::imageops::crop_imm(picture, left as u32 + 8, top as u32 + 8, width, height).to_image()
            };
            let painted =
                inside(&png, origin[0] + place % ROW_LENGTH * SPACING, origin[1] + place / ROW_LENGTH * SPACING);
            findings.compare(*seed, &painted, &inside(&exported, 0, 0));
        }
        assert!(pictures.next().is_none());
    }
    findings.finish();
}
