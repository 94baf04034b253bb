//! The board as this app shows it: all elements, and what each person can undo. It follows the room's shared entities.

use super::{
    Background, Binding, Connection, ElementId, Extras, FileFields, Layer, Mark, Placement, Rgb, Style, Text,
    changes::{Changes, Version},
    editor::Artist,
    pages::{Page, PageId},
    recall::Whole,
    record::{Components, Parts, Rank, Record},
    sheets::{Pinning, Sheet},
    undo::Timeline,
};
use bevy::prelude::*;
use bevy_quorum::{
    prelude::{Blob, StateRestored},
    raft::NodeId,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::OnceLock,
};

/// Everybody's strokes, shapes and pictures. Only commands change them.
#[derive(Resource, Clone, Debug, Default)]
pub struct Board {
    records: BTreeMap<ElementId, Record>,
    /// The erased elements, for [recalling](super::recall) them.
    pub(super) erased: BTreeMap<ElementId, Whole>,
    /// What each person can undo.
    timelines: BTreeMap<NodeId, Timeline>,
    pages: BTreeMap<PageId, Page>,
    /// The shown strokes and shapes, from bottom to top.
    shown: BTreeSet<Rank>,
    /// The shown pictures, from bottom to top.
    pictures: BTreeSet<Rank>,
    /// The shown strokes of the highlighter, which are in `shown` too.
    highlights: BTreeSet<Rank>,
    /// The shown sheets, which are among the shapes too.
    sheets: BTreeSet<ElementId>,
    has_had_sheets: bool,
    /// Shapes and frames, each with the elements that are bound or pinned to it, or that it clips.
    followers: BTreeSet<(ElementId, ElementId)>,
    /// The lines that [need adoption](Record::needs_adoption).
    loose: BTreeSet<ElementId>,
    pub(super) background: Background,
    /// The latest entity of each element.
    entities: BTreeMap<ElementId, Entity>,
    kinds: BTreeMap<&'static str, usize>,
    changes: Changes,
    /// The hash of the shown strokes and shapes. An element added on top extends it; any other change clears it.
    hashed: OnceLock<blake3::Hasher>,
}

impl Board {
    /// Returns the shown strokes and shapes, from bottom to top.
    pub fn shown(&self) -> impl DoubleEndedIterator<Item = (ElementId, &Record)> {
        self.shown.iter().filter_map(|(_, id)| Some((*id, self.records.get(id)?)))
    }

    /// Returns the shown pictures, from bottom to top.
    pub fn pictures(&self) -> impl DoubleEndedIterator<Item = (ElementId, &Record)> {
        self.pictures.iter().filter_map(|(_, id)| Some((*id, self.records.get(id)?)))
    }

    /// Returns the places of the shown pictures and highlights. What lies beneath one of them has to be drawn before it.
    pub fn dividers(&self) -> BTreeSet<Rank> {
        &self.pictures | &self.highlights
    }

    /// Returns the shown sheets, in any order.
    pub fn sheets(&self) -> impl Iterator<Item = (ElementId, &Record)> {
        self.sheets.iter().filter_map(|id| Some((*id, self.records.get(id)?)))
    }

    /// Returns `false` if there is no sheet that an undo could bring back, and nothing is pinned.
    pub(super) fn has_had_sheets(&self) -> bool {
        self.has_had_sheets
    }

    /// Returns the number of shown strokes and shapes.
    pub fn len(&self) -> usize {
        self.shown.len()
    }

    pub fn is_empty(&self) -> bool {
        self.shown.is_empty() && self.pictures.is_empty()
    }

    /// Returns an element, shown or erased.
    pub fn get(&self, id: ElementId) -> Option<&Record> {
        self.records.get(&id)
    }

    /// Returns the hash of the shown elements, with their ids, authors and order.
    pub fn digest(&self) -> blake3::Hash {
        let mut hasher = self.hashed().clone();
        for (_, picture) in self.pictures() {
            hasher.update(picture.hash.as_bytes());
        }
        hasher.finalize()
    }

    fn hashed(&self) -> &blake3::Hasher {
        self.hashed.get_or_init(|| {
            let mut hasher = blake3::Hasher::new();
            self.shown().for_each(|(_, record)| {
                hasher.update(record.hash.as_bytes());
            });
            hasher
        })
    }

    /// Returns a version that changes whenever an element does.
    pub fn version(&self) -> Version {
        self.changes.version()
    }

    /// Returns the places in the stack that changed after `version`, ordered by their last change. Returns `None` if
    /// they are unknown, in which case any element may have changed.
    pub fn changed_since(&self, version: Version) -> Option<impl Iterator<Item = Rank>> {
        self.changes.since(version)
    }

    pub fn timeline(&self, person: NodeId) -> Timeline {
        self.timelines.get(&person).cloned().unwrap_or_default()
    }

    pub(super) fn page(&self, id: PageId) -> Option<&Page> {
        self.pages.get(&id)
    }

