//! The board as it will be once this person's drafts are committed.

use super::{
    AddPicture, AddShape, AddStroke, Area, Background, Board, ElementId, Ink, KeepFields, MoreFields, Picture,
    Placement, Rgb, Shape, Style, Text,
    drawn::Origin,
    earlier_steps::EarlierSteps,
    element::{Aspect, Elements, Property},
    pages::{Page, PageId, Pages},
    recall::{Recalled, Whole},
    record::{Parts, Record},
    sheets::AddSheets,
    undo::{Timeline, Touch},
};
use bevy_quorum::raft::{LogIndex, NodeId};
use std::collections::{BTreeMap, BTreeSet};
use web_time::Instant;

/// How the board will change once all drafts are committed.
#[derive(Default)]
pub struct Preview {
    /// Elements of the board that will disappear or look different.
    pub hidden: BTreeSet<ElementId>,
    /// Elements that will appear or look different, with the time they started waiting.
    pub shown: BTreeMap<ElementId, (Record, Instant)>,
    pub can_undo: bool,
    pub can_redo: bool,
    /// The colour behind the drawing, if a draft changes it.
    pub background: Option<Option<Rgb>>,
}

/// The board with drafts applied on top.
#[derive(Clone)]
pub struct Overlay<'a> {
    board: &'a Board,
    changed: BTreeMap<ElementId, (Record, Instant)>,
    pages: BTreeMap<PageId, Page>,
    background: Option<Background>,
    /// Shapes, each with the lines that drafts have bound to it.
    lines: BTreeSet<(ElementId, ElementId)>,
    /// When the present draft started waiting.
    since: Instant,
}

impl<'a> Overlay<'a> {
    pub fn new(board: &'a Board) -> Self {
        Self {
            board,
            changed: BTreeMap::new(),
            pages: BTreeMap::new(),
            background: None,
            lines: BTreeSet::new(),
            since: Instant::now(),
        }
    }

    /// Begins to apply a draft that has been waiting since then.
    pub fn begin(&mut self, since: Instant) {
        self.since = since;
    }

    /// Returns `false` if the element exists already.
    pub fn draw(&mut self, add: &AddStroke, author: NodeId, index: LogIndex) -> bool {
        let ink = Ink::new(author, index, &add.stroke);
        self.add(&Parts { style: add.look().map(Style::new), ..Parts::new(add.id, Origin::Ink(&ink)) })
    }

    /// Returns `false` if the element exists already.
    pub fn add_shape(&mut self, add: &AddShape, author: NodeId, index: LogIndex) -> bool {
        let shape = Shape { author, index, kind: add.kind, route: add.route.clone() };
        let (placement, style) = (Some(Placement { area: add.area, writer: index }), Some(Style::new(add.look)));
        let text = add.text.clone().map(|content| Text { content: Some(content), writer: index });
        let connection = add.connection(index);
        self.add(&Parts {
            placement,
            style,
            text: text.as_ref(),
            connection: connection.as_ref(),
            ..Parts::new(add.id, Origin::Shape(&shape))
        })
    }

    /// Returns `false` if the element exists already.
    pub fn add_picture(&mut self, add: &AddPicture, author: NodeId, index: LogIndex) -> bool {
        let picture = Picture { author, index, area: add.area, cost: Picture::COST };
        self.add(&Parts { file: Some(&add.file), ..Parts::new(add.id, Origin::Picture(&picture)) })
    }

    /// Returns the sheets that are new.
    pub fn add_sheets(&mut self, add: &AddSheets, author: NodeId, index: LogIndex) -> Vec<ElementId> {
        let mut added = Vec::new();
        for (frame, sheet) in add.frames(self).unwrap_or_default() {
            if self.add_shape(&frame, author, index)
                && let Some((record, _)) = self.changed.get_mut(&frame.id)
            {
                record.drawn.sheet = Some(sheet);
                record.file.clone_from(&add.document);
                added.push(frame.id);
            }
        }
        added
    }

    pub fn recall(&mut self, recalled: &Recalled, timeline: &mut Timeline, index: LogIndex) {
        for parts in recalled.elements.iter().filter_map(Whole::parts) {
            if self.record(parts.id).is_none_or(|record| record.mark() == parts.mark) {
                self.put(&parts);
            }
        }
        for (id, file, crop) in &recalled.pictures {
            let Some(mut record) = self.record(*id).cloned() else { continue };
            (record.file, record.extras.crop) = (Some(file.clone()), *crop);
            self.changed.insert(*id, (record, self.since));
        }
        timeline.recall(recalled, self, index);
    }

