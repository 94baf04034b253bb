//! Adds elements to meshes, in the colours of both themes.

use super::{
    depth::Depth,
    ink::{Blending, InkMesh, Shade},
};
use crate::{
    board::{Drawn, Rgb},
    drawing::{
        detail::Detail,
        paint::{Painted, fill_opacity, layers},
        paper::Paper,
    },
};

/// Everything besides an element and its place in the stack that its triangles depend on.
#[derive(Clone, Copy, PartialEq)]
pub struct Setting {
    pub detail: Detail,
    pub background: Option<Rgb>,
}

/// Adds an element to a mesh.
pub fn paint(mesh: &mut InkMesh, drawn: &Drawn, opacity: f32, depth: Depth, Setting { detail, background }: Setting) {
    // At the same depth, what is added first covers the rest.
    for Painted { triangles, layer, stems } in layers(drawn, detail.tolerance()).into_iter().rev() {
        let color = |theme| Paper { theme, background }.color_of(layer);
        mesh.add(&triangles, Shade::new(color, opacity * drawn.look.opacity() * layer.opacity()), depth);
        stems.iter().for_each(|stems| mesh.add_stems(stems));
    }
}

/// Returns how an element mixes with what lies beneath it.
pub fn blending(drawn: &Drawn, opacity: f32) -> Blending {
    if drawn.is_highlight() {
        Blending::Highlight
    } else if opacity * drawn.look.opacity() * fill_opacity(drawn) < 1.0 {
        Blending::Translucent
    } else {
        Blending::Opaque
    }
}
