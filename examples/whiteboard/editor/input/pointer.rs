//! Treats the mouse, pens and fingers as one pointer and chooses its icon.

use super::fingers::{Fingers, Touched};
use crate::{
    board::Pressure,
    editor::{InputQueue, PenPressure, Tool, Toolbox, View},
};
use bevy::{
    prelude::*,
    window::{CursorIcon, PrimaryWindow, SystemCursorIcon, WindowEvent},
};
use bevy_egui::{EguiContexts, egui};

/// The pointer and what it did this frame.
#[derive(Resource)]
pub struct Pointer {
    /// The position in the window, or `None` while the pointer is elsewhere.
    pub position: Option<Vec2>,
    /// The tool currently pressed on the board.
    pub pressed: Option<Tool>,
    /// Every motion since the last frame with its pressure, so that fast strokes stay smooth.
    pub motions: Vec<(Tool, Motion, Pressure)>,
    pub over_panel: bool,
    pub pinches: Vec<Pinch>,
    /// Where the right button was pressed on the board, or where a finger has rested.
    pub right_click: Option<Vec2>,
    /// Whether a finger made the latest press.
    pub is_finger: bool,
    fingers: Fingers,
    pressure: Pressure,
}

impl Default for Pointer {
    fn default() -> Self {
        Self {
            position: None,
            pressed: None,
            motions: Vec::new(),
            over_panel: false,
            pinches: Vec::new(),
            right_click: None,
            is_finger: false,
            fingers: Fingers::default(),
            pressure: Pressure::EVEN,
        }
    }
}

/// A two-finger motion.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Pinch {
    pub moved_px: Vec2,
    pub center: Vec2,
    /// The factor by which the distance between the fingers grew.
    pub factor: f32,
}

/// A motion of a pressed pointer, with its position in the window.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Motion {
    Press(Vec2),
    Drag(Vec2),
    Release(Vec2),
    /// The press was accidental, so everything since then is discarded.
    Cancel,
}

impl Pointer {
    /// Returns the pointer's position on the board.
    pub fn on_board(&self, view: &View) -> Option<Vec2> {
        self.position.map(|position| view.to_board(position))
    }

    pub fn motions_of(&self, tool: Tool) -> impl Iterator<Item = Motion> + '_ {
        self.pressed_motions_of(tool).map(|(motion, _)| motion)
    }

    pub fn pressed_motions_of(&self, tool: Tool) -> impl Iterator<Item = (Motion, Pressure)> + '_ {
        let of_tool = self.motions.iter().filter(move |(with, ..)| *with == tool);
        of_tool.map(|(_, motion, pressure)| (*motion, *pressure))
    }

    /// Starts a press, unless one is already in progress. A press that starts on a panel never reaches the board.
    fn press(&mut self, tool: Tool, on_panel: bool) {
        if let (None, false, Some(position)) = (self.pressed, on_panel, self.position) {
            (self.pressed, self.is_finger) = (Some(tool), !self.fingers.are_none());
            self.push(tool, Motion::Press(position));
        }
    }

    /// Moves the pointer. Only pens have a `pressure`.
    fn move_to(&mut self, position: Vec2, pressure: Option<Pressure>) {
        self.position = Some(position);
        // A pen reports no pressure as it is lifted, so the stroke ends with the last known pressure.
        let default = if self.pressed.is_some() { self.pressure } else { Pressure::EVEN };
        self.pressure = pressure.unwrap_or(default);
        if let Some(tool) = self.pressed {
            self.push(tool, Motion::Drag(position));
        }
    }

    fn begin_frame(&mut self, toolbox: &Toolbox) {
        self.motions.clear();
        self.pinches.clear();
        self.right_click = None;
        self.drop_forbidden(toolbox);
    }

    /// Discards what is being drawn or erased if this person may no longer do that.
    fn drop_forbidden(&mut self, toolbox: &Toolbox) {
        if toolbox.only_watches && self.pressed.is_some_and(|tool| tool != Tool::Hand) {
            self.cancel();
        }
    }

    pub fn cancel(&mut self) {
        if let Some(tool) = self.pressed.take() {
            self.push(tool, Motion::Cancel);
        }
    }

    /// Gives a pen precedence over the hand resting on the screen.
    fn prefer_pen(&mut self) {
        if self.pressure != Pressure::EVEN && !self.fingers.are_none() {
            self.cancel();
            self.fingers.forget();
        }
    }

    fn release(&mut self) {
        if let (Some(tool), Some(position)) = (self.pressed.take(), self.position) {
            self.push(tool, Motion::Release(position));
        }
    }

    fn push(&mut self, tool: Tool, motion: Motion) {
        self.motions.push((tool, motion, self.pressure));
    }
}

