//! Where each mesh and picture lies, and which parts of the board have changed since the last frame.

use crate::drawing::hit;
use bevy::{camera::visibility::NoFrustumCulling, prelude::*};

/// The part of the board that an entity draws on. Insert it again whenever the entity's look changes, or the window
/// keeps showing the old pixels.
#[derive(Component, Clone, Copy, Debug, PartialEq)]
#[component(immutable)]
#[require(Visibility, NoFrustumCulling)]
pub struct Footprint {
    /// In board pixels.
    pub area: Rect,
    pub triangles: usize,
}

impl Footprint {
    pub const NOWHERE: Self = Self { area: Rect::EMPTY, triangles: 0 };

    pub fn overlaps(&self, area: Rect) -> bool {
        hit::overlap(self.area, area)
    }

    pub fn moved(self, by: Vec2) -> Self {
        Self { area: Rect { min: self.area.min + by, max: self.area.max + by }, ..self }
    }
}

/// The areas that have to be drawn again, in board pixels.
#[derive(Resource, Default)]
pub struct Damage(pub Vec<Rect>);

pub fn track_damage(app: &mut App) {
    app.init_resource::<Damage>()
        .add_observer(add_damage::<Insert<Footprint>>)
        .add_observer(add_damage::<Discard<Footprint>>);
}

fn add_damage<E: EventPattern<Event: EntityEvent>>(
    change: On<E>,
    footprints: Query<&Footprint>,
    mut damage: ResMut<Damage>,
) {
    damage.0.extend(footprints.get(change.event_target()).map(|footprint| footprint.area));
}
