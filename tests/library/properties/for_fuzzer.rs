//! The library of `fuzz/`: the property functions of the test suite, so that the fuzzer runs the same code.

mod draw;
pub mod frames;
pub mod introductions;
pub mod invitations;
mod memory;
pub mod nodes;
pub mod rooms;
pub mod schedules;
pub mod signals;
pub mod states;
mod store;
pub mod values;
