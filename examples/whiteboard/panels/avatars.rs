//! Top right: the people who are here, the theme, and the button that invites others. A click on somebody's avatar
//! follows them. The first avatar opens the list of people, which also has those who are away, and what everybody may do.

use super::{
    icons::Icon,
    participants::{Participant, Participants, Presence},
    toolbar,
    widgets::{self, ButtonState, Face},
};
use crate::{
    drawing::theme::{Theme, Tokens},
    editor::{Command, Notice, Open},
    presence::Following,
};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts,
    egui::{Align2, Color32, FontId, Id, Painter, Pos2, Response, Sense, Stroke, Ui, Vec2, vec2},
};

/// The number of avatars in a wide window. The rest is shown as a number.
const AVATARS_MAX: usize = 6;
pub const AVATAR_PX: f32 = 32.0;
const GAP_PX: f32 = 6.0;
/// Avatars overlap where there is little space.
const OVERLAP_PX: f32 = 10.0;
/// The width that everything else at the top needs on a phone: four buttons in two panels, with margins.
const PHONE_PX: f32 = 4.0 * widgets::TOUCH_PX + 2.0 * widgets::FRAME_WIDTH_PX + 2.0 * widgets::MARGIN_PX + 2.0 * GAP_PX;
/// The same in other windows: the menu, the tools, and the two buttons next to the avatars.
const WIDE_PX: f32 = toolbar::WIDTH_PX
    + 2.0 * (widgets::BUTTON_PX + widgets::FRAME_WIDTH_PX)
    + SHARE_PX
    + 2.0 * (widgets::MARGIN_PX + widgets::PANEL_GAP_PX + GAP_PX);
/// The width of the button that invites others.
const SHARE_PX: f32 = 84.0;
/// The id of this panel.
pub const PANEL: &str = "avatars";

pub fn show(
    mut contexts: EguiContexts,
    theme: Res<Theme>,
    participants: Participants,
    (mut following, mut notice): (ResMut<Following>, ResMut<Notice>),
    mut commands: MessageWriter<Command>,
) -> Result {
    let tokens = theme.tokens();
    let people = here(participants.list());
    let context = contexts.ctx_mut()?;
    let is_phone = widgets::is_phone(context);
    widgets::panel(context, tokens, PANEL, Align2::RIGHT_TOP, |ui| {
        ui.horizontal(|ui| {
            ui.spacing_mut().item_spacing.x = GAP_PX;
            let slots = slots(ui.ctx().content_rect().width(), is_phone, people.len());
            let clicked = match slots {
                Slots::Beside(slots) => row(ui, tokens, &people, slots),
                Slots::Overlapping(slots) => stack(ui, tokens, &people, slots),
            };
            match clicked {
                Some(Click::Open(panel)) => _ = commands.write(Command::Toggle(panel)),
                Some(Click::Follow(person)) => participants.switch_following(person, &mut following, &mut notice),
                None => {}
            }
            let switch_theme = match *theme {
                Theme::Light => Face::of(Command::SwitchTheme, Icon::Moon),
                Theme::Dark => Face::of(Command::SwitchTheme, Icon::Sun),
            };
            // On a phone, the list of people has this button.
            if !is_phone && widgets::icon_button(ui, tokens, switch_theme, ButtonState::Enabled) {
                commands.write(Command::SwitchTheme);
            }
            let share = widgets::primary_button(ui, tokens, Icon::Share, if is_phone { "" } else { "Share" });
            widgets::tooltip(tokens, &share, "Invite other people", Command::Toggle(Open::Share).keys());
            if share.clicked() {
                commands.write(Command::Toggle(Open::Share));
            }
        });
    });
    Ok(())
}

/// Removes the people who are away. The first avatar opens the list that has everybody, if there is anybody else.
fn here(mut people: Vec<Participant>) -> Vec<Participant> {
    if let [me, _, ..] = &mut people[..] {
        me.opens = Open::People;
    }
    people.retain(|person| person.presence != Presence::Away);
    people
}

/// What a click on the avatars does.
enum Click<'a> {
    Open(Open),
    Follow(&'a Participant),
}

/// Shows overlapping avatars. They are too small for fingers, so together they are one button.
fn stack<'a>(ui: &mut Ui, tokens: &Tokens, people: &'a [Participant], slots: usize) -> Option<Click<'a>> {
    let avatars = ui.horizontal(|ui| {
        ui.spacing_mut().item_spacing.x = -OVERLAP_PX;
        row(ui, tokens, people, slots)
    });
    let button = ui.interact(avatars.response.rect, Id::new("avatar stack"), Sense::click());
    super::controls::name(&button, "People");
    button.clicked().then_some(Click::Open(Open::People))
}

/// The number of avatars, counting the one that shows how many people are left out.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Slots {
    Beside(usize),
    Overlapping(usize),
}

