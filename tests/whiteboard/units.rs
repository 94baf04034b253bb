//! Runs the unit tests beside the whiteboard's code.
//!
//! Cargo builds an example either as a program or as tests, and the other tests need the program.

// Nothing calls the example's `main` here. Its own build reports dead code.
#[allow(dead_code)]
#[path = "../../examples/whiteboard/main.rs"]
mod whiteboard;

// The example's modules refer to each other as `crate::…`.
use whiteboard::*;
