//! Finds the game in the current folder, and compiles it.

use super::{
    Program, TARGET,
    compiler::{cargo, output},
    features::Features,
};
use crate::failure::Failure;
use serde_json::Value;
use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
    process::Command,
};

/// Chooses a program, as the same options of `cargo run` do.
#[derive(clap::Args, Default)]
pub struct Choice {
    /// The game's package. Default: the one in this folder.
    #[arg(long, short)]
    package: Option<String>,
    /// The game's program, if the package has several.
    #[arg(long, conflicts_with = "example")]
    bin: Option<String>,
    /// An example to build as the game.
    #[arg(long)]
    example: Option<String>,
    /// Features to enable, separated by commas.
    #[arg(long, short = 'F')]
    features: Vec<String>,
    /// Disables the package's default features.
    #[arg(long)]
    no_default_features: bool,
}

/// A program of any package.
#[derive(Clone, Debug)]
pub struct Game {
    pub(super) name: String,
    /// What `cargo metadata` says about its package.
    pub(super) package: Value,
    /// The folder of its package.
    pub root: PathBuf,
    pub(super) workspace_root: PathBuf,
    /// The folder for this tool's output, in the target directory.
    pub output: PathBuf,
    /// `bin` or `example`.
    kind: &'static str,
    pub(super) features: Features,
}

/// A crate that the page is built from.
pub(super) struct Dependency {
    pub version: String,
    pub features: Vec<String>,
}

impl Game {
    /// Asks cargo about the current folder.
    pub fn find(choice: &Choice) -> Result<Self, Failure> {
        let printed = output(cargo().args(["metadata", "--no-deps", "--format-version", "1"]))?;
        Self::from_metadata(&serde_json::from_slice(&printed)?, choice)
    }

    fn from_metadata(metadata: &Value, choice: &Choice) -> Result<Self, Failure> {
        let all = || list(&metadata["packages"]).flat_map(|it| list(&it["targets"]).map(move |target| (it, target)));
        let kind = if choice.example.is_some() { "example" } else { "bin" };
        let mut chosen = all().filter(|(package, target)| {
            let is_default = list(&metadata["workspace_default_members"]).any(|id| *id == package["id"]);
            let name = choice.example.as_deref().or(choice.bin.as_deref()).or(package["default_run"].as_str());
            choice.package.as_ref().map_or(is_default, |name| package["name"] == *name)
                && target["kind"][0] == kind
                && name.is_none_or(|name| target["name"] == name)
        });
        let (Some((package, target)), None) = (chosen.next(), chosen.next()) else {
            let programs = all().map(|(package, it)| [&package["name"], &it["kind"][0], &it["name"]].map(text));
            let programs = programs.filter(|[_, kind, _]| ["bin", "example"].contains(kind));
            let known = programs.map(|[package, kind, name]| format!("-p {package} --{kind} {name}")).collect();
            return Err(Failure::WhichProgram { known });
        };
        let named = choice.features.iter().flat_map(|list| list.split(',')).flat_map(str::split_whitespace);
        let features = Features { has_defaults: !choice.no_default_features, named: named.map(String::from).collect() };
        Ok(Self {
            name: text(&target["name"]).into(),
            package: package.clone(),
            root: Path::new(text(&package["manifest_path"])).with_file_name(""),
            workspace_root: text(&metadata["workspace_root"]).into(),
            output: Path::new(text(&metadata["target_directory"])).join("quorum"),
            kind,
            features,
        })
    }

    /// Returns whether the game's program for this machine contains a crate whose name begins like this.
    pub fn depends_on(&self, prefix: &str) -> Result<bool, Failure> {
        Ok(self.dependencies(None)?.keys().any(|name| name.starts_with(prefix)))
    }

    /// Returns the game's crates by their names. Without a target, they are those for this machine.
    pub(super) fn dependencies(&self, target: Option<&str>) -> Result<BTreeMap<String, Dependency>, Failure> {
        let (mut command, edges) = (cargo(), if self.kind == "bin" { "normal" } else { "normal,dev" });
        command.args(["tree", "--edges", edges, "--prefix", "none", "--format", "{f} {p}"]);
        command.args(target.map(|target| format!("--target={target}")));
        let printed = output(command.args(self.package_options()))?;
        let read = |line: &str| {
            let mut words = line.split(' ');
            let (features, name) = (words.next()?.split(',').map(String::from).collect(), words.next()?);
            Some((name.into(), Dependency { version: words.next()?.strip_prefix('v')?.into(), features }))
        };
        Ok(String::from_utf8_lossy(&printed).lines().filter_map(read).collect())
    }

    /// Returns the folder with the sources of one of the page's crates.
    pub(super) fn source_of(&self, name: &str) -> Result<Option<PathBuf>, Failure> {
        let printed =
            output(cargo().args(["metadata", "--format-version", "1", "--all-features", "--filter-platform", TARGET]))?;
        let metadata: Value = serde_json::from_slice(&printed)?;
        let package = list(&metadata["packages"]).find(|package| package["name"] == name);
        Ok(package.map(|package| Path::new(text(&package["manifest_path"])).with_file_name("")))
    }

    fn package_options(&self) -> Vec<String> {
        [vec![format!("--package={}", text(&self.package["id"]))], self.features.options()].concat()
    }

    /// Builds the game for this machine.
    pub fn build_program(&self, is_release: bool) -> Result<Program, Failure> {
        self.compile(cargo().arg("build").args(is_release.then_some("--release")))
    }

    /// Returns the options with which cargo chooses this program and its features. None of them contains a space.
    pub fn cargo_options(&self) -> Vec<String> {
        let mut options = self.package_options();
        options.push(format!("--{}={}", self.kind, self.name));
        options
    }

    /// Completes and runs a `cargo build`.
    pub(super) fn compile(&self, build: &mut Command) -> Result<Program, Failure> {
        build.args(self.cargo_options());
        let printed = output(build.arg("--message-format=json-render-diagnostics"))?;
        let messages: Vec<Value> = printed.split(|byte| *byte == b'\n').flat_map(serde_json::from_slice).collect();
        Program::of(&messages).ok_or(Failure::WhichProgram { known: Vec::new() })
    }
}

pub(super) fn list(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

pub(super) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn the_game_is_chosen_as_cargo_run_would_choose_it() {
        let [game, demo, one, two] = [("bin", "game"), ("example", "demo"), ("bin", "one"), ("bin", "two")]
            .map(|(kind, name)| json!({ "kind": [kind], "name": name }));
        let metadata = json!({ "workspace_default_members": ["a"], "packages": [
            { "id": "a", "name": "a", "targets": [game, demo] },
            { "id": "b", "name": "b", "targets": [one, two] },
            { "id": "c", "name": "c", "targets": [one, two], "default_run": "two" },
        ] });
        let find = |package: Option<&str>, example: Option<&str>| {
            let choice =
                Choice { package: package.map(Into::into), example: example.map(Into::into), ..Choice::default() };
            Game::from_metadata(&metadata, &choice).map_or_else(|error| error.to_string(), |game| game.name)
        };
        assert_eq!([find(None, None), find(None, Some("demo")), find(Some("c"), None)], ["game", "demo", "two"]);
        assert!(find(Some("b"), None).contains("-p b --bin one, -p b --bin two"));
    }
}
