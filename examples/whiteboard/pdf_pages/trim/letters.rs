//! Removes the letters that are out of sight. The others keep their places.

use super::{
    content::{Walk, last_name, matrix, number, numbers},
    survey::{Ink, Letter},
};
use hayro::{
    hayro_syntax::object::Dict,
    kurbo::{Affine, Rect, Vec2},
};
use hayro_font::{CharCode, Font, FontGlyph, GlyphId};
use lopdf::{Object, StringFormat, content::Operation};

/// The font size in a glyph's own coordinates.
const EM: f64 = 1_000.0;
/// The ways to draw text that leave no ink, and the first of those that make it a clipping path.
const INVISIBLE: u8 = 3;
const ONLY_CLIPPING: u8 = 7;
const FIRST_CLIPPING: u8 = 4;
/// Fainter ink may be invisible.
const OPACITY_MIN: f64 = 0.1;

/// The parts of the graphics state that concern text.
#[derive(Clone)]
pub struct Style<'a> {
    /// `None` if it can't be read.
    pub font: Option<Font<'a>>,
    pub size: f64,
    letter_spacing: f64,
    word_spacing: f64,
    stretch: f64,
    leading: f64,
    rise: f64,
    mode: u8,
}

impl Default for Style<'_> {
    fn default() -> Self {
        Self {
            font: None,
            size: 1.0,
            letter_spacing: 0.0,
            word_spacing: 0.0,
            stretch: 1.0,
            leading: 0.0,
            rise: 0.0,
            mode: 0,
        }
    }
}

/// Where the next letter goes.
#[derive(Default)]
pub struct Cursor {
    /// Whether this is between `BT` and `ET`.
    pub is_open: bool,
    place: Affine,
    line_start: Affine,
    /// The box around the letters that become a clipping path.
    clip: Option<Rect>,
}

impl Cursor {
    fn start_line(&mut self, at: Affine) {
        self.line_start = at;
        self.place = at;
    }

    fn next_line(&mut self, by: Vec2) {
        self.start_line(self.line_start * Affine::translate(by));
    }
}

/// The operand of `TJ`: runs of letters, and the distances between them.
#[derive(Default)]
struct Pieces(Vec<Object>);

impl Pieces {
    fn add_letter(&mut self, code: &[u8]) {
        match self.0.last_mut() {
            Some(Object::String(run, _)) => run.extend(code),
            _ => self.0.push(Object::String(code.to_vec(), StringFormat::Literal)),
        }
    }

    /// Adds up distances, because the widths of single letters would tell what they were.
    fn step_back(&mut self, distance: f64) {
        match self.0.last_mut() {
            Some(Object::Real(sum)) => *sum += distance,
            _ => self.0.push(Object::Real(distance)),
        }
    }
}