/// Updates the pointer from the window's events.
pub fn track(
    mut pointer: ResMut<Pointer>,
    (toolbox, pen_pressure, queue): (Res<Toolbox>, Res<PenPressure>, Res<InputQueue>),
    mut contexts: EguiContexts,
    mut events: MessageReader<WindowEvent>,
) -> Result {
    let context = contexts.ctx_mut()?;
    let on_panel = |position: Option<Vec2>| position.is_some_and(|position| is_panel(context, position));
    let tool = toolbox.active();
    pointer.begin_frame(&toolbox);
    for event in events.read() {
        match event {
            WindowEvent::CursorMoved(moved) => pointer.move_to(moved.position, pen_pressure.take(moved.position)),
            WindowEvent::CursorLeft(_) if pointer.pressed.is_none() => pointer.position = None,
            WindowEvent::MouseButtonInput(input) => {
                let pressed = match input.button {
                    MouseButton::Left => tool,
                    MouseButton::Middle => Tool::Hand,
                    MouseButton::Right => {
                        let is_on_board = input.state.is_pressed() && !on_panel(pointer.position);
                        pointer.right_click = pointer.position.filter(|_| is_on_board).or(pointer.right_click);
                        continue;
                    }
                    _ => continue,
                };
                if input.state.is_pressed() {
                    pointer.prefer_pen();
                    let on_panel = on_panel(pointer.position);
                    pointer.press(pressed, on_panel);
                } else {
                    pointer.release();
                }
            }
            // Ignores the hand resting on the screen while the pen draws.
            WindowEvent::TouchInput(_) if pointer.pressed.is_some() && pointer.fingers.are_none() => {}
            WindowEvent::TouchInput(touch) => apply_touch(&mut pointer, touch, tool, on_panel(Some(touch.position))),
            WindowEvent::KeyboardInput(key) if key.key_code == KeyCode::Escape && key.state.is_pressed() => {
                pointer.cancel()
            }
            WindowEvent::WindowFocused(focus) if !focus.focused => {
                pointer.release();
                pointer.fingers.forget();
            }
            _ => {}
        }
    }
    if queue.is_empty() {
        pen_pressure.clear();
    }
    pointer.over_panel = on_panel(pointer.position);
    Ok(())
}

fn apply_touch(pointer: &mut Pointer, touch: &TouchInput, tool: Tool, on_panel: bool) {
    match pointer.fingers.touch(touch) {
        Touched::Press(position) => {
            pointer.move_to(position, None);
            pointer.press(tool, on_panel);
        }
        Touched::Drag(position) => pointer.move_to(position, None),
        Touched::Release => {
            pointer.release();
            pointer.position = None;
        }
        Touched::Cancel => {
            pointer.cancel();
            pointer.position = None;
        }
        Touched::Pinch(pinch) => pointer.pinches.push(pinch),
        Touched::Nothing => {}
    }
}

/// Returns whether there is a panel at this position, according to the previous frame's layout.
fn is_panel(context: &egui::Context, position: Vec2) -> bool {
    let layer = context.layer_id_at(egui::pos2(position.x, position.y));
    layer.is_some_and(|layer| layer.order != egui::Order::Background)
}

