//! The rules of a lobby: how many may play, and who may remove whom.

use crate::coins::*;
use bevy_quorum::{
    playtest::{Guest, Party},
    prelude::*,
    raft::Config,
};

fn is_turned_away(party: &mut Party, guest: Guest) -> bool {
    party.run_for(secs(5));
    matches!(failure(party, guest), Some(RoomError::Full { .. }))
}

#[test]
fn a_player_who_does_not_fit_learns_why_and_gets_nothing() {
    let mut party = Party::new(7, coins).rooms(|room| room.max_players(2));
    let [ada, _] = party.gather();
    mint(&party, ada, 1);
    let third = party.join();
    mint(&party, third, 99);
    assert!(is_turned_away(&mut party, third));
    assert!(failure(&mut party, third).unwrap().to_string().contains("full"));
    assert_eq!(worths(party.app(third).world_mut()), [0; 0]);
    assert_eq!(worths(party.app(ada).world_mut()), [1]);
    let status = party.room(ada).status();
    assert_eq!((status.voters.len(), status.learners.len()), (2, 0));
}

#[test]
fn of_many_who_come_at_once_only_as_many_as_fit_get_in() {
    for seed in 0..4 {
        let mut party = Party::new(seed, coins).over(internet(20)).rooms(|room| room.max_players(3));
        party.gather::<1>();
        let guests = [(); 5].map(|()| party.join());
        party.run_for(secs(5));
        assert_eq!(guests.into_iter().filter(|guest| is_turned_away(&mut party, *guest)).count(), 3, "seed {seed}");
    }
}

#[test]
fn a_seat_is_free_once_its_player_has_left_or_crashed() {
    let mut party = Party::new(7, coins).rooms(|room| room.max_players(3));
    let [_, bob, cleo] = party.gather();
    party.leave(bob);
    let next = party.join();
    assert!(!is_turned_away(&mut party, next));
    party.kill(cleo);
    party.run_for(secs(10));
    let last = party.join();
    assert!(!is_turned_away(&mut party, last));
    assert!(party.room(next).is_caught_up() && party.room(last).is_caught_up());
}

#[test]
fn viewers_and_witnesses_need_no_seat() {
    let mut party = Party::new(7, coins).rooms(|room| room.max_players(2));
    let [ada, _] = party.gather();
    let invitation = party.room(ada).invitation().unwrap().clone().with_permission(Permission::Viewer).unwrap();
    let (viewer, witness) = (party.join_with(&invitation), party.join_as_witness());
    party.run_for(secs(10));
    assert!([viewer, witness].iter().all(|guest| party.room(*guest).status().permission.is_some()));
}

#[test]
fn the_rules_outlast_their_owner_and_its_log() {
    let config = Config { mark_entries: 16, tail_bytes: 0, ..Config::default() };
    let mut party = Party::new(7, coins).config(config).rooms(|room| room.max_players(3));
    let [ada] = party.gather();
    party.play_for(secs(5), |party, player, _| mint(party, player, 1));
    let mut party = party.rooms(|room| room.max_players(100));
    let [bob, _] = [party.join(), party.join()];
    party.run_for(secs(5));
    party.leave(ada);
    let [fits, extra] = [(); 2].map(|()| {
        let guest = party.join();
        is_turned_away(&mut party, guest)
    });
    assert!(party.room(bob).status().snapshot > LogIndex(0));
    assert_eq!((fits, extra), (false, true));
}

#[test]
fn only_an_owner_removes_players_if_the_room_says_so() {
    let mut party = Party::new(7, coins).rooms(Room::only_owners_remove);
    let [ada, bob, cleo] = party.gather();
    party.run_for(secs(2));
    let victim = node(&party, cleo);
    assert!(party.room(bob).remove(victim).is_err());
    assert!(party.room(bob).set_permission(victim, Permission::Viewer).is_err());
    party.room(ada).remove(victim).unwrap();
    party.run_for(secs(3));
    assert!(failure(&mut party, cleo).is_some());
}

/// Has the name and the encoding of the room's own command.
#[derive(Default, serde::Serialize, serde::Deserialize, Portable)]
#[portable(name = "quorum:rules")]
struct NoRules(Option<u16>, bool, Option<u32>);

#[test]
fn an_editor_cannot_replace_the_owners_rules_even_as_the_leader() {
    let mut party = Party::new(7, coins).rooms(Room::only_owners_remove);
    let [ada, bob, cleo] = party.gather();
    party.run_for(secs(2));
    party.kill(ada);
    party.run_for(secs(5));
    for (editor, other) in [(bob, cleo), (cleo, bob)] {
        party.room(editor).propose(&NoRules::default()).unwrap();
        party.room(editor).propose_within(secs(9), &NoRules::default()).unwrap();
        mint(&party, editor, 1);
        party.run_for(secs(2));
        let outcomes = outcomes(&mut party, editor);
        assert!(
            matches!(outcomes[..], [Outcome::Rejected { .. }, Outcome::Rejected { .. }, Outcome::Committed(_)]),
            "{outcomes:?}"
        );
        assert!(party.room(editor).remove(node(&party, other)).is_err());
    }
}

/// The same from a program that doesn't check its own commands: here, an owner who doesn't know yet that it is none.
#[test]
fn the_leader_refuses_rules_from_anybody_but_an_owner() {
    let mut party = Party::new(7, coins).rooms(Room::only_owners_remove);
    let [ada, bob, cleo] = party.gather();
    party.room(ada).set_permission(node(&party, bob), Permission::Owner).unwrap();
    party.run_for(secs(2));
    cut_off(&party, bob);
    party.room(bob).propose(&NoRules::default()).unwrap();
    party.room(ada).set_permission(node(&party, bob), Permission::Editor).unwrap();
    party.run_for(secs(2));
    party.network().heal();
    party.run_for(secs(10));
    assert!(matches!(outcomes(&mut party, bob)[..], [Outcome::Rejected { .. }]));
    assert!(party.room(cleo).remove(node(&party, bob)).is_err());
}
