//! A frame around the window and a line below the tools, while this person follows somebody, presents, or is asked to
//! follow.

use crate::{
    drawing::theme::{Theme, Tokens},
    editor::{
        Command, Notice, People, Tool, Toolbox,
        slides::{Slide, Slideshow},
    },
    panels::{
        icons::Icon,
        participants::Palette,
        widgets::{self, ButtonState, Face},
    },
    presence::Following,
};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts,
    egui::{Align2, Context, FontId, Id, LayerId, Order, StrokeKind, Ui, text::LayoutJob},
};
use bevy_quorum::prelude::*;
use std::collections::BTreeSet;

const FRAME_PX: f32 = 4.0;
/// The width of a line's margins and of one of its buttons.
const AROUND_PX: f32 = 2.0 * widgets::MARGIN_PX + widgets::FRAME_WIDTH_PX + 16.0;
const BUTTON_PX: f32 = 84.0;
/// From this width on, the line fits between the panels at the bottom.
const WIDE_PX: f32 = 1200.0;

pub fn show(
    mut contexts: EguiContexts,
    (rooms, people, theme): (Query<&Room>, Res<People>, Res<Theme>),
    (mut following, mut notice): (ResMut<Following>, ResMut<Notice>),
    (show, mut commands): (Res<Slideshow>, MessageWriter<Command>),
    toolbox: Res<Toolbox>,
) -> Result {
    let Some((room, me)) = rooms.iter().find_map(|room| Some((room, room.status().node?))) else { return Ok(()) };
    let (context, tokens) = (contexts.ctx_mut()?, theme.tokens());
    let lead = following.leader().or(following.is_presenting().then_some(me));
    if let Some(lead) = lead {
        let painter = context.layer_painter(LayerId::new(Order::Background, Id::new("cursors")));
        let color = Palette::new(&people, room).of(lead);
        painter.rect_stroke(context.content_rect(), 0.0, (FRAME_PX, color), StrokeKind::Inside);
    }
    if let Some(asker) = following.asker(&people) {
        line(context, tokens, format!("{} asks you to follow", people.name(asker)), 2, false, |ui| {
            if widgets::primary_button(ui, tokens, Icon::Check, "Follow").clicked() {
                following.decline(asker, &people);
                following.follow(asker, Some(me), &people, &mut notice);
            }
            if widgets::secondary_button(ui, tokens, "Not now").clicked() {
                following.decline(asker, &people);
            }
        });
    } else if let Some(slide) = show.0 {
        let followers = people.followers(me).next().map(|_| format!(". {}", audience(&people, me))).unwrap_or_default();
        let place = format!("Slide {} of {}{followers}", slide.index + 1, slide.count);
        // A corner covers less of the slide than the middle would.
        widgets::panel(context, tokens, "slideshow", Align2::RIGHT_BOTTOM, |ui| {
            ui.spacing_mut().item_spacing.x = 0.0;
            let buttons = ui.horizontal(|ui| slide_buttons(ui, tokens, slide, &toolbox, &mut commands));
            let place =
                LayoutJob::simple_singleline(format!("  {place}"), FontId::proportional(11.5), tokens.weak_text);
            ui.label(widgets::shortened(ui, place, buttons.response.rect.width()));
        });
    } else if let Some(lead) = lead {
        let text = if lead == me { audience(&people, me) } else { format!("Following {}", people.name(lead)) };
        let is_presented = people.get(lead).is_some_and(|it| it.outlook.request.is_some());
        line(context, tokens, text, 1, is_presented, |ui| {
            if widgets::secondary_button(ui, tokens, "Stop").clicked() {
                following.stop();
            }
        });
    }
    Ok(())
}

fn slide_buttons(
    ui: &mut Ui,
    tokens: &Tokens,
    Slide { index, count, .. }: Slide,
    toolbox: &Toolbox,
    commands: &mut MessageWriter<Command>,
) {
    let tools = [
        (Tool::Laser, Icon::Laser),
        (Tool::Pen, Icon::Pen),
        (Tool::Highlighter, Icon::Highlighter),
        (Tool::Eraser, Icon::Eraser),
    ];
    for (tool, icon) in tools.into_iter().filter(|_| !toolbox.only_watches) {
        let state = if toolbox.tool == tool { ButtonState::Selected } else { ButtonState::Enabled };
        if widgets::icon_button(ui, tokens, Face::of(Command::Take(tool), icon), state) {
            commands.write(Command::Take(tool));
        }
    }
    for (by, icon, exists) in [(-1, Icon::Previous, index > 0), (1, Icon::Next, index + 1 < count)] {
        if widgets::icon_button(ui, tokens, Face::of(Command::TurnSlide(by), icon), ButtonState::enabled_if(exists)) {
            commands.write(Command::TurnSlide(by));
        }
    }
    if widgets::secondary_button(ui, tokens, "Stop").clicked() {
        commands.write(Command::Slideshow);
    }
}

fn audience(people: &People, me: NodeId) -> String {
    let followers: BTreeSet<_> = people.followers(me).map(|node| people.first_tab(node)).collect();
    match (followers.first(), followers.len()) {
        (None, _) => "You are presenting. Nobody follows yet".to_owned(),
        (Some(only), 1) => format!("{} is following you", people.name(*only)),
        (_, count) => format!("{count} people are following you"),
    }
}

/// Shows a text next to some buttons. It lies below the status line of a phone, and below a watcher's hint elsewhere.
/// If it `makes_way` for slides, a wide window has it at the bottom.
fn line(
    context: &Context,
    tokens: &Tokens,
    text: String,
    buttons: u8,
    makes_way: bool,
    add_buttons: impl FnOnce(&mut Ui),
) {
    let width = context.content_rect().width() - AROUND_PX - f32::from(buttons) * BUTTON_PX;
    let is_below = makes_way && context.content_rect().width() >= WIDE_PX;
    let (edge, row) = if is_below { (Align2::CENTER_BOTTOM, 0) } else { (Align2::CENTER_TOP, 2) };
    widgets::panel_in_row(context, tokens, "following", edge, row, |ui| {
        ui.horizontal(|ui| {
            ui.set_min_height(widgets::button_px(ui.ctx()));
            ui.add_space(8.0);
            let text = LayoutJob::simple_singleline(text, FontId::proportional(widgets::TEXT_PX), tokens.text);
            ui.label(widgets::shortened(ui, text, width.max(0.0)));
            ui.add_space(4.0);
            add_buttons(ui);
        });
    });
}
