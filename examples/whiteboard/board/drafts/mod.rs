//! This person's actions that the room has not committed yet. They appear immediately, are replaced once they are
//! committed, and survive a restart.

mod sheets;

use super::{
    AddPicture, AddShape, AddStroke, Append, Area, Assign, Board, Change, Content, Drawn, ElementId, FileFields,
    Groups, KeepFields, Kind, LookChange, MoreFields, Place, PlaceEnd, PlacePicture, PutPicture, Reapply, Record, Redo,
    Reroute, Restack, Revert, Revise, Rewrite, Rgb, Undo,
    apart::{EraseSeen, SpareText, TakeBack},
    append::PIECE_BYTES,
    earlier_steps::EarlierSteps,
    edits::{self, Edit},
    element::{Aspect, Property},
    kept_texts::KeptTexts,
    permission::propose,
    preview::{Overlay, Preview},
    recall::{Recall, Recalled},
    sheets::{AddSheets, EditSheets, NewSheet},
    steps::ContinueStep,
    trimmed::CropPicture,
    undo::{Flipped, Rule, Timeline},
};
use bevy::prelude::*;
use bevy_quorum::{
    prelude::*,
    raft::{LogIndex, NodeId},
};
use std::{collections::BTreeMap, sync::Arc, time::Duration};
use web_time::Instant;

/// This person's uncommitted actions, in the order they were performed.
#[derive(Resource, Default)]
pub struct Drafts {
    waiting: BTreeMap<Proposal, Draft>,
    pub texts: KeptTexts,
    version: u64,
    latest: Option<Proposal>,
    undos: u64,
    /// The sheets where this person sees them.
    sheets: BTreeMap<ElementId, Area>,
    /// Whether elements may be pinned, even if no sheet is left.
    has_pins: bool,
    earlier: EarlierSteps,
    /// Whether the latest command is an edit that has begun a step.
    has_first_edit: bool,
}

struct Draft {
    action: Action,
    since: Instant,
}

#[derive(Clone)]
enum Action {
    Draw(Arc<AddStroke>),
    Shape(Arc<AddShape>),
    Picture(Arc<AddPicture>),
    Sheets(Arc<AddSheets>),
    Keep(Arc<KeepFields>),
    More(Arc<MoreFields>),
    Edit(Arc<dyn Edit>),
    Recall(Arc<Recalled>),
    Undo(Rule),
    Redo(Rule),
}

impl Drafts {
    /// Proposes a stroke, a shape or a text. If `continued`, it belongs to the same action as the previous one. A stroke is
    /// split into as many commands as it needs, and the first piece gets `id`.
    pub fn add(&mut self, room: &Room, id: ElementId, drawn: &Drawn, continued: bool) -> Result<(), ProposeError> {
        if let Kind::Shape(kind) = drawn.kind {
            let Drawn { area, look, ref text, .. } = *drawn;
            let (mut text, route, holds) = (text.clone(), drawn.route.clone(), Some(drawn.holds));
            // A route can take most of the command.
            let rest = Append::split_off(id, &mut text, if route.is_some() { PIECE_BYTES / 3 } else { PIECE_BYTES });
            let add = AddShape { id, continued, kind, area, look, text, route, holds };
            let proposal = self.propose_in_step(room, &add, continued)?;
            self.wait(proposal, Action::Shape(Arc::new(add)));
            self.edit(room, rest)?;
            self.pin_new(room, id, area)?;
            return self.put_in_frame(room, id, drawn.frame);
        }
        for add in AddStroke::all_of(id, &drawn.turned_line(), drawn.look.opacity) {
            let add = AddStroke { continued: add.continued || continued, ..add };
            let id = add.id;
            let area = Area::around(add.stroke.grid());
            let proposal = self.propose_in_step(room, &add, add.continued)?;
            self.wait(proposal, Action::Draw(Arc::new(add)));
            self.pin_new(room, id, area)?;
            self.put_in_frame(room, id, drawn.frame)?;
        }
        Ok(())
    }

