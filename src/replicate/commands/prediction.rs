//! Shows an app's own commands before the room has decided them.
//!
//! The app's copies show the committed state with the predictions on top. Whenever either changes, the predictions are
//! taken back in a second world and run again, and only the net difference reaches the copies. So nothing flickers.

use super::second_world;
use crate::{
    raft::{LogIndex, Serial},
    replicate::{
        Proposal, Room, SharedEntities,
        app_state::{replicas, shared_state::SharedState},
        entering::progress::{End, Progress, with},
    },
    state::{
        Age, Change, CommandInfo, Envelope, Owner, Portable, PredictedState, RealIds, Reject, Reseal, SharedChildOf,
        SharedId, Store, Value,
    },
};
use bevy_ecs::prelude::*;
use bytes::Bytes;
use std::{
    borrow::Cow,
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// The maximum number of commands that are predicted at once. Further commands are shown as earlier ones are settled.
#[doc(hidden)]
pub const PREDICTIONS_MAX: usize = 64;

/// Marks a replica that shows the effect of a [predicted](crate::realtime::RealtimeAppExt::predict) command, which the
/// room hasn't committed yet.
///
/// An entity that a predicted command has spawned has a [`ProvisionalId`], and gets its [`SharedId`] once the command
/// is committed.
#[derive(Component, Clone, Copy, Debug, Default)]
#[component(storage = "SparseSet", clone_behavior = Ignore)]
pub struct Predicted;

/// A component that stands in for the [`SharedId`] of an entity that a predicted command has spawned, until that
/// command is committed.
#[derive(Component, Clone, Copy, Debug)]
#[component(clone_behavior = Ignore)]
pub struct ProvisionalId {
    pub(in crate::replicate) id: SharedId,
    /// The id in its samples, once its command has a serial.
    pub(crate) alias: Option<SharedId>,
}

impl ProvisionalId {
    /// Returns an id with which this app's commands can already refer to the entity.
    ///
    /// A command that contains this id is predicted at once. But that command and all later ones are neither sent nor
    /// stored until the spawning command is settled. The handler then gets the entity's real id. If the predicted
    /// entity didn't become a real one, or if the app leaves the room first, the handler gets an id that no entity has.
    pub fn get(&self) -> SharedId {
        self.id
    }
}

/// The number of confirmed spawns whose provisional ids stay valid.
const REAL_IDS_MAX: usize = 4_096;

/// The names of the commands that the game wants predicted.
#[derive(Resource, Clone, Default)]
pub(crate) struct PredictedCommands(pub Arc<BTreeSet<&'static str>>);

impl PredictedCommands {
    /// The library's own commands write nothing that the director's systems write too.
    pub fn has_games_command(&self) -> bool {
        self.0.iter().any(|name| !name.starts_with("quorum:"))
    }
}

/// An entity, and the number of a type.
type Key = (SharedId, usize);

/// A room's predictions, on its entity.
#[derive(Component)]
pub(in crate::replicate) struct Predictions {
    state: PredictedState,
    guesses: Vec<Guess>,
    /// The last proposal that has been looked at, and the number of guesses so far.
    seen: Proposal,
    count: u64,
    /// What the copies show in place of the committed state: values, new entities, and missing ones.
    covered: BTreeMap<Key, Option<Value>>,
    spawned: BTreeSet<SharedId>,
    hidden: BTreeSet<SharedId>,
    marked: BTreeSet<SharedId>,
    real: RealIds,
    /// Whether the guesses have to run again.
    is_outdated: bool,
}

/// A predicted command. It gets the same index and time in every run.
struct Guess {
    proposal: Proposal,
    command: Bytes,
    /// Set if the command has provisional ids.
    reseal: Option<Reseal>,
    info: CommandInfo,
    number: u64,
    /// What it has spawned in its last run.
    spawns: Vec<Spawn>,
    /// What it has done to other entities and to resources in that run.
    changes: Vec<Change>,
}

impl Guess {
    /// Returns whether its command has done the same. `confirmed` has the provisional and the real ids of its spawns.
    fn was_right(&self, committed: &[Change], confirmed: &[(SharedId, SharedId)]) -> bool {
        let others = committed.iter().filter(|change| confirmed.iter().all(|(_, real)| *real != change.id()));
        confirmed.len() == self.spawns.len() && others.eq(&self.changes)
    }
}

/// A new entity, and its types.
type Spawn = (SharedId, BTreeSet<usize>);

pub(in crate::replicate) fn spawns(changes: &[Change]) -> Vec<Spawn> {
    let by_entity = changes.chunk_by(|one, next| one.id() == next.id());
    let new = by_entity.filter(|changes| matches!(changes[0], Change::Spawn(_)));
    new.map(|changes| (changes[0].id(), changes.iter().filter_map(Change::kind).collect())).collect()
}

/// Shows what a command has changed, with the predictions on top. `own` is its proposal if this app has made it.
pub(in crate::replicate) fn show_committed(
    world: &mut World,
    room: Entity,
    mut changes: Vec<Change>,
    own: Option<Proposal>,
) {
    let Some(mut predictions) = world.get_mut::<Predictions>(room) else {
        second_world::note(world, room, &changes);
        return replicas::show(world, room, &changes);
    };
    let guess = own.and_then(|own| predictions.take(own));
    let confirmed = guess.as_ref().map(|guess| predictions.confirm(guess, &changes)).unwrap_or_default();
    let is_urgent = match &guess {
        // The later guesses have built on the right result, so it is enough to run them once in this frame.
        Some(guess) => predictions.guesses.is_empty() || !guess.was_right(&changes, &confirmed),
        None => predictions.are_affected_by(&changes),
    };
    predictions.absorb(&mut changes);
    changes.retain(|change| !matches!(change, Change::Spawn(id) if confirmed.iter().any(|(_, real)| real == id)));
    if is_urgent && !is_settling(world, room) {
        with(world, room, |predictions: &mut Predictions| predictions.run_again(&mut changes));
    }
    confirmed.into_iter().for_each(|(provisional, id)| replicas::confirm(world, room, provisional, id));
    replicas::show(world, room, &changes);
    mark(world, room);
}

/// Call this before a difference is shown.
pub(in crate::replicate) fn expect_difference(world: &mut World, room: Entity) {
    if world.get::<Predictions>(room).is_some_and(Predictions::change_families) {
        take_back(world, room);
    }
}

/// Takes a part of a difference, and returns what predictions don't cover of it.
pub(in crate::replicate) fn pass_difference<'a>(
    world: &mut World,
    room: Entity,
    changes: &'a [Change],
) -> Cow<'a, [Change]> {
    let mut changes = Cow::Borrowed(changes);
    second_world::note(world, room, &changes);
    with(world, room, |predictions: &mut Predictions| predictions.absorb(changes.to_mut()));
    changes
}

