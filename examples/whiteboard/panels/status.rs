//! Bottom right, or at the top on a phone: the status line, which opens diagnostics when clicked, a suggestion
//! when the board is stuck, and the help button.

use super::{
    icons::Icon,
    participants::display_name,
    saving::{self, Standing, SteadyStatus},
    status_text::{self, Mood, Waiting},
    widgets::{self, ButtonState, Face},
};
use crate::{
    board::{Board, Drafts, may_draw},
    canvas::PENDING_GRACE,
    drawing::theme::{Theme, Tokens},
    editor::{
        Command, Notice, Open, People, Screen,
        loading::Loading,
        majority::{MajorityLoss, StoredIn, has_majority},
        outdated::Outdated,
    },
};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts,
    egui::{Align, Align2, Color32, Context, FontId, Layout, Margin, Response, RichText, Sense, Ui, vec2},
};
use bevy_quorum::{
    feed::Audience,
    link::Route,
    saved::{SaveProgress, SaveStatus},
};
use bevy_quorum::{prelude::*, raft::NodeId, wire::PROTOCOL_VERSION};
use std::time::Duration;
use web_time::Instant;

/// The width of the status line without its text.
const DOT_PX: f32 = 36.0;
/// The width of the panel with the zoom buttons, with a gap.
const ZOOM_BUTTONS_PX: f32 = 280.0;
/// The widths of the panels on both sides, on a phone that is held sideways.
const UNDO_BUTTONS_PX: f32 = 3.0 * widgets::TOUCH_PX + widgets::FRAME_WIDTH_PX + widgets::PANEL_GAP_PX;
const PEOPLE_PX: f32 = 234.0;
/// Longer values in the details get their own lines.
const VALUE_CHARS_MAX: usize = 30;

