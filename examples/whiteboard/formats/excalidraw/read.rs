//! Reads Excalidraw's drawings, libraries and clipboard.

use super::{
    Difference, KIND, Loss, background, element,
    kept::{self, Form},
    library,
    names::{Names, Wish},
    own,
    write::is_setting,
};
use crate::{
    board::{Drawn, ElementId, FIELDS_BYTES_MAX, FileFields, GROUPS_MAX, Hold, Ties},
    formats::{
        Item, OpenError, Scene,
        json::{self, JsonError, Object},
        picture_file,
    },
};
use base64::{Engine, engine::general_purpose::STANDARD_NO_PAD};
use bytes::Bytes;
use std::collections::HashMap;

/// The maximum number of elements in a file. A board holds half as many, but labels count in a file.
const ELEMENTS_MAX: usize = 200_000;
/// The maximum size of an element, in bytes. That is a stroke with more than 100,000 points.
const ELEMENT_BYTES_MAX: usize = 8 * 1024 * 1024;
/// The maximum number of points on the board that a file's elements have together.
const POINTS_MAX: usize = 16_000_000;
/// How much of a board's space the fields of one file should take, and what an element needs without its points.
const KEPT_BYTES_MAX: usize = 20 * 1024 * 1024;
const USUAL_BYTES: usize = 250;
/// The maximum size of the fields of the file itself.
const SETTINGS_BYTES_MAX: usize = 16 * 1024;

/// Reads a file. The scene says what the board can't show or keep.
pub fn read(file: &str) -> Result<Scene, OpenError> {
    let (top, list) = Object::with_list(file, &["elements", "library", "libraryItems"], ELEMENTS_MAX)?;
    let is_ours = top.text("type").is_none_or(|kind| kind.starts_with(KIND));
    let list = list.filter(|_| is_ours).ok_or(JsonError::OtherData)?;
    let files = top.get("files").and_then(|files| json::entries(files, ELEMENTS_MAX)).unwrap_or_default();
    let files = files.into_iter().map(|(name, file)| (name.into_owned(), file)).collect();
    let mut reader = Reader { files, next_id: ElementId::random().0 >> 1, ..Reader::default() };
    let mut parts = Vec::new();
    reader.is_library = top.says("type", "excalidrawlib");
    if reader.is_library {
        let mut left = ELEMENTS_MAX;
        for item in list {
            // Version 1 has only the lists.
            let elements = json::list(item, left).or_else(|error| match error {
                JsonError::OtherData => Ok(Object::with_list(item, &["elements"], left)?.1.unwrap_or_default()),
                error => Err(error),
            });
            let elements = elements.map_err(|error| match error {
                JsonError::TooMany { .. } => JsonError::TooMany { limit: ELEMENTS_MAX },
                error => error,
            })?;
            left -= elements.len();
            parts.push(reader.add_all(&elements)?);
        }
    } else {
        reader.add_all(&list)?;
        reader.scene.background = background::read(&top.object("appState"), &reader.scene.items);
    }
    if reader.scene.items.is_empty() && !reader.scene.losses.is_empty() {
        return Err(OpenError::NoElements);
    }
    let mut scene = reader.finish(&top);
    library::arrange(&mut scene.items, &parts);
    Ok(scene)
}

#[derive(Default)]
struct Reader<'a> {
    /// The pictures in the file as JSON, and those that have been decoded.
    files: HashMap<String, &'a str>,
    pictures: HashMap<String, Picture>,
    scene: Scene,
    /// Where each item comes from.
    sources: Vec<Source<'a>>,
    next_id: u64,
    points: usize,
    is_library: bool,
}

#[derive(Clone, Default)]
struct Picture {
    data: Option<Bytes>,
    /// The other fields, as JSON.
    about: String,
    is_ready: bool,
}

#[derive(Default)]
struct Source<'a> {
    /// The JSON of the element and of its label. The further pieces of a stroke have none.
    element: Option<&'a str>,
    label: Option<&'a str>,
    pieces: usize,
    wish: Wish,
}

