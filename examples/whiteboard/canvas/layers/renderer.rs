//! The renderer's side of the layers.
//!
//! Bevy's cameras have two textures, which are meant for post-processing. Here, one holds the board and the other the
//! panels. A single pass combines them in the window, in place of the one in which Bevy would copy the first.

use super::{Block, Cached, Layers, beside};
use crate::platform::waker;
use bevy::{
    camera::CameraOutputMode,
    core_pipeline::{Core2d, Core2dSystems, upscaling::upscaling},
    image::ToExtents,
    material::descriptor::PipelineDescriptor,
    prelude::*,
    render::{
        Render, RenderApp, RenderStartup, RenderSystems,
        camera::ExtractedCamera,
        extract_resource::ExtractResourcePlugin,
        render_asset::RenderAssets,
        render_resource::{binding_types::*, *},
        renderer::{RenderContext, RenderDevice, RenderQueue, ViewQuery},
        texture::GpuImage,
        view::{PostProcessWrite, ViewTarget},
    },
};
use bevy_egui::render::egui_pass;
use std::sync::{
    Arc,
    atomic::{AtomicBool, Ordering},
};

const WHOLE_TEXTURE: Rect = Rect { min: Vec2::ZERO, max: Vec2::ONE };
/// `board_only` skips the panels' texture, which costs a software renderer a quarter of a frame.
const ENTRY_POINTS: [&str; 2] = ["board_only", "with_panels"];

/// Whether the renderer has failed to draw a frame completely, for example because the window was minimised.
#[derive(Resource, Clone, Default)]
pub struct Missed(pub Arc<AtomicBool>);

/// Whether the layers have been updated in this frame.
#[derive(Resource, Default)]
struct Updated(bool);

pub fn report_missed_frames(app: &mut App) {
    let missed = Missed::default();
    app.insert_resource(missed.clone());
    // Tests have neither a renderer nor a window to wake.
    let Some(waker) = app.get_sub_app(RenderApp).map(|_| waker(app)) else { return };
    let report = move |mut updated: ResMut<Updated>, pipelines: Res<PipelineCache>| {
        let is_compiling = is_compiling(&pipelines);
        missed.0.fetch_or(!std::mem::take(&mut updated.0) || is_compiling, Ordering::Relaxed);
        if is_compiling {
            waker.wake_by_ref();
        }
    };
    if let Some(renderer) = app.get_sub_app_mut(RenderApp) {
        renderer.init_resource::<Updated>().add_systems(Render, report.in_set(RenderSystems::Cleanup));
    }
}

/// Returns whether Bevy may have skipped a mesh because its shader isn't ready. Compute shaders don't count: with WebGL,
/// one of Bevy's own waits forever.
fn is_compiling(pipelines: &PipelineCache) -> bool {
    let mut waiting = pipelines.waiting_pipelines().filter_map(|id| pipelines.pipelines().nth(id));
    waiting.any(|pipeline| matches!(pipeline.descriptor, PipelineDescriptor::RenderPipelineDescriptor(_)))
}

pub fn combine_in_renderer(app: &mut App) {
    let shader = app.world_mut().add_asset(Shader::from_wgsl(include_str!("combine.wgsl"), "combine.wgsl"));
    let set_up = move |mut commands: Commands, device: Res<RenderDevice>| {
        commands.insert_resource(Combiner::new(&device, shader.clone()));
    };
    app.add_plugins(ExtractResourcePlugin::<Layers>::default());
    if let Some(renderer) = app.get_sub_app_mut(RenderApp) {
        renderer
            .add_systems(RenderStartup, set_up)
            .add_systems(Render, choose_pipelines.in_set(RenderSystems::Prepare))
            .configure_sets(Core2d, Core2dSystems::MainPass.run_if(|layers: Res<Layers>| layers.draws_board))
            .add_systems(Core2d, switch_to_panels.after(Core2dSystems::MainPass).before(egui_pass))
            .add_systems(Core2d, combine.after(egui_pass).before(upscaling));
    }
}

#[derive(Resource)]
struct Combiner {
    layout: BindGroupLayoutDescriptor,
    shader: Handle<Shader>,
    sampler: Sampler,
    /// The shader's `Placement`.
    placement: UniformBuffer<[Vec4; 3]>,
    /// One for each of the [`ENTRY_POINTS`]. They depend on the window's format.
    pipelines: Option<(TextureFormat, [CachedRenderPipelineId; 2])>,
}

impl Combiner {
    fn new(device: &RenderDevice, shader: Handle<Shader>) -> Self {
        let layer = texture_2d(TextureSampleType::Float { filterable: false });
        let entries = (layer, layer, sampler(SamplerBindingType::NonFiltering), uniform_buffer::<[Vec4; 3]>(false));
        let entries = BindGroupLayoutEntries::sequential(ShaderStages::VERTEX_FRAGMENT, entries);
        let layout = BindGroupLayoutDescriptor::new("layers", &entries);
        let [address_mode_u, address_mode_v] = [AddressMode::Repeat; 2];
        let sampler = device.create_sampler(&SamplerDescriptor { address_mode_u, address_mode_v, ..default() });
        Self { layout, shader, sampler, placement: default(), pipelines: None }
    }
}

