//! What the builds of a game know, so that different versions can play together where that is possible.

use crate::{
    raft::{COMMAND_BYTES_MAX, NodeId, Past},
    room::StateError,
    state::{
        Age, Archived, Delta, HASHED_VERSIONS, Joined, Layout, Left, OwnerCommand, Parked, Portable, StateRegistry,
        StreamCommand, execution::inputs::UPGRADE,
    },
    wire::{Expiring, LOAD, RESERVED, Rules},
};
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, BTreeSet},
    ops::RangeInclusive,
    sync::Arc,
};

/// The commands that depend on the version of this library, and not on the game.
const LIBRARY_COMMANDS: [&str; 5] = [Expiring::NAME, Rules::NAME, OwnerCommand::NAME, Past::NAME, LOAD];
/// Begins a layout's name if that is only a hash, in a build with many types.
const HASHED: char = '\u{4}';

/// What an error calls the differing type, in a game with too many to list them.
const SOME_TYPE: &str = "one of the shared types";

/// Says that these members have been away for so long that their builds hold back no command.
#[derive(Serialize, Deserialize)]
pub(crate) struct ForgetBuilds(pub BTreeSet<NodeId>);

impl Portable for ForgetBuilds {
    const NAME: &'static str = "room:forget_builds";
}

/// Says that the recorded builds of releases 2 to 4 hold back no command, because their members can only return with
/// another build. This goes through the log, so that the commands before it are decided as they once were.
#[derive(Serialize, Deserialize)]
pub(crate) struct RetireBuilds;

impl Portable for RetireBuilds {
    const NAME: &'static str = "room:retire_builds";
}

/// What a type is used for. Its number begins the name under which a build lists the type's layout.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::state) enum Usage {
    Value = 1,
    Command = 2,
    /// A whisper or a message.
    Direct = 3,
}

/// The names and versions that one build of a game knows. Every member tells the room about its build.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Build {
    /// The shared components and resources.
    values: BTreeMap<Arc<str>, u16>,
    /// The earliest and the latest version of each command that this build can read.
    ///
    /// The hashes of layouts are here too, in two halves, under names that begin with a [`Usage`]. So the encoding has no
    /// field for them, and builds that don't compare layouts take them for commands that nobody uses.
    commands: BTreeMap<Arc<str>, (u16, u16)>,
    /// The intervals of ticks in milliseconds.
    ticks: Vec<u64>,
    /// Whether there are too many names for one command, so that they are left out. Only a hash of them is compared.
    is_unlisted: bool,
}

/// A difference between two builds that would make their states differ.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Conflict {
    /// The versions in both builds. `None` if a build doesn't have it.
    Version { name: Arc<str>, own: Option<u16>, other: Option<u16> },
    /// Both have the same version of this type, but with other fields.
    Layout(Arc<str>),
}

impl From<Conflict> for StateError {
    fn from(conflict: Conflict) -> Self {
        match conflict {
            Conflict::Version { name, own: Some(_), other: Some(_) } if *name == *Delta::NAME => {
                Self::OtherLayout { name: "the list of synced types".into() }
            }
            // A hash doesn't tell which build is newer.
            Conflict::Version { name, own, other }
                if !name.starts_with(RESERVED) && own.max(other) >= Some(HASHED_VERSIONS) =>
            {
                Self::OtherLayout { name }
            }
            Conflict::Version { name, own, other } => Self::Incompatible { name, own, other },
            Conflict::Layout(name) => Self::OtherLayout { name },
        }
    }
}

impl Portable for Build {
    const NAME: &'static str = "room:build";
}

impl Build {
    /// Describes this build in at most `COMMAND_BYTES_MAX` bytes. In a longer list, hashes replace the details, so an error may
    /// not name the type that differs. If even the names don't fit, only builds with the same types and commands can play together.
    pub fn of(registry: &StateRegistry) -> Self {
        // Builds without a handler for upgrades would take it for a conflict, even in a room that was never upgraded.
        let commands = registry.commands().filter(|(name, _)| *name != UPGRADE);
        let commands = commands.chain([Expiring::NAME, Rules::NAME, Past::NAME, LOAD].map(|name| (name, (0, 0))));
        let streams = registry.has_streams().then(|| registry.stream_layout());
        let commands = commands.chain(streams.map(|layout| (StreamCommand::NAME, (layout, layout))));
        let commands = commands.chain(registry.by_name(Parked::NAME).map(|_| (OwnerCommand::NAME, (0, 0))));
        let commands = commands.chain(registry.delta_layout().map(|layout| (Delta::NAME, (layout, layout))));
        let values = registry.types().filter(|(_, kind)| ![Age::NAME, Parked::NAME].contains(&kind.name));
        let plain = Self {
            values: values.map(|(_, kind)| (kind.name.into(), kind.version)).collect(),
            commands: commands.map(|(name, versions)| (name.into(), versions)).collect(),
            ticks: registry.ticks().collect(),
            is_unlisted: false,
        };
        let mut build = plain.clone();
        build.commands.extend(registry.layouts().filter_map(listed_layout));
        let fits = |build: &Self| crate::state::seal(build).is_ok_and(|command| command.len() <= COMMAND_BYTES_MAX);
        if fits(&build) {
            return build;
        }
        build.commands = build.commands.into_iter().map(|(name, versions)| (shortened(&name), versions)).collect();
        if fits(&build) {
            return build;
        }
        // One hash stands for all layouts. It is compared with that of a build with the same names and versions.
        let mut named = plain.clone();
        named.commands.insert(layout_key(Usage::Value, SOME_TYPE, plain.hash().0), build.hash());
        if fits(&named) {
            return named;
        }
        // It stands for the names too, so only equal builds play together.
        let mut unlisted = Self { commands: plain.commands, ..Self::unlisted() };
        unlisted.commands.retain(|name, _| !is_games_command(name));
        unlisted.commands.insert(layout_key(Usage::Command, SOME_TYPE, 0), build.hash());
        unlisted
    }

