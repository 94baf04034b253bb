//! Carries out commands and the room's own inputs in a room's world.

use crate::{
    raft::{Dice, Founding, KeptId, LogIndex, LogTime, NodeId, Past, Serial, Term, Verdict},
    room::StateError,
    state::{
        Age, Archived, Build, Change, Conflict, Delta, Describe, Envelope, ForgetBuilds, Load, OrReject, OwnerCommand,
        Portable, Presence, Reject, RetireBuilds, SharedId, SharedPause, StateWorld, StreamCommand, Tick, Withhold,
        handlers::{
            decided::Seed,
            handler::CommandValue,
            recorded_changes::log_unsuitable,
            recorder::{Entities, Operation, Recorder, Trigger},
        },
        panics,
        prediction::predicting::Predicting,
        seal,
    },
    wire::{Expiring, Merged, RESERVED, Rules, Worth, bare, is_load},
};

/// The maximum number of ticks of one kind that are made up for at once.
pub(in crate::state) const TICKS_MAX: u64 = 64;

/// What a handler learns about its command, apart from the value.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CommandInfo {
    /// The term of the leader that appended it.
    pub term: Term,
    pub index: LogIndex,
    pub author: NodeId,
    pub serial: Serial,
    pub time: LogTime,
    /// Which of an input's handlers runs. Zero for commands.
    pub handler: u32,
    pub occasion: Occasion,
}

/// How a handler's run differs in a room that carries work.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Occasion {
    pub(in crate::state) is_carried: bool,
    /// What the random numbers follow from, in place of the entry.
    pub(in crate::state) seed: Option<Seed>,
    /// The id of the first spawn, in place of a counted one.
    pub(in crate::state) first_id: Option<SharedId>,
}

impl Occasion {
    pub(in crate::state) const CARRIED: Self = Self { is_carried: true, seed: None, first_id: None };
}

impl CommandInfo {
    pub fn new(term: Term, index: LogIndex, author: NodeId, serial: Serial, time: LogTime) -> Self {
        Self { term, index, author, serial, time, handler: 0, occasion: Occasion::default() }
    }

    /// Describes an input without an author.
    fn of_room(index: LogIndex, time: LogTime) -> Self {
        Self::new(Term(0), index, NodeId(0), Serial(0), time)
    }
}

/// The effects of an entry in the log.
pub(crate) struct Effects {
    /// What the room's own inputs have done, and then the command if it is accepted.
    pub accepted: Vec<Accepted>,
    /// Why the command is rejected.
    pub result: Result<(), Reject>,
}

/// A command or an input that a handler has accepted.
pub(crate) struct Accepted {
    pub name: &'static str,
    pub info: CommandInfo,
    /// The value for the app's event. If an input has several handlers, only the last has it.
    pub value: Option<CommandValue>,
    /// What has changed.
    pub changes: Vec<Change>,
    pub triggers: Vec<Trigger>,
}

impl Accepted {
    /// Returns changes for which the app gets no event.
    pub(in crate::state) fn silent(info: CommandInfo, changes: Vec<Change>) -> Self {
        Self { name: Merged::NAME, info, value: None, changes, triggers: Vec::new() }
    }
}

/// Identifies a handler: by the command's name, or by the tick's number.
#[derive(Clone, Copy)]
pub(in crate::state) enum HandlerId<'a> {
    Command(&'a str),
    Tick(usize),
}

