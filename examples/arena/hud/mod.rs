//! The texts on top of the arena: scores, the clock, names, and what the room is doing.

mod finder;
mod lobby;
mod votes;

#[cfg(not(target_arch = "wasm32"))]
pub use finder::quick_match;

use crate::{
    controls::STICK_RADIUS,
    game::{Autopilot, Bot, Downed, Fighter, HEALTH_MAX, Match, Phase},
    look::{Fighters, color_of},
};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts, EguiPrimaryContextPass,
    egui::{self, Align2, Color32, FontId, Painter, Pos2, Stroke, pos2, vec2},
};
use bevy_quorum::{prelude::*, realtime::*, replicate::Connection};
use std::cmp::Reverse;

/// egui's own fonts would make the page larger, so they are switched off.
const FONT: &[u8] = include_bytes!("../../whiteboard/drawing/fonts/Inter-Regular.ttf");
const TEXT: Color32 = Color32::from_rgb(228, 230, 250);
const FAINT: Color32 = Color32::from_rgb(150, 155, 200);
const PANEL: Color32 = Color32::from_rgb(20, 22, 50);
/// For how many seconds it says who has taken down whom.
const NEWS_SECONDS: f32 = 3.0;

/// The latest news, and until when it is shown.
#[derive(Resource, Default)]
struct News(String, f32);

pub fn plugin(app: &mut App) {
    let texts = (show_names, show_scores, show_status, show_sticks, lobby::show);
    app.init_resource::<News>()
        .add_observer(note_downed)
        .add_systems(EguiPrimaryContextPass, (texts.chain().run_if(not(run_once)), choose_style.run_if(run_once)));
}

fn choose_style(mut contexts: EguiContexts) -> Result {
    let (context, mut fonts, mut visuals) =
        (contexts.ctx_mut()?, egui::FontDefinitions::default(), egui::Visuals::dark());
    fonts.font_data.insert("Inter".to_owned(), egui::FontData::from_static(FONT).into());
    fonts.families.values_mut().for_each(|names| names.push("Inter".to_owned()));
    context.set_fonts(fonts);
    (visuals.window_fill, visuals.window_corner_radius) = (PANEL, 12.into());
    visuals.window_stroke = Stroke::new(1.0, Color32::from_rgb(70, 76, 160));
    (visuals.widgets.noninteractive.fg_stroke.color, visuals.widgets.inactive.fg_stroke.color) = (TEXT, TEXT);
    visuals.widgets.inactive.weak_bg_fill = Color32::from_rgb(44, 50, 104);
    visuals.widgets.hovered.weak_bg_fill = Color32::from_rgb(62, 70, 144);
    context.set_visuals(visuals);
    Ok(())
}

fn color32(fighter: &Fighter) -> Color32 {
    let [red, green, blue] = color_of(fighter).to_srgba().to_u8_array_no_alpha();
    Color32::from_rgb(red, green, blue)
}

/// Returns a painter for the whole window, and a factor for sizes that suits the window.
fn canvas(contexts: &mut EguiContexts) -> Result<(Painter, f32)> {
    let painter = contexts.ctx_mut()?.layer_painter(egui::LayerId::background());
    let size = painter.clip_rect().size();
    Ok((painter, (size.x / 1_200.0).min(size.y / 800.0).clamp(0.7, 1.6)))
}

fn note_downed(downed: On<Downed>, fighters: Fighters, time: Res<Time>, mut news: ResMut<News>) {
    if let Some(((by, _), (target, _))) = fighters.get(downed.by).zip(fighters.get(downed.target)) {
        *news = News(format!("{} takes down {}", by.name(), target.name()), time.elapsed_secs() + NEWS_SECONDS);
    }
}

fn show_names(
    mut contexts: EguiContexts,
    camera: Single<(&Camera, &GlobalTransform)>,
    fighters: Query<(&Fighter, &Transform, Has<Mine>, Has<Bot>), Without<Away>>,
) -> Result {
    let (painter, scale) = canvas(&mut contexts)?;
    for (fighter, transform, is_mine, is_bot) in fighters.iter().filter(|(fighter, ..)| fighter.is_up()) {
        let Ok(above) = camera.0.world_to_viewport(camera.1, transform.translation + Vec3::Y * 42.0) else { continue };
        let (name, color) =
            if is_mine && !is_bot { ("You".to_owned(), TEXT) } else { (fighter.name(), color32(fighter)) };
        painter.text(
            pos2(above.x, above.y - 4.0 * scale),
            Align2::CENTER_BOTTOM,
            name,
            FontId::proportional(14.0 * scale),
            color,
        );
        for point in 0..HEALTH_MAX {
            let centre = pos2(above.x + (f32::from(point) - f32::from(HEALTH_MAX - 1) / 2.0) * 9.0 * scale, above.y);
            let color = color32(fighter).gamma_multiply(if point < fighter.health { 1.0 } else { 0.2 });
            painter.rect_filled(egui::Rect::from_center_size(centre, vec2(7.0, 4.0) * scale), 1.0, color);
        }
    }
    Ok(())
}

