//! The lobby: who is there, the links for friends, and the button that starts the fight.

use super::{
    FAINT, color32,
    finder::{self, Finder},
    votes,
};
use crate::{
    game::{self, AddBot, FIGHTERS_MAX, Fighter, Phase, RemoveBot, Start},
    platform,
};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts,
    egui::{self, Button, Color32, RichText},
};
use bevy_quorum::{prelude::*, realtime::Away, replay::Playback, replicate::Connection};

const HELP: &str = "Move with WASD or the arrows. Fire with the mouse or Space. On a touch screen, the left half moves \
                    and the right half fires. Taking a fighter down earns 3 points, and having touched the ball last \
                    earns one every 2 seconds.";

/// What the panel remembers.
#[derive(Default)]
pub struct Panel {
    /// Whether it is shown during a fight.
    is_open: bool,
    /// The link that was last asked for, and whether it is on the clipboard.
    link: Option<(Permission, bool)>,
}

pub fn show(
    mut contexts: EguiContexts,
    room: Single<(Entity, &Room, &RoomState, &Connection), Without<Playback>>,
    fighters: Query<&Fighter, Without<Away>>,
    players: votes::Players,
    (phase, options): (Res<State<Phase>>, Res<platform::Options>),
    (mut panel, mut finder): (Local<Panel>, Finder),
    mut commands: Commands,
) -> Result {
    let (context, (entity, room, state, connection)) = (contexts.ctx_mut()?, *room);
    // A watcher has no link, and nobody to invite.
    if room.is_watcher() && room.is_caught_up() && matches!(state, RoomState::Open) {
        return Ok(());
    }
    let problem = match state {
        RoomState::Failed(error) => Some(error.to_string()),
        _ if matches!(connection, Connection::NobodyThere | Connection::OtherVersion(_)) => {
            Some(connection.to_string())
        }
        _ => (!room.is_caught_up()).then(|| connection.to_string()),
    };
    if *phase.get() != Phase::Lobby && problem.is_none() && !finder.is_open() {
        let corner = egui::Area::new("menu".into()).anchor(egui::Align2::RIGHT_TOP, [-8.0, 8.0]);
        corner.show(context, |ui| {
            ui.style_mut().wrap_mode = Some(egui::TextWrapMode::Extend);
            ui.toggle_value(&mut panel.is_open, if room.is_public() { "Players" } else { "Invite" });
            votes::show(ui, room, &players, true);
        });
        if !panel.is_open {
            return Ok(());
        }
    }
    let width = (context.viewport_rect().width() - 50.0).min(380.0);
    let frame = egui::Frame::window(&context.global_style()).inner_margin(16);
    let window =
        egui::Window::new("Lobby").title_bar(false).frame(frame).anchor(egui::Align2::CENTER_CENTER, [0.0, 0.0]);
    window.resizable(false).min_width(width).max_width(width).show(context, |ui| {
        (ui.spacing_mut().item_spacing, ui.spacing_mut().button_padding) =
            (egui::vec2(8.0, 10.0), egui::vec2(12.0, 7.0));
        let mut chosen = None;
        match &problem {
            _ if finder.is_open() => {}
            None => show_lobby(ui, room, &fighters, *phase.get(), &mut panel),
            Some(problem) => {
                ui.label(problem);
                chosen = ui.button("Open a new arena").clicked().then(|| options.new_room());
            }
        }
        if room.is_public() && problem.is_none() && !finder.is_open() {
            ui.horizontal_wrapped(|ui| {
                votes::show(ui, room, &players, false);
                if ui.button("Play with other people").clicked() {
                    room.avoid();
                    chosen = Some(finder::quick_match(options.place()));
                }
            });
        }
        if let Some(next) = finder.show(ui).or(chosen) {
            commands.entity(entity).insert(game::with_rules(next));
        }
    });
    Ok(())
}

/// Proposing fails only if the room has closed, and then the panel says why.
fn show_lobby(
    ui: &mut egui::Ui,
    room: &Room,
    fighters: &Query<&Fighter, Without<Away>>,
    phase: Phase,
    panel: &mut Panel,
) {
    let mut fighters: Vec<_> = fighters.iter().collect();
    fighters.sort_by_key(|fighter| (fighter.is_bot, fighter.number));
    ui.horizontal_wrapped(|ui| {
        ui.label(RichText::new(format!("{} of {FIGHTERS_MAX}:", fighters.len())).size(17.0));
        fighters
            .iter()
            .for_each(|fighter| _ = ui.label(RichText::new(fighter.name()).color(color32(fighter)).size(17.0)));
    });
    show_links(ui, room, panel);
    if room.status().permission == Some(Permission::Viewer) {
        return;
    }
    ui.horizontal_wrapped(|ui| finder::show_offers(ui, room));
    ui.label(RichText::new(HELP).color(FAINT));
    ui.horizontal_wrapped(|ui| {
        let start =
            Button::new(RichText::new("Start the fight").color(Color32::WHITE)).fill(Color32::from_rgb(92, 98, 240));
        if phase == Phase::Lobby && ui.add_enabled(fighters.len() >= 2, start).clicked() {
            _ = room.propose(&Start);
        }
        if ui.add_enabled(fighters.len() < FIGHTERS_MAX, Button::new("Add a bot")).clicked() {
            _ = room.propose(&AddBot);
        }
        if ui.add_enabled(fighters.iter().any(|fighter| fighter.is_bot), Button::new("Remove a bot")).clicked() {
            _ = room.propose(&RemoveBot);
        }
    });
}

fn show_links(ui: &mut egui::Ui, room: &Room, panel: &mut Panel) {
    let link = |permission| room.invitation()?.clone().with_permission(permission).ok().map(|it| it.to_string());
    ui.horizontal_wrapped(|ui| {
        for (permission, text) in
            [(Permission::Editor, "Copy the link to play"), (Permission::Viewer, "Copy the link to watch")]
        {
            if let Some(link) = link(permission).filter(|_| ui.button(text).clicked()) {
                panel.link = Some((permission, platform::copy(&link)));
            }
        }
    });
    if let Some(link) = link(panel.link.map_or(Permission::Editor, |(permission, _)| permission)) {
        let text = egui::Label::new(RichText::new(link).color(FAINT).small());
        ui.add(if matches!(panel.link, Some((_, false))) { text.wrap() } else { text.truncate() });
    }
    if let Some((_, is_copied)) = panel.link {
        ui.label(if is_copied { "Copied. Send it to your friends." } else { "The clipboard isn't available here." });
    }
}
