//! The whispers with which people follow each other, and see what the others have selected.

use super::{Area, ElementId};
use bevy::prelude::*;
use bevy_quorum::prelude::*;
use serde::{Deserialize, Serialize};

/// The maximum number of elements that others see selected one by one. They see a larger selection as one box.
pub const SELECTED_MAX: usize = 64;

pub fn plugin(app: &mut App) {
    app.add_whisper::<Outlook>().add_whisper::<Selected>();
}

/// What a person looks at, and whether they lead or follow.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize, Portable)]
pub struct Outlook {
    /// The part of the board in their window. Only people who are followed, and follow nobody, send it.
    pub sight: Option<Sight>,
    /// The slide that they present. They send it together with their sight.
    pub slide: Option<Sight>,
    pub follows: Option<NodeId>,
    /// Set while they ask everybody to follow them. Each request has another number.
    pub request: Option<u32>,
}

/// A part of the board. Unlike an [`Area`], it may lie beyond the board's edge, as a window may.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Sight {
    /// In grid steps.
    center: (i32, i32),
    size: (u32, u32),
}

impl Sight {
    /// Takes a rectangle in board pixels.
    pub fn of(rect: Rect) -> Self {
        let [center, size] = [rect.center(), rect.size()].map(|px| (px * super::STEPS_PER_PX).round());
        Self { center: center.as_ivec2().into(), size: size.as_uvec2().into() }
    }

    /// Returns the rectangle in board pixels. It is never empty.
    pub fn rect(self) -> Rect {
        let (center, size) = (IVec2::from(self.center).as_vec2(), UVec2::from(self.size).as_vec2());
        Rect::from_center_size(center / super::STEPS_PER_PX, (size / super::STEPS_PER_PX).max(Vec2::ONE))
    }
}

/// What a person has selected.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, Portable)]
pub enum Selected {
    #[default]
    Nothing,
    Elements(Vec<ElementId>),
    /// The box around more than [`SELECTED_MAX`] elements.
    Within(Area),
}

impl Selected {
    pub fn is_valid(&self) -> bool {
        match self {
            Self::Nothing => true,
            Self::Elements(ids) => ids.len() <= SELECTED_MAX,
            Self::Within(area) => area.is_valid(),
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn the_largest_selection_fits_one_packet() {
        let selected = |count| Selected::Elements(vec![ElementId(u64::MAX); count]);
        assert!(selected(SELECTED_MAX).is_valid() && !selected(SELECTED_MAX + 1).is_valid());
        assert!(bevy_quorum::wire::encode(&selected(SELECTED_MAX)).unwrap().len() <= 900);
    }
}
