//! Creates the folders under `assets`. Each name contains a hash of what the folder is made from.
//!
//! Generating bindings, optimising and compressing are slow. Examples that haven't changed since the last build skip them.

use super::{
    Profile,
    bindings::{self, Generator},
    compact::compact,
    names::shorten_names,
    shrink::Optimiser,
};
use crate::failure::{Failure, OrFail};
use brotli::enc::BrotliEncoderParams;
use flate2::{Compression, write::GzEncoder};
use std::{
    fs,
    io::{self, Write},
    path::{Path, PathBuf},
};

/// The extension of files compressed with brotli.
pub const BROTLI: &str = "br";
/// The extension of files compressed with gzip.
pub const GZIP: &str = "gz";

/// The files shared by all pages. They import each other, so they stay together in one folder.
const SHELL: [(&str, &str); 5] = [
    ("page.css", include_str!("../../page/page.css")),
    ("page.js", include_str!("../../page/page.js")),
    ("needs.js", include_str!("../../page/needs.js")),
    ("failure.js", include_str!("../../page/failure.js")),
    ("front.js", include_str!("../../page/front.js")),
];

/// The length of the hash in a folder's name, in hexadecimal digits.
const HASH_DIGITS: usize = 16;

/// Creates the folders under `assets`.
pub struct Assets {
    parent: PathBuf,
    profile: Profile,
    optimiser: Option<Optimiser>,
}

/// A complete folder under `assets`.
#[derive(Debug)]
pub struct Folder {
    pub name: String,
    pub path: PathBuf,
}

impl Assets {
    /// Creates folders in `parent`. Only published pages are optimised, because that takes minutes.
    pub fn new(parent: PathBuf, profile: Profile) -> Self {
        let optimiser = (profile == Profile::Web).then(Optimiser::find).flatten();
        match (&optimiser, profile) {
            (Some(optimiser), _) => println!("optimising modules with {optimiser}"),
            (None, Profile::Web) => {
                println!("optional: wasm-opt 116 or later (`npm install -g binaryen`) makes downloads slightly smaller")
            }
            (None, Profile::WebTest) => {}
        }
        Self { parent, profile, optimiser }
    }

    /// Writes the files that all pages share, and these others.
    pub fn shell(&self, others: &[(&str, &str)]) -> Result<Folder, Failure> {
        let draft = self.draft("page")?;
        for (name, text) in SHELL.iter().chain(others) {
            let path = draft.join(name);
            fs::write(&path, text).or_fail(&path)?;
        }
        self.finish("page", &draft, None)
    }

    /// Writes the module and the scripts of one example.
    pub fn example(&self, name: &str, module: &Path, generate: Generator) -> Result<Folder, Failure> {
        let draft = self.draft(name)?;
        // The compiled module contains its scripts and the version of wasm-bindgen, so its hash covers them.
        let copy = draft.join(bindings::module(name));
        fs::copy(module, &copy).or_fail(module)?;
        self.finish(name, &draft, Some((&copy, generate)))
    }

    /// Copies the files that an example fetches later. They get their own hash, so they stay cached when its code changes.
    pub fn fetched(&self, example: &str, source: &Path, worker: Option<&Path>) -> Result<Folder, Failure> {
        let name = format!("{example}-files");
        let draft = self.draft(&name)?;
        for entry in fs::read_dir(source).or_fail(source)? {
            let entry = entry.or_fail(source)?;
            fs::copy(entry.path(), draft.join(entry.file_name())).or_fail(&entry.path())?;
        }
        if let Some(module) = worker {
            bindings::generate(module, super::WORKER, self.profile, &draft)?;
        }
        self.finish(&name, &draft, None)
    }

    /// Creates an empty folder next to the finished ones. It gets its final name once it is complete.
    fn draft(&self, name: &str) -> Result<PathBuf, Failure> {
        let draft = self.parent.join(format!(".{name}"));
        if draft.exists() {
            fs::remove_dir_all(&draft).or_fail(&draft)?;
        }
        fs::create_dir_all(&draft).or_fail(&draft)?;
        Ok(draft)
    }

