//! Files and folders that only their owner can read, because a store contains the room's secret and the node's key.
//! On Windows, they have the permissions of the folder around them.

use std::{
    fs::{self, DirBuilder, File, OpenOptions},
    io::{self, ErrorKind},
    path::Path,
};

/// Creates a folder that only its owner can open. An existing folder keeps its permissions.
pub(crate) fn create_folder(path: &Path) -> io::Result<()> {
    let mut builder = DirBuilder::new();
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
    builder.recursive(true).create(path)
}

/// Creates a file. Returns an error if the path exists, even as a broken symbolic link.
pub(crate) fn create(path: &Path) -> io::Result<File> {
    let mut options = OpenOptions::new();
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    options.read(true).write(true).create_new(true).open(path)
}

/// Opens a file, or creates it if it doesn't exist. Returns an error if the path is a symbolic link.
pub(crate) fn open_or_create(path: &Path) -> io::Result<File> {
    match create(path) {
        Err(error) if error.kind() == ErrorKind::AlreadyExists => {}
        result => return result,
    }
    refuse_link(path)?;
    let file = OpenOptions::new().read(true).write(true).open(path)?;
    // Somebody may have put a link there in the meantime.
    refuse_replaced(path, &file)?;
    restrict(&file);
    Ok(file)
}

/// Removes all permissions on an existing file but its owner's. Has no effect if the program runs as another user.
pub(super) fn restrict(file: &File) {
    #[cfg(unix)]
    let _not_owner = file.set_permissions(std::os::unix::fs::PermissionsExt::from_mode(0o600));
    #[cfg(not(unix))]
    let _inherits_permissions = file;
}

/// Does the same for a folder that has only a store's files, if it exists.
pub(crate) fn restrict_folder(path: &Path) {
    #[cfg(unix)]
    if fs::symlink_metadata(path).is_ok_and(|found| found.is_dir()) {
        let _not_owner = fs::set_permissions(path, std::os::unix::fs::PermissionsExt::from_mode(0o700));
    }
    #[cfg(not(unix))]
    let _inherits_permissions = path;
}

fn refuse_link(path: &Path) -> io::Result<()> {
    let is_link = fs::symlink_metadata(path)?.is_symlink();
    if is_link { Err(io::Error::other("this is a symbolic link; remove it")) } else { Ok(()) }
}

fn refuse_replaced(path: &Path, file: &File) -> io::Result<()> {
    #[cfg(unix)]
    {
        use std::os::unix::fs::MetadataExt;

        let (found, opened) = (fs::symlink_metadata(path)?, file.metadata()?);
        if (found.dev(), found.ino()) != (opened.dev(), opened.ino()) {
            return Err(io::Error::other("the file was replaced while it was being opened"));
        }
    }
    #[cfg(not(unix))]
    let _ = file;
    refuse_link(path)
}
