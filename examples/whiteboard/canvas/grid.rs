//! The dots behind the strokes. They make panning and zooming visible, and thin out as the view zooms out.

use super::{
    cache::Plan,
    depth::Depth,
    footprint::Footprint,
    ink::{Blending, InkMesh, Inks, Shade},
};
use crate::{
    board::Rgb,
    drawing::{Triangles, paper::Paper},
    editor::{Command, View},
};
use bevy::{prelude::*, window::PrimaryWindow};
use std::collections::BTreeMap;

/// The distance between dots at 100% zoom, in board pixels.
const SPACING_PX: f32 = 24.0;
/// The size of a dot on screen, in pixels.
const DOT_PX: f32 = 1.6;
/// The number of meshes for each doubling of the zoom. In between, the dots grow with the board.
const STEPS: i32 = 8;

/// The dots' entity.
#[derive(Component, Default)]
pub struct Grid {
    /// The meshes for the steps that have been used with a window of this size, and with this background.
    meshes: BTreeMap<Step, (Mesh2d, Footprint)>,
    size: Vec2,
    background: Option<Rgb>,
    shown: Option<Step>,
    is_hidden: bool,
}

/// A zoom above 50 %, rounded down.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Step(i32);

impl Step {
    /// Also returns how much to enlarge the step's mesh. The dots look the same each time that a small zoom halves.
    fn of(zoom: f32) -> (Self, f32) {
        // Zooming out and back in may end just below 100 %.
        let step = (zoom.log2() * STEPS as f32 + 0.01).floor() as i32;
        let halvings = (-step / STEPS).max(0);
        (Self(step + halvings * STEPS), (halvings as f32).exp2())
    }

    fn zoom(self) -> f32 {
        (self.0 as f32 / STEPS as f32).exp2()
    }

    /// Returns the opacity of every second dot.
    fn fading(self) -> f32 {
        (2.0 * self.zoom() - 1.0).min(1.0)
    }
}

/// Shows or hides the dots.
pub fn switch_grid(mut commands: MessageReader<Command>, mut grid: Single<&mut Grid>) {
    for _ in commands.read().filter(|command| **command == Command::SwitchGrid) {
        grid.is_hidden = !grid.is_hidden;
    }
}

pub fn spawn_grid(mut commands: Commands, inks: Res<Inks>) {
    commands.spawn((
        Grid::default(),
        Mesh2d::default(),
        inks.get(Blending::Opaque),
        Transform::default(),
        Footprint::NOWHERE,
    ));
}

/// Chooses the mesh for the zoom and the window's size.
pub fn lay_out_grid(
    (view, paper): (Res<View>, Res<Paper>),
    window: Single<&Window, With<PrimaryWindow>>,
    grid: Single<(Entity, &mut Grid)>,
    mut commands: Commands,
    mut meshes: ResMut<Assets<Mesh>>,
) {
    let (entity, mut grid) = grid.into_inner();
    let (step, size) = ((!grid.is_hidden).then(|| Step::of(view.zoom).0), window.size());
    if (grid.size, grid.background) != (size, paper.background) {
        grid.meshes.clear();
    } else if grid.shown == step {
        return;
    }
    (grid.shown, grid.size, grid.background) = (step, size, paper.background);
    if let Some(step) = step {
        let mesh = grid.meshes.entry(step).or_insert_with(|| {
            let mesh = dots(step, size, paper.background);
            let everywhere = Footprint { area: Rect { min: Vec2::MIN, max: Vec2::MAX }, ..mesh.footprint() };
            (Mesh2d(meshes.add(mesh.finish())), everywhere)
        });
        commands.entity(entity).insert(mesh.clone());
    } else {
        commands.entity(entity).insert(Footprint::NOWHERE);
    }
}

/// Moves the mesh by whole pairs of dots, so that they seem to stay in place.
pub fn follow_camera(view: Res<View>, plan: Res<Plan>, mut grid: Single<&mut Transform, With<Grid>>) {
    let (_, scale) = Step::of(view.zoom);
    let pair = 2.0 * SPACING_PX * scale;
    let first = (plan.corner / pair).floor() * pair;
    grid.set_if_neq(Transform::from_xyz(first.x, -first.y, 0.0).with_scale(Vec3::new(scale, scale, 1.0)));
}

fn dots(step: Step, size: Vec2, background: Option<Rgb>) -> InkMesh {
    let shade = |opacity| Shade::new(|theme| Paper { theme, background }.grid(opacity), 1.0);
    let (strong, faint) = (shade(1.0), shade(step.fading()));
    let half = DOT_PX / step.zoom() / 2.0;
    let count = (size / (SPACING_PX * step.zoom())).ceil().as_ivec2() + IVec2::splat(3);
    let mut mesh = InkMesh::default();
    let mut dot = Triangles { vertices: Vec::new(), indices: vec![0, 1, 2, 0, 2, 3] };
    for (row, column) in (0..count.y).flat_map(|row| (0..count.x).map(move |column| (row, column))) {
        let every_second = row % 2 != 0 || column % 2 != 0;
        let (x, y) = (column as f32 * SPACING_PX, row as f32 * SPACING_PX);
        dot.vertices.clear();
        dot.vertices.extend([[x - half, y - half], [x + half, y - half], [x + half, y + half], [x - half, y + half]]);
        mesh.add(&dot, if every_second { faint } else { strong }, Depth::GRID);
    }
    mesh
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dots_keep_their_distance_and_fade_smoothly() {
        let spacing = |zoom| (SPACING_PX * Step::of(zoom).1, Step::of(zoom).0.fading());
        let mut zoom = 0.1;
        while zoom < 8.0 {
            let (distance, fading) = spacing(zoom);
            assert!(2.0 * distance * zoom >= SPACING_PX * 0.999, "too dense at {zoom}");
            let (next, next_fading) = spacing(zoom * 1.001);
            let smooth = next == distance && (next_fading - fading).abs() < 0.17;
            // The spacing halves while the new dots are hardly visible.
            let finer = 2.0 * next == distance && fading > 0.98 && next_fading < 0.1;
            assert!(smooth || finer, "a jump at {zoom}");
            zoom *= 1.001;
        }
    }
}
