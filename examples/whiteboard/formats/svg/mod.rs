//! Writes a board as an SVG image, with paths for lines and areas, and text for texts.

pub mod font_file;
mod path;
#[cfg(test)]
mod tests;
mod text;

use super::{Item, colors::hex, embedded, picture_file::media_type, visible_part};
use crate::{
    board::{Area, Drawn, Rgb},
    drawing::marks::{Mark, Pen, marks},
};
use base64::{Engine, engine::general_purpose::STANDARD};
use bevy::math::{Rect, Vec2};
use bytes::Bytes;
use std::fmt::{self, Write};

/// Returns an SVG image of a `view` of these elements, which are ordered from bottom to top. Without paper, it is transparent.
pub fn write(items: &[Item], view: Rect, paper: Option<Rgb>, scale: f32, drawing: Option<&str>) -> String {
    let mut image = Image::default();
    image.write(items, view, paper, scale, drawing).expect("a string takes any text");
    image.svg
}

#[derive(Default)]
struct Image {
    svg: String,
    /// The frames and pictures that have been defined. Their ids are their positions.
    clips: Vec<Area>,
    pictures: Vec<Bytes>,
    letters: text::Letters,
}

impl Image {
    fn write(
        &mut self,
        items: &[Item],
        view: Rect,
        paper: Option<Rgb>,
        scale: f32,
        drawing: Option<&str>,
    ) -> fmt::Result {
        let (Vec2 { x, y }, Vec2 { x: width, y: height }) = (view.min, view.size());
        let (across, down) = (width * scale, height * scale);
        writeln!(
            self.svg,
            "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"{across:.2}\" height=\"{down:.2}\" \
             viewBox=\"{x:.2} {y:.2} {width:.2} {height:.2}\" stroke-linecap=\"round\" stroke-linejoin=\"round\" \
             fill=\"none\" fill-rule=\"evenodd\">"
        )?;
        self.svg.extend(drawing.map(embedded::svg_metadata));
        if let Some(color) = paper.map(hex) {
            writeln!(self.svg, r#"<rect x="{x:.2}" y="{y:.2}" width="100%" height="100%" fill="{color}"/>"#)?;
        }
        items.iter().try_for_each(|item| self.element(item))?;
        self.letters.write_fonts(&mut self.svg)?;
        writeln!(self.svg, "</svg>")
    }

    fn element(&mut self, Item { drawn, picture, fields, hidden_letters, .. }: &Item) -> fmt::Result {
        let groups = self.open_groups(drawn)?;
        if let Some(file) = picture {
            self.picture(drawn.area, file, fields.as_ref().and_then(visible_part))?;
        }
        marks(drawn).iter().try_for_each(|mark| self.mark(mark))?;
        if !drawn.line.pressures().is_empty() {
            let (color, outline) = (hex(drawn.look.color), path::around(&drawn.line));
            write!(self.svg, r#"<path fill="{color}" fill-rule="nonzero" d="{outline}"/>"#)?;
        }
        self.letters.write(&mut self.svg, drawn, hidden_letters)?;
        writeln!(self.svg, "{}", "</g>".repeat(groups))
    }

    /// Returns the number of groups that clip, fade and turn an element.
    fn open_groups(&mut self, Drawn { area, look, clip, .. }: &Drawn) -> Result<usize, fmt::Error> {
        let mut groups = Vec::new();
        if let Some(frame) = *clip {
            if self.clips.last() != Some(&frame) {
                self.clips.push(frame);
                let (Vec2 { x, y }, Vec2 { x: width, y: height }) = (frame.px().min, frame.px().size());
                let shape = format!(r#"<rect x="{x}" y="{y}" width="{width}" height="{height}"/>"#);
                write!(self.svg, r#"<clipPath id="frame{}">{shape}</clipPath>"#, self.clips.len())?;
            }
            groups.push(format!(r#"clip-path="url(#frame{})""#, self.clips.len()));
        }
        if look.opacity() < 1.0 {
            groups.push(format!(r#"opacity="{}""#, look.opacity()));
        }
        if area.turn != 0 {
            let (degrees, Vec2 { x, y }) = (area.angle().to_degrees(), area.px().center());
            groups.push(format!(r#"transform="rotate({degrees:.3} {x} {y})""#));
        }
        groups.iter().try_for_each(|group| write!(self.svg, "<g {group}>"))?;
        Ok(groups.len())
    }

    fn mark(&mut self, Mark { path, color, opacity, pen }: &Mark) -> fmt::Result {
        match pen {
            None => write!(self.svg, r#"<path fill="{}""#, hex(*color))?,
            Some(Pen { width, .. }) => write!(self.svg, r#"<path stroke="{}" stroke-width="{width}""#, hex(*color))?,
        }
        if let Some((dash, gap)) = pen.as_ref().and_then(|pen| pen.dashes) {
            write!(self.svg, r#" stroke-dasharray="{dash:.3} {gap:.3}""#)?;
        }
        if *opacity < 1.0 {
            write!(self.svg, r#" opacity="{opacity:.2}""#)?;
        }
        write!(self.svg, r#" d="{}"/>"#, path::along(path))
    }

    /// Writes the visible part of a picture, which is mirrored if its area has negative lengths.
    fn picture(&mut self, area: Area, file: &Bytes, part: Option<Rect>) -> fmt::Result {
        let known = self.pictures.iter().position(|known| known.as_ptr() == file.as_ptr() || known == file);
        let number = known.unwrap_or(self.pictures.len());
        if known.is_none() {
            self.pictures.push(file.clone());
            let (kind, data) = (media_type(file), STANDARD.encode(file));
            let size = r#"width="1000" height="1000" preserveAspectRatio="none""#;
            write!(self.svg, r#"<defs><image id="picture{number}" {size} href="data:{kind};base64,{data}"/></defs>"#)?;
        }
        let (from, to) = area.corners();
        let (size, mirrored) = ((to - from).abs(), (to - from).signum());
        let part = part.unwrap_or(Rect::new(0.0, 0.0, 1.0, 1.0));
        let [x, y, width, height] = [part.min.x, part.min.y, part.width(), part.height()].map(|share| share * 1000.0);
        write!(
            self.svg,
            "<g transform=\"translate({} {}) scale({} {})\"><svg width=\"{}\" height=\"{}\" \
             viewBox=\"{x} {y} {width} {height}\" preserveAspectRatio=\"none\"><use href=\"#picture{number}\"/></svg></g>",
            from.x, from.y, mirrored.x, mirrored.y, size.x, size.y,
        )
    }
}
