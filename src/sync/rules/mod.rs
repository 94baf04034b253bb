//! Knows a game's *rules*, which are its systems behind `run_if(is_director)`, and when each has last run.
//!
//! Bevy shows a schedule's systems with their conditions only while it builds that schedule. So every schedule gets a build pass.

mod access;
pub(super) mod backlog;
pub(super) mod clockwork;
mod listing;
pub(super) mod resumption;
pub(super) mod stalls;
pub(super) mod unread;
pub(super) mod wipes;

use super::direction::{self, Direction};
use crate::{
    realtime::overruling::{AfterRules, OverrulingSystems, RuleWrites},
    state::mix_bytes,
};
use bevy_app::prelude::*;
use bevy_ecs::{
    change_detection::Tick,
    component::ComponentId,
    prelude::*,
    query::FilteredAccessSet,
    schedule::{InternedScheduleLabel, ScheduleLabel, SystemKey},
    system::SystemChangeTick,
};
use std::collections::{BTreeMap, HashSet};

/// The game's own systems.
#[derive(Resource, Default)]
pub(super) struct GameSystems {
    /// The schedules that Bevy has built, by their [keys](key_of).
    pub schedules: BTreeMap<u32, ListedSchedule>,
    /// The schedules that have the build pass.
    watched: HashSet<InternedScheduleLabel>,
    /// The last runs that rules get when their schedule is next built.
    resumed: BTreeMap<u32, resumption::LastRuns>,
    /// When this frame began, and its last fixed step or that of an earlier frame.
    pub frame_began: Tick,
    pub fixed_step_began: Tick,
}

pub(super) struct ListedSchedule {
    pub label: InternedScheduleLabel,
    /// Ordered by key. That is the order in which the game has added them, which is the same in every app.
    pub systems: Vec<GameSystem>,
}

pub(super) struct GameSystem {
    key: SystemKey,
    pub name: String,
    pub is_rule: bool,
    /// `None` for an exclusive system.
    pub access: Option<FilteredAccessSet>,
    /// What its run conditions read.
    gates: Vec<ComponentId>,
    /// Systems with the same number have the same run conditions. Zero stands for none but `is_director`.
    #[cfg_attr(not(debug_assertions), expect(dead_code))]
    pub conditions: u64,
    /// Whether it has turned out to be no rule, as a system with `not(is_director)` does. Only development builds notice that.
    pub runs_in_guests: bool,
    /// `None` if it has never run.
    pub last_run: Option<Tick>,
}

/// Adding this to a schedule makes Bevy build it again.
#[derive(SystemSet, Clone, Debug, PartialEq, Eq, Hash)]
struct Rebuild;

impl GameSystems {
    /// Returns all systems, each with its schedule.
    pub fn all(&self) -> impl Iterator<Item = (&ListedSchedule, &GameSystem)> {
        self.schedules.values().flat_map(|schedule| schedule.systems.iter().map(move |system| (schedule, system)))
    }

    pub fn rules(&self) -> impl Iterator<Item = (&ListedSchedule, &GameSystem)> {
        self.all().filter(|(_, system)| system.is_rule)
    }

    pub fn has_rules(&self) -> bool {
        self.rules().next().is_some()
    }

    /// Returns whether a system has run in this frame.
    pub fn has_just_run(&self, system: &GameSystem, now: Tick) -> bool {
        system.last_run.is_some_and(|last_run| last_run.is_newer_than(self.frame_began, now))
    }

    fn read_last_runs(&mut self, schedules: &Schedules, now: Tick, is_wanted: impl Fn(&ListedSchedule) -> bool) {
        for listed in self.schedules.values_mut().filter(|listed| is_wanted(listed)) {
            let built = schedules.get(listed.label).and_then(|schedule| schedule.systems().ok());
            for (key, system) in built.into_iter().flatten() {
                if let Ok(position) = listed.systems.binary_search_by_key(&key, |listed| listed.key)
                    && system.get_last_run().is_newer_than(self.frame_began, now)
                {
                    listed.systems[position].last_run = Some(system.get_last_run());
                }
            }
        }
    }
}

impl ListedSchedule {
    fn rules(&self) -> impl Iterator<Item = &GameSystem> {
        self.systems.iter().filter(|system| system.is_rule)
    }

    /// Returns a hash that changes if an update adds, removes or reorders rules.
    fn rules_hash(&self) -> u32 {
        self.rules().fold(0, |hash, rule| mix_bytes(hash, rule.name.as_bytes())) as u32
    }