/// Takes committed changes, and removes those from the list that predictions cover.
pub(in crate::replicate) fn absorb(world: &mut World, room: Entity, changes: &mut Vec<Change>) {
    second_world::note(world, room, changes);
    with(world, room, |predictions: &mut Predictions| predictions.absorb(changes));
}

/// Returns the entities whose values of one type show a prediction, in ascending order.
pub(crate) fn covered(world: &World, room: Entity, kind: usize) -> Vec<SharedId> {
    let keys = world.get::<Predictions>(room).into_iter().flat_map(|predictions| predictions.covered.keys());
    keys.filter(|(_, covered)| *covered == kind).map(|(id, _)| *id).collect()
}

/// Looks at the state that the app should show, including its predictions.
pub(crate) fn with_shown<T>(world: &World, room: Entity, look: impl FnOnce(&Store) -> T) -> Option<T> {
    // The second world gets a difference only part by part.
    let is_whole = world.get::<Progress>(room).is_none_or(|progress| progress.showing.is_none());
    Some(match world.get::<Predictions>(room).filter(|_| is_whole) {
        Some(predictions) => look(predictions.state.predicted().store()),
        None => look(world.get::<SharedState>(room)?.lock().shown()),
    })
}

/// Returns whether the state may include commands that aren't settled yet. Their predictions would count twice.
fn is_settling(world: &World, room: Entity) -> bool {
    world.get::<Progress>(room).is_none_or(|progress| progress.is_settling)
}

