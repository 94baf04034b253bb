//! Writes Excalidraw files.

use super::{
    KIND, background, earlier, extras,
    kept::{self, Form},
    names::Names,
    own, style,
};
use crate::{
    board::Rgb,
    formats::{
        Item,
        colors::hex,
        json::{self, Object},
        picture_file::media_type,
    },
};
use base64::{Engine, engine::general_purpose::STANDARD};
use bytes::Bytes;
use std::collections::{BTreeMap, HashMap};

/// The same picture is saved under at most this many of the names that its files gave it.
const NAMES_PER_PICTURE_MAX: usize = 8;

/// Returns the text that Excalidraw puts into the clipboard.
pub fn write_clipboard(items: &[Item], lacks_pages: bool) -> String {
    let mut scene = Object::default();
    scene.set("type", "excalidraw/clipboard");
    if lacks_pages {
        scene.set(LACKS_PAGES, true);
    }
    with_elements(&scene, items)
}

/// Marks a clipboard whose frames stand for PDF pages. Their documents have other pages too, so they stay in the program.
const LACKS_PAGES: &str = "lacksPages";

pub fn lacks_pages(clipboard: &str) -> bool {
    Object::parse(clipboard).is_some_and(|scene| scene.get(LACKS_PAGES).is_some())
}

/// Returns a file with these elements, which are ordered from bottom to top.
pub fn write(items: &[Item], background: Option<Rgb>) -> String {
    let (kept, mut scene) = (kept_settings(items), Object::default());
    let kept = Object::parse(&kept).unwrap_or_default();
    scene.set("type", KIND);
    scene.set("version", 2);
    scene.set("source", "bevy_quorum");
    kept.fields().filter(|(name, _)| is_setting(name)).for_each(|(name, value)| scene.set_json(name, value));
    let mut settings = kept.object("appState");
    if kept.get("appState").is_none() || !background::is_unchanged(&settings, background) {
        settings.set(background::FIELD, hex(background.unwrap_or([0xff; 3])));
    }
    scene.set_json("appState", settings.to_json());
    with_elements(&scene, items)
}

/// Returns whether a field of the file itself is kept.
pub fn is_setting(name: &str) -> bool {
    !matches!(name, "type" | "version" | "source" | "elements" | "files")
}

/// Returns the fields of the first file that any of these elements came from.
pub fn kept_settings(items: &[Item]) -> String {
    let of_file = |item: &Item| match item.fields.as_ref()?.as_str() {
        fields if fields.starts_with('[') => earlier::scene(&earlier::parts(item)),
        _ => kept::parts(item).get(kept::SCENE).map(str::to_owned),
    };
    items.iter().find_map(of_file).unwrap_or_default()
}

fn with_elements(scene: &Object, items: &[Item]) -> String {
    let wish = |item| Some(earlier::parts(item)).filter(|parts| !parts.is_empty()).map(|parts| earlier::wish(&parts));
    let names =
        Names::new(items, items.iter().map(|item| wish(item).unwrap_or_else(|| kept::wish(&kept::parts(item)))));
    let (mut file, mut pictures) = (String::new(), Pictures::default());
    scene.write(&mut file, Some(""));
    file.truncate(file.len() - "\n}".len());
    file.push_str(",\n  \"elements\": [");
    let mut place = 0;
    while place < items.len() {
        let (mut element, label, pieces) = restored(items, place, &names);
        if let Some(picture) = &items[place].picture {
            element.set("fileId", pictures.add(picture, &kept::parts(&items[place])));
            extras::measure_crop(&mut element, picture);
        }
        for element in [Some(element), label].into_iter().flatten() {
            file.push_str(if file.ends_with('[') { "\n    " } else { ",\n    " });
            element.write(&mut file, Some("    "));
        }
        place += pieces;
    }
    file.push_str("\n  ],\n  \"files\": {");
    pictures.write(&mut file);
    file + "}\n}\n"
}

/// Returns the element and the label for the item at a place, and how many items they stand for.
fn restored<'a>(items: &[Item], place: usize, names: &'a Names) -> (Object<'a>, Option<Object<'a>>, usize) {
    let item = &items[place];
    let (kept, earlier) = (kept::parts(item), earlier::parts(item));
    let pieces = items[place..].get(..kept.number(kept::PIECES).map_or(1, |count| (count as usize).max(1)));
    let pieces = pieces.filter(|pieces| pieces.iter().skip(1).all(|piece| piece.fields.is_none()));
    let whole = pieces.map(|pieces| (Form::of(pieces), pieces.len())).filter(|(form, _)| form.shift(&kept).is_some());
    let (form, pieces) = whole.unwrap_or_else(|| (Form::of(&items[place..=place]), 1));
    let (mut element, mut label) = (own::element(item, place, names), own::label(item, place, names));
    if whole.is_none() {
        own::add_points(&mut element, &item.drawn);
    }
    kept::restore(&mut element, &kept, form);
    if let Some(label) = &mut label {
        kept::restore(label, &kept.object(kept::LABEL), form.of_label(&item.drawn));
    }
    for (element, fields) in [Some(&mut element), label.as_mut()].into_iter().flatten().zip(&earlier) {
        earlier::restore(element, fields);
    }
    style::note_stored_font(label.as_mut().unwrap_or(&mut element), item);
    (element, label, pieces)
}

/// The pictures of a file, by their names.
#[derive(Default)]
struct Pictures {
    named: BTreeMap<String, (Bytes, String)>,
    /// The names of the data at each address. Copies share their data.
    names: HashMap<(usize, usize), Vec<String>>,
}

impl Pictures {
    /// Returns the name of a picture: the one from its file if that is free, or a hash.
    fn add(&mut self, picture: &Bytes, kept: &Object) -> String {
        let names = self.names.entry((picture.as_ptr().addr(), picture.len())).or_default();
        let wish = kept.object(kept::VALUES).text("fileId").map(String::from);
        if let Some(known) = wish.as_ref().map_or(names.first(), |wish| names.iter().find(|name| *name == wish)) {
            return known.clone();
        }
        let is_free = |wish: &String| self.named.get(wish).is_none_or(|(other, _)| other == picture);
        let wish = wish.filter(|wish| is_free(wish) && names.len() < NAMES_PER_PICTURE_MAX);
        let name = wish.or(names.first().cloned()).unwrap_or_else(|| blake3::hash(picture).to_hex()[..40].to_owned());
        let about = kept.get(kept::FILE).unwrap_or(r#"{"created":1}"#);
        self.named.entry(name.clone()).or_insert_with(|| (picture.clone(), about.to_owned()));
        names.extend((!names.contains(&name)).then(|| name.clone()));
        name
    }

    fn write(&self, file: &mut String) {
        for (index, (name, (picture, about))) in self.named.iter().enumerate() {
            let (mut about, kind) = (Object::parse(about).unwrap_or_default(), media_type(picture));
            about.set("id", name);
            about.set("mimeType", kind);
            about.set_json("dataURL", format!("\"data:{kind};base64,{}\"", STANDARD.encode(picture)));
            file.extend([if index > 0 { ",\n    " } else { "\n    " }, &json::to_json(name), ": "]);
            about.write(file, Some("    "));
        }
    }
}
