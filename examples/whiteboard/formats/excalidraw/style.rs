//! Excalidraw's names for the parts of a look.

use crate::{
    board::{Align, Bends, FillStyle, Head, LineStyle, Look, Rgb, STEPS_PER_PX, Typeface, steps},
    formats::{Item, colors::css_color, json::Object},
};

/// The colour of a transparent line around nothing. People can still find it.
const FAINT: Rgb = [0xe9, 0xec, 0xef];
pub const INK: Rgb = [0x1e; 3];
/// The widest line, in grid steps.
const WIDTH_MAX: f32 = 2_000.0;

/// Values with their names. Of several names for a value, the first one is written.
pub struct Table<T: 'static>(&'static [(&'static str, T)]);

pub const LINES: Table<LineStyle> =
    Table(&[("solid", LineStyle::Solid), ("dashed", LineStyle::Dashed), ("dotted", LineStyle::Dotted)]);
pub const FILLS: Table<FillStyle> = Table(&[
    ("solid", FillStyle::Solid),
    ("hachure", FillStyle::Hachure),
    ("cross-hatch", FillStyle::CrossHatch),
    ("zigzag", FillStyle::Zigzag),
]);
pub const ACROSS: Table<Align> = Table(&[("left", Align::Start), ("center", Align::Middle), ("right", Align::End)]);
pub const DOWN: Table<Align> = Table(&[("top", Align::Start), ("middle", Align::Middle), ("bottom", Align::End)]);
/// The fonts of stored boards, which Excalidraw lacks, and the field in which saved texts name them.
const STORED_FONTS: Table<Typeface> =
    Table(&[("hand", Typeface::Hand), ("sans", Typeface::Sans), ("mono", Typeface::Mono)]);
const STORED_FONT: &str = "boardFont";
pub const HEADS: Table<Head> = Table(&[
    ("arrow", Head::Arrow),
    ("triangle", Head::Triangle),
    ("triangle_outline", Head::HollowTriangle),
    ("circle", Head::Dot),
    ("dot", Head::Dot),
    ("circle_outline", Head::Circle),
    ("bar", Head::Bar),
    ("diamond", Head::Diamond),
    ("diamond_outline", Head::HollowDiamond),
    ("crowfoot_one", Head::One),
    ("crowfoot_many", Head::Many),
    ("crowfoot_one_or_many", Head::OneOrMany),
    ("cardinality_one", Head::One),
    ("cardinality_many", Head::Many),
    ("cardinality_one_or_many", Head::OneOrMany),
]);

impl<T: Copy + PartialEq> Table<T> {
    pub fn read(&self, element: &Object, field: &str) -> Option<T> {
        let name = element.text(field)?;
        self.0.iter().find(|(known, _)| *known == name).map(|(_, value)| *value)
    }

    pub fn name(&self, value: T) -> Option<&'static str> {
        self.0.iter().find(|(_, known)| *known == value).map(|(name, _)| *name)
    }
}

/// Returns a colour that isn't transparent, and its opacity in percent.
pub fn color(element: &Object, field: &str) -> Option<(Rgb, u8)> {
    let (color, alpha) = css_color(&element.text(field)?)?;
    (alpha > 0).then_some((color, (u16::from(alpha) * 100).div_ceil(255) as u8))
}

pub fn is_transparent(element: &Object, field: &str) -> bool {
    element.text(field).and_then(|color| css_color(&color)).is_some_and(|(_, alpha)| alpha == 0)
}

/// Returns the look of an element whose line is `widening` times as wide as the file says.
pub fn look(element: &Object, widening: f32) -> Look {
    let line = color(element, "strokeColor");
    // A browser's canvas ignores a colour that it can't read, and goes on filling with black.
    let is_invalid = element.text("backgroundColor").is_some_and(|fill| !fill.is_empty() && css_color(&fill).is_none());
    let fill = if is_invalid { Some(([0; 3], 100)) } else { color(element, "backgroundColor") };
    let width = number(element, "strokeWidth", 2.0) * widening * STEPS_PER_PX;
    let plain = match line {
        // Every shape has a line, but the thinnest one is hardly visible.
        None if is_transparent(element, "strokeColor") => Look::plain(fill.map_or(FAINT, |(color, _)| color), 1),
        _ => Look::plain(line.map_or(INK, |(color, _)| color), width.round().clamp(1.0, WIDTH_MAX) as u16),
    };
    let line_opacity = line.filter(|_| fill.is_none()).map_or(100, |(_, opacity)| opacity);
    Look {
        fill: fill.map(|(color, _)| color),
        fill_opacity: fill.map_or(100, |(_, opacity)| opacity),
        fill_style: FILLS.read(element, "fillStyle").unwrap_or(FillStyle::Solid),
        opacity: (number(element, "opacity", 100.0).clamp(0.0, 100.0) * f32::from(line_opacity) / 100.0) as u8,
        line: LINES.read(element, "strokeStyle").unwrap_or_default(),
        is_sketchy: number(element, "roughness", 1.0) > 0.0,
        has_sharp_corners: element.says("type", "rectangle") && !is_round(element),
        bends: (element.says("type", "diamond") && is_round(element)).then_some(Bends::RoundCorners),
        typeface: Some(Typeface::Matching),
        ..plain
    }
}

/// Files from before 2023 have `strokeSharpness` instead of `roundness`.
pub fn is_round(element: &Object) -> bool {
    element.present("roundness").is_some() || element.says("strokeSharpness", "round")
}

/// Returns the look of a shape with this text inside it.
pub fn with_label(look: Look, label: &Object) -> Look {
    Look {
        text_size: steps(font_size(label)),
        text_align: Some(ACROSS.read(label, "textAlign").unwrap_or(Align::Middle)).filter(|it| *it != Align::Middle),
        vertical_align: DOWN.read(label, "verticalAlign").unwrap_or(Align::Middle),
        label_color: Some(color(label, "strokeColor").map_or(INK, |(color, _)| color)).filter(|it| *it != look.color),
        typeface: Some(typeface(label)),
        ..look
    }
}

/// The earliest files have a `font`, such as `20px Virgil`, instead of a size and a family.
pub fn font_size(text: &Object) -> f32 {
    let earliest = || text.text("font")?.split_once("px")?.0.parse().ok().filter(|size: &f64| size.is_finite());
    (text.number("fontSize").or_else(earliest).unwrap_or(20.0) as f32).clamp(1.0, 2_000.0)
}

/// Lets a text that was written in one of the [`STORED_FONTS`] look the same when its file is opened again.
pub fn note_stored_font(text: &mut Object, item: &Item) {
    let is_ours = text.says("type", "text") && (item.fields.is_none() || text.get(STORED_FONT).is_some());
    match STORED_FONTS.name(item.drawn.look.shown_typeface()).filter(|_| is_ours) {
        Some(name) => text.set(STORED_FONT, name),
        None => text.retain(|name| name != STORED_FONT),
    }
}

pub fn typeface(text: &Object) -> Typeface {
    // Somebody may have chosen another font in Excalidraw.
    if let Some(stored) = STORED_FONTS.read(text, STORED_FONT)
        && text.number("fontFamily") == Some(family(stored).0.into())
    {
        return stored;
    }
    match text.number("fontFamily").map(|family| family as u32) {
        None | Some(1) => Typeface::Virgil,
        Some(2 | 9) => Typeface::Helvetica,
        Some(3) => Typeface::Cascadia,
        Some(5) => Typeface::Excalifont,
        Some(7) => Typeface::LilitaOne,
        Some(8) => Typeface::ComicShanns,
        Some(_) => Typeface::Nunito,
    }
}

/// Returns the number of Excalidraw's font that looks most like the board's, and how much wider its letters can be.
pub fn family(typeface: Typeface) -> (u8, f32) {
    match typeface {
        Typeface::Hand => (5, 1.5),
        Typeface::Sans => (6, 1.1),
        Typeface::Virgil => (1, 1.0),
        Typeface::Helvetica => (2, 1.0),
        Typeface::Mono | Typeface::Cascadia => (3, 1.0),
        Typeface::Excalifont => (5, 1.0),
        Typeface::Nunito | Typeface::Matching => (6, 1.0),
        Typeface::LilitaOne => (7, 1.0),
        Typeface::ComicShanns => (8, 1.0),
    }
}

pub fn number(element: &Object, name: &str, default: f32) -> f32 {
    element.number(name).map_or(default, |number| number as f32)
}
