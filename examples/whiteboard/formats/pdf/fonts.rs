//! Writes texts that readers can search and copy, and embeds their glyphs.

use super::{file::File, paths::set_color, writer::turn};
use crate::{
    board::Drawn,
    drawing::{
        fonts::Face,
        letters::Letter,
        paint::{layout, text_color},
    },
};
use bevy::math::Vec2;
use pdf_writer::{
    Content, Name, Rect, Ref, Str, TextStr,
    types::{CidFontType, FontFlags, SystemInfo, UnicodeCmap},
};
use skrifa::{
    MetadataProvider,
    instance::{LocationRef, Size},
};
use std::collections::{BTreeMap, BTreeSet};
use subsetter::GlyphRemapper;

const IDENTITY: SystemInfo = SystemInfo { registry: Str(b"Adobe"), ordering: Str(b"Identity"), supplement: 0 };
/// The font size in which a document measures glyphs.
const UNITS: f32 = 1_000.0;

/// The codes of a font, from 1 on. A glyph gets one for each text that it stands for.
type Codes = BTreeMap<(u16, String), u16>;

#[derive(Default)]
pub struct Fonts(BTreeMap<Face, Codes>);

impl Fonts {
    /// Puts each glyph where the board has it.
    pub fn write(&mut self, content: &mut Content, drawn: &Drawn, hidden: &BTreeSet<usize>) {
        let Some(layout) = layout(drawn) else { return };
        if drawn.is_line() {
            turn(content, -drawn.area.angle(), layout.bounds().center());
        }
        set_color(content, text_color(drawn));
        content.begin_text();
        let size = layout.font_size();
        let mut face = None;
        for (_, cluster) in layout.clusters().enumerate().filter(|(number, _)| !hidden.contains(number)) {
            if let [(letter, at)] = cluster.glyphs[..] {
                self.show(content, &mut face, (letter, cluster.text), at, size);
                continue;
            }
            // Several glyphs stand for these letters. Readers ignore them, and take the text from a blank of the same width.
            content.begin_marked_content_with_properties(Name(b"Span")).properties().actual_text(TextStr(""));
            cluster.glyphs.iter().for_each(|(letter, at)| self.show(content, &mut face, (*letter, ""), *at, size));
            content.end_marked_content();
            let (blank, blank_width) = layout.blank();
            self.show(
                content,
                &mut face,
                (blank, cluster.text),
                cluster.start,
                size.with_x(cluster.width / blank_width),
            );
        }
        content.end_text();
    }

    /// `face` is the font that the content has chosen last.
    fn show(
        &mut self,
        content: &mut Content,
        face: &mut Option<Face>,
        (letter, text): (Letter, &str),
        at: Vec2,
        size: Vec2,
    ) {
        if face.replace(letter.face) != Some(letter.face) {
            content.set_font(Name(name(letter.face).as_bytes()), 1.0);
        }
        let codes = self.0.entry(letter.face).or_default();
        let next = (codes.len() + 1) as u16;
        let code = codes.entry((letter.glyph.to_u32() as u16, text.to_owned())).or_insert(next);
        content.set_text_matrix([size.x, 0.0, 0.0, -size.y, at.x, at.y]).show(Str(&code.to_be_bytes()));
    }

    /// Returns `None` if a font hasn't arrived, or has run out of codes.
    pub fn embed(&self, file: &mut File) -> Option<()> {
        self.0.iter().try_for_each(|(face, codes)| embed(file, *face, codes))
    }
}

/// Six letters and a plus sign mark a font that lacks some of its glyphs.
fn name(face: Face) -> String {
    format!("SUBSET+{}", face.name().replace(' ', ""))
}

fn embed(file: &mut File, face: Face, codes: &Codes) -> Option<()> {
    let count = usize::from(u16::try_from(codes.len() + 1).ok()?);
    let (mut kept, mut letters) = (GlyphRemapper::new(), UnicodeCmap::new(Name(b"Letters"), IDENTITY));
    let (mut glyphs, mut widths) = (vec![[0; 2]; count], vec![0.0; count]);
    let metrics = face.metrics().glyph_metrics(Size::new(UNITS), LocationRef::default());
    for ((glyph, text), code) in codes {
        glyphs[usize::from(*code)] = kept.remap(*glyph).to_be_bytes();
        widths[usize::from(*code)] = metrics.advance_width((*glyph).into()).unwrap_or(0.0);
        letters.pair_with_multiple(*code, if text.is_empty() { "\u{200b}" } else { text }.chars());
    }
    let outlines = subsetter::subset(face.request().bytes()?, 0, &kept).ok()?;
    let [outlines, glyphs, letters] =
        [&outlines[..], glyphs.as_flattened(), &letters.finish()].map(|it| file.stream(it));
    let name = name(face);
    let (outer, inner, name) = (file.resource("Font", &name), file.next(), Name(name.as_bytes()));
    let description = describe(file, face, name, outlines);
    file.pdf
        .type0_font(outer)
        .base_font(name)
        .encoding_predefined(Name(b"Identity-H"))
        .descendant_font(inner)
        .to_unicode(letters);
    let mut font = file.pdf.cid_font(inner);
    font.subtype(CidFontType::Type2).base_font(name).system_info(IDENTITY).font_descriptor(description);
    font.cid_to_gid_map_stream(glyphs).widths().consecutive(0, widths);
    Some(())
}

fn describe(file: &mut File, face: Face, name: Name, outlines: Ref) -> Ref {
    let (id, metrics) = (file.next(), face.metrics().metrics(Size::new(UNITS), LocationRef::default()));
    let mut font = file.pdf.font_descriptor(id);
    font.name(name).flags(FontFlags::SYMBOLIC).font_file2(outlines).italic_angle(0.0).stem_v(0.0);
    font.ascent(metrics.ascent).descent(metrics.descent).cap_height(metrics.cap_height.unwrap_or(metrics.ascent));
    font.bbox(Rect::new(0.0, metrics.descent, UNITS, metrics.ascent));
    id
}
