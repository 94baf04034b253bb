//! Copies objects from one document into another, with only what they use.
//!
//! Pages often share one list of resources, which has the pictures of all of them. A page that somebody has left out may
//! hold the solutions, so each copied list keeps only the names that its content mentions.

use crate::{
    layers::Layers,
    open::{self, Refusal},
    picture::NewPicture,
};
use hayro::hayro_syntax::{
    content::UntypedIter,
    object::{Dict, MaybeRef, Name, Object as Source, ObjectIdentifier, Stream},
    page::Resources,
    xref::XRef,
};
use lopdf::{Dictionary, Document, Object, ObjectId, dictionary};
use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    rc::Rc,
};

/// Entries that draw nothing, and may have a program's own copy of the whole document.
const PRIVATE_KEYS: [&str; 7] = ["Metadata", "PieceInfo", "AF", "OPI", "Alternates", "StructParent", "StructParents"];
/// These colour spaces apply without being mentioned.
const IMPLICIT_NAMES: [&[u8]; 3] = [b"DefaultGray", b"DefaultRGB", b"DefaultCMYK"];

pub type Names = BTreeSet<Vec<u8>>;

/// Copies from one document. Call [`Self::finish`] to get the objects that the copies refer to.
pub struct Copier<'a, 'output> {
    pub output: &'output mut Document,
    source: &'a XRef,
    copies: BTreeMap<ObjectIdentifier, ObjectId>,
    waiting: Vec<(ObjectIdentifier, ObjectId)>,
    problem: Option<Refusal>,
    layers: Layers<'a>,
    new_layers: Vec<NewLayer>,
    /// Pages often crop the same background in the same way.
    pictures: HashMap<Rc<NewPicture>, ObjectId>,
}

/// A nameless layer that stands for one of the original's, or for a condition on those. Every reader understands it.
pub struct NewLayer {
    pub id: ObjectId,
    pub is_shown: bool,
}

impl<'a, 'output> Copier<'a, 'output> {
    pub fn new(source: &'a XRef, output: &'output mut Document) -> Self {
        Self {
            output,
            source,
            copies: BTreeMap::new(),
            waiting: Vec::new(),
            problem: None,
            layers: Layers::of(source),
            new_layers: Vec::new(),
            pictures: HashMap::new(),
        }
    }

    pub fn picture(&mut self, picture: &Rc<NewPicture>) -> ObjectId {
        *self.pictures.entry(picture.clone()).or_insert_with(|| picture.add_to(self.output))
    }

    /// Copies these entries of a dictionary.
    pub fn entries(&mut self, source: &Dict<'a>, keys: &[&str]) -> Dictionary {
        keys.iter().filter_map(|key| Some((*key, self.value(source.get_raw(key)?)))).collect()
    }

    pub fn value(&mut self, value: MaybeRef<Source<'a>>) -> Object {
        match value {
            MaybeRef::Ref(reference) => self.reference(reference.into()),
            MaybeRef::NotRef(object) => self.object(object),
        }
    }

    pub fn reference(&mut self, original: ObjectIdentifier) -> Object {
        let copy = self.copies.entry(original).or_insert_with(|| {
            let copy = self.output.new_object_id();
            self.waiting.push((original, copy));
            copy
        });
        Object::Reference(*copy)
    }

    /// Copies an annotation's appearance. Unlike a page's form, it doesn't have to say what it is.
    pub fn form(&mut self, appearance: &Stream<'a>) -> Object {
        if appearance.dict().contains_key("Subtype") {
            return self.reference(appearance.obj_id());
        }
        let mut copy = self.stream(appearance);
        copy.dict.set("Subtype", "Form");
        self.output.add_object(copy).into()
    }

    /// Copies the resources with these names, and those that they use in turn.
    pub fn resources(&mut self, resources: &Resources<'a>, mut names: Names) -> Dictionary {
        let kinds = [
            ("ExtGState", &resources.ext_g_states),
            ("Font", &resources.fonts),
            ("Properties", &resources.properties),
            ("ColorSpace", &resources.color_spaces),
            ("XObject", &resources.x_objects),
            ("Pattern", &resources.patterns),
            ("Shading", &resources.shadings),
        ];
        names.extend(IMPLICIT_NAMES.map(Vec::from));
        let mut unvisited: Vec<_> = names.iter().cloned().collect();
        while let Some(name) = unvisited.pop() {
            let used = kinds.iter().filter_map(|(_, list)| list.get::<Source>(&name));
            unvisited.extend(used.flat_map(inherited_names).filter(|name| names.insert(name.clone())));
        }
        let mut copy = Dictionary::new();
        for (kind, list) in kinds {
            let used = names.iter().filter_map(|name| Some((name.clone(), self.value(list.get_raw(name)?))));
            let used: Dictionary = used.collect();
            if !used.is_empty() {
                copy.set(kind, used);
            }
        }
        copy
    }

    /// Returns the layers that the copies use.
    pub fn finish(mut self) -> Result<Vec<NewLayer>, Refusal> {
        while let Some((original, id)) = self.waiting.pop() {
            match self.source.get(original) {
                Some(Source::Dict(entries)) if let Some(is_shown) = self.layers.shows(Some(original), &entries) => {
                    self.add_layer(NewLayer { id, is_shown });
                }
                object => {
                    let copy = object.map_or(Object::Null, |object| self.object(object));
                    self.output.set_object(id, copy);
                }
            }
        }
        self.problem.map_or(Ok(self.new_layers), Err)
    }

