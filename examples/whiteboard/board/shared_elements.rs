//! The shared entities of a board's elements, as handlers read and change them.

use super::{
    Appearance, Area, Background, Binding, Connection, Content, Crop, Drawn, ElementId, Extras, FileFields, Ink, Layer,
    Level, Look, Mark, Origin, Picture, Placement, Shape, Style, Text,
    connection::Remains,
    editor::{BOARD_BYTES_MAX, BOARD_COST_MAX, ELEMENTS_MAX, Totals},
    element::{Aspect, Elements, Property},
    pages::{Page, PageId, Pages},
    sheets::{Pinning, Sheet},
    undo::Touch,
};
use bevy::{ecs::component::Mutable, prelude::*};
use bevy_quorum::{blobs::BlobId, prelude::*, raft::LogIndex, state::SharedValue};
use std::{
    cell::OnceCell,
    collections::{BTreeMap, BTreeSet},
};

/// What an element was when it was added.
pub type Originals = (Option<&'static Ink>, Option<&'static Shape>, Option<&'static Picture>);

/// The elements, by the ids that their authors gave them.
pub struct SharedElements<'w, 's> {
    pub room: RoomCommands<'w>,
    pub ids: Lookup<'w, ElementId>,
    pub originals: Shared<'w, 's, Originals>,
    pub fields: Shared<'w, 's, &'static FileFields>,
    pub marks: Shared<'w, 's, &'static mut Mark>,
    pub placements: Shared<'w, 's, &'static mut Placement>,
    pub styles: Shared<'w, 's, &'static mut Style>,
    pub layers: Shared<'w, 's, &'static mut Layer>,
    pub texts: Shared<'w, 's, &'static mut Text>,
    pub bindings: Shared<'w, 's, &'static mut Binding>,
    pub extras: Shared<'w, 's, &'static mut Extras>,
    pub pinnings: Shared<'w, 's, &'static mut Pinning>,
    pub sheets: Shared<'w, 's, &'static ElementId, With<Sheet>>,
    pub connections: Shared<'w, 's, &'static mut Connection>,
    pub backgrounds: Shared<'w, 's, &'static mut Background>,
    pub identities: Shared<'w, 's, &'static ElementId>,
    pub remains: Shared<'w, 's, &'static Remains>,
    pub files: Shared<'w, 's, &'static Blob, With<Picture>>,
    /// The lines that were bound to each shape when the command first needed to know.
    pub lines: OnceCell<BTreeMap<ElementId, Vec<ElementId>>>,
    /// The same for the elements that were pinned to each sheet.
    pub writing: OnceCell<BTreeMap<ElementId, Vec<ElementId>>>,
    /// The elements that this command has deleted. They are there until it ends.
    pub deleted: BTreeSet<ElementId>,
    pub page_ids: Lookup<'w, PageId>,
    pub pages: Shared<'w, 's, &'static Page>,
    pub totals: ResMut<'w, Totals>,
    /// Why the command has to be rejected.
    pub problem: Option<Reject>,
}

/// A new value of something on which an element's cost depends.
#[derive(Clone, Copy)]
enum Changed<'a> {
    Area(Area),
    Look(Look),
    Text(Option<&'a Content>),
    Connection(&'a Connection),
}

impl SharedElements<'_, '_> {
    /// Returns an error if the board is too full, or if an element can't be changed like this.
    pub fn check(&mut self) -> Result<(), Reject> {
        let Totals { shown, bytes, cost } = *self.totals;
        let fits = shown <= ELEMENTS_MAX && bytes <= BOARD_BYTES_MAX && cost <= BOARD_COST_MAX;
        match self.problem.take() {
            Some(problem) => Err(problem),
            None if fits => Ok(()),
            None => Err(Reject::because("the board is full")),
        }
    }

    pub fn style(&self, entity: SharedId) -> Option<Style> {
        let original = || Drawn::new(Origin::of(self.originals.get(entity).ok()?)?, Appearance::default()).ok();
        self.styles.get(entity).ok().copied().or_else(|| Some(Style::new(original()?.look)))
    }

    fn binding(&self, entity: SharedId) -> Binding {
        self.bindings.get(entity).ok().copied().unwrap_or_default()
    }

    fn extras(&self, entity: SharedId) -> Extras {
        self.extras.get(entity).ok().cloned().unwrap_or_default()
    }

    /// Returns `None` unless the element is a line.
    fn connection(&self, entity: SharedId) -> Option<Connection> {
        self.originals.get(entity).ok()?.1.filter(|shape| shape.kind.is_line())?;
        Some(self.connections.get(entity).ok().cloned().unwrap_or_default())
    }

    fn lines(&self) -> &BTreeMap<ElementId, Vec<ElementId>> {
        self.lines.get_or_init(|| {
            let mut lines: BTreeMap<_, Vec<_>> = BTreeMap::new();
            for (entity, connection) in self.connections.iter() {
                for hold in connection.holds.iter().flatten() {
                    lines.entry(hold.shape).or_default().extend(self.identities.get(entity).ok());
                }
            }
            lines
        })
    }

    fn writing(&self) -> &BTreeMap<ElementId, Vec<ElementId>> {
        self.writing.get_or_init(|| {
            let mut writing: BTreeMap<_, Vec<_>> = BTreeMap::new();
            for (entity, pin) in self.pinnings.iter().filter_map(|(entity, pinning)| Some((entity, pinning.pin?))) {
                writing.entry(pin.sheet).or_default().extend(self.identities.get(entity).ok());
            }
            writing
        })
    }

    /// Returns whether the board has space for a picture with this file.
    pub fn has_space_for(&self, file: BlobId, files_max: usize) -> bool {
        let shown = self.files.iter().filter(|(entity, _)| self.marks.get(*entity).is_ok_and(|mark| mark.shown));
        let mut others = BTreeSet::new();
        shown.map(|(_, other)| other.id()).any(|other| others.insert(other) && other == file)
            || others.len() < files_max
    }

    /// Returns what an element costs to draw if `change` is made. Returns `None` if it can't be drawn then.
    fn cost(&self, entity: SharedId, change: Option<Changed>) -> Option<u64> {
        let (placement, style) = (self.placements.get(entity).ok(), self.styles.get(entity).ok());
        let text = self.texts.get(entity).ok();
        let mut appearance = Appearance {
            area: placement.map(|placement| placement.area),
            look: style.map(|style| style.look),
            text: text.and_then(|text| text.content.as_ref()),
            connection: self.connections.get(entity).ok(),
        };
        match change {
            Some(Changed::Area(area)) => appearance.area = Some(area),
            Some(Changed::Look(look)) => appearance.look = Some(look),
            Some(Changed::Text(text)) => appearance.text = text,
            Some(Changed::Connection(connection)) => appearance.connection = Some(connection),
            None => {}
        }
        let is_original = appearance.area.is_none() && appearance.look.is_none();
        match self.originals.get(entity).ok()? {
            (Some(ink), ..) if is_original => Some(u64::from(ink.cost)),
            originals => {
                let drawn = Drawn::new(Origin::of(originals)?, appearance).ok()?;
                drawn.is_affordable().then(|| originals.2.map_or_else(|| drawn.cost(), |picture| picture.cost.into()))
            }
        }
    }

    /// Updates the totals for an element that will look different.
    fn count_change(&mut self, entity: SharedId, change: Changed) {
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

    /// Deletes the erased elements of forgotten actions, which nobody can bring back. A shape remains until no line takes
    /// its place from it.
    pub fn delete_unreachable(&mut self, forgotten: Vec<Touch>) {
        let erased = forgotten.iter().filter(|touch| touch.before == Property::Shown(true));
        let mut erased: Vec<_> = erased.map(|touch| (touch.id, touch.writer)).collect();
        if erased.is_empty() {
            return;
        }
        let remains =
            self.remains.iter().filter_map(|(entity, it)| Some((*self.identities.get(entity).ok()?, it.writer)));
        let remains: Vec<_> = remains.filter(|(id, _)| !self.lines().contains_key(id)).collect();
        erased.extend(remains);
        for (id, writer) in erased {
            let Some(entity) = self.ids.get(&id) else { continue };
            if self.marks.get(entity).is_ok_and(|mark| !mark.shown && mark.writer == writer) && self.deleted.insert(id)
            {
                let ink = self.originals.get(entity).ok().and_then(|(ink, ..)| ink);
                if ink.is_none() && self.lines().contains_key(&id) {
                    self.room.insert(entity, Remains { writer });
                    continue;
                }
                self.totals.bytes -= self.bytes_of(entity);
                self.room.despawn(entity);
            }
        }
    }

    /// Deletes all erased elements. Of a shape that a shown line takes its place from, the outline remains.
    pub fn delete_erased(&mut self) {
        let erased = self.marks.iter().filter(|(_, mark)| !mark.shown).map(|(entity, mark)| (entity, mark.writer));
        for (entity, writer) in Vec::from_iter(erased) {
            self.totals.bytes -= self.bytes_of(entity);
            let lines = self.identities.get(entity).ok().and_then(|id| self.lines().get(id));
            let is_held = lines.is_some_and(|lines| lines.iter().any(|line| self.is_shown(*line)));
            if is_held && self.originals.get(entity).is_ok_and(|(ink, ..)| ink.is_none()) {
                self.room.remove::<Text>(entity);
                self.room.remove::<FileFields>(entity);
                self.room.remove::<Extras>(entity);
                self.room.remove::<Blob>(entity);
                self.room.insert(entity, Remains { writer });
            } else {
                self.room.despawn(entity);
            }
        }
    }

    /// Returns what an element counts towards the board's size.
    pub fn bytes_of(&self, entity: SharedId) -> u32 {
        let ink = self.originals.get(entity).ok().and_then(|(ink, ..)| ink).map_or(0, |ink| ink.encoded.len());
        let fields = self.fields.get(entity).map_or(0, |fields| fields.as_str().len());
        (ink + fields) as u32 + self.extras(entity).bytes()
    }

    /// Changes a picture's file, together with the crop that makes it look the same. Undo doesn't count that as a change.
    pub fn replace_picture(&mut self, entity: SharedId, file: &Blob, crop: Option<Crop>) {
        let mut extras = self.extras(entity);
        extras.crop = crop;
        self.room.insert(entity, (file.clone(), extras));
    }
}

impl Elements for SharedElements<'_, '_> {
    fn property(&self, id: ElementId, aspect: Aspect) -> Option<(Property, LogIndex)> {
        if aspect == Aspect::Background {
            return Some(self.backgrounds.iter().next().map(|(_, it)| *it).unwrap_or_default().property());
        }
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
            Aspect::Ties | Aspect::Group | Aspect::Groups | Aspect::Locked | Aspect::Frame => {
                self.binding(entity).property(aspect)
            }
            Aspect::Hold(_) | Aspect::Route => self.connection(entity)?.property(aspect),
            Aspect::Link | Aspect::Crop => self.extras(entity).property(aspect),
            Aspect::Pin => self.pinnings.get(entity).ok().copied().unwrap_or_default().property(),
            Aspect::Background => return None,
            Aspect::Text => match (self.texts.get(entity), origin()?) {
                (Ok(text), _) => (Property::Text(text.content.clone()), text.writer),
                (Err(_), Origin::Shape(shape)) => (Property::Text(None), shape.index),
                _ => return None,
            },
        })
    }

    fn set(&mut self, id: ElementId, property: Property, writer: LogIndex) {
        if let Property::Background(color) = property {
            let (entity, background) =
                (self.backgrounds.iter().next().map(|(entity, _)| entity), Background { color, writer });
            return match entity {
                Some(entity) => put(&mut self.backgrounds, &mut self.room, entity, background),
                None => _ = self.room.spawn(background),
            };
        }
        let Some(entity) = self.ids.get(&id) else { return };
        match property {
            Property::Shown(shown) => self.set_shown(entity, shown, writer),
            Property::Area(area) => {
                self.count_change(entity, Changed::Area(area));
                put(&mut self.placements, &mut self.room, entity, Placement { area, writer });
            }
            Property::Look(_) | Property::LookPart(_) => {
                let Some(style) = self.style(entity).map(|style| style.with(&property, writer)) else { return };
                self.count_change(entity, Changed::Look(style.look));
                put(&mut self.styles, &mut self.room, entity, style);
            }
            Property::Level(level) => put(&mut self.layers, &mut self.room, entity, Layer { level, writer }),
            Property::Ties(_) | Property::Group(_) | Property::Groups(_) | Property::Locked(_) | Property::Frame(_) => {
                let binding = self.binding(entity).with(&property, writer);
                put(&mut self.bindings, &mut self.room, entity, binding);
            }
            Property::Text(content) => {
                self.count_change(entity, Changed::Text(content.as_ref()));
                put(&mut self.texts, &mut self.room, entity, Text { content, writer });
            }
            Property::Hold(..) | Property::Route(_) => {
                let Some(connection) = self.connection(entity).map(|it| it.with(&property, writer)) else { return };
                self.count_change(entity, Changed::Connection(&connection));
                put(&mut self.connections, &mut self.room, entity, connection);
            }
            Property::Link(_) | Property::Crop(_) => {
                let mut extras = self.extras(entity);
                self.totals.bytes -= extras.bytes();
                extras.set(property, writer);
                self.totals.bytes += extras.bytes();
                put(&mut self.extras, &mut self.room, entity, extras);
            }
            Property::Pin(pin) => {
                put(&mut self.pinnings, &mut self.room, entity, Pinning { pin: pin.map(|pin| *pin), writer })
            }
            Property::Background(_) => {}
        }
    }

    fn followers(&self, id: ElementId) -> Vec<ElementId> {
        let sheet = self.ids.get(&id).and_then(|entity| self.sheets.get(entity).ok());
        let writing = sheet.and_then(|sheet| self.writing().get(sheet));
        self.lines().get(&id).into_iter().chain(writing).flatten().copied().collect()
    }

    fn sheets(&self) -> BTreeMap<ElementId, Area> {
        let shown = self.sheets.iter().map(|(_, id)| *id).filter(|id| self.is_shown(*id));
        shown.filter_map(|id| Some((id, self.area(id)?))).collect()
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