    /// Proposes which frame clips a new element, as a part of the previous action.
    pub fn put_in_frame(&mut self, room: &Room, id: ElementId, frame: Option<ElementId>) -> Result<(), ProposeError> {
        self.edit(room, frame.into_iter().flat_map(|frame| Revise::also([id], Change::Frame(Some(frame)))))
    }

    /// Proposes the groups and the lock of a new element, as a part of the previous action.
    pub fn tie(&mut self, room: &Room, id: ElementId, groups: Groups, is_locked: bool) -> Result<(), ProposeError> {
        let changes = [groups.outermost().map(|_| Change::Groups(groups)), is_locked.then_some(Change::Lock(true))];
        self.edit(room, changes.into_iter().flatten().flat_map(|change| Revise::also([id], change)))
    }

    /// Proposes the colour behind the drawing.
    pub fn set_background(&mut self, room: &Room, color: Option<Rgb>, continued: bool) -> Result<(), ProposeError> {
        self.edit(room, [Assign { id: ElementId::BOARD, properties: vec![Property::Background(color)], continued }])
    }

    /// Proposes to make an element as it was `then`. `present` is the element as it is now, even if it is erased. Returns
    /// whether anything differs.
    pub fn restore(
        &mut self,
        room: &Room,
        id: ElementId,
        then: &Record,
        present: Option<&Record>,
        continued: bool,
    ) -> Result<bool, ProposeError> {
        self.sheets.extend(then.drawn.sheet.map(|_| (id, then.drawn.area)));
        let Some(present) = present else {
            let Drawn { area, look, frame, .. } = then.drawn;
            if let Some(sheet) = NewSheet::of(id, &then.drawn) {
                self.add_sheets(
                    room,
                    AddSheets { document: then.file.clone(), sheets: vec![sheet], is_last: false, continued },
                )?;
            } else if let Some(file) = then.file.clone() {
                self.add_picture(room, AddPicture { id, area, file, continued }, look.opacity)?;
                self.put_in_frame(room, id, frame)?;
            } else {
                self.add(room, id, &then.drawn, continued)?;
            }
            self.tie(room, id, then.groups, then.ties.is_locked)?;
            self.keep_fields(room, then.fields.iter().map(|fields| (id, fields.clone())).collect())?;
            let rest = then.extras.chosen().chain([Property::Level(then.level)]);
            self.edit(room, rest.map(|property| Assign { id, properties: vec![property], continued: true }))?;
            return Ok(true);
        };
        let value = |record: &Record, aspect| Some(record.property(aspect)?.0);
        let differing =
            [Aspect::Shown].into_iter().chain(Aspect::all()).filter(|it| value(then, *it) != value(present, *it));
        let mut has_proposed = false;
        // One property at a time, because a command sees a new component only after it has ended.
        for mut property in differing.filter_map(|aspect| value(then, aspect)) {
            let rest = if let Property::Text(text) = &mut property {
                self.spare_text(room, id, present.drawn.text.as_ref(), &then.drawn)?;
                Append::split_off(id, text, PIECE_BYTES)
            } else {
                Vec::new()
            };
            self.propose_edit(room, Assign { id, properties: vec![property], continued: continued || has_proposed })?;
            self.edit(room, rest)?;
            has_proposed = true;
        }
        Ok(has_proposed)
    }

    /// Proposes a picture with an opacity in percent.
    pub fn add_picture(&mut self, room: &Room, add: AddPicture, opacity: u8) -> Result<(), ProposeError> {
        let AddPicture { id, area, .. } = add;
        let proposal = self.propose_in_step(room, &PlacePicture(add.clone()), add.continued)?;
        self.wait(proposal, Action::Picture(Arc::new(add)));
        self.pin_new(room, id, area)?;
        let change = (opacity < 100).then_some(Change::Look(LookChange::Opacity(opacity)));
        self.edit(room, change.into_iter().flat_map(|change| Revise::also([id], change)))
    }

