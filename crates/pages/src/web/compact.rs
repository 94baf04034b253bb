//! Rewrites a module so that its download is smaller.
//!
//! Most of a Bevy game consists of copies of generic functions. Equal ones are merged, and similar ones become neighbours.
//! Each function keeps its place in the table, so pointers to merged functions still differ.

use super::order;
use std::{collections::HashMap, convert::Infallible};
use wasm_encoder::{
    CodeSection, FunctionSection, Module,
    reencode::{Error, Reencode},
};
use wasmparser::{CodeSectionReader, FunctionBody, FunctionSectionReader, Parser, Payload, TypeRef};

/// Returns a module that behaves like this one, which mustn't contain its functions' names.
pub fn compact(mut module: Vec<u8>) -> Result<Vec<u8>, Error> {
    // Merging two functions can make their callers equal.
    loop {
        let functions = Functions::read(&module)?;
        let (mut order, mut seen) = (Vec::new(), HashMap::new());
        let mut indices = Vec::from_iter(0..functions.imported as u32);
        for (old, function) in functions.types.iter().zip(&functions.bodies).enumerate() {
            indices.push(*seen.entry(function).or_insert_with(|| {
                order.push(old);
                (functions.imported + order.len() - 1) as u32
            }));
        }
        if order.len() == functions.bodies.len() {
            return functions.sorted().rewrite(&module);
        }
        module = Layout { order, indices }.rewrite(&module)?;
    }
}

#[derive(Default)]
struct Functions<'a> {
    imported: usize,
    types: Vec<u32>,
    bodies: Vec<&'a [u8]>,
}

impl<'a> Functions<'a> {
    fn read(module: &'a [u8]) -> Result<Self, Error> {
        let mut all = Self::default();
        for payload in Parser::new(0).parse_all(module) {
            match payload? {
                Payload::ImportSection(section) => {
                    all.imported =
                        section.into_imports().flatten().filter(|it| matches!(it.ty, TypeRef::Func(_))).count();
                }
                Payload::FunctionSection(section) => all.types = section.into_iter().collect::<Result<_, _>>()?,
                Payload::CodeSectionEntry(body) => all.bodies.push(body.as_bytes()),
                _ => {}
            }
        }
        Ok(all)
    }

    fn sorted(&self) -> Layout {
        let order = order::by_similarity(&self.bodies);
        let mut indices = Vec::from_iter(0..(self.imported + order.len()) as u32);
        for (new, old) in order.iter().enumerate() {
            indices[self.imported + old] = (self.imported + new) as u32;
        }
        Layout { order, indices }
    }
}

struct Layout {
    /// The module's own functions that remain, in their new order.
    order: Vec<usize>,
    /// The new index of each function. Imported ones come first, and keep theirs.
    indices: Vec<u32>,
}

impl Layout {
    fn rewrite(mut self, old: &[u8]) -> Result<Vec<u8>, Error> {
        let mut new = Module::new();
        self.parse_core_module(&mut new, Parser::new(0), old).map(|()| new.finish())
    }
}

impl Reencode for Layout {
    type Error = Infallible;

    fn function_index(&mut self, old: u32) -> Result<u32, Error> {
        Ok(self.indices[old as usize])
    }

    fn parse_function_section(&mut self, new: &mut FunctionSection, old: FunctionSectionReader) -> Result<(), Error> {
        let types: Vec<u32> = old.into_iter().collect::<Result<_, _>>()?;
        self.order.iter().for_each(|function| _ = new.function(types[*function]));
        Ok(())
    }

    fn parse_code_section(&mut self, new: &mut CodeSection, old: CodeSectionReader) -> Result<(), Error> {
        let bodies: Vec<FunctionBody> = old.into_iter().collect::<Result<_, _>>()?;
        self.order.clone().into_iter().try_for_each(|function| self.parse_function_body(new, bodies[function].clone()))
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use wasm_encoder::{
        EntityType, ExportKind, ExportSection, Function, ImportSection, Instruction, TypeSection, ValType,
    };

    /// Returns a module with one import, and functions that have these types and instructions.
    fn module(functions: &[(u32, &[Instruction])], exported: u32) -> Vec<u8> {
        let (mut types, mut declared, mut code) = (TypeSection::new(), FunctionSection::new(), CodeSection::new());
        types.ty().function([], []);
        types.ty().function([], [ValType::I32]);
        for (kind, instructions) in functions {
            let mut function = Function::new([]);
            instructions.iter().chain([&Instruction::End]).for_each(|it| _ = function.instruction(it));
            declared.function(*kind);
            code.function(&function);
        }
        let mut module = Module::new();
        module.section(&types).section(ImportSection::new().import("page", "log", EntityType::Function(0)));
        module
            .section(&declared)
            .section(ExportSection::new().export("main", ExportKind::Func, exported))
            .section(&code);
        module.finish()
    }

    #[test]
    fn equal_functions_of_one_type_are_merged_and_then_their_callers() {
        use Instruction::{Call, Unreachable};
        let twice = module(
            &[(0, &[Unreachable]), (1, &[Unreachable]), (1, &[Unreachable]), (1, &[Call(2)]), (1, &[Call(3)])],
            5,
        );
        assert!(compact(twice[..twice.len() - 1].into()).is_err());
        assert_eq!(compact(twice).unwrap(), module(&[(0, &[Unreachable]), (1, &[Unreachable]), (1, &[Call(2)])], 3));
    }

    #[test]
    fn similar_functions_become_neighbours_and_keep_their_types_and_callers() {
        use Instruction::{Call, Drop, I32Const};
        let long = |last| Vec::from_iter((0..50).flat_map(|it| [I32Const(it), Drop]).chain([last]));
        let scattered = module(&[(0, &long(Call(0))), (0, &[Call(3), Drop]), (1, &long(I32Const(7)))], 2);
        let sorted = compact(scattered).unwrap();
        assert_eq!(sorted, module(&[(0, &long(Call(0))), (1, &long(I32Const(7))), (0, &[Call(2), Drop])], 3));
        wasmparser::validate(&sorted).unwrap();
    }
}
