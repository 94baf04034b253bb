//! Which forwarded commands a leader appends: those from the author's current session, in order (§6.3).

use crate::lab::{A, B, Lab, ME, Setup, at, configuration, heartbeat};
use bevy_quorum::raft::{LogIndex, Membership, Message, MessageBody, Moment, Payload, Permission, Role, Serial};
use bytes::Bytes;
use std::ops::RangeInclusive;

/// Creates a room's only voter, with A as a learner. Entry 2 admitted A, so A's session is 2.
fn leader() -> Lab {
    let mut admission = configuration(1, 2, &[ME], &[A]);
    if let Payload::Membership(membership) = &mut admission.payload {
        membership.members.get_mut(&A).expect("A is a member").session = LogIndex(2);
    }
    let mut lab = Setup::with_members(&[ME], &[]).entries([admission]).committed(2).start();
    lab.wake();
    assert_eq!(lab.node.role(), Role::Leader);
    lab
}

/// Forwards A's commands from a session whose last settled serial is `after`. Returns the leader's reply.
fn forward(lab: &mut Lab, session: u64, after: u64, serials: RangeInclusive<u64>) -> MessageBody {
    let commands = serials.map(|serial| (Serial(serial), Bytes::new())).collect();
    let (session, after, term) = (LogIndex(session), Serial(after), lab.node.term().0);
    let replies = lab.replies_to(A, term, MessageBody::Forward { session, after, commands, sent: Moment::ZERO });
    let is_reply =
        |body: &MessageBody| matches!(body, MessageBody::Forwarded { .. } | MessageBody::UnknownSession { .. });
    replies.into_iter().find(is_reply).expect("the leader replies to every forward")
}

/// Returns the reply that the leader's log contains A's commands up to `appended`. `gap` means that some are missing
/// before the last forward.
fn forwarded(appended: u64, gap: bool) -> MessageBody {
    MessageBody::Forwarded { appended: Serial(appended), gap, blocked: None, sent: Moment::ZERO }
}

fn change(lab: &mut Lab, change: impl FnOnce(&mut Membership)) {
    let mut membership = lab.node.membership().clone();
    change(&mut membership);
    lab.node.change(membership).expect("the last change is committed");
    lab.drain();
}

/// Removes A and admits it again. Returns its new session.
fn readmit(lab: &mut Lab) -> u64 {
    let member = lab.node.membership().members[&A];
    change(lab, |membership| {
        membership.members.remove(&A);
    });
    change(lab, |membership| {
        membership.members.insert(A, member);
    });
    lab.node.membership().members[&A].session.0
}

#[test]
fn a_session_starts_after_the_last_settled_serial() {
    let mut lab = leader();
    // The second message overtook the first.
    assert_eq!(forward(&mut lab, 2, 15, 18..=20), forwarded(15, true));
    assert!(lab.batches.is_empty());
    assert_eq!(forward(&mut lab, 2, 15, 16..=17), forwarded(17, false));
    assert_eq!(forward(&mut lab, 2, 15, 18..=20), forwarded(20, false));
    assert_eq!(lab.serials(), [16, 17, 18, 19, 20]);
}

#[test]
fn commands_of_a_closed_or_unknown_session_are_not_appended() {
    let mut lab = leader();
    forward(&mut lab, 2, 0, 1..=3);
    let session = readmit(&mut lab);
    // The first three commands were already applied. The other two arrive too late.
    for serials in [1..=3, 4..=5] {
        assert_eq!(forward(&mut lab, 2, 0, serials), MessageBody::UnknownSession { session: LogIndex(2) });
    }
    assert_eq!(forward(&mut lab, session, 5, 6..=6), forwarded(6, false));
    assert_eq!(lab.serials(), [1, 2, 3, 6]);
    assert_eq!(forward(&mut lab, 99, 6, 7..=7), MessageBody::UnknownSession { session: LogIndex(99) });
}

#[test]
fn a_configuration_change_cannot_choose_a_members_session() {
    let mut lab = leader();
    change(&mut lab, |membership| {
        let member = membership.members.get_mut(&A).expect("A is a member");
        (member.session, member.permission) = (LogIndex(70), Permission::Editor);
    });
    assert_eq!(lab.node.membership().members[&A].session, LogIndex(2));
}

#[test]
fn a_forwarded_command_with_the_last_possible_serial_is_ignored() {
    let mut lab = leader();
    let commands = vec![(Serial(u64::MAX), Bytes::new())];
    for after in [0, u64::MAX - 1, u64::MAX] {
        let (session, after, commands) = (LogIndex(2), Serial(after), commands.clone());
        let term = lab.node.term().0;
        lab.receive(A, term, MessageBody::Forward { session, after, commands, sent: Moment::ZERO });
    }
    assert_eq!((lab.node.ignored(), lab.batches.len()), (3, 0));
}

#[test]
fn a_node_forwards_its_commands_only_once_their_session_is_durable() {
    let mut lab = Setup::three_voters().start();
    lab.slow_disk = true;
    let serial = lab.propose("x");
    lab.receive(B, 1, heartbeat(at(1, 1)));
    let forwards = |lab: &Lab| {
        let commands = |message: &Message| match &message.body {
            MessageBody::Forward { session, after, commands, .. } => Some((*session, *after, commands.clone())),
            _ => None,
        };
        lab.sent.iter().filter_map(|(_, message)| commands(message)).collect::<Vec<_>>()
    };
    let mut durable_session = None;
    while !lab.writing.is_empty() {
        assert!(durable_session.is_some() || forwards(&lab).is_empty(), "forwarded before the session was durable");
        let write = &lab.writes[lab.writes.len() - lab.writing.len()];
        durable_session = durable_session.or(write.session);
        lab.finish_write();
    }
    assert_eq!(durable_session, Some(LogIndex(1)));
    assert_eq!(forwards(&lab)[0], (LogIndex(1), Serial(0), vec![(serial, "x".into())]));
}
