//! The commands that change existing elements. Their effect is computed in the same way for the shared elements and for
//! a person's preview.

use super::{
    Append, Area, Content, ElementId, Groups, Level, LookChange,
    append::PIECE_BYTES,
    element::{Aspect, Elements, Property},
    undo::Touch,
};
use bevy_quorum::{prelude::*, raft::LogIndex, wire};
use serde::{Deserialize, Serialize};

/// The maximum number of elements that one command can change.
pub const EDITED_MAX: usize = 400;
/// The maximum number of elements that one command can place, because each takes more space.
pub const PLACED_MAX: usize = 120;

/// A command that changes elements, no matter who added them.
pub trait Edit: Send + Sync {
    /// Returns the new properties of the elements.
    fn changes(&self, elements: &dyn Elements, index: LogIndex) -> Vec<(ElementId, Property)>;
    /// Whether this belongs to the same action as the author's previous command, so that both are undone together.
    fn is_continued(&self) -> bool;
    /// Returns the elements that the author has placed, with their areas.
    fn areas(&self) -> Vec<(ElementId, Area)> {
        Vec::new()
    }

    /// Shortens a text that doesn't fit into the command, and returns the commands that add the rest.
    fn split_off(&mut self) -> Vec<Append> {
        Vec::new()
    }
}

/// Carries out a command at `index`. Erased elements can only come back. Returns what it changed.
pub fn apply(edit: &dyn Edit, elements: &mut dyn Elements, index: LogIndex) -> Vec<Touch> {
    let changes = edit.changes(elements, index).into_iter().filter_map(|(id, property)| {
        let (before, before_writer) = elements.property(id, property.aspect())?;
        (before != property && applies(elements, id, &property)).then(|| {
            elements.set(id, property, index);
            Touch { id, before, before_writer, writer: index }
        })
    });
    changes.collect()
}

/// Returns whether a property can be changed at the moment.
pub fn applies(elements: &dyn Elements, id: ElementId, property: &Property) -> bool {
    matches!(property, Property::Shown(true) | Property::Background(_)) || elements.is_shown(id)
}

/// Returns the change that a command at `index` makes when it adds an element.
pub fn added(id: ElementId, index: LogIndex) -> Touch {
    Touch { id, before: Property::Shown(false), before_writer: index, writer: index }
}

/// Makes the same change to several elements.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Portable)]
pub struct Revise {
    pub ids: Ids,
    pub change: Change,
    pub continued: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub enum Change {
    Erase,
    Look(LookChange),
    /// Replaces all groups by this one.
    Group(Option<u64>),
    Lock(bool),
    Groups(Groups),
    /// Adds a group inside the first `depth` ones.
    Nest {
        group: u64,
        depth: u8,
    },
    /// Leaves a group, but not those inside or around it.
    Unnest(u64),
    Frame(Option<ElementId>),
}

impl Revise {
    /// Returns the commands that change any number of elements as one action.
    pub fn all(ids: impl IntoIterator<Item = ElementId>, change: Change) -> impl Iterator<Item = Self> {
        Ids::lists(ids).into_iter().enumerate().map(move |(index, ids)| Self { ids, change, continued: index > 0 })
    }

    /// Returns the same commands as a part of the previous action.
    pub fn also(ids: impl IntoIterator<Item = ElementId>, change: Change) -> impl Iterator<Item = Self> {
        Self::all(ids, change).map(|revise| Self { continued: true, ..revise })
    }
}

impl Edit for Revise {
    fn changes(&self, elements: &dyn Elements, _: LogIndex) -> Vec<(ElementId, Property)> {
        let groups = |id| match elements.property(id, Aspect::Groups) {
            Some((Property::Groups(groups), _)) => groups,
            _ => Groups::default(),
        };
        let property = |id| match self.change {
            Change::Groups(groups) => Property::Groups(groups),
            Change::Nest { group, depth } => Property::Groups(groups(id).with(group, depth.into())),
            Change::Unnest(group) => Property::Groups(groups(id).without(group)),
            Change::Frame(frame) => Property::Frame(frame),
            Change::Erase => Property::Shown(false),
            Change::Look(change) => Property::LookPart(change),
            Change::Group(group) => Property::Group(group),
            Change::Lock(is_locked) => Property::Locked(is_locked),
        };
        self.ids.as_slice().iter().map(|id| (*id, property(*id))).collect()
    }

    fn is_continued(&self) -> bool {
        self.continued
    }
}

/// Gives an element some properties, in this order. It can also bring back an erased one.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Portable)]
pub struct Assign {
    pub id: ElementId,
    pub properties: Vec<Property>,
    pub continued: bool,
}

/// The maximum number of properties that one command assigns. Each may make every peer compute an outline.
const ASSIGNED_MAX: usize = 32;

impl Edit for Assign {
    fn areas(&self) -> Vec<(ElementId, Area)> {
        let area =
            |property: &Property| if let Property::Area(area) = property { Some((self.id, *area)) } else { None };
        self.properties.iter().filter_map(area).collect()
    }

