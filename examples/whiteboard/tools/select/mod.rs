//! The selection tool: selects elements, moves and turns them, and changes their size.

mod clicks;
mod cropping;

use super::{Lost, Write, copies::Copies, new_shape::with_round_angle};
use crate::{
    board::{Area, Board, Drafts, Drawn, ElementId, Kind, Record, ShapeKind},
    drawing::fit::{self, Growth, Label},
    editor::{
        HANDLES, Handle, Locked, Modifiers, Motion, Notice, Pointer, Selection, SelectionFrame, Shown, Tool, Toolbox,
        View,
        contents::contents,
        elbows::propose_moves,
        line_handles::{LineHandle, selected_line},
        selection::{enclosed, with_groups},
        snap::Targets,
    },
};
use bevy::{prelude::*, window::PrimaryWindow};
use bevy_quorum::prelude::*;
use clicks::Click;
use std::{
    collections::{BTreeMap, BTreeSet},
    f32::consts::FRAC_PI_2,
    time::Duration,
};
use web_time::Instant;

/// How far from an element or a handle a press still counts, on the screen.
pub const REACH_PX: f32 = 7.0;
/// How far from a handle a finger still counts, and how far apart the taps of a double tap may be.
const FINGER_REACH_PX: f32 = 22.0;
/// How far the pointer moves on the screen before it drags something.
const DRAG_MIN_PX: f32 = 4.0;
/// The longest time between the presses of a double click.
const DOUBLE_CLICK: Duration = Duration::from_millis(450);
/// Presses within this number of frames count, too, however long the frames take.
const DOUBLE_CLICK_FRAMES: u8 = 2;
/// The distance between two points of a lasso on the screen.
const LASSO_STEP_PX: f32 = 6.0;

/// The handle that turns the selected elements, and how far above their box it is on the screen.
pub const TURN_HANDLE: Handle = Handle(Vec2::new(0.0, -1.0));
pub const TURN_HANDLE_PX: f32 = 26.0;

/// What the pressed pointer is doing.
#[derive(Resource, Default)]
pub enum Gesture {
    #[default]
    Nothing,
    Drag(Drag),
    /// Drags a handle of a line, which is as it was at the press.
    Reshape {
        id: ElementId,
        line: Box<Drawn>,
        handle: LineHandle,
        from: Vec2,
    },
    /// Drags a handle of the picture that is being cropped.
    Crop {
        handle: Handle,
        from: Vec2,
        to: Vec2,
    },
    Lasso {
        is_rectangle: bool,
        before: BTreeSet<ElementId>,
    },
}

/// A gesture that changes the areas of elements.
pub struct Drag {
    grip: Grip,
    from: Vec2,
    /// The areas when the pointer was pressed.
    areas: BTreeMap<ElementId, Area>,
    /// The elements that move with their frames, even if they are locked.
    carried: BTreeSet<ElementId>,
    targets: Option<Targets>,
    /// The pointer's latest position and the keys held then, once it has begun to drag.
    latest: Option<(Vec2, Held)>,
    /// This person's latest proposal before the drag.
    proposal: Option<Proposal>,
}

/// What a drag does to its elements.
#[derive(Clone, Copy)]
enum Grip {
    Move {
        /// Whether the elements stay, and copies appear where the drag ends.
        copies: bool,
        /// What to do if the pointer doesn't move.
        click: Option<Click>,
    },
    Stretch(SelectionFrame, Handle),
    Turn(SelectionFrame),
}

/// The keys held during a gesture.
#[derive(Clone, Copy)]
struct Held {
    control: bool,
    shift: bool,
    alt: bool,
    has_lasso: bool,
    /// The visible part of the board, if elements snap to each other.
    snaps_in: Option<Rect>,
}

/// Everything that a gesture changes.
struct Hands<'a> {
    board: &'a Board,
    shown: &'a mut Shown,
    selection: &'a mut Selection,
    drafts: &'a mut Drafts,
    notice: &'a mut Notice,
    lost: &'a mut Lost,
    room: Option<&'a Room>,
}

