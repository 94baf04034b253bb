//! Whether the board is saved at its server: the switch in the Share dialog, and the words for the status line.

use super::{
    controls,
    icons::Icon,
    line_field::{LineField, Purpose},
    member_action,
    status_text::Mood,
    widgets::{self, fact},
};
use crate::{
    board::may_draw,
    drawing::theme::Tokens,
    editor::{
        Notice,
        saving::{is_on, needs_attention},
    },
};
use bevy_egui::egui::{Checkbox, Key, RichText, Ui};
use bevy_quorum::{
    prelude::*,
    saved::{SaveStatus, SavingError},
};
use std::time::Duration;
use web_time::Instant;

const TOKEN: Purpose = Purpose { label: "The server's token", length_max: 256, holds_focus: true };
/// A check that is over within this time isn't shown. The status line would only flicker.
const BRIEF_CHECK: Duration = Duration::from_secs(1);

/// The status that the status line shows.
#[derive(Default)]
pub struct SteadyStatus {
    before_check: Option<SaveStatus>,
    checking_since: Option<Instant>,
}

impl SteadyStatus {
    /// Returns what to show, and for how long at most if that isn't `status`.
    pub fn follow(&mut self, status: Option<SaveStatus>, now: Instant) -> (Option<SaveStatus>, Option<Duration>) {
        if status != Some(SaveStatus::Checking) {
            *self = Self { before_check: status, checking_since: None };
            return (status, None);
        }
        let rest = BRIEF_CHECK.checked_sub(now - *self.checking_since.get_or_insert(now));
        (rest.and(self.before_check).or(status), rest)
    }
}

/// How this person stands to the board.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Standing {
    /// They have no board, and nobody is there to send it.
    Searching,
    /// They can only watch, and nobody is there who could draw. So all news comes from the server.
    Reading,
    Inside,
    /// The board is opening, arriving from other people, or has stopped.
    Elsewhere,
}

impl Standing {
    pub fn of(room: &Room, state: &RoomState) -> Self {
        let has_leader = room.status().leader.is_some();
        match state {
            RoomState::Open if !has_leader && !may_draw(room) => Self::Reading,
            RoomState::Open => Self::Inside,
            RoomState::Joining if !has_leader => Self::Searching,
            _ => Self::Elsewhere,
        }
    }
}

/// Adds saving to the status line. If the board is saved online, only [`SaveStatus::Saved`] leaves it green.
pub fn in_status_line(
    line: (Mood, String),
    standing: Standing,
    status: SaveStatus,
    upload_percent: Option<u8>,
) -> (Mood, String) {
    let has_other_news = standing == Standing::Inside && line.0 != Mood::Good;
    match (status, standing) {
        (SaveStatus::Unavailable | SaveStatus::Off, _) => line,
        (SaveStatus::Loading { percent, .. }, _) => (Mood::Busy, format!("Loading the board… {percent} %")),
        // The board may never have been saved. The line says that nobody is here.
        (SaveStatus::Failed(SavingError::NotFound), Standing::Searching) => line,
        (SaveStatus::Failed(error), Standing::Searching) => (Mood::Waiting, format!("Can't load the board: {error}")),
        (_, Standing::Searching | Standing::Elsewhere) => line,
        (SaveStatus::Saved, Standing::Reading) => (Mood::Good, "Nobody is drawing right now".into()),
        (SaveStatus::Failed(SavingError::NeedsToken), _) => {
            (Mood::Waiting, "Not saved online: the server wants a token. Open Share to enter it".into())
        }
        _ if needs_attention(status) && has_other_news => (Mood::Waiting, format!("{status}. {}", line.1)),
        _ if needs_attention(status) => (Mood::Waiting, status.to_string()),
        _ if let Some(percent) = upload_percent => (Mood::Busy, format!("Uploading… {percent} %")),
        _ if has_other_news => line,
        (SaveStatus::Saved, _) => (Mood::Good, status.to_string()),
        _ => (Mood::Busy, status.to_string()),
    }
}

/// The switch, and the field for a server's token.
#[derive(Default)]
pub struct SavingSwitch {
    token: LineField,
    /// A page has only one text field, so this one appears on request.
    pub asks_for_token: bool,
}

