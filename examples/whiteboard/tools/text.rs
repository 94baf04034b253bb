//! Writes text on the board. The text is proposed every few seconds, and when this person is done.

use super::select::REACH_PX;
use crate::editor::{Draft, Writer};
use crate::{
    board::{Drafts, Drawn, ElementId, Look, LookChange, Record, steps},
    drawing::{hit, letters::Font},
    editor::{
        Command, Motion, Notice, Open, People, Pointer, Tool, View,
        joining::{Joining, invitation_in},
    },
};
use bevy::prelude::*;
use std::time::Duration;
use web_time::Instant;

/// The font sizes, in board pixels.
pub const TEXT_SIZES: [(f32, &str); 4] = [(16.0, "Small"), (20.0, "Medium"), (28.0, "Large"), (36.0, "Very large")];

/// The pause after which somebody has noticed that they aren't writing.
const STRAY_PAUSE: Duration = Duration::from_secs(4);
/// How long typed text waits until it is proposed, so that a crash costs little.
const SAVE_AFTER: Duration = Duration::from_secs(2);

/// Until when keys count as text although no field is open, because the text couldn't begin or has been taken away. A
/// click, Escape or a pause ends that.
#[derive(Resource, Default)]
pub struct StrayKeys(Option<Duration>);

impl StrayKeys {
    /// Returns whether a key that is pressed `now` is meant as text. If so, the next one is, too.
    pub fn swallows(&mut self, is_escape: bool, now: Duration) -> bool {
        self.0 = self.0.filter(|until| now < *until && !is_escape).map(|_| now + STRAY_PAUSE);
        self.0.is_some()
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
    mut writer: Writer,
    (view, people, pointer): (Res<View>, Res<People>, Res<Pointer>),
    mut requests: MessageReader<Write>,
    (mut stray, time): (ResMut<StrayKeys>, Res<Time<Real>>),
) {
    let has_pressed = pointer.motions.iter().any(|(_, motion, _)| matches!(motion, Motion::Press(_)));
    stray.0.take_if(|_| has_pressed);
    let requested = requests.read().last().copied();
    let pressed = pointer.motions.iter().find_map(|(tool, motion, _)| match (tool, motion) {
        (Tool::Text, Motion::Press(at)) => Some(Write::At(view.to_board(*at))),
        (Tool::Note, Motion::Press(at)) => Some(Write::Note(view.to_board(*at))),
        _ => None,
    });
    let has_closed = (has_pressed || requested.is_some()) && writer.close().is_some();
    let Writer { mut writing, mut toolbox, mut selection, mut notice, board, shown, .. } = writer;
    if has_closed && requested.is_none() {
        toolbox.tool = Tool::Select;
        return;
    }
    let Some(request) = requested.or(pressed) else { return };
    let mut elements = shown.elements(&board);
    elements.retain(|(_, record)| !record.ties.is_locked);
    let hit = match request {
        Write::At(at) => at_position(&elements, at, REACH_PX / view.zoom),
        Write::In(id) => Some(id),
        Write::Note(_) => None,
    };
    let old = hit.and_then(|id| Draft::of(id, &board, &shown));
    let draft = match (old, request) {
        (Some(draft), _) if people.is_writing(draft.id) => {
            stray.0 = Some(time.elapsed() + STRAY_PAUSE);
            return notice.show("Somebody else is writing here");
        }
        (Some(draft), _) => draft,
        (None, Write::In(_)) => return,
        (None, Write::Note(at)) => match Draft::note(at, &toolbox) {
            Some(note) => note,
            None => return,
        },
        (None, Write::At(at)) => {
            let (font_size, look) = (toolbox.text_size(), Look { fill: None, ..toolbox.look });
            let corner = at - Vec2::new(0.0, font_size * Font::of(&look).line_height() / 2.0);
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
            && !drawn.is_line()
            && !drawn.is_frame()
            && Rect::from_center_size(area.center(), area.size() / 2.0).contains(drawn.area.turn_back(at))
    };
    let hit = hit::topmost(elements, at, reach);
    hit.or_else(|| elements.iter().rev().find(|(_, record)| is_middle(&record.drawn)).map(|(id, _)| *id))
}

/// Ends the text before a command that can't apply to it, or that needs all of it on the board.
pub fn close_for_commands(mut writer: Writer, mut commands: MessageReader<Command>) {
    for command in commands.read() {
        if matches!(command, Command::Toggle(open) if open.takes_keys()) {
            writer.finish();
        }
        let needs_text = matches!(
            command,
            Command::Save(_) | Command::SaveAs | Command::SaveSelected(_) | Command::Toggle(Open::Boards)
        );
        if needs_text || matches!(command, Command::Take(_) | Command::Undo | Command::Redo) {
            writer.close();
        }
    }
}

/// Proposes the text while the room can still store it.
pub fn close_before_exit(mut writer: Writer) {
    writer.close();
}

/// Applies the properties panel to the text.
pub fn restyle(mut writer: Writer, mut commands: MessageReader<Command>) {
    for command in commands.read() {
        let change = match *command {
            Command::Look(change) => change,
            Command::TextSize(px) => LookChange::TextSize(steps(px)),
            _ => continue,
        };
        writer.propose(|draft, proposer| draft.restyle(change, proposer));
    }
}

/// Takes an invitation out of the text that it has been pasted into, and offers to join instead.
pub fn divert_invitation(mut writer: Writer, mut joining: ResMut<Joining>, mut open: ResMut<Open>) {
    let Some(draft) = &mut writer.writing.bypass_change_detection().0 else { return };
    let before = writer.shown.text(&writer.board, draft.id).map_or("", |text| text.as_str());
    let mut pasted = None;
    while let Some(link) = invitation_in(&draft.typed).filter(|link| !before.contains(link)).map(str::to_owned) {
        draft.typed = draft.typed.replace(&link, "");
        pasted = Some(link);
    }
    if pasted.is_some() {
        writer.close();
        joining.pasted = pasted;
        *open = Open::Join;
    }
}

/// Follows what others do to the element, and proposes the text from time to time. Ends the text if somebody has erased or
/// rewritten the element.
pub fn keep_up(mut writer: Writer, mut stray: ResMut<StrayKeys>, time: Res<Time<Real>>) {
    let Some(draft) = &mut writer.writing.bypass_change_detection().0 else { return };
    match writer.shown.settled(&writer.board, draft.id) {
        Some(record) if !draft.is_replaced_by(&record.drawn) => draft.follow(&record.drawn),
        None if !draft.is_placed() => {}
        _ => {
            stray.0 = Some(time.elapsed() + STRAY_PAUSE);
            return writer.give_up();
        }
    }
    let now = Instant::now();
    if draft.is_unsaved() && *draft.save_at.get_or_insert(now + SAVE_AFTER) <= now {
        draft.save_at = None;
        writer.propose(Draft::save);
    }
}

/// Copies what this person wrote if the board hasn't kept it.
pub fn rescue_lost(mut drafts: ResMut<Drafts>, mut notice: ResMut<Notice>) {
    if let Some(texts) = drafts.bypass_change_detection().texts.take_lost() {
        notice.rescue(texts);
    }
}
