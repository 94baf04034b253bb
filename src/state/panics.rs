//! Catches panics in the code of a game.

use super::CommandInfo;
use std::{
    hash::Hash,
    panic::{AssertUnwindSafe, catch_unwind},
};

/// Carries out a command or an input with this name. Returns `None` if that panics.
pub(super) fn catch<T>(_name: &str, _info: CommandInfo, run: impl FnOnce() -> T) -> Option<T> {
    catch_unwind(AssertUnwindSafe(run)).ok()
}

/// Decodes or delivers a value outside of a command. Returns `None` if that panics. Pages skip everything from the same `source`
/// after a panic.
pub(crate) fn catch_decoding<T>(_source: impl Hash, decode: impl FnOnce() -> T) -> Option<T> {
    catch_unwind(AssertUnwindSafe(decode)).ok()
}
