//! Peers in a room with streams.

use super::{
    Contender, Setup,
    position::{self, Number, Position},
};
use bevy::prelude::*;
use bevy_quorum::{
    playtest::{Guest, Party},
    prelude::*,
    realtime::*,
};
use serde::{Deserialize, Serialize};
use std::time::Duration;

pub struct Game {
    pub party: Party,
    frame: Duration,
}

#[derive(Serialize, Deserialize, Portable)]
struct Fill(usize);

fn fill(fill: In<Decided<Fill>>, mut room: RoomCommands) -> Result<(), Reject> {
    (0..fill.value.0).for_each(|number| _ = room.spawn((position::entity(number), Owner::fixed(fill.author))));
    Ok(())
}

impl Contender for Game {
    fn start(setup: Setup) -> Self {
        // Streams always hold samples back. Without interpolation, they only don't blend them.
        let blend: fn(&Position, &Position, f32) -> Position = if setup.interpolates {
            |from, to, part| Position(from.0.lerp(to.0, part))
        } else {
            |from, to, part| if part < 0.25 { *from } else { *to }
        };
        let game = move |app: &mut App| {
            app.stream(
                Stream::new(blend).packed(|position| (*position).into(), |bytes, position| *position = bytes.into()),
            );
            app.insert_resource(StreamBudget(u32::MAX))
                .replicate::<Number>()
                .add_command(fill)
                .add_systems(Update, position::fly);
        };
        let mut party = Party::new(7, game).without_restores().frame(setup.frame());
        let owner = party.open();
        (0..setup.receivers).for_each(|_| _ = party.join());
        party.run_for(Duration::from_secs(10));
        party.room(owner).propose(&Fill(setup.entities)).expect("the room is open");
        party.run_for(Duration::from_secs(2));
        Self { party, frame: setup.frame() }
    }

    fn update(&mut self) {
        self.party.run_for(self.frame);
    }

    fn app(&mut self, number: usize) -> &mut App {
        self.party.app(Guest(number))
    }

    fn bytes_sent(&self) -> u64 {
        self.party.network().bytes_sent()
    }
}
