//! Decides which of a page's pictures, shadings and forms are in sight, and trims the forms.

use super::{
    Trimmed, TrimmedForm,
    content::{State, Walk, last_name},
};
use crate::{copier::name_in, open};
use hayro::{
    hayro_interpret::RectExt,
    hayro_syntax::{
        object::{self as source, Dict, Stream},
        page::Resources,
    },
    kurbo::{Affine, Rect},
};
use lopdf::content::Operation;

/// The renderer leaves out forms that are nested more deeply.
const DEPTH_MAX: usize = 50;
/// A picture with a shorter side, in pixels, is only a colour or a gradient.
const PICTURE_SIDE_MIN: u32 = 8;
const UNIT_SQUARE: Rect = Rect::new(0.0, 0.0, 1.0, 1.0);

impl<'a> Walk<'a, '_> {
    pub fn draw_object(&mut self, mut operation: Operation) {
        let named = last_name(&operation).and_then(|name| self.resources.x_objects.get::<Stream>(name));
        let is_shown = match (&*operation.operator, named) {
            ("Do", Some(object)) if self.trimmer.layers.hides(object.dict(), "OC") => false,
            ("Do", Some(form)) if name_in(form.dict(), "Subtype") == "Form" => self.draw_form(&form, &mut operation),
            ("Do", Some(picture)) => {
                let sides = ["Width", "Height"].map(|side| picture.dict().get::<u32>(side).unwrap_or(0));
                self.draw_picture(sides.iter().all(|side| *side >= PICTURE_SIDE_MIN))
            }
            ("BI", _) => self.draw_picture(true),
            _ => self.state.clip.is_some() && !self.is_in_hidden_layer(),
        };
        if is_shown {
            self.drawn += 1;
            self.output.push(operation);
        } else {
            self.removed += 1;
        }
    }

    fn draw_picture(&mut self, has_details: bool) -> bool {
        let area = self.state.transform.transform_rect_bbox(UNIT_SQUARE);
        let Some(shown) = self.shown_part(area) else { return false };
        // The other half of a sheet touches this one.
        if shown.is_zero_area() && !area.is_zero_area() {
            return false;
        }
        self.survey.add_picture(if has_details { area } else { shown }, shown);
        true
    }

    /// Returns whether the form is in sight. If it has lost something, `operation` gets the name of the new one.
    fn draw_form(&mut self, form: &Stream<'a>, operation: &mut Operation) -> bool {
        let entries = form.dict();
        let area = placed_box(entries, self.state.transform).or(self.state.clip);
        let Some(shown) = area.and_then(|area| self.shown_part(area)).filter(|_| self.depth < DEPTH_MAX) else {
            return false;
        };
        // The copier refuses the document then.
        let Some(content) = open::verify(form).ok().and_then(|()| form.decoded_data().ok()) else { return true };
        let state =
            State { transform: self.state.transform * own_matrix(entries), clip: Some(shown), ..self.state.clone() };
        let resources = entries.get("Resources").map_or_else(|| self.resources.clone(), Resources::new);
        let blend_modes_before = self.survey.blend_modes;
        let trimmed = self.over_form(resources.clone(), state).run(&content);

        // The renderer doesn't blend a group's content with what is beneath the group, so a highlight would cover its words.
        // Where the group has no effect of its own, the form does without it. The renderer doesn't know knockout groups either.
        let group = entries.get::<Dict>("Group");
        let is_knockout = group.as_ref().is_some_and(|group| group.get("K") == Some(true));
        let is_open = group.is_some_and(|group| group.get("I") != Some(true));
        let blends_outwards = is_open && self.survey.blend_modes > blend_modes_before;
        let keeps_group = is_knockout || !blends_outwards || !self.state.is_plain();
        if is_knockout || (blends_outwards && keeps_group) {
            self.survey.distrust_drawing(shown);
        }
        let unchanged = || Trimmed { content: content.to_vec(), resources, forms: Vec::new() };
        if let Some(trimmed) = trimmed.or_else(|| (!keeps_group).then(unchanged)) {
            let mut name = format!("Trimmed{}", self.forms.len());
            while self.resources.x_objects.contains_key(&name) {
                name.push('_');
            }
            operation.operands = vec![name.as_str().into()];
            self.forms.push(TrimmedForm { name, entries: entries.clone(), keeps_group, trimmed });
            self.removed += 1;
        }
        true
    }
}

fn own_matrix(entries: &Dict) -> Affine {
    entries.get("Matrix").map_or(Affine::IDENTITY, Affine::new)
}

/// Returns the box of a form or a pattern on the page.
pub fn placed_box(entries: &Dict, transform: Affine) -> Option<Rect> {
    let area = entries.get::<source::Rect>("BBox")?.to_kurbo().abs();
    Some((transform * own_matrix(entries)).transform_rect_bbox(area))
}
