//! Finds what a game has forgotten to sync, and names each mistake once. Only development builds look for mistakes.
//!
//! Most of them would otherwise show only in a guest, or only after a change of director.

#[cfg(debug_assertions)]
mod access;
mod comparison;
#[cfg(debug_assertions)]
mod guests;
#[cfg(debug_assertions)]
mod scope;
#[cfg(debug_assertions)]
mod singles;
#[cfg(debug_assertions)]
pub(super) mod values;

use super::{names, rules::clockwork};
use crate::state::{StateRegistry, Step};
use bevy_app::App;
use bevy_ecs::{component::ComponentId, prelude::*};
use std::collections::{BTreeMap, BTreeSet};

/// The most mistakes that are reported. A guest learns some names from its director.
const MISTAKES_MAX: usize = 256;

/// A resource that lists what a game has probably forgotten to [sync](super), and how many bytes each synced type
/// takes.
///
/// The app also logs a warning for each mistake. If a type is local on purpose, call
/// [`keep_local`](super::SyncAppExt::keep_local) to silence the warning. Most checks run only in builds with debug
/// assertions, so a release build reports very few mistakes.
#[derive(Resource, Default)]
pub struct SyncReport {
    mistakes: Vec<Mistake>,
    bytes: BTreeMap<&'static str, u64>,
    /// The full names of the types that are local on purpose.
    local: BTreeSet<&'static str>,
}

/// Something that a game has probably forgotten, as listed by [`SyncReport`]. Its `Display` text describes the mistake
/// and says how to fix it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Mistake {
    /// The full name of the type or the system that the mistake concerns.
    pub subject: String,
    text: String,
}

impl std::fmt::Display for Mistake {
    fn fmt(&self, formatter: &mut std::fmt::Formatter) -> std::fmt::Result {
        formatter.write_str(&self.text)
    }
}

impl SyncReport {
    /// Returns the mistakes, in the order in which they were found.
    pub fn mistakes(&self) -> &[Mistake] {
        &self.mistakes
    }

    /// Returns the name of each synced type, with the total number of bytes that its values have taken in the
    /// director's frames since this app started. Values that are sent through [streams](crate::realtime::Stream) aren't
    /// counted.
    pub fn bytes_per_type(&self) -> impl Iterator<Item = (&'static str, u64)> {
        self.bytes.iter().map(|(name, bytes)| (*name, *bytes))
    }

    pub(super) fn keep_local(&mut self, name: &'static str) {
        self.local.insert(name);
    }

    /// Returns whether nothing more is to be said about a type or a system.
    fn is_settled(&self, subject: &str) -> bool {
        self.local.contains(subject) || self.mistakes.iter().any(|mistake| mistake.subject == subject)
    }
}

pub(super) fn plugin(app: &mut App) {
    // Development and release builds can play together, so both have this type.
    clockwork::sync_bookkeeping::<comparison::SyncedSightings>(app);
    #[cfg(debug_assertions)]
    app.init_resource::<scope::Checks>().add_systems(bevy_app::First, scope::begin_frame);
}

/// Call this at the end of each frame, before its changes are committed or taken back.
#[cfg(debug_assertions)]
pub(super) fn end_frame(world: &mut World, room: Entity) {
    world.resource_scope(|world, mut checks: Mut<scope::Checks>| checks.end_frame(world, room));
}

pub(super) fn count_bytes(world: &mut World, steps: &[Step]) {
    world.resource_scope(|world, mut report: Mut<SyncReport>| {
        let registry = world.resource::<StateRegistry>();
        for (kind, column) in steps.iter().flat_map(|step| step.known_columns(registry)) {
            *report.bytes.entry(registry.get(kind).layout.type_name).or_default() += column.byte_count() as u64;
        }
    });
}

fn report(world: &mut World, subject: &str, text: impl Into<String>) {
    let mut report = world.resource_mut::<SyncReport>();
    if !report.is_settled(subject) && report.mistakes.len() < MISTAKES_MAX {
        let text = text.into();
        tracing::warn!("{text}");
        report.mistakes.push(Mistake { subject: subject.into(), text });
    }
}

pub(super) fn report_unread(world: &mut World, rule: &str, messages: ComponentId) {
    let name = names::of_component(world, messages);
    let message = names::message_of(&name).unwrap_or_default();
    let text = format!(
        "the rule `{}` reads each `{}` a frame after it is written, and they come so often that a change of director could \
         lose one; order that rule after the systems that write them, in the same schedule",
        names::short(rule),
        names::short(message)
    );
    report(world, message, text);
}

pub(super) fn report_unclonable(world: &mut World, component: &str) {
    let text = format!("the heroes don't get the `{}` of their model; derive `Clone` for it", names::short(component));
    // The type may need syncing too.
    report(world, &format!("{component}: Clone"), text);
}

pub(super) fn report_missing_model(world: &mut World) {
    let text = "this player's hero stays hidden, because this app hasn't spawned one like the others; if it isn't still \
                loading, spawn the hero in a system that runs in every app, such as one in `OnEnter`";
    report(world, "sync_hero", text);
}

pub(super) fn report_wipe(world: &mut World) {
    let text = "leaving a state that isn't synced has despawned synced entities for all players; if that state is the same for \
                everybody, add `app.sync_state` for it; if it is this player's own screen, give the room's entity the same \
                `DespawnOnExit`";
    report(world, "DespawnOnExit", text);
}
