//! What the properties panel shows as chosen: the look of new elements, or what the selected ones have in common.

use crate::{
    board::{Kind, LineStyle, Look, Record, Rgb, STEPS_PER_PX, ShapeKind},
    drawing::font_size,
    editor::{Draft, Tool, Toolbox},
};

/// Each choice is `None` if the selected elements differ.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Choices {
    pub color: Option<Rgb>,
    pub width: Option<u16>,
    pub fill: Option<Option<Rgb>>,
    pub opacity: Option<u8>,
    pub line: Option<LineStyle>,
    pub is_sketchy: Option<bool>,
    pub has_sharp_corners: Option<bool>,
    /// In board pixels.
    pub text_size: Option<f32>,
    pub parts: Parts,
    /// The number of selected elements.
    pub selected: usize,
}

/// Which parts of a look make a difference.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Parts {
    pub has_line: bool,
    /// Whether the line can be dashed or look drawn by hand.
    pub has_line_style: bool,
    pub has_inside: bool,
    pub has_corners: bool,
    pub has_text: bool,
}

impl Parts {
    const STROKE: Self =
        Self { has_line: true, has_line_style: false, has_inside: false, has_corners: false, has_text: false };
    const TEXT: Self = Self { has_line: false, has_text: true, ..Self::STROKE };
    const PICTURE: Self = Self { has_line: false, ..Self::STROKE };

    /// Returns whether the element can look made by hand.
    fn has_hand(self) -> bool {
        self.has_line_style || self.has_text
    }

    fn of(kind: ShapeKind) -> Self {
        match kind {
            ShapeKind::Text => Self::TEXT,
            _ => {
                let (has_inside, has_corners) = (kind.is_closed(), kind == ShapeKind::Rectangle);
                Self { has_line_style: true, has_inside, has_corners, ..Self::STROKE }
            }
        }
    }
}

impl Choices {
    /// Returns the look of what a tool will add. Returns `None` if it adds nothing.
    pub fn of_tool(toolbox: &Toolbox) -> Option<Self> {
        let parts = match toolbox.tool {
            Tool::Pen => Parts::STROKE,
            Tool::Shape(kind) => Parts::of(kind),
            Tool::Text | Tool::Note => Parts::TEXT,
            Tool::Frame | Tool::Select | Tool::Eraser | Tool::Hand | Tool::Laser | Tool::Dropper => return None,
        };
        Some(Self::of(toolbox.look, toolbox.text_size(), parts))
    }

    /// Returns the look of the text that this person is writing.
    pub fn of_draft(draft: &Draft) -> Self {
        let has_inside = draft.kind().is_closed();
        Self::of(draft.look, draft.font_size, Parts { has_inside, ..Parts::TEXT })
    }

    /// Returns what the selected elements have in common, or `None` if nothing is selected.
    pub fn of_selected<'a>(selected: impl Iterator<Item = &'a Record>) -> Option<Self> {
        let each = selected.map(|record| {
            let parts = match record.drawn.kind {
                Kind::Stroke => Parts::STROKE,
                Kind::Picture => Parts::PICTURE,
                Kind::Shape(kind) => Parts { has_text: record.drawn.text.is_some(), ..Parts::of(kind) },
            };
            let size = font_size(&record.drawn).unwrap_or_default();
            Self { selected: 1, ..Self::of(record.drawn.look, size, parts) }
        });
        each.reduce(Self::common)
    }

    fn of(look: Look, text_size: f32, parts: Parts) -> Self {
        Self {
            color: Some(look.color),
            width: Some(look.width),
            fill: Some(look.fill),
            opacity: Some(look.opacity),
            line: Some(look.line),
            is_sketchy: Some(look.is_sketchy),
            has_sharp_corners: Some(look.has_sharp_corners),
            text_size: Some(text_size.round()),
            parts,
            selected: 0,
        }
    }

    /// Returns what two choices have in common. Only parts that both have are compared.
    fn common(self, other: Self) -> Self {
        let (a, b) = (self.parts, other.parts);
        Self {
            color: both(self.color, other.color, (true, true)),
            width: both(self.width, other.width, (a.has_line, b.has_line)),
            fill: both(self.fill, other.fill, (a.has_inside, b.has_inside)),
            opacity: both(self.opacity, other.opacity, (true, true)),
            line: both(self.line, other.line, (a.has_line_style, b.has_line_style)),
            is_sketchy: both(self.is_sketchy, other.is_sketchy, (a.has_hand(), b.has_hand())),
            has_sharp_corners: both(self.has_sharp_corners, other.has_sharp_corners, (a.has_corners, b.has_corners)),
            text_size: both(self.text_size, other.text_size, (a.has_text, b.has_text)),
            parts: Parts {
                has_line: a.has_line || b.has_line,
                has_line_style: a.has_line_style || b.has_line_style,
                has_inside: a.has_inside || b.has_inside,
                has_corners: a.has_corners || b.has_corners,
                has_text: a.has_text || b.has_text,
            },
            selected: self.selected + other.selected,
        }
    }

    /// Returns whether a width in board pixels is chosen.
    pub fn has_width(&self, width: f32) -> bool {
        self.width == Some((width * STEPS_PER_PX) as u16)
    }
}

/// Returns a value that two elements share. If only one of them has such a part, its value counts.
fn both<T: PartialEq>(one: Option<T>, other: Option<T>, has_part: (bool, bool)) -> Option<T> {
    match has_part {
        (true, false) => one,
        (false, true) => other,
        _ => one.filter(|value| other.as_ref() == Some(value)),
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn only_what_all_elements_share_is_chosen() {
        let look = Look::plain([1; 3], 16);
        let shape = |look| Choices { selected: 1, ..Choices::of(look, 0.0, Parts::of(ShapeKind::Diamond)) };
        let other = Look { width: 32, fill: Some([9; 3]), ..look };
        let common = shape(look).common(shape(other));
        assert_eq!((common.color, common.width, common.fill), (Some([1; 3]), None, None));
        assert_eq!(common.selected, 2);
        let text = Choices::of(Look::plain([1; 3], 99), 28.0, Parts::TEXT);
        let mixed = shape(look).common(text);
        assert_eq!((mixed.width, mixed.text_size), (Some(16), Some(28.0)), "a text has no width");
    }
}