    fn finish(&self, name: &str, draft: &Path, module: Option<(&Path, Generator)>) -> Result<Folder, Failure> {
        let folder = format!("{name}-{}", self.hash(draft, module.is_some())?);
        let path = self.parent.join(&folder);
        if path.exists() {
            fs::remove_dir_all(draft).or_fail(draft)?;
        } else {
            if let Some((module, generate)) = module {
                println!("generating the bindings of {name}");
                generate(module, name, self.profile, draft)?;
                if let Some(optimiser) = &self.optimiser {
                    println!("optimising {name}, which takes a few minutes");
                    optimiser.shrink(module)?;
                }
                let bytes = fs::read(module).or_fail(module)?;
                let smaller = match self.profile {
                    Profile::Web => compact(bytes).map_err(io::Error::other),
                    Profile::WebTest => shorten_names(&bytes).map_err(io::Error::other),
                };
                smaller.and_then(|bytes| fs::write(module, bytes)).or_fail(module)?;
            }
            println!("compressing {name}");
            for file in files(draft)? {
                compress(&file, self.profile)?;
            }
            fs::rename(draft, &path).or_fail(&path)?;
        }
        self.remove_older(name, &folder)?;
        Ok(Folder { name: folder, path })
    }

    /// Hashes the files, their names, and the settings for the steps that follow.
    fn hash(&self, folder: &Path, has_module: bool) -> Result<String, Failure> {
        let mut hasher = blake3::Hasher::new();
        let optimiser = self.optimiser.as_ref().map(Optimiser::to_string).unwrap_or_default();
        hasher.update(format!("{} {optimiser}\0", self.profile.name()).as_bytes());
        if has_module {
            hasher.update(include_bytes!("bindings.rs")).update(include_bytes!("names.rs"));
            hasher.update(include_bytes!("compact.rs")).update(include_bytes!("order.rs"));
        }
        for path in files(folder)? {
            let name = path.strip_prefix(folder).unwrap_or(&path).to_string_lossy().into_owned();
            let bytes = fs::read(&path).or_fail(&path)?;
            hasher.update(format!("{name}\0{}\0", bytes.len()).as_bytes()).update(&bytes);
        }
        Ok(hasher.finalize().to_hex()[..HASH_DIGITS].to_string())
    }

    fn remove_older(&self, name: &str, newest: &str) -> Result<(), Failure> {
        for entry in fs::read_dir(&self.parent).or_fail(&self.parent)?.flatten() {
            let other = entry.file_name().to_string_lossy().into_owned();
            if other != newest && is_folder_of(name, &other) {
                fs::remove_dir_all(entry.path()).or_fail(&entry.path())?;
            }
        }
        Ok(())
    }
}

fn is_folder_of(name: &str, folder: &str) -> bool {
    let hash = folder.strip_prefix(name).and_then(|rest| rest.strip_prefix('-'));
    hash.is_some_and(|hash| hash.len() == HASH_DIGITS && hash.bytes().all(|byte| byte.is_ascii_hexdigit()))
}

/// Returns all files in `folder` and its subfolders in sorted order, except compressed copies.
pub fn files(folder: &Path) -> Result<Vec<PathBuf>, Failure> {
    let mut all = Vec::new();
    for entry in fs::read_dir(folder).or_fail(folder)? {
        let path = entry.or_fail(folder)?.path();
        if path.is_dir() {
            all.extend(files(&path)?);
        } else if path.extension().is_none_or(|extension| extension != BROTLI && extension != GZIP) {
            all.push(path);
        }
    }
    all.sort();
    Ok(all)
}

/// Returns the path of a file's compressed copy.
pub fn compressed(file: &Path, extension: &str) -> PathBuf {
    let mut name = file.as_os_str().to_owned();
    name.push(".");
    name.push(extension);
    name.into()
}

/// Writes compressed copies of `file` next to it.
pub fn compress(file: &Path, profile: Profile) -> Result<(), Failure> {
    let bytes = fs::read(file).or_fail(file)?;
    let (quality, level) = match profile {
        Profile::Web => (11, 9),
        // Phones in a playtest use plain HTTP, so they get gzip, whose lowest level packs poorly.
        Profile::WebTest => (3, 5),
    };
    for (extension, packed) in [(BROTLI, brotli(&bytes, quality)), (GZIP, gzip(&bytes, level))] {
        let path = compressed(file, extension);
        fs::write(&path, packed.or_fail(file)?).or_fail(&path)?;
    }
    Ok(())
}

