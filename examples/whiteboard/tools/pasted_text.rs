//! Turns pasted text into elements: a table for a spreadsheet's cells, a link for an address, and otherwise a text.

use crate::{
    board::{Align, Area, Content, Drawn, ElementId, LineStyle, Look, ShapeKind, steps},
    drawing::letters::Font,
    editor::draft,
    formats::{Item, Link},
};
use bevy::math::Vec2;

/// More cells are pasted as one text.
const CELLS_MAX: usize = 2_000;
/// The space around a cell's text at both sides together, in board pixels.
const PADDING_PX: Vec2 = Vec2::new(32.0, 20.0);

pub fn elements(text: &str, look: Look) -> Option<Vec<Item>> {
    if let Some(rows) = cells(text) {
        return table(&rows, look);
    }
    let address = Some(text.trim()).filter(|word| !word.contains(char::is_whitespace));
    // A file's name or a number with a point isn't meant as an address.
    let address = address.filter(|word| {
        word.contains('@') || ["http://", "https://", "www."].iter().any(|start| word.starts_with(start))
    });
    let fields = address.and_then(Link::typed).and_then(Link::into_fields);
    Some(vec![Item { fields, ..draft::drawn(text, Vec2::ZERO, look.text_px(), look)?.into() }])
}

/// Returns the rows, if tabs divide each into the same number of cells.
fn cells(text: &str) -> Option<Vec<Vec<String>>> {
    let text = text.trim_start_matches('\u{feff}').replace("\r\n", "\n").replace('\r', "\n");
    let mut rest = text.trim_matches('\n');
    let mut rows = vec![Vec::new()];
    for _ in 0..CELLS_MAX {
        let (cell, after) = quoted_cell(rest).unwrap_or_else(|| {
            let (cell, after) = rest.split_at(rest.find(['\t', '\n']).unwrap_or(rest.len()));
            (cell.to_owned(), after)
        });
        rows.last_mut()?.push(cell);
        if after.is_empty() {
            let is_grid = rows.iter().all(|row| row.len() > 1 && row.len() == rows[0].len());
            let is_only_indented = rows.iter().all(|row| row[0].is_empty());
            return (is_grid && !is_only_indented).then_some(rows);
        }
        rows.extend(after.starts_with('\n').then(Vec::new));
        rest = &after[1..];
    }
    None
}

/// Spreadsheets quote a cell with several lines. Returns its text, and what follows it.
fn quoted_cell(text: &str) -> Option<(String, &str)> {
    let inside = text.strip_prefix('"')?;
    let mut end = inside.find('"')?;
    while inside[end..].starts_with("\"\"") {
        end += 2 + inside[end + 2..].find('"')?;
    }
    let after = &inside[end + 1..];
    let is_cell = inside[..end].contains(['\n', '\t', '"']) && (after.is_empty() || after.starts_with(['\t', '\n']));
    is_cell.then(|| (inside[..end].replace("\"\"", "\""), after))
}

/// Returns a group of labelled rectangles.
fn table(rows: &[Vec<String>], look: Look) -> Option<Vec<Item>> {
    let look = Look {
        width: steps(1.0),
        line: LineStyle::Solid,
        fill: None,
        has_sharp_corners: true,
        text_align: Some(Align::Start),
        ..look
    };
    let size = |cell: &String| (Font::of(&look).measure(cell) * look.text_px() + PADDING_PX).ceil();
    let widths: Vec<_> =
        (0..rows[0].len()).map(|column| rows.iter().map(|row| size(&row[column]).x).fold(0.0, f32::max)).collect();
    let groups = [ElementId::random().0].into_iter().collect();
    let mut items = Vec::new();
    let mut corner = Vec2::ZERO;
    for row in rows {
        let height = row.iter().map(|cell| size(cell).y).fold(0.0, f32::max);
        for (cell, width) in row.iter().zip(&widths) {
            let area = Area::between(corner, corner + Vec2::new(*width, height))?;
            items.push(Item {
                groups,
                ..Drawn::shape(ShapeKind::Rectangle, area, look, Content::tidied(cell)).ok()?.into()
            });
            corner.x += width;
        }
        corner = Vec2::new(0.0, corner.y + height);
    }
    Some(items)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn cells_are_read_as_spreadsheets_copy_them() {
        assert_eq!(cells("\tMark\r\nBo\t\r\n").unwrap(), [["", "Mark"], ["Bo", ""]]);
        assert_eq!(cells("\"two\n\"\"lines\"\"\"\t\"Hi\", é").unwrap(), [["two\n\"lines\"", "\"Hi\", é"]]);
        for text in ["", "one\ntwo", "if x:\n\ty", "\tx\n\ty", &"a\tb\n".repeat(CELLS_MAX)] {
            assert_eq!(cells(text), None);
        }
    }
}
