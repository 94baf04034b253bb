//! The window has two layers, the board and the panels. Each keeps its pixels, and is drawn only when it changes.

#[cfg(target_arch = "wasm32")]
mod pen;
mod renderer;

pub use renderer::{Missed, report_missed_frames};

use super::cache::Block;
use bevy::{
    prelude::*,
    render::{RenderApp, extract_resource::ExtractResource, view::screenshot::Screenshot},
    window::{RequestRedraw, WindowOccluded},
};
use bevy_egui::{
    EguiContext, EguiFullOutput, EguiPostUpdateSet,
    egui::{self, Shape, epaint::ClippedShape},
};

/// What the renderer does in this frame.
#[derive(Resource, ExtractResource, Clone, Default)]
#[extract_app(RenderApp)]
pub struct Layers {
    pub window: UVec2,
    pub draws_board: bool,
    pub draws_panels: bool,
    /// Whether the window looks different. Drawing ahead doesn't count.
    pub is_changed: bool,
    /// What to copy to the cache after the board is drawn.
    pub store: Vec<Block>,
    /// Without this, the window shows the board as the camera last drew it.
    pub cached: Option<Cached>,
    /// A part of the window in which the panels' layer is empty.
    pub uncovered: URect,
}

/// Exists if the stroke under this person's pen has a layer of its own.
#[derive(Resource)]
pub struct PenLayer;

/// The board's pixels in the cache. Areas are in texture coordinates, which wrap around.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Cached {
    pub texture: AssetId<Image>,
    /// The area that fills the window.
    pub shown: Rect,
    /// The window is empty outside this area.
    pub valid: Rect,
}

pub fn keep_layers(app: &mut App) {
    let panels = (drop_shadows, skip_unchanged_panels).chain();
    app.add_plugins(renderer::combine_in_renderer)
        .add_systems(PostUpdate, panels.after(EguiPostUpdateSet::EndPass).before(EguiPostUpdateSet::ProcessOutput))
        .add_systems(
            PostUpdate,
            show_again.run_if(on_message::<WindowOccluded>.or_eager(any_with_component::<Screenshot>)),
        );
    #[cfg(target_arch = "wasm32")]
    app.add_systems(Update, pen::paint_pen.run_if(resource_exists::<PenLayer>).in_set(super::CanvasSystems::Draw));
}

/// A browser may have dropped the picture of a hidden tab, and a screenshot starts empty.
fn show_again(mut layers: ResMut<Layers>) {
    layers.is_changed = true;
}

/// Leaves out the panels' shadows on machines that are too slow for smooth edges. egui draws a shadow beneath its whole
/// panel, which doubles the panel's cost.
fn drop_shadows(camera: Single<(&Msaa, &mut EguiFullOutput)>) {
    let (msaa, mut output) = camera.into_inner();
    for clipped in output.0.iter_mut().filter(|_| *msaa == Msaa::Off).flat_map(|output| &mut output.shapes) {
        if let Shape::Vec(parts) = &mut clipped.shape {
            parts.retain(|part| !matches!(part, Shape::Rect(rect) if rect.blur_width > 0.0));
        }
    }
}

/// What the panels' layer shows.
#[derive(Default)]
struct Panels {
    shapes: Vec<ClippedShape>,
    scale: f32,
    /// New letters and pictures reach the renderer one frame late.
    lacks_textures: bool,
}

/// Drops egui's shapes before they are tessellated, if the layer already shows them.
fn skip_unchanged_panels(
    egui: Single<(&mut EguiContext, &mut EguiFullOutput)>,
    mut layers: ResMut<Layers>,
    mut shown: Local<Panels>,
    mut redraw: MessageWriter<RequestRedraw>,
) {
    let (mut context, mut output) = egui.into_inner();
    let Some(output) = &mut output.0 else { return };
    let (scale, lacks_textures) = (output.pixels_per_point, !output.textures_delta.is_empty());
    layers.draws_panels |= shown.lacks_textures || shown.scale != scale || shown.shapes != output.shapes;
    if layers.draws_panels {
        layers.is_changed = true;
        layers.uncovered = uncovered(&output.shapes, scale, layers.window);
        shown.shapes.clone_from(&output.shapes);
    } else {
        output.shapes.clear();
    }
    (shown.scale, shown.lacks_textures) = (scale, lacks_textures);
    // Without shapes, bevy_egui ignores egui's requests for frames, which tooltips and the caret need.
    if lacks_textures || context.get_mut().has_requested_repaint() {
        redraw.write(RequestRedraw);
    }
}

/// Returns a large rectangle of pixels that no shape touches. Each shape cuts off the side at which least is lost.
fn uncovered(shapes: &[ClippedShape], scale: f32, window: UVec2) -> URect {
    let window = URect { min: UVec2::ZERO, max: window };
    shapes.iter().fold(window, |free, ClippedShape { clip_rect, shape }| {
        // egui blurs edges by up to a pixel.
        let area = (shape.visual_bounding_rect().intersect(*clip_rect) * scale).expand(2.0);
        let [min, max] = [area.min, area.max].map(|egui::Pos2 { x, y }| Vec2::new(x, y).as_uvec2());
        if !area.is_positive() || free.intersect(URect { min, max }).is_empty() {
            return free;
        }
        beside(free, URect { min, max }).into_iter().max_by_key(|part| part.size().element_product()).unwrap_or(free)
    })
}

/// Returns the parts of an area to the left and right of another one, and above and below it. They overlap at the corners.
fn beside(area: URect, other: URect) -> [URect; 4] {
    let [min, max] = [other.min, other.max].map(|corner| corner.clamp(area.min, area.max));
    [
        URect { max: area.max.with_x(min.x), ..area },
        URect { min: area.min.with_x(max.x), ..area },
        URect { max: area.max.with_y(min.y), ..area },
        URect { min: area.min.with_y(max.y), ..area },
    ]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_middle_of_the_window_is_uncovered_unless_a_dialog_dims_it() {
        let uncovered = |panels: &[[f32; 4]]| {
            let shapes = panels.iter().map(|&[left, top, right, bottom]| ClippedShape {
                clip_rect: egui::Rect::EVERYTHING,
                shape: Shape::rect_filled(
                    egui::Rect::from_x_y_ranges(left..=right, top..=bottom),
                    0,
                    egui::Color32::RED,
                ),
            });
            uncovered(&shapes.collect::<Vec<_>>(), 2.0, UVec2::new(2000, 1000))
        };
        let panels = [[300.0, 10.0, 700.0, 50.0], [-5.0, 60.0, 100.0, 300.0], [800.0, 450.0, 1200.0, 490.0]];
        assert_eq!(uncovered(&panels), URect::new(202, 102, 2000, 898));
        assert!(uncovered(&[[0.0, 0.0, 1000.0, 500.0]]).is_empty());
    }
}
