//! The formats and the server's store, without a network. `crates/host/tests/server/feeds/` tests whole broadcasts.
#![allow(clippy::unwrap_used)]

use super::{
    census::Census,
    head::{Head, Receipt},
    part::{Extent, Part},
    reader::Freshness,
    record::{Record, Signer},
    uploader::Batch,
    *,
};
use crate::{
    blobs::Content,
    raft::{Dice, Digest, LogIndex, Moment, Permission, Term},
    wire::{self, ClusterId, Invitation, InvitationError, Secret},
};
use bytes::Bytes;
use std::time::Duration;

fn invitation() -> Invitation {
    let mut invitation = Invitation::new(["ws://a"], Permission::Editor).unwrap();
    (invitation.cluster, invitation.secret) = (ClusterId(Default::default()), Secret::from_bytes([7; 32]));
    invitation
}

fn link() -> WatchLink {
    WatchLink::new(&invitation(), "ws://a").unwrap()
}

fn sealed(batch: &Batch) -> Bytes {
    batch.seal(&link(), &Signer::of(&invitation()))
}

fn upload(store: &mut Store, batch: &Batch) -> Result<Vec<bool>, StoreError> {
    let answer = store.accept(Moment::ZERO, Upload::verify(link().name(), sealed(batch)).unwrap())?;
    Ok(wire::decode::<Receipt>(&answer, 1_000).unwrap().held)
}

fn snapshot(number: u8) -> Part {
    Part::Snapshot(Digest([number; 32]))
}

fn file(part: Part) -> Batch {
    Batch { parts: vec![(part, "the room's secret plans".into())], ..Batch::default() }
}

fn head(stamp: u128) -> Batch {
    Batch { head: Some((stamp, Head::default())), ..Batch::default() }
}

// If this changes, the link needs a new version.
#[test]
fn the_format_is_fixed() {
    let batch = Batch { inventory: Some((1, vec![snapshot(1)])), head: head(2).head, ..file(snapshot(1)) };
    let hash = blake3::hash(&[link().link_at("").as_bytes(), &sealed(&batch)].concat());
    assert_eq!(&hash.to_hex()[..32], "4189681abff73ceae936ea35707b74ce");
}

#[test]
fn a_record_is_unreadable_and_any_change_is_noticed() {
    let bytes = sealed(&file(snapshot(1)));
    assert!(!bytes.windows(6).any(|word| word == b"secret"));
    let record = Record::verify_all(link().name(), bytes.clone()).unwrap().remove(0);
    assert_eq!(record.decrypt(link().secret()).unwrap(), "the room's secret plans");
    for position in 0..bytes.len() {
        let mut changed = bytes.to_vec();
        changed[position] ^= 1;
        assert!(Record::verify_all(link().name(), changed.into()).is_err(), "byte {position}");
        assert!(Record::verify_all(link().name(), bytes.slice(..position)).is_err(), "cut at {position}");
    }
    assert!(Record::verify_all(link().name(), bytes.repeat(65).into()).is_err());
}

#[test]
fn an_old_link_reads_nothing_after_a_renewal_and_a_viewer_can_sign_nothing() {
    let renewed = invitation().renewed(1).unwrap();
    let new = WatchLink::new(&renewed, "ws://a").unwrap();
    let bytes = file(snapshot(1)).seal(&new, &Signer::of(&renewed));
    assert!(Record::verify_all(new.name(), bytes).unwrap()[0].decrypt(link().secret()).is_err());
    let viewing = invitation().with_permission(Permission::Viewer).unwrap();
    assert!(Upload::verify(link().name(), head(1).seal(&link(), &Signer::of(&viewing))).is_err());
}

#[test]
fn a_damaged_link_says_so() {
    let text = link().to_string();
    assert_eq!(format!(" <{text}>.\n").parse(), Ok(link()));
    for end in text.find("w1.").unwrap() + 3..text.len() {
        assert!(WatchLink::is_in(&text[..end]) && text[..end].parse::<WatchLink>().is_err());
    }
    assert_eq!(text[..text.len() - 9].parse::<WatchLink>(), Err(InvitationError::CutOff));
    assert_eq!(
        text.replace("#w1", "#w2").parse::<WatchLink>(),
        Err(InvitationError::OtherVersion { found: 2, expected: 1 })
    );
    assert!(!WatchLink::is_in(&invitation().to_string()) && text.parse::<Invitation>().is_err());
}

