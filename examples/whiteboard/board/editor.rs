//! The shared entities of a board, and the rules by which commands change them.
//!
//! Each element is an entity with its [`ElementId`], its [`Mark`], and its [`Ink`], [`Shape`] or [`Picture`]. What
//! somebody changed about it is in [`Placement`], [`Style`] and [`Layer`]. Each person who has changed something is
//! another entity, with their undo history. An erased element is kept as long as somebody can bring it back.

use super::{
    AddPicture, AddShape, AddStroke, Adopt, Align, Appearance, Background, Binding, Connection, Drawn, ElementId,
    Extras, FileFields, KeepFields, Layer, LookChange, Mark, MoreFields, Origin, Picture, Placement, Shape, ShapeKind,
    Stroke, Style, Text, Typeface,
    apart::SpareText,
    codec,
    connection::Remains,
    edits::{self, Edit},
    element::{Aspect, Elements, Property},
    pages::{PAGE_LENGTH, PAGES_MAX, Page, PageId, Pages},
    shared_elements::{Originals, SharedElements},
    sheets::{AddSheets, Pin, Pinning, Sheet},
    steps::FirstEdit,
    undo::{Flipped, Rule, Timeline, Touch},
};
use bevy::prelude::*;
use bevy_quorum::{prelude::*, raft::LogIndex};
use bytes::Bytes;
use serde::{Deserialize, Serialize};

/// The maximum number of elements that a board shows.
pub const ELEMENTS_MAX: u32 = 100_000;
/// The maximum size of a board's encoded strokes, links and [`FileFields`] in bytes, including those of erased elements.
pub const BOARD_BYTES_MAX: u32 = 32 * 1024 * 1024;
/// The maximum cost of all shown elements. It suffices for a board that is full of ordinary ones.
pub const BOARD_COST_MAX: u64 = 200_000_000;
/// The maximum number of people with an undo history. Beyond that, the board drops the history that has been idle
/// longest.
pub const PEOPLE_MAX: usize = 256;

/// What somebody drew by hand. It never changes.
#[derive(Component, Clone, Debug, Serialize, Deserialize, Portable)]
#[component(immutable)]
pub struct Ink {
    pub author: NodeId,
    /// The log index of the command that drew the stroke.
    pub index: LogIndex,
    /// The stroke as compact bytes: see `codec`.
    pub encoded: Bytes,
    /// What the stroke costs to draw.
    pub cost: u32,
}

/// A person with an undo history.
#[derive(Component, Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, Portable)]
#[component(immutable)]
pub struct Artist(pub NodeId);

/// What the limits of a board count.
#[derive(Resource, Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize, Portable)]
pub struct Totals {
    /// The number of shown elements.
    pub shown: u32,
    /// The size of all encoded strokes, links and [`FileFields`].
    pub bytes: u32,
    /// What all shown elements cost to draw.
    pub cost: u64,
}

impl Ink {
    pub fn new(author: NodeId, index: LogIndex, stroke: &Stroke) -> Self {
        let cost = u32::try_from(stroke.cost()).unwrap_or(u32::MAX);
        Self { author, index, encoded: codec::encode(stroke).into(), cost }
    }
}

/// Everything that the handlers of the board's commands use.
pub type BoardParams<'w, 's> = (
    RoomCommands<'w>,
    (Lookup<'w, ElementId>, Shared<'w, 's, Originals>, Shared<'w, 's, &'static FileFields>),
    (
        Shared<'w, 's, &'static mut Mark>,
        Shared<'w, 's, &'static mut Placement>,
        Shared<'w, 's, &'static mut Style>,
        Shared<'w, 's, &'static mut Layer>,
        Shared<'w, 's, &'static mut Text>,
        Shared<'w, 's, &'static mut Binding>,
        Shared<'w, 's, &'static mut Extras>,
    ),
    (
        Shared<'w, 's, &'static mut Connection>,
        Shared<'w, 's, &'static mut Background>,
        Shared<'w, 's, &'static ElementId>,
        Shared<'w, 's, &'static Remains>,
        Shared<'w, 's, &'static Blob, With<Picture>>,
    ),
    (Shared<'w, 's, &'static mut Pinning>, Shared<'w, 's, &'static ElementId, With<Sheet>>),
    (Lookup<'w, Artist>, Shared<'w, 's, &'static mut Timeline>),
    (Lookup<'w, PageId>, Shared<'w, 's, &'static Page>),
    ResMut<'w, Totals>,
);

