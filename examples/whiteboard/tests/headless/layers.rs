//! The whiteboard's folders are layers: a folder imports only from those below it.

use std::{
    collections::BTreeSet,
    fs,
    path::{Path, PathBuf},
};

/// From the bottom up. Folders in one row don't import each other.
const LAYERS: [&[&str]; 9] = [
    &["board", "platform"],
    &["drawing"],
    &["formats"],
    &["editor"],
    &["transfer"],
    &["canvas", "presence", "recent", "time_lapse", "tools"],
    &["panels"],
    &["app"],
    &["native", "web"],
];

fn layer(folder: &str) -> usize {
    let layer = LAYERS.iter().position(|row| row.contains(&folder));
    layer.unwrap_or_else(|| panic!("`{folder}` isn't in any layer"))
}

fn files(folder: &Path) -> Vec<PathBuf> {
    let paths = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    paths.flat_map(|path| if path.is_dir() { files(&path) } else { vec![path] }).collect()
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

#[test]
fn imports_point_only_downwards() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("examples/whiteboard");
    let (mut upwards, mut checked) = (Vec::new(), 0);
    for file in files(&root) {
        let path = file.strip_prefix(&root).unwrap();
        let name = path.to_str().unwrap();
        // Tests put the layers together.
        if !name.ends_with(".rs") || name == "main.rs" || name.contains("tests") {
            continue;
        }
        let source = fs::read_to_string(&file).unwrap();
        let code = source.split("\nmod tests {").next().unwrap();
        let own = path.iter().next().unwrap().to_str().unwrap();
        let to_root = "super::".repeat(path.iter().count() - usize::from(name.ends_with("mod.rs")));
        for other in imports(code, "crate::").union(&imports(code, &to_root)).filter(|other| *other != own) {
            checked += 1;
            if layer(other) >= layer(own) {
                upwards.push(format!("{name} imports {other}"));
            }
        }
    }
    assert!(checked > 100, "only {checked} imports were found");
    assert!(upwards.is_empty(), "{upwards:#?}");
}
