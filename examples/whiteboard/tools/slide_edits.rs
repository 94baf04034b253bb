//! Reorders, inserts, turns and deletes pages and slides, for their list.

use crate::{
    board::{
        Area, Board, Drafts, Drawn, ElementId,
        sheets::{AddSheets, NewSheet, Sheet, SheetChange},
    },
    editor::{
        Locked, Notice, Opened, Shown,
        contents::{contents, with_writing},
        elbows::propose_moves,
        slides::slides,
    },
    transfer::documents::free_corner,
};
use bevy::prelude::*;
use bevy_quorum::prelude::*;
use std::{
    collections::{BTreeMap, BTreeSet},
    error::Error,
};

/// In board pixels.
const A4: Vec2 = Vec2::new(793.75, 1_122.5);

#[derive(Message, Clone, Debug)]
pub enum SlideEdit {
    /// Gives a slide the place of another one in the order.
    Move { slide: ElementId, to: ElementId },
    /// Adds an empty page after a sheet, and otherwise at the end.
    InsertAfter(Option<ElementId>),
    /// Turns pages by a quarter.
    Turn(Vec<ElementId>),
    /// Deletes slides with everything on them.
    Delete(BTreeSet<ElementId>),
}

pub fn edit_slides(
    mut requests: MessageReader<SlideEdit>,
    room: Single<&Room>,
    board: Res<Board>,
    shown: Res<Shown>,
    mut drafts: ResMut<Drafts>,
    mut opened: ResMut<Opened>,
    mut notice: ResMut<Notice>,
) {
    for request in requests.read() {
        let mut editor = SlideEditor { room: &room, board: &board, shown: &shown, drafts: &mut drafts };
        let result = match request {
            SlideEdit::Move { slide, to } => editor.reorder(*slide, *to),
            SlideEdit::InsertAfter(slide) => editor.insert_after(*slide).map(|area| opened.0 = area),
            SlideEdit::Turn(slides) => editor.turn(slides),
            SlideEdit::Delete(slides) => {
                editor.delete(slides).map(|()| warn_of_kept_pages(slides, &board, &shown, &mut notice))
            }
        };
        result.unwrap_or_else(|error| notice.show(error.to_string()));
    }
}

/// Deleting a page doesn't take it out of its file, which everybody on the board has.
pub fn warn_of_kept_pages(deleted: &BTreeSet<ElementId>, board: &Board, shown: &Shown, notice: &mut Notice) {
    if shown.sheets(board).any(|(id, sheet)| deleted.contains(&id) && sheet.file.is_some()) {
        notice.show("People on this board can still get at deleted pages. To keep a page secret, copy the others to a new board");
    }
}

struct SlideEditor<'a> {
    room: &'a Room,
    board: &'a Board,
    shown: &'a Shown,
    drafts: &'a mut Drafts,
}

impl<'a> SlideEditor<'a> {
    fn sheet(&self, id: ElementId) -> Option<&'a Drawn> {
        self.shown.settled(self.board, id).map(|record| &record.drawn).filter(|drawn| drawn.sheet.is_some())
    }

    fn reorder(&mut self, moved: ElementId, neighbour: ElementId) -> Result<(), Box<dyn Error>> {
        let slides = slides(self.board, self.shown);
        let index = |id| slides.iter().position(|slide| slide.frame == id).ok_or("Somebody has deleted that slide");
        let from = index(moved)?;
        let to = index(neighbour)?;
        if self.sheet(moved).is_some() && self.sheet(neighbour).is_some() {
            let change = SheetChange::Reorder { moved, neighbour, is_after: from < to };
            return Ok(self.drafts.change_sheets(self.room, [change], false)?);
        }

        // People have arranged frames themselves, so those only trade places.
        let places = &slides[from.min(to)..=from.max(to)];
        let mut order = places.to_vec();
        order.rotate_left(if from < to { 1 } else { places.len() - 1 });
        let mut areas = BTreeMap::new();
        for (slide, place) in order.iter().zip(places) {
            let inside = contents(&[slide.frame].into(), Locked::Included, self.board, self.shown);
            areas.extend(inside.into_keys().chain([slide.frame]).filter_map(|id| {
                let area = self.shown.settled(self.board, id)?.drawn.area;
                Some((id, area.moved_to(area.corners().0 + place.area.min - slide.area.min)?))
            }));
        }
        Ok(propose_moves(areas, false, (self.board, self.shown), self.drafts, self.room)?)
    }

    /// Returns where the new page is.
    fn insert_after(&mut self, slide: Option<ElementId>) -> Result<Option<Rect>, Box<dyn Error>> {
        let previous = slide.and_then(|id| self.sheet(id));
        let corner = free_corner(self.shown.unsorted(self.board).map(|(_, record)| &record.drawn));
        let size = previous.map_or(A4, |sheet| sheet.area.bounds().size());
        let area = Area::between(corner, corner + size).ok_or("There is no space below the drawing")?;
        let (_, document) = Sheet::split_name(previous.map_or("", Drawn::name));
        let id = ElementId::random();
        let sheet = NewSheet { id, sheet: Sheet::default(), area, name: Sheet::name("Extra page", document) };
        self.drafts.add_sheets(
            self.room,
            AddSheets { document: None, sheets: vec![sheet], is_last: true, continued: false },
        )?;
        let reorder =
            previous.and(slide).map(|neighbour| SheetChange::Reorder { moved: id, neighbour, is_after: true });
        self.drafts.change_sheets(self.room, reorder, true)?;

        let preview = self.drafts.preview(self.board, self.room.status().node.unwrap_or(NodeId(0)));
        Ok(preview.shown.get(&id).map(|(record, _)| record.drawn.area.px()))
    }

    fn turn(&mut self, slides: &[ElementId]) -> Result<(), Box<dyn Error>> {
        if slides.iter().all(|id| self.sheet(*id).is_none()) {
            return Err("Only pages can be turned".into());
        }
        Ok(self.drafts.turn_sheets(self.room, slides)?)
    }

    fn delete(&mut self, slides: &BTreeSet<ElementId>) -> Result<(), Box<dyn Error>> {
        let frames = slides.iter().copied().filter(|id| self.sheet(*id).is_none()).collect();
        let inside = contents(&frames, Locked::Included, self.board, self.shown).into_keys();
        let doomed = with_writing(inside.chain(slides.iter().copied()).collect(), self.board, self.shown);
        Ok(self.drafts.erase(self.room, doomed.into_iter().map(|id| (id, self.shown.text(self.board, id))))?)
    }
}