    /// Proposes to keep what files say about elements.
    pub fn keep_fields(&mut self, room: &Room, fields: Vec<(ElementId, FileFields)>) -> Result<(), ProposeError> {
        let (first, rest) = KeepFields::all(fields);
        for keep in first {
            self.wait(propose(room, &keep)?, Action::Keep(Arc::new(keep)));
        }
        for more in rest {
            self.wait(propose(room, &more)?, Action::More(Arc::new(more)));
        }
        Ok(())
    }

    /// Proposes changes to elements.
    pub fn edit<T: Edit + Portable>(
        &mut self,
        room: &Room,
        edits: impl IntoIterator<Item = T>,
    ) -> Result<(), ProposeError> {
        for mut edit in edits {
            let rest = edit.split_off();
            let areas = edit.areas();
            self.propose_edit(room, edit)?;
            self.edit(room, rest)?;
            self.pin(room, areas)?;
        }
        Ok(())
    }

    fn propose_edit<T: Edit + Portable>(&mut self, room: &Room, edit: T) -> Result<(), ProposeError> {
        let continued = edit.is_continued();
        let proposal = self.propose_in_step(room, &edit, continued)?;
        self.wait(proposal, Action::Edit(Arc::new(edit)));
        self.has_first_edit = !continued;
        Ok(())
    }

    fn propose_in_step<T: Portable>(
        &mut self,
        room: &Room,
        command: &T,
        continued: bool,
    ) -> Result<Proposal, ProposeError> {
        if self.has_first_edit && continued {
            propose(room, &ContinueStep)?;
        }
        propose(room, command)
    }

    /// Proposes what [`Self::try_flip`] has returned.
    pub fn take_back(&mut self, room: &Room, is_undo: bool, tried: Flipped) -> Result<(), ProposeError> {
        for part in tried.recalled {
            let last = Recall::all(&part).iter().try_fold(None, |_, piece| propose(room, piece).map(Some))?;
            if let Some(last) = last.filter(|_| !part.is_spare) {
                self.wait(last, Action::Recall(Arc::new(part)));
            }
        }
        let take = TakeBack { is_undo, step: tried.step };
        self.wait(propose(room, &take)?, Action::taking_back(&take));
        self.undos += u64::from(is_undo);
        Ok(())
    }

    /// Undoes or redoes the latest step of the person whose app this is.
    #[cfg(test)]
    pub fn take_back_latest(world: &mut World, is_undo: bool) {
        let take_back = move |room: Single<&Room>, board: Res<Board>, mut drafts: ResMut<Self>| {
            let me = room.status().node.expect("the room is open");
            let (tried, _) = drafts.try_flip(is_undo, &board, me);
            drafts.take_back(&room, is_undo, tried).expect("this person may draw");
        };
        bevy::ecs::system::RunSystemOnce::run_system_once(world, take_back).expect("the app has a board");
    }

    /// Call this before replacing the text that this person has `seen`, to keep any other version. A deleted element
    /// returns with the area of `new`, from which a following `Rewrite` resizes it.
    pub fn spare_text(
        &mut self,
        room: &Room,
        id: ElementId,
        seen: Option<&Content>,
        new: &Drawn,
    ) -> Result<(), ProposeError> {
        if let Kind::Shape(kind) = new.kind {
            propose(room, &SpareText::new(id, [seen, new.text.as_ref()], (kind, new.area, new.look)))?;
            self.has_first_edit = false;
        }
        Ok(())
    }

    /// Proposes to erase elements, each with the text that this person sees there.
    pub fn erase<'a>(
        &mut self,
        room: &Room,
        seen: impl IntoIterator<Item = (ElementId, Option<&'a Content>)>,
    ) -> Result<(), ProposeError> {
        let (sheets, others): (Vec<_>, Vec<_>) = seen.into_iter().partition(|(id, _)| self.sheets.contains_key(id));
        let has_begun = !others.is_empty();
        self.edit(room, EraseSeen::all(others))?;
        self.erase_sheets(room, sheets.into_iter().map(|(id, _)| id).collect(), has_begun)
    }

