//! One cell of the table: three friends who play one game in one kind of room.

use super::games::{CopiesAnnounced, Game, steps_of_crate};
use bevy_quorum::{
    game::*,
    playtest::{Conditions, Guest, Party},
};
use std::time::Duration;

/// A kind of room.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Kind {
    Majority,
    Match,
    Lasting,
    Saved,
}

impl Kind {
    pub const ALL: [Self; 4] = [Self::Majority, Self::Match, Self::Lasting, Self::Saved];

    fn apply_to(self, room: Room) -> Room {
        match self {
            Self::Majority => room,
            Self::Match => room.go_on(GoOn::after(Duration::from_secs(3)).drop_commands()),
            Self::Lasting => room.lasting(),
            Self::Saved => room.saved(),
        }
    }
}

/// Ada opens the room, so she leads it and directs.
pub const ADA: Guest = Guest(0);
pub const BOB: Guest = Guest(1);
pub const CLEO: Guest = Guest(2);
pub const FRIENDS: [Guest; 3] = [ADA, BOB, CLEO];

/// The steps of Ada, Bob and Cleo.
pub type Steps = [u32; 3];

pub struct Cell {
    pub party: Party,
    pub nodes: [NodeId; 3],
    pub game: Game,
    pub kind: Kind,
}

impl Cell {
    /// Gathers the friends, and lets each take one step.
    pub fn new(game: Game, kind: Kind) -> Self {
        // A failing test shows its output, whose last line then names the cell.
        println!("{game:?} in {kind:?}");
        let mut party = Party::new(7, move |app| game.set_up(app))
            .over(Conditions::round_trip(Duration::from_millis(60)))
            .frame(Duration::from_millis(100))
            .without_restores()
            .rooms(move |room| kind.apply_to(room));
        party.gather::<3>();
        game.begin(party.room(ADA));
        let nodes = FRIENDS.map(|friend| party.room(friend).status().node.unwrap());
        let mut cell = Self { party, nodes, game, kind };
        cell.wait(3);
        cell.step(&FRIENDS);
        cell
    }

    pub fn wait(&mut self, seconds: u64) {
        self.party.run_for(Duration::from_secs(seconds));
    }

    pub fn step(&mut self, players: &[Guest]) {
        self.game.step(&mut self.party, players);
    }

    /// Returns whether a player gets into the room's world within ten seconds.
    pub fn gets_inside(&mut self, player: Guest) -> bool {
        let is_inside = self.party.run_until(Duration::from_secs(10), |party| party.room(player).is_caught_up());
        self.wait(2);
        is_inside
    }

    /// Cuts a player off from the others, and waits until each side has noticed that. The host is down meanwhile, or it
    /// would pass each side's work on to the other.
    pub fn cut_off(&mut self, player: Guest) {
        self.party.host().is_down = true;
        self.party.network().partition(&[self.party.address(player)]);
        self.wait(8);
    }

    pub fn heal(&mut self) {
        self.party.network().heal();
        self.party.host().is_down = false;
        self.wait(12);
    }

    pub fn steps_of(&mut self, viewer: Guest, node: NodeId) -> u32 {
        self.game.steps_of(self.party.app(viewer).world_mut(), node)
    }

    pub fn seen_by(&mut self, viewer: Guest) -> Steps {
        self.nodes.map(|node| self.steps_of(viewer, node))
    }

    /// Returns what all running apps show.
    #[track_caller]
    pub fn seen_by_all(&mut self) -> Steps {
        let views = Vec::from_iter(self.party.players().into_iter().map(|player| self.seen_by(player)));
        assert!(views.iter().all(|view| *view == views[0]), "the apps differ: {views:?}");
        views[0]
    }

    /// Returns how far the friends' crates have been pushed, as a player's app shows it.
    pub fn crates_seen_by(&mut self, viewer: Guest) -> Steps {
        [0, 1, 2].map(|lane| steps_of_crate(self.party.app(viewer).world_mut(), lane))
    }

    /// Checks that all running apps show these steps, and that each crate is in front of its player.
    #[track_caller]
    pub fn assert_all_see(&mut self, steps: Steps) {
        assert_eq!(self.seen_by_all(), steps);
        if self.game == Game::Physics {
            for player in self.party.players() {
                assert_eq!(self.crates_seen_by(player), steps, "the crates in the app of {player:?}");
            }
        }
    }

    pub fn quit(&mut self, player: Guest) {
        self.party.leave(player);
        self.party.kill(player);
    }

    /// Returns how many copies Ada, Bob and Cleo have.
    pub fn copies(&self) -> [usize; 3] {
        FRIENDS.map(|friend| self.party.room(friend).copies().len())
    }

    /// Opens a player's only copy in a new app, and returns that app.
    pub fn open_copy(&mut self, player: Guest) -> Guest {
        let announced = self.party.app(player).world().resource::<CopiesAnnounced>().0;
        assert_eq!(announced, 1, "`CopyKept` announces the copy");
        let room = self.party.room(player);
        let copy = room.open_copy(&room.copies()[0], "ws://in.process");
        let reader = self.party.enter(copy);
        assert!(self.gets_inside(reader));
        reader
    }
}
