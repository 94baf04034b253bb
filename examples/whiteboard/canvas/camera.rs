//! The camera, which follows the view.

use super::{
    cache::{Plan, Policy},
    layers::PenLayer,
};
use crate::editor::View;
use bevy::{
    camera::ScalingMode,
    core_pipeline::tonemapping::Tonemapping,
    prelude::*,
    render::renderer::{RenderAdapterInfo, RenderDevice},
};
use wgpu_types::DeviceType;

/// The greatest distance from the board's origin, in screen pixels. It lies far beyond all elements.
const DISTANCE_MAX_PX: f32 = 5e8;

/// A [`View`] in whole screen pixels. Panning by whole pixels leaves the board's picture unchanged, so it can be reused.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Sight {
    /// The window, in screen pixels from the board's origin.
    pub window: IRect,
    /// Physical pixels per board pixel.
    pub scale: f32,
}

impl Sight {
    pub fn of(view: View, window: &Window) -> Self {
        let scale = view.zoom * window.scale_factor();
        let min = nearest_pixel(view.corner * scale);
        Self { window: IRect { min, max: min + window.physical_size().as_ivec2() }, scale }
    }

    /// Returns the part of the board that the window shows.
    pub fn area(self) -> Rect {
        self.area_of(self.window)
    }

    pub fn area_of(self, pixels: IRect) -> Rect {
        Rect { min: pixels.min.as_vec2() / self.scale, max: pixels.max.as_vec2() / self.scale }
    }

    /// Returns all pixels that an area of the board may touch.
    pub fn pixels_around(self, area: Rect) -> IRect {
        IRect { min: nearest_pixel(area.min * self.scale) - 2, max: nearest_pixel(area.max * self.scale) + 2 }
    }
}

fn nearest_pixel(at: Vec2) -> IVec2 {
    (at + 0.5).floor().clamp(Vec2::splat(-DISTANCE_MAX_PX), Vec2::splat(DISTANCE_MAX_PX)).as_ivec2()
}

#[derive(Component)]
pub struct ViewCamera;

/// Returns a projection with the camera in the top left corner. A sprite's `z` is exactly its value in the depth buffer.
pub fn projection(scaling_mode: ScalingMode) -> Projection {
    Projection::Orthographic(OrthographicProjection {
        scaling_mode,
        viewport_origin: Vec2::new(0.0, 1.0),
        near: -1.0,
        far: 0.0,
        ..OrthographicProjection::default_2d()
    })
}

pub fn spawn_camera(mut commands: Commands) {
    // Any other tonemapping imports a shader that only `CorePipelinePlugin` loads, so pictures would never appear.
    commands.spawn((ViewCamera, Camera2d, Tonemapping::None, Msaa::Sample4, projection(ScalingMode::WindowSize)));
}

/// Points the camera at what this frame draws.
pub fn aim((view, plan): (Res<View>, Res<Plan>), camera: Single<(&mut Transform, &mut Projection), With<ViewCamera>>) {
    let (mut transform, mut projection) = camera.into_inner();
    if let Projection::Orthographic(projection) = &mut *projection {
        projection.scale = view.zoom.recip();
    }
    transform.translation = Vec3::new(plan.corner.x, -plan.corner.y, 0.0);
}

/// Leaves edges as they are if there is no graphics card. Smoothing them would take most of a frame's time.
pub fn save_time(adapter: Res<RenderAdapterInfo>, mut camera: Single<&mut Msaa, With<ViewCamera>>) {
    if adapter.device_type == DeviceType::Cpu {
        **camera = Msaa::Off;
    }
}

/// Decides what is kept between frames, and whether the pen gets its own layer.
pub fn adapt_to_renderer(adapter: Res<RenderAdapterInfo>, device: Res<RenderDevice>, mut commands: Commands) {
    let has_graphics_card = adapter.device_type != DeviceType::Cpu;
    commands.insert_resource(Policy::new(has_graphics_card, device.limits().max_texture_dimension_2d));
    if cfg!(target_arch = "wasm32") && !has_graphics_card {
        commands.insert_resource(PenLayer);
    }
}
