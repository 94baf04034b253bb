//! Tests of measuring, shaping, breaking and drawing text.
#![allow(clippy::unwrap_used)]

use super::*;
use crate::board::Content;
use skrifa::{FontRef, MetadataProvider, Tag};

const EXACT: f32 = 0.025;
pub const GREETINGS: [&str; 8] = [
    "你好，世界",
    "歡迎來臺灣",
    "こんにちは、東京タワー",
    "안녕하세요 ㅋㅋ",
    "مَرْحَبًا بالعالم؟ ١٢",
    "שָׁלוֹם עולם",
    "नमस्ते दुनिया।",
    "สวัสดีน้ำ",
];

/// Returns arbitrary mixtures of scripts, marks and control characters.
pub fn hostile_texts() -> impl Iterator<Item = String> {
    let controls = "\n\t\u{85}\u{301}\u{61c}\u{200c}\u{200d}\u{200f}\u{2029}\u{202b}\u{202c}\u{202e}\u{2067}\u{2069}";
    let letters: Vec<char> = [&GREETINGS[4..].concat(), controls, "a1()東。👍த"].concat().chars().collect();
    let letter = move |byte: &u8| letters[usize::from(*byte) % letters.len()];
    (0..100_u32).map(move |seed| blake3::hash(&seed.to_le_bytes()).as_bytes().iter().map(&letter).collect())
}

/// Returns a line's letters from left to right.
fn letters(text: &str) -> Vec<line::Letter> {
    Font::Plain.rows(text, None)[0].line.glyphs.iter().map(|glyph| glyph.letter).collect()
}

fn unshaped(text: &str) -> Vec<line::Letter> {
    text.chars().map(|letter| Font::Plain.letter(letter).0).collect()
}

/// Returns a text's vertices for a font size of one.
fn vertices(text: &str) -> Vec<[f32; 2]> {
    Font::Plain.inside(text, Rect::from_corners(Vec2::ZERO, Font::Plain.measure(text))).letters(0.0).vertices
}

#[test]
fn letters_stay_in_their_area() {
    let area = Rect::new(100.0, 50.0, 300.0, 150.0);
    let triangles = Font::Plain.inside("Agenda\nfür Ödön", area).letters(EXACT);
    assert!(triangles.indices.len() > 300);
    let bounds = triangles.vertices.iter().map(|at| Vec2::from(*at));
    assert!(bounds.clone().all(|at| area.inflate(3.0).contains(at)), "{:?}", bounds.reduce(Vec2::max));
}

#[test]
fn lines_break_between_words_or_inside_long_ones() {
    let font = Font::Handwriting;
    let width = font.measure("Two words").x + 0.01;
    assert_eq!(font.wrapped("Two words and\n\nmore", width), ["Two words", "and", "", "more"]);
    let broken = font.wrapped("Incomprehensibilities", width);
    assert!(broken.len() > 1 && broken.concat() == "Incomprehensibilities", "{broken:?}");
    assert!(broken.iter().all(|line| font.measure(line).x <= width));
    assert_eq!(font.wrapped("abc", 0.0), ["a", "b", "c"]);
}

#[test]
fn a_longer_text_is_wider_and_another_line_makes_it_higher() {
    assert!(Font::Plain.measure("wide").x > Font::Plain.measure("i").x);
    assert_eq!(Font::Plain.measure("a\nb").y, 2.0 * Font::Plain.measure("a").y);
    assert_eq!(Font::Plain.measure("a\n").y, 2.0 * Font::Plain.measure("a").y);
}

#[test]
fn text_becomes_simpler_with_distance() {
    let text = Font::Plain.inside("Notes for Monday", Rect::new(0.0, 0.0, 170.0, 25.0));
    let count = |tolerance| text.letters(tolerance).indices.len() / 3;
    assert!(count(1.0) < count(0.1) && count(0.1) <= count(EXACT));
    assert!(text.is_legible(0.4) && !text.is_legible(0.8));
    assert_eq!(text.bars().indices.len(), 3 * 6);
}

#[test]
fn no_letter_is_more_expensive_than_estimated() {
    let letters = Face::ALL.into_iter().flat_map(|face| {
        let step = if matches!(face, Face::Han | Face::HanExtra | Face::Hangul) { 23 } else { 1 };
        face.metrics().charmap().mappings().step_by(step).filter_map(|(code, _)| char::from_u32(code))
    });
    let mut count = 0;
    for letter in letters.filter_map(|letter| Content::tidied(&letter.to_string())) {
        for font in Font::all() {
            let vertices =
                font.inside(letter.as_str(), Rect::new(0.0, 0.0, 20.0, 20.0)).letters(EXACT).vertices.len() as u64;
            let typeface = if matches!(font, Font::Excalidraw(_)) { Typeface::Matching } else { Typeface::Sans };
            assert!(
                vertices <= 3 * typeface.cost_factor() * letter.cost(),
                "{letter:?} has {vertices} vertices in {font:?}"
            );
        }
        count += 1;
    }
    assert!(count > 500, "{count}");
}

