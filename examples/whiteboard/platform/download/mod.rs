//! Saves a file where this person finds downloads, or where they choose.

#[cfg(not(target_arch = "wasm32"))]
mod native;

#[cfg(not(target_arch = "wasm32"))]
pub use native::{CLOSED_AT_ONCE, replace};

const CANCELLED: &str = "Nothing was saved";

/// A file to save. Its methods return a sentence that says where it is.
pub struct Download {
    /// The name without its ending.
    name: String,
    ending: &'static str,
    #[cfg_attr(not(target_arch = "wasm32"), expect(dead_code, reason = "only browsers need it"))]
    media_type: &'static str,
    bytes: Vec<u8>,
}

impl Download {
    /// Anybody on the board may have chosen the name. It can't lead to another folder, a hidden file or a device.
    pub fn new(name: &str, ending: &'static str, media_type: &'static str, bytes: Vec<u8>) -> Self {
        let name = name.replace(['/', '\\', ':', '*', '?', '"', '<', '>', '|'], "-");
        let name = name.trim_matches(['.', ' ', '-']);
        let word = name.split('.').next().unwrap_or_default().trim_end().trim_end_matches(char::is_numeric);
        let is_device = ["con", "prn", "aux", "nul", "com", "lpt"].contains(&&*word.to_ascii_lowercase());
        let name = if name.is_empty() || is_device { format!("whiteboard {name}") } else { name.to_owned() };
        Self { name: name.trim_end().to_owned(), ending, media_type, bytes }
    }

    fn file_name(&self) -> String {
        format!("{}.{}", self.name, self.ending)
    }
}

#[cfg(target_arch = "wasm32")]
impl Download {
    pub fn save_new(self) -> Result<String, String> {
        super::browser::document::download(&self.file_name(), self.media_type, &self.bytes)?;
        Ok("Saved in your downloads".to_owned())
    }

    /// Replaces the file that this person has chosen for a board, if the browser lets them choose one.
    pub async fn save_board(self, board: String, asks: bool) -> Result<String, String> {
        use super::browser::{message, storage};
        let name = asks.then(|| self.file_name());
        let saved = storage::save_board(&board, self.bytes.clone(), name.as_deref()).await.map_err(message)?;
        match saved.as_string() {
            Some(name) => Ok(format!("Saved as {name}")),
            None if saved.is_null() => Ok(CANCELLED.to_owned()),
            None => self.save_new(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_boards_name_stays_the_name_of_an_ordinary_file() {
        for (name, file) in [
            ("Größen 7.2", "Größen 7.2.pdf"),
            ("../../.ssh/keys", "ssh-keys.pdf"),
            ("C:\\a", "C--a.pdf"),
            ("COM1.x", "whiteboard COM1.x.pdf"),
            ("..", "whiteboard.pdf"),
        ] {
            assert_eq!(Download::new(name, "pdf", "", Vec::new()).file_name(), file);
        }
    }
}
