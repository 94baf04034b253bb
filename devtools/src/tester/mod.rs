//! A game's side of `cargo quorum playtest`: it sends recordings and reports while somebody plays.
//!
//! `docs/design/realtime.md` describes the uploads.

#[cfg(not(target_arch = "wasm32"))]
mod endings;
#[cfg(not(target_arch = "wasm32"))]
mod native;
#[cfg(all(feature = "window", not(target_arch = "wasm32")))]
mod note;
#[cfg(target_arch = "wasm32")]
mod page;
#[cfg(not(target_arch = "wasm32"))]
mod uploads;

#[cfg(not(target_arch = "wasm32"))]
pub use native::start;
#[cfg(target_arch = "wasm32")]
use page::Uploads;
#[cfg(target_arch = "wasm32")]
pub use page::start;
#[cfg(not(target_arch = "wasm32"))]
use uploads::Uploads;

use bevy::prelude::*;
use bevy_quorum::{
    link::{NetworkReport, Obstacle},
    prelude::*,
    replicate::Diverged,
};
use std::{fmt::Write as _, io, sync::Arc, time::Duration};

/// How often a tester checks its connection, and how often it reports an unchanged one.
const LOOK_INTERVAL: Duration = Duration::from_secs(2);
const REPEAT_INTERVAL: Duration = Duration::from_secs(120);

/// A resource that exists while the game takes part in a `cargo quorum playtest`. Use it to add notes to the reports
/// that the playtest's organizer gets. Nothing is sent without the tester's consent.
///
/// ```
/// use bevy::prelude::*;
/// use bevy_quorum_devtools::Tester;
///
/// fn report_fall(tester: If<Res<Tester>>) {
///     tester.note("fell through the floor");
/// }
/// ```
#[derive(Resource)]
pub struct Tester(Arc<Uploads>);

impl Tester {
    /// Adds a note to the present moment of the recording, as a tester does with F2. At most 200 notes are sent, each
    /// with up to 2,000 characters.
    pub fn note(&self, text: &str) {
        self.0.report("note", text);
    }

    fn add_to(self, app: &mut App) {
        app.insert_resource(self)
            .add_observer(record)
            .add_observer(|_: On<Diverged>, tester: Res<Self>| tester.0.report("failure", "the players' states differ"))
            .add_systems(Last, (report_failures, report_connection));
    }
}

/// Gets its number with its first bytes, because a room may fail before it starts.
struct Recording(Arc<Uploads>, Option<usize>);

impl io::Write for Recording {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let file = *self.1.get_or_insert_with(|| self.0.add_file());
        self.0.append(file, bytes).then_some(bytes.len()).ok_or_else(|| io::Error::other("it isn't uploaded"))
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

fn record(inserted: On<Insert<Room>>, mut rooms: Query<&mut Room>, tester: Res<Tester>) {
    if let Ok(mut room) = rooms.get_mut(inserted.entity) {
        *room = std::mem::replace(&mut *room, Room::join("")).record(Recording(tester.0.clone(), None));
    }
}

fn report_failures(states: Query<&RoomState, Changed<RoomState>>, tester: Res<Tester>) {
    for state in &states {
        if let RoomState::Failed(error) = state {
            tester.0.report("failure", &error.to_string());
        }
    }
}

#[derive(Default)]
struct Reported {
    text: String,
    look_at: Duration,
    repeat_at: Duration,
}

fn report_connection(
    rooms: Query<(&Connection, Option<&Obstacle>, Option<&NetworkReport>)>,
    links: Query<&LinkStats>,
    (tester, time): (Res<Tester>, If<Res<Time<Real>>>),
    mut last: Local<Reported>,
) -> Result {
    let Some((connection, obstacle, network)) = rooms.iter().next().filter(|_| time.elapsed() >= last.look_at) else {
        return Ok(());
    };
    last.look_at = time.elapsed() + LOOK_INTERVAL;
    let mut text = format!("{connection} (peers: {})", links.iter().len());
    obstacle.iter().try_for_each(|it| write!(text, " {it}"))?;
    network.iter().try_for_each(|it| write!(text, "\n{}", it.to_string().trim()))?;
    if text != last.text || time.elapsed() >= last.repeat_at {
        (last.text, last.repeat_at) = (text.clone(), time.elapsed() + REPEAT_INTERVAL);
        links.iter().filter_map(|it| it.round_trip).try_for_each(|it| write!(text, "\nround trip: {it:.0?}"))?;
        tester.0.report("connection", &text);
    }
    Ok(())
}
