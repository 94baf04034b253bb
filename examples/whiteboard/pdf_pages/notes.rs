//! Reads a page's comments and links, which the whiteboard shows and follows itself.

use crate::{
    annotations,
    copier::name_in,
    fields::decoded,
    layers::Layers,
    messages::{Note, NoteKind},
    output::share_of_page,
};
use hayro::hayro_syntax::{
    Pdf,
    object::{self as source, Array, Dict},
    page::Page,
};

const NOTES_MAX: usize = 200;
/// A longer comment is cut off, and a longer address is left out.
const COMMENT_BYTES_MAX: usize = 4_000;
const ADDRESS_BYTES_MAX: usize = 2_048;

pub fn read(document: &Pdf, page: &Page) -> Vec<Note> {
    let note = |annotation: Dict| {
        let kind = match &*name_in(&annotation, "Subtype") {
            "Link" => link(document, &annotation)?,
            _ => NoteKind::Comment(comment(&annotation)?),
        };
        Some(Note { kind, area: share_of_page(page, annotations::area(&annotation)) })
    };
    annotations::shown(page, &Layers::of(page.xref())).into_iter().filter_map(note).take(NOTES_MAX).collect()
}

fn comment(annotation: &Dict) -> Option<String> {
    let text = annotation.get("Contents").filter(|_| annotations::has_comment(annotation)).and_then(decoded)?;
    let author = annotation.get("T").and_then(decoded).filter(|author| !author.is_empty());
    let text = author.map(|author| format!("{author}: ")).unwrap_or_default()
        + &text.replace("\r\n", "\n").replace('\r', "\n");
    Some(text[..text.floor_char_boundary(COMMENT_BYTES_MAX)].to_owned())
}

/// The board's documents are copies, whose links name their pages directly.
fn link(document: &Pdf, link: &Dict) -> Option<NoteKind> {
    if let Some(action) = link.get::<Dict>("A") {
        let address = action.get::<source::String>("URI").filter(|text| text.as_bytes().len() <= ADDRESS_BYTES_MAX)?;
        return Some(NoteKind::Address(String::from_utf8_lossy(address.as_bytes()).into_owned()));
    }
    let target = link.get::<Array>("Dest")?.raw_iter().next()?.as_obj_ref()?.into();
    let index = document.pages().iter().position(|page| page.raw().obj_id() == Some(target))?;
    Some(NoteKind::Page(index.try_into().ok()?))
}
