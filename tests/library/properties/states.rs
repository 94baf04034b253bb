//! The state of a game in a snapshot, and the encoding of its commands.

use super::memory::within_bounds;
use bevy_quorum::{
    replicate::fuzzing::{described_state, game_state, open, seal},
    state::Portable,
};
use serde::{Deserialize, Serialize};

/// A command with several kinds of fields.
#[derive(Serialize, Deserialize, Debug, PartialEq)]
pub struct Step {
    pub places: Vec<(i32, u8)>,
    pub name: String,
    pub next: Option<Box<Step>>,
}

impl Portable for Step {
    const NAME: &'static str = "step";
}

/// Only the canonical encoding of a game's state is accepted. A valid command decodes from its own encoding. Truncated
/// input and trailing bytes are refused. A state can be opened again after any `room:describe`.
pub fn have_one_encoding(bytes: &[u8]) {
    if let Some(state) = within_bounds(bytes, game_state) {
        assert_eq!(state.expect("a decoded state can be encoded"), bytes);
        assert!((0..bytes.len()).all(|end| game_state(&bytes[..end]).is_none()), "a truncated state");
        assert!(game_state(&[bytes, &[0]].concat()).is_none(), "a trailing byte");
    }
    if let Some(step) = within_bounds(bytes, open::<Step>) {
        let sealed = seal(&step).expect("a decoded command can be encoded");
        assert!(sealed.len() <= bytes.len());
        assert_eq!(open::<Step>(&sealed).as_ref(), Some(&step));
        assert!((0..bytes.len()).all(|end| open::<Step>(&bytes[..end]).is_none()), "a truncated command");
        assert!(open::<Step>(&[bytes, &[0]].concat()).is_none(), "a trailing byte");
    }
    if let Some(state) = within_bounds(bytes, described_state) {
        let opened = within_bounds(&state, game_state).expect("a described state can be opened");
        assert_eq!(opened.expect("a decoded state can be encoded"), state);
        assert!((0..bytes.len()).all(|end| described_state(&bytes[..end]).is_none()), "a truncated description");
        assert!(described_state(&[bytes, &[0]].concat()).is_none(), "a trailing byte");
    }
}
