//! The people on the board: their names, colours, cursors, views and selections, and what they are drawing. All of
//! this arrives as whispers. The board also stores the names of people who are away.

mod drags;
mod following;
mod pacer;
mod selections;
mod slideshow;
#[cfg(test)]
mod together_tests;

pub use following::Following;

use crate::editor::{LABEL_FADE, LABEL_TIME, OtherPerson, People};
use crate::{
    board::{
        self, Area, Board, Content, Cursor, ElementId, LivePiece, LiveStroke, LiveText, Look, Member, MyPerson,
        PIECE_POINTS_MAX, Person, Point, Pressure, Stroke, simplify::Press,
    },
    editor::{CanvasSystems, NewShape, PenTip, Pointer, Shown, Tool, ToolSystems, View, Writing},
};
use bevy::{prelude::*, window::RequestRedraw};
use bevy_quorum::prelude::*;
use pacer::Pacer;
use std::time::Duration;
use web_time::Instant;

/// How often the cursor and the stroke under the pen are sent.
const WHISPER_INTERVAL: Duration = Duration::from_millis(33);
/// How long the stroke that another person is drawing stays visible without an update. Usually it has been committed by
/// then.
const LIVE_STROKE_TIMEOUT: Duration = Duration::from_secs(10);
/// How often this person's drag or text is sent while it doesn't change.
const REPEAT_INTERVAL: Duration = Duration::from_millis(400);
/// The maximum number of letters that others see while somebody writes.
const LIVE_LETTERS_MAX: usize = 200;
/// How long another person counts as writing without an update. Idle windows send one every 2 s.
const WRITING_TIMEOUT: Duration = Duration::from_secs(5);

/// Updates [`People`] and sends this person's cursor and the stroke under their pen.
pub struct PresencePlugin;

impl Plugin for PresencePlugin {
    fn build(&self, app: &mut App) {
        app.init_resource::<People>()
            .init_resource::<Following>()
            .init_resource::<crate::editor::slides::Slideshow>()
            .init_resource::<crate::editor::slides::Curtain>()
            .add_observer(following::receive)
            .add_observer(selections::receive)
            .add_observer(receive_cursor)
            .add_observer(receive_stroke)
            .add_observer(drags::receive)
            .add_observer(receive_text)
            .add_observer(receive_name)
            .add_observer(recall_name)
            .add_systems(Update, (board::introduce_myself, include_myself))
            .add_systems(
                Update,
                (
                    (clean_up, following::present, slideshow::present, following::follow, following::close_curtain)
                        .chain()
                        .after(ToolSystems::Act)
                        .before(CanvasSystems::Draw),
                    (following::send, selections::send).after(CanvasSystems::Draw),
                    (send_cursor, send_stroke, drags::send, send_text).after(CanvasSystems::Draw),
                    stay_awake_while_labels_fade,
                ),
            );
    }
}

fn receive_cursor(whisper: On<Whispered<Cursor>>, mut people: ResMut<People>) {
    let person = people.entry(whisper.from);
    let cursor = whisper.value.px().map(Vec2::from);
    // A cursor that rests is repeated.
    if std::mem::replace(&mut person.cursor, cursor) == cursor {
        return;
    }
    person.moved = Some(Instant::now());
    if let Some(at) = person.cursor.filter(|_| whisper.value.is_laser) {
        person.laser.push(at);
    }
}

/// Ignores strokes of people who may only watch. A modified whiteboard could send them.
fn receive_stroke(whisper: On<Whispered<LivePiece>>, mut people: ResMut<People>, board: Res<Board>) {
    let piece = &whisper.value;
    if board.get(piece.id).is_some() {
        return;
    }
    let now = Instant::now();
    let person = people.entry(whisper.from);
    if !whisper.permission.may_edit() || piece.opacity == 0 {
        person.live = None;
        return;
    }
    match &mut person.live {
        Some((live, updated)) if live.id == piece.id => {
            live.extend(piece);
            *updated = now;
        }
        other => *other = Some((LiveStroke::new(piece), now)),
    }
}

fn receive_text(whisper: On<Whispered<LiveText>>, mut people: ResMut<People>) {
    if whisper.permission.may_edit() {
        people.entry(whisper.from).writing = Some((whisper.value.clone(), Instant::now()));
    }
}

fn receive_name(whisper: On<Whispered<Person>>, mut people: ResMut<People>) {
    people.introduce(whisper.from, &whisper.value);
}

