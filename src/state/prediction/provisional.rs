//! The ids of predicted spawns, and commands that name them.
//!
//! Only serde knows where a command has ids. So they are found and replaced while it is encoded.

use crate::{
    raft::Serial,
    state::{Envelope, Portable, SharedId, seal},
    wire::WireError,
};
use bytes::Bytes;
use std::{cell::RefCell, collections::BTreeMap, sync::Arc};

/// Ids above this one belong to predicted spawns. They sort after all others, as new ones do.
const PROVISIONAL_IDS: u64 = 1 << 61;
/// The distance between the ids of two predictions. A command can't spawn more: the room would be full.
const PROVISIONAL_DISTANCE: u64 = 1 << 24;

/// The real ids for provisional ones.
pub(crate) type RealIds = Arc<BTreeMap<SharedId, SharedId>>;

/// Encodes a command again with real ids. Also returns the provisional ones that remain.
pub(crate) type Reseal = fn(&[u8], &RealIds) -> Option<(Bytes, Vec<SharedId>)>;

thread_local! {
    /// While a command is encoded: the ids to replace, and the provisional ones that aren't among them.
    static SEALING: RefCell<Option<(Option<RealIds>, Vec<SharedId>)>> = const { RefCell::new(None) };
}

impl SharedId {
    /// Returns whether this id stands for a predicted spawn.
    pub(crate) fn is_provisional(self) -> bool {
        self.0 > PROVISIONAL_IDS
    }

    /// Returns the id of a prediction's spawn. Both count from zero.
    pub(crate) fn provisional(prediction: u64, spawn: usize) -> Self {
        Self(PROVISIONAL_IDS + prediction * PROVISIONAL_DISTANCE + spawn as u64 + 1)
    }

    /// Returns the id under which a command's author streams one of its spawns until the command is decided.
    pub(crate) fn alias(serial: Serial, spawn: usize) -> Self {
        Self::provisional((serial.0 as u32).into(), spawn)
    }

    /// Returns the id for a predicted spawn that didn't happen. No entity has it, not even another app's prediction.
    pub(crate) fn void(self) -> Self {
        Self(self.0 | 1 << 63)
    }

    /// Returns the id to encode.
    #[inline]
    pub(in crate::state) fn sealed(self) -> Self {
        if self.is_provisional() { self.replaced() } else { self }
    }

    #[cold]
    fn replaced(self) -> Self {
        SEALING.with_borrow_mut(|sealing| {
            let Some((real, remaining)) = sealing else { return self };
            let real = real.as_ref().and_then(|real| real.get(&self));
            remaining.extend(real.is_none().then_some(self));
            real.copied().unwrap_or(self)
        })
    }
}

/// Encodes a command, and returns the provisional ids in it.
pub(crate) fn seal_provisionally<T: Portable>(
    value: &T,
    real: Option<RealIds>,
) -> Result<(Bytes, Vec<SharedId>), WireError> {
    SEALING.set(Some((real, Vec::new())));
    let body = seal(value);
    let (_, remaining) = SEALING.take().unwrap_or_default();
    Ok((body?, remaining))
}

pub(crate) fn reseal<T: Portable>(body: &[u8], real: &RealIds) -> Option<(Bytes, Vec<SharedId>)> {
    seal_provisionally(&Envelope::read(body)?.open_catching_panics::<T>()?, Some(real.clone())).ok()
}
