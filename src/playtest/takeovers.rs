//! Tests a game that syncs against changes of director.

use super::{Guest, Party};
use crate::{
    realtime::is_director,
    sync::{SyncCommandsExt, SyncReport},
};
use std::{collections::BTreeSet, time::Duration};

/// How long each director runs the rules.
const TENURE: Duration = Duration::from_secs(3);
/// How long a crashed player stays away. A room of two that needs a majority has to wait for it.
const ABSENCE: Duration = Duration::from_secs(4);
/// How long a room may be without a director.
const PATIENCE: Duration = Duration::from_secs(20);

impl Party {
    /// Tests that a game that [syncs](crate::sync) survives `count` changes of its director, while `bot` plays for
    /// every player as in [`play_for`](Self::play_for).
    ///
    /// Each director runs for three seconds. The changes alternate between two kinds: first the director hands its job
    /// over, and the next time the director crashes, and restarts four seconds later. Afterwards, check what your game
    /// must not lose, such as the sum of all gold.
    ///
    /// ```
    /// use bevy::prelude::*;
    /// use bevy_quorum::{game::*, playtest::Party};
    ///
    /// #[derive(Resource, Reflect, Default)]
    /// struct Frames(u32);
    ///
    /// fn game(app: &mut App) {
    ///     app.init_resource::<Frames>().sync_resource::<Frames>();
    ///     app.add_systems(Update, (|mut frames: ResMut<Frames>| frames.0 += 1).run_if(is_director));
    /// }
    ///
    /// let mut party = Party::new(7, game);
    /// party.gather::<3>();
    /// party.play_with_takeovers(2, |_party, _player, _random| {});
    /// ```
    ///
    /// # Panics
    /// Panics if there are fewer than two players, if no player becomes the director within 20 seconds, or if an app's
    /// [`SyncReport`] has found mistakes. The message lists those mistakes.
    pub fn play_with_takeovers(
        &mut self,
        count: usize,
        mut bot: impl FnMut(&mut Self, Guest, &mut dyn FnMut() -> u64),
    ) {
        assert!(self.players().len() > 1, "a takeover needs at least two players; call `gather` first");
        for takeover in 0..count {
            self.play_for(TENURE, &mut bot);
            self.assert_no_mistakes();
            let former = self.await_director(None);
            if takeover % 2 == 0 {
                self.app(former).world_mut().commands().hand_over_direction();
                self.await_director(Some(former));
            } else {
                self.kill(former);
                self.play_for(ABSENCE, &mut bot);
                self.restart(former);
                self.await_director(None);
            }
        }
        self.play_for(TENURE, &mut bot);
        self.assert_no_mistakes();
    }

    fn await_director(&mut self, former: Option<Guest>) -> Guest {
        let mut director = None;
        self.run_until(PATIENCE, |party| {
            let mut others = party.players().into_iter().filter(|player| Some(*player) != former);
            director =
                others.find(|player| party.app(*player).world_mut().run_system_cached(is_director).unwrap_or(false));
            director.is_some()
        });
        director.unwrap_or_else(|| panic!("seed {}: nobody has taken over after {PATIENCE:?}", self.seed()))
    }

    fn assert_no_mistakes(&mut self) {
        let mut mistakes = BTreeSet::new();
        for player in self.players() {
            let report = self.app(player).world().get_resource::<SyncReport>();
            mistakes.extend(report.into_iter().flat_map(SyncReport::mistakes).map(|mistake| format!("\n- {mistake}")));
        }
        assert!(mistakes.is_empty(), "seed {}: the game has mistakes:{}", self.seed(), String::from_iter(mistakes));
    }
}
