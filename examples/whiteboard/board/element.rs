//! What strokes, shapes and pictures have in common: an id, a place, a look, and a level in the stack.

use super::{Area, Content, LookChange, Rgb, STEPS_PER_PX};
use bevy::prelude::Component;
use bevy_quorum::{prelude::Portable, raft::LogIndex, wire};
use serde::{Deserialize, Serialize};

/// An element's id. Its author chooses it at random, so the element has an id before it is committed.
#[derive(Component, Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, Portable)]
#[component(immutable)]
#[portable(name = "id")]
pub struct ElementId(pub u64);

impl ElementId {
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

/// An element's look, and which commands last changed it. Opaque strokes have this once somebody changes it.
#[derive(Component, Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Portable)]
#[portable(version = 1, migrate = Style::with_one_writer)]
pub struct Style {
    pub look: Look,
    /// The writer of each [part](Look::parts), or zero if nobody has changed it.
    pub writers: [LogIndex; Look::PARTS],
}

impl Style {
    pub fn new(look: Look) -> Self {
        Self { look, writers: Default::default() }
    }

    /// Returns the look or a part of it, and the command that last changed that.
    pub fn property(&self, aspect: Aspect) -> Option<(Property, LogIndex)> {
        Some(match aspect {
            Aspect::LookPart(part) => (Property::LookPart(*self.look.parts().get(part)?), self.writers[part]),
            _ => (Property::Look(self.look), self.writers.into_iter().max()?),
        })
    }

    /// Returns the style after a command has changed a property.
    pub fn with(mut self, property: &Property, writer: LogIndex) -> Self {
        match *property {
            Property::Look(look) => self = Self { look, writers: [writer; Look::PARTS] },
            Property::LookPart(change) => (self.look, self.writers[change.part()]) = (change.apply(self.look), writer),
            _ => {}
        }
        self
    }

    fn with_one_writer(version: u16, bytes: &[u8]) -> Option<Self> {
        let (look, writer) = wire::decode(bytes, bytes.len()).ok().filter(|_| version == 0)?;
        Some(Self { look, writers: [writer; Look::PARTS] })
    }
}

/// An element's level in the stack, and which command put it there. Elements have this once somebody changes it.
#[derive(Component, Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Portable)]
pub struct Layer {
    pub level: Level,
    pub writer: LogIndex,
}

/// What an element is tied to, and which commands last changed that. Elements have this once somebody groups or locks
/// them.
#[derive(Component, Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Portable)]
#[portable(version = 1, migrate = Binding::with_one_writer)]
pub struct Binding {
    pub ties: Ties,
    /// The writers of the group and of the lock, or zero if nobody has changed them.
    pub writers: [LogIndex; 2],
}

impl Binding {
    /// Returns the ties or one of them, and the command that last changed that.
    pub fn property(&self, aspect: Aspect) -> (Property, LogIndex) {
        let [grouped, locked] = self.writers;
        match aspect {
            Aspect::Group => (Property::Group(self.ties.group), grouped),
            Aspect::Locked => (Property::Locked(self.ties.is_locked), locked),
            _ => (Property::Ties(self.ties), grouped.max(locked)),
        }
    }

    /// Returns the binding after a command has changed a property.
    pub fn with(mut self, property: &Property, writer: LogIndex) -> Self {
        let [grouped, locked] = &mut self.writers;
        match *property {
            Property::Ties(ties) => (self.ties, *grouped, *locked) = (ties, writer, writer),
            Property::Group(group) => (self.ties.group, *grouped) = (group, writer),
            Property::Locked(is_locked) => (self.ties.is_locked, *locked) = (is_locked, writer),
            _ => {}
        }
        self
    }

    fn with_one_writer(version: u16, bytes: &[u8]) -> Option<Self> {
        let (ties, writer) = wire::decode(bytes, bytes.len()).ok().filter(|_| version == 0)?;
        Some(Self { ties, writers: [writer; 2] })
    }
}

/// What an element is tied to.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ties {
    /// Elements of the same group are selected together. The number is chosen at random.
    pub group: Option<u64>,
    /// Whether the element stays where it is.
    pub is_locked: bool,
}

/// What people can choose about an element's appearance. Strokes use only the colour, the width and the opacity.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Look {
    pub color: Rgb,
    /// In grid steps.
    pub width: u16,
    /// The colour inside a shape.
    pub fill: Option<Rgb>,
    /// In percent. Larger values mean 100.
    pub opacity: u8,
    pub line: LineStyle,
    /// Whether the line looks drawn by hand.
    pub is_sketchy: bool,
    /// Whether a rectangle has sharp instead of round corners.
    pub has_sharp_corners: bool,
    /// The font size of the text inside a shape, in grid steps.
    pub text_size: u16,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum LineStyle {
    #[default]
    Solid,
    Dashed,
    Dotted,
}

impl Look {
    /// The look of a picture, of which only the opacity matters.
    pub const PICTURE: Self = Self::plain([0; 3], 1);
    pub const PARTS: usize = 8;

    /// Returns the look of a solid, opaque line.
    pub const fn plain(color: Rgb, width: u16) -> Self {
        let text_size = 20 * STEPS_PER_PX as u16;
        Self {
            color,
            width,
            fill: None,
            opacity: 100,
            line: LineStyle::Solid,
            is_sketchy: false,
            has_sharp_corners: false,
            text_size,
        }
    }

    /// Returns the parts that people change and undo separately.
    pub fn parts(self) -> [LookChange; Self::PARTS] {
        let Self { color, width, fill, opacity, line, is_sketchy, has_sharp_corners, text_size } = self;
        [
            LookChange::Color(color),
            LookChange::Width(width),
            LookChange::Fill(fill),
            LookChange::Opacity(opacity),
            LookChange::Line(line),
            LookChange::Sketchy(is_sketchy),
            LookChange::SharpCorners(has_sharp_corners),
            LookChange::TextSize(text_size),
        ]
    }

    /// Returns the width of the line in board pixels.
    pub fn width_px(&self) -> f32 {
        f32::from(self.width) / STEPS_PER_PX
    }

    /// Returns the size of the font in board pixels.
    pub fn text_px(&self) -> f32 {
        f32::from(self.text_size) / STEPS_PER_PX
    }

    /// Returns the opacity as a share of one.
    pub fn opacity(&self) -> f32 {
        f32::from(self.opacity.min(100)) / 100.0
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
    Look(Look),
    Level(Level),
    /// What an element says, if anything.
    Text(Option<Content>),
    /// The group and the lock at once. Only the undo histories of stored boards contain this.
    Ties(Ties),
    LookPart(LookChange),
    Group(Option<u64>),
    Locked(bool),
}

/// The name of a [`Property`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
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
        }
    }
}

/// The elements of a board: the shared ones, or a person's preview of them.
pub trait Elements {
    /// Returns a property, and the command that last changed it. Returns `None` if there is no such element.
    fn property(&self, id: ElementId, aspect: Aspect) -> Option<(Property, LogIndex)>;
    /// Changes a property of an existing element.
    fn set(&mut self, id: ElementId, property: Property, writer: LogIndex);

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

    #[test]
    fn stored_styles_and_bindings_with_one_writer_can_still_be_undone() {
        let (look, ties, writer) = (Look::plain([1; 3], 8), Ties { group: Some(7), is_locked: true }, LogIndex(300));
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