impl StateWorld {
    /// Carries out a command, and the ticks that are due before it. If one of them is rejected, it changes nothing.
    ///
    /// # Errors
    /// Returns an error if all other builds know the command, but not this one. Its state would be wrong from here on.
    pub fn carry_out(&mut self, body: &[u8], info: CommandInfo) -> Result<Effects, StateError> {
        let mut accepted = Vec::new();
        while let Some(ticks) = self.pass_pause(body, info) {
            accepted.extend(ticks);
        }
        self.pause = None;
        let log_time = info.time;
        let mut info = self.in_game_time(info);
        accepted.extend(self.run_ticks(info));

        let id = (info.author, info.serial);
        let (past, body) = if info.term.is_branching() { Past::split(body) } else { (None, body) };
        if info.term.is_branching() && self.store.work.tally.loaded.contains(id) {
            return Ok(Effects { accepted, result: Ok(()) });
        }
        let is_work = self.carries_work(info) && Worth::of(body) == Worth::Work;
        info.occasion = self.occasion(info, past, is_work);
        let expiring = Expiring::open(body).filter(|_| self.is_known_to_all(Expiring::NAME, 0));
        let command = expiring.map_or(body, |expiring| expiring.command);
        let result = match past {
            _ if expiring.is_some_and(|it| it.is_over(past.map_or(log_time, |past| past.time))) => Err(Reject::EXPIRED),
            Some(past) => self.decide_again(command, past, info, &mut accepted)?,
            None => self.decide(command, info, &mut accepted)?,
        };

        // A load would count its own parts as work that it has replaced.
        if is_work && (!is_load(command) || Load::is_finish(command)) {
            let verdict = match past {
                _ if result.is_ok() => Verdict::Accepted,
                Some(past) if past.verdict != Verdict::Refused && result != Err(Reject::EXPIRED) => Verdict::Lost,
                _ => Verdict::Refused,
            };
            self.store.work.tally.record(id, verdict);
        }
        Ok(Effects { accepted, result })
    }

    /// Returns whether the room carries work at an entry.
    pub(in crate::state) fn carries_work(&self, info: CommandInfo) -> bool {
        self.store.work.is_carried && info.term.is_branching()
    }

    /// Gives a command that can be carried the same dice and ids on every branch.
    fn occasion(&self, info: CommandInfo, past: Option<Past>, is_work: bool) -> Occasion {
        let serial = info.serial;
        let seed = match past {
            Some(past) if !past.has_lasting_dice => Some(Seed { index: past.position.index, serial, time: past.time }),
            _ => is_work.then_some(Seed { serial, ..Seed::default() }),
        };
        let is_lasting = is_work || (serial.is_lasting() && info.term.is_branching());
        let first_id = is_lasting.then(|| SharedId::first_lasting(info.author, serial));
        Occasion { is_carried: past.is_some(), seed, first_id }
    }

    /// Notes which commands were rejected before the room began to record that.
    pub fn recall_refusals(&mut self, refused: impl Iterator<Item = KeptId>) {
        refused.for_each(|id| self.store.work.tally.record(id, Verdict::Refused));
    }

    /// Decides a command that has neither a past nor a time limit around it.
    pub(in crate::state) fn decide(
        &mut self,
        body: &[u8],
        info: CommandInfo,
        accepted: &mut Vec<Accepted>,
    ) -> Result<Result<(), Reject>, StateError> {
        if let Some(Envelope { name, version, .. }) = self.unhandled(body).or_else(|| self.too_new(body))
            && self.store.current_builds().next().is_some()
            && self.is_known_to_all(name, version)
        {
            return Err(StateError::Outdated { command: name.into() });
        }
        match Envelope::read(body) {
            Some(envelope) if envelope.name == Load::NAME => self.run_load(envelope, info, accepted),
            Some(envelope) if let Some(synced) = self.registry.synced.filter(|_| envelope.name == Delta::NAME) => {
                accepted.extend((synced.run)(self, envelope, info)?);
                Ok(Ok(()))
            }
            _ => Ok(self.dispatch(body, info, accepted)),
        }
    }

