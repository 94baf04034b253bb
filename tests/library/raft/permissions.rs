//! What viewers can do, and how members are removed and change their permissions.

use crate::lab::{
    A, B, C, Lab, ME, Setup, append, appended, at,
    cluster::{SECOND, followers, learners, manual_membership, steady, voters},
    configuration, entry, heartbeat, heartbeat_reply, member, membership, vote_granted,
};
use bevy_quorum::{
    playtest::Cluster,
    raft::{
        Blocked, Entry, Input, InvitationKeys, Joiner, LogIndex, LogPosition, MEMBERS_MAX, Member, MemberChange,
        MembershipRequest, Message, MessageBody, NodeId, NotAccepted, Payload, Permission, Rejection, Role, Serial,
        Standing, Term,
    },
};
use bytes::Bytes;
use std::time::Duration;

const VIEWER: NodeId = C;

/// Returns every message by which a peer could influence a node in `term`.
fn commanding_messages(lab: &Lab, term: u64) -> Vec<MessageBody> {
    let (last, sent) = (at(term, 900), lab.now);
    let takeover = configuration(term, lab.node.last().0 + 1, &[VIEWER], &[]);
    let previous = lab.node.position_at(lab.node.last()).expect("the log has an end");
    let request = MembershipRequest { change: MemberChange::Remove(ME), invitations: InvitationKeys::default() };
    let commands = vec![(Serial(1), Bytes::from_static(b"mine"))];
    vec![
        append(previous, vec![takeover], 900),
        MessageBody::CommitUpdate { commit: last, durable: LogIndex(900) },
        heartbeat(last),
        MessageBody::PreVote { last },
        MessageBody::PreVoteReply { asked: Term(term), granted: true, ahead: None },
        MessageBody::Vote { last, transfer: true },
        vote_granted(),
        MessageBody::CatchUp { last: LogPosition::default() },
        MessageBody::Outdated,
        MessageBody::TimeoutNow { last: LogPosition::default() },
        MessageBody::Forward { session: LogIndex(1), after: Serial(0), commands, sent },
        MessageBody::Retire,
        MessageBody::ChangeMembership(request),
        MessageBody::ViewOnly { since: LogIndex(800) },
        MessageBody::LostEntries { until: LogIndex(800) },
    ]
}

fn leader() -> Lab {
    Setup::with_members(&[ME, A, B], &[VIEWER]).start().established()
}

fn follower() -> Lab {
    let mut lab = Setup::with_members(&[ME, A, B], &[VIEWER]).log(&[1]).start();
    lab.receive(A, 1, heartbeat(at(1, 1)));
    lab
}

#[test]
fn no_message_of_a_viewer_changes_a_node() {
    for start in [leader, follower] {
        for later in [0, 1, 1 << 20, 1 << 61] {
            let mut lab = start();
            let state = |lab: &Lab| {
                let node = &lab.node;
                (node.role(), node.ballot(), node.leader(), node.last(), node.commit(), node.membership().clone())
            };
            let before = state(&lab);
            let term = lab.node.term().0 + later;
            for body in commanding_messages(&lab, term) {
                lab.sent.clear();
                lab.receive_as(VIEWER, Permission::Viewer, term, body.clone());
                assert_eq!(state(&lab), before, "{body:?} in term {term}");
                let since = LogIndex(1);
                let told = |(to, message): &(NodeId, Message)| {
                    *to == VIEWER && message.body == MessageBody::ViewOnly { since }
                };
                assert!(lab.sent.iter().all(told), "{:?}", lab.sent);
            }
            assert!(lab.node.ignored() > 0 && lab.batches.is_empty());
        }
    }
}

#[test]
fn the_link_of_a_viewer_that_does_not_stop_is_closed() {
    let mut lab = leader();
    let linked = Joiner { node: VIEWER, key: [0; 32], permission: Permission::Viewer, epoch: 0 };
    lab.input(Input::Linked(linked));
    for _ in 0..50 {
        lab.receive_as(VIEWER, Permission::Viewer, 9, vote_granted());
    }
    assert!(lab.unlinked.is_empty(), "it may need time to learn that it is a viewer");
    for _ in 0..50 {
        lab.receive_as(VIEWER, Permission::Viewer, 9, vote_granted());
    }
    assert!(lab.unlinked.contains(&VIEWER));
}

