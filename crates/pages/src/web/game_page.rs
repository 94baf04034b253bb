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
    assets::{Assets, GZIP, compressed},
    bindings::{self, Generator},
    compiler::Compiler,
    features::NATIVE_ONLY,
    game::{Dependency, text},
    pages,
    site::{self, CODE},
    sizes,
};
use crate::failure::{Failure, OrFail};
use std::{collections::BTreeMap, fs, path::Path};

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
pub struct PageBuilder {
    /// The game, with the page's features.
    game: Game,
    profile: Profile,
    /// Whether the game's own crates check for overflow in any case, as in a development build.
    pub checks_overflow: bool,
    dependencies: BTreeMap<String, Dependency>,
    compiler: Compiler,
    generator: Generator,
}

impl PageBuilder {
    /// Fails if something is missing, before any time is spent on compiling.
    pub fn new(game: &Game, profile: Profile) -> Result<Self, Failure> {
        let mut game = game.clone();
        game.features.add_bevy_cli_settings(&game.package, profile);
        let dropped = Vec::from_iter(game.features.drop_native(&game.package));
        if !dropped.is_empty() {
            println!("browsers can't watch files, so the page is built without these features: {}", dropped.join(", "));
        }
        let dependencies = game.dependencies(Some(TARGET))?;
        check_features(&dependencies)?;
        let version = dependencies.get("wasm-bindgen").map_or_else(bindings::own_version, |it| it.version.clone());
        let generator = bindings::generator_for(&version, &game)?;
        let compiler = Compiler::for_game(&game.output.join("build"))?;
        Ok(Self { game, profile, checks_overflow: false, dependencies, compiler, generator })
    }

    /// Returns the names of the crates in the page.
    pub fn dependencies(&self) -> impl Iterator<Item = &String> {
        self.dependencies.keys()
    }

    /// Writes the page to a folder, and prints its size.
    pub fn build(&self, audience: Audience, out: &Path) -> Result<(), Failure> {
        let Game { name, package, root, .. } = &self.game;
        let profile = self.profile;
        site::claim(out, root)?;
        println!("building for browsers with {}; the first build takes many minutes", self.compiler);
        let mut cargo = self.compiler.cargo("build");
        let module = self.game.compile(cargo.args(self.options_for(profile)))?.executable;

        let scripts = if audience == Audience::Testers { &SCRIPTS } else { &SCRIPTS[..1] };
        let assets = Assets::new(out.join(CODE), profile);
        let (shell, folder) = (assets.shell(scripts)?, assets.example("game", &module, self.generator)?);
        let values = [
            ("title", package["metadata"]["quorum"]["title"].as_str().unwrap_or(name)),
            ("about", text(&package["description"])),
            ("version", text(&package["version"])),
            ("settings", "config.json"),
            ("files", ""),
            ("canvas", package["metadata"]["quorum"]["canvas"].as_str().unwrap_or("#bevy")),
            ("prelude", scripts[scripts.len() - 1].0),
        ];
        pages::write(out, &pages::render("game", &format!("./{CODE}"), &shell, &folder, &values)?, profile)?;
        site::complete(out, root)?;
        let packed = compressed(&folder.path.join(bindings::module("game")), GZIP);
        let sizes = sizes::Table::of(&shell, &[folder])?;
        print!("{sizes}");
        println!(
            "over plain HTTP, browsers get the module with gzip: {}",
            sizes::size(packed.metadata().or_fail(&packed)?.len())
        );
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
        // All players must agree on which commands panic.
        let overflow = ["overflow-checks=true", "package.'*'.overflow-checks=false"].map(String::from);
        let options = all
            .filter(|_| !is_defined)
            .chain(overflow.into_iter().filter(|_| self.checks_overflow))
            .map(|setting| format!("--config=profile.{name}.{setting}"));
        options.chain([format!("--profile={name}")]).collect()
    }
}

fn check_features(dependencies: &BTreeMap<String, Dependency>) -> Result<(), Failure> {
    let has = |name: &str, wanted: &str| {
        dependencies.get(name).is_some_and(|it| it.features.iter().any(|feature| feature == wanted))
    };
    let lacks = |name: &str, wanted: &str| dependencies.contains_key(name) && !has(name, wanted);
    if lacks("bevy_platform", "web") {
        return Err(Failure::Feature("web"));
    }
    if lacks("bevy_render", "webgl") && lacks("bevy_render", "webgpu") {
        return Err(Failure::Feature("webgl2"));
    }
    if let Some(feature) = NATIVE_ONLY.into_iter().rfind(|feature| has("bevy_asset", feature)) {
        return Err(Failure::NativeFeature(feature));
    }
    if has("bevy_render", "webgpu") {
        eprintln!("warning: with Bevy's feature `webgpu`, the page starts only over HTTPS, and not in every browser");
    }
    if has("bevy_reflect", "auto_register_static") && dependencies.contains_key("bevy_gltf") {
        eprintln!(
            "warning: spawning a glTF scene will panic in the page; remove `auto_register_static` from Cargo.toml"
        );
    }
    Ok(())
}
