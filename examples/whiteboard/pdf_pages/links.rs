//! Copies the links that lead to the web, or to another copied page. Scripts and other actions are left out.

use crate::copier::{Copier, name_in};
use hayro::hayro_syntax::object::{self as source, Array, Dict, Object as Source, ObjectIdentifier};
use lopdf::{Dictionary, Object, ObjectId};
use std::collections::{BTreeMap, BTreeSet};

pub struct Destinations<'a> {
    named: BTreeMap<Vec<u8>, Source<'a>>,
    /// The copy of each page.
    pages: BTreeMap<ObjectIdentifier, ObjectId>,
}

impl<'a> Destinations<'a> {
    pub fn new(catalog: &Dict<'a>, pages: BTreeMap<ObjectIdentifier, ObjectId>) -> Self {
        let listed: Dict = catalog.get("Dests").unwrap_or_default();
        let mut named: BTreeMap<_, _> =
            listed.keys().filter_map(|name| Some((name.to_vec(), listed.get(name)?))).collect();
        let mut nodes = Vec::from_iter(catalog.get::<Dict>("Names").and_then(|trees| trees.get::<Dict>("Dests")));
        let mut visited = BTreeSet::new();
        while let Some(node) = nodes.pop() {
            let kids = node.get::<Array>("Kids").unwrap_or_default();
            nodes.extend(kids.filter_iter::<Dict>().filter(|kid| visited.insert(kid.data())));
            let mut pairs = node.get::<Array>("Names").unwrap_or_default().flex_iter();
            while let Some((name, destination)) = pairs.next::<source::String>().zip(pairs.next::<Source>()) {
                named.insert(name.as_bytes().to_vec(), destination);
            }
        }
        Self { named, pages }
    }

    pub fn copy_link(&self, link: &Dict<'a>, copier: &mut Copier<'a, '_>) -> Option<Dictionary> {
        let action: Dict = link.get("A").unwrap_or_default();
        let (key, target) = match &*name_in(&action, "S") {
            "URI" => ("A", copier.entries(&action, &["S", "URI"]).into()),
            "GoTo" => ("Dest", self.copy_destination(action.get("D")?, copier)?),
            _ => ("Dest", self.copy_destination(link.get("Dest")?, copier)?),
        };
        let mut copy = copier.entries(link, &["Type", "Subtype", "Rect", "QuadPoints", "Border", "BS", "C", "F", "AP"]);
        copy.set(key, target);
        Some(copy)
    }

    fn copy_destination(&self, destination: Source<'a>, copier: &mut Copier<'a, '_>) -> Option<Object> {
        let destination = match destination {
            Source::Name(name) => self.named.get(&*name)?.clone(),
            Source::String(name) => self.named.get(name.as_bytes())?.clone(),
            explicit => explicit,
        };
        let mut parts = match destination {
            Source::Dict(entries) => entries.get::<Array>("D")?.raw_iter(),
            other => other.into_array()?.raw_iter(),
        };
        let page = self.pages.get(&parts.next()?.as_obj_ref()?.into())?;
        Some(Object::Array([(*page).into()].into_iter().chain(parts.map(|part| copier.value(part))).collect()))
    }
}
