//! Public rooms: votes, bans and fair shares.

use crate::coins::*;
use bevy_ecs::prelude::*;
use bevy_quorum::{
    link::in_process,
    lobby::Listing,
    playtest::{Guest, Party},
    prelude::*,
    replicate::{GoOn, VoteOpened},
    room::MemberError,
};
use std::{cell::Cell, num::NonZeroU32, time::Duration};

const KINDS: [fn(Room) -> Room; 3] = [
    Room::only_owners_remove,
    |room| room.go_on(GoOn::after(secs(3)).drop_commands()),
    |room| room.go_on(GoOn::after(secs(3))),
];

fn party(seed: u64, kind: fn(Room) -> Room) -> Party {
    let game = |app: &mut bevy_app::App| {
        coins(app);
        app.add_observer(|vote: On<VoteOpened>, mut notes: ResMut<Notes>| notes.0.push(vote.target.to_string()));
    };
    Party::new(seed, game).over(internet(20)).frame(ms(50)).rooms(kind)
}

fn gather_in_public<const N: usize>(party: &mut Party) -> [Guest; N] {
    let players = party.gather();
    party.run_for(secs(1));
    party.room(players[0]).list(Some(Listing::new("coins", ""))).unwrap();
    party.run_for(secs(1));
    players
}

fn vote(party: &Party, voters: &[Guest], target: Guest) {
    voters.iter().for_each(|voter| party.room(*voter).vote_out(node(party, target)).unwrap());
}

fn is_out(party: &mut Party, guest: Guest) -> bool {
    party.run_for(secs(5));
    matches!(failure(party, guest), Some(RoomError::Uninvited))
}

fn is_still_out(party: &mut Party, guest: Guest) -> bool {
    party.kill(guest);
    party.restart(guest);
    is_out(party, guest)
}

fn leader_and_others(party: &Party, players: &[Guest]) -> (Guest, Vec<Guest>) {
    let (leaders, others): (Vec<_>, Vec<_>) =
        players.iter().partition(|it| party.room(**it).status().leader == Some(node(party, **it)));
    (leaders[0], others)
}

#[test]
fn three_vote_out_their_leader_who_stays_out_and_a_newcomer_takes_the_seat() {
    for (seed, kind) in (0..6).zip(KINDS.into_iter().cycle()) {
        let mut party = party(seed, kind).rooms(move |room| kind(room).max_players(4));
        let [opener, bob, cleo, dan] = gather_in_public(&mut party);
        let link = party.room(bob).invitation().cloned();
        party.leave(opener);
        let eve = party.join();
        party.run_for(secs(35));
        let (leader, others) = leader_and_others(&party, &[bob, cleo, dan, eve]);
        let banned = node(&party, leader);
        vote(&party, &others, leader);
        assert!(is_out(&mut party, leader) && is_still_out(&mut party, leader), "seed {seed}");

        let newcomer = party.join();
        mint(&party, newcomer, 7);
        party.run_for(secs(5));
        assert_eq!(worths(party.app(others[0]).world_mut()), [7], "seed {seed}");
        let room = party.room(newcomer);
        assert!(room.listing().is_some() && room.invitation() == link.as_ref(), "seed {seed}");
        assert!(!room.status().voters.contains(&banned) && !room.status().learners.contains(&banned));

        // Only the newcomer's store is left to know of the ban.
        others.iter().chain([&newcomer]).for_each(|guest| party.kill(*guest));
        party.restart(newcomer);
        assert!(is_still_out(&mut party, leader), "seed {seed}");
    }
}

#[test]
fn an_editor_can_list_a_room_whose_players_then_ban_its_owner() {
    for kind in KINDS {
        let mut party = party(7, kind);
        let [owner, bob, cleo] = party.gather();
        party.run_for(secs(1));
        party.room(bob).list(Some(Listing::new("coins", ""))).unwrap();
        party.run_for(secs(35));
        vote(&party, &[bob, cleo], owner);
        assert!(is_out(&mut party, owner) && is_still_out(&mut party, owner));
    }
}