#[test]
fn a_watcher_at_any_index_asks_for_a_published_tile_that_continues_its_log() {
    let mut dice = Dice::new(1);
    for _ in 0..200 {
        let start = dice.roll() % 600;
        let commit = LogIndex(start + dice.roll() % 900);
        let extent = Extent { branch: 0, snapshot: Some((LogIndex(start), Digest([1; 32]))), commit };
        let tiles: Vec<_> = extent.tiles().collect();
        assert!(tiles.len() <= 20 && extent.part_after(commit).is_none());
        for applied in 0..commit.0 {
            match extent.part_after(LogIndex(applied)).unwrap() {
                Part::Tile(tile) => assert!(tiles.contains(&tile) && (tile.after..tile.last).contains(&applied)),
                part => assert!(part == snapshot(1) && applied < start),
            }
        }
    }
}

#[test]
fn a_store_keeps_the_latest_heads_and_refuses_repeated_ones() {
    let mut store = Store::new(0);
    (1..=20).for_each(|stamp| _ = upload(&mut store, &head(stamp)).unwrap());
    assert_eq!(upload(&mut store, &head(20)), Err(StoreError::Outdated));
    let after =
        |stamp| store.heads_after(stamp).map_or(0, |heads| Record::verify_all(link().name(), heads).unwrap().len());
    assert_eq!([0, 1, 18, 20].map(after), [1, 16, 2, 0]);
}

#[test]
fn a_store_leaves_space_for_the_log_and_drops_what_two_inventories_lack() {
    let mut store = Store::new(4_096);
    let blob = |byte| Part::Blob(Content::new(vec![byte].into()).unwrap().key());
    let parts = [blob(1), blob(2), blob(3), blob(4), snapshot(1), snapshot(2)];
    assert_eq!(parts.map(|part| upload(&mut store, &file(part)).is_ok()), [true, true, true, false, true, false]);
    for (stamp, listed, held, bytes) in
        [(1, &parts[4..], &[true, false][..], 4_096), (2, &parts[4..5], &[true], 1_024), (3, &[], &[], 0)]
    {
        let inventory = Batch { inventory: Some((stamp, listed.to_vec())), ..Batch::default() };
        assert_eq!((upload(&mut store, &inventory).unwrap().as_slice(), store.bytes()), (held, bytes));
    }
}

#[test]
fn few_watchers_are_counted_and_many_are_estimated_from_few_reports() {
    for (watchers, counted) in [(10, 10..=10), (64, 64..=64), (1_000, 600..=1_400), (100_000, 60_000..=140_000)] {
        let (mut census, mut dice) = (Census::default(), Dice::new(watchers));
        let ids: Vec<u64> = (0..watchers).map(|_| dice.roll()).collect();
        ids.iter().for_each(|id| census.report(Moment::ZERO, *id));
        let count = census.count(Moment::ZERO);
        assert!(counted.contains(&count.watchers), "{count:?}");
        assert!(ids.iter().filter(|id| id.trailing_zeros() >= count.level).count() <= 64);
        let later = (0..200).map(|second| census.count(Moment::ZERO + Duration::from_secs(second))).collect::<Vec<_>>();
        assert_eq!(later[199], Default::default());
    }
}

#[test]
fn a_feed_is_delayed_if_it_is_old_or_falls_behind() {
    let mut freshness = Freshness::default();
    let heads = [(1, -30_000), (1, -21_000), (1, -19_000), (2, 40_000), (3, 61_000), (3, 100)];
    let delayed = heads.map(|(term, age_ms)| {
        freshness.observe(Term(term), age_ms);
        freshness.is_delayed
    });
    assert_eq!(delayed, [false, false, true, false, true, false]);
}