/// Shows the committed state, until the predictions run again.
pub(in crate::replicate) fn take_back(world: &mut World, room: Entity) {
    let Some(mut predictions) = world.get_mut::<Predictions>(room) else { return };
    let mut changes = Vec::new();
    predictions.state.undo();
    predictions.compare(&mut changes);
    predictions.is_outdated = true;
    replicas::show(world, room, &changes);
    mark(world, room);
}

/// Predicts new proposals, and takes back those that have ended. Call this once the app has shown what it can.
pub(in crate::replicate) fn refresh(world: &mut World, room: Entity) {
    predict_proposals(world, room);
    let Some(handle) = world.get::<Room>(room).and_then(Room::handle).filter(|it| !it.pending().is_holding) else {
        return;
    };
    let Some(predictions) = world.get::<Predictions>(room) else {
        return handle.release_all();
    };
    let undecided = || predictions.guesses.iter().flat_map(|guess| &guess.spawns);
    handle.release(&predictions.real, |id| undecided().any(|(spawn, _)| *spawn == id));
    let mut aliases = Vec::new();
    for guess in predictions.guesses.iter().filter(|guess| !guess.spawns.is_empty()) {
        let Some(serial) = handle.pending().serial_of(guess.proposal) else { continue };
        aliases.extend(guess.spawns.iter().enumerate().map(|(spawn, (id, _))| (*id, SharedId::alias(serial, spawn))));
    }
    for (id, alias) in aliases {
        let copy = world.get::<SharedEntities>(room).and_then(|copies| copies.get(id));
        copy.and_then(|copy| world.get_mut::<ProvisionalId>(copy))
            .into_iter()
            .for_each(|mut it| it.alias = Some(alias));
    }
}

fn predict_proposals(world: &mut World, room: Entity) {
    let Some(wanted) = world.get_resource::<PredictedCommands>().cloned() else { return };
    if world.get::<Progress>(room).is_some_and(|progress| progress.end == End::Done) {
        return take_back(world, room);
    }
    if is_settling(world, room) {
        return;
    }
    if world.get::<Predictions>(room).is_none()
        && let Some(state) = second_world::build(world, room)
    {
        world.entity_mut(room).insert(Predictions::new(state));
    }
    let Ok(mut entity) = world.get_entity_mut(room) else { return };
    let Ok((component, mut predictions)) = entity.get_components_mut::<(&Room, &mut Predictions)>() else { return };
    predictions.follow_proposals(component, &wanted);
    run_again(world, room);
}

/// Shows the predictions on top of the latest commits. Between two reports, [`with_shown`] lacks them until then.
pub(crate) fn run_again(world: &mut World, room: Entity) {
    let Some(mut predictions) = world.get_mut::<Predictions>(room) else { return };
    let mut changes = Vec::new();
    predictions.run_again(&mut changes);
    replicas::show(world, room, &changes);
    mark(world, room);
}

/// Gives the marker to exactly those copies that show a prediction.
fn mark(world: &mut World, room: Entity) {
    let Some(mut predictions) = world.get_mut::<Predictions>(room) else { return };
    let marked: BTreeSet<_> =
        predictions.covered.keys().map(|(id, _)| *id).chain(predictions.spawned.clone()).collect();
    let former = std::mem::replace(&mut predictions.marked, marked.clone());
    for id in former.symmetric_difference(&marked) {
        let copy = world.get::<SharedEntities>(room).and_then(|copies| copies.get(*id));
        match copy.and_then(|copy| world.get_entity_mut(copy).ok()) {
            Some(mut copy) if marked.contains(id) => _ = copy.insert_if_new(Predicted),
            Some(mut copy) => _ = copy.remove::<Predicted>(),
            None => {}
        }
    }
}

impl Predictions {
    fn new(state: PredictedState) -> Self {
        Self {
            state,
            guesses: Vec::new(),
            seen: Proposal(0),
            count: 0,
            covered: BTreeMap::new(),
            spawned: BTreeSet::new(),
            hidden: BTreeSet::new(),
            marked: BTreeSet::new(),
            real: RealIds::default(),
            is_outdated: false,
        }
    }

