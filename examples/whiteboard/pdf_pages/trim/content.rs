//! Goes through the instructions of a page or a form, and either numbers those that paint, or carries out their verdicts.

use super::{NewObject, Trimmed, Trimmer, letters, paths};
use crate::{
    copier::{self, name_in},
    shown::{NUMBER_TAG, Source, Verdict},
};
use hayro::hayro_syntax::{
    content::UntypedIter,
    object::{self as source, Dict},
    page::{Page, Resources},
};
use lopdf::{
    Object,
    content::{Content, Operation},
};
use std::collections::{BTreeSet, HashMap};

#[derive(Clone, Copy)]
pub enum Job<'j> {
    Number,
    /// Also shows what is in hidden layers.
    Reveal,
    /// A painting without a verdict is one that the renderer has never come to, so it is removed.
    Apply(&'j HashMap<Source, &'j Verdict>),
}

/// What the walks over a page and its forms count together.
#[derive(Default)]
pub struct Counts {
    instructions: usize,
    pub blend_modes: usize,
    pub lost_letters: usize,
}

/// The parts of the graphics state that rewriting depends on.
#[derive(Clone, Default)]
pub struct State<'a> {
    is_translucent: [bool; 2],
    blends: bool,
    is_masked: bool,
    /// Where the output chooses the pattern for filling, the one for stroking, and the mask.
    choices: [Option<usize>; 3],
    pub text: letters::Style<'a>,
}

pub struct Walk<'a, 'w> {
    pub trimmer: &'w Trimmer<'a>,
    pub job: Job<'w>,
    pub counts: &'w mut Counts,
    pub resources: Resources<'a>,
    pub state: State<'a>,
    pub path: paths::Path,
    pub text: letters::TextObject,
    pub output: Vec<Operation>,
    /// The numbers of things that were kept and drawn, and of those that were removed or changed.
    pub drawn: usize,
    pub removed: usize,
    /// The number of forms around these instructions.
    pub depth: usize,
    pub objects: Vec<(String, NewObject<'a>)>,
    saved: Vec<(State<'a>, Block)>,
    marks: Vec<Mark>,
    /// The choices of patterns and masks with which nothing has been drawn. These have pictures and letters of their own.
    unused: BTreeSet<usize>,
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
}

impl<'a, 'w> Walk<'a, 'w> {
    /// Also returns whether the page has lost letters.
    pub fn over_page(trimmer: &Trimmer<'a>, page: &Page<'a>, job: Job) -> (Trimmed<'a>, bool) {
        let mut counts = Counts::default();
        let mut walk = Walk::new(trimmer, job, page.resources().clone(), State::default(), &mut counts);
        let trimmed = walk.run(page.page_stream().unwrap_or_default());
        (trimmed, counts.lost_letters > 0)
    }

    fn new(
        trimmer: &'w Trimmer<'a>,
        job: Job<'w>,
        resources: Resources<'a>,
        state: State<'a>,
        counts: &'w mut Counts,
    ) -> Self {
        Self {
            trimmer,
            job,
            counts,
            resources,
            state,
            path: paths::Path::default(),
            text: letters::TextObject::default(),
            output: Vec::new(),
            drawn: 0,
            removed: 0,
            depth: 0,
            objects: Vec::new(),
            saved: Vec::new(),
            marks: Vec::new(),
            unused: BTreeSet::new(),
        }
    }

    /// Returns a walk over a form that these instructions draw.
    pub fn over_form<'form>(&'form mut self, resources: Resources<'a>) -> Walk<'a, 'form> {
        let state = State { choices: Default::default(), ..self.state.clone() };
        Walk { depth: self.depth + 1, ..Walk::new(self.trimmer, self.job, resources, state, self.counts) }
    }

    pub fn run(&mut self, content: &[u8]) -> Trimmed<'a> {
        let mut instructions = UntypedIter::new(content);
        while let Some(instruction) = instructions.next() {
            let operands = instruction.operands().map(copier::direct_value).collect();
            self.step(Operation::new(&String::from_utf8_lossy(instruction.operator), operands));
        }
        while !self.marks.is_empty() {
            self.end_mark();
        }
        let is_numbered = !matches!(self.job, Job::Apply(_));
        let numbered = std::mem::take(&mut self.output).into_iter().enumerate();
        let used = numbered.filter(|(place, _)| is_numbered || !self.unused.contains(place));
        let operations: Vec<Operation> = used.map(|(_, operation)| operation).collect();
        let content = Content { operations }.encode().expect("writing to memory can't fail");
        // A block that was dropped may have drawn some of them.
        let names = copier::names_in(&content);
        let objects = self.objects.drain(..).filter(|(name, _)| names.contains(name.as_bytes())).collect();
        Trimmed { content, resources: self.resources.clone(), objects, keeps_layers: matches!(self.job, Job::Number) }
    }

    /// Counts an instruction that paints, and returns its number.
    pub fn begin_painting(&mut self) -> usize {
        self.counts.instructions += 1;
        if let Job::Number | Job::Reveal = self.job {
            let tag = format!("{NUMBER_TAG}{}", self.counts.instructions);
            self.output.extend([Operation::new("BMC", vec![tag.as_str().into()]), Operation::new("EMC", Vec::new())]);
        }
        self.counts.instructions
    }