    /// Returns the colour behind the drawing, if somebody has chosen one.
    pub fn background(&self) -> Option<Rgb> {
        self.background.color
    }

    /// Returns the elements that are bound or pinned to one, or that it clips, including erased ones.
    pub fn followers(&self, id: ElementId) -> impl Iterator<Item = ElementId> {
        self.followers.range((id, ElementId(0))..=(id, ElementId(u64::MAX))).map(|(_, follower)| *follower)
    }

    /// Returns the lines of a stored board that nobody has bound to their shapes yet.
    pub fn loose_lines(&self) -> &BTreeSet<ElementId> {
        &self.loose
    }

    /// Adds an element, or updates it, and moves what follows it.
    pub fn set(&mut self, parts: &Parts) {
        self.has_had_sheets |= parts.sheet.is_some() || parts.pinning.pin.is_some();
        self.unlink(parts.id);
        match parts.mark.shown {
            true => _ = self.erased.remove(&parts.id),
            false => _ = self.erased.insert(parts.id, Whole::of(parts)),
        }
        self.replace(parts);
        if let Some(record) = self.records.get(&parts.id) {
            self.followers.extend(record.drawn.leaders().map(|leader| (leader, parts.id)));
            self.loose.extend(record.needs_adoption().then_some(parts.id));
            if record.drawn.leaders().next().is_some() {
                self.aim(parts.id);
            }
        }
        self.aim_followers(parts.id);
    }

    fn unlink(&mut self, id: ElementId) {
        for leader in self.records.get(&id).into_iter().flat_map(|record| record.drawn.leaders()) {
            self.followers.remove(&(leader, id));
        }
        self.loose.remove(&id);
    }

    fn aim_followers(&mut self, id: ElementId) {
        let followers: Vec<_> = self.followers(id).collect();
        // A sheet moves shapes, and those move their arrows.
        let pinned =
            followers.iter().filter(|follower| self.get(**follower).is_some_and(|it| it.drawn.lies_on == Some(id)));
        let indirect: Vec<_> = pinned.flat_map(|pinned| self.followers(*pinned)).collect();
        followers.into_iter().chain(indirect).for_each(|follower| self.aim(follower));
    }

    fn aim(&mut self, id: ElementId) {
        let aimed = self.records.get(&id).map(|record| record.aimed(|other| self.records.get(&other)));
        if let Some((record, aimed)) = self.records.get_mut(&id).zip(aimed).filter(|(it, aimed)| it.drawn != *aimed) {
            record.drawn = aimed;
            record.changed = self.changes.record(record.changed, (record.level, id));
        }
    }

    fn replace(&mut self, parts: &Parts) {
        let (id, before) = (parts.id, self.records.remove(&parts.id));
        let mut record = match before {
            Some(mut record) if record.has_same_look(parts) => {
                record.fields = parts.fields.cloned();
                if record.mark() == parts.mark {
                    self.records.insert(id, record);
                    return;
                }
                self.unstack(id, &record);
                record
            }
            before => {
                let Some(mut record) = Record::new(parts) else {
                    self.records.extend(before.map(|before| (id, before)));
                    self.delete(id);
                    return error!("element {} can't be drawn; other people may see it", id.0);
                };
                if let Some(before) = before {
                    self.unstack(id, &before);
                    if before.level == record.level {
                        record.changed = before.changed;
                    } else {
                        let left = self.changes.record(before.changed, (before.level, id));
                        self.changes.delete(left);
                    }
                }
                record
            }
        };
        record.changed = self.changes.record(record.changed, (record.level, id));
        record.set_mark(parts.mark);
        self.stack(id, &record);
        self.records.insert(id, record);
    }

    /// Puts an element into the stack if it is shown.
    fn stack(&mut self, id: ElementId, record: &Record) {
        let rank = (record.level, id);
        if !record.is_shown() {
            return;
        }
        *self.kinds.entry(record.drawn.kind.name()).or_default() += 1;
        self.sheets.extend(record.drawn.sheet.map(|_| id));
        self.highlights.extend(record.drawn.is_highlight().then_some(rank));
        if record.is_picture() {
            self.pictures.insert(rank);
            return;
        }
        let is_on_top = self.shown.last().is_none_or(|top| *top < rank);
        self.shown.insert(rank);
        match self.hashed.get_mut() {
            Some(hasher) if is_on_top => drop(hasher.update(record.hash.as_bytes())),
            _ => self.hashed = OnceLock::new(),
        }
    }

    fn unstack(&mut self, id: ElementId, record: &Record) {
        let rank = (record.level, id);
        if record.is_shown() {
            self.kinds.entry(record.drawn.kind.name()).and_modify(|count| *count -= 1);
        }
        self.sheets.remove(&id);
        self.highlights.remove(&rank);
        if record.is_picture() {
            self.pictures.remove(&rank);
        } else if self.shown.remove(&rank) {
            self.hashed = OnceLock::new();
        }
    }

