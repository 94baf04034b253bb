//! Adds pictures to the board: dropped, pasted, or named on the command line.

use crate::{
    board::{AddPicture, Area, Drafts, Drawn, ElementId, Look},
    canvas::View,
    picture_file::PictureFile,
};
use bevy::{prelude::*, window::PrimaryWindow};
use bevy_quorum::prelude::*;
#[cfg(not(target_arch = "wasm32"))]
use {
    crate::{
        dropped_files::{DROPPED_BYTES_MAX, FileDrag},
        errors::Failure,
        panels::Notice,
        picture_file::{PictureError, is_picture},
        tools::Command,
    },
    std::{fs, io::Cursor, path::Path},
};

/// How much of the window a new picture takes at most.
const SHARE_MAX: f32 = 0.6;
/// The size of the window as far as a program without one is concerned.
const WINDOW_PX: Vec2 = Vec2::new(1280.0, 800.0);

/// The files of the pictures still to be added.
#[derive(Resource, Debug, Default)]
pub struct PictureQueue(pub Vec<Vec<u8>>);

/// Reads a picture from a file.
#[cfg(not(target_arch = "wasm32"))]
pub fn read(path: &Path) -> Result<Vec<u8>, Failure> {
    let failure = |reason| Failure::Picture { path: path.to_owned(), reason };
    let length = fs::metadata(path).map_err(|error| failure(error.to_string()))?.len();
    if length > DROPPED_BYTES_MAX {
        return Err(failure(format!("it has {length} bytes, but the limit is {DROPPED_BYTES_MAX}")));
    }
    let file = fs::read(path).map_err(|error| failure(error.to_string()))?;
    if is_picture(&file) { Ok(file) } else { Err(failure(PictureError::UnknownFormat.to_string())) }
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
            return queue.0.push(file);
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

/// Adds the next waiting picture in the middle of the window. One a frame is enough, because photos take some time.
pub fn add_next(
    mut queue: ResMut<PictureQueue>,
    rooms: Query<&Room>,
    view: Option<Res<View>>,
    window: Query<&Window, With<PrimaryWindow>>,
    mut drafts: ResMut<Drafts>,
    waker: Option<Res<AppWaker>>,
) {
    let Some(room) = rooms.single().ok().filter(|room| !queue.0.is_empty() && room.status().node.is_some()) else {
        return;
    };
    let view = view.map_or_else(View::default, |view| *view);
    let window = window.single().map_or(WINDOW_PX, Window::size);
    if let Err(reason) = add(&mut drafts, room, queue.0.remove(0), view, window) {
        refuse(&reason, &mut drafts);
    }
    if let Some(waker) = waker.filter(|_| !queue.0.is_empty()) {
        waker.wake();
    }
}

fn add(drafts: &mut Drafts, room: &Room, file: Vec<u8>, view: View, window: Vec2) -> Result<(), String> {
    let Some((file, size)) = share(file, room, drafts) else { return Ok(()) };
    let scale = (window * SHARE_MAX / size).min_element().min(1.0);
    let middle = Rect::from_center_size(view.to_board(window / 2.0), size * scale / view.zoom);
    let area = Area::between(middle.min, middle.max).ok_or("there is no space for it here")?;
    let drawn = Drawn::picture(area, Look::PICTURE).map_err(|error| error.to_string())?;
    let add = AddPicture { id: ElementId::random(), area, file, continued: false };
    drafts.add_picture(room, add, drawn.look.opacity).map_err(|error| error.to_string())
}

/// Converts a picture and hands it to the room. Returns its blob and its size, or tells the person why that failed.
pub fn share(file: Vec<u8>, room: &Room, drafts: &mut Drafts) -> Option<(Blob, Vec2)> {
    let prepared = PictureFile::prepare(file).map_err(|error| error.to_string());
    let shared = prepared.and_then(|PictureFile { bytes, kind, size }| {
        Ok((room.add_blob(bytes, kind).map_err(|error| error.to_string())?, size))
    });
    shared.inspect_err(|reason| refuse(reason, drafts)).ok()
}

fn refuse(reason: &str, drafts: &mut Drafts) {
    drafts.refusal = Some(format!("This picture can't be added: {reason}."));
}
