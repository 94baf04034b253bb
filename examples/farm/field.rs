//! Shows the field, and turns clicks into tasks.

use crate::{
    News,
    game::{Content, FLOOR_PRICE, Farmer, HOUSE_PRICE, PLOTS, Plot, RIPE, Task},
    keeping, platform,
};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts, EguiPrimaryContextPass,
    egui::{self, Color32, Ui},
};
use bevy_quorum::{prelude::*, saved::SaveStatus};

const COLUMNS: u8 = 8;
const SOIL: Color32 = Color32::from_rgb(92, 66, 44);
const GREEN: Color32 = Color32::from_rgb(52, 120, 60);
const GOLDEN: Color32 = Color32::from_rgb(168, 128, 16);
const BRICK: Color32 = Color32::from_rgb(160, 60, 50);

pub fn plugin(app: &mut App) {
    app.insert_resource(ClearColor(Color::srgb(0.08, 0.12, 0.08)))
        .add_observer(explain)
        .add_systems(EguiPrimaryContextPass, (choose_style.run_if(run_once), show.run_if(not(run_once))));
}

fn explain(settled: On<Settled>, mut news: ResMut<News>) {
    if let Outcome::Rejected { reason, .. } = &settled.outcome {
        news.0 = format!("Sorry, {reason}.");
    }
}

fn choose_style(mut contexts: EguiContexts) -> Result {
    let mut fonts = egui::FontDefinitions::empty();
    fonts.font_data.insert("text".into(), egui::FontData::from_static(epaint_default_fonts::UBUNTU_LIGHT).into());
    fonts.families.values_mut().for_each(|names| names.push("text".into()));
    let context = contexts.ctx_mut()?;
    context.set_fonts(fonts);
    context.set_theme(egui::Theme::Dark);
    context.all_styles_mut(|style| {
        style.text_styles.values_mut().for_each(|font| font.size = 16.0);
        style.spacing.item_spacing = egui::vec2(6.0, 6.0);
        style.spacing.interact_size.y = 30.0;
        style.visuals.override_text_color = Some(Color32::WHITE);
    });
    Ok(())
}

fn show(
    mut contexts: EguiContexts,
    room: Single<(&Room, &RoomState, Option<&SaveStatus>)>,
    farmers: Query<&Farmer>,
    plots: Query<(&SharedId, &Plot)>,
    mut news: ResMut<News>,
    mut builds: Local<bool>,
) -> Result {
    let (room, state, saving) = *room;
    let gold = farmers.iter().find(|farmer| Some(farmer.node) == room.status().node).map_or(0, |farmer| farmer.gold);
    let status = match state {
        RoomState::Failed(error) => format!("Sorry, {error}."),
        _ if !room.is_caught_up() => "Looking for your friends…".into(),
        _ => format!("Gold: {gold}. Friends here: {}. {}", room.status().peers.len(), platform::INVITING),
    };
    let context = contexts.ctx_mut()?;
    let space = context.content_rect().shrink(12.0);
    egui::Area::new("farm".into()).fixed_pos(space.min).show(context, |ui| {
        ui.set_min_size(space.size());
        ui.set_max_size(space.size());
        egui::ScrollArea::both().show(ui, |ui| {
            ui.label(status);
            let tasks = [show_tools(ui, &mut builds), show_plots(ui, &plots, *builds)];
            for task in tasks.into_iter().flatten() {
                news.0 = room.propose(&task).err().map(|error| format!("Sorry, {error}.")).unwrap_or_default();
            }
            keeping::show_buttons(ui, room, &mut news);
            if let Some(saving) = saving.filter(|it| **it != SaveStatus::Unavailable) {
                ui.label(saving.to_string());
            }
            ui.label(&news.0);
        });
    });
    Ok(())
}

fn show_tools(ui: &mut Ui, builds: &mut bool) -> Option<Task> {
    let row = ui.horizontal_wrapped(|ui| {
        ui.selectable_value(builds, false, "Plant");
        ui.selectable_value(builds, true, format!("Build for {HOUSE_PRICE}"));
        let digs = ui.button("Dig for gold").clicked();
        ui.label(format!("Click a ripe crop to sell it, or a house to add a floor for {FLOOR_PRICE}."));
        digs
    });
    row.inner.then_some(Task::Dig)
}

fn show_plots(ui: &mut Ui, plots: &Query<(&SharedId, &Plot)>, builds: bool) -> Option<Task> {
    let mut clicked = None;
    egui::Grid::new("plots").show(ui, |ui| {
        for plot in 0..PLOTS {
            let used = plots.iter().find(|(_, it)| it.number == plot).map(|(id, it)| (*id, it.content));
            let (text, color, task) = match used {
                None if builds => (String::new(), SOIL, Task::Build { plot }),
                None => (String::new(), SOIL, Task::Plant { plot }),
                Some((crop, Content::Crop { growth: RIPE })) => ("Ripe".into(), GOLDEN, Task::Harvest { crop }),
                Some((crop, Content::Crop { growth })) => (format!("{growth}/{RIPE}"), GREEN, Task::Harvest { crop }),
                Some((house, Content::House { floors })) => {
                    (format!("House {floors}"), BRICK, Task::AddFloor { house })
                }
            };
            if ui.add_sized([80.0, 64.0], egui::Button::new(text).fill(color)).clicked() {
                clicked = Some(task);
            }
            if plot % COLUMNS == COLUMNS - 1 {
                ui.end_row();
            }
        }
    });
    clicked
}
