//! The dialog that invites others with a link or a code. Its settings and this person's name appear on request.

use super::{
    icons::Icon,
    name::NameField,
    notice::capitalised,
    saving::SavingSwitch,
    widgets::{self, fact},
};
use crate::{
    board::{self, Myself, Privacy, own_past::OwnPast},
    drawing::theme::{Theme, Tokens},
    editor::{
        Command, Notice, Open,
        majority::MajorityLoss,
        saving::involves_server,
        sharing::{self, Sharing},
    },
};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts,
    egui::{
        Align, Align2, Checkbox, FontId, Layout, RichText, Sense, Stroke, StrokeKind, Ui, text::LayoutJob,
        text::TextFormat, vec2,
    },
};
use bevy_quorum::{feed::Audience, prelude::*, saved::SaveStatus};

const SIGNALING: &str = "A signaling server introduces your devices to each other. It sees their network addresses and \
    a room number. It can't read what you draw.";

const ONLINE: &str = "The public servers are Nostr relays and STUN servers, which do the same. They see \
    network addresses and who meets whom. They can't read what you draw.";

const PUBLIC_SERVERS: &str = "Strangers run them. They see who meets whom, but not what you draw.";
const CODES: &str = "A code works for ten minutes. People type it in the menu, under Join a board.";

const ONLY_LOCAL: &str = "This link works on your own network. For people elsewhere, choose More.";

const PEER_TO_PEER: &str = "Strokes travel encrypted from device to device. No server stores them.";

const ON_SERVER: &str = "The server gets only an encrypted copy of the board. It can't read or change it.";

const SERVER_LOST: &str = "No server answers, so nobody new can join right now. Everybody here can go on drawing.";

const SERVER_FULL: &str = "The server is full, so nobody new can join right now. Everybody here can go on \
    drawing.";

const TOO_FEW_HERE: &str = "Nobody new can join until more of the people who store this board are back. You can go on \
    drawing.";

const BROWSER_BLOCKED: &str = "This browser can't connect to other people, so nobody can join here. Reload the page. \
    If that doesn't help, allow WebRTC in the browser's settings or extensions.";

/// What this person has chosen in the open dialog.
#[derive(Default)]
pub struct Choices {
    invites_to_watch: bool,
    shows_more: bool,
}

pub fn show(
    mut contexts: EguiContexts,
    (rooms, audiences): (Query<&Room>, Query<&Audience>),
    (theme, open, majority_loss): (Res<Theme>, Res<Open>, Res<MajorityLoss>),
    (mut notice, mut myself): (ResMut<Notice>, ResMut<Myself>),
    (mut name, waker, sharing): (Local<NameField>, Option<Res<AppWaker>>, Res<Sharing>),
    mut commands: MessageWriter<Command>,
    (save_status, privacy, own_past): (Query<&SaveStatus>, Res<Privacy>, Res<OwnPast>),
    (mut saving, mut choices): (Local<SavingSwitch>, Local<Choices>),
) -> Result {
    if *open != Open::Share {
        name.hide();
        saving.hide();
        // These dialogs lead back here.
        if !matches!(*open, Open::RenewLinks | Open::StopSaving) {
            *choices = Choices::default();
        }
        return Ok(());
    }
    let tokens = theme.tokens();
    let (room, audience) = (rooms.iter().next(), audiences.iter().next());
    let links = room.and_then(|room| Links::of(room.invitation()?, board::may_draw(room), &sharing));
    let save_status = save_status.iter().copied().find(|status| *status != SaveStatus::Unavailable);
    let mut next = None;
    let stays = widgets::dialog(contexts.ctx_mut()?, tokens, "Draw together", 430.0, |ui| {
        if let Some(audience) = audience.filter(|_| room.is_some_and(Room::is_watcher)) {
            ui.label("Anybody with this link can watch with you:");
            return link_row(ui, tokens, &sharing.audience_link(&audience.link), &mut notice);
        }
        if let Some(room) = room.filter(|_| saving.asks_for_token) {
            name.hide();
            ui.label("This server saves only the boards of people who have its token:");
            return saving.show_token_field(ui, tokens, room, waker.as_deref());
        }
        match links.as_ref().zip(room) {
            Some((links, room)) => links.show(ui, tokens, room, &mut choices.invites_to_watch, &mut notice),
            None => drop(ui.label(RichText::new("The link appears once the board is open.").color(tokens.weak_text))),
        }
        ui.add_space(8.0);
        room.into_iter().for_each(|room| problems(ui, tokens, room));
        save_status.into_iter().for_each(|status| saving.show_problem(ui, tokens, status));
        if majority_loss.is_long() {
            fact(ui, tokens, Icon::Alert, TOO_FEW_HERE);
            next = widgets::secondary_button(ui, tokens, "Continue without them…").clicked().then_some(Open::Continue);
        }
        if !choices.shows_more {
            choices.shows_more = widgets::secondary_button(ui, tokens, "More").clicked();
            return;
        }

        ui.separator();
        if room.zip(save_status).is_some_and(|(room, status)| SavingSwitch::show(ui, tokens, room, status, &mut notice))
        {
            next = Some(Open::StopSaving);
        }
        room.into_iter().for_each(|room| online_switch(ui, tokens, room, &sharing, &mut notice));
        if let Some(room) = room.filter(|room| board::may_draw(room) && links.is_some()) {
            broadcast_switch(ui, tokens, (room, audience), &sharing, &mut notice);
        }
        if let Some(room) = room.filter(|room| board::may_manage(room)) {
            history_switch(ui, room, *privacy, &own_past, &mut notice);
        }
        ui.add_space(10.0);
        name.show(ui, tokens, &mut myself, waker.as_deref());
        ui.add_space(10.0);
        let editing = room.filter(|_| links.as_ref().is_some_and(|links| links.to_draw.is_some()));
        next = next.or(other_dialogs(ui, tokens, editing));
        ui.add_space(10.0);
        facts(ui, tokens, audience.is_some() || save_status.is_some_and(involves_server));
    });
    commands.write_batch(next.map(Command::Toggle).or((!stays).then_some(Command::Close)));
    Ok(())
}

