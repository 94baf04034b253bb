//! Libraries of shapes, as Excalidraw saves them. An entry stays JSON until somebody looks at it, so a large library opens
//! at once, and is saved as it came.

use super::json::{self, JsonError, Object};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

pub const ENDING: &str = "excalidrawlib";
pub const MEDIA_TYPE: &str = "application/vnd.excalidrawlib+json";
const ENTRIES_MAX: usize = 5_000;
const BYTES_MAX: usize = 32 << 20;
/// The maximum number of elements in one entry.
const ELEMENTS_MAX: usize = 10_000;
/// Longer names are kept, but not shown.
pub const NAME_BYTES_MAX: usize = 200;

#[derive(Debug, PartialEq, thiserror::Error)]
pub enum LibraryError {
    #[error("a library can have at most {ENTRIES_MAX} shapes of {ELEMENTS_MAX} elements each, and {} MB", BYTES_MAX >> 20)]
    TooLarge,
    #[error("one of its shapes has no list of elements")]
    Damaged,
}

#[derive(Clone, Debug, Default)]
pub struct Library(pub Vec<Arc<Entry>>);

/// Some elements that people add to a board together.
#[derive(Debug)]
pub struct Entry {
    /// A hash of the name and the elements.
    pub id: u128,
    pub name: String,
    /// The name and the texts, for searching.
    pub words: String,
    json: String,
}

impl Library {
    /// Returns `None` if the file is something else, or isn't valid JSON.
    pub fn read(file: &str) -> Result<Option<Self>, LibraryError> {
        if !file.contains("\"excalidrawlib\"") {
            return Ok(None);
        }
        let (top, list) = match Object::with_list(file, &["library", "libraryItems"], ENTRIES_MAX) {
            Ok((top, Some(list))) if top.says("type", ENDING) => (top, list),
            Err(JsonError::TooMany { .. }) => return Err(LibraryError::TooLarge),
            _ => return Ok(None),
        };
        let files = top.get("files").and_then(|files| json::entries(files, ELEMENTS_MAX)).unwrap_or_default();
        let files = files.iter().map(|(name, file)| (&**name, *file)).collect();
        let (mut entries, mut space) = (Vec::new(), BYTES_MAX);
        for entry in list {
            // Version 1 has only the lists of elements.
            let entry = Entry::new(
                Object::parse(entry).unwrap_or_else(|| Object::from_iter([("elements".into(), entry)])),
                &files,
            )?;
            space = space.checked_sub(entry.json.len()).ok_or(LibraryError::TooLarge)?;
            entries.push(Arc::new(entry));
        }
        Ok(Some(Self(entries)))
    }

    /// Returns a library whose only entry is a saved drawing.
    pub fn of_drawing(name: &str, drawing: &str) -> Result<Self, LibraryError> {
        let mut entry = contents(drawing);
        entry.set("name", name);
        Ok(Self(vec![Arc::new(Entry::new(entry, &BTreeMap::new())?)]))
    }

    /// Puts the entries that are new in front. Returns their number.
    pub fn add(&mut self, Self(mut new): Self) -> Result<usize, LibraryError> {
        let mut known: BTreeSet<_> = self.0.iter().map(|entry| entry.id).collect();
        new.retain(|entry| known.insert(entry.id));
        let (count, bytes): (_, usize) = (new.len(), new.iter().chain(&self.0).map(|entry| entry.json.len()).sum());
        if count + self.0.len() > ENTRIES_MAX || bytes > BYTES_MAX {
            return Err(LibraryError::TooLarge);
        }
        self.0.splice(..0, new);
        Ok(count)
    }

    pub fn write(&self) -> String {
        let entries = self.0.iter().map(|entry| &*entry.json).collect::<Vec<_>>().join(",\n");
        format!("{{\"type\":\"{ENDING}\",\"version\":2,\"source\":\"bevy_quorum\",\"libraryItems\":[\n{entries}\n]}}\n")
    }
}

impl Entry {
    /// The entry gets its own copies of those `files` that its pictures need.
    fn new(mut entry: Object, files: &BTreeMap<&str, &str>) -> Result<Self, LibraryError> {
        let elements = json::compact(entry.get("elements").ok_or(LibraryError::Damaged)?).into_owned();
        let mut name = entry.text("name").unwrap_or_default().into_owned();
        name.truncate(name.floor_char_boundary(NAME_BYTES_MAX));
        let (mut words, mut pictures) = (name.clone(), Object::default());
        let list = json::list(&elements, ELEMENTS_MAX).map_err(|error| match error {
            JsonError::TooMany { .. } => LibraryError::TooLarge,
            _ => LibraryError::Damaged,
        });
        for element in list?.into_iter().filter_map(Object::parse) {
            words.extend(element.text("text").iter().flat_map(|text| [" ", text]));
            if let Some((name, file)) = element.text("fileId").and_then(|name| files.get_key_value(&*name)) {
                pictures.set_json(*name, *file);
            }
        }
        if pictures.fields().next().is_some() {
            entry.set_json("files", pictures.to_json());
        }
        let hash = blake3::Hasher::new().update(name.as_bytes()).update(elements.as_bytes()).finalize();
        let id = u128::from_le_bytes(std::array::from_fn(|at| hash.as_bytes()[at]));
        entry.set_json("elements", elements);
        for (field, value) in
            [("id", format!("\"{id:x}\"")), ("status", "\"unpublished\"".into()), ("created", "1".into())]
        {
            if entry.get(field).is_none() {
                entry.set_json(field, value);
            }
        }
        Ok(Self { id, name, words, json: entry.to_json() })
    }

    /// Returns the elements as Excalidraw would copy them.
    pub fn drawing(&self) -> String {
        let mut drawing = contents(&self.json);
        drawing.set("type", "excalidraw/clipboard");
        drawing.to_json()
    }
}

/// Returns what an entry and a drawing have in common.
fn contents(json: &str) -> Object<'_> {
    let mut contents = Object::parse(json).unwrap_or_default();
    contents.retain(|name| matches!(name, "elements" | "files"));
    contents
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn read(entries: Value) -> Result<Library, LibraryError> {
        Library::read(&json!({ "type": ENDING, "libraryItems": entries, "files": { "a": 1, "b": 2 } }).to_string())
            .map(Option::unwrap)
    }

    #[test]
    fn entries_are_saved_as_they_came_and_only_once() {
        let entry = json!({ "id": "x", "status": "published", "created": 7, "name": "Queue", "elements": [{ "text": "FIFO" }] });
        let mut library = read(json!([entry])).unwrap();
        assert_eq!(library.add(read(json!([entry, [{ "fileId": "b" }]])).unwrap()), Ok(1));
        assert_eq!(library.add(Library::read(&library.write()).unwrap().unwrap()), Ok(0));
        let saved = &serde_json::from_str::<Value>(&library.write()).unwrap()["libraryItems"];
        assert_eq!((&saved[0]["files"], &saved[1], &*library.0[1].words), (&json!({ "b": 2 }), &entry, "Queue FIFO"));
    }

    #[test]
    fn a_full_library_stays_as_it_is() {
        let mut library = read((0..ENTRIES_MAX).map(|x| json!([{ "x": x }])).collect()).unwrap();
        assert_eq!(
            (library.add(read(json!([[]])).unwrap()), library.0.len()),
            (Err(LibraryError::TooLarge), ENTRIES_MAX)
        );
        assert_eq!(read(json!([7])).err(), Some(LibraryError::Damaged));
    }
}