    fn dispatch(&mut self, body: &[u8], info: CommandInfo, accepted: &mut Vec<Accepted>) -> Result<(), Reject> {
        let mut envelope = Envelope::read(body).or_reject("the command can't be decoded")?;
        if info.occasion.is_carried {
            envelope.version = self.version_for_carried(envelope);
        }
        if info.term.is_branching() {
            self.store.work.is_carried |= Founding::chronicled_rule(body).is_some_and(|rule| !rule.drops_commands);
        }
        match envelope.name {
            Presence::NAME => {
                // A report that was delayed until another leader took over doesn't count.
                if let Some(report) = envelope.open().filter(|report: &Presence| report.term == info.term) {
                    self.update_presence(report.nodes, info, accepted);
                }
            }
            Build::NAME => {
                if let Some(build) = envelope.open() {
                    self.store.set_build(info.author, info.index, build);
                    let mut present = self.store.present.clone();
                    present.insert(info.author);
                    self.update_presence(present, info, accepted);
                }
            }
            Founding::NAME if info.author == Founding::AUTHOR => {
                let is_first = Founding::open(body).is_some_and(|founding| !founding.fork.term.is_branching());
                self.store.begin_branch(Dice::new(info.term.0).roll(), is_first);
                // The node that was carrying commands may be gone.
                self.end_merge(info, accepted);
            }
            Merged::NAME if info.term.is_branching() => self.end_merge(info, accepted),
            ForgetBuilds::NAME if self.store.others_know_saves(info.author) => {
                let ForgetBuilds(members) = envelope.open().or_reject("the command can't be decoded")?;
                self.store.forget_builds(&members);
            }
            Describe::NAME => {
                let part = envelope.open().or_reject("the command can't be decoded")?;
                self.store.descriptions.take_part(part, info.author, info.index)?;
                self.registry.learn(&self.store.descriptions);
            }
            RetireBuilds::NAME => self.store.retire_builds(),
            Rules::NAME => self.store.set_rules(Rules::open(body).or_reject("the rules can't be decoded")?),
            Withhold::NAME if !info.occasion.is_carried => {
                accepted.push(self.run_command(envelope, info)?);
                self.store.set_cutoff(info.index);
            }
            StreamCommand::NAME => {
                accepted.push(self.guard(envelope, info, |state| state.run_stream_command(envelope, info))?);
            }
            // This includes announcements of blobs, which only witnesses need.
            name if name.starts_with(RESERVED) => {
                return Err(Reject::because("only the room itself can give this command"));
            }
            name if !self.is_known_to_all(name, envelope.version) => {
                return Err(Reject::NOT_KNOWN_TO_ALL);
            }
            OwnerCommand::NAME => {
                accepted.push(self.guard(envelope, info, |state| state.run_owner_command(envelope, info))?);
            }
            crate::state::COUCH => {
                self.show_seats();
                accepted.push(self.run_command(envelope, info)?);
            }
            _ => {
                envelope.version = self.readable_version(envelope);
                accepted.push(self.run_command(envelope, info)?);
            }
        }
        Ok(())
    }

    /// Tells the game where its old commands are, unless somebody plays a version that can't handle this.
    pub fn report_archived(&mut self, archived: &Archived, index: LogIndex) -> Option<Accepted> {
        if !self.is_known_to_all(Archived::NAME, Archived::VERSION) {
            return None;
        }
        let info = CommandInfo::of_room(index, self.store.time);
        self.run_input(HandlerId::Command(Archived::NAME), archived, info)
    }

    /// Lets the game fill a new room with the contents of an old one.
    ///
    /// # Errors
    /// Returns the reason if the game's handler rejects them.
    pub fn upgrade(&mut self, upgrade: &impl Portable, index: LogIndex, time: LogTime) -> Result<(), Reject> {
        self.store.time = time;
        let info = CommandInfo::of_room(index, time);
        let body = seal(upgrade).expect("inputs contain only numbers and bytes");
        let envelope = Envelope::read(&body).expect("it was just sealed");
        self.run(HandlerId::Command(envelope.name), envelope, info).map(drop)
    }

