//! Shortens the names that a quick page keeps for stack traces.
//!
//! Rust 1.97 spells out the type arguments of every function, which makes a game's names larger than its code.

use wasm_encoder::{Module, NameMap, NameSection, RawSection};
use wasmparser::{BinaryReaderError, KnownCustom, Name, NameSectionReader, Parser, Payload};

/// Returns the same module, in which only functions have names, and those are short.
pub fn shorten_names(module: &[u8]) -> Result<Vec<u8>, BinaryReaderError> {
    let mut shorter = Module::new();
    for payload in Parser::new(0).parse_all(module) {
        let payload = payload?;
        if let Payload::CustomSection(section) = &payload
            && let KnownCustom::Name(names) = section.as_known()
        {
            shorter.section(&short_section(names)?);
        } else if let Some((id, range)) = payload.as_section() {
            // The parser announces the code before it has seen its end, and reports a missing one later.
            shorter.section(&RawSection { id, data: module.get(range).unwrap_or_default() });
        }
    }
    Ok(shorter.finish())
}

fn short_section(names: NameSectionReader) -> Result<NameSection, BinaryReaderError> {
    let mut short_names = NameMap::new();
    for group in names {
        let Name::Function(functions) = group? else { continue };
        for function in functions {
            let function = function?;
            short_names.append(function.index, &short_name(function.name));
        }
    }
    let mut section = NameSection::new();
    section.functions(&short_names);
    Ok(section)
}

/// Leaves out type arguments and crates' hashes. Both are in brackets that follow a word.
fn short_name(name: &str) -> String {
    let mut short = String::new();
    let mut rest = without_final_hash(name);
    while let Some(start) = rest.find(['<', '[']) {
        let (before, bracketed) = rest.split_at(start);
        let path = before.trim_end_matches("::");
        let follows_word = path.ends_with(|letter: char| letter.is_alphanumeric() || letter == '_');
        if follows_word && !bracketed.starts_with("<impl ") {
            short.push_str(path);
            rest = after_brackets(bracketed);
        } else {
            short.push_str(&rest[..=start]);
            rest = &bracketed[1..];
        }
    }
    short + rest
}

/// Older compilers end each name with a hash.
fn without_final_hash(name: &str) -> &str {
    let is_hash = |text: &str| text.len() == 16 && text.bytes().all(|digit| digit.is_ascii_hexdigit());
    name.rsplit_once("::h").filter(|(_, end)| is_hash(end)).map_or(name, |(path, _)| path)
}

/// Returns what follows the pair of brackets that `text` begins with.
fn after_brackets(text: &str) -> &str {
    let mut depth = 0;
    for (index, byte) in text.bytes().enumerate() {
        match byte {
            b'<' | b'[' => depth += 1,
            // The arrow in a function's type is no bracket.
            b'>' | b']' if !text[..index].ends_with('-') => depth -= 1,
            _ => {}
        }
        if depth == 0 {
            return &text[index + 1..];
        }
    }
    ""
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use wasm_encoder::{CodeSection, Function, FunctionSection, Instruction, TypeSection};

    fn module_with_function(name: &str) -> Vec<u8> {
        let mut types = TypeSection::new();
        types.ty().function([], []);
        let mut functions = NameMap::new();
        functions.append(0, name);
        let mut names = NameSection::new();
        names.functions(&functions);
        let mut module = Module::new();
        module.section(&types).section(FunctionSection::new().function(0));
        module.section(CodeSection::new().function(Function::new([]).instruction(&Instruction::End))).section(&names);
        module.finish()
    }

    #[test]
    fn names_lose_their_hashes_and_type_arguments_and_nothing_else_changes() {
        for (long, short) in [
            ("coins::hide", "coins::hide"),
            ("coins::Bag<T,A>::grow::h253a306b7ae23fef", "coins::Bag::grow"),
            ("core::<impl Eq for Zoë<T>>::eq", "core::<impl Eq for Zoë>::eq"),
            ("<coins[d0a4]::Bag<[u8; 2]> as core[b31b]::Drop>::drop", "<coins::Bag as core::Drop>::drop"),
            ("<[u8]>::sort::<fn() -> Vec<u8>>::{closure#0}", "<[u8]>::sort::{closure#0}"),
            ("unclosed<é", "unclosed"),
        ] {
            assert_eq!(shorten_names(&module_with_function(long)).unwrap(), module_with_function(short), "{long}");
        }
    }

    #[test]
    fn a_module_that_ends_within_its_code_is_an_error() {
        assert!(shorten_names(&module_with_function("main")[..22]).is_err());
    }
}
