//! Names for several instances of one generic type, which all derive the same name.
//!
//! A single instance keeps that name. Several get their arguments too, such as `stat<Fire>` and `stat<Ice>`, so that no
//! name depends on the order in which they are registered.

use crate::{mutex::lock, state::ValueType};
use std::{
    collections::BTreeSet,
    sync::{Arc, Mutex},
};

/// Renames `new` and the other instances of its type, if there are any with the same name.
pub(in crate::state) fn tell_apart(types: &mut [Arc<ValueType>], new: &mut ValueType) {
    let (plain, Some((generic, _))) = (new.name, new.layout.type_name.split_once('<')) else { return };
    let is_instance = |other: &ValueType| {
        other.layout.type_name.split_once('<').is_some_and(|(other, _)| other == generic)
            && (other.name == plain || other.name == with_arguments(plain, other))
    };
    for other in types.iter_mut().filter(|other| is_instance(other)) {
        *other = Arc::new(ValueType::clone(other).named(with_arguments(plain, other)));
        *new = new.clone().named(with_arguments(plain, new));
    }
}

/// Appends a type's arguments, without their modules.
fn with_arguments(plain: &str, kind: &ValueType) -> &'static str {
    let full = kind.layout.type_name;
    let arguments = &full[full.find('<').unwrap_or(full.len())..];
    let paths = arguments.split_inclusive(|letter: char| !(letter.is_alphanumeric() || matches!(letter, '_' | ':')));
    let arguments: String = paths.filter_map(|path| path.rsplit("::").next()).collect();
    intern(format!("{plain}{}", arguments.replace(' ', "")))
}

/// Keeps a name for the rest of the program, but only once, however many apps register it.
pub(crate) fn intern(name: String) -> &'static str {
    static NAMES: Mutex<BTreeSet<&str>> = Mutex::new(BTreeSet::new());
    let mut names = lock(&NAMES);
    let name = names.get(name.as_str()).copied().unwrap_or_else(|| name.leak());
    names.insert(name);
    name
}

#[cfg(test)]
mod tests {
    use crate::state::{StateRegistry, ValueType};
    use bevy_ecs::prelude::*;
    use serde::{Deserialize, Serialize};

    #[derive(Component, Serialize, Deserialize)]
    struct Stat<T>(T);

    fn names(types: impl IntoIterator<Item = ValueType>) -> Vec<&'static str> {
        let mut registry = StateRegistry::default();
        types.into_iter().for_each(|kind| registry.add_type(kind));
        registry.types().map(|(_, kind)| kind.name).collect()
    }

    #[test]
    fn only_several_instances_get_their_arguments() {
        let number = || ValueType::foreign_component::<Stat<u32>>("stat");
        let list = ValueType::foreign_component::<Stat<Vec<(String, [u8; 2])>>>("stat");
        let float = ValueType::foreign_component::<Stat<f32>>("stat");
        assert_eq!(names([number()]), ["stat"]);
        assert_eq!(names([number(), list, float]), ["stat<u32>", "stat<Vec<(String,[u8;2])>>", "stat<f32>"]);
        assert_eq!(names([number(), ValueType::foreign_component::<Stat<f32>>("speed")]), ["stat", "speed"]);
    }
}
