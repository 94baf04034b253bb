//! Handlers that take `In<Committed<T>>`. They run in the app's own world, where they can use every parameter.
//!
//! In a game with such a handler, the app's resources are the shared state. The room's world gets their values only
//! when it needs them, because encoding a large resource after every command would be too slow.

use crate::{
    replicate::Committed,
    state::{Change, Decided, HandlerParam, Portable, Reject, SharedId, StateRegistry, Store, Value},
};
use bevy_ecs::{
    prelude::*,
    system::{SystemId, SystemParamFunction},
};
use std::marker::PhantomData;

/// What [`add_command`](crate::replicate::QuorumAppExt::add_command) accepts: every
/// [`CommandHandler`](crate::state::CommandHandler), and the deprecated handlers that take `In<Committed<T>>`.
#[diagnostic::on_unimplemented(
    message = "`{Self}` isn't the handler of a command",
    note = "a handler takes `In<Decided<T>>` first, and returns `Result<(), Reject>`"
)]
pub trait IntoHandler<T, M: ?Sized>: Sized {
    /// The parameters that the handler takes from the room's world. They are checked after the compiler has chosen an
    /// implementation, so that its error names the wrong one.
    #[doc(hidden)]
    type Params;

    #[doc(hidden)]
    fn register(self, world: &mut World)
    where
        Self::Params: HandlerParam;
}

impl<T: Portable, M: 'static, F> IntoHandler<T, M> for F
where
    F: SystemParamFunction<M, In = In<Decided<T>>, Out = Result<(), Reject>> + Clone,
{
    type Params = F::Param;

    fn register(self, world: &mut World)
    where
        F::Param: HandlerParam,
    {
        world.get_resource_or_init::<StateRegistry>().add_handler(self);
    }
}

/// Marks a handler that runs in the app's frame. The type is unsized so that the two implementations can't overlap.
#[doc(hidden)]
pub struct InFrame<M>(PhantomData<M>, #[expect(dead_code)] [()]);

#[diagnostic::do_not_recommend]
impl<T: Portable, M, F> IntoHandler<T, InFrame<M>> for F
where
    F: IntoSystem<In<Committed<T>>, Result<(), Reject>, M> + 'static,
{
    type Params = ();

    fn register(self, world: &mut World) {
        // Rust can't deprecate an implementation, so the compiler gives no warning.
        tracing::warn!(
            "the handler of {:?} takes `In<Committed<T>>`, which is deprecated; write `In<Decided<T>>`, and move what \
             only this app sees into an observer of `On<Committed<T>>`",
            T::NAME
        );
        assert!(
            !world.contains_resource::<FrameHandler<T>>(),
            "{:?} has several handlers; they must take `In<Decided<T>>`",
            T::NAME
        );
        let system = world.register_system(self);
        world.insert_resource(FrameHandler(system));
        world.get_resource_or_init::<FrameHandlers>().count += 1;
        // The room's world still decodes the command, and checks that everybody knows it.
        world.get_resource_or_init::<StateRegistry>().add_handler(|_: In<Decided<T>>| Ok(()));
    }
}

/// What [`replicate_resource`](crate::replicate::QuorumAppExt::replicate_resource) accepts: every type with a
/// [`Default`].
#[diagnostic::on_unimplemented(
    message = "the replicated resource `{Self}` needs a `Default`",
    note = "add `#[derive(Default)]`, or write `impl Default for {Self}` with the value that every room starts with",
    note = "with handlers that take `In<Committed<T>>`, rooms still start with the value that the app has inserted"
)]
pub trait HasStart: Default {}

#[diagnostic::do_not_recommend]
impl<T: Default> HasStart for T {}

#[derive(Resource)]
struct FrameHandler<T: Portable>(SystemId<In<Committed<T>>, Result<(), Reject>>);

/// Exists only in apps with such handlers.
#[derive(Resource, Default)]
struct FrameHandlers {
    count: usize,
    /// The resources when the app entered its first room.
    start: Option<Vec<Change>>,
}

/// Where a game's handlers run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum HandlerKinds {
    InRoom,
    InFrame,
    /// Both, as while a game is being converted.
    Mixed,
}

impl HandlerKinds {
    pub fn of(world: &World) -> Self {
        let Some(in_frame) = world.get_resource::<FrameHandlers>() else { return Self::InRoom };
        let registry = world.resource::<StateRegistry>();
        if registry.commands().count() + registry.ticks().count() > in_frame.count {
            Self::Mixed
        } else {
            Self::InFrame
        }
    }
}

/// Runs a command's handler if it belongs in the frame.
///
/// # Errors
/// Returns the reason if the command is rejected. What the handler has changed until then stays changed.
pub(crate) fn run_frame_handler<T: Portable>(world: &mut World, command: &Committed<T>) -> Result<(), Reject> {
    let Some(&FrameHandler(system)) = world.get_resource::<FrameHandler<T>>() else { return Ok(()) };
    let result = world.run_system_with(system, command.clone());
    world.flush();
    result.unwrap_or_else(|error| {
        tracing::error!("the handler of {:?} could not run at index {}: {error}", T::NAME, command.index);
        Err(Reject::because("the command's handler could not run"))
    })
}

/// Returns the values with which every room starts instead of the defaults. Other games have none.
pub(crate) fn starting_resources(world: &mut World) -> Vec<Change> {
    let Some(handlers) = world.get_resource::<FrameHandlers>() else { return Vec::new() };
    let start = handlers.start.clone().unwrap_or_else(|| current_resources(world));
    world.resource_mut::<FrameHandlers>().start = Some(start.clone());
    start
}

/// Returns the values that the room's world may lack, ordered by name. Other games have none.
pub(crate) fn current_resources(world: &World) -> Vec<Change> {
    if !world.contains_resource::<FrameHandlers>() {
        return Vec::new();
    }
    let mut types: Vec<_> = world.resource::<StateRegistry>().types().filter(|(_, kind)| kind.is_resource).collect();
    types.sort_unstable_by_key(|(_, kind)| kind.name);
    let changes = types.into_iter().filter_map(|(kind, value_type)| {
        let mut bytes = Vec::new();
        if !matches!(value_type.access.encode(world, Entity::PLACEHOLDER, &mut bytes), Ok(true)) {
            tracing::error!("the replicated resource {:?} is missing or can't be encoded", value_type.name);
            return None;
        }
        let value = Value { version: value_type.version, bytes: bytes.into() };
        Some(Change::Set { id: SharedId::ROOM, kind, value })
    });
    changes.collect()
}

/// Returns the names of the resources that differ, which such games expect instead of descriptions. Returns `None` for
/// other games.
pub(crate) fn differing_resources(
    handlers: HandlerKinds,
    registry: &StateRegistry,
    one: &Store,
    other: &Store,
) -> Option<Vec<String>> {
    let names = registry.types().map(|(_, kind)| kind.name);
    let differing = names.filter(|name| one.get(SharedId::ROOM, name) != other.get(SharedId::ROOM, name));
    (handlers == HandlerKinds::InFrame).then(|| differing.map(str::to_owned).collect())
}
