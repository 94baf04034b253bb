//! Removes from a page what it doesn't show: whatever is outside its crop box or a clipping path, in a hidden layer, or text that
//! can't be seen. A tutor's page may have the solutions there.
//!
//! The content of a page without any of that is copied byte for byte.

mod content;
mod letters;
mod objects;
mod paths;
mod survey;

use crate::{
    copier::{Copier, Names, names_in},
    draw,
    layers::Layers,
    messages::Hidden,
    open::{self, Refusal},
    output,
};
use content::Walk;
use hayro::{
    hayro_interpret::InterpreterSettings,
    hayro_syntax::{
        object::Dict,
        page::{Page, Resources},
    },
    kurbo::{Rect, Shape},
};
use hayro_font::{Font, FontCache, OutlineGlyph};
use lopdf::{Dictionary, Stream};
use std::{
    cell::RefCell,
    collections::{BTreeSet, HashMap},
};
use survey::Survey;

/// Trims the pages of one document.
pub struct Trimmer<'a, 'layers> {
    layers: &'layers Layers,
    fonts: FontCache<'a>,
    settings: InterpreterSettings,
    /// The box around each glyph that has been measured.
    outline_boxes: RefCell<HashMap<u128, Rect>>,
}

/// The rewritten content of a page or a form.
#[derive(Clone)]
pub struct Trimmed<'a> {
    pub content: Vec<u8>,
    resources: Resources<'a>,
    forms: Vec<TrimmedForm<'a>>,
}

/// A form that has changed at one of its uses. The content calls it by a new name.
#[derive(Clone)]
struct TrimmedForm<'a> {
    name: String,
    entries: Dict<'a>,
    /// Whether the form stays a transparency group, if it is one.
    keeps_group: bool,
    trimmed: Trimmed<'a>,
}

impl<'a, 'layers> Trimmer<'a, 'layers> {
    pub fn new(layers: &'layers Layers) -> Self {
        Self {
            layers,
            fonts: FontCache::new(),
            settings: InterpreterSettings::default(),
            outline_boxes: RefCell::default(),
        }
    }

    /// Returns the page's new content if it had anything to remove, and what remains hidden in it.
    pub fn trim(&self, page: &Page<'a>) -> Result<(Option<Trimmed<'a>>, BTreeSet<Hidden>), Refusal> {
        let (mut trimmed, mut survey) = self.without_letters(page, BTreeSet::new());
        let mut unseen = survey.invisible_letters();
        // Only drawing the page with and without a letter tells for sure whether anybody can see it.
        let doubtful = survey.doubtful_letters();
        if let Some(without) = self.without_any(page, &doubtful) {
            let other = open::open(output::single_page(page, without)?, "")?;
            let with = trimmed.clone().map(|with| open::open(output::single_page(page, with)?, "")).transpose()?;
            let with = with.as_ref().map_or(Ok(page), |with| crate::page(with, 0))?;
            let difference = draw::Difference::between(with, crate::page(&other, 0)?);
            for letter in doubtful {
                match (difference.touches(survey.letter_area(letter)), survey.is_distrusted(letter)) {
                    (true, _) => {}
                    (false, true) => _ = survey.hidden.insert(Hidden::CoveredText),
                    (false, false) => _ = unseen.insert(letter),
                }
            }
        }
        trimmed = self.without_any(page, &unseen).or(trimmed);
        Ok((trimmed, survey.hidden))
    }

    fn without_any(&self, page: &Page<'a>, letters: &BTreeSet<usize>) -> Option<Trimmed<'a>> {
        if letters.is_empty() { None } else { self.without_letters(page, letters.clone()).0 }
    }

    /// Also removes the letters that have these numbers in an earlier survey.
    fn without_letters(&self, page: &Page<'a>, letters: BTreeSet<usize>) -> (Option<Trimmed<'a>>, Survey) {
        let area = crate::shown_area(page);
        let mut survey = Survey::new(area, letters);
        let walk = Walk::over_page(self, page.resources().clone(), area, &mut survey);
        let trimmed = walk.run(page.page_stream().unwrap_or_default());
        (trimmed, survey)
    }

    fn font(&self, entries: &Dict<'a>) -> Option<Font<'a>> {
        self.fonts.font(entries, &self.settings.font_resolver, &self.settings.cmap_resolver)
    }

    fn outline_box(&self, glyph: &OutlineGlyph) -> Rect {
        *self
            .outline_boxes
            .borrow_mut()
            .entry(glyph.identifier().glyph_key())
            .or_insert_with(|| glyph.outline().bounding_box())
    }
}

impl<'a> Trimmed<'a> {
    /// Copies the resources that the new content uses, and those with the `further` names.
    pub fn copy_resources(&self, further: Names, copier: &mut Copier<'a, '_>) -> Dictionary {
        let mut resources = copier.resources(&self.resources, &names_in(&self.content) | &further);
        let mut forms = resources.get(b"XObject").and_then(lopdf::Object::as_dict).cloned().unwrap_or_default();
        for TrimmedForm { name, entries: original, keeps_group, trimmed } in &self.forms {
            let mut entries = copier.entries(original, &["Type", "Subtype", "BBox", "Matrix"]);
            if *keeps_group {
                entries.extend(&copier.entries(original, &["Group"]));
            }
            entries.set("Resources", trimmed.copy_resources(Names::new(), copier));
            forms.set(name.as_str(), copier.output.add_object(Stream::new(entries, trimmed.content.clone())));
        }
        if !forms.is_empty() {
            resources.set("XObject", forms);
        }
        resources
    }
}