    fn hash(&self) -> (u16, u16) {
        let hash = crate::state::mix_bytes(0, &crate::state::seal(self).expect("it contains only names and numbers"));
        ((hash >> 16) as u16, hash as u16)
    }

    /// Returns a build about which nothing is known.
    pub fn unlisted() -> Self {
        Self { is_unlisted: true, ..Self::default() }
    }

    pub fn lists(&self, command: &str) -> bool {
        self.commands.contains_key(command)
    }

    /// Returns the latest version of a command that this build knows.
    pub fn latest_of(&self, command: &str) -> Option<u16> {
        self.commands.get(command).map(|(_, latest)| *latest)
    }

    /// Returns whether this build can carry out a command.
    pub fn understands(&self, command: &str, version: u16) -> bool {
        let range = self.commands.get(command);
        self.is_unlisted || range.is_some_and(|(oldest, latest)| (*oldest..=*latest).contains(&version))
    }

    /// Returns whether this build has release 4 of the library or an earlier one. Every later one can load saves.
    pub fn is_retired(&self) -> bool {
        !self.understands(LOAD, 0)
    }

    /// Returns the game's commands that this build knows and another doesn't know yet, with those versions.
    pub fn newer_than<'a>(&'a self, other: &'a Self) -> impl Iterator<Item = (Arc<str>, RangeInclusive<u16>)> + 'a {
        self.commands.iter().filter(|(name, _)| is_games_command(name) && !other.is_unlisted).filter_map(
            |(name, own)| {
                let (oldest, latest) = *own;
                let first = other.commands.get(name).map_or(Some(oldest), |(_, known)| known.checked_add(1))?;
                (first <= latest).then(|| (name.clone(), first..=latest))
            },
        )
    }

    /// Returns the game's commands of which this build and those others that have them know no common version.
    pub fn without_common_version(&self, others: &[&Self]) -> Vec<Arc<str>> {
        let mut apart = Vec::new();
        for (name, own) in self.commands.iter().filter(|(name, _)| is_games_command(name)) {
            let ranges = others.iter().filter_map(|other| other.commands.get(name));
            let (oldest, latest) = ranges.fold(*own, |common, other| (common.0.max(other.0), common.1.min(other.1)));
            if oldest > latest {
                apart.push(name.clone());
            }
        }
        apart
    }

