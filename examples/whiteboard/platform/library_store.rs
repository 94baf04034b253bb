//! Stores this person's library of shapes, for all their boards. An empty text means that they have none yet.

cfg_select! {
    target_arch = "wasm32" => {
        use super::browser::{message, storage::access_library};

        pub async fn load() -> Result<String, String> {
            Ok(access_library(None).await.map_err(message)?.as_string().unwrap_or_default())
        }

        pub async fn store(library: &str) -> Result<(), String> {
            access_library(Some(library)).await.map(drop).map_err(message)
        }
    }
    _ => {
        use std::{fs, io, path::Path};

        pub async fn load() -> Result<String, String> {
            with_file(|path| if path.try_exists()? { fs::read_to_string(path) } else { Ok(String::new()) })
        }

        pub async fn store(library: &str) -> Result<(), String> {
            with_file(|path| super::download::replace(path, library.as_bytes()))
        }

        fn with_file<T>(access: impl FnOnce(&Path) -> io::Result<T>) -> Result<T, String> {
            let folder = super::own_folder().ok_or("this system has no home folder")?;
            let path = folder.join("library.excalidrawlib");
            let result = fs::create_dir_all(folder).and_then(|()| access(&path));
            result.map_err(|error| format!("{}: {error}", path.display()))
        }
    }
}
