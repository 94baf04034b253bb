//! Builds the page of any game.
//!
//! ```text
//! index.html
//! config.json    a copy of the game's, if it has one
//! assets/        a copy of the game's
//! quorum/        the module and the scripts, in folders that are named by their hashes
//! ```

use super::{
    Game, Profile, TARGET,
    assets::Assets,
    bindings::{self, Generator},
    compiler::Compiler,
    game::{Dependency, text},
    pages, sizes,
};
use crate::failure::{Failure, OrFail};
use std::{collections::BTreeMap, fs, path::Path};

const CODE: &str = "quorum";
/// A file that says that a folder is this tool's output.
const MARKER: &str = ".quorum-page";
/// A page loads the last of the scripts that it has.
const SCRIPTS: [(&str, &str); 3] = [
    ("game.js", include_str!("../../page/game.js")),
    ("uploads.js", include_str!("../../page/uploads.js")),
    ("tester.js", include_str!("../../page/tester.js")),
];
/// These run in every frame or for every packet. Other dependencies are optimised only for size.
const BUSY: &str = "avian2d avian3d bevy_camera bevy_ecs bevy_pbr bevy_render bevy_sprite_render bevy_transform blake3 \
                    bytes curve25519-dalek glam hashbrown parry2d parry3d wgpu-core wgpu-hal";

/// The people who open a page.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Audience {
    /// The page reports nothing.
    Players,
    /// The page can report to the playtest that serves it.
    Testers,
}

/// Everything that the build of a game's page needs.
pub struct PageBuilder<'a> {
    game: &'a Game,
    dependencies: BTreeMap<String, Dependency>,
    compiler: Compiler,
    generator: Generator,
}

impl<'a> PageBuilder<'a> {
    /// Fails if something is missing, before any time is spent on compiling.
    pub fn new(game: &'a Game) -> Result<Self, Failure> {
        let dependencies = game.dependencies(Some(TARGET))?;
        let lacks = |name: &str, wanted: &[&str]| {
            dependencies.get(name).is_some_and(|it| !it.features.iter().any(|feature| wanted.contains(&&**feature)))
        };
        if lacks("bevy_platform", &["web"]) {
            return Err(Failure::Feature("web"));
        }
        if lacks("bevy_render", &["webgl", "webgpu"]) {
            return Err(Failure::Feature("webgl2"));
        }
        let version = dependencies.get("wasm-bindgen").map_or_else(bindings::own_version, |it| it.version.clone());
        let (generator, compiler) =
            (bindings::generator_for(&version)?, Compiler::for_game(&game.output.join("build"))?);
        Ok(Self { game, dependencies, compiler, generator })
    }

    /// Returns the names of the crates in the page.
    pub fn dependencies(&self) -> impl Iterator<Item = &String> {
        self.dependencies.keys()
    }

    /// Writes the page to a folder, and prints its size.
    pub fn build(&self, profile: Profile, audience: Audience, out: &Path) -> Result<(), Failure> {
        let Game { name, package, root, .. } = self.game;
        claim(out, root)?;
        println!("building for browsers with {}; the first build takes many minutes", self.compiler);
        let mut cargo = self.compiler.cargo();
        let module = self.game.compile(cargo.args(["build", "--target", TARGET]).args(self.options_for(profile)))?;

        let scripts = if audience == Audience::Testers { &SCRIPTS } else { &SCRIPTS[..1] };
        let assets = Assets::new(out.join(CODE), profile);
        let (shell, folder) = (assets.shell(scripts)?, assets.example("game", &module, self.generator)?);
        let values = [
            ("title", package["metadata"]["quorum"]["title"].as_str().unwrap_or(name)),
            ("about", text(&package["description"])),
            ("version", text(&package["version"])),
            ("settings", "config.json"),
            ("files", ""),
            ("prelude", scripts[scripts.len() - 1].0),
        ];
        pages::write(out, &pages::render("game", &format!("./{CODE}"), &shell, &folder, &values)?, profile)?;
        copy_folder(&root.join("assets"), &out.join("assets"))?;
        let settings = root.join("config.json");
        if settings.exists() {
            fs::copy(&settings, out.join("config.json")).or_fail(&settings)?;
        }
        let sizes = sizes::Table::of(&shell, &[folder])?;
        print!("{sizes}");
        if let (Err(failure), Profile::Web) = (sizes.check(), profile) {
            eprintln!("warning: {failure}");
        }
        Ok(())
    }

    /// Returns cargo's options for a profile. They define it, unless the game's manifest does.
    fn options_for(&self, profile: Profile) -> Vec<String> {
        let (name, settings) = match profile {
            Profile::Web => ("page", "opt-level='s' lto='fat' codegen-units=1 package.'*'.opt-level='z'"),
            Profile::WebTest => ("quick-page", "opt-level='z' lto='off' incremental=true package.'*'.codegen-units=1"),
        };
        let settings = format!("inherits='release' panic='abort' debug=false strip='debuginfo' {settings}");
        let busy = BUSY.split(' ').filter(|it| self.dependencies.contains_key(*it));
        let all = settings.split(' ').map(String::from).chain(busy.map(|it| format!("package.{it}.opt-level='s'")));
        let manifest = fs::read_to_string(self.game.workspace_root.join("Cargo.toml")).unwrap_or_default();
        let is_defined = manifest.lines().any(|line| line.trim_start().starts_with(&format!("[profile.{name}]")));
        let options = all.filter(|_| !is_defined).map(|setting| format!("--config=profile.{name}.{setting}"));
        options.chain([format!("--profile={name}")]).collect()
    }
}

/// Makes sure that a page in `out` replaces only an earlier one, and is apart from the game's own assets.
fn claim(out: &Path, root: &Path) -> Result<(), Failure> {
    fs::create_dir_all(out).or_fail(out)?;
    let (out, root) = (out.canonicalize().or_fail(out)?, root.canonicalize().or_fail(root)?);
    let own = root.join("assets").canonicalize().unwrap_or_else(|_| root.join("assets"));
    if out == root || own.starts_with(out.join("assets")) || out.starts_with(&own) {
        return Err(Failure::Occupied(own));
    }
    let taken = ["assets", "index.html", CODE].map(|name| out.join(name)).into_iter().find(|path| path.exists());
    match taken.filter(|_| !out.join(MARKER).exists()) {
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
    fn another_version_of_wasm_bindgen_says_what_to_install() {
        let message = bindings::generator_for("0.2.1").unwrap_err().to_string();
        assert!(message.ends_with("cargo install wasm-bindgen-cli --locked --version 0.2.1"), "{message}");
    }
}