pub fn select(
    (mut gesture, mut lost, mut notice): (ResMut<Gesture>, ResMut<Lost>, ResMut<Notice>),
    (mut shown, mut selection, mut drafts): (ResMut<Shown>, ResMut<Selection>, ResMut<Drafts>),
    (pointer, view, board, toolbox): (Res<Pointer>, Res<View>, Res<Board>, Res<Toolbox>),
    keys: Res<ButtonInput<KeyCode>>,
    rooms: Query<&Room>,
    window: Single<&Window, With<PrimaryWindow>>,
    mut last_press: Local<Option<(Vec2, Instant, u8)>>,
    mut texts: MessageWriter<Write>,
) {
    let Modifiers { control, shift, alt } = Modifiers::of(&keys);
    let sight = Rect::from_corners(view.corner, view.to_board(window.size()));
    let held = Held {
        control,
        shift,
        alt,
        has_lasso: toolbox.has_lasso != alt,
        snaps_in: (toolbox.snaps != control).then_some(sight),
    };
    *last_press = last_press.map(|(at, when, frames)| (at, when, frames.saturating_add(1)));
    let mut has_dragged = false;
    let room = rooms.iter().next();
    let hands = &mut Hands {
        board: &board,
        shown: &mut shown,
        selection: &mut selection,
        drafts: &mut drafts,
        notice: &mut notice,
        lost: &mut lost,
        room,
    };
    for motion in pointer.motions_of(Tool::Select) {
        has_dragged |= matches!(motion, Motion::Drag(_));
        let reach = if pointer.is_finger { FINGER_REACH_PX } else { DRAG_MIN_PX };
        // A drag isn't the first half of a double click.
        last_press.take_if(|(at, ..)| matches!(motion, Motion::Drag(to) if at.distance(to) >= reach));
        if let Motion::Press(at) = motion {
            let is_double = last_press.is_some_and(|(before, when, frames)| {
                (when.elapsed() < DOUBLE_CLICK || frames <= DOUBLE_CLICK_FRAMES) && before.distance(at) < reach
            });
            *last_press = (!is_double).then_some((at, Instant::now(), 0));
            if is_double {
                abandon(&mut gesture, hands.shown, hands.selection);
                texts.write_batch(hands.double_click(view.to_board(at), view.zoom));
                continue;
            }
        }
        match motion {
            Motion::Press(at) => *gesture = hands.press(view.to_board(at), view.zoom, held, pointer.is_finger),
            Motion::Drag(to) => hands.drag(&mut gesture, view.to_board(to), view.zoom, held),
            Motion::Release(_) => {
                hands.select_enclosed(&gesture);
                hands.release(std::mem::take(&mut *gesture), view.zoom);
            }
            Motion::Cancel => abandon(&mut gesture, hands.shown, hands.selection),
        }
    }
    if has_dragged {
        hands.select_enclosed(&gesture);
    }
}

/// Abandons the gesture, so that nothing has happened.
pub fn abandon(gesture: &mut Gesture, shown: &mut Shown, selection: &mut Selection) {
    let gesture = std::mem::take(gesture);
    shown.dragging.clear();
    shown.reshaping = None;
    selection.lasso.clear();
    selection.guides.clear();
    if let Gesture::Lasso { before, .. } = gesture {
        selection.replace(before);
    }
}

/// Returns what the nearest handle does, if one is within reach.
fn handle_at(frame: SelectionFrame, at: Vec2, zoom: f32, is_finger: bool) -> Option<Grip> {
    // Large handles would cover a small box, so that fingers couldn't move it.
    let [corner, _, opposite, _] = frame.corners(0.0);
    let is_middle = corner.midpoint(opposite).distance(at) * zoom < FINGER_REACH_PX;
    let reach = if is_finger && !is_middle { FINGER_REACH_PX } else { REACH_PX };
    let handles = HANDLES.into_iter().map(|handle| (frame.at(handle, 0.0), Grip::Stretch(frame, handle)));
    let handles = handles.chain([(frame.at(TURN_HANDLE, TURN_HANDLE_PX / zoom), Grip::Turn(frame))]);
    let (nearest, grip) = handles.min_by(|(a, _), (b, _)| a.distance(at).total_cmp(&b.distance(at)))?;
    (nearest.distance(at) * zoom <= reach).then_some(grip)
}

