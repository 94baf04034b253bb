//! Keeps the order in which translucent meshes are drawn in step with their depths.
//!
//! Bevy sorts such a mesh by the depth that it had when it became visible, and ignores later changes of its `Transform`.
//! So a picture that is sent to the back would still be drawn over its neighbours, and a document's blank paper could
//! cover its page.

use super::footprint::Footprint;
use bevy::prelude::*;

/// Makes Bevy sort the meshes again whose `Transform` has changed.
pub fn sort_moved_meshes(mut moved: Query<&mut Mesh2d, (Changed<Transform>, With<Footprint>)>) {
    for mut mesh in &mut moved {
        mesh.set_changed();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use bevy::sprite_render::{EntitiesNeedingSpecialization, check_entities_needing_specialization};

    #[test]
    fn only_a_mesh_that_has_moved_is_sorted_again() {
        let mut app = App::new();
        app.add_plugins((TaskPoolPlugin::default(), AssetPlugin::default()))
            .init_asset::<Mesh>()
            .init_asset::<ColorMaterial>()
            .init_resource::<EntitiesNeedingSpecialization<ColorMaterial>>()
            .add_systems(Update, sort_moved_meshes)
            .add_systems(Last, check_entities_needing_specialization::<ColorMaterial>);
        let sprite = (Mesh2d::default(), MeshMaterial2d::<ColorMaterial>::default(), Footprint::NOWHERE);
        let moved = app.world_mut().spawn(sprite.clone()).id();
        app.world_mut().spawn(sprite);
        app.update();

        app.world_mut().entity_mut(moved).insert(Transform::from_xyz(0.0, 0.0, 0.5));
        app.update();
        assert_eq!(app.world().resource::<EntitiesNeedingSpecialization<ColorMaterial>>().changed, [moved]);
    }
}