    pub fn is_empty(&self) -> bool {
        self.waiting.is_empty()
    }

    /// Returns the number of actions that have been waiting longer than `duration`.
    pub fn waiting_longer_than(&self, duration: Duration) -> usize {
        self.waiting.values().filter(|draft| draft.action.is_change() && draft.since.elapsed() > duration).count()
    }

    /// Returns a number that increases with every change.
    pub fn version(&self) -> u64 {
        self.version
    }

    /// Returns this person's latest change, even if it has been committed.
    pub fn latest(&self) -> Option<Proposal> {
        self.latest
    }

    /// Returns how often this person has proposed to undo something.
    pub fn undos(&self) -> u64 {
        self.undos
    }

    /// Applies the drafts on top of the board.
    pub fn preview(&self, board: &Board, me: NodeId) -> Preview {
        let (overlay, timeline) = self.overlay(board, me);
        overlay.finish(&timeline, &self.earlier)
    }

    /// Returns what undo or redo would do now, and whether undo would skip this person's latest action.
    pub fn try_flip(&self, is_undo: bool, board: &Board, me: NodeId) -> (Flipped, bool) {
        let (before, mut timeline) = self.overlay(board, me);
        let (mut after, mut steps) = (before.clone(), timeline.steps(is_undo, &before));
        let flip = if is_undo { Timeline::undo } else { Timeline::redo };
        let mut flipped = flip(&mut timeline, &mut after, LogIndex(u64::MAX / 2), &Rule::Sparing);
        let left = timeline.count_steps(is_undo);
        let skips = is_undo && left + usize::from(flipped.has_changed) < steps.len();
        if flipped.has_changed {
            flipped.recalled = EarlierSteps::spare(is_undo, steps.swap_remove(left), board, &before);
        } else if let Some(earlier) = self.earlier.try_flip(is_undo, &before) {
            flipped = Flipped { has_spared: earlier.has_spared || flipped.has_spared, ..earlier };
        }
        (flipped, skips)
    }

    pub(super) fn earlier_steps(&mut self) -> &mut EarlierSteps {
        self.version += 1;
        &mut self.earlier
    }

    fn overlay<'a>(&self, board: &'a Board, me: NodeId) -> (Overlay<'a>, Timeline) {
        let mut overlay = Overlay::new(board);
        let mut timeline = board.timeline(me);
        for (index, draft) in (0..).zip(self.waiting.values()) {
            // Greater than any real log index, in draft order.
            let index = LogIndex(u64::MAX / 4 + index);
            overlay.begin(draft.since);
            draft.action.preview(&mut overlay, &mut timeline, me, index);
        }
        (overlay, timeline)
    }

    fn wait(&mut self, proposal: Proposal, action: Action) {
        self.version += 1;
        self.has_first_edit = false;
        if !matches!(action, Action::Recall(_) | Action::Undo(_) | Action::Redo(_)) {
            self.earlier.forget_undone();
        }
        self.latest = action.is_change().then_some(proposal).or(self.latest);
        self.waiting.insert(proposal, Draft { action, since: Instant::now() });
    }
}

impl Action {
    fn taking_back(take: &TakeBack) -> Self {
        let rule = Rule::Named(take.step.clone());
        if take.is_undo { Self::Undo(rule) } else { Self::Redo(rule) }
    }

    /// Returns `false` for a file's fields, which people neither edit nor undo.
    fn is_change(&self) -> bool {
        !matches!(self, Self::Keep(_) | Self::More(_))
    }

