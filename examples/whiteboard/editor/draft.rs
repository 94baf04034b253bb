//! The text that this person is writing, and the commands that put it on the board.

use super::{Notice, Shown, Toolbox};
use crate::{
    board::{
        Align, Area, Board, Change, Content, Drafts, Drawn, ElementId, Kind, LINE_HEIGHT, Look, LookChange, Revise,
        Rewrite, Rgb, ShapeKind, steps,
    },
    drawing::{
        Layer,
        fit::{self, Growth, Label},
        font_size,
        letters::{Font, share_before},
        paint::text_layer,
        theme::{FILLS, WIDTHS},
    },
};
use bevy::prelude::*;
use bevy_quorum::prelude::*;
use web_time::Instant;

/// The space for further letters in a field that grows to both sides, as a multiple of the font size.
const SPARE_WIDTH: f32 = 2.0;
/// The size of a new note, in board pixels.
const NOTE_PX: f32 = 200.0;
const NOTE_FILL: Rgb = FILLS[3].0;

/// What a draft needs to propose something.
pub struct Proposer<'a> {
    pub drafts: &'a mut Drafts,
    pub room: &'a Room,
}

#[derive(Clone, Debug)]
pub struct Draft {
    pub id: ElementId,
    /// The top left corner of the text, in board pixels. A new text is aligned to this point.
    pub corner: Vec2,
    /// In board pixels.
    pub font_size: f32,
    pub look: Look,
    pub typed: String,
    /// Whether the field has yet to select its text, so that typing replaces it.
    pub selects_all: bool,
    /// The shape around the text, if any.
    shape: Option<(ShapeKind, Area)>,
    /// The element's area, once it is on the board.
    placed: Option<Area>,
    /// The text that this person found there, or proposed last.
    saved: Option<Content>,
    /// The proposal of that text. The next one continues its action, so that one undo takes back everything.
    proposal: Option<Proposal>,
    /// When to propose what has been typed since.
    pub save_at: Option<Instant>,
    /// The middle of the text, if it is the label of a line.
    label_center: Option<Vec2>,
}

/// Where the text field is on the board.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Field {
    /// The top left corner, in board pixels.
    pub corner: Vec2,
    /// Where lines break. A field without a width is as wide as its text.
    pub width: Option<f32>,
    /// Without an alignment, each line begins at the side from which it is read.
    pub align: Option<Align>,
    /// Whether the field hides the line behind it.
    pub is_opaque: bool,
}

impl Draft {
    pub fn new(id: ElementId, corner: Vec2, font_size: f32, look: Look) -> Self {
        let typed = String::new();
        Self {
            id,
            corner,
            font_size,
            look,
            typed,
            selects_all: false,
            shape: None,
            placed: None,
            saved: None,
            proposal: None,
            save_at: None,
            label_center: None,
        }
    }

    /// Starts to change what an element says. Returns `None` if it can't say anything.
    pub fn of(id: ElementId, board: &Board, shown: &Shown) -> Option<Self> {
        let drawn = &shown.get(board, id)?.drawn;
        let typed = drawn.text.as_ref().map(|text| text.as_str().to_owned()).unwrap_or_default();
        let empty = Self::new(id, Vec2::ZERO, font_size(drawn)?, drawn.look);
        let mut draft = Self { saved: Content::tidied(&typed), typed, selects_all: drawn.is_frame(), ..empty };
        draft.follow(drawn);
        Some(draft)
    }

    /// Takes the element's place and look, which others may change while this person writes.
    pub fn follow(&mut self, drawn: &Drawn) {
        self.shape = match drawn.kind {
            Kind::Shape(kind) if kind != ShapeKind::Text => Some((kind, drawn.area)),
            _ => None,
        };
        (self.corner, self.look, self.placed) = (drawn.area.px().min, drawn.look, Some(drawn.area));
        self.font_size = font_size(drawn).unwrap_or(self.font_size);
        self.label_center = drawn.is_line().then(|| drawn.label_center());
    }

    /// Starts a note with its centre here. Returns `None` if it wouldn't be on the board.
    pub fn note(middle: Vec2, toolbox: &Toolbox) -> Option<Self> {
        let area = Area::between(middle - NOTE_PX / 2.0, middle + NOTE_PX / 2.0)?;
        let look = Look { fill: Some(NOTE_FILL), ..Look::plain(toolbox.look.color, steps(WIDTHS[0].0)) };
        let Look { text_size, is_sketchy, typeface, text_align, vertical_align, .. } = toolbox.look;
        let look = Look { text_size, is_sketchy, typeface, text_align, vertical_align, ..look };
        let (id, font_size, shape) = (ElementId::random(), toolbox.text_size(), Some((ShapeKind::Rectangle, area)));
        Some(Self { shape, ..Self::new(id, area.px().min, font_size, look) })
    }

