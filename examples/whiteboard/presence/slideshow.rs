//! Presents the frames one after another, and asks everybody to follow.

use super::following::{Following, fitted};
use crate::{
    board::may_draw,
    editor::{
        Command, Notice, Open, SeenBoard, Selection, Shown, Tool, Toolbox, View, Writing,
        slides::{Slideshow, in_sight, slides},
    },
};
use bevy::{prelude::*, window::PrimaryWindow};
use bevy_quorum::prelude::*;

/// Begins at the selected frame, or at the one in sight.
pub fn present(
    mut commands: MessageReader<Command>,
    (board, shown, open, writing): (SeenBoard, Res<Shown>, Res<Open>, Res<Writing>),
    (mut show, mut following, mut view): (ResMut<Slideshow>, ResMut<Following>, ResMut<View>),
    (mut selection, mut toolbox, mut notice): (ResMut<Selection>, ResMut<Toolbox>, ResMut<Notice>),
    (rooms, window): (Query<&Room>, Single<&Window, With<PrimaryWindow>>),
    (mut was_busy, mut size): (Local<bool>, Local<Vec2>),
) {
    // Escape ends a dialog, a text or a selection first.
    let was_busy =
        std::mem::replace(&mut *was_busy, *open != Open::Nothing || writing.0.is_some() || !selection.is_empty());
    let (mut is_wanted, mut step) = (show.0.is_some() && following.leader().is_none() && !board.is_past(), None);
    for command in commands.read() {
        match *command {
            Command::Slideshow => is_wanted = !is_wanted,
            Command::Close if !was_busy => is_wanted = false,
            Command::TurnSlide(by) => *step.get_or_insert(0) += by,
            _ => {}
        }
    }
    let all = if is_wanted { slides(&board, &shown) } else { Vec::new() };
    // Others may add, move and delete frames meanwhile.
    let is_current = |frame| show.0.map_or(selection.ids().contains(&frame), |slide| slide.frame == frame);
    let current = all.iter().find(|slide| is_current(slide.frame)).or(show.0.as_ref());
    let index = current.or_else(|| in_sight(&all, view.sight(window.size()))).map_or(0, |slide| slide.index);
    let next = all.get(index.saturating_add_signed(step.unwrap_or(0))).or(all.last()).copied();
    let is_resized = std::mem::replace(&mut *size, window.size()) != window.size();
    if let Some(next) =
        next.filter(|next| step.is_some() || is_resized || show.0.is_none_or(|it| it.frame != next.frame))
    {
        *view = fitted(next.area, window.size());
    }
    match (std::mem::replace(&mut show.0, next), next) {
        (None, Some(_)) => {
            selection.replace([]);
            toolbox.tool = Tool::Laser;
            if rooms.iter().all(may_draw) { following.present() } else { following.stop() }
        }
        (None, None) if is_wanted => notice.show("Frames are the slides. Draw one (F), or add a PDF document"),
        (Some(_), None) if following.is_presenting() => following.stop(),
        _ => {}
    }
}
