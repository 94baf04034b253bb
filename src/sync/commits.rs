//! What a game can ask about frames and their commits, and about the director's job.

use super::direction::{Direction, Handover};
use crate::raft::NodeId;
use bevy_ecs::prelude::*;

/// Chooses when the other apps show the [director's](super) frames: as soon as they arrive, or once they are committed.
/// Insert this resource to change the default.
///
/// Showing a frame on arrival saves a network round trip. In return, the frame may be [undone](FramesTakenBack) if the
/// director crashes or loses its connection at that moment. The director itself always shows its frames before they are
/// committed.
#[derive(Resource, Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum ShowFrames {
    /// Works like `OnArrival` in a room that [goes on without a majority](crate::replicate::Room::go_on), where even a
    /// commit isn't final. Works like `OnceCommitted` in all other rooms.
    #[default]
    AsSuitsTheRoom,
    /// Shows each frame as soon as it reaches this app, as the client of a listen server would.
    OnArrival,
    /// Shows each frame once a majority of the room's voting members have stored it.
    OnceCommitted,
}

/// An event that is triggered when this app has undone some of the [director's](super) frames, which it had shown
/// before they were committed. The app then shows the room's committed state again.
///
/// This happens in a director that has been replaced, or whose uncommitted change conflicts with a change that a
/// command's handler has made. It rarely happens in the other apps. The players' messages that were read in the undone
/// frames are delivered again.
#[derive(Event, Clone, Copy, Debug)]
#[non_exhaustive]
pub struct FramesTakenBack {
    /// The number of deltas that were undone. A *delta* is one commit of the director, and contains the changes of one
    /// or more frames.
    pub deltas: usize,
    /// Whether this app was the director that made the undone frames.
    pub were_own: bool,
}

/// Something to do once a delta is committed.
pub(super) type OnCommit = Box<dyn FnOnce(&mut World) + Send + Sync>;

/// Methods of Bevy's `Commands` for a game that [syncs](super).
pub trait SyncCommandsExt {
    /// Triggers an event in this app only, once the room has committed all frames that the app shows now. If those
    /// frames are [undone](FramesTakenBack), the event is dropped. Use this for achievements, and for other effects
    /// that can't be undone.
    ///
    /// In a room that [goes on without a majority](crate::replicate::Room::go_on), a group that was cut off from the
    /// other players can still lose frames that it has committed.
    ///
    /// ```
    /// # use bevy::prelude::*;
    /// # use bevy_quorum::game::*;
    /// # #[derive(Event, Reflect)]
    /// # struct DragonDied;
    /// #[derive(Event)]
    /// struct Achievement(&'static str);
    ///
    /// fn praise(_: On<DragonDied>, mut commands: Commands) {
    ///     commands.trigger_once_committed(Achievement("dragon slayer"));
    /// }
    /// ```
    fn trigger_once_committed<E: for<'a> Event<Trigger<'a>: Default>>(&mut self, event: E);

    /// Makes another player the director. The library chooses the player with the best round trips and frame rate. No
    /// frame is undone, and the rules pause for about two network round trips.
    ///
    /// Call this in the director. If this app isn't the director, or if no other player who may edit has a running app,
    /// the call only logs a warning.
    ///
    /// ```
    /// # use bevy::prelude::*;
    /// # use bevy_quorum::game::*;
    /// # #[derive(States, Clone, Debug, PartialEq, Eq, Hash)]
    /// # enum Round { Over }
    /// fn change_director(mut commands: Commands) {
    ///     commands.hand_over_direction();
    /// }
    ///
    /// fn game(app: &mut App) {
    ///     app.add_systems(OnEnter(Round::Over), change_director.run_if(is_director));
    /// }
    /// ```
    fn hand_over_direction(&mut self);

    /// Makes `player` the director. No frame is undone, and the rules pause for about two network round trips.
    ///
    /// Call this in the director. If this app isn't the director, or if `player` may not edit or has no running app,
    /// the call only logs a warning.
    ///
    /// ```
    /// # use bevy::prelude::*;
    /// # use bevy_quorum::game::*;
    /// /// A message that is registered with `add_player_message`.
    /// #[derive(Message, Reflect)]
    /// struct LetMeDirect;
    ///
    /// fn grant(mut requests: MessageReader<FromPlayer<LetMeDirect>>, mut commands: Commands) {
    ///     if let Some(request) = requests.read().last() {
    ///         commands.hand_direction_to(request.sender);
    ///     }
    /// }
    /// ```
    fn hand_direction_to(&mut self, player: NodeId);

    /// Gives a player a new [hero](super::SyncAppExt::sync_hero), which is cloned from the model. If the player still
    /// has a hero, that hero is despawned.
    ///
    /// `player` is the `node` of a [`RoomPlayer`](crate::realtime::Player), or the `sender` of a
    /// [`FromPlayer`](super::FromPlayer). Call this in the director. In any other app, or in a game without heroes, the
    /// call only logs a warning.
    ///
    /// ```
    /// # use bevy::prelude::*;
    /// # use bevy_quorum::game::*;
    /// /// A message that is registered with `add_player_message`.
    /// #[derive(Message, Reflect)]
    /// struct TryAgain;
    ///
    /// fn revive(mut requests: MessageReader<FromPlayer<TryAgain>>, mut commands: Commands) {
    ///     for request in requests.read() {
    ///         commands.respawn_hero(request.sender);
    ///     }
    /// }
    /// ```
    fn respawn_hero(&mut self, player: NodeId);
}

impl SyncCommandsExt for Commands<'_, '_> {
    fn trigger_once_committed<E: for<'a> Event<Trigger<'a>: Default>>(&mut self, event: E) {
        let trigger: OnCommit = Box::new(move |world| world.trigger(event));
        self.queue(move |world: &mut World| {
            let waiting = world.get_resource_mut::<Direction>().and_then(|it| it.into_inner().waiting_for_commit());
            match waiting {
                Some(waiting) => waiting.push(trigger),
                None => trigger(world),
            }
        });
    }

    fn hand_over_direction(&mut self) {
        self.queue(|world: &mut World| request_handover(world, Handover { successor: None }));
    }

    fn hand_direction_to(&mut self, player: NodeId) {
        self.queue(move |world: &mut World| request_handover(world, Handover { successor: Some(player) }));
    }

    fn respawn_hero(&mut self, player: NodeId) {
        self.queue(move |world: &mut World| super::heroes::respawn(world, player));
    }
}

fn request_handover(world: &mut World, handover: Handover) {
    match world.get_resource_mut::<Direction>().and_then(|direction| direction.into_inner().tenure.as_mut()) {
        Some(tenure) => tenure.handover = Some(handover),
        None => tracing::warn!("this app can't hand over the direction, because it isn't the director"),
    }
}