fn brotli(mut bytes: &[u8], quality: i32) -> io::Result<Vec<u8>> {
    let size_hint = bytes.len();
    let parameters = BrotliEncoderParams { quality, lgwin: 24, size_hint, ..Default::default() };
    let mut packed = Vec::new();
    brotli::BrotliCompress(&mut bytes, &mut packed, &parameters)?;
    Ok(packed)
}

fn gzip(bytes: &[u8], level: u32) -> io::Result<Vec<u8>> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::new(level));
    encoder.write_all(bytes)?;
    encoder.finish()
}

#[cfg(test)]
mod tests {
    use super::*;
    use flate2::read::GzDecoder;
    use std::io::Read;

    fn assets(folder: &tempfile::TempDir) -> Assets {
        Assets { parent: folder.path().join("assets"), profile: Profile::WebTest, optimiser: None }
    }

    /// Creates a folder with one file.
    fn folder(assets: &Assets, name: &str, text: &str) -> Folder {
        let draft = assets.draft(name).expect("the folder is writable");
        fs::write(draft.join("app.js"), text).expect("the folder is writable");
        assets.finish(name, &draft, None).expect("the folder is writable")
    }

    #[test]
    fn the_name_of_a_folder_depends_on_its_contents() {
        let root = tempfile::tempdir().expect("a temporary folder");
        let assets = assets(&root);
        let first = folder(&assets, "chess", "a").name;
        assert_eq!(folder(&assets, "chess", "a").name, first);
        assert_ne!(folder(&assets, "chess", "b").name, first);
    }

    #[test]
    fn bindings_are_generated_again_only_if_the_module_has_changed() {
        let root = tempfile::tempdir().expect("a temporary folder");
        let (assets, module) = (assets(&root), root.path().join("chess.wasm"));
        let script_for = |note: u8| {
            // A module with a memory and a custom section, which is also where scripts are embedded.
            let sections = [5, 3, 1, 0, 1, 0, 3, 1, b'n', note];
            fs::write(&module, [b"\0asm\x01\0\0\0".as_slice(), &sections].concat()).expect("the folder is writable");
            assets
                .example("chess", &module, bindings::generate)
                .expect("a valid module")
                .path
                .join(bindings::script("chess"))
        };
        fs::write(script_for(1), "kept").expect("the folder is writable");
        assert_eq!(fs::read_to_string(script_for(1)).expect("a script"), "kept");
        assert!(fs::read_to_string(script_for(2)).expect("a script").contains("WebAssembly"));
    }

    #[test]
    fn a_new_folder_replaces_only_the_older_one_of_the_same_example() {
        let root = tempfile::tempdir().expect("a temporary folder");
        let assets = assets(&root);
        let other = folder(&assets, "chess-problems", "a");
        let older = folder(&assets, "chess", "a");
        let newer = folder(&assets, "chess", "b");
        assert!(other.path.exists() && newer.path.exists() && !older.path.exists());
    }

    #[test]
    fn every_file_has_compressed_copies_next_to_it() {
        let root = tempfile::tempdir().expect("a temporary folder");
        let text = "all work and no play ".repeat(100);
        let folder = folder(&assets(&root), "chess", &text);
        let packed = |extension| fs::read(compressed(&folder.path.join("app.js"), extension)).expect("a file");
        let (mut from_brotli, mut from_gzip) = (Vec::new(), Vec::new());
        brotli::BrotliDecompress(&mut packed(BROTLI).as_slice(), &mut from_brotli).expect("valid brotli");
        GzDecoder::new(packed(GZIP).as_slice()).read_to_end(&mut from_gzip).expect("valid gzip");
        assert_eq!((&*from_brotli, &*from_gzip), (text.as_bytes(), text.as_bytes()));
        assert!(packed(BROTLI).len() < text.len() / 10);
        assert!(packed(GZIP).len() < text.len() / 10);
    }

    #[test]
    fn compressed_copies_are_not_listed_as_files() {
        let root = tempfile::tempdir().expect("a temporary folder");
        let folder = folder(&assets(&root), "chess", "a");
        assert_eq!(files(&folder.path).expect("a readable folder"), [folder.path.join("app.js")]);
    }
}
