//! Plays the board's history, and restores a moment of it. The canvas draws what [`Past`] holds.

mod reel;
mod restore;
#[cfg(test)]
mod tests;
mod viewing;

pub use viewing::{Activity, Viewing};

use crate::{
    board::{
        Board, Drafts, ElementId, Ink, Privacy,
        history::{Chapter, EarlierChapter, HISTORY_BYTES_MAX},
        own_past::{Contents, OwnPast, Passage},
    },
    editor::{CanvasSystems, Command, Notice, Open, Past, Selection, ToolSystems},
};
use bevy::{ecs::system::SystemParam, prelude::*, window::RequestRedraw};
use bevy_quorum::{prelude::*, replicate::Archive};
use reel::Source;
use std::time::Duration;
use web_time::Instant;

/// The time per frame for carrying out old commands. Slow frames give it half of their time, up to the maximum.
const BUDGET_MIN: Duration = Duration::from_millis(8);
const BUDGET_MAX: Duration = Duration::from_millis(60);

/// The time-lapse, while it is open.
#[derive(Resource, Default)]
pub struct TimeLapse(pub Option<Viewing>);

pub fn plugin(app: &mut App) {
    app.init_resource::<Past>()
        .init_resource::<TimeLapse>()
        .add_observer(restore::announce)
        .add_observer(|loaded: On<BlobLoaded>, mut lapse: ResMut<TimeLapse>| {
            lapse.0.iter_mut().for_each(|viewing| viewing.receive(loaded.blob, Some(&loaded.bytes)));
        })
        .add_observer(|missing: On<BlobUnavailable>, mut lapse: ResMut<TimeLapse>| {
            lapse.0.iter_mut().for_each(|viewing| viewing.receive(missing.blob, None));
        })
        .add_systems(
            Update,
            (switch, advance, restore::propose).chain().after(ToolSystems::Act).before(CanvasSystems::Draw),
        );
}

/// The board as it is, with its history.
#[derive(SystemParam)]
struct Present<'w, 's> {
    rooms: Query<'w, 's, (&'static Room, &'static Archive)>,
    chapters: Query<'w, 's, (&'static SharedId, &'static Blob), With<Chapter>>,
    earlier: Query<'w, 's, (&'static EarlierChapter, &'static Blob)>,
    own_past: Res<'w, OwnPast>,
    privacy: Res<'w, Privacy>,
    strokes: Query<'w, 's, (&'static ElementId, &'static Ink)>,
    board: Res<'w, Board>,
}

impl Present<'_, '_> {
    fn open(&self) -> Result<Viewing, String> {
        let room = self.rooms.iter().find(|(room, _)| room.is_caught_up());
        let (room, latest) = room.ok_or("The board is still loading. Open its time-lapse once it is here")?;
        let mut chapters: Vec<_> = self.chapters.iter().collect();
        chapters.sort_by_key(|(id, _)| **id);
        let is_full = chapters.iter().map(|(_, blob)| blob.length()).sum::<usize>() >= HISTORY_BYTES_MAX;
        let later =
            chapters.into_iter().map(|(_, blob)| Passage { contents: Contents::InBlob(blob.clone()), state_at: None });
        let chapters: Vec<_> = self.withheld(room).into_iter().chain(later).collect();
        for passage in &chapters {
            if let Contents::InBlob(blob) = &passage.contents {
                room.load_blob(blob.id()).map_err(|error| format!("The board's history can't be loaded: {error}"))?;
            }
        }
        let begins_empty = chapters.first().is_none_or(|first| first.state_at.is_none());
        let strokes = self.strokes.iter().filter(|_| room.parent().is_some() && begins_empty);
        let inherited = strokes.map(|(id, ink)| (*id, ink.clone())).collect();
        let source = Source { chapters, latest: (!is_full).then(|| latest.clone()), inherited };
        Viewing::new(source, room, &self.board).map_err(|error| format!("The time-lapse can't start: {error}"))
    }

    /// Returns the history before the board's chapters: what the owner has given back, or else what this person has seen.
    fn withheld(&self, room: &Room) -> Vec<Passage> {
        let mut given: Vec<_> = self.earlier.iter().collect();
        given.sort_by_key(|(chapter, _)| chapter.number);
        if !given.is_empty() || !self.privacy.has_withheld {
            let passage = |(chapter, blob): (&EarlierChapter, &Blob)| Passage {
                contents: Contents::InBlob(blob.clone()),
                state_at: chapter.state_at,
            };
            return given.into_iter().map(passage).collect();
        }
        // Nobody hands out a chapter that hadn't arrived when it was withheld.
        let is_here = |passage: &&Passage| !matches!(&passage.contents, Contents::InBlob(blob) if !room.has_blob(blob));
        self.own_past.passages.iter().filter(is_here).cloned().collect()
    }
}

/// Opens and closes the time-lapse. It also closes when this person changes to another board.
fn switch(
    mut commands: MessageReader<Command>,
    (present, open): (Present, Res<Open>),
    (mut lapse, mut past): (ResMut<TimeLapse>, ResMut<Past>),
    (mut selection, mut notice): (ResMut<Selection>, ResMut<Notice>),
    mut was_open: Local<Open>,
) {
    // Escape closes a dialog first.
    let had_dialog = std::mem::replace(&mut *was_open, *open) != Open::Nothing;
    let is_current = |viewing: &Viewing| present.rooms.iter().any(|(room, _)| viewing.is_of(room));
    let mut is_wanted = lapse.0.as_ref().is_some_and(is_current);
    for command in commands.read() {
        match command {
            Command::TimeLapse => is_wanted = !is_wanted,
            Command::Close if !had_dialog => is_wanted = false,
            _ => {}
        }
    }
    if is_wanted && lapse.0.is_none() {
        lapse.0 = present.open().map_err(|reason| notice.show(reason)).ok();
        selection.replace([]);
    } else if let Some(viewing) = lapse.bypass_change_detection().0.take_if(|_| !is_wanted) {
        past.0 = None;
        if viewing.activity() == Activity::Restoring {
            notice.show("Only a part of that moment was restored. Undo takes it back");
        }
    }
}

/// Reads the history, and shows the wanted moment. The window sleeps while there is nothing to do.
fn advance(
    (mut lapse, mut past): (ResMut<TimeLapse>, ResMut<Past>),
    (time, drafts, mut notice): (Res<Time<Real>>, Res<Drafts>, ResMut<Notice>),
    mut redraw: MessageWriter<RequestRedraw>,
) {
    let Some(viewing) = &mut lapse.0 else { return };
    if std::mem::take(&mut viewing.wants_restore) {
        viewing.begin_restoring(&drafts, &mut notice);
    }
    let deadline = Instant::now() + (time.delta() / 2).clamp(BUDGET_MIN, BUDGET_MAX);
    match viewing.advance(time.delta(), deadline, &mut past) {
        Ok(false) => {}
        Ok(true) => _ = redraw.write(RequestRedraw),
        Err(error) => {
            notice.show(format!("The time-lapse can't go on: {error}"));
            (lapse.0, past.0) = (None, None);
        }
    }
}