impl<'a> Walk<'a, '_> {
    pub(super) fn follow_text_state(&mut self, operation: &Operation) {
        let style = &mut self.state.text;
        match (&*operation.operator, &numbers(operation)[..]) {
            ("BT", _) => self.text = Cursor { is_open: true, ..Cursor::default() },
            ("ET", _) => {
                self.text.is_open = false;
                if let Some(area) = self.text.clip.take() {
                    self.state.clip = self.state.clipped(area);
                }
            }
            ("Tf", &[size]) => {
                let entries = last_name(operation).and_then(|name| self.resources.fonts.get::<Dict>(name));
                style.font = entries.and_then(|entries| self.trimmer.font(&entries));
                style.size = size;
            }
            ("Tc", &[spacing]) => style.letter_spacing = spacing,
            ("Tw", &[spacing]) => style.word_spacing = spacing,
            ("Tz", &[percent]) => style.stretch = percent / 100.0,
            ("TL", &[leading]) => style.leading = leading,
            ("Ts", &[rise]) => style.rise = rise,
            ("Tr", &[mode]) => style.mode = mode as u8,
            ("Td", &[x, y]) => self.text.next_line(Vec2::new(x, y)),
            ("TD", &[x, y]) => {
                style.leading = -y;
                self.text.next_line(Vec2::new(x, y));
            }
            ("T*", _) => self.text.next_line(Vec2::new(0.0, -style.leading)),
            ("Tm", _) => self.text.start_line(matrix(operation).unwrap_or(self.text.line_start)),
            _ => {}
        }
    }

    pub(super) fn show_text(&mut self, operation: Operation) {
        let before = match (&*operation.operator, &operation.operands[..]) {
            ("\"", [words, letters, _]) => {
                vec![("Tw", vec![words.clone()]), ("Tc", vec![letters.clone()]), ("T*", vec![])]
            }
            ("'", _) => vec![("T*", vec![])],
            _ => Vec::new(),
        };
        for (operator, operands) in before {
            let operation = Operation::new(operator, operands);
            self.follow_text_state(&operation);
            self.output.push(operation);
        }
        let items = match operation.operands.last() {
            Some(Object::Array(items)) => &items[..],
            last => last.map_or(&[][..], std::slice::from_ref),
        };
        let mut pieces = Pieces::default();
        for item in items {
            if let Object::String(codes, _) = item {
                self.show_letters(codes, &mut pieces);
            } else if let Some(distance) = number(item) {
                self.advance(-distance / EM * self.state.text.size);
                pieces.step_back(distance);
            }
        }
        self.output.push(Operation::new("TJ", vec![Object::Array(pieces.0)]));
    }

    fn show_letters(&mut self, codes: &[u8], pieces: &mut Pieces) {
        let Some(font) = self.state.text.font.clone() else {
            // Without the font, only the place of the first letter is known.
            let area = self.glyph_to_page().transform_rect_bbox(Rect::new(0.0, 0.0, EM, EM));
            if self.judge(area, Ink::Unknown) {
                pieces.add_letter(codes);
            }
            return;
        };
        let mut start = 0;
        while start < codes.len() {
            let code = font.read_code(codes, start);
            let end = codes.len().min(start + usize::from(code.len).max(1));
            let (area, ink) = self.measure(&font, code);
            let distance = self.distance_after(&font, code);
            if self.judge(area, ink) {
                pieces.add_letter(&codes[start..end]);
            } else {
                pieces
                    .step_back(Some(-distance / self.state.text.size * EM).filter(|it| it.is_finite()).unwrap_or(0.0));
            }
            self.advance(distance);
            start = end;
        }
    }

    /// Returns whether a letter stays.
    fn judge(&mut self, area: Rect, ink: Ink) -> bool {
        if self.state.text.mode >= FIRST_CLIPPING && !self.is_in_hidden_layer() {
            self.text.clip = Some(self.text.clip.map_or(area, |all| all.union(area)));
        }
        let stays = self.shown_part(area).is_some() && self.survey.add_letter(Letter { area, ink });
        *if stays { &mut self.drawn } else { &mut self.removed } += 1;
        stays
    }

    /// Returns a letter's area on the page, and how it is drawn.
    fn measure(&self, font: &Font<'a>, code: CharCode) -> (Rect, Ink) {
        let id = font.map_code(code);
        let outline = match font.glyph(id, code) {
            FontGlyph::Outline(_) if id == GlyphId::NOTDEF => None,
            FontGlyph::Outline(glyph) => Some(self.trimmer.outline_box(&glyph)).filter(|area| !area.is_zero_area()),
            // Nothing says how large these glyphs are.
            FontGlyph::Type3(_) => Some(Rect::new(0.0, -0.5 * EM, font.code_advance(code).x, EM)),
        };
        let usual = Rect::new(0.0, 0.0, if font.is_horizontal() { font.code_advance(code).x } else { EM }, 0.7 * EM);
        let to_page = self.glyph_to_page()
            * Affine::translate(font.origin_displacement(code))
            * Affine::scale_non_uniform(font.glyph_stretch(id, code), 1.0);
        let ink = match self.state.text.mode {
            INVISIBLE => Ink::Invisible,
            _ if outline.is_none() || self.state.text.mode == ONLY_CLIPPING => Ink::Unknown,
            _ if self.state.opacity < OPACITY_MIN => Ink::Brightness(1.0),
            _ => Ink::Brightness(self.state.brightness),
        };
        (to_page.transform_rect_bbox(outline.unwrap_or(usual)), ink)
    }

    fn glyph_to_page(&self) -> Affine {
        let Style { size, stretch, rise, .. } = self.state.text;
        self.state.transform * self.text.place * Affine::new([size * stretch / EM, 0.0, 0.0, size / EM, 0.0, rise])
    }

    fn distance_after(&self, font: &Font<'a>, code: CharCode) -> f64 {
        let style = &self.state.text;
        let width = if font.is_horizontal() { font.code_advance(code).x } else { font.code_advance(code).y };
        let is_space = code == CharCode { value: b' '.into(), len: 1 };
        width / EM * style.size + style.letter_spacing + if is_space { style.word_spacing } else { 0.0 }
    }

    fn advance(&mut self, distance: f64) {
        let style = &self.state.text;
        let is_horizontal = style.font.as_ref().is_none_or(Font::is_horizontal);
        self.text.place *=
            Affine::translate(if is_horizontal { (distance * style.stretch, 0.0) } else { (0.0, distance) });
    }
}
