//! Gives this node's kept commands their serials, and proposes those in its journal that its branch lacks.
//!
//! A kept command is always in the outbox, the log or the journal. So a crash at any moment loses none, and the ledger
//! sees to it that none counts twice.

mod splits;

pub(super) use splits::SPLIT_MAX;
#[cfg(feature = "webrtc")]
pub use splits::is_short;

use super::{
    journal::{Journal, kept_in},
    reserved::ReservedIds,
    shelf::Shelf,
};
use crate::{
    raft::{Dice, Kept, KeptId, KeptIds, Ledger, Moment, Node, NodeId, NotAccepted, Rule, Serial},
    room::{LogUpdate, Renumbering},
    wire::{Expiring, Merged, Worth, is_kept, is_sign},
};
use bytes::Bytes;
use std::collections::{BTreeSet, VecDeque};

/// The maximum number of commands in the outbox while more are carried.
const WINDOW: usize = 2_048;

pub struct Carrier {
    pub journal: Journal,
    /// This node's id, and those that it had before.
    selves: Vec<NodeId>,
    /// The fingerprint of this node's invitation for editing.
    pub invitations: u32,
    dice: Dice,
    /// This node's last kept command, and the serial of its next one if the run goes on.
    pub last: Option<KeptId>,
    next: Option<Serial>,
    /// The same for its chores, which have runs of their own in a room that carries work.
    next_chore: Option<Serial>,
    /// And for its signs of play as a director.
    pub next_sign: Option<Serial>,
    /// The commands that another branch has got since it split off, if that was only just now.
    pub recent: KeptIds,
    /// The kept commands in the outbox, by their serials there.
    sent: VecDeque<(Serial, Kept)>,
    /// The commands that follow them. `None` until the journal has been compared with this branch.
    backlog: Option<VecDeque<Kept>>,
    /// The commands that wait for earlier ones, or for their authors' permission.
    stuck: Vec<Kept>,
    /// The commands whose outcomes the app waits for.
    awaited: BTreeSet<KeptId>,
    /// Those that it has got back since the last move.
    repeated: KeptIds,
    /// The commands that have got their reserved ids, until the app has been told.
    pub renumbered: Vec<Renumbering>,
    /// What follows the backlog.
    pub ending: Option<Merged>,
}

impl Carrier {
    pub fn new(journal: Journal, selves: Vec<NodeId>, last: Option<KeptId>, seed: u64) -> Self {
        let backlog = journal.commands().next().is_none().then(VecDeque::new);
        Self {
            journal,
            selves,
            invitations: 0,
            dice: Dice::new(seed),
            last,
            next: None,
            next_chore: None,
            next_sign: None,
            recent: KeptIds::default(),
            sent: VecDeque::new(),
            backlog,
            stuck: Vec::new(),
            awaited: BTreeSet::new(),
            repeated: KeptIds::default(),
            renumbered: Vec::new(),
            ending: None,
        }
    }

    /// Finds this node's last kept command in its store, which its next one follows.
    pub fn resume(&mut self, node: &mut Node, reserved: &ReservedIds) {
        let logged = kept_in(node.entries(), node.commit(), 0);
        let is_own = |kept: &&Kept| kept.author == node.id() && is_in_sequence(kept.serial);
        let own: Vec<_> = self.journal.commands().chain(&logged).filter(is_own).collect();
        // After a move, the journal may be ahead of the log. The last command is one that no other follows.
        let before = |kept: &&Kept| kept.after.unwrap_or((kept.author, Serial(kept.serial.0.wrapping_sub(1))));
        let followed: BTreeSet<_> = own.iter().map(before).collect();
        self.last = own.iter().map(|kept| kept.id()).rfind(|id| !followed.contains(id)).or(self.last);
        self.adopt_outbox(node, &followed, reserved);
    }

