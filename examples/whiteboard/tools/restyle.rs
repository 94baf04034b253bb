//! Changes how the selected elements look.

use super::edit::Edit;
use crate::{
    board::{Area, Bends, Change, Drawn, ElementId, Kind, Look, LookChange, Record, ShapeKind, steps},
    drawing::{
        fit::{self, Growth, Label},
        font_size,
    },
    editor::elbows,
};
use bevy_quorum::prelude::*;
use std::collections::BTreeMap;

/// Returns the parts of a look that can be seen in an element. Bends belong to its shape.
pub fn style_of(drawn: &Drawn) -> Vec<LookChange> {
    use LookChange as L;
    let [start_head, end_head] = drawn.heads().map(Some);
    let (text_size, typeface) = (font_size(drawn).map_or(0, steps), Some(drawn.look.shown_typeface()));
    let is_shape = drawn.can_have_text() && !drawn.is_solid();
    let is_seen = |part: &L| match part {
        L::Opacity(_) => true,
        L::Color(_) => drawn.kind != Kind::Picture,
        L::Width(_) => !drawn.is_solid(),
        L::Line(_) | L::Sketchy(_) => is_shape,
        L::Fill(_) | L::FillStyle(_) | L::FillOpacity(_) => is_shape && !drawn.is_line(),
        L::SharpCorners(_) => drawn.kind == Kind::Shape(ShapeKind::Rectangle),
        L::TextSize(_) | L::TextAlign(_) | L::VerticalAlign(_) | L::LabelColor(_) | L::Typeface(_) => {
            drawn.text.is_some()
        }
        L::StartHead(_) | L::EndHead(_) => drawn.kind == Kind::Shape(ShapeKind::Arrow),
        L::Bends(_) => false,
    };
    Look { text_size, typeface, start_head, end_head, ..drawn.look }.parts().into_iter().filter(is_seen).collect()
}

impl Edit<'_> {
    /// Changes looks as one action. Texts have another size in another font.
    pub fn restyle(&mut self, changes: &[LookChange]) -> Result<(), ProposeError> {
        let before = self.drafts.latest();
        if changes
            .iter()
            .any(|it| matches!(it, LookChange::Sketchy(_) | LookChange::Typeface(_) | LookChange::TextSize(_)))
        {
            self.place(self.fit_texts(changes), false)?;
        }
        for change in changes {
            self.revise(Change::Look(*change), self.drafts.latest() != before)?;
        }
        let &[change @ LookChange::Bends(Some(Bends::Elbows))] = changes else { return Ok(()) };
        let lines = self.unlocked().filter(|(_, it)| it.drawn.is_line() && it.drawn.bends() != Bends::Elbows);
        let lines =
            lines.filter_map(|(id, it)| Some((id, it.drawn.styled(change.apply(it.drawn.look)).ok()?))).collect();
        elbows::propose_detours(lines, &BTreeMap::new(), (self.board, self.shown), self.drafts, self.room)
    }

    /// Returns the new areas that the selected texts and labelled shapes need after these changes.
    fn fit_texts(&self, changes: &[LookChange]) -> Vec<(ElementId, Area)> {
        let has_size = changes.iter().any(|change| matches!(change, LookChange::TextSize(_)));
        let resized = self.unlocked().filter_map(|(id, Record { drawn, .. })| {
            let look = changes.iter().fold(drawn.look, |look, change| change.apply(look));
            let size = if has_size { look.text_px() } else { font_size(drawn)? };
            let area = match Label::of(drawn) {
                Some(label) => fit::around_label(drawn.area, Label { look, ..label }, Growth::Down),
                None if drawn.is_frame() || drawn.is_line() => return None,
                None => fit::around_text(drawn.area, drawn.text.as_ref()?.as_str(), &look, size)?,
            };
            (area != drawn.area).then_some((id, area))
        });
        resized.collect()
    }
}
