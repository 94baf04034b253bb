//! Brings back an undo step that the board has [withheld](super::withhold), so that its author can take it back.
//!
//! The board may also withhold a step while its undo is on the way, or while its author draws apart. So an app sends a *spare*
//! of the step even if it still sees that on the board.

use super::{
    Appearance, Binding, Connection, Crop, Drawn, ElementId, Extras, FileFields, Ink, Layer, Mark, Picture, Placement,
    Shape, ShapeKind, Style, Text, codec,
    connection::Remains,
    drawn::Origin,
    editor::{Artist, BoardParams, Editor},
    element::Elements,
    record::Parts,
    shared_elements::SharedElements,
    sheets::{Pinning, Sheet},
    trimmed::{Cut, ShownPart, Trimmed},
    undo::{Timeline, Touch},
    withhold::Privacy,
};
use bevy::prelude::*;
use bevy_quorum::{blobs::BlobId, prelude::*, wire};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// How much of an encoded [`Recalled`] one command has.
const PIECE_BYTES: usize = 3_500;
/// This is more than the largest element with its longest text.
const RECALLED_BYTES_MAX: usize = 256 * 1024;
/// How long a recall may keep the board from withholding its past.
const PATIENCE_MS: u64 = 5_000;

/// An erased element with all of its components.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Whole {
    id: ElementId,
    origin: (Option<Ink>, Option<Shape>, Option<Picture>),
    pub mark: Mark,
    placement: Option<Placement>,
    style: Option<Style>,
    layer: Option<Layer>,
    text: Option<Text>,
    binding: Option<Binding>,
    pub file: Option<Blob>,
    fields: Option<FileFields>,
    connection: Option<Connection>,
    pub extras: Option<Extras>,
    pub sheet: Option<Sheet>,
    pinning: Pinning,
}

impl Whole {
    pub fn of(parts: &Parts) -> Self {
        let Parts { id, origin, mark, placement, style, layer, binding, sheet, pinning, .. } = *parts;
        let origin = match origin {
            Origin::Ink(ink) => (Some(ink.clone()), None, None),
            Origin::Shape(shape) => (None, Some(shape.clone()), None),
            Origin::Picture(picture) => (None, None, Some(*picture)),
        };
        let (text, file, fields) = (parts.text.cloned(), parts.file.cloned(), parts.fields.cloned());
        let (connection, extras) = (parts.connection.cloned(), parts.extras.cloned());
        Self {
            id,
            origin,
            mark,
            placement,
            style,
            layer,
            text,
            binding,
            file,
            fields,
            connection,
            extras,
            sheet,
            pinning,
        }
    }

