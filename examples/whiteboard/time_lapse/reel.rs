//! Computes the moments of a board's history, a few milliseconds at a time.
//!
//! The reel first carries out all commands, to count the steps and leave bookmarks. To reach a moment, it returns to the
//! last bookmark before it and carries out the rest.

use crate::board::{
    ElementId, Ink,
    history::{self, Prologue},
    own_past::{Contents, Passage},
};
use bevy::prelude::*;
use bevy_quorum::{
    prelude::*,
    raft::LogIndex,
    replay::{Bookmark, Rerun},
    replicate::{Archive, ArchivedCommand},
    room::StateError,
    wire::BlobId,
};
use bytes::Bytes;
use std::sync::Arc;
use web_time::Instant;

/// With more bookmarks than this, every second one is dropped.
const BOOKMARKS_MAX: usize = 16;
/// The number of commands between two bookmarks of a short history.
const SPACING_MIN: usize = 128;
/// The number of old strokes in one [`Prologue`].
const PROLOGUE_STROKES: usize = 200;

/// What a board knew about its history when the time-lapse was opened.
#[derive(Default)]
pub struct Source {
    /// From first to last.
    pub chapters: Vec<Passage>,
    /// The commands since the last chapter. `None` if the history is full, so that they may not follow that chapter.
    pub latest: Option<Archive>,
    /// The strokes that may be older than the history.
    pub inherited: Vec<(ElementId, Ink)>,
}

/// Why the steps end before the present.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cut {
    /// Nobody who is here has the next chapter. The reel goes on if it arrives.
    Missing,
    Full,
    /// The next chapter is damaged, or has commands that this version doesn't know.
    Unreadable,
}

/// The place before a command. The latest commands count as the last chapter.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Place {
    chapter: u32,
    command: u32,
}

enum Pages {
    Awaited,
    Missing,
    Loaded(Bytes),
}

struct Chapter {
    blob: Option<Blob>,
    pages: Pages,
    /// If it is a state instead of commands, this is its index.
    state_at: Option<LogIndex>,
}

impl From<Passage> for Chapter {
    fn from(Passage { contents, state_at }: Passage) -> Self {
        match contents {
            Contents::InBlob(blob) => Self { blob: Some(blob), pages: Pages::Awaited, state_at },
            Contents::Here(bytes) => Self { blob: None, pages: Pages::Loaded(bytes), state_at },
        }
    }
}

/// A board's history. A *step* is a command that has changed the drawing, and moment `n` follows the first `n` steps.
pub struct Reel {
    rerun: Rerun,
    chapters: Vec<Chapter>,
    latest: Option<Arc<Archive>>,
    /// Only one chapter is decoded at a time.
    decoded: Option<(u32, Arc<Archive>)>,
    inherited: Vec<(ElementId, Ink)>,
    has_prologue: bool,
    steps: Vec<(Place, NodeId)>,
    bookmarks: Vec<(Place, Bookmark)>,
    /// The number of commands between bookmarks, and since the last one.
    spacing: usize,
    unmarked: usize,
    /// How far the rerun has come now, and how far it has ever come.
    place: Place,
    end: Place,
    is_unreadable: bool,
}

impl Reel {
    pub fn new(Source { chapters, latest, inherited }: Source) -> Result<Self, StateError> {
        Ok(Self {
            rerun: history::rerun()?,
            chapters: chapters.into_iter().map(Chapter::from).collect(),
            latest: latest.map(Arc::new),
            decoded: None,
            inherited,
            has_prologue: false,
            steps: Vec::new(),
            bookmarks: Vec::new(),
            spacing: SPACING_MIN,
            unmarked: 0,
            place: Place::default(),
            end: Place::default(),
            is_unreadable: false,
        })
    }

    /// Takes the bytes of a chapter, or the news that they don't come for now. Ignores other blobs.
    pub fn receive(&mut self, id: BlobId, bytes: Option<&Bytes>) {
        let is_wanted =
            |it: &&mut Chapter| it.blob.as_ref().map(Blob::id) == Some(id) && !matches!(it.pages, Pages::Loaded(_));
        for Chapter { pages, .. } in self.chapters.iter_mut().filter(is_wanted) {
            *pages = bytes.cloned().map_or(Pages::Missing, Pages::Loaded);
        }
    }

    pub fn steps(&self) -> usize {
        self.steps.len()
    }

    /// Returns who made the step that led to a moment.
    pub fn author(&self, moment: usize) -> Option<NodeId> {
        Some(self.steps.get(moment.checked_sub(1)?)?.1)
    }

    /// Returns whether some of the board's time is missing, because it was withheld from this person.
    pub fn has_gaps(&self) -> bool {
        self.chapters.iter().any(|chapter| chapter.state_at.is_some())
    }

    /// Returns whether the first moment has strokes that are older than the history.
    pub fn has_prologue(&self) -> bool {
        self.has_prologue
    }

    pub fn cut(&self) -> Option<Cut> {
        match self.chapters.get(self.end.chapter as usize) {
            _ if self.is_unreadable => Some(Cut::Unreadable),
            Some(Chapter { pages, .. }) => matches!(pages, Pages::Missing).then_some(Cut::Missing),
            None => self.latest.is_none().then_some(Cut::Full),
        }
    }