impl Hands<'_> {
    fn press(&mut self, at: Vec2, zoom: f32, held: Held, is_finger: bool) -> Gesture {
        let line = selected_line(self.selection, self.board, self.shown);
        if let Some((id, line)) = line {
            let handles = LineHandle::all(line, zoom).into_iter().map(|(handle, place)| (handle, place.distance(at)));
            let reach = if is_finger { FINGER_REACH_PX } else { REACH_PX };
            if let Some((handle, _)) = handles.filter(|it| it.1 * zoom <= reach).min_by(|a, b| a.1.total_cmp(&b.1)) {
                return Gesture::Reshape { id, line: Box::new(line.clone()), handle, from: at };
            }
        }
        let frame = self.selection.frame(self.board, self.shown).filter(|_| line.is_none());
        if let Some(grip) = frame.and_then(|frame| handle_at(frame, at, zoom, is_finger)) {
            return match (grip, self.selection.cropped()) {
                (Grip::Stretch(_, handle), Some(_)) => Gesture::Crop { handle, from: at, to: at },
                _ => self.begin(grip, at, BTreeSet::new()),
            };
        }
        let is_inside_selection = frame.is_some_and(|frame| frame.contains(at)) && !held.shift;
        let click = match self.unlocked_at(at, zoom) {
            Some(id) => self.press_on(id, held),
            None if is_inside_selection => None,
            None => {
                if !held.shift {
                    self.selection.replace([]);
                }
                self.selection.lasso = vec![at];
                return Gesture::Lasso { is_rectangle: !held.has_lasso, before: self.selection.ids().clone() };
            }
        };
        let carried = contents(self.selection.ids(), Locked::Carried, self.board, self.shown);
        self.begin(Grip::Move { copies: held.alt, click }, at, carried.into_keys().collect())
    }

    /// Begins to drag the selected elements that aren't locked, and those that they carry.
    fn begin(&self, grip: Grip, from: Vec2, carried: BTreeSet<ElementId>) -> Gesture {
        let area = |id: &ElementId| {
            let record = self.shown.get(self.board, *id).filter(|it| !it.ties.is_locked || carried.contains(id))?;
            Some((*id, record.drawn.area))
        };
        let areas = self.selection.ids().union(&carried).filter_map(area).collect();
        Gesture::Drag(Drag { grip, from, areas, carried, targets: None, latest: None, proposal: self.drafts.latest() })
    }

    fn drag(&mut self, gesture: &mut Gesture, to: Vec2, zoom: f32, held: Held) {
        self.selection.guides.clear();
        match gesture {
            Gesture::Nothing => {}
            Gesture::Crop { handle, from, to: latest } => {
                *latest = to;
                self.show_crop(*handle, to - *from);
            }
            Gesture::Reshape { from, .. }
                if self.shown.reshaping.is_none() && from.distance(to) * zoom < DRAG_MIN_PX => {}
            Gesture::Reshape { id, line, handle, .. } => {
                let to = match *handle {
                    LineHandle::End(end) if held.shift => {
                        let fixed = line.area.ends()[1 - end as usize];
                        fixed + with_round_angle(to - fixed)
                    }
                    _ => to,
                };
                if let Some(dragged) = handle.dragged(line, to, zoom, self.board, self.shown) {
                    self.shown.dragging = [(*id, dragged.area)].into();
                    (self.shown.moved_by, self.shown.is_copying) = (Vec2::ZERO, false);
                    self.shown.reshaping = Some((*id, dragged));
                }
            }
            Gesture::Drag(drag) => {
                let may_be_click = matches!(drag.grip, Grip::Move { .. }) && drag.latest.is_none();
                if !may_be_click || drag.from.distance(to) * zoom >= DRAG_MIN_PX {
                    drag.latest = Some((to, held));
                    self.show(drag, zoom);
                }
            }
            Gesture::Lasso { is_rectangle, .. } => {
                let lasso = &mut self.selection.lasso;
                if *is_rectangle {
                    lasso.truncate(1);
                    lasso.push(to);
                } else if lasso.last().is_none_or(|last| last.distance(to) * zoom >= LASSO_STEP_PX) {
                    lasso.push(to);
                }
            }
        }
    }

    /// Shows where the elements would lie if the drag ended now.
    fn show(&mut self, drag: &mut Drag, zoom: f32) {
        let Some((to, held)) = drag.latest else { return };
        self.shown.moved_by = Vec2::ZERO;
        self.shown.is_copying = matches!(drag.grip, Grip::Move { copies: true, .. });
        let by = to - drag.from;
        let areas = match drag.grip {
            Grip::Move { .. } => self.moved(drag, by, zoom, held),
            Grip::Stretch(frame, handle) => self.stretched(drag, (frame, handle), by, zoom, held),
            Grip::Turn(frame) => {
                let angle = frame.angle_to(to, held.shift);
                let angle = if self.has_sheet(drag) { (angle / FRAC_PI_2).round() * FRAC_PI_2 } else { angle };
                let selected = self.selection.ids().iter().filter_map(|id| self.shown.settled(self.board, *id));
                let frame = SelectionFrame::around(selected).unwrap_or(frame);
                self.changed(drag, |before, now| {
                    frame.turn(&now.drawn, Area { turn: before.turn, ..now.drawn.area }, angle)
                })
            }
        };
        self.shown.dragging = areas;
    }

    fn moved(&mut self, drag: &mut Drag, by: Vec2, zoom: f32, held: Held) -> BTreeMap<ElementId, Area> {
        let axis = if by.x.abs() >= by.y.abs() { Vec2::X } else { Vec2::Y };
        let freedom = if held.shift { axis } else { Vec2::ONE };
        let by = by * freedom;
        let bounds = drag.areas.values().map(|area| area.bounds()).reduce(|all, area| all.union(area));
        let bounds = bounds.map(|bounds| Rect { min: bounds.min + by, max: bounds.max + by });
        let by = by + self.snap(bounds, freedom, drag, zoom, held);
        self.shown.moved_by = by;
        self.changed(drag, |before, now| now.drawn.area.moved_to(before.corners().0 + by))
    }

    fn stretched(
        &mut self,
        drag: &mut Drag,
        (frame, handle): (SelectionFrame, Handle),
        by: Vec2,
        zoom: f32,
        held: Held,
    ) -> BTreeMap<ElementId, Area> {
        let is_single = drag.areas.len() == 1;
        let has =
            |kind| drag.areas.keys().filter_map(|id| self.present(drag, *id)).any(|record| record.drawn.kind == kind);
        // Stretching would distort letters, and a turned element in a box around several.
        let would_distort = self.has_sheet(drag)
            || has(Kind::Shape(ShapeKind::Text))
            || !is_single && drag.areas.values().any(|area| area.turn != 0);
        // As in Excalidraw, Shift does the opposite for pictures.
        let keeps_proportions = would_distort || held.shift != has(Kind::Picture);
        let grabbed = frame.at(handle, 0.0);
        let corner = Rect::from_center_size(grabbed + by, Vec2::ZERO);
        let corner = (!keeps_proportions && frame.is_upright()).then_some(corner);
        let by = by + self.snap(corner, handle.0, drag, zoom, held);
        let growth = if handle.0.y < 0.0 { Growth::Up } else { Growth::Down };
        self.changed(drag, |before, now| {
            let area = frame.stretch(before, handle, by, keeps_proportions)?;
            let area = Area { turn: now.drawn.area.turn, ..area };
            let label = Label::of(&now.drawn).filter(|_| is_single);
            Some(label.map_or(area, |label| fit::around_label(area, label, growth)))
        })
    }

    /// Returns the new areas. `change` gets each element's area at the press, and the element as it is now, so that it
    /// can keep what others have changed in the meantime.
    fn changed(&self, drag: &Drag, change: impl Fn(Area, &Record) -> Option<Area>) -> BTreeMap<ElementId, Area> {
        drag.areas.iter().filter_map(|(id, before)| Some((*id, change(*before, self.present(drag, *id)?)?))).collect()
    }

    fn has_sheet(&self, drag: &Drag) -> bool {
        drag.areas.keys().filter_map(|id| self.present(drag, *id)).any(|record| record.drawn.sheet.is_some())
    }

    /// Returns an element, unless somebody has erased or locked it.
    fn present(&self, drag: &Drag, id: ElementId) -> Option<&Record> {
        self.shown.settled(self.board, id).filter(|record| !record.ties.is_locked || drag.carried.contains(&id))
    }

    /// Returns by how much dragged elements have to move to snap to others. Shows the lines that explain it. The targets
    /// are looked up only once per gesture, because a board can have thousands.
    fn snap(&mut self, area: Option<Rect>, freedom: Vec2, drag: &mut Drag, zoom: f32, held: Held) -> Vec2 {
        let (Some(area), Some(sight)) = (area, held.snaps_in) else { return Vec2::ZERO };
        let look_up = || Targets::in_sight(sight, self.board, self.shown, |id| drag.areas.contains_key(&id));
        let (by, guides) = drag.targets.get_or_insert_with(look_up).snap(area, freedom, zoom);
        self.selection.guides = guides;
        by
    }

    /// Selects what lies inside the lasso, in addition to what was selected before.
    fn select_enclosed(&mut self, gesture: &Gesture) {
        if let (Gesture::Lasso { before, .. }, [_, _, ..]) = (gesture, &self.selection.lasso[..]) {
            let enclosed = enclosed(self.board, self.shown, &self.selection.lasso);
            let selected = with_groups(before.iter().copied().chain(enclosed), self.board, self.shown);
            self.selection.replace(selected);
        }
    }

    fn release(&mut self, gesture: Gesture, zoom: f32) {
        if let [from, ..] = self.selection.lasso[..]
            && matches!(gesture, Gesture::Lasso { .. })
            && self.selection.lasso.iter().all(|to| from.distance(*to) * zoom < DRAG_MIN_PX)
        {
            self.click_on_sheet(from);
        }
        self.selection.lasso.clear();
        if let (Gesture::Reshape { handle, .. }, Some((id, line))) = (&gesture, self.shown.reshaping.take()) {
            self.shown.dragging.clear();
            let proposed = self.room.map(|room| handle.propose(id, &line, self.board, self.shown, self.drafts, room));
            if let Some(Err(error)) = proposed {
                self.notice.show(format!("Can't change this line: {error}."));
            }
        }
        if let Gesture::Crop { handle, from, to } = gesture
            && let Some(Err(error)) = self.crop(handle, to - from)
        {
            self.notice.show(format!("Can't crop this picture: {error}."));
        }
        let Gesture::Drag(mut drag) = gesture else { return };
        // Others may have changed something since the pointer last moved.
        self.show(&mut drag, zoom);
        self.selection.guides.clear();
        let areas = std::mem::take(&mut self.shown.dragging);
        // People can also delete the elements themselves while they drag.
        if drag.latest.is_some() && drag.proposal == self.drafts.latest() {
            *self.lost = Lost::among(drag.areas.into_keys(), self.board, self.shown);
        }
        match drag.grip {
            Grip::Move { click: Some(click), .. } if drag.latest.is_none() => self.click(click),
            Grip::Move { copies: true, .. } if !areas.is_empty() => self.add_copies(),
            _ => self.place(areas),
        }
    }

    /// Proposes new places for elements.
    fn place(&mut self, areas: BTreeMap<ElementId, Area>) {
        let Some(room) = self.room else { return };
        if let Err(error) = propose_moves(areas, false, (self.board, self.shown), self.drafts, room) {
            self.notice.show(format!("Can't move this: {error}."));
        }
    }

    /// Adds copies of the selected elements where the drag has ended, and selects them.
    fn add_copies(&mut self) {
        let Some(room) = self.room else { return };
        self.shown.forget_drags();
        let copies = Copies::of(self.selection, self.board, self.shown);
        copies.add(self.shown.moved_by, room, self.drafts, self.selection, self.notice);
    }
}