    fn follow_proposals(&mut self, room: &Room, wanted: &PredictedCommands) {
        let (Some(pending), Some(author)) = (room.pending(), room.status().node) else { return };
        let before = self.guesses.len();
        self.guesses.retain(|guess| pending.contains(guess.proposal));
        self.is_outdated |= self.guesses.len() < before;
        let may_edit = room.status().permission.is_some_and(|permission| permission.may_edit());
        for (proposal, command) in pending.made_after(self.seen) {
            if self.guesses.len() == PREDICTIONS_MAX || pending.is_holding {
                break;
            }
            self.seen = proposal;
            if may_edit && Envelope::read(command).is_some_and(|command| wanted.0.contains(command.name)) {
                let index = LogIndex(room.status().applied.0 + 1 + self.guesses.len() as u64);
                let (term, serial, time) = (room.status().term, Serial(proposal.0), room.time());
                let info = CommandInfo::new(term, index, author, serial, time);
                self.guesses.push(Guess {
                    proposal,
                    command: command.clone(),
                    reseal: pending.withheld.iter().find(|it| it.proposal == proposal).map(|it| it.reseal),
                    info,
                    number: self.count,
                    spawns: Vec::new(),
                    changes: Vec::new(),
                });
                (self.count, self.is_outdated) = (self.count + 1, true);
            }
        }
    }

    fn take(&mut self, proposal: Proposal) -> Option<Guess> {
        let position = self.guesses.iter().position(|guess| guess.proposal == proposal)?;
        self.is_outdated = true;
        Some(self.guesses.remove(position))
    }

    /// Returns the provisional and the real ids of the spawns that have turned out as predicted.
    fn confirm(&mut self, guess: &Guess, committed: &[Change]) -> Vec<(SharedId, SharedId)> {
        let mut confirmed = Vec::new();
        let age = self.state.predicted().registry().by_name(Age::NAME);
        for ((provisional, predicted), (id, mut kinds)) in guess.spawns.iter().zip(spawns(committed)) {
            // Only a real id needs one.
            kinds.retain(|kind| Some(*kind) != age);
            if *predicted == kinds && self.spawned.remove(provisional) {
                let values: Vec<_> = self.covered.extract_if(keys_of(*provisional), |_, _| true).collect();
                self.covered.extend(values.into_iter().map(|((_, kind), value)| ((id, kind), value)));
                self.marked.insert(id);
                confirmed.push((*provisional, id));
            }
        }
        let real = Arc::make_mut(&mut self.real);
        while real.len() > REAL_IDS_MAX {
            real.pop_first();
        }
        real.extend(confirmed.iter().copied());
        confirmed
    }

    /// Returns whether the copies would be wrong if they got these changes before the guesses have run again. Bevy despawns
    /// children with their parent, and inserts required components.
    fn are_affected_by(&self, changes: &[Change]) -> bool {
        let child_of = self.state.predicted().registry().by_name(SharedChildOf::NAME);
        let affects = |change: &Change| {
            let is_in_family = matches!(change, Change::Despawn(_)) || change.kind() == child_of;
            (child_of.is_some() && is_in_family) || self.covered.range(keys_of(change.id())).next().is_some()
        };
        !(self.covered.is_empty() && self.hidden.is_empty()) && changes.iter().any(affects)
    }

    /// Returns whether a copy may have other children or another parent than its entity has.
    fn change_families(&self) -> bool {
        let child_of = self.state.predicted().registry().by_name(SharedChildOf::NAME);
        child_of
            .is_some_and(|child_of| !self.hidden.is_empty() || self.covered.keys().any(|(_, kind)| *kind == child_of))
    }

    /// Takes committed changes, and removes those from the list that predictions cover.
    fn absorb(&mut self, changes: &mut Vec<Change>) {
        if changes.is_empty() {
            return;
        }
        self.state.commit(changes);
        self.is_outdated |= !self.guesses.is_empty();
        changes.retain(|change| match change {
            Change::Despawn(id) => {
                self.hidden.remove(id);
                self.covered.extract_if(keys_of(*id), |_, _| true).for_each(drop);
                true
            }
            _ => change.kind().is_none_or(|kind| !self.covered.contains_key(&(change.id(), kind))),
        });
    }