    /// Returns the command if this app has no handler for it.
    pub fn unhandled<'a>(&self, body: &'a [u8]) -> Option<Envelope<'a>> {
        let is_rooms = |name: &str| {
            name.starts_with(RESERVED)
                || [Rules::NAME, Expiring::NAME, OwnerCommand::NAME, Load::NAME, Past::NAME].contains(&name)
        };
        let has_handler = |name: &str| self.handlers.commands.contains_key(name) || is_rooms(name);
        Envelope::read(bare(body)).filter(|envelope| !has_handler(envelope.name))
    }

    /// Returns the command if this app's handler is for an earlier version of it.
    fn too_new<'a>(&self, body: &'a [u8]) -> Option<Envelope<'a>> {
        let is_too_new =
            |command: &Envelope| self.registry.latest_of(command.name).is_some_and(|own| command.version > own);
        Envelope::read(body).filter(is_too_new)
    }

    /// Returns the version as which a command from another branch is decided. If an update has only changed its rules, that is
    /// the new one.
    fn version_for_carried(&self, command: Envelope) -> u16 {
        let Envelope { name, version, .. } = command;
        if self.is_known_to_all(name, version) {
            return version;
        }
        let known = self.store.current_builds().filter_map(|(_, member)| member.build.latest_of(name)).min();
        let is_same = |new: &u16| *new > version && self.store.descriptions.have_same_layout(name, version, *new);
        known.filter(is_same).unwrap_or(version)
    }

    /// Returns the version as which this build reads a command. The log may have commands from before an update, for example
    /// after a crash. If the update has only changed their rules, the game has written no migration for them.
    fn readable_version(&self, command: Envelope) -> u16 {
        let Envelope { name, version, .. } = command;
        let Some(own) = self.registry.latest_of(name).filter(|own| *own > version) else { return version };
        if self.registry.build().understands(name, version) {
            return version;
        }
        let stored = self.store.descriptions.get(name, true, version);
        let described = self.registry.descriptions().iter().find(|it| it.is_command && it.name == name);
        let has_same_layout = stored.zip(described).is_some_and(|(stored, described)| stored.has_layout_of(described));
        if has_same_layout { own } else { version }
    }

    /// Returns whether everybody in the room can carry out a command. Every peer gets the same answer.
    fn is_known_to_all(&self, command: &str, version: u16) -> bool {
        self.store.current_builds().all(|(_, member)| member.build.understands(command, version))
    }

    /// Returns the first difference between this build and that of a connected member that has told the room about it
    /// earlier.
    pub fn conflict(&self, own: NodeId, connected: &[NodeId]) -> Option<Conflict> {
        let since = self.store.builds.get(&own)?.since;
        let earlier =
            self.store.current_builds().filter(|(node, member)| member.since < since && connected.contains(node));
        earlier.filter_map(|(_, member)| self.registry.build().conflict(&member.build)).next()
    }

    /// Runs the ticks that are due since the last command. If there are too many, the earliest are skipped.
    pub(in crate::state) fn run_ticks(&mut self, info: CommandInfo) -> Vec<Accepted> {
        let (before, now) = (self.store.time.0, info.time.0.max(self.store.time.0));
        self.store.time = LogTime(now);
        let mut due: Vec<(u64, usize, u64)> = Vec::new();
        for (tick, (interval, _)) in self.handlers.ticks.iter().enumerate() {
            let last = now / interval;
            let first = (before / interval).saturating_add(1).max(last.saturating_sub(TICKS_MAX - 1));
            due.extend((first..=last).map(|number| (number * interval, tick, number)));
        }
        // A pause here doesn't stop the time that another group has played.
        if due.is_empty()
            || (!info.occasion.is_carried && self.world.get_resource().is_some_and(SharedPause::is_paused))
        {
            return Vec::new();
        }
        due.sort_unstable();
        let mut accepted: Vec<Accepted> = Vec::new();
        for at_once in due.chunk_by(|one, next| one.0 == next.0) {
            let mut numbers = Vec::new();
            for &(time, tick, number) in at_once {
                let info = CommandInfo { time: LogTime(time), serial: Serial(tick as u64), ..info };
                let Some(run) = self.run_input(HandlerId::Tick(tick), &Tick { number }, info) else { continue };
                // Handlers with the same interval share one event.
                if let Some(&(_, earlier)) = numbers.iter().rfind(|(other, _)| *other == number) {
                    let earlier: &mut Accepted = &mut accepted[earlier];
                    earlier.value = None;
                }
                numbers.push((number, accepted.len()));
                accepted.push(run);
            }
        }
        accepted
    }

    /// Runs the handler of an input, if there is one. Nobody waits for the answer if it is rejected.
    pub(in crate::state) fn run_input<T: Portable>(
        &mut self,
        handler: HandlerId,
        input: &T,
        info: CommandInfo,
    ) -> Option<Accepted> {
        let body = seal(input).expect("inputs contain only numbers");
        self.run(handler, Envelope::read(&body)?, info).ok()
    }

    /// Runs the handler of a game's command.
    pub(in crate::state) fn run_command(&mut self, command: Envelope, info: CommandInfo) -> Result<Accepted, Reject> {
        self.run(HandlerId::Command(command.name), command, info)
    }

    /// Runs a handler. If it rejects its command, the state stays as it was.
    fn run(&mut self, handler: HandlerId, envelope: Envelope, info: CommandInfo) -> Result<Accepted, Reject> {
        self.guard(envelope, info, |state| state.try_run(handler, envelope, info))
    }

    pub(in crate::state) fn guard(
        &mut self,
        envelope: Envelope,
        info: CommandInfo,
        run: impl FnOnce(&mut Self) -> Result<Accepted, Reject>,
    ) -> Result<Accepted, Reject> {
        panics::catch(envelope.name, info, || run(self)).unwrap_or_else(|| {
            // The handler's own panics are caught earlier. This was a required component's constructor or an encoder, so
            // the typed values may be incomplete.
            tracing::error!("a type used by {:?} panicked at index {}", envelope.name, info.index);
            self.rebuild();
            Err(Reject::PANICKED)
        })
    }

    fn try_run(&mut self, handler: HandlerId, envelope: Envelope, info: CommandInfo) -> Result<Accepted, Reject> {
        let before = self.world.increment_change_tick();
        let last_id = self.world.get_resource::<Predicting>().map_or(self.store.last_id(), |it| it.last_id);
        let mut recording = self.world.resource::<Recorder>().lock();
        recording.last_id = last_id;
        recording.lasting_id = info.occasion.first_id.filter(|_| self.registry.by_name(Age::NAME).is_some());
        recording.carries_work = self.carries_work(info);
        recording.is_carried = info.occasion.is_carried;
        drop(recording);
        let found = match handler {
            HandlerId::Command(name) => {
                self.handlers.commands.get_mut(name).and_then(|handlers| handlers.get_mut(info.handler as usize))
            }
            HandlerId::Tick(number) => self.handlers.ticks.get_mut(number).map(|(_, handler)| handler),
        };
        let found = found.or_reject("no handler is registered for this command")?;
        std::mem::swap(&mut self.world.resource_mut::<Entities>().0, &mut self.entities);
        let result = found.run(&mut self.world, envelope, info);
        std::mem::swap(&mut self.world.resource_mut::<Entities>().0, &mut self.entities);
        let recording = std::mem::take(&mut *self.world.resource::<Recorder>().lock());
        let lent = self.lent_values(&recording.lent);
        let accepted = result.and_then(|(name, value)| {
            let in_place = self.changes_in_place(&lent, before)?;
            let changes = self.accept(in_place, recording.operations, info.index)?;
            Ok(Accepted { name, info, value: Some(value), changes, triggers: recording.triggers })
        });
        if accepted.is_err() {
            self.restore_all(&lent, before);
            self.world.entity_mut(self.scratch).clear();
        }
        accepted
    }

    /// Adds the other changes of an accepted command to those that its handler has made in place, and makes them all.
    fn accept(
        &mut self,
        mut changes: Vec<Change>,
        operations: Vec<(SharedId, Operation)>,
        index: LogIndex,
    ) -> Result<Vec<Change>, Reject> {
        let in_place = changes.len();
        self.add_operations(operations, &mut changes)?;
        self.stamp_owners(&mut changes, index);
        let applied = self.apply_all(&mut changes, in_place);
        if let Err(StateError::Unreadable { name, .. }) = &applied {
            log_unsuitable(name, &"it can't be decoded");
        }
        applied.or_reject("a value can't be decoded after it is encoded")?;
        self.arrange_for_app(&mut changes);
        Ok(changes)
    }

    /// Creates the typed values again from the bytes.
    fn rebuild(&mut self) {
        match Self::restored(self.registry.clone(), self.store.clone()) {
            Ok(rebuilt) => *self = rebuilt,
            Err(error) => tracing::error!("the room's state can't be rebuilt: {error}"),
        }
    }
}
