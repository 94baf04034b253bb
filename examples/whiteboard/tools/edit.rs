//! The commands that change the selected elements.

use super::{Write, clipboard::Clipboard, copies::Copies, restyle::style_of, slide_edits::warn_of_kept_pages};
use crate::editor::Direction;
use crate::{
    board::{
        Area, Bends, Board, Change, Drafts, ElementId, LookChange, Rank, Record, Restack, Revise, StackPosition, steps,
    },
    drawing::hit,
    editor::{
        Alignment, Axis, Command, Locked, Notice, Selection, Shown, Toolbox, align,
        contents::{contents, with_writing},
        elbows::propose_moves,
        groups, with_contents,
    },
};
use bevy::prelude::*;
use bevy_quorum::prelude::*;
use std::collections::{BTreeMap, BTreeSet};

/// How far away from the original a duplicate appears, in board pixels. That of a frame appears beside it, so that it's
/// clear what is in which one.
const DUPLICATE_OFFSET: Vec2 = Vec2::splat(10.0);
const FRAME_GAP: f32 = 20.0;

/// Everything that the commands use.
pub struct Edit<'a> {
    pub board: &'a Board,
    pub shown: &'a Shown,
    selection: &'a mut Selection,
    pub drafts: &'a mut Drafts,
    pub room: &'a Room,
}

pub fn edit_selection(
    mut commands: MessageReader<Command>,
    (mut selection, mut drafts, mut clipboard): (ResMut<Selection>, ResMut<Drafts>, ResMut<Clipboard>),
    (board, shown, toolbox): (Res<Board>, Res<Shown>, Res<Toolbox>),
    rooms: Query<&Room>,
    mut notice: ResMut<Notice>,
    mut texts: MessageWriter<Write>,
    (mut last_nudge, mut style): (Local<Option<Proposal>>, Local<Vec<LookChange>>),
) {
    let Some(room) = rooms.iter().next().filter(|_| !toolbox.only_watches) else { return commands.clear() };
    for command in commands.read() {
        let edit = &mut Edit { board: &board, shown: &shown, selection: &mut selection, drafts: &mut drafts, room };
        let copies = |edit: &Edit| Copies::of(edit.selection, &board, &shown);
        let result = match *command {
            Command::SelectAll => {
                let unlocked = shown.elements(&board).into_iter().filter(|(_, record)| !record.ties.is_locked);
                edit.selection.replace(unlocked.map(|(id, _)| id));
                Ok(())
            }
            Command::Write | Command::Crop => {
                let only = edit
                    .unlocked()
                    .map(|(id, it)| (id, it.is_picture()))
                    .next()
                    .filter(|_| edit.selection.ids().len() == 1);
                match only {
                    Some((id, true)) => edit.selection.switch_cropping(id),
                    _ if *command == Command::Crop => notice.show("Select one picture that isn't locked to crop it"),
                    other => _ = texts.write_batch(other.map(|(id, _)| Write::In(id))),
                }
                Ok(())
            }
            Command::Delete => {
                warn_of_kept_pages(&edit.unlocked().map(|(id, _)| id).collect(), &board, &shown, &mut notice);
                edit.erase()
            }
            Command::Duplicate => {
                copies(edit).add(edit.duplicate_offset(), room, edit.drafts, edit.selection, &mut notice);
                Ok(())
            }
            Command::Copy if !edit.selection.is_empty() => {
                clipboard.copy(copies(edit), room, &mut notice);
                Ok(())
            }
            Command::Cut if !edit.selection.is_empty() => {
                clipboard.copy(copies(edit), room, &mut notice);
                edit.selection.replace(with_contents(edit.selection.ids(), Locked::Excluded, &board, &shown));
                edit.erase()
            }
            Command::Nudge(by) => edit.nudge(by, None).map(|proposal| *last_nudge = proposal),
            Command::KeepNudging(by) => edit.nudge(by, *last_nudge).map(|proposal| *last_nudge = proposal),
            Command::Group => edit.group(),
            Command::Ungroup => edit.ungroup(),
            Command::Clip(clips) => edit.clip(clips),
            Command::Background(color) => edit.drafts.set_background(room, color, false),
            Command::Lock => edit.revise(Change::Lock(edit.unlocked().count() > 0), false),
            Command::Align(alignment) => edit.align(alignment),
            Command::Flip(_) if edit.records().any(|(_, record)| record.drawn.sheet.is_some()) => {
                notice.show("Pages can be turned, but not mirrored");
                Ok(())
            }
            Command::Flip(axis) => edit.flip(axis),
            Command::Restack(direction) => edit.restack(direction),
            Command::Look(change) => edit.restyle(&[change]),
            Command::TextSize(size) => edit.restyle(&[LookChange::TextSize(steps(size))]),
            Command::CopyStyle if let Some((_, lowest)) = edit.records().min_by_key(|(_, it)| it.level) => {
                *style = style_of(&lowest.drawn);
                notice.show("Copied the style");
                Ok(())
            }
            Command::PasteStyle => edit.restyle(&style),
            _ => Ok(()),
        };
        if let Err(error) = result {
            notice.show(format!("Can't change this: {error}."));
        }
    }
}

