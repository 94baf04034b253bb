//! Copies the entries of a document's outline that lead to copied pages. The others' titles could give away what is on them,
//! and so could a title that repeats removed text.

use crate::{copier::Copier, fields::decoded, links::Destinations, trim::Losses};
use hayro::hayro_syntax::object::{self as source, Dict};
use lopdf::{Dictionary, Document, Object, ObjectId, dictionary};
use std::collections::{BTreeMap, BTreeSet};

const DEPTH_MAX: usize = 32;

pub struct Entry {
    title: Object,
    /// Only a heading for other entries has none.
    destination: Option<Object>,
    children: Vec<Entry>,
}

/// `losses` has those of each new page.
pub fn copy<'a>(
    catalog: &Dict<'a>,
    destinations: &Destinations<'a>,
    losses: &BTreeMap<ObjectId, Losses>,
    copier: &mut Copier<'a, '_>,
) -> Vec<Entry> {
    let mut reader = Reader { destinations, losses, visited: BTreeSet::new() };
    reader.children(&catalog.get("Outlines").unwrap_or_default(), 0, copier)
}

struct Reader<'a, 'd> {
    destinations: &'d Destinations<'a>,
    losses: &'d BTreeMap<ObjectId, Losses>,
    /// A damaged outline can lead in a circle.
    visited: BTreeSet<*const u8>,
}

impl<'a> Reader<'a, '_> {
    fn children(&mut self, parent: &Dict<'a>, depth: usize, copier: &mut Copier<'a, '_>) -> Vec<Entry> {
        let mut entries = Vec::new();
        let mut next = parent.get::<Dict>("First").filter(|_| depth < DEPTH_MAX);
        while let Some(item) = next.filter(|item| self.visited.insert(item.data().as_ptr())) {
            let children = self.children(&item, depth + 1, copier);
            let destination = self.destinations.copy_target(&item, copier);
            let is_heading = !item.contains_key("Dest") && !item.contains_key("A") && !children.is_empty();
            let may_stay = |title: &source::String| {
                (destination.is_some() || is_heading) && !self.repeats_removed_text(title, destination.as_ref())
            };
            match item.get("Title").filter(may_stay) {
                Some(title) => {
                    entries.push(Entry { title: Object::string_literal(title.as_bytes()), destination, children })
                }
                None => entries.extend(children),
            }
            next = item.get("Next");
        }
        entries
    }

    fn repeats_removed_text(&self, title: &source::String, destination: Option<&Object>) -> bool {
        let title = decoded(title.clone()).unwrap_or_else(|| String::from_utf8_lossy(title.as_bytes()).into_owned());
        let target = destination.and_then(|place| place.as_array().ok()?.first()?.as_reference().ok());
        self.losses.iter().any(|(page, losses)| losses.may_be_in(&title, Some(*page) == target))
    }
}

/// Returns the outline's root.
pub fn write(entries: Vec<Entry>, document: &mut Document) -> ObjectId {
    let root = document.new_object_id();
    let own = dictionary! { "Type" => "Outlines", "Count" => entries.len() as i64 };
    write_with_children(root, own, entries, document);
    root
}

fn write_with_children(id: ObjectId, mut own: Dictionary, children: Vec<Entry>, document: &mut Document) {
    let ids: Vec<ObjectId> = children.iter().map(|_| document.new_object_id()).collect();
    for (index, Entry { title, destination, children }) in children.into_iter().enumerate() {
        // A negative count folds an entry.
        let mut child = dictionary! { "Title" => title, "Parent" => id, "Count" => -(children.len() as i64) };
        let previous = index.checked_sub(1).map(|before| ids[before].into());
        let next = ids.get(index + 1).map(|&after| after.into());
        for (key, value) in [("Dest", destination), ("Prev", previous), ("Next", next)] {
            value.into_iter().for_each(|value| child.set(key, value));
        }
        write_with_children(ids[index], child, children, document);
    }
    if let Some((first, last)) = ids.first().zip(ids.last()) {
        own.set("First", *first);
        own.set("Last", *last);
    }
    document.set_object(id, own);
}
