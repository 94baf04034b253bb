//! The renderer's side of the cache: copies pixels between the window and the cache's texture.

use super::tiles::Block;
use crate::window;
use bevy::{
    core_pipeline::{Core2d, Core2dSystems, core_2d::main_transparent_pass_2d},
    image::ToExtents,
    material::descriptor::PipelineDescriptor,
    prelude::*,
    render::{
        Render, RenderApp, RenderSystems,
        extract_resource::{ExtractResource, ExtractResourcePlugin},
        render_asset::RenderAssets,
        render_resource::{Origin3d, PipelineCache, TexelCopyTextureInfo, Texture},
        renderer::{RenderContext, ViewQuery},
        texture::GpuImage,
        view::ViewTarget,
    },
};
use std::sync::{
    Arc,
    atomic::{AtomicBool, Ordering},
};

/// What to copy in this frame, after the board is drawn and before the panels are.
#[derive(Resource, ExtractResource, Clone, Default)]
pub struct Copies {
    pub texture: AssetId<Image>,
    pub window: UVec2,
    /// From the window to the cache.
    pub store: Vec<Block>,
    /// From the cache to the window.
    pub restore: Vec<Block>,
}

/// Whether the renderer has failed to store pixels, for example because the window was minimised.
#[derive(Resource, Clone, Default)]
pub struct Missed(pub Arc<AtomicBool>);

pub fn copy_in_renderer(app: &mut App) {
    let (missed, waker) = (Missed::default(), window::waker(app));
    app.insert_resource(missed.clone()).add_plugins(ExtractResourcePlugin::<Copies>::default());
    let report = move |copies: Res<Copies>, pipelines: Res<PipelineCache>| {
        let is_compiling = is_compiling(&pipelines);
        missed.0.fetch_or(is_compiling || !copies.store.is_empty(), Ordering::Relaxed);
        if is_compiling {
            waker.wake_by_ref();
        }
    };
    if let Some(renderer) = app.get_sub_app_mut(RenderApp) {
        renderer
            .add_systems(Core2d, copy.in_set(Core2dSystems::MainPass).after(main_transparent_pass_2d))
            .add_systems(Render, report.in_set(RenderSystems::Cleanup));
    }
}

/// Returns whether Bevy may have skipped a mesh because its shader isn't ready. Compute shaders don't count: with WebGL,
/// one of Bevy's own waits forever.
fn is_compiling(pipelines: &PipelineCache) -> bool {
    let mut waiting = pipelines.waiting_pipelines().filter_map(|id| pipelines.pipelines().nth(id));
    waiting.any(|pipeline| matches!(pipeline.descriptor, PipelineDescriptor::RenderPipelineDescriptor(_)))
}

fn copy(
    view: ViewQuery<&ViewTarget>,
    mut copies: ResMut<Copies>,
    images: Res<RenderAssets<GpuImage>>,
    mut context: RenderContext,
) {
    let window = view.into_inner().main_texture();
    let Some(GpuImage { texture: cache, .. }) = images.get(copies.texture) else { return };
    if window.size() != copies.window.to_extents() || window.format() != cache.format() {
        return;
    }
    let encoder = context.command_encoder();
    for Block { in_window, in_cache, size } in copies.store.drain(..) {
        encoder.copy_texture_to_texture(at(window, in_window), at(cache, in_cache), size.to_extents());
    }
    for Block { in_window, in_cache, size } in copies.restore.drain(..) {
        encoder.copy_texture_to_texture(at(cache, in_cache), at(window, in_window), size.to_extents());
    }
}

fn at(texture: &Texture, UVec2 { x, y }: UVec2) -> TexelCopyTextureInfo<'_> {
    TexelCopyTextureInfo { origin: Origin3d { x, y, z: 0 }, ..texture.as_image_copy() }
}
