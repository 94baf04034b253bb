//! Compares the states of all running players at one index of the log, and then what they show.

use super::{super::protocol::Order, players::Players, views::Views};
use bevy_quorum::prelude::LogIndex;
use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};

/// A player that is catching up doesn't answer, so the question is repeated.
const REPEAT_INTERVAL: Duration = Duration::from_secs(2);
const TIMEOUT: Duration = Duration::from_secs(45);
/// The number of hexadecimal digits of a digest that people see.
const SHOWN: usize = 12;

pub struct Comparison {
    began: Instant,
    asked: u32,
    /// The digests at each index, by player.
    answers: BTreeMap<LogIndex, BTreeMap<usize, String>>,
    pub views: Views,
}

/// The result of a comparison.
#[derive(Clone, Debug)]
pub struct Verdict {
    pub index: Option<LogIndex>,
    pub is_good: bool,
    pub text: String,
}

impl Comparison {
    pub fn new() -> Self {
        Self { began: Instant::now(), asked: 0, answers: BTreeMap::new(), views: Views::default() }
    }

    pub fn answer(&mut self, player: usize, index: LogIndex, digest: String) {
        self.answers.entry(index).or_default().insert(player, digest);
    }

    /// Returns the verdict once there is one.
    pub fn step(&mut self, players: &mut Players) -> Option<Verdict> {
        let running: Vec<_> = players.running().filter(|it| !it.figures.has_failed).map(|it| it.number).collect();
        let bad = |text: String| Some(Verdict { index: None, is_good: false, text });
        if running.is_empty() {
            return bad("The states can't be compared, because no player is in the room.".into());
        }
        // Branches have different states at one index.
        let branch = |number: &usize| players.all[number - 1].figures.term.branch();
        if running.iter().any(|number| branch(number) != branch(&running[0])) {
            self.answers.clear();
        }
        if let Some((index, digests)) =
            self.answers.iter().find(|(_, all)| running.iter().all(|it| all.contains_key(it)))
        {
            let verdict = Verdict::of(*index, digests);
            match if verdict.is_good { self.views.step(players, &running) } else { Some(Ok(())) } {
                Some(Ok(())) => return Some(verdict),
                Some(Err(text)) => return Some(Verdict { is_good: false, text, ..verdict }),
                None => {}
            }
        }
        if self.began.elapsed() > TIMEOUT {
            let problems =
                players.running().filter_map(|it| Some(format!(" {}: {}.", it.name(), it.figures.problem.as_ref()?)));
            return bad(format!(
                "The states can't be compared, because not all players answer.{}",
                problems.collect::<String>()
            ));
        }
        if self.began.elapsed() >= REPEAT_INTERVAL * self.asked {
            players.all[running[self.asked as usize % running.len()] - 1].order(Order::RequestDigest);
            self.asked += 1;
        }
        None
    }
}

impl Verdict {
    fn of(index: LogIndex, digests: &BTreeMap<usize, String>) -> Self {
        let is_good = digests.values().min() == digests.values().max();
        let mut shown =
            digests.iter().map(|(number, digest)| (crate::name(*number), digest.get(..SHOWN).unwrap_or(digest)));
        let text = if is_good {
            let digest = shown.next().unwrap_or_default().1;
            format!("The states agree at index {index}: {} of {0} players have {digest}.", digests.len())
        } else {
            let all: Vec<_> = shown.map(|(name, digest)| format!("{name} has {digest}")).collect();
            format!("The states differ at index {index}: {}.", all.join(", "))
        };
        Self { index: Some(index), is_good, text }
    }
}