    pub fn parts(&self) -> Option<Parts<'_>> {
        let Self { id, ref origin, mark, placement, style, layer, binding, sheet, pinning, .. } = *self;
        Some(Parts {
            id,
            origin: Origin::of((origin.0.as_ref(), origin.1.as_ref(), origin.2.as_ref()))?,
            mark,
            placement,
            style,
            layer,
            text: self.text.as_ref(),
            binding,
            file: self.file.as_ref(),
            fields: self.fields.as_ref(),
            connection: self.connection.as_ref(),
            extras: self.extras.as_ref(),
            sheet,
            pinning,
        })
    }

    /// Returns whether commands could have made this element.
    fn is_valid(&self) -> bool {
        let Some(Parts { origin, placement, style, text, connection, pinning, .. }) = self.parts() else {
            return false;
        };
        let (area, look) = (placement.map(|it| it.area), style.map(|it| it.look));
        let appearance = Appearance { area, look, text: text.and_then(|text| text.content.as_ref()), connection };
        let has_true_cost =
            |ink: &Ink| codec::decode(&ink.encoded).is_ok_and(|stroke| stroke.cost() <= ink.cost.into());
        !self.mark.shown
            && area.is_none_or(|area| area.is_valid())
            && pinning.pin.is_none_or(|pin| pin.is_valid())
            && connection.is_none_or(|it| it.holds.iter().flatten().all(|hold| hold.is_valid()))
            && self.origin.0.as_ref().is_none_or(has_true_cost)
            && self
                .origin
                .1
                .as_ref()
                .is_none_or(|shape| area.is_some() && (shape.kind != ShapeKind::Polygon || shape.route.is_some()))
            && self.origin.2.is_none_or(|picture| Picture::is_valid_area(picture.area) && picture.cost >= Picture::COST)
            && [self.origin.0.is_some(), self.origin.1.is_some(), self.origin.2.is_some()]
                .iter()
                .filter(|it| **it)
                .count()
                == 1
            && Drawn::new(origin, appearance).is_ok_and(|drawn| drawn.is_affordable())
    }

    fn add_to(&self, elements: &mut SharedElements) {
        fn insert(room: &mut RoomCommands, entity: SharedId, component: Option<impl Component>) {
            component.into_iter().for_each(|component| room.insert(entity, component));
        }
        let Self {
            id,
            origin,
            mark,
            placement,
            style,
            layer,
            text,
            binding,
            file,
            fields,
            connection,
            extras,
            sheet,
            pinning,
        } = self.clone();
        let ink_bytes = origin.0.as_ref().map_or(0, |ink| ink.encoded.len() as u32);
        let entity = match elements.ids.get(&id) {
            None => {
                elements.totals.bytes += ink_bytes;
                let room = &mut elements.room;
                let entity = room.spawn((id, mark));
                insert(room, entity, origin.0);
                insert(room, entity, origin.1);
                insert(room, entity, origin.2);
                insert(room, entity, placement);
                insert(room, entity, style);
                insert(room, entity, layer);
                insert(room, entity, binding);
                insert(room, entity, connection);
                insert(room, entity, sheet);
                insert(room, entity, Some(pinning).filter(|it| *it != Pinning::default()));
                entity
            }
            // The board has kept only its outline.
            Some(entity)
                if elements.remains.contains(entity) && !elements.is_shown(id) && elements.bytes_of(entity) == 0 =>
            {
                elements.room.remove::<Remains>(entity);
                entity
            }
            Some(_) => return,
        };
        elements.totals.bytes +=
            fields.as_ref().map_or(0, |it| it.as_str().len() as u32) + extras.as_ref().map_or(0, Extras::bytes);
        let room = &mut elements.room;
        insert(room, entity, text);
        insert(room, entity, file);
        insert(room, entity, fields);
        insert(room, entity, extras);
    }
}

/// A part of a step, with what its changes need. A new form of this needs a new version of [`Recall`].
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Recalled {
    pub is_undo: bool,
    /// Whether it belongs to the same step as the previous one.
    pub is_continued: bool,
    pub touches: Vec<Touch>,
    pub elements: Vec<Whole>,
    /// The files and crops that pictures had before they were trimmed.
    pub pictures: Vec<(ElementId, Blob, Option<Crop>)>,
    /// The last pages of the elements' documents, so that those are trimmed again.
    pub last_pages: Vec<(BlobId, u16)>,
    pub is_spare: bool,
}

impl Recalled {
    /// Returns whether a history has this step already.
    fn is_in(&self, timeline: &Timeline, elements: &SharedElements) -> bool {
        let ids: BTreeSet<_> = self.touches.iter().map(|touch| touch.id).collect();
        timeline.can_flip_any(self.is_undo, elements, |touch| ids.contains(&touch.id))
    }
}

/// A piece of an encoded [`Recalled`], which takes effect with the last one.
#[derive(Clone, Debug, Serialize, Deserialize, Portable)]
pub struct Recall {
    is_first: bool,
    is_last: bool,
    bytes: Vec<u8>,
}

