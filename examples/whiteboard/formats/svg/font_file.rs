//! Cuts a TrueType font down to some letters. The others keep their numbers, but lose their outlines.

use crate::drawing::fonts::Face;
use skrifa::{
    FontRef, GlyphId, Tag,
    raw::{TableProvider, tables::glyf::Glyph},
};
use std::collections::BTreeSet;

/// Where the table `head` says whether `loca` has long offsets.
pub const LONG_OFFSETS_AT: usize = 51;

/// Returns `None` if the font hasn't arrived.
pub fn with_letters(face: Face, letters: &BTreeSet<char>) -> Option<Vec<u8>> {
    let file = face.file().bytes()?;
    // These scripts replace letters by other glyphs, and their fonts are small.
    if matches!(face, Face::Arabic | Face::Hebrew | Face::Devanagari | Face::Thai) {
        return Some(file.to_vec());
    }
    let font = FontRef::new(file).ok()?;
    let table = |tag: &[u8; 4]| Some(font.table_data(Tag::new(tag))?.as_bytes().to_vec());
    let glyphs: Vec<_> = letters.iter().filter_map(|letter| Some((*letter, face.glyph(*letter)?))).collect();
    let (outlines, offsets) = outlines(&font, glyphs.iter().map(|(_, glyph)| *glyph).collect())?;
    let mut head = table(b"head")?;
    *head.get_mut(LONG_OFFSETS_AT)? = 1;
    let changed = [(b"cmap", character_map(&glyphs)), (b"glyf", outlines), (b"head", head), (b"loca", offsets)];
    let same = [b"OS/2", b"hhea", b"hmtx", b"maxp", b"name", b"post"].map(|tag| Some((tag, table(tag)?)));
    Some(assemble(changed.into_iter().chain(same.into_iter().flatten()).collect()))
}

/// Returns the tables `glyf` and `loca`.
fn outlines(font: &FontRef, mut needed: Vec<GlyphId>) -> Option<(Vec<u8>, Vec<u8>)> {
    let (all, places, mut kept) = (font.glyf().ok()?, font.loca(None).ok()?, BTreeSet::from([0]));
    while let Some(glyph) = needed.pop() {
        if kept.insert(glyph.to_u32() as usize)
            && let Ok(Some(Glyph::Composite(parts))) = places.get_glyf(glyph, &all)
        {
            needed.extend(parts.components().map(|part| GlyphId::from(part.glyph)));
        }
    }
    let (all, mut outlines, mut offsets) = (font.table_data(Tag::new(b"glyf"))?.as_bytes(), Vec::new(), vec![0; 4]);
    for glyph in 0..places.len() {
        if kept.contains(&glyph) {
            outlines.extend(all.get(places.get_raw(glyph)? as usize..places.get_raw(glyph + 1)? as usize)?);
        }
        offsets.extend((outlines.len() as u32).to_be_bytes());
    }
    // Browsers refuse an empty table.
    outlines.push(0);
    Some((outlines, offsets))
}

/// Returns the table `cmap`, with one list in format 12 for all of Unicode.
pub fn character_map(glyphs: &[(char, GlyphId)]) -> Vec<u8> {
    let count = glyphs.len() as u32;
    let header = [1, 3 << 16 | 10, 12, 12 << 16, 16 + 12 * count, 0, count];
    let ranges = glyphs.iter().flat_map(|(letter, glyph)| [u32::from(*letter), u32::from(*letter), glyph.to_u32()]);
    header.into_iter().chain(ranges).flat_map(u32::to_be_bytes).collect()
}

pub fn assemble(mut tables: Vec<(&[u8; 4], Vec<u8>)>) -> Vec<u8> {
    tables.sort();
    let (count, steps) = (tables.len() as u16, tables.len().ilog2() as u16);
    let header = [1, 0, count, 16 << steps, steps, 16 * count - (16 << steps)];
    let (mut directory, mut data): (Vec<_>, Vec<u8>) =
        (header.into_iter().flat_map(u16::to_be_bytes).collect(), Vec::new());
    for (tag, mut table) in tables {
        let (offset, length) = (12 + 16 * u32::from(count) + data.len() as u32, table.len() as u32);
        table.resize(table.len().next_multiple_of(4), 0);
        let sum = table.as_chunks().0.iter().fold(0_u32, |sum, word| sum.wrapping_add(u32::from_be_bytes(*word)));
        directory.extend([u32::from_be_bytes(*tag), sum, offset, length].into_iter().flat_map(u32::to_be_bytes));
        data.extend(table);
    }
    [directory, data].concat()
}
