//! Copies a page's marks, comments and form fields.
//!
//! Readers draw annotations above a page's content, so they would cover people's writing. Their looks therefore become a
//! part of the content. A link or a comment stays an annotation without a look.

use crate::{
    appearances,
    copier::{self, Copier, Names, name_in},
    fields::Field,
    layers::Layers,
    links::Destinations,
    output::{self, NewPage, rectangle},
    trim::Losses,
};
use hayro::{
    hayro_interpret::RectExt,
    hayro_syntax::{
        object::{self as source, Array, Dict, Name, Object as Source, Stream},
        page::Page,
    },
    kurbo::{Affine, Rect},
};
use lopdf::{Dictionary, Object, dictionary};

/// The flags `Hidden` and `NoView`.
const INVISIBLE: u32 = 1 << 1 | 1 << 5;
/// What is kept of a mark. Other entries can lead to other pages or to attached files.
const KEPT: [&str; 14] =
    ["Type", "Subtype", "Rect", "M", "F", "C", "CA", "Name", "QuadPoints", "InkList", "L", "Vertices", "BS", "DA"];
/// The first of those entries are all that a mark needs whose look is in the content.
const PLACE_ENTRIES: usize = 9;
/// The comment itself, and its author. For a form field, these are a description and its name.
const COMMENT: [&str; 2] = ["Contents", "T"];
/// The comments of these marks often quote the marked text.
const TEXT_MARKS: [&str; 5] = ["Highlight", "Underline", "Squiggly", "StrikeOut", "Redact"];
/// Marks a link that belongs to people's writing, between the first copy and the second.
pub const OWN_LINK: &str = "IsWriting";

pub fn visible<'a>(page: &Page<'a>) -> impl Iterator<Item = Dict<'a>> + use<'a> {
    let all: Vec<Dict> = page.raw().get::<Array>("Annots").unwrap_or_default().filter_iter().collect();
    all.into_iter().filter(|annotation| {
        annotation.get::<u32>("F").unwrap_or(0) & INVISIBLE == 0 && name_in(annotation, "Subtype") != "Popup"
    })
}

/// Returns the annotations that are on the page and in no hidden layer.
pub fn shown<'a>(page: &Page<'a>, layers: &Layers) -> Vec<Dict<'a>> {
    let crop_box = crate::shown_area(page);
    let is_shown = |annotation: &Dict| {
        let area =
            if stored_appearance(annotation).is_some() { area(annotation) } else { appearances::extent(annotation) };
        !crop_box.intersect(area).is_zero_area() && !layers.hides(annotation, "OC")
    };
    visible(page).filter(is_shown).collect()
}

pub fn has_comment(annotation: &Dict) -> bool {
    annotation.get::<source::String>("Contents").is_some_and(|text| !text.as_bytes().is_empty())
        && !matches!(&*name_in(annotation, "Subtype"), "Widget" | "FreeText" | "Link")
}

pub fn area(annotation: &Dict) -> Rect {
    annotation.get::<source::Rect>("Rect").map_or(Rect::ZERO, |area| area.to_kurbo().abs())
}

/// Returns whether a copied page has a mark for which [`copy`] has found no appearance.
pub fn has_undrawable(page: &Page) -> bool {
    visible(page)
        .any(|annotation| name_in(&annotation, "Subtype") != "Link" && stored_appearance(&annotation).is_none())
}

/// Returns the names of the page's resources that its annotations use.
pub fn inherited_names(page: &Page) -> Names {
    let forms = visible(page).filter_map(|annotation| stored_appearance(&annotation));
    forms.map(Source::Stream).flat_map(copier::inherited_names).collect()
}

/// What the annotations of all of a document's pages refer to.
pub struct Surroundings<'a> {
    /// The settings of the document's fields.
    pub form: Dict<'a>,
    pub destinations: Destinations<'a>,
    pub layers: Layers<'a>,
}

pub fn copy<'a>(
    original: &Page<'a>,
    around: &Surroundings<'a>,
    losses: &Losses,
    page: &mut NewPage,
    copier: &mut Copier<'a, '_>,
) {
    for annotation in shown(original, &around.layers) {
        let kind = name_in(&annotation, "Subtype");
        let field = Field::new(&annotation, &around.form);
        let stored = stored_appearance(&annotation).filter(|stored| !field.is_outdated(stored, original));
        let appearance = match &stored {
            Some(stored) => placed(stored, area(&annotation), copier),
            None => {
                page.report.values.extend(field.value_for_other_fonts(area(&annotation), original));
                appearances::draw(&annotation, &field)
                    .map(|form| (copier.output.add_object(form).into(), Affine::IDENTITY))
            }
        };
        let is_stamped = appearance.is_some();
        if let Some((appearance, transform)) = appearance {
            page.stamp(appearance, transform);
        }

        let is_about_content = (kind == "Link" && !annotation.contains_key(OWN_LINK)) || TEXT_MARKS.contains(&&*kind);
        if is_about_content && losses.are_in(area(&annotation)) {
            continue;
        }
        page.report.has_comments |= has_comment(&annotation);
        let copy = if kind == "Link" {
            around.destinations.copy_link(&annotation, copier)
        } else {
            copy_mark(&annotation, is_stamped, copier)
        };
        page.annotations.extend(copy.map(|copy| copier.output.add_object(copy).into()));
    }
}

/// Returns `None` if the page's content has all that there is of the mark.
fn copy_mark<'a>(annotation: &Dict<'a>, is_stamped: bool, copier: &mut Copier<'a, '_>) -> Option<Dictionary> {
    if is_stamped && !has_comment(annotation) {
        return None;
    }
    let mut copy = copier.entries(annotation, if is_stamped { &KEPT[..PLACE_ENTRIES] } else { &KEPT });
    if has_comment(annotation) {
        copy.extend(&copier.entries(annotation, &COMMENT));
    }
    if stored_appearance(annotation).is_none() {
        copy.set("Rect", rectangle(appearances::extent(annotation)));
    }
    if is_stamped {
        // Without an appearance, readers would draw the mark a second time.
        let blank = output::form(Rect::new(0.0, 0.0, 1.0, 1.0), Dictionary::new(), Vec::new());
        copy.set("AP", dictionary! { "N" => copier.output.add_object(blank) });
    }
    Some(copy)
}

/// Returns the copy of a stored appearance, and the transform that puts it in an area.
fn placed<'a>(stored: &Stream<'a>, to: Rect, copier: &mut Copier<'a, '_>) -> Option<(Object, Affine)> {
    let matrix = stored.dict().get("Matrix").map_or(Affine::IDENTITY, Affine::new);
    let from = matrix.transform_rect_bbox(stored.dict().get::<source::Rect>("BBox")?.to_kurbo());
    let transform = Affine::translate(to.origin().to_vec2())
        * Affine::scale_non_uniform(to.width() / from.width(), to.height() / from.height())
        * Affine::translate(-from.origin().to_vec2());
    Some((copier.form(stored), transform))
}

fn stored_appearance<'a>(annotation: &Dict<'a>) -> Option<Stream<'a>> {
    match annotation.get::<Dict>("AP")?.get::<Source>("N")? {
        Source::Dict(states) => {
            annotation.get::<Name>("AS").map_or_else(|| states.get("Off"), |state| states.get(state))
        }
        other => other.into_stream(),
    }
}
