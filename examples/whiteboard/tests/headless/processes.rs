//! Whiteboards in separate processes, over real WebRTC and with stores on disk, survive kills and restarts.

use crate::support::{Lab, StrokeFile, Whiteboard, strokes, wait_for_agreement};
use bevy_quorum::wire::Invitation;

/// The number of strokes that each whiteboard draws.
const STROKES: usize = 1_000;

/// Writes a file with different strokes for each whiteboard.
fn files<const N: usize>(lab: &Lab, count: usize) -> [StrokeFile; N] {
    std::array::from_fn(|hand| StrokeFile::write(lab.path(&format!("{hand}.json")), &strokes(hand, count)))
}

/// Separates the leader from the other whiteboards.
fn leader_and_rest<const N: usize>(party: [Whiteboard; N]) -> (Whiteboard, Vec<Whiteboard>) {
    let leader = party[0].wait("a leader", |status| status.leader.is_some()).leader.unwrap();
    let (mut leaders, rest): (Vec<_>, Vec<_>) = party.into_iter().partition(|one| one.status().node == leader);
    (leaders.pop().unwrap(), rest)
}

#[test]
fn killing_the_leader_loses_no_committed_strokes() {
    let lab = Lab::new();
    let party = lab.party(["a", "b", "c"]);
    let [a, b, c] = files::<3>(&lab, STROKES);
    let draw = |file: &StrokeFile| ["--draw".to_owned(), file.as_ref().to_owned()];
    let arguments = [draw(&a), draw(&b), draw(&c)];
    let arguments = arguments.each_ref().map(|pair| [pair[0].as_str(), pair[1].as_str()]);
    let party = lab.restart(party, arguments.each_ref().map(|pair| pair.as_slice()));

    for one in &party {
        one.wait("half of all strokes", |status| status.strokes >= STROKES * 3 / 2);
    }
    let (leader, rest) = leader_and_rest(party);
    let killed = leader.kill();
    let last = killed.last.unwrap();

    let survivors: Vec<&Whiteboard> = rest.iter().collect();
    let without = wait_for_agreement(&survivors).strokes;
    assert!(without >= 3 * STROKES - last.pending, "the survivors have all committed strokes: {without}, {last:?}");

    let back = lab.whiteboard(&killed.name, &[]);
    back.wait("a leader", |status| status.leader.is_some() && status.strokes >= without);
    let everybody: Vec<&Whiteboard> = rest.iter().chain([&back]).collect();
    let with = wait_for_agreement(&everybody).strokes;
    assert!((without..=3 * STROKES).contains(&with), "no stroke is drawn twice: {with}");
}

#[test]
fn a_board_survives_killing_all_processes() {
    let lab = Lab::new();
    let party = lab.party(["a", "b", "c"]);
    let [file] = files::<1>(&lab, 300);
    let party = lab.restart(party, [&["--draw", file.as_ref()], &[], &[]]);
    let [a, b, c] = &party;
    a.wait("its strokes", |status| status.strokes == 300);
    let before = wait_for_agreement(&[a, b, c]);

    let party = lab.restart(party, [&[], &[], &[]]);
    let [a, b, c] = &party;
    a.wait("its strokes", |status| status.strokes == 300);
    assert_eq!(wait_for_agreement(&[a, b, c]).digest, before.digest);
}

#[test]
fn drawing_continues_without_the_signaling_server() {
    let mut lab = Lab::new();
    let party = lab.party(["a", "b", "c"]);
    let files = files::<3>(&lab, STROKES);
    let arguments = files.each_ref().map(|file| ["--draw", file.as_ref()]);
    let party = lab.restart(party, arguments.each_ref().map(|pair| pair.as_slice()));
    let [a, b, c] = &party;
    // Nobody finds the others without the server.
    for one in [a, b, c] {
        one.wait("links to both others", |status| status.peers.len() == 2);
    }
    a.wait("a few strokes", |status| status.strokes > 0);
    lab.rendezvous = None;
    for one in [a, b, c] {
        one.wait("everything drawn", |status| status.strokes == 3 * STROKES && status.pending == 0);
    }
    wait_for_agreement(&[a, b, c]);
}

#[test]
fn a_newcomer_uses_the_second_address_when_the_first_is_unreachable() {
    let mut lab = Lab::new();
    let host = lab.whiteboard("host", &["--signal", lab.url(), "--listen", "127.0.0.1:0"]);
    let link = host.invitation();
    assert_eq!(link.parse::<Invitation>().unwrap().rendezvous().len(), 2);
    let guest = lab.whiteboard("guest", &[&link]);
    guest.wait("two voters", |status| status.voters.len() == 2);
    lab.rendezvous = None;
    let newcomer = lab.whiteboard("newcomer", &[&link]);
    for one in [&host, &guest, &newcomer] {
        one.wait("three linked voters", |status| status.voters.len() == 3 && status.peers.len() == 2);
    }
}

