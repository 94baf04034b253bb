//! What the code that `#[derive(Portable)]` writes refers to. It makes the compiler warn about two habits.
//!
//! ```compile_fail
//! #![deny(unused_must_use)]
//! # use {bevy_quorum::game::*, serde::*};
//! #[derive(Serialize, Deserialize, Portable)]
//! struct PlayCard {
//!     index: usize,
//! }
//! ```
//!
//! ```
//! #![deny(unused_must_use)]
//! # use {bevy_quorum::game::*, serde::*};
//! #[derive(Serialize, Deserialize, Portable)]
//! #[portable(hidden_fields)]
//! struct PlayCard {
//!     index: usize,
//! }
//! ```

use bevy_ecs::component::Component;
use std::marker::PhantomData;

/// Without Bevy's feature `serialize`, a field with an `Entity` is an error. The compiler then prints no warning.
#[diagnostic::on_unimplemented(message = "an `Entity` means something else in every app; use the entity's `SharedId`")]
pub trait EntityField {}

#[diagnostic::do_not_recommend]
impl<T: serde::Serialize> EntityField for T {}

/// Stands for a field of the type `T`, which mentions `Entity`.
#[must_use = "an `Entity` means something else in every app; use the entity's `SharedId`"]
pub fn entity_field<T: EntityField>() -> bool {
    true
}

/// Stands for a field of `T` with the same name as one of `Decided`.
pub struct Field<T>(pub PhantomData<T>);

/// Method lookup finds this first, if `T` is a component or a resource. Handlers don't get those in a `Decided`.
pub trait OfState {
    /// Doesn't warn.
    fn hidden_field(&self) {}
}

impl<T: Component> OfState for &Field<T> {}

/// Method lookup finds this for all other types.
pub trait OfCommand {
    /// Warns.
    #[must_use = "in a command's handler, the field of `Decided` with the same name hides this one; rename it, or \
                  write `command.value.FIELD` there and `#[portable(hidden_fields)]` here"]
    fn hidden_field(&self) -> bool {
        true
    }
}

impl<T> OfCommand for Field<T> {}
