//! Top right, below the avatars: everybody on the board, or one person, with what they may do and a way to follow them.

use super::{
    avatars::{self, AVATAR_PX},
    member_action::{MemberAction, report},
    notice::capitalised,
    participants::{Participant, Participants, Presence},
    widgets,
};
use crate::{
    drawing::theme::{Theme, Tokens},
    editor::{Command, Notice, Open},
    presence::Following,
};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts,
    egui::{Align2, Color32, FontId, Order, Sense, Ui, text::LayoutJob, vec2},
};
use bevy_quorum::{prelude::*, raft::NodeId};

const WIDTH_PX: f32 = 250.0;
const ROW_PX: f32 = 44.0;

pub fn show(
    mut contexts: EguiContexts,
    (theme, open): (Res<Theme>, Res<Open>),
    participants: Participants,
    (mut following, mut notice): (ResMut<Following>, ResMut<Notice>),
    mut commands: MessageWriter<Command>,
) -> Result {
    if !matches!(*open, Open::People | Open::Person(_)) {
        return Ok(());
    }
    let (tokens, people) = (theme.tokens(), participants.list());
    let context = contexts.ctx_mut()?;
    let window = context.content_rect().size();
    // On an upright phone, the panel covers the status line completely.
    let width = if widgets::Screen::of(context) == widgets::Screen::Phone {
        window.x - 2.0 * widgets::MARGIN_PX - widgets::FRAME_WIDTH_PX
    } else {
        WIDTH_PX
    };
    let row = widgets::row_px(context);
    let height = window.y - 3.0 * row;
    let offset = vec2(-widgets::MARGIN_PX, widgets::MARGIN_PX + row);
    let area = widgets::area("people", Align2::RIGHT_TOP, offset).order(Order::Foreground);
    let panel = area.show(context, |ui| {
        widgets::frame(tokens).show(ui, |ui| {
            ui.set_width(width);
            ui.spacing_mut().item_spacing.y = 0.0;
            match *open {
                Open::Person(node) => card(
                    ui,
                    tokens,
                    &people,
                    node,
                    &following,
                    participants.room().is_some_and(crate::board::may_manage),
                ),
                _ => widgets::scrolling(ui, height, |ui| list(ui, *theme, &people, &following)),
            }
        })
    });
    match panel.inner.inner {
        Some(Choice::Run(command)) => drop(commands.write(command)),
        Some(Choice::Permit(node, permission)) => {
            if let Some(room) = participants.room() {
                let mut nodes = participants.nodes_of(node).into_iter();
                report(nodes.try_for_each(|node| room.set_permission(node, permission)), room, &mut notice);
            }
        }
        Some(Choice::Follow(person)) => {
            participants.switch_following(person, &mut following, &mut notice);
            commands.write(Command::Toggle(*open));
        }
        Some(Choice::Present) => _ = commands.write_batch([Command::Present, Command::Toggle(*open)]),
        None => {}
    }
    Ok(())
}

/// What the person has clicked on.
enum Choice<'a> {
    Follow(&'a Participant),
    Present,
    Run(Command),
    Permit(NodeId, Permission),
}

fn list(ui: &mut Ui, theme: Theme, people: &[Participant], following: &Following) -> Option<Choice<'static>> {
    let tokens = theme.tokens();
    let mut choice = None;
    for person in people {
        if row(ui, tokens, person, Sense::click()) {
            choice = Some(Choice::Run(Command::Toggle(person.opens)));
        }
    }
    // Wide windows have buttons for these at the top.
    let switch = if theme == Theme::Light { "Switch to dark colours" } else { "Switch to light colours" };
    if widgets::is_phone(ui.ctx()) && widgets::menu_item(ui, tokens, switch).clicked() {
        choice = Some(Choice::Run(Command::SwitchTheme));
    }
    if widgets::is_phone(ui.ctx()) && widgets::menu_item(ui, tokens, "Your boards…").clicked() {
        choice = Some(Choice::Run(Command::Toggle(Open::Boards)));
    }
    let may_draw = people.first().and_then(|me| me.permission).is_some_and(Permission::may_edit);
    let has_company = people.iter().any(|person| person.presence == Presence::Here);
    let present = if following.is_presenting() { "Stop presenting" } else { "Ask everybody to follow you" };
    if may_draw && has_company && widgets::menu_item(ui, tokens, present).clicked() {
        choice = Some(Choice::Present);
    }
    choice
}

fn card<'a>(
    ui: &mut Ui,
    tokens: &Tokens,
    people: &'a [Participant],
    node: NodeId,
    following: &Following,
    may_manage: bool,
) -> Option<Choice<'a>> {
    let Some(person) = people.iter().find(|person| person.opens == Open::Person(node)) else {
        return Some(Choice::Run(Command::Close));
    };
    row(ui, tokens, person, Sense::hover());
    let own = people.first().and_then(|me| me.permission).filter(|_| may_manage);
    let mut choice = None;
    for action in MemberAction::offered(own, person.permission) {
        if widgets::menu_item(ui, tokens, action.label()).clicked() {
            choice = Some(match action {
                MemberAction::LetDraw => Choice::Permit(node, Permission::Editor),
                MemberAction::LetOnlyWatch => Choice::Permit(node, Permission::Viewer),
                MemberAction::Remove => Choice::Run(Command::Toggle(Open::Remove(node))),
            });
        }
    }
    let follow = if person.is_followed(following) { "Stop following" } else { "Follow" };
    if person.presence == Presence::Here && widgets::menu_item(ui, tokens, follow).clicked() {
        choice = Some(Choice::Follow(person));
    }
    choice
}

/// Shows a person's avatar and name, and what they may do. Returns whether the row was clicked.
fn row(ui: &mut Ui, tokens: &Tokens, person: &Participant, sense: Sense) -> bool {
    let (rect, response) = ui.allocate_exact_size(vec2(ui.available_width(), ROW_PX), sense);
    let is_hovered = sense.senses_click() && response.hovered();
    ui.painter().rect_filled(rect, 7.0, if is_hovered { tokens.hover } else { Color32::TRANSPARENT });
    avatars::paint(ui.painter(), rect.left_center() + vec2(AVATAR_PX / 2.0 + 6.0, 0.0), tokens, person);
    let left = AVATAR_PX + 16.0;
    for (text, size, color, y) in
        [(&person.name, 14.0, tokens.text, -9.0), (&capitalised(&person.remark()), 12.0, tokens.weak_text, 9.0)]
    {
        let text = LayoutJob::simple_singleline(text.clone(), FontId::proportional(size), color);
        let text = widgets::shortened(ui, text, rect.width() - left - 6.0);
        ui.painter().galley(rect.left_center() + vec2(left, y - text.size().y / 2.0), text, color);
    }
    response.clicked()
}
