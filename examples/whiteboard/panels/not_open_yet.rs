//! The dialog for a link to a board that nobody has open. It says what this peer is waiting for, and what else the
//! person can do.

use super::{
    icons::Icon,
    widgets::{self, fact},
};
use crate::{
    drawing::theme::Theme,
    editor::{
        Command, Open,
        loading::{Loading, StartOwnBoard},
        outdated::Outdated,
    },
};
use bevy::prelude::*;
use bevy_egui::{EguiContexts, egui::RichText};
use bevy_quorum::{
    link::{NetworkReport, Obstacle},
    prelude::*,
    saved::{SaveStatus, SavingError},
};

/// What the dialog says about one cause.
struct Explanation<'a> {
    title: &'static str,
    reason: &'a str,
    /// What happens next if the person does nothing.
    outlook: &'static str,
    advice: &'static str,
}

const NOBODY_HERE: Explanation = Explanation {
    title: "Nobody is here yet",
    reason: "This board is stored on the devices of the people who draw on it. None of them has it open right now.",
    outlook: "It appears here as soon as one of them opens it.",
    advice: "If you expected somebody to be here, ask them whether this is their latest link.",
};

/// The people here are waiting too, or there is no majority that could let anybody in.
const TOO_FEW_HERE: Explanation = Explanation {
    title: "The board isn't open yet",
    reason: "This board is stored on the devices of the people who draw on it. Too few of them have it open right now.",
    outlook: "It appears here as soon as enough of them open it.",
    advice: "Ask the board's owner to open it in the latest whiteboard, which can go on without the others.",
};

const RENEWED: Explanation = Explanation {
    title: "This link no longer works",
    reason: "The board's owner has renewed its links.",
    outlook: "The board opens with a new link.",
    advice: "Ask the person who sent you this link for the new one.",
};

const REMOVED: Explanation = Explanation {
    title: "This board was removed",
    reason: "The server's operator has removed this board from the server.",
    outlook: "It appears here only while somebody who has a copy has it open.",
    advice: "Ask the person who sent you this link, or the server's operator.",
};

const NOT_LOADED: Explanation = Explanation {
    title: "The board can't be loaded yet",
    reason: "Nobody has this board open right now, and its server can't send it.",
    outlook: "It appears here as soon as that works, or when somebody who has a copy opens it.",
    advice: "If it takes too long, tell the person who sent you this link.",
};

const MINE_OUTDATED: Explanation = Explanation {
    title: "Update your whiteboard",
    reason: "The people on this board have a newer whiteboard, which yours can't join.",
    outlook: "The same link opens the board after your update.",
    advice: "In a browser, reload the page to get the latest version.",
};

const THEIRS_OUTDATED: Explanation = Explanation {
    title: "Somebody else has to update",
    reason: "The people who are on this board right now have an older whiteboard, which yours can't join.",
    outlook: "The board appears here once they have updated. Nothing is lost.",
    advice: "Ask them to update their whiteboard. In a browser, they only have to reload the page.",
};

const SERVER_LOST: Explanation = Explanation {
    title: "Nobody can be found yet",
    reason: "The signaling server in this link doesn't answer, so the people on this board can't be found. It may run \
        on the device of the person who invited you.",
    outlook: "The board appears here as soon as the server is back.",
    advice: "Ask the person who invited you to open the board again, or to send you their latest link.",
};

const SERVER_FULL: Explanation = Explanation {
    title: "Nobody can be found yet",
    reason: "The signaling server in this link is full, so the people on this board can't be found yet.",
    outlook: "The board appears here as soon as the server has room.",
    advice: "If it takes too long, ask the person who invited you for another link.",
};

const BOARD_FULL: Explanation = Explanation {
    title: "This board is full",
    reason: "As many people are on this board as its server allows.",
    outlook: "The board appears here soon after somebody leaves.",
    advice: "To watch in the meantime, ask somebody on the board for the link for an audience.",
};

const BROWSER_BLOCKED: Explanation = Explanation {
    title: "This browser can't connect",
    reason: "This browser blocks WebRTC, which connects you to the people on this board.",
    outlook: "Allow WebRTC in the browser's settings or extensions, then reload the page.",
    advice: "If that doesn't help, open the link in another browser.",
};