/// The ids that an element names.
#[derive(Default)]
struct Links {
    container: Option<String>,
    frame: Option<String>,
    ends: [Option<String>; 2],
}

impl<'a> Reader<'a> {
    /// Adds elements that can refer to each other. Returns the places of their items.
    fn add_all(&mut self, elements: &[&'a str]) -> Result<std::ops::Range<usize>, OpenError> {
        let (start, mut links, mut groups) = (self.sources.len(), Vec::new(), HashMap::new());
        for json in elements {
            let element = Some(*json).filter(|json| json.len() <= ELEMENT_BYTES_MAX).and_then(Object::parse);
            // The oldest files contain the rectangle with which people selected something.
            if element.as_ref().is_some_and(|it| it.is_true("isDeleted") || it.says("type", "selection")) {
                continue;
            }
            match element.and_then(|element| self.add(json, &element, &mut groups)) {
                Some(added) => links.push(added),
                None => self.scene.lose(Loss::Element),
            }
            links.resize_with(self.sources.len() - start, Links::default);
            if self.points > POINTS_MAX {
                return Err(OpenError::TooManyPoints { limit: POINTS_MAX });
            }
        }
        self.connect(start, &links);
        Ok(start..self.sources.len())
    }

    fn add(&mut self, json: &'a str, element: &Object, numbers: &mut HashMap<String, u64>) -> Option<Links> {
        let picture = element.says("type", "image").then(|| self.picture(element)).flatten();
        let pieces = match &picture {
            Some((drawn, _)) => vec![drawn.clone()],
            None => element::drawn(element).filter(|pieces| pieces.iter().all(Drawn::is_affordable))?,
        };
        self.scene.differences.extend(Difference::of_element(element, &pieces[0]));
        let names =
            element.get("groupIds").and_then(|groups| json::list(groups, ELEMENTS_MAX).ok()).unwrap_or_default();
        self.scene.differences.extend((names.len() > GROUPS_MAX).then_some(Difference::DeepGroups));
        let names = names[names.len().saturating_sub(GROUPS_MAX)..].iter().filter_map(|name| json::text(name));
        let names: Vec<String> = names.map(Into::into).collect();
        let number = |name: &String| *numbers.entry(name.clone()).or_insert_with(|| ElementId::random().0);
        let groups: crate::board::Groups = names.iter().rev().map(number).collect();
        let ties = Ties { group: groups.outermost(), is_locked: element.is_true("locked") };
        let text = |object: &Object, name| object.text(name).map(String::from);
        let wish = Wish { id: text(element, "id"), label: None, groups: names };
        self.sources.push(Source { element: Some(json), label: None, pieces: pieces.len(), wish });
        for drawn in pieces {
            (self.next_id, self.points) = (self.next_id + 1, self.points + drawn.line.grid().len());
            let (id, picture) = (ElementId(self.next_id), picture.as_ref().map(|(_, data)| data.clone()));
            self.scene.items.push(Item { id, ties, groups, picture, ..drawn.into() });
        }
        self.sources.resize_with(self.scene.items.len(), Source::default);
        let bound = |end| text(&element.object(end), "elementId").filter(|_| element.says("type", "arrow"));
        let container = text(element, "containerId").filter(|_| element.says("type", "text"));
        Some(Links { container, frame: text(element, "frameId"), ends: ["startBinding", "endBinding"].map(bound) })
    }

    /// Returns `None` if the element has to be a placeholder.
    fn picture(&mut self, element: &Object) -> Option<(Drawn, Bytes)> {
        let name = element.text("fileId").unwrap_or_default();
        let Some(file) = self.files.get(&*name) else {
            self.scene.differences.insert(Difference::AbsentPicture);
            return None;
        };
        let differences = &mut self.scene.differences;
        let Picture { data, is_ready, .. } = self.pictures.entry(name.into_owned()).or_insert_with(|| {
            let picture = Picture::read(file);
            differences.extend(picture.has_foreign_parts().then_some(Difference::PictureInSvg));
            picture
        });
        let picture = element::picture(element).zip(data.clone());
        match (&picture, is_ready) {
            (None, _) => self.scene.lose(Loss::Picture),
            (_, false) => self.scene.lose(Loss::Conversion),
            _ => {}
        }
        picture
    }

    /// Resolves the ids that the items from `start` on name, and puts labels into their shapes.
    fn connect(&mut self, start: usize, links: &[Links]) {
        let (mut items, mut sources) = (self.scene.items.split_off(start), self.sources.split_off(start));
        let ids = sources.iter().enumerate().rev().filter_map(|(place, source)| Some((source.wish.id.clone()?, place)));
        let places: HashMap<_, _> = ids.collect();
        let find = |id: &Option<String>| places.get(id.as_ref()?).copied();
        let mut is_label = vec![false; items.len()];
        for (text, shape) in links.iter().enumerate().filter_map(|(text, it)| Some((text, find(&it.container)?))) {
            let label = sources[text].element.and_then(Object::parse).unwrap_or_default();
            let is_free = links[shape].container.is_none() && !own::is_polygon(&items[shape].drawn);
            if let Some(labelled) = element::labelled(&items[shape].drawn, &label).filter(|_| is_free) {
                (items[shape].drawn, is_label[text]) = (labelled, true);
                (sources[shape].label, sources[shape].wish.label) =
                    (sources[text].element, sources[text].wish.id.take());
            }
        }
        for (place, Links { frame, ends, .. }) in links.iter().enumerate() {
            let other = |id| find(id).filter(|other| !is_label[*other] && *other != place).map(|other| &items[other]);
            let frame = other(frame).filter(|frame| frame.drawn.is_frame()).map(|frame| frame.id);
            let line = &items[place].drawn;
            let holds = [0, 1].map(|end| {
                let (shape, corners) =
                    (other(&ends[end]).filter(|it| it.drawn.can_hold() && line.is_line())?, line.corners());
                let (at, from) = if end == 0 { (0, 1) } else { (corners.len() - 1, corners.len() - 2) };
                Hold::new(shape.id, shape.drawn.area, corners[at], corners[from])
            });
            (items[place].drawn.frame, items[place].drawn.holds) = (frame, holds);
        }
        for ((item, source), _) in items.into_iter().zip(sources).zip(is_label).filter(|(_, is_label)| !is_label) {
            self.scene.items.push(item);
            self.sources.push(source);
        }
    }

    /// Gives each item the fields that its element needs to be saved as it came.
    fn finish(mut self, top: &Object) -> Scene {
        let names = Names::new(&self.scene.items, self.sources.iter_mut().map(|it| std::mem::take(&mut it.wish)));
        let mut space = KEPT_BYTES_MAX.saturating_sub(self.sources.len() * USUAL_BYTES);
        let mut settings = settings(top);
        for place in 0..self.sources.len() {
            let Some(original) = self.sources[place].element.and_then(Object::parse) else { continue };
            let settings = settings.take();
            let keep = |original: &Object, is_exact| self.kept(original, place, &names, settings.as_deref(), is_exact);
            let has_points = original.get("points").is_some_and(|points| points.len() > USUAL_BYTES);
            let fits = |kept: &String| kept.len() <= FIELDS_BYTES_MAX && (!has_points || kept.len() <= space);
            let exact = (!has_points || space > 0).then(|| keep(&original, true)).filter(fits);
            let (kept, loss) = match exact {
                Some(kept) => (kept, None),
                None => match Some(keep(&original, false)).filter(|kept| kept.len() <= FIELDS_BYTES_MAX) {
                    Some(kept) => (kept, Some(if has_points { Loss::Precision } else { Loss::Data })),
                    None => (keep(&without_large_fields(original), false), Some(Loss::Data)),
                },
            };
            space = space.saturating_sub(if has_points { kept.len() } else { 0 });
            loss.into_iter().for_each(|loss| self.scene.lose(loss));
            self.scene.items[place].fields = FileFields::try_from(kept).ok();
        }
        self.scene
    }

    fn kept(&self, original: &Object, place: usize, names: &Names, settings: Option<&str>, is_exact: bool) -> String {
        let (source, item) = (&self.sources[place], &self.scene.items[place]);
        let form = Form::of(&self.scene.items[place..place + source.pieces]);
        let keep = |original: &Object, own: Object, form| match self.is_library && names.has_renamed {
            true => kept::keep(&with_references_of(original.clone(), &own), &own, form, is_exact),
            false => kept::keep(original, &own, form, is_exact),
        };
        let mut kept = keep(original, own::element(item, place, names), form);
        let label = source.label.and_then(Object::parse).zip(own::label(item, place, names));
        let label = label.map(|(label, own)| keep(&label, own, form.of_label(&item.drawn)).to_json());
        let picture = original.text("fileId").and_then(|name| self.pictures.get(&*name));
        for (part, value) in [
            (kept::LABEL, label),
            (kept::GROUPS, item.groups.outermost().map(|_| names.groups(item))),
            (kept::PIECES, (source.pieces > 1).then(|| source.pieces.to_string())),
            (kept::FILE, picture.map(|picture| picture.about.clone())),
            (kept::SCENE, settings.map(str::to_owned)),
        ] {
            value.into_iter().for_each(|value| kept.set_json(part, value));
        }
        kept.to_json()
    }
}

impl Picture {
    fn read(json: &str) -> Self {
        let mut file = Object::parse(json).unwrap_or_default();
        let data = file.text("dataURL").and_then(|url| data_of(&url)).filter(|data| picture_file::is_picture(data));
        file.retain(|name| name != "dataURL");
        let is_ready = data.as_deref().is_some_and(picture_file::is_ready);
        Self { data: data.map(Bytes::from), about: without_large_fields(file).to_json(), is_ready }
    }

