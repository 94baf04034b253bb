//! Nothing is cut or dropped without a word.

use super::*;

#[test]
fn other_files_are_refused_by_name() {
    let zeros = format!(r#"{{"type":"excalidraw","elements":[{}[0]]}}"#, "[0],".repeat(200_000));
    for (contents, message) in [
        (fs::read(case("18-no-scene.png")).unwrap(), "a picture without a drawing inside; add it with --paste"),
        (b"%PDF-1.7".to_vec(), "the PDF document is incomplete"),
        (br#"{"type":"excalidraw","elements":[{"#.to_vec(), "the file is incomplete"),
        (zeros.into_bytes(), "more than 200000 elements"),
    ] {
        let Export { code, messages, file } = Export::of_contents(&contents, "png");
        assert!(code == Some(1) && messages.contains(message) && file.is_empty(), "{message}: {messages}");
    }
}

#[test]
fn an_incomplete_export_fails_and_says_what_is_missing() {
    let [near, far] = [0.0, 1e12].map(|x| serde_json::json!({ "type": "ellipse", "x": x, "width": 9, "height": 9 }));
    let drawing = serde_json::json!({ "type": "excalidraw", "elements": [near, far] }).to_string();
    let Export { code, messages, file } = Export::of_contents(drawing.as_bytes(), "excalidraw");
    assert!(code == Some(1) && messages.contains("incomplete. 1 element had to be left out"), "{messages}");
    assert_eq!(elements(&file).len(), 1);
}

#[test]
fn a_picture_that_is_scaled_far_down_gets_a_warning() {
    let Export { code, messages, .. } = Export::of("--open", &case("19-far-arrow"), "png");
    assert!(code == Some(0) && messages.contains("scaled down to 0.9 %"), "{messages}");
}

#[test]
fn a_file_that_fills_the_board_fails_and_says_how_much_is_missing() {
    // Emoji are so expensive to draw that a few hundred texts suffice.
    let text = serde_json::json!({ "type": "text", "width": 900, "height": 25, "text": "😀".repeat(700) });
    let file = serde_json::json!({ "type": "excalidraw", "elements": vec![text; 750] });
    let Export { code, messages, file } = Export::of_contents(file.to_string().as_bytes(), "excalidraw");
    let missing = 750 - elements(&file).len();
    assert!(missing > 0 && messages.contains(&format!("lacks {missing} elements: the board is full")), "{messages}");
    assert_eq!(code, Some(1));
}
