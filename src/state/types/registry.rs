//! The types and handlers that an app has registered.

use super::{build::Usage, generic_names, streamed_types::StreamedTypes, value_type::ValueType};
use crate::{
    room::StateError,
    state::{
        Age, Archived, Build, CommandHandler, Description, HandlerParam, Joined, Layout, Left, Owner, Portable, Tick,
        Withhold,
        execution::inputs::UPGRADE,
        handlers::handler::{HandlerOf, RunHandler},
        layout::Mistake,
        schema::Converter,
    },
    wire::{Cutoff, RESERVED, Rules},
};
use bevy_ecs::prelude::*;
use std::{
    any::TypeId,
    collections::{BTreeMap, HashMap},
    marker::PhantomData,
    sync::{Arc, OnceLock},
    time::Duration,
};

/// An app's types and handlers. Each of its rooms gets a world of its own with them.
#[derive(Resource, Clone, Default)]
pub(crate) struct StateRegistry {
    pub(in crate::state) types: Arc<Vec<Arc<ValueType>>>,
    pub(in crate::state) streams: StreamedTypes,
    pub(in crate::state) synced: Option<super::synced_types::SyncedTypes>,
    /// Each registers a required component with the handlers' world.
    pub requirements: Vec<fn(&mut World)>,
    by_name: BTreeMap<&'static str, usize>,
    by_type: HashMap<TypeId, usize>,
    /// The names of types that earlier builds of the game had.
    pub(in crate::state) retired: Vec<&'static str>,
    /// The handlers of commands, each with the earliest and the latest version that it can read.
    handlers: BTreeMap<&'static str, ((u16, u16), Vec<Arc<dyn RegisteredHandler>>)>,
    /// The handlers of ticks, each with its interval in milliseconds.
    ticks: Vec<(u64, Arc<dyn RegisteredHandler>)>,
    /// The layouts of commands, whispers and messages, by name and version.
    layouts: Arc<BTreeMap<(Usage, &'static str, u16), Layout>>,
    /// Exists in a game that syncs anything.
    pub converter: Option<Arc<dyn Converter>>,
    /// The director shares these as states, so they can't become resources of the handlers.
    pub synced_states: Vec<TypeId>,
    pub(in crate::state) summaries: Arc<Summaries>,
}

/// What follows from all registrations. It is computed when it is first needed, and forgotten after any further one.
#[derive(Default)]
pub(in crate::state) struct Summaries {
    build: OnceLock<Build>,
    pub descriptions: OnceLock<Vec<Description>>,
}

/// The handlers of a room, in its own world.
pub(crate) struct Handlers {
    /// Only the room's own inputs can have several.
    pub commands: BTreeMap<&'static str, Vec<Box<dyn RunHandler>>>,
    pub ticks: Vec<(u64, Box<dyn RunHandler>)>,
}

/// Creates a command's handler for a room's world.
trait RegisteredHandler: Send + Sync {
    fn create(&self, world: &mut World) -> Box<dyn RunHandler>;
    /// Returns the types that the handler uses.
    fn uses(&self) -> Vec<TypeUse>;
}

/// A component or resource that a handler uses.
#[doc(hidden)]
#[derive(Clone, Copy, Debug)]
pub struct TypeUse {
    pub type_id: TypeId,
    pub type_name: &'static str,
    pub is_resource: bool,
}

struct Registered<T, M, H>(H, PhantomData<fn() -> (T, M)>);

impl<T: Portable, M: 'static, H: CommandHandler<T, M>> RegisteredHandler for Registered<T, M, H> {
    fn create(&self, world: &mut World) -> Box<dyn RunHandler> {
        H::Param::prepare(world);
        Box::new(HandlerOf::new(self.0.clone(), world))
    }

    fn uses(&self) -> Vec<TypeUse> {
        let mut uses = Vec::new();
        H::Param::uses(&mut uses);
        uses
    }
}

