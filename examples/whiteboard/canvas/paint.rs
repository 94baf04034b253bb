//! Adds elements to meshes, in the colours of both themes.

use super::{
    depth::Depth,
    ink::{InkMesh, Shade},
};
use crate::{
    board::Drawn,
    drawing::{Layer, detail::Detail, paint::triangles_within, theme::Theme},
};

/// Adds an element to a mesh.
pub fn paint(mesh: &mut InkMesh, drawn: &Drawn, opacity: f32, depth: Depth, detail: Detail) {
    // At the same depth, what is added first covers the rest.
    for (triangles, layer) in triangles_within(drawn, detail.tolerance()).into_iter().rev() {
        let color = |theme: Theme| match layer {
            Layer::Fill(color) => theme.fill(color),
            Layer::Ink(color) => theme.ink(color),
            Layer::Faint(color, opacity) => theme.faint(theme.ink(color), opacity),
        };
        mesh.add(&triangles, Shade::new(color, opacity * drawn.look.opacity()), depth);
    }
}
