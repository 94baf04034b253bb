//! The list of this person's boards. The menu opens it, and on phones the list of people. So does a page without a link.

use super::{
    icons::Icon,
    widgets::{self, ButtonState, Face},
};
use crate::{
    board::may_draw,
    drawing::theme::{Theme, Tokens},
    editor::{Command, Notice, Open, Question, loading::StartOwnBoard, majority::ContinueAsNew},
    platform::job::Job,
    recent::{self, Card, MayBeDeleted, OpenBoard},
};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts,
    egui::{Color32, Context, FontId, Rect, Sense, Stroke, StrokeKind, Ui, UiBuilder, pos2, text::LayoutJob, vec2},
};
use bevy_quorum::prelude::{AppWaker, Room};

/// The size of a card.
const CARD_PX: (f32, f32) = (186.0, 160.0);
const PICTURE_PX: f32 = 112.0;
const GAP_PX: f32 = 8.0;
const COLUMNS_MAX: f32 = 3.0;
const RENAME: Command = Command::Toggle(Open::Ask(Question::BoardName));

#[derive(Default)]
pub struct List {
    cards: Option<Vec<Card>>,
    /// The board that this person is asked about before it is deleted.
    doomed: Option<Card>,
    deletion: Job<Result<(), String>>,
}

enum Choice {
    New,
    Ask(Question),
    Duplicate,
    Open(String),
    Delete(Card),
}

pub fn show(
    mut contexts: EguiContexts,
    (theme, open, may_be_deleted): (Res<Theme>, Res<Open>, Res<MayBeDeleted>),
    (here, rooms): (recent::Here, Query<&Room>),
    (mut list, mut notice, waker): (Local<List>, ResMut<Notice>, Option<Res<AppWaker>>),
    (mut commands, mut duplicates): (MessageWriter<Command>, MessageWriter<ContinueAsNew>),
    (mut openings, mut starts): (MessageWriter<OpenBoard>, MessageWriter<StartOwnBoard>),
) -> Result {
    let (context, tokens) = (contexts.ctx_mut()?, theme.tokens());
    if let Some(result) = list.deletion.take() {
        notice.show(
            result.map_or_else(|it| format!("The board can't be deleted: {it}"), |()| "Deleted the board".to_owned()),
        );
        list.cards = None;
    }
    if *open != Open::Boards {
        (list.cards, list.doomed) = (None, None);
        return Ok(());
    }
    if let Some(card) = list.doomed.take() {
        match confirm_deletion(context, tokens, &card) {
            Some(true) => list.deletion.start(waker.as_deref(), recent::delete(card.place)),
            Some(false) => {}
            None => list.doomed = Some(card),
        }
        return Ok(());
    }
    let (room, mut choice) = (rooms.iter().next(), None);
    let current = room.and_then(|room| recent::place(room, &here));
    let stays = widgets::dialog(context, tokens, "Your boards", COLUMNS_MAX * (CARD_PX.0 + GAP_PX), |ui| {
        choice = ui.horizontal_wrapped(|ui| buttons(ui, tokens, room)).inner;
        ui.add_space(GAP_PX);
        ui.spacing_mut().item_spacing = vec2(GAP_PX, GAP_PX);
        ui.horizontal_wrapped(|ui| {
            for card in list.cards.get_or_insert_with(|| recent::list(&here)) {
                choice = show_card(ui, *theme, card, current.as_ref() != Some(&card.place)).or(choice.take());
            }
        });
        if may_be_deleted.0 {
            widgets::warning(ui, tokens, MayBeDeleted::WARNING);
        }
    });
    if !stays || matches!(choice, Some(Choice::New | Choice::Duplicate | Choice::Open(_))) {
        commands.write(Command::Close);
    }
    match choice {
        Some(Choice::New) => _ = starts.write(StartOwnBoard),
        Some(Choice::Ask(question)) => _ = commands.write(Command::Toggle(Open::Ask(question))),
        Some(Choice::Duplicate) => {
            duplicates.write(ContinueAsNew::Duplicate);
            notice.show("Opening a duplicate. Only you have it");
        }
        Some(Choice::Open(place)) => _ = openings.write(OpenBoard(place)),
        Some(Choice::Delete(card)) => list.doomed = Some(card),
        None => {}
    }
    Ok(())
}

fn buttons(ui: &mut Ui, tokens: &Tokens, room: Option<&Room>) -> Option<Choice> {
    let new = widgets::primary_button(ui, tokens, Icon::Plus, "New board").clicked();
    let mut is_clicked = |label| widgets::secondary_button(ui, tokens, label).clicked();
    let rename = room.is_some_and(may_draw) && is_clicked(RENAME.label());
    let duplicate = room.is_some_and(Room::can_be_continued) && is_clicked("Duplicate this board");
    #[cfg(not(target_arch = "wasm32"))]
    if is_clicked("Host for new boards…") {
        return Some(Choice::Ask(Question::Host));
    }
    new.then_some(Choice::New)
        .or(rename.then_some(Choice::Ask(Question::BoardName)))
        .or(duplicate.then_some(Choice::Duplicate))
}

