//! Which part of the infinite board the window shows.

use bevy::prelude::*;

/// The minimum and maximum zoom.
pub const ZOOM_RANGE: (f32, f32) = (0.1, 8.0);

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

    /// Returns the part of the board that a window of this size shows.
    pub fn sight(self, window: Vec2) -> Rect {
        Rect::from_corners(self.corner, self.to_board(window))
    }

    pub fn to_screen(self, board: Vec2) -> Vec2 {
        (board - self.corner) * self.zoom
    }

    pub fn area_on_screen(self, board: Rect) -> bevy_egui::egui::Rect {
        [board.min, board.max].map(|at| self.to_screen(at).to_array().into()).into()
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

/// Where the elements of a file lie that was just opened.
#[derive(Resource, Default)]
pub struct Opened(pub Option<Rect>);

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
