//! Whether the app is in a room, as a Bevy state.

use crate::replicate::{Room, RoomState, app_state::shared_state::PrimaryRoom};
use bevy_ecs::prelude::*;
use bevy_state::prelude::*;

/// A Bevy state that says whether the app is in a room. Use it to run systems only inside a room, or once when the app
/// enters or leaves one.
///
/// Add `init_state::<RoomPhase>()` to the app first. If the app is in several rooms, the state follows the one that it
/// entered first. The state stays `Inside` while the [`Connection`](crate::replicate::Connection) is lost.
///
/// ```
/// use bevy::{prelude::*, state::app::StatesPlugin};
/// use bevy_quorum::prelude::*;
/// # fn show_loading_screen() {}
/// # fn show_score() {}
/// # fn move_player() {}
///
/// App::new()
///     .add_plugins((StatesPlugin, QuorumPlugins)) // `DefaultPlugins` includes the first one.
///     .init_state::<RoomPhase>()
///     .add_systems(OnEnter(RoomPhase::Entering), show_loading_screen)
///     .add_systems(OnEnter(RoomPhase::Inside), show_score)
///     .add_systems(Update, move_player.run_if(in_state(RoomPhase::Inside)));
/// ```
#[derive(States, Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum RoomPhase {
    /// The app isn't in a room, or the room has ended.
    #[default]
    Outside,
    /// The app doesn't have the room's current state yet.
    Entering,
    /// The app has [caught up](crate::replicate::CaughtUp) with the room, and the handlers for its player's
    /// [`Joined`](crate::state::Joined) have run. In a new room of a game that [syncs](crate::sync), the first director
    /// has been chosen too.
    Inside,
}

/// Whether a new room of a game that syncs has no director yet, although this player could become that. A setup that only the
/// director runs has to find one.
#[derive(Resource, Default)]
pub(crate) struct AwaitsDirector(pub bool);

/// Updates the state, which then changes in the same frame.
pub(crate) fn follow(
    primary: Res<PrimaryRoom>,
    rooms: Query<(&Room, &RoomState)>,
    awaits_director: Option<Res<AwaitsDirector>>,
    phase: Res<State<RoomPhase>>,
    mut next: ResMut<NextState<RoomPhase>>,
) {
    let has_to_wait = awaits_director.is_some_and(|awaits| awaits.0) && *phase.get() != RoomPhase::Inside;
    let current = match primary.0.and_then(|room| rooms.get(room).ok()) {
        None | Some((_, RoomState::Failed(_) | RoomState::Closed)) => RoomPhase::Outside,
        Some((room, _)) if room.is_caught_up() && !has_to_wait => RoomPhase::Inside,
        Some(_) => RoomPhase::Entering,
    };
    if current != *phase.get() {
        next.set(current);
    }
}