    /// Takes the contents of the text field. Returns `false` if only a part of them fits.
    pub fn set_typed(&mut self, typed: String, notice: &mut Notice) -> bool {
        let shortened = Content::shortened(&self.typed, &typed);
        let fits = shortened.is_none();
        if !fits {
            notice.show("This text is full. Start another one to write more");
        }
        self.typed = shortened.unwrap_or(typed);
        fits
    }

    /// Returns whether this person has typed something that isn't proposed yet.
    pub fn is_unsaved(&self) -> bool {
        Content::tidied(&self.typed) != self.saved
    }

    pub fn is_placed(&self) -> bool {
        self.placed.is_some()
    }

    /// Returns whether the element says something that this person has neither found there nor proposed.
    pub fn is_replaced_by(&self, drawn: &Drawn) -> bool {
        drawn.text != self.saved && drawn.text.as_ref().and_then(|text| Content::tidied(text.as_str())) != self.saved
    }

    /// Changes how the text looks. If its element is on the board, that changes at once.
    pub fn restyle(&mut self, change: LookChange, proposer: &mut Proposer) -> Result<(), ProposeError> {
        let (look, font_size) = (change.apply(self.look), self.font_size);
        if std::mem::replace(&mut self.look, look) != look && self.is_placed() {
            let continued = self.is_continued(proposer);
            let revise = Revise::all([self.id], Change::Look(change)).map(|revise| Revise { continued, ..revise });
            proposer.drafts.edit(proposer.room, revise)?;
            self.proposal = proposer.drafts.latest();
        }
        self.font_size = if matches!(change, LookChange::TextSize(_)) { look.text_px() } else { font_size };
        let resized = self.drawn().filter(|drawn| self.placed.is_some_and(|placed| placed != drawn.area));
        resized.map_or(Ok(()), |drawn| self.propose(drawn, proposer))
    }

    /// Proposes the element as it is now, unless nothing would be left of it.
    pub fn save(&mut self, proposer: &mut Proposer) -> Result<(), ProposeError> {
        let changed = self.drawn().filter(|_| self.is_unsaved() || !self.is_placed());
        changed.map_or(Ok(()), |drawn| self.propose(drawn, proposer))
    }

    /// Proposes the final text. An empty text is erased.
    pub fn finish(&mut self, proposer: &mut Proposer) -> Result<(), ProposeError> {
        match self.drawn() {
            None if self.is_placed() => proposer.drafts.erase(proposer.room, [(self.id, self.saved.as_ref())]),
            _ => self.save(proposer),
        }
    }

    fn propose(&mut self, drawn: Drawn, proposer: &mut Proposer) -> Result<(), ProposeError> {
        let (continued, Proposer { drafts, room }) = (self.is_continued(proposer), proposer);
        if let Some(area) = self.placed {
            let rewrite = Rewrite::new(self.id, drawn.text.clone(), drawn.area);
            drafts.spare_text(room, self.id, self.saved.as_ref(), &Drawn { area, ..drawn.clone() })?;
            drafts.edit(room, [Rewrite { seen: self.placed, continued, ..rewrite }])?;
        } else {
            drafts.add(room, self.id, &drawn, false)?;
        }
        let proposal = drafts.latest();
        drafts.texts.keep(self.id, drawn.text.clone(), proposal);
        // A draft doesn't know the bends of its line.
        let label_center = self.label_center;
        self.follow(&drawn);
        self.label_center = label_center;
        (self.saved, self.proposal) = (drawn.text, drafts.latest());
        Ok(())
    }

    /// Returns whether this person's latest proposal is about this text.
    fn is_continued(&self, proposer: &Proposer) -> bool {
        self.proposal.is_some() && self.proposal == proposer.drafts.latest()
    }

    pub fn kind(&self) -> ShapeKind {
        self.shape.map_or(ShapeKind::Text, |(kind, _)| kind)
    }

    /// Returns the shape of a new note without its text, which is in a text field.
    pub fn sheet(&self) -> Option<Drawn> {
        let (drawn, is_new) = (self.drawn()?, self.placed.is_none() && self.shape.is_some());
        drawn.saying(None).filter(|_| is_new)
    }

    /// Returns the element as it will be on the board, or `None` if nothing will be left of it.
    pub fn drawn(&self) -> Option<Drawn> {
        let text = Content::tidied(&self.typed);
        let area = match (self.shape, self.placed) {
            (None, _) => fit::around_text(self.text_area()?, text.as_ref()?.as_str(), &self.look, self.font_size)?,
            (Some((kind, area)), _) if !kind.is_closed() || text.is_none() => area,
            (Some((_, area)), _) => fit::around_label(area, self.label(), Growth::Down),
        };
        Drawn::shape(self.kind(), area, self.look, text).ok()
    }

