#import bevy_sprite::mesh2d_functions::{get_world_from_local, mesh2d_position_local_to_clip}
#import bevy_sprite::mesh2d_view_bindings::view

struct Vertex {
    @builtin(instance_index) instance: u32,
    // The last coordinate is the depth.
    @location(0) position: vec3<f32>,
    @location(1) light: vec4<f32>,
    // The last number describes the stem of a letter.
    @location(2) dark: vec4<f32>,
}

struct Corner {
    @builtin(position) position: vec4<f32>,
    @location(0) color: vec4<f32>,
}

@group(#{MATERIAL_BIND_GROUP}) @binding(0) var<uniform> darkness: vec4<f32>;

@vertex
fn vertex(vertex: Vertex) -> Corner {
    var place = vec4(vertex.position.xy, 0.0, 1.0);
#ifdef ALIASED
    place += vec4(thickening(vertex.dark.a), 0.0, 0.0);
#endif
    let clip = mesh2d_position_local_to_clip(get_world_from_local(vertex.instance), place);
    let color = mix(vertex.light.rgb, vertex.dark.rgb, darkness.rgb);
    var corner: Corner;
    // The camera's matrix would round the depth.
    corner.position = vec4(clip.xy, vertex.position.z, 1.0);
    corner.color = vec4(linear(color), vertex.light.a);
    return corner;
}

// Returns how far to move a letter's corner, so that its stem is a pixel wide and can't fall between two pixels. A stem
// gets at most twice as wide. `stem_code` in `ink.rs` writes the code.
fn thickening(code: f32) -> vec2<f32> {
    let number = u32(code * 255.0 + 0.5);
    let outward = vec2(f32(number % 3u), f32(number / 3u % 3u)) - 1.0;
    let stem = 0.25 * exp2(f32(number / 9u) / 5.0);
    let pixel = 2.0 / (view.clip_from_view[0][0] * view.viewport.z);
    return outward * clamp(pixel - stem, 0.0, stem) / 2.0;
}

// Decodes sRGB.
fn linear(color: vec3<f32>) -> vec3<f32> {
    let dark = color / 12.92;
    let bright = pow((color + 0.055) / 1.055, vec3(2.4));
    return select(bright, dark, color <= vec3(0.04045));
}

@fragment
fn fragment(corner: Corner) -> @location(0) vec4<f32> {
    return corner.color;
}
