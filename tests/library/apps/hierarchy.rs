//! Parents and children among shared entities.

use bevy_ecs::prelude::*;
use bevy_quorum::{playtest::Rehearsal, prelude::*};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

const ADA: NodeId = NodeId(1);

#[derive(Component, Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, Portable)]
#[component(immutable)]
struct Name(char);

#[derive(Serialize, Deserialize, Clone, Copy, Portable)]
enum Act {
    /// Spawns an entity below another.
    Spawn(char, Option<char>),
    Move(char, char),
    Detach(char),
    Despawn(char),
    /// Spawns a child, and despawns both.
    DespawnWithNewChild(char),
}

fn act(act: In<Decided<Act>>, names: Lookup<Name>, mut room: RoomCommands) -> Result<(), Reject> {
    let find = |name| names.get(&Name(name)).or_reject("there is no such entity");
    match **act {
        Act::Spawn(name, None) => _ = room.spawn(Name(name)),
        Act::Spawn(name, Some(parent)) => _ = room.spawn((Name(name), SharedChildOf(find(parent)?))),
        Act::Move(name, parent) => room.insert(find(name)?, SharedChildOf(find(parent)?)),
        Act::Detach(name) => room.remove::<SharedChildOf>(find(name)?),
        Act::Despawn(name) => room.despawn(find(name)?),
        Act::DespawnWithNewChild(name) => {
            let parent = find(name)?;
            let child = room.spawn((Name('?'), SharedChildOf(parent)));
            room.despawn(parent);
            room.despawn(child);
        }
    }
    Ok(())
}

/// Creates entities, each below the one that follows it in the list.
fn rehearsal(entities: &[(char, Option<char>)]) -> Rehearsal {
    let mut rehearsal = Rehearsal::new(|app| _ = app.replicate::<Name>().replicate::<SharedChildOf>().add_command(act));
    for (name, parent) in entities {
        rehearsal.play(ADA, &Act::Spawn(*name, *parent)).unwrap();
    }
    rehearsal
}

/// Returns the parent of each of the app's entities.
fn parents(rehearsal: &mut Rehearsal) -> BTreeMap<char, Option<char>> {
    let world = rehearsal.app().world_mut();
    let mut entities = world.query::<(&Name, Option<&ChildOf>)>();
    let parent = |parent: &ChildOf| world.get::<Name>(parent.parent()).unwrap().0;
    entities.iter(world).map(|(name, child)| (name.0, child.map(parent))).collect()
}

#[test]
fn the_apps_entities_have_the_same_parents() {
    let mut rehearsal = rehearsal(&[('a', None), ('b', Some('a')), ('c', Some('b')), ('d', None)]);
    rehearsal.play(ADA, &Act::Move('c', 'd')).unwrap();
    rehearsal.play(ADA, &Act::Detach('b')).unwrap();
    assert_eq!(parents(&mut rehearsal), [('a', None), ('b', None), ('c', Some('d')), ('d', None)].into());
}

#[test]
fn children_are_despawned_with_their_parents() {
    let mut rehearsal = rehearsal(&[('a', None), ('b', Some('a')), ('c', Some('b')), ('d', Some('a')), ('e', None)]);
    rehearsal.play(ADA, &Act::Move('d', 'e')).unwrap();
    rehearsal.play(ADA, &Act::Despawn('a')).unwrap();
    assert_eq!(parents(&mut rehearsal), [('d', Some('e')), ('e', None)].into());
    rehearsal.play(ADA, &Act::DespawnWithNewChild('e')).unwrap();
    assert_eq!(parents(&mut rehearsal), BTreeMap::new());
}

#[test]
fn nobody_can_be_their_own_ancestor() {
    let mut rehearsal = rehearsal(&[('a', None), ('b', Some('a')), ('c', Some('b'))]);
    for child in ['a', 'b'] {
        let rejected = rehearsal.play(ADA, &Act::Move(child, 'c')).unwrap_err();
        assert_eq!(rejected.to_string(), "an entity can't be its own parent or ancestor");
    }
    assert_eq!(parents(&mut rehearsal), [('a', None), ('b', Some('a')), ('c', Some('b'))].into());
}

#[test]
fn the_number_of_generations_is_limited() {
    let names: Vec<char> = ('\u{100}'..).take(70).collect();
    let mut rehearsal = rehearsal(&[(names[0], None)]);
    let results = names.windows(2).map(|pair| rehearsal.play(ADA, &Act::Spawn(pair[1], Some(pair[0]))));
    assert_eq!(results.take_while(Result::is_ok).count(), 63);
    // Moving a whole family counts its youngest members, too.
    for (name, parent) in [('a', None), ('b', Some('a'))] {
        rehearsal.play(ADA, &Act::Spawn(name, parent)).unwrap();
    }
    assert!(rehearsal.play(ADA, &Act::Move('a', names[62])).is_err());
    assert!(rehearsal.play(ADA, &Act::Move('a', names[61])).is_ok());
}