/// Changes a board on behalf of the author of a command.
pub struct Editor<'w, 's> {
    pub elements: SharedElements<'w, 's>,
    pub people: Lookup<'w, Artist>,
    pub timelines: Shared<'w, 's, &'static mut Timeline>,
    pub author: NodeId,
    pub index: LogIndex,
    serial: Serial,
    /// Whether the author can undo the command.
    is_step: bool,
}

impl<'w, 's> Editor<'w, 's> {
    pub fn new<T>(board: BoardParams<'w, 's>, command: &Decided<T>) -> Self {
        let (
            room,
            (ids, originals, fields),
            (marks, placements, styles, layers, texts, bindings, extras),
            (connections, backgrounds, identities, remains, files),
            (pinnings, sheets),
            (people, timelines),
            (page_ids, pages),
            totals,
        ) = board;
        let elements = SharedElements {
            room,
            ids,
            originals,
            fields,
            marks,
            placements,
            styles,
            layers,
            texts,
            bindings,
            extras,
            connections,
            backgrounds,
            identities,
            remains,
            files,
            lines: default(),
            pinnings,
            sheets,
            writing: default(),
            deleted: default(),
            page_ids,
            pages,
            totals,
            problem: None,
        };
        Self {
            elements,
            people,
            timelines,
            author: command.author,
            index: command.index,
            serial: command.serial,
            is_step: true,
        }
    }

    /// Draws a stroke on top.
    pub fn add_stroke(&mut self, add: &AddStroke) -> Result<(), Reject> {
        let ink = Ink::new(self.author, self.index, &add.stroke);
        self.elements.totals.bytes += ink.encoded.len() as u32;
        let cost = u64::from(ink.cost);
        match add.look() {
            Some(look) => self.add(add.id, cost, add.continued, (ink, Style::new(look))),
            None => self.add(add.id, cost, add.continued, ink),
        }
        .map(drop)
    }

    /// Adds a shape on top.
    pub fn add_shape(&mut self, add: &AddShape) -> Result<(), Reject> {
        self.spawn_shape(add).map(drop)
    }

    pub fn add_sheets(mut self, add: &AddSheets) -> Result<(), Reject> {
        // The history is written once, because a command doesn't see what it has spawned.
        self.is_step = false;
        let mut touched = Vec::new();
        for (frame, sheet) in add.frames(&self.elements).map_err(Reject::because)? {
            let entity = self.spawn_shape(&frame)?;
            if let Some(document) = &add.document {
                self.elements.room.insert(entity, document.clone());
            }
            self.elements.room.insert(entity, sheet);
            touched.push(edits::added(frame.id, self.index));
        }
        self.record(touched, add.continued);
        Ok(())
    }

    fn spawn_shape(&mut self, add: &AddShape) -> Result<SharedId, Reject> {
        let (author, index) = (self.author, self.index);
        let shape = Shape { author, index, kind: add.kind, route: add.route.clone() };
        let appearance =
            Appearance { area: Some(add.area), look: Some(add.look), text: add.text.as_ref(), connection: None };
        let drawn = add.area.is_valid().then(|| Drawn::new(Origin::Shape(&shape), appearance).ok()).flatten();
        let drawn = drawn.filter(Drawn::is_affordable).or_reject("the board can't show this shape")?;
        let cost = drawn.cost();
        let is_valid = add.holds.iter().flatten().flatten().all(|hold| hold.is_valid());
        if !is_valid || add.kind == ShapeKind::Polygon && add.route.is_none() {
            return Err(Reject::because("the board can't show this shape"));
        }
        let always = (shape, Placement { area: add.area, writer: index }, Style::new(add.look));
        let text = add.text.clone().map(|content| Text { content: Some(content), writer: index });
        match (text, add.connection(index)) {
            (Some(text), Some(connection)) => self.add(add.id, cost, add.continued, (always, text, connection)),
            (Some(text), None) => self.add(add.id, cost, add.continued, (always, text)),
            (None, Some(connection)) => self.add(add.id, cost, add.continued, (always, connection)),
            (None, None) => self.add(add.id, cost, add.continued, always),
        }
    }

    /// Adds a picture beneath everything that is drawn.
    pub fn add_picture(&mut self, add: &AddPicture, cost: u32, files_max: usize) -> Result<(), Reject> {
        if !Picture::is_valid_area(add.area) || !Picture::KINDS.contains(&add.file.kind()) {
            return Err(Reject::because("the board can't show this picture"));
        }
        if !self.elements.has_space_for(add.file.id(), files_max) {
            return Err(Reject::because(format!("a board can show at most {files_max} different pictures")));
        }
        let picture = Picture { author: self.author, index: self.index, area: add.area, cost };
        self.add(add.id, cost.into(), add.continued, (picture, add.file.clone())).map(drop)
    }

