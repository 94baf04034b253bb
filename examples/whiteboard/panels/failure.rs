//! The card that says why the board can't be opened, or why it stopped. A web page shows its own card instead.

use super::{
    icons::{self, Icon},
    notice::capitalised,
    status_text::uninvited,
    widgets,
};
use crate::{
    drawing::theme::{Theme, Tokens},
    editor::{Notice, loading::StartOwnBoard},
};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts,
    egui::{Align2, Area, CornerRadius, Id, Label, Margin, Order, RichText, Sense, Ui, Vec2, vec2},
};
use bevy_quorum::{prelude::*, storage::StorageError};

#[derive(Clone, Copy)]
enum Button {
    StartNewBoard,
    CopyMessage,
    Close,
}

pub fn show(
    mut contexts: EguiContexts,
    rooms: Query<(&Room, &RoomState)>,
    theme: Res<Theme>,
    mut notice: ResMut<Notice>,
    mut requests: MessageWriter<StartOwnBoard>,
    mut exit: MessageWriter<AppExit>,
) -> Result {
    let failed = rooms.iter().find_map(|(room, state)| match state {
        RoomState::Failed(error) => Some((error, room.status())),
        _ => None,
    });
    let Some((error, status)) = failed else { return Ok(()) };
    let tokens = theme.tokens();
    let card = Area::new(Id::new("failure")).order(Order::Foreground).anchor(Align2::CENTER_CENTER, Vec2::ZERO);
    let context = contexts.ctx_mut()?;
    let width = (context.content_rect().width() - 2.0 * (widgets::MARGIN_PX + 24.0)).min(400.0);
    let frame = widgets::frame(tokens).corner_radius(CornerRadius::same(14)).inner_margin(Margin::same(24));
    let shown = card.show(context, |ui| {
        frame.show(ui, |ui| {
            ui.set_width(width);
            describe(ui, tokens, error, status);
            ui.add_space(12.0);
            buttons(ui, tokens, error)
        })
    });
    match shown.inner.inner {
        Some(Button::StartNewBoard) => drop(requests.write(StartOwnBoard)),
        Some(Button::CopyMessage) => notice.copy(&capitalised(&error.to_string()), "Message copied"),
        Some(Button::Close) => drop(exit.write(AppExit::error())),
        None => {}
    }
    Ok(())
}

fn describe(ui: &mut Ui, tokens: &Tokens, error: &RoomError, status: &RoomStatus) {
    let (title, advice) = explain(error, status);
    ui.horizontal(|ui| {
        let (rect, _) = ui.allocate_exact_size(Vec2::splat(24.0), Sense::hover());
        icons::paint(ui.painter(), rect.center() - vec2(2.0, 0.0), Icon::Alert, tokens.error);
        ui.label(RichText::new(title).heading());
    });
    ui.add_space(6.0);
    if let Some(advice) = advice {
        ui.add(Label::new(advice).wrap());
        ui.add_space(4.0);
    }
    if !matches!(error, RoomError::Uninvited) {
        let color = if advice.is_some() { tokens.weak_text } else { tokens.text };
        ui.add(Label::new(RichText::new(capitalised(&error.to_string())).color(color)).wrap());
    }
}

/// Returns the clicked button.
fn buttons(ui: &mut Ui, tokens: &Tokens, error: &RoomError) -> Option<Button> {
    let first = match error {
        RoomError::Uninvited => (Button::StartNewBoard, "Start a new board"),
        _ => (Button::CopyMessage, "Copy the message"),
    };
    let mut clicked = None;
    ui.horizontal(|ui| {
        ui.spacing_mut().item_spacing.x = 8.0;
        for (button, label) in [first, (Button::Close, "Close the whiteboard")] {
            if widgets::secondary_button(ui, tokens, label).clicked() {
                clicked = Some(button);
            }
        }
    });
    clicked
}

/// Returns a title, and what the person should know in addition to the error message.
fn explain(error: &RoomError, status: &RoomStatus) -> (&'static str, Option<&'static str>) {
    if let RoomError::Uninvited = error {
        let (title, advice) = uninvited(status);
        return (title, Some(advice));
    }
    let was_open = status.node.is_some();
    let is_disk_full = matches!(error, RoomError::Storage(error) if matches!(**error, StorageError::Full { .. }));
    match (is_disk_full, was_open) {
        (true, true) => (
            "The disk is full",
            Some(
                "The board can't save your changes any more, so it has stopped. Everything that was saved before is \
                 still here. Free some space, then start the whiteboard again.",
            ),
        ),
        (true, false) => ("The disk is full", Some("Free some space, then start the whiteboard again.")),
        (false, true) => (
            "The board has stopped",
            Some("Everything that was saved is still on this device. Start the whiteboard again to go on."),
        ),
        (false, false) => ("This board can't be opened", None),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use bevy_quorum::raft::NodeId;
    use std::{io, sync::Arc};

    #[test]
    fn a_full_disk_is_not_reported_as_a_board_that_cannot_be_opened() {
        let source = Arc::new(io::Error::from(io::ErrorKind::StorageFull));
        let error = RoomError::from(StorageError::Full { path: "board".into(), source });
        let was_open = RoomStatus { node: Some(NodeId(1)), ..RoomStatus::default() };
        assert_eq!(explain(&error, &was_open).0, "The disk is full");
        assert_eq!(explain(&RoomError::Unsupported("here"), &was_open).0, "The board has stopped");
        let never_opened = RoomStatus::default();
        assert_eq!(explain(&RoomError::Unsupported("here"), &never_opened).0, "This board can't be opened");
    }
}