fn show_scores(
    mut contexts: EguiContexts,
    room: Single<&Room>,
    game: Res<Match>,
    fighters: Query<(&Fighter, Has<Away>)>,
) -> Result {
    let (painter, scale) = canvas(&mut contexts)?;
    let (screen, font) = (painter.clip_rect(), |size: f32| FontId::proportional(size * scale));
    let mut ranked: Vec<_> = fighters.iter().filter(|_| game.round > 0).collect();
    ranked.sort_by_key(|(fighter, _)| (Reverse(fighter.score), fighter.is_bot, fighter.number));
    let width = (118.0 * scale).min(screen.width() / ranked.len().max(1) as f32);
    for (rank, (fighter, is_away)) in ranked.iter().enumerate() {
        let centre = pos2(screen.center().x + (rank as f32 - (ranked.len() - 1) as f32 / 2.0) * width, 58.0 * scale);
        let color = color32(fighter).gamma_multiply(if *is_away { 0.35 } else { 1.0 });
        let chip = egui::Rect::from_center_size(centre, vec2(width - 8.0 * scale, 28.0 * scale));
        painter.rect(chip, 14.0 * scale, PANEL, Stroke::new(1.0, color.gamma_multiply(0.6)), egui::StrokeKind::Inside);
        painter.text(
            centre,
            Align2::CENTER_CENTER,
            format!("{}  {}", fighter.name(), fighter.score),
            font(16.0),
            color,
        );
    }
    let left = game.phase_ends.0.saturating_sub(room.time().0).div_ceil(1_000);
    let (title, color) = match (game.phase, &ranked[..]) {
        (Phase::Fight, _) => (format!("Round {}  ·  {}:{:02}", game.round, left / 60, left % 60), TEXT),
        (Phase::Results, [(first, _), (second, _), ..]) if first.score == second.score => ("A draw".to_owned(), TEXT),
        (Phase::Results, [(first, _), ..]) => (format!("{} wins round {}", first.name(), game.round), color32(first)),
        _ => ("A R E N A".to_owned(), TEXT),
    };
    let is_result = game.phase == Phase::Results && left > 0;
    let (place, size) = if is_result { (screen.center(), 64.0) } else { (pos2(screen.center().x, 22.0 * scale), 22.0) };
    painter.text(place, Align2::CENTER_CENTER, title, font(size), color);
    Ok(())
}

fn show_status(
    mut contexts: EguiContexts,
    room: Single<(&Room, &Connection)>,
    (news, autopilot, time): (Res<News>, Res<Autopilot>, Res<Time>),
) -> Result {
    let ((painter, scale), (room, connection)) = (canvas(&mut contexts)?, *room);
    let (text, color) = match connection {
        Connection::Reconnecting | Connection::WaitingFor(_) => (connection.to_string(), Color32::GOLD),
        _ if time.elapsed_secs() < news.1 => (news.0.clone(), TEXT),
        _ if room.status().permission == Some(Permission::Viewer) => ("You are watching".to_owned(), FAINT),
        _ if autopilot.0 => ("A bot plays for you until you move or fire".to_owned(), FAINT),
        _ => return Ok(()),
    };
    let place = painter.clip_rect().center_bottom() - vec2(0.0, 6.0 * scale);
    painter.text(place, Align2::CENTER_BOTTOM, text, FontId::proportional(16.0 * scale), color);
    Ok(())
}

/// Draws a stick under each finger.
fn show_sticks(mut contexts: EguiContexts, touches: Res<Touches>) -> Result {
    let (painter, _) = canvas(&mut contexts)?;
    for touch in touches.iter() {
        let knob = touch.start_position() + touch.distance().clamp_length_max(STICK_RADIUS);
        let [base, knob] = [touch.start_position(), knob].map(|place| Pos2::from(place.to_array()));
        painter.circle_stroke(base, STICK_RADIUS, Stroke::new(2.0, FAINT.gamma_multiply(0.5)));
        painter.circle_filled(knob, STICK_RADIUS / 2.5, TEXT.gamma_multiply(0.4));
    }
    Ok(())
}
