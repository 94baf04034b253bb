//! Fails if a type that peers exchange changes while the protocol version stays the same.

use super::Layout;
use crate::{
    raft::{Founding, Kept, Past},
    state::{
        Build, Delta, DeltaBody, Describe, Description, EncodedEvent, Load, OwnerCommand, Presence, StreamCommand,
    },
    wire::{FrameBody, Notice, PROTOCOL_VERSION, Rules},
};

#[test]
fn a_change_of_what_peers_exchange_raises_the_protocol_version() {
    let layouts = [
        ("frame", Layout::of::<FrameBody>()),
        ("notice", Layout::of::<Notice>()),
        ("kept", Layout::of::<Kept>()),
        ("past", Layout::of::<Past>()),
        ("founding", Layout::of::<Founding>()),
        ("rules", Layout::of::<Rules>()),
        ("build", Layout::of::<Build>()),
        ("presence", Layout::of::<Presence>()),
        ("load", Layout::of::<Load>()),
        ("stream-command", Layout::of::<StreamCommand>()),
        ("owner-command", Layout::of::<OwnerCommand>()),
        ("delta", Layout::of::<Delta>()),
        ("delta-body", Layout::of::<DeltaBody>()),
        ("describe", Layout::of::<Describe>()),
        ("description", Layout::of::<Description>()),
        ("event", Layout::of::<EncodedEvent>()),
    ];
    let lines = layouts.map(|(name, layout)| format!("{name} {:08x}\n", layout.hash.expect("the type can be probed")));
    assert_eq!(
        format!("version {PROTOCOL_VERSION}\n{}", lines.concat()),
        include_str!("../../golden/protocol.txt"),
        "unless only a name has changed, raise PROTOCOL_VERSION; then update golden/protocol.txt"
    );
}