    fn delete(&mut self, id: ElementId) {
        self.unlink(id);
        self.erased.remove(&id);
        let Some(record) = self.records.remove(&id) else { return };
        self.unstack(id, &record);
        // After a meeting, elements vanish without having been erased.
        let last =
            if record.is_shown() { self.changes.record(record.changed, (record.level, id)) } else { record.changed };
        self.changes.delete(last);
        self.aim_followers(id);
    }

    /// Returns the number of shown elements of each kind. A document's page is a frame and a picture, as in a saved drawing.
    pub fn kinds(&self) -> BTreeMap<&'static str, usize> {
        let mut kinds = self.kinds.clone();
        *kinds.entry(super::Kind::Picture.name()).or_default() +=
            self.sheets().filter(|(_, sheet)| sheet.file.is_some()).count();
        kinds.into_iter().filter(|(_, count)| *count > 0).collect()
    }
}

/// Builds the board again if this app's elements had differed from everybody else's. Then an entity may have become
/// another element.
fn rebuild(
    restored: On<StateRestored>,
    elements: Query<Components>,
    pages: Query<(&PageId, &Page)>,
    mut board: ResMut<Board>,
) {
    if !restored.differed.is_empty() {
        let Board { timelines, background, entities, .. } = std::mem::take(&mut *board);
        let pages = pages.iter().map(|(id, page)| (*id, page.clone())).collect();
        *board = Board { timelines, pages, background, entities, ..Board::default() };
        elements.iter().filter_map(Parts::of).for_each(|parts| board.set(&parts));
    }
}

/// Updates an element after one of its components has changed. The mark comes last, so new elements are complete.
fn update<C: Component>(changed: On<Insert<C>>, elements: Query<Components>, mut board: ResMut<Board>) {
    if let Some(parts) = elements.get(changed.entity).ok().and_then(Parts::of) {
        board.set(&parts);
    }
}

/// Returns an entity's key, unless another entity has taken its place, because the whole board is being replaced.
fn only_one<'a, C: Component + PartialEq>(keys: &'a Query<&C>, entity: Entity) -> Option<&'a C> {
    keys.get(entity).ok().filter(|key| keys.iter().filter(|other| other == key).count() == 1)
}

/// Keeps the board up to date with the shared entities.
pub(super) fn follow_entities(app: &mut App) {
    app.init_resource::<Board>()
        .add_observer(rebuild)
        .add_observer(|added: On<Insert<ElementId>>, elements: Query<&ElementId>, mut board: ResMut<Board>| {
            if let Ok(id) = elements.get(added.entity)
                && board.entities.insert(*id, added.entity).is_some_and(|before| before != added.entity)
            {
                board.delete(*id);
            }
        })
        .add_observer(update::<Mark>)
        .add_observer(update::<Placement>)
        .add_observer(update::<Style>)
        .add_observer(update::<Layer>)
        .add_observer(update::<Text>)
        .add_observer(update::<Binding>)
        .add_observer(update::<FileFields>)
        .add_observer(update::<Connection>)
        .add_observer(update::<Extras>)
        .add_observer(update::<Sheet>)
        .add_observer(update::<Pinning>)
        .add_observer(update::<Blob>)
        .add_observer(|set: On<Insert<Background>>, backgrounds: Query<&Background>, mut board: ResMut<Board>| {
            board.background = backgrounds.get(set.entity).copied().unwrap_or_default();
        })
        .add_observer(|_: On<Remove<Background>>, all: Query<&Background>, mut board: ResMut<Board>| {
            if all.count() == 1 {
                board.background = default();
            }
        })
        .add_observer(|removed: On<Remove<ElementId>>, elements: Query<&ElementId>, mut board: ResMut<Board>| {
            // A restored element may have arrived in the same snapshot, as another entity with the same id.
            if let Some(id) =
                elements.get(removed.entity).ok().filter(|id| board.entities.get(id) == Some(&removed.entity))
            {
                board.entities.remove(id);
                board.delete(*id);
            }
        })
        .add_observer(|set: On<Insert<Page>>, pages: Query<(&PageId, &Page)>, mut board: ResMut<Board>| {
            if let Ok((id, page)) = pages.get(set.entity) {
                board.pages.insert(*id, page.clone());
            }
        })
        .add_observer(|removed: On<Remove<PageId>>, pages: Query<&PageId>, mut board: ResMut<Board>| {
            if let Some(id) = only_one(&pages, removed.entity) {
                board.pages.remove(id);
            }
        })
        .add_observer(|set: On<Insert<Timeline>>, people: Query<(&Artist, &Timeline)>, mut board: ResMut<Board>| {
            if let Ok((person, timeline)) = people.get(set.entity) {
                board.timelines.insert(person.0, timeline.clone());
            }
        })
        .add_observer(|removed: On<Remove<Artist>>, people: Query<&Artist>, mut board: ResMut<Board>| {
            if let Some(person) = only_one(&people, removed.entity) {
                board.timelines.remove(&person.0);
            }
        });
}

#[cfg(test)]
#[path = "state_tests.rs"]
mod tests;
