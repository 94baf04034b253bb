//! Follows the tours in `../support/tours` with a real mouse and keyboard. `tests/browser/tools.test.mjs` does the same
//! on a page.

use crate::support::{Lab, OnFailure, Person, VirtualScreen};
use serde_json::{Value, json};
use std::{
    fs,
    path::{Path, PathBuf},
};

/// Returns the files of all tours. The longest comes first.
pub fn all() -> Vec<PathBuf> {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/support/tours");
    let mut files: Vec<_> = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()).collect();
    files.sort_by_key(|file| std::cmp::Reverse(fs::metadata(file).unwrap().len()));
    files
}

/// Follows a tour, and checks the drawing that it leaves.
pub fn follow(file: &Path) {
    let screen = VirtualScreen::start();
    let lab = Lab::new();
    let tour: Value = serde_json::from_slice(&fs::read(file).unwrap()).unwrap();
    let ada = Person::sit_down(&screen, &lab, None);
    let (mut digest, mut elements) = (String::new(), Vec::new());
    for step in tour["steps"].as_array().unwrap() {
        let _step = OnFailure(format!("Ada {}", step["what"].as_str().unwrap()));
        let actions = step["do"].as_array().unwrap().iter().map(|action| action.as_str().unwrap());
        actions.for_each(|action| ada.follow(action));
        if let Some(counts) = step["elements"].as_object() {
            elements = counts.iter().map(|(kind, count)| (kind.as_str(), count.as_u64().unwrap() as usize)).collect();
        }
        for pixel in step["pixels"].as_array().into_iter().flatten() {
            let (x, y, color): (_, _, Value) = serde_json::from_value(pixel.clone()).unwrap();
            let color = if color.is_array() { color } else { json!([color, color, color]) };
            ada.sees_pixel("a step of the tour", (x, y), serde_json::from_value(color).unwrap());
        }
        if step["saves"].is_array() {
            Person::finds_saved(&lab, &step["saves"]);
        } else if step["same"] == true {
            ada.settle();
            assert_eq!(ada.sees(&elements), digest, "{step}");
        } else {
            ada.sees_change(&digest);
            digest = ada.sees(&elements);
        }
        if step["picture"] == true {
            ada.sees_what_is_saved(&lab);
        }
    }
    let drawing = json!(summary(&ada.leave(&lab)));
    assert!(drawing == tour["drawing"], "the tour has left {drawing}");
}

/// Returns what a saved drawing says about its elements: enough to notice when a tool does something else.
fn summary(scene: &Value) -> Vec<Value> {
    let elements = scene["elements"].as_array().unwrap();
    let summary = elements.iter().map(|element| {
        // How many points a hand-drawn line has depends on the display's speed.
        let sides = if element["type"] == "freedraw" { &[][..] } else { &["x", "y", "width", "height"] };
        let numbers = ["opacity", "strokeWidth", "roughness", "fontSize"].iter().chain(sides);
        let numbers = numbers.filter_map(|name| element[name].as_f64());
        let degrees = element["angle"].as_f64().unwrap().to_degrees();
        let groups = element["groupIds"].as_array().unwrap().len();
        let words = ["type", "strokeStyle", "strokeColor", "backgroundColor", "originalText", "name"];
        let words = words.iter().filter(|word| element.get(word).is_some()).map(|word| element[word].clone());
        words.chain(numbers.chain([degrees, groups as f64]).map(|number| json!(number.round() as i64))).collect()
    });
    summary.collect()
}
