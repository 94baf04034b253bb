//! The game's pictures. They are white, so that sprites can tint them, and they are computed, so that there are no files.

use bevy::{
    asset::RenderAssetUsages,
    prelude::*,
    render::render_resource::{Extent3d, TextureDimension, TextureFormat},
};

#[derive(Resource)]
pub struct Pictures {
    pub glow: Handle<Image>,
    pub disc: Handle<Image>,
    pub ring: Handle<Image>,
    pub thin_ring: Handle<Image>,
    pub ship: Handle<Image>,
    pub cross: Handle<Image>,
    pub bolt: Handle<Image>,
}

impl FromWorld for Pictures {
    fn from_world(world: &mut World) -> Self {
        const SHIP: [[f32; 2]; 6] =
            [[0.92, 0.0], [-0.3, 0.42], [-0.72, 0.68], [-0.42, 0.0], [-0.72, -0.68], [-0.3, -0.42]];
        const BOLT: [[f32; 2]; 6] =
            [[0.3, 0.9], [-0.55, -0.15], [-0.08, -0.15], [-0.3, -0.9], [0.55, 0.15], [0.08, 0.15]];
        let mut images = world.resource_mut::<Assets<Image>>();
        // `edge` turns the distance from an outline into how much of a pixel is covered.
        let edge = |distance: f32, size: f32| (0.5 - distance * size / 3.0).clamp(0.0, 1.0);
        let bar = |point: Vec2| (point.abs() - Vec2::new(0.7, 0.22)).max_element();
        Self {
            glow: images.add(picture(64, |point| (1.0, (1.0 - point.length()).max(0.0).powi(3)))),
            disc: images.add(picture(96, |point| (1.0, edge(point.length() - 0.95, 96.0)))),
            ring: images.add(picture(96, |point| (1.0, edge((point.length() - 0.9).abs() - 0.045, 96.0)))),
            thin_ring: images.add(picture(256, |point| (1.0, edge((point.length() - 0.97).abs() - 0.012, 256.0)))),
            cross: images.add(picture(48, |point| (1.0, edge(bar(point).min(bar(point.yx())), 48.0)))),
            bolt: images.add(picture(48, |point| (1.0, edge(distance_to(&BOLT, point), 48.0)))),
            ship: images.add(picture(96, |point| {
                let (hull, cockpit) = (distance_to(&SHIP, point), (point * Vec2::new(0.6, 1.0)).length() - 0.11);
                (0.4 + 0.6 * edge((-hull - 0.07).min(cockpit), 96.0), edge(hull - 0.03, 96.0))
            })),
        }
    }
}

/// Computes a square picture. `paint` gets points from -1 to 1, and returns their brightness and opacity.
fn picture(size: u32, paint: impl Fn(Vec2) -> (f32, f32)) -> Image {
    let pixels = (0..size * size).flat_map(|pixel| {
        let point = (UVec2::new(pixel % size, size - 1 - pixel / size).as_vec2() + 0.5) * 2.0 / size as f32 - 1.0;
        let (brightness, opacity) = paint(point);
        [brightness, brightness, brightness, opacity].map(|part| (part * 255.0) as u8)
    });
    let extent = Extent3d { width: size, height: size, depth_or_array_layers: 1 };
    Image::new(
        extent,
        TextureDimension::D2,
        pixels.collect(),
        TextureFormat::Rgba8UnormSrgb,
        RenderAssetUsages::default(),
    )
}

/// Returns a point's distance from the outline of a polygon. It is negative inside.
fn distance_to(corners: &[[f32; 2]], point: Vec2) -> f32 {
    let (mut distance, mut is_inside) = (f32::MAX, false);
    for (from, to) in corners.iter().zip(corners.iter().cycle().skip(1)) {
        let (side, offset) = (Vec2::from(*to) - Vec2::from(*from), point - Vec2::from(*from));
        distance = distance.min(offset.distance(side * (offset.dot(side) / side.length_squared()).clamp(0.0, 1.0)));
        is_inside ^= (from[1] > point.y) != (to[1] > point.y) && offset.x < side.x * offset.y / side.y;
    }
    if is_inside { -distance } else { distance }
}
