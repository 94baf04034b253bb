//! Copies a page's marks, comments and form fields.
//!
//! Readers draw annotations above a page's content, so they would cover people's writing. They therefore become a part of
//! the content, unless they have a comment to open.

use crate::{
    appearances,
    copier::{self, Copier, Names, name_in},
    fields::Field,
    links::Destinations,
    output::NewPage,
};
use hayro::{
    hayro_interpret::RectExt,
    hayro_syntax::{
        object::{self as source, Array, Dict, Name, Object as Source, Stream},
        page::Page,
    },
    kurbo::{Affine, Rect},
};
use lopdf::{Object, dictionary};

/// The flags `Hidden` and `NoView`.
const INVISIBLE: u32 = 1 << 1 | 1 << 5;
/// What is kept of a comment. Other entries can lead to other pages or to attached files.
const KEPT: [&str; 17] = [
    "Type",
    "Subtype",
    "Rect",
    "Contents",
    "T",
    "M",
    "F",
    "C",
    "CA",
    "Name",
    "OC",
    "QuadPoints",
    "InkList",
    "L",
    "Vertices",
    "BS",
    "DA",
];

pub fn visible<'a>(page: &Page<'a>) -> impl Iterator<Item = Dict<'a>> + use<'a> {
    let all: Vec<Dict> = page.raw().get::<Array>("Annots").unwrap_or_default().filter_iter().collect();
    all.into_iter().filter(|annotation| {
        annotation.get::<u32>("F").unwrap_or(0) & INVISIBLE == 0 && name_in(annotation, "Subtype") != "Popup"
    })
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

/// `form` has the settings of the document's fields.
pub fn copy<'a>(
    original: &Page<'a>,
    form: &Dict<'a>,
    destinations: &Destinations<'a>,
    page: &mut NewPage,
    copier: &mut Copier<'a, '_>,
) {
    for annotation in visible(original) {
        let kind = name_in(&annotation, "Subtype");
        if kind == "Link" {
            let link = destinations.copy_link(&annotation, copier);
            page.annotations.extend(link.map(|link| copier.output.add_object(link).into()));
            continue;
        }
        let has_comment = annotation.get::<source::String>("Contents").is_some_and(|text| !text.as_bytes().is_empty());
        let stays = has_comment && !matches!(&*kind, "Widget" | "FreeText") || annotation.contains_key("OC");
        match appearance(&annotation, form, copier) {
            Some((appearance, transform)) if !stays => page.stamp(appearance, transform),
            appearance => {
                let mut copy = copier.entries(&annotation, &KEPT);
                if let Some((appearance, _)) = appearance {
                    copy.set("AP", dictionary! { "N" => appearance });
                }
                page.annotations.push(copier.output.add_object(copy).into());
            }
        }
    }
}

/// Returns a form that shows an annotation, and the transform that puts it in its place.
fn appearance<'a>(annotation: &Dict<'a>, form: &Dict<'a>, copier: &mut Copier<'a, '_>) -> Option<(Object, Affine)> {
    let field = Field::new(annotation, form);
    let Some(stored) = stored_appearance(annotation).filter(|_| !field.has_outdated_appearance()) else {
        let drawn = appearances::draw(annotation, &field)?;
        return Some((copier.output.add_object(drawn).into(), Affine::IDENTITY));
    };
    let matrix = stored.dict().get("Matrix").map_or(Affine::IDENTITY, Affine::new);
    let from = matrix.transform_rect_bbox(stored.dict().get::<source::Rect>("BBox")?.to_kurbo());
    let to = area(annotation);
    let transform = Affine::translate(to.origin().to_vec2())
        * Affine::scale_non_uniform(to.width() / from.width(), to.height() / from.height())
        * Affine::translate(-from.origin().to_vec2());
    Some((copier.form(&stored), transform))
}

fn stored_appearance<'a>(annotation: &Dict<'a>) -> Option<Stream<'a>> {
    match annotation.get::<Dict>("AP")?.get::<Source>("N")? {
        Source::Dict(states) => {
            annotation.get::<Name>("AS").map_or_else(|| states.get("Off"), |state| states.get(state))
        }
        other => other.into_stream(),
    }
}
