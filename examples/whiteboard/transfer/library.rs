//! This person's library of shapes. Nobody else sees it.

use super::{Reason, Saved};
use crate::{
    editor::Notice,
    formats::library::Library,
    platform::{job::Job, library_store},
};
use bevy::prelude::*;
use bevy_quorum::prelude::AppWaker;
use std::collections::VecDeque;

#[derive(Resource, Default)]
pub struct OwnLibrary {
    /// The library as it was stored last. `None` until it has been read.
    pub stored: Option<Library>,
    /// The name for the elements that are being saved for it.
    pub next_name: String,
    waiting: VecDeque<LibraryChange>,
    job: Job<Result<(Library, Option<String>), String>>,
}

/// Each change begins with the stored library, which another window may have changed.
pub enum LibraryChange {
    Reload,
    Add(Library),
    Remove(Vec<u128>),
}

impl OwnLibrary {
    pub fn change(&mut self, change: LibraryChange) {
        self.waiting.push_back(change);
    }
}

/// Carries out one change after another, and says how it went.
pub fn keep_library(
    mut saved: MessageReader<Saved>,
    (mut library, mut notice): (ResMut<OwnLibrary>, ResMut<Notice>),
    waker: Option<Res<AppWaker>>,
) {
    for saved in saved.read().filter(|saved| saved.request.reason == Reason::Library) {
        let read = |file: Vec<u8>| {
            Library::of_drawing(&library.next_name, &String::from_utf8_lossy(&file)).map_err(|error| error.to_string())
        };
        match saved.warning().map_or_else(|| saved.file.clone(), Err).and_then(read) {
            Ok(new) => library.change(LibraryChange::Add(new)),
            Err(reason) => notice.show(format!("This can't be added to your library: {reason}.")),
        }
    }
    match library.bypass_change_detection().job.take() {
        Some(Ok((stored, news))) => {
            library.stored = Some(stored);
            news.into_iter().for_each(|news| notice.show(news));
        }
        Some(Err(reason)) => notice.show(format!("Your library stays as it was: {reason}.")),
        None => {}
    }
    if library.job.is_idle()
        && let Some(change) = library.bypass_change_detection().waiting.pop_front()
    {
        library.job.start(waker.as_deref(), carry_out(change));
    }
}

/// Returns the new library, and what to tell the person. A stored library that can't be read is never replaced.
async fn carry_out(change: LibraryChange) -> Result<(Library, Option<String>), String> {
    loop {
        let stored = library_store::load().await?;
        let library = Library::read(&stored).ok().flatten().or(stored.is_empty().then(Library::default));
        let mut library = library.ok_or("its file, library.excalidrawlib, is damaged")?;
        let news = match &change {
            LibraryChange::Reload => return Ok((library, None)),
            LibraryChange::Add(new) => Some(match library.add(new.clone()).map_err(|error| error.to_string())? {
                0 => "There is nothing new for your library".to_owned(),
                1 => "Added 1 shape to your library".to_owned(),
                count => format!("Added {count} shapes to your library"),
            }),
            LibraryChange::Remove(ids) => {
                library.0.retain(|entry| !ids.contains(&entry.id));
                None
            }
        };
        if library_store::replace(&stored, &library.write()).await? {
            return Ok((library, news));
        }
    }
}
