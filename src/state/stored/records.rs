//! The records of all entities. Clones share them until one of them changes.

use super::record::Record;
use crate::state::{SharedId, free_if_large};
use serde::{Serialize, Serializer};
use std::{
    collections::BTreeMap,
    ops::{Deref, DerefMut},
    sync::Arc,
};

type Map = BTreeMap<SharedId, Record>;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(in crate::state) struct Records(Arc<Map>);

impl Records {
    pub fn unshare(&mut self) {
        Arc::make_mut(&mut self.0);
    }
}

impl From<Map> for Records {
    fn from(map: Map) -> Self {
        Self(Arc::new(map))
    }
}

impl Deref for Records {
    type Target = Map;

    fn deref(&self) -> &Map {
        &self.0
    }
}

impl DerefMut for Records {
    fn deref_mut(&mut self) -> &mut Map {
        Arc::make_mut(&mut self.0)
    }
}

impl Drop for Records {
    fn drop(&mut self) {
        if let Some(map) = Arc::get_mut(&mut self.0) {
            free_if_large(map, map.len());
        }
    }
}

impl Serialize for Records {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.0.as_ref().serialize(serializer)
    }
}
