//! Folders and files that only this user can read. A board's card has its title, its people and a picture of it.

use std::{
    fs::{DirBuilder, File},
    io::{self, Write},
    path::Path,
};

/// An existing folder keeps its permissions, because with `--data`, people may have their own files there.
pub fn create_folder(path: &Path) -> io::Result<()> {
    let mut builder = DirBuilder::new();
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
    builder.recursive(true).create(path)
}

pub fn write(path: &Path, contents: impl AsRef<[u8]>) -> io::Result<()> {
    let mut options = File::options();
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    let mut file = options.write(true).create(true).truncate(true).open(path)?;
    restrict(path);
    file.write_all(contents.as_ref())
}

/// Takes the permissions of other users from a file or a folder that an earlier release has made.
pub fn restrict(path: &Path) {
    #[cfg(unix)]
    if let Ok(found) = path.metadata() {
        use std::os::unix::fs::PermissionsExt;

        // Some file systems, such as those of memory sticks, have no permissions.
        let _ = std::fs::set_permissions(path, PermissionsExt::from_mode(found.permissions().mode() & 0o700));
    }
    #[cfg(not(unix))]
    let _inherits_permissions = path;
}