    pub fn is_fixed(&self) -> bool {
        [FixedPreUpdate.intern(), FixedUpdate.intern(), FixedPostUpdate.intern(), FixedLast.intern()]
            .contains(&self.label)
    }
}

impl GameSystem {
    fn reads(&self, component: ComponentId) -> bool {
        self.access.as_ref().is_none_or(|access| access.combined_access().has_read(component))
    }

    /// Returns whether it or one of its run conditions can read any of these components and resources.
    pub fn reads_any(&self, is_wanted: impl Fn(ComponentId) -> bool) -> bool {
        let named = self.access.as_ref().and_then(|access| access::named(access.combined_access()));
        named.is_none_or(|named| named.chain(self.gates.iter().copied()).any(is_wanted))
    }

    /// Returns the components and resources that its parameters name, each with whether it may change them.
    pub fn named_types(&self) -> impl Iterator<Item = (ComponentId, bool)> {
        let access = self.access.as_ref().map(FilteredAccessSet::combined_access);
        let named = access.and_then(access::named).into_iter().flatten();
        named.map(move |component| (component, access.is_some_and(|access| access.has_write(component))))
    }
}

/// Returns what all apps call a schedule.
fn key_of(label: InternedScheduleLabel) -> u32 {
    mix_bytes(0, format!("{label:?}").as_bytes()) as u32
}

pub(super) fn plugin(app: &mut App) {
    let before_update =
        clockwork::watch.after(direction::after_transitions).before(RunFixedMainLoopSystems::BeforeFixedMainLoop);
    app.init_resource::<GameSystems>()
        .init_resource::<clockwork::Clockwork>()
        .init_resource::<resumption::HandlersNews>()
        .init_resource::<stalls::Stall>()
        .init_resource::<wipes::Exits>()
        .add_systems(First, begin_frame)
        .add_systems(RunFixedMainLoop, before_update)
        .add_systems(FixedFirst, begin_fixed_step)
        .add_systems(AfterRules, note_writers.in_set(OverrulingSystems::Prepare));
    clockwork::sync_bookkeeping::<backlog::SyncedBacklog>(app);
    clockwork::sync_bookkeeping::<stalls::SyncedRunningRules>(app);
}

/// Runs in `First`, where the schedules with a game's rules aren't running.
fn begin_frame(world: &mut World) {
    let now = world.change_tick();
    world.resource_scope(|world, mut systems: Mut<GameSystems>| {
        let systems = &mut *systems;
        let mut schedules = world.resource_mut::<Schedules>();
        // The rules in `Last` have run after the end of the last frame.
        systems.read_last_runs(&schedules, now, |schedule| schedule.label == Last.intern());
        systems.frame_began = now;
        for (_, schedule) in schedules.iter_mut() {
            if systems.watched.insert(schedule.label()) {
                schedule.add_build_pass(listing::Listing(schedule.label()));
                wipes::watch_transitions(schedule);
            }
        }
        let resumed = systems.resumed.keys().filter_map(|key| systems.schedules.get(key));
        for listed in resumed {
            if let Some(schedule) = schedules.get_mut(listed.label) {
                schedule.configure_sets(Rebuild);
            }
        }
    });
}

fn begin_fixed_step(ticks: SystemChangeTick, mut systems: ResMut<GameSystems>) {
    systems.fixed_step_began = ticks.this_run();
}

/// Tells the streams which changes are those of rules.
fn note_writers(
    ticks: SystemChangeTick,
    schedules: Res<Schedules>,
    mut systems: ResMut<GameSystems>,
    mut writes: ResMut<RuleWrites>,
) {
    systems.read_last_runs(&schedules, ticks.this_run(), |_| true);
    writes.ticks.clear();
    writes.ticks.extend(systems.rules().filter_map(|(_, rule)| rule.last_run));
}

/// Notes which systems have run in this frame.
pub(super) fn end_frame(world: &mut World) {
    let is_director = world.resource::<Direction>().runs_rules();
    if cfg!(debug_assertions) || is_director {
        let now = world.change_tick();
        world.resource_scope(|world, mut systems: Mut<GameSystems>| {
            systems.read_last_runs(world.resource(), now, |_| true);
            let frame_began = systems.frame_began;
            let all = systems.schedules.values_mut().flat_map(|schedule| &mut schedule.systems);
            for rule in all.filter(|system| system.is_rule && !is_director) {
                rule.runs_in_guests |= rule.last_run.is_some_and(|last_run| last_run.is_newer_than(frame_began, now));
            }
        });
    }
}
