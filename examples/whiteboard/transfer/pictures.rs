//! Adds pictures to the board: dropped, pasted, or named on the command line.

use crate::{
    board::{AddPicture, Area, Drafts, Drawn, ElementId, Look},
    editor::{Notice, Selection, Tool, ToolSystems, Toolbox, View},
    formats::{
        Item, Scene, is_transparent,
        picture_file::{PictureError, PictureFile, extension, is_ready},
    },
    platform::job::Job,
};
use bevy::{
    ecs::{schedule::ScheduleConfigs, system::ScheduleSystem},
    prelude::*,
    window::PrimaryWindow,
};
use bevy_quorum::prelude::*;
use bytes::Bytes;
use std::collections::{HashMap, VecDeque};
#[cfg(not(target_arch = "wasm32"))]
use {
    super::dropped_files::{DROPPED_BYTES_MAX, DROPPED_FILES_MAX, FileDrag, Inbox, native},
    crate::{
        editor::Command,
        formats::{self, Contents, OpenError, picture_file::is_picture},
    },
    std::{io::Cursor, path::Path},
};

/// How much of the window a new picture takes at most.
const SHARE_MAX: f32 = 0.6;
/// The size of the window as far as a program without one is concerned.
const WINDOW_PX: Vec2 = Vec2::new(1280.0, 800.0);

/// The files of the pictures still to be added.
#[derive(Resource, Default)]
pub struct PictureQueue {
    waiting: VecDeque<Vec<u8>>,
    job: Job<Result<PictureFile, PictureError>>,
    refused: usize,
    /// Whether the latest one has come from the clipboard.
    is_pasted: bool,
}

impl FromIterator<Vec<u8>> for PictureQueue {
    fn from_iter<T: IntoIterator<Item = Vec<u8>>>(files: T) -> Self {
        Self { waiting: files.into_iter().collect(), ..default() }
    }
}

impl PictureQueue {
    pub fn push(&mut self, file: Vec<u8>, is_pasted: bool) {
        self.is_pasted = is_pasted;
        self.waiting.push_back(file);
    }

    pub fn is_empty(&self) -> bool {
        self.waiting.is_empty() && self.job.is_idle()
    }

    /// Returns the number of pictures that couldn't be added.
    #[cfg(not(target_arch = "wasm32"))]
    pub fn refused(&self) -> usize {
        self.refused
    }
}

/// Opened or pasted scenes. Each waits for all its pictures, so that it can be added in order and as one undo step.
#[derive(Debug, Default)]
pub struct SceneQueue {
    waiting: VecDeque<Scene>,
    job: Job<(Scene, Option<PictureError>)>,
    /// The number of elements that the job has taken.
    in_job: usize,
    /// The number of elements whose pictures couldn't be prepared.
    pub left_out: usize,
}

/// Returns whether a scene depends on what is on the board.
pub fn needs_board(scene: &Scene) -> bool {
    scene.background.is_some() || is_transparent(&scene.items, None) || scene.is_document
}

impl SceneQueue {
    pub fn push(&mut self, scene: Scene) {
        self.waiting.push_back(scene);
    }

    /// Returns the number of elements in all scenes.
    pub fn len(&self) -> usize {
        self.in_job + self.waiting.iter().map(|scene| scene.items.len()).sum::<usize>()
    }

    pub fn needs_board(&self) -> bool {
        self.waiting.iter().any(needs_board)
    }

    /// Returns the oldest scene once its pictures are prepared. Tells the person if one had to be left out.
    pub fn pop(&mut self, notice: &mut ResMut<Notice>, waker: Option<&AppWaker>) -> Option<Scene> {
        if self.job.is_idle() {
            let scene = self.waiting.pop_front()?;
            if scene.items.iter().all(|item| item.picture.is_none()) {
                return Some(scene);
            }
            self.in_job = scene.items.len();
            self.job.start(waker, prepare_all(scene));
        }
        let (scene, error) = self.job.take()?;
        self.left_out += std::mem::take(&mut self.in_job) - scene.items.len();
        if let Some(error) = error {
            notice.show(refusal(error));
        }
        Some(scene)
    }
}

/// Returns the elements that can be added, and why the last of the others can't.
async fn prepare_all(scene: Scene) -> (Scene, Option<PictureError>) {
    let (mut items, mut last_error, mut prepared) = (Vec::new(), None, HashMap::new());
    for item in &scene.items {
        let Some(file) = &item.picture else {
            items.push(item.clone());
            continue;
        };
        let result = match prepared.remove(&file.as_ptr().addr()) {
            Some(result) => result,
            None if is_ready(file) => Ok(file.clone()),
            None => PictureFile::prepare(file.to_vec()).await.map(|file| Bytes::from(file.bytes)),
        };
        match result.clone() {
            Ok(file) => items.push(Item { picture: Some(file), ..item.clone() }),
            Err(error) => last_error = Some(error),
        }
        prepared.insert(file.as_ptr().addr(), result);
    }
    (Scene { items, ..scene }, last_error)
}

/// Reads a picture from a file.
#[cfg(not(target_arch = "wasm32"))]
pub fn read(path: &Path) -> Result<Vec<u8>, OpenError> {
    let file = formats::read_file(path, DROPPED_BYTES_MAX)?;
    match is_picture(&file) || matches!(formats::open(&file)?, Contents::Picture) {
        true => Ok(file),
        false => Err(OpenError::OtherKind("a drawing, not a picture; add it with --open")),
    }
}

