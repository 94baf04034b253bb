//! Turns elements into triangles and measures them, for the window and for saved pictures alike.

pub mod brush;
pub mod coarse;
pub mod detail;
pub mod fit;
pub mod fonts;
pub mod hit;
pub mod letters;
pub mod line_style;
pub mod paint;
pub mod tessellation;
pub mod theme;

pub use fit::{FRAME_TEXT_PX, font_size};
pub use paint::{Layer, triangles};
pub use tessellation::Triangles;