    /// Looks after the kept commands in the outbox. Those from before the rule get their headers here.
    fn adopt_outbox(&mut self, node: &mut Node, followed: &BTreeSet<KeptId>, reserved: &ReservedIds) {
        let waiting: Vec<_> = node.waiting_commands().1.map(|(serial, body)| (serial, body.clone())).collect();
        for (serial, body) in waiting {
            match Kept::open(&body).or_else(|| self.give_reserved_id(node, serial, &body, reserved)) {
                Some(kept) => {
                    if self.is_own(kept.author)
                        && is_in_sequence(kept.serial)
                        && !kept.is_carried
                        && !followed.contains(&kept.id())
                    {
                        self.last = Some(kept.id());
                    }
                    self.awaited.extend(self.is_own(kept.author).then(|| kept.id()));
                    self.sent.push_back((serial, kept));
                }
                None if is_kept(&body) => self.adopt(node, serial, body),
                None => {}
            }
        }
    }

    /// Adds the header to a command in the outbox. Returns `None` if no id is reserved for it.
    fn give_reserved_id(
        &mut self,
        node: &mut Node,
        in_outbox: Serial,
        body: &Bytes,
        reserved: &ReservedIds,
    ) -> Option<Kept> {
        let (author, serial) = reserved.id_of(in_outbox)?;
        let mut kept = self.new_command(author, serial, body.clone());
        if serial.is_lasting() && serial.number() == 0 {
            // After a restart, `last` may be a later command.
            let before_rule = self.last.filter(|(_, last)| last.run() == 0 && *last < in_outbox);
            kept.after = reserved.work_before(in_outbox).or(before_rule);
        }
        node.withdraw(in_outbox, kept.seal());
        self.renumbered.push(Renumbering { former: in_outbox, serial });
        Some(kept)
    }

    fn new_command(&self, author: NodeId, serial: Serial, body: Bytes) -> Kept {
        let invitations = self.invitations;
        Kept { author, serial, after: None, invitations, origin: None, past: None, is_carried: false, body }
    }

    fn adopt(&mut self, node: &mut Node, serial: Serial, body: Bytes) {
        let kept = self.own(node, serial, body);
        node.withdraw(serial, kept.seal());
        self.sent.push_back((serial, kept));
    }

    fn own(&mut self, node: &Node, serial: Serial, body: Bytes) -> Kept {
        let is_first = serial.run() == 0 || serial.number() == 0;
        let mut kept = self.new_command(node.id(), serial, body);
        if is_in_sequence(kept.serial) {
            kept.after = self.last.replace(kept.id()).filter(|last| is_first && (last.1 < serial || serial.run() > 0));
        }
        self.awaited.insert(kept.id());
        kept
    }

    /// Returns this node's own commands in the outbox, as the app knows them.
    pub fn own_outbox(&self) -> Vec<(Serial, Bytes)> {
        let own = self.sent.iter().filter(|(_, kept)| self.is_own(kept.author) && is_open_work(kept));
        own.map(|(_, kept)| (kept.serial, kept.body.clone())).collect()
    }

    /// Proposes a kept command, behind everything that is still to be carried.
    pub fn propose(
        &mut self,
        now: Moment,
        node: &mut Node,
        body: Bytes,
        shelf: &mut Shelf,
    ) -> Result<Serial, NotAccepted> {
        // A newcomer learns the rule from the log. Until then, it assumes that the room carries work.
        let rule = shelf.record().rule.unwrap_or_default();
        node.check_proposal(&body)?;
        if self.awaited.len() >= node.config().outbox_commands_max {
            return Err(NotAccepted::OutboxFull { waiting: self.awaited.len(), blocked: node.blocked() });
        }
        let serial = self.take_serial(&body, rule);
        let kept = self.own(node, serial, body);
        if self.backlog.as_ref().is_some_and(VecDeque::is_empty) {
            self.sent.push_back((node.enqueue_at(now, kept.seal()), kept));
        } else {
            self.journal.add_new(std::slice::from_ref(&kept), shelf);
            self.backlog.iter_mut().for_each(|backlog| backlog.push_back(kept.clone()));
        }
        Ok(serial)
    }

