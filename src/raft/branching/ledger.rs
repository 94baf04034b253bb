//! The ledger: which kept commands a branch has decided. Unlike sessions, it outlives memberships and never forgets.

use crate::raft::{
    ClientSessions, Command, CutoffNote, Decision, Entry, IdRange, Kept, KeptId, KeptIds, LogIndex, LogPosition,
    LogTime, Membership, NodeId, Permission, Serial,
};
use bincode::{config::standard, serde as codec};
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, VecDeque},
    time::Duration,
};

/// The maximum number of runs in a ledger.
const RUNS_MAX: usize = 65_536;
/// The number of rulings that it remembers.
const RULINGS_MAX: usize = 1_024;

/// When and how a room goes on without a majority.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Rule {
    pub patience_ms: u32,
    pub even_offline: bool,
    pub drops_commands: bool,
}

impl Rule {
    pub fn patience(self) -> Duration {
        Duration::from_millis(self.patience_ms.into())
    }
}

/// The command that begins a branch. If a member proposes it, it only begins the [`Chronicle`], and an owner's also
/// changes the rule.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Founding {
    pub rule: Rule,
    /// Whether the founder replaces a lost majority, instead of only having restarted.
    pub takes_over: bool,
    /// The last entry that the branch shares with its parent.
    pub fork: LogPosition,
}

impl Founding {
    pub const NAME: &str = "room:branch";
    /// No member has this id, so only a leader can append such a command.
    pub const AUTHOR: NodeId = NodeId(0);
    /// The envelope of a game's command with that name.
    const ENVELOPE: &[u8] = b"\x0broom:branch\0\0";
    /// Follows the fields, except in the logs of release 4. Those have to keep their effects.
    const WITH_CHRONICLE: u8 = 1;

    pub fn seal(self) -> Bytes {
        let fields = codec::encode_to_vec((self, Self::WITH_CHRONICLE), standard()).expect("numbers always encode");
        [Self::ENVELOPE, &fields].concat().into()
    }

    /// Returns the rule in a founding that begins the [`Chronicle`].
    pub fn chronicled_rule(body: &[u8]) -> Option<Rule> {
        let fields = body.strip_prefix(Self::ENVELOPE)?;
        let ((founding, mark), _): ((Self, u8), _) = codec::decode_from_slice(fields, standard()).ok()?;
        (mark == Self::WITH_CHRONICLE).then_some(founding.rule)
    }

    pub fn open(body: &[u8]) -> Option<Self> {
        codec::decode_from_slice(body.strip_prefix(Self::ENVELOPE)?, standard()).ok().map(|(founding, _)| founding)
    }
}

/// The random id of an owner's decision about somebody's rights. As a command, it says that the branch has had that
/// decision, so that the owner doesn't repeat it after a newer one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Ruling(pub u64);

impl Ruling {
    const ENVELOPE: &[u8] = b"\x0broom:ruling\0\0";

    pub fn seal(self) -> Bytes {
        [Self::ENVELOPE, &self.0.to_le_bytes()].concat().into()
    }

    pub fn open(body: &[u8]) -> Option<Self> {
        Some(Self(u64::from_le_bytes(body.strip_prefix(Self::ENVELOPE)?.try_into().ok()?)))
    }
}

/// What a branch records to give its commands their [`Past`](crate::raft::Past), and about its owners' rulings.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Chronicle {
    /// Whether the rule has ever been to carry work. From then on, dice and ids don't depend on the branch.
    pub carries_work: bool,
    /// The depth of the commands that are given now.
    pub depth: u32,
    /// When the last of those was given.
    pub worked_at: LogTime,
    /// The number of all rulings and cutoffs, and the latest rulings. Cutoffs raise the rank because few nodes can carry
    /// what precedes them.
    pub ruling_count: u32,
    pub rulings: VecDeque<Ruling>,
}

