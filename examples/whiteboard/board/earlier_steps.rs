//! This person's undo steps that the board has [withheld](super::withhold). Only this device has them.

use super::{
    Board, Crop, ElementId,
    element::{Aspect, Elements, Property},
    preview::Overlay,
    recall::{Recalled, Whole},
    sheets::Sheet,
    undo::{Flipped, Rule, Timeline, Touch, UNDO_MAX},
};
use bevy_quorum::{blobs::BlobId, prelude::*, raft::LogIndex, wire};
use std::collections::{BTreeMap, BTreeSet};

/// A step is recalled in parts of about this size, because the board encodes an unfinished part again for each command.
const PART_BYTES: usize = 16 * 1024;
const SPARE_TOUCHES_MAX: usize = 256;
/// Greater than the index of any command or draft.
const TRIAL: LogIndex = LogIndex(u64::MAX / 2);

#[derive(Default)]
pub struct EarlierSteps {
    /// The latest come last.
    done: Vec<Step>,
    undone: Vec<Step>,
    /// The erased elements of these steps.
    elements: BTreeMap<ElementId, Whole>,
    last_pages: BTreeMap<BlobId, u16>,
}

struct Step {
    touches: Vec<Touch>,
    /// What the pictures that it has cropped had before they were trimmed.
    pictures: BTreeMap<ElementId, (Blob, Option<Crop>)>,
}

impl EarlierSteps {
    /// Adds what was withheld next: this person's done and undone steps, and all elements that have changed.
    pub fn add(&mut self, [done, undone]: [Vec<Vec<Touch>>; 2], mut elements: BTreeMap<ElementId, Whole>) {
        let step = |touches: Vec<Touch>| {
            let cropped = touches.iter().filter(|touch| touch.before.aspect() == Aspect::Crop);
            let pictures = cropped.filter_map(|touch| {
                let Whole { file, extras, .. } = elements.get(&touch.id)?;
                Some((touch.id, (file.clone()?, extras.as_ref().and_then(|extras| extras.crop))))
            });
            Step { pictures: pictures.collect(), touches }
        };
        if !done.is_empty() || !undone.is_empty() {
            self.done.extend(done.into_iter().map(step));
            self.done.drain(..self.done.len().saturating_sub(UNDO_MAX));
            self.undone = undone.into_iter().map(step).collect();
        }
        elements.values().for_each(|element| self.note_page(element.file.as_ref(), element.sheet));
        self.elements.append(&mut elements);
        let touched: BTreeSet<_> =
            self.done.iter().chain(&self.undone).flat_map(|step| &step.touches).map(|it| it.id).collect();
        self.elements.retain(|id, element| touched.contains(id) && !element.mark.shown);
    }

    /// Returns the [spare](super::recall) of a step that is still on the board. Larger steps would take too long to send.
    pub fn spare(is_undo: bool, touches: Vec<Touch>, board: &Board, overlay: &Overlay) -> Vec<Recalled> {
        if touches.len() > SPARE_TOUCHES_MAX {
            return Vec::new();
        }
        let elements: BTreeMap<_, _> =
            touches.iter().filter_map(|touch| Some((touch.id, board.erased.get(&touch.id)?.clone()))).collect();
        let mut steps = Self::default();
        if elements.values().any(|element| element.sheet.is_some()) {
            board.sheets().for_each(|(_, it)| steps.note_page(it.file.as_ref(), it.drawn.sheet));
            board.erased.values().for_each(|it| steps.note_page(it.file.as_ref(), it.sheet));
        }
        let cropped = touches.iter().filter(|touch| touch.before.aspect() == Aspect::Crop);
        let pictures = cropped.filter_map(|touch| {
            let picture = board.get(touch.id)?;
            Some((touch.id, (picture.file.clone()?, picture.extras.crop)))
        });
        let step = Step { pictures: pictures.collect(), touches };
        steps.elements = elements;
        if is_undo { &mut steps.done } else { &mut steps.undone }.push(step);
        let parts = steps.try_flip(is_undo, overlay).into_iter().flat_map(|flipped| flipped.recalled);
        parts.map(|part| Recalled { is_spare: true, ..part }).collect()
    }

    fn note_page(&mut self, file: Option<&Blob>, sheet: Option<Sheet>) {
        if let Some((file, sheet)) = file.zip(sheet) {
            let last = self.last_pages.entry(file.id()).or_default();
            *last = sheet.page.max(*last);
        }
    }

