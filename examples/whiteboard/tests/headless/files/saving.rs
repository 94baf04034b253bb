//! Drawings come back as they were, in whichever wrapping they arrive.

use super::*;

#[test]
fn unedited_drawings_are_saved_with_the_values_that_they_came_with() {
    for name in [
        "01-label-at-top",
        "02-centred-text-drifts",
        "03-hatching-and-label-colour",
        "04-arrow-label",
        "05-svg-picture",
        "06-filled-polygons",
        "07-dark-background",
        "08-old-round-corners",
        "10-code-font",
        "11-colour-names",
        "13-arrowheads",
        "14-frame-does-not-clip",
        "15-long-text",
        "16-one-icon-101-times",
    ] {
        let original = json(&fs::read(case(name)).unwrap());
        let saved = json(&Export::of("--open", &case(name), "excalidraw").flawless(name));
        for part in ["elements", "appState", "files"].into_iter().filter(|part| original.get(part).is_some()) {
            assert_eq!(saved[part], original[part], "{name}: {part}");
        }
    }
}

#[test]
fn saving_again_changes_nothing() {
    let first = Export::of("--open", &case("02-centred-text-drifts"), "excalidraw").flawless("the first save");
    assert_eq!(json(&Export::of_contents(&first, "excalidraw").flawless("the second save")), json(&first));
}

#[test]
fn drawings_open_in_every_wrapping() {
    for (flag, name, count) in [
        ("--open", "17-bom", 2),
        ("--draw", "17-bom-strokes.json", 1),
        ("--open", "18-library.excalidrawlib", 2),
        ("--open", "18-obsidian.excalidraw.md", 2),
        ("--open", "18-old-scene.png", 2),
        ("--open", "18-old-scene.svg", 2),
    ] {
        assert_eq!(elements(&Export::of(flag, &case(name), "excalidraw").flawless(name)).len(), count, "{name}");
    }
    let text = fs::read_to_string(case("17-bom")).unwrap();
    for bytes in [u16::to_le_bytes, u16::to_be_bytes] {
        let file: Vec<u8> = text.encode_utf16().flat_map(bytes).collect();
        assert_eq!(elements(&Export::of_contents(&file, "excalidraw").flawless("UTF-16")).len(), 2);
    }
}

#[test]
fn half_an_emoji_is_saved_again() {
    let Export { code, messages, file } = Export::of("--open", &case("17-half-an-emoji"), "excalidraw");
    assert_eq!(code, Some(0), "{messages}");
    assert!(String::from_utf8(file).unwrap().contains(r"\ud83c"));
}

#[test]
fn a_device_saves_what_it_has_while_the_others_are_away() {
    let lab = Lab::new();
    let (drawing, saved) = (case("01-label-at-top"), lab.path("saved.excalidraw"));
    let ada = lab.whiteboard("ada", &["--signal", lab.url(), "--open", drawing.to_str().unwrap()]);
    let bob = lab.whiteboard("bob", &[&ada.invitation()]);
    bob.wait("the drawing and a vote", |status| status.elements.len() == 2 && status.voters.len() == 2);
    ada.kill();
    bob.kill();
    let (code, messages) = lab.whiteboard("bob", &["--export", saved.to_str().unwrap()]).end();
    assert!(code == Some(0) && messages.contains("the other people are away"), "{messages}");
    assert_eq!(elements(&fs::read(saved).unwrap()).len(), 3);
}
