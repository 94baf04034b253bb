//! `cargo quorum new`: writes the game in `template/`.

use crate::Failure;
use bevy_quorum_pages::OrFail;
use semver::VersionReq;
use std::{
    env, fs,
    path::{self, Path, PathBuf},
};
use toml::Value;

const MANIFEST: &str = include_str!("../template/Cargo.toml.in");
/// The versions that the library is tested with. A game's first build drops the crates that it doesn't need.
const LOCK_FILE: &str = cfg_select! {
    packaged => { include_str!("../locks/workspace.lock") }
    _ => { include_str!("../../Cargo.lock") }
};
const FILES: [(&str, &str); 8] = [
    (".gitignore", "/target\n/playtests\n/profile\n"),
    ("README.md", include_str!("../template/README.md")),
    ("config.json", "{ \"online\": true }\n"),
    ("src/main.rs", include_str!("../template/src/main.rs")),
    ("src/game.rs", include_str!("../template/src/game.rs")),
    ("src/lobby.rs", include_str!("../template/src/lobby.rs")),
    ("src/strangers.rs", include_str!("../template/src/strangers.rs")),
    ("src/view.rs", include_str!("../template/src/view.rs")),
];
/// Cargo's folders, Rust's own crates, and the game's dependencies.
const TAKEN_NAMES: &str = "build deps examples incremental alloc core std test bevy bevy_egui bevy_quorum log serde";

#[derive(clap::Args)]
pub struct Arguments {
    /// The game's folder, which also names its package.
    name: PathBuf,
    /// A checkout, a git URL or a version of bevy_quorum. Default: the one that this tool was installed from.
    #[arg(long, value_name = "DIR|URL|VERSION")]
    library: Option<String>,
}

/// Where a game gets the library.
#[derive(Clone)]
enum Library {
    Checkout(PathBuf),
    Git { url: String, commit: Option<String> },
    Registry { version: String },
}

pub fn run(Arguments { name: folder, library }: &Arguments) -> Result<(), Failure> {
    let name = package_name(folder)?;
    let library = library.as_deref().map_or_else(Library::own, Library::named)?;
    if folder.exists() && !fs::read_dir(folder).is_ok_and(|mut files| files.next().is_none()) {
        return Err(Failure::Exists(folder.clone()));
    }

    let values = [
        ("{{name}}", name),
        ("{{wasm_bindgen}}", bevy_quorum_pages::web::bindings_version()),
        ("{{library}}", library.dependency(None)),
        ("{{devtools}}", library.dependency(Some("devtools"))),
    ];
    let manifest = values.iter().fold(MANIFEST.to_owned(), |text, (key, value)| text.replace(key, value));
    ["src", "assets"].iter().try_for_each(|inner| fs::create_dir_all(folder.join(inner))).or_fail(folder)?;
    for (file, text) in FILES.into_iter().chain([("Cargo.toml", &*manifest), ("Cargo.lock", LOCK_FILE)]) {
        fs::write(folder.join(file), text).or_fail(&folder.join(file))?;
    }
    println!("The game is in {}.", folder.display());
    println!("Go there, and run `cargo quorum run` or `cargo quorum playtest`.");
    Ok(())
}

fn package_name(folder: &Path) -> Result<String, Failure> {
    let name = path::absolute(folder).or_fail(folder)?.file_name().unwrap_or_default().to_string_lossy().into_owned();
    let is_allowed = |letter: char| letter.is_ascii_alphanumeric() || "-_".contains(letter);
    if !name.starts_with(char::is_alphabetic) || !name.chars().all(is_allowed) {
        return Err(Failure::BadName(name));
    }
    if TAKEN_NAMES.split(' ').any(|taken| taken == name) { Err(Failure::TakenName(name)) } else { Ok(name) }
}

/// Accepts what a manifest accepts, such as `0.1` or `=0.1.5`, except for a bare wildcard: `x` is probably a wrong folder.
fn is_version(text: &str) -> bool {
    VersionReq::parse(text).is_ok_and(|version| version != VersionReq::STAR)
}

impl Library {
    fn named(text: &str) -> Result<Self, Failure> {
        match path::absolute(text) {
            _ if text.contains("://") => Ok(Self::Git { url: text.into(), commit: None }),
            Ok(path) if path.join("devtools/Cargo.toml").exists() => Ok(Self::Checkout(path)),
            _ if is_version(text) => Ok(Self::Registry { version: text.into() }),
            _ => Err(Failure::NoLibrary(text.into())),
        }
    }

