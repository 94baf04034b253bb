// Areas are two corners in texture coordinates. See `Cached`.
struct Placement {
    shown: vec4<f32>,
    valid: vec4<f32>,
    background: vec4<f32>,
}

// Software renderers take much longer to read a uniform for each pixel than to interpolate these.
struct Corner {
    @builtin(position) position: vec4<f32>,
    @location(0) in_panels: vec2<f32>,
    @location(1) in_board: vec2<f32>,
    // From -1 to 1 within the valid area.
    @location(2) in_valid: vec2<f32>,
    @location(3) background: vec3<f32>,
}

@group(0) @binding(0) var board: texture_2d<f32>;
@group(0) @binding(1) var panels: texture_2d<f32>;
@group(0) @binding(2) var nearest: sampler;
@group(0) @binding(3) var<uniform> placement: Placement;

// One triangle covers the window.
@vertex
fn vertex(@builtin(vertex_index) index: u32) -> Corner {
    let at = 2.0 * vec2(f32(index >> 1u), f32(index & 1u));
    let in_board = mix(placement.shown.xy, placement.shown.zw, at);
    let in_valid = 2.0 * (in_board - placement.valid.xy) / (placement.valid.zw - placement.valid.xy) - 1.0;
    return Corner(vec4(2.0 * at.x - 1.0, 1.0 - 2.0 * at.y, 0.0, 1.0), at, in_board, in_valid, placement.background.rgb);
}

fn below(corner: Corner) -> vec3<f32> {
    let is_valid = step(max(abs(corner.in_valid.x), abs(corner.in_valid.y)), 1.0);
    return mix(corner.background, textureSample(board, nearest, corner.in_board).rgb, is_valid);
}

@fragment
fn board_only(corner: Corner) -> @location(0) vec4<f32> {
    return vec4(below(corner), 1.0);
}

@fragment
fn with_panels(corner: Corner) -> @location(0) vec4<f32> {
    let above = textureSample(panels, nearest, corner.in_panels);
    return vec4(above.rgb + (1.0 - above.a) * below(corner), 1.0);
}
