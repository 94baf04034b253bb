//! A short message that disappears after a while, and the clipboard, which reports through it.

use super::{free_area, widgets};
use crate::{board::Drafts, theme::Theme};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts,
    egui::{Align2, Label, Margin, Order, vec2},
};
use bevy_quorum::prelude::*;
#[cfg(not(target_arch = "wasm32"))]
use std::error::Error;
#[cfg(target_arch = "wasm32")]
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use web_time::Instant;

const TIME_MIN: Duration = Duration::from_millis(2600);
/// How long people need to read each letter of a longer message.
const TIME_PER_LETTER: Duration = Duration::from_millis(80);

const RESCUED: &str = "Your text couldn't stay on the board. It is in your clipboard";

/// The message being shown, if any.
#[derive(Resource, Default)]
pub struct Notice {
    text: Option<(String, Instant)>,
    /// Something for the clipboard, and the message to show once it is copied.
    to_copy: Option<(Clip, &'static str)>,
    /// A lost text that is being copied, and whether that has failed. It is then copied again after the next click,
    /// because browsers refuse to copy while nobody uses the page.
    rescued: Option<(String, bool)>,
}

/// Something that people can copy.
pub enum Clip {
    Text(String),
    /// A PNG file.
    Picture(Vec<u8>),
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

    fn report_copy(&mut self, result: Result<&'static str, String>) {
        match (result, self.rescued.take()) {
            (Ok(message), _) => self.show(message),
            (Err(reason), None) => self.show(format!("Can't copy: {reason}")),
            (Err(_), Some((text, _))) => {
                self.rescued = Some((text, true));
                self.show("Your text couldn't stay on the board. Click anywhere to copy it");
            }
        }
    }

    fn retry_rescue(&mut self) {
        if let Some((text, _)) = self.rescued.take_if(|(_, has_failed)| *has_failed) {
            self.copy(&text, RESCUED);
        }
    }

    /// Copies a PNG file to the clipboard, so that people can paste it into other programs, then shows `message`.
    pub fn copy_picture(&mut self, file: Vec<u8>, message: &'static str) {
        self.to_copy = Some((Clip::Picture(file), message));
    }
}

pub fn show(
    mut contexts: EguiContexts,
    theme: Res<Theme>,
    mut notice: ResMut<Notice>,
    mut drafts: ResMut<Drafts>,
    mut clipboard: Local<Clipboard>,
    waker: Option<Res<AppWaker>>,
) -> Result {
    if drafts.refusal.is_some()
        && let Some(reason) = drafts.refusal.take()
    {
        notice.show(capitalised(&reason));
    }
    let context = contexts.ctx_mut()?;
    if context.input(|input| input.pointer.any_released()) {
        notice.retry_rescue();
    }
    if let Some((clip, message)) = notice.to_copy.take() {
        clipboard.set(clip, message, waker.as_deref());
    }
    if let Some(result) = clipboard.result() {
        notice.report_copy(result);
    }
    let Some((text, since)) = &notice.text else { return Ok(()) };
    if since.elapsed() > TIME_MIN.max(TIME_PER_LETTER * text.len() as u32) {
        notice.text = None;
        return Ok(());
    }
    let tokens = theme.tokens();
    let window = context.content_rect();
    let from_bottom = window.height() - free_area(Vec2::new(window.width(), window.height())).max.y;
    let area = widgets::area("notice", Align2::CENTER_BOTTOM, vec2(0.0, -from_bottom));
    area.order(Order::Tooltip).interactable(false).show(context, |ui| {
        widgets::frame(tokens).inner_margin(Margin::symmetric(14, 8)).show(ui, |ui| {
            ui.set_max_width(window.width() - 2.0 * (widgets::MARGIN_PX + 14.0));
            ui.add(Label::new(text).wrap());
        });
    });
    context.request_repaint_after(Duration::from_millis(100));
    Ok(())
}

pub fn capitalised(text: &str) -> String {
    let mut letters = text.chars();
    letters.next().map(|first| first.to_uppercase().chain(letters).collect()).unwrap_or_default()
}

/// The system clipboard, with what has become of the last copy. It stays open after the first use, because an X11 program
/// has to serve what it copied.
#[cfg(not(target_arch = "wasm32"))]
#[derive(Default)]
pub struct Clipboard {
    system: Option<arboard::Clipboard>,
    copied: Option<Result<&'static str, String>>,
}

#[cfg(not(target_arch = "wasm32"))]
impl Clipboard {
    fn set(&mut self, clip: Clip, message: &'static str, _: Option<&AppWaker>) {
        self.copied = Some(self.try_set(clip).map(|()| message).map_err(|error| error.to_string()));
    }

    fn try_set(&mut self, clip: Clip) -> Result<(), Box<dyn Error>> {
        let system = match &mut self.system {
            Some(system) => system,
            none => none.insert(arboard::Clipboard::new()?),
        };
        match clip {
            Clip::Text(text) => system.set_text(text)?,
            Clip::Picture(file) => {
                let pixels = image::load_from_memory(&file)?.into_rgba8();
                let (width, height) = (pixels.width() as usize, pixels.height() as usize);
                system.set_image(arboard::ImageData { width, height, bytes: pixels.into_raw().into() })?;
            }
        }
        Ok(())
    }

    fn result(&mut self) -> Option<Result<&'static str, String>> {
        self.copied.take()
    }
}

/// The browser's clipboard. The browser says later whether copying worked.
#[cfg(target_arch = "wasm32")]
#[derive(Default)]
pub struct Clipboard(Arc<Mutex<Option<Result<&'static str, String>>>>);

#[cfg(target_arch = "wasm32")]
impl Clipboard {
    fn set(&mut self, clip: Clip, message: &'static str, waker: Option<&AppWaker>) {
        let (copied, waker) = (self.0.clone(), waker.cloned());
        crate::page::copy(clip, move |result| {
            *copied.lock().unwrap_or_else(PoisonError::into_inner) = Some(result.map(|()| message));
            if let Some(waker) = waker {
                waker.wake();
            }
        });
    }

    fn result(&mut self) -> Option<Result<&'static str, String>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).take()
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
