//! Rewrites one encoded value from a stored schema to this build's, by the names of its fields and variants.

use super::{
    History, Migration, TypeChanges,
    comparisons::Comparisons,
    defaults::Defaults,
    guesses::{self, LoneField},
    reading::{self, Reader},
    reflected::Reflected,
    versions::NAME_BYTES_MAX,
};
use crate::state::{
    catch_decoding,
    schema::{Member, Node, NodeIndex, Part},
};
use std::{collections::BTreeSet, fmt};

/// The maximum number of fields that one value can lose.
const GONE_FIELDS_MAX: usize = 256;

/// Why a value can't be converted. Each text follows the name of its type.
#[derive(Debug, thiserror::Error)]
pub(super) enum Refusal {
    #[error(
        "`{owner}` has lost the field `{gone}`, and `{new}` is new; as the developer, call \
         `rename_field::<{owner}>({gone:?}, {new:?})` if they are the same, `retire_field::<{owner}>({gone:?})` if they \
         aren't, or `add_migration` if the value has moved"
    )]
    MayBeRenamed { owner: &'static str, gone: String, new: String },
    #[error(
        "a value is the variant `{variant}`, which `{owner}` doesn't have; update the game, or as the developer, call \
         `rename_field::<{owner}>({variant:?}, …)` or `add_migration`"
    )]
    VariantGone { owner: &'static str, variant: String },
    #[error("{0} has another type, which can't hold the stored value; as the developer, call `add_migration`")]
    OtherType(Place),
    #[error("{0} is new and has no default; as the developer, add `#[reflect(Default)]` to its type")]
    NoDefault(Place),
    #[error("the migration to `{0}` has failed or panicked")]
    MigrationFailed(&'static str),
    #[error("a later version of the game has played it; update the game, or as the developer, raise `set_edition`")]
    LaterEdition,
    #[error(
        "a later version of the game has added the field `{field}` to `{owner}`; update the game, or as the developer, \
         call `retire_field::<{owner}>({field:?})` or raise `set_edition`"
    )]
    LaterField { owner: &'static str, field: String },
    #[error(
        "it had other fields, which the world doesn't describe; as the developer, call `add_migration` with a copy of the \
         former type"
    )]
    Undescribed,
    #[error("a value has too many parts, or they are nested too deeply")]
    TooLarge,
    #[error("the world describes it with a name of more than {NAME_BYTES_MAX} bytes; use a backup")]
    LongName,
    #[error("a value is damaged, or the new type doesn't accept it")]
    Damaged,
}

/// A field or a variant of one of this build's types.
#[derive(Clone, Debug, Default)]
pub(super) struct Place {
    owner: &'static str,
    /// Empty for the type as a whole.
    member: String,
}

impl fmt::Display for Place {
    fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        match self.member.as_str() {
            "" => write!(formatter, "`{}`", self.owner),
            member => write!(formatter, "`{member}` of `{}`", self.owner),
        }
    }
}

/// The conversion of one value.
pub(super) struct Conversion<'a> {
    history: &'a mut History,
    comparisons: &'a mut Comparisons,
    own: &'a Reflected,
    /// The versions of the former types that the value's build has migrated already.
    migrated: &'a [u16],
    /// The innermost named field around the current part.
    place: Place,
    gone: Vec<LoneField>,
    new: Vec<LoneField>,
    bytes: Vec<u8>,
}

pub(super) struct Converted {
    pub bytes: Vec<u8>,
    /// The fields that were dropped, although the game hasn't retired them.
    pub gone: Vec<LoneField>,
}

impl<'a> Conversion<'a> {
    pub fn run(
        history: &'a mut History,
        comparisons: &'a mut Comparisons,
        own: &'a Reflected,
        stored: Part,
        migrated: &'a [u16],
        reader: &mut Reader,
    ) -> Result<Converted, Refusal> {
        let mut conversion = Self {
            history,
            comparisons,
            own,
            migrated,
            place: Place::default(),
            gone: Vec::new(),
            new: Vec::new(),
            bytes: Vec::new(),
        };
        conversion.place.owner = conversion.owner_of(own.schema.root);
        conversion.convert(stored, own.schema.root, reader)?;
        guesses::check(&conversion.gone, &conversion.new)?;
        Ok(Converted { bytes: conversion.bytes, gone: conversion.gone })
    }

