//! What strokes, shapes and pictures have in common: an id, a place, a level, and the properties that commands change.

use super::{
    ADDRESS_BYTES_MAX, Area, Content, Crop, End, Groups, Hold, Look, LookChange, Rgb, Route, Ties, sheets::Pin, stored,
};
use bevy::prelude::Component;
use bevy_quorum::{prelude::Portable, raft::LogIndex};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, sync::Arc};

/// An element's id. Its author chooses it at random, so the element has an id before it is committed.
#[derive(Component, Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, Portable)]
#[component(immutable)]
#[portable(name = "id")]
pub struct ElementId(pub u64);

impl ElementId {
    /// Stands for the board itself in changes of its [`Background`].
    pub const BOARD: Self = Self(0);

    pub fn random() -> Self {
        Self(getrandom::u64().expect("the operating system provides random numbers"))
    }
}

/// Whether an element is shown or erased, and which command last changed that.
#[derive(Component, Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Portable)]
pub struct Mark {
    pub shown: bool,
    pub writer: LogIndex,
}

/// Where an element lies, and which command put it there. Strokes and pictures have this once somebody moves them.
#[derive(Component, Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Portable)]
pub struct Placement {
    pub area: Area,
    pub writer: LogIndex,
}

/// An element's level in the stack, and which command put it there. Elements have this once somebody changes it.
#[derive(Component, Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Portable)]
pub struct Layer {
    pub level: Level,
    pub writer: LogIndex,
}

/// The colour behind the drawing, and the command that chose it. A board has this once somebody does.
#[derive(Component, Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Portable)]
pub struct Background {
    pub color: Option<Rgb>,
    pub writer: LogIndex,
}

impl Background {
    pub fn property(self) -> (Property, LogIndex) {
        (Property::Background(self.color), self.writer)
    }
}

/// How far up an element lies. Between any two levels there is space for many more.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Level(i128);

impl Level {
    /// The level of new elements: above all earlier ones.
    pub fn new(index: LogIndex) -> Self {
        Self(i128::from(index.0) << 64)
    }

    /// Returns a level above all earlier ones, for the `nth` of several elements.
    pub fn top(index: LogIndex, nth: usize) -> Self {
        Self(Self::new(index).0 + nth as i128)
    }

    /// Returns a level below all earlier ones, for the `nth` of several elements.
    pub fn bottom(index: LogIndex, nth: usize) -> Self {
        Self(nth as i128 - Self::new(index).0)
    }

    /// Returns the `nth` of `count` levels between two others, or `None` if there is no space. The command's `index`
    /// keeps two people from choosing the same level.
    pub fn between(low: Self, high: Self, (nth, count): (usize, usize), index: LogIndex) -> Option<Self> {
        let step = high.0.checked_sub(low.0)? / (count as i128 + 1);
        (step > 0).then(|| Self(low.0 + step * (nth as i128 + 1) + i128::from(index.0) % step))
    }

    /// Returns the level as a number of log entries. It is negative for elements that were sent to the bottom.
    pub fn entries(self) -> i64 {
        (self.0 >> 64) as i64
    }
}

/// Something about an element that commands can change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Property {
    Shown(bool),
    Area(Area),
    /// All parts at once. Only the undo histories of stored boards contain this.
    Look(stored::Look),
    Level(Level),
    /// What an element says, if anything.
    Text(Option<Content>),
    /// The group and the lock at once. Only the undo histories of stored boards contain this.
    Ties(Ties),
    LookPart(LookChange),
    /// The only group.
    Group(Option<u64>),
    Locked(bool),
    Groups(Groups),
    Frame(Option<ElementId>),
    /// The shape that an end of a line is bound to.
    Hold(End, Option<Hold>),
    /// The bends of a line, if somebody has changed them.
    Route(Option<Box<Route>>),
    /// The colour behind the drawing. It belongs to [`ElementId::BOARD`].
    Background(Option<Rgb>),
    /// This and the next one are [`Extras`](super::Extras).
    Link(Option<Arc<str>>),
    Crop(Option<Crop>),
    /// The sheet that an element lies on.
    Pin(Option<Box<Pin>>),
}

/// The name of a [`Property`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Aspect {
    Shown,
    Area,
    Look,
    Level,
    Text,
    Ties,
    /// An index into [`Look::parts`].
    LookPart(usize),
    Group,
    Locked,
    Groups,
    Frame,
    Hold(End),
    Route,
    Background,
    Link,
    Crop,
    Pin,
}

impl Aspect {
    /// Returns everything that can be changed about a shown element, each part once.
    pub fn all() -> impl Iterator<Item = Self> {
        let [start, tip] = [End::Start, End::Tip].map(Self::Hold);
        let whole = [Self::Text, Self::Area, Self::Level, Self::Groups, Self::Locked, Self::Frame, start, tip];
        whole
            .into_iter()
            .chain([Self::Route, Self::Link, Self::Crop, Self::Pin])
            .chain((0..Look::PARTS).map(Self::LookPart))
    }
}

