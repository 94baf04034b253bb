//! The window: controls at the top, the story at the side, and the cluster above its logs.

mod controls;
mod guide;
mod inspector;
mod logs;
mod ring;
mod theme;

use crate::model::Session;
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts, EguiPrimaryContextPass,
    egui::{self, Button, CentralPanel, Panel, Response, ScrollArea, Ui},
};
use std::{collections::BTreeMap, time::Duration};

/// In a narrower window, everything is in one column.
const WIDE_PX: f32 = 900.0;
/// A slow frame, or the first one after a pause, lets no more than this much time pass.
const FRAME_MAX: Duration = Duration::from_millis(100);

/// What belongs to this person, and not to the run.
#[derive(Resource)]
pub struct View {
    /// The simulated time that passes in a second.
    speed: f32,
    skips_heartbeats: bool,
    selected: Option<Selected>,
    /// The text in the field for a seed of the simulator.
    seed: String,
    /// The middle of everything that can be clicked, by name, and the number of clicks so far.
    pub targets: BTreeMap<String, [i32; 2]>,
    pub clicks: u32,
}

#[derive(Clone, Copy, PartialEq)]
enum Selected {
    Node(u64),
    Message(u64),
}

impl View {
    /// Notes where something is. Returns whether it was clicked.
    fn target(&mut self, name: &str, response: &Response) -> bool {
        let middle = response.rect.center();
        self.targets.extend(response.enabled().then(|| (name.to_owned(), [middle.x as i32, middle.y as i32])));
        response.clicked()
    }

    fn button(&mut self, ui: &mut Ui, label: &str, is_enabled: bool) -> bool {
        self.target(label, &ui.add_enabled(is_enabled, Button::new(label)))
    }
}

pub fn plugin(app: &mut App) {
    app.insert_resource(View {
        speed: 0.05,
        skips_heartbeats: true,
        selected: None,
        seed: "0".into(),
        targets: default(),
        clicks: 0,
    })
    .add_systems(Startup, |mut commands: Commands| _ = commands.spawn((Camera2d, Msaa::Off)))
    .add_systems(EguiPrimaryContextPass, (show.run_if(not(run_once)), theme::apply.run_if(run_once)));
}

fn show(
    mut contexts: EguiContexts,
    session: ResMut<Session>,
    view: ResMut<View>,
    time: Res<Time<Real>>,
    mut was_clicked: Local<bool>,
) -> Result {
    let (context, session, view) = (contexts.ctx_mut()?, session.into_inner(), view.into_inner());
    // A click counts once a frame shows all that it has changed.
    view.clicks += u32::from(std::mem::replace(&mut *was_clicked, context.input(|input| input.pointer.any_click())));
    view.targets.clear();
    session.play(time.delta().min(FRAME_MAX).mul_f32(view.speed));
    session.continue_search();
    let whole = egui::UiBuilder::new().layer_id(egui::LayerId::background()).max_rect(context.viewport_rect());
    let ui = &mut Ui::new(context.clone(), "window".into(), whole);
    Panel::top("controls").frame(theme::panel()).show(ui, |ui| controls::show(ui, session, view));
    if ui.available_width() >= WIDE_PX {
        show_wide(ui, session, view)
    } else {
        show_narrow(ui, session, view)
    }
    if session.is_playing() || session.search.is_some() || *was_clicked {
        context.request_repaint();
    }
    Ok(())
}

fn show_wide(ui: &mut Ui, session: &mut Session, view: &mut View) {
    Panel::left("guide").exact_size(300.0).resizable(false).frame(theme::panel()).show(ui, |ui| {
        ScrollArea::vertical().show(ui, |ui| {
            guide::story(ui, session, view);
            guide::choices(ui, session, view);
        });
    });
    let height = logs::height(session.frame()).min(ui.available_height() * 0.45);
    Panel::bottom("logs").exact_size(height).resizable(false).frame(theme::panel()).show(ui, |ui| {
        ScrollArea::vertical().show(ui, |ui| logs::show(ui, session.frame()));
    });
    Panel::right("inspector").exact_size(280.0).resizable(false).frame(theme::panel()).show(ui, |ui| {
        ScrollArea::vertical().show(ui, |ui| inspector::show(ui, session, view));
    });
    CentralPanel::default().frame(theme::panel().fill(theme::STAGE)).show(ui, |ui| {
        inspector::sentence(ui, session, view);
        ring::show(ui, ui.available_size(), session, view);
    });
}

fn show_narrow(ui: &mut Ui, session: &mut Session, view: &mut View) {
    CentralPanel::default().frame(theme::panel()).show(ui, |ui| {
        ScrollArea::vertical().show(ui, |ui| {
            guide::story(ui, session, view);
            ring::show(ui, egui::vec2(ui.available_width(), 340.0), session, view);
            inspector::sentence(ui, session, view);
            logs::show(ui, session.frame());
            inspector::show(ui, session, view);
            guide::choices(ui, session, view);
        });
    });
}
