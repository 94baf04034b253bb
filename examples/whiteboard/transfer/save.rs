//! Saves the board to a file, once its pictures and fonts have arrived.

use crate::{
    board::{Board, ElementId, Kind, ShapeKind},
    drawing::{fonts::File, letters::Font},
    editor::{CanvasSystems, Shown, arrows},
    formats::{self, Format, ImageOptions, Item},
    platform::job::Job,
};
use bevy::prelude::*;
use bevy_quorum::{blobs::BlobId, prelude::*};
use bytes::Bytes;
use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

const PREVIEW_SIDE_PX: f32 = 640.0;
const NO_FONT: &str = "a font didn't load. Check your connection, then try again";

/// A request to save the board, or only these elements if there are any.
#[derive(Message, Clone, Debug, PartialEq)]
pub struct Save {
    pub format: Format,
    pub reason: Reason,
    pub only: BTreeSet<ElementId>,
}

impl Save {
    fn includes(&self, id: ElementId) -> bool {
        self.only.is_empty() || self.only.contains(&id)
    }

    /// Requests the fonts that the file needs, and returns their states.
    fn fonts(&self, board: &Board, shown: &Shown) -> Vec<File> {
        if self.format == Format::Excalidraw {
            return Vec::new();
        }
        let elements = shown.elements(board).into_iter().filter(|(id, _)| self.includes(*id));
        let texts = elements.filter_map(|(_, it)| Some((Font::of(&it.drawn.look), it.drawn.text.as_ref()?)));
        texts.flat_map(|(font, text)| font.request(text.as_str())).collect()
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reason {
    /// A person wants to have the file.
    Download,
    /// The same, and it replaces the one that they saved last.
    Save,
    /// The same, and they want to choose its place.
    SaveAs,
    /// A person wants the elements in their library.
    Library,
    /// A person wants to paste the picture somewhere else.
    Copy,
    /// A dialog shows what will be saved. The file is a small PNG picture, whatever the format.
    Preview,
    /// The command line asks for it.
    #[cfg(not(target_arch = "wasm32"))]
    Export,
}

/// The board as a file, or why it can't be saved.
#[derive(Message, Clone, Debug)]
pub struct Saved {
    pub request: Save,
    pub file: Result<Vec<u8>, String>,
    /// The number of pictures and pages that had to be left out.
    pub missing: usize,
    /// What else people should know about the file, without a full stop.
    pub remark: Option<String>,
}

impl Saved {
    /// Says what the file lacks, without a full stop. Returns `None` if it is complete.
    pub fn warning(&self) -> Option<String> {
        let pictures = match self.missing {
            0 => return None,
            1 => "1 picture is".to_owned(),
            count => format!("{count} pictures are"),
        };
        Some(format!("{pictures} missing. Save again when the other people are back"))
    }
}

/// Turns requests to [`Save`] into files.
pub struct SavePlugin;

impl Plugin for SavePlugin {
    fn build(&self, app: &mut App) {
        app.init_resource::<Saving>()
            .init_resource::<Writer>()
            .init_resource::<ImageOptions>()
            .init_resource::<Shown>()
            .add_message::<Save>()
            .add_message::<Saved>()
            .add_observer(receive)
            .add_observer(give_up)
            .add_systems(PreUpdate, deliver)
            // An outdated preview would add the drafts that have just been committed a second time.
            .add_systems(Update, (load_pictures, finish).chain().after(CanvasSystems::Draw));
    }
}

/// What is being saved, and the pictures that have arrived for it.
#[derive(Resource, Default)]
struct Saving {
    request: Option<Save>,
    /// The pictures that have been requested from the room, and those of them without an answer.
    requested: BTreeSet<BlobId>,
    waiting: BTreeSet<BlobId>,
    files: BTreeMap<BlobId, Bytes>,
}

/// Writes one file at a time, because a picture of the board takes a lot of memory.
#[derive(Resource, Default)]
struct Writer(Job<Saved>);

/// Requests the pictures, including those that people add in the meantime.
fn load_pictures(
    mut requests: MessageReader<Save>,
    mut saving: ResMut<Saving>,
    rooms: Query<&Room>,
    (board, shown): (Res<Board>, Res<Shown>),
) {
    if let Some(request) = requests.read().last() {
        *saving = Saving { request: Some(request.clone()), ..default() };
    }
    let Saving { request: Some(request), requested, waiting, .. } = &mut *saving else { return };
    let pictures = shown.pictures(&board).chain(shown.sheets(&board)).filter(|(id, _)| request.includes(*id));
    let files = pictures.filter_map(|(_, record)| record.file.as_ref().map(Blob::id));
    waiting
        .extend(files.filter(|file| requested.insert(*file) && rooms.iter().any(|room| room.load_blob(*file).is_ok())));
}

fn receive(loaded: On<BlobLoaded>, mut saving: ResMut<Saving>) {
    if saving.waiting.remove(&loaded.blob) {
        saving.files.insert(loaded.blob, loaded.bytes.clone());
    }
}

/// Saves the board without a picture that nobody has.
fn give_up(missing: On<BlobUnavailable>, mut saving: ResMut<Saving>) {
    saving.waiting.remove(&missing.blob);
}

fn finish(
    mut saving: ResMut<Saving>,
    (board, shown): (Res<Board>, Res<Shown>),
    (mut writer, waker): (ResMut<Writer>, Option<Res<AppWaker>>),
    options: Res<ImageOptions>,
    mut saved: MessageWriter<Saved>,
) {
    if !writer.0.is_idle() {
        return;
    }
    let Some(request) = saving.request.clone().filter(|_| saving.waiting.is_empty()) else { return };
    let fonts = request.fonts(&board, &shown);
    if fonts.iter().any(|file| matches!(file, File::Failed)) {
        saved.write(Saved { file: Err(NO_FONT.to_owned()), request, missing: 0, remark: None });
        *saving = Saving::default();
        return;
    }
    if fonts.iter().any(|file| file.bytes().is_none()) {
        return;
    }
    let elements = shown.elements(&board);
    let holders = LazyCell::new(|| arrows::Holders::of(&board, &shown));
    let elements = elements.into_iter().filter(|(id, _)| request.includes(*id));
    let (complete, missing): (Vec<_>, Vec<_>) =
        elements.partition(|(_, record)| record.file.iter().all(|file| saving.files.contains_key(&file.id())));
    let items = complete.into_iter().map(|(id, record)| {
        let mut item = Item { id, ..record.into() };
        if let Some(file) = &record.file {
            item.attach(saving.files[&file.id()].clone());
        }
        // The arrows of older boards are bound only once somebody edits the board.
        if record.needs_adoption() && record.drawn.kind == Kind::Shape(ShapeKind::Arrow) {
            item.drawn.holds = holders.holds(&item.drawn);
        }
        item
    });
    let items: Vec<_> = items.collect();
    let (missing, background, mut options) = (missing.len(), shown.background(&board), *options);
    if !request.only.is_empty() && !options.is_dark {
        // Only a file's first element knows its background.
        let with_fields = shown.elements(&board).into_iter().filter(|(_, record)| record.fields.is_some());
        let all: Vec<Item> = with_fields.map(|(_, record)| record.into()).collect();
        options.is_transparent.get_or_insert_with(|| formats::is_transparent(&all, background));
    }
    writer.0.start(waker.as_deref(), async move {
        let written = match request.reason {
            Reason::Preview => formats::preview(&items, background, options, PREVIEW_SIDE_PX).await.map(Into::into),
            _ => request.format.write_on(&items, background, options).await,
        };
        let remark = written.as_ref().ok().and_then(|written| written.remark.clone());
        Saved { file: written.map(|written| written.file), request, missing, remark }
    });
    *saving = Saving::default();
}

fn deliver(mut writer: ResMut<Writer>, mut saved: MessageWriter<Saved>) {
    saved.write_batch(writer.0.take());
}