impl Edit<'_> {
    /// Returns the number of groups that this person is inside.
    fn depth(&self) -> usize {
        groups::entered(self.selection, self.board, self.shown).as_slice().len()
    }

    fn records(&self) -> impl Iterator<Item = (ElementId, &Record)> {
        self.selection.ids().iter().filter_map(|id| Some((*id, self.shown.settled(self.board, *id)?)))
    }

    pub fn unlocked(&self) -> impl Iterator<Item = (ElementId, &Record)> {
        self.records().filter(|(_, record)| !record.ties.is_locked)
    }

    fn record(&self, id: ElementId) -> Option<&Record> {
        self.shown.settled(self.board, id)
    }

    fn area(&self, id: &ElementId) -> Option<Area> {
        Some(self.record(*id)?.drawn.area)
    }

    /// Erases the selected elements, except for locked ones. Then, what was inside an erased frame is selected.
    fn erase(&mut self) -> Result<(), ProposeError> {
        let unlocked = with_writing(self.unlocked().map(|(id, _)| id).collect(), self.board, self.shown);
        let inside = contents(self.selection.ids(), Locked::Excluded, self.board, self.shown).into_keys();
        let left: Vec<_> =
            self.selection.ids().iter().copied().chain(inside).filter(|id| !unlocked.contains(id)).collect();
        self.drafts.erase(self.room, unlocked.into_iter().map(|id| (id, self.shown.text(self.board, id))))?;
        self.selection.replace(left);
        Ok(())
    }

    /// Puts a group around the selected elements and their groups, unless they are one group already.
    fn group(&mut self) -> Result<(), ProposeError> {
        let depth = self.depth();
        let parts: BTreeSet<_> = self.records().map(|(id, record)| record.groups.at(depth).ok_or(id)).collect();
        if parts.len() < 2 {
            return Ok(());
        }
        self.revise(Change::Nest { group: ElementId::random().0, depth: depth as u8 }, false)
    }

    /// Dissolves the outermost selected groups. Those inside them stay.
    fn ungroup(&mut self) -> Result<(), ProposeError> {
        let depth = self.depth();
        let groups: BTreeSet<_> = self.records().filter_map(|(_, record)| record.groups.at(depth)).collect();
        groups.into_iter().enumerate().try_for_each(|(index, group)| self.revise(Change::Unnest(group), index > 0))
    }

    /// Makes the selected frames hide what sticks out of them, or stops that. An element belongs to the frame in which its
    /// middle lies.
    fn clip(&mut self, clips: bool) -> Result<(), ProposeError> {
        let frames = self.unlocked().filter(|(_, record)| record.drawn.is_frame());
        let (mut changes, elements) = (Vec::new(), self.shown.elements(self.board));
        for (frame, area) in frames.map(|(id, record)| (id, record.drawn.area.px())) {
            let changed = elements.iter().filter(|(_, Record { drawn, .. })| match clips {
                true => drawn.frame != Some(frame) && !drawn.is_frame() && area.contains(drawn.area.px().center()),
                false => drawn.frame == Some(frame),
            });
            changes.extend(Revise::all(changed.map(|(id, _)| *id), Change::Frame(clips.then_some(frame))));
        }
        self.drafts
            .edit(self.room, changes.into_iter().enumerate().map(|(index, it)| Revise { continued: index > 0, ..it }))
    }

    fn duplicate_offset(&self) -> Vec2 {
        let has_frame = self.records().any(|(_, record)| record.drawn.is_frame());
        let bounds = self.selection.bounds(self.board, self.shown).filter(|_| has_frame);
        bounds.map_or(DUPLICATE_OFFSET, |bounds| Vec2::new(bounds.width() + FRAME_GAP, 0.0))
    }

    /// Changes the elements that would be different then. If `continued`, this belongs to the previous action.
    pub fn revise(&mut self, change: Change, continued: bool) -> Result<(), ProposeError> {
        let is_changed = |record: &Record| match change {
            Change::Erase | Change::Nest { .. } => true,
            Change::Groups(groups) => record.groups != groups,
            Change::Unnest(group) => record.groups.as_slice().contains(&group),
            Change::Frame(frame) => record.drawn.frame != frame,
            Change::Group(group) => record.ties.group != group,
            Change::Lock(is_locked) => record.ties.is_locked != is_locked,
            Change::Look(_) if record.ties.is_locked => false,
            Change::Look(LookChange::Bends(_))
                if record.drawn.bends() == Bends::RoundCorners && !record.drawn.is_line() =>
            {
                false
            }
            Change::Look(change) => {
                let styled = record.drawn.styled(change.apply(record.drawn.look));
                styled.is_ok_and(|styled| styled.look != record.drawn.look)
            }
        };
        let changed: Vec<_> = self.records().filter(|(_, record)| is_changed(record)).map(|(id, _)| id).collect();
        let revise = Revise::all(changed, change);
        self.drafts.edit(self.room, revise.map(|it| Revise { continued: it.continued || continued, ..it }))
    }

    /// Continues the action of an earlier proposal if nothing has followed it. Returns the last proposal of the nudge.
    fn nudge(&mut self, by: Vec2, earlier: Option<Proposal>) -> Result<Option<Proposal>, ProposeError> {
        let (offsets, before) = (self.unlocked().map(|(id, _)| (id, by)).collect(), self.drafts.latest());
        self.move_all(&offsets, earlier.is_some() && earlier == before)?;
        Ok(self.drafts.latest().filter(|latest| Some(*latest) != before))
    }

    /// Aligns the selected elements. Those of a group stay together.
    fn align(&mut self, alignment: Alignment) -> Result<(), ProposeError> {
        let mut groups: BTreeMap<(Option<u64>, Option<ElementId>), Vec<ElementId>> = BTreeMap::new();
        let depth = self.depth();
        for (id, record) in self.unlocked() {
            let group = record.groups.at(depth);
            groups.entry((group, group.is_none().then_some(id))).or_default().push(id);
        }
        let bounds = |ids: &Vec<ElementId>| {
            ids.iter().filter_map(|id| self.area(id)).map(Area::bounds).reduce(|all, it| all.union(it))
        };
        let bounds: Vec<_> = groups.values().filter_map(bounds).collect();
        let offsets = groups.values().zip(align::offsets(&bounds, alignment));
        let offsets = offsets.flat_map(|(ids, by)| ids.iter().map(move |id| (*id, by))).collect();
        self.move_all(&offsets, false)
    }

    fn flip(&mut self, axis: Axis) -> Result<(), ProposeError> {
        let Some(frame) = self.selection.bounds(self.board, self.shown) else { return Ok(()) };
        let inside = contents(self.selection.ids(), Locked::Carried, self.board, self.shown).into_keys();
        let ids = self.unlocked().map(|(id, _)| id).chain(inside);
        let areas = ids.filter_map(|id| Some((id, align::flipped(&self.record(id)?.drawn, frame, axis)?))).collect();
        self.place(areas, false)
    }

    /// Moves elements by these distances, with what is inside frames.
    fn move_all(&mut self, offsets: &BTreeMap<ElementId, Vec2>, continued: bool) -> Result<(), ProposeError> {
        let moving = offsets.keys().copied().collect();
        let inside = contents(&moving, Locked::Carried, self.board, self.shown).into_iter();
        let all: BTreeMap<_, _> =
            inside.map(|(id, frame)| (id, offsets[&frame])).chain(offsets.iter().map(|(id, by)| (*id, *by))).collect();
        let before: BTreeMap<_, _> = all.keys().filter_map(|id| Some((*id, self.area(id)?))).collect();
        let moved = before.iter().filter_map(|(id, area)| Some((*id, area.moved_to(area.corners().0 + all[id])?)));
        self.place(moved.collect(), continued)
    }

    pub fn place(&mut self, areas: Vec<(ElementId, Area)>, continued: bool) -> Result<(), ProposeError> {
        propose_moves(areas.into_iter().collect(), continued, (self.board, self.shown), self.drafts, self.room)
    }

    fn restack(&mut self, direction: Direction) -> Result<(), ProposeError> {
        let to = match direction {
            Direction::Top => Some(StackPosition::Top),
            Direction::Bottom => Some(StackPosition::Bottom),
            Direction::Up | Direction::Down => self.next_position(direction == Direction::Up),
        };
        let Some(to) = to else { return Ok(()) };
        let elements = self.shown.elements(self.board).into_iter().map(|(id, _)| id);
        let selected: Vec<_> = elements.filter(|id| self.selection.ids().contains(id)).collect();
        self.drafts.edit(self.room, Restack::all(&selected, to))
    }

    /// Returns the position beyond the next element that overlaps the selected ones. Returns `None` if there is none.
    fn next_position(&self, is_up: bool) -> Option<StackPosition> {
        let mut others: Vec<(Rank, Rect)> = Vec::new();
        let mut selected: Vec<(Rank, Rect)> = Vec::new();
        for (id, record) in self.shown.elements(self.board) {
            let list = if self.selection.ids().contains(&id) { &mut selected } else { &mut others };
            list.push(((record.level, id), record.drawn.bounds()));
        }
        let overlaps = |(_, area): &&(Rank, Rect)| selected.iter().any(|(_, own)| hit::overlap(*area, *own));
        if is_up {
            let top = selected.last()?.0;
            let passed = others.iter().filter(|(rank, _)| *rank > top).find(overlaps)?.0;
            let beyond = others.iter().find(|(rank, _)| *rank > passed);
            Some(beyond.map_or(StackPosition::Top, |(beyond, _)| StackPosition::Between(passed.1, beyond.1)))
        } else {
            let bottom = selected.first()?.0;
            let passed = others.iter().rev().filter(|(rank, _)| *rank < bottom).find(overlaps)?.0;
            let beyond = others.iter().rev().find(|(rank, _)| *rank < passed);
            Some(beyond.map_or(StackPosition::Bottom, |(beyond, _)| StackPosition::Between(beyond.1, passed.1)))
        }
    }
}
