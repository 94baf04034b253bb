//! The triggers of components' lifecycle observers, which Bevy 0.19 and 0.20 spell differently. Code that uses these
//! compiles with both.

use bevy_ecs::{
    lifecycle::{Add, Discard, Insert, Remove},
    observer::On,
};

// The package in `bevy_0_20/` sets the `cfg`.
#[cfg(not(bevy_0_20))]
macro_rules! on {
    ($w:lifetime, $t:lifetime, $event:ident, $component:ty) => { On<$w, $t, $event, $component> };
}
#[cfg(bevy_0_20)]
macro_rules! on {
    ($w:lifetime, $t:lifetime, $event:ident, $component:ty) => { On<$w, $t, $event<$component>> };
}

/// An entity has got a component that it didn't have.
pub type OnAdd<'w, 't, C> = on!('w, 't, Add, C);
/// A component has been inserted, for the first time or in place of another value.
pub type OnInsert<'w, 't, C> = on!('w, 't, Insert, C);
/// A component's value is about to be replaced or removed.
pub type OnDiscard<'w, 't, C> = on!('w, 't, Discard, C);
/// A component is about to be removed.
pub type OnRemove<'w, 't, C> = on!('w, 't, Remove, C);