/// Takes a name from the board, which also knows people who are away.
fn recall_name(set: On<Insert<Person>>, members: Query<(&Member, &Person)>, mut people: ResMut<People>) {
    if let Ok((member, person)) = members.get(set.entity) {
        people.introduce(member.0, person);
    }
}

/// Adds this person, whose browser may have other tabs on the board.
fn include_myself(rooms: Query<&Room>, me: MyPerson, mut people: ResMut<People>) {
    let Some((room, node)) = rooms.iter().next().and_then(|room| Some((room, room.status().node?))) else { return };
    let person = me.on(room);
    if people.get(node).is_none_or(|known| known.name.as_ref() != Some(&person.name) || known.browser != person.browser)
    {
        people.introduce(node, &person);
    }
}

fn send_cursor(pointer: Res<Pointer>, view: Res<View>, mut pacer: Pacer<Cursor>) {
    let position = pointer.on_board(&view);
    let mut cursor = position.map(|position| Cursor::at(position.x, position.y)).unwrap_or_default();
    cursor.is_laser = pointer.pressed == Some(Tool::Laser);
    pacer.keep_up(cursor);
}

fn send_stroke(
    rooms: Query<&Room>,
    (tip, shape): (Res<PenTip>, Res<NewShape>),
    (board, shown): (Res<Board>, Res<Shown>),
    mut sent: Local<Option<(LivePiece, Instant)>>,
) {
    let piece = match (&tip.0, &shape.0, &*sent) {
        (Some(drawing), ..) => live_piece(drawing.id, &drawing.look, drawing.presses()),
        // A shape is sent as its outline.
        (_, Some(sketch), _) => Some(LivePiece {
            id: sketch.id,
            from: 0,
            stretch: (*sketch.drawn.line).clone(),
            opacity: sketch.drawn.look.opacity,
            ended: false,
        }),
        (None, None, Some((last, _))) if !last.ended => {
            let opacity = if shown.settled(&board, last.id).is_some() { last.opacity } else { 0 };
            Some(LivePiece { ended: true, opacity, ..last.clone() })
        }
        _ => None,
    };
    let Some(piece) = piece else { return };
    let is_due = sent.as_ref().is_none_or(|(last, when)| {
        *last != piece && (piece.ended || last.id != piece.id || when.elapsed() >= WHISPER_INTERVAL)
    });
    if is_due {
        for room in &rooms {
            let _ = room.whisper(&piece);
        }
        *sent = Some((piece, Instant::now()));
    }
}

/// Sends the text that this person is writing, at least every [`REPEAT_INTERVAL`].
fn send_text(rooms: Query<&Room>, writing: Res<Writing>, mut sent: Local<Option<(LiveText, Instant)>>) {
    let now = writing.0.as_ref().map(|draft| {
        let area = draft.drawn().map(|drawn| drawn.area);
        let area = area.or_else(|| Area::between(draft.corner, draft.corner)).unwrap_or_default();
        let text = Content::tidied(&draft.typed.chars().take(LIVE_LETTERS_MAX).collect::<String>());
        LiveText { id: draft.id, kind: draft.kind(), area, look: draft.look, text, ended: false }
    });
    let is_over = now.is_none();
    let Some(text) = now.or_else(|| Some(LiveText { text: None, ended: true, ..sent.as_ref()?.0.clone() })) else {
        return;
    };
    let interval = |last: &LiveText| if *last == text { REPEAT_INTERVAL } else { WHISPER_INTERVAL };
    if !is_over && sent.as_ref().is_some_and(|(last, when)| when.elapsed() < interval(last)) {
        return;
    }
    for room in &rooms {
        let _ = room.whisper(&text);
    }
    *sent = (!is_over).then_some((text, Instant::now()));
}

/// Returns the latest part of the stroke under the pen.
fn live_piece(id: ElementId, look: &Look, presses: &[Press]) -> Option<LivePiece> {
    let on_grid = |&((x, y), pressure): &Press| Some((Point::nearest(x, y)?, pressure));
    let mut grid: Vec<(Point, Pressure)> = presses.iter().filter_map(on_grid).collect();
    grid.dedup_by(|next, kept| {
        let is_same_point = next.0 == kept.0;
        if is_same_point {
            kept.1 = kept.1.max(next.1);
        }
        is_same_point
    });
    let from = grid.len().saturating_sub(PIECE_POINTS_MAX);
    let stretch = grid[from..].iter().map(|(point, pressure)| (point.px(), *pressure));
    let stretch = Stroke::pressed(look.color, look.width_px(), stretch).ok()?;
    Some(LivePiece { id, from: u16::try_from(from).ok()?, stretch, opacity: look.opacity, ended: false })
}