#[test]
fn emoji_are_drawn_and_missing_letters_are_found() {
    for font in [Font::Plain, Font::Handwriting] {
        assert_eq!(font.first_missing("Yes 👍🏽\n❤\u{fe0f}"), None);
        assert_eq!(font.measure("❤\u{fe0f}"), font.measure("❤"));
        assert_eq!(font.first_missing("In தமிழ்"), Some('த'));
        assert!(!font.inside("த", Rect::new(0.0, 0.0, 20.0, 20.0)).letters(EXACT).indices.is_empty());
    }
}

#[test]
fn common_symbols_are_drawn_in_every_font() {
    for font in Font::all() {
        assert_eq!(
            font.first_missing("H₂O aₙ 10⁻³ eⁱ ℝℕℤℚℂ ⅓ ⅣⅧⅫⅷ ⌊x⌋ ⇌ ⟨v\u{20d7}⟩ ⩽ 𝑥 ℏ ℃ Å ‰ ″ [ˈθɪŋkə] ἀρχή Қазақ nǐ ₽"),
            None
        );
        assert_eq!(font.first_missing("✅ ⚙ ✏ 🗑 🚢 ✓ ⇒ ≤ ★ ⌘ ┌─┐"), None);
    }
}

#[test]
fn columns_line_up_in_the_fixed_width_font() {
    let widths = ["item    kg", "iiii     1", "WWWW    22", "│ größe ─┤"].map(|line| Font::Mono.measure(line).x);
    assert_eq!(widths, [widths[0]; 4]);
    assert_ne!(Font::Plain.measure("iiii"), Font::Plain.measure("WWWW"));
}

#[test]
fn texts_in_all_scripts_are_drawn_at_about_their_estimated_cost() {
    for text in GREETINGS {
        assert_eq!(Font::Handwriting.first_missing(text), None);
        let (vertices, cost) = (vertices(text).len() as u64, Content::tidied(text).unwrap().cost());
        assert!((cost / 5..cost * 3 / 2).contains(&vertices), "{text} has {vertices} vertices, and costs {cost}");
    }
}

#[test]
fn fetched_fonts_have_the_same_glyphs_as_their_metrics() {
    for face in Face::ALL {
        let fetched = FontRef::new(face.file().bytes().unwrap()).unwrap();
        for tag in [b"cmap", b"GSUB", b"GPOS"].map(Tag::new) {
            let [ours, theirs] = [face.metrics(), &fetched].map(|font| font.table_data(tag).map(|it| it.as_bytes()));
            assert!(ours == theirs, "{tag} of {face:?}");
        }
    }
}

#[test]
fn hebrew_runs_from_right_to_left_around_numbers_and_latin_words() {
    assert_eq!(letters("\u{5d0}\u{5d1} 12 (ab)!"), unshaped("!(ab) 12 \u{5d1}\u{5d0}"));
    assert_eq!(letters("ab \u{5d0} \u{5d1}!"), unshaped("ab \u{5d1} \u{5d0}!"));
    assert_eq!(letters("\u{202e}ab \u{5d0}"), unshaped(" ab \u{5d0}"), "overrides have no effect");
}

#[test]
fn arabic_letters_join_and_a_devanagari_vowel_precedes_its_consonant() {
    let alone = letters("س")[0];
    assert!(!letters("سسس").contains(&alone) && letters("س\u{200c}س").contains(&alone));
    assert_eq!(letters("कि")[1], letters("क")[0]);
}

#[test]
fn marks_cannot_pile_up() {
    for (letter, mark) in [("ก", "\u{e49}"), ("ب", "\u{651}\u{200d}"), ("क", "\u{951}"), ("a", "\u{301}")] {
        assert!(vertices(&(letter.to_owned() + &mark.repeat(300))).iter().all(|[_, y]| y.abs() < 2.0), "{letter}");
    }
}

#[test]
fn hostile_texts_lose_no_letters_and_stay_within_their_cost() {
    for text in hostile_texts() {
        assert!(vertices(&text).len() as u64 <= 3 * Content::tidied(&text).unwrap().cost(), "{text:?}");
        let visible = |text: &str| text.replace(char::is_whitespace, "");
        Font::all().for_each(|font| assert_eq!(visible(&font.wrapped(&text, 2.0).concat()), visible(&text)));
        Font::Plain.above(&text, 20.0, Rect::new(0.0, 0.0, 50.0, 50.0)).bars();
    }
}

/// If this fails, people with different versions see different lines. `tests/browser/fonts.test.mjs` compares a page
/// with the native program.
#[test]
fn lines_break_at_the_recorded_places() {
    assert_eq!(Font::Plain.wrapped("A 你好，世界。「再见」", 3.0), ["A 你", "好，世", "界。", "「再", "见」"]);
    assert_eq!(Font::Plain.wrapped("ที่นี่", 0.0), ["ที่", "นี่"]);
    let text = format!("Grüße an alle, привет 👍 {}", GREETINGS.join(" "));
    let mut hasher = crc32fast::Hasher::new();
    for font in [Font::Plain, Font::Handwriting] {
        hasher.update(&font.measure(&text).x.to_le_bytes());
        (1..100).for_each(|width| hasher.update(font.wrapped(&text, width as f32 / 7.0).join("\n").as_bytes()));
    }
    assert_eq!(hasher.finalize(), 2_986_269_935);
}
