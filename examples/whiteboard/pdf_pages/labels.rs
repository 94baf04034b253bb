//! Reads the numbers that are printed on a document's pages, such as "iv" in a preface.

use crate::{copier::name_in, fields::decoded, links::tree_entries};
use hayro::hayro_syntax::{Pdf, object::Dict};
use std::collections::BTreeMap;

/// A longer label is cut off.
const LETTERS_MAX: usize = 16;
const ROMAN: [(usize, &str); 13] = [
    (1_000, "m"),
    (900, "cm"),
    (500, "d"),
    (400, "cd"),
    (100, "c"),
    (90, "xc"),
    (50, "l"),
    (40, "xl"),
    (10, "x"),
    (9, "ix"),
    (5, "v"),
    (4, "iv"),
    (1, "i"),
];

/// Returns a label for each page, or none if the document doesn't say.
pub fn read(document: &Pdf) -> Vec<String> {
    let catalog: Dict = document.xref().get(document.xref().root_id()).unwrap_or_default();
    let entries = tree_entries(catalog.get("PageLabels"), "Nums").into_iter();
    let ranges: BTreeMap<usize, Dict> = entries
        .filter_map(|(first, style)| Some((first.into_number()?.as_i64().try_into().ok()?, style.into_dict()?)))
        .collect();
    let label = |page: usize| ranges.range(..=page).next_back().map(|(first, style)| label(style, page - first));
    (0..document.pages().len()).map(label).collect::<Option<_>>().unwrap_or_default()
}

fn label(style: &Dict, pages_before: usize) -> String {
    let number = usize::from(style.get::<u16>("St").unwrap_or(1).max(1)) + pages_before;
    let counter = match &*name_in(style, "S") {
        "D" => number.to_string(),
        "r" => roman(number),
        "R" => roman(number).to_uppercase(),
        "a" => letters(number),
        "A" => letters(number).to_uppercase(),
        _ => String::new(),
    };
    let prefix = style.get("P").and_then(decoded).unwrap_or_default();
    prefix.chars().chain(counter.chars()).filter(|letter| !letter.is_control()).take(LETTERS_MAX).collect()
}

fn roman(mut number: usize) -> String {
    let mut text = String::new();
    for (value, digits) in ROMAN {
        text += &digits.repeat(number / value);
        number %= value;
    }
    text
}

/// After z come aa, bb and so on.
fn letters(number: usize) -> String {
    char::from(b'a' + ((number - 1) % 26) as u8).to_string().repeat(number.div_ceil(26))
}
