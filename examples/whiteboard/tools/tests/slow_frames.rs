//! A slow frame brings several actions at once. They have the same result as if each had arrived alone.

use super::*;
use ButtonState::{Pressed, Released};

const OTHER: [i32; 4] = [500, 100, 700, 200];
const ON_OTHER: (i32, i32) = (550, 100);

/// These send events without letting a frame pass.
impl Lab {
    fn sweep(&mut self, from: (i32, i32), to: (i32, i32)) -> &mut Self {
        self.point_at(from).button(Pressed).point_at(to).button(Released)
    }

    fn click(&mut self, at: (i32, i32)) -> &mut Self {
        self.sweep(at, at)
    }

    fn tap(&mut self, code: KeyCode) -> &mut Self {
        self.set_key(code, Pressed).set_key(code, Released)
    }

    fn holding(&mut self, code: KeyCode, action: impl FnOnce(&mut Self) -> &mut Self) -> &mut Self {
        action(self.set_key(code, Pressed)).set_key(code, Released)
    }

    /// Lets frames pass. Returns the areas of all elements, from bottom to top.
    fn areas(&mut self) -> Vec<Area> {
        let shown = Shown::default();
        shown.elements(self.wait().wait().get()).iter().map(|(_, record)| record.drawn.area).collect()
    }
}

#[test]
fn delete_erases_what_was_clicked_just_before() {
    let (mut lab, id) = Lab::with_box();
    lab.add(ShapeKind::Rectangle, OTHER);
    assert_eq!(lab.select(&[id]).click(ON_OTHER).tap(KeyCode::Delete).areas(), [area(BOX)]);
}

#[test]
fn a_button_acts_on_the_selection_that_the_next_key_drops() {
    let (mut lab, id) = Lab::with_box();
    lab.select(&[id]).world().write_message(Command::Delete);
    assert_eq!(lab.tap(KeyCode::Escape).areas(), []);
}

#[test]
fn a_duplicate_follows_every_arrow_key() {
    let (mut lab, _) = Lab::with_box();
    lab.click(ON_BOX).holding(KeyCode::ControlLeft, |lab| lab.tap(KeyCode::KeyD));
    lab.tap(KeyCode::ArrowRight).tap(KeyCode::ArrowRight);
    assert_eq!(lab.areas(), [BOX, [112, 110, 312, 210]].map(area));
}

#[test]
fn a_modifier_applies_only_to_the_drag_during_which_it_was_held() {
    let (mut lab, _) = Lab::with_box();
    lab.holding(KeyCode::AltLeft, |lab| lab.sweep(ON_BOX, (150, 300))).sweep(ON_BOX, (550, 100));
    assert_eq!(lab.areas(), [OTHER, [100, 300, 300, 400]].map(area));
}

#[test]
fn a_new_shape_can_be_moved_at_once() {
    let (mut lab, _) = Lab::with_box();
    lab.tap(KeyCode::KeyR).sweep((500, 300), (700, 400)).sweep((550, 300), ON_OTHER);
    assert_eq!(lab.areas(), [BOX, OTHER].map(area));
}

#[test]
fn undo_takes_back_the_drag_just_before_it() {
    let (mut lab, _) = Lab::with_box();
    lab.sweep(ON_BOX, (150, 300)).holding(KeyCode::ControlLeft, |lab| lab.tap(KeyCode::KeyZ));
    assert_eq!(lab.areas(), [area(BOX)]);
}

#[test]
fn a_stroke_that_waits_for_its_frame_keeps_its_pressure() {
    let (mut lab, _) = Lab::with_box();
    lab.get::<pen_pressure::PenPressure>().record(point((400, 300)), board::Pressure(60));
    lab.tap(KeyCode::KeyP).sweep((400, 300), (500, 300));
    lab.party.run_for(2 * FRAME);
    let pressures: Vec<_> = lab.get::<Pointer>().pressed_motions_of(Tool::Pen).map(|(_, it)| it.0).collect();
    assert_eq!(pressures, [60; 3]);
}
