//! Pauses a game for everybody.

use crate::{
    replicate::{Proposal, QuorumAppExt, QuorumSystems, Room},
    room::{ProposeError, Request},
    state::{Decided, Left, Portable, Reject, SharedPause, seal},
};
use bevy_app::prelude::*;
use bevy_ecs::prelude::*;
use bevy_time::{Time, Virtual};
use serde::{Deserialize, Serialize};
use std::sync::atomic::Ordering;

#[derive(Serialize, Deserialize)]
struct SetPaused(bool);

impl Portable for SetPaused {
    const NAME: &'static str = "quorum:pause";
}

/// # Pausing
impl Room {
    /// Pauses or resumes the game for everybody. The app must have called [`share_pause`](QuorumAppExt::share_pause).
    ///
    /// Any editor can pause, and any editor can resume. A pause also ends when the player who began it leaves, even if
    /// nobody else is in the room.
    ///
    /// A pause stops `Time<Virtual>` and the fixed timestep in every app, and the room skips its ticks. Players'
    /// messages to the director wait until the pause ends. Commands are still applied, and [`Room::time`] keeps
    /// running. Systems and handlers can read the resource [`SharedPause`] to find out whether the game is paused.
    ///
    /// # Errors
    /// Returns an error if the room isn't ready yet or is closed.
    pub fn set_paused(&self, is_paused: bool) -> Result<Proposal, ProposeError> {
        self.has_set_pause.store(true, Ordering::Relaxed);
        self.propose(&SetPaused(is_paused))
    }
}

pub(in crate::replicate) fn register(app: &mut App) {
    if !app.world().contains_resource::<SharedPause>() {
        app.replicate_resource::<SharedPause>().add_command(handle).add_command(left);
        app.add_systems(PreUpdate, (follow, end_leftover).after(QuorumSystems::Apply));
    }
}

fn handle(command: In<Decided<SetPaused>>, mut pause: ResMut<SharedPause>) -> Result<(), Reject> {
    pause.0 = command.value.0.then_some(command.author);
    Ok(())
}

/// A pause usually belongs to a menu, which nobody else can close.
fn left(left: In<Decided<Left>>, mut pause: ResMut<SharedPause>) -> Result<(), Reject> {
    if pause.by() == Some(left.node) {
        pause.0 = None;
    }
    Ok(())
}

/// Ends a pause that this player has set on an earlier visit. The last player to leave a room gets no [`Left`].
fn end_leftover(pause: Res<SharedPause>, rooms: Query<&Room>, mut has_asked: Local<bool>) {
    let is_left_over = |room: &&Room| {
        room.is_caught_up()
            && pause.by().is_some_and(|player| room.status().node == Some(player))
            && !room.has_set_pause.load(Ordering::Relaxed)
    };
    let room = rooms.iter().find(is_left_over);
    if let Some(room) = room.filter(|_| !*has_asked) {
        room.request(Request::Announce(seal(&SetPaused(false)).expect("a flag always encodes")));
    }
    *has_asked = room.is_some();
}

/// Leaves the time alone unless the pause begins or ends, because the game may pause it for a menu of its own.
fn follow(pause: Res<SharedPause>, mut time: If<ResMut<Time<Virtual>>>, mut was_paused: Local<bool>) {
    match (std::mem::replace(&mut *was_paused, pause.is_paused()), pause.is_paused()) {
        (false, true) => time.pause(),
        (true, false) => time.unpause(),
        _ => {}
    }
}
