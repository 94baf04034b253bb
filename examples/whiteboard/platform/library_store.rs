//! Stores this person's library of shapes, for all their boards. An empty text means that they have none yet.
//!
//! `replace` does nothing and returns `false` if another window has changed the library since it was loaded.

cfg_select! {
    target_arch = "wasm32" => {
        use super::browser::{message, storage::access_library};

        pub async fn load() -> Result<String, String> {
            Ok(access_library(None, None).await.map_err(message)?.as_string().unwrap_or_default())
        }

        pub async fn replace(before: &str, after: &str) -> Result<bool, String> {
            let found = access_library(Some(before), Some(after)).await.map_err(message)?;
            Ok(found.as_string().unwrap_or_default() == before)
        }
    }
    _ => {
        use std::{fs, io, path::Path};

        pub async fn load() -> Result<String, String> {
            with_file(read)
        }

        pub async fn replace(before: &str, after: &str) -> Result<bool, String> {
            with_file(|path| replace_in(path, before, after))
        }

        fn read(path: &Path) -> io::Result<String> {
            if path.try_exists()? { fs::read_to_string(path) } else { Ok(String::new()) }
        }

        fn replace_in(path: &Path, before: &str, after: &str) -> io::Result<bool> {
            let lock = fs::File::create(path.with_extension("lock"))?;
            lock.lock()?;
            if read(path)? != before {
                return Ok(false);
            }
            super::download::replace(path, after.as_bytes()).map(|()| true)
        }

        fn with_file<T>(access: impl FnOnce(&Path) -> io::Result<T>) -> Result<T, String> {
            let folder = super::own_folder().ok_or("this system has no home folder")?;
            let path = folder.join("library.excalidrawlib");
            let result = super::private::create_folder(&folder).and_then(|()| access(&path));
            result.map_err(|error| format!("{}: {error}", path.display()))
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn simultaneous_changes_are_all_kept() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("library");
        let add = || while !read(&path).and_then(|old| replace_in(&path, &old, &format!("{old}x"))).unwrap() {};
        std::thread::scope(|threads| (0..8).for_each(|_| _ = threads.spawn(add)));
        assert_eq!(read(&path).unwrap().len(), 8);
    }
}