#[test]
fn a_viewers_answers_about_its_own_copy_count() {
    let mut lab = leader();
    let (term, last) = (lab.node.term().0, lab.node.last());
    lab.receive_as(VIEWER, Permission::Viewer, term, appended(last.0));
    lab.receive_as(VIEWER, Permission::Viewer, term, heartbeat_reply(0, lab.now));
    assert_eq!(lab.node.status().followers[&VIEWER].matched, last);
    lab.receive_as(VIEWER, Permission::Viewer, term + 1, appended(last.0));
    assert_eq!(lab.node.role(), Role::Leader);
}

#[test]
fn viewers_receive_the_log_and_can_read_but_never_vote_or_write() {
    let mut cluster = Cluster::open().seed(1);
    cluster.run_for(SECOND);
    let viewers = [(); 3].map(|()| cluster.join(Permission::Viewer));
    cluster.write_at(1, "for all to see");
    cluster.run_for(SECOND * 10);
    assert_eq!((voters(&cluster, 1), learners(&cluster, 1).len()), (vec![1], 3));
    for viewer in viewers {
        assert_eq!(cluster.texts(viewer), ["for all to see"]);
        let refusal = cluster.propose_at(viewer, "me too".into()).expect_err("viewers can't write");
        assert_eq!(refusal, NotAccepted::ViewOnly);
        let read = cluster.read_at(viewer);
        cluster.run_for(SECOND);
        assert!(cluster.answer(viewer, read).is_some_and(|answer| answer.outcome.is_ok()));
    }
    assert_eq!(cluster.history().len(), 1);
    let before = cluster.node(1).ignored();
    cluster.run_for(SECOND * 60);
    assert_eq!(cluster.node(1).ignored(), before, "honest viewers send nothing that is refused");
}

#[test]
fn viewers_without_an_editor_wait_for_one_and_say_so() {
    let mut cluster = Cluster::open().seed(2);
    cluster.run_for(SECOND);
    let viewers = [(); 2].map(|()| cluster.join(Permission::Viewer));
    cluster.run_for(SECOND * 3);
    cluster.leave(1);
    cluster.run_for(SECOND);
    cluster.disconnect(1, viewers[0]);
    cluster.disconnect(1, viewers[1]);
    cluster.kill(1);
    cluster.run_for(SECOND * 30);
    assert_eq!(cluster.leader(), None);
    assert_eq!(cluster.node(viewers[0]).status().blocked, Some(Blocked::NoEditor));
    cluster.restart(1);
    cluster.reconnect(1, viewers[0]);
    cluster.reconnect(1, viewers[1]);
    cluster.run_for(SECOND * 3);
    assert_eq!((cluster.leader(), cluster.node(viewers[0]).status().blocked), (Some(1), None));
}

#[test]
fn a_member_that_becomes_a_viewer_while_it_campaigns_is_still_served() {
    for seed in 0..20 {
        let (mut cluster, leader) = steady(Cluster::of(3).seed(seed).config(manual_membership()));
        let [campaigner, editor] = followers(leader);
        // It still receives the leader's transfer, and campaigns several times without reaching anybody.
        cluster.cut(campaigner);
        for _ in 0..3 {
            let last = cluster.node(campaigner).position_at(cluster.node(campaigner).last()).expect("it has a log");
            let term = cluster.node(campaigner).term();
            let from = cluster.node(campaigner).leader().unwrap_or(NodeId(leader));
            let message = crate::lab::message(term.0, heartbeat(last));
            let heard = Input::Receive { from, permission: Permission::Editor, message };
            cluster.tell(campaigner, heard);
            let message = crate::lab::message(term.0, MessageBody::TimeoutNow { last });
            let asked = Input::Receive { from, permission: Permission::Editor, message };
            cluster.tell(campaigner, asked);
            cluster.run_for(SECOND * 5);
        }
        let room_term = cluster.node(leader).term();
        assert!(cluster.node(campaigner).term() > room_term, "seed {seed}");
        cluster.request_change(editor, MemberChange::Permit(NodeId(campaigner), Permission::Viewer));
        cluster.write_at(leader, "news");
        cluster.run_for(SECOND);
        cluster.heal();
        cluster.run_until(SECOND * 5, |cluster| cluster.texts(campaigner) == ["news"]);
        assert_eq!((cluster.leader(), cluster.node(leader).term()), (Some(leader), room_term), "it deposes nobody");
        // The next leader is in an earlier term than the viewer, too.
        cluster.tell(leader, Input::Transfer { to: None });
        cluster.run_for(SECOND * 2);
        cluster.write_at(editor, "more");
        cluster.run_until(SECOND * 5, |cluster| cluster.texts(campaigner) == ["news", "more"]);
        cluster.kill(campaigner);
        cluster.restart(campaigner);
        cluster.run_until(SECOND * 5, |cluster| cluster.texts(campaigner) == ["news", "more"]);
        // Once it may edit again, it catches up with the others' term.
        cluster.request_change(editor, MemberChange::Permit(NodeId(campaigner), Permission::Editor));
        cluster.run_for(SECOND * 3);
        cluster.write_at(campaigner, "thanks");
        cluster.run_until(SECOND * 10, |cluster| cluster.texts(leader) == ["news", "more", "thanks"]);
    }
}

