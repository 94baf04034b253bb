//! The material that everything on the board is drawn with, and the meshes that it draws.
//!
//! Each corner of a triangle has its depth, and its colours in both themes. So the order of the stack doesn't depend on
//! who shares a mesh, and another theme changes no meshes. An element's own triangles have the same depth, and only the
//! first one at a place is drawn: a translucent line that crosses itself has an even tone.

use super::{depth::Depth, footprint::Footprint};
use crate::drawing::{Triangles, letters::Stems, theme::Theme};
use bevy::{
    asset::{RenderAssetUsages, uuid_handle},
    mesh::{
        Indices, MeshVertexAttribute, MeshVertexBufferLayoutRef, PrimitiveTopology, VertexAttributeValues, VertexFormat,
    },
    prelude::*,
    render::render_resource::{
        AsBindGroup, BlendComponent, BlendFactor, BlendState, CompareFunction, RenderPipelineDescriptor,
        SpecializedMeshPipelineError,
    },
    shader::ShaderRef,
    sprite_render::{AlphaMode2d, Material2d, Material2dKey, Material2dPipeline, Material2dPlugin},
};

const SHADER: Handle<Shader> = uuid_handle!("6a1f3c0e-52d7-4d6b-9d0a-1b7c8e4f2a93");
/// The colours in the light theme, with the opacity. Both colours are encoded as on screen, for which eight bits suffice.
const LIGHT: MeshVertexAttribute = MeshVertexAttribute::new("LightColor", 0x71_0001, VertexFormat::Unorm8x4);
/// The colours in the dark theme, with the [`stem_code`].
const DARK: MeshVertexAttribute = MeshVertexAttribute::new("DarkColor", 0x71_0002, VertexFormat::Unorm8x4);
/// The code of a corner that never moves.
const NO_STEM: u8 = 4;
/// The maximum number of areas that keep the light theme. `ink.wesl` has twice this number.
pub const LIGHT_AREAS_MAX: usize = 500;

pub struct InkPlugin;

impl Plugin for InkPlugin {
    fn build(&self, app: &mut App) {
        let shader = Shader::from_wesl(include_str!("ink.wesl"), "ink.wesl");
        if let Err(error) = app.world_mut().resource_mut::<Assets<Shader>>().insert(&SHADER, shader) {
            error!("the shader can't be added: {error}");
        }
        app.add_plugins(Material2dPlugin::<Ink>::default()).init_resource::<Inks>();
    }
}

/// How ink mixes with what lies beneath it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Blending {
    Opaque,
    Translucent,
    /// Multiplies, so that print stays dark. The renderer mixes in linear light, where translucent ink would wash it out.
    Highlight,
}

#[derive(Asset, TypePath, AsBindGroup, Clone, Debug)]
#[bind_group_data(Blending)]
pub struct Ink {
    /// Whether to draw the colours of the dark theme, as zero or one, and the number of light areas. Browsers need 16 bytes.
    #[uniform(0)]
    theme: Vec4,
    /// Two entries for each: its middle and half of its size, and then the direction of its width. In the mesh's coordinates.
    #[uniform(0)]
    light_areas: [Vec4; 2 * LIGHT_AREAS_MAX],
    blending: Blending,
}

impl From<&Ink> for Blending {
    fn from(ink: &Ink) -> Self {
        ink.blending
    }
}

impl Material2d for Ink {
    fn vertex_shader() -> ShaderRef {
        SHADER.into()
    }

    fn fragment_shader() -> ShaderRef {
        SHADER.into()
    }

    fn alpha_mode(&self) -> AlphaMode2d {
        if self.blending == Blending::Opaque { AlphaMode2d::Opaque } else { AlphaMode2d::Blend }
    }

    fn specialize(
        _: &Material2dPipeline,
        descriptor: &mut RenderPipelineDescriptor,
        layout: &MeshVertexBufferLayoutRef,
        key: Material2dKey<Self>,
    ) -> Result<(), SpecializedMeshPipelineError> {
        let attributes = [Mesh::ATTRIBUTE_POSITION, LIGHT, DARK];
        let attributes = [0, 1, 2].map(|location| attributes[location].at_shader_location(location as u32));
        descriptor.vertex.buffers = vec![layout.0.get_layout(&attributes)?];
        if descriptor.multisample.count == 1 {
            descriptor.vertex.shader_defs.push("ALIASED".into());
        }
        if let Some(fragment) = descriptor.fragment.as_mut().filter(|_| key.bind_group_data == Blending::Highlight) {
            descriptor.vertex.shader_defs.push("HIGHLIGHT".into());
            let color = BlendComponent { src_factor: BlendFactor::SrcAlpha, dst_factor: BlendFactor::Src, ..default() };
            for target in fragment.targets.iter_mut().flatten() {
                target.blend = Some(BlendState { color, alpha: BlendComponent::OVER });
            }
        }
        if let Some(depth) = &mut descriptor.depth_stencil {
            depth.depth_write_enabled = Some(true);
            depth.depth_compare = Some(CompareFunction::Greater);
        }
        Ok(())
    }
}

/// The materials that all elements share, in the order of [`Blending`].
#[derive(Resource)]
pub struct Inks([Handle<Ink>; 3]);

