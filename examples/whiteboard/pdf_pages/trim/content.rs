//! Goes through the instructions of a page or a form, and keeps those that draw something in sight or change the graphics state.

use super::{Trimmed, TrimmedForm, Trimmer, letters, objects::placed_box, paths, survey::Survey};
use crate::copier::{self, name_in};
use hayro::{
    hayro_syntax::{
        content::UntypedIter,
        object::{self as source, Dict, Object as Source, Stream},
        page::Resources,
    },
    kurbo::{Affine, Rect},
};
use lopdf::{
    Object,
    content::{Content, Operation},
};

/// The parts of the graphics state that decide what can be seen.
#[derive(Clone)]
pub struct State<'a> {
    /// Leads to the page's coordinates.
    pub transform: Affine,
    /// The box around what can be drawn on, or `None` if that is nothing.
    pub clip: Option<Rect>,
    pub line_width: f64,
    /// The colour for filling, from 0 for black to 1 for white.
    pub brightness: f64,
    pub opacity: f64,
    pub line_opacity: f64,
    pub blends: bool,
    pub is_masked: bool,
    /// The area of one tile, if the fill is a pattern with pictures or text.
    pub tile: Option<Rect>,
    pub text: letters::Style<'a>,
}

pub struct Walk<'a, 'w> {
    pub trimmer: &'w Trimmer<'a, 'w>,
    pub survey: &'w mut Survey,
    pub resources: Resources<'a>,
    pub state: State<'a>,
    pub path: paths::Path,
    pub text: letters::Cursor,
    pub output: Vec<Operation>,
    /// The numbers of things that were kept and drawn, and of those that were removed.
    pub drawn: usize,
    pub removed: usize,
    /// The number of forms around these instructions.
    pub depth: usize,
    /// The transform at the start, to which patterns refer.
    origin: Affine,
    saved: Vec<(State<'a>, Block)>,
    marks: Vec<Mark>,
    pub forms: Vec<TrimmedForm<'a>>,
}

/// How things stood at a `q`.
struct Block {
    start: usize,
    drawn: usize,
    removed: usize,
    mark_start: Option<usize>,
    is_in_text: bool,
}

/// An open sequence of marked content.
struct Mark {
    start: usize,
    removed_before: usize,
    is_hidden: bool,
}

impl<'a, 'w> Walk<'a, 'w> {
    pub fn over_page(
        trimmer: &'w Trimmer<'a, 'w>,
        resources: Resources<'a>,
        area: Rect,
        survey: &'w mut Survey,
    ) -> Self {
        let state = State {
            transform: Affine::IDENTITY,
            clip: Some(area),
            line_width: 1.0,
            brightness: 0.0,
            opacity: 1.0,
            line_opacity: 1.0,
            blends: false,
            is_masked: false,
            tile: None,
            text: letters::Style::default(),
        };
        Self::new(trimmer, resources, state, survey)
    }

    fn new(trimmer: &'w Trimmer<'a, 'w>, resources: Resources<'a>, state: State<'a>, survey: &'w mut Survey) -> Self {
        Self {
            trimmer,
            survey,
            resources,
            origin: state.transform,
            state,
            path: paths::Path::default(),
            text: letters::Cursor::default(),
            output: Vec::new(),
            drawn: 0,
            removed: 0,
            depth: 0,
            saved: Vec::new(),
            marks: Vec::new(),
            forms: Vec::new(),
        }
    }

    /// Returns a walk over a form that these instructions draw.
    pub fn over_form<'form>(&'form mut self, resources: Resources<'a>, state: State<'a>) -> Walk<'a, 'form> {
        Walk { depth: self.depth + 1, ..Walk::new(self.trimmer, resources, state, self.survey) }
    }

