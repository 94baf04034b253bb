//! The mouse, pens, fingers and the keyboard, as the tools see them.

pub mod fingers;
pub mod keyboard;
pub mod pen_pressure;
pub mod pointer;
pub mod queue;

pub use keyboard::*;
pub use pen_pressure::PenPressure;
pub use pointer::{Motion, Pinch, Pointer};
pub use queue::{InputQueue, Typing};
