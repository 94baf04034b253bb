//! Turns elements into triangles and measures them, for the window and for saved pictures alike.

pub mod brush;
pub mod clip;
pub mod coarse;
pub mod detail;
pub mod fit;
pub mod fonts;
mod hatching;
mod heads;
pub mod hit;
pub mod letters;
mod line_style;
pub mod marks;
pub mod paint;
pub mod paper;
mod polyline;
mod reading_order;
pub mod tessellation;
#[cfg(test)]
mod tests;
pub mod theme;

pub use fit::{FRAME_COLOR, FRAME_NAME, FRAME_TEXT_PX, font_size};
pub use paint::{Layer, bounds, triangles};
pub use reading_order::in_reading_order;
pub use tessellation::Triangles;
