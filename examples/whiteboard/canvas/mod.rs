//! Draws the visible part of the board, with its committed and uncommitted strokes.

mod batches;
#[cfg(target_arch = "wasm32")]
mod bitmaps;
mod cache;
mod camera;
mod committed;
mod depth;
mod draw_order;
pub mod footprint;
mod grid;
mod ink;
mod layers;
mod light_areas;
mod paint;
mod picture_loader;
mod pictures;
mod sheets;
mod sprite;
mod uncommitted;

pub use camera::projection;
pub use sheets::Sheets;
pub use uncommitted::PENDING_GRACE;

use crate::editor::{CanvasSystems, SeenBoard, Shown, View, update_shown};
use crate::{
    board::Drafts,
    drawing::{paper::Paper, theme::Theme},
};
use bevy::{prelude::*, window::RequestRedraw};
use depth::Depths;

pub struct CanvasPlugin {
    /// Whether another camera takes a picture of the board alone. It needs no grid, and can't use the window's cache.
    pub board_only: bool,
    /// Whether edges are smooth even without a graphics card.
    pub always_smooth: bool,
}

impl Plugin for CanvasPlugin {
    fn build(&self, app: &mut App) {
        app.add_plugins((ink::InkPlugin, sprite::plugin, footprint::track_damage, layers::report_missed_frames))
            .init_resource::<cache::Plan>()
            .init_resource::<layers::Layers>()
            .init_resource::<View>()
            .init_resource::<Shown>()
            .init_resource::<Paper>()
            .init_resource::<Depths>()
            .init_resource::<Sheets>()
            .add_plugins(crate::transfer::document_files::plugin)
            .init_resource::<committed::Committed>()
            .init_resource::<uncommitted::Uncommitted>()
            .register_asset_loader(picture_loader::PictureLoader)
            .add_systems(Startup, camera::spawn_camera)
            .add_systems(
                Update,
                (
                    update_shown,
                    paint_background,
                    light_areas::follow_theme,
                    grid::lay_out_grid,
                    committed::draw_committed,
                    uncommitted::draw_uncommitted,
                    pictures::draw_pictures,
                    sheets::draw_tiles,
                    sheets::place_sprites,
                    cache::plan_frame,
                    (
                        camera::aim,
                        grid::follow_camera,
                        cache::cull,
                        draw_order::sort_moved_meshes,
                        cache::redraw_while_stretched,
                        redraw_while_waiting,
                    ),
                )
                    .chain()
                    .in_set(CanvasSystems::Draw),
            );
        #[cfg(target_arch = "wasm32")]
        app.add_plugins(bitmaps::upload_in_renderer);
        if !self.always_smooth {
            app.add_systems(PostStartup, camera::save_time);
        }
        if !self.board_only {
            app.add_plugins(layers::keep_layers)
                .add_systems(Startup, (grid::spawn_grid, camera::adapt_to_renderer))
                .add_systems(Update, grid::switch_grid.in_set(CanvasSystems::Draw).before(grid::lay_out_grid));
        }
    }
}

fn paint_background(
    (theme, board, shown): (Res<Theme>, SeenBoard, Res<Shown>),
    (mut paper, mut clear): (ResMut<Paper>, ResMut<ClearColor>),
) {
    paper.set_if_neq(Paper { theme: *theme, background: shown.background(&board) });
    if clear.0 != paper.color() {
        clear.0 = paper.color();
    }
}

/// Requests frames until every waiting stroke has become fainter. Without events, the app wouldn't draw any frames.
fn redraw_while_waiting(shown: Res<Shown>, drafts: Res<Drafts>, mut redraw: MessageWriter<RequestRedraw>) {
    let limit = PENDING_GRACE + PENDING_GRACE / 4;
    let recent = shown.preview.shown.values().any(|(_, since)| since.elapsed() < limit);
    if recent && !drafts.is_empty() {
        redraw.write(RequestRedraw);
    }
}