/// Removes the cursors, views and selections of people who left, and live strokes and drags that were committed or abandoned.
fn clean_up(rooms: Query<&Room>, named: Query<&Member, With<Person>>, board: Res<Board>, mut people: ResMut<People>) {
    let Ok(room) = rooms.single() else { return };
    people.bypass_change_detection().forget_visitors(room.status(), named.iter().map(|member| member.0));
    let peers = &room.status().peers;
    let is_over = |(live, updated): &(LiveStroke, Instant)| {
        board.get(live.id).is_some() || updated.elapsed() > LIVE_STROKE_TIMEOUT
    };
    for (node, person) in &mut people.bypass_change_detection().0 {
        if !peers.contains(node) {
            (person.cursor, person.outlook, person.selected) = default();
        }
        if person.live.as_ref().is_some_and(is_over) {
            person.live = None;
        }
        if person.writing.as_ref().is_some_and(|(text, updated)| text.ended || updated.elapsed() > WRITING_TIMEOUT) {
            person.writing = None;
        }
        if person.dragged.as_ref().is_some_and(|drag| drag.is_over(&board)) {
            person.dragged = None;
        }
    }
}

fn stay_awake_while_labels_fade(people: Res<People>, mut redraw: MessageWriter<RequestRedraw>) {
    let awake = LABEL_TIME + 2 * LABEL_FADE;
    let moved_recently =
        |(_, person, _): (_, &OtherPerson, _)| person.moved.is_some_and(|moved| moved.elapsed() < awake);
    if people.cursors().any(moved_recently) {
        redraw.write(RequestRedraw);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::editor::colors;
    use bevy_quorum::raft::NodeId;
    use std::collections::BTreeSet;

    #[test]
    fn people_have_different_colors_that_all_peers_agree_on() {
        let people = [NodeId(24), NodeId(12), NodeId(0), NodeId(7)];
        let here = colors(people);
        let elsewhere = colors(people.into_iter().rev());
        assert_eq!(here, elsewhere);
        let distinct: BTreeSet<_> = here.values().collect();
        assert_eq!(distinct.len(), people.len());
        assert_eq!(colors((0..30).map(NodeId)).len(), 30, "people share colours if there are too few");
    }

    /// Receives a cursor and the start of a stroke from somebody. Returns how many of each are shown.
    fn shown_from(permission: Permission) -> (usize, usize) {
        let mut app = App::new();
        app.init_resource::<Board>().init_resource::<People>();
        app.add_observer(receive_cursor).add_observer(receive_stroke);
        let (room, from) = (app.world_mut().spawn_empty().id(), NodeId(7));
        let piece = live_piece(ElementId(1), &Look::plain([0; 3], 16), &[((1.0, 2.0), Pressure::EVEN)]);
        app.world_mut().trigger(Whispered { room, from, permission, value: Cursor::at(1.0, 2.0) });
        if let Some(value) = piece {
            app.world_mut().trigger(Whispered { room, from, permission, value });
        }
        let people = app.world().resource::<People>();
        (people.cursors().count(), people.live_strokes().count())
    }

    #[test]
    fn people_who_may_only_watch_show_their_cursors_but_no_strokes() {
        assert_eq!(shown_from(Permission::Editor), (1, 1));
        assert_eq!(shown_from(Permission::Viewer), (1, 0));
    }

    #[test]
    fn the_end_of_a_long_stroke_fits_one_packet() {
        let position = |i: u16| (f32::from(i) * 3.7, (f32::from(i) * 0.3).sin() * 300.0);
        let presses: Vec<_> = (0..900).map(|i| (position(i), Pressure((i * 37 % 256) as u8))).collect();
        let piece = live_piece(ElementId(u64::MAX), &Look::plain([1, 2, 3], 32), &presses);
        let bytes = piece.as_ref().and_then(|piece| bevy_quorum::wire::encode(piece).ok()).map(|bytes| bytes.len());
        assert!(bytes.is_some_and(|bytes| bytes <= 900), "{bytes:?} bytes");
        assert_eq!(piece.map(|piece| piece.from), Some(900 - PIECE_POINTS_MAX as u16));
    }
}
