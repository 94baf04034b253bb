//! Finds what looks different on the board than in Excalidraw, so that people aren't left to discover it.

use super::read::{color, is_handwriting, is_transparent};
use crate::{
    board::{Drawn, Kind, Look, ShapeKind, TEXT_BYTES_MAX},
    drawing::letters::Font,
};
use serde_json::Value;

/// Something that the board can't show.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Difference {
    UnknownKind,
    EmbeddedPage,
    LongText,
    Letters,
    Hatching,
    FilledLine,
    Dashes,
    Arrowhead,
    ArrowLabel,
    LabelColor,
    LabelFont,
    TextAlignment,
    Color,
    Background,
}

impl Difference {
    /// Completes the sentence "The board can't show…".
    pub fn name(self) -> &'static str {
        match self {
            Self::UnknownKind => "unknown kinds of elements",
            Self::EmbeddedPage => "embedded pages",
            Self::LongText => "the end of very long texts",
            Self::Letters => "some letters",
            Self::Hatching => "hatching",
            Self::FilledLine => "the fill of free-form shapes",
            Self::Dashes => "dashes on bent lines",
            Self::Arrowhead => "special arrowheads",
            Self::ArrowLabel => "gaps in arrows behind their labels",
            Self::LabelColor => "the colour of labels",
            Self::LabelFont => "the font of labels",
            Self::TextAlignment => "the alignment of texts",
            Self::Color => "some colours",
            Self::Background => "the background colour",
        }
    }

    pub fn of_text(text: &str, look: &Look) -> impl Iterator<Item = Self> + use<> {
        found([
            (Self::LongText, text.trim_end().replace('\t', "    ").len() > TEXT_BYTES_MAX),
            (Self::Letters, Font::of(look).first_missing(text).is_some()),
        ])
    }

    /// Compares an element with what the board has made of it.
    pub(super) fn of_element(element: &Value, drawn: &Drawn) -> impl Iterator<Item = Self> {
        let (kind, is_stroke) = (element["type"].as_str().unwrap_or_default(), drawn.kind == Kind::Stroke);
        let is_page = matches!(kind, "embeddable" | "iframe");
        let is_placeholder = drawn.kind == Kind::Shape(ShapeKind::Rectangle) && kind != "rectangle";
        let is_filled = kind != "arrow" && color(&element["backgroundColor"]).is_some() && is_loop(element);
        let has_special_head = ["startArrowhead", "endArrowhead"].iter().any(|end| differs(&element[end], "arrow"));
        let text = element["text"].as_str().or(element["name"].as_str()).unwrap_or_default();
        found([
            (Self::UnknownKind, is_placeholder && !is_page),
            (Self::EmbeddedPage, is_page),
            (Self::Hatching, drawn.look.fill.is_some() && differs(&element["fillStyle"], "solid")),
            (Self::FilledLine, is_stroke && is_filled),
            (Self::Dashes, is_stroke && kind != "freedraw" && differs(&element["strokeStyle"], "solid")),
            (Self::Arrowhead, kind == "arrow" && has_special_head),
            (Self::ArrowLabel, kind == "arrow" && super::bindings::has_label(&element["boundElements"])),
            (Self::TextAlignment, text.contains('\n') && differs(&element["textAlign"], "left")),
            (Self::Color, ["strokeColor", "backgroundColor"].iter().any(|name| is_special_color(&element[name]))),
        ])
        .chain(Self::of_text(text, &drawn.look))
    }

    /// The same for the text inside a shape, which the board centres and draws in the shape's colour and style.
    pub(super) fn of_label(label: &Value, shape: &Drawn) -> impl Iterator<Item = Self> {
        let text = label["originalText"].as_str().or(label["text"].as_str()).unwrap_or_default();
        let is_aligned = differs(&label["textAlign"], "center") || differs(&label["verticalAlign"], "middle");
        let has_own_color = color(&label["strokeColor"]).is_some_and(|color| color != shape.look.color);
        let has_own_font = is_handwriting(label) != shape.look.is_sketchy;
        found([(Self::LabelColor, has_own_color), (Self::LabelFont, has_own_font), (Self::TextAlignment, is_aligned)])
            .chain(Self::of_text(text, &shape.look))
    }

    pub(super) fn of_background(scene: &Value) -> Option<Self> {
        color(&scene["appState"]["viewBackgroundColor"]).filter(|color| *color != [0xff; 3]).map(|_| Self::Background)
    }
}

fn found<const N: usize>(checks: [(Difference, bool); N]) -> impl Iterator<Item = Difference> {
    checks.into_iter().filter_map(|(difference, applies)| applies.then_some(difference))
}

fn differs(value: &Value, usual: &str) -> bool {
    value.as_str().is_some_and(|value| value != usual)
}

/// Returns whether a colour is translucent, or written in a way that the board can't read.
fn is_special_color(value: &Value) -> bool {
    value
        .as_str()
        .is_some_and(|text| !is_transparent(value) && (color(value).is_none() || text.len() > "#rrggbb".len()))
}

/// Returns whether a line ends where it begins. Excalidraw fills only such lines.
fn is_loop(line: &Value) -> bool {
    const GAP_MAX_PX: f64 = 8.0;
    let Some([first, .., last]) = line["points"].as_array().map(Vec::as_slice) else { return false };
    let gap = |axis: usize| first[axis].as_f64().unwrap_or(0.0) - last[axis].as_f64().unwrap_or(0.0);
    gap(0).hypot(gap(1)) <= GAP_MAX_PX
}