    /// Returns the source of this program. Cargo keeps a list of what it has installed beside the folder `bin`.
    fn own() -> Result<Self, Failure> {
        if cfg!(packaged) {
            return Ok(Self::Registry { version: env!("CARGO_PKG_VERSION").into() });
        }
        let list = env::current_exe().and_then(|program| fs::read_to_string(program.with_file_name("../.crates.toml")));
        let checkout = || Self::named(&Path::new(env!("CARGO_MANIFEST_DIR")).with_file_name("").to_string_lossy());
        list.ok().and_then(|list| Self::installed_from_git(&list)).map_or_else(checkout, Ok)
    }

    fn installed_from_git(list: &str) -> Option<Self> {
        let list: toml::Table = list.parse().ok()?;
        let entry = list.get("v1")?.as_table()?.keys().find(|key| key.starts_with("cargo-quorum "))?;
        let (url, commit) = entry.split_once(" (git+")?.1.strip_suffix(')')?.rsplit_once('#')?;
        Some(Self::Git { url: url.split('?').next()?.into(), commit: Some(commit.into()) })
    }

    /// Returns the keys of a dependency on the package in this folder of the repository.
    fn dependency(&self, folder: Option<&str>) -> String {
        let keys = match self.clone() {
            Self::Checkout(mut path) => {
                path.extend(folder);
                vec![("path", path.display().to_string())]
            }
            Self::Git { url, commit } => [("git", url)].into_iter().chain(commit.map(|it| ("rev", it))).collect(),
            Self::Registry { version } => vec![("version", version)],
        };
        Vec::from_iter(keys.into_iter().map(|(key, value)| format!("{key} = {}", Value::from(value)))).join(", ")
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    #[cfg_attr(packaged, ignore = "needs a checkout")]
    fn a_new_game_has_the_librarys_bevy_and_replaces_nothing() {
        let root = tempfile::tempdir().unwrap();
        let new = |name: &str| run(&Arguments { name: root.path().join(name), library: None });
        let read =
            |folder: &Path| fs::read_to_string(folder.join("Cargo.toml")).unwrap().parse::<toml::Table>().unwrap();
        for name in ["one-game", "another_game"] {
            new(name).unwrap();
            let game = &read(&root.path().join(name))["dependencies"];
            let tools = &read(game["bevy_quorum_devtools"]["path"].as_str().unwrap().as_ref())["dependencies"];
            assert!(["bevy", "bevy_egui"].iter().all(|name| game[name]["version"] == tools[name]["version"]));
            assert!(matches!(new(name), Err(Failure::Exists(_))));
        }
        for name in ["2048", "my game", "a\"b", "Zoë", "test"] {
            assert!(new(name).is_err() && !root.path().join(name).exists(), "{name}");
        }
    }

    #[test]
    fn a_version_gives_a_game_the_crates_of_the_registry_and_the_tested_lock_file() {
        let root = tempfile::tempdir().unwrap();
        let game = root.path().join("coins");
        run(&Arguments { name: game.clone(), library: Some("0.2".into()) }).unwrap();
        let manifest: toml::Table = fs::read_to_string(game.join("Cargo.toml")).unwrap().parse().unwrap();
        for (table, name) in [
            ("dependencies", "bevy_quorum"),
            ("dependencies", "bevy_quorum_devtools"),
            ("dev-dependencies", "bevy_quorum"),
        ] {
            let keys = &manifest[table][name];
            assert_eq!(keys["version"].as_str(), Some("0.2"));
            assert_eq!(keys.get("path").or(keys.get("git")), None);
        }
        assert_eq!(fs::read_to_string(game.join("Cargo.lock")).unwrap(), LOCK_FILE);
    }

    #[test]
    fn a_wrong_folder_is_not_taken_for_a_version() {
        for text in ["0.1", "0.1.5", "=0.1.5", ">=0.1.5, <0.3", "0.2.0-rc.1"] {
            assert!(matches!(Library::named(text), Ok(Library::Registry { version }) if version == text), "{text}");
        }
        for text in ["", "x", "*", "v0.1.5", "0.1.5.2", "0.1/", "../missing"] {
            assert!(matches!(Library::named(text), Err(Failure::NoLibrary(_))), "{text}");
        }
    }

    #[test]
    fn only_a_packaged_tool_gives_its_games_the_crates_of_the_registry() {
        let keys = Library::own().unwrap().dependency(None);
        assert_eq!(keys == format!("version = {:?}", env!("CARGO_PKG_VERSION")), cfg!(packaged), "{keys}");
    }

    #[test]
    fn a_tool_from_git_gives_its_games_the_same_commit() {
        let list = "[v1]\n'cargo-quorum 0.1.0 (git+https://a.example/q?branch=b#12ab)' = ['cargo-quorum']";
        let keys = Library::installed_from_git(list).unwrap().dependency(None);
        assert_eq!(keys, r#"git = "https://a.example/q", rev = "12ab""#);
    }
}