/// Everything that the panel shows.
#[derive(bevy::ecs::system::SystemParam)]
pub struct Facts<'w, 's> {
    rooms: Query<'w, 's, (&'static Room, &'static RoomState)>,
    audiences: Query<'w, 's, &'static Audience>,
    save_status: Query<'w, 's, &'static SaveStatus>,
    save_progress: Query<'w, 's, &'static SaveProgress>,
    peers: Query<'w, 's, (&'static Peer, Option<(&'static LinkStats, &'static Route)>)>,
    people: Res<'w, People>,
    board: Res<'w, Board>,
    drafts: Res<'w, Drafts>,
    loading: Res<'w, Loading>,
    majority_loss: Res<'w, MajorityLoss>,
    stored_in: Res<'w, StoredIn>,
}

impl Facts<'_, '_> {
    /// Returns what the person can do about a board that doesn't open: a button, and the dialog it opens.
    fn suggestion(&self) -> Option<(&'static str, Open)> {
        self.loading.is_search_long().then_some(("What can I do?", Open::NotOpenYet))
    }
}

pub fn show(
    mut contexts: EguiContexts,
    (theme, open): (Res<Theme>, Res<Open>),
    facts: Facts,
    mut notice: ResMut<Notice>,
    mut commands: MessageWriter<Command>,
    mut steady: Local<SteadyStatus>,
) -> Result {
    let Some((room, state)) = facts.rooms.iter().next() else { return Ok(()) };
    let tokens = theme.tokens();
    let context = contexts.ctx_mut()?;
    let changes = facts.drafts.waiting_longer_than(PENDING_GRACE);
    let waiting = Waiting { changes, stored_in: *facts.stored_in };
    let line = match state {
        RoomState::Open if room.goes_on() && may_draw(room) && !has_majority(room.status()) => {
            status_text::about_to_go_on(room.status(), waiting)
        }
        _ => status_text::describe(state, room.status(), &facts.loading, waiting),
    };
    let (save_status, shown_for) = steady.follow(facts.save_status.iter().next().copied(), Instant::now());
    shown_for.into_iter().for_each(|time| context.request_repaint_after(time));
    let percent = facts.save_progress.iter().find_map(|progress| progress.upload_percent);
    let line = match save_status {
        Some(status) => saving::in_status_line(line, Standing::of(room, state), status, percent),
        None => line,
    };
    let line = match (facts.audiences.iter().next(), state) {
        (Some(audience), RoomState::Open | RoomState::Joining) => status_text::with_audience(line, room, audience),
        _ => line,
    };
    let outdated = Outdated::of(room.status(), facts.save_status.iter().next());
    let (mood, text) = status_text::with_update(line, state, outdated, waiting.stored_in);
    let is_phone = widgets::is_phone(context);
    let (edge, place) = match Screen::of(context) {
        Screen::Desktop => (Align2::RIGHT_BOTTOM, vec2(0.0, 0.0)),
        Screen::Phone => (Align2::LEFT_TOP, vec2(0.0, widgets::row_px(context))),
        Screen::Sideways => (Align2::LEFT_TOP, vec2(UNDO_BUTTONS_PX, 0.0)),
    };
    let height = widgets::panel_at(context, tokens, "status", edge, place, |ui| {
        if let Some(clicked) = panel(ui, tokens, (mood, &text), facts.suggestion(), is_phone) {
            commands.write(Command::Toggle(clicked));
        }
        ui.min_rect().height()
    });
    if *open == Open::Status {
        let offset = place - edge.to_sign() * vec2(widgets::MARGIN_PX, widgets::MARGIN_PX + height + widgets::FRAME_PX);
        widgets::area("status details", edge, offset).show(context, |ui| {
            widgets::frame(tokens).inner_margin(Margin::same(14)).show(ui, |ui| {
                ui.set_width(270.0);
                details(ui, tokens, room.status(), &facts, &mut notice);
                if !room.copies().is_empty() && widgets::secondary_button(ui, tokens, "A copy was kept…").clicked() {
                    commands.write(Command::Toggle(Open::Copy));
                }
                let can_continue = facts.majority_loss.is_long();
                if can_continue && widgets::secondary_button(ui, tokens, "Continue without them…").clicked() {
                    commands.write(Command::Toggle(Open::Continue));
                }
            });
        });
        context.request_repaint_after(Duration::from_millis(500));
    }
    Ok(())
}

/// Returns what a click opens.
fn panel(
    ui: &mut Ui,
    tokens: &Tokens,
    (mood, text): (Mood, &str),
    suggestion: Option<(&str, Open)>,
    is_phone: bool,
) -> Option<Open> {
    let mut clicked = None;
    let suggestion_button = |ui: &mut Ui| {
        let (label, dialog) = suggestion?;
        widgets::secondary_button(ui, tokens, label).clicked().then_some(dialog)
    };
    // The panel grows away from the edge of the window, so the text doesn't move.
    if !is_phone {
        clicked = suggestion_button(ui);
    }
    ui.horizontal(|ui| {
        let width = text_width(ui.ctx());
        if status_line(ui, tokens, mood, text, width).clicked() {
            clicked = Some(Open::Status);
        }
        let help = Face::of(Command::Toggle(Open::Help), Icon::Help);
        if !is_phone && widgets::icon_button(ui, tokens, help, ButtonState::Enabled) {
            clicked = Some(Open::Help);
        }
    });
    if is_phone {
        clicked = clicked.or(suggestion_button(ui));
    }
    clicked
}

/// Returns the width at which the text wraps, so that the panel doesn't cover others in its row.
fn text_width(context: &Context) -> f32 {
    let reserved = match Screen::of(context) {
        Screen::Desktop => ZOOM_BUTTONS_PX + widgets::BUTTON_PX + widgets::FRAME_PX,
        Screen::Phone => 0.0,
        Screen::Sideways => UNDO_BUTTONS_PX + PEOPLE_PX,
    };
    context.content_rect().width() - 2.0 * widgets::MARGIN_PX - widgets::FRAME_WIDTH_PX - DOT_PX - reserved
}

fn status_line(ui: &mut Ui, tokens: &Tokens, mood: Mood, text: &str, width: f32) -> Response {
    super::controls::text(ui.ctx(), text);
    let font = FontId::proportional(widgets::TEXT_PX);
    let text = ui.painter().layout(text.to_owned(), font, tokens.text, width);
    let size = vec2(text.size().x + DOT_PX, (text.size().y + 14.0).max(widgets::button_px(ui.ctx())));
    let (rect, response) = ui.allocate_exact_size(size, Sense::click());
    super::controls::name(&response, "Status");
    let fill = if response.hovered() { tokens.hover } else { Color32::TRANSPARENT };
    ui.painter().rect_filled(rect.shrink(1.0), 7.0, fill);
    let color = match mood {
        Mood::Good => tokens.good,
        Mood::Busy => tokens.accent,
        Mood::Waiting => tokens.warning,
    };
    ui.painter().circle_filled(rect.left_center() + vec2(14.0, 0.0), 4.0, color);
    ui.painter().galley(rect.left_center() + vec2(26.0, -text.size().y / 2.0), text, tokens.text);
    response
}

fn details(ui: &mut Ui, tokens: &Tokens, status: &RoomStatus, facts: &Facts, notice: &mut Notice) {
    let rows = diagnostics(status, facts);
    for (name, value) in &rows {
        let (name, text) = (RichText::new(name).size(12.0).color(tokens.weak_text), RichText::new(value).size(12.0));
        if value.len() > VALUE_CHARS_MAX {
            ui.label(name);
            ui.label(text);
        } else {
            ui.horizontal(|ui| {
                ui.label(name);
                ui.with_layout(Layout::right_to_left(Align::Center), |ui| ui.label(text));
            });
        }
    }
    let reason = join_error(&status.rendezvous);
    if let Some(reason) = reason {
        ui.label(RichText::new(reason).size(12.0).color(tokens.weak_text));
    }
    ui.add_space(8.0);
    if widgets::secondary_button(ui, tokens, "Copy diagnostics").clicked() {
        let rows = rows.into_iter().chain(for_developers(status)).map(|(name, value)| format!("{name}: {value}"));
        let lines: Vec<_> = rows.chain(reason.map(str::to_owned)).collect();
        notice.copy(&lines.join("\n"), "Diagnostics copied");
    }
}

fn diagnostics(status: &RoomStatus, facts: &Facts) -> Vec<(String, String)> {
    let me = status.node;
    let name = |node: NodeId| if Some(node) == me { "you".to_owned() } else { display_name(&facts.people, node) };
    let mut rows = vec![
        ("Elements".to_owned(), facts.board.len().to_string()),
        ("Your changes on their way".to_owned(), status.pending.to_string()),
        ("New people".to_owned(), can_join(status).to_owned()),
        ("Board checksum".to_owned(), facts.board.digest().to_string()[..12].to_owned()),
    ];
    for (peer, link) in &facts.peers {
        rows.push((name(peer.node), link.map_or_else(|| "away".into(), connection)));
    }
    rows
}

/// Returns what the copied diagnostics have in addition.
fn for_developers(status: &RoomStatus) -> Vec<(String, String)> {
    let mut rows = vec![
        ("Role".to_owned(), status.role.to_string()),
        ("Leader".to_owned(), status.leader.map_or_else(|| "none".into(), |leader| leader.to_string())),
        ("Branch, term".to_owned(), format!("{}, {}", status.term.branch(), status.term.in_branch())),
        ("Committed, applied".to_owned(), format!("{}, {}", status.commit, status.applied)),
        ("Voters, learners".to_owned(), format!("{}, {}", status.voters.len(), status.learners.len())),
    ];
    if let Some(blocked) = status.blocked {
        rows.push(("Why changes are waiting".to_owned(), blocked.to_string()));
    }
    if let Some(version) = status.other_version {
        rows.push(("Protocol version".to_owned(), format!("{PROTOCOL_VERSION} here, {version} elsewhere")));
    }
    if let Some(trouble) = status.trouble {
        rows.push(("Problem".to_owned(), trouble.to_string()));
    }
    if status.refused_frames > 0 {
        rows.push(("Refused frames".to_owned(), status.refused_frames.to_string()));
    }
    rows
}

/// Describes the round trip to a person, and the route that it takes.
fn connection((link, route): (&LinkStats, &Route)) -> String {
    let time = match link.round_trip {
        Some(time) => format!("{:.0} ms", time.as_secs_f64() * 1000.0),
        None => "connected".to_owned(),
    };
    format!("{time}, {route}")
}

fn can_join(status: &RoomStatus) -> &'static str {
    match status.rendezvous {
        RendezvousState::Connected if status.leader.is_none() => "have to wait",
        RendezvousState::Connecting => "can't join yet",
        RendezvousState::Connected => "can join",
        RendezvousState::Lost(_) | RendezvousState::Full(_) | RendezvousState::Blocked(_) => "can't join right now",
    }
}

fn join_error(rendezvous: &RendezvousState) -> Option<&str> {
    match rendezvous {
        RendezvousState::Connecting | RendezvousState::Connected => None,
        RendezvousState::Lost(reason) | RendezvousState::Full(reason) | RendezvousState::Blocked(reason) => {
            Some(reason)
        }
    }
}
