//! What a file calls the board's elements and groups. They keep the names from their files, but copies need new ones.

use crate::{
    board::ElementId,
    drawing::hit::{encloses, overlap},
    formats::{Item, json},
};
use bevy::math::Rect;
use std::collections::{HashMap, HashSet};

/// Only this many frames take in what lies inside them, so that saving a board full of frames doesn't take long.
const FRAMES_MAX: usize = 1_000;

/// The names that an item had in its file.
#[derive(Clone, Debug, Default)]
pub struct Wish {
    pub id: Option<String>,
    pub label: Option<String>,
    /// From the innermost group outwards.
    pub groups: Vec<String>,
}

/// The names in a file, as JSON, and how its elements refer to each other.
#[derive(Default)]
pub struct Names {
    /// The names of each item and of its label.
    items: Vec<[String; 2]>,
    places: HashMap<ElementId, usize>,
    groups: HashMap<u64, String>,
    /// The lines that are bound to each shape.
    lines: HashMap<ElementId, Vec<usize>>,
    frames: Vec<(Rect, usize)>,
    /// Whether a name was wished for twice.
    pub has_renamed: bool,
}

impl Names {
    pub fn new(items: &[Item], wishes: impl Iterator<Item = Wish>) -> Self {
        let (mut names, mut ids, mut groups) = (Self::default(), Taken::default(), Taken::default());
        for (place, (item, wish)) in items.iter().zip(wishes).enumerate() {
            let id = wish.id.unwrap_or_else(|| format!("{:016x}", item.id.0));
            let label = has_label(item).then(|| wish.label.unwrap_or_else(|| format!("{id}-label")));
            names.items.push([ids.take(id), label.map(|label| ids.take(label)).unwrap_or_default()]);
            names.places.insert(item.id, place);
            // People add and remove groups on the outside.
            let mut wished = wish.groups.into_iter();
            for group in item.groups.as_slice().iter().rev() {
                let name = wished.next().unwrap_or_else(|| format!("group-{group:x}"));
                names.groups.entry(*group).or_insert_with(|| groups.take(name));
            }
            for hold in item.drawn.holds.iter().flatten() {
                let lines = names.lines.entry(hold.shape).or_default();
                lines.extend((lines.last() != Some(&place)).then_some(place));
            }
            if item.drawn.is_frame() && names.frames.len() < FRAMES_MAX {
                names.frames.push((item.drawn.area.px(), place));
            }
        }
        Self { has_renamed: ids.copies + groups.copies > 0, ..names }
    }

    pub fn item(&self, place: usize) -> &str {
        &self.items[place][0]
    }

    pub fn label(&self, place: usize) -> &str {
        &self.items[place][1]
    }

    /// Returns `None` if the element isn't in the file.
    pub fn element(&self, id: ElementId) -> Option<&str> {
        self.places.get(&id).map(|place| self.item(*place))
    }

    /// Returns the list of an item's groups, from the innermost outwards.
    pub fn groups(&self, item: &Item) -> String {
        let names: Vec<_> = item.groups.as_slice().iter().rev().map(|group| self.groups[group].as_str()).collect();
        format!("[{}]", names.join(","))
    }

    pub fn lines_at(&self, shape: ElementId) -> impl Iterator<Item = &str> {
        self.lines.get(&shape).into_iter().flatten().map(|place| self.item(*place))
    }

    /// Returns the frame that clips an item or lies around it. Excalidraw moves the item with that frame, and saves it
    /// below that frame, so the next one above has priority.
    pub fn frame(&self, Item { id, drawn, .. }: &Item) -> Option<&str> {
        let bounds = drawn.area.bounds();
        let all = || self.frames.iter().filter(|(frame, _)| !drawn.is_frame() && encloses(*frame, bounds));
        let around = || all().find(|(_, place)| Some(place) > self.places.get(id)).or_else(|| all().next_back());
        // Excalidraw would hide an element that has left its frame.
        let own = drawn.frame.and_then(|frame| self.places.get(&frame));
        let has_left = self.frames.iter().any(|(area, place)| Some(place) == own && !overlap(*area, drawn.bounds()));
        own.filter(|_| !has_left).map(|place| self.item(*place)).or_else(|| Some(self.item(around()?.1)))
    }
}

/// Returns whether an item is two elements in a file.
pub fn has_label(Item { drawn, .. }: &Item) -> bool {
    drawn.text.is_some() && !drawn.is_solid() && !drawn.is_frame()
}

#[derive(Default)]
struct Taken {
    names: HashSet<String>,
    copies: usize,
}

impl Taken {
    fn take(&mut self, wish: String) -> String {
        let mut name = json::to_json(&wish);
        while !self.names.insert(name.clone()) {
            self.copies += 1;
            name = json::to_json(format!("{wish}-{}", self.copies));
        }
        name
    }
}
