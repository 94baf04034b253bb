//! Restricts pages to the files of one folder. Dotfiles are hidden, and so are files elsewhere that symbolic links lead
//! to.

use std::{
    ffi::OsStr,
    io::{self, ErrorKind},
    path::{Path, PathBuf},
    pin::Pin,
};
use tower_http::services::fs::{Backend, TokioBackend, TokioFile};

/// Opens files for [`ServeDir`](tower_http::services::ServeDir).
#[derive(Clone, Debug)]
pub struct PageFiles {
    /// This may be a symbolic link itself, so that all pages can be replaced at once.
    folder: PathBuf,
}

impl PageFiles {
    pub fn new(folder: PathBuf) -> Self {
        Self { folder }
    }

    /// Returns the file that a path leads to, or "not found" if it isn't a page.
    async fn resolve(&self, path: &Path) -> io::Result<PathBuf> {
        let folder = tokio::fs::canonicalize(&self.folder).await?;
        let resolved = tokio::fs::canonicalize(path).await?;
        let is_page = is_visible(path, &self.folder) && is_visible(&resolved, &folder);
        if is_page { Ok(resolved) } else { Err(ErrorKind::NotFound.into()) }
    }
}

/// Returns whether a path leads into a folder, without any name on the way that begins with a dot.
fn is_visible(path: &Path, folder: &Path) -> bool {
    let is_hidden = |name: &OsStr| name.as_encoded_bytes().starts_with(b".");
    path.strip_prefix(folder).is_ok_and(|inner| !inner.iter().any(is_hidden))
}

impl Backend for PageFiles {
    type File = TokioFile;
    type Metadata = std::fs::Metadata;
    type OpenFuture = Pin<Box<dyn Future<Output = io::Result<TokioFile>> + Send>>;
    type MetadataFuture = Pin<Box<dyn Future<Output = io::Result<std::fs::Metadata>> + Send>>;

    fn open(&self, path: PathBuf) -> Self::OpenFuture {
        let files = self.clone();
        Box::pin(async move { TokioBackend.open(files.resolve(&path).await?).await })
    }

    fn metadata(&self, path: PathBuf) -> Self::MetadataFuture {
        let files = self.clone();
        Box::pin(async move { tokio::fs::metadata(files.resolve(&path).await?).await })
    }
}
