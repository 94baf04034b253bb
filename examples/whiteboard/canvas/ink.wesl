import bevy_sprite_render::mesh2d::{
    functions::{get_world_from_local, mesh2d_position_local_to_clip},
    view_bindings::view,
};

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
    // The colour in the chosen theme, and in the light one.
    @location(0) color: vec4<f32>,
    @location(1) light: vec3<f32>,
    @location(2) on_board: vec2<f32>,
}

// See `Ink` in `ink.rs`.
struct Ink {
    theme: vec4<f32>,
    light_areas: array<vec4<f32>, 1000>,
}

@group(constants::MATERIAL_BIND_GROUP) @binding(0) var<uniform> ink: Ink;

@vertex
fn vertex(vertex: Vertex) -> Corner {
    var place = vec4(vertex.position.xy, 0.0, 1.0);
    @if(ALIASED)
    place += vec4(thickening(vertex.dark.a), 0.0, 0.0);
    let world_from_local = get_world_from_local(vertex.instance);
    let clip = mesh2d_position_local_to_clip(world_from_local, place);
    let color = mix(vertex.light.rgb, vertex.dark.rgb, ink.theme.x);
    var corner: Corner;
    // The camera's matrix would round the depth.
    corner.position = vec4(clip.xy, vertex.position.z, 1.0);
    corner.color = vec4(linear(color), vertex.light.a);
    corner.light = linear(vertex.light.rgb);
    @if(HIGHLIGHT) {
        corner.color = highlight(vertex.light);
        corner.light = corner.color.rgb;
    }
    corner.on_board = (world_from_local * place).xy;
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

// Returns a factor for what lies beneath, and the share of that factor to add. White and black then come out about as
// they do in exports, which mix the encoded colours.
fn highlight(encoded: vec4<f32>) -> vec4<f32> {
    let on_white = linear(mix(vec3(1.0), encoded.rgb, encoded.a));
    let on_black = linear(encoded.rgb * encoded.a);
    let share = min(dot(on_black, vec3(1.0)) / max(dot(on_white - on_black, vec3(1.0)), 0.001), 1.0);
    return vec4(on_white / (1.0 + share), share);
}

@fragment
fn fragment(corner: Corner) -> @location(0) vec4<f32> {
    for (var index = 0; index < i32(ink.theme.y); index++) {
        let area = ink.light_areas[2 * index];
        let across = ink.light_areas[2 * index + 1].xy;
        let offset = corner.on_board - area.xy;
        let upright = vec2(dot(offset, across), dot(offset, vec2(-across.y, across.x)));
        if all(abs(upright) <= area.zw) {
            return vec4(corner.light, corner.color.a);
        }
    }
    return corner.color;
}
