//! Which part of the infinite board the window shows.

use super::{
    cache::{Plan, Policy},
    layers::PenLayer,
};
use bevy::{
    camera::ScalingMode,
    prelude::*,
    render::renderer::{RenderAdapterInfo, RenderDevice},
};
use wgpu_types::DeviceType;

/// The minimum and maximum zoom.
pub const ZOOM_RANGE: (f32, f32) = (0.1, 8.0);
/// The greatest distance from the board's origin, in screen pixels. It lies far beyond all elements.
const DISTANCE_MAX_PX: f32 = 5e8;

/// The visible part of the board. Board coordinates are pixels at 100% zoom. `y` grows downwards, as on screen.
#[derive(Resource, Clone, Copy, Debug, PartialEq)]
pub struct View {
    /// The board coordinates of the window's top left corner.
    pub corner: Vec2,
    /// Screen pixels per board pixel.
    pub zoom: f32,
}

impl Default for View {
    fn default() -> Self {
        Self { corner: Vec2::ZERO, zoom: 1.0 }
    }
}

impl View {
    pub fn to_board(self, screen: Vec2) -> Vec2 {
        self.corner + screen / self.zoom
    }

    pub fn to_screen(self, board: Vec2) -> Vec2 {
        (board - self.corner) * self.zoom
    }

    /// Moves the board by a distance on screen.
    pub fn pan(&mut self, screen_delta: Vec2) {
        self.corner -= screen_delta / self.zoom;
    }

    /// Zooms by a factor, keeping the point under `screen` fixed.
    pub fn zoom_at(&mut self, screen: Vec2, factor: f32) {
        let fixed = self.to_board(screen);
        self.zoom = (self.zoom * factor).clamp(ZOOM_RANGE.0, ZOOM_RANGE.1);
        self.corner = fixed - screen / self.zoom;
    }
}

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
    commands.spawn((ViewCamera, Camera2d, Msaa::Sample4, projection(ScalingMode::WindowSize)));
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn zooming_keeps_the_point_under_the_pointer() {
        let mut view = View { corner: Vec2::new(-70.0, 33.0), zoom: 0.8 };
        let (screen, before) = (Vec2::new(400.0, 300.0), view.to_board(Vec2::new(400.0, 300.0)));
        for factor in [1.25, 3.0, 100.0, 0.01, 0.001] {
            view.zoom_at(screen, factor);
            assert!(view.to_board(screen).distance(before) < 0.01);
            assert!((ZOOM_RANGE.0..=ZOOM_RANGE.1).contains(&view.zoom));
        }
    }

    #[test]
    fn panning_moves_the_board_with_the_hand() {
        let mut view = View { corner: Vec2::ZERO, zoom: 2.0 };
        let point = view.to_board(Vec2::new(10.0, 10.0));
        view.pan(Vec2::new(30.0, -4.0));
        assert_eq!(view.to_screen(point), Vec2::new(40.0, 6.0));
    }
}
