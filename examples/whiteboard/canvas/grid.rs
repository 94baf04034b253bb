//! The dots behind the strokes. They make panning and zooming visible, and thin out as the view zooms out.

use super::{
    cache::Plan,
    camera::View,
    depth::Depth,
    footprint::Footprint,
    ink::{InkMesh, Inks, Shade},
    tessellation::Triangles,
};
use crate::tools::Command;
use bevy::{prelude::*, window::PrimaryWindow};
use bevy_egui::egui::Color32;

/// The distance between dots at 100% zoom, in board pixels.
const SPACING_PX: f32 = 24.0;
/// The size of a dot on screen, in pixels.
const DOT_PX: f32 = 1.6;

/// The dots' entity, with the layout of its mesh.
#[derive(Component, Default)]
pub struct Grid {
    layout: Option<Layout>,
    is_hidden: bool,
}

#[derive(Clone, Copy, PartialEq)]
struct Layout {
    zoom: f32,
    size: Vec2,
}

/// Shows or hides the dots.
pub fn switch_grid(mut commands: MessageReader<Command>, mut grid: Single<&mut Grid>) {
    for _ in commands.read().filter(|command| **command == Command::SwitchGrid) {
        **grid = Grid { layout: None, is_hidden: !grid.is_hidden };
    }
}

pub fn spawn_grid(mut commands: Commands, inks: Res<Inks>) {
    commands.spawn((Grid::default(), Mesh2d::default(), inks.get(false), Transform::default(), Footprint::NOWHERE));
}

/// Rebuilds the mesh when the zoom or the window's size changes.
pub fn lay_out_grid(
    view: Res<View>,
    window: Single<&Window, With<PrimaryWindow>>,
    grid: Single<(Entity, &mut Grid)>,
    mut commands: Commands,
    mut meshes: ResMut<Assets<Mesh>>,
) {
    let (entity, mut grid) = grid.into_inner();
    let layout = Layout { zoom: view.zoom, size: window.size() };
    if grid.layout.replace(layout) == Some(layout) {
        return;
    }
    if grid.is_hidden {
        commands.entity(entity).insert(Footprint::NOWHERE);
    } else {
        let mesh = dots(layout);
        let everywhere = Footprint { area: Rect { min: Vec2::MIN, max: Vec2::MAX }, ..mesh.footprint() };
        commands.entity(entity).insert((Mesh2d(meshes.add(mesh.finish())), everywhere));
    }
}

/// Moves the mesh by whole pairs of dots, so that they seem to stay in place.
pub fn follow_camera(view: Res<View>, plan: Res<Plan>, mut grid: Single<&mut Transform, With<Grid>>) {
    let pair = 2.0 * spacing(view.zoom).0;
    let first = (plan.corner / pair).floor() * pair;
    grid.translation = Vec3::new(first.x, -first.y, 0.0);
}

/// Returns the distance between dots at a zoom level, in board pixels, and the opacity of every second dot.
fn spacing(zoom: f32) -> (f32, f32) {
    let coarser = (-zoom.log2()).floor().max(0.0);
    let spacing = SPACING_PX * coarser.exp2();
    let on_screen = spacing * zoom / SPACING_PX;
    (spacing, (2.0 * on_screen - 1.0).clamp(0.0, 1.0))
}

fn dots(layout: Layout) -> InkMesh {
    let Layout { zoom, size } = layout;
    let (spacing, fading) = spacing(zoom);
    let shade = |opacity| Shade::new(|theme| theme.faint(to_bevy(theme.tokens().grid), opacity), 1.0);
    let (strong, faint) = (shade(1.0), shade(fading));
    let half = DOT_PX / zoom / 2.0;
    let count = (size / (spacing * zoom)).ceil().as_ivec2() + IVec2::splat(3);
    let mut mesh = InkMesh::default();
    let mut dot = Triangles { vertices: Vec::new(), indices: vec![0, 1, 2, 0, 2, 3] };
    for (row, column) in (0..count.y).flat_map(|row| (0..count.x).map(move |column| (row, column))) {
        let every_second = row % 2 != 0 || column % 2 != 0;
        if every_second && fading < 0.05 {
            continue;
        }
        let (x, y) = (column as f32 * spacing, row as f32 * spacing);
        dot.vertices.clear();
        dot.vertices.extend([[x - half, y - half], [x + half, y - half], [x + half, y + half], [x - half, y + half]]);
        mesh.add(&dot, if every_second { faint } else { strong }, Depth::GRID);
    }
    mesh
}

fn to_bevy(color: Color32) -> Color {
    Color::srgb_u8(color.r(), color.g(), color.b())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dots_keep_their_distance_and_fade_smoothly() {
        let mut zoom = 0.1;
        while zoom < 8.0 {
            let (distance, fading) = spacing(zoom);
            assert!(2.0 * distance * zoom >= SPACING_PX * 0.999, "too dense at {zoom}");
            let (next, next_fading) = spacing(zoom * 1.001);
            let smooth = next == distance && (next_fading - fading).abs() < 0.02;
            // The spacing halves while the new dots are still invisible.
            let finer = 2.0 * next == distance && fading > 0.98 && next_fading < 0.02;
            assert!(smooth || finer, "a jump at {zoom}");
            zoom *= 1.001;
        }
    }
}