impl StateRegistry {
    /// # Panics
    /// Panics if another type has the same name.
    pub fn add_type(&mut self, mut new: ValueType) {
        if new.is_resource && self.synced_states.contains(&new.type_id) {
            return tracing::warn!(
                "`{}` is a synced state, so it isn't replicated for handlers; to convert its stored value, call `add_migration`",
                new.layout.type_name
            );
        }
        // A stream registers its type and `Owner`, and levels register parents. The game may do so too.
        let is_built_in = [TypeId::of::<Owner>(), TypeId::of::<crate::state::SharedChildOf>()].contains(&new.type_id);
        let is_known = |kind: usize| self.stream_of(kind).is_some() || is_built_in;
        if let Some(name) = self.by_type(new.type_id).filter(|kind| is_known(*kind)).map(|kind| self.get(kind).name) {
            let is_same = name.split('<').next() == new.name.split('<').next();
            return assert!(is_same, "{name:?} can't also be {:?}; call `replicate_as` before `stream`", new.name);
        }
        self.summaries = Arc::default();
        let types = Arc::make_mut(&mut self.types);
        generic_names::tell_apart(types, &mut new);
        // A synced type that handlers or a stream use too keeps its number.
        let opaque = self.by_type.get(&new.type_id).copied().filter(|kind| types[*kind].is_opaque);
        let is_taken = types.iter().enumerate().any(|(kind, other)| other.name == new.name && Some(kind) != opaque);
        assert!(!is_taken, "two shared types have the name {:?}; give each type its own", new.name);
        self.by_type.insert(new.type_id, opaque.unwrap_or(types.len()));
        match opaque {
            Some(kind) => types[kind] = Arc::new(ValueType { is_synced: true, ..new }),
            None => types.push(Arc::new(new)),
        }
        self.by_name = types.iter().enumerate().map(|(number, kind)| (kind.name, number)).collect();
        self.streams = StreamedTypes::among(types);
    }

    /// Adds a game's component, and the library's own that its entities may need.
    pub fn add_component(&mut self, new: ValueType) {
        if self.by_name(Age::NAME).is_none() {
            self.add_type(ValueType::component::<Age>());
        }
        self.add_type(new);
    }

    pub fn retire(&mut self, name: &'static str) {
        self.retired.push(name);
        // If it was a synced state, these were synced with it.
        let words = name.split('_').filter_map(|word| word.split_at_checked(1));
        let state: String = words.map(|(first, rest)| first.to_uppercase() + rest).collect();
        for generic in ["despawn_on_enter", "despawn_on_exit", "synced_transitions"] {
            self.retired.push(generic_names::intern(format!("{generic}<{state}>")));
        }
    }

    /// Gives a type another name for peers and stores.
    ///
    /// # Panics
    /// Panics if another type has that name.
    pub fn rename(&mut self, kind: usize, name: &'static str) {
        let is_taken = self.by_name(name).is_some_and(|other| other != kind);
        assert!(!is_taken, "two shared types have the name {name:?}; give each type its own");
        self.summaries = Arc::default();
        let types = Arc::make_mut(&mut self.types);
        self.by_name.remove(types[kind].name);
        self.by_name.insert(name, kind);
        types[kind] = Arc::new(ValueType::clone(&types[kind]).named(name));
    }

    /// Returns whether the stored values with this name have no type in this build, and need none.
    pub fn ignores(&self, name: &str) -> bool {
        [Rules::NAME, Cutoff::NAME].contains(&name) || (self.retired.contains(&name) && self.by_name(name).is_none())
    }

    /// Adds a type that peers send each other outside of the log.
    pub fn add_direct<T: Portable>(&mut self) {
        self.add_layout::<T>(Usage::Direct);
    }

    fn add_layout<T: Portable>(&mut self, usage: Usage) {
        self.summaries = Arc::default();
        if !T::NAME.starts_with(RESERVED) {
            Arc::make_mut(&mut self.layouts).insert((usage, T::NAME, T::VERSION), Layout::of::<T>());
        }
    }

