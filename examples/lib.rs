//! The parts of the examples that run without a window, so that tests can use them too.
//!
//! Each example starts in a file of its own name, or in the `main.rs` of its folder.
#![allow(missing_docs, reason = "only the examples and their tests use this library")]

#[cfg(feature = "transform")]
pub mod arena {
    pub mod game;
}

pub mod farm {
    pub mod game;
}

#[cfg(target_arch = "wasm32")]
pub mod loading_screen;

#[cfg(all(feature = "playtest", not(target_arch = "wasm32")))]
pub mod simulate {
    pub mod hunt;
    pub mod linearizability;
    pub mod seeds;
    pub mod trial;
}

#[cfg(all(feature = "webrtc", not(target_arch = "wasm32")))]
pub mod tcp {
    pub mod transport;
}
