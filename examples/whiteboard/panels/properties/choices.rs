//! What the properties panel offers and shows as chosen: the look of new elements, or what the selected ones have in common.

use crate::{
    board::{Align, Area, Drawn, Kind, Look, LookChange, Record, Rgb, ShapeKind, steps},
    drawing::font_size,
    editor::{Draft, Tool, Toolbox},
};

/// The state of one part of a look.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Choice {
    /// The part makes no difference to any of the elements.
    Absent,
    Common(LookChange),
    Mixed,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Choices {
    /// In the order of [`Look::parts`].
    parts: [Choice; Look::PARTS],
    /// The number of selected elements.
    pub selected: usize,
    pub has_frame: bool,
}

impl Choices {
    pub const NONE: Self = Self { parts: [Choice::Absent; Look::PARTS], selected: 0, has_frame: false };

    /// Returns the look of what a tool will add. Returns `None` if it adds nothing.
    pub fn of_tool(toolbox: &Toolbox) -> Option<Self> {
        let look = toolbox.look;
        Some(match toolbox.tool {
            Tool::Pen => Self::of(look, |part| applies(part, Kind::Stroke, &look, false)),
            Tool::Highlighter => Self::of(toolbox.stroke_look(), |part| matches!(part, LookChange::Color(_))),
            Tool::Shape(kind) => Self::of_element(&Drawn::shape(kind, Area::default(), look, None).ok()?),
            Tool::Text => Self::of_text(ShapeKind::Text, look),
            Tool::Note => Self::of_text(ShapeKind::Rectangle, look)
                .without(|part| matches!(part, LookChange::Fill(_) | LookChange::LabelColor(_))),
            _ => return None,
        })
    }

    /// Returns the look of the text that this person is writing.
    pub fn of_draft(draft: &Draft) -> Self {
        Self::of_text(draft.kind(), Look { text_size: steps(draft.font_size.round()), ..draft.look })
    }

    /// Returns what the selected elements have in common, or `None` if nothing is selected.
    pub fn of_selected<'a>(selected: impl Iterator<Item = &'a Record>) -> Option<Self> {
        selected.map(|record| Self { selected: 1, ..Self::of_element(&record.drawn) }).reduce(Self::common)
    }

    /// Returns whether a change of this kind makes a difference.
    pub fn offers(&self, change: LookChange) -> bool {
        self.parts[change.part()] != Choice::Absent
    }

    pub fn is_chosen(&self, change: LookChange) -> bool {
        self.parts.contains(&Choice::Common(change))
    }

    /// Returns the colour of the line, unless the elements differ.
    pub fn color(&self) -> Option<Rgb> {
        self.parts
            .iter()
            .find_map(|part| if let Choice::Common(LookChange::Color(it)) = part { Some(*it) } else { None })
    }

    fn of_element(drawn: &Drawn) -> Self {
        let [start_head, end_head] = drawn.heads().map(Some);
        let text_size = steps(font_size(drawn).unwrap_or_default().round());
        let look = Look { start_head, end_head, bends: Some(drawn.bends()), text_size, ..drawn.look };
        let choices =
            Self::of(as_shown(drawn.kind, look), |part| applies(part, drawn.kind, &look, drawn.text.is_some()));
        Self { has_frame: drawn.is_frame(), ..choices }
    }

    /// Returns the choices for a text, without those for the line around it.
    fn of_text(kind: ShapeKind, look: Look) -> Self {
        let (kind, text) = (Kind::Shape(kind), Kind::Shape(ShapeKind::Text));
        let is_for_label =
            |part| matches!(part, LookChange::Fill(_) | LookChange::VerticalAlign(_) | LookChange::LabelColor(_));
        let matters = |part| is_for_label(part) || applies(part, text, &look, true);
        Self::of(as_shown(kind, look), |part| applies(part, kind, &look, true) && matters(part))
    }

    fn of(look: Look, applies: impl Fn(LookChange) -> bool) -> Self {
        let parts = look.parts().map(|part| if applies(part) { Choice::Common(part) } else { Choice::Absent });
        Self { parts, ..Self::NONE }
    }

    fn without(self, is_absent: impl Fn(LookChange) -> bool) -> Self {
        let parts =
            self.parts.map(|it| if matches!(it, Choice::Common(it) if is_absent(it)) { Choice::Absent } else { it });
        Self { parts, ..self }
    }

    /// Returns what two choices have in common. If only one of them has a part, its value counts.
    fn common(self, other: Self) -> Self {
        let parts = std::array::from_fn(|part| match (self.parts[part], other.parts[part]) {
            (Choice::Absent, only) | (only, Choice::Absent) => only,
            (one, other) if one == other => one,
            _ => Choice::Mixed,
        });
        Self { parts, selected: self.selected + other.selected, has_frame: self.has_frame || other.has_frame }
    }
}