    /// Returns the next serial of the run that suits a command.
    fn take_serial(&mut self, body: &[u8], rule: Rule) -> Serial {
        let (next, begin_run): (_, fn(u64) -> Serial) = match Worth::of(body) {
            _ if rule.drops_commands => (&mut self.next, |random| Serial::first_of_run(random, false)),
            Worth::Chore => (&mut self.next_chore, |random| Serial::first_of_run(random, false)),
            _ if is_sign(body) => (&mut self.next_sign, Serial::first_sign_of_play),
            _ => (&mut self.next, |random| Serial::first_of_run(random, true)),
        };
        let serial = next.unwrap_or_else(|| begin_run(self.dice.roll()));
        *next = Some(serial.next()).filter(|next| next.number() > 0);
        serial
    }

    /// Makes this node's next command begin a new run, which doesn't wait for gaps in the present one.
    pub fn end_run(&mut self) {
        self.next = None;
        self.next_chore = None;
        self.next_sign = None;
    }

    /// Does the same after one of its commands hasn't counted, so that the next ones don't follow that one.
    fn skip_gap(&mut self) {
        self.last = None;
        self.next = None;
        self.next_sign = None;
    }

    /// Withdraws a kept command whose time is up.
    pub fn expire(&mut self, node: &mut Node, serial: Serial) {
        let id = (node.id(), serial);
        let is_it = |kept: &Kept| kept.id() == id && kept.past.is_none();
        if let Some((sent, kept)) = self.sent.iter_mut().find(|(_, kept)| is_it(kept)) {
            kept.body = Expiring::expired();
            node.withdraw(*sent, kept.seal());
        } else if let Some(kept) = self.backlog.iter_mut().flatten().rfind(|kept| is_it(kept)) {
            kept.body = Expiring::expired();
        }
    }

    /// Returns whether this is the node's id, or was before.
    pub fn is_own(&self, author: NodeId) -> bool {
        self.selves.contains(&author)
    }

    /// Returns those of these commands that have a place in the order of this player's work. That includes what it
    /// proposed before the room had the rule.
    pub fn own_work_among(&self, ids: &KeptIds) -> KeptIds {
        ids.ranges().filter(|range| self.is_own(range.author) && is_in_sequence(range.first)).collect()
    }

    pub fn change_author(&mut self, author: NodeId) {
        self.selves.push(author);
        self.end_run();
    }

    /// Puts the outbox's kept commands into the journal, because the node leaves its branch. Returns the
    /// outbox's other commands.
    pub fn pack(&mut self, node: &mut Node, shelf: &mut Shelf) -> Vec<(Serial, Bytes)> {
        let waiting = self.sent.drain(..).map(|(_, kept)| kept).chain(self.backlog.take().into_iter().flatten());
        self.journal.add(waiting.collect(), shelf);
        self.repeated = KeptIds::default();
        self.end_run();
        node.take_outbox().into_iter().filter(|(_, body)| Kept::open(body).is_none()).collect()
    }

    /// Settles kept commands under the serials that the app knows, and takes back those that didn't count.
    pub fn follow(&mut self, node: &Node, updates: &mut Vec<LogUpdate>, shelf: &mut Shelf) {
        updates.retain_mut(|update| self.translate(node, update));
        let mut settled = Vec::new();
        for update in updates.iter() {
            // The state machine settles only the commands of this node's present id.
            if let LogUpdate::Command(applied) = update
                && self.awaited.remove(&(applied.command.author, applied.command.serial))
                && applied.command.author != node.id()
            {
                settled.push(LogUpdate::settling(applied));
            }
        }
        let Some(ledger) = node.ledger() else { return updates.append(&mut settled) };
        let last_done = node.waiting_commands().0;
        let done = self.sent.partition_point(|(serial, _)| *serial <= last_done);
        if updates.iter().any(|update| matches!(update, LogUpdate::Restore(_))) {
            // What a snapshot settles has never been in this node's log.
            let unlogged = self.sent.range(..done).filter(|_| !ledger.rule.drops_commands);
            self.journal.add(unlogged.map(|(_, kept)| kept.clone()).collect(), shelf);
            settled.extend(self.awaited.extract_if(.., |id| ledger.has(*id)).map(LogUpdate::unknown));
        }
        updates.append(&mut settled);
        let missed = self.sent.drain(..done).map(|(_, kept)| kept).filter(|kept| !ledger.covers(kept));
        let missed: Vec<_> = missed.filter(|_| !ledger.is_full()).collect();
        if !missed.is_empty() {
            self.journal.add(missed.into_iter().filter(|kept| !kept.is_carried).collect(), shelf);
            self.backlog = None;
        }
    }