    /// Keeps what a file says about elements that the author has added.
    pub fn keep_fields(&mut self, keep: &KeepFields) -> Result<(), Reject> {
        let elements = &mut self.elements;
        for (id, fields) in keep.entries() {
            let Some(entity) = elements.ids.get(id) else { continue };
            let author = elements.originals.get(entity).ok().and_then(Origin::of).map(Origin::author);
            if author == Some(self.author) && elements.fields.get(entity).is_err() {
                elements.totals.bytes += fields.as_str().len() as u32;
                elements.room.insert(entity, fields.clone());
            }
        }
        self.make_space();
        self.elements.check()
    }

    /// Continues the fields of an element that the author has added.
    pub fn more_fields(&mut self, more: &MoreFields) -> Result<(), Reject> {
        let elements = &mut self.elements;
        let Some(entity) = elements.ids.get(&more.id) else { return Ok(()) };
        let author = elements.originals.get(entity).ok().and_then(Origin::of).map(Origin::author);
        let longer = elements.fields.get(entity).ok().and_then(|kept| more.after(kept));
        if let Some(longer) = longer.filter(|_| author == Some(self.author)) {
            elements.totals.bytes += more.more.len() as u32;
            elements.room.insert(entity, longer);
        }
        self.make_space();
        self.elements.check()
    }

    /// Connects a line of a stored board. That counts as a part of the command that added the line.
    pub fn adopt(&mut self, adopt: &Adopt) -> Result<(), Reject> {
        let elements = &mut self.elements;
        let Some(entity) = elements.ids.get(&adopt.id).filter(|it| elements.connections.get(*it).is_err()) else {
            return Ok(());
        };
        let line = elements.originals.get(entity).ok().and_then(|(_, shape, _)| shape.filter(|it| it.kind.is_line()));
        let Some(added) = line.map(|line| line.index) else { return Ok(()) };
        let mut connection = Connection::new(adopt.holds.map(|hold| hold.filter(|hold| hold.is_valid())), added);
        let label = adopt.label.filter(|label| elements.is_shown(label.id) && elements.is_shown(adopt.id));
        let label = label.filter(|_| elements.texts.get(entity).is_err()).and_then(|label| {
            let text = elements.ids.get(&label.id)?;
            elements.originals.get(text).ok()?.1.filter(|shape| shape.kind == ShapeKind::Text)?;
            Some((label, elements.property(label.id, Aspect::Text)?, elements.style(text)?.look))
        });
        if let Some((label, (text, writer), look)) = label {
            let typeface = if look.is_sketchy { Typeface::Hand } else { Typeface::Sans };
            let changes = [
                LookChange::TextSize(label.text_size),
                LookChange::LabelColor(Some(look.color)),
                LookChange::Typeface(Some(typeface)),
                LookChange::TextAlign(Some(Align::Start)),
            ];
            let style = elements.style(entity).or_reject("the line has no look")?;
            let style = changes.into_iter().fold(style, |style, change| style.with(&Property::LookPart(change), added));
            elements.room.insert(entity, style);
            elements.set(adopt.id, text, writer);
            elements.set(label.id, Property::Shown(false), self.index);
            connection.label_offset = label.offset;
        }
        elements.room.insert(entity, connection);
        elements.check()
    }

    fn add(&mut self, id: ElementId, cost: u64, continued: bool, original: impl Bundle) -> Result<SharedId, Reject> {
        if self.elements.ids.get(&id).is_some() {
            return Err(Reject::because("this is already on the board"));
        }
        self.make_space();
        let totals = &mut self.elements.totals;
        (totals.shown, totals.cost) = (totals.shown + 1, totals.cost + cost);
        self.elements.check()?;
        let entity = self.elements.room.spawn((id, original, Mark { shown: true, writer: self.index }));
        if self.is_step {
            self.record(vec![edits::added(id, self.index)], continued);
        }
        Ok(entity)
    }

