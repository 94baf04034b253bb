//! Type aliases for the first parameter of a component's observer, for code that has to compile with both Bevy 0.19 and
//! 0.20.
//!
//! For example, `OnAdd<Coin>` is `On<Add, Coin>` in Bevy 0.19, and `On<Add<Coin>>` in Bevy 0.20. A game for one version
//! of Bevy can use Bevy's own spelling instead.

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

/// The observer runs when an entity gets the component `C`, which it didn't have before.
pub type OnAdd<'w, 't, C> = on!('w, 't, Add, C);
/// The observer runs when the component `C` is inserted, whether it is new or replaces another value.
pub type OnInsert<'w, 't, C> = on!('w, 't, Insert, C);
/// The observer runs just before a value of the component `C` is replaced or removed.
pub type OnDiscard<'w, 't, C> = on!('w, 't, Discard, C);
/// The observer runs just before the component `C` is removed.
pub type OnRemove<'w, 't, C> = on!('w, 't, Remove, C);
