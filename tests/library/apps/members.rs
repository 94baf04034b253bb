//! Removing members, changing their permissions and renewing invitations, in virtual time.

use crate::number_board::{Draw, Outcomes, board, numbers, record_outcomes};
use bevy_quorum::{
    link::in_process::Conditions,
    playtest::{Guest, Party},
    prelude::*,
    raft::{Blocked, NodeId, NotAccepted},
    wire::Invitation,
};
use std::time::Duration;

const SECOND: Duration = Duration::from_secs(1);

/// Creates a room with this many players.
fn party_of(seed: u64, players: usize) -> (Party, Vec<Guest>) {
    let mut party = Party::new(seed, |app| {
        board(app);
        record_outcomes(app);
    });
    let mut guests = vec![party.open()];
    party.run_for(SECOND);
    guests.extend((1..players).map(|_| party.join()));
    assert!(party.run_until(SECOND * 20, |party| members(party, guests[0]).len() == players));
    party.run_for(SECOND * 2);
    (party, guests)
}

fn members(party: &Party, guest: Guest) -> Vec<NodeId> {
    party.node(guest, |node| node.committed_membership().1.members.keys().copied().collect())
}

fn id(party: &Party, guest: Guest) -> NodeId {
    party.node(guest, |node| node.id())
}

fn invitation(party: &Party, guest: Guest) -> Invitation {
    party.room(guest).invitation().unwrap().clone()
}

/// Returns why a guest's room has closed.
fn error(party: &mut Party, guest: Guest) -> Option<RoomError> {
    let world = party.app(guest).world_mut();
    match world.query::<&RoomState>().single(world).unwrap() {
        RoomState::Failed(error) => Some(error.clone()),
        _ => None,
    }
}

fn is_uninvited(party: &mut Party, guest: Guest) -> bool {
    party.run_until(SECOND * 20, |party| matches!(error(party, guest), Some(RoomError::Uninvited)))
}

#[test]
fn a_removed_player_is_told_and_its_link_stops_working() {
    let (mut party, guests) = party_of(1, 3);
    let known_to_all = invitation(&party, guests[2]);
    let removed = id(&party, guests[2]);
    party.room(guests[1]).remove(removed).unwrap();
    assert!(is_uninvited(&mut party, guests[2]), "{:?}", error(&mut party, guests[2]));
    assert!(!members(&party, guests[0]).contains(&removed));
    // Neither the removed player nor anybody else can enter with the old invitation.
    party.kill(guests[2]);
    party.restart(guests[2]);
    assert!(is_uninvited(&mut party, guests[2]));
    let late = party.join_with(&known_to_all);
    assert!(is_uninvited(&mut party, late));
    assert_eq!(members(&party, guests[0]).len(), 2);
    // Both members have the new one, and it works.
    let new = invitation(&party, guests[0]);
    assert_eq!(new, invitation(&party, guests[1]));
    assert_ne!(new, known_to_all);
    let friend = party.join_with(&new);
    assert!(party.run_until(SECOND * 20, |party| members(party, guests[0]).len() == 3));
    assert!(error(&mut party, friend).is_none());
}

#[test]
fn newcomers_who_come_together_with_an_old_link_are_all_told() {
    let (mut party, guests) = party_of(1, 2);
    let old = invitation(&party, guests[0]);
    party.room(guests[0]).renew_invitation().unwrap();
    party.run_for(SECOND * 2);
    let newcomers = [(); 3].map(|()| party.join_with(&old));
    for newcomer in newcomers {
        assert!(is_uninvited(&mut party, newcomer), "{newcomer:?} still waits");
    }
}

#[test]
fn a_newcomer_doubts_a_refusal_while_a_member_accepts_it() {
    let (mut party, guests) = party_of(2, 3);
    let absent = guests[2];
    let old = invitation(&party, absent);
    party.kill(absent);
    party.room(guests[0]).renew_invitation().unwrap();
    party.run_for(SECOND * 2);
    party.restart(absent);
    for other in &guests[..2] {
        party.network().cut(party.address(absent), party.address(*other));
    }
    let newcomer = party.join_with(&old);
    party.run_for(SECOND * 25);
    assert!(error(&mut party, newcomer).is_none());
    party.kill(absent);
    assert!(is_uninvited(&mut party, newcomer));
}

#[test]
fn a_player_that_was_removed_while_away_is_told_when_it_returns() {
    let (mut party, guests) = party_of(2, 3);
    let removed = id(&party, guests[2]);
    party.kill(guests[2]);
    party.room(guests[0]).remove(removed).unwrap();
    assert!(party.run_until(SECOND * 20, |party| !members(party, guests[0]).contains(&removed)));
    party.restart(guests[2]);
    assert!(is_uninvited(&mut party, guests[2]));
    assert_eq!(members(&party, guests[0]).len(), 2);
}

