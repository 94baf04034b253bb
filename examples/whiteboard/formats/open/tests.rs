#![allow(clippy::unwrap_used)]

use super::*;

const SCENE: &str = r#"{"type":"excalidraw","elements":[{"type":"text","text":"Größe €"}]}"#;

fn text_in(file: &[u8]) -> String {
    let Contents::Scene(scene) = open(file).unwrap() else { panic!("not a drawing") };
    scene.items[0].drawn.text.as_ref().unwrap().as_str().to_owned()
}

#[test]
fn drawings_open_in_utf_8_and_utf_16_with_and_without_a_byte_order_mark() {
    for text in [SCENE.to_owned(), format!("\u{feff}{SCENE}\r\n")] {
        assert_eq!(text_in(text.as_bytes()), "Größe €");
        for bytes in [u16::to_le_bytes, u16::to_be_bytes] {
            assert_eq!(text_in(&text.encode_utf16().flat_map(bytes).collect::<Vec<_>>()), "Größe €");
        }
    }
}

#[test]
fn obsidians_notes_open_plain_and_compressed() {
    let mut packed = lz_str::compress_to_base64(SCENE);
    packed.insert_str(40, "\n\n");
    for (language, block) in [("json", SCENE), ("compressed-json", &packed)] {
        let above = "---\nexcalidraw-plugin: parsed\n---\n# Drawing\n```json\n[]\n```\n";
        let note = format!("{above}%%\n## Drawing\n```{language}\n{block}\n```\n%%");
        assert_eq!(text_in(note.as_bytes()), "Größe €");
        assert_eq!(text_in(note.replace('\n', "\r\n").as_bytes()), "Größe €");
    }
}

#[test]
fn other_files_are_named() {
    for (file, name) in [
        (&b" \n"[..], "empty"),
        (b"PK\x03\x04\xff", "archive"),
        (b"\0\0\0\x18ftypheic", "convert it"),
        (b"\x7fELF\xff\x00", "neither a drawing nor a picture"),
        (b"\n<!DOCTYPE html><html><svg></svg>", "web page"),
        (b"<mxfile host=\"app\">", "draw.io"),
        (br#"{"tldrawFileFormatVersion":1}"#, "tldraw"),
        (b"version https://git-lfs.github.com/spec/v1", "Git LFS"),
        (b"Dear all,", "a text file"),
        (br#"{"name":"package"}"#, "JSON file, but it has no drawing"),
        (br#"{"type":"excalidraw","elements":7}"#, "JSON file, but it has no drawing"),
        (br#"{"type":"excalidraw","elements":[[0],[0]]}"#, "none of its elements"),
        (b"{\"type\":\"excalidraw\",\n\"elements\":[{", "breaks off in line 2"),
        (b"{\"type\":\"excalidraw\",\n\"elements\":[}", "damaged in line 2, column 13"),
        (b"{\n<<<<<<< HEAD\n", "merge conflict in line 2"),
        (b"{\n\"text\":\"Gr\xf6\xdfe\"}", "line 2 is in an old encoding"),
        (b"---\nexcalidraw-plugin: parsed\n---\n", "Obsidian"),
        (b"<svg><!-- payload-start -->e30=<!-- payload-end --></svg>", "inside this picture is damaged"),
    ] {
        let message = open(file).unwrap_err().to_string();
        assert!(message.contains(name), "{message}");
    }
}

#[test]
fn a_drawing_that_is_cut_or_changed_anywhere_opens_or_is_refused() {
    let file = include_bytes!("../../tests/support/diagram.excalidraw");
    arbtest::arbtest(|u| {
        let mut file = file.to_vec();
        for _ in 0..u.int_in_range(1..=4)? {
            let at = u.choose_index(file.len())?;
            let new: &[u8] = u.choose(&[&b"9e99"[..], b"-", b"0", b"", b"999999", b"\"", b"null"])?;
            file.splice(at..=at, new.iter().copied());
        }
        if let Ok(Contents::Scene(scene)) = open(&file) {
            assert!(open(excalidraw::write(&scene.items, None).as_bytes()).is_ok());
        }
        Ok(())
    });
}