impl FromWorld for Inks {
    fn from_world(world: &mut World) -> Self {
        let mut inks = world.resource_mut::<Assets<Ink>>();
        Self([Blending::Opaque, Blending::Translucent, Blending::Highlight].map(|blending| {
            inks.add(Ink { theme: Vec4::ZERO, light_areas: [Vec4::ZERO; 2 * LIGHT_AREAS_MAX], blending })
        }))
    }
}

impl Inks {
    pub fn get(&self, blending: Blending) -> MeshMaterial2d<Ink> {
        MeshMaterial2d(self.0[blending as usize].clone())
    }

    /// `light_areas` are in board pixels, each with the angle by which it is turned.
    pub fn set_theme(&self, is_dark: bool, light_areas: &[(Rect, f32)], materials: &mut Assets<Ink>) {
        let theme = Vec4::new(is_dark.into(), light_areas.len() as f32, 0.0, 0.0);
        let entries = light_areas.iter().flat_map(|(area, angle)| {
            let half = area.half_size();
            [
                Vec4::new(area.center().x, -area.center().y, half.x, half.y),
                Vec4::new(angle.cos(), -angle.sin(), 0.0, 0.0),
            ]
        });
        let entries: Vec<Vec4> = entries.collect();
        for ink in &self.0 {
            if materials.get(ink).is_some_and(|ink| ink.theme != theme || !ink.light_areas.starts_with(&entries))
                && let Some(mut ink) = materials.get_mut(ink)
            {
                ink.theme = theme;
                ink.light_areas[..entries.len()].copy_from_slice(&entries);
            }
        }
    }
}

/// A colour in both themes.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Shade {
    light: [u8; 4],
    dark: [u8; 4],
}

impl Shade {
    pub fn new(color: impl Fn(Theme) -> Color, opacity: f32) -> Self {
        let [light, dark] = [Theme::Light, Theme::Dark].map(|theme| color(theme).to_srgba());
        let [red, green, blue] = dark.to_u8_array_no_alpha();
        Self { light: light.with_alpha(opacity).to_u8_array(), dark: [red, green, blue, NO_STEM] }
    }
}

/// Returns a function that packs the width of stems and a corner's outward direction into a byte, because the meshes have
/// one to spare. There are 28 widths, five for each doubling from a quarter of a board pixel, and nine directions.
fn stem_code(width: f32) -> impl Fn([i8; 2]) -> u8 {
    let class = ((width / 0.25).log2() * 5.0).clamp(0.0, 27.0) as u8;
    // In meshes, `y` grows upwards.
    move |[x, y]| 9 * class + (3 * (1 - y) + 1 + x) as u8
}

/// Collects the triangles of a mesh.
#[derive(Default)]
pub struct InkMesh {
    /// Where the mesh lies, in board pixels. Its corners are relative to this point.
    pub origin: Vec2,
    positions: Vec<[f32; 3]>,
    light: Vec<[u8; 4]>,
    dark: Vec<[u8; 4]>,
    indices: Vec<u32>,
}

impl InkMesh {
    pub fn at(origin: Vec2) -> Self {
        Self { origin, ..Self::default() }
    }

    /// Adds triangles in board pixels. Of two at the same depth, the one that was added first covers the other.
    pub fn add(&mut self, triangles: &Triangles, shade: Shade, depth: Depth) {
        let first = self.positions.len() as u32;
        let place = |[x, y]: &[f32; 2]| [x - self.origin.x, self.origin.y - y, depth.0];
        self.positions.extend(triangles.vertices.iter().map(place));
        self.light.resize(self.positions.len(), shade.light);
        self.dark.resize(self.positions.len(), shade.dark);
        self.indices.extend(triangles.indices.iter().map(|index| first + index));
    }

    /// Lets the shader thicken the letters that were added last.
    pub fn add_stems(&mut self, stems: &Stems) {
        let code = stem_code(stems.width);
        let corners = self.dark.iter_mut().rev().zip(stems.outwards.iter().rev());
        corners.for_each(|(dark, outward)| dark[3] = code(*outward));
    }

    pub fn is_empty(&self) -> bool {
        self.indices.is_empty()
    }

    /// Returns the number of corners.
    pub fn len(&self) -> usize {
        self.positions.len()
    }

    pub fn footprint(&self) -> Footprint {
        let area = self.positions.iter().fold(Rect::EMPTY, |area, [x, y, _]| area.union_point(Vec2::new(*x, -y)));
        Footprint { area, triangles: self.indices.len() / 3 }.moved(self.origin)
    }

    /// Returns where to put the mesh. Translucent meshes are drawn in the order of their depths.
    pub fn place(&self, depth: Depth) -> Transform {
        Transform::from_xyz(self.origin.x, -self.origin.y, depth.0)
    }

    /// Returns the mesh, which only the renderer keeps.
    pub fn finish(self) -> Mesh {
        let indices = if self.positions.len() <= usize::from(u16::MAX) {
            Indices::U16(self.indices.into_iter().map(|index| index as u16).collect())
        } else {
            Indices::U32(self.indices)
        };
        Mesh::new(PrimitiveTopology::TriangleList, RenderAssetUsages::RENDER_WORLD)
            .with_inserted_attribute(Mesh::ATTRIBUTE_POSITION, self.positions)
            .with_inserted_attribute(LIGHT, VertexAttributeValues::Unorm8x4(self.light))
            .with_inserted_attribute(DARK, VertexAttributeValues::Unorm8x4(self.dark))
            .with_inserted_indices(indices)
    }
}
