//! The encoding of frames is stable. Changing a vector requires a new protocol version.

use bevy_quorum::{
    raft::{NodeId, Permission},
    wire::{
        ByeReason, ClusterId, Frame, FrameBody, FrameError, Hello, Invitation, PROTOCOL_VERSION, PassedSignal, Payload,
        Plane, Proof, SessionTag, Whisper,
    },
};
use bytes::Bytes;

fn frames() -> Vec<(&'static str, Frame)> {
    let hello = Hello {
        cluster: Hello::cluster_hash(ClusterId([1; 16])),
        node: NodeId(0x0123_4567_89ab_cdef),
        key: [2; 32],
        nonce: [3; 16],
        plane: Plane::Bulk,
    };
    let (node, invitation) = ([[4; 32], [5; 32]], [[6; 32], [7; 32]]);
    let viewer = Proof { node, invitation, permission: Permission::Viewer, epoch: 300 };
    let editor = Proof { permission: Permission::Editor, ..viewer.clone() };
    let invitation: Invitation =
        include_str!("../../../src/golden/invitation.txt").split_whitespace().nth(1).unwrap().parse().unwrap();
    let whisper = Whisper { kind: u64::MAX, sequence: 70_000, body: Bytes::from_static(b"here") };
    let (from, to) = (NodeId(1), NodeId(2));
    let signal = PassedSignal { from, to, plane: Plane::Bulk, sealed: "sealed".into() };
    let (none, tag) = (SessionTag::NONE, SessionTag([8; 8]));
    let frame = |tag, body| Frame { tag, body };
    vec![
        ("hello", frame(none, FrameBody::Hello(hello))),
        ("proof-viewer", frame(none, FrameBody::Proof(viewer))),
        ("proof-editor", frame(none, FrameBody::Proof(editor))),
        ("bye-leaving", frame(tag, FrameBody::Bye(ByeReason::Leaving))),
        ("bye-version", frame(none, FrameBody::Bye(ByeReason::Version(1)))),
        ("bye-cluster", frame(none, FrameBody::Bye(ByeReason::Cluster))),
        ("bye-unproven", frame(none, FrameBody::Bye(ByeReason::Unproven))),
        ("bye-malformed", frame(tag, FrameBody::Bye(ByeReason::Malformed))),
        ("bye-full", frame(none, FrameBody::Bye(ByeReason::Full))),
        ("bye-superseded", frame(tag, FrameBody::Bye(ByeReason::Superseded))),
        ("bye-uninvited", frame(none, FrameBody::Bye(ByeReason::Uninvited))),
        ("bye-view-only", frame(tag, FrameBody::Bye(ByeReason::ViewOnly))),
        ("invitation", frame(tag, FrameBody::Invitation(invitation))),
        ("ping", frame(tag, FrameBody::Ping(1_000_000_000))),
        ("pong", frame(tag, FrameBody::Pong(1_000_000_000))),
        ("neighbours", frame(tag, FrameBody::Neighbours(vec![NodeId(1), NodeId(u64::MAX)]))),
        ("signal", frame(tag, FrameBody::Signal(signal))),
        ("whisper", frame(tag, FrameBody::Payload(Payload::Whisper(whisper)))),
    ]
}

#[test]
fn the_encoding_of_frames_is_stable() {
    let hex = |bytes: Bytes| bytes.iter().map(|byte| format!("{byte:02x}")).collect::<String>();
    let encoded: Vec<_> =
        frames().iter().map(|(name, frame)| format!("{name} {}", hex(frame.encode().unwrap()))).collect();
    assert_eq!(encoded.join("\n"), include_str!("../../../src/golden/frames.txt").trim());
}

#[test]
fn encoded_frames_decode_to_themselves() {
    for (name, frame) in frames() {
        assert_eq!(Frame::decode(&frame.encode().unwrap(), 1_100).as_ref(), Ok(&frame), "{name}");
    }
}

#[test]
fn truncated_frames_and_trailing_bytes_are_refused() {
    for (name, frame) in frames() {
        let mut bytes = frame.encode().unwrap().to_vec();
        for end in 0..bytes.len() {
            assert!(Frame::decode(&bytes[..end], 1_100).is_err(), "{name} cut at {end}");
        }
        bytes.push(0);
        assert!(matches!(Frame::decode(&bytes, 1_100), Err(FrameError::Body(_))), "{name} with a trailing byte");
    }
}

#[test]
fn arbitrary_bytes_never_panic() {
    arbtest::arbtest(|u| {
        let mut bytes: Vec<u8> = u.arbitrary()?;
        let _ = Frame::decode(&bytes, 1_100);
        bytes.splice(0..0, PROTOCOL_VERSION.to_le_bytes());
        let _ = Frame::decode(&bytes, 1_100);
        Ok(())
    })
    .budget_ms(200);
}
