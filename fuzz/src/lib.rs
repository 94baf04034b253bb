//! Includes the property functions of the test suite, so that the fuzzer runs the same code.

#[path = "../../tests/library/properties/draw.rs"]
mod draw;
#[path = "../../tests/library/properties/frames.rs"]
pub mod frames;
#[path = "../../tests/library/properties/introductions.rs"]
pub mod introductions;
#[path = "../../tests/library/properties/invitations.rs"]
pub mod invitations;
#[path = "../../tests/library/properties/memory.rs"]
mod memory;
#[path = "../../tests/library/properties/nodes.rs"]
pub mod nodes;
#[path = "../../tests/library/properties/rooms.rs"]
pub mod rooms;
#[path = "../../tests/library/properties/schedules.rs"]
pub mod schedules;
#[path = "../../tests/library/properties/signals.rs"]
pub mod signals;
#[path = "../../tests/library/properties/states.rs"]
pub mod states;
#[path = "../../tests/library/properties/store.rs"]
mod store;
#[path = "../../tests/library/properties/values.rs"]
pub mod values;
