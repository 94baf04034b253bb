//! The inspector in a game's own window.

use crate::{
    figures::{Figures, FiguresPlugin, Measure},
    panels::{self, Log, Syncing, Traffic},
};
use bevy::prelude::*;
use bevy_egui::{EguiContexts, EguiPlugin, EguiPrimaryContextPass, egui};
use bevy_quorum::{prelude::NodeId, sync::SyncReport};

/// Adds a panel to the game's window that shows this app's role, connections, traffic and the room's log. F3 opens and
/// closes the panel. Needs the default feature `window`.
///
/// In a game that syncs, the panel also lists the mistakes that the app has found, and the bytes of each synced type.
///
/// Add the plugin after `DefaultPlugins`, and after `EguiPlugin` if the game has that. It also works on web pages.
pub struct InspectorPlugin;

/// A resource that controls the panel of the [`InspectorPlugin`]. Needs the default feature `window`.
#[derive(Resource, Debug)]
#[non_exhaustive]
pub struct Inspector {
    /// Whether the panel is shown. It is closed at first.
    pub is_open: bool,
    /// The key that opens and closes the panel, or `None` for no key. The default is F3.
    pub key: Option<KeyCode>,
}

#[derive(Resource, Default)]
struct Seen {
    log: Log,
    traffic: Traffic,
    syncing: Syncing,
}

impl Plugin for InspectorPlugin {
    fn build(&self, app: &mut App) {
        if !app.is_plugin_added::<EguiPlugin>() {
            app.add_plugins(EguiPlugin::default());
        }
        FiguresPlugin::add_to(app);
        app.insert_resource(Inspector { is_open: false, key: Some(KeyCode::F3) })
            .init_resource::<Seen>()
            .add_systems(Update, toggle)
            .add_systems(Last, remember.run_if(resource_changed::<Figures>).after(Measure))
            .add_systems(EguiPrimaryContextPass, show.run_if(|inspector: Res<Inspector>| inspector.is_open));
    }
}

fn toggle(keys: Res<ButtonInput<KeyCode>>, mut inspector: ResMut<Inspector>) {
    if inspector.key.is_some_and(|key| keys.just_pressed(key)) {
        inspector.is_open = !inspector.is_open;
    }
}

fn remember(figures: Res<Figures>, report: Option<Res<SyncReport>>, time: Res<Time<Real>>, mut seen: ResMut<Seen>) {
    if let Some(report) = report {
        seen.syncing.add(&report, time.elapsed());
    }
    seen.log.add(&figures.log);
    seen.traffic.add([(1, figures.received), (2, figures.sent)]);
}

fn show(
    mut contexts: EguiContexts,
    figures: Res<Figures>,
    report: Option<Res<SyncReport>>,
    mut seen: ResMut<Seen>,
    mut inspector: ResMut<Inspector>,
) {
    let Some(context) = contexts.ctx_mut().ok().filter(|context| panels::has_font(context)) else { return };
    let name = |node: NodeId| match node.to_string() {
        _ if figures.node == Some(node) => egui::RichText::new("this app"),
        id => egui::RichText::new(&id[..6]),
    };
    egui::Window::new("Room").open(&mut inspector.is_open).default_width(380.0).show(context, |ui| {
        panels::show_role(ui, &figures);
        panels::show_figures(ui, &figures, &name);
        if let Some(report) = &report {
            seen.syncing.show(ui, report);
        }
        ui.separator();
        ui.horizontal(|ui| {
            ui.colored_label(panels::color(1), "received");
            ui.colored_label(panels::color(2), "sent");
        });
        seen.traffic.show(ui);
        seen.log.show(ui, &name);
    });
}