#[test]
fn a_player_that_was_away_gets_the_new_invitation() {
    let (mut party, guests) = party_of(3, 3);
    let old = invitation(&party, guests[2]);
    party.kill(guests[2]);
    party.room(guests[0]).renew_invitation().unwrap();
    assert!(party.run_until(SECOND * 20, |party| invitation(party, guests[1]) != old));
    party.restart(guests[2]);
    let has_new = |party: &mut Party| party.room(guests[2]).invitation() == party.room(guests[0]).invitation();
    assert!(party.run_until(SECOND * 20, has_new));
    assert_eq!(members(&party, guests[0]).len(), 3);
    // It is still there after another restart.
    party.kill(guests[2]);
    party.restart(guests[2]);
    party.run_for(SECOND * 5);
    assert_ne!(invitation(&party, guests[2]), old);
}

#[test]
fn the_leader_replaces_an_invitation_that_nobody_has() {
    let (mut party, guests) = party_of(4, 2);
    let old = invitation(&party, guests[0]);
    party.network().condition_all(Conditions { delay: SECOND / 10, ..Conditions::default() });
    party.room(guests[1]).renew_invitation().unwrap();
    let epoch = |party: &Party, guest| party.node(guest, |node| node.committed_membership().1.invitations.epoch);
    assert!(party.run_until(SECOND * 20, |party| epoch(party, guests[0]) == 1));
    // The only player with the secret is gone before it could share it.
    party.kill(guests[1]);
    assert_eq!(invitation(&party, guests[0]), old);
    assert!(party.run_until(SECOND * 60, |party| invitation(party, guests[0]) != old));
    let friend = party.join();
    assert!(party.run_until(SECOND * 20, |party| party.room(friend).status().permission.is_some()));
}

#[test]
fn a_player_can_become_a_viewer_and_an_editor_again() {
    let (mut party, guests) = party_of(5, 3);
    let player = id(&party, guests[1]);
    let may = |party: &Party, guest| party.room(guest).status().permission;
    party.room(guests[0]).set_permission(player, Permission::Viewer).unwrap();
    assert!(party.run_until(SECOND * 20, |party| may(party, guests[1]) == Some(Permission::Viewer)));
    party.run_for(SECOND * 5);
    party.room(guests[1]).propose(&Draw(1)).unwrap();
    party.run_for(SECOND);
    let outcomes = &party.app(guests[1]).world().resource::<Outcomes>().0;
    assert!(matches!(outcomes[..], [Outcome::NotAccepted(NotAccepted::ViewOnly)]), "{outcomes:?}");
    assert!(matches!(party.room(guests[1]).renew_invitation(), Err(MemberError::Forbidden(_))));
    assert!(!party.room(guests[0]).status().voters.contains(&player));
    party.room(guests[0]).propose(&Draw(2)).unwrap();
    assert!(party.run_until(SECOND * 5, |party| numbers(party, guests[1]) == [2]));
    assert_eq!(invitation(&party, guests[1]).permission(), Permission::Viewer);
    party.room(guests[2]).set_permission(player, Permission::Editor).unwrap();
    assert!(party.run_until(SECOND * 20, |party| may(party, guests[1]) == Some(Permission::Editor)));
    party.run_for(SECOND * 5);
    party.room(guests[1]).propose(&Draw(3)).unwrap();
    assert!(party.run_until(SECOND * 5, |party| numbers(party, guests[0]) == [2, 3]));
    assert_eq!(invitation(&party, guests[1]), invitation(&party, guests[0]));
}

#[test]
fn only_an_owner_removes_an_owner() {
    let (mut party, guests) = party_of(6, 2);
    let (owner, editor) = (id(&party, guests[0]), id(&party, guests[1]));
    assert!(matches!(party.room(guests[1]).remove(owner), Err(MemberError::Forbidden(_))));
    assert!(matches!(party.room(guests[1]).set_permission(editor, Permission::Owner), Err(MemberError::Forbidden(_))));
    party.room(guests[0]).set_permission(editor, Permission::Owner).unwrap();
    let is_owner = |party: &mut Party| party.room(guests[1]).status().permission == Some(Permission::Owner);
    assert!(party.run_until(SECOND * 20, is_owner));
    party.room(guests[1]).remove(owner).unwrap();
    assert!(is_uninvited(&mut party, guests[0]));
    party.room(guests[1]).propose(&Draw(1)).unwrap();
    assert!(party.run_until(SECOND * 10, |party| numbers(party, guests[1]) == [1]));
}

#[test]
fn a_viewer_without_editors_learns_that_it_has_to_wait() {
    let (mut party, guests) = party_of(7, 1);
    let viewing = invitation(&party, guests[0]).with_permission(Permission::Viewer).unwrap();
    let viewer = party.join_with(&viewing);
    assert!(party.run_until(SECOND * 20, |party| party.room(viewer).status().permission.is_some()));
    assert_eq!(party.room(viewer).status().blocked, None);
    party.kill(guests[0]);
    assert!(party.run_until(SECOND * 30, |party| party.room(viewer).status().blocked == Some(Blocked::NoEditor)));
    party.restart(guests[0]);
    assert!(party.run_until(SECOND * 30, |party| party.room(viewer).status().blocked.is_none()));
}
