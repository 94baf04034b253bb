//! The shared entities of a board, and the rules by which commands change them.
//!
//! Each element is an entity with its [`ElementId`], its [`Mark`], and its [`Ink`], [`Shape`] or [`Picture`]. What
//! somebody changed about it is in [`Placement`], [`Style`] and [`Layer`]. Each person who has changed something is
//! another entity, with their undo history. An erased element is kept as long as somebody can bring it back.

use super::{
    AddPicture, AddShape, AddStroke, Appearance, Binding, Drawn, ElementId, FileFields, KeepFields, Layer, Level, Mark,
    Origin, Picture, Placement, Shape, Stroke, Style, Text, codec,
    edits::{self, Edit},
    element::{Aspect, Elements, Property},
    pages::{PAGE_LENGTH, PAGES_MAX, Page, PageId, Pages},
    undo::{Timeline, Touch},
};
use bevy::{ecs::component::Mutable, prelude::*};
use bevy_quorum::{prelude::*, raft::LogIndex, state::SharedValue};
use bytes::Bytes;
use serde::{Deserialize, Serialize};

/// The maximum number of elements that a board shows.
pub const ELEMENTS_MAX: u32 = 100_000;
/// The maximum size of a board's encoded strokes and [`FileFields`] in bytes, including those of erased elements.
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
    /// The size of all encoded strokes and [`FileFields`].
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

/// What an element was when it was added.
type Originals = (Option<&'static Ink>, Option<&'static Shape>, Option<&'static Picture>);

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
    ),
    (Lookup<'w, Artist>, Shared<'w, 's, &'static mut Timeline>),
    (Lookup<'w, PageId>, Shared<'w, 's, &'static Page>),
    ResMut<'w, Totals>,
);

/// Changes a board on behalf of the author of a command.
pub struct Editor<'w, 's> {
    elements: SharedElements<'w, 's>,
    people: Lookup<'w, Artist>,
    timelines: Shared<'w, 's, &'static mut Timeline>,
    author: NodeId,
    index: LogIndex,
}

/// The elements, by the ids that their authors gave them.
struct SharedElements<'w, 's> {
    room: RoomCommands<'w>,
    ids: Lookup<'w, ElementId>,
    originals: Shared<'w, 's, Originals>,
    fields: Shared<'w, 's, &'static FileFields>,
    marks: Shared<'w, 's, &'static mut Mark>,
    placements: Shared<'w, 's, &'static mut Placement>,
    styles: Shared<'w, 's, &'static mut Style>,
    layers: Shared<'w, 's, &'static mut Layer>,
    texts: Shared<'w, 's, &'static mut Text>,
    bindings: Shared<'w, 's, &'static mut Binding>,
    page_ids: Lookup<'w, PageId>,
    pages: Shared<'w, 's, &'static Page>,
    totals: ResMut<'w, Totals>,
    /// Why the command has to be rejected.
    problem: Option<Reject>,
}

impl<'w, 's> Editor<'w, 's> {
    pub fn new<T>(board: BoardParams<'w, 's>, command: &Decided<T>) -> Self {
        let (
            room,
            (ids, originals, fields),
            (marks, placements, styles, layers, texts, bindings),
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
            page_ids,
            pages,
            totals,
            problem: None,
        };
        Self { elements, people, timelines, author: command.author, index: command.index }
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
    }

    /// Adds a shape on top.
    pub fn add_shape(&mut self, add: &AddShape) -> Result<(), Reject> {
        let (author, index) = (self.author, self.index);
        let shape = Shape { author, index, kind: add.kind, route: add.route.clone() };
        let appearance = Appearance { area: Some(add.area), look: Some(add.look), text: add.text.as_ref() };
        let drawn = add.area.is_valid().then(|| Drawn::new(Origin::Shape(&shape), appearance).ok()).flatten();
        let drawn = drawn.filter(Drawn::is_affordable).or_reject("the board can't show this shape")?;
        let cost = drawn.cost();
        let placement = Placement { area: add.area, writer: index };
        let style = Style::new(add.look);
        match add.text.clone() {
            Some(content) => {
                let text = Text { content: Some(content), writer: index };
                self.add(add.id, cost, add.continued, (shape, placement, style, text))
            }
            None => self.add(add.id, cost, add.continued, (shape, placement, style)),
        }
    }

