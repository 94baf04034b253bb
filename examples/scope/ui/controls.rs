//! Playing, stepping and sharing.

use super::{View, theme};
use crate::{
    model::{Act, NODES_MAX, Session},
    platform,
};
use bevy_egui::egui::{Button, Key, Slider, Ui, vec2};

pub fn show(ui: &mut Ui, session: &mut Session, view: &mut View) {
    let has_keys = ui.memory(|memory| memory.focused().is_none());
    let [left, space, right] =
        [Key::ArrowLeft, Key::Space, Key::ArrowRight].map(|key| has_keys && ui.input(|it| it.key_pressed(key)));
    ui.horizontal_wrapped(|ui| {
        if view.button(ui, "Back", session.step > 0) || left {
            session.step_by(-1, view.skips_heartbeats);
        }
        let label = if session.is_playing() { "Pause" } else { "Play" };
        if view.target(label, &ui.add(Button::new(label).min_size(vec2(60.0, 0.0)))) || space {
            session.toggle();
        }
        if view.button(ui, "Step", session.verdict().is_none()) || right {
            session.step_by(1, view.skips_heartbeats);
        }
        ui.checkbox(&mut view.skips_heartbeats, "Skip heartbeats");
        if view.button(ui, "Add a node", session.frame().nodes.len() < NODES_MAX && session.run.setup.is_some()) {
            session.act(Act::Add);
        }
        if view.button(ui, "Copy link", true) {
            session.notice = Some(platform::share(&session.link()).into());
        }
        ui.add(Slider::new(&mut view.speed, 0.005..=1.0).logarithmic(true).show_value(false));
        theme::hint(ui, &format!("speed 1/{:.0}", view.speed.recip()));
        let width = ui.available_size_before_wrap().x - 140.0;
        if width < 80.0 {
            ui.end_row();
        }
        let mut step = session.step;
        ui.spacing_mut().slider_width = width.max(180.0);
        if ui
            .add(Slider::new(&mut step, 0..=session.run.frames.len() - 1).show_value(false).trailing_fill(true))
            .changed()
        {
            session.go_to(step);
        }
        theme::hint(ui, &format!("step {} · {:.3} s", session.step, session.time.as_secs_f64()));
    });
}
