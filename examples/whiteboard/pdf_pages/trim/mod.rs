//! Rewrites a page so that it has only what it shows. A tutor's page may have the solutions beneath a box.
//!
//! The content of a page that shows everything is copied byte for byte.

mod content;
mod letters;
mod losses;
mod objects;
mod patch;
mod paths;

pub use losses::Losses;
pub use patch::Patch;

use crate::{
    copier::{Copier, Names, names_in},
    open::{self, Refusal},
    output,
    picture::NewPicture,
    shown::{self, Caches, Source, Survey, Verdict},
};
use content::{Job, Walk};
use hayro::{
    hayro_interpret::InterpreterSettings,
    hayro_syntax::{
        Pdf,
        object::Dict,
        page::{Page, Resources},
    },
};
use hayro_font::{Font, FontCache};
use lopdf::{Dictionary, Stream};
use std::{collections::HashMap, rc::Rc};

/// Trims the pages of one document.
#[derive(Default)]
pub struct Trimmer<'a> {
    /// The renderer skips what is in a hidden layer, so a survey can't tell whether a page has that.
    has_layers: bool,
    caches: Caches<'a>,
    fonts: FontCache<'a>,
    settings: InterpreterSettings,
}

/// A page that has changed.
pub struct TrimmedPage<'a> {
    pub content: Trimmed<'a>,
    /// What could be seen of the removed paintings.
    pub patch: Option<Patch>,
    pub losses: Losses,
}

/// The rewritten content of a page or a form.
#[derive(Clone)]
pub struct Trimmed<'a> {
    pub content: Vec<u8>,
    resources: Resources<'a>,
    /// The forms and pictures that have changed at one of their uses, by the new names with which the content calls them.
    objects: Vec<(String, NewObject<'a>)>,
    /// Whether it still has what is in hidden layers, and needs those to hide it.
    keeps_layers: bool,
}

#[derive(Clone)]
enum NewObject<'a> {
    Form {
        entries: Dict<'a>,
        /// Whether the form stays a transparency group, if it is one.
        keeps_group: bool,
        trimmed: Box<Trimmed<'a>>,
    },
    Picture(Rc<NewPicture>),
}

impl<'a> Trimmer<'a> {
    pub fn new(has_layers: bool) -> Self {
        Self { has_layers, ..Self::default() }
    }

    /// Returns `None` if the page can stay as it is.
    pub fn trim(&self, page: &Page<'a>) -> Result<Option<TrimmedPage<'a>>, Refusal> {
        let survey = Survey::of(page, &self.caches);
        let mut verdicts = shown::verdicts(page, &survey.paintings, &self.caches);
        if verdicts.iter().all(Verdict::is_unchanged) && !self.has_layers && !survey.blends_out_of_group {
            return Ok(None);
        }

        // The renderer doesn't say which instruction a painting comes from, unless a copy has marks with their numbers.
        let numbered = self.copy(page, Job::Number)?;
        let numbered = crate::page(&numbered, 0)?;
        let caches = Caches::default();
        let paintings = Survey::of(numbered, &caches).paintings;
        if paintings.len() != verdicts.len() {
            verdicts = shown::verdicts(numbered, &paintings, &caches);
        }

        let sources = paintings.iter().map(|painting| painting.source);
        let by_source: HashMap<Source, &Verdict> = sources.zip(&verdicts).collect();
        let (content, has_lost_letters) = Walk::over_page(self, page, Job::Apply(&by_source));
        let mut in_hidden_layers = Vec::new();
        if self.has_layers && has_lost_letters {
            in_hidden_layers =
                Survey::of(crate::page(&self.copy(page, Job::Reveal)?, 0)?, &Caches::default()).paintings;
            in_hidden_layers.retain(|painting| !by_source.contains_key(&painting.source));
        }
        let losses = Losses::new(&paintings, &verdicts, &in_hidden_layers, has_lost_letters);
        let patch = Patch::new(numbered, &losses.areas, || output::single_page(page, content.clone()))?;
        Ok(Some(TrimmedPage { content, patch, losses }))
    }

    fn copy(&self, page: &Page<'a>, job: Job) -> Result<Pdf, Refusal> {
        open::open(output::single_page(page, Walk::over_page(self, page, job).0)?, "")
    }

    fn font(&self, entries: &Dict<'a>) -> Option<Font<'a>> {
        self.fonts.font(entries, &self.settings.font_resolver, &self.settings.cmap_resolver)
    }
}

impl<'a> Trimmed<'a> {
    /// Copies the resources that the new content uses, and those with the `further` names.
    pub fn copy_resources(&self, further: Names, copier: &mut Copier<'a, '_>) -> Dictionary {
        let mut resources = copier.resources(&self.resources, &names_in(&self.content) | &further);
        let mut objects = resources.get(b"XObject").and_then(lopdf::Object::as_dict).cloned().unwrap_or_default();
        for (name, object) in &self.objects {
            let id = match object {
                NewObject::Picture(picture) => copier.picture(picture),
                NewObject::Form { entries: original, keeps_group, trimmed } => {
                    let mut entries = copier.entries(original, &["Type", "Subtype", "BBox", "Matrix"]);
                    if *keeps_group {
                        entries.extend(&copier.entries(original, &["Group"]));
                    }
                    if trimmed.keeps_layers {
                        entries.extend(&copier.entries(original, &["OC"]));
                    }
                    entries.set("Resources", trimmed.copy_resources(Names::new(), copier));
                    copier.output.add_object(Stream::new(entries, trimmed.content.clone()))
                }
            };
            objects.set(name.as_str(), id);
        }
        if !objects.is_empty() {
            resources.set("XObject", objects);
        }
        resources
    }
}
