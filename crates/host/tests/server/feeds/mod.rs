//! Broadcasts through a real host. `tests/browser/crowd/` puts nginx in front of it.

mod cache;
pub mod game;
mod withholding;

use crate::support::{get, host};
use axum::http::{Method, StatusCode};
use bevy_quorum::{
    feed::{Audience, FeedError},
    prelude::*,
};
use bevy_quorum_host::Host;
use cache::{Cache, Fault, send};
use game::{Apps, Put, Say};
use std::time::Duration;

/// Starts a host, and opens a room there.
async fn open(feeds: usize) -> (Host, String, Apps, usize) {
    let (host, mut apps) =
        (host(|args| (args.feeds, args.feed_bytes) = (Some(feeds), Some(4 << 20))).await, Apps::default());
    let url = format!("ws://{}", host.address());
    let ada = apps.enter(Room::open(&url));
    (host, url, apps, ada)
}

fn has_problem(who: usize, problem: Option<FeedError>) -> impl Fn(&Apps) -> bool {
    move |apps| apps.get::<Audience>(who).is_some_and(|audience| audience.problem == problem)
}

#[tokio::test(flavor = "multi_thread")]
async fn early_and_late_watchers_see_entities_and_blobs_and_are_only_a_number() {
    let (_host, url, mut apps, ada) = open(1).await;
    let link = apps.broadcast(ada, &url);
    let early = apps.enter(Room::join(&link));
    let blob = apps.room(ada).add_blob(vec![7; 1_500_000], "bin").unwrap();
    apps.room(ada).propose(&Put(0, Some(blob.clone()))).unwrap();
    apps.put(ada, 1..500);
    apps.until("a snapshot", |apps| apps.room(ada).status().snapshot > LogIndex(0));
    apps.put(ada, 500..800);
    apps.sees(early, 0..800);
    let late = apps.enter(Room::join(&link));
    assert_eq!(apps.numbers(late), apps.numbers(ada));

    apps.room(late).load_blob(blob.id()).unwrap();
    apps.put(late, 900..901);
    apps.until("the blob and a refusal", |apps| {
        apps.seen(late).loaded == [vec![7; 1_500_000]] && apps.seen(late).refusals == 1
    });
    apps.until("the count", |apps| [ada, late].iter().all(|who| apps.audience(*who).watchers == 2));
    let status = apps.room(ada).status();
    assert!(status.peers.is_empty() && status.learners.is_empty());
    assert!(apps.room(late).invitation().is_none() && apps.room(late).start_broadcast(url).is_err());
}

