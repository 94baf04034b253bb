//! Real avian bodies in parties with virtual time.
#![allow(clippy::unwrap_used)]

mod flat;
mod stack;
#[allow(dead_code, reason = "the library's tests use the rest")]
#[path = "../../../tests/library/apps/things.rs"]
mod things;
mod vehicles;

use bevy_quorum_avian::*;
use things::*;

#[derive(Clone, Copy, Serialize, Deserialize)]
enum Kind {
    Hero,
    Loose,
    Platform,
}

#[derive(Serialize, Deserialize, Portable)]
struct Spawn(u32, Kind, Vec3);

#[derive(Serialize, Deserialize, Portable)]
struct Destroy(SharedId);

fn rules(app: &mut App) {
    app.add_plugins((TaskPoolPlugin::default(), TransformPlugin)).replicate::<Thing>();
    app.add_command(|destroy: In<Decided<Destroy>>, mut room: RoomCommands| {
        room.despawn(destroy.value.0);
        Ok(())
    });
    app.add_command(|spawn: In<Decided<Spawn>>, mut room: RoomCommands| {
        let Spawn(number, kind, at) = *spawn.value;
        let id = room.spawn((Thing(number), Transform::from_translation(at)));
        match kind {
            Kind::Hero => room.insert(id, (CharacterBody, Owner::fixed(spawn.author))),
            Kind::Loose => room.insert(id, (LooseBody, Owner::adoptable(spawn.author))),
            Kind::Platform => room.insert(id, PlatformBody),
        }
        Ok(())
    });
}

/// Spawns things with the numbers from zero on.
fn build(party: &mut Party, things: &[(Guest, Kind, f32, f32)]) {
    things
        .iter()
        .zip(0..)
        .for_each(|(&(guest, kind, x, y), it)| party.propose(guest, Spawn(it, kind, vec3(x, y, 0.0))));
    party.run_for(ms(1_500));
}