    /// # Panics
    /// Panics if the command's name is reserved for the room itself.
    pub fn add_handler<T: Portable, M: 'static>(&mut self, handler: impl CommandHandler<T, M>) {
        let own = [TypeId::of::<Joined>(), TypeId::of::<Left>(), TypeId::of::<Archived>(), TypeId::of::<Withhold>()];
        let is_own = own.contains(&TypeId::of::<T>()) || T::NAME == UPGRADE;
        assert!(is_own || !T::NAME.starts_with(RESERVED), "names like {:?} are reserved for the room itself", T::NAME);
        self.add_layout::<T>(Usage::Command);
        let (_, handlers) = self.handlers.entry(T::NAME).or_insert(((T::OLDEST, T::VERSION), Vec::new()));
        handlers.push(Arc::new(Registered::<T, M, _>(handler, PhantomData)));
    }

    pub fn add_tick<M: 'static>(&mut self, interval: Duration, handler: impl CommandHandler<Tick, M>) {
        let interval = u64::try_from(interval.as_millis()).unwrap_or(u64::MAX).max(1);
        self.summaries = Arc::default();
        self.ticks.push((interval, Arc::new(Registered::<Tick, M, _>(handler, PhantomData))));
    }

    /// Call this when the game has registered something that the converter describes.
    pub fn forget_summaries(&mut self) {
        self.summaries = Arc::default();
    }

    /// Returns what this build of the game tells the others about itself.
    pub fn build(&self) -> &Build {
        self.summaries.build.get_or_init(|| Build::of(self))
    }

    pub(in crate::state) fn layouts(&self) -> impl Iterator<Item = (Usage, &str, u16, &Layout)> {
        let values = self.types.iter().map(|kind| (Usage::Value, kind.name, kind.version, &kind.layout));
        values.chain(self.layouts.iter().map(|((usage, name, version), layout)| (*usage, *name, *version, layout)))
    }

    /// Logs what is wrong with the game's types.
    pub fn log_mistakes(&self) {
        for (usage, _, _, Layout { type_name, mistakes, .. }) in self.layouts() {
            // Nothing has to agree about a whisper.
            for mistake in mistakes.iter().filter(|mistake| (usage, **mistake) != (Usage::Direct, Mistake::Unordered)) {
                tracing::error!("`{type_name}` {mistake}");
            }
        }
    }

    /// Returns the names of all commands, with the earliest and the latest version that this build can read.
    pub fn commands(&self) -> impl Iterator<Item = (&'static str, (u16, u16))> {
        self.handlers.iter().map(|(name, (versions, _))| (*name, *versions))
    }

    /// Returns the version of a command that this build writes.
    pub fn latest_of(&self, command: &str) -> Option<u16> {
        self.handlers.get(command).map(|((_, latest), _)| *latest)
    }

    /// Returns whether the app has a handler for a command.
    pub fn handles(&self, command: &str) -> bool {
        self.handlers.contains_key(command)
    }

    /// Returns the intervals of all ticks in milliseconds.
    pub fn ticks(&self) -> impl Iterator<Item = u64> {
        self.ticks.iter().map(|(interval, _)| *interval)
    }

    /// Returns the shortest interval between ticks, or `None` if there are no ticks.
    pub fn tick_interval(&self) -> Option<Duration> {
        self.ticks.iter().map(|(interval, _)| Duration::from_millis(*interval)).min()
    }

    /// Returns whether the app shares any state.
    pub fn has_types(&self) -> bool {
        !self.types.is_empty()
    }

    /// Returns whether the app has anything that depends on the log.
    pub fn plays(&self) -> bool {
        self.has_types() || !self.handlers.is_empty() || !self.ticks.is_empty()
    }

    pub fn types(&self) -> impl Iterator<Item = (usize, &ValueType)> {
        self.types.iter().map(|kind| &**kind).enumerate()
    }

    /// Returns all types by their numbers. They stay valid while the registry is borrowed for something else.
    pub fn shared_types(&self) -> Arc<Vec<Arc<ValueType>>> {
        self.types.clone()
    }

    pub fn get(&self, number: usize) -> &ValueType {
        &self.types[number]
    }

    pub fn by_name(&self, name: &str) -> Option<usize> {
        self.by_name.get(name).copied()
    }

    pub fn by_type(&self, type_id: TypeId) -> Option<usize> {
        self.by_type.get(&type_id).copied()
    }

    /// Returns the number of a type of component. In Bevy, resources are components too, but not of shared entities.
    pub fn component(&self, type_id: TypeId) -> Option<usize> {
        self.typed(type_id).filter(|number| !self.types[*number].is_resource)
    }

    /// Returns the number of a type that handlers can use.
    pub(in crate::state) fn typed(&self, type_id: TypeId) -> Option<usize> {
        self.by_type(type_id).filter(|number| !self.types[*number].is_opaque)
    }

    fn is_registered(&self, used: &TypeUse) -> bool {
        self.typed(used.type_id).is_some_and(|number| self.types[number].is_resource == used.is_resource)
    }

    /// Creates the handlers for a room's world.
    ///
    /// # Errors
    /// Returns an error if a handler uses a type that isn't registered.
    pub fn create_handlers(&self, world: &mut World) -> Result<Handlers, StateError> {
        let mut create = |name: &'static str, handler: &dyn RegisteredHandler| match handler
            .uses()
            .into_iter()
            .find(|used| !self.is_registered(used))
        {
            Some(used) => Err(StateError::Unregistered { command: name, type_name: used.type_name }),
            None => Ok::<_, StateError>(handler.create(world)),
        };
        let commands = self.handlers.iter().map(|(name, (_, handlers))| {
            Ok((*name, handlers.iter().map(|handler| create(name, &**handler)).collect::<Result<_, StateError>>()?))
        });
        let commands = commands.collect::<Result<_, StateError>>()?;
        let ticks = self.ticks.iter().map(|(interval, handler)| Ok((*interval, create(Tick::NAME, &**handler)?)));
        Ok(Handlers { commands, ticks: ticks.collect::<Result<_, StateError>>()? })
    }
}