    /// Returns whether all steps are counted that can be.
    pub fn is_read(&self) -> bool {
        self.cut().is_some() || self.end.chapter as usize > self.chapters.len()
    }

    /// Returns whether reading waits for a chapter that is on its way.
    pub fn is_waiting(&self) -> bool {
        matches!(self.chapters.get(self.end.chapter as usize), Some(Chapter { pages: Pages::Awaited, .. }))
    }

    /// Counts more steps.
    pub fn read(&mut self, deadline: Instant) -> Result<(), StateError> {
        while !self.is_read() && !self.is_waiting() && self.seek(self.end, deadline)? {
            match self.archive(self.end.chapter) {
                None => self.is_unreadable = true,
                Some(archive) if self.bookmarks.is_empty() => self.begin(archive.commands().first()),
                Some(archive) => self.read_command(&archive),
            }
            if Instant::now() >= deadline {
                break;
            }
        }
        Ok(())
    }

    /// Adds some of the strokes that are older than the first command. Leaves the first bookmark after the last of them.
    fn begin(&mut self, first: Option<&ArchivedCommand>) {
        let mut strokes = self.inherited.split_off(self.inherited.len().saturating_sub(PROLOGUE_STROKES));
        strokes.retain(|(_, ink)| first.is_none_or(|first| ink.index <= first.index));
        self.has_prologue |= !strokes.is_empty() && self.rerun.prepare(&Prologue(strokes)).is_ok();
        if self.inherited.is_empty() {
            self.bookmarks.push((self.place, self.rerun.bookmark()));
        }
    }

    fn read_command(&mut self, archive: &Archive) {
        let place = self.place;
        match self.advance(archive) {
            Ok(Some(command)) if history::is_step(command) => self.steps.push((place, command.author())),
            Ok(_) => {}
            Err(_) => self.is_unreadable = true,
        }
        (self.end, self.unmarked) = (self.place, self.unmarked + 1);
        if self.unmarked >= self.spacing {
            self.unmarked = 0;
            self.bookmarks.push((self.place, self.rerun.bookmark()));
        }
        if self.bookmarks.len() > BOOKMARKS_MAX {
            self.bookmarks = std::mem::take(&mut self.bookmarks).into_iter().step_by(2).collect();
            self.spacing *= 2;
        }
    }

    /// Works on bringing the [world](Self::world) to a moment. Returns whether it is there.
    pub fn show(&mut self, moment: usize, deadline: Instant) -> Result<bool, StateError> {
        if !self.seek(self.steps.get(moment).map_or(self.end, |(place, _)| *place), deadline)? {
            return Ok(false);
        }
        while self.rerun.show_more()? {
            if Instant::now() >= deadline {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Returns the world whose entities are the board's at the shown moment.
    pub fn world(&mut self) -> &mut World {
        self.rerun.world_mut()
    }

    /// Works on reaching a place that has been read. Returns whether the rerun is there.
    fn seek(&mut self, goal: Place, deadline: Instant) -> Result<bool, StateError> {
        if let Some((place, bookmark)) = self.bookmarks.iter().rfind(|(place, _)| *place <= goal)
            && !(*place..=goal).contains(&self.place)
        {
            self.rerun.go_to(bookmark)?;
            self.place = *place;
        }
        while self.place < goal {
            let archive = self.archive(self.place.chapter).ok_or(StateError::Malformed)?;
            self.advance(&archive)?;
            if Instant::now() >= deadline {
                break;
            }
        }
        Ok(self.place == goal)
    }

    /// Carries out the next command of the current chapter, or turns to the next chapter. Returns the command if it was
    /// accepted.
    fn advance<'a>(&mut self, archive: &'a Archive) -> Result<Option<&'a ArchivedCommand>, StateError> {
        let Some(command) = archive.commands().get(self.place.command as usize) else {
            match self.chapters.get(self.place.chapter as usize) {
                Some(Chapter { state_at: Some(_), pages: Pages::Loaded(state), .. }) => self.rerun.restore(state)?,
                Some(Chapter { blob: Some(blob), .. }) => self.rerun.finish_archive(archive, blob.clone()),
                _ => {}
            }
            self.place = Place { chapter: self.place.chapter + 1, command: 0 };
            return Ok(None);
        };
        // A state already has the commands of the chapters that it refers to.
        let resumed_at = self.chapters.iter().take(self.place.chapter as usize).rev().find_map(|it| it.state_at);
        let is_accepted = Some(command.index) > resumed_at && self.rerun.carry_out(command)?;
        self.place.command += 1;
        Ok(is_accepted.then_some(command))
    }

    /// Returns `None` if the chapter isn't here, or can't be decoded.
    fn archive(&mut self, chapter: u32) -> Option<Arc<Archive>> {
        let Some(Chapter { pages, state_at, .. }) = self.chapters.get(chapter as usize) else {
            return self.latest.clone();
        };
        if self.decoded.as_ref().is_none_or(|(decoded, _)| *decoded != chapter) {
            let Pages::Loaded(bytes) = pages else { return None };
            self.decoded =
                Some((chapter, Arc::new(if state_at.is_some() { Archive::default() } else { Archive::read(bytes)? })));
        }
        self.decoded.as_ref().map(|(_, archive)| archive.clone())
    }
}
