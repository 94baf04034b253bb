//! Every command and every whisper of the whiteboard, as a modified program could send it.
//!
//! Messages whose types allow only valid values are written as tuples with the same encoding.

use super::values::Extremes;
use crate::board::{
    AddPicture, AddShape, AddStroke, Adopt, Append, Area, Assign, Change, Content, ContinueStep, Crop, Cursor,
    DRAGGED_PART_MAX, Dragged, ElementId, End, GiveHistory, Introduce, KeepFields, LivePiece, LiveText, Look, Mark,
    MoreFields, Person, Place, PlaceEnd, PlacePicture, Placement, Property, PutPicture, Reapply, Recall, Redo, Rename,
    Reroute, Restack, Revert, Revise, Rewrite, ShapeKind, StackPosition, Style, Text, Undo,
    apart::{EraseSeen, SpareText, TakeBack},
    history::{AnnounceRestore, EarlierChapter, OfferChapter},
    sheets::Pinning,
    sheets::{AddSheets, EditSheets, MOVED_MAX, NewSheet, Pin, ROW_LENGTH, Sheet, SheetMove},
    together::{Outlook, SELECTED_MAX, Selected},
    trimmed::{CropPicture, Cut, OfferTrimmed, ShownPart},
};
use bevy::prelude::*;
use bevy_quorum::{prelude::*, raft::LogIndex, wire};
use serde::{Deserialize, Deserializer, Serialize, Serializer, de::Error, ser::SerializeTuple};
use std::{collections::BTreeSet, marker::PhantomData};

/// A type of command or whisper.
#[derive(Clone, Copy)]
pub struct MessageType {
    pub name: &'static str,
    /// Returns the encoding of an extreme value.
    pub draw: fn(&mut Extremes) -> Vec<u8>,
    /// Sends any bytes under this type's name, unless there are too many.
    pub send: fn(&Room, Vec<u8>),
    /// Makes an app note in [`Arrived`] when it gets this type.
    pub watch: fn(&mut App),
}

