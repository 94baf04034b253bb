//! Properties of the consensus core, and of everything that decodes input from peers, servers, people or the disk.
//!
//! Each property is a function of bytes, from which it draws its choices. `fuzz/` tests the same properties with a
//! fuzzer; these tests run on stable Rust. See `fuzz/README.md`.
//!
//! This is an executable of its own, because counting allocations slows down every test beside it.
#![cfg(all(feature = "playtest", feature = "webrtc"))]

mod draw;
mod frames;
mod introductions;
mod invitations;
mod memory;
mod nodes;
mod rooms;
mod schedules;
mod seeds;
mod signals;
mod states;
mod store;
mod trial;
mod values;

use trial::hold;

#[test]
fn a_node_survives_any_messages() {
    hold("nodes", nodes::survive_any_messages);
}

#[test]
fn a_cluster_recovers_from_any_schedule() {
    hold("schedules", schedules::end_in_recovery);
}

#[test]
fn the_room_of_a_snapshot_has_one_encoding() {
    hold("rooms", rooms::have_one_encoding);
}

#[test]
fn a_valid_frame_survives_a_round_trip() {
    hold("frames", frames::survive_a_round_trip);
}

#[test]
fn a_stored_value_has_one_encoding() {
    hold("values", values::have_one_encoding);
}

#[test]
fn an_invitation_survives_a_round_trip() {
    hold("invitations", invitations::survive_a_round_trip);
}

#[test]
fn only_authenticated_nodes_are_linked() {
    hold("introductions", introductions::link_only_authenticated_nodes);
}

#[test]
fn any_message_of_a_signaling_server_is_handled() {
    hold("signals", signals::are_handled);
}

#[test]
fn a_games_state_has_one_encoding() {
    hold("states", states::have_one_encoding);
}

/// Frames of another protocol version are refused at their first bytes, so they would test nothing.
#[test]
fn the_corpus_has_todays_encoding_of_every_kind_of_frame() {
    for (number, frame) in seeds::frames().into_iter().enumerate() {
        let file = bevy_quorum_test_support::in_repository(format!("fuzz/corpus/frames/{number:02}"));
        let stored = std::fs::read(file).unwrap_or_default();
        assert_eq!(stored, frame, "if the encoding has changed, raise PROTOCOL_VERSION and run `seeds_are_written`");
    }
}

#[test]
#[ignore = "writes the seeds of the fuzzer's corpus"]
fn seeds_are_written() {
    seeds::write();
}