/// Opens the dialog once the search has taken a while and closes it when somebody is found.
pub fn show(
    mut contexts: EguiContexts,
    rooms: Query<(&Room, Option<&NetworkReport>, Option<&SaveStatus>)>,
    (theme, loading, mut open): (Res<Theme>, Res<Loading>, ResMut<Open>),
    mut commands: MessageWriter<Command>,
    mut requests: MessageWriter<StartOwnBoard>,
    mut was_offered: Local<bool>,
) -> Result {
    let is_search_long = loading.is_search_long();
    if is_search_long && !*was_offered && *open == Open::Nothing {
        *open = Open::NotOpenYet;
    } else if !is_search_long && *open == Open::NotOpenYet {
        *open = Open::Nothing;
    }
    *was_offered = is_search_long && (*was_offered || *open == Open::NotOpenYet);
    let (Open::NotOpenYet, Some((room, network, saving))) = (*open, rooms.iter().next()) else { return Ok(()) };
    let tokens = theme.tokens();
    let obstacle = network.map(NetworkReport::obstacle).filter(|obstacle| says_more(obstacle, room));
    let obstacle_reason = obstacle.as_ref().map(Obstacle::reason).unwrap_or_default();
    let Explanation { title, reason, outlook, advice } = match &obstacle {
        Some(obstacle) => &Explanation {
            title: "Nobody can be reached yet",
            reason: &obstacle_reason,
            outlook: "The whiteboard keeps trying.",
            advice: obstacle.advice(),
        },
        None if saving == Some(&SaveStatus::Failed(SavingError::Renewed)) => &RENEWED,
        None if saving == Some(&SaveStatus::Failed(SavingError::Removed)) => &REMOVED,
        None => explanation(room.status(), saving),
    };
    let (mut waits, mut starts_own) = (false, false);
    let stays = widgets::dialog(contexts.ctx_mut()?, tokens, title, 430.0, |ui| {
        ui.label(*reason);
        if let (RendezvousState::Lost(_), Some(invitation)) = (&room.status().rendezvous, room.invitation()) {
            let servers =
                invitation.signaling_servers().chain(invitation.nostr_relays()).collect::<Vec<_>>().join(", ");
            ui.label(RichText::new(servers).size(12.0).color(tokens.weak_text));
        }
        ui.add_space(8.0);
        if let Some(cause) = cause(saving) {
            super::controls::text(ui.ctx(), &cause);
            fact(ui, tokens, Icon::Alert, &cause);
        }
        fact(ui, tokens, Icon::Check, outlook);
        fact(ui, tokens, Icon::Help, advice);
        ui.add_space(10.0);
        ui.horizontal(|ui| {
            ui.spacing_mut().item_spacing.x = 8.0;
            waits = widgets::primary_button(ui, tokens, Icon::Check, "Keep waiting").clicked();
            starts_own = widgets::secondary_button(ui, tokens, "Start a new board").clicked();
        });
    });
    if starts_own {
        requests.write(StartOwnBoard);
    }
    if waits || starts_own || !stays {
        commands.write(Command::Close);
    }
    Ok(())
}

/// Says why the server doesn't send the board, unless the dialog's explanation does.
fn cause(saving: Option<&SaveStatus>) -> Option<String> {
    match saving? {
        SaveStatus::Failed(SavingError::Renewed | SavingError::Removed) => None,
        SaveStatus::Failed(SavingError::NotFound) => {
            Some("The server has no copy of it. It was never saved there, was deleted, or has expired.".to_owned())
        }
        SaveStatus::Failed(error) => Some(format!("The saved board can't be opened: {error}.")),
        _ => None,
    }
}

/// Returns whether the library's explanation says more than those above.
fn says_more(obstacle: &Obstacle, room: &Room) -> bool {
    let status = room.status();
    let is_covered = match obstacle {
        Obstacle::NobodyAnswers => true,
        Obstacle::NoServer(_) => matches!(status.rendezvous, RendezvousState::Full(_)),
        Obstacle::NoWebRtc => matches!(status.rendezvous, RendezvousState::Blocked(_)),
        _ => false,
    };
    !is_covered && status.other_version.is_none() && status.peers.is_empty()
}

fn explanation(status: &RoomStatus, saving: Option<&SaveStatus>) -> &'static Explanation<'static> {
    let outdated = Outdated::of(status, saving);
    let has_failed = matches!(saving, Some(SaveStatus::Failed(error)) if *error != SavingError::NotFound);
    match &status.rendezvous {
        _ if outdated == Some(Outdated::Mine) => &MINE_OUTDATED,
        _ if outdated == Some(Outdated::Theirs) => &THEIRS_OUTDATED,
        _ if !status.peers.is_empty() => &TOO_FEW_HERE,
        RendezvousState::Connecting | RendezvousState::Connected if has_failed => &NOT_LOADED,
        RendezvousState::Connecting | RendezvousState::Connected => &NOBODY_HERE,
        RendezvousState::Lost(_) => &SERVER_LOST,
        full if full.is_room_full() => &BOARD_FULL,
        RendezvousState::Full(_) => &SERVER_FULL,
        RendezvousState::Blocked(_) => &BROWSER_BLOCKED,
    }
}
