//! Reads the forms in which earlier releases stored looks, ties, shapes and pictures.

use super::{AddShape, Binding, LineStyle, Picture, Rgb, Style, Ties};
use bevy_quorum::{raft::LogIndex, wire};
use serde::{Deserialize, Serialize, de::DeserializeOwned};

/// The number of parts in a stored [`Look`].
pub const LOOK_PARTS: usize = 8;

/// The first parts of a [look](super::Look). A board's digest contains this type's name and fields.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Look {
    color: Rgb,
    width: u16,
    fill: Option<Rgb>,
    opacity: u8,
    line: LineStyle,
    is_sketchy: bool,
    has_sharp_corners: bool,
    text_size: u16,
}

impl Look {
    pub fn style(self, first_writers: [LogIndex; LOOK_PARTS]) -> Style {
        let mut style = Style::new(self.into());
        style.writers[..LOOK_PARTS].copy_from_slice(&first_writers);
        style
    }
}

impl From<Look> for super::Look {
    fn from(Look { color, width, fill, opacity, line, is_sketchy, has_sharp_corners, text_size }: Look) -> Self {
        Self { color, width, fill, opacity, line, is_sketchy, has_sharp_corners, text_size, ..Self::PICTURE }
    }
}

impl From<super::Look> for Look {
    fn from(
        super::Look { color, width, fill, opacity, line, is_sketchy, has_sharp_corners, text_size, .. }: super::Look,
    ) -> Self {
        Self { color, width, fill, opacity, line, is_sketchy, has_sharp_corners, text_size }
    }
}

fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Option<T> {
    wire::decode(bytes, bytes.len()).ok()
}

pub fn style(version: u16, bytes: &[u8]) -> Option<Style> {
    match version {
        0 => decode(bytes).map(|(look, writer): (Look, _)| look.style([writer; LOOK_PARTS])),
        1 => decode(bytes).map(|(look, writers): (Look, _)| look.style(writers)),
        _ => None,
    }
}

pub fn binding(version: u16, bytes: &[u8]) -> Option<Binding> {
    let (Ties { group, is_locked }, [grouped, locked]) = match version {
        0 => decode(bytes).map(|(ties, writer)| (ties, [writer; 2]))?,
        1 => decode(bytes)?,
        _ => return None,
    };
    let writers = [grouped, locked, LogIndex(0)];
    Some(Binding { groups: group.into_iter().collect(), is_locked, frame: None, writers })
}

pub fn add_shape(version: u16, bytes: &[u8]) -> Option<AddShape> {
    let ((id, continued, kind, area, look, text), route): ((_, _, _, _, Look, _), _) = match version {
        0 => (decode(bytes)?, None),
        1 => decode(bytes)?,
        _ => return None,
    };
    Some(AddShape { id, continued, kind, area, look: look.into(), text, route, holds: None })
}

pub fn picture(version: u16, bytes: &[u8]) -> Option<Picture> {
    let (author, index, area) = decode(bytes).filter(|_| version == 0)?;
    Some(Picture { author, index, area, cost: Picture::STORED_COST })
}
