//! Prepares the [trimmed](crate::board::trimmed) files that newcomers get.

use super::document_files::RETRY_AFTER;
use crate::{
    board::{
        Board, ElementId, Extras, FileFields, Mark, Privacy, Version, may_draw,
        sheets::{DOCUMENT_KIND, Sheet},
        trimmed::{Cut, FileUse, OfferTrimmed, ShownPart, Trimmed, shown_parts},
    },
    editor::Notice,
    formats::{pdf::Reader, picture_file, shown_part},
    platform::{job::Job, pdf_worker::PdfError},
};
use bevy::{ecs::system::SystemParam, prelude::*, window::RequestRedraw};
use bevy_quorum::{blobs::BlobId, prelude::*};
use bytes::Bytes;
use image::imageops;
use std::{collections::BTreeSet, time::Duration};

/// How long a part has to stay the same, because people often delete several pages in a row. The others wait longer than the
/// leader, so that usually only one app does the work.
const LEADER_PATIENCE: Duration = Duration::from_secs(1);
const PATIENCE: Duration = Duration::from_secs(4);
pub const FILE_MISSING: &str = "A cropped picture or a document with deleted pages hasn't arrived. \
    New people and saving online wait until it does, or until you delete it.";

#[derive(Resource, Default)]
struct Trimming {
    seen: Version,
    /// The parts that the board needs, and when to begin with them.
    needed: Vec<ShownPart>,
    due: Duration,
    offers: Vec<Offer>,
    current: Option<(ShownPart, Stage)>,
    /// The files that nobody here had. Newcomers would download them whole later, so they have to wait.
    missing: BTreeSet<BlobId>,
}

/// One that this app has made.
struct Offer {
    part: ShownPart,
    at: Duration,
}

enum Stage {
    /// A picture also has the shares of it that are shown.
    Loading(Option<Rect>),
    Working(Job<Outcome>),
}

enum Outcome {
    Trimmed(Vec<u8>, &'static str),
    /// The file is damaged, or all of it is shown.
    Unchanged,
    Failed(String),
}

pub fn plugin(app: &mut App) {
    app.init_resource::<Trimming>()
        .add_message::<RequestRedraw>()
        .add_systems(Update, work)
        .add_observer(begin)
        .add_observer(set_aside);
}

type FileComponents = (
    &'static ElementId,
    &'static Mark,
    &'static Blob,
    Option<&'static Sheet>,
    Option<&'static Extras>,
    Option<&'static FileFields>,
);

#[derive(SystemParam)]
struct Files<'w, 's> {
    board: Res<'w, Board>,
    uses: Query<'w, 's, FileComponents>,
    trimmed: Query<'w, 's, &'static Trimmed>,
}

impl Files<'_, '_> {
    fn needed(&self) -> Vec<ShownPart> {
        let uses = self.uses.iter().map(|(id, mark, file, sheet, extras, fields)| FileUse {
            id: *id,
            is_shown: mark.shown,
            file,
            sheet,
            extras,
            fields,
        });
        shown_parts(uses, self.trimmed.iter())
    }

