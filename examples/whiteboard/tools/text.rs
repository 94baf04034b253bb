//! Writes text on the board. The text is proposed every few seconds, and when this person is done.

use super::{
    Selection, Tool, Toolbox,
    pointer::{Motion, Pointer},
    select::REACH_PX,
    steps,
};
use crate::{
    board::{
        Area, Board, Change, Content, Drafts, Drawn, ElementId, Kind, LINE_HEIGHT, Look, Record, Revise, Rewrite, Rgb,
        ShapeKind,
    },
    canvas::{
        Shown, View, hit,
        letters::{self, Font},
    },
    panels::Notice,
    presence::People,
    theme::{FILLS, WIDTHS},
};
use bevy::prelude::*;
use bevy_quorum::prelude::*;
use std::time::Duration;
use web_time::Instant;

/// The font sizes, in board pixels.
pub const TEXT_SIZES: [(f32, &str); 4] = [(16.0, "Small"), (20.0, "Medium"), (28.0, "Large"), (36.0, "Very large")];

/// How long typed text waits until it is proposed, so that a crash costs little.
const SAVE_AFTER: Duration = Duration::from_secs(2);

/// The size of a new note, in board pixels.
const NOTE_PX: f32 = 200.0;
const NOTE_FILL: Rgb = FILLS[3].0;

/// The text that this person is writing, if any.
#[derive(Resource, Default)]
pub struct Writing(pub Option<Draft>);

#[derive(Clone, Debug)]
pub struct Draft {
    pub id: ElementId,
    /// The top left corner of the text, in board pixels.
    pub corner: Vec2,
    /// In board pixels.
    pub font_size: f32,
    pub look: Look,
    pub typed: String,
    /// The shape around the text, if any.
    shape: Option<(ShapeKind, Area)>,
    /// The element's area, once it is on the board.
    placed: Option<Area>,
    /// The text that this person found there, or proposed last.
    saved: Option<Content>,
    /// The proposal of that text. The next one continues its action, so that one undo takes back everything.
    proposal: Option<Proposal>,
    /// When to propose what has been typed since.
    pub(super) save_at: Option<Instant>,
}

impl Draft {
    fn new(id: ElementId, corner: Vec2, font_size: f32, look: Look) -> Self {
        let typed = String::new();
        Self {
            id,
            corner,
            font_size,
            look,
            typed,
            shape: None,
            placed: None,
            saved: None,
            proposal: None,
            save_at: None,
        }
    }

    /// Starts to change what an element says. Returns `None` if it can't say anything.
    fn of(id: ElementId, drawn: &Drawn) -> Option<Self> {
        let typed = drawn.text.as_ref().map(|text| text.as_str().to_owned()).unwrap_or_default();
        let empty = Self::new(id, Vec2::ZERO, font_size(drawn)?, drawn.look);
        let mut draft = Self { saved: Content::tidied(&typed), typed, ..empty };
        draft.follow(drawn);
        Some(draft)
    }

    /// Takes the element's place and look, which others may change while this person writes.
    fn follow(&mut self, drawn: &Drawn) {
        self.shape = match drawn.kind {
            Kind::Shape(kind) if kind != ShapeKind::Text => Some((kind, drawn.area)),
            _ => None,
        };
        (self.corner, self.look, self.placed) = (drawn.area.px().min, drawn.look, Some(drawn.area));
        self.font_size = font_size(drawn).unwrap_or(self.font_size);
    }