#[tokio::test(flavor = "multi_thread")]
async fn watchers_hear_only_what_editors_whisper_to_everybody() {
    let (_host, url, mut apps, ada) = open(1).await;
    let viewing = apps.room(ada).invitation().unwrap().clone().with_permission(Permission::Viewer).unwrap();
    let (bob, viewer) = (apps.enter(Room::join(apps.invitation(ada))), apps.enter(Room::join(viewing.to_string())));
    let link = apps.broadcast(bob, &url);
    let watcher = apps.enter(Room::join(link));
    apps.until("whispers", |apps| {
        for (from, to, name) in [(ada, bob, "Ada"), (bob, ada, "Bob"), (viewer, ada, "a viewer")] {
            apps.room(from).whisper_to(apps.room(to).status().node.unwrap(), &Say("private".into())).unwrap();
            apps.room(from).whisper(&Say(name.into())).unwrap();
        }
        ["Ada", "Bob"].iter().all(|name| apps.seen(watcher).said.iter().filter(|it| it == name).count() > 50)
    });
    assert!(["private", "a viewer"].iter().all(|text| apps.seen(ada).said.iter().any(|it| it == text)));
    assert!(apps.seen(watcher).said.iter().all(|text| text == "Ada" || text == "Bob"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_broadcast_can_be_resumed_but_a_renewal_shuts_its_watchers_out() {
    let (_host, url, mut apps, ada) = open(2).await;
    let link = apps.broadcast(ada, &url);
    let old = apps.enter(Room::join(&link));
    apps.room(ada).stop_broadcast().unwrap();
    apps.put(ada, 0..3);
    apps.until("the stop", has_problem(old, Some(FeedError::Stopped)));
    apps.until("no audience", |apps| apps.get::<Audience>(ada).is_none());
    assert!(apps.numbers(old).is_empty());
    assert_eq!(apps.broadcast(ada, &url), link);
    apps.sees(old, 0..3);

    apps.room(ada).renew_invitation().unwrap();
    apps.until("a new link", |apps| apps.get::<Audience>(ada).is_some_and(|it| it.link.to_string() != link));
    apps.put(ada, 3..6);
    let new = apps.enter(Room::watch(apps.audience(ada).link.clone()));
    apps.sees(new, 0..6);
    let is_out = |who| move |apps: &Apps| matches!(apps.get(who), Some(RoomState::Failed(RoomError::Uninvited)));
    apps.until("the end", is_out(old));
    let too_late = apps.start(Room::join(&link));
    apps.until("a refusal", is_out(too_late));
    assert_eq!((apps.numbers(old), apps.numbers(too_late)), (vec![0, 1, 2], vec![]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cache_that_lies_stalls_or_replays_is_noticed_and_nothing_is_lost() {
    let (host, _, mut apps, ada) = open(1).await;
    let cache = Cache::start(host.address()).await;
    let link = apps.broadcast(ada, &cache.url);
    let watcher = apps.enter(Room::join(&link));
    for (number, (fault, problem)) in (0..).zip([
        (Fault::FlipsBit, FeedError::Forged),
        (Fault::RepeatsHead, FeedError::Replayed),
        (Fault::SendsTooMuch, FeedError::Forged),
        (Fault::Hangs, FeedError::Stalled),
    ]) {
        *cache.fault.lock().unwrap() = fault;
        apps.put(ada, number..number + 1);
        apps.until(&format!("{fault:?}"), has_problem(watcher, Some(problem)));
        assert_eq!(apps.numbers(watcher).len(), number as usize);
        *cache.fault.lock().unwrap() = Fault::None;
        apps.sees(watcher, 0..=number);
        apps.until("no problem", has_problem(watcher, None));
    }
    apps.enter(Room::join(&link));
    apps.put(ada, 4..5);
    apps.sees(watcher, 0..5);
    *cache.fault.lock().unwrap() = Fault::SwapsPart;
    let newcomer = apps.start(Room::join(&link));
    apps.until("the wrong part", has_problem(newcomer, Some(FeedError::Forged)));
    assert_eq!(apps.room(newcomer).status().last, LogIndex(0));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_witness_carries_the_broadcast_on_when_the_player_has_left() {
    let (_host, url, mut apps, ada) = open(1).await;
    let (link, invitation) = (apps.broadcast(ada, &url), apps.invitation(ada));
    let witness = apps.start(Room::join(&invitation).witness());
    apps.put(ada, 0..20);
    apps.sees(ada, 0..20);
    apps.until("the witness", |apps| {
        apps.room(ada).status().voters.len() == 2 && apps.get::<Audience>(witness).is_some()
    });
    apps.leave(ada);
    let watcher = apps.enter(Room::join(link));
    apps.until("the new leader", |apps| apps.room(watcher).status().leader == apps.room(witness).status().node);
    let bob = apps.enter(Room::join(invitation));
    apps.put(bob, 20..30);
    apps.sees(watcher, 0..30);
}

#[tokio::test(flavor = "multi_thread")]
async fn watchers_follow_the_survivor_of_a_duel_onto_its_branch() {
    let ((_feeds, url, mut apps, _), signaling) = (open(1).await, host(|_| {}).await);
    let ada = apps.enter(
        Room::open(format!("ws://{}", signaling.address()))
            .go_on(bevy_quorum::game::GoOn::after(Duration::from_secs(5)).even_offline().drop_commands()),
    );
    let bob = apps.enter(Room::join(apps.invitation(ada)));
    let link = apps.broadcast(bob, &url);
    let watcher = apps.enter(Room::join(link));
    apps.put(ada, 0..2);
    apps.sees(bob, 0..2);
    apps.until("a pair", |apps| apps.room(bob).status().voters.len() == 2);
    // The two are connected only through its relay.
    signaling.stop().await;
    apps.put(ada, 50..51);
    apps.sees(watcher, [0, 1, 50].into_iter());
    apps.put(bob, 2..4);
    apps.sees(watcher, 0..4);
}

#[tokio::test(flavor = "multi_thread")]
async fn editors_learn_why_a_host_takes_no_feed_or_no_blob() {
    let (_host, url, mut apps, ada) = open(0).await;
    assert!(apps.room(ada).start_broadcast("http://a").unwrap_err().to_string().contains("http://a"));
    let link = apps.broadcast(ada, &url);
    apps.until("the refusal", has_problem(ada, Some(FeedError::NotServed)));
    let watcher = apps.start(Room::join(link).timeout(Duration::from_secs(1)));
    apps.until("a timeout", |apps| matches!(apps.get(watcher), Some(RoomState::Failed(RoomError::TimedOut { .. }))));

    let (_host, url, mut apps, ada) = open(1).await;
    let link = apps.broadcast(ada, &url);
    let (watcher, bob) = (apps.enter(Room::join(link)), apps.enter(Room::open(&url)));
    apps.broadcast(bob, &url);
    apps.until("too many feeds", has_problem(bob, Some(FeedError::NoSpace)));
    let blob = apps.room(ada).add_blob(vec![7; 4 << 20], "bin").unwrap();
    apps.room(ada).propose(&Put(0, Some(blob))).unwrap();
    apps.until("too large a blob", has_problem(ada, Some(FeedError::NoSpace)));
    apps.put(ada, 1..3);
    apps.sees(watcher, 0..3);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_host_tells_caches_what_lasts_and_takes_only_new_signed_uploads() {
    let (host, _, mut apps, ada) = open(1).await;
    let cache = Cache::start(host.address()).await;
    apps.put(ada, 0..390);
    apps.sees(ada, 0..390);
    let link = apps.broadcast(ada, &cache.url);
    apps.enter(Room::join(link));
    let (feed, (head_path, head)) = (format!("/feed/{}", apps.audience(ada).link.name()), cache.first("/head/"));
    for (path, status, cached) in [
        (head_path, 200, "public, max-age=1"),
        (cache.first("/part/").0, 200, "public, max-age=86400, immutable"),
        (format!("{feed}/part/7"), 404, "public, max-age=1"),
    ] {
        let response = get(host.address(), &path).await;
        assert_eq!((response.status, response.header("cache-control")), (status, cached));
    }
    for (body, status) in
        [(&head[..], StatusCode::CONFLICT), (&head[1..], StatusCode::FORBIDDEN), (&[], StatusCode::FORBIDDEN)]
    {
        assert_eq!(send(host.address(), &Method::POST, &format!("{feed}/upload"), body).await.0, status);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_newcomer_starts_or_stops_a_broadcast_before_it_has_heard_of_earlier_ones() {
    let (_host, url, mut apps, ada) = open(1).await;
    apps.broadcast(ada, &url);
    for is_on in [false, true, false, true] {
        let newcomer = apps.start(Room::join(apps.invitation(ada)));
        apps.until("a running room", |apps| {
            let room = apps.room(newcomer);
            if is_on { room.start_broadcast(&url) } else { room.stop_broadcast() }.is_ok()
        });
        apps.until("the newcomer's choice", |apps| apps.get::<Audience>(ada).is_some() == is_on);
    }
}

#[test]
fn a_room_that_is_not_open_says_so() {
    let room = Room::open("ws://127.0.0.1:9");
    for result in [room.stop_broadcast(), room.set_nostr_relays(["ws://127.0.0.1:9"])] {
        assert_eq!(result.unwrap_err().to_string(), "the room isn't open");
    }
}
