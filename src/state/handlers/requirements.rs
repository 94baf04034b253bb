//! Gives the handlers' world the game's required components, but not their hooks.

use crate::state::{StateRegistry, StateWorld};
use bevy_ecs::{lifecycle::ComponentHooks, prelude::*};

/// Registers all components with a new world. Returns for each type the other registered ones that it requires.
pub(in crate::state) fn prepare(world: &mut World, registry: &StateRegistry) -> Vec<Vec<usize>> {
    registry.requirements.iter().for_each(|register| register(world));
    let mut all = Vec::new();
    for (_, of) in registry.types() {
        let required = of.access.required(world);
        // Hooks belong to the app: they may load a model, or read a resource that this world lacks.
        for type_id in required.iter().chain([&of.type_id]).filter(|_| !of.is_resource) {
            let component = world.components().get_id(*type_id);
            if let Some(hooks) = component.and_then(|component| world.register_component_hooks_by_id(component)) {
                *hooks = ComponentHooks::default();
            }
        }
        // Handlers can't give an entity an opaque component, so the state doesn't tell whether it was removed.
        let kind = |type_id| if of.is_opaque { registry.by_type(type_id) } else { registry.typed(type_id) };
        all.push(required.into_iter().filter_map(kind).collect());
    }
    all
}

impl StateWorld {
    /// Warns about the requirements between shared components that only the app has. Bevy doesn't give out their constructors.
    pub fn log_missing_requirements(&self, app: &mut World) {
        for (kind, of) in self.registry.types().filter(|(_, of)| !of.is_opaque) {
            let in_app = of.access.required(app).into_iter().filter_map(|type_id| self.registry.typed(type_id));
            for missing in in_app.filter(|required| !self.required[kind].contains(required)) {
                let required = self.registry.get(missing).layout.type_name;
                tracing::warn!(
                    "handlers don't know that `{}` requires `{required}`; write `#[require]`, or call \
                     `replicate_required` instead of `register_required_components`",
                    of.layout.type_name
                );
            }
        }
    }
}
