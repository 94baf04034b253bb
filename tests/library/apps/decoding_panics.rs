//! A game whose own `Deserialize` or `migrate` panics. Others choose the bytes, so that must not end anybody's app.

use bevy_app::App;
use bevy_ecs::prelude::*;
use bevy_quorum::{
    playtest::{Guest, Party},
    prelude::*,
    raft::Config,
    replicate::Archive,
    room::StateError,
    state::Archived,
};
use serde::{Deserialize, Serialize};
use std::{cell::Cell, time::Duration};

const SECOND: Duration = Duration::from_secs(1);
const UNLUCKY: u8 = 13;

/// A command and a whisper. Decoding [`UNLUCKY`] panics, and so does every migration.
#[derive(Resource, Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(from = "u8")]
struct Fragile<const VERSION: u16 = 0>(u8);

impl<const VERSION: u16> From<u8> for Fragile<VERSION> {
    fn from(number: u8) -> Self {
        assert_ne!(number, UNLUCKY, "this decoder panics on purpose");
        Self(number)
    }
}

impl<const VERSION: u16> Portable for Fragile<VERSION> {
    const NAME: &'static str = "number";
    const VERSION: u16 = VERSION;
    const OLDEST: u16 = 0;

    fn migrate(_: u16, _: &[u8]) -> Option<Self> {
        panic!("this migration panics on purpose")
    }
}

/// The same in a build that decodes every number.
#[derive(Resource, Default, Serialize, Deserialize, Portable)]
#[portable(name = "number")]
struct Sturdy(u8);

/// The numbers of an app's events, and what became of its proposals.
#[derive(Resource, Default)]
struct Seen {
    numbers: Vec<u8>,
    restored: Vec<u8>,
    outcomes: Vec<String>,
}

fn game<const VERSION: u16>(app: &mut App) {
    app.add_command(|_: In<Decided<Fragile<VERSION>>>| Ok(()))
        .add_command(|_: In<Decided<Archived>>| Ok(()))
        .add_whisper::<Fragile<VERSION>>()
        .init_resource::<Seen>()
        .add_observer(|it: On<Committed<Fragile<VERSION>>>, mut seen: ResMut<Seen>| seen.numbers.push(it.value.0))
        .add_observer(|it: On<Whispered<Fragile<VERSION>>>, mut seen: ResMut<Seen>| seen.numbers.push(it.value.0))
        .add_observer(|it: On<Restored<Fragile<VERSION>>>, mut seen: ResMut<Seen>| seen.restored.push(it.value.0))
        .add_observer(|settled: On<Settled>, mut seen: ResMut<Seen>| {
            seen.outcomes.push(match &settled.outcome {
                Outcome::Rejected { reason, .. } => reason.to_string(),
                Outcome::Committed(_) => "committed".to_owned(),
                other => format!("{other:?}"),
            });
        });
}

fn seen(party: &mut Party, guest: Guest) -> &Seen {
    party.app(guest).world().resource()
}

fn propose(party: &mut Party, guest: Guest, numbers: impl IntoIterator<Item = u8>) {
    for number in numbers {
        party.room(guest).propose(&Sturdy(number)).unwrap();
    }
    party.run_for(SECOND);
}

/// Every app rejects such a command with this reason. It is part of snapshots, so all releases must use the same words.
const PANICKED: &str = "the command's handler panicked";

#[test]
fn a_viewers_whisper_whose_decoder_panics_is_dropped() {
    let mut party = Party::new(1, game::<0>);
    let [host] = party.gather();
    let invitation = party.room(host).invitation().unwrap().clone();
    let viewer = party.join_with(&invitation.with_permission(Permission::Viewer).unwrap());
    party.run_for(SECOND * 3);
    for number in [1, UNLUCKY, 2] {
        party.room(viewer).whisper(&Sturdy(number)).unwrap();
        party.run_for(SECOND);
    }
    assert_eq!(seen(&mut party, host).numbers, [1, 2]);
}

