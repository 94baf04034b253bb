//! Sessions when invitations are renewed and members are removed.

use super::meeting::{Meeting, credentials, invitation, invited};
use bevy_quorum::{
    link::{Lane, Link, LinkEvent, REFUSAL_PATIENCE, SessionEvent, UnlinkReason},
    raft::{LogIndex, Member, Membership, Permission, Standing},
    wire::{ByeReason, Frame, FrameBody, Invitation, SessionTag},
};
use std::time::Duration;

const SHORTLY: Duration = Duration::from_millis(20);

/// Returns a configuration with these members of the meeting, for which `invitation` is valid.
fn membership(meeting: &Meeting, members: &[(usize, Permission)], invitation: &Invitation) -> Membership {
    let member = |permission| Member { standing: Standing::Learner, permission, key: [0; 32], session: LogIndex(1) };
    let members = members.iter().map(|(index, permission)| (meeting.members[*index].node, member(*permission)));
    Membership { members: members.collect(), invitations: invitation.keys() }
}

/// Lets members 0 and 1 know about a committed configuration. Only member 0 has the invitation that belongs to it.
fn renew(meeting: &mut Meeting, members: &[(usize, Permission)]) -> Invitation {
    let next = invitation().renewed(1).unwrap();
    let membership = membership(meeting, members, &next);
    meeting.members[0].sessions.set_membership(&membership);
    meeting.members[0].sessions.set_invitation(&next);
    meeting.members[1].sessions.set_membership(&membership);
    meeting.advance(SHORTLY);
    next
}

fn invited_with(meeting: &Meeting, member: usize) -> Option<Invitation> {
    let invited = |event: &SessionEvent| match event {
        SessionEvent::Invited(invitation) => Some(invitation.clone()),
        _ => None,
    };
    meeting.members[member].events.iter().rev().find_map(invited)
}

fn is_uninvited(meeting: &Meeting, member: usize) -> bool {
    meeting.members[member].events.iter().any(|event| matches!(event, SessionEvent::Uninvited))
}

#[test]
fn a_removed_member_is_unlinked_and_told() {
    let mut meeting = Meeting::of(&[1, 2, 3]);
    let next = renew(&mut meeting, &[(0, Permission::Owner), (1, Permission::Editor)]);
    assert!(is_uninvited(&meeting, 2) && invited_with(&meeting, 2).is_none());
    assert!(meeting.linked(2).is_empty());
    assert_eq!(meeting.unlinked(0), [UnlinkReason::Refused]);
    assert_eq!(meeting.linked(0), [meeting.members[1].node]);
    assert_eq!(invited_with(&meeting, 1), Some(next));
}

#[test]
fn an_old_invitation_proves_nothing_any_more() {
    let mut meeting = Meeting::of(&[1, 2]);
    let next = renew(&mut meeting, &[(0, Permission::Owner), (1, Permission::Editor)]);
    let late = meeting.join(credentials(9));
    meeting.advance(REFUSAL_PATIENCE + Duration::from_secs(1));
    assert!(is_uninvited(&meeting, late));
    assert_eq!((meeting.linked(0).len(), meeting.linked(1).len()), (1, 1));
    meeting.join(invited(10, &next));
    meeting.advance(Duration::from_secs(1));
    assert_eq!((meeting.linked(0).len(), meeting.linked(1).len()), (2, 2));
}

/// Anybody who has the room's name can claim that an invitation is no longer valid.
#[test]
fn a_stranger_cannot_turn_a_newcomer_away() {
    let mut meeting = Meeting::of(&[]);
    let mut stranger = meeting.network.endpoint();
    let newcomer = meeting.join(credentials(1));
    meeting.advance(SHORTLY);
    while let Some(event) = stranger.poll() {
        if let LinkEvent::Opened { link, plane, .. } = event {
            let bye = Frame { tag: SessionTag::NONE, body: FrameBody::Bye(ByeReason::Uninvited) };
            stranger.send(link, Lane::reliable(plane), bye.encode().unwrap());
        }
    }
    meeting.advance(REFUSAL_PATIENCE / 2);
    let member = meeting.join(credentials(2));
    meeting.advance(REFUSAL_PATIENCE * 2);
    assert!(!is_uninvited(&meeting, newcomer));
    assert_eq!(meeting.linked(newcomer), [meeting.members[member].node]);
}

#[test]
fn viewers_receive_only_the_invitation_for_viewing() {
    let mut meeting = Meeting::of(&[1, 2, 3]);
    let members = [(0, Permission::Owner), (1, Permission::Editor), (2, Permission::Viewer)];
    let next = renew(&mut meeting, &members);
    let viewing = next.with_permission(Permission::Viewer).unwrap();
    assert_eq!(invited_with(&meeting, 2), Some(viewing));
    assert_eq!(meeting.linked(2).len(), 2);
}