#[test]
fn a_leader_that_does_not_react_is_cut_off() {
    let mut party = party(7, KINDS[0]);
    let players: [_; 3] = gather_in_public(&mut party);
    party.run_for(secs(30));
    let (leader, others) = leader_and_others(&party, &players);
    vote(&party, &others, leader);
    cut_off(&party, leader);
    party.run_for(secs(4));
    party.network().heal();
    mint(&party, leader, 99);
    mint(&party, others[0], 1);
    assert!(is_out(&mut party, leader));
    assert_eq!(worths(party.app(others[1]).world_mut()), [1]);
}

#[test]
fn a_vote_needs_a_majority_of_established_players_at_one_time() {
    let mut party = party(7, KINDS[0]);
    let [ada, bob, cleo, dan, _] = gather_in_public(&mut party);
    let target = node(&party, ada);
    vote(&party, &[bob, cleo, dan], ada);
    assert!(!is_out(&mut party, ada), "they have only just come");
    party.room(dan).withdraw_vote(target);
    party.run_for(secs(30));
    let open = party.room(ada).vote_against(target).unwrap();
    assert_eq!((open.voters.len(), open.needed), (2, 3));
    assert_eq!(notes(&mut party, ada), [target.to_string()]);

    party.run_for(secs(30));
    party.room(ada).list(None).unwrap();
    vote(&party, &[dan], ada);
    assert!(!is_out(&mut party, ada), "the first two votes have lapsed");
    vote(&party, &[bob, cleo], ada);
    assert!(is_out(&mut party, ada), "neither owning nor unlisting the room helps");
}

#[test]
fn a_class_a_viewer_and_one_of_two_vote_nobody_out() {
    let mut party = party(7, KINDS[0]);
    let [ada, bob] = party.gather();
    let target = node(&party, ada);
    let link = party.room(ada).invitation().unwrap().clone().with_permission(Permission::Viewer).unwrap();
    let viewer = party.join_with(&link);
    party.run_for(secs(3));
    assert_eq!(party.room(bob).vote_out(target), Err(MemberError::NotPublic));
    party.room(ada).list(Some(Listing::new("coins", ""))).unwrap();
    party.run_for(secs(35));
    assert!(matches!(party.room(viewer).vote_out(target), Err(MemberError::Forbidden(_))));
    assert_eq!(party.room(ada).vote_out(target), Err(MemberError::NotAnotherPlayer));
    vote(&party, &[bob], ada);
    assert!(!is_out(&mut party, ada));
}

#[test]
fn a_witness_takes_no_part_in_votes_but_keeps_the_ban() {
    let mut party = party(7, KINDS[0]);
    let [ada, bob, cleo, dan] = gather_in_public(&mut party);
    let witness = party.join_as_witness();
    party.run_for(secs(35));
    for voter in [ada, bob, cleo, dan] {
        assert_eq!(party.room(voter).vote_out(node(&party, witness)), Err(MemberError::NotAnotherPlayer));
    }
    assert!(!is_out(&mut party, witness) && !party.room(witness).is_public());
    vote(&party, &[bob, cleo], ada);
    assert!(is_out(&mut party, ada));
    [bob, cleo, dan].into_iter().for_each(|guest| party.kill(guest));
    assert!(is_still_out(&mut party, ada));
}

#[test]
fn players_who_have_never_met_a_witness_cannot_vote_it_out() {
    let mut party = party(7, KINDS[0]);
    let [ada, _] = gather_in_public(&mut party);
    let witness = party.join_as_witness();
    party.run_for(secs(10));
    let target = node(&party, witness);
    party.kill(witness);
    let newcomers = [party.join(), party.join(), party.join()];
    party.run_for(secs(35));
    for voter in newcomers {
        party.room(voter).vote_out(target).unwrap();
    }
    party.run_for(secs(5));
    assert_eq!(party.room(ada).vote_against(target), None);
    party.restart(witness);
    assert!(!is_out(&mut party, witness));
}

#[test]
fn a_short_visit_is_no_escape_from_a_vote() {
    let mut party = party(7, KINDS[0]);
    let [ada, bob, cleo] = gather_in_public(&mut party);
    party.run_for(secs(35));
    let visitor = party.join();
    party.run_for(secs(1));
    vote(&party, &[ada, bob, cleo], visitor);
    party.run_for(secs(1));
    party.kill(visitor);
    party.run_for(secs(70));
    party.restart(visitor);
    assert!(is_out(&mut party, visitor));
}

