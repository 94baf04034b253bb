//! Elements on their way between a file and a board.

use super::{Difference, Loss};
use crate::board::{Drawn, ElementId, FileFields, Groups, Record, Rgb, Stroke, Ties};
use bevy::math::{Rect, Vec2};
use bytes::Bytes;
use std::collections::{BTreeMap, BTreeSet, HashMap};

/// The elements of a file, from bottom to top.
#[derive(Clone, Debug, Default)]
pub struct Scene {
    pub items: Vec<Item>,
    pub background: Option<Rgb>,
    /// Whether these are the pages of a document, which have no place of their own.
    pub is_document: bool,
    /// What looks different on the board.
    pub differences: BTreeSet<Difference>,
    /// The number of elements that won't be saved as they came, for each reason.
    pub losses: BTreeMap<Loss, usize>,
}

impl Scene {
    /// Returns the smallest rectangle around everything, or `None` if the board can't show any of it.
    pub fn bounds(&self) -> Option<Rect> {
        super::bounds(&self.items)
    }

    /// Says what looks different on the board and what is lost. Returns `None` if there is nothing to say.
    pub fn warning(&self) -> Option<String> {
        let names: Vec<_> = self.differences.iter().map(|difference| difference.name()).collect();
        let list = names.split_last().map(|(last, others)| match others {
            [] => format!("The board can't show {last}."),
            others => format!("The board can't show {} or {last}.", others.join(", ")),
        });
        let losses = self.losses.iter().map(|(loss, count)| loss.sentence(*count));
        list.into_iter().chain(losses).reduce(|text, sentence| format!("{text} {sentence}"))
    }

    pub(super) fn lose(&mut self, loss: Loss) {
        *self.losses.entry(loss).or_default() += 1;
    }
}

impl FromIterator<Stroke> for Scene {
    fn from_iter<T: IntoIterator<Item = Stroke>>(strokes: T) -> Self {
        Self { items: strokes.into_iter().map(Item::from).collect(), ..Self::default() }
    }
}

/// Returns a number of elements in words.
pub fn counted(elements: usize) -> String {
    if elements == 1 { "1 element".to_owned() } else { format!("{elements} elements") }
}

/// An element in a file, with what it is tied to.
#[derive(Clone, Debug, PartialEq)]
pub struct Item {
    /// What the holds and frames of other items call this one.
    pub id: ElementId,
    pub drawn: Drawn,
    pub ties: Ties,
    pub groups: Groups,
    /// What only the file needs.
    pub fields: Option<FileFields>,
    /// The file of a picture. Its copies share it.
    pub picture: Option<Bytes>,
    /// The file of a sheet.
    pub document: Option<Bytes>,
    /// The clusters of its text that an export leaves out, by their places in its layout.
    pub hidden_letters: BTreeSet<usize>,
}

impl Item {
    /// Gives a picture or a sheet its file.
    pub fn attach(&mut self, file: Bytes) {
        if self.drawn.sheet.is_some() {
            self.document = Some(file);
        } else {
            self.picture = Some(file);
        }
    }

    /// Moves the element by a distance in board pixels. Returns `None`, and leaves it, if it would be off the board.
    pub fn shift(&mut self, by: Vec2) -> Option<()> {
        self.drawn = self.drawn.placed(self.drawn.area.moved_to(self.drawn.area.corners().0 + by)?).ok()?;
        Some(())
    }
}

impl From<Drawn> for Item {
    fn from(drawn: Drawn) -> Self {
        let (ties, groups, fields, picture) = Default::default();
        Self {
            id: ElementId::random(),
            drawn,
            ties,
            groups,
            fields,
            picture,
            document: None,
            hidden_letters: BTreeSet::new(),
        }
    }
}

/// A record doesn't know its id, so the item gets a new one.
impl From<&Record> for Item {
    fn from(record: &Record) -> Self {
        Self {
            ties: record.ties,
            groups: record.groups,
            fields: super::fields_of(record),
            ..record.drawn.clone().into()
        }
    }
}

impl From<Stroke> for Item {
    fn from(stroke: Stroke) -> Self {
        Drawn::stroke(stroke).into()
    }
}

/// Gives items new ids and groups, so that they refer only to each other, however often they are added to a board.
pub fn renumber(items: Vec<Item>) -> impl Iterator<Item = Item> {
    let new_ids: Vec<_> = items.iter().map(|_| ElementId::random()).collect();
    let copies: HashMap<_, _> = items.iter().map(|item| item.id).zip(new_ids.iter().copied()).collect();
    let mut numbers = HashMap::new();
    items.into_iter().zip(new_ids).map(move |(item, id)| {
        let number = |group: &u64| *numbers.entry(*group).or_insert_with(|| ElementId::random().0);
        let groups: Groups = item.groups.as_slice().iter().map(number).collect();
        let drawn = item.drawn.renumbered(|id| copies.get(&id).copied());
        Item { id, drawn, groups, ties: Ties { group: groups.outermost(), ..item.ties }, ..item }
    })
}