impl Property {
    pub fn aspect(&self) -> Aspect {
        match self {
            Self::Shown(_) => Aspect::Shown,
            Self::Area(_) => Aspect::Area,
            Self::Look(_) => Aspect::Look,
            Self::Level(_) => Aspect::Level,
            Self::Text(_) => Aspect::Text,
            Self::Ties(_) => Aspect::Ties,
            Self::LookPart(change) => Aspect::LookPart(change.part()),
            Self::Group(_) => Aspect::Group,
            Self::Locked(_) => Aspect::Locked,
            Self::Groups(_) => Aspect::Groups,
            Self::Frame(_) => Aspect::Frame,
            Self::Hold(end, _) => Aspect::Hold(*end),
            Self::Route(_) => Aspect::Route,
            Self::Background(_) => Aspect::Background,
            Self::Link(_) => Aspect::Link,
            Self::Crop(_) => Aspect::Crop,
            Self::Pin(_) => Aspect::Pin,
        }
    }

    /// Returns whether a command may assign this.
    pub fn is_valid(&self) -> bool {
        match self {
            Self::Area(area) => area.is_valid(),
            Self::Hold(_, hold) => hold.is_none_or(|hold| hold.is_valid()),
            Self::Route(route) => route.as_ref().is_none_or(|route| route.is_valid()),
            Self::Link(Some(link)) => link.len() <= ADDRESS_BYTES_MAX,
            Self::Pin(Some(pin)) => pin.is_valid(),
            Self::Look(_) | Self::Ties(_) => false,
            _ => true,
        }
    }
}

/// The elements of a board: the shared ones, or a person's preview of them.
pub trait Elements {
    /// Returns a property, and the command that last changed it. Returns `None` if there is no such element.
    fn property(&self, id: ElementId, aspect: Aspect) -> Option<(Property, LogIndex)>;
    /// Changes a property of an existing element.
    fn set(&mut self, id: ElementId, property: Property, writer: LogIndex);
    /// Returns what may be bound or pinned to an element, including all that was before the present command.
    fn followers(&self, id: ElementId) -> Vec<ElementId>;

    /// Returns the shown sheets.
    fn sheets(&self) -> BTreeMap<ElementId, Area>;

    fn pin(&self, id: ElementId) -> Option<Pin> {
        match self.property(id, Aspect::Pin)?.0 {
            Property::Pin(pin) => pin.map(|pin| *pin),
            _ => None,
        }
    }

    /// Returns the shown elements that are pinned to a sheet.
    fn writing_on(&self, sheet: ElementId) -> Vec<ElementId> {
        let is_on_it = |id: &ElementId| self.is_shown(*id) && self.pin(*id).is_some_and(|pin| pin.sheet == sheet);
        self.followers(sheet).into_iter().filter(is_on_it).collect()
    }

    fn is_shown(&self, id: ElementId) -> bool {
        matches!(self.property(id, Aspect::Shown), Some((Property::Shown(true), _)))
    }

    fn area(&self, id: ElementId) -> Option<Area> {
        match self.property(id, Aspect::Area)?.0 {
            Property::Area(area) => Some(area),
            _ => None,
        }
    }

    fn level(&self, id: ElementId) -> Option<Level> {
        match self.property(id, Aspect::Level)?.0 {
            Property::Level(level) => Some(level),
            _ => None,
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::board::{Binding, Style};
    use bevy_quorum::wire;

    #[test]
    fn stored_styles_and_bindings_with_one_writer_can_still_be_undone() {
        let (look, ties, writer) =
            (stored::Look::from(Look::plain([1; 3], 8)), Ties { group: Some(7), is_locked: true }, LogIndex(300));
        let style = Style::migrate(0, &wire::encode(&(look, writer)).unwrap()).unwrap();
        assert_eq!(style.property(Aspect::Look), Some((Property::Look(look), writer)));
        let binding = Binding::migrate(0, &wire::encode(&(ties, writer)).unwrap()).unwrap();
        assert_eq!(binding.property(Aspect::Ties), (Property::Ties(ties), writer));
    }

    #[test]
    fn there_is_space_between_neighbouring_levels() {
        let (low, mut high) = (Level::new(LogIndex(7)), Level::new(LogIndex(8)));
        for _ in 0..60 {
            let middle = Level::between(low, high, (0, 1), LogIndex(9)).unwrap();
            assert!(low < middle && middle < high);
            high = middle;
        }
        let [one, another] = [9, 10].map(|index| Level::between(low, Level::new(LogIndex(8)), (0, 1), LogIndex(index)));
        assert_ne!(one, another, "two people put something in the same place");
        let three: Vec<_> = (0..3).map(|nth| Level::between(low, high, (nth, 3), LogIndex(9)).unwrap()).collect();
        assert!(low < three[0] && three.is_sorted() && three[2] < high);
        assert_eq!(Level::between(high, low, (0, 1), LogIndex(9)), None);
        assert_eq!(Level::between(low, low, (0, 1), LogIndex(9)), None);
    }

    #[test]
    fn the_top_and_the_bottom_are_beyond_all_earlier_levels() {
        let before = [Level::new(LogIndex(5)), Level::top(LogIndex(6), 3), Level::bottom(LogIndex(6), 3)];
        let (top, bottom) = (Level::top(LogIndex(7), 0), Level::bottom(LogIndex(7), 999));
        assert!(before.iter().all(|level| bottom < *level && *level < top));
        assert!(Level::new(LogIndex(8)) > Level::top(LogIndex(7), 999));
        assert_eq!((top.entries(), bottom.entries()), (7, -7));
    }
}
