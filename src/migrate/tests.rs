//! Fails if one of the library's own shared types gets another name or other fields. A world knows a synced type by
//! its Rust name, so even a private one can't be renamed freely.

use crate::{game::*, state::StateRegistry};
use bevy_app::App;
use bevy_ecs::prelude::*;
use bevy_reflect::Reflect;
use bevy_state::{app::StatesPlugin, prelude::*};

#[derive(Component, Reflect, Clone)]
struct Hero;

#[derive(States, Reflect, Clone, Debug, Default, PartialEq, Eq, Hash)]
enum Round {
    #[default]
    Fight,
}

#[derive(Message, Reflect)]
struct Wish;

#[test]
fn the_librarys_stored_types_and_commands_keep_their_names() {
    let mut app = App::new();
    app.add_plugins((StatesPlugin, QuorumPlugins))
        .init_state::<Round>()
        .sync_state::<Round>()
        .sync_hero::<Hero>()
        .sync_setup(|| {})
        .add_player_message::<Wish>()
        .stream(Stream::transform())
        .allow_couch()
        .share_pause();
    let registry = app.world().resource::<StateRegistry>();
    let mut lines = Vec::new();
    for (_, of) in registry.types() {
        // A synced type's version is a hash of its fields.
        lines.push(format!("type {} {} {:08x}\n", of.name, of.version, of.layout.hash.unwrap_or(0)));
    }
    for (name, (oldest, latest)) in registry.commands() {
        lines.push(format!("command {name} {oldest} {latest}\n"));
    }
    lines.sort();
    assert_eq!(
        lines.concat(),
        include_str!("../golden/stored_types.txt"),
        "stored worlds have these; add a line to golden/stored_types.txt, but migrate before you change one"
    );
}
