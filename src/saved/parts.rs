//! Cuts sections into parts. The contents decide where, so a change moves no boundary that is far from it.

use super::{FileId, Keys, Section, head::Layout};
use bytes::Bytes;
use fastcdc::v2020::{FastCDC, Normalization};
use std::{collections::BTreeMap, sync::Arc};

/// The average size of a part, in bytes. Parts have between a quarter of that and four times as much.
const AVERAGE_BYTES: usize = 64 * 1024;
/// The same in a section that grows, whose last part is uploaded with every save.
const GROWING_AVERAGE_BYTES: usize = 16 * 1024;

/// A section and its parts.
pub(super) struct Cut {
    keys: Arc<Keys>,
    whole: Bytes,
    pub layout: Layout,
    pub parts: BTreeMap<FileId, Bytes>,
}

impl Cut {
    fn new(keys: &Arc<Keys>, section: Section, whole: &Bytes) -> Self {
        let average = if section.grows() { GROWING_AVERAGE_BYTES } else { AVERAGE_BYTES };
        let chunks = FastCDC::with_level_and_seed(
            whole,
            average / 4,
            average,
            average * 4,
            Normalization::Level1,
            keys.cutting_seed(),
        );
        let mut slices: Vec<_> = chunks.map(|chunk| whole.slice(chunk.offset..chunk.offset + chunk.length)).collect();
        let tail = slices.pop_if(|_| section.grows()).unwrap_or_default();
        let ids: Vec<_> = slices.iter().map(|slice| keys.part_id(slice)).collect();
        let parts = ids.iter().copied().zip(slices).collect();
        Self { keys: keys.clone(), whole: whole.clone(), layout: Layout { parts: ids, tail }, parts }
    }
}

/// Remembers the last cut of each section, because a snapshot stays the same for many saves.
#[derive(Default)]
pub(super) struct Cutter(BTreeMap<Section, Cut>);

impl Cutter {
    pub fn cut(&mut self, keys: &Arc<Keys>, section: Section, whole: &Bytes) -> &Cut {
        let is_same = |cut: &Cut| cut.keys.name == keys.name && std::ptr::eq(&cut.whole[..], &whole[..]);
        if !self.0.get(&section).is_some_and(is_same) {
            self.0.insert(section, Cut::new(keys, section, whole));
        }
        &self.0[&section]
    }
}