    /// Returns `None` if there is nothing to remove.
    pub fn run(mut self, content: &[u8]) -> Option<Trimmed<'a>> {
        let mut instructions = UntypedIter::new(content);
        while let Some(instruction) = instructions.next() {
            let operands = instruction.operands().map(operand).collect();
            self.step(Operation::new(&String::from_utf8_lossy(instruction.operator), operands));
        }
        while !self.marks.is_empty() {
            self.end_mark();
        }
        (self.removed > 0).then(|| Trimmed {
            content: Content { operations: self.output }.encode().expect("writing to memory can't fail"),
            resources: self.resources,
            forms: self.forms,
        })
    }

    /// Returns the part of an area that something which is drawn now would be seen in.
    pub fn shown_part(&self, area: Rect) -> Option<Rect> {
        self.state.clipped(area).filter(|_| !self.is_in_hidden_layer())
    }

    pub fn is_in_hidden_layer(&self) -> bool {
        self.marks.last().is_some_and(|mark| mark.is_hidden)
    }

    fn step(&mut self, operation: Operation) {
        match &*operation.operator {
            "m" | "l" | "c" | "v" | "y" | "h" | "re" | "W" | "W*" => return self.path.add(operation),
            "S" | "s" | "f" | "F" | "f*" | "B" | "B*" | "b" | "b*" | "n" => return self.paint_path(operation),
            "Tj" | "TJ" | "'" | "\"" => return self.show_text(operation),
            "Do" | "BI" | "sh" => return self.draw_object(operation),
            "Q" => return self.restore(operation),
            "q" => self.save(),
            "BMC" | "BDC" => self.begin_mark(&operation),
            "EMC" => self.end_mark(),
            "cm" => self.state.transform *= matrix(&operation).unwrap_or(Affine::IDENTITY),
            "w" => self.state.line_width = numbers(&operation).first().copied().unwrap_or(1.0),
            "g" | "rg" | "k" | "cs" | "sc" | "scn" => self.set_color(&operation),
            "gs" => self.set_parameters(&operation),
            _ => self.follow_text_state(&operation),
        }
        self.output.push(operation);
    }

    fn save(&mut self) {
        let block = Block {
            start: self.output.len(),
            drawn: self.drawn,
            removed: self.removed,
            mark_start: self.marks.last().map(|mark| mark.start),
            is_in_text: self.text.is_open,
        };
        self.saved.push((self.state.clone(), block));
    }

    /// A block that has lost all that it drew is dropped, because its clipping paths and masks can have the shapes of letters.
    fn restore(&mut self, operation: Operation) {
        self.output.push(operation);
        let Some((state, block)) = self.saved.pop() else { return };
        self.state = state;
        let stands_alone =
            block.mark_start == self.marks.last().map(|mark| mark.start) && !block.is_in_text && !self.text.is_open;
        if stands_alone && block.drawn == self.drawn && block.removed < self.removed {
            self.output.truncate(block.start);
        }
    }

    fn begin_mark(&mut self, operation: &Operation) {
        let properties = operation.operands.get(1).and_then(|name| name.as_name().ok());
        let hides = properties.is_some_and(|name| self.trimmer.layers.hides(&self.resources.properties, name));
        let is_hidden = hides || self.is_in_hidden_layer();
        self.marks.push(Mark { start: self.output.len(), removed_before: self.removed, is_hidden });
        self.removed += usize::from(is_hidden);
    }

    /// A mark's properties can repeat the text that was removed from it.
    fn end_mark(&mut self) {
        if let Some(mark) = self.marks.pop().filter(|mark| mark.removed_before < self.removed) {
            self.output[mark.start] = Operation::new("BMC", vec!["Span".into()]);
        }
    }

    fn set_color(&mut self, operation: &Operation) {
        self.state.brightness = match numbers(operation)[..] {
            [grey] => grey,
            [red, green, blue] => (red + green + blue) / 3.0,
            [cyan, magenta, yellow, black] => (1.0 - (cyan + magenta + yellow) / 3.0) * (1.0 - black),
            _ => 0.0,
        };
        let pattern = last_name(operation).and_then(|name| self.resources.patterns.get::<Stream>(name));
        self.state.tile = pattern.and_then(|pattern| {
            let resources = Resources::new(pattern.dict().get("Resources")?);
            let has_details = !resources.x_objects.is_empty() || !resources.fonts.is_empty();
            has_details.then(|| placed_box(pattern.dict(), self.origin))?
        });
    }

    fn set_parameters(&mut self, operation: &Operation) {
        let parameters = last_name(operation).and_then(|name| self.resources.ext_g_states.get::<Dict>(name));
        let Some(parameters) = parameters else { return };
        let state = &mut self.state;
        state.line_width = parameters.get("LW").unwrap_or(state.line_width);
        state.opacity = parameters.get("ca").unwrap_or(state.opacity);
        state.line_opacity = parameters.get("CA").unwrap_or(state.line_opacity);
        if parameters.contains_key("SMask") {
            state.is_masked = name_in(&parameters, "SMask") != "None";
        }
        if parameters.contains_key("BM") {
            state.blends = !matches!(&*name_in(&parameters, "BM"), "Normal" | "Compatible");
            self.survey.blend_modes += usize::from(state.blends);
        }
        if let Some(mut choice) = parameters.get::<source::Array>("Font").map(|choice| choice.flex_iter()) {
            state.text.font = choice.next::<Dict>().and_then(|font| self.trimmer.font(&font));
            state.text.size = choice.next().unwrap_or(state.text.size);
        }
    }
}

impl State<'_> {
    /// Returns whether what is drawn now simply covers what is beneath it.
    pub fn is_plain(&self) -> bool {
        self.opacity.min(self.line_opacity) >= 1.0 && !self.blends && !self.is_masked
    }

    pub fn clipped(&self, area: Rect) -> Option<Rect> {
        // What can't be measured may be anywhere.
        let clip = self.clip?;
        if area.is_finite() { clip.overlaps(area).then(|| clip.intersect(area)) } else { Some(clip) }
    }
}

pub fn numbers(operation: &Operation) -> Vec<f64> {
    operation.operands.iter().filter_map(number).collect()
}

pub fn number(operand: &Object) -> Option<f64> {
    match *operand {
        Object::Integer(number) => Some(number as f64),
        Object::Real(number) => Some(number),
        _ => None,
    }
}

pub fn matrix(operation: &Operation) -> Option<Affine> {
    numbers(operation).try_into().ok().map(Affine::new)
}

pub fn last_name(operation: &Operation) -> Option<&[u8]> {
    operation.operands.iter().rev().find_map(|operand| operand.as_name().ok())
}

/// Operands can't refer to other objects.
fn operand(source: &Source) -> Object {
    let entries = |entries: &Dict| -> lopdf::Dictionary {
        entries.keys().filter_map(|key| Some((key.to_vec(), operand(&entries.get(&key)?)))).collect()
    };
    match source {
        Source::Array(items) => Object::Array(items.iter::<Source>().map(|item| operand(&item)).collect()),
        Source::Dict(own) => entries(own).into(),
        Source::Stream(picture) => lopdf::Stream::new(entries(picture.dict()), picture.raw_data().into_owned()).into(),
        other => copier::plain_value(other),
    }
}
