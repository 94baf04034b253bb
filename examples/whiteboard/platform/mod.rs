//! What differs between native programs and pages, behind one interface.

#[cfg(target_arch = "wasm32")]
pub mod browser;
mod clipboard;
pub mod download;
mod full_screen;
pub mod job;
pub mod library_store;
pub mod log;
mod open_link;
pub mod pdf_worker;
#[cfg(not(target_arch = "wasm32"))]
pub mod private;
mod waker;

pub use clipboard::{Clip, Clipboard};

#[cfg(target_arch = "wasm32")]
pub use full_screen::is_full_screen;
pub use full_screen::set_full_screen;
pub use open_link::open_link;
pub use waker::waker;

/// Returns the folder for this person's boards and their library. If it exists, only they can open it from now on.
#[cfg(not(target_arch = "wasm32"))]
pub fn own_folder() -> Option<std::path::PathBuf> {
    let folder = directories::ProjectDirs::from("", "", "bevy_quorum whiteboard")?.data_local_dir().to_owned();
    private::restrict(&folder);
    Some(folder)
}