/// Returns a look with the typeface and alignment that an element has even if nobody has chosen them.
fn as_shown(kind: Kind, look: Look) -> Look {
    // One button stands for all typefaces of a kind.
    let typeface = look.shown_typeface().kind();
    let usual = if kind == Kind::Shape(ShapeKind::Text) { Align::Start } else { Align::Middle };
    Look { typeface: Some(typeface), text_align: look.text_align.or(Some(usual)), ..look }
}

/// Returns whether a part of a look makes a difference to an element.
fn applies(part: LookChange, kind: Kind, look: &Look, has_text: bool) -> bool {
    use LookChange as Part;
    let Kind::Shape(shape) = kind else {
        return matches!(part, Part::Color(_) | Part::Opacity(_))
            || matches!((part, kind), (Part::Width(_), Kind::Stroke));
    };
    match part {
        Part::Color(_) | Part::Opacity(_) => true,
        Part::Width(_) | Part::Line(_) | Part::Sketchy(_) => shape != ShapeKind::Text,
        Part::Fill(_) => shape.is_closed(),
        Part::FillStyle(_) | Part::FillOpacity(_) => shape.is_closed() && look.fill.is_some(),
        Part::SharpCorners(_) => shape == ShapeKind::Rectangle,
        Part::TextSize(_) | Part::Typeface(_) => has_text,
        Part::TextAlign(_) => has_text && shape != ShapeKind::Frame,
        Part::VerticalAlign(_) => has_text && shape.is_closed(),
        Part::LabelColor(_) => has_text && shape != ShapeKind::Text,
        Part::StartHead(_) | Part::EndHead(_) => shape == ShapeKind::Arrow,
        Part::Bends(_) => shape.is_line(),
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::board::Typeface;
    use crate::board::{Content, Head};

    const LOOK: Look = Look::plain([1; 3], 16);

    fn choices(kind: ShapeKind, look: Look, text: &str) -> Choices {
        let area = Area { width: 800, height: 200, ..Area::default() };
        Choices::of_element(&Drawn::shape(kind, area, look, Content::tidied(text)).unwrap())
    }

    #[test]
    fn only_what_all_elements_share_is_chosen() {
        let shape = choices(ShapeKind::Diamond, LOOK, "");
        let common = shape.common(choices(ShapeKind::Diamond, Look { width: 32, fill: Some([9; 3]), ..LOOK }, ""));
        assert_eq!(common.color(), Some([1; 3]));
        assert!(
            [LookChange::Width(16), LookChange::Fill(None)]
                .iter()
                .all(|it| common.offers(*it) && !common.is_chosen(*it))
        );
        let mixed = shape.common(choices(ShapeKind::Text, Look::plain([1; 3], 99), "Hi"));
        assert!(mixed.is_chosen(LookChange::Width(16)), "a text has no width");
        assert!(mixed.is_chosen(LookChange::TextSize(steps(20.0))));
    }

    #[test]
    fn what_an_element_shows_is_chosen_even_if_nobody_has_chosen_it() {
        let arrow = choices(ShapeKind::Arrow, Look { is_sketchy: true, ..LOOK }, "Label");
        assert!(arrow.is_chosen(LookChange::StartHead(Some(Head::None))));
        assert!(arrow.is_chosen(LookChange::EndHead(Some(Head::Arrow))));
        assert!(arrow.is_chosen(LookChange::Typeface(Some(Typeface::Hand))));
        assert!(arrow.is_chosen(LookChange::TextAlign(Some(Align::Middle))));
        assert!(!arrow.offers(LookChange::VerticalAlign(Align::Start)) && !arrow.offers(LookChange::Fill(None)));
        assert!(!choices(ShapeKind::Line, LOOK, "").offers(LookChange::EndHead(None)));
    }
}
