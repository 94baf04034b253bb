//! What to tell this person: a short message, or that something was copied.

use crate::platform::Clip;
use bevy::prelude::*;
use bevy_quorum::{
    prelude::{Outcome, Settled},
    replicate::Rejoined,
};
use web_time::Instant;

const RESCUED: &str = "Your text couldn't stay on the board. It is in your clipboard";

/// Adds the [`Notice`], and tells this person when the room doesn't take one of their changes.
pub struct NoticePlugin;

impl Plugin for NoticePlugin {
    fn build(&self, app: &mut App) {
        app.init_resource::<Notice>()
            .init_resource::<Repetition>()
            .add_observer(expect_repetition)
            .add_observer(report_refusal)
            .add_systems(Update, super::outdated::announce)
            .add_plugins(super::arrivals::plugin);
    }
}

/// This person's changes that are being added to the board of another group.
#[derive(Resource, Default)]
pub(super) struct Repetition {
    unsettled: usize,
    /// Later refusals usually follow from this one, and their own reasons would mislead.
    pub first_refusal: Option<String>,
}

fn expect_repetition(rejoined: On<Rejoined>, mut repetition: ResMut<Repetition>) {
    *repetition = Repetition { unsettled: rejoined.repeated, first_refusal: None };
}

fn report_refusal(settled: On<Settled>, mut repetition: ResMut<Repetition>, mut notice: ResMut<Notice>) {
    let is_repeated = repetition.unsettled > 0;
    repetition.unsettled = repetition.unsettled.saturating_sub(1);
    match &settled.outcome {
        Outcome::Rejected { reason, .. } if is_repeated => {
            notice.show(repetition.first_refusal.get_or_insert_with(|| reason.to_string()).clone());
        }
        Outcome::Rejected { reason, .. } => notice.show(reason.to_string()),
        Outcome::NotAccepted(reason) => notice.show(reason.to_string()),
        Outcome::Unknown => notice.show("you were away for a long time, and some of your changes may be lost"),
        _ => {}
    }
}

/// The message being shown, if any.
#[derive(Resource, Default)]
pub struct Notice {
    pub text: Option<(String, Instant)>,
    /// Something for the clipboard, and the message to show once it is copied.
    pub to_copy: Option<(Clip, &'static str)>,
    /// A lost text that is being copied, and whether that has failed. It is then copied again after the next click,
    /// because browsers refuse to copy while nobody uses the page.
    rescued: Option<(String, bool)>,
}

impl Notice {
    pub fn show(&mut self, text: impl Into<String>) {
        self.text = Some((text.into(), Instant::now()));
    }

    #[cfg(test)]
    pub fn text(&self) -> Option<&str> {
        self.text.as_ref().map(|(text, _)| text.as_str())
    }

    #[cfg(test)]
    pub fn is_copying(&self, text: &str) -> bool {
        matches!(&self.to_copy, Some((Clip::Text(copied), _)) if copied == text)
    }

    /// Copies `text` to the clipboard, then shows `message`.
    pub fn copy(&mut self, text: &str, message: &'static str) {
        self.to_copy = Some((Clip::Text(text.to_owned()), message));
    }

    /// Copies a text that the board hasn't kept.
    pub fn rescue(&mut self, text: String) {
        self.copy(&text, RESCUED);
        self.rescued = Some((text, false));
    }

    pub fn report_copy(&mut self, result: Result<&'static str, String>) {
        match (result, self.rescued.take()) {
            (Ok(message), _) => self.show(message),
            (Err(reason), None) => self.show(format!("Can't copy: {reason}")),
            (Err(_), Some((text, _))) => {
                self.rescued = Some((text, true));
                self.show("Your text couldn't stay on the board. Click anywhere to copy it");
            }
        }
    }

    pub fn retry_rescue(&mut self) {
        if let Some((text, _)) = self.rescued.take_if(|(_, has_failed)| *has_failed) {
            self.copy(&text, RESCUED);
        }
    }

    /// Copies a PNG file to the clipboard, so that people can paste it into other programs, then shows `message`.
    pub fn copy_picture(&mut self, file: Vec<u8>, message: &'static str) {
        self.to_copy = Some((Clip::Picture(file), message));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lost_text_that_cannot_be_copied_gets_a_second_try() {
        let mut notice = Notice::default();
        notice.rescue("An idea".to_owned());
        for is_retried in [true, false] {
            notice.to_copy = None;
            notice.report_copy(Err("the page has no focus".to_owned()));
            notice.retry_rescue();
            assert_eq!(notice.is_copying("An idea"), is_retried);
        }
    }
}