#[test]
fn commands_of_a_member_that_may_no_longer_edit_are_rejected_once() {
    let (mut cluster, leader) = steady(Cluster::of(3).seed(4));
    let [author, other] = followers(leader);
    cluster.cut(author);
    let waiting = [cluster.write_at(author, "one"), cluster.write_at(author, "two")];
    cluster.request_change(other, MemberChange::Permit(NodeId(author), Permission::Viewer));
    cluster.run_for(SECOND);
    cluster.heal();
    cluster.run_for(SECOND * 5);
    for serial in waiting {
        let rejection = cluster.settled(author)[&serial].and_then(|decision| decision.rejection);
        assert_eq!(rejection, Some(Rejection::NotPermitted));
    }
    assert!(cluster.history().is_empty() && cluster.node(author).waiting() == 0);
    cluster.request_change(other, MemberChange::Permit(NodeId(author), Permission::Editor));
    cluster.run_for(SECOND);
    cluster.write_at(author, "three");
    cluster.run_for(SECOND);
    assert_eq!(cluster.texts(other), ["three"]);
}

#[test]
fn editors_manage_everybody_but_owners() {
    let mut membership = membership(&[ME, A], &[B, C]);
    let permissions =
        [(ME, Permission::Owner), (A, Permission::Editor), (B, Permission::Editor), (C, Permission::Viewer)];
    for (node, permission) in permissions {
        membership.members.get_mut(&node).expect("it is a member").permission = permission;
    }
    let allowed = |author, change| membership.check_request(author, change).is_ok();
    let changes = [
        MemberChange::Remove(ME),
        MemberChange::Remove(B),
        MemberChange::Remove(C),
        MemberChange::Permit(B, Permission::Owner),
        MemberChange::Permit(C, Permission::Editor),
        MemberChange::RenewInvitations,
        MemberChange::Remove(NodeId(77)),
    ];
    let by = |author| changes.map(|change| allowed(author, change));
    assert_eq!(by(ME), [true, true, true, true, true, true, false]);
    assert_eq!(by(A), [false, true, true, false, true, true, false]);
    assert_eq!(by(C), [false; 7]);
    assert_eq!(by(NodeId(77)), [false; 7]);
}

#[test]
fn a_removal_is_one_entry_with_new_invitations() {
    let (mut cluster, leader) = steady(Cluster::of(4).seed(5));
    let [removed, author] = followers(leader);
    let before = cluster.committed().len();
    cluster.request_change(author, MemberChange::Remove(NodeId(removed)));
    cluster.run_for(SECOND);
    let changes: Vec<_> = cluster.committed()[before..]
        .iter()
        .filter_map(|entry| match &entry.payload {
            Payload::Membership(membership) => Some((membership.members.len(), membership.invitations.epoch)),
            _ => None,
        })
        .collect();
    assert_eq!(changes, [(3, 1)]);
}

#[test]
fn a_leader_that_is_removed_or_may_only_watch_hands_over_first() {
    for (seed, change) in
        [MemberChange::Remove, |node| MemberChange::Permit(node, Permission::Viewer)].into_iter().enumerate()
    {
        let (mut cluster, leader) = steady(Cluster::of(3).seed(seed as u64));
        let author = followers(leader)[0];
        for _ in 0..4 {
            cluster.request_change(author, change(NodeId(leader)));
            cluster.run_for(SECOND / 2);
        }
        assert!(cluster.leader().is_some_and(|new| new != leader));
        assert!(!cluster.node(author).membership().may_edit(NodeId(leader)));
        assert_eq!(cluster.elections(), 2);
    }
}

/// The follower is linked to the removed node again before it has the entry that removed it.
#[test]
fn the_next_leader_admits_a_removed_member_that_linked_early() {
    let mut lab = Setup::with_members(&[ME, A, B], &[C]).log(&[1]).start();
    lab.receive(A, 1, heartbeat(at(1, 1)));
    let invited = Joiner { node: C, key: [0; 32], permission: Permission::Editor, epoch: 1 };
    lab.input(Input::Linked(invited));
    let mut removal = membership(&[ME, A, B], &[]);
    removal.invitations.epoch = 1;
    let removal = Entry { payload: Payload::Membership(removal.into()), ..entry(1, 3) };
    lab.receive(A, 1, append(at(1, 2), vec![removal], 3));
    assert!(!lab.node.membership().members.contains_key(&C));
    let lab = lab.established();
    assert!(lab.node.membership().members.contains_key(&C));
}