#[test]
fn the_leader_of_two_continues_alone_and_the_follower_catches_up() {
    let lab = Lab::new();
    let party = lab.party(["a", "b"]);
    let files = files::<2>(&lab, STROKES);
    let arguments = files.each_ref().map(|file| ["--draw", file.as_ref()]);
    let party = lab.restart(party, arguments.each_ref().map(|pair| pair.as_slice()));
    for one in &party {
        // Only a leader that has committed something in its own term may continue alone.
        one.wait("a few strokes", |status| status.strokes > 0);
    }
    let (leader, mut rest) = leader_and_rest(party);
    let follower = rest.pop().unwrap().kill();

    let alone = leader.wait("a room of one voter without pending strokes", |status| {
        status.voters == [status.node.clone()] && status.pending == 0
    });
    assert!(alone.strokes >= STROKES);

    let back = lab.whiteboard(&follower.name, &[]);
    back.wait("two voters", |status| status.voters.len() == 2);
    wait_for_agreement(&[&leader, &back]);
}

#[test]
fn the_follower_of_two_draws_without_its_leader() {
    let lab = Lab::new();
    let party = lab.party(["a", "b"]);
    let (leader, mut rest) = leader_and_rest(party);
    let (leader, follower) = (leader.kill(), rest.pop().unwrap().kill());
    let [file] = files::<1>(&lab, STROKES);

    let follower = lab.whiteboard(&follower.name, &["--draw", file.as_ref()]);
    follower.wait("all strokes to be committed", |status| status.strokes == STROKES && status.leads());

    let leader = lab.whiteboard(&leader.name, &[]);
    leader.wait("all strokes", |status| status.strokes == STROKES);
    wait_for_agreement(&[&leader, &follower]);
}

#[test]
fn the_outbox_survives_a_kill() {
    let lab = Lab::new();
    // A newcomer can't go on alone, so its strokes have to wait.
    let leader = lab.open("a");
    let (link, leader) = (leader.invitation(), leader.kill());
    let [file] = files::<1>(&lab, STROKES);

    let drawing = lab.whiteboard("b", &[&link, "--draw", file.as_ref()]);
    drawing.wait("all strokes to be pending", |status| status.pending == STROKES);
    drawing.kill();
    let follower = lab.whiteboard("b", &[]);
    let kept = follower.wait("the strokes in the outbox", |status| status.pending > 0).pending;

    let leader = lab.whiteboard(&leader.name, &[]);
    let saved = follower.wait("all strokes to be committed", |status| status.pending == 0);
    assert_eq!(saved.strokes, kept);
    wait_for_agreement(&[&leader, &follower]);
}

#[test]
fn a_leaving_leader_transfers_its_leadership_first() {
    let lab = Lab::new();
    let (leader, rest) = leader_and_rest(lab.party(["a", "b", "c"]));
    let gone = leader.status().node;
    assert_eq!(leader.leave(), (Some(0), String::new()));
    for one in &rest {
        let after = one.wait("another leader, and the old one without a vote", |status| {
            status.leader.as_ref().is_some_and(|leader| *leader != gone) && !status.voters.contains(&gone)
        });
        assert!(after.learners.contains(&gone), "the old leader stays a member: {after:?}");
    }
}

#[test]
fn the_last_member_can_continue_the_board_as_a_new_one() {
    let lab = Lab::new();
    let [file] = files::<1>(&lab, 300);
    let party = lab.party(["a", "b", "c"]);
    let link = party[0].invitation();
    let [a, b, c] = lab.restart(party, [&["--draw", file.as_ref()], &[], &[]]);
    a.wait("its strokes", |status| status.strokes == 300);
    let drawn = wait_for_agreement(&[&a, &b, &c]);
    // The new member's entries carry a commit index that covers all strokes, so every store knows that they are
    // committed.
    let d = lab.whiteboard("d", &[&link]);
    c.wait("a fourth voter", |status| status.voters.len() == 4);
    let _gone = [a, b, d].map(Whiteboard::kill);
    let left = c.kill();

    let stranded = lab.whiteboard(&left.name, &[]);
    let before = stranded.wait("the stored strokes", |status| status.strokes == 300);
    assert_eq!(before.digest, drawn.digest);
    stranded.kill();
    let newer = lab.path("newer");
    let newer = ["--continue-as-new", newer.to_str().unwrap()];
    let alone = lab.whiteboard(&left.name, &newer);
    // The old board comes first, and may have gone on alone too.
    let link = alone.invitation_after(&link);
    let after =
        alone.wait("its own board", |status| status.strokes == 300 && status.leads() && status.voters.len() == 1);
    assert_eq!((after.strokes, &after.digest), (before.strokes, &before.digest));

    let friend = lab.whiteboard("friend", &[&link, "--draw", file.as_ref()]);
    let all = before.strokes + 300;
    friend.wait("the old strokes and its own", |status| status.strokes == all && status.pending == 0);
    let both = wait_for_agreement(&[&alone, &friend]);
    alone.kill();
    let back = lab.whiteboard("newer", &[]);
    back.wait("the new board", |status| status.strokes == all);
    assert_eq!(wait_for_agreement(&[&back, &friend]).digest, both.digest);
}