impl SavingSwitch {
    /// Returns whether this person wants to turn saving off, which another dialog has to confirm.
    pub fn show(ui: &mut Ui, tokens: &Tokens, room: &Room, status: SaveStatus, notice: &mut Notice) -> bool {
        let is_owner = room.status().permission == Some(Permission::Owner);
        let mut is_on = is_on(status);
        let switch = ui.add_enabled(is_owner, Checkbox::new(&mut is_on, "Save online, so that the links always work"));
        controls::name(&switch, "Save online");
        if switch.changed() && is_on {
            member_action::report(room.set_saved(true), room, notice);
        }
        if !is_owner {
            ui.label(RichText::new("The board's owner decides this.").size(12.0).color(tokens.weak_text));
        }
        ui.add_space(6.0);
        switch.changed() && !is_on
    }

    pub fn show_problem(&mut self, ui: &mut Ui, tokens: &Tokens, status: SaveStatus) {
        if needs_attention(status) {
            fact(ui, tokens, Icon::Alert, &format!("{status}."));
            if status == SaveStatus::Failed(SavingError::NeedsToken) && !self.asks_for_token {
                self.asks_for_token = widgets::secondary_button(ui, tokens, "Enter the token…").clicked();
            }
        }
    }

    pub fn show_token_field(&mut self, ui: &mut Ui, tokens: &Tokens, room: &Room, waker: Option<&AppWaker>) {
        let token = self.token.show(ui, tokens, TOKEN, "", waker);
        let answer = widgets::confirmation(ui, tokens, "Use this token");
        if answer == Some(true) || self.token.key == Some(Key::Enter) {
            // This fails only if the board has stopped, which another dialog says.
            let _ = room.set_saving_token(token);
            self.hide();
        } else if answer.is_some() || self.token.key == Some(Key::Escape) {
            self.hide();
        }
    }

    /// Call this while the dialog is closed.
    pub fn hide(&mut self) {
        self.asks_for_token = false;
        self.token.hide();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use SaveStatus::{Checking, Deleting, Failed, Incomplete, NotDeleted, Saved, Saving, Unchecked};

    const ERROR: SavingError = SavingError::Storage;

    fn line(mood: Mood, standing: Standing, status: SaveStatus) -> (Mood, String) {
        in_status_line((mood, "Other news".into()), standing, status, None)
    }

    #[test]
    fn only_a_saved_board_is_green() {
        for standing in [Standing::Inside, Standing::Reading] {
            assert_eq!(line(Mood::Good, standing, Saved).0, Mood::Good);
            for status in [Saving, Checking, Incomplete, Deleting, Failed(ERROR), Unchecked(ERROR), NotDeleted(ERROR)] {
                let (mood, text) = line(Mood::Good, standing, status);
                assert!(mood != Mood::Good && text == status.to_string(), "{standing:?}, {status:?}: {text}");
            }
        }
    }

    #[test]
    fn other_news_hides_neither_a_cause_nor_waiting_work() {
        for mood in [Mood::Busy, Mood::Waiting] {
            for status in [Failed(ERROR), Unchecked(ERROR), NotDeleted(ERROR)] {
                assert!(line(mood, Standing::Inside, status).1.contains(&ERROR.to_string()));
            }
            assert!(line(mood, Standing::Reading, Incomplete).1.starts_with("More work is saved"));
            let (_, text) = line(mood, Standing::Searching, Failed(SavingError::Removed));
            assert_eq!(text, "Can't load the board: the server's operator has removed this");
        }
    }

    #[test]
    fn only_a_long_check_is_shown() {
        let mut steady = SteadyStatus::default();
        let start = Instant::now();
        for (ms, status, shown) in [
            (0, Saving, Saving),
            (100, Checking, Saving),
            (400, Saved, Saved),
            (5_000, Checking, Saved),
            (5_900, Checking, Saved),
            (6_100, Checking, Checking),
            (6_200, Unchecked(ERROR), Unchecked(ERROR)),
        ] {
            assert_eq!(steady.follow(Some(status), start + Duration::from_millis(ms)).0, Some(shown), "at {ms} ms");
        }
    }
}
