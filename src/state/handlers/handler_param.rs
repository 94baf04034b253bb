//! What the handlers of commands may use.

use super::lookup;
use crate::state::{Lookup, RoomCommands, Shared, SharedValue, types::registry::TypeUse};
use bevy_ecs::{
    component::{Immutable, Mutable},
    prelude::*,
    query::{IterQueryData, QueryFilter},
    system::SystemParam,
};
use std::any::{TypeId, type_name};

/// A parameter of a command's handler: [`Shared`], [`Lookup`], [`RoomCommands`], or `Res` and `ResMut` of replicated
/// resources.
///
/// Everything else, such as the time, the input or an asset, differs between peers. If a handler depended on it, the
/// peers' states would differ too.
#[diagnostic::on_unimplemented(
    message = "the handler of a command can't use `{Self}`",
    note = "it may differ between peers; use `Shared`, `Lookup`, `RoomCommands`, or `Res` and `ResMut` of replicated \
            resources",
    note = "write `Shared` instead of `Query`, `RoomCommands` instead of `Commands`, and `RoomCommands::trigger` instead \
            of a `MessageWriter`",
    note = "instead of `Time`, use the `time` of the command or the tick; instead of a struct that derives \
            `SystemParam`, use a tuple of parameters",
    note = "observers of `On<Committed<T>>` run in the app, and can use everything"
)]
pub trait HandlerParam: SystemParam {
    #[doc(hidden)]
    fn uses(uses: &mut Vec<TypeUse>);
    /// Prepares a room's new world.
    #[doc(hidden)]
    fn prepare(_world: &mut World) {}
}

/// The data of a [`Shared`] query: references to components, `Option`s of them, [`Has`], and tuples of these.
#[diagnostic::on_unimplemented(
    message = "`Shared` can't query `{Self}`",
    note = "it can query references to replicated components, `Option`s of them, `Has`, and tuples of these"
)]
pub trait SharedData: IterQueryData {
    #[doc(hidden)]
    fn uses(uses: &mut Vec<TypeUse>);
    /// Lists the types that the query can change.
    #[doc(hidden)]
    fn lent(_types: &mut Vec<TypeId>) {}
}

/// The filter of a [`Shared`] query: [`With`], [`Without`], [`Or`], and tuples of these.
#[diagnostic::on_unimplemented(
    message = "`Shared` can't filter by `{Self}`",
    note = "it can filter by `With`, `Without` and `Or`; changes since the last run differ between peers"
)]
pub trait SharedFilter: QueryFilter {
    #[doc(hidden)]
    fn uses(uses: &mut Vec<TypeUse>);
}

fn record<T: 'static>(uses: &mut Vec<TypeUse>, is_resource: bool) {
    uses.push(TypeUse { type_id: TypeId::of::<T>(), type_name: type_name::<T>(), is_resource });
}

impl<D: SharedData + 'static, F: SharedFilter + 'static> HandlerParam for Shared<'_, '_, D, F> {
    fn uses(uses: &mut Vec<TypeUse>) {
        D::uses(uses);
        F::uses(uses);
    }
}

impl HandlerParam for RoomCommands<'_> {
    fn uses(_: &mut Vec<TypeUse>) {}
}

impl<K: Component<Mutability = Immutable> + SharedValue + Ord + Clone> HandlerParam for Lookup<'_, K> {
    fn uses(uses: &mut Vec<TypeUse>) {
        record::<K>(uses, false);
    }

    fn prepare(world: &mut World) {
        lookup::add_index::<K>(world);
    }
}

#[diagnostic::do_not_recommend]
impl<T: Resource + SharedValue> HandlerParam for Res<'_, T> {
    fn uses(uses: &mut Vec<TypeUse>) {
        record::<T>(uses, true);
    }
}

#[diagnostic::do_not_recommend]
impl<T: Resource<Mutability = Mutable> + SharedValue> HandlerParam for ResMut<'_, T> {
    fn uses(uses: &mut Vec<TypeUse>) {
        record::<T>(uses, true);
    }
}

impl<T: Component + SharedValue> SharedData for &T {
    fn uses(uses: &mut Vec<TypeUse>) {
        record::<T>(uses, false);
    }
}

impl<T: Component<Mutability = Mutable> + SharedValue> SharedData for &mut T {
    fn uses(uses: &mut Vec<TypeUse>) {
        record::<T>(uses, false);
    }

    fn lent(types: &mut Vec<TypeId>) {
        types.push(TypeId::of::<T>());
    }
}

impl<D: SharedData> SharedData for Option<D> {
    fn uses(uses: &mut Vec<TypeUse>) {
        D::uses(uses);
    }

    fn lent(types: &mut Vec<TypeId>) {
        D::lent(types);
    }
}

impl<T: Component + SharedValue> SharedData for Has<T> {
    fn uses(uses: &mut Vec<TypeUse>) {
        record::<T>(uses, false);
    }
}

impl<T: Component + SharedValue> SharedFilter for With<T> {
    fn uses(uses: &mut Vec<TypeUse>) {
        record::<T>(uses, false);
    }
}

impl<T: Component + SharedValue> SharedFilter for Without<T> {
    fn uses(uses: &mut Vec<TypeUse>) {
        record::<T>(uses, false);
    }
}

impl<F: SharedFilter> SharedFilter for Or<F>
where
    Self: QueryFilter,
{
    fn uses(uses: &mut Vec<TypeUse>) {
        F::uses(uses);
    }
}

/// Implements the traits for a tuple, and for all shorter ones.
macro_rules! tuples {
    () => {
        tuples!(@implement);
    };
    ($first:ident $($rest:ident)*) => {
        tuples!(@implement $first $($rest)*);
        tuples!($($rest)*);
    };
    (@implement $($item:ident)*) => {
        impl<$($item: HandlerParam),*> HandlerParam for ($($item,)*) {
            fn uses(_uses: &mut Vec<TypeUse>) {
                $($item::uses(_uses);)*
            }

            fn prepare(_world: &mut World) {
                $($item::prepare(_world);)*
            }
        }

        impl<$($item: SharedData),*> SharedData for ($($item,)*) {
            fn uses(_uses: &mut Vec<TypeUse>) {
                $($item::uses(_uses);)*
            }

            fn lent(_types: &mut Vec<TypeId>) {
                $($item::lent(_types);)*
            }
        }

        impl<$($item: SharedFilter),*> SharedFilter for ($($item,)*) {
            fn uses(_uses: &mut Vec<TypeUse>) {
                $($item::uses(_uses);)*
            }
        }
    };
}

tuples!(A B C D E F G H I J K L);
