//! Adds pictures to the board: dropped, pasted, or named on the command line.

use crate::{
    board::{AddPicture, Area, Drafts, Drawn, ElementId, Look},
    editor::View,
    formats::{
        Item,
        picture_file::{PictureError, PictureFile, extension},
    },
    platform::job::Job,
};
use bevy::{prelude::*, window::PrimaryWindow};
use bevy_quorum::prelude::*;
use std::collections::VecDeque;
#[cfg(not(target_arch = "wasm32"))]
use {
    super::dropped_files::{DROPPED_BYTES_MAX, FileDrag},
    crate::{
        editor::{Command, Notice},
        formats::picture_file::is_picture,
    },
    std::{fs, io::Cursor, path::Path},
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
}

impl FromIterator<Vec<u8>> for PictureQueue {
    fn from_iter<T: IntoIterator<Item = Vec<u8>>>(files: T) -> Self {
        Self { waiting: files.into_iter().collect(), ..default() }
    }
}

impl PictureQueue {
    pub fn push(&mut self, file: Vec<u8>) {
        self.waiting.push_back(file);
    }

    pub fn is_empty(&self) -> bool {
        self.waiting.is_empty() && self.job.is_idle()
    }
}

/// Opened or pasted scenes. Each waits for all its pictures, so that it can be added in order and as one undo step.
#[derive(Debug, Default)]
pub struct SceneQueue {
    waiting: VecDeque<Vec<Item>>,
    job: Job<(Vec<Item>, Option<PictureError>)>,
    /// The number of elements that the job has taken.
    in_job: usize,
}

impl SceneQueue {
    pub fn push(&mut self, items: Vec<Item>) {
        self.waiting.push_back(items);
    }

    /// Returns the number of elements in all scenes.
    pub fn len(&self) -> usize {
        self.in_job + self.waiting.iter().map(Vec::len).sum::<usize>()
    }

    /// Returns the oldest scene once its pictures are prepared. Tells the person if one had to be left out.
    pub fn pop(&mut self, drafts: &mut ResMut<Drafts>, waker: Option<&AppWaker>) -> Option<Vec<Item>> {
        if self.job.is_idle() {
            let items = self.waiting.pop_front()?;
            if items.iter().all(|item| item.picture.is_none()) {
                return Some(items);
            }
            self.in_job = items.len();
            self.job.start(waker, prepare_all(items));
        }
        let (items, error) = self.job.take()?;
        self.in_job = 0;
        if let Some(error) = error {
            refuse(&error.to_string(), drafts);
        }
        Some(items)
    }
}

/// Returns the elements that can be added, and why the last of the others can't.
async fn prepare_all(items: Vec<Item>) -> (Vec<Item>, Option<PictureError>) {
    let (mut prepared, mut last_error) = (Vec::new(), None);
    for item in items {
        match item.picture {
            Some(file) => match PictureFile::prepare(file).await {
                Ok(file) => prepared.push(Item { picture: Some(file.bytes), ..item }),
                Err(error) => last_error = Some(error),
            },
            None => prepared.push(item),
        }
    }
    (prepared, last_error)
}

/// Reads a picture from a file.
#[cfg(not(target_arch = "wasm32"))]
pub fn read(path: &Path) -> Result<Vec<u8>, String> {
    let length = fs::metadata(path).map_err(|error| error.to_string())?.len();
    if length > DROPPED_BYTES_MAX {
        return Err(format!("it has {length} bytes, but the limit is {DROPPED_BYTES_MAX}"));
    }
    let file = fs::read(path).map_err(|error| error.to_string())?;
    if is_picture(&file) { Ok(file) } else { Err(PictureError::UnknownFormat.to_string()) }
}

/// Adds what is in the system's clipboard. For pages, see `page::file_drop`.
#[cfg(not(target_arch = "wasm32"))]
pub fn paste(
    mut commands: MessageReader<Command>,
    mut queue: ResMut<PictureQueue>,
    mut texts: MessageWriter<FileDrag>,
    mut notice: ResMut<Notice>,
) {
    if commands.read().any(|command| *command == Command::Paste) {
        if let Ok(file) = pasted() {
            return queue.push(file);
        }
        match arboard::Clipboard::new().and_then(|mut clipboard| clipboard.get_text()) {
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

/// Prepares the waiting pictures one after another, and adds them in the middle of the window.
pub fn add_next(
    mut queue: ResMut<PictureQueue>,
    rooms: Query<&Room>,
    view: Option<Res<View>>,
    window: Query<&Window, With<PrimaryWindow>>,
    mut drafts: ResMut<Drafts>,
    waker: Option<Res<AppWaker>>,
) {
    let Some(room) = rooms.single().ok().filter(|room| !queue.is_empty() && room.status().node.is_some()) else {
        return;
    };
    let view = view.map_or_else(View::default, |view| *view);
    let window = window.single().map_or(WINDOW_PX, Window::size);
    if let Some(prepared) = queue.job.take() {
        let prepared = prepared.map_err(|error| error.to_string());
        if let Err(reason) = prepared.and_then(|file| add(&mut drafts, room, file, view, window)) {
            refuse(&reason, &mut drafts);
        }
    }
    if queue.job.is_idle()
        && let Some(file) = queue.waiting.pop_front()
    {
        queue.job.start(waker.as_deref(), PictureFile::prepare(file));
    }
}

fn add(drafts: &mut Drafts, room: &Room, file: PictureFile, view: View, window: Vec2) -> Result<(), String> {
    let PictureFile { bytes, size } = file;
    let Some(file) = share(bytes, room, drafts) else { return Ok(()) };
    let scale = (window * SHARE_MAX / size).min_element().min(1.0);
    let middle = Rect::from_center_size(view.to_board(window / 2.0), size * scale / view.zoom);
    let area = Area::between(middle.min, middle.max).ok_or("there is no space for it here")?;
    let drawn = Drawn::picture(area, Look::PICTURE).map_err(|error| error.to_string())?;
    let add = AddPicture { id: ElementId::random(), area, file, continued: false };
    drafts.add_picture(room, add, drawn.look.opacity).map_err(|error| error.to_string())
}

/// Hands a prepared picture to the room. Returns its blob, or tells the person why that failed.
pub fn share(file: Vec<u8>, room: &Room, drafts: &mut Drafts) -> Option<Blob> {
    let kind = extension(&file);
    room.add_blob(file, kind).inspect_err(|error| refuse(&error.to_string(), drafts)).ok()
}

fn refuse(reason: &str, drafts: &mut Drafts) {
    drafts.refusal = Some(format!("This picture can't be added: {reason}."));
}
