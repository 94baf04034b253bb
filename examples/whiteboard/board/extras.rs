//! The links and crops that people give to elements. They replace those that an element's file has given it.

use super::element::{Aspect, Property};
use bevy::prelude::*;
use bevy_quorum::{prelude::Portable, raft::LogIndex};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The maximum length of a link.
pub const ADDRESS_BYTES_MAX: usize = 2_048;

/// Elements have this once somebody links or crops them.
#[derive(Component, Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Portable)]
pub struct Extras {
    /// An empty address removes the file's link.
    pub link: Option<Arc<str>>,
    pub crop: Option<Crop>,
    writers: [LogIndex; 2],
}

impl Extras {
    /// Returns the link or the crop, and the command that last changed it.
    pub fn property(&self, aspect: Aspect) -> (Property, LogIndex) {
        match aspect {
            Aspect::Link => (Property::Link(self.link.clone()), self.writers[0]),
            _ => (Property::Crop(self.crop), self.writers[1]),
        }
    }

    pub fn set(&mut self, property: Property, writer: LogIndex) {
        match property {
            Property::Link(link) => (self.link, self.writers[0]) = (link, writer),
            Property::Crop(crop) => (self.crop, self.writers[1]) = (crop, writer),
            _ => {}
        }
    }

    /// Returns the properties that somebody has chosen.
    pub fn chosen(&self) -> impl Iterator<Item = Property> {
        let link = self.link.is_some().then(|| Property::Link(self.link.clone()));
        link.into_iter().chain(self.crop.is_some().then_some(Property::Crop(self.crop)))
    }

    /// Returns what counts towards the board's size.
    pub fn bytes(&self) -> u32 {
        self.link.as_ref().map_or(0, |link| link.len() as u32)
    }
}

/// The visible part of a picture: left, top, width and height, in [`Crop::STEPS`] of its sides.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Crop(pub [u16; 4]);

impl Crop {
    pub const STEPS: u16 = u16::MAX;
    pub const WHOLE: Self = Self([0, 0, Self::STEPS, Self::STEPS]);

    /// Takes shares of the picture's width and height.
    pub fn of(part: Rect) -> Self {
        Self(
            [part.min.x, part.min.y, part.width(), part.height()]
                .map(|it| (it * f32::from(Self::STEPS)).round() as u16),
        )
    }
}
