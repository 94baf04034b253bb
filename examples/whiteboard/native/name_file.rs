//! Stores this person's name next to their boards, so that the native program asks for it only once.

use crate::board::{Myself, WasAsked};
use bevy::prelude::*;
use std::{fs, path::Path};

const FILE: &str = "name";

/// Uses the name in the folder that contains the boards, and stores any name that is entered in the app.
pub fn keep_name(app: &mut App, boards: &Path) {
    let path = boards.join(FILE);
    if let Ok(name) = fs::read_to_string(&path) {
        app.insert_resource(Myself::called(Some(&name))).insert_resource(WasAsked);
    }
    app.add_systems(Last, move |myself: Res<Myself>| {
        if myself.is_changed()
            && !myself.is_added()
            && let Err(error) = fs::write(&path, myself.0.as_str())
        {
            warn!("your name can't be stored in {}: {error}", path.display());
        }
    });
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn an_entered_name_is_used_at_the_next_start() {
        let boards = tempfile::tempdir().unwrap();
        let start = || {
            let mut app = App::new();
            keep_name(app.insert_resource(Myself::called(None)), boards.path());
            app.update();
            app
        };
        let mut first = start();
        assert!(!start().world().contains_resource::<WasAsked>());
        first.insert_resource(Myself::called(Some("Ada"))).update();
        assert_eq!(start().world().resource::<Myself>().0.as_str(), "Ada");
    }
}