    /// Call this for each new action.
    pub fn forget_undone(&mut self) {
        self.undone.clear();
    }

    fn steps(&self, is_undo: bool, board: &Overlay) -> impl Iterator<Item = &Step> {
        let may_flip = move |touch: &Touch| match board.property(touch.id, Aspect::Shown) {
            Some(_) => touch.can_reverse(board),
            None => self.erased_by(touch).is_some(),
        };
        let steps = if is_undo { &self.done } else { &self.undone };
        steps.iter().rev().filter(move |step| step.touches.iter().any(may_flip))
    }

    fn erased_by(&self, touch: &Touch) -> Option<&Whole> {
        let is_erasure = touch.before == Property::Shown(true);
        self.elements.get(&touch.id).filter(|element| is_erasure && element.mark.writer == touch.writer)
    }

    pub fn can_flip(&self, is_undo: bool, board: &Overlay) -> bool {
        self.steps(is_undo, board).next().is_some()
    }

    /// Returns what taking back the latest possible step would do, with what has to be recalled for that.
    pub fn try_flip(&self, is_undo: bool, board: &Overlay) -> Option<Flipped> {
        let trial = |parts: &[Recalled]| {
            let (mut board, mut timeline) = (board.clone(), Timeline::default());
            for (part, index) in parts.iter().zip(TRIAL.0 + 1..) {
                board.recall(part, &mut timeline, LogIndex(index));
            }
            let flip = if is_undo { Timeline::undo } else { Timeline::redo };
            let flipped = flip(&mut timeline, &mut board, TRIAL, &Rule::Sparing);
            (flipped, timeline.steps(!is_undo, &board).concat())
        };
        let mut has_spared = false;
        self.steps(is_undo, board).find_map(|step| {
            let (whole, reversed) = trial(&self.parts(is_undo, step, |_| true));
            has_spared |= whole.has_spared;
            // The other changes would tell newcomers what they have replaced.
            let reversed: BTreeSet<_> =
                reversed.iter().map(|it| (it.id, it.before.aspect(), it.before_writer)).collect();
            let parts = self.parts(is_undo, step, |it| reversed.contains(&(it.id, it.before.aspect(), it.writer)));
            let (flipped, _) = trial(&parts);
            flipped.has_changed.then_some(Flipped { has_spared, recalled: parts, ..flipped })
        })
    }

    fn parts(&self, is_undo: bool, step: &Step, is_chosen: impl Fn(&Touch) -> bool) -> Vec<Recalled> {
        let mut parts: Vec<Recalled> = Vec::new();
        let mut documents = BTreeSet::new();
        for touches in in_parts(step.touches.iter().filter(|touch| is_chosen(touch)), |touch| self.erased_by(touch)) {
            let elements: BTreeMap<_, _> =
                touches.iter().filter_map(|touch| Some((touch.id, self.erased_by(touch)?))).collect();
            let files = elements.values().filter_map(|element| Some(element.file.as_ref()?.id()));
            let new_files = files.filter(|file| documents.insert(*file));
            let cropped = touches.iter().filter(|touch| touch.before.aspect() == Aspect::Crop);
            let pictures = cropped
                .filter_map(|touch| step.pictures.get(&touch.id).map(|(file, crop)| (touch.id, file.clone(), *crop)));
            parts.push(Recalled {
                is_undo,
                is_continued: !parts.is_empty(),
                last_pages: new_files.filter_map(|file| Some((file, *self.last_pages.get(&file)?))).collect(),
                pictures: pictures.collect(),
                elements: elements.into_values().cloned().collect(),
                touches,
                is_spare: false,
            });
        }
        parts
    }
}

/// Divides changes so that each part has about [`PART_BYTES`], including the elements that they bring back.
fn in_parts<'a>(
    touches: impl Iterator<Item = &'a Touch>,
    element: impl Fn(&Touch) -> Option<&'a Whole>,
) -> Vec<Vec<Touch>> {
    let mut parts: Vec<Vec<Touch>> = Vec::new();
    let mut bytes = 0;
    for touch in touches {
        match parts.last_mut().filter(|_| bytes < PART_BYTES) {
            Some(part) => part.push(touch.clone()),
            None => {
                bytes = 0;
                parts.push(vec![touch.clone()]);
            }
        }
        bytes += wire::encode(&(touch, element(touch))).map_or(0, |encoded| encoded.len());
    }
    parts
}
