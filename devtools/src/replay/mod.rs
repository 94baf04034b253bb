//! Records a game's room, or plays a recording in its place.

use crate::settings::StartError;
use bevy::prelude::*;
use bevy_quorum::{
    prelude::*,
    replay::{Playback, Recording, ReplayError},
};
use std::{fs::File, path::Path, sync::Arc, time::Duration};

/// How long before a moment its replay begins.
const LEAD: Duration = Duration::from_secs(5);

/// Changes the first room that the game spawns, before it starts.
pub fn change_first_room(app: &mut App, change: impl FnOnce(Room) -> Room + Send + Sync + 'static) {
    let mut change = Some(change);
    app.add_observer(move |inserted: On<Insert<Room>>, mut rooms: Query<&mut Room>| {
        if let Some((change, mut room)) = change.take().zip(rooms.get_mut(inserted.entity).ok()) {
            *room = change(std::mem::replace(&mut *room, Room::join("")));
        }
    });
}

pub fn record(app: &mut App, path: &Path) -> Result<(), StartError> {
    let file = File::create(path).map_err(|error| StartError::Record { path: path.into(), error })?;
    change_first_room(app, |room| room.record(file));
    Ok(())
}

pub fn watch(app: &mut App, path: &Path, moment: Option<Duration>) -> Result<(), StartError> {
    let recording =
        File::open(path).map_err(|error| ReplayError::Unreadable(Arc::new(error))).and_then(Recording::read);
    let recording = recording.map_err(|error| StartError::Replay { path: path.into(), error })?;
    if let Some(moment) = moment {
        app.insert_resource(Moment(moment.min(recording.duration()))).add_systems(Last, lead_to_moment);
    } else if !recording.is_complete() {
        eprintln!("{} ends early: its game was killed, or the file was cut", path.display());
    }
    change_first_room(app, |_| Room::replay(recording));
    let path = path.to_owned();
    app.add_plugins(ReplayPlugin).add_systems(
        Last,
        move |states: Query<&RoomState>, mut exit: MessageWriter<AppExit>| {
            for state in &states {
                if let RoomState::Failed(error) = state {
                    eprintln!("error: {}: {error}", path.display());
                    exit.write(AppExit::from_code(2));
                }
            }
        },
    );
    Ok(())
}

/// The position at which a replay is going to pause.
#[derive(Resource)]
struct Moment(Duration);

fn lead_to_moment(
    moment: If<Res<Moment>>,
    mut playback: Single<&mut Playback>,
    mut has_begun: Local<bool>,
    mut commands: Commands,
) {
    let Moment(moment) = **moment;
    if !std::mem::replace(&mut *has_begun, true) {
        playback.seek(moment.saturating_sub(LEAD));
    } else if playback.position() >= moment {
        println!("This is the moment, after {:.1} s.", moment.as_secs_f32());
        // A long frame has skipped it.
        if playback.position() > moment + Duration::from_millis(50) {
            playback.seek(moment);
        }
        playback.set_paused(true);
        commands.remove_resource::<Moment>();
    }
}

/// Adds the controls that suit the app, once it has all its plugins.
struct ReplayPlugin;

impl Plugin for ReplayPlugin {
    fn build(&self, _: &mut App) {}

    fn finish(&self, app: &mut App) {
        #[cfg(feature = "window")]
        if app.is_plugin_added::<bevy::winit::WinitPlugin>() {
            return controls::add(app);
        }
        // Nobody could resume after a pause.
        app.world_mut().remove_resource::<Moment>();
        app.add_systems(Last, exit_at_the_end);
    }
}

/// Without a window, a replay shows that the game can play it. The last frames compare its effects with the recorded ones.
fn exit_at_the_end(playback: Single<&Playback>, mut frames_after: Local<u32>, mut exit: MessageWriter<AppExit>) {
    *frames_after += u32::from(playback.position() == playback.recording().duration());
    if *frames_after == 10 {
        exit.write(AppExit::Success);
    }
}

#[cfg(feature = "window")]
mod controls;