    /// Only browsers draw these parts.
    fn has_foreign_parts(&self) -> bool {
        let svg = self.data.as_deref().filter(|data| picture_file::is_svg(data)).map(String::from_utf8_lossy);
        svg.is_some_and(|svg| svg.contains("<image") || svg.contains("<foreignObject"))
    }
}

/// Decodes a `data:` address, in Base64 or with percent signs.
fn data_of(url: &str) -> Option<Vec<u8>> {
    let (kind, data) = url.strip_prefix("data:")?.split_once(',')?;
    if kind.ends_with(";base64") {
        return STANDARD_NO_PAD.decode(data.trim_end().trim_end_matches('=')).ok();
    }
    let mut parts = data.split('%');
    let mut bytes = parts.next()?.as_bytes().to_vec();
    for part in parts {
        let byte = part.get(..2).and_then(|digits| u8::from_str_radix(digits, 16).ok());
        bytes.push(byte.unwrap_or(b'%'));
        bytes.extend(&part.as_bytes()[if byte.is_some() { 2 } else { 0 }..]);
    }
    Some(bytes)
}

/// Returns the fields of the file itself, such as its grid.
fn settings(top: &Object) -> Option<String> {
    let mut settings = Object::default();
    top.fields().filter(|(name, _)| is_setting(name)).for_each(|(name, it)| settings.set_json(name, json::compact(it)));
    Some(settings.to_json()).filter(|json| (3..=SETTINGS_BYTES_MAX).contains(&json.len()))
}

/// The items of a library can use the same ids. Once those are made unique, the file's references are wrong.
fn with_references_of<'a>(mut original: Object<'a>, own: &Object) -> Object<'a> {
    for name in ["boundElements", "containerId", "frameId", "groupIds", "startBinding", "endBinding"] {
        if let Some(value) = own.get(name) {
            original.set_json(name, value.to_owned());
        }
    }
    original
}

fn without_large_fields(mut object: Object) -> Object {
    const FIELD_BYTES_MAX: usize = 1_024;
    let large = object.fields().filter(|(_, value)| value.len() > FIELD_BYTES_MAX);
    let large: Vec<_> = large.map(|(name, _)| name.to_owned()).collect();
    object.retain(|name| !large.iter().any(|large| large == name));
    object
}