impl Recall {
    pub fn all(recalled: &Recalled) -> Vec<Self> {
        let bytes = wire::encode(recalled).expect("it has only numbers and text");
        let count = bytes.len().div_ceil(PIECE_BYTES);
        let pieces = bytes.chunks(PIECE_BYTES).zip(1..);
        pieces
            .map(|(piece, number)| Self { is_first: number == 1, is_last: number == count, bytes: piece.to_vec() })
            .collect()
    }
}

/// A person is between the first [`Recall`] and the [`TakeBack`](super::apart::TakeBack) that it is for.
#[derive(Component, Clone, Debug, Serialize, Deserialize, Portable)]
pub struct Recalling {
    pub author: NodeId,
    since: LogTime,
    /// The pieces of the present part so far.
    bytes: Vec<u8>,
    /// Whether the board has taken the parts before it.
    has_begun: bool,
}

impl Recalling {
    pub fn is_abandoned(&self, now: LogTime) -> bool {
        now.0.saturating_sub(self.since.0) > PATIENCE_MS
    }
}

pub(super) fn recall(
    piece: In<Decided<Recall>>,
    board: BoardParams,
    begun: Shared<&Recalling>,
    privacy: Res<Privacy>,
) -> Result<(), Reject> {
    let Editor { mut elements, people, mut timelines, author, index, .. } = Editor::new(board, &piece);
    let (mut bytes, mut has_begun) = (Vec::new(), false);
    for (entity, earlier) in begun.iter().filter(|(_, it)| it.author == author) {
        bytes.extend(earlier.bytes.iter().filter(|_| !piece.is_first));
        has_begun = earlier.has_begun;
        elements.room.despawn(entity);
    }
    if (bytes.is_empty() && !piece.is_first) || bytes.len() > RECALLED_BYTES_MAX {
        return Err(Reject::because("this undo was interrupted; try it again"));
    }
    bytes.extend(&piece.bytes);
    if !piece.is_last {
        elements.room.spawn(Recalling { author, since: piece.time, bytes, has_begun });
        return Ok(());
    }

    let recalled: Recalled = wire::decode(&bytes, 4 * RECALLED_BYTES_MAX).or_reject("this step can't be decoded")?;
    let is_valid = recalled.elements.iter().all(Whole::is_valid)
        && recalled.elements.is_sorted_by(|one, next| one.id < next.id)
        && recalled.touches.iter().all(Touch::is_valid)
        && recalled.pictures.iter().all(|(_, file, _)| Picture::KINDS.contains(&file.kind()));
    if !is_valid {
        return Err(Reject::because("the board can't show this"));
    }
    let timeline = people.get(&Artist(author)).and_then(|person| timelines.get(person).ok());
    let is_needed = match recalled.is_continued {
        true => has_begun,
        false => {
            (privacy.has_withheld || !recalled.is_spare) && !timeline.is_some_and(|it| recalled.is_in(it, &elements))
        }
    };
    if !is_needed {
        return Ok(());
    }
    elements.room.spawn(Recalling { author, since: piece.time, bytes: Vec::new(), has_begun: true });
    recalled.elements.iter().for_each(|element| element.add_to(&mut elements));
    for (id, file, crop) in &recalled.pictures {
        if let Some(entity) = elements.ids.get(id).filter(|entity| elements.files.contains(*entity)) {
            elements.replace_picture(entity, file, *crop);
        }
    }
    for &(file, last) in &recalled.last_pages {
        elements.room.spawn(Trimmed(ShownPart { file, cut: Cut::Pages { shown: default(), last } }));
    }
    let fits = match people.get(&Artist(author)).and_then(|person| timelines.get_mut(person).ok()) {
        Some(mut timeline) => timeline.recall(&recalled, &mut elements, index),
        None => {
            let mut timeline = Timeline::default();
            let fits = timeline.recall(&recalled, &mut elements, index);
            elements.room.spawn((Artist(author), timeline));
            fits
        }
    };
    fits.then_some(()).or_reject("this step is too large")?;
    elements.check()
}