    /// Runs the guesses if something has changed, and adds what the copies need to show the result.
    fn run_again(&mut self, changes: &mut Vec<Change>) {
        if !std::mem::take(&mut self.is_outdated) {
            return;
        }
        self.state.undo();
        self.guesses.retain_mut(|guess| {
            if let Some((command, _)) = guess.reseal.and_then(|reseal| reseal(&guess.command, &self.real)) {
                guess.command = command;
            }
            let Some(command) = Envelope::read(&guess.command) else { return false };
            let result = self.state.predict(command, guess.info, guess.number);
            guess.spawns = result.as_deref().map(spawns).unwrap_or_default();
            let is_other = |change: &&Change| guess.spawns.iter().all(|(id, _)| *id != change.id());
            guess.changes = result.iter().flatten().filter(is_other).cloned().collect();
            // A rejected command may be accepted after the next commit.
            !result.is_err_and(|reason| reason == Reject::PANICKED || reason == Reject::UNPREDICTABLE)
        });
        self.compare(changes);
    }

    /// Adds what the copies need to show the second world.
    fn compare(&mut self, changes: &mut Vec<Change>) {
        self.compare_entities(changes);
        self.compare_values(changes);
        self.state.predicted().arrange_for_app(changes);
    }

    fn compare_entities(&mut self, changes: &mut Vec<Change>) {
        let (committed, predicted) = (self.state.committed(), self.state.predicted());
        let differing =
            self.state.touched().0.iter().filter(|id| committed.contains(**id) != predicted.store().contains(**id));
        let (spawned, hidden): (BTreeSet<_>, BTreeSet<_>) = differing.partition(|id| id.is_provisional());
        changes.extend(spawned.difference(&self.spawned).map(|id| Change::Spawn(*id)));
        changes.extend(self.hidden.difference(&hidden).flat_map(|id| committed.spawning(*id, predicted.registry())));
        changes.extend(
            self.spawned.difference(&spawned).chain(hidden.difference(&self.hidden)).map(|id| Change::Despawn(*id)),
        );
        (self.spawned, self.hidden) = (spawned, hidden);
    }

    fn compare_values(&mut self, changes: &mut Vec<Change>) {
        let (committed, predicted) = (self.state.committed(), self.state.predicted());
        let (registry, predicted) = (predicted.registry(), predicted.store());
        let exists = |(id, _): &Key| *id == SharedId::ROOM || predicted.contains(*id);
        // The owner has gone on since the checkpoint that the handler sees, and would be pulled back twice.
        let is_streamed = |(id, kind): &Key| registry.stream_of(*kind).is_some() && committed.has_any(*id, Owner::NAME);
        // But a value that comes with another parent or owner can't wait. Both change the `Owner`.
        let (touched, owner) = (self.state.touched().1, registry.by_name(Owner::NAME));
        let is_moved = |(id, _): &Key| owner.is_some_and(|owner| touched.contains(&(*id, owner)));
        let keys = touched.iter().filter(|key| exists(key) && (!is_streamed(key) || is_moved(key)));
        let covered: BTreeMap<_, _> = keys.map(|key| (*key, predicted.get(key.0, registry.get(key.1).name))).collect();
        for key in covered.keys().chain(self.covered.keys().filter(|key| exists(key) && !covered.contains_key(key))) {
            let value = |on_top: &BTreeMap<Key, Option<Value>>| {
                on_top.get(key).cloned().unwrap_or_else(|| committed.get(key.0, registry.get(key.1).name))
            };
            let new = value(&covered);
            if new != value(&self.covered) {
                changes.push(Change::to(key.0, key.1, new));
            }
        }
        self.covered = covered;
    }
}

fn keys_of(id: SharedId) -> std::ops::RangeInclusive<Key> {
    (id, 0)..=(id, usize::MAX)
}