/// Shows what a press would do.
pub fn show_cursor(
    mut commands: Commands,
    window: Single<Entity, With<PrimaryWindow>>,
    (pointer, toolbox): (Res<Pointer>, Res<Toolbox>),
    mut shown: Local<Option<SystemCursorIcon>>,
) {
    let icon = match (pointer.pressed, toolbox.active()) {
        (None, _) if pointer.over_panel => SystemCursorIcon::Default,
        (Some(Tool::Hand), _) => SystemCursorIcon::Grabbing,
        (_, Tool::Hand) => SystemCursorIcon::Grab,
        (
            _,
            Tool::Pen | Tool::Highlighter | Tool::Shape(_) | Tool::Frame | Tool::Note | Tool::Laser | Tool::Dropper,
        ) => SystemCursorIcon::Crosshair,
        (_, Tool::Select) => SystemCursorIcon::Default,
        (_, Tool::Text) => SystemCursorIcon::Text,
        (_, Tool::Eraser) => SystemCursorIcon::Cell,
    };
    if *shown != Some(icon) {
        *shown = Some(icon);
        commands.entity(*window).insert(CursorIcon::from(icon));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_press_starts_at_the_pointers_latest_position() {
        let mut pointer = Pointer::default();
        pointer.move_to(Vec2::new(1.0, 1.0), None);
        pointer.press(Tool::Pen, false);
        pointer.move_to(Vec2::new(2.0, 2.0), None);
        pointer.release();
        pointer.move_to(Vec2::new(3.0, 3.0), None);
        let expected =
            [Motion::Press(Vec2::splat(1.0)), Motion::Drag(Vec2::splat(2.0)), Motion::Release(Vec2::splat(2.0))];
        assert_eq!(pointer.motions_of(Tool::Pen).collect::<Vec<_>>(), expected);
    }

    #[test]
    fn a_press_on_a_panel_never_reaches_the_board() {
        let mut pointer = Pointer::default();
        pointer.move_to(Vec2::ONE, None);
        pointer.press(Tool::Pen, true);
        pointer.move_to(Vec2::ZERO, None);
        pointer.release();
        assert!(pointer.motions.is_empty());
    }

    #[test]
    fn a_person_who_may_no_longer_draw_loses_the_stroke_under_the_pen_and_moves_the_board() {
        let (mut pointer, mut toolbox) = (Pointer::default(), Toolbox::default());
        pointer.move_to(Vec2::ONE, None);
        pointer.press(toolbox.active(), false);
        pointer.drop_forbidden(&toolbox);
        toolbox.only_watches = true;
        pointer.drop_forbidden(&toolbox);
        pointer.release();
        assert_eq!(pointer.motions_of(Tool::Pen).collect::<Vec<_>>(), [Motion::Press(Vec2::ONE), Motion::Cancel]);
        pointer.press(toolbox.active(), false);
        assert_eq!(pointer.pressed, Some(Tool::Hand));
    }

    #[test]
    fn a_lifted_pen_keeps_its_last_pressure_and_a_mouse_has_even_pressure() {
        let mut pointer = Pointer::default();
        let strokes = [[Some(Pressure(40)), Some(Pressure(90)), None], [None, None, None]];
        for pressures in strokes {
            pointer.move_to(Vec2::ZERO, pressures[0]);
            pointer.press(Tool::Pen, false);
            pointer.move_to(Vec2::ONE, pressures[1]);
            pointer.move_to(Vec2::new(2.0, 2.0), pressures[2]);
            pointer.release();
        }
        let pressures: Vec<_> = pointer.pressed_motions_of(Tool::Pen).map(|(_, pressure)| pressure.0).collect();
        assert_eq!(pressures, [40, 90, 90, 90, 128, 128, 128, 128]);
    }
}