impl Chronicle {
    fn add_ruling(&mut self, ruling: Ruling) {
        if !self.rulings.contains(&ruling) {
            self.ruling_count = self.ruling_count.saturating_add(1);
            self.rulings.push_front(ruling);
            self.rulings.truncate(RULINGS_MAX);
        }
    }

    fn add_command(&mut self, kept: &Kept, time: LogTime) {
        match kept.past {
            Some(past) => self.depth = self.depth.max(past.depth.saturating_add(1)),
            None if kept.serial.is_lasting() => self.worked_at = time,
            None => {}
        }
    }
}

/// A part of the room's state, identical on every replica of a branch.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Ledger {
    pub rule: Rule,
    /// The number of takeovers that have led to this branch.
    pub generation: u32,
    /// The last entry from before the rule.
    pub start: LogPosition,
    /// The last decided serial in each of an author's runs.
    runs: BTreeMap<(NodeId, u64), Serial>,
    /// `None` while only release 4 has written the log. Snapshots encode it after the other fields.
    #[serde(skip)]
    pub chronicle: Option<Chronicle>,
}

impl Ledger {
    /// Returns all commands for which [`has`](Self::has) returns `true`.
    pub fn ids(&self) -> KeptIds {
        self.runs.iter().map(|(&(author, _), &last)| IdRange { author, first: last.start_of_run(), last }).collect()
    }

    /// Returns the weight of all that players have done. Of two branches, the one with more also has more that the other lacks.
    pub fn work(&self) -> u64 {
        let count = |last: Serial| match last.run() {
            0 => last.0,
            _ if last.is_lasting() => last.number() + 1,
            _ => 0,
        };
        self.runs.values().map(|last| count(*last).saturating_mul(last.weight())).fold(0, u64::saturating_add)
    }

    /// Returns whether the branch has decided the command with this id, or a later one of its run.
    pub fn has(&self, (author, serial): KeptId) -> bool {
        self.runs.get(&(author, serial.run())).is_some_and(|last| *last >= serial)
    }

    /// Returns whether the branch has decided a command. Its author's session may have ended before the ledger began.
    pub fn covers(&self, kept: &Kept) -> bool {
        self.has(kept.id()) || self.starts_after(kept)
    }

    fn starts_after(&self, kept: &Kept) -> bool {
        let Some(origin) = kept.origin else { return false };
        // The two logs of a stored pair may differ at the same index, so only the author's serials can tell.
        let has_parted = origin.term.branch() != self.start.term.branch() && self.runs.contains_key(&(kept.author, 0));
        origin.term <= self.start.term && origin.index <= self.start.index && !has_parted
    }

    /// Returns whether this ledger has all commands from before the rule of a branch whose log began after `base`.
    pub fn includes_run_zero(&self, other: Option<&Self>, base: LogIndex) -> bool {
        // Run zero begins with the sessions, which also count commands that aren't kept.
        let has_same_start = other.is_some_and(|other| other.start == self.start);
        let unlogged = other.map_or(base, |other| other.start.index.min(base));
        let mut runs = other.iter().flat_map(|other| &other.runs).filter(|((_, run), _)| has_same_start && *run == 0);
        unlogged <= self.start.index && runs.all(|((author, _), last)| self.has((*author, *last)))
    }

    /// Decides whether a kept command counts. If so, remembers it.
    pub fn decide(&mut self, kept: &Kept, membership: &Membership) -> bool {
        let run = (kept.author, kept.serial.run());
        // Removing an editor renews the invitations, so its commands name earlier ones.
        let is_permitted = kept.invitations == membership.invitations.fingerprint() || membership.may_edit(kept.author);
        let (is_full, is_shared) = (self.is_full(), self.starts_after(kept));
        let slot = self.runs.get_mut(&run);
        let last = slot.as_deref().copied();
        if last.is_none() && is_full {
            return is_permitted && !kept.is_carried;
        }
        let is_next = !kept.serial.is_lasting() || kept.serial.number() == last.map_or(0, |last| last.number() + 1);
        let counts = is_permitted && is_next && !is_shared && last < Some(kept.serial);
        match slot {
            Some(last) if counts => *last = kept.serial,
            None if counts => _ = self.runs.insert(run, kept.serial),
            _ => {}
        }
        counts
    }

