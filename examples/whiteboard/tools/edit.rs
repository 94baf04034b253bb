//! The commands that change the selected elements.

use super::{Write, clipboard::Clipboard, copies::Copies};
use crate::editor::Direction;
use crate::{
    board::{
        Area, Bends, Board, Change, Drafts, Drawn, ElementId, LookChange, Rank, Record, Restack, Revise, StackPosition,
        steps,
    },
    drawing::{
        fit::{self, Growth, Label},
        font_size, hit,
    },
    editor::{
        Alignment, Axis, Command, Locked, Notice, Selection, Shown, Toolbox, align,
        contents::contents,
        elbows::{self, propose_moves},
        with_contents,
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
struct Edit<'a> {
    board: &'a Board,
    shown: &'a Shown,
    selection: &'a mut Selection,
    drafts: &'a mut Drafts,
    room: &'a Room,
}

pub fn edit_selection(
    mut commands: MessageReader<Command>,
    (mut selection, mut drafts, mut clipboard): (ResMut<Selection>, ResMut<Drafts>, ResMut<Clipboard>),
    (board, shown, toolbox): (Res<Board>, Res<Shown>, Res<Toolbox>),
    rooms: Query<&Room>,
    mut notice: ResMut<Notice>,
    mut texts: MessageWriter<Write>,
    mut last_nudge: Local<Option<Proposal>>,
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
            Command::Write => {
                if let [id] = edit.ids()[..]
                    && edit.unlocked().next().is_some()
                {
                    texts.write(Write::In(id));
                }
                Ok(())
            }
            Command::Delete => edit.erase(),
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
            Command::Flip(axis) => edit.flip(axis),
            Command::Restack(direction) => edit.restack(direction),
            Command::Look(change) => edit.restyle(change),
            Command::TextSize(size) => edit.resize_text(size),
            _ => Ok(()),
        };
        if let Err(error) = result {
            notice.show(format!("Can't change this: {error}."));
        }
    }
}

impl Edit<'_> {
    fn ids(&self) -> Vec<ElementId> {
        self.selection.ids().iter().copied().collect()
    }

    fn records(&self) -> impl Iterator<Item = (ElementId, &Record)> {
        self.selection.ids().iter().filter_map(|id| Some((*id, self.shown.settled(self.board, *id)?)))
    }

    fn unlocked(&self) -> impl Iterator<Item = (ElementId, &Record)> {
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
        let unlocked: BTreeSet<_> = self.unlocked().map(|(id, _)| id).collect();
        let inside = contents(self.selection.ids(), Locked::Excluded, self.board, self.shown).into_keys();
        let left: Vec<_> = self.selection.ids().difference(&unlocked).copied().chain(inside).collect();
        self.drafts.erase(self.room, unlocked.into_iter().map(|id| (id, self.shown.text(self.board, id))))?;
        self.selection.replace(left);
        Ok(())
    }

    /// Puts a group around the selected elements and their groups, unless they are one group already.
    fn group(&mut self) -> Result<(), ProposeError> {
        let parts: BTreeSet<_> = self.records().map(|(id, record)| record.ties.group.ok_or(id)).collect();
        if parts.len() < 2 {
            return Ok(());
        }
        self.revise(Change::Nest { group: ElementId::random().0, depth: 0 }, false)
    }

    /// Dissolves the outermost groups. Those inside them stay.
    fn ungroup(&mut self) -> Result<(), ProposeError> {
        let groups: BTreeSet<_> = self.records().filter_map(|(_, record)| record.ties.group).collect();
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
    fn revise(&mut self, change: Change, continued: bool) -> Result<(), ProposeError> {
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
        for (id, record) in self.unlocked() {
            let group = record.ties.group;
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

    fn place(&mut self, areas: Vec<(ElementId, Area)>, continued: bool) -> Result<(), ProposeError> {
        propose_moves(areas.into_iter().collect(), continued, (self.board, self.shown), self.drafts, self.room)
    }

    /// Changes how the selected elements look. Texts have another size in another font.
    fn restyle(&mut self, change: LookChange) -> Result<(), ProposeError> {
        let resized = match change {
            LookChange::Sketchy(_) | LookChange::Typeface(_) => self.fit_texts(font_size, change),
            _ => BTreeMap::new(),
        };
        self.restyle_and_place(change, resized)?;
        if change != LookChange::Bends(Some(Bends::Elbows)) {
            return Ok(());
        }
        let lines = self.unlocked().filter(|(_, it)| it.drawn.is_line() && it.drawn.bends() != Bends::Elbows);
        let lines =
            lines.filter_map(|(id, it)| Some((id, it.drawn.styled(change.apply(it.drawn.look)).ok()?))).collect();
        elbows::propose_detours(lines, &BTreeMap::new(), (self.board, self.shown), self.drafts, self.room)
    }

    fn resize_text(&mut self, size: f32) -> Result<(), ProposeError> {
        let change = LookChange::TextSize(steps(size));
        let resized = self.fit_texts(|_| Some(size), change);
        self.restyle_and_place(change, resized)
    }

    /// Changes looks and areas as one action.
    fn restyle_and_place(&mut self, change: LookChange, areas: BTreeMap<ElementId, Area>) -> Result<(), ProposeError> {
        let is_continued = !areas.is_empty();
        if is_continued {
            self.place(areas.into_iter().collect(), false)?;
        }
        self.revise(Change::Look(change), is_continued)
    }

    /// Returns the new areas that the selected texts and labelled shapes need after a change of their looks.
    fn fit_texts(&self, size: impl Fn(&Drawn) -> Option<f32>, change: LookChange) -> BTreeMap<ElementId, Area> {
        let resized = self.unlocked().filter_map(|(id, Record { drawn, .. })| {
            let look = change.apply(drawn.look);
            let area = match Label::of(drawn) {
                Some(label) => fit::around_label(drawn.area, Label { look, ..label }, Growth::Down),
                None if drawn.is_frame() || drawn.is_line() => return None,
                None => fit::around_text(drawn.area, drawn.text.as_ref()?.as_str(), &look, size(drawn)?)?,
            };
            (area != drawn.area).then_some((id, area))
        });
        resized.collect()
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