    /// Adds a picture beneath everything that is drawn.
    pub fn add_picture(&mut self, add: &AddPicture) -> Result<(), Reject> {
        if !Picture::is_valid_area(add.area) || !Picture::KINDS.contains(&add.file.kind()) {
            return Err(Reject::because("the board can't show this picture"));
        }
        let picture = Picture { author: self.author, index: self.index, area: add.area };
        self.add(add.id, Picture::COST, add.continued, (picture, add.file.clone()))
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

    fn add(&mut self, id: ElementId, cost: u64, continued: bool, original: impl Bundle) -> Result<(), Reject> {
        if self.elements.ids.get(&id).is_some() {
            return Err(Reject::because("this is already on the board"));
        }
        self.make_space();
        let totals = &mut self.elements.totals;
        (totals.shown, totals.cost) = (totals.shown + 1, totals.cost + cost);
        self.elements.check()?;
        self.elements.room.spawn((id, original, Mark { shown: true, writer: self.index }));
        self.record(vec![edits::added(id, self.index)], continued);
        Ok(())
    }

    /// Changes the elements that are still shown.
    pub fn edit(&mut self, edit: &dyn Edit) -> Result<(), Reject> {
        let touched = edits::apply(edit, &mut self.elements, self.index);
        self.elements.check()?;
        if !touched.is_empty() {
            self.make_space();
            self.record(touched, edit.is_continued());
            return Ok(());
        }
        // Somebody else may also have made the same change.
        let changes = edit.changes(&self.elements, self.index);
        let is_there = changes.iter().any(|(id, _)| self.elements.is_shown(*id));
        if is_there { Ok(()) } else { Err(Reject::because("somebody else erased it first")) }
    }

    /// Undoes the author's latest action that can be undone.
    pub fn undo(&mut self) -> Result<(), Reject> {
        self.step(Timeline::undo).or_reject("there is nothing to undo")?;
        self.elements.check()
    }

    /// Redoes the author's latest undone action.
    pub fn redo(&mut self) -> Result<(), Reject> {
        self.step(Timeline::redo).or_reject("there is nothing to redo")?;
        self.elements.check()
    }

    fn step(&mut self, step: fn(&mut Timeline, &mut dyn Pages, LogIndex) -> bool) -> Option<()> {
        let person = self.people.get(&Artist(self.author))?;
        let mut timeline = self.timelines.get_mut(person).ok()?;
        step(&mut timeline, &mut self.elements, self.index).then_some(())
    }

    /// Adds an action to its author's undo history.
    fn record(&mut self, touched: Vec<Touch>, continued: bool) {
        let person = self.people.get(&Artist(self.author));
        if let Some(mut timeline) = person.and_then(|person| self.timelines.get_mut(person).ok()) {
            let forgotten = timeline.record(touched, &mut self.elements, self.index, continued);
            return self.elements.delete_unreachable(forgotten);
        }
        let mut timeline = Timeline::default();
        timeline.record(touched, &mut self.elements, self.index, continued);
        self.elements.room.spawn((Artist(self.author), timeline));
        if self.people.len() >= PEOPLE_MAX {
            let idle = self.timelines.iter().min_by_key(|(_, timeline)| timeline.last());
            let Some((idle, _)) = idle else { return };
            self.forget(idle);
            self.elements.room.despawn(idle);
        }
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

impl SharedElements<'_, '_> {
    /// Returns an error if the board is too full, or if an element can't be changed like this.
    fn check(&mut self) -> Result<(), Reject> {
        let Totals { shown, bytes, cost } = *self.totals;
        let fits = shown <= ELEMENTS_MAX && bytes <= BOARD_BYTES_MAX && cost <= BOARD_COST_MAX;
        match self.problem.take() {
            Some(problem) => Err(problem),
            None if fits => Ok(()),
            None => Err(Reject::because("the board is full")),
        }
    }

    fn style(&self, entity: SharedId) -> Option<Style> {
        let original = || Drawn::new(Origin::of(self.originals.get(entity).ok()?)?, Appearance::default()).ok();
        self.styles.get(entity).ok().copied().or_else(|| Some(Style::new(original()?.look)))
    }

    fn binding(&self, entity: SharedId) -> Binding {
        self.bindings.get(entity).ok().copied().unwrap_or_default()
    }

    /// Returns what an element costs to draw if `change` is made. Returns `None` if it can't be drawn then.
    fn cost(&self, entity: SharedId, change: Option<&Property>) -> Option<u64> {
        let (placement, style) = (self.placements.get(entity).ok(), self.styles.get(entity).ok());
        let text = self.texts.get(entity).ok();
        let mut appearance = Appearance {
            area: placement.map(|placement| placement.area),
            look: style.map(|style| style.look),
            text: text.and_then(|text| text.content.as_ref()),
        };
        match change {
            Some(Property::Area(area)) => appearance.area = Some(*area),
            Some(Property::Look(look)) => appearance.look = Some(*look),
            Some(Property::Text(text)) => appearance.text = text.as_ref(),
            _ => {}
        }
        let is_original = appearance.area.is_none() && appearance.look.is_none();
        match self.originals.get(entity).ok()? {
            (Some(ink), ..) if is_original => Some(u64::from(ink.cost)),
            originals => {
                let drawn = Drawn::new(Origin::of(originals)?, appearance).ok()?;
                drawn.is_affordable().then(|| drawn.cost())
            }
        }
    }

    /// Updates the totals for an element that will look different.
    fn count_change(&mut self, entity: SharedId, change: &Property) {
        let before = self.cost(entity, None).unwrap_or(0);
        match self.cost(entity, Some(change)) {
            Some(after) => self.totals.cost = (self.totals.cost + after).saturating_sub(before),
            None => self.problem = Some(Reject::because("the board can't show this so large or so far away")),
        }
    }

    fn set_shown(&mut self, entity: SharedId, shown: bool, writer: LogIndex) {
        let cost = self.cost(entity, None).unwrap_or(0);
        let Ok(mut mark) = self.marks.get_mut(entity) else { return };
        let totals = &mut self.totals;
        match (mark.shown, shown) {
            (false, true) => (totals.shown, totals.cost) = (totals.shown + 1, totals.cost + cost),
            (true, false) => (totals.shown, totals.cost) = (totals.shown - 1, totals.cost.saturating_sub(cost)),
            _ => {}
        }
        *mark = Mark { shown, writer };
    }

    /// Deletes the erased elements of forgotten actions, which nobody can bring back.
    fn delete_unreachable(&mut self, forgotten: Vec<Touch>) {
        for touch in forgotten.iter().filter(|touch| touch.before == Property::Shown(true)) {
            let Some(entity) = self.ids.get(&touch.id) else { continue };
            if self.marks.get(entity).is_ok_and(|mark| !mark.shown && mark.writer == touch.writer) {
                let ink = self.originals.get(entity).ok().and_then(|(ink, ..)| ink);
                let fields = self.fields.get(entity).map_or(0, |fields| fields.as_str().len());
                self.totals.bytes -= (ink.map_or(0, |ink| ink.encoded.len()) + fields) as u32;
                self.room.despawn(entity);
            }
        }
    }
}

impl Elements for SharedElements<'_, '_> {
    fn property(&self, id: ElementId, aspect: Aspect) -> Option<(Property, LogIndex)> {
        let entity = self.ids.get(&id)?;
        let origin = || Origin::of(self.originals.get(entity).ok()?);
        let original = || Drawn::new(origin()?, Appearance::default()).ok();
        Some(match aspect {
            Aspect::Shown => self.marks.get(entity).ok().map(|mark| (Property::Shown(mark.shown), mark.writer))?,
            Aspect::Area => match self.placements.get(entity) {
                Ok(placement) => (Property::Area(placement.area), placement.writer),
                Err(_) => (Property::Area(original()?.area), origin()?.index()),
            },
            Aspect::Look | Aspect::LookPart(_) => self.style(entity)?.property(aspect)?,
            Aspect::Level => match self.layers.get(entity) {
                Ok(layer) => (Property::Level(layer.level), layer.writer),
                Err(_) => (Property::Level(Level::new(origin()?.index())), origin()?.index()),
            },
            Aspect::Ties | Aspect::Group | Aspect::Locked => self.binding(entity).property(aspect),
            Aspect::Text => match (self.texts.get(entity), origin()?) {
                (Ok(text), _) => (Property::Text(text.content.clone()), text.writer),
                (Err(_), Origin::Shape(shape)) if shape.kind.can_have_text() => (Property::Text(None), shape.index),
                _ => return None,
            },
        })
    }

    fn set(&mut self, id: ElementId, property: Property, writer: LogIndex) {
        let Some(entity) = self.ids.get(&id) else { return };
        if matches!(property, Property::Area(_) | Property::Text(_)) {
            self.count_change(entity, &property);
        }
        match property {
            Property::Shown(shown) => self.set_shown(entity, shown, writer),
            Property::Area(area) => {
                put(&mut self.placements, &mut self.room, entity, Placement { area, writer });
            }
            Property::Look(_) | Property::LookPart(_) => {
                let Some(style) = self.style(entity).map(|style| style.with(&property, writer)) else { return };
                self.count_change(entity, &Property::Look(style.look));
                put(&mut self.styles, &mut self.room, entity, style);
            }
            Property::Level(level) => put(&mut self.layers, &mut self.room, entity, Layer { level, writer }),
            Property::Ties(_) | Property::Group(_) | Property::Locked(_) => {
                let binding = self.binding(entity).with(&property, writer);
                put(&mut self.bindings, &mut self.room, entity, binding);
            }
            Property::Text(content) => put(&mut self.texts, &mut self.room, entity, Text { content, writer }),
        }
    }
}

impl Pages for SharedElements<'_, '_> {
    fn page(&self, id: PageId) -> &[Touch] {
        self.page_ids.get(&id).and_then(|entity| self.pages.get(entity).ok()).map_or(&[], |page| &page.0)
    }

    fn add_page(&mut self, id: PageId, page: Page) {
        self.room.spawn((id, page));
    }

    fn remove_page(&mut self, id: PageId) {
        if let Some(entity) = self.page_ids.get(&id) {
            self.room.despawn(entity);
        }
    }
}

/// Changes a component, or adds it.
fn put<C: Component<Mutability = Mutable> + SharedValue>(
    components: &mut Shared<&'static mut C>,
    room: &mut RoomCommands,
    entity: SharedId,
    value: C,
) {
    match components.get_mut(entity) {
        Ok(mut component) => *component = value,
        Err(_) => room.insert(entity, value),
    }
}