    /// Returns whether this app should make an offer for a part.
    fn is_open(&self, part: &ShownPart, room: &Room, missing: &BTreeSet<BlobId>) -> bool {
        let has_file = || self.uses.iter().any(|(_, _, file, ..)| file.id() == part.file && room.has_blob(file));
        self.trimmed.iter().all(|Trimmed(other)| other != part) && (!missing.contains(&part.file) || has_file())
    }
}

fn work(
    room: Single<&Room>,
    (files, privacy, time): (Files, Res<Privacy>, Res<Time<Real>>),
    mut trimming: ResMut<Trimming>,
    mut redraw: MessageWriter<RequestRedraw>,
) {
    let trimming = &mut *trimming;
    if privacy.gives_history || !may_draw(&room) || !room.is_caught_up() {
        return;
    }
    if std::mem::replace(&mut trimming.seen, files.board.version()) != trimming.seen {
        let needed = files.needed();
        if needed.iter().any(|part| !trimming.needed.contains(part)) {
            let leads = room.status().leader == room.status().node;
            trimming.due = time.elapsed() + if leads { LEADER_PATIENCE } else { PATIENCE };
        }
        trimming.offers.retain(|offer| needed.contains(&offer.part));
        trimming.needed = needed;
    }
    if trimming.current.is_some() {
        return trimming.finish(&room, time.elapsed());
    }
    let Some(part) = trimming.needed.iter().find(|part| files.is_open(part, &room, &trimming.missing)) else { return };
    redraw.write(RequestRedraw);
    // The latest offer may still be on its way.
    let again = trimming.offers.iter().rfind(|offer| offer.part == *part).map(|offer| offer.at + PATIENCE);
    if time.elapsed() >= trimming.due.max(again.unwrap_or_default()) && room.load_blob(part.file).is_ok() {
        let crop = if let Cut::Picture { id, .. } = part.cut { files.board.get(id).map(shown_part) } else { None };
        trimming.current = Some((part.clone(), Stage::Loading(crop)));
    }
}

impl Trimming {
    /// Offers the current part once it is ready.
    fn finish(&mut self, room: &Room, now: Duration) {
        let Some((_, Stage::Working(job))) = &mut self.current else { return };
        let Some(outcome) = job.take() else { return };
        let Some((part, _)) = self.current.take() else { return };
        let offer = || -> Result<()> {
            let file = match outcome {
                Outcome::Trimmed(file, kind) => Some(room.add_blob(file, kind)?),
                Outcome::Unchanged => None,
                Outcome::Failed(reason) => return Err(reason.into()),
            };
            room.propose(&OfferTrimmed { part: part.clone(), file })?;
            Ok(())
        };
        match offer() {
            Ok(()) => self.offers.push(Offer { part, at: now }),
            Err(error) => {
                warn!("new people can't join until a file is trimmed to what the board shows: {error}");
                self.due = now + RETRY_AFTER;
            }
        }
    }
}

fn begin(loaded: On<BlobLoaded>, mut trimming: ResMut<Trimming>, waker: Option<Res<AppWaker>>) {
    if let Some((part, stage)) = trimming.current.as_mut().filter(|(part, _)| part.file == loaded.blob)
        && let Stage::Loading(crop) = *stage
    {
        let mut job = Job::default();
        job.start(waker.as_deref(), trim(loaded.bytes.clone(), part.cut.clone(), crop));
        *stage = Stage::Working(job);
    }
}

fn set_aside(missing: On<BlobUnavailable>, mut trimming: ResMut<Trimming>, mut notice: ResMut<Notice>) {
    if trimming
        .current
        .take_if(|(part, stage)| part.file == missing.blob && matches!(stage, Stage::Loading(_)))
        .is_some()
    {
        trimming.missing.insert(missing.blob);
        notice.show(FILE_MISSING);
    }
}

async fn trim(file: Bytes, cut: Cut, crop: Option<Rect>) -> Outcome {
    let Cut::Pages { shown, .. } = cut else {
        return trim_picture(&file, crop).await.unwrap_or_else(|error| Outcome::Failed(error.to_string()));
    };
    match Reader::default().extract(&file, shown.into_iter().collect()).await {
        Ok(written) => Outcome::Trimmed(written.file.into(), DOCUMENT_KIND),
        Err(PdfError::Refused(_)) => Outcome::Unchanged,
        Err(error) => Outcome::Failed(error.to_string()),
    }
}

async fn trim_picture(file: &[u8], crop: Option<Rect>) -> Result<Outcome, picture_file::PictureError> {
    let Some((picture, crop)) = picture_file::decode_if_intact(file).await?.zip(crop) else {
        return Ok(Outcome::Unchanged);
    };
    let size = UVec2::from(picture.dimensions());
    let [first, end] = [crop.min, crop.max].map(|share| (share * size.as_vec2()).round().as_uvec2());
    let first = first.min(size - 1);
    let shown = end.max(first + 1) - first;
    if shown == size {
        return Ok(Outcome::Unchanged);
    }
    let part = imageops::crop_imm(&picture, first.x, first.y, shown.x, shown.y).to_image();
    let trimmed = picture_file::encode_like(&part, file).await?;
    let kind = picture_file::extension(&trimmed);
    Ok(Outcome::Trimmed(trimmed, kind))
}
