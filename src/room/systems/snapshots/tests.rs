//! A leader controls the list of parts, and the bytes that it names.

use super::{
    fetch::Fetch,
    parts::{LentParts, PART_BYTES_MAX, Part, key_of},
};
use crate::{
    blobs::{BlobKey, Content, Priority, Transfers},
    raft::{Dice, Digest, Input, Moment, WantedSnapshot},
    wire,
};
use bytes::Bytes;

const NOW: Moment = Moment::ZERO;

/// Returns what a node makes of the changed list of a snapshot with three parts. All blobs have arrived.
fn fetch(transfers: &mut Transfers, change: impl FnOnce(&mut Vec<Part>, &mut Transfers)) -> Option<Bytes> {
    let plain = [[1; 1_000], [2; 1_000], [1; 1_000]];
    let mut parts = plain.map(|bytes| pack(&bytes, transfers)).to_vec();
    change(&mut parts, transfers);
    let list = transfers.lend(wire::encode(&parts).expect("it encodes").into());
    let wanted = WantedSnapshot { digest: Digest(key_of(&plain.concat()).id.0), length: 3_000 };
    let mut fetch = Fetch::new(wanted, Dice::new(1));
    let mut lent = LentParts::default();
    fetch.download_list(NOW, list, transfers);
    let fetched = (0..5).find_map(|_| match fetch.work(NOW, None, &mut lent, transfers) {
        Some(Input::SnapshotFetched { bytes, .. }) => Some(bytes),
        _ => None,
    });
    assert!(!transfers.is_downloading());
    fetched
}

fn pack(bytes: &[u8], transfers: &mut Transfers) -> Part {
    LentParts::default().pack(key_of(bytes), bytes, transfers)
}

fn transfers() -> Transfers {
    Transfers::new(1, 1 << 20)
}

#[test]
fn a_part_can_occur_twice() {
    assert_eq!(fetch(&mut transfers(), |_, _| {}), Some([[1; 1_000], [2; 1_000], [1; 1_000]].concat().into()));
}

#[test]
fn a_wrong_list_gives_no_snapshot_and_leaves_no_download() {
    let changes: [fn(&mut Vec<Part>, &mut Transfers); 7] = [
        |parts, _| parts.clear(),
        |parts, _| parts.swap(0, 1),
        |parts, _| *parts = parts.repeat(2_000),
        |parts, _| parts[1].plain.length = u32::MAX,
        |parts, _| parts[1].packed = BlobKey { length: 100_000_000, ..parts[1].packed },
        |parts, transfers| parts[1].packed = pack(&[3; 1_000], transfers).packed,
        |parts, transfers| parts[1].packed = pack(&[2; PART_BYTES_MAX], transfers).packed,
    ];
    for change in changes {
        assert_eq!(fetch(&mut transfers(), change), None);
    }
}

#[test]
fn a_picture_that_is_listed_as_a_part_stays() {
    let mut transfers = transfers();
    let picture = Content::new("a picture".into()).expect("it is small");
    transfers.add(NOW, &picture);
    transfers.want(NOW, picture.key(), Priority::Normal);
    assert_eq!(fetch(&mut transfers, |parts, _| parts[1].packed = picture.key()), None);
    transfers.forget(picture.key());
    assert_eq!(transfers.content(picture.key()).as_ref(), Some(picture.bytes()));
}