/// Returns the leader of a full room with absent learners: `editors` of them may edit, and the rest are viewers.
fn full_room(editors: usize) -> Lab {
    let mut members = membership(&[ME, A, B], &[]);
    for index in 0..MEMBERS_MAX - 3 {
        let permission = if index < editors { Permission::Editor } else { Permission::Viewer };
        members.members.insert(NodeId(100 + index as u64), Member { permission, ..member(Standing::Learner, 1) });
    }
    let full = Entry { payload: Payload::Membership(members.into()), ..entry(1, 2) };
    let mut lab = Setup::three_voters().entries([full]).committed(2).start().established();
    // The absent members fall silent. The others still answer.
    for _ in 0..40 {
        lab.now = lab.now + Duration::from_millis(100);
        lab.wake();
        let (now, term) = (lab.now, lab.node.term().0);
        for voter in [A, B] {
            lab.receive(voter, term, heartbeat_reply(0, now));
            lab.receive(voter, term, appended(lab.node.last().0));
        }
    }
    lab
}

/// Links a newcomer and returns how many editors and viewers are members afterwards.
fn members_after(mut lab: Lab, permission: Permission) -> (bool, usize, usize) {
    let joiner = Joiner { node: C, key: [0; 32], permission, epoch: 0 };
    lab.input(Input::Linked(joiner));
    for _ in 0..4 {
        let (last, term) = (lab.node.last().0, lab.node.term().0);
        lab.receive(A, term, appended(last));
        lab.wake();
    }
    let members = &lab.node.membership().members;
    let editors = members.values().filter(|member| member.permission.may_edit()).count();
    (members.contains_key(&C), editors, members.len() - editors)
}

#[test]
fn viewers_displace_no_editor_and_editors_displace_viewers_first() {
    let absent = MEMBERS_MAX - 3;
    assert_eq!(members_after(full_room(absent), Permission::Viewer), (false, MEMBERS_MAX, 0));
    assert_eq!(members_after(full_room(absent), Permission::Editor), (true, MEMBERS_MAX, 0));
    assert_eq!(members_after(full_room(100), Permission::Viewer), (true, 103, absent - 100));
    assert_eq!(members_after(full_room(100), Permission::Editor), (true, 104, absent - 101));
}

#[test]
fn a_viewer_that_returns_with_an_invitation_for_editing_may_edit() {
    let mut lab = leader();
    let mut membership = lab.node.membership().clone();
    membership.members.get_mut(&VIEWER).expect("it is a member").permission = Permission::Viewer;
    lab.node.change(membership).expect("the change is possible");
    lab.drain();
    lab.receive(A, 2, appended(lab.node.last().0));
    let invited = Joiner { node: VIEWER, key: [0; 32], permission: Permission::Editor, epoch: 0 };
    lab.input(Input::Linked(invited));
    assert!(lab.node.membership().may_edit(VIEWER));
}

/// A backup of an earlier store, or a disk that lied.
#[test]
fn a_follower_that_lost_entries_receives_them_again_and_knows_it() {
    let mut lab = Setup::three_voters().log(&[1, 1, 1]).start().established();
    let (term, last) = (lab.node.term().0, lab.node.last());
    lab.receive(B, term, appended(last.0));
    lab.now = lab.now + Duration::from_millis(50);
    lab.propose("next");
    let sent = lab.now;
    let replies = lab.replies_to(B, term, MessageBody::Mismatch { hint: at(1, 2), sent });
    assert!(replies.contains(&MessageBody::LostEntries { until: lab.node.last() }), "{replies:?}");
    let resent =
        |body: &MessageBody| matches!(body, MessageBody::Append { previous, .. } if previous.index == LogIndex(2));
    assert!(replies.iter().any(resent), "{replies:?}");

    let mut lab = follower();
    let serial = lab.propose("perhaps a duplicate");
    lab.receive(A, 1, MessageBody::LostEntries { until: LogIndex(3) });
    assert_eq!(lab.settled, [(serial, None)]);
    assert!(lab.node.status().trouble.is_some());
    assert_eq!(lab.node.propose(lab.now, "too early".into()), Err(NotAccepted::Restoring));
    lab.receive(A, 1, append(at(1, 2), vec![entry(1, 3)], 3));
    assert_eq!(lab.node.status().trouble, None);
    assert!(lab.node.propose(lab.now, "now".into()).is_ok());
}
