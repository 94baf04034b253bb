//! What the full names of types and systems say about them.

use bevy_app::AppExit;
use bevy_ecs::{component::ComponentId, prelude::*};
use bevy_utils::prelude::ShortName;
use std::any::type_name;

/// The crates that begin with `bevy_` and whose systems and types are no game's own. Games often have such a name too.
///
/// Stored worlds have hashes of the other components' names, so adding a crate that games have used needs a
/// [migration](crate::migrate::type_hashes).
const ENGINE_CRATES: &str = "a11y android animation anti_alias app asset audio camera camera_controller clipboard color \
    core_pipeline curve derive dev_tools diagnostic ecs egui extract feathers gilrs gizmos gizmos_render gltf image input \
    input_focus light log material math mesh pbr picking platform post_process ptr quorum quorum_avian quorum_devtools reflect \
    remote render scene shader shape solari sprite sprite_render state tasks text time transform transform_interpolation ui \
    ui_render ui_widgets utils window winit world_serialization";

/// Returns the crate of a type or a function.
pub(crate) fn crate_of(name: &str) -> &str {
    let path = name.split(':').next().unwrap_or_default();
    // Bevy names a piped or adapted system like `Pipe(first, second)`.
    path.rsplit(['(', '<', ' ']).next().unwrap_or_default()
}

/// Returns whether a type or a function belongs to Bevy, to avian, to Rust itself or to this library.
pub(super) fn is_engines(name: &str) -> bool {
    let name = crate_of(name);
    let is_listed = |rest: &str| ENGINE_CRATES.split_whitespace().any(|listed| listed == rest);
    name.strip_prefix("bevy_").is_some_and(is_listed) || ["avian2d", "avian3d", "core", "alloc", "std"].contains(&name)
}

pub(super) fn of_component(world: &World, component: ComponentId) -> String {
    world.components().get_name(component).map(|name| name.to_string()).unwrap_or_default()
}

/// Returns the argument of a generic type, if that is the same one as in `Example`.
pub(super) fn argument_of<Example>(name: &str) -> Option<&str> {
    let (generic, _) = type_name::<Example>().split_once('<')?;
    name.strip_prefix(generic)?.strip_prefix('<')?.strip_suffix('>')
}

/// Returns the `T` of a `Messages<T>`.
pub(super) fn message_of(name: &str) -> Option<&str> {
    argument_of::<Messages<AppExit>>(name)
}

/// Returns a name without its modules.
pub(super) fn short(name: &str) -> String {
    // A closure is best known by the function that contains it.
    ShortName(name.trim_end_matches("::{{closure}}")).to_string()
}

#[cfg(all(test, not(target_arch = "wasm32"), feature = "webrtc"))]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use serde_json::Value;
    use std::process::Command;

    #[test]
    fn every_crate_of_bevy_is_listed() {
        let options = ["metadata", "--format-version=1", "--locked", "--filter-platform=host-tuple"];
        let output = Command::new(env!("CARGO")).args(options).output().unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        let metadata: Value = serde_json::from_slice(&output.stdout).unwrap();
        let mut packages = metadata["packages"].as_array().unwrap().iter();
        let engine = packages.find(|package| package["name"] == "bevy_internal").unwrap();
        // This includes the optional ones.
        let dependencies = engine["dependencies"].as_array().unwrap().iter().map(|it| it["name"].as_str().unwrap());
        let missing = Vec::from_iter(dependencies.filter(|name| name.starts_with("bevy_") && !is_engines(name)));
        assert_eq!(missing, [""; 0]);
    }
}
