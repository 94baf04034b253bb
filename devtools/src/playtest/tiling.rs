//! Arranges the windows: the supervisor's on the left, and the players' in a grid beside it. Wayland ignores the positions.

use crate::Playtest;
use bevy::{
    prelude::*,
    window::{Monitor, PrimaryMonitor, PrimaryWindow, WindowMode},
};

/// The width of the supervisor's window, and the space for title bars and for the desktop's own bars, in points.
pub const SUPERVISOR_WIDTH: f32 = 400.0;
const TITLE_BAR: f32 = 30.0;
const DESKTOP_BARS: f32 = 40.0;
const GAP: f32 = 4.0;

/// The number of players' windows.
#[derive(Resource)]
pub struct Tiles(pub usize);

type Monitors<'w, 's> = Query<'w, 's, (&'static Monitor, Has<PrimaryMonitor>)>;

/// Gives a window the part of the main screen that `part` chooses from its size.
fn place(window: &mut Window, monitors: &Monitors, part: impl FnOnce(Vec2) -> Rect) -> bool {
    let Some((monitor, _)) = monitors.iter().max_by_key(|(_, is_primary)| *is_primary) else { return false };
    let scale = monitor.scale_factor as f32;
    let part = part(monitor.physical_size().as_vec2() / scale - Vec2::Y * DESKTOP_BARS);
    let size = ((part.size() - Vec2::new(GAP, TITLE_BAR)).max(Vec2::splat(100.0)) * scale).as_uvec2();
    window.mode = WindowMode::Windowed;
    window.position = WindowPosition::At(monitor.physical_position + (part.min * scale).as_ivec2());
    window.resolution.set_physical_resolution(size.x, size.y);
    true
}

pub fn place_supervisor(mut window: Single<&mut Window>, monitors: Monitors, mut is_placed: Local<bool>) {
    if !*is_placed {
        *is_placed = place(&mut window, &monitors, |screen| Rect::new(0.0, 0.0, SUPERVISOR_WIDTH + GAP, screen.y));
    }
}

pub fn place_player(
    mut window: Single<&mut Window, With<PrimaryWindow>>,
    monitors: Monitors,
    (playtest, tiles): (Res<Playtest>, Res<Tiles>),
    mut placed_among: Local<usize>,
) {
    if *placed_among != tiles.0 && place(&mut window, &monitors, |screen| tile(screen, playtest.number() - 1, tiles.0))
    {
        *placed_among = tiles.0;
    }
    // The game may set its title at any time.
    let name = format!("{} · ", playtest.name());
    if !window.title.starts_with(&name) {
        window.title.insert_str(0, &name);
    }
}

fn tile(screen: Vec2, position: usize, count: usize) -> Rect {
    let columns = if count == 2 { 1 } else { (count as f32).sqrt().ceil() as usize };
    let left = Vec2::X * (SUPERVISOR_WIDTH + GAP);
    let size = (screen - left) / Vec2::new(columns as f32, count.div_ceil(columns) as f32);
    let corner = left + size * Vec2::new((position % columns) as f32, (position / columns) as f32);
    Rect::from_corners(corner, corner + size)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tiles_are_on_the_screen_and_do_not_overlap() {
        let screen = Rect::new(SUPERVISOR_WIDTH, 0.0, 1_921.0, 1_081.0);
        for count in 1..=super::super::PLAYERS_MAX {
            let tiles: Vec<_> = (0..count).map(|position| tile(Vec2::new(1_920.0, 1_080.0), position, count)).collect();
            for (position, tile) in tiles.iter().enumerate() {
                assert_eq!(screen.intersect(*tile), *tile);
                assert!(tiles[..position].iter().all(|other| other.intersect(tile.inflate(-1.0)).is_empty()));
            }
        }
    }
}