    fn part(&self, index: NodeIndex) -> Part<'a> {
        self.own.schema.root().at(index)
    }

    fn owner_of(&self, index: NodeIndex) -> &'static str {
        self.own.origin(index).map_or(self.place.owner, |origin| origin.info.type_path_table().short_path())
    }

    fn changes_of(&self, index: NodeIndex) -> TypeChanges {
        let changes = self.own.origin(index).and_then(|origin| self.history.changes.get(&origin.info.type_id()));
        changes.cloned().unwrap_or_default()
    }

    fn other_type(&self) -> Refusal {
        Refusal::OtherType(self.place.clone())
    }

    fn convert(&mut self, stored: Part, own: NodeIndex, reader: &mut Reader) -> Result<(), Refusal> {
        reader.within(
            |reader| if self.migrate(stored, own, reader)? { Ok(()) } else { self.by_names(stored, own, reader) },
        )
    }

    fn by_names(&mut self, stored: Part, own: NodeIndex, reader: &mut Reader) -> Result<(), Refusal> {
        let own_part = self.part(own);
        match (stored.node(), own_part.node()) {
            (Node::Unknown, _) => Err(Refusal::Undescribed),
            (Node::Leaf(from), Node::Leaf(to)) if from == to => {
                reader.skip(stored).map(|bytes| self.bytes.extend(bytes))
            }
            (Node::Leaf(from), Node::Leaf(to)) => {
                let mut number = Reader::new(reader.skip_leaf(*from)?);
                number.convert_number(*from, *to, &mut self.bytes).ok_or_else(|| self.other_type())
            }
            (Node::Fields(from), Node::Fields(to)) if !has_gained_or_lost_newtype(stored, own_part) => {
                self.fields(stored, from, own, to, reader)
            }
            (Node::Variants(from), Node::Variants(to)) => self.variant(stored, from, own, to, reader),
            (Node::Option(from), Node::Option(to)) => {
                let is_some: bool = reader.take()?;
                reading::write(&is_some, &mut self.bytes);
                if is_some { self.convert(stored.at(*from), *to, reader) } else { Ok(()) }
            }
            (_, Node::Option(to)) if !is_optional(stored) => {
                reading::write(&true, &mut self.bytes);
                self.convert(stored, *to, reader)
            }
            (Node::Option(from), _) if !is_optional(own_part) => match reader.take()? {
                true => self.convert(stored.at(*from), own, reader),
                false => Err(self.other_type()),
            },
            _ => match (stored.newtype(), own_part.newtype()) {
                (Some(inner), _) => self.convert(inner, own, reader),
                (None, Some(inner)) => self.convert(stored, inner.index, reader),
                (None, None) => self.collection(stored, own_part, reader),
            },
        }
    }

    fn collection(&mut self, stored: Part, own: Part, reader: &mut Reader) -> Result<(), Refusal> {
        let (count, from, from_value) = match stored.node() {
            Node::List(item) | Node::Set(item) => (reader.take()?, *item, None),
            Node::Array { item, length } => (u64::from(*length), *item, None),
            Node::Map { key, value } => (reader.take()?, *key, Some(*value)),
            _ => return Err(self.other_type()),
        };
        let (to, values) = match (own.node(), from_value) {
            (Node::List(item) | Node::Set(item), None) => (*item, None),
            (Node::Array { item, length }, None) if u64::from(*length) == count => (*item, None),
            (Node::Map { key, value }, Some(from_value)) => (*key, Some((from_value, *value))),
            _ => return Err(self.other_type()),
        };
        if !matches!(own.node(), Node::Array { .. }) {
            reading::write(&count, &mut self.bytes);
        }
        let has_keys = matches!(own.node(), Node::Set(_) | Node::Map { .. });
        let mut keys = BTreeSet::new();
        for _ in 0..count {
            let start = self.bytes.len();
            self.convert(stored.at(from), to, reader)?;
            // One of two equal keys would be lost.
            if has_keys && !keys.insert(self.bytes[start..].to_vec()) {
                return Err(self.other_type());
            }
            values.into_iter().try_for_each(|(from, to)| self.convert(stored.at(from), to, reader))?;
        }
        Ok(())
    }

    fn variant(
        &mut self,
        stored: Part,
        from: &[Member],
        own: NodeIndex,
        to: &[Member],
        reader: &mut Reader,
    ) -> Result<(), Refusal> {
        let variant = reader.variant(from)?;
        let changes = self.changes_of(own);
        let position = |name: &str| to.iter().position(|other| other.name == name);
        let renames = changes.renames.iter().filter(|rename| rename.former == variant.name);
        // A build that had both variants had made the change already, and had then used the former name for something else.
        let is_due = |now: &str| position(&variant.name).is_none() || !from.iter().any(|other| other.name == now);
        let renamed = renames.filter(|rename| is_due(rename.now)).find_map(|rename| position(rename.now));
        let Some(position) = renamed.or_else(|| position(&variant.name)) else {
            return Err(Refusal::VariantGone { owner: self.owner_of(own), variant: variant.name.clone() });
        };
        reading::write(&(position as u32), &mut self.bytes);
        self.member(stored.at(variant.node), own, &to[position], reader)
    }

    fn member(&mut self, stored: Part, own: NodeIndex, member: &Member, reader: &mut Reader) -> Result<(), Refusal> {
        if member.is_positional() {
            return self.convert(stored, member.node, reader);
        }
        let place = Place { owner: self.owner_of(own), member: member.name.clone() };
        let outer = std::mem::replace(&mut self.place, place);
        self.convert(stored, member.node, reader)?;
        self.place = outer;
        Ok(())
    }

    fn fields(
        &mut self,
        stored: Part,
        from: &[Member],
        own: NodeIndex,
        to: &[Member],
        reader: &mut Reader,
    ) -> Result<(), Refusal> {
        if self.is_rearranged_tuple(stored, from, to)? {
            return Err(self.other_type());
        }
        let mut starts = Vec::new();
        for field in from {
            starts.push(*reader);
            reader.skip(stored.at(field.node))?;
        }
        let changes = self.changes_of(own);
        let sources = sources(from, to, &changes);
        let owner = self.owner_of(own);
        for (field, source) in to.iter().zip(&sources) {
            let Some(source) = *source else {
                self.add_default(own, field)?;
                continue;
            };
            let mut start = starts[source];
            start.parts_left = reader.parts_left;
            self.member(stored.at(from[source].node), own, field, &mut start)?;
            reader.parts_left = start.parts_left;
        }
        for (position, field) in from.iter().enumerate() {
            let is_known = sources.contains(&Some(position))
                || changes.retired_fields.contains(&field.name.as_str())
                || self.has_lost(owner, &field.name);
            if !is_known {
                self.lose(LoneField::new(owner, field, stored))?;
            }
        }
        Ok(())
    }

    /// The fields of a tuple have no names, so nothing says which of them is new, or whether two have changed places.
    fn is_rearranged_tuple(&mut self, stored: Part, from: &[Member], to: &[Member]) -> Result<bool, Refusal> {
        let is_tuple = |fields: &[Member]| fields.first().is_some_and(Member::is_positional);
        if !is_tuple(from) || !is_tuple(to) || (from.len() == 1 && to.len() == 1) {
            return Ok(false);
        }
        if from.len() != to.len() {
            return Ok(true);
        }
        let own = self.own.schema.root();
        let mut is_same =
            |first: &Member, second: &Member| self.comparisons.is_same(stored.at(first.node), own.at(second.node));
        let mut changed = Vec::new();
        for (first, second) in from.iter().zip(to) {
            if !is_same(first, second)? {
                changed.push((first, second));
            }
        }
        for (first, _) in &changed {
            for (_, second) in &changed {
                if is_same(first, second)? {
                    return Ok(true);
                }
            }
        }
        Ok(false)
    }

    fn has_lost(&self, owner: &str, name: &str) -> bool {
        self.gone.iter().any(|gone| gone.owner == owner && gone.name == name)
    }

    /// Records a dropped field. It counts once, however many items of a list have it.
    fn lose(&mut self, field: LoneField) -> Result<(), Refusal> {
        if !self.has_lost(field.owner, &field.name) {
            self.gone.push(field);
        }
        if self.gone.len() > GONE_FIELDS_MAX { Err(Refusal::TooLarge) } else { Ok(()) }
    }

    fn add_default(&mut self, parent: NodeIndex, field: &Member) -> Result<(), Refusal> {
        let owner = self.owner_of(parent);
        let default = Defaults { world: &self.history.world, own: self.own }.of_field(parent, field);
        self.bytes.extend(default.ok_or_else(|| Refusal::NoDefault(Place { owner, member: field.name.clone() }))?);
        if !self.new.iter().any(|new| new.owner == owner && new.name == field.name) {
            self.new.push(LoneField::new(owner, field, self.part(parent)));
        }
        Ok(())
    }

    /// Converts a value with one of the game's migrations. Returns `false` if none is meant for it.
    fn migrate(&mut self, stored: Part, own: NodeIndex, reader: &mut Reader) -> Result<bool, Refusal> {
        let migrations = if self.own.type_of(own).is_some() { self.changes_of(own).migrations } else { Vec::new() };
        if migrations.is_empty() || self.comparisons.is_same(stored, self.part(own))? {
            return Ok(false);
        }
        for migration in &migrations {
            if self.comparisons.is_same(stored, self.history.schema_of(migration.former.type_id()).schema.root())? {
                // All bytes belong to the outermost type, even if its schema is incomplete.
                let is_outermost = own == self.own.schema.root && reader.is_outermost();
                let former = if is_outermost { std::mem::take(&mut reader.rest) } else { reader.skip(stored)? };
                return self.run_migration(migration, own, former).map(|()| true);
            }
        }
        // The value may be older still than a migration's former type.
        for migration in &migrations {
            if self.migrated.contains(&self.history.version_of(migration.former)) {
                continue;
            }
            let former = self.history.schema_of(migration.former.type_id());
            let mut attempt = *reader;
            let converted =
                Conversion::run(self.history, self.comparisons, &former, stored, self.migrated, &mut attempt);
            reader.parts_left = attempt.parts_left;
            if let Some(converted) = converted.ok().filter(|converted| !self.has_any(own, &converted.gone)) {
                reader.rest = attempt.rest;
                converted.gone.into_iter().try_for_each(|field| self.lose(field))?;
                return self.run_migration(migration, own, &converted.bytes).map(|()| true);
            }
        }
        Ok(false)
    }

    /// Returns whether a type still has a field that a detour over its former self would lose.
    fn has_any(&self, own: NodeIndex, gone: &[LoneField]) -> bool {
        let whole = LoneField::new("", &Member { name: String::new(), node: own }, self.part(own));
        gone.iter().any(|gone| whole.contains(&gone.name))
    }

    fn run_migration(&mut self, migration: &Migration, own: NodeIndex, former: &[u8]) -> Result<(), Refusal> {
        let owner = self.owner_of(own);
        let migrated = catch_decoding((owner, former), || (migration.run)(&self.history.world, former));
        self.bytes.extend(migrated.flatten().ok_or(Refusal::MigrationFailed(owner))?);
        Ok(())
    }
}

/// Returns for each of this build's fields the position of the stored one that gives it its value.
fn sources(from: &[Member], to: &[Member], changes: &TypeChanges) -> Vec<Option<usize>> {
    let position = |name: &str| from.iter().position(|field| field.name == name);
    // A build that had the present name had made the change already.
    let renamed = |field: &Member| {
        let mut renames =
            changes.renames.iter().filter(|rename| rename.now == field.name && position(rename.now).is_none());
        renames.find_map(|rename| position(rename.former))
    };
    let taken = Vec::from_iter(to.iter().filter_map(renamed));
    to.iter().map(|field| renamed(field).or_else(|| position(&field.name).filter(|it| !taken.contains(it)))).collect()
}

fn is_optional(part: Part) -> bool {
    matches!(part.unwrapped().node(), Node::Option(_))
}

/// Returns whether one of two structs is a newtype around a struct, and the other isn't a newtype.
fn has_gained_or_lost_newtype(one: Part, other: Part) -> bool {
    let wraps_struct = |part: Part| part.newtype().is_some() && matches!(part.unwrapped().node(), Node::Fields(_));
    (wraps_struct(one) && other.newtype().is_none()) || (wraps_struct(other) && one.newtype().is_none())
}
