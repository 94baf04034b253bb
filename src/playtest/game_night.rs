//! Plays whole games at a [`Party`]: gathers players, lets bots play, and checks that everybody sees the same.

use super::{Guest, Party};
use crate::{
    raft::{Dice, Role},
    replicate::app_state::shared_state::{self, SharedState},
};
use bevy_ecs::prelude::*;
use std::{fmt::Debug, time::Duration};

/// How long players may take to join a room, and to agree on its state.
const PATIENCE: Duration = Duration::from_secs(60);
/// How often a bot acts.
const BOT_INTERVAL: Duration = Duration::from_millis(100);
/// The number of differences that a failure shows.
const DIFFERENCES_MAX: usize = 5;

impl Party {
    /// Starts `N` apps. The first opens a new room, and the others join it. Runs the party until all of them are
    /// members, and then for one more second.
    ///
    /// ```
    /// # use bevy_quorum::playtest::Party;
    /// let mut party = Party::new(7, |_| {});
    /// let [ada, bob, cleo] = party.gather();
    /// assert_eq!(party.room(cleo).status().peers.len(), 2);
    /// ```
    ///
    /// # Panics
    /// Panics if that takes longer than a minute.
    pub fn gather<const N: usize>(&mut self) -> [Guest; N] {
        let guests = std::array::from_fn(|number| if number == 0 { self.open() } else { self.join() });
        let is_member = |party: &Self, guest: &Guest| party.room(*guest).status().permission.is_some();
        let everybody = |party: &mut Self| guests.iter().all(|guest| is_member(party, guest));
        assert!(self.run_until(PATIENCE, everybody), "seed {}: somebody can't join", self.seed());
        self.run_for(Duration::from_secs(1));
        guests
    }

    /// Runs the party for `duration`, and calls `bot` for each of the [players](Self::players) ten times a second.
    ///
    /// `bot` gets the party, the player for whom it should act, and a function that returns random numbers. Those
    /// numbers are the same in every run with the same seed.
    ///
    /// ```
    /// use bevy_quorum::{playtest::Party, prelude::*};
    /// use std::time::Duration;
    /// # use serde::{Deserialize, Serialize};
    ///
    /// #[derive(Serialize, Deserialize, Portable)]
    /// struct Shout(String);
    ///
    /// let mut party = Party::new(7, |app| { app.add_command(|_: In<Decided<Shout>>| Ok(())); });
    /// party.gather::<3>();
    /// party.play_for(Duration::from_secs(5), |party, player, random| {
    ///     if random() % 4 == 0 {
    ///         party.room(player).propose(&Shout("hey!".into())).expect("the room is open");
    ///     }
    /// });
    /// # use bevy_ecs::prelude::In;
    /// ```
    pub fn play_for(&mut self, duration: Duration, mut bot: impl FnMut(&mut Self, Guest, &mut dyn FnMut() -> u64)) {
        let (end, mut dice) = (self.now() + duration, Dice::new(self.seed() ^ self.now().0));
        while self.now() < end {
            for player in self.players() {
                bot(self, player, &mut || dice.roll());
            }
            self.run_for(BOT_INTERVAL.min(end - self.now()));
        }
    }

    /// [Crashes](Self::kill) the app that leads the room, and returns its guest. Returns `None` if no player is the
    /// leader.
    pub fn kill_leader(&mut self) -> Option<Guest> {
        let leads = |guest: &Guest| self.node(*guest, |node| node.role() == Role::Leader);
        let leader = self.players().into_iter().find(leads)?;
        self.kill(leader);
        Some(leader)
    }

    /// Checks that all [players](Self::players) see the same, and returns what they see.
    ///
    /// This runs the party until no player has a pending command and all have applied the same commands, for at most a
    /// minute of virtual time. It then compares the players' shared states. Finally, it calls `look` with each player's
    /// world, and returns the result, which must be equal for all players.
    ///
    /// A message that the test has just written isn't sent before the app's next frame, so call
    /// [`run_for`](Self::run_for) first. During a split, the players can't agree: look at each [`app`](Self::app)
    /// instead.
    ///
    /// ```
    /// # use bevy_ecs::prelude::*;
    /// # use bevy_quorum::{playtest::Party, prelude::*};
    /// let mut party = Party::new(7, |_| {});
    /// party.gather::<2>();
    /// assert_eq!(party.agree(|world| world.query::<&SharedId>().iter(world).count()), 0);
    /// ```
    ///
    /// # Panics
    /// Panics if the shared states differ. The message then names the seed, the entity, the component, both values and
    /// the last commands. Also panics if the results of `look` differ, if the minute runs out, or if there is no
    /// player.
    pub fn agree<T: PartialEq + Debug>(&mut self, look: impl Fn(&mut World) -> T) -> T {
        let same_commands = |party: &mut Self| {
            let players = party.players().into_iter();
            let mut progress = players.map(|player| {
                let (room, status) = (party.room(player), party.room(player).status());
                // A command that was proposed in this frame is pending already.
                let is_pending = room.handle().is_some_and(|handle| handle.status().pending > 0);
                (!is_pending).then_some((status.applied, status.commit))
            });
            let first = progress.next().flatten();
            first.is_some_and(|(applied, commit)| applied == commit) && progress.all(|other| other == first)
        };
        let seed = self.seed();
        let settled = self.run_until(PATIENCE, same_commands);
        let players = self.players();
        let stores: Vec<_> = players.iter().map(|player| self.store(*player)).collect();
        for (player, store) in players.iter().zip(&stores) {
            let differences = store.differences(&stores[0], DIFFERENCES_MAX);
            let room = self.room_entity(*player);
            let commands =
                self.app(*player).world().get::<SharedState>(room).map(|it| format!("{:?}", it.lock().recent));
            assert!(
                differences.is_empty(),
                "seed {seed}: player {} and player {} have different states: {}; the last commands were {}",
                player.0,
                players[0].0,
                differences.join("; "),
                commands.unwrap_or_default(),
            );
        }
        assert!(settled, "seed {seed}: the apps haven't carried out the same commands after {PATIENCE:?}");
        let views: Vec<T> = players.iter().map(|player| look(self.app(*player).world_mut())).collect();
        let differs = views.iter().position(|view| *view != views[0]);
        assert!(differs.is_none(), "seed {seed}: the apps show different things: {views:?}");
        views.into_iter().next().expect("an app is running")
    }

    fn store(&mut self, player: Guest) -> crate::state::Store {
        let room = self.room_entity(player);
        shared_state::store(self.app(player).world(), room)
    }
}