    fn changes(&self, _: &dyn Elements, _: LogIndex) -> Vec<(ElementId, Property)> {
        let valid = self.properties.iter().take(ASSIGNED_MAX).filter(|property| property.is_valid());
        valid.map(|property| (self.id, property.clone())).collect()
    }

    fn is_continued(&self) -> bool {
        self.continued
    }
}

/// Gives an arrow another way between two shapes, unless somebody has bound it elsewhere.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Portable)]
pub struct Reroute {
    pub between: [Option<ElementId>; 2],
    pub way: Assign,
}

impl Edit for Reroute {
    fn changes(&self, elements: &dyn Elements, index: LogIndex) -> Vec<(ElementId, Property)> {
        let holds = End::BOTH.map(|end| Some(elements.property(self.way.id, Aspect::Hold(end))?.0));
        let shapes = holds
            .each_ref()
            .map(|it| if let Some(Property::Hold(_, Some(hold))) = it { Some(hold.shape) } else { None });
        if shapes == self.between {
            return self.way.changes(elements, index);
        }
        // A change without effect keeps the command from being rejected.
        holds.into_iter().flatten().map(|hold| (self.way.id, hold)).collect()
    }

    fn is_continued(&self) -> bool {
        self.way.continued
    }
}

/// Moves elements, or changes their size.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Portable)]
pub struct Place {
    pub areas: Areas,
    pub continued: bool,
}

impl Place {
    /// Returns the commands that place any number of elements as one action.
    pub fn all(areas: impl IntoIterator<Item = (ElementId, Area)>) -> impl Iterator<Item = Self> {
        Areas::lists(areas).into_iter().enumerate().map(|(index, areas)| Self { areas, continued: index > 0 })
    }
}

impl Edit for Place {
    fn areas(&self) -> Vec<(ElementId, Area)> {
        self.areas.0.clone()
    }

    fn changes(&self, _: &dyn Elements, _: LogIndex) -> Vec<(ElementId, Property)> {
        self.areas.0.iter().map(|(id, area)| (*id, Property::Area(*area))).collect()
    }

    fn is_continued(&self) -> bool {
        self.continued
    }
}

/// Moves one end of lines or arrows. The other end stays where it is, because somebody else may have moved it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Portable)]
pub struct PlaceEnd {
    pub end: End,
    /// The areas as the author sees them afterwards.
    pub areas: Areas,
    pub continued: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum End {
    Start,
    Tip,
}

impl End {
    /// Returns `line` with this end taken from another line. Returns `None` if one of them is turned, because handlers
    /// can't compute where its ends are.
    pub fn copy(self, from: Area, line: Area) -> Option<Area> {
        let (start, tip) = if self == Self::Start { (from, line) } else { (line, from) };
        let (width, height) = (tip.x + tip.width - start.x, tip.y + tip.height - start.y);
        (from.turn == 0 && line.turn == 0).then_some(Area { width, height, ..start })
    }
}

impl Edit for PlaceEnd {
    fn areas(&self) -> Vec<(ElementId, Area)> {
        self.areas.0.clone()
    }

    fn changes(&self, elements: &dyn Elements, _: LogIndex) -> Vec<(ElementId, Property)> {
        let merged = |id, area| self.end.copy(area, elements.area(id)?);
        self.areas.0.iter().map(|&(id, area)| (id, Property::Area(merged(id, area).unwrap_or(area)))).collect()
    }

    fn is_continued(&self) -> bool {
        self.continued
    }
}

/// Changes what a text or a shape says. The author has measured the text, so the area changes, too.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Portable)]
#[portable(version = 1, migrate = Rewrite::with_fixed_area)]
pub struct Rewrite {
    pub id: ElementId,
    pub text: Option<Content>,
    pub area: Area,
    /// The element's area as the author saw it. If somebody has changed it since, `area` changes in the same way.
    pub seen: Option<Area>,
    pub continued: bool,
}

impl Rewrite {
    pub fn new(id: ElementId, text: Option<Content>, area: Area) -> Self {
        Self { id, text, area, seen: None, continued: false }
    }

    fn with_fixed_area(version: u16, bytes: &[u8]) -> Option<Self> {
        let (id, text, area) = wire::decode(bytes, bytes.len()).ok().filter(|_| version == 0)?;
        Some(Self::new(id, text, area))
    }
}

impl Edit for Rewrite {
    fn areas(&self) -> Vec<(ElementId, Area)> {
        vec![(self.id, self.area)]
    }