    /// Returns what this build would do differently with the same log, apart from its commands.
    pub fn other_input(&self, other: &Self) -> Option<&'static str> {
        match () {
            () if self.is_unlisted || other.is_unlisted => None,
            () if self.ticks != other.ticks => Some("ticks"),
            () => [Joined::NAME, Left::NAME].into_iter().find(|input| self.lists(input) != other.lists(input)),
        }
    }

    /// Returns the first difference that would make the states of both builds differ. What only one of them has does no
    /// harm, because nobody uses it until everybody has it. Most inputs from the room are an exception.
    pub fn conflict(&self, other: &Self) -> Option<Conflict> {
        if self.is_unlisted || other.is_unlisted {
            return self.other_layout(other);
        }
        let differing = self.values.iter().filter_map(|(name, own)| {
            let other = other.values.get(name).copied().filter(|other| other != own)?;
            Some((name, Conflict::Version { name: name.clone(), own: Some(*own), other: Some(other) }))
        });
        // A type such as `DespawnOnExit<Phase>` differs only because `Phase` does, which the developer knows better.
        let values = differing.min_by_key(|(name, _)| name.contains('<')).map(|(_, conflict)| conflict);
        let is_input = |name: &&Arc<str>| name.starts_with(RESERVED) && ***name != *Archived::NAME;
        let inputs = self.commands.keys().chain(other.commands.keys()).filter(is_input);
        let version = |build: &Self, name: &Arc<str>| build.commands.get(name).map(|(_, version)| *version);
        let inputs = inputs.map(|name| (name, version(self, name), version(other, name)));
        let inputs = inputs.filter(|(_, own, other)| own != other);
        values
            .or_else(|| {
                let (name, own, other) = inputs.min()?;
                Some(Conflict::Version { name: name.clone(), own, other })
            })
            .or_else(|| {
                let own = u16::try_from(self.ticks.len()).ok();
                let other_ticks = u16::try_from(other.ticks.len()).ok();
                (self.ticks != other.ticks).then(|| Conflict::Version { name: "ticks".into(), own, other: other_ticks })
            })
            .or_else(|| self.other_layout(other))
    }

    /// Names the first thing in which the games of two builds differ.
    pub fn difference(&self, other: &Self) -> Option<String> {
        fn first<'a, V: PartialEq>(
            one: &'a BTreeMap<Arc<str>, V>,
            other: &'a BTreeMap<Arc<str>, V>,
        ) -> Option<&'a str> {
            let mut names = one.keys().chain(other.keys()).map(|name| &**name);
            names.find(|name| one.get(*name) != other.get(*name) && !LIBRARY_COMMANDS.contains(name))
        }
        let name = first(&self.values, &other.values).or_else(|| first(&self.commands, &other.commands));
        let name = name.and_then(|name| name.trim_start_matches(char::is_control).split('@').next());
        name.map(|name| format!("{name:?}")).or_else(|| (self.ticks != other.ticks).then(|| "its ticks".to_owned()))
    }

    fn other_layout(&self, other: &Self) -> Option<Conflict> {
        let differing = |one: &Self, other: &Self| {
            let mut layouts = one.commands.iter().take_while(|(key, _)| key.starts_with(char::is_control));
            let listed = |key| other.commands.get(key).or_else(|| other.commands.get(&shortened(key)));
            layouts.find(|(key, own)| listed(*key).is_some_and(|other| other != *own)).map(|(key, _)| key.clone())
        };
        let key = differing(self, other).or_else(|| differing(other, self))?;
        let values = self.values.iter().map(|(name, version)| layout_key(Usage::Value, name, *version));
        let commands = self.commands.iter().map(|(name, (_, version))| layout_key(Usage::Command, name, *version));
        let key = values.chain(commands).find(|long| shortened(long) == key).unwrap_or(key);
        let name = key.get(1..)?.rsplit_once('@').map_or("a whisper or a message", |(name, _)| name);
        Some(Conflict::Layout(name.into()))
    }
}

/// Returns whether a name in a build is one of the game's own commands.
pub(crate) fn is_games_command(name: &str) -> bool {
    !name.starts_with(char::is_control) && !name.starts_with(RESERVED) && !LIBRARY_COMMANDS.contains(&name)
}

fn layout_key(usage: Usage, name: &str, version: u16) -> Arc<str> {
    format!("{}{name}@{version}", char::from(usage as u8)).into()
}

/// Replaces the name of a layout with a hash of five letters. Returns any other name unchanged.
fn shortened(name: &Arc<str>) -> Arc<str> {
    if !name.starts_with(char::is_control) || name.starts_with(HASHED) {
        return name.clone();
    }
    let hash = crate::state::mix_bytes(0, name.as_bytes()).to_le_bytes();
    let letters = hash[..5].iter().map(|byte| char::from(b'A' + byte % 62));
    [HASHED].into_iter().chain(letters).collect::<String>().into()
}

/// Returns the entry for a layout. Its name contains the version, because other versions are meant to differ.
fn listed_layout((usage, name, version, layout): (Usage, &str, u16, &Layout)) -> Option<(Arc<str>, (u16, u16))> {
    let hash = layout.hash.filter(|_| !name.starts_with(RESERVED))?;
    Some((layout_key(usage, name, version), ((hash >> 16) as u16, hash as u16)))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Creates a build whose commands can read all earlier versions.
    fn build(values: &[(&str, u16)], commands: &[(&str, u16)]) -> Build {
        let values = values.iter().map(|(name, version)| ((*name).into(), *version)).collect();
        let commands = commands.iter().map(|(name, version)| ((*name).into(), (0, *version))).collect();
        Build { values, commands, ..Build::default() }
    }

    #[test]
    fn new_types_and_commands_are_no_conflict_but_other_versions_and_inputs_are() {
        let old = build(&[("coin", 0)], &[("take", 0)]);
        let new = build(&[("coin", 0), ("lamp", 0)], &[("take", 1), ("light", 0)]);
        assert_eq!((old.conflict(&new), new.conflict(&old)), (None, None));
        assert!(new.understands("take", 0) && !old.understands("take", 1) && !old.understands("light", 0));
        let changed = build(&[("coin", 1)], &[("take", 0)]);
        let conflict = Conflict::Version { name: "coin".into(), own: Some(0), other: Some(1) };
        assert_eq!(old.conflict(&changed), Some(conflict));
        let greets = build(&[("coin", 0)], &[("take", 0), ("room:joined", 0)]);
        let conflict = Conflict::Version { name: "room:joined".into(), own: Some(0), other: None };
        assert_eq!(greets.conflict(&old), Some(conflict));
        assert!(old.conflict(&greets).is_some());
        let archives = build(&[("coin", 0)], &[("take", 0), ("room:archived", 0)]);
        assert_eq!((old.conflict(&archives), archives.conflict(&old)), (None, None));
    }
}
