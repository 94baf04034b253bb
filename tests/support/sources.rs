//! Reads the project's own sources, for the tests of layers and docs.

use std::{
    collections::BTreeSet,
    fs,
    path::{Path, PathBuf},
};

/// Returns the files with this extension in a folder and below it, except those that were built or installed.
pub fn files(folder: &Path, extension: &str) -> Vec<PathBuf> {
    let paths = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let own = paths.filter(|path| !path.ends_with("target") && !path.ends_with("node_modules"));
    let all = own.flat_map(|path| if path.is_dir() { files(&path, extension) } else { vec![path] });
    all.filter(|path| path.extension().is_some_and(|it| it == extension)).collect()
}

/// Returns the imports in a crate that don't point to a lower layer. `layers` lists its modules from the bottom up.
pub fn upward_imports(root: &Path, layers: &[&[&str]]) -> Vec<String> {
    let layer = |module: &str| {
        layers.iter().position(|row| row.contains(&module)).unwrap_or_else(|| panic!("`{module}` isn't in any layer"))
    };
    let (mut upwards, mut checked) = (Vec::new(), 0);
    for file in files(root, "rs") {
        let parts: Vec<_> = file.strip_prefix(root).unwrap().iter().map(|part| part.to_str().unwrap()).collect();
        let (name, own) = (parts.join("/"), parts[0].trim_end_matches(".rs"));
        // These put the layers together, or are crates of their own.
        if ["lib", "main", "benches", "pdf_pages"].contains(&own) || name.contains("tests") {
            continue;
        }
        let source = fs::read_to_string(&file).unwrap();
        let lines = source.lines().take_while(|line| *line != "mod tests {");
        let code = lines.filter(|line| !line.trim_start().starts_with("//")).collect::<Vec<_>>().join("\n");
        let to_root = "super::".repeat(parts.len() - usize::from(name.ends_with("mod.rs")));
        for other in imports(&code, "crate::").union(&imports(&code, &to_root)).filter(|other| *other != own) {
            checked += 1;
            if layer(other) >= layer(own) {
                upwards.push(format!("{name} imports {other}"));
            }
        }
    }
    assert!(checked > 100, "only {checked} imports were found");
    upwards.sort();
    upwards
}

/// Returns the folders that follow `root`, which is `crate::` or enough `super::` to get there.
fn imports(source: &str, root: &str) -> BTreeSet<String> {
    let mut folders = BTreeSet::new();
    for rest in source.split(root).skip(1) {
        let (mut depth, mut name, mut is_first) = (0, String::new(), true);
        for letter in rest.chars() {
            if letter.is_alphanumeric() || letter == '_' {
                name.push(letter);
                continue;
            }
            if !name.is_empty() && std::mem::take(&mut is_first) {
                folders.insert(name.clone());
            }
            name.clear();
            depth += i32::from(letter == '{') - i32::from(letter == '}');
            is_first |= letter == ',' && depth == 1;
            if depth <= 0 {
                break;
            }
        }
    }
    folders
}

#[test]
fn grouped_and_inline_paths_are_found() {
    let source = "use crate::{\n board::{Area, path},\n drawing,\n};\nfn f() { crate::web::run(a, b); }";
    assert_eq!(Vec::from_iter(imports(source, "crate::")), ["board", "drawing", "web"]);
}