    fn changes(&self, elements: &dyn Elements, _: LogIndex) -> Vec<(ElementId, Property)> {
        let area = match self.seen.zip(elements.area(self.id)) {
            Some((seen, present)) => self.area.following(seen, present),
            None => Some(self.area).filter(|area| area.is_valid()),
        };
        // The label of a line doesn't need space.
        let is_line = elements.property(self.id, Aspect::Route).is_some();
        let area = area.filter(|_| !is_line).map(|area| (self.id, Property::Area(area)));
        [(self.id, Property::Text(self.text.clone()))].into_iter().chain(area).collect()
    }

    fn split_off(&mut self) -> Vec<Append> {
        Append::split_off(self.id, &mut self.text, PIECE_BYTES)
    }

    fn is_continued(&self) -> bool {
        self.continued
    }
}

/// Moves elements up or down in the stack. They keep their order among themselves.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Portable)]
pub struct Restack {
    pub ids: Ids,
    pub to: StackPosition,
    pub continued: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub enum StackPosition {
    Top,
    Bottom,
    /// Above the first element and below the second, which are neighbours. If one of them is gone, this means the top.
    Between(ElementId, ElementId),
}

impl Restack {
    /// Returns the commands that move any number of elements as one action. `ids` are ordered from bottom to top.
    pub fn all(ids: &[ElementId], to: StackPosition) -> Vec<Self> {
        let mut lists: Vec<_> = ids.chunks(EDITED_MAX).collect();
        if to == StackPosition::Bottom {
            lists.reverse();
        }
        let mut below = None;
        let lists = lists.into_iter().enumerate().map(|(index, list)| {
            let to = match (to, below) {
                (StackPosition::Between(_, high), Some(low)) => StackPosition::Between(low, high),
                _ => to,
            };
            below = list.last().copied();
            Self { ids: Ids::lists(list.iter().copied()).remove(0), to, continued: index > 0 }
        });
        lists.collect()
    }
}

impl Edit for Restack {
    fn changes(&self, elements: &dyn Elements, index: LogIndex) -> Vec<(ElementId, Property)> {
        let mut stack: Vec<_> = self.ids.as_slice().iter().filter_map(|id| Some((elements.level(*id)?, *id))).collect();
        stack.sort_unstable();
        let between =
            |low, high, nth| Level::between(elements.level(low)?, elements.level(high)?, (nth, stack.len()), index);
        let new = |nth| match self.to {
            StackPosition::Top => Level::top(index, nth),
            StackPosition::Bottom => Level::bottom(index, nth),
            StackPosition::Between(low, high) => between(low, high, nth).unwrap_or(Level::top(index, nth)),
        };
        stack.iter().enumerate().map(|(nth, (_, id))| (*id, Property::Level(new(nth)))).collect()
    }

    fn is_continued(&self) -> bool {
        self.continued
    }
}

/// The ids of 1 to [`EDITED_MAX`] elements, sorted and without duplicates.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "Vec<ElementId>")]
pub struct Ids(Vec<ElementId>);

impl Ids {
    /// Splits any number of ids into lists that each fit into a command.
    pub fn lists(ids: impl IntoIterator<Item = ElementId>) -> Vec<Self> {
        let mut ids: Vec<_> = ids.into_iter().collect();
        ids.sort_unstable();
        ids.dedup();
        ids.chunks(EDITED_MAX).map(|list| Self(list.to_vec())).collect()
    }

    pub fn as_slice(&self) -> &[ElementId] {
        &self.0
    }
}

impl TryFrom<Vec<ElementId>> for Ids {
    type Error = &'static str;

    fn try_from(ids: Vec<ElementId>) -> Result<Self, Self::Error> {
        match ids.len() {
            1..=EDITED_MAX if ids.is_sorted_by(|a, b| a < b) => Ok(Self(ids)),
            _ => Err("not a sorted list of elements"),
        }
    }
}

/// The new areas of 1 to [`PLACED_MAX`] elements, sorted by their ids and without duplicates.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(try_from = "Vec<(ElementId, Area)>")]
pub struct Areas(Vec<(ElementId, Area)>);

impl Areas {
    pub fn as_slice(&self) -> &[(ElementId, Area)] {
        &self.0
    }

    /// Splits any number of areas into lists that each fit into a command.
    pub fn lists(areas: impl IntoIterator<Item = (ElementId, Area)>) -> Vec<Self> {
        let mut areas: Vec<_> = areas.into_iter().collect();
        areas.sort_unstable_by_key(|(id, _)| *id);
        areas.dedup_by_key(|(id, _)| *id);
        areas.chunks(PLACED_MAX).map(|list| Self(list.to_vec())).collect()
    }
}

impl TryFrom<Vec<(ElementId, Area)>> for Areas {
    type Error = &'static str;

    fn try_from(areas: Vec<(ElementId, Area)>) -> Result<Self, Self::Error> {
        match areas.len() {
            1..=PLACED_MAX if areas.is_sorted_by(|a, b| a.0 < b.0) && areas.iter().all(|(_, area)| area.is_valid()) => {
                Ok(Self(areas))
            }
            _ => Err("not a sorted list of areas on the board"),
        }
    }
}