    pub fn keep_fields(&mut self, keep: &KeepFields) {
        for (id, fields) in keep.entries() {
            if let Some((record, _)) = self.changed.get_mut(id) {
                record.fields = Some(fields.clone());
            }
        }
    }

    pub fn more_fields(&mut self, more: &MoreFields) {
        // The first piece may have been committed.
        let Some(mut record) = self.record(more.id).cloned() else { return };
        record.fields = record.fields.as_ref().and_then(|kept| more.after(kept)).or(record.fields);
        self.changed.insert(more.id, (record, self.since));
    }

    /// Moves what follows the changed elements.
    fn aim(&mut self) {
        let followers =
            self.changed.iter().flat_map(|(id, (_, since))| self.board.followers(*id).map(|it| (it, *since)));
        let changed = self.changed.iter().map(|(id, (_, since))| (*id, *since));
        let aimed = followers.chain(changed).collect::<BTreeMap<_, _>>().into_iter().filter_map(|(id, since)| {
            let mut record = self
                .record(id)
                .filter(|it| it.drawn.is_line() || it.drawn.leaders().next().is_some() || it.drawn.clip.is_some())?
                .clone();
            let aimed = record.aimed(|other| self.record(other));
            (std::mem::replace(&mut record.drawn, aimed) != record.drawn).then_some((id, (record, since)))
        });
        let aimed: Vec<_> = aimed.collect();
        self.changed.extend(aimed);
    }

    fn add(&mut self, parts: &Parts) -> bool {
        let is_new = self.record(parts.id).is_none();
        if is_new {
            self.put(parts);
        }
        is_new
    }

    fn put(&mut self, parts: &Parts) {
        if let Some(record) = Record::new(parts) {
            self.lines.extend(record.drawn.leaders().map(|shape| (shape, parts.id)));
            self.changed.insert(parts.id, (record, self.since));
        }
    }

    fn record(&self, id: ElementId) -> Option<&Record> {
        self.changed.get(&id).map(|(record, _)| record).or_else(|| self.board.get(id))
    }

    pub fn finish(mut self, timeline: &Timeline, earlier: &EarlierSteps) -> Preview {
        self.aim();
        // A sheet moves shapes, and those move their arrows.
        if self.changed.values().any(|(record, _)| record.drawn.lies_on.is_some()) {
            self.aim();
        }
        let can_undo = timeline.can_undo(&self) || earlier.can_flip(true, &self);
        let can_redo = timeline.can_redo(&self) || earlier.can_flip(false, &self);
        let is_on_board = |id: &ElementId| self.board.get(*id).is_some_and(Record::is_shown);
        let hidden = self.changed.keys().copied().filter(is_on_board).collect();
        let shown = self.changed.into_iter().filter(|(_, (record, _))| record.is_shown()).collect();
        Preview { hidden, shown, can_undo, can_redo, background: self.background.map(|it| it.color) }
    }
}

impl Pages for Overlay<'_> {
    fn page(&self, id: PageId) -> &[Touch] {
        self.pages.get(&id).or_else(|| self.board.page(id)).map_or(&[], |page| &page.0)
    }

    fn add_page(&mut self, id: PageId, page: Page) {
        self.pages.insert(id, page);
    }

    fn remove_page(&mut self, id: PageId) {
        self.pages.remove(&id);
    }
}

impl Elements for Overlay<'_> {
    fn property(&self, id: ElementId, aspect: Aspect) -> Option<(Property, LogIndex)> {
        match aspect {
            Aspect::Background => Some(self.background.unwrap_or(self.board.background).property()),
            _ => self.record(id)?.property(aspect),
        }
    }

    fn set(&mut self, id: ElementId, property: Property, writer: LogIndex) {
        if let Property::Background(color) = property {
            return self.background = Some(Background { color, writer });
        }
        let Some(mut record) = self.record(id).cloned() else { return };
        record.set(property, writer);
        self.lines.extend(record.drawn.leaders().map(|shape| (shape, id)));
        self.changed.insert(id, (record, self.since));
    }

    fn sheets(&self) -> BTreeMap<ElementId, Area> {
        let ids = self.board.sheets().map(|(id, _)| id).chain(self.changed.keys().copied());
        let records = ids.filter_map(|id| Some((id, self.record(id)?)));
        let sheets = records.filter(|(_, record)| record.is_shown() && record.drawn.sheet.is_some());
        sheets.map(|(id, record)| (id, record.drawn.area)).collect()
    }

    fn followers(&self, id: ElementId) -> Vec<ElementId> {
        let drafts = self.lines.range((id, ElementId(0))..=(id, ElementId(u64::MAX))).map(|(_, line)| *line);
        self.board.followers(id).chain(drafts).collect()
    }
}
