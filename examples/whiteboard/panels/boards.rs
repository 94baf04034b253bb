//! The list of this person's boards. The menu opens it, and on phones the list of people. So does a page without a link.

use super::{icons::Icon, widgets};
use crate::{
    drawing::theme::{Theme, Tokens},
    editor::{Command, Open, loading::StartOwnBoard},
    recent::{self, Card, OpenBoard},
};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts,
    egui::{Color32, FontId, Rect, Sense, Stroke, StrokeKind, Ui, pos2, text::LayoutJob, vec2},
};

/// The size of a card.
const CARD_PX: (f32, f32) = (186.0, 160.0);
const PICTURE_PX: f32 = 112.0;
const GAP_PX: f32 = 8.0;
const COLUMNS_MAX: f32 = 3.0;

pub fn show(
    mut contexts: EguiContexts,
    (theme, open): (Res<Theme>, Res<Open>),
    here: recent::Here,
    mut cards: Local<Option<Vec<Card>>>,
    mut commands: MessageWriter<Command>,
    (mut openings, mut starts): (MessageWriter<OpenBoard>, MessageWriter<StartOwnBoard>),
) -> Result {
    let (context, tokens) = (contexts.ctx_mut()?, theme.tokens());
    if *open != Open::Boards {
        *cards = None;
        return Ok(());
    }
    let cards = cards.get_or_insert_with(|| recent::list(&here));
    let width = COLUMNS_MAX * (CARD_PX.0 + GAP_PX);
    let (mut chosen, mut starts_new) = (None, false);
    let stays = widgets::dialog(context, tokens, "Your boards", width, |ui| {
        starts_new = widgets::primary_button(ui, tokens, Icon::Plus, "New board").clicked();
        ui.add_space(GAP_PX);
        ui.spacing_mut().item_spacing = vec2(GAP_PX, GAP_PX);
        ui.horizontal_wrapped(|ui| {
            for card in cards.iter() {
                if show_card(ui, *theme, card) {
                    chosen = Some(card.place.clone());
                }
            }
        });
    });
    if let Some(place) = &chosen {
        openings.write(OpenBoard(place.clone()));
    }
    if starts_new {
        starts.write(StartOwnBoard);
    }
    if chosen.is_some() || starts_new || !stays {
        commands.write(Command::Close);
    }
    Ok(())
}

/// Returns whether the card was clicked.
fn show_card(ui: &mut Ui, theme: Theme, card: &Card) -> bool {
    let tokens = theme.tokens();
    let (rect, response) = ui.allocate_exact_size(CARD_PX.into(), Sense::click());
    if !ui.is_rect_visible(rect) {
        return false;
    }
    super::controls::name(&response, "Board");
    let border = if response.hovered() { tokens.accent } else { tokens.border };
    ui.painter().rect(rect, 8.0, tokens.panel, Stroke::new(1.0, border), StrokeKind::Inside);
    let picture = Rect::from_min_size(rect.min, vec2(rect.width(), PICTURE_PX)).shrink(8.0);
    draw(ui, theme, card, picture);
    let rows = [(card.title(), 13.0, tokens.text, 12.0), (card.age(), 11.5, tokens.weak_text, 30.0)];
    for (text, size, color, below) in rows {
        let text = LayoutJob::simple_singleline(text, FontId::proportional(size), color);
        let text = widgets::shortened(ui, text, rect.width() - 20.0);
        let at = rect.min + vec2(10.0, PICTURE_PX + below - text.size().y / 2.0);
        ui.painter().galley(at, text, color);
    }
    response.clicked()
}

/// Draws the small picture in the middle of `area`.
fn draw(ui: &Ui, theme: Theme, card: &Card, area: Rect) {
    let Tokens { canvas, .. } = theme.tokens();
    ui.painter().rect_filled(area, 4.0, *canvas);
    let points = card.lines.iter().flat_map(|line| &line.points);
    let (right, bottom) = points.fold((1, 1), |(x, y), point| (x.max(point.0), y.max(point.1)));
    let size = vec2(f32::from(right), f32::from(bottom));
    let scale = ((area.width() - 8.0) / size.x).min((area.height() - 8.0) / size.y);
    let corner = area.center() - size * scale / 2.0;
    for line in &card.lines {
        let at = |&(x, y): &(u8, u8)| pos2(f32::from(x), f32::from(y)).to_vec2() * scale + corner.to_vec2();
        let points: Vec<_> = line.points.iter().map(|point| at(point).to_pos2()).collect();
        let color: Color32 = theme.swatch(line.color);
        match points[..] {
            [dot] => _ = ui.painter().circle_filled(dot, 1.0, color),
            _ => _ = ui.painter().line(points, Stroke::new(1.2, color)),
        }
    }
}
