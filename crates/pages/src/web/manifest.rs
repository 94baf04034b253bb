//! The pages that the root manifest lists, read through `cargo metadata`.

use super::compiler::{cargo, output};
use crate::failure::Failure;
use serde_json::Value;
use std::path::PathBuf;

/// An example that runs in a browser.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Example {
    /// Its name in cargo, which is also the last part of the page's address.
    pub name: String,
    /// The title that people see.
    pub title: String,
    /// A one-sentence description.
    pub about: String,
    /// Whether this is a test page, which is built only on request and not linked from the front page.
    pub hidden: bool,
    /// A folder with files that the page fetches only when it needs them, relative to the workspace.
    pub files: Option<PathBuf>,
    /// A package whose example `worker` becomes one of those files.
    pub worker: Option<String>,
    /// The features that it needs besides the default ones.
    pub features: Option<String>,
}

/// The workspace metadata needed to build pages.
#[derive(Debug)]
pub struct Manifest {
    /// Every example that runs in a browser. The front page leads to the first.
    pub examples: Vec<Example>,
    /// The packages that contain them.
    pub packages: Vec<String>,
    /// The library's version, which the pages include in error reports.
    pub version: String,
    pub workspace_root: PathBuf,
    pub target_directory: PathBuf,
}

impl Manifest {
    /// Runs `cargo metadata` with the cargo that started this program.
    pub fn read() -> Result<Self, Failure> {
        let printed = output(cargo().args(["metadata", "--no-deps", "--format-version", "1"]))?;
        Self::from_metadata(&serde_json::from_slice(&printed)?)
    }

    fn from_metadata(metadata: &Value) -> Result<Self, Failure> {
        let package = metadata["packages"]
            .as_array()
            .and_then(|packages| packages.iter().find(|package| package["metadata"]["web"].is_object()))
            .ok_or(Failure::Manifest { what: "the list of pages" })?;
        let listed = package["metadata"]["web"]["examples"].as_array();
        let examples = listed.into_iter().flatten().map(Example::from_metadata).collect::<Result<Vec<_>, _>>()?;
        if examples.is_empty() {
            return Err(Failure::Manifest { what: "examples for browsers" });
        }
        let packages = package["metadata"]["web"]["packages"].as_array().into_iter().flatten();
        Ok(Self {
            examples,
            packages: packages.map(|name| text(name, "a package's name")).collect::<Result<_, _>>()?,
            version: text(&package["version"], "the version")?,
            workspace_root: text(&metadata["workspace_root"], "the workspace")?.into(),
            target_directory: text(&metadata["target_directory"], "the target directory")?.into(),
        })
    }

    /// Returns the examples with these names, or all that aren't hidden if `names` is empty.
    pub fn select(&self, names: &[String]) -> Result<Vec<Example>, Failure> {
        if names.is_empty() {
            return Ok(self.examples.iter().filter(|example| !example.hidden).cloned().collect());
        }
        names.iter().map(|name| self.example(name).cloned()).collect()
    }

    fn example(&self, name: &str) -> Result<&Example, Failure> {
        self.examples.iter().find(|example| example.name == name).ok_or_else(|| Failure::UnknownExample {
            name: name.into(),
            known: self.examples.iter().map(|example| example.name.clone()).collect(),
        })
    }
}

impl Example {
    fn from_metadata(metadata: &Value) -> Result<Self, Failure> {
        Ok(Self {
            name: text(&metadata["name"], "an example's name")?,
            title: text(&metadata["title"], "an example's title")?,
            about: text(&metadata["about"], "an example's description (`about`)")?,
            hidden: metadata["hidden"].as_bool().unwrap_or_default(),
            files: metadata["files"].as_str().map(PathBuf::from),
            worker: metadata["worker"].as_str().map(String::from),
            features: metadata["features"].as_str().map(String::from),
        })
    }
}

fn text(value: &Value, what: &'static str) -> Result<String, Failure> {
    value.as_str().map(String::from).ok_or(Failure::Manifest { what })
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn manifest(web: &Value) -> Result<Manifest, Failure> {
        Manifest::from_metadata(&json!({
            "workspace_root": "/",
            "target_directory": "/target",
            "packages": [
                { "name": "xtask", "version": "0.0.0", "metadata": null },
                { "name": "bevy_quorum", "version": "0.1.0", "metadata": { "web": web } },
            ],
        }))
    }

    fn two() -> Manifest {
        manifest(&json!({ "examples": [
            { "name": "whiteboard", "title": "Whiteboard", "about": "Draw together." },
            { "name": "chess", "title": "Chess", "about": "Play together." },
        ] }))
        .expect("a valid manifest")
    }

    #[test]
    fn the_package_with_pages_is_found_among_others() {
        let manifest = two();
        assert_eq!(manifest.version, "0.1.0");
        assert_eq!(manifest.target_directory, PathBuf::from("/target"));
        assert_eq!(manifest.examples[0].title, "Whiteboard");
    }

    #[test]
    fn without_names_all_examples_are_built() {
        assert_eq!(two().select(&[]).expect("known examples").len(), 2);
        let chosen = two().select(&["chess".into()]).expect("a known example");
        assert_eq!(chosen[0].about, "Play together.");
    }

    #[test]
    fn an_example_that_is_not_a_page_is_an_error() {
        let result = two().select(&["simulate".into()]);
        assert!(matches!(result, Err(Failure::UnknownExample { name, .. }) if name == "simulate"));
    }

    #[test]
    fn a_manifest_without_examples_says_how_to_list_them() {
        let error = manifest(&json!({ "examples": [] })).expect_err("nothing is listed");
        assert!(error.to_string().contains("[package.metadata.web]"), "{error}");
        let error = manifest(&json!({ "examples": [{ "name": "chess" }] })).expect_err("a title is missing");
        assert!(error.to_string().contains("an example's title"), "{error}");
    }
}
