//! Cuts one of this node's snapshots into parts, and packs them once somebody asks.

use super::parts::{LentParts, PART_BYTES_AVERAGE, PART_BYTES_MAX, PART_BYTES_MIN, Part, key_of};
use crate::{
    blobs::{BlobKey, Transfers},
    raft::{Digest, SnapshotImage},
    wire,
};
use bytes::Bytes;
use fastcdc::v2020::FastCDC;

pub(super) struct Offer {
    image: SnapshotImage,
    pub is_wanted: bool,
    /// The parts that have been cut off so far, and where the next one begins.
    cut: Vec<(BlobKey, Bytes)>,
    offset: u64,
    /// The first of those, as far as they are lent.
    packed: Vec<Part>,
    /// The blob that lists all parts, once they are lent.
    pub list: Option<BlobKey>,
}

impl Offer {
    pub fn new(image: SnapshotImage) -> Self {
        Self { image, is_wanted: false, cut: Vec::new(), offset: 0, packed: Vec::new(), list: None }
    }

    pub fn digest(&self) -> Digest {
        self.image.digest
    }

    pub fn is_packing(&self) -> bool {
        self.is_wanted && self.list.is_none()
    }

    pub fn plain_parts(&self) -> &[(BlobKey, Bytes)] {
        &self.cut
    }

    pub fn packed_parts(&self) -> &[Part] {
        &self.packed
    }

    /// Cuts off the next part. Returns `false` if there is none. The contents decide where it ends, so a change moves no
    /// boundary that is far from it.
    pub fn cut_more(&mut self) -> bool {
        let rest = self.image.chunk(self.offset, PART_BYTES_MAX as u64);
        let Some(chunk) = FastCDC::new(&rest, PART_BYTES_MIN, PART_BYTES_AVERAGE, PART_BYTES_MAX).next() else {
            return false;
        };
        let part = rest.slice(..chunk.length);
        self.offset += part.len() as u64;
        self.cut.push((key_of(&part), part));
        true
    }

    /// Lends the next part, or the list after the last one.
    pub fn pack_more(&mut self, lent: &mut LentParts, transfers: &mut Transfers) {
        self.cut_more();
        match self.cut.get(self.packed.len()) {
            Some((plain, bytes)) => self.packed.push(lent.pack(*plain, bytes, transfers)),
            None => {
                let list = wire::encode(&self.packed).expect("hashes and numbers always encode");
                self.list = Some(transfers.lend(list.into()));
            }
        }
    }

    pub fn withdraw(self, transfers: &mut Transfers) {
        if let Some(list) = self.list {
            transfers.forget(list);
        }
    }
}
