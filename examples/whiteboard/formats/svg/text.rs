//! Writes texts, and embeds the letters that they need.

use super::font_file;
use crate::{
    board::Drawn,
    drawing::{
        fonts::Face,
        letters::Font,
        paint::{layout, text_color},
    },
    formats::colors::hex,
};
use base64::{Engine, engine::general_purpose::STANDARD};
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::{self, Write},
};

/// The letters that have been written in each font.
#[derive(Default)]
pub struct Letters(BTreeMap<Font, BTreeSet<char>>);

impl Letters {
    /// Each line states its length, so that it fits even in a program that ignores embedded fonts.
    pub fn write(&mut self, svg: &mut String, drawn: &Drawn, hidden: &BTreeSet<usize>) -> fmt::Result {
        let Some(layout) = layout(drawn) else { return Ok(()) };
        let (font, size, color) = (Font::of(&drawn.look), layout.font_size().y, hex(text_color(drawn)));
        write!(svg, r#"<g class="{}" font-size="{size:.2}" fill="{color}""#, class(font))?;
        if drawn.is_line() && drawn.area.turn != 0 {
            let (degrees, middle) = (-drawn.area.angle().to_degrees(), layout.bounds().center());
            write!(svg, r#" transform="rotate({degrees:.3} {} {})""#, middle.x, middle.y)?;
        }
        svg.push('>');
        for line in layout.lines_without(hidden).into_iter().filter(|line| !line.text.trim().is_empty()) {
            self.0.entry(font).or_default().extend(line.text.chars());
            let (x, direction) = match line.is_right_to_left {
                true => (line.left + line.width, r#" direction="rtl""#),
                false => (line.left, ""),
            };
            let (y, width) = (line.baseline, line.width);
            write!(svg, r#"<text x="{x:.1}" y="{y:.1}" textLength="{width:.1}" lengthAdjust="spacingAndGlyphs""#)?;
            write!(svg, "{direction}>{}</text>", escaped(&line.text))?;
        }
        write!(svg, "</g>")
    }

    pub fn write_fonts(&self, svg: &mut String) -> fmt::Result {
        let mut letters_of = BTreeMap::<Face, BTreeSet<char>>::new();
        write!(svg, "<style>text{{white-space:pre}}")?;
        for (font, letters) in &self.0 {
            let (faces, mut used) = (font.faces(), BTreeSet::new());
            for letter in letters {
                let Some(face) = faces.iter().find(|face| face.glyph(*letter).is_some()) else { continue };
                letters_of.entry(*face).or_default().insert(*letter);
                used.insert(*face);
            }
            let (faces, generic) = (faces.iter().filter(|face| used.contains(face)), generic_family(*font));
            let families: String = faces.map(|face| format!("'{}',", face.name())).collect();
            write!(svg, ".{}{{font-family:{families}{generic}}}", class(*font))?;
        }
        for (face, letters) in letters_of {
            let Some(file) = font_file::with_letters(face, &letters) else { continue };
            let (name, data) = (face.name(), STANDARD.encode(file));
            write!(svg, "\n@font-face{{font-family:'{name}';src:url(data:font/ttf;base64,{data})}}")?;
        }
        writeln!(svg, "</style>")
    }
}

fn class(font: Font) -> &'static str {
    if let Font::Excalidraw(face) = font { face.name() } else { generic_family(font) }
}

fn generic_family(font: Font) -> &'static str {
    match font.face() {
        Face::PatrickHand | Face::Excalifont | Face::Virgil => "cursive",
        Face::Mono | Face::Cascadia | Face::ComicShanns => "monospace",
        _ => "sans-serif",
    }
}

fn escaped(text: &str) -> String {
    // XML forbids these two, and texts on the board have no control characters.
    text.replace(['\u{fffe}', '\u{ffff}'], "").replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}
