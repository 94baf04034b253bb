//! Carries out the verdicts on paths.

use super::content::{Walk, with_numbers};
use crate::shown::Verdict;
use hayro::kurbo::{BezPath, PathEl};
use lopdf::content::Operation;

/// The path that is being built.
#[derive(Default)]
pub struct Path {
    operations: Vec<Operation>,
    /// The instruction that makes it a clipping path.
    clipping: Option<Operation>,
}

impl Path {
    pub fn add(&mut self, operation: Operation) {
        match &*operation.operator {
            "W" | "W*" => self.clipping = Some(operation),
            _ => self.operations.push(operation),
        }
    }
}

impl Walk<'_, '_> {
    pub(super) fn paint_path(&mut self, painting: Operation) {
        let Path { mut operations, clipping } = std::mem::take(&mut self.path);
        if painting.operator != "n" {
            let instruction = self.begin_painting();
            let verdicts = self.verdicts(instruction, 0);
            if verdicts.iter().flatten().any(|verdict| !verdict.is_removed()) {
                self.note_drawn();
            }
            if verdicts.iter().any(Option::is_some) && verdicts.iter().flatten().all(|verdict| verdict.is_unchanged()) {
                return self.output.extend(operations.into_iter().chain(clipping).chain([painting]));
            }
            self.removed += 1;
            if painting.operator.starts_with(['s', 'b']) {
                operations.push(Operation::new("h", Vec::new()));
            }
            let filling = if painting.operator.ends_with('*') { "f*" } else { "f" };
            for (verdict, operator) in verdicts.into_iter().zip([filling, "S"]) {
                match verdict {
                    Some(Verdict::Keep) => self.output.extend(operations.iter().cloned()),
                    Some(Verdict::Path(path)) => self.output.extend(operations_of(path)),
                    _ => continue,
                }
                self.output.push(Operation::new(operator, Vec::new()));
            }
        }
        if let Some(clipping) = clipping {
            self.output.extend(operations.into_iter().chain([clipping, Operation::new("n", Vec::new())]));
        }
    }
}

fn operations_of(path: &BezPath) -> impl Iterator<Item = Operation> {
    path.iter().map(|element| match element {
        PathEl::MoveTo(to) => with_numbers("m", &[to.x, to.y]),
        PathEl::LineTo(to) => with_numbers("l", &[to.x, to.y]),
        PathEl::CurveTo(first, second, to) => with_numbers("c", &[first.x, first.y, second.x, second.y, to.x, to.y]),
        PathEl::ClosePath => with_numbers("h", &[]),
        PathEl::QuadTo(..) => unreachable!("a page has no instruction for such a curve"),
    })
}
