//! Shows the drawing to people who open a board or a file. It may lie far away from the board's origin.

use super::zoom_to_fit::{everything, fit, zoom_to_fit};
use crate::editor::Opened;
use crate::editor::free_area;
use crate::{
    board::Board,
    editor::{PenTip, Shown, View, loading::Loading},
};
use bevy::{prelude::*, window::PrimaryWindow};

/// Whether the window still shows the part of the board that it opened with.
#[derive(Debug, Default, PartialEq)]
pub enum FirstView {
    #[default]
    Untouched,
    /// The person has moved or drawn, or has been shown the drawing.
    Over,
}

/// Fits the drawing into the window once the board has arrived, unless the person has already moved or drawn.
pub fn show_drawing(
    (board, shown, loading, tip): (Res<Board>, Res<Shown>, Res<Loading>, Res<PenTip>),
    window: Single<&Window, With<PrimaryWindow>>,
    mut view: ResMut<View>,
    mut first: Local<FirstView>,
) {
    if *first == FirstView::Over {
        if !loading.is_done() {
            // This is another board.
            *first = FirstView::Untouched;
        }
        return;
    }
    let is_in_use = *view != View::default() || tip.0.is_some();
    if !is_in_use && loading.is_done() && !is_visible(everything(&board, &shown), window.size()) {
        *view = zoom_to_fit(&board, &shown, free_area(window.size()));
    }
    if is_in_use || loading.is_done() {
        *first = FirstView::Over;
    }
}

/// Moves the view to the elements of a file, unless all of them are in sight.
pub fn show_opened(mut opened: ResMut<Opened>, window: Single<&Window, With<PrimaryWindow>>, mut view: ResMut<View>) {
    let Some(area) = opened.bypass_change_detection().0.take() else { return };
    let free = free_area(window.size());
    if [area.min, area.max].iter().any(|corner| !free.contains(view.to_screen(*corner))) {
        *view = fit(&[area], free);
    }
}

/// Returns whether a window of this size shows everything without moving. Then people see it where its authors do.
fn is_visible(mut drawn: impl Iterator<Item = Rect>, window: Vec2) -> bool {
    let window = Rect::from_corners(Vec2::ZERO, window);
    drawn.all(|area| window.contains(area.min) && window.contains(area.max))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use bevy::ecs::system::RunSystemOnce;

    #[test]
    fn an_opened_file_moves_the_view_unless_it_is_in_sight() {
        let view_of = |file: Rect| {
            let mut world = World::new();
            world.spawn((Window::default(), PrimaryWindow));
            world.insert_resource(View::default());
            world.insert_resource(Opened(Some(file)));
            world.run_system_once(show_opened).unwrap();
            assert_eq!(world.resource::<Opened>().0, None);
            *world.resource::<View>()
        };
        assert_eq!(view_of(Rect::new(400.0, 300.0, 500.0, 350.0)), View::default());
        let far = Rect::new(-9000.0, 300.0, -8000.0, 4000.0);
        let view = view_of(far);
        let free = free_area(Window::default().size());
        assert!(free.contains(view.to_screen(far.center())) && view.zoom < 1.0, "{view:?}");
    }

    #[test]
    fn only_a_drawing_that_leaves_the_window_moves_the_view() {
        let window = Vec2::new(1280.0, 800.0);
        let near = Rect::new(20.0, 30.0, 900.0, 700.0);
        assert!(is_visible([].into_iter(), window) && is_visible([near].into_iter(), window));
        for far in [Rect::new(-300.0, 0.0, -200.0, 50.0), Rect::new(1000.0, 700.0, 1100.0, 900.0)] {
            assert!(!is_visible([near, far].into_iter(), window), "{far:?}");
        }
    }
}