/// Returns the dialog whose button was clicked. `editing` is the room, if this person can invite others to draw.
fn other_dialogs(ui: &mut Ui, tokens: &Tokens, editing: Option<&Room>) -> Option<Open> {
    let for_editors = editing.map(|room| match board::may_manage(room) {
        true => ("Renew the links…", Open::RenewLinks),
        false => ("Continue on a board of your own…", Open::Continue),
    });
    let mut clicked = None;
    ui.horizontal_wrapped(|ui| {
        for (label, dialog) in for_editors.into_iter().chain([("Join another board…", Open::Join)]) {
            clicked = clicked.or(widgets::secondary_button(ui, tokens, label).clicked().then_some(dialog));
        }
    });
    clicked
}

/// Shows the board's code for a permission, or the button that makes it.
fn code(ui: &mut Ui, tokens: &Tokens, room: &Room, permission: Permission, notice: &mut Notice) {
    let label = if permission.may_edit() { "Code to draw" } else { "Code to watch" };
    ui.add_space(6.0);
    if let Some(code) = room.code(permission) {
        let shown = ui.label(RichText::new(code).size(19.0).color(tokens.accent));
        super::controls::name(&shown.interact(Sense::click()), &format!("{label}: {code}"));
        ui.label(RichText::new(CODES).size(12.0).color(tokens.weak_text));
        ui.ctx().request_repaint_after_secs(1.0);
    } else if widgets::secondary_button(ui, tokens, label).clicked()
        && let Err(error) = room.open_code(permission)
    {
        notice.show(format!("That didn't work: {error}."));
    }
}

/// Says who can't join.
fn problems(ui: &mut Ui, tokens: &Tokens, room: &Room) {
    match room.status().rendezvous {
        RendezvousState::Lost(_) => fact(ui, tokens, Icon::Alert, SERVER_LOST),
        RendezvousState::Full(_) => fact(ui, tokens, Icon::Alert, SERVER_FULL),
        RendezvousState::Blocked(_) => fact(ui, tokens, Icon::Alert, BROWSER_BLOCKED),
        _ if room.invitation().is_some_and(|it| it.is_local() && !it.is_online()) => {
            fact(ui, tokens, Icon::Help, ONLY_LOCAL)
        }
        _ => {}
    }
}

/// Says what servers see.
fn facts(ui: &mut Ui, tokens: &Tokens, is_on_server: bool) {
    fact(ui, tokens, Icon::Check, "No server sees the key after the #.");
    fact(ui, tokens, Icon::Check, if is_on_server { ON_SERVER } else { PEER_TO_PEER });
    let details = ui.collapsing("Details", |ui| [SIGNALING, ONLINE].map(|text| fact(ui, tokens, Icon::Help, text)));
    super::controls::name(&details.header_response, "Details");
}

fn broadcast_switch(
    ui: &mut Ui,
    tokens: &Tokens,
    (room, audience): (&Room, Option<&Audience>),
    sharing: &Sharing,
    notice: &mut Notice,
) {
    let mut is_on = audience.is_some();
    ui.add_space(6.0);
    let switch = ui.checkbox(&mut is_on, "Broadcast to an audience of any size");
    super::controls::name(&switch, "Broadcast");
    if switch.changed() {
        sharing::set_broadcast(room, is_on, notice);
    }
    let Some(audience) = audience else { return };
    link_row(ui, tokens, &sharing.audience_link(&audience.link), notice);
    if let Some(problem) = audience.problem {
        fact(ui, tokens, Icon::Alert, &format!("{}.", capitalised(&problem.to_string())));
    }
}

fn history_switch(
    ui: &mut Ui,
    room: &Room,
    Privacy { mut gives_history, .. }: Privacy,
    past: &OwnPast,
    notice: &mut Notice,
) {
    ui.add_space(6.0);
    let switch = ui.checkbox(&mut gives_history, "Give new people the history, with erased things");
    super::controls::name(&switch, "History");
    if switch.changed()
        && let Err(error) = past.give(room, gives_history)
    {
        notice.show(format!("That can't be changed now: {error}"));
    }
}

