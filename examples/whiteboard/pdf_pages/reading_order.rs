//! Joins the letters of a line in the order in which people type them. Documents draw Hebrew and Arabic in either direction.

use unicode_bidi::{BidiClass, BidiInfo, Level, ParagraphBidiInfo, bidi_class};

/// A wider gap between two letters is a space, as a share of the font size.
const SPACE_MIN: f64 = 0.15;

/// What one glyph stands for.
pub struct Cluster {
    pub letters: String,
    /// Where it begins and ends along its line, and the font size in the same unit.
    pub start: f64,
    pub end: f64,
    pub size: f64,
}

pub fn join(mut clusters: Vec<Cluster>) -> String {
    let has_right_to_left = clusters.iter().any(|cluster| cluster.letters.chars().any(is_right_to_left));
    if has_right_to_left {
        clusters.sort_by(|one, other| one.start.total_cmp(&other.start));
    }
    let mut pieces: Vec<&str> = Vec::new();
    let mut end: Option<f64> = None;
    for cluster in &clusters {
        pieces.extend(end.filter(|end| cluster.start - end > SPACE_MIN * cluster.size).map(|_| " "));
        pieces.push(&cluster.letters);
        // A vowel sign ends before the letter that it belongs to.
        end = Some(end.filter(|_| has_right_to_left).map_or(cluster.end, |end| end.max(cluster.end)));
    }
    if has_right_to_left { in_typed_order(pieces) } else { pieces.concat() }
}

/// Putting text into the order in which it is shown also takes it back. The letters of a ligature are in the typed order already.
fn in_typed_order(mut pieces: Vec<&str>) -> String {
    pieces.retain(|piece| !piece.is_empty());
    let firsts: String = pieces.iter().filter_map(|piece| piece.chars().next()).collect();
    let left_to_right = firsts.chars().filter(|letter| bidi_class(*letter) == BidiClass::L).count();
    let right_to_left = firsts.chars().filter(|letter| is_right_to_left(*letter)).count();
    let level = if right_to_left >= left_to_right { Level::rtl() } else { Level::ltr() };
    let levels = ParagraphBidiInfo::new(&firsts, Some(level)).reordered_levels_per_char(0..firsts.len());
    BidiInfo::reorder_visual(&levels).into_iter().map(|index| pieces[index]).collect()
}

fn is_right_to_left(letter: char) -> bool {
    matches!(bidi_class(letter), BidiClass::R | BidiClass::AL)
}
