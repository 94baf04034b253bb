//! What differs between programs and web pages: where the room comes from, and how files come and go.

use bevy::prelude::*;
use bevy_quorum::prelude::*;

/// Somebody dropped a file on the window.
#[derive(Message)]
pub struct DroppedFile {
    pub name: String,
    /// Its content, or why it can't be read.
    pub bytes: Result<Vec<u8>, String>,
}

pub struct FilesPlugin;

#[cfg(not(target_arch = "wasm32"))]
mod platform {
    use super::*;
    use bevy::window::FileDragAndDrop;
    use bevy_quorum::wire::BLOB_BYTES_MAX;
    use directories::UserDirs;
    use std::{
        fs::File,
        io::{self, Read, Write},
        path::Path,
    };

    impl Plugin for FilesPlugin {
        fn build(&self, app: &mut App) {
            app.add_message::<DroppedFile>().add_systems(PreUpdate, read_files);
        }
    }

    /// Returns the room for the command line, which can name a folder for the chat, and the link to an existing one.
    pub fn room() -> Room {
        let (links, folders): (Vec<_>, Vec<_>) = std::env::args().skip(1).partition(|argument| argument.contains('#'));
        match (links.first(), folders.first()) {
            (Some(link), None) => Room::join(link),
            (Some(link), Some(folder)) => Room::join(link).store(folder),
            (None, Some(folder)) => Room::open_here().or_resume(folder),
            (None, None) => Room::open_here(),
        }
    }

    pub fn show_link(link: &Invitation) {
        println!("To join: cargo run --example chat '{link}'");
    }

    fn read_files(mut events: MessageReader<FileDragAndDrop>, mut files: MessageWriter<DroppedFile>) {
        for event in events.read() {
            if let FileDragAndDrop::DroppedFile { path_buf: path, .. } = event {
                let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
                files.write(DroppedFile { name, bytes: read(path).map_err(|error| error.to_string()) });
            }
        }
    }

    /// Reads a file, or as much of it as shows that it is too large.
    fn read(path: &Path) -> io::Result<Vec<u8>> {
        let mut bytes = Vec::new();
        File::open(path)?.take(BLOB_BYTES_MAX as u64 + 1).read_to_end(&mut bytes)?;
        Ok(bytes)
    }

    /// Saves a file among the downloads. Doesn't replace an existing one.
    pub fn save(name: &str, bytes: &[u8]) -> io::Result<()> {
        let folders = UserDirs::new().and_then(|folders| Some(folders.download_dir()?.to_owned()));
        let folder = folders.ok_or_else(|| io::Error::other("there is no folder for downloads"))?;
        let name = Path::new(name).file_name().unwrap_or_default().to_string_lossy();
        File::create_new(folder.join(name.trim_start_matches('.')))?.write_all(bytes)
    }
}

#[cfg(target_arch = "wasm32")]
mod platform {
    use super::*;
    use js_sys::{Array, Uint8Array};
    use std::sync::{Arc, Mutex, PoisonError};
    use wasm_bindgen::{JsCast, JsValue, prelude::Closure};
    use wasm_bindgen_futures::{JsFuture, spawn_local};
    use web_sys::{Blob, DragEvent, File, HtmlElement, Url, Window};

    /// The files that were dropped since the last frame.
    #[derive(Resource, Clone, Default)]
    struct Inbox(Arc<Mutex<Vec<DroppedFile>>>);

    impl Plugin for FilesPlugin {
        fn build(&self, app: &mut App) {
            let inbox = Inbox::default();
            for event in ["dragover", "drop"] {
                let inbox = inbox.clone();
                let listener = Closure::<dyn FnMut(DragEvent)>::new(move |event: DragEvent| {
                    // Otherwise, the browser would leave the chat and show the file.
                    event.prevent_default();
                    let files = event.data_transfer().filter(|_| event.type_() == "drop").and_then(|data| data.files());
                    for file in files.iter().flat_map(|files| (0..files.length()).filter_map(|index| files.get(index)))
                    {
                        spawn_local(read(file, inbox.clone()));
                    }
                });
                let _ = window().add_event_listener_with_callback(event, listener.as_ref().unchecked_ref());
                listener.forget();
            }
            app.add_message::<DroppedFile>().insert_resource(inbox).add_systems(PreUpdate, forward);
            app.add_systems(Last, crate::loading_screen::hide);
        }
    }

    fn window() -> Window {
        web_sys::window().expect("the chat runs in a page")
    }

    async fn read(file: File, inbox: Inbox) {
        if let Ok(bytes) = JsFuture::from(file.array_buffer()).await {
            let file = DroppedFile { name: file.name(), bytes: Ok(Uint8Array::new(&bytes).to_vec()) };
            inbox.0.lock().unwrap_or_else(PoisonError::into_inner).push(file);
        }
    }

    fn forward(inbox: Res<Inbox>, mut files: MessageWriter<DroppedFile>) {
        files.write_batch(inbox.0.lock().unwrap_or_else(PoisonError::into_inner).drain(..));
    }

    /// Returns the room in the page's address, or this browser's own one.
    pub fn room() -> Room {
        Room::for_page().store("chat")
    }

    pub use bevy_quorum::page::show_link;

    /// Lets the browser save a file.
    pub fn save(name: &str, bytes: &[u8]) -> Result<(), String> {
        let download = || {
            let blob = Blob::new_with_u8_array_sequence(&Array::of1(&Uint8Array::from(bytes)))?;
            let url = Url::create_object_url_with_blob(&blob)?;
            let link: HtmlElement = window().document().ok_or("no document")?.create_element("a")?.unchecked_into();
            link.set_attribute("href", &url)?;
            link.set_attribute("download", name)?;
            link.click();
            Url::revoke_object_url(&url)
        };
        download().map_err(|error: JsValue| format!("{error:?}"))
    }
}

pub use platform::{room, save, show_link};