    /// Keeps somebody else's version of a text. The author's undo leaves it there.
    pub fn spare_text(mut self, spare: &SpareText) -> Result<(), Reject> {
        self.is_step = false;
        let elements = &mut self.elements;
        let Some(entity) = elements.ids.get(&spare.id) else { return self.add_shape(&spare.substitute()) };
        let Some(kind) = elements.originals.get(entity)?.1.map(|shape| shape.kind) else { return Ok(()) };
        if !elements.is_shown(spare.id) {
            // Its text needs no copy, because somebody has seen and erased it.
            elements.set(spare.id, Property::Shown(true), self.index);
            return elements.check();
        }
        let Some(copy) = spare.copy(elements, kind) else { return Ok(()) };
        let entity = self.spawn_shape(&copy)?;
        if let Some(pin) = self.elements.pin(spare.id) {
            self.elements
                .room
                .insert(entity, Pinning { pin: Some(Pin { area: copy.area, ..pin }), writer: self.index });
        }
        Ok(())
    }

    /// Changes the elements that are still shown.
    pub fn edit(&mut self, edit: &dyn Edit) -> Result<(), Reject> {
        let touched = edits::apply(edit, &mut self.elements, self.index);
        self.elements.check()?;
        if !touched.is_empty() {
            self.make_space();
            let person = self.record(touched, edit.is_continued());
            if !edit.is_continued() {
                self.elements.room.insert(person, FirstEdit(self.serial));
            }
            return Ok(());
        }
        // Somebody else may also have made the same change.
        let changes = edit.changes(&self.elements, self.index);
        let is_there = changes.iter().any(|(id, property)| edits::applies(&self.elements, *id, property));
        if is_there { Ok(()) } else { Err(Reject::because("somebody else erased it first")) }
    }

    /// Undoes the author's latest action that can be undone.
    pub fn undo(&mut self, rule: &Rule) -> Result<(), Reject> {
        self.step(Timeline::undo, rule).or_reject("there is nothing to undo")?;
        self.elements.check()
    }

    /// Redoes the author's latest undone action.
    pub fn redo(&mut self, rule: &Rule) -> Result<(), Reject> {
        self.step(Timeline::redo, rule).or_reject("there is nothing to redo")?;
        self.elements.check()
    }

    fn step(&mut self, step: fn(&mut Timeline, &mut dyn Pages, LogIndex, &Rule) -> Flipped, rule: &Rule) -> Option<()> {
        let person = self.people.get(&Artist(self.author))?;
        let mut timeline = self.timelines.get_mut(person).ok()?;
        step(&mut timeline, &mut self.elements, self.index, rule).has_changed.then_some(())
    }

    /// Adds an action to its author's undo history. Returns the entity of that.
    fn record(&mut self, touched: Vec<Touch>, continued: bool) -> SharedId {
        if let Some(person) = self.people.get(&Artist(self.author))
            && let Ok(mut timeline) = self.timelines.get_mut(person)
        {
            let forgotten = timeline.record(touched, &mut self.elements, self.index, continued);
            self.elements.delete_unreachable(forgotten);
            return person;
        }
        let mut timeline = Timeline::default();
        timeline.record(touched, &mut self.elements, self.index, continued);
        let person = self.elements.room.spawn((Artist(self.author), timeline));
        if self.people.len() >= PEOPLE_MAX
            && let Some((idle, _)) = self.timelines.iter().min_by_key(|(_, timeline)| timeline.last())
        {
            self.forget(idle);
            self.elements.room.despawn(idle);
        }
        person
    }

    /// Drops histories with large actions while there are too many pages, or while erased elements fill the board. The
    /// author's own history goes last.
    fn make_space(&mut self) {
        let erased = self.elements.ids.len().saturating_sub(self.elements.totals.shown as usize);
        let mut pages = self.elements.page_ids.len();
        while pages > PAGES_MAX || erased >= PAGE_LENGTH && self.elements.totals.bytes > BOARD_BYTES_MAX {
            let author = self.people.get(&Artist(self.author));
            let large = self.timelines.iter().filter(|(_, timeline)| timeline.count_pages() > 0);
            let large = large.filter(|(_, timeline)| pages > PAGES_MAX || timeline.keeps_erased(&self.elements));
            let idle = large.min_by_key(|(person, timeline)| (Some(*person) == author, timeline.last()));
            let Some((person, timeline)) = idle else { return };
            pages -= timeline.count_pages();
            self.forget(person);
        }
    }

    fn forget(&mut self, person: SharedId) {
        if let Ok(mut timeline) = self.timelines.get_mut(person) {
            let forgotten = timeline.clear(&mut self.elements);
            self.elements.delete_unreachable(forgotten);
        }
    }
}
