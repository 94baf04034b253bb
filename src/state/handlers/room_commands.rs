//! How handlers spawn, change and despawn shared entities.

use super::recorder::{Operation, Recorder};
use crate::state::{Age, SharedId, Trigger, Value, types::registry::TypeUse};
use bevy_ecs::{prelude::*, system::SystemParam};
use std::any::{TypeId, type_name};

/// A handler's replacement for Bevy's `Commands`. It spawns and despawns shared entities, inserts and removes their
/// components, and triggers events. Only the handlers of commands can use this system parameter.
///
/// The changes are applied after the handler has returned, and only if it returns `Ok`. If a change refers to an entity
/// that no longer exists by then, the whole command is rejected.
///
/// ```
/// use bevy::prelude::*;
/// use bevy_quorum::game::*;
/// use serde::{Deserialize, Serialize};
///
/// #[derive(Serialize, Deserialize, Portable)]
/// struct Smash { chest: SharedId }
///
/// #[derive(Component, Serialize, Deserialize, Portable)]
/// struct Coin { worth: u32 }
///
/// fn smash(smash: In<Decided<Smash>>, mut room: RoomCommands) -> Result<(), Reject> {
///     // If the chest is gone already, the command is rejected, and no coin appears.
///     room.despawn(smash.chest);
///     room.spawn(Coin { worth: 5 });
///     Ok(())
/// }
///
/// App::new().add_plugins(QuorumPlugins).replicate::<Coin>().add_command(smash);
/// ```
#[derive(SystemParam)]
pub struct RoomCommands<'w> {
    recorder: Res<'w, Recorder>,
}

impl RoomCommands<'_> {
    /// Spawns a shared entity with these components, and returns its id. Every component must be
    /// [replicated](crate::replicate::QuorumAppExt::replicate).
    pub fn spawn(&mut self, bundle: impl Bundle) -> SharedId {
        let mut recording = self.recorder.lock();
        recording.last_id += 1;
        let (age, lasting) = (Age(recording.last_id), recording.lasting_id);
        let id = lasting.unwrap_or(SharedId(age.0));
        recording.lasting_id = lasting.map(SharedId::next_lasting);
        recording.operations.push((id, Operation::Spawn));
        drop(recording);
        if lasting.is_some() {
            self.insert(id, age);
        }
        self.insert(id, bundle);
        id
    }

    /// Spawns an entity whose id the command's author has chosen. Rejects an id that no author may choose.
    pub(crate) fn spawn_as(&mut self, id: SharedId, bundle: impl Bundle) -> Result<(), crate::state::Reject> {
        if !id.is_derived() {
            return Err(crate::state::Reject::because("the id is invalid"));
        }
        self.recorder.lock().lasting_id = Some(id);
        self.spawn(bundle);
        Ok(())
    }

    /// Spawns one of a level's entities. It gets the same id on every branch that places the same level.
    pub(crate) fn place(&mut self, level: [u64; 3], number: u32, bundle: impl Bundle) -> SharedId {
        let mut recording = self.recorder.lock();
        if recording.carries_work {
            recording.lasting_id = Some(SharedId::of_placing(level, number));
        }
        drop(recording);
        self.spawn(bundle)
    }

    pub(crate) fn is_carried(&self) -> bool {
        self.recorder.lock().is_carried
    }

    /// Inserts components on a shared entity, replacing any of the same types. Every component must be
    /// [replicated](crate::replicate::QuorumAppExt::replicate).
    pub fn insert<B: Bundle>(&mut self, id: SharedId, bundle: B) {
        let insert = move |world: &mut World, entity: Entity| {
            world.entity_mut(entity).insert(bundle);
            world.register_bundle::<B>().explicit_components().to_vec()
        };
        self.recorder.record(id, Operation::Insert(Box::new(insert), type_name::<B>()));
    }

    /// Removes a component from a shared entity.
    pub fn remove<T: Component>(&mut self, id: SharedId) {
        let component = TypeUse { type_id: TypeId::of::<T>(), type_name: type_name::<T>(), is_resource: false };
        self.recorder.record(id, Operation::Remove(component));
    }

    /// Despawns a shared entity, together with its [children](crate::state::SharedChildOf).
    pub fn despawn(&mut self, id: SharedId) {
        self.recorder.record(id, Operation::Despawn);
    }

    /// Triggers an event in every app, once that app shows the command's changes. Use it for sounds and effects.
    ///
    /// The event is triggered once, and only if the command is accepted. An app that is catching up with the room skips
    /// the event, so keep everything that matters in the shared state. The event isn't triggered when a command is
    /// [carried](crate::state::Decided::is_carried), which means that it runs again to merge two worlds.
    ///
    /// ```
    /// # use bevy_ecs::prelude::*;
    /// # use bevy_quorum::prelude::*;
    /// # struct Hit { victim: SharedId }
    /// #[derive(Event)]
    /// struct Died { victim: SharedId }
    ///
    /// fn hit(hit: In<Decided<Hit>>, mut room: RoomCommands) -> Result<(), Reject> {
    ///     room.trigger(Died { victim: hit.victim });
    ///     Ok(())
    /// }
    ///
    /// fn play_sound(died: On<Died>) {
    ///     println!("{} has died", died.victim);
    /// }
    /// ```
    pub fn trigger<E: for<'a> Event<Trigger<'a>: Default>>(&mut self, event: E) {
        self.recorder.lock().triggers.push(Trigger { at: None, fire: Box::new(move |world| world.trigger(event)) });
    }

    /// Triggers an event in every app, like [`trigger`](Self::trigger), but in step with the movement of the entity
    /// `id`.
    ///
    /// Apps show a [streamed](crate::realtime) entity slightly in the past. So each app delays the event until it has
    /// shown the entity's movement up to this command, for at most half a second. A grenade then explodes where the
    /// player has seen it land. The same command may despawn the entity.
    pub fn trigger_at<E: for<'a> Event<Trigger<'a>: Default>>(&mut self, id: SharedId, event: E) {
        self.recorder.lock().triggers.push(Trigger { at: Some(id), fire: Box::new(move |world| world.trigger(event)) });
    }

    pub(crate) fn insert_encoded(&mut self, id: SharedId, key: u32, value: Value) {
        self.recorder.record(id, Operation::InsertEncoded(key, value));
    }

    /// Does the same in a room that merges its branches, unless the entity has that type or the one called `unless`, or this
    /// build can't read the value.
    pub(crate) fn offer_encoded(&mut self, id: SharedId, key: u32, value: Value, unless: &'static str) {
        self.recorder.record(id, Operation::OfferEncoded { key, value, unless });
    }
}
