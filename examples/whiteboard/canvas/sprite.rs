//! Pictures and plain rectangles as meshes. Bevy's own sprites would make the page's download much larger.

use bevy::{
    asset::RenderAssetUsages,
    math::Affine2,
    mesh::{Indices, PrimitiveTopology},
    prelude::*,
    sprite_render::AlphaMode2d,
};

pub const WHOLE: Rect = Rect { min: Vec2::ZERO, max: Vec2::ONE };

/// A square with sides of one pixel, which its `Transform` stretches.
#[derive(Component, Clone, Debug, PartialEq)]
#[component(immutable)]
#[require(Transform)]
pub struct Sprite {
    pub image: Option<Handle<Image>>,
    /// The part of the image that is shown, as shares of its width and height.
    pub part: Rect,
    pub color: Color,
}

impl Sprite {
    pub fn from_color(color: Color) -> Self {
        Self { image: None, part: WHOLE, color }
    }

    pub fn from_image(image: Handle<Image>) -> Self {
        Self { image: Some(image), part: WHOLE, color: Color::WHITE }
    }
}

#[derive(Resource)]
struct Square(Handle<Mesh>);

pub fn plugin(app: &mut App) {
    let corners: [[f32; 2]; 4] = [[0.0, 0.0], [0.0, 1.0], [1.0, 1.0], [1.0, 0.0]];
    let square = Mesh::new(PrimitiveTopology::TriangleList, RenderAssetUsages::RENDER_WORLD)
        .with_inserted_attribute(Mesh::ATTRIBUTE_POSITION, corners.map(|[x, y]| [x - 0.5, 0.5 - y, 0.0]).to_vec())
        .with_inserted_attribute(Mesh::ATTRIBUTE_UV_0, corners.to_vec())
        .with_inserted_indices(Indices::U16(vec![0, 1, 2, 0, 2, 3]));
    let square = app.world_mut().add_asset(square);
    app.insert_resource(Square(square)).add_observer(add_material);
}

fn add_material(
    inserted: On<Insert<Sprite>>,
    sprites: Query<&Sprite>,
    square: Res<Square>,
    mut materials: ResMut<Assets<ColorMaterial>>,
    mut commands: Commands,
) {
    let Ok(sprite) = sprites.get(inserted.entity) else { return };
    let material = materials.add(ColorMaterial {
        color: sprite.color,
        alpha_mode: AlphaMode2d::Blend,
        uv_transform: Affine2::from_scale_angle_translation(sprite.part.size(), 0.0, sprite.part.min),
        texture: sprite.image.clone(),
    });
    commands.entity(inserted.entity).insert((Mesh2d(square.0.clone()), MeshMaterial2d(material)));
}
