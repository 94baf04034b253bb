//! The supervisor's window.

use super::{
    super::{PLAYERS_MAX, network::Network, script::Action, tiling},
    Supervisor,
    players::{End, Player, Players},
};
use crate::{
    figures::INTERVAL,
    panels::{self, Names, Traffic},
};
use bevy::{
    app::TerminalCtrlCHandlerPlugin,
    log::{Level, LogPlugin},
    prelude::*,
    winit::{UpdateMode, WinitSettings},
};
use bevy_egui::{
    EguiContexts, EguiPlugin, EguiPrimaryContextPass,
    egui::{self, Button, Color32, RichText},
};
use std::{
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    thread,
    time::{Duration, Instant},
};

/// The supervisor, which outlives its window.
#[derive(Resource, Clone)]
struct Shared(Arc<Mutex<Option<Supervisor>>>);

impl Shared {
    fn lock(&self) -> MutexGuard<'_, Option<Supervisor>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Shows the window until the playtest is over. Closing it ends the playtest.
pub(super) fn run(supervisor: Supervisor) -> ! {
    let shared = Shared(Arc::new(Mutex::new(Some(supervisor))));
    // Some systems send no frames to a hidden window, and the playtest has to go on and end all the same.
    let stepper = shared.clone();
    let stepper = thread::spawn(move || {
        while stepper.lock().as_mut().filter(|it| !it.is_over).map(Supervisor::step).is_some() {
            thread::sleep(super::STEP_INTERVAL);
        }
        let supervisor = stepper.lock().take();
        signal_hook::low_level::exit(supervisor.map_or(1, Supervisor::finish))
    });
    let resolution = (tiling::SUPERVISOR_WIDTH as u32, 800).into();
    let window = WindowPlugin {
        primary_window: Some(Window { title: "Playtest".into(), resolution, ..default() }),
        ..default()
    };
    let log = LogPlugin { level: Level::ERROR, ..default() };
    // The players need the processor more.
    let mode = UpdateMode::reactive_low_power(INTERVAL);
    App::new()
        .add_plugins((
            DefaultPlugins.set(window).set(log).disable::<TerminalCtrlCHandlerPlugin>(),
            EguiPlugin::default(),
        ))
        .insert_resource(WinitSettings { focused_mode: mode, unfocused_mode: mode })
        .insert_resource(shared.clone())
        .add_systems(Startup, |mut commands: Commands| _ = commands.spawn((Camera2d, Msaa::Off)))
        .add_systems(Update, tiling::place_supervisor)
        .add_systems(EguiPrimaryContextPass, show)
        .run();
    shared.lock().iter_mut().for_each(|supervisor| supervisor.is_over = true);
    // It ends the process, unless it has panicked.
    let _ = stepper.join();
    std::process::exit(1)
}

fn show(mut contexts: EguiContexts, shared: Res<Shared>, mut traffic: Local<(Traffic, Option<Instant>)>) {
    let mut supervisor = shared.lock();
    let Some(supervisor) = supervisor.as_mut() else { return };
    let Some(context) = contexts.ctx_mut().ok().filter(|context| panels::has_font(context)) else { return };
    if traffic.1.is_none_or(|measured| measured.elapsed() + Duration::from_millis(30) >= INTERVAL) {
        let sent = |player: &Player| if player.process.is_some() { player.figures.sent } else { 0.0 };
        traffic.0.add(supervisor.players.all.iter().map(|player| (player.number, sent(player))));
        traffic.1 = Some(Instant::now());
    }
    let mut visuals = egui::Visuals::dark();
    visuals.widgets.noninteractive.fg_stroke.color = Color32::from_gray(205);
    visuals.widgets.inactive.fg_stroke.color = Color32::from_gray(230);
    context.set_visuals(visuals);
    let whole = egui::UiBuilder::new().layer_id(egui::LayerId::background()).max_rect(context.viewport_rect());
    let mut actions = Vec::new();
    egui::CentralPanel::default().show(&mut egui::Ui::new(context.clone(), "window".into(), whole), |ui| {
        show_controls(ui, supervisor, &mut actions);
        let Supervisor { players, log, .. } = supervisor;
        let name = |node| match players.all.iter().find(|player| player.node == Some(node)) {
            Some(player) => RichText::new(player.name()).color(panels::color(player.number)),
            None => RichText::new("a guest"),
        };
        egui::ScrollArea::vertical().max_height((ui.available_height() - 250.0).max(150.0)).show(ui, |ui| {
            for player in &players.all {
                ui.group(|ui| show_player(ui, player, &name, &mut actions));
            }
        });
        ui.label("Sent by each player");
        traffic.0.show(ui);
        log.show(ui, &name);
    });
    actions.into_iter().for_each(|action| supervisor.carry_out(action));
}

/// Shows a button, and logs its place for tests that click it by name.
fn is_clicked<'a>(
    ui: &mut egui::Ui,
    label: &'a str,
    button: impl FnOnce(&'a str) -> Button<'a>,
    is_enabled: bool,
) -> bool {
    let response = ui.add_enabled(is_enabled, button(label));
    let (center, state) = (response.rect.center(), if response.hovered() { "hovered" } else { "shown" });
    trace!(target: "controls", "{label} is {state} at {:.0} {:.0}", center.x, center.y);
    response.clicked()
}

fn show_controls(ui: &mut egui::Ui, supervisor: &mut Supervisor, actions: &mut Vec<Action>) {
    ui.horizontal(|ui| {
        ui.spacing_mut().button_padding = egui::vec2(12.0, 7.0);
        let kill = |label| Button::new(RichText::new(label).color(Color32::WHITE)).fill(Color32::from_rgb(170, 40, 55));
        if is_clicked(ui, "Kill the leader", kill, supervisor.players.leader().is_some()) {
            actions.push(Action::KillLeader);
        }
        if is_clicked(ui, "Add a player", Button::new, supervisor.players.all.len() < PLAYERS_MAX) {
            actions.push(Action::Add);
        }
        if is_clicked(
            ui,
            "Compare states",
            Button::new,
            supervisor.comparison.is_none() && !supervisor.rebuild.is_busy(),
        ) {
            supervisor.compare();
        }
    });
    ui.horizontal(|ui| show_split(ui, &supervisor.players, actions));
    show_rebuild(ui, supervisor, actions);
    ui.horizontal(|ui| {
        ui.label("Network");
        for network in Network::ALL {
            let choice = ui.selectable_label(supervisor.players.network == network, network.name());
            actions.extend(choice.clicked().then_some(Action::Network(network)));
        }
    });
    let conditions = supervisor.players.network.conditions();
    let (delay, jitter, loss) = (conditions.delay.as_millis(), conditions.jitter.as_millis(), conditions.loss * 100.0);
    ui.weak(match delay {
        0 => "Adds no delay, and loses nothing.".to_owned(),
        _ => format!(
            "Adds {delay} to {} ms each way, and loses {loss:.1} %. Real losses hurt more: they also slow WebRTC down.",
            delay + jitter
        ),
    });
    match &supervisor.verdict {
        Some(verdict) if verdict.is_good => _ = ui.colored_label(Color32::LIGHT_GREEN, &verdict.text),
        Some(verdict) => _ = ui.colored_label(Color32::LIGHT_RED, &verdict.text),
        None if supervisor.comparison.is_some() => _ = ui.label("Comparing the states…"),
        None => {}
    }
}

fn show_rebuild(ui: &mut egui::Ui, supervisor: &mut Supervisor, actions: &mut Vec<Action>) {
    let Supervisor { rebuild, comparison, began, .. } = supervisor;
    let is_free = began.is_some() && comparison.is_none() && !rebuild.is_busy();
    ui.horizontal(|ui| {
        actions.extend(is_clicked(ui, "New match", Button::new, is_free).then_some(Action::NewMatch));
        actions.extend(is_clicked(ui, "Rebuild", Button::new, is_free).then_some(Action::Rebuild));
        ui.checkbox(&mut rebuild.watches, "whenever a file is saved");
    });
    if !rebuild.news.is_empty() {
        ui.label(&rebuild.news);
    }
}

fn show_split(ui: &mut egui::Ui, players: &Players, actions: &mut Vec<Action>) {
    let rest = Vec::from_iter(players.running().filter(|player| player.group == 0).map(|player| 1 << player.number));
    if is_clicked(ui, "Split the players", Button::new, rest.len() > 1) {
        actions.push(Action::Split(rest[rest.len().div_ceil(2)..].iter().sum()));
    }
    if is_clicked(ui, "Join the groups", Button::new, players.is_split()) {
        actions.push(Action::Join);
    }
}

fn show_player(ui: &mut egui::Ui, player: &Player, name: Names, actions: &mut Vec<Action>) {
    let number = player.number;
    ui.horizontal(|ui| {
        ui.label(RichText::new(player.name()).color(panels::color(number)).size(15.0));
        match &player.end {
            None => panels::show_role(ui, &player.figures),
            Some(End::Killed) => _ = ui.colored_label(Color32::LIGHT_RED, "killed"),
            Some(End::Quit) => _ = ui.label("has quit"),
            Some(End::Crashed(_)) => _ = ui.colored_label(Color32::LIGHT_RED, "crashed"),
        }
        ui.with_layout(egui::Layout::right_to_left(egui::Align::Center), |ui| {
            let mut button = |text: &str, is_on: bool, action| {
                actions.extend(ui.add(Button::new(text).selected(is_on)).clicked().then_some(action));
            };
            button("Restart", false, Action::Restart(Some(number)));
            if player.process.is_some() {
                button("Kill", false, Action::Kill(number));
                let (is_frozen, is_cut_off) = (player.is_frozen, player.is_cut_off);
                button(
                    "Freeze",
                    is_frozen,
                    if is_frozen { Action::Thaw(Some(number)) } else { Action::Freeze(number) },
                );
                button(
                    "Cut off",
                    is_cut_off,
                    if is_cut_off { Action::Reconnect(Some(number)) } else { Action::CutOff(number) },
                );
            }
        });
    });
    if player.group > 0 {
        ui.colored_label(Color32::YELLOW, format!("Split off, in group {}", player.group + 1));
    }
    match &player.end {
        None => panels::show_figures(ui, &player.figures, name),
        Some(End::Crashed(reason)) => _ = ui.colored_label(Color32::LIGHT_RED, format!("It {reason}")),
        Some(_) => {}
    }
}
