//! Stores: what they keep, and what damage, kills and other users can do to it.

mod conformance;
mod damage;
mod golden;
mod kill;
#[cfg(unix)]
mod private;
mod size;
