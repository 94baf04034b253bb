//! Carries out the verdicts on letters. Those that stay keep their places.

use super::content::{Job, Walk, last_name, number, numbers, with_numbers};
use hayro::hayro_syntax::object::Dict;
use hayro_font::{CharCode, Font};
use lopdf::{Object, StringFormat, content::Operation};

/// The font size in a glyph's own coordinates.
const EM: f64 = 1_000.0;
/// The first of the ways to draw text that make it a clipping path.
const FIRST_CLIPPING: u8 = 4;

/// The parts of the graphics state that concern text.
#[derive(Clone, Default)]
pub struct Style<'a> {
    /// `None` if it can't be read.
    pub font: Option<Font<'a>>,
    pub size: f64,
    letter_spacing: f64,
    word_spacing: f64,
    mode: u8,
}

/// What has happened since `BT`.
#[derive(Default)]
pub struct TextObject {
    /// Whether `ET` is still to come.
    pub is_open: bool,
    /// Whether there were letters for a clipping path, and whether any of those stay.
    clips: bool,
    keeps_clip: bool,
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

/// An instruction that shows letters, as far as it has been rewritten.
struct Run {
    instruction: usize,
    letters: usize,
    pieces: Pieces,
}

impl<'a> Walk<'a, '_> {
    pub(super) fn follow_text_state(&mut self, operation: &Operation) {
        let style = &mut self.state.text;
        match (&*operation.operator, &numbers(operation)[..]) {
            ("BT", _) => self.text = TextObject { is_open: true, ..TextObject::default() },
            ("Tf", &[size]) => {
                let entries = last_name(operation).and_then(|name| self.resources.fonts.get::<Dict>(name));
                style.font = entries.and_then(|entries| self.trimmer.font(&entries));
                style.size = size;
            }
            ("Tc", &[spacing]) => style.letter_spacing = spacing,
            ("Tw", &[spacing]) => style.word_spacing = spacing,
            ("Tr", &[mode]) => style.mode = mode as u8,
            _ => {}
        }
    }

    pub(super) fn end_text(&mut self, operation: Operation) {
        self.output.push(operation);
        let text = std::mem::take(&mut self.text);
        // A clipping path that has lost all of its letters still hides everything.
        if text.clips && !text.keeps_clip {
            self.output.extend([with_numbers("re", &[0.0; 4]), with_numbers("W", &[]), with_numbers("n", &[])]);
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
        let mut run = Run { instruction: self.begin_painting(), letters: 0, pieces: Pieces::default() };
        for item in items {
            if let Object::String(codes, _) = item {
                self.show_letters(codes, &mut run);
            } else if let Some(distance) = number(item) {
                run.pieces.step_back(distance);
            }
        }
        self.output.push(Operation::new("TJ", vec![Object::Array(run.pieces.0)]));
    }

    fn show_letters(&mut self, codes: &[u8], run: &mut Run) {
        let font = self.state.text.font.clone();
        let mut start = 0;
        while start < codes.len() {
            // Without the font, the renderer takes each byte for a letter.
            let code = font.as_ref().map(|font| font.read_code(codes, start));
            let end = codes.len().min(start + code.map_or(1, |code| usize::from(code.len).max(1)));
            let stays = self.verdicts(run.instruction, run.letters).iter().flatten().any(|it| it.is_unchanged());
            if stays {
                self.note_drawn();
                run.pieces.add_letter(&codes[start..end]);
            } else {
                self.removed += 1;
                self.counts.lost_letters += 1;
                let distance = font.as_ref().zip(code).map_or(0.0, |(font, code)| self.distance_after(font, code));
                run.pieces
                    .step_back(Some(-distance / self.state.text.size * EM).filter(|it| it.is_finite()).unwrap_or(0.0));
            }
            if self.state.text.mode >= FIRST_CLIPPING && matches!(self.job, Job::Apply(_)) {
                self.text.clips = true;
                self.text.keeps_clip |= stays;
            }
            run.letters += 1;
            start = end;
        }
    }

    fn distance_after(&self, font: &Font<'a>, code: CharCode) -> f64 {
        let style = &self.state.text;
        let width = if font.is_horizontal() { font.code_advance(code).x } else { font.code_advance(code).y };
        let is_space = code == CharCode { value: b' '.into(), len: 1 };
        width / EM * style.size + style.letter_spacing + if is_space { style.word_spacing } else { 0.0 }
    }
}
