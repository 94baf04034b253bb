//! The triggers of components' lifecycle observers, which Bevy 0.19 and 0.20 spell differently.
//!
//! Both versions are built from the same sources. The package in `bevy_0_20/` sets the `cfg`.

use bevy_ecs::{
    lifecycle::{Discard, Insert, Remove},
    observer::On,
};

/// A component has been inserted, for the first time or in place of another value.
#[cfg(not(bevy_0_20))]
pub(crate) type OnInsert<'w, 't, C> = On<'w, 't, Insert, C>;
#[cfg(bevy_0_20)]
pub(crate) type OnInsert<'w, 't, C> = On<'w, 't, Insert<C>>;

/// A component's value is about to be replaced or removed.
#[cfg(not(bevy_0_20))]
pub(crate) type OnDiscard<'w, 't, C> = On<'w, 't, Discard, C>;
#[cfg(bevy_0_20)]
pub(crate) type OnDiscard<'w, 't, C> = On<'w, 't, Discard<C>>;

/// A component is about to be removed.
#[cfg(not(bevy_0_20))]
pub(crate) type OnRemove<'w, 't, C> = On<'w, 't, Remove, C>;
#[cfg(bevy_0_20)]
pub(crate) type OnRemove<'w, 't, C> = On<'w, 't, Remove<C>>;
