//! Carries out the verdicts on pictures and shadings, and rewrites forms.

use super::{
    NewObject,
    content::{Job, Walk, last_name, with_numbers},
};
use crate::{copier::name_in, open, shown::Verdict};
use hayro::hayro_syntax::{
    object::{Dict, Stream},
    page::Resources,
};
use lopdf::content::Operation;

/// The renderer leaves out forms that are nested more deeply.
const DEPTH_MAX: usize = 50;

impl<'a> Walk<'a, '_> {
    pub fn draw_object(&mut self, operation: Operation) {
        let named = last_name(&operation).and_then(|name| self.resources.x_objects.get::<Stream>(name));
        if let Some(form) = named.filter(|it| operation.operator == "Do" && name_in(it.dict(), "Subtype") == "Form") {
            return self.draw_form(&form, operation);
        }
        let instruction = self.begin_painting();
        match self.verdicts(instruction, 0) {
            // A shading has no path to cut.
            [Some(Verdict::Keep | Verdict::Path(_)), _] => self.output.push(operation),
            [Some(Verdict::Picture(picture, place)), _] => {
                let drawing = self.add_object(NewObject::Picture(picture.clone()));
                let placing = with_numbers("cm", &place.as_coeffs());
                self.output.extend([with_numbers("q", &[]), placing, drawing, with_numbers("Q", &[])]);
            }
            _ => return self.removed += 1,
        }
        self.note_drawn();
    }

    fn draw_form(&mut self, form: &Stream<'a>, mut operation: Operation) {
        // The first copy has refused a document with a damaged form.
        let content = open::verify(form).ok().and_then(|()| form.decoded_data().ok());
        let Some(content) = content.filter(|_| self.depth < DEPTH_MAX) else { return self.removed += 1 };
        let entries = form.dict();
        let resources = entries.get("Resources").map_or_else(|| self.resources.clone(), Resources::new);
        let blend_modes_before = self.counts.blend_modes;
        let mut walk = self.over_form(resources);
        let trimmed = walk.run(&content);
        let has_changed = walk.removed > 0 || !matches!(walk.job, Job::Apply(_)) || entries.contains_key("OC");
        if walk.drawn == 0 && matches!(self.job, Job::Apply(_)) {
            return self.removed += 1;
        }

        // The renderer doesn't blend a group's content with what is beneath the group, so a highlight would cover its words.
        // Where the group has no effect of its own, the form does without it.
        let is_open =
            entries.get::<Dict>("Group").is_some_and(|group| ["I", "K"].iter().all(|key| group.get(key) != Some(true)));
        let keeps_group = !(is_open && self.counts.blend_modes > blend_modes_before && self.is_plain());
        if has_changed || !keeps_group {
            operation =
                self.add_object(NewObject::Form { entries: entries.clone(), keeps_group, trimmed: Box::new(trimmed) });
        }
        self.output.push(operation);
        self.note_drawn();
    }

    /// Returns the instruction that draws the object.
    fn add_object(&mut self, object: NewObject<'a>) -> Operation {
        let mut name = format!("Trimmed{}", self.objects.len());
        while self.resources.x_objects.contains_key(&name) {
            name.push('_');
        }
        let drawing = Operation::new("Do", vec![name.as_str().into()]);
        self.objects.push((name, object));
        self.removed += 1;
        drawing
    }
}
