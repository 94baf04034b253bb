//! What people download before they see a large room, in virtual time.

use bevy_app::App;
use bevy_ecs::prelude::*;
use bevy_quorum::{
    playtest::{Conditions, Guest, Party},
    prelude::*,
    raft::Config,
    state::Archived,
};
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::time::Duration;

const SECOND: Duration = Duration::from_secs(1);
const PAGES: usize = 400;
const PAGE_BYTES: usize = 3_900;
const STATE_BYTES: u64 = (PAGES * PAGE_BYTES) as u64;

#[derive(Component, Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, Portable)]
struct Page(Bytes);

#[derive(Serialize, Deserialize, Portable)]
enum Edit {
    Add(Page),
    /// Moves all bytes that follow in the state.
    ShortenFirst,
    HangUp(Blob),
    Nothing,
}

fn edit(edit: In<Decided<Edit>>, mut pages: Shared<&mut Page>, mut room: RoomCommands) -> Result<(), Reject> {
    match &*edit.value {
        Edit::Add(page) => _ = room.spawn(page.clone()),
        Edit::ShortenFirst => pages.iter_mut().next().unwrap().1.0.truncate(7),
        Edit::HangUp(picture) => _ = room.spawn(picture.clone()),
        Edit::Nothing => {}
    }
    Ok(())
}

fn book(app: &mut App) {
    app.replicate::<Page>().replicate::<Blob>().add_command(edit);
}

fn book_with_history(app: &mut App) {
    book(app);
    app.add_command(|archived: In<Decided<Archived>>, mut room: RoomCommands| {
        room.spawn(archived.commands.clone());
        Ok(())
    });
}

/// Returns bytes that compress to a third.
fn text(seed: usize, length: usize) -> Bytes {
    let mut bytes = vec![0; length];
    blake3::Hasher::new().update(&seed.to_le_bytes()).finalize_xof().fill(&mut bytes);
    bytes.into_iter().map(|byte| byte % 4).collect()
}

fn party(game: fn(&mut App)) -> Party {
    Party::new(1, game).over(Conditions::round_trip(SECOND / 20)).frame(SECOND / 20).without_restores()
}

fn write(party: &mut Party, author: Guest) {
    for number in 0..PAGES {
        party.room(author).propose(&Edit::Add(Page(text(number, PAGE_BYTES)))).unwrap();
    }
}

/// Returns the only member of a room whose pages are in a snapshot. It can send a megabyte in a second.
fn written(party: &mut Party) -> Guest {
    let [author] = party.gather();
    write(party, author);
    party.run_for(SECOND * 12);
    party.network().limit_uplink(party.address(author), 1_000_000);
    author
}

fn pages(world: &mut World) -> Vec<Page> {
    let mut pages = Vec::from_iter(world.query::<&Page>().iter(world).cloned());
    pages.sort();
    pages
}

/// Returns how much `source` sends until everybody is inside.
fn load(party: &mut Party, source: Guest) -> u64 {
    let before = party.network().bytes_sent_by(party.address(source));
    assert!(party.run_until(SECOND * 30, |party| party.players().iter().all(|it| party.room(*it).is_caught_up())));
    let sent = party.network().bytes_sent_by(party.address(source)) - before;
    assert_eq!(party.agree(pages).len(), PAGES);
    sent
}

#[test]
fn a_long_log_becomes_a_snapshot_once_the_room_rests() {
    let mut party = party(book_with_history);
    let [author] = party.gather();
    write(&mut party, author);
    for _ in 0..15 {
        party.room(author).propose(&Edit::Nothing).unwrap();
        party.run_for(SECOND);
    }
    assert_eq!(party.room(author).status().snapshot, LogIndex(0));
    party.run_for(SECOND * 2);
    let snapshot = party.room(author).status().snapshot;
    assert!(snapshot > LogIndex(PAGES as u64));
    party.room(author).propose(&Edit::ShortenFirst).unwrap();
    party.run_for(SECOND * 15);
    assert_eq!(party.room(author).status().snapshot, snapshot, "one edit isn't worth another");
}

#[test]
fn a_newcomer_and_a_viewer_get_the_state_compressed() {
    for is_viewer in [false, true] {
        let mut party = party(book);
        let author = written(&mut party);
        let link = party.room(author).invitation().unwrap().clone();
        party.join_with(&if is_viewer { link.with_permission(Permission::Viewer).unwrap() } else { link });
        let sent = load(&mut party, author);
        assert!(sent < STATE_BYTES / 2, "{sent}");
    }
}

#[test]
fn a_class_shares_what_it_has_downloaded() {
    let mut party = party(book);
    let author = written(&mut party);
    (0..10).for_each(|_| _ = party.join());
    let sent = load(&mut party, author);
    assert!(sent < 5 * STATE_BYTES / 3, "{sent} bytes are more than five copies");
}