    /// Returns whether further runs go unrecorded. Their commands count, but can't be carried.
    pub fn is_full(&self) -> bool {
        self.runs.len() >= RUNS_MAX
    }

    pub(in crate::raft) fn is_valid(&self) -> bool {
        self.runs.len() <= RUNS_MAX
            && self.chronicle.as_ref().is_none_or(|chronicle| chronicle.rulings.len() <= RULINGS_MAX)
            && self.runs.iter().all(|((_, run), last)| *last < Serial::MAX && last.run() == *run)
    }

    fn begin_chronicle(&mut self, founding: &[u8], time: LogTime) {
        if let Some(rule) = Founding::chronicled_rule(founding) {
            let chronicle =
                self.chronicle.get_or_insert(Chronicle { depth: 1, worked_at: time, ..Chronicle::default() });
            chronicle.carries_work |= !rule.drops_commands;
        }
    }

    pub(in crate::raft) fn forget_runs(&mut self) {
        self.runs.clear();
    }
}

impl Serial {
    /// The weight of a player's command or message. A sign of play stands for about a second, and has a weight of one.
    pub(crate) const COMMAND_WEIGHT: u64 = 60;

    fn weight(self) -> u64 {
        if self.is_sign_of_play() { 1 } else { Self::COMMAND_WEIGHT }
    }
}

impl KeptIds {
    /// Returns how much work these commands are, as [`Ledger::work`] counts it.
    pub fn weight(&self) -> u64 {
        let weigh = |range: IdRange| (range.last.0 - range.first.0 + 1).saturating_mul(range.first.weight());
        self.ranges().map(weigh).fold(0, u64::saturating_add)
    }
}

impl ClientSessions {
    /// Decides whether the command of an entry from a branching term counts.
    pub(in crate::raft) fn decide_on_branch(
        &mut self,
        entry: &Entry,
        command: &Command,
        membership: &Membership,
    ) -> bool {
        let founding = Founding::open(&command.body);
        if command.author == Founding::AUTHOR {
            let chronicle = self.ledger.as_mut().and_then(|ledger| ledger.chronicle.as_mut());
            if let Some(chronicle) = chronicle.filter(|_| CutoffNote::in_entry(entry).is_some()) {
                chronicle.ruling_count = chronicle.ruling_count.saturating_add(1);
            }
            return founding
                .map(|founding| self.begin_branch(founding).begin_chronicle(&command.body, entry.time))
                .is_some();
        }
        let decision = Decision { index: entry.index, rejection: None };
        let is_next = self.of_mut(command.author).is_some_and(|it| it.decide(command.serial, entry.time, decision));
        let permission = membership.members.get(&command.author).map(|member| member.permission);
        let Some(ledger) = self.ledger.as_mut().filter(|_| is_next && permission >= Some(Permission::Editor)) else {
            return false;
        };
        if let Some(founding) = founding.filter(|_| permission == Some(Permission::Owner)) {
            ledger.rule = founding.rule;
        }
        let Some((kept, _)) = Kept::header(&command.body) else {
            ledger.begin_chronicle(&command.body, entry.time);
            let ruling = Ruling::open(&command.body).filter(|_| permission == Some(Permission::Owner));
            if let Some((chronicle, ruling)) = ledger.chronicle.as_mut().zip(ruling) {
                chronicle.add_ruling(ruling);
            }
            return true;
        };
        let counts = ledger.decide(&kept, membership);
        if let Some(chronicle) = ledger.chronicle.as_mut().filter(|_| counts) {
            chronicle.add_command(&kept, entry.time);
        }
        counts
    }

