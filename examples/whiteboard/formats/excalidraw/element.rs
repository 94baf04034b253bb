//! Turns one of Excalidraw's elements into the nearest thing on the board.

use super::{
    lines,
    style::{self, ACROSS, number},
};
use crate::{
    board::{Align, Area, Content, Drawn, LineStyle, Look, ShapeKind, Typeface, steps},
    drawing::{FRAME_COLOR, FRAME_NAME, FRAME_TEXT_PX, letters::Font},
    formats::json::Object,
};
use bevy::math::{Rot2, Vec2};

/// Returns what an element is on the board: one thing, or the pieces of a long stroke. Pictures are placeholders.
pub fn drawn(element: &Object) -> Option<Vec<Drawn>> {
    let shape = |kind| Drawn::shape(kind, area(element)?, style::look(element, 1.0), None).ok();
    let drawn = match &*element.text("type")? {
        "rectangle" | "embeddable" | "iframe" => shape(ShapeKind::Rectangle),
        "ellipse" => shape(ShapeKind::Ellipse),
        "diamond" => shape(ShapeKind::Diamond),
        "frame" | "magicframe" => frame(element),
        "text" => text(element),
        "line" | "draw" | "arrow" => return lines::line(element),
        "freedraw" => return lines::stroke(element),
        _ => placeholder(element),
    };
    drawn.map(|drawn| vec![drawn])
}

fn frame(element: &Object) -> Option<Drawn> {
    let look = Look { text_size: steps(FRAME_TEXT_PX), is_sketchy: false, ..style::look(element, 1.0) };
    let name = element.text("name").and_then(|name| Content::tidied(&name)).or_else(|| Content::tidied(FRAME_NAME));
    // Excalidraw draws every frame grey, but saves the usual colour of lines.
    let look = if matches!(look.color, style::INK | [0, 0, 0]) { Look { color: FRAME_COLOR, ..look } } else { look };
    Drawn::shape(ShapeKind::Frame, area(element)?, look, name).ok()
}

fn text(element: &Object) -> Option<Drawn> {
    let (area, look, typeface) = (area(element)?, style::look(element, 1.0), style::typeface(element));
    let Some(text) = element.text("text").and_then(|text| Content::tidied(&text)) else {
        // The board has no blank texts. An invisible box keeps this one for the file.
        return Drawn::shape(ShapeKind::Rectangle, area, Look { opacity: 0, ..look }, None).ok();
    };
    let align = ACROSS.read(element, "textAlign").unwrap_or(Align::Start);
    let look = Look {
        is_sketchy: typeface.kind() == Typeface::Hand,
        typeface: Some(typeface),
        text_align: Some(align).filter(|it| *it != Align::Start),
        ..look
    };
    // The file's box may have another size than its letters. Blank lines at the end are gone.
    let font_size = style::font_size(element);
    let size = Font::of(&look).measure(text.as_str()) * font_size;
    let lines = element.text("text")?.split('\n').count() as f32;
    let height = lines * font_size * number(element, "lineHeight", area.px().height() / lines / font_size);
    let used = height.min(area.px().height()) * text.as_str().split('\n').count() as f32 / lines;
    let used = if used > 0.0 { used } else { size.y };
    let free = (area.px().size() - Vec2::new(size.x, used)) / 2.0;
    let center = area.px().center() + Rot2::radians(area.angle()) * Vec2::new(side(align) * free.x, -free.y);
    let area = Area { turn: area.turn, ..Area::between(center - size / 2.0, center + size / 2.0)? };
    Drawn::shape(ShapeKind::Text, area, look, Some(text)).ok()
}

/// Returns -1 for the left or the top, 0 for the middle, and 1 for the right or the bottom.
pub fn side(align: Align) -> f32 {
    match align {
        Align::Start => -1.0,
        Align::Middle => 0.0,
        Align::End => 1.0,
    }
}

/// Returns a shape or an arrow with a text inside it, unless it can't have one.
pub fn labelled(shape: &Drawn, label: &Object) -> Option<Drawn> {
    // The board breaks only the labels of shapes into lines.
    let original = label.text("originalText").filter(|text| !shape.is_line() && !text.trim().is_empty());
    let text = Content::tidied(&original.or_else(|| label.text("text"))?)?;
    let is_free = shape.text.is_none() && !shape.is_frame();
    shape.styled(style::with_label(shape.look, label)).ok().filter(|_| is_free)?.saying(Some(text))
}

/// Returns a dashed box for something that the board can't show. Saved files still contain the original.
fn placeholder(element: &Object) -> Option<Drawn> {
    const GREY: [u8; 3] = [0x86, 0x8e, 0x96];
    let area = area(element).filter(|area| area.width != 0 || area.height != 0)?;
    Drawn::shape(ShapeKind::Rectangle, area, Look { line: LineStyle::Dashed, ..Look::plain(GREY, 8) }, None).ok()
}

pub fn picture(element: &Object) -> Option<Drawn> {
    let (area, mut scale) = (area(element)?, crate::formats::json::numbers(element.get("scale").unwrap_or_default()));
    let [x, y] = [scale.next(), scale.next()].map(|scale| scale.is_some_and(|scale| scale < 0.0));
    let area = if x { Area { x: area.x + area.width, width: -area.width, ..area } } else { area };
    let area = if y { Area { y: area.y + area.height, height: -area.height, ..area } } else { area };
    let opacity = number(element, "opacity", 100.0).clamp(0.0, 100.0) as u8;
    Drawn::picture(area, Look { opacity, ..Look::PICTURE }).ok()
}

fn area(element: &Object) -> Option<Area> {
    let [x, y, width, height] = ["x", "y", "width", "height"].map(|name| number(element, name, 0.0));
    Some(Area::between(Vec2::new(x, y), Vec2::new(x + width, y + height))?.turned_to(number(element, "angle", 0.0)))
}
