//! Tells which of a document's layers are switched off on a screen. PDF calls them optional content groups.

use crate::copier::name_in;
use hayro::hayro_syntax::{
    object::{Array, Dict, MaybeRef, Name, Object, ObjectIdentifier},
    xref::XRef,
};
use std::collections::BTreeSet;

/// The maximum number of terms in a visibility expression, which can refer to itself. A larger one hides its content.
const TERMS_MAX: usize = 200;

pub struct Layers<'a> {
    document: &'a XRef,
    all: Vec<ObjectIdentifier>,
    hidden: BTreeSet<ObjectIdentifier>,
}

impl<'a> Layers<'a> {
    pub fn of(document: &'a XRef) -> Self {
        let catalog: Dict = document.get(document.root_id()).unwrap_or_default();
        let properties: Dict = catalog.get("OCProperties").unwrap_or_default();
        let settings: Dict = properties.get("D").unwrap_or_default();
        let all = listed(&properties, "OCGs");
        let mut hidden = BTreeSet::from_iter(listed(&settings, "OFF"));
        if name_in(&settings, "BaseState") == "OFF" {
            let shown = listed(&settings, "ON");
            hidden.extend(all.iter().filter(|layer| !shown.contains(layer)));
        }
        // Such a layer is only for printing.
        let is_off_on_screens = |layer: &&ObjectIdentifier| {
            let view = document.get::<Dict>(**layer).and_then(|layer| layer.get::<Dict>("Usage")?.get::<Dict>("View"));
            view.is_some_and(|view| name_in(&view, "ViewState") == "OFF")
        };
        hidden.extend(all.iter().filter(is_off_on_screens));
        Self { document, all, hidden }
    }

    pub fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    /// Returns whether an entry names a hidden layer, or a condition on layers that doesn't hold.
    pub fn hides(&self, owner: &Dict, key: &str) -> bool {
        let id = owner.get_ref(key).map(Into::into);
        owner.get(key).is_some_and(|condition| self.shows(id, &condition) == Some(false))
    }

    /// Returns `None` unless the object is a layer or a condition on layers.
    pub fn shows(&self, id: Option<ObjectIdentifier>, entries: &Dict) -> Option<bool> {
        match &*name_in(entries, "Type") {
            "OCMD" => Some(self.holds(entries)),
            "OCG" => Some(id.is_none_or(|id| !self.hidden.contains(&id))),
            _ => id.filter(|id| self.all.contains(id)).map(|id| !self.hidden.contains(&id)),
        }
    }

    fn holds(&self, condition: &Dict) -> bool {
        if let Some(expression) = condition.get::<Array>("VE") {
            return self.evaluate(&expression, &mut { TERMS_MAX }).unwrap_or(false);
        }
        let layers = listed(condition, "OCGs");
        let hidden = layers.iter().filter(|layer| self.hidden.contains(layer)).count();
        match &*name_in(condition, "P") {
            _ if layers.is_empty() => true,
            "AllOn" => hidden == 0,
            "AnyOff" => hidden > 0,
            "AllOff" => hidden == layers.len(),
            _ => hidden < layers.len(),
        }
    }

    /// Returns `None` if the expression is damaged, or has more terms than are left.
    fn evaluate(&self, expression: &Array, terms_left: &mut usize) -> Option<bool> {
        let operator = expression.iter::<Name>().next()?;
        let mut values = Vec::new();
        for term in expression.raw_iter().skip(1) {
            *terms_left = terms_left.checked_sub(1)?;
            values.push(match term {
                MaybeRef::Ref(id) if let Some(inner) = self.document.get::<Array>(id.into()) => {
                    self.evaluate(&inner, terms_left)?
                }
                MaybeRef::Ref(layer) => !self.hidden.contains(&layer.into()),
                MaybeRef::NotRef(Object::Array(inner)) => self.evaluate(&inner, terms_left)?,
                MaybeRef::NotRef(_) => return None,
            });
        }
        match operator.as_str() {
            "And" => Some(!values.contains(&false)),
            "Or" => Some(values.contains(&true)),
            "Not" => Some(!*values.first()?),
            _ => None,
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