    /// Starts a note with its centre here. Returns `None` if it wouldn't be on the board.
    fn note(middle: Vec2, toolbox: &Toolbox) -> Option<Self> {
        let area = Area::between(middle - NOTE_PX / 2.0, middle + NOTE_PX / 2.0)?;
        let look = Look { fill: Some(NOTE_FILL), ..Look::plain(toolbox.look.color, steps(WIDTHS[0].0)) };
        let look = Look { text_size: toolbox.look.text_size, is_sketchy: toolbox.look.is_sketchy, ..look };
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

    /// Proposes the element as it is now, unless nothing would be left of it.
    fn save(&mut self, drafts: &mut Drafts, room: &Room) -> Result<(), ProposeError> {
        let Some(drawn) = self.drawn().filter(|_| self.is_unsaved() || self.placed.is_none()) else { return Ok(()) };
        if self.placed.is_some() {
            let continued = self.proposal.is_some() && self.proposal == drafts.latest();
            let rewrite = Rewrite::new(self.id, drawn.text.clone(), drawn.area);
            drafts.edit(room, [Rewrite { seen: self.placed, continued, ..rewrite }])?;
        } else {
            drafts.add(room, self.id, &drawn, false)?;
        }
        self.follow(&drawn);
        (self.saved, self.proposal) = (drawn.text, drafts.latest());
        Ok(())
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
        let Some((kind, area)) = self.shape else {
            let upright = drawn(&self.typed, self.corner, self.font_size, self.look)?;
            return upright.placed(self.turned(upright.area)).ok();
        };
        let text = Content::tidied(&self.typed);
        if kind == ShapeKind::Frame {
            return Drawn::shape(kind, area, self.look, text).ok();
        }
        let height = text.as_ref().map_or(0.0, |_| self.lines() as f32 * LINE_HEIGHT * self.font_size);
        let missing = height + 2.0 * letters::PADDING_PX - area.px().height();
        // The shape grows downwards if the text doesn't fit, as far as the board reaches.
        let grown = Area::between(area.px().min, area.px().max + Vec2::new(0.0, missing)).filter(|_| missing > 0.0);
        let area = grown.map_or(area, |grown| self.turned(grown));
        Drawn::shape(kind, area, self.look, text).ok()
    }

    /// Turns a new area like the element, so that the corner where the text begins stays in place.
    fn turned(&self, upright: Area) -> Area {
        let Some(before) = self.placed else { return upright };
        let area = Area { turn: before.turn, ..upright };
        area.moved_to(self.corner + before.turn_point(self.corner) - area.turn_point(self.corner)).unwrap_or(area)
    }

    /// Returns where the text field is on the board. Inside a shape it has a width, and its text is centred.
    pub fn field(&self) -> (Vec2, Option<f32>) {
        let area = match self.shape {
            None => return (self.corner, None),
            Some((ShapeKind::Frame, _)) => return (self.corner - Vec2::new(0.0, LINE_HEIGHT * self.font_size), None),
            Some((_, area)) => area,
        };
        let (area, height) = (area.px(), self.lines() as f32 * LINE_HEIGHT * self.font_size);
        let top = (area.center().y - height / 2.0).max(area.min.y + letters::PADDING_PX);
        (Vec2::new(area.min.x + letters::PADDING_PX, top), Some(area.width() - 2.0 * letters::PADDING_PX))
    }

    /// Returns the number of lines that the text takes inside its shape.
    fn lines(&self) -> usize {
        let width = self.shape.map_or(f32::INFINITY, |(_, area)| area.px().width() - 2.0 * letters::PADDING_PX);
        Font::of(&self.look).wrapped(&self.typed, width / self.font_size).len()
    }
}

/// Returns a text with its top left corner and its font size in board pixels. Returns `None` if it is empty or off the
/// board.
pub fn drawn(typed: &str, corner: Vec2, font_size: f32, look: Look) -> Option<Drawn> {
    let text = Content::tidied(typed)?;
    let area = Area::between(corner, corner + Font::of(&look).measure(text.as_str()) * font_size)?;
    Drawn::shape(ShapeKind::Text, area, look, Some(text)).ok()
}

/// Returns the font size of an element's text in board pixels, even if it has no text yet.
pub fn font_size(drawn: &Drawn) -> Option<f32> {
    match (drawn.kind, &drawn.text) {
        (Kind::Shape(ShapeKind::Text), Some(text)) => {
            Some(drawn.area.px().height() / Font::of(&drawn.look).measure(text.as_str()).y)
        }
        _ if drawn.can_have_text() => Some(drawn.look.text_px()),
        _ => None,
    }
}

/// A request to write something.
#[derive(Message, Clone, Copy, Debug)]
pub enum Write {
    /// Writes at a position on the board, or changes the text there.
    At(Vec2),
    /// Changes what an element says.
    In(ElementId),
    /// Adds a note with its centre here.
    Note(Vec2),
}

/// Begins a text where the pointer is pressed, and ends the one before.
pub fn write(
    mut writing: ResMut<Writing>,
    (mut toolbox, mut selection, mut drafts): (ResMut<Toolbox>, ResMut<Selection>, ResMut<Drafts>),
    (board, shown, view, people): (Res<Board>, Res<Shown>, Res<View>, Res<People>),
    pointer: Res<Pointer>,
    mut requests: MessageReader<Write>,
    rooms: Query<&Room>,
    mut notice: ResMut<Notice>,
) {
    let has_pressed = pointer.motions.iter().any(|(_, motion, _)| matches!(motion, Motion::Press(_)));
    let requested = requests.read().last().copied();
    let pressed = pointer.motions.iter().find_map(|(tool, motion, _)| match (tool, motion) {
        (Tool::Text, Motion::Press(at)) => Some(Write::At(view.to_board(*at))),
        (Tool::Note, Motion::Press(at)) => Some(Write::Note(view.to_board(*at))),
        _ => None,
    });
    if has_pressed || requested.is_some() {
        let was_writing = finish(&mut writing, &mut drafts, &rooms);
        if was_writing && requested.is_none() {
            toolbox.tool = Tool::Select;
            return;
        }
    }
    let Some(request) = requested.or(pressed) else { return };
    let mut elements = shown.elements(&board);
    elements.retain(|(_, record)| !record.ties.is_locked);
    let hit = match request {
        Write::At(at) => at_position(&elements, at, REACH_PX / view.zoom),
        Write::In(id) => Some(id),
        Write::Note(_) => None,
    };
    let old = hit.and_then(|id| Draft::of(id, &shown.get(&board, id)?.drawn));
    let draft = match (old, request) {
        (Some(draft), _) if people.is_writing(draft.id) => return notice.show("Somebody else is writing here"),
        (Some(draft), _) => draft,
        (None, Write::In(_)) => return,
        (None, Write::Note(at)) => match Draft::note(at, &toolbox) {
            Some(note) => note,
            None => return,
        },
        (None, Write::At(at)) => {
            let (font_size, look) = (toolbox.text_size(), Look { fill: None, ..toolbox.look });
            let corner = at - Vec2::new(0.0, font_size * LINE_HEIGHT / 2.0);
            Draft::new(ElementId::random(), corner, font_size, look)
        }
    };
    selection.replace([]);
    writing.0 = Some(draft);
}

/// Returns the text or shape in which people write when they press here. In an empty shape, that is only its middle, so
/// that they can also write elsewhere inside it.
fn at_position(elements: &[(ElementId, &Record)], at: Vec2, reach: f32) -> Option<ElementId> {
    let is_middle = |drawn: &Drawn| {
        let area = drawn.area.px();
        drawn.can_have_text()
            && !drawn.is_frame()
            && Rect::from_center_size(area.center(), area.size() / 2.0).contains(drawn.area.turn_back(at))
    };
    let hit = hit::topmost(elements, at, reach);
    hit.or_else(|| elements.iter().rev().find(|(_, record)| is_middle(&record.drawn)).map(|(id, _)| *id))
}

/// Follows what others do to the element, and proposes the text from time to time. If somebody has erased the element,
/// rescues what this person wrote.
pub fn keep_up(
    (mut writing, mut drafts, mut notice): (ResMut<Writing>, ResMut<Drafts>, ResMut<Notice>),
    (board, shown): (Res<Board>, Res<Shown>),
    rooms: Query<&Room>,
) {
    let (Some(draft), Some(room)) = (&mut writing.bypass_change_detection().0, rooms.iter().next()) else { return };
    match shown.settled(&board, draft.id) {
        Some(record) => draft.follow(&record.drawn),
        None if draft.placed.is_some() => {
            notice.copy(&draft.typed, "This text is no longer on the board. What you wrote is in your clipboard");
            writing.0 = None;
            return;
        }
        None => {}
    }
    let now = Instant::now();
    if draft.is_unsaved() && *draft.save_at.get_or_insert(now + SAVE_AFTER) <= now {
        draft.save_at = None;
        report(draft.save(&mut drafts, room), &mut drafts);
    }
}

/// Proposes the text. An empty one is erased. Returns whether this person was writing.
pub fn finish(writing: &mut Writing, drafts: &mut Drafts, rooms: &Query<&Room>) -> bool {
    let (Some(mut draft), Some(room)) = (writing.0.take(), rooms.iter().next()) else { return false };
    if Font::of(&draft.look).first_missing(&draft.typed).is_some() {
        drafts.refusal = Some("The board shows some of these letters as boxes. Saved drawings keep them.".to_owned());
    }
    let result = match draft.drawn() {
        None if draft.placed.is_some() => drafts.edit(room, Revise::all([draft.id], Change::Erase)),
        _ => draft.save(drafts, room),
    };
    report(result, drafts);
    true
}

fn report(result: Result<(), ProposeError>, drafts: &mut Drafts) {
    if let Err(error) = result {
        drafts.refusal = Some(format!("Can't write this: {error}."));
    }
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
}
