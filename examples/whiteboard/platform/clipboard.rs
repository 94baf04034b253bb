//! Copies texts and pictures to the clipboard of the system or the browser.

use bevy_quorum::prelude::AppWaker;
#[cfg(not(target_arch = "wasm32"))]
use std::error::Error;
#[cfg(target_arch = "wasm32")]
use std::sync::{Arc, Mutex, PoisonError};

/// Something that people can copy.
pub enum Clip {
    Text(String),
    /// A PNG file.
    Picture(Vec<u8>),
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
    pub fn set(&mut self, clip: Clip, message: &'static str, _: Option<&AppWaker>) {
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

    pub fn result(&mut self) -> Option<Result<&'static str, String>> {
        self.copied.take()
    }
}

/// The browser's clipboard. The browser says later whether copying worked.
#[cfg(target_arch = "wasm32")]
#[derive(Default)]
pub struct Clipboard(Arc<Mutex<Option<Result<&'static str, String>>>>);

#[cfg(target_arch = "wasm32")]
impl Clipboard {
    pub fn set(&mut self, clip: Clip, message: &'static str, waker: Option<&AppWaker>) {
        let (copied, waker) = (self.0.clone(), waker.cloned());
        super::browser::clipboard::copy(clip, move |result| {
            *copied.lock().unwrap_or_else(PoisonError::into_inner) = Some(result.map(|()| message));
            if let Some(waker) = waker {
                waker.wake();
            }
        });
    }

    pub fn result(&mut self) -> Option<Result<&'static str, String>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).take()
    }
}