fn choose_pipelines(target: Single<&ViewTarget>, mut combiner: ResMut<Combiner>, pipelines: Res<PipelineCache>) {
    let Some(format) = target.out_texture_view_format() else { return };
    if combiner.pipelines.is_none_or(|(before, _)| before != format) {
        let queued = ENTRY_POINTS.map(|name| {
            let (shader, targets) = (combiner.shader.clone(), vec![Some(format.into())]);
            pipelines.queue_render_pipeline(RenderPipelineDescriptor {
                layout: vec![combiner.layout.clone()],
                vertex: VertexState { shader: shader.clone(), ..default() },
                fragment: Some(FragmentState { shader, targets, entry_point: Some(name.into()), ..default() }),
                ..default()
            })
        });
        combiner.pipelines = Some((format, queued));
    }
}

/// Stores what has been drawn of the board, and makes egui draw on the camera's other texture.
fn switch_to_panels(
    view: ViewQuery<&ViewTarget>,
    (mut layers, mut updated): (ResMut<Layers>, ResMut<Updated>),
    images: Res<RenderAssets<GpuImage>>,
    mut context: RenderContext,
) {
    let PostProcessWrite { source_texture: board, destination: panels, .. } = view.into_inner().post_process_write();
    let cache = layers.cached.and_then(|cached| Some(&images.get(cached.texture)?.texture));
    let cache = cache.filter(|cache| cache.format() == board.format());
    updated.0 = board.size() == layers.window.to_extents() && cache.is_some() == layers.cached.is_some();
    if let Some(cache) = cache.filter(|_| updated.0) {
        for Block { in_window, in_cache, size } in layers.store.iter().copied() {
            let (from, to) = (at(board, in_window), at(cache, in_cache));
            context.command_encoder().copy_texture_to_texture(from, to, size.to_extents());
        }
    } else {
        layers.cached = None;
    }
    if layers.draws_panels {
        // By default, a pass clears its texture.
        let panels =
            RenderPassColorAttachment { view: panels, depth_slice: None, resolve_target: None, ops: default() };
        let pass = RenderPassDescriptor { color_attachments: &[Some(panels)], ..default() };
        context.command_encoder().begin_render_pass(&pass);
    }
}

fn at(texture: &Texture, UVec2 { x, y }: UVec2) -> TexelCopyTextureInfo<'_> {
    TexelCopyTextureInfo { origin: Origin3d { x, y, z: 0 }, ..texture.as_image_copy() }
}

fn combine(
    view: ViewQuery<(&ViewTarget, &mut ExtractedCamera)>,
    (layers, background, mut combiner): (Res<Layers>, Res<ClearColor>, ResMut<Combiner>),
    (images, pipelines, queue): (Res<RenderAssets<GpuImage>>, Res<PipelineCache>, Res<RenderQueue>),
    mut context: RenderContext,
) {
    let (target, mut camera) = view.into_inner();
    camera.output_mode = CameraOutputMode::Skip;
    // This also switches back to the board's texture, for the next frame.
    let PostProcessWrite { source: panels, destination: drawn, .. } = target.post_process_write();
    // A canvas keeps its picture. A native window may not, and only waiting for the screen limits its frame rate.
    if cfg!(target_arch = "wasm32") && !layers.is_changed {
        return;
    }
    let cached =
        layers.cached.and_then(|Cached { texture, shown, valid }| Some((images.get(texture)?, [shown, valid])));
    let (board, areas) = cached.map_or((drawn, [WHOLE_TEXTURE; 2]), |(cache, areas)| (&cache.texture_view, areas));
    let [shown, valid] = areas.map(|area| Vec4::from((area.min, area.max)));
    combiner.placement.set([shown, valid, background.to_linear().to_vec4()]);
    combiner.placement.write_buffer(context.render_device(), &queue);
    let entries = BindGroupEntries::sequential((board, panels, &combiner.sampler, &combiner.placement));
    let layout = pipelines.get_bind_group_layout(&combiner.layout);
    let group = context.render_device().create_bind_group(None, &layout, &entries);

    let Some(window) = target.out_texture_color_attachment(Some(background.to_linear())) else { return };
    let whole = URect::new(0, 0, window.view.texture().width(), window.view.texture().height());
    let pass = RenderPassDescriptor { color_attachments: &[Some(window)], ..default() };
    let mut pass = context.command_encoder().begin_render_pass(&pass);
    let Some((_, [board_only, with_panels])) = combiner.pipelines else { return };
    pass.set_bind_group(0, &group, &[]);
    let free = whole.intersect(layers.uncovered);
    let [left, right, above, below] = beside(whole, free);
    let between = URect { min: free.min.with_y(0), max: free.max.with_y(whole.max.y) };
    let covered = [left, right, above.intersect(between), below.intersect(between)].map(|part| (with_panels, part));
    for (pipeline, part) in covered.into_iter().chain([(board_only, free)]).filter(|(_, part)| !part.is_empty()) {
        let Some(pipeline) = pipelines.get_render_pipeline(pipeline) else { continue };
        pass.set_pipeline(pipeline);
        pass.set_scissor_rect(part.min.x, part.min.y, part.width(), part.height());
        pass.draw(0..3, 0..1);
    }
}
