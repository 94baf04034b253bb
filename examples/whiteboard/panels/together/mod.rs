//! Panels for working together: following somebody, what others have selected, and the time-lapse.

mod following;
mod selections;
mod time_lapse;

use super::PanelSystems;
use bevy::prelude::*;
use bevy_egui::EguiPrimaryContextPass;

pub fn plugin(app: &mut App) {
    app.add_systems(
        EguiPrimaryContextPass,
        (selections::show, following::show, time_lapse::show).chain().after(PanelSystems),
    );
}
