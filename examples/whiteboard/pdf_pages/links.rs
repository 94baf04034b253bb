//! Copies the links that lead to the web, or to another copied page. Scripts and other actions are left out.

use crate::copier::{Copier, name_in};
use hayro::hayro_syntax::object::{Array, Dict, Object as Source, ObjectIdentifier};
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
        let tree = catalog.get::<Dict>("Names").and_then(|trees| trees.get("Dests"));
        let entries = tree_entries(tree, "Names").into_iter();
        named.extend(entries.filter_map(|(name, target)| Some((name.into_string()?.as_bytes().to_vec(), target))));
        Self { named, pages }
    }

    pub fn copy_link(&self, link: &Dict<'a>, copier: &mut Copier<'a, '_>) -> Option<Dictionary> {
        let action: Dict = link.get("A").unwrap_or_default();
        let (key, target) = match &*name_in(&action, "S") {
            "URI" => ("A", copier.entries(&action, &["S", "URI"]).into()),
            _ => ("Dest", self.copy_target(link, copier)?),
        };
        let mut copy = copier.entries(link, &["Type", "Subtype", "Rect", "QuadPoints", "Border", "BS", "C", "F"]);
        copy.set(key, target);
        Some(copy)
    }

    /// Returns the place that a link or an entry of the outline leads to, if that is on a copied page.
    pub fn copy_target(&self, link: &Dict<'a>, copier: &mut Copier<'a, '_>) -> Option<Object> {
        let action = link.get::<Dict>("A").filter(|action| name_in(action, "S") == "GoTo");
        let destination: Source = action.map_or_else(|| link.get("Dest"), |action| action.get("D"))?;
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

/// Returns the keys and values in a tree of names or numbers, whose nodes list them under `key`.
pub fn tree_entries<'a>(root: Option<Dict<'a>>, key: &str) -> Vec<(Source<'a>, Source<'a>)> {
    let mut entries = Vec::new();
    let mut nodes = Vec::from_iter(root);
    let mut visited = BTreeSet::new();
    while let Some(node) = nodes.pop() {
        let kids = node.get::<Array>("Kids").unwrap_or_default();
        nodes.extend(kids.filter_iter::<Dict>().filter(|kid| visited.insert(kid.data())));
        let mut pairs = node.get::<Array>(key).unwrap_or_default().flex_iter();
        while let Some(pair) = pairs.next::<Source>().zip(pairs.next::<Source>()) {
            entries.push(pair);
        }
    }
    entries
}
