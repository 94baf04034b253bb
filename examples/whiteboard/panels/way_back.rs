//! A button that leads back to the drawing. It appears when nothing that anybody has drawn is in sight.

use super::{free_bottom, icons::Icon, widgets};
use crate::{
    board::{Board, Drafts, Version},
    drawing::theme::Theme,
    editor::{Command, Shown, View, free_area, loading::Loading},
};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts,
    egui::{Align2, vec2},
};
use std::time::Duration;
use web_time::Instant;

/// How often to look for the drawing while other people change it. Searching a full board takes milliseconds.
const INTERVAL: Duration = Duration::from_secs(1);

/// The result of the last search.
#[derive(Default)]
pub struct Search {
    is_lost: bool,
    made: Option<(View, Vec2, Instant)>,
    drawing: (Version, u64),
    /// The view in the previous frame.
    previous: View,
}

pub fn show(
    mut contexts: EguiContexts,
    (theme, view, loading): (Res<Theme>, Res<View>, Res<Loading>),
    (board, drafts, shown): (Res<Board>, Res<Drafts>, Res<Shown>),
    mut search: Local<Search>,
    mut commands: MessageWriter<Command>,
) -> Result {
    let context = contexts.ctx_mut()?;
    let window = Vec2::new(context.content_rect().width(), context.content_rect().height());
    let free = free_area(window);
    if search.is_due(*view, window, (board.version(), drafts.version())) {
        search.is_lost = is_lost(shown.unsorted(&board).map(|(_, record)| record.drawn.bounds()), *view, free);
    }
    if !search.is_lost || !loading.is_done() {
        return Ok(());
    }
    // On a phone that is held sideways, the properties reach the middle of the window.
    let left = (window.x / 2.0 - free.center().x).max(0.0);
    let offset = vec2(-left, free_bottom(context) - window.y);
    widgets::area("way back", Align2::CENTER_BOTTOM, offset).show(context, |ui| {
        widgets::frame(theme.tokens()).show(ui, |ui| {
            if widgets::primary_button(ui, theme.tokens(), Icon::Fit, "Back to the drawing").clicked() {
                commands.write(Command::ZoomToFit);
            }
        });
    });
    Ok(())
}

impl Search {
    /// Returns whether to search again. Waits until the view rests.
    fn is_due(&mut self, view: View, window: Vec2, drawing: (Version, u64)) -> bool {
        let rests = std::mem::replace(&mut self.previous, view) == view;
        let is_due = match self.made {
            Some((from, size, when)) if (from, size) == (view, window) => {
                self.drawing != drawing && when.elapsed() >= INTERVAL
            }
            _ => true,
        };
        if rests && is_due {
            self.made = Some((view, window, Instant::now()));
            self.drawing = drawing;
        }
        rests && is_due
    }
}

/// Returns whether something is drawn, but not in the part of the board that `free` shows.
fn is_lost(drawn: impl Iterator<Item = Rect>, view: View, free: Rect) -> bool {
    let visible = Rect::from_corners(view.to_board(free.min), view.to_board(free.max));
    let mut drawn = drawn.peekable();
    drawn.peek().is_some() && !drawn.any(|area| !visible.intersect(area).is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    const FREE: Rect = Rect { min: Vec2::new(80.0, 70.0), max: Vec2::new(1260.0, 730.0) };

    #[test]
    fn people_are_lost_when_a_drawing_exists_but_none_of_it_is_in_sight() {
        let far = Rect::new(5_000.0, 3_000.0, 5_100.0, 3_010.0);
        let lost = |drawn: &[Rect], view| is_lost(drawn.iter().copied(), view, FREE);
        assert!(lost(&[far], View::default()));
        assert!(!lost(&[], View::default()), "there is nothing to go back to");
        assert!(!lost(&[far, Rect::new(200.0, 200.0, 210.0, 210.0)], View::default()));
        assert!(!lost(&[far], View { zoom: 0.1, ..View::default() }));
    }

    #[test]
    fn the_drawing_is_searched_for_only_when_the_view_rests() {
        let (mut search, window) = (Search::default(), Vec2::new(1280.0, 800.0));
        let drawing = (Version::default(), 0);
        let moved = View { corner: Vec2::new(9.0, 0.0), zoom: 1.0 };
        let due = [View::default(), moved, moved, moved].map(|view| search.is_due(view, window, drawing));
        assert_eq!(due, [true, false, true, false]);
        assert!(!search.is_due(moved, window, (Version::default(), 1)), "others draw all the time");
    }
}
