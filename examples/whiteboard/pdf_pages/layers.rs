//! Tells which of a document's layers are switched off. PDF calls them optional content groups.

use crate::copier::name_in;
use hayro::hayro_syntax::{
    object::{Array, Dict, ObjectIdentifier},
    xref::XRef,
};
use std::collections::BTreeSet;

pub struct Layers {
    pub all: Vec<ObjectIdentifier>,
    pub hidden: BTreeSet<ObjectIdentifier>,
}

impl Layers {
    pub fn of(document: &XRef) -> Self {
        let catalog: Dict = document.get(document.root_id()).unwrap_or_default();
        let properties: Dict = catalog.get("OCProperties").unwrap_or_default();
        let settings: Dict = properties.get("D").unwrap_or_default();
        let all = listed(&properties, "OCGs");
        let mut hidden = BTreeSet::from_iter(listed(&settings, "OFF"));
        if name_in(&settings, "BaseState") == "OFF" {
            let shown = listed(&settings, "ON");
            hidden.extend(all.iter().filter(|layer| !shown.contains(layer)));
        }
        Self { all, hidden }
    }

    /// Returns whether an entry names a hidden layer, or a condition on layers that doesn't hold.
    pub fn hides(&self, owner: &Dict, key: impl AsRef<[u8]>) -> bool {
        let condition: Dict = owner.get(&key).unwrap_or_default();
        if !condition.contains_key("OCGs") {
            return owner.get_ref(key).is_some_and(|layer| self.hidden.contains(&layer.into()));
        }
        let layers = listed(&condition, "OCGs");
        let hidden = layers.iter().filter(|layer| self.hidden.contains(layer)).count();
        match &*name_in(&condition, "P") {
            _ if layers.is_empty() => false,
            "AllOn" => hidden > 0,
            "AnyOff" => hidden == 0,
            "AllOff" => hidden < layers.len(),
            _ => hidden == layers.len(),
        }
    }
}

/// Returns the layers in an entry, which may also be a single one.
fn listed(owner: &Dict, key: &str) -> Vec<ObjectIdentifier> {
    match owner.get::<Array>(key) {
        Some(list) => list.raw_iter().filter_map(|layer| Some(layer.as_obj_ref()?.into())).collect(),
        None => owner.get_ref(key).map(Into::into).into_iter().collect(),
    }
}