/// Shows the switch that lets people elsewhere join. A board without another server has to stay online.
fn online_switch(ui: &mut Ui, tokens: &Tokens, room: &Room, sharing: &Sharing, notice: &mut Notice) {
    let Some(invitation) = room.invitation() else { return };
    let mut is_online = invitation.is_online();
    let switch = Checkbox::new(&mut is_online, "Let people anywhere join, through public servers");
    let switch = ui.add_enabled(invitation.signaling_servers().next().is_some(), switch);
    super::controls::name(&switch, "Online");
    if switch.changed() {
        match sharing.set_online(room, is_online) {
            Ok(()) if is_online => notice.show("The links have changed. Send the new one."),
            Ok(()) => {
                notice.show("This device no longer uses public servers. People who joined through them still do.")
            }
            Err(error) => notice.show(format!("That didn't work: {error}.")),
        }
    }
    ui.label(RichText::new(PUBLIC_SERVERS).size(12.0).color(tokens.weak_text));
}

/// The links that this person can give to others.
struct Links {
    /// `None` if this person may only watch.
    to_draw: Option<String>,
    to_watch: String,
}

impl Links {
    fn of(invitation: &Invitation, may_draw: bool, sharing: &Sharing) -> Option<Self> {
        let to_draw = (may_draw && invitation.permission().may_edit()).then(|| sharing.link(invitation));
        let to_watch = sharing.link(&invitation.clone().with_permission(Permission::Viewer).ok()?);
        Some(Self { to_draw, to_watch })
    }

    fn show(&self, ui: &mut Ui, tokens: &Tokens, room: &Room, invites_to_watch: &mut bool, notice: &mut Notice) {
        let Some(to_draw) = &self.to_draw else {
            ui.label("Anybody with this link can watch:");
            return link_row(ui, tokens, &self.to_watch, notice);
        };
        ui.label("Anybody with this link or a code:");
        ui.horizontal(|ui| {
            ui.spacing_mut().item_spacing.x = 12.0;
            ui.spacing_mut().interact_size.y = widgets::button_px(ui.ctx());
            for (watches, label) in [(false, "Can draw"), (true, "Can only watch")] {
                super::controls::name(&ui.radio_value(invites_to_watch, watches, label), label);
            }
        });
        let (link, permission) =
            if *invites_to_watch { (&self.to_watch, Permission::Viewer) } else { (to_draw, Permission::Editor) };
        link_row(ui, tokens, link, notice);
        code(ui, tokens, room, permission, notice);
    }
}

fn link_row(ui: &mut Ui, tokens: &Tokens, link: &str, notice: &mut Notice) {
    let size = vec2(ui.available_width(), widgets::button_px(ui.ctx()));
    ui.allocate_ui_with_layout(size, Layout::right_to_left(Align::Center), |ui| {
        ui.spacing_mut().item_spacing.x = 8.0;
        let copy = widgets::primary_button(ui, tokens, Icon::Copy, "Copy");
        let (rect, response) = ui.allocate_exact_size(vec2(ui.available_width(), size.y), Sense::click());
        ui.painter().rect(rect, 8.0, tokens.hover, Stroke::new(1.0, tokens.border), StrokeKind::Inside);
        let mut job = LayoutJob::default();
        let (address, key) = link.split_at(link.find('#').unwrap_or(link.len()));
        let font = FontId::monospace(11.5);
        job.append(address, 0.0, TextFormat::simple(font.clone(), tokens.text));
        job.append(key, 0.0, TextFormat::simple(font, tokens.accent));
        let text = widgets::shortened(ui, job, rect.width() - 20.0);
        let at = Align2::LEFT_CENTER.anchor_size(rect.left_center() + vec2(10.0, 0.0), text.size());
        ui.painter().galley(at.min, text, tokens.text);
        if copy.clicked() || response.clicked() {
            notice.copy(link, "Link copied");
        }
    });
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn people_who_may_only_watch_can_share_only_a_link_for_watching() {
        let invitation = Invitation::new(["ws://127.0.0.1:1"], Permission::Editor).unwrap();
        let permissions = |links: &Links| {
            let links = links.to_draw.iter().chain([&links.to_watch]);
            links.map(|link| link.parse::<Invitation>().unwrap().permission()).collect::<Vec<_>>()
        };
        let mine = Links::of(&invitation, true, &default()).unwrap();
        assert_eq!(permissions(&mine), [Permission::Editor, Permission::Viewer]);
        let watching = invitation.with_permission(Permission::Viewer).unwrap();
        assert_eq!(permissions(&Links::of(&watching, false, &default()).unwrap()), [Permission::Viewer]);
        assert_eq!(
            permissions(&Links::of(&watching, true, &default()).unwrap()),
            [Permission::Viewer],
            "the new link is on its way"
        );
    }
}