    /// Does what the command's handler will do.
    fn preview(&self, overlay: &mut Overlay, timeline: &mut Timeline, me: NodeId, index: LogIndex) {
        let added = match self {
            Self::Draw(add) => (add.id, overlay.draw(add, me, index), add.continued),
            Self::Shape(add) => (add.id, overlay.add_shape(add, me, index), add.continued),
            Self::Sheets(add) => {
                let touched: Vec<_> =
                    overlay.add_sheets(add, me, index).into_iter().map(|id| edits::added(id, index)).collect();
                if !touched.is_empty() {
                    timeline.record(touched, overlay, index, add.continued);
                }
                return;
            }
            Self::Picture(add) => (add.id, overlay.add_picture(add, me, index), add.continued),
            Self::Recall(part) => return overlay.recall(part, timeline, index),
            Self::Keep(keep) => return overlay.keep_fields(keep),
            Self::More(more) => return overlay.more_fields(more),
            Self::Edit(edit) => {
                let touched = edits::apply(&**edit, overlay, index);
                if !touched.is_empty() {
                    timeline.record(touched, overlay, index, edit.is_continued());
                }
                return;
            }
            Self::Undo(rule) => {
                timeline.undo(overlay, index, rule);
                return;
            }
            Self::Redo(rule) => {
                timeline.redo(overlay, index, rule);
                return;
            }
        };
        if let (id, true, continued) = added {
            timeline.record(vec![edits::added(id, index)], overlay, index, continued);
        }
    }
}

fn forget_settled(settled: On<Settled>, mut drafts: ResMut<Drafts>) {
    if settled.outcome == Outcome::Undecided {
        return;
    }
    if drafts.waiting.remove(&settled.proposal).is_some() {
        drafts.version += 1;
    }
    drafts.texts.settle(settled.proposal, matches!(settled.outcome, Outcome::Committed(_)));
}

/// Keeps the drafts in step with the room's proposals, including those from before a restart.
pub(super) fn follow_proposals(app: &mut App) {
    fn restore<T: Portable>(app: &mut App, action: fn(Arc<T>) -> Action) {
        app.add_observer(move |restored: On<Restored<T>>, mut drafts: ResMut<Drafts>| {
            drafts.wait(restored.proposal, action(restored.value.clone()));
        });
    }
    fn edit<T: Edit + Portable>(app: &mut App) {
        restore::<T>(app, |edit| Action::Edit(edit));
    }
    restore(app, Action::Draw);
    restore(app, Action::Shape);
    restore(app, Action::Picture);
    restore::<PlacePicture>(app, |place| Action::Picture(Arc::new(place.0.clone())));
    restore::<PutPicture>(app, |put| Action::Picture(Arc::new(put.0.clone())));
    restore::<TakeBack>(app, |take| Action::taking_back(&take));
    restore(app, Action::Sheets);
    restore(app, Action::Keep);
    restore(app, Action::More);
    restore::<Undo>(app, |_| Action::Undo(Rule::Stored));
    restore::<Redo>(app, |_| Action::Redo(Rule::Stored));
    restore::<Revert>(app, |_| Action::Undo(Rule::Sparing));
    restore::<Reapply>(app, |_| Action::Redo(Rule::Sparing));
    for add in [
        edit::<Revise>,
        edit::<EraseSeen>,
        edit::<Place>,
        edit::<PlaceEnd>,
        edit::<Restack>,
        edit::<Rewrite>,
        edit::<Assign>,
        edit::<Reroute>,
        edit::<Append>,
        edit::<EditSheets>,
        edit::<CropPicture>,
    ] {
        add(app);
    }
    app.init_resource::<Drafts>()
        .add_systems(PreUpdate, sheets::follow_sheets.after(QuorumSystems::Apply))
        .add_observer(forget_settled)
        .add_observer(|add: On<Restored<AddShape>>, mut drafts: ResMut<Drafts>| {
            drafts.texts.keep(add.value.id, add.value.text.clone(), Some(add.proposal));
        })
        .add_observer(|rewrite: On<Restored<Rewrite>>, mut drafts: ResMut<Drafts>| {
            drafts.texts.keep(rewrite.value.id, rewrite.value.text.clone(), Some(rewrite.proposal));
        })
        .add_observer(|append: On<Restored<Append>>, mut drafts: ResMut<Drafts>| {
            drafts.texts.extend(append.value.id, &append.value.more, append.proposal);
        });
}
