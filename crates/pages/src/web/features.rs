//! Chooses the features of a game's page. Games often enable some by default that work only in a program.

use super::{
    Profile,
    game::{list, text},
};
use serde_json::Value;
use std::collections::BTreeSet;

/// Bevy's features that don't compile for pages.
pub const NATIVE_ONLY: [&str; 2] = ["file_watcher", "embedded_watcher"];

#[derive(Clone, Debug, PartialEq)]
pub struct Features {
    pub has_defaults: bool,
    pub named: BTreeSet<String>,
}

impl Features {
    /// Returns cargo's options. None of them contains a space.
    pub fn options(&self) -> Vec<String> {
        let named = self.named.iter().map(|feature| format!("--features={feature}"));
        named.chain((!self.has_defaults).then(|| "--no-default-features".into())).collect()
    }

    /// Adds what the package's metadata tells Bevy's own tool about pages. More specific tables count more.
    pub fn add_bevy_cli_settings(&mut self, package: &Value, profile: Profile) {
        let web = &package["metadata"]["bevy_cli"]["web"];
        let tables = [&web[if profile == Profile::Web { "release" } else { "dev" }], web];
        let defaults =
            tables.iter().find_map(|table| table["default-features"].as_bool().or(table["default_features"].as_bool()));
        self.has_defaults &= defaults.unwrap_or(true);
        self.named.extend(tables.iter().flat_map(|table| list(&table["features"])).map(|name| text(name).to_owned()));
    }

    /// Replaces each feature that leads to a native one with its other parts. Returns those that it has left out.
    pub fn drop_native(&mut self, package: &Value) -> BTreeSet<String> {
        let parts = |feature: &str| Vec::from_iter(list(&package["features"][feature]).map(text)).into_iter();
        let leads_to_native = |feature: &str| {
            let mut seen = BTreeSet::new();
            let mut unvisited = vec![feature];
            while let Some(next) = unvisited.pop() {
                unvisited.extend(parts(next).filter(|part| seen.insert(*part)));
            }
            seen.into_iter().chain([feature]).any(is_native)
        };
        let mut wanted = Vec::from_iter(std::mem::take(&mut self.named));
        if self.has_defaults && leads_to_native("default") {
            self.has_defaults = false;
            wanted.extend(parts("default").map(String::from));
        }
        let mut dropped = BTreeSet::new();
        while let Some(feature) = wanted.pop() {
            if !leads_to_native(&feature) {
                self.named.insert(feature);
            } else if dropped.insert(feature.clone()) {
                wanted.extend(parts(&feature).map(String::from));
            }
        }
        // Cargo's command line can't name an optional dependency, which only a dropped feature's code uses anyway.
        self.named.retain(|feature| !feature.starts_with("dep:"));
        dropped
    }
}

fn is_native(feature: &str) -> bool {
    feature.split_once('/').is_some_and(|(_, name)| NATIVE_ONLY.contains(&name))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_page_keeps_every_feature_that_it_can_and_obeys_the_settings_for_bevys_tool() {
        let features = json!({
        "default": ["dev_native", "music", "dep:console"],
        "dev_native": ["dev", "bevy/file_watcher", "bevy/trace", "dep:editor"],
        "dev": ["bevy/dynamic_linking"],
        "music": [],
        });
        let settings = json!({ "bevy_cli": { "web": { "default-features": false, "dev": { "features": ["dev"] } } } });
        for (metadata, profile, expected) in [
            (&Value::Null, Profile::Web, &["bevy/trace", "dev", "music"][..]),
            (&settings, Profile::WebTest, &["dev"]),
            (&settings, Profile::Web, &[]),
        ] {
            let package = json!({ "features": features, "metadata": metadata });
            let mut chosen = Features { has_defaults: true, named: BTreeSet::new() };
            chosen.add_bevy_cli_settings(&package, profile);
            chosen.drop_native(&package);
            assert!(!chosen.has_defaults && chosen.named.iter().eq(expected), "{chosen:?}");
        }
    }
}
