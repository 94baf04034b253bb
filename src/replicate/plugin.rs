//! The plugins that a game adds to its app.

#[cfg(debug_assertions)]
use super::app_state::local_changes;
use super::{
    Connection, Leader, Learner, LinkStats, Peer, PeerOf, Peers, Room, RoomState, Voter,
    app_state::{leftovers, replicas, revival, shared_state::PrimaryRoom},
    apply::{self, ApplyBudget},
    commands::{command_handlers::CommandEvents, outcomes},
    entering::{
        leaving,
        phase::{self, RoomPhase},
        progress::Progress,
        start,
    },
    log_problems,
    peers::{self, Permitted},
    recording::{self, Playback},
    side_channels::{blobs, whisper::Whispers},
};
use crate::state::{SharedId, StateRegistry};
use bevy_app::{MainScheduleOrder, PluginGroupBuilder, prelude::*};
use bevy_ecs::{prelude::*, schedule::ScheduleLabel};
use bevy_state::prelude::*;

/// The plugins that a game needs to use rooms. Add them before you spawn a [`Room`].
///
/// ```
/// use bevy_app::App;
/// use bevy_quorum::prelude::*;
///
/// App::new().add_plugins(QuorumPlugins);
/// ```
pub struct QuorumPlugins;

impl PluginGroup for QuorumPlugins {
    fn build(self) -> PluginGroupBuilder {
        PluginGroupBuilder::start::<Self>().add(QuorumPlugin)
    }
}

/// Starts rooms, applies their commands, and shows their status and peers.
pub struct QuorumPlugin;

/// The system sets in `PreUpdate` that update rooms, in the order in which they run. Systems in `Update` always run
/// after them.
#[derive(SystemSet, Debug, Clone, PartialEq, Eq, Hash)]
pub enum QuorumSystems {
    /// Updates the status and the peers of rooms.
    Reflect,
    /// Applies committed commands to the app's replicas, triggers their events, and delivers whispers.
    Apply,
}

/// Runs after `Last`, in which Bevy decides to exit once the windows are closed.
#[derive(ScheduleLabel, Debug, Clone, PartialEq, Eq, Hash)]
pub(crate) struct BeforeExit;

impl Plugin for QuorumPlugin {
    fn build(&self, app: &mut App) {
        #[cfg(target_arch = "wasm32")]
        app.add_systems(BeforeExit, super::failed_exit::show);
        app.init_resource::<ApplyBudget>()
            .init_resource::<StateRegistry>()
            .init_resource::<CommandEvents>()
            .init_resource::<PrimaryRoom>()
            .init_resource::<Whispers>()
            .init_resource::<revival::Despawned>()
            .register_type::<Room>()
            .register_type::<RoomState>()
            .register_type::<Connection>()
            .register_type::<ApplyBudget>()
            .register_type::<Peer>()
            .register_type::<PeerOf>()
            .register_type::<Peers>()
            .register_type::<Voter>()
            .register_type::<Learner>()
            .register_type::<Leader>()
            .register_type::<LinkStats>()
            .register_type::<crate::link::Route>()
            .register_type::<Permitted>()
            .register_type::<SharedId>()
            .register_required_components::<Room, Progress>()
            .register_required_components::<Room, blobs::References>()
            .add_observer(start_room)
            .add_observer(outcomes::settle_on_leaving)
            .add_observer(leaving::clean_up)
            .add_observer(leaving::stop_recording)
            .add_observer(leftovers::begin)
            .add_observer(revival::notice_despawn)
            .add_observer(blobs::keep)
            .add_observer(blobs::release)
            .add_observer(replicas::detach_from_parent)
            .configure_sets(PreUpdate, (QuorumSystems::Reflect, QuorumSystems::Apply).chain())
            .add_systems(
                PreUpdate,
                (
                    recording::play.run_if(any_with_component::<Playback>).before(QuorumSystems::Reflect),
                    peers::reflect_rooms.run_if(peers::any_new_view).in_set(QuorumSystems::Reflect),
                    apply::queue_updates.run_if(apply::any_updates).in_set(QuorumSystems::Apply),
                    leftovers::queue_more.run_if(resource_exists::<leftovers::Leftovers>).in_set(QuorumSystems::Apply),
                    phase::follow.run_if(resource_exists::<State<RoomPhase>>).after(QuorumSystems::Apply),
                    log_problems::log_problems.after(QuorumSystems::Apply),
                    recording::record_blobs.after(QuorumSystems::Apply),
                ),
            )
            .add_systems(BeforeExit, leave_at_exit.run_if(on_message::<AppExit>));
        app.world_mut().resource_mut::<MainScheduleOrder>().insert_after(Last, BeforeExit);
        #[cfg(feature = "webrtc")]
        super::lobby::plugin(app);
        #[cfg(debug_assertions)]
        app.init_resource::<local_changes::UpToDate>()
            .add_systems(PreUpdate, local_changes::note_update.after(QuorumSystems::Apply));
    }
}

/// Starts a room as soon as it is inserted, even if it replaces another one on the same entity.
fn start_room(inserted: On<Insert<Room>>, mut commands: Commands) {
    let room = inserted.entity;
    commands.queue(move |world: &mut World| start::start(world, room));
}

/// Leaves every room when the app exits, and waits until each has handed over and flushed its store.
pub(crate) fn leave_at_exit(rooms: Query<&Room>) {
    rooms.iter().for_each(Room::leave);
    rooms.iter().for_each(Room::wait_for_end);
}