    /// Returns `false` if the app isn't waiting for the command that an update settles, or has to wait longer.
    fn translate(&mut self, node: &Node, update: &mut LogUpdate) -> bool {
        let LogUpdate::Settled { author, serial, decision } = update else { return true };
        let Ok(position) = self.sent.binary_search_by_key(serial, |(serial, _)| *serial) else { return true };
        let (id, is_carried) = (self.sent[position].1.id(), self.sent[position].1.is_carried);
        (*author, *serial) = id;
        if decision.is_some_and(|decision| decision.rejection.is_some()) && !is_carried {
            self.sent.remove(position);
            self.skip_gap();
        } else if !node.ledger().is_some_and(|ledger| ledger.has(id)) {
            return false;
        }
        self.awaited.remove(&id)
    }

    pub fn needs_plan(&self) -> bool {
        self.backlog.is_none()
    }

    /// Compares the journal with the branch again. Nothing may be on its way from there.
    #[cfg(feature = "webrtc")]
    pub fn plan_again(&mut self) {
        self.backlog = None;
    }

    /// Returns whether the branch has decided all that this node has for it.
    pub fn is_idle(&self) -> bool {
        self.sent.is_empty() && self.backlog.as_ref().is_some_and(VecDeque::is_empty)
    }

    pub fn has_stuck(&self) -> bool {
        !self.stuck.is_empty()
    }

    /// Finds the commands that this branch lacks and would accept. Commands that the app waits for in vain are settled.
    pub fn plan(
        &mut self,
        node: &Node,
        ledger: &Ledger,
        rule: Rule,
        waiting: &KeptIds,
        reserved: &ReservedIds,
        updates: &mut Vec<LogUpdate>,
    ) -> Plan {
        let (mut ledger, membership) = (ledger.clone(), node.committed_membership().1);
        if self.backlog.is_none() {
            let lacking = self.journal.commands().filter(|kept| !ledger.covers(kept));
            self.stuck = lacking.map(|kept| Kept { is_carried: true, ..kept.clone() }).collect();
            self.stuck.sort_by_key(|kept| (kept.past.is_none(), kept.past.map(|past| past.order())));
            splits::judge(&mut self.stuck, &self.recent);
            self.withdraw_doubtful(&ledger, reserved, updates);
        }
        let backlog = self.backlog.get_or_insert_default();
        self.sent.iter().map(|(_, kept)| kept).chain(&*backlog).for_each(|kept| _ = ledger.decide(kept, membership));
        let known = backlog.len();
        let mut coming: KeptIds = self.stuck.iter().map(Kept::id).filter(|id| !waiting.contains(*id)).collect();
        while membership.may_edit(node.id()) {
            let before = backlog.len();
            backlog.extend(self.stuck.extract_if(.., |kept| {
                // An earlier run that this node can't carry holds back only what no world has decided without it. And nobody
                // is more likely to have that run than its author.
                let may_skip = kept.past.is_some() || self.selves.contains(&kept.author);
                let is_next = kept.after.is_none_or(|after| ledger.has(after) || (may_skip && !coming.contains(after)));
                (is_next || rule.drops_commands) && !waiting.contains(kept.id()) && ledger.decide(kept, membership)
            }));
            if backlog.len() == before && std::mem::take(&mut coming).is_empty() {
                break;
            }
        }
        if backlog.range(known..).any(|kept| kept.past.is_some()) {
            self.ending.get_or_insert_default();
        }
        self.stuck.retain(|kept| !ledger.covers(kept));
        let (mut repeated, mut carried) = (Vec::new(), 0);
        for kept in backlog.range(known..).filter(|kept| is_open_work(kept)) {
            if !self.selves.contains(&kept.author) {
                carried += 1;
            } else if self.awaited.insert(kept.id()) {
                self.repeated.insert(kept.id());
                repeated.push((kept.serial, kept.body.clone()));
            }
        }
        for id in Vec::from_iter(self.stuck.iter().map(Kept::id).filter(|id| self.awaited.remove(id))) {
            updates.push(LogUpdate::unknown(id));
            self.skip_gap();
        }
        Plan { ledger, repeated, carried }
    }

