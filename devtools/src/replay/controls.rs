//! Pauses and seeks a replay: with keys in any game, and with a slider in those that have egui.

use crate::panels;
use bevy::{prelude::*, window::PrimaryWindow};
use bevy_egui::{EguiContexts, EguiPlugin, EguiPrimaryContextPass, egui};
use bevy_quorum::replay::Playback;
use std::time::Duration;

const JUMP: Duration = Duration::from_secs(5);
const SPEEDS: [f32; 5] = [0.25, 0.5, 1.0, 2.0, 4.0];

pub fn add(app: &mut App) {
    app.add_systems(Update, (read_keys, pace_game, show_title).chain());
    if app.is_plugin_added::<EguiPlugin>() {
        app.add_systems(EguiPrimaryContextPass, show_slider);
    }
}

fn read_keys(keys: Res<ButtonInput<KeyCode>>, mut playback: Single<&mut Playback>) {
    let (position, speed, is_paused) = (playback.position(), playback.speed(), playback.is_paused());
    for key in keys.get_just_pressed() {
        match key {
            KeyCode::Space => playback.set_paused(!is_paused),
            KeyCode::ArrowLeft => playback.seek(position.saturating_sub(JUMP)),
            KeyCode::ArrowRight => playback.seek(position + JUMP),
            KeyCode::Home => playback.seek(Duration::ZERO),
            KeyCode::ArrowUp => playback.set_speed((2.0 * speed).min(SPEEDS[SPEEDS.len() - 1])),
            KeyCode::ArrowDown => playback.set_speed((speed / 2.0).max(SPEEDS[0])),
            _ => {}
        }
    }
}

/// What the game animates by itself keeps the replay's pace.
fn pace_game(playback: Single<&Playback>, mut time: ResMut<Time<Virtual>>) {
    time.set_relative_speed(if playback.is_paused() { 0.0 } else { playback.speed() });
}

fn times(playback: &Playback) -> String {
    let clock = |time: Duration| format!("{}:{:02}", time.as_secs() / 60, time.as_secs() % 60);
    format!("{} / {}", clock(playback.position()), clock(playback.recording().duration()))
}

fn show_title(playback: Single<&Playback>, mut window: Single<&mut Window, With<PrimaryWindow>>) {
    let pace = if playback.is_paused() { "paused".to_owned() } else { format!("{}×", playback.speed()) };
    let title = format!("Replay {}, {pace} (Space pauses, ← → seek, ↑ ↓ change the speed)", times(&playback));
    if window.title != title {
        window.title = title;
    }
}

fn show_slider(mut contexts: EguiContexts, mut playback: Single<&mut Playback>) {
    let Some(context) = contexts.ctx_mut().ok().filter(|context| panels::has_font(context)) else { return };
    let bar =
        egui::Window::new("Replay").title_bar(false).resizable(false).anchor(egui::Align2::CENTER_BOTTOM, [0.0, -8.0]);
    // With a game's larger letters, the bar wouldn't fit.
    let style = egui::Style::default();
    bar.frame(egui::Frame::window(&style)).show(context, |ui| {
        ui.set_style(style);
        ui.horizontal(|ui| {
            let (is_paused, mut position) = (playback.is_paused(), playback.position().as_secs_f32());
            if ui.add_sized([56.0, 20.0], egui::Button::new(if is_paused { "Play" } else { "Pause" })).clicked() {
                playback.set_paused(!is_paused);
            }
            ui.spacing_mut().slider_width = (context.viewport_rect().width() - 380.0).clamp(60.0, 500.0);
            let end = playback.recording().duration().as_secs_f32();
            let slider = ui.add(
                egui::Slider::new(&mut position, 0.0..=end).show_value(false).clamping(egui::SliderClamping::Edits),
            );
            if slider.changed() {
                playback.seek(Duration::from_secs_f32(position));
            }
            ui.label(times(&playback));
            for speed in SPEEDS {
                if ui.selectable_label(playback.speed() == speed, format!("{speed}×")).clicked() {
                    playback.set_speed(speed);
                }
            }
        });
    });
}