    /// Returns the verdicts for filling and for stroking, as far as the instruction does those.
    pub fn verdicts(&self, instruction: usize, letter: usize) -> [Option<&'w Verdict>; 2] {
        [false, true].map(|is_stroke| match self.job {
            Job::Number | Job::Reveal => Some(&Verdict::Keep),
            Job::Apply(verdicts) => verdicts.get(&Source { instruction, letter, is_stroke }).copied(),
        })
    }

    pub fn note_drawn(&mut self) {
        self.drawn += 1;
        for choice in self.state.choices.iter().flatten() {
            self.unused.remove(choice);
        }
    }

    /// Returns whether what is drawn now simply covers what is beneath it.
    pub fn is_plain(&self) -> bool {
        self.state.is_translucent == [false; 2] && !self.state.blends && !self.state.is_masked
    }

    fn step(&mut self, mut operation: Operation) {
        match &*operation.operator {
            "m" | "l" | "c" | "v" | "y" | "h" | "re" | "W" | "W*" => return self.path.add(operation),
            "S" | "s" | "f" | "F" | "f*" | "B" | "B*" | "b" | "b*" | "n" => return self.paint_path(operation),
            "Tj" | "TJ" | "'" | "\"" => return self.show_text(operation),
            "Do" | "BI" | "sh" => return self.draw_object(operation),
            "Q" => return self.restore(operation),
            "ET" => return self.end_text(operation),
            "q" => self.save(),
            "BMC" | "BDC" => self.begin_mark(&mut operation),
            "EMC" => self.end_mark(),
            "g" | "rg" | "k" | "cs" | "sc" | "scn" => {
                self.choose(0, operation.operator == "scn" && last_name(&operation).is_some())
            }
            "G" | "RG" | "K" | "CS" | "SC" | "SCN" => {
                self.choose(1, operation.operator == "SCN" && last_name(&operation).is_some())
            }
            "gs" => self.set_parameters(&operation),
            _ => self.follow_text_state(&operation),
        }
        self.output.push(operation);
    }

    /// Notes that the next instruction replaces one of the state's `choices`.
    fn choose(&mut self, choice: usize, has_content: bool) {
        self.state.choices[choice] = has_content.then_some(self.output.len());
        self.unused.extend(self.state.choices[choice]);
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

    /// A block that has lost all that it drew is dropped, because its clipping paths can have the shapes of letters.
    fn restore(&mut self, operation: Operation) {
        self.output.push(operation);
        let Some((state, block)) = self.saved.pop() else { return };
        self.state = state;
        let stands_alone =
            block.mark_start == self.marks.last().map(|mark| mark.start) && !block.is_in_text && !self.text.is_open;
        if stands_alone && block.drawn == self.drawn && block.removed < self.removed {
            self.output.truncate(block.start);
            self.unused.retain(|place| *place < block.start);
        }
    }

    fn begin_mark(&mut self, operation: &mut Operation) {
        let is_layer = operation.operands.first().is_some_and(|tag| tag.as_name().is_ok_and(|tag| tag == b"OC"));
        if is_layer && !matches!(self.job, Job::Number) {
            *operation = plain_mark();
            self.removed += 1;
        }
        self.marks.push(Mark { start: self.output.len(), removed_before: self.removed });
    }

    /// A mark's properties can repeat the text that was removed from it.
    fn end_mark(&mut self) {
        let has_lost = |mark: &Mark| mark.removed_before < self.removed && matches!(self.job, Job::Apply(_));
        if let Some(mark) = self.marks.pop().filter(has_lost) {
            self.output[mark.start] = plain_mark();
        }
    }

    fn set_parameters(&mut self, operation: &Operation) {
        let parameters = last_name(operation).and_then(|name| self.resources.ext_g_states.get::<Dict>(name));
        let Some(parameters) = parameters else { return };
        if parameters.contains_key("SMask") {
            self.state.is_masked = name_in(&parameters, "SMask") != "None";
            // Later paintings may depend on the other parameters.
            let has_only_mask = parameters.keys().all(|key| matches!(key.as_str(), "Type" | "SMask" | "AIS"));
            self.choose(2, self.state.is_masked && has_only_mask);
        }
        let state = &mut self.state;
        for (is_translucent, key) in state.is_translucent.iter_mut().zip(["ca", "CA"]) {
            *is_translucent = parameters.get::<f32>(key).map_or(*is_translucent, |opacity| opacity < 1.0);
        }
        if parameters.contains_key("BM") {
            state.blends = !matches!(&*name_in(&parameters, "BM"), "Normal" | "Compatible");
            self.counts.blend_modes += usize::from(state.blends);
        }
        if let Some(mut choice) = parameters.get::<source::Array>("Font").map(|choice| choice.flex_iter()) {
            state.text.font = choice.next::<Dict>().and_then(|font| self.trimmer.font(&font));
            state.text.size = choice.next().unwrap_or(state.text.size);
        }
    }
}

fn plain_mark() -> Operation {
    Operation::new("BMC", vec!["Span".into()])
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

pub fn with_numbers(operator: &str, numbers: &[f64]) -> Operation {
    Operation::new(operator, numbers.iter().copied().map(Object::Real).collect())
}

pub fn last_name(operation: &Operation) -> Option<&[u8]> {
    operation.operands.iter().rev().find_map(|operand| operand.as_name().ok())
}