/// Adds what is in the system's clipboard. For pages, see `web::file_drop`.
#[cfg(not(target_arch = "wasm32"))]
pub fn paste(
    mut commands: MessageReader<Command>,
    mut queue: ResMut<PictureQueue>,
    mut texts: MessageWriter<FileDrag>,
    inbox: Res<Inbox>,
    mut notice: ResMut<Notice>,
    toolbox: Option<Res<Toolbox>>,
) {
    let can_draw = crate::editor::can_draw(toolbox);
    if commands.read().any(|command| *command == Command::Paste) {
        let files = arboard::Clipboard::new().and_then(|mut clipboard| clipboard.get().file_list()).unwrap_or_default();
        if !files.is_empty() {
            for path in files.iter().take(DROPPED_FILES_MAX as usize) {
                // The list has Windows's line endings on every system.
                let path = path.to_str().map_or(&**path, |path| Path::new(path.trim_end_matches('\r')));
                inbox.push(FileDrag::PastingFile);
                inbox.push(FileDrag::Dropped(native::contents(path)));
            }
            return inbox.report_surplus(files.len());
        }
        let text = arboard::Clipboard::new().and_then(|mut clipboard| clipboard.get_text());
        // Spreadsheets also offer a picture of their cells.
        if !text.as_ref().is_ok_and(|text| text.contains('\t'))
            && can_draw
            && let Ok(file) = pasted()
        {
            return queue.push(file, true);
        }
        match text {
            Ok(text) => _ = texts.write(FileDrag::Pasted(text)),
            Err(arboard::Error::ContentNotAvailable) => notice.show("There is nothing to paste"),
            Err(_) => _ = texts.write(FileDrag::PasteDenied),
        }
    }
}

/// Returns the picture in the clipboard as a PNG file.
#[cfg(not(target_arch = "wasm32"))]
fn pasted() -> Result<Vec<u8>, String> {
    let picture = arboard::Clipboard::new().and_then(|mut clipboard| clipboard.get_image());
    let picture = picture.map_err(|error| error.to_string())?;
    let (width, height) = (picture.width as u32, picture.height as u32);
    let picture = image::RgbaImage::from_raw(width, height, picture.bytes.into_owned()).ok_or("it is damaged")?;
    let mut file = Cursor::new(Vec::new());
    picture.write_to(&mut file, image::ImageFormat::Png).map_err(|error| error.to_string())?;
    Ok(file.into_inner())
}

/// Returns the system that adds pictures. It runs after the tools, which would deselect a picture that isn't shown yet.
pub fn adding() -> ScheduleConfigs<ScheduleSystem> {
    add_next.after(ToolSystems::Act)
}

/// Prepares the waiting pictures one after another, adds them, and selects them. A pasted one lands at the
/// pointer, and others in the middle of the window.
fn add_next(
    mut queue: ResMut<PictureQueue>,
    rooms: Query<&Room>,
    (view, window): (Option<Res<View>>, Query<&Window, With<PrimaryWindow>>),
    (mut drafts, mut notice): (ResMut<Drafts>, ResMut<Notice>),
    (selection, toolbox): (Option<ResMut<Selection>>, Option<ResMut<Toolbox>>),
    (pointer, waker): (Option<Res<crate::editor::Pointer>>, Option<Res<AppWaker>>),
) {
    let Some(room) = rooms.single().ok().filter(|room| !queue.is_empty() && room.status().node.is_some()) else {
        return;
    };
    let view = view.map_or_else(View::default, |view| *view);
    let window = window.single().map_or(WINDOW_PX, Window::size);
    let at = pointer.and_then(|pointer| pointer.position).filter(|_| queue.is_pasted).unwrap_or(window / 2.0);
    if let Some(prepared) = queue.job.take() {
        let prepared = prepared.map_err(|error| error.to_string());
        match (prepared.and_then(|file| add(&mut drafts, room, file, view, [window, at])), selection.zip(toolbox)) {
            (Ok(id), Some((mut selection, mut toolbox))) => {
                selection.replace([id]);
                toolbox.tool = Tool::Select;
            }
            (Ok(_), None) => {}
            (Err(reason), _) => {
                queue.refused += 1;
                notice.show(refusal(reason));
            }
        }
    }
    if queue.job.is_idle()
        && let Some(file) = queue.waiting.pop_front()
    {
        queue.job.start(waker.as_deref(), PictureFile::prepare(file));
    }
}

fn add(
    drafts: &mut Drafts,
    room: &Room,
    file: PictureFile,
    view: View,
    [window, at]: [Vec2; 2],
) -> Result<ElementId, String> {
    let PictureFile { bytes, size } = file;
    let scale = (window * SHARE_MAX / size).min_element().min(1.0);
    let middle = Rect::from_center_size(view.to_board(at), size * scale / view.zoom);
    let area = Area::between(middle.min, middle.max).ok_or("there is no space for it here")?;
    let drawn = Drawn::picture(area, Look::PICTURE).map_err(|error| error.to_string())?;
    let (id, kind) = (ElementId::random(), extension(&bytes));
    let file = room.add_blob(bytes, kind).map_err(|error| error.to_string())?;
    let add = AddPicture { id, area, file, continued: false };
    drafts.add_picture(room, add, drawn.look.opacity).map(|()| id).map_err(|error| error.to_string())
}

fn refusal(reason: impl std::fmt::Display) -> String {
    format!("This picture can't be added: {reason}.")
}
