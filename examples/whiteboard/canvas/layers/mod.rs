//! The window has two layers, the board and the panels. Each keeps its pixels, and is drawn only when it changes.

mod renderer;

pub use renderer::{Missed, report_missed_frames};

use super::cache::Block;
use bevy::{
    prelude::*,
    render::{extract_resource::ExtractResource, view::screenshot::Screenshot},
    window::{RequestRedraw, WindowOccluded},
};
use bevy_egui::{
    EguiContext, EguiFullOutput, EguiPostUpdateSet,
    egui::{Shape, epaint::ClippedShape},
};

/// What the renderer does in this frame.
#[derive(Resource, ExtractResource, Clone, Default)]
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
}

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
