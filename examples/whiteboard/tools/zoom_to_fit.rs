//! The commands that zoom. One of them shows everything on the board, for people who have lost their way.

use crate::{
    board::Board,
    editor::{
        Command, Selection, Shown, View, ZOOM_RANGE, free_area,
        slides::{Slideshow, in_sight, readable_part, slides},
    },
};
use bevy::{prelude::*, window::PrimaryWindow};

/// The zoom factor per press of a zoom button or key.
const ZOOM_STEP: f32 = 1.25;

/// Zooms in no further than this, so that a single dot doesn't fill the window.
const ZOOM_MAX: f32 = 1.0;

/// Zooms around the middle of the window, or to what should be in sight.
pub fn zoom(
    mut requests: MessageReader<Command>,
    mut view: ResMut<View>,
    show: Res<Slideshow>,
    (board, shown, selection): (crate::editor::SeenBoard, Res<Shown>, Res<Selection>),
    window: Single<&Window, With<PrimaryWindow>>,
) {
    let middle = window.size() / 2.0;
    for command in requests.read() {
        match command {
            Command::ZoomIn => view.zoom_at(middle, ZOOM_STEP),
            Command::ZoomOut => view.zoom_at(middle, ZOOM_STEP.recip()),
            Command::ZoomReset => {
                let factor = view.zoom.recip();
                view.zoom_at(middle, factor);
            }
            Command::ZoomToFit => *view = zoom_to_fit(&board, &shown, free_area(window.size())),
            Command::TurnSlide(by) if show.0.is_none() => {
                let slides = slides(&board, &shown);
                let current = in_sight(&slides, view.sight(window.size()));
                if let Some(next) = current.and_then(|slide| slides.get(slide.index.saturating_add_signed(*by))) {
                    *view = fit_page(next.area, free_area(window.size()));
                }
            }
            Command::ZoomToSelection => {
                if let Some(bounds) = selection.bounds(&board, &shown) {
                    *view = fit(&[bounds], free_area(window.size()));
                }
            }
            _ => {}
        }
    }
}

/// Returns the view that fits everything into `free`, the part of the window without panels. An empty board is shown
/// from its origin.
///
/// If the elements are too far apart for one view, the topmost one is centred.
pub fn zoom_to_fit(board: &Board, shown: &Shown, free: Rect) -> View {
    fit(&everything(board, shown).collect::<Vec<_>>(), free)
}

/// Returns the areas of everything that this person sees, from bottom to top.
pub fn everything<'a>(board: &'a Board, shown: &'a Shown) -> impl Iterator<Item = Rect> + 'a {
    shown.elements(board).into_iter().map(|(_, record)| record.drawn.bounds())
}

/// Shows a whole page, or the beginning of a very long one.
pub fn fit_page(page: Rect, free: Rect) -> View {
    fit(&[readable_part(page)], free)
}

/// Fits `elements`, which are ordered from bottom to top.
pub fn fit(elements: &[Rect], free: Rect) -> View {
    let Some(latest) = elements.last() else { return View::default() };
    let all = elements.iter().copied().reduce(|a, b| a.union(b)).unwrap_or(*latest);
    let needed = (free.size() / all.size().max(Vec2::ONE)).min_element();
    let zoom = needed.clamp(ZOOM_RANGE.0, ZOOM_MAX);
    let center = if needed < ZOOM_RANGE.0 { latest.center() } else { all.center() };
    View { corner: center - free.center() / zoom, zoom }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FREE: Rect = Rect { min: Vec2::new(80.0, 70.0), max: Vec2::new(1260.0, 730.0) };

    fn on_screen(view: View, stroke: Rect) -> Rect {
        Rect::from_corners(view.to_screen(stroke.min), view.to_screen(stroke.max))
    }

    #[test]
    fn all_strokes_are_visible_between_the_panels() {
        let strokes = [Rect::new(-4000.0, 100.0, -3900.0, 140.0), Rect::new(900.0, -2000.0, 950.0, -1000.0)];
        let view = fit(&strokes, FREE);
        for stroke in strokes {
            let stroke = on_screen(view, stroke);
            let area = FREE.inflate(0.01);
            assert!(area.contains(stroke.min) && area.contains(stroke.max), "{stroke:?} with {view:?}");
        }
    }

    #[test]
    fn a_small_drawing_is_centred_at_its_real_size() {
        let view = fit(&[Rect::new(70_000.0, 0.0, 70_002.0, 2.0)], FREE);
        assert_eq!(view.zoom, 1.0);
        assert!(view.to_screen(Vec2::new(70_001.0, 1.0)).distance(FREE.center()) < 0.1);
    }

    #[test]
    fn an_empty_board_is_shown_from_its_origin() {
        assert_eq!(fit(&[], FREE), View::default());
    }

    #[test]
    fn a_drawing_that_is_too_large_shows_its_latest_stroke() {
        let latest = Rect::new(500_000.0, 0.0, 500_010.0, 10.0);
        let view = fit(&[Rect::new(-500_000.0, 0.0, -499_990.0, 10.0), latest], FREE);
        assert_eq!(view.zoom, ZOOM_RANGE.0);
        assert!(FREE.contains(on_screen(view, latest).center()));
    }
}
