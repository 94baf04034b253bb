//! Adds the files that people drop on the board or choose.

use super::{
    draw_queue::{DrawQueue, is_arriving},
    library::{LibraryChange, OwnLibrary},
    pictures::{PictureQueue, needs_board},
};
use crate::{
    editor::{InputQueue, Notice, Open, Opened, ToolSystems, Toolbox, can_draw},
    formats::{self, Contents, Scene},
};
use bevy::prelude::*;
use bevy_quorum::prelude::{AppWaker, Room};
use std::{
    collections::VecDeque,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

/// The maximum size of a dropped file, in bytes. That is a saved board with about 25,000 elements. The window
/// freezes while it parses the file.
pub const DROPPED_BYTES_MAX: u64 = 64 * 1024 * 1024;
/// The maximum number of files to add at once.
pub const DROPPED_FILES_MAX: u32 = 16;
const LOADING: &str = "The board is still loading. Add this file again once it is there.";
const EMPTY: &str = "This drawing is empty.";

#[derive(Message, Clone, Debug, PartialEq)]
pub enum FileDrag {
    Over,
    Left,
    /// The content of a dropped file, or a sentence explaining why it can't be read.
    Dropped(Result<NamedFile, String>),
    /// Text from the clipboard. See `tools::clipboard`.
    Pasted(String),
    /// A drawing from the library, and the place in the window where it belongs.
    Placed(String, Vec2),
    /// The person wants to paste, but the system's clipboard can't be read.
    PasteDenied,
    /// The next file comes from the clipboard.
    PastingFile,
}

#[derive(Clone, Debug, PartialEq)]
pub struct NamedFile {
    /// Empty for what comes from the clipboard.
    pub name: String,
    pub contents: Vec<u8>,
}

impl From<Vec<u8>> for NamedFile {
    fn from(contents: Vec<u8>) -> Self {
        Self { name: String::new(), contents }
    }
}

/// Where events wait that don't come from a system: a browser's, and the files that somebody has chosen.
#[derive(Resource, Clone, Default)]
pub struct Inbox {
    events: Arc<Mutex<VecDeque<FileDrag>>>,
    waker: Option<AppWaker>,
}

impl Inbox {
    pub fn push(&self, event: FileDrag) {
        let mut events = self.events();
        // Browsers repeat the event while a file is held still.
        if event != FileDrag::Over || events.back() != Some(&event) {
            events.push_back(event);
        }
        if let Some(waker) = &self.waker {
            waker.wake();
        }
    }

    /// Tells the person if only the first of this many files have been added.
    pub fn report_surplus(&self, files: usize) {
        if files > DROPPED_FILES_MAX as usize {
            let reason =
                format!("Only the first {DROPPED_FILES_MAX} of {files} files were added. That is the limit at once.");
            self.push(FileDrag::Dropped(Err(reason)));
        }
    }

    fn events(&self) -> MutexGuard<'_, VecDeque<FileDrag>> {
        self.events.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Whether a file is being dragged over the board.
#[derive(Resource, Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct FileOverBoard(pub bool);

/// Reads the [`FileDrag`] messages.
#[derive(SystemSet, Clone, Debug, PartialEq, Eq, Hash)]
pub struct DroppedFilesSystems;

pub struct DroppedFilesPlugin;

impl Plugin for DroppedFilesPlugin {
    fn build(&self, app: &mut App) {
        let waker = app.world().get_resource::<AppWaker>().cloned();
        app.init_resource::<FileOverBoard>()
            .init_resource::<OwnLibrary>()
            .init_resource::<Open>()
            .insert_resource(Inbox { waker, ..Inbox::default() })
            .add_message::<FileDrag>()
            .add_systems(Update, forward.before(DroppedFilesSystems).before(ToolSystems::Act))
            .add_systems(Update, read_files.in_set(DroppedFilesSystems).run_if(resource_exists::<DrawQueue>));
        #[cfg(not(target_arch = "wasm32"))]
        app.add_systems(Update, native::read_events.before(DroppedFilesSystems)).add_systems(
            Update,
            (native::choose.run_if(can_draw), crate::transfer::pictures::paste)
                .after(ToolSystems::Choose)
                .before(ToolSystems::Act),
        );
    }
}

fn forward(inbox: Res<Inbox>, input: Option<Res<InputQueue>>, mut messages: MessageWriter<FileDrag>) {
    // What a browser pastes must not overtake the keys that were pressed before.
    if input.is_none_or(|input| !input.holds_paste_key()) {
        messages.write_batch(inbox.events().drain(..));
    }
}

fn read_files(
    mut files: MessageReader<FileDrag>,
    mut is_over: ResMut<FileOverBoard>,
    (mut queue, mut pictures, mut opened): (ResMut<DrawQueue>, ResMut<PictureQueue>, ResMut<Opened>),
    (mut notice, mut library, mut open): (ResMut<Notice>, ResMut<OwnLibrary>, ResMut<Open>),
    mut is_pasting: Local<bool>,
    toolbox: Option<Res<Toolbox>>,
    rooms: Query<&Room>,
) {
    let can_draw = can_draw(toolbox);
    for file in files.read() {
        is_over.set_if_neq(FileOverBoard(*file == FileDrag::Over));
        *is_pasting |= *file == FileDrag::PastingFile;
        let FileDrag::Dropped(contents) = file else { continue };
        let is_pasted = std::mem::take(&mut *is_pasting);
        if !can_draw {
            notice.show("You can't add files while you only watch");
            continue;
        }
        let NamedFile { name, contents } = match contents {
            Ok(contents) => contents,
            Err(reason) => {
                notice.show(reason);
                continue;
            }
        };
        let file = formats::open(contents);
        // It would wait in memory, and be lost if the window were closed.
        let has_to_wait =
            matches!(&file, Ok(Contents::Pdf)) || matches!(&file, Ok(Contents::Scene(it)) if needs_board(it));
        if has_to_wait && rooms.iter().any(is_arriving) {
            notice.show(LOADING);
            continue;
        }
        let (added, scene) = match file {
            Ok(Contents::Scene(scene)) => (formats::counted(scene.items.len()), scene),
            Ok(Contents::Strokes(strokes)) if strokes.len() == 1 => ("1 stroke".to_owned(), Scene::from_iter(strokes)),
            Ok(Contents::Strokes(strokes)) => (format!("{} strokes", strokes.len()), Scene::from_iter(strokes)),
            Ok(Contents::Pdf) => {
                queue.documents.push(formats::pdf::DocumentFile {
                    name: name.clone(),
                    contents: contents.clone().into(),
                    ..default()
                });
                continue;
            }
            Ok(Contents::Library(new)) => {
                library.change(LibraryChange::Add(new));
                *open = Open::Library;
                continue;
            }
            Ok(Contents::Picture) => {
                pictures.push(contents.clone(), is_pasted);
                continue;
            }
            Err(error) => {
                notice.show(format!("This file can't be opened: {error}."));
                continue;
            }
        };
        let warning = scene.warning().map(|warning| format!(" {warning}")).unwrap_or_default();
        notice.show(if scene.items.is_empty() {
            EMPTY.to_owned()
        } else {
            format!("Added {added} from the file.{warning}")
        });
        opened.0 = scene.bounds();
        queue.add_scene(scene);
    }
}

/// Returns a human-readable error if the file is too large.
pub fn check_size(bytes: u64) -> Result<(), String> {
    const MEGABYTE: u64 = 1024 * 1024;
    if bytes <= DROPPED_BYTES_MAX {
        return Ok(());
    }
    let (size, limit) = (bytes.div_ceil(MEGABYTE), DROPPED_BYTES_MAX / MEGABYTE);
    Err(format!("This file is {size} MB, but the limit is {limit} MB."))
}

#[cfg(not(target_arch = "wasm32"))]
pub(super) mod native {
    use super::{DROPPED_FILES_MAX, FileDrag, Inbox, NamedFile, check_size};
    use crate::{editor::Command, platform::download::CLOSED_AT_ONCE};
    use bevy::{ecs::system::NonSendMarker, prelude::*, tasks::IoTaskPool, window::FileDragAndDrop};
    use rfd::AsyncFileDialog;
    use std::{fs, path::Path, time::Instant};

    const NO_DIALOG: &str = "This system can't show files to choose from. Drag them onto the board instead.";

    pub fn read_events(mut events: MessageReader<FileDragAndDrop>, mut files: MessageWriter<FileDrag>) {
        for file in events.read() {
            files.write(match file {
                FileDragAndDrop::HoveredFile { .. } => FileDrag::Over,
                FileDragAndDrop::HoveredFileCanceled { .. } => FileDrag::Left,
                FileDragAndDrop::DroppedFile { path_buf, .. } => FileDrag::Dropped(contents(path_buf)),
            });
        }
    }

    /// Lets the person choose files. They are handled like dropped ones. macOS opens the dialog only on the main thread.
    pub fn choose(mut commands: MessageReader<Command>, inbox: Res<Inbox>, _: NonSendMarker) {
        if !commands.read().any(|command| *command == Command::ChooseFile) {
            return;
        }
        let (inbox, opened) = (inbox.clone(), Instant::now());
        let chosen = AsyncFileDialog::new().set_title("Add pictures, drawings or PDF documents").pick_files();
        let add = async move {
            match chosen.await {
                Some(files) => {
                    let first = files.iter().take(DROPPED_FILES_MAX as usize);
                    first.for_each(|file| inbox.push(FileDrag::Dropped(contents(file.path()))));
                    inbox.report_surplus(files.len());
                }
                None if opened.elapsed() < CLOSED_AT_ONCE => inbox.push(FileDrag::Dropped(Err(NO_DIALOG.to_owned()))),
                None => {}
            }
        };
        IoTaskPool::get().spawn(add).detach();
    }

    pub fn contents(path: &Path) -> Result<NamedFile, String> {
        let unreadable = |error| format!("This file can't be read: {error}.");
        check_size(fs::metadata(path).map_err(unreadable)?.len())?;
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        Ok(NamedFile { name, contents: fs::read(path).map_err(unreadable)? })
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use bevy::{ecs::system::RunSystemOnce, window::FileDragAndDrop};
    use std::fs;

    /// Drops a file. Returns the number of strokes to draw and the notice.
    fn dropped(contents: &[u8]) -> (usize, String) {
        dropped_beside((), contents)
    }

    fn dropped_beside(room: impl Bundle, contents: &[u8]) -> (usize, String) {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("strokes.json");
        fs::write(&path, contents).unwrap();
        let mut app = App::new();
        app.add_plugins(DroppedFilesPlugin)
            .add_message::<FileDragAndDrop>()
            .add_message::<crate::editor::Command>()
            .init_resource::<DrawQueue>()
            .init_resource::<PictureQueue>()
            .init_resource::<Opened>()
            .init_resource::<Notice>();
        app.world_mut().spawn(room);
        let window = Entity::PLACEHOLDER;
        app.world_mut().write_message(FileDragAndDrop::HoveredFile { window, path_buf: path.clone() });
        app.update();
        assert_eq!(*app.world().resource::<FileOverBoard>(), FileOverBoard(true));
        app.world_mut().write_message(FileDragAndDrop::DroppedFile { window, path_buf: path });
        app.update();
        assert_eq!(*app.world().resource::<FileOverBoard>(), FileOverBoard(false));
        let text = |notice: Res<Notice>| notice.text().unwrap_or_default().to_owned();
        let text = app.world_mut().run_system_once(text).unwrap();
        let strokes = app.world().resource::<DrawQueue>().len();
        assert_eq!(app.world().resource::<Opened>().0.is_some(), strokes > 0, "the person gets to see them");
        (strokes, text)
    }

    #[test]
    fn the_strokes_of_a_dropped_file_are_drawn() {
        let stroke = r##"{"color":"#112233","width":2,"points":[[0,0],[9,9]]}"##;
        assert_eq!(dropped(format!("[{stroke}]").as_bytes()), (1, "Added 1 stroke from the file.".to_owned()));
        assert_eq!(dropped(format!("[{stroke},{stroke}]").as_bytes()).0, 2);
    }

    #[test]
    fn a_file_without_strokes_draws_nothing_and_says_why() {
        for (contents, reason) in [("hello", "it is a text file"), ("[]", "is empty"), ("{}", "no drawing inside")] {
            let (strokes, text) = dropped(contents.as_bytes());
            assert!(strokes == 0 && text.contains(reason), "{text}");
        }
    }

    #[test]
    fn a_file_that_would_have_to_wait_for_the_board_is_refused() {
        assert_eq!(dropped_beside(Room::open("ws://in.process"), b"%PDF-1.7\n"), (0, LOADING.to_owned()));
    }

    #[test]
    fn files_over_the_size_limit_are_not_read() {
        assert!(check_size(DROPPED_BYTES_MAX).is_ok());
        let error = check_size(DROPPED_BYTES_MAX + 1).unwrap_err();
        assert!(error.contains("65 MB") && error.contains("64 MB"), "{error}");
    }

    #[test]
    fn people_learn_what_looks_different() {
        let page = r#"{"type":"excalidraw","elements":[{"type":"iframe","width":9,"height":9}]}"#;
        let text = "Added 1 element from the file. The board can't show embedded pages.";
        assert_eq!(dropped(page.as_bytes()), (1, text.to_owned()));
    }
}