/// Nobody knows whether the others still have their copies, so this asks in any case.
fn confirm_deletion(context: &Context, tokens: &Tokens, card: &Card) -> Option<bool> {
    let (button, consequence) = match card.is_shared {
        _ if card.is_saved_online => (
            "Delete my copy",
            "The server keeps its copy, and the links go on working. If you own the board, you lose that role.",
        ),
        false => ("Delete the only copy", "Nobody else seems to have this board, so it will be gone for good."),
        true => (
            "Delete my copy",
            "The others keep their copies. What you drew since you last met them is lost, and so is your role if you own the board.",
        ),
    };
    let mut answer = None;
    let stays = widgets::dialog(context, tokens, "Delete a board", 430.0, |ui| {
        ui.spacing_mut().item_spacing.y = GAP_PX;
        ui.label(format!("Do you want to delete “{}”?", card.title()));
        widgets::fact(ui, tokens, Icon::Alert, consequence);
        answer = widgets::confirmation(ui, tokens, button);
    });
    if stays { answer } else { Some(false) }
}

fn show_card(ui: &mut Ui, theme: Theme, card: &Card, is_closed: bool) -> Option<Choice> {
    let tokens = theme.tokens();
    let (rect, response) = ui.allocate_exact_size(CARD_PX.into(), Sense::click());
    if !ui.is_rect_visible(rect) {
        return None;
    }
    super::controls::name(&response, "Board");
    let border = if response.hovered() { tokens.accent } else { tokens.border };
    ui.painter().rect(rect, 8.0, tokens.panel, Stroke::new(1.0, border), StrokeKind::Inside);
    let picture = Rect::from_min_size(rect.min, vec2(rect.width(), PICTURE_PX)).shrink(8.0);
    draw(ui, theme, card, picture);
    let bin = Rect::from_two_pos(rect.max, rect.max - bevy_egui::egui::Vec2::splat(widgets::button_px(ui.ctx()) + 4.0));
    let rows = [(card.title(), 13.0, tokens.text, 12.0), (card.age(), 11.5, tokens.weak_text, 30.0)];
    for (text, size, color, below) in rows {
        let text = LayoutJob::simple_singleline(text, FontId::proportional(size), color);
        let text = widgets::shortened(ui, text, rect.width() - 10.0 - bin.width());
        let at = rect.min + vec2(10.0, PICTURE_PX + below - text.size().y / 2.0);
        ui.painter().galley(at, text, color);
    }
    let face = Face { icon: Icon::Bin, label: "Delete the board…", keys: "" };
    if is_closed
        && widgets::icon_button(&mut ui.new_child(UiBuilder::new().max_rect(bin)), tokens, face, ButtonState::Enabled)
    {
        return Some(Choice::Delete(card.clone()));
    }
    response.clicked().then(|| Choice::Open(card.place.clone()))
}

/// Draws the small picture in the middle of `area`.
fn draw(ui: &Ui, theme: Theme, card: &Card, area: Rect) {
    let Tokens { canvas, .. } = theme.tokens();
    ui.painter().rect_filled(area, 4.0, *canvas);
    let points = card.lines.iter().flat_map(|line| &line.points).chain(card.pages.iter().flatten());
    let (right, bottom) = points.fold((1, 1), |(x, y), point| (x.max(point.0), y.max(point.1)));
    let size = vec2(f32::from(right), f32::from(bottom));
    let scale = ((area.width() - 8.0) / size.x).min((area.height() - 8.0) / size.y);
    let corner = area.center() - size * scale / 2.0;
    let at = |&(x, y): &(u8, u8)| pos2(f32::from(x), f32::from(y)).to_vec2() * scale + corner.to_vec2();
    for [min, max] in &card.pages {
        draw_page(ui, theme, Rect::from_min_max(at(min).to_pos2(), at(max).to_pos2()));
    }
    for line in &card.lines {
        let points: Vec<_> = line.points.iter().map(|point| at(point).to_pos2()).collect();
        let color: Color32 = theme.swatch(line.color);
        match points[..] {
            [dot] => _ = ui.painter().circle_filled(dot, 1.0, color),
            _ => _ = ui.painter().line(points, Stroke::new(1.2, color)),
        }
    }
}

/// Draws a sheet with a few lines of print.
fn draw_page(ui: &Ui, theme: Theme, page: Rect) {
    let tokens = theme.tokens();
    ui.painter().rect(page, 0.0, tokens.hover, Stroke::new(1.0, tokens.grid), StrokeKind::Inside);
    let print = page.shrink2(page.size() * 0.18);
    for share in [0.0, 0.2, 0.4, 0.6] {
        ui.painter().hline(print.x_range(), print.top() + share * print.height(), Stroke::new(1.0, tokens.weak_text));
    }
}