/// The names of the commands that took effect, and of the whispers that were decoded.
#[derive(Resource, Default)]
pub struct Arrived(pub BTreeSet<&'static str>);

pub fn commands() -> Vec<MessageType> {
    vec![
        command::<Recall, 0>(|any| bytes((!any.rarely(), !any.rarely(), recalled(any)))),
        command::<ContinueStep, 0>(|_| bytes(())),
        command::<GiveHistory, 0>(|any| bytes(any.flip())),
        command::<OfferTrimmed, 0>(|any| bytes((shown_part(any), any.maybe(|any| picture(any).2)))),
        command::<OfferChapter, 0>(|any| {
            bytes((
                EarlierChapter { number: any.integer() as u32, state_at: any.maybe(Extremes::long).map(LogIndex) },
                picture(any).2,
            ))
        }),
        command::<AddStroke, 0>(|any| bytes((any.new_id(), any.flip(), any.stroke(), any.byte()))),
        command::<AddShape, 0>(|any| {
            let (shape, route) = (shape(any, Extremes::look), any.route());
            bytes((shape, any.rarely().then_some(route), any.maybe(Extremes::holds)))
        }),
        command::<AddShape, 0>(|any| bytes((line(any, Extremes::look), any.maybe(Extremes::route), Some(any.holds())))),
        command::<AddShape, 0>(short_text),
        command::<AddShape, 1>(|any| bytes((line(any, stored_look), any.maybe(Extremes::route)))),
        command::<AddShape, 2>(|any| bytes(shape(any, stored_look))),
        command::<PlacePicture, 0>(|any| bytes((picture(any), any.flip()))),
        command::<PutPicture, 0>(|any| bytes((picture(any), any.flip()))),
        command::<AddPicture, 0>(|any| bytes((picture(any), any.flip()))),
        command::<AddPicture, 1>(|any| bytes(picture(any))),
        command::<Revise, 0>(|any| bytes((ids(any), change(any), any.flip()))),
        command::<Place, 0>(|any| bytes((areas(any), any.flip()))),
        command::<PlaceEnd, 0>(|any| bytes((any.variant::<End>(), areas(any), any.flip()))),
        command::<Restack, 0>(|any| {
            let between = StackPosition::Between(any.id(), any.id());
            bytes((ids(any), any.pick(&[StackPosition::Top, StackPosition::Bottom, between]), any.flip()))
        }),
        command::<Rewrite, 0>(|any| bytes((rewrite(any), any.maybe(Extremes::area), any.flip()))),
        command::<Rewrite, 1>(|any| bytes(rewrite(any))),
        command::<KeepFields, 0>(|any| bytes(any.by_id(&[0], Extremes::fields))),
        command::<MoreFields, 0>(|any| bytes((any.id(), any.pick(&[0, 7, u32::MAX]), any.fields()))),
        command::<Assign, 0>(|any| {
            let id = if any.rarely() { ElementId::BOARD } else { any.id() };
            bytes(Assign { id, properties: any.list(&[0, 32, 33], property), continued: any.flip() })
        }),
        command::<CropPicture, 0>(|any| {
            let change = Assign { id: any.id(), properties: any.list(&[0, 32, 33], property), continued: any.flip() };
            bytes(CropPicture { file: any.picture.id(), change })
        }),
        command::<Append, 0>(|any| {
            let after = *blake3::hash(SHORT_TEXT.as_bytes()).as_bytes().first_chunk().unwrap();
            bytes(Append { id: if any.rarely() { any.id() } else { any.short_text }, after, more: any.text() })
        }),
        command::<Adopt, 0>(|any| {
            let label = any.maybe(|any| (any.id(), any.short(), (any.short() as i16, any.short() as i16)));
            bytes((any.id(), any.holds(), label))
        }),
        command::<Rename, 0>(|any| bytes(any.text())),
        command::<Reroute, 0>(|any| {
            let way = Assign { id: any.id(), properties: any.list(&[0, 33], property), continued: any.flip() };
            bytes(Reroute { between: [any.rarely().then(|| any.id()), None], way })
        }),
        command::<Revert, 0>(|_| bytes(Revert)),
        command::<Reapply, 0>(|_| bytes(Reapply)),
        command::<AnnounceRestore, 0>(|_| bytes(AnnounceRestore)),
        command::<TakeBack, 0>(|any| {
            let aspects = (0..8).flat_map(|_| [0_u8, 1, 3, 4].map(|aspect| (any.id(), aspect)));
            let step = Vec::from_iter(aspects);
            bytes((any.flip(), step))
        }),
        command::<SpareText, 0>(|any| {
            let id = if any.rarely() { any.new_id() } else { any.id() };
            bytes((
                id,
                [any.long(), 0],
                Content::tidied(SHORT_TEXT),
                any.variant::<ShapeKind>(),
                any.area(),
                any.look(),
            ))
        }),
        command::<EraseSeen, 0>(|any| bytes((any.by_id(&[0], Extremes::long), any.flip()))),
        command::<AddSheets, 0>(|any| {
            let sheet = |any: &mut Extremes| NewSheet {
                id: any.new_id(),
                sheet: Sheet { page: any.short() },
                area: any.area(),
                name: None,
            };
            let sheets = if any.rarely() { any.list(&[0, ROW_LENGTH + 1], sheet) } else { vec![sheet(any)] };
            let document = any.rarely().then(|| any.picture.clone());
            bytes(AddSheets { document, sheets, is_last: any.flip(), continued: any.flip() })
        }),
        command::<EditSheets, 0>(|any| [sheet_change(any), bytes(any.flip())].concat()),
        command::<Undo, 0>(|_| bytes(Undo)),
        command::<Redo, 0>(|_| bytes(Redo)),
        command::<Introduce, 0>(person),
    ]
}

pub fn whispers() -> Vec<MessageType> {
    vec![
        whisper::<Cursor>(|any| bytes((any.maybe(|any| (any.integer(), any.integer())), any.flip()))),
        // Pieces with the same id extend each other.
        whisper::<LivePiece>(|any| {
            bytes((any.pick(&[0, u64::MAX]), any.short(), any.stroke(), any.byte(), any.flip()))
        }),
        whisper::<Dragged>(|any| {
            let areas = any.by_id(&[0, DRAGGED_PART_MAX, DRAGGED_PART_MAX + 1], Extremes::area);
            let (number, moved_by) = (any.pick(&[0, u8::MAX]), (any.integer(), any.integer()));
            bytes(Dragged { number, moved_by, is_copying: any.flip(), areas })
        }),
        whisper::<LiveText>(|any| {
            let id = if any.flip() { any.id() } else { any.new_id() };
            bytes((id, any.variant::<ShapeKind>(), any.area(), any.look(), any.maybe(Extremes::text), any.rarely()))
        }),
        whisper::<Person>(person),
        whisper::<Outlook>(|any| {
            let area =
                |any: &mut Extremes| ((any.integer(), any.integer()), (any.integer() as u32, any.integer() as u32));
            let sight = any.maybe(area);
            let slide = any.maybe(area);
            bytes((sight, slide, any.maybe(|any| NodeId(any.long())), any.maybe(|any| any.integer() as u32)))
        }),
        whisper::<Selected>(|any| {
            let ids = any.list(&[0, SELECTED_MAX, SELECTED_MAX + 1], Extremes::id);
            bytes(if any.flip() { Selected::Elements(ids) } else { Selected::Within(any.area()) })
        }),
    ]
}

/// What an [`Append`] continues. It has to know the text.
const SHORT_TEXT: &str = "W";

/// The fields that all versions of [`AddShape`] begin with.
type Shape<L> = (ElementId, bool, ShapeKind, Area, L, Option<String>);

fn shape<L>(any: &mut Extremes, look: fn(&mut Extremes) -> L) -> Shape<L> {
    (any.new_id(), any.flip(), any.variant(), any.area(), look(any), any.maybe(Extremes::text))
}

fn line<L>(any: &mut Extremes, look: fn(&mut Extremes) -> L) -> Shape<L> {
    let kind = any.pick(&[ShapeKind::Arrow, ShapeKind::Arrow, ShapeKind::Line, ShapeKind::Polygon]);
    (any.new_id(), any.flip(), kind, any.area(), look(any), any.rarely().then(|| any.text()))
}

fn short_text(any: &mut Extremes) -> Vec<u8> {
    any.short_text = any.new_id();
    let (id, area, look, text) = (any.short_text, any.area(), Look::plain([0; 3], 16), Content::tidied(SHORT_TEXT));
    bytes(AddShape { id, continued: false, kind: ShapeKind::Text, area, look, text, route: None, holds: None })
}

/// Returns the eight parts that a look has in stored boards.
fn stored_look(any: &mut Extremes) -> impl Serialize + use<> {
    let Look { color, width, fill, opacity, line, is_sketchy, has_sharp_corners, text_size, .. } = any.look();
    (color, width, fill, opacity, line, is_sketchy, has_sharp_corners, text_size)
}

fn property(any: &mut Extremes) -> Property {
    let (look, level) = (any.look(), bytes(any.pick(&[i128::MIN, -1, 0, i128::MAX])));
    match any.below(16) {
        0 => Property::Shown(any.flip()),
        1 => Property::Area(any.area()),
        2 => Property::Look(look.into()),
        3 => Property::Level(wire::decode(&level, level.len()).unwrap()),
        4 => Property::Text(Content::tidied(&any.text())),
        5 => Property::Groups(any.groups()),
        6 => Property::Frame(any.maybe(Extremes::id)),
        7 | 8 => Property::Hold(any.variant(), any.maybe(Extremes::hold)),
        9 => Property::Route(any.maybe(Extremes::route).map(Box::new)),
        10 => Property::Background(look.fill),
        11 => Property::Link(any.maybe(Extremes::text).map(Into::into)),
        12 => Property::Crop(any.maybe(|any| Crop([(); 4].map(|()| any.short())))),
        13 => Property::Pin(any.maybe(|any| Box::new(Pin { sheet: any.id(), seen: any.area(), area: any.area() }))),
        _ => Property::LookPart(any.pick(&look.parts())),
    }
}

/// Returns a step that has erased a shape and changed something else, which the next `Revert` takes back.
fn recalled(any: &mut Extremes) -> Vec<u8> {
    let (id, writer, absent) = (any.new_id(), LogIndex(any.long()), None::<()>);
    let shape = crate::board::Shape {
        author: NodeId(any.long()),
        index: LogIndex(any.long()),
        kind: any.variant(),
        route: any.maybe(Extremes::route).map(Box::new),
    };
    let text = Text { content: Content::tidied(&any.name()), writer };
    let (file, sheet) = (any.maybe(|any| picture(any).2), any.maybe(|any| Sheet { page: any.short() }));
    let element = (
        (id, (absent, Some(shape), absent), Mark { shown: any.rarely(), writer }),
        (Some(Placement { area: any.area(), writer }), Some(Style::new(any.look())), absent, Some(text), absent),
        (file, absent, absent, absent, sheet, Pinning::default()),
    );
    let touches = vec![
        (id, property(any), LogIndex(any.long()), writer),
        (id, Property::Shown(true), LogIndex(any.long()), writer),
    ];
    let pictures = any.list(&[0, 2], |any| (any.id(), picture(any).2, Some(Crop([(); 4].map(|()| any.short())))));
    bytes((
        any.flip(),
        any.flip(),
        touches,
        vec![element],
        pictures,
        vec![(any.picture.id(), any.short())],
        any.rarely(),
    ))
}

fn shown_part(any: &mut Extremes) -> ShownPart {
    let cut = match any.flip() {
        true => Cut::Picture { id: any.id(), crop: None },
        false => Cut::Pages { shown: any.list(&[0, 3], Extremes::short).into_iter().collect(), last: any.short() },
    };
    ShownPart { file: any.picture.id(), cut }
}

/// Returns the number of a variant, followed by its fields.
fn sheet_change(any: &mut Extremes) -> Vec<u8> {
    match any.pick(&[0_u8, 1, 2, 3, 4]) {
        pin @ 0 => bytes((pin, areas(any), any.id(), any.area())),
        unpin @ 1 => bytes((unpin, areas(any))),
        moves @ 2 => bytes((
            moves,
            any.list(&[0, MOVED_MAX + 1], |any| SheetMove { id: any.id(), from: any.area(), to: any.area() }),
        )),
        reorder @ 3 => bytes((reorder, any.id(), any.id(), any.flip())),
        erase => bytes((erase, ids(any))),
    }
}

fn picture(any: &mut Extremes) -> (ElementId, Area, Blob) {
    let missing = Blob::of(&[], any.pick(&["png", "jpg", "exe"])).unwrap();
    (any.new_id(), any.area(), if any.rarely() { missing } else { any.picture.clone() })
}

fn ids(any: &mut Extremes) -> Vec<(ElementId, ())> {
    any.by_id(&[0, 400], |_| ())
}

fn areas(any: &mut Extremes) -> Vec<(ElementId, Area)> {
    any.by_id(&[0, 120], Extremes::area)
}

fn change(any: &mut Extremes) -> Change {
    let look = any.look().parts();
    match any.below(12) {
        0 => Change::Erase,
        1 => Change::Group(any.maybe(Extremes::long)),
        2 => Change::Lock(any.rarely()),
        3 => Change::Groups(any.groups()),
        4 => Change::Nest { group: any.long(), depth: any.byte() },
        5 => Change::Unnest(any.long()),
        6 => Change::Frame(any.maybe(Extremes::id)),
        _ => Change::Look(any.pick(&look)),
    }
}

fn rewrite(any: &mut Extremes) -> (ElementId, Option<String>, Area) {
    (any.id(), any.maybe(Extremes::text), any.area())
}

fn person(any: &mut Extremes) -> Vec<u8> {
    bytes((any.name(), any.maybe(Extremes::long)))
}

pub fn bytes(value: impl Serialize) -> Vec<u8> {
    wire::encode(&value).unwrap()
}

/// Describes a command in the version that is `AGE` before the current one.
fn command<T: Portable, const AGE: u16>(draw: fn(&mut Extremes) -> Vec<u8>) -> MessageType {
    let note = |app: &mut App| {
        app.add_observer(|_: On<Committed<T>>, mut arrived: ResMut<Arrived>| _ = arrived.0.insert(T::NAME));
    };
    let send = |room: &Room, bytes| _ = room.propose(&Raw::<T, AGE>(bytes, PhantomData));
    MessageType { name: T::NAME, draw, send, watch: note }
}

fn whisper<T: Portable>(draw: fn(&mut Extremes) -> Vec<u8>) -> MessageType {
    let note = |app: &mut App| {
        app.add_observer(|_: On<Whispered<T>>, mut arrived: ResMut<Arrived>| _ = arrived.0.insert(T::NAME));
    };
    MessageType { name: T::NAME, draw, send: send_whisper::<T>, watch: note }
}

pub fn send_whisper<T: Portable>(room: &Room, bytes: Vec<u8>) {
    let _ = room.whisper(&Raw::<T, 0>(bytes, PhantomData));
}

/// Any bytes, under the name of `T`.
struct Raw<T, const AGE: u16>(Vec<u8>, PhantomData<T>);

impl<T: Portable, const AGE: u16> Portable for Raw<T, AGE> {
    const NAME: &'static str = T::NAME;
    const VERSION: u16 = T::VERSION - AGE;
}

impl<T, const AGE: u16> Serialize for Raw<T, AGE> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        // Unlike a list, a tuple is encoded without its length.
        let mut tuple = serializer.serialize_tuple(self.0.len())?;
        self.0.iter().try_for_each(|byte| tuple.serialize_element(byte))?;
        tuple.end()
    }
}

impl<'de, T, const AGE: u16> Deserialize<'de> for Raw<T, AGE> {
    fn deserialize<D: Deserializer<'de>>(_: D) -> Result<Self, D::Error> {
        Err(D::Error::custom("receivers decode the real type"))
    }
}
