//! The parts of Bevy that draw flat meshes in a window.
//!
//! `DefaultPlugins` would add sprites, tile maps and the passes for 3D to the page's download, even if they were disabled.

use bevy::{
    a11y::AccessibilityPlugin,
    app::PanicHandlerPlugin,
    asset::io::embedded::EmbeddedAssetRegistry,
    camera::CameraPlugin,
    core_pipeline::{
        FullscreenShader,
        blit::BlitPlugin,
        core_2d::{Core2dPlugin, Opaque2d},
        schedule::camera_driver,
        tonemapping::TonemappingPlugin,
        upscaling::UpscalingPlugin,
    },
    diagnostic::FrameCountPlugin,
    input::InputPlugin,
    mesh::MeshPlugin,
    prelude::*,
    render::{
        Render, RenderApp, RenderPlugin, RenderSystems,
        batching::sort_binned_render_phase,
        renderer::{PendingCommandBuffers, RenderGraph, RenderGraphSystems, RenderQueue},
    },
    sprite_render::{ColorMaterialPlugin, Materials2dPlugin, Mesh2dRenderPlugin},
    time::TimePlugin,
    winit::WinitPlugin,
};
use std::path::{Path, PathBuf};

/// Where [`FullscreenShader`] looks for its source.
const FULLSCREEN_SHADER: &str = "bevy_core_pipeline/fullscreen_vertex_shader.wesl";

/// Adds the plugins in the order that `DefaultPlugins` has.
pub fn add_engine(app: &mut App, window: Window) {
    // A program closes its window only once the board's work is saved.
    let windows = WindowPlugin { primary_window: Some(window), close_when_requested: false, ..default() };
    app.add_plugins((PanicHandlerPlugin, crate::platform::log::quiet(), TaskPoolPlugin::default()))
        .add_plugins((FrameCountPlugin, TimePlugin, TransformPlugin, InputPlugin))
        .add_plugins((windows, AccessibilityPlugin));
    #[cfg(not(target_arch = "wasm32"))]
    app.add_plugins(bevy::app::TerminalCtrlCHandlerPlugin);
    app.add_plugins((AssetPlugin::default(), WinitPlugin::default(), RenderPlugin::default())).add_plugins((
        ImagePlugin::default(),
        MeshPlugin,
        CameraPlugin,
    ));
    #[cfg(not(target_arch = "wasm32"))]
    app.add_plugins(bevy::render::pipelined_rendering::PipelinedRenderingPlugin);
    app.add_plugins((flat_pipeline, Mesh2dRenderPlugin, Materials2dPlugin, ColorMaterialPlugin));
}

/// Stands for `CorePipelinePlugin`.
fn flat_pipeline(app: &mut App) {
    let embedded = app.world().resource::<EmbeddedAssetRegistry>();
    embedded.insert_asset(PathBuf::new(), Path::new(FULLSCREEN_SHADER), include_bytes!("fullscreen.wesl"));
    app.add_plugins((Core2dPlugin, BlitPlugin, TonemappingPlugin, UpscalingPlugin));
    app.sub_app_mut(RenderApp)
        .init_resource::<FullscreenShader>()
        .add_systems(Render, sort_binned_render_phase::<Opaque2d>.in_set(RenderSystems::PhaseSort))
        .add_systems(RenderGraph, camera_driver.in_set(RenderGraphSystems::Render))
        .add_systems(RenderGraph, submit.in_set(RenderGraphSystems::Submit));
}

fn submit(world: &mut World) {
    let buffers = Vec::from_iter(world.resource_mut::<PendingCommandBuffers>().finish());
    world.resource::<RenderQueue>().submit(buffers);
}