    /// Withdraws the commands that a twin may have sent under other ids, because they would count twice.
    fn withdraw_doubtful(&mut self, ledger: &Ledger, reserved: &ReservedIds, updates: &mut Vec<LogUpdate>) {
        for kept in &mut self.stuck {
            let is_own_and_open = kept.past.is_none() && self.selves.contains(&kept.author);
            if is_own_and_open && reserved.id_in_duplicate(kept.id()).is_some_and(|id| ledger.has(id)) {
                kept.body = Expiring::expired();
                updates.extend(self.awaited.take(&kept.id()).map(LogUpdate::unknown));
            }
        }
    }

    /// Tells the app about those of its lost commands that another node has carried.
    pub fn report_lost(&mut self, lost: &KeptIds, updates: &mut Vec<LogUpdate>) {
        let unreported = lost.without(&self.repeated);
        for kept in self.journal.commands().filter(|it| self.is_own(it.author) && unreported.contains(it.id())) {
            updates.push(LogUpdate::Repeated(vec![(kept.serial, kept.body.clone())]));
            updates.push(LogUpdate::Lost { author: kept.author, serial: kept.serial });
        }
        self.repeated.add(lost);
    }

    /// Ends a merge once the backlog is on its way.
    pub fn finish(&mut self, now: Moment, node: &mut Node) {
        if let Some(merged) = self.ending.take_if(|_| self.backlog.as_ref().is_some_and(VecDeque::is_empty)) {
            node.enqueue_at(now, merged.seal());
        }
    }

    /// Moves the next commands from the backlog to the outbox, unless it is another node's turn.
    pub fn feed(&mut self, now: Moment, node: &mut Node, has_turn: impl Fn(&Kept) -> bool) {
        while let Some((backlog, ledger)) = self.backlog.as_mut().zip(node.ledger())
            && let Some(kept) =
                backlog.pop_front_if(|it| (node.waiting() < WINDOW && has_turn(it)) || ledger.covers(it))
        {
            if !ledger.covers(&kept) {
                self.sent.push_back((node.enqueue_at(now, kept.seal()), kept));
            }
        }
    }

    pub fn next_to_carry(&self) -> Option<&Kept> {
        self.backlog.as_ref()?.front()
    }

    /// Returns whether commands of another branch are on their way.
    pub fn is_carrying(&self) -> bool {
        self.backlog.as_ref().is_some_and(|backlog| !backlog.is_empty())
            || self.sent.front().is_some_and(|(_, kept)| kept.is_carried)
    }
}

/// Returns whether a command has a place in the order of its author's work.
fn is_in_sequence(serial: Serial) -> bool {
    (serial.is_lasting() && !serial.is_sign_of_play()) || serial.run() == 0
}

/// Returns whether a command is a player's own, and hasn't been rejected.
pub fn is_open_work(kept: &Kept) -> bool {
    Worth::of(&kept.body) == Worth::Work && kept.past.is_none_or(|past| past.verdict.is_open())
}

/// What a node can carry.
pub struct Plan {
    /// The branch's ledger afterwards.
    pub ledger: Ledger,
    /// This node's own commands that the app isn't waiting for yet.
    pub repeated: Vec<(Serial, Bytes)>,
    /// The number of other authors' commands.
    pub carried: usize,
}
