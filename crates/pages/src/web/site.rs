//! The folder that a game's page is published from, apart from its code.

use crate::failure::{Failure, OrFail};
use std::{fs, path::Path};

pub const CODE: &str = "quorum";
/// Says that a folder is this tool's output. It contains the settings that the tool has copied there.
const MARKER: &str = ".quorum-page";
const SETTINGS: &str = "config.json";
/// Without the first, Cloudflare Pages answers unknown paths with the page. Without the second, GitHub Pages drops the files
/// whose names begin with `_`.
const FOR_SITES: [(&str, &str); 2] =
    [("404.html", "<!doctype html>\n<title>Not found</title>\nNot found\n"), (".nojekyll", "")];
const ITCH_FILES_MAX: usize = 1_000;

/// Adds the assets and the settings of the package in `root`, and what static sites need.
pub fn complete(out: &Path, root: &Path) -> Result<(), Failure> {
    copy_folder(&root.join("assets"), &out.join("assets"))?;
    copy_settings(out, root)?;
    for (name, text) in FOR_SITES.iter().filter(|(name, _)| !out.join(name).exists()) {
        fs::write(out.join(name), text).or_fail(out)?;
    }
    let files = walkdir::WalkDir::new(out).into_iter().flatten().filter(|entry| entry.file_type().is_file()).count();
    if files > ITCH_FILES_MAX {
        eprintln!("warning: the page has {files} files, but itch.io accepts only {ITCH_FILES_MAX}");
    }
    Ok(())
}

fn copy_settings(out: &Path, root: &Path) -> Result<(), Failure> {
    let original = root.join(SETTINGS);
    let copy = out.join(SETTINGS);
    if original.exists() {
        let settings = fs::read(&original).or_fail(&original)?;
        return fs::write(&copy, &settings).and_then(|()| fs::write(out.join(MARKER), &settings)).or_fail(&copy);
    }
    match fs::read(&copy).ok() {
        None => {}
        settings if settings == fs::read(out.join(MARKER)).ok() => fs::remove_file(&copy).or_fail(&copy)?,
        Some(_) => eprintln!("warning: the page uses {}, although the package has no such file", copy.display()),
    }
    Ok(())
}

/// Makes sure that a page in `out` replaces only an earlier one, and is apart from the game's own assets.
pub fn claim(out: &Path, root: &Path) -> Result<(), Failure> {
    fs::create_dir_all(out).or_fail(out)?;
    let (out, root) = (out.canonicalize().or_fail(out)?, root.canonicalize().or_fail(root)?);
    let own = root.join("assets").canonicalize().unwrap_or_else(|_| root.join("assets"));
    if out == root || own.starts_with(out.join("assets")) || out.starts_with(&own) {
        return Err(Failure::Occupied(own));
    }
    let taken = ["assets", "index.html", CODE].map(|name| out.join(name)).into_iter().find(|path| path.exists());
    match taken {
        _ if out.join(MARKER).exists() => Ok(()),
        Some(path) => Err(Failure::Occupied(path)),
        None => fs::write(out.join(MARKER), "").or_fail(&out),
    }
}

/// Replaces `to` with a copy of a folder, without its hidden files. A missing folder counts as empty.
pub fn copy_folder(from: &Path, to: &Path) -> Result<(), Failure> {
    if to.exists() {
        fs::remove_dir_all(to).or_fail(to)?;
    }
    fs::create_dir_all(to).or_fail(to)?;
    let files = walkdir::WalkDir::new(from).min_depth(1).follow_links(true).into_iter();
    let files = files.filter_entry(|entry| !entry.file_name().as_encoded_bytes().starts_with(b"."));
    for entry in from.exists().then_some(files).into_iter().flatten() {
        let path = entry.map_err(Into::into).or_fail(from)?.into_path();
        let copy = to.join(path.strip_prefix(from).expect("it was found there"));
        if path.is_dir() { fs::create_dir(copy) } else { fs::copy(&path, copy).map(drop) }.or_fail(&path)?;
    }
    Ok(())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn a_page_replaces_only_an_earlier_page() {
        let root = tempfile::tempdir().unwrap();
        let path = |name: &str| root.path().join(name);
        for file in ["assets/maps/a.gz", "assets/.secret", "assets/old.png", "blog/index.html"] {
            fs::create_dir_all(path(file).parent().unwrap()).and_then(|()| fs::write(path(file), file)).unwrap();
        }
        for taken in [".", "assets/maps", "blog"] {
            assert!(matches!(claim(&path(taken), root.path()), Err(Failure::Occupied(_))), "{taken}");
        }
        let copied = || {
            claim(&path("site"), root.path())
                .and_then(|()| copy_folder(&path("assets"), &path("site/assets")))
                .unwrap();
            ["maps/a.gz", ".secret", "old.png"].map(|name| path("site/assets").join(name).exists())
        };
        assert_eq!(copied(), [true, false, true]);
        fs::remove_file(path("assets/old.png")).unwrap();
        assert_eq!(copied(), [true, false, false]);
    }

    #[test]
    fn deleted_settings_are_no_longer_published_but_the_sites_own_files_stay() {
        let root = tempfile::tempdir().unwrap();
        let out = root.path().join("site");
        let built = |name: &str| {
            claim(&out, root.path()).and_then(|()| complete(&out, root.path())).unwrap();
            fs::read_to_string(out.join(name)).ok()
        };
        fs::write(root.path().join(SETTINGS), "online").unwrap();
        assert_eq!(built(SETTINGS).as_deref(), Some("online"));
        fs::remove_file(root.path().join(SETTINGS)).unwrap();
        assert_eq!([SETTINGS, "404.html", ".nojekyll"].map(|name| built(name).is_some()), [false, true, true]);
        for name in [SETTINGS, "404.html"] {
            fs::write(out.join(name), "mine").unwrap();
            assert_eq!(built(name).as_deref(), Some("mine"));
        }
    }
}
