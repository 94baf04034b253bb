//! What the code that `#[derive(Portable)]` writes refers to. It makes the compiler warn about two habits.

use bevy_ecs::component::Component;
use std::marker::PhantomData;

/// Stands for a field of an `Entity`.
#[deprecated = "an `Entity` means something else in every app; use the entity's `SharedId`"]
pub const ENTITY_FIELD: () = ();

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
    #[deprecated = "in a command's handler, the field of `Decided` with the same name hides this one; rename it, or \
                    write `command.value.FIELD` there and `#[portable(hidden_fields)]` here"]
    fn hidden_field(&self) {}
}

impl<T> OfCommand for Field<T> {}