#[test]
fn a_returning_player_downloads_only_what_has_changed() {
    let rules: [fn(Room) -> Room; 2] = [|room| room, Room::lasting];
    for (rule, plays_alone) in [(rules[0], false), (rules[1], false), (rules[1], true)] {
        let mut party = party(book).rooms(rule).config(Config { mark_entries: 50, tail_bytes: 0, ..Config::default() });
        let [author, friend] = party.gather();
        let go_on = |party: &mut Party| {
            (0..60).for_each(|_| _ = party.room(author).propose(&Edit::Nothing).unwrap());
            party.run_for(SECOND * 8);
        };
        write(&mut party, author);
        go_on(&mut party);
        party.leave(friend);
        party.run_for(SECOND * 8);
        party.room(author).propose(&Edit::ShortenFirst).unwrap();
        go_on(&mut party);
        party.restart(friend);
        if plays_alone {
            party.network().partition(&[party.address(friend)]);
            party.room(friend).propose(&Edit::Nothing).unwrap();
            party.run_for(SECOND * 10);
            party.network().heal();
        }
        let before = party.network().bytes_sent();
        let snapshot = party.room(author).status().snapshot;
        assert!(party.run_until(SECOND * 20, |party| party.room(friend).status().snapshot >= snapshot));
        let sent = party.network().bytes_sent() - before;
        assert!(sent < STATE_BYTES / 8, "{sent}");
        party.run_for(SECOND * 3);
        assert_eq!(party.agree(pages).iter().filter(|page| page.0.len() == 7).count(), 1);
    }
}

#[test]
fn a_download_shows_its_progress_and_survives_its_leader_and_losses() {
    let mut party = party(book);
    let members: [Guest; 3] = party.gather();
    write(&mut party, members[0]);
    party.run_for(SECOND * 12);
    members.iter().for_each(|member| party.network().limit_uplink(party.address(*member), 100_000));
    party.set_conditions(Conditions { loss_permille: 30, ..Conditions::round_trip(SECOND / 20) });
    let newcomer = party.join();
    assert!(party.run_until(SECOND * 10, |party| party.room(newcomer).state_download().is_some()));
    party.kill_leader().unwrap();
    let mut percents = Vec::new();
    assert!(party.run_until(SECOND * 30, |party| {
        let room = party.room(newcomer);
        assert!(room.downloads().is_empty(), "parts aren't the game's blobs");
        percents.extend(room.state_download().map(|download| 100 * download.received / download.length));
        room.is_caught_up()
    }));
    percents.dedup();
    assert!(percents.is_sorted() && percents.len() > 4 && percents.last() > Some(&80), "{percents:?}");
    assert_eq!(party.room(newcomer).state_download(), None);
    assert_eq!(party.agree(pages).len(), PAGES);
}

/// Returns a newcomer who has just caught up, the room's history, and a picture that was added after that.
fn newcomer_to_a_picture(is_picture_there: bool) -> (Party, Guest, Blob, Blob) {
    let mut party = party(book_with_history);
    let author = written(&mut party);
    let world = party.app(author).world_mut();
    let history = world.query::<&Blob>().single(world).unwrap().clone();
    let mut elsewhere = self::party(book);
    let [stranger] = elsewhere.gather();
    let holder = if is_picture_there { party.room(author) } else { elsewhere.room(stranger) };
    let picture = holder.add_blob(text(0, 3_000_000), "png").unwrap();
    party.room(author).propose(&Edit::HangUp(picture.clone())).unwrap();
    let newcomer = party.join();
    assert!(party.run_until(SECOND * 10, |party| party.room(newcomer).is_caught_up()));
    (party, newcomer, history, picture)
}

#[test]
fn the_history_comes_after_the_pictures() {
    let (mut party, newcomer, history, picture) = newcomer_to_a_picture(true);
    assert!(party.run_until(SECOND * 10, |party| party.room(newcomer).has_blob(&picture)));
    assert_eq!(party.room(newcomer).downloads()[&history.id()].received, 0);
    assert!(party.run_until(SECOND * 10, |party| party.room(newcomer).has_blob(&history)));
}

#[test]
fn the_history_comes_first_for_somebody_who_opens_it() {
    let (mut party, newcomer, history, picture) = newcomer_to_a_picture(true);
    party.room(newcomer).load_blob(history.id()).unwrap();
    assert!(party.run_until(SECOND * 10, |party| party.room(newcomer).has_blob(&history)));
    assert!(!party.room(newcomer).has_blob(&picture));
}

#[test]
fn the_history_does_not_wait_for_a_picture_that_nobody_has() {
    let (mut party, newcomer, history, _) = newcomer_to_a_picture(false);
    assert!(party.run_until(SECOND * 15, |party| party.room(newcomer).has_blob(&history)));
}