    fn begin_branch(&mut self, Founding { rule, takes_over, fork }: Founding) -> &mut Ledger {
        let runs = self.last_serials().map(|(author, last)| ((author, last.run()), last)).collect();
        let ledger = self
            .ledger
            .get_or_insert_with(|| Box::new(Ledger { rule, generation: 0, start: fork, runs, chronicle: None }));
        ledger.generation = ledger.generation.saturating_add(takes_over.into());
        ledger
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::raft::{Dice, Term, snapshots::snapshot::ROOM_BYTES_MAX};

    fn carried(run: u64, number: u64) -> Kept {
        let (author, serial) = (NodeId(u64::MAX), Serial(Serial::first_of_run(run, true).0 + number));
        Kept {
            author,
            serial,
            after: None,
            invitations: 0,
            origin: None,
            past: None,
            is_carried: true,
            body: Bytes::new(),
        }
    }

    #[test]
    fn the_commands_of_a_run_count_once_and_in_order() {
        let mut ledger = Ledger::default();
        let counts = [1, 0, 0, 2, 1, 2].map(|number| ledger.decide(&carried(7, number), &Membership::default()));
        assert_eq!(counts, [false, true, false, false, true, true]);
    }

    #[test]
    fn a_survivors_ledger_lacks_what_its_partner_has_committed_alone() {
        let before_takeover = LogPosition { term: Term(1), index: LogIndex(7) };
        let command = |serial| Kept { serial: Serial(serial), origin: Some(before_takeover), ..carried(0, 0) };
        let start = LogPosition { term: Term(1 << 40), index: LogIndex(9) };
        let ledger = Ledger { start, runs: [((command(4).author, 0), Serial(4))].into(), ..Ledger::default() };
        assert_eq!([4, 5].map(|serial| ledger.covers(&command(serial))), [true, false]);
    }

    #[test]
    fn a_minute_of_play_weighs_as_much_as_a_command() {
        let mut commanded = Ledger::default();
        commanded.decide(&carried(7, 0), &Membership::default());
        let mut played = Ledger::default();
        for second in 0..60 {
            let serial = Serial(Serial::first_sign_of_play(7).0 + second);
            assert!(played.decide(&Kept { serial, ..carried(0, 0) }, &Membership::default()));
        }
        assert_eq!([commanded.work(), played.work(), commanded.ids().weight(), played.ids().weight()], [60; 4]);
    }

    #[test]
    fn a_forged_header_counts_at_most_once_and_leaves_a_ledger_that_peers_accept() {
        let (mut ledger, membership, mut dice) = (Ledger::default(), Membership::default(), Dice::new(1));
        let serials = [0, carried(7, 0).serial.0, Serial::MAX.0 - 1, Serial::MAX.0, u64::MAX].map(Serial);
        let mut counted = 0;
        for serial in serials.repeat(2_000) {
            let mut bytes = Kept { serial, ..carried(0, 0) }.seal().to_vec();
            let position = dice.roll() as usize % bytes.len();
            bytes[position] = dice.roll() as u8;
            let Some(kept) = Kept::open(&bytes.into()) else { continue };
            counted += usize::from(ledger.decide(&kept, &membership));
            assert!(!ledger.decide(&kept, &membership), "{kept:?}");
        }
        assert!(counted > 1_000 && ledger.is_valid());
    }

    #[test]
    fn a_full_ledger_fits_into_a_snapshot_and_still_lets_new_commands_count() {
        let (mut ledger, membership) = (Ledger::default(), Membership::default());
        assert!((1..=RUNS_MAX as u64).all(|run| ledger.decide(&carried(run, 0), &membership)));
        assert!(!ledger.decide(&carried(0, 0), &membership));
        assert!(ledger.decide(&Kept { is_carried: false, ..carried(0, 5) }, &membership));
        let bytes = codec::encode_to_vec(&ledger, standard()).expect("numbers always encode").len();
        assert!(ledger.is_valid() && bytes + 512 * 1024 <= ROOM_BYTES_MAX);
    }
}