/// Returns how many avatars fit next to everything else in a window of this width.
fn slots(width_px: f32, is_phone: bool, people: usize) -> Slots {
    let free = width_px - if is_phone { PHONE_PX } else { WIDE_PX };
    let beside = (free / (AVATAR_PX + GAP_PX)) as usize;
    if !is_phone && beside >= people.min(AVATARS_MAX + 1) {
        return Slots::Beside(AVATARS_MAX + 1);
    }
    Slots::Overlapping((((free - OVERLAP_PX) / (AVATAR_PX - OVERLAP_PX)) as usize).clamp(2, AVATARS_MAX + 1))
}

fn row<'a>(ui: &mut Ui, tokens: &Tokens, people: &'a [Participant], slots: usize) -> Option<Click<'a>> {
    let shown = if people.len() > slots { slots - 1 } else { people.len() };
    let mut clicked = None;
    for person in &people[..shown] {
        let avatar = avatar(ui, tokens, person);
        if avatar.clicked() && person.presence == Presence::Here {
            clicked = Some(Click::Follow(person));
        } else if avatar.clicked() || avatar.secondary_clicked() {
            clicked = Some(Click::Open(person.opens));
        }
    }
    if shown < people.len() && more(ui, tokens, &people[shown..]).clicked() {
        clicked = Some(Click::Open(Open::People));
    }
    clicked
}

/// Returns the size of an avatar as a button.
fn slot(ui: &Ui) -> Vec2 {
    vec2(AVATAR_PX, widgets::button_px(ui.ctx()))
}

fn avatar(ui: &mut Ui, tokens: &Tokens, person: &Participant) -> Response {
    let (rect, response) = ui.allocate_exact_size(slot(ui), Sense::click());
    paint(ui.painter(), rect.center(), tokens, person);
    let remark = match person.opens {
        Open::Share => "change your name".to_owned(),
        Open::People => "everybody on this board".to_owned(),
        _ => format!("{}; click to follow", person.remark()),
    };
    widgets::tooltip(tokens, &response, &person.name, &remark);
    super::controls::name(&response, if matches!(person.opens, Open::Person(_)) { "Another person" } else { "People" });
    response
}

/// Paints a circle with a person's initial.
pub fn paint(painter: &Painter, center: Pos2, tokens: &Tokens, person: &Participant) {
    let is_here = person.presence != Presence::Away;
    let [r, g, b] = person.color;
    let (fill, ink) =
        if is_here { (Color32::from_rgb(r, g, b), Color32::WHITE) } else { (tokens.hover, tokens.weak_text) };
    painter.circle_filled(center, 15.0, fill);
    let ring = if is_here { tokens.canvas } else { tokens.border };
    painter.circle_stroke(center, 15.5, Stroke::new(1.5, ring));
    let initial = person.name.chars().find(|letter| letter.is_alphanumeric());
    let initial = initial.map(|letter| letter.to_uppercase().to_string()).unwrap_or_default();
    painter.text(center, Align2::CENTER_CENTER, initial, FontId::proportional(14.0), ink);
}

/// Shows how many people are left out.
fn more(ui: &mut Ui, tokens: &Tokens, people: &[Participant]) -> Response {
    let (rect, response) = ui.allocate_exact_size(slot(ui), Sense::click());
    ui.painter().circle(rect.center(), 15.0, tokens.hover, Stroke::new(1.0, tokens.border));
    let text = format!("+{}", people.len());
    ui.painter().text(rect.center(), Align2::CENTER_CENTER, text, FontId::proportional(12.0), tokens.text);
    let names = people.iter().map(|person| person.name.as_str()).collect::<Vec<_>>().join(", ");
    widgets::tooltip(tokens, &response, &names, "");
    response
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn people_who_are_away_have_no_avatar_but_are_on_the_list() {
        let person = |presence, opens| Participant {
            name: "Ada".into(),
            color: [0; 3],
            presence,
            permission: None,
            opens,
            nodes: Vec::new(),
        };
        let me = person(Presence::Me, Open::Share);
        assert_eq!(here(vec![me.clone()])[0].opens, Open::Share);
        let with_visitor = here(vec![me, person(Presence::Away, Open::Help)]);
        assert_eq!((with_visitor.len(), with_visitor[0].opens), (1, Open::People));
    }

    #[test]
    fn avatars_fit_next_to_everything_else() {
        assert_eq!(slots(390.0, true, 9), Slots::Overlapping(6));
        assert_eq!(slots(1280.0, false, 9), Slots::Beside(7));
        for width in [360.0, 390.0, 430.0, 690.0, 768.0, 820.0, 1024.0, 1280.0] {
            let is_phone = widgets::Screen::of_size(width, 800.0) != widgets::Screen::Desktop;
            for people in 1..9 {
                let avatars = match slots(width, is_phone, people) {
                    Slots::Beside(slots) => people.min(slots) as f32 * (AVATAR_PX + GAP_PX),
                    Slots::Overlapping(slots) => people.min(slots) as f32 * (AVATAR_PX - OVERLAP_PX) + OVERLAP_PX,
                };
                let others = if is_phone { PHONE_PX } else { WIDE_PX };
                assert!(others + avatars <= width, "{people} avatars take {avatars} px of {width}");
            }
        }
    }
}
