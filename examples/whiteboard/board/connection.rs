//! What the ends of lines and arrows are bound to.
//!
//! Commands store only the bindings. Each app computes where a bound end lies: see `aim`.

use super::{
    Area, ElementId, End, Point, Route,
    element::{Aspect, Property},
};
use bevy::prelude::*;
use bevy_quorum::{prelude::*, raft::LogIndex};
use serde::{Deserialize, Serialize};

/// Binds an end of a line to a shape. It records how both lay at that moment, so the end stays exactly in place until
/// something moves.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Hold {
    pub shape: ElementId,
    /// The shape's area.
    pub seen: Area,
    /// The end, and the line's next point.
    pub at: Point,
    pub from: Point,
}

impl Hold {
    /// Binds an end that comes from `neighbour`. Both are in board pixels. Returns `None` if they aren't on the board.
    pub fn new(shape: ElementId, seen: Area, end: Vec2, neighbour: Vec2) -> Option<Self> {
        let (at, from) = (Point::nearest(end.x, end.y)?, Point::nearest(neighbour.x, neighbour.y)?);
        Some(Self { shape, seen, at, from }).filter(Self::is_valid)
    }

    pub fn is_valid(&self) -> bool {
        self.seen.is_valid() && [self.at, self.from].iter().all(|&Point { x, y }| Area { x, y, ..default() }.is_valid())
    }
}

/// The holds of the start and the tip.
pub type Holds = [Option<Hold>; 2];

/// How a line is connected. Lines of stored boards lack this until somebody [adopts](super::Adopt) them.
#[derive(Component, Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Portable)]
pub struct Connection {
    pub holds: Holds,
    /// Replaces the route with which the line was added.
    pub route: Option<Box<Route>>,
    /// The writers of both holds and of the route.
    pub writers: [LogIndex; 3],
    /// How far the label is from the middle, in grid steps. Only adopted labels aren't centred.
    pub label_offset: (i16, i16),
}

impl Connection {
    pub fn new(holds: Holds, writer: LogIndex) -> Self {
        Self { holds, writers: [writer; 3], ..default() }
    }

    /// Returns a hold or the route, and the command that last changed it.
    pub fn property(&self, aspect: Aspect) -> (Property, LogIndex) {
        match aspect {
            Aspect::Hold(end) => (Property::Hold(end, self.holds[end as usize]), self.writers[end as usize]),
            _ => (Property::Route(self.route.clone()), self.writers[2]),
        }
    }

    /// Returns the connection after a command has changed a property.
    pub fn with(mut self, property: &Property, writer: LogIndex) -> Self {
        match property {
            Property::Hold(end, hold) => (self.holds[*end as usize], self.writers[*end as usize]) = (*hold, writer),
            Property::Route(route) => (self.route, self.writers[2]) = (route.clone(), writer),
            _ => {}
        }
        self
    }
}

impl End {
    pub const BOTH: [Self; 2] = [Self::Start, Self::Tip];
}

/// Marks an erased shape that nobody can bring back. The board keeps it while a line's end takes its place from it.
#[derive(Component, Clone, Copy, Debug, Serialize, Deserialize, Portable)]
pub struct Remains {
    /// The command that erased it.
    pub writer: LogIndex,
}

/// Binds a line of a stored board to the shapes that it touches. Only the first such command for a line has an effect,
/// and it isn't an action that people undo.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Portable)]
pub struct Adopt {
    pub id: ElementId,
    pub holds: Holds,
    /// The text that lies on the line, and becomes its label.
    pub label: Option<AdoptedLabel>,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct AdoptedLabel {
    pub id: ElementId,
    /// The font size, and the distance from the line's middle, in grid steps.
    pub text_size: u16,
    pub offset: (i16, i16),
}
