//! A whiteboard with its canvas and its panels. It builds all meshes, but has no screen to show them on.

use crate::{
    canvas::CanvasPlugin,
    editor::{
        Notice,
        loading::{LoadingPlugin, StartOwnBoard},
        majority::MajorityPlugin,
    },
    native::folder::Folder,
    panels::PanelsPlugin,
    recent::BoardsPlugin,
    transfer::{
        dropped_files::{FileOverBoard, Inbox},
        library::OwnLibrary,
    },
};
use bevy::prelude::*;
use bevy_egui::{
    EguiContext, EguiGlobalSettings, EguiInput, EguiPrimaryContextPass,
    egui::{self, RawInput},
};
use bevy_quorum::prelude::*;

/// Keeps the list of boards until the app ends.
#[derive(Resource)]
struct Boards {
    _folder: tempfile::TempDir,
}

pub fn window(app: &mut App) {
    let boards = tempfile::tempdir().unwrap();
    let folder = Folder::choose(Some(&boards.path().join("board")), None).unwrap();
    app.add_plugins((BlobAssetPlugin, TaskPoolPlugin::default(), AssetPlugin::default()))
        .init_asset::<Image>()
        .init_asset::<Mesh>()
        .init_asset::<ColorMaterial>()
        .init_asset::<Shader>()
        .init_resource::<ClearColor>()
        .init_resource::<EguiGlobalSettings>()
        .init_resource::<FileOverBoard>()
        .init_resource::<Inbox>()
        .init_resource::<OwnLibrary>()
        .insert_resource(crate::recent::BoardFolder(folder.path().to_owned()))
        .insert_resource(Boards { _folder: boards })
        .add_message::<StartOwnBoard>()
        .add_plugins((
            super::super::whiteboard,
            CanvasPlugin { board_only: true, always_smooth: true },
            BoardsPlugin,
            LoadingPlugin,
            MajorityPlugin,
            PanelsPlugin,
            crate::time_lapse::plugin,
        ))
        .add_systems(PostUpdate, show_panels);
}

/// Does what bevy_egui does in a real window.
fn show_panels(world: &mut World) {
    // Otherwise, copied elements would end up in this machine's clipboard.
    world.insert_resource(Notice::default());
    let (mut context, mut input) = world.query::<(&mut EguiContext, &mut EguiInput)>().single_mut(world).unwrap();
    let (context, input) = (context.get_mut().clone(), input.take());
    let screen_rect = Some(egui::Rect::from_min_size(egui::Pos2::ZERO, egui::vec2(1280.0, 720.0)));
    let mut output = context.run_ui(RawInput { screen_rect, ..input }, |_| {
        world.run_schedule(EguiPrimaryContextPass);
    });
    output.textures_delta.clear();
    context.tessellate(std::mem::take(&mut output.shapes), output.pixels_per_point);
}
