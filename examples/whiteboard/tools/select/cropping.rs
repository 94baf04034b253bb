//! Drags a handle of the picture that is being cropped.

use super::Hands;
use crate::{
    board::{Area, Assign, Crop, Property, trimmed::CropPicture},
    editor::{Handle, crop},
    formats::check_space_for_extras,
};
use bevy::math::Vec2;

impl Hands<'_> {
    /// Outlines what will be left.
    pub(super) fn show_crop(&mut self, handle: Handle, by: Vec2) {
        self.selection.lasso =
            self.cropped(handle, by).into_iter().flat_map(|(area, _)| area.turn_corners(area.px())).collect();
    }

    /// Returns `None` if there is nothing to propose.
    pub(super) fn crop(&mut self, handle: Handle, by: Vec2) -> Option<Result<(), String>> {
        let (id, (area, crop)) = (self.selection.cropped()?, self.cropped(handle, by)?);
        let picture = self.shown.settled(self.board, id)?;
        if let Err(reason) = check_space_for_extras(picture) {
            return Some(Err(reason.to_owned()));
        }
        let change =
            Assign { id, properties: vec![Property::Area(area), Property::Crop(Some(crop))], continued: false };
        let crop = CropPicture { file: picture.file.as_ref()?.id(), change };
        Some(self.drafts.edit(self.room?, [crop]).map_err(|error| error.to_string()))
    }

    fn cropped(&self, handle: Handle, by: Vec2) -> Option<(Area, Crop)> {
        let picture = self.shown.settled(self.board, self.selection.cropped()?).filter(|it| !it.ties.is_locked)?;
        crop::cropped(picture, handle, by).filter(|(area, _)| *area != picture.drawn.area)
    }
}