#[test]
fn a_whisper_or_a_message_whose_observer_panics_is_dropped() {
    use bevy_quorum::replicate::Received;

    let mut party = Party::new(1, |app| {
        app.add_whisper::<Sturdy>().add_private_message::<Sturdy>().init_resource::<Seen>();
        app.add_observer(|it: On<Whispered<Sturdy>>, mut seen: ResMut<Seen>| seen.numbers.push(12 / it.value.0));
        // This one panics later, in a command.
        app.add_observer(|it: On<Received<Sturdy>>, mut commands: Commands| {
            let number = it.value.0;
            commands.queue(move |world: &mut World| world.resource_mut::<Seen>().numbers.push(60 / number));
        });
    });
    let [host, guest] = party.gather();
    for number in [1, 0, 2] {
        party.room(guest).whisper(&Sturdy(number)).unwrap();
        party.run_for(SECOND);
        party.room(guest).send_to(party.room(host).status().node.unwrap(), &Sturdy(number)).unwrap();
        party.run_for(SECOND);
    }
    assert_eq!(seen(&mut party, host).numbers, [12, 60, 6, 30]);
}

#[test]
fn a_command_whose_decoder_panics_is_rejected_by_everybody() {
    let mut party = Party::new(2, game::<0>);
    let [_, author, _] = party.gather();
    propose(&mut party, author, [1, UNLUCKY, 2]);
    assert_eq!(party.agree(|world| world.resource::<Seen>().numbers.clone()), [1, 2]);
    assert_eq!(seen(&mut party, author).outcomes, ["committed", PANICKED, "committed"]);
}

#[test]
fn a_command_whose_migration_panics_is_rejected_by_everybody() {
    let mut party = Party::new(3, game::<1>);
    let [_, author, _] = party.gather();
    propose(&mut party, author, [1]);
    assert!(party.agree(|world| world.resource::<Seen>().numbers.is_empty()));
    assert_eq!(seen(&mut party, author).outcomes, [PANICKED]);
}

#[test]
fn an_app_starts_although_the_decoder_of_a_command_in_its_outbox_panics() {
    let mut party = Party::new(4, game::<0>);
    let [_, author, _] = party.gather();
    party.network().partition(&[party.address(author)]);
    propose(&mut party, author, [UNLUCKY, 2]);
    party.kill(author);
    party.network().heal();
    party.restart(author);
    assert!(party.run_until(SECOND * 30, |party| seen(party, author).outcomes.len() == 2));
    let Seen { restored, outcomes, .. } = seen(&mut party, author);
    assert_eq!(*restored, [2]);
    assert_eq!(*outcomes, [PANICKED, "committed"]);
}

#[test]
fn an_archived_command_whose_decoder_panics_cannot_be_opened() {
    let mut party = Party::new(5, game::<0>);
    let [host] = party.gather();
    propose(&mut party, host, [1, UNLUCKY, 2]);
    let world = party.app(host).world_mut();
    let commands = world.query::<&Archive>().single(world).unwrap().commands();
    assert!(commands.iter().filter_map(|command| command.open::<Fragile>()).eq([Fragile(1), Fragile(2)]));
    assert!(commands.iter().all(|command| command.open::<Fragile<1>>().is_none()));
}

/// Stores a snapshot with [`UNLUCKY`], and returns the state of the room after another build has opened it.
fn opened_by<const VERSION: u16>() -> RoomState {
    let is_first = Cell::new(true);
    let game = move |app: &mut App| {
        if is_first.take() {
            app.replicate_resource::<Sturdy>().add_command(|set: In<Decided<Sturdy>>, mut number: ResMut<Sturdy>| {
                number.0 = set.value.0;
                Ok(())
            });
        } else {
            app.replicate_resource::<Fragile<VERSION>>();
        }
    };
    let mut party = Party::new(6, game).config(Config { mark_entries: 20, tail_bytes: 256, ..Config::default() });
    let [host] = party.gather();
    propose(&mut party, host, [UNLUCKY; 50]);
    party.kill(host);
    party.restart(host);
    party.run_for(SECOND);
    let world = party.app(host).world_mut();
    world.query::<&RoomState>().single(world).unwrap().clone()
}

#[test]
fn a_room_fails_with_the_name_of_a_value_whose_decoder_or_migration_panics() {
    for state in [opened_by::<0>(), opened_by::<1>()] {
        let RoomState::Failed(error) = state else { panic!("{state:?}") };
        let unreadable = StateError::Unreadable { name: "number", version: 0 };
        assert!(error.to_string().contains(&unreadable.to_string()), "{error}");
    }
}