#[test]
fn an_owners_removal_keeps_the_listing_even_if_the_other_of_two_leads() {
    for kind in KINDS {
        let mut party = party(7, kind);
        let [ada, bob] = gather_in_public(&mut party);
        party.leave(ada);
        party.restart(ada);
        party.run_for(secs(10));
        assert_eq!(leader_and_others(&party, &[ada, bob]).0, bob);
        party.room(ada).remove(node(&party, bob)).unwrap();
        assert!(is_out(&mut party, bob));
        mint(&party, ada, 1);
        assert!(is_still_out(&mut party, bob) && party.room(ada).listing().is_some());
        assert_eq!(worths(party.app(ada).world_mut()), [1]);
    }
}

#[test]
fn a_ban_holds_when_its_group_joins_a_larger_one() {
    let mut party = party(7, KINDS[1]);
    let [ada, bob, cleo, dan] = gather_in_public(&mut party);
    party.network().partition(&[party.address(ada)]);
    party.run_for(secs(15));
    party.room(ada).remove(node(&party, bob)).unwrap();
    assert!(!is_out(&mut party, bob));
    party.network().heal();
    party.run_for(secs(10));
    party.kill(ada);
    assert!(is_out(&mut party, bob) && is_still_out(&mut party, bob));
    assert!([cleo, dan].iter().all(|guest| failure(&mut party, *guest).is_none()));
}

#[test]
fn a_stranger_with_an_older_build_is_turned_away_and_disables_nothing() {
    let started = Cell::new(0);
    let game = move |app: &mut bevy_app::App| {
        coins(app);
        if started.replace(started.get() + 1) < 2 {
            app.add_command(|_: In<Decided<Go>>| Ok(()));
        }
    };
    let mut party = Party::new(7, game).over(internet(0)).rooms(KINDS[0]);
    let [ada, _] = gather_in_public(&mut party);
    let stranger = party.join();
    party.run_for(secs(3));
    party.room(ada).propose(&Go).unwrap();
    party.run_for(secs(3));
    assert!(failure(&mut party, stranger).unwrap().to_string().contains("install the version"));
    assert!(matches!(outcomes(&mut party, ada)[..], [Outcome::Committed(_)]));
}

/// Returns the virtual time that twenty of a player's commands take, one after another.
fn time_of_commits(party: &mut Party, player: Guest) -> Duration {
    let start = party.now();
    for _ in 0..20 {
        let settled = outcomes(party, player).len();
        mint(party, player, 1);
        assert!(party.run_until(secs(60), |party| outcomes(party, player).len() > settled));
    }
    party.now() - start
}

#[derive(serde::Serialize, serde::Deserialize, Portable)]
struct Noise(Vec<u8>);

#[test]
fn a_flood_at_most_doubles_the_time_of_the_others_commits_and_arrives_whole() {
    for (kind, bytes, is_leader) in [(KINDS[0], 3_000, false), (KINDS[1], 1_000, true), (KINDS[2], 200, false)] {
        let line =
            in_process::Conditions { delay: ms(40), bytes_per_second: NonZeroU32::new(100_000), ..Default::default() };
        let game = |app: &mut bevy_app::App| coins(app.add_command(|_: In<Decided<Noise>>| Ok(())));
        let mut party = Party::new(7, game).over(line).rooms(kind);
        let players: [_; 4] = gather_in_public(&mut party);
        let (leader, others) = leader_and_others(&party, &players);
        let flooder = if is_leader { leader } else { others[1] };
        let calm = time_of_commits(&mut party, others[0]);
        let count = 1_000_000 / bytes;
        (0..count).for_each(|_| _ = party.room(flooder).propose(&Noise(vec![7; bytes])).unwrap());
        let flooded = time_of_commits(&mut party, others[0]);
        println!("commands of {bytes} bytes: {calm:?} without, {flooded:?} with");
        assert!(flooded <= 2 * calm && party.room(flooder).status().pending > 0);
        assert!(party.run_until(secs(60), |party| party.room(flooder).status().pending == 0));
        assert_eq!(
            outcomes(&mut party, flooder).iter().filter(|it| matches!(it, Outcome::Committed(_))).count(),
            count
        );
    }
}

#[test]
fn a_long_name_is_shortened() {
    assert_eq!(Listing::new("coins", "あ".repeat(22)).name, "あ".repeat(21));
}