    fn add_layer(&mut self, layer: NewLayer) {
        self.output.set_object(layer.id, dictionary! { "Type" => "OCG", "Name" => Object::string_literal("") });
        self.new_layers.push(layer);
    }

    fn object(&mut self, object: Source<'a>) -> Object {
        match object {
            Source::Array(array) => Object::Array(array.raw_iter().map(|item| self.value(item)).collect()),
            Source::Dict(entries) if leads_to_other_pages(&entries) => Object::Null,
            Source::Dict(entries) if let Some(is_shown) = self.layers.shows(None, &entries) => {
                let id = self.output.new_object_id();
                self.add_layer(NewLayer { id, is_shown });
                id.into()
            }
            Source::Dict(entries) => self.dictionary(&entries, || names_in_glyphs(&entries)).into(),
            Source::Stream(stream) => self.stream(&stream).into(),
            other => plain_value(&other),
        }
    }

    fn stream(&mut self, stream: &Stream<'a>) -> lopdf::Stream {
        self.problem = self.problem.take().or_else(|| open::verify(stream).err());
        let entries = self.dictionary(stream.dict(), || names_in_stream(stream));
        lopdf::Stream::new(entries, stream.raw_data().into_owned())
    }

    fn dictionary(&mut self, source: &Dict<'a>, used_names: impl Fn() -> Names) -> Dictionary {
        let mut copy = Dictionary::new();
        for (key, value) in source.entries() {
            match key.as_str() {
                "Resources" => {
                    let resources = Resources::new(source.get("Resources").unwrap_or_default());
                    copy.set("Resources", self.resources(&resources, used_names()));
                }
                "Length" => {}
                key if PRIVATE_KEYS.contains(&key) => {}
                _ => copy.set(key.to_vec(), self.value(value)),
            }
        }
        copy
    }
}

/// Converts an object together with everything that it refers to. That is meant for operands and parameters.
pub fn direct_value(source: &Source) -> Object {
    let entries = |entries: &Dict| -> Dictionary {
        entries.keys().filter_map(|key| Some((key.to_vec(), direct_value(&entries.get(&key)?)))).collect()
    };
    match source {
        Source::Array(items) => Object::Array(items.iter::<Source>().map(|item| direct_value(&item)).collect()),
        Source::Dict(own) => entries(own).into(),
        Source::Stream(picture) => lopdf::Stream::new(entries(picture.dict()), picture.raw_data().into_owned()).into(),
        other => plain_value(other),
    }
}

/// Converts an object that contains no others.
fn plain_value(object: &Source) -> Object {
    match object {
        Source::Boolean(value) => (*value).into(),
        Source::Number(number) if number.as_f64().fract() == 0.0 => number.as_i64().into(),
        Source::Number(number) => number.as_f64().into(),
        Source::String(text) => Object::string_literal(text.as_bytes()),
        Source::Name(name) => Object::Name(name.to_vec()),
        _ => Object::Null,
    }
}

/// Returns the name in an entry, or an empty text.
pub fn name_in(entries: &Dict, key: &str) -> String {
    entries.get::<Name>(key).map(|name| name.as_str().to_owned()).unwrap_or_default()
}

fn leads_to_other_pages(entries: &Dict) -> bool {
    matches!(&*name_in(entries, "Type"), "Page" | "Pages" | "Catalog" | "StructElem" | "Annot")
}

/// Returns the names that some content mentions.
pub fn names_in(content: &[u8]) -> Names {
    let mut names = Names::new();
    let mut instructions = UntypedIter::new(content);
    while let Some(instruction) = instructions.next() {
        names.extend(instruction.operands().filter_map(|operand| match operand {
            Source::Name(name) => Some(name.to_vec()),
            // An inline picture.
            Source::Stream(picture) => {
                ["CS", "ColorSpace"].iter().find_map(|key| Some(picture.dict().get::<Name>(key)?.to_vec()))
            }
            _ => None,
        }));
    }
    names
}

fn names_in_stream(stream: &Stream) -> Names {
    names_in(&stream.decoded().unwrap_or_default())
}

/// The glyphs of a Type 3 font are content too.
fn names_in_glyphs(font: &Dict) -> Names {
    let glyphs: Dict = font.get("CharProcs").unwrap_or_default();
    glyphs.keys().filter_map(|name| glyphs.get::<Stream>(name)).flat_map(|glyph| names_in_stream(&glyph)).collect()
}

/// Returns the names that a resource looks up in its user's list, because it has no list of its own.
pub fn inherited_names(resource: Source) -> Names {
    match resource {
        Source::Stream(form) if form.dict().contains_key("BBox") && !form.dict().contains_key("Resources") => {
            names_in_stream(&form)
        }
        Source::Dict(state) if let Some(mask) = state.get::<Dict>("SMask") => {
            mask.get("G").map(Source::Stream).map(inherited_names).unwrap_or_default()
        }
        Source::Dict(font) if !font.contains_key("Resources") => names_in_glyphs(&font),
        _ => Names::new(),
    }
}
