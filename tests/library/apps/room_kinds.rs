//! Runs a test again in a room that carries work, and in one whose players have also played apart and met.

use bevy_app::App;
use bevy_ecs::prelude::*;
use bevy_quorum::{
    playtest::{Conditions, Guest, Party},
    prelude::*,
};
use serde::{Deserialize, Serialize};
use std::{cell::Cell, time::Duration};

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    Strict,
    Lasting,
    AfterMeeting,
}

thread_local! {
    /// The kind of room for the test that this thread runs.
    pub static KIND: Cell<Kind> = const { Cell::new(Kind::Strict) };
}

/// Repeats these tests in the other kinds of room. They have to use [`new_party`] and [`gather`].
macro_rules! in_every_kind_of_room {
    ($($test:ident),* $(,)?) => {
        crate::room_kinds::in_every_kind_of_room!(lasting: Lasting, $($test)*);
        crate::room_kinds::in_every_kind_of_room!(after_meeting: AfterMeeting, $($test)*);
    };
    ($module:ident: $kind:ident, $($test:ident)*) => {
        mod $module {
            use crate::room_kinds::{KIND, Kind};
            $(#[test]
            fn $test() {
                KIND.set(Kind::$kind);
                super::$test();
                KIND.set(Kind::Strict);
            })*
        }
    };
}
pub(crate) use in_every_kind_of_room;

#[derive(Serialize, Deserialize, Portable)]
struct Potter;

#[derive(Resource, Default, Serialize, Deserialize, Portable)]
struct HasMerged(bool);

fn potter(it: In<Decided<Potter>>, mut has_merged: ResMut<HasMerged>) -> Result<(), Reject> {
    has_merged.0 |= it.is_carried();
    Ok(())
}

pub fn new_party(seed: u64, game: impl Fn(&mut App) + 'static) -> Party {
    if KIND.get() == Kind::Strict {
        return Party::new(seed, game);
    }
    Party::new(seed, move |app| game(app.replicate_resource::<HasMerged>().add_command(potter))).rooms(Room::lasting)
}

/// After a meeting, the first guest still leads, and the last one has had its work carried.
pub fn gather<const N: usize>(party: &mut Party) -> [Guest; N] {
    let guests = party.gather();
    if let (Kind::AfterMeeting, &[first, .., last]) = (KIND.get(), &guests[..]) {
        party.network().partition(&[party.address(last)]);
        [first, first, last].into_iter().for_each(|guest| _ = party.room(guest).propose(&Potter).unwrap());
        party.run_for(Duration::from_secs(4));
        party.network().heal();
        assert!(party.run_until(Duration::from_secs(20), |party| party.app(last).world().resource::<HasMerged>().0));
        party.run_for(Duration::from_secs(2));
    }
    guests
}

/// Returns a [trio](crate::things::trio) in the test's kind of room.
pub fn trio(game: impl Fn(&mut App) + 'static) -> (Party, [Guest; 3]) {
    let mut party = new_party(7, game).without_restores().over(Conditions::round_trip(Duration::from_millis(100)));
    let guests = gather(&mut party);
    party.run_for(Duration::from_secs(1));
    (party, guests)
}