    /// Returns the area that the element needs now, if it has another one on the board.
    pub fn new_area(&self) -> Option<Area> {
        Some(self.drawn()?.area).filter(|area| self.placed != Some(*area))
    }

    pub fn field(&self) -> Field {
        let (align, corner) = (self.look.text_align, self.corner);
        let plain = Field { corner, width: None, align: None, is_opaque: false };
        let size = || (Font::of(&self.look).measure(&self.typed) + Vec2::X * SPARE_WIDTH) * self.font_size;
        match (self.shape, self.label_center) {
            (_, Some(center)) => {
                let (size, align) = (size(), align.unwrap_or(Align::Middle));
                let shift = Vec2::X * (0.5 - share_before(align)) * SPARE_WIDTH * self.font_size;
                Field { corner: center - size / 2.0 + shift, width: Some(size.x), align: Some(align), is_opaque: true }
            }
            (Some((ShapeKind::Frame, _)), _) => {
                Field { corner: corner - Vec2::Y * LINE_HEIGHT * self.font_size, ..plain }
            }
            (Some((_, area)), _) => {
                let (size, area) = (self.label().size(area), fit::around_label(area, self.label(), Growth::Down).px());
                let corner = Vec2::new(area.center().x - size.x / 2.0, self.label().top(area, size.y));
                Field { corner, width: Some(size.x), align: align.or(Some(Align::Middle)), ..plain }
            }
            (None, _) => {
                let Some(share) = align.filter(|align| *align != Align::Start).map(share_before) else { return plain };
                let (width, before) = (size().x, self.placed.map_or(0.0, |area| area.px().width()));
                Field { corner: corner + Vec2::X * (before - width) * share, width: Some(width), align, ..plain }
            }
        }
    }

    /// Returns the colour of the letters.
    pub fn layer(&self) -> Layer {
        text_layer(Kind::Shape(self.kind()), &self.look)
    }

    /// Returns the area of a text that isn't a label. That of a new one is a point.
    fn text_area(&self) -> Option<Area> {
        self.placed.or_else(|| Area::between(self.corner, self.corner))
    }

    fn label(&self) -> Label<'_> {
        Label { kind: self.kind(), text: &self.typed, look: self.look }
    }
}

/// Returns a text with its top left corner and its font size in board pixels. Returns `None` if it is empty or off the
/// board.
pub fn drawn(typed: &str, corner: Vec2, font_size: f32, look: Look) -> Option<Drawn> {
    let text = Content::tidied(typed)?;
    let area = Area::between(corner, corner + Font::of(&look).measure(text.as_str()) * font_size)?;
    Drawn::shape(ShapeKind::Text, area, look, Some(text)).ok()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::board::{COORDINATE_MAX, STEPS_PER_PX};

    #[test]
    fn a_note_at_the_edge_of_the_board_stays_there_even_if_its_text_needs_more_space() {
        let edge = COORDINATE_MAX as f32 / STEPS_PER_PX;
        let mut note = Draft::note(Vec2::new(0.0, edge - NOTE_PX / 2.0), &Toolbox::default()).unwrap();
        note.typed = "line\n".repeat(40) + "end";
        assert!(note.drawn().is_some_and(|drawn| drawn.text.is_some()));
    }

    #[test]
    fn the_field_is_where_the_text_will_be() {
        let area = Area::between(Vec2::new(100.0, 100.0), Vec2::new(500.0, 300.0)).unwrap();
        let kinds = [ShapeKind::Text, ShapeKind::Rectangle, ShapeKind::Ellipse, ShapeKind::Arrow];
        for (kind, align) in kinds.into_iter().flat_map(|it| [Align::Start, Align::Middle, Align::End].map(|a| (it, a)))
        {
            let look = Look { text_align: Some(align), vertical_align: align, ..Look::plain([0; 3], 16) };
            let mut draft = Draft::new(ElementId(1), Vec2::ZERO, 20.0, look);
            draft.follow(&Drawn::shape(kind, area, look, Content::tidied("Old")).unwrap());
            (draft.typed, draft.font_size) = ("A new text\nof two lines".to_owned(), 20.0);
            let (field, drawn) = (draft.field(), draft.drawn().unwrap());
            let text = crate::drawing::paint::layout(&drawn).unwrap().bounds();
            let free = field.width.map_or(0.0, |width| width - text.width());
            let corner = field.corner + Vec2::X * free * field.align.map_or(0.0, share_before);
            assert!(corner.distance(text.min) < 0.2, "{kind:?}, {align:?}: {corner} and {text:?}");
            assert!(kind == ShapeKind::Text || drawn.area == area);
        }
    }
}
