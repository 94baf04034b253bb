//! Writes a new document from the pages of others.

use crate::{
    annotations,
    copier::{Copier, name_in, names_in},
    links::Destinations,
    messages::Original,
    open::{self, Refusal},
};
use bytes::Bytes;
use hayro::{
    hayro_interpret::{RectExt, TransformExt},
    hayro_syntax::{
        Pdf,
        object::{self as source, Array, Dict},
        page::{Page, Rotation},
    },
    kurbo::{Affine, Rect},
};
use lopdf::{Dictionary, Document, Object, ObjectId, Stream, dictionary};

/// Returns a document with these pages, and nothing of the others.
pub fn extract(document: &Pdf, pages: &[u16]) -> Result<Bytes, Refusal> {
    let mut output = Output::new(pages.len());
    let wanted: Vec<_> = pages.iter().copied().enumerate().collect();
    output.copy_pages(document, &wanted)?;
    output.finish()
}

/// Returns the pages of `writing`, each on top of its original if it has one.
pub fn underlay(writing: &Pdf, documents: &[Pdf], originals: &[Option<Original>]) -> Result<Bytes, Refusal> {
    let mut output = Output::new(originals.len());
    for (index, document) in documents.iter().enumerate() {
        let wanted = originals.iter().enumerate().filter_map(|(place, original)| {
            original.filter(|original| original.document == index).map(|original| (place, original.page))
        });
        output.copy_pages(document, &wanted.collect::<Vec<_>>())?;
    }
    let mut copier = Copier::new(writing.xref(), &mut output.document);
    for ((page, layer), original) in output.pages.iter_mut().zip(writing.pages().iter()).zip(originals) {
        match original {
            Some(original) => page.quarter_turns += original.quarter_turns,
            None => page.take_size_of(layer),
        }
        page.add_layer(layer, &mut copier);
    }
    copier.finish()?;
    output.finish()
}

struct Output {
    document: Document,
    pages: Vec<NewPage>,
    /// The optional content groups, and those of them that are switched off.
    layers: Vec<Object>,
    hidden_layers: Vec<Object>,
}

impl Output {
    fn new(pages: usize) -> Self {
        let mut document = Document::with_version("1.7");
        let pages = (0..pages).map(|_| NewPage { id: document.new_object_id(), ..NewPage::default() }).collect();
        Self { document, pages, layers: Vec::new(), hidden_layers: Vec::new() }
    }

    /// `wanted` has places in the output, each with the index of its page in the source.
    fn copy_pages(&mut self, source: &Pdf, wanted: &[(usize, u16)]) -> Result<(), Refusal> {
        let catalog: Dict = source.xref().get(source.xref().root_id()).unwrap_or_default();
        let form: Dict = catalog.get("AcroForm").unwrap_or_default();
        let copies = wanted.iter().filter_map(|&(place, index)| {
            Some((crate::page(source, index).ok()?.raw().obj_id()?, self.pages[place].id))
        });
        let destinations = Destinations::new(&catalog, copies.collect());
        let mut copier = Copier::new(source.xref(), &mut self.document);
        for &(place, index) in wanted {
            let original = crate::page(source, index)?;
            let page = &mut self.pages[place];
            page.copy_content(original, index, &mut copier)?;
            annotations::copy(original, &form, &destinations, page, &mut copier);
        }

        let layers: Dict = catalog.get("OCProperties").unwrap_or_default();
        let settings: Dict = layers.get("D").unwrap_or_default();
        let mut list = |owner: &Dict, key: &str| -> Vec<Object> {
            let references = owner.get::<Array>(key).into_iter().flat_map(|list| list.raw_iter());
            references.filter_map(|layer| Some(copier.reference(layer.as_obj_ref()?.into()))).collect()
        };
        let all = list(&layers, "OCGs");
        if name_in(&settings, "BaseState") == "OFF" {
            let shown = list(&settings, "ON");
            self.hidden_layers.extend(all.iter().filter(|layer| !shown.contains(layer)).cloned());
        }
        self.hidden_layers.extend(list(&settings, "OFF"));
        self.layers.extend(all);
        copier.finish()
    }

    fn finish(mut self) -> Result<Bytes, Refusal> {
        let kids: Vec<Object> = self.pages.iter().map(|page| page.id.into()).collect();
        let tree =
            self.document.add_object(dictionary! { "Type" => "Pages", "Count" => kids.len() as i64, "Kids" => kids });
        for page in self.pages {
            page.write(tree, &mut self.document);
        }
        let mut catalog = dictionary! { "Type" => "Catalog", "Pages" => tree };
        if !self.layers.is_empty() {
            let settings = dictionary! { "OFF" => self.hidden_layers, "Order" => self.layers.clone() };
            catalog.set("OCProperties", dictionary! { "OCGs" => self.layers, "D" => settings });
        }
        let catalog = self.document.add_object(catalog);
        self.document.trailer.set("Root", catalog);
        self.document.compress();
        let mut file = Vec::new();
        self.document.save_modern(&mut file).map_err(|_| Refusal::Damaged)?;
        Ok(file.into())
    }
}

#[derive(Default)]
pub struct NewPage {
    id: ObjectId,
    entries: Dictionary,
    quarter_turns: u16,
    /// Maps the unit square to the page as it was shown.
    from_unit_square: Affine,
    /// The original's streams, which are copied without being unpacked.
    contents: Vec<Object>,
    /// How many graphics states the original saves and doesn't restore.
    open_states: usize,
    resources: Dictionary,
    /// The forms that are drawn on top, each with its transform.
    stamps: Vec<(Object, Affine)>,
    pub annotations: Vec<Object>,
}

impl NewPage {
    /// Draws a form on top of the page.
    pub fn stamp(&mut self, form: Object, transform: Affine) {
        if transform.is_finite() {
            self.stamps.push((form, transform));
        }
    }

    fn take_size_of(&mut self, original: &Page) {
        self.entries.set("MediaBox", rectangle(original.media_box().to_kurbo()));
        if original.crop_box().to_kurbo() != original.media_box().to_kurbo() {
            self.entries.set("CropBox", rectangle(original.crop_box().to_kurbo()));
        }
        self.quarter_turns = match original.rotation() {
            Rotation::None => 0,
            Rotation::Horizontal => 1,
            Rotation::Flipped => 2,
            Rotation::FlippedHorizontal => 3,
        };
        self.from_unit_square = from_unit_square(original);
    }

    fn copy_content<'a>(
        &mut self,
        original: &Page<'a>,
        index: u16,
        copier: &mut Copier<'a, '_>,
    ) -> Result<(), Refusal> {
        let entries = original.raw();
        let list = entries.get::<Array>("Contents");
        let single = entries.get::<source::Stream>("Contents");
        for stream in single.into_iter().chain(list.iter().flat_map(Array::filter_iter)) {
            // This limits the size before the parser unpacks the stream.
            open::verify(&stream)?;
            self.contents.push(copier.reference(stream.obj_id()));
        }
        if entries.contains_key("Contents") && original.page_stream().is_none() {
            return Err(Refusal::damaged_page(index));
        }
        let mut instructions = original.operations();
        while let Some(instruction) = instructions.next() {
            match &**instruction.operator {
                b"q" => self.open_states += 1,
                b"Q" => self.open_states = self.open_states.saturating_sub(1),
                _ => {}
            }
        }
        let mut names = names_in(original.page_stream().unwrap_or_default());
        names.extend(annotations::inherited_names(original));
        self.resources = copier.resources(original.resources(), names);
        self.entries = copier.entries(entries, &["Group", "UserUnit", "BleedBox", "TrimBox", "ArtBox"]);
        self.take_size_of(original);
        Ok(())
    }

    /// Stretches a page of the whiteboard's over this one, with its links.
    fn add_layer<'a>(&mut self, layer: &Page<'a>, copier: &mut Copier<'a, '_>) {
        let content = layer.page_stream().unwrap_or_default();
        if content.is_empty() {
            return;
        }
        let transform = self.from_unit_square * from_unit_square(layer).inverse();
        let resources = copier.resources(layer.resources(), names_in(content));
        let form = form(layer.media_box().to_kurbo(), resources, content.to_vec());
        self.stamp(copier.output.add_object(form).into(), transform);
        for link in annotations::visible(layer) {
            let mut copy = copier.entries(&link, &["Type", "Subtype", "Border", "A"]);
            copy.set("Rect", rectangle(transform.transform_rect_bbox(annotations::area(&link))));
            self.annotations.push(copier.output.add_object(copy).into());
        }
    }

    fn write(mut self, parent: ObjectId, document: &mut Document) {
        if !self.stamps.is_empty() {
            let mut forms = self.resources.get(b"XObject").and_then(Object::as_dict).cloned().unwrap_or_default();
            let mut on_top = "\nQ".repeat(self.open_states + 1);
            let mut names = (0..u32::MAX).map(|number| format!("Stamp{number}"));
            for (form, transform) in self.stamps {
                let name = names.find(|name| !forms.has(name.as_bytes())).expect("there are enough numbers");
                let matrix = transform.as_coeffs().map(|number| (number as f32).to_string()).join(" ");
                on_top += &format!("\nq {matrix} cm /{name} Do Q");
                forms.set(name, form);
            }
            self.resources.set("XObject", forms);
            let mut stream = |content: &str| document.add_object(Stream::new(Dictionary::new(), content.into())).into();
            self.contents.insert(0, stream("q\n"));
            self.contents.push(stream(&on_top));
        }
        let mut entries = self.entries;
        entries.set("Type", "Page");
        entries.set("Parent", parent);
        entries.set("Rotate", self.quarter_turns % 4 * 90);
        entries.set("Resources", self.resources);
        for (key, list) in [("Contents", self.contents), ("Annots", self.annotations)] {
            if !list.is_empty() {
                entries.set(key, list);
            }
        }
        document.set_object(self.id, entries);
    }
}

fn from_unit_square(page: &Page) -> Affine {
    let (width, height) = page.render_dimensions();
    page.initial_transform(true).to_kurbo().inverse() * Affine::scale_non_uniform(width.into(), height.into())
}

pub fn form(bounds: Rect, resources: Dictionary, content: Vec<u8>) -> Stream {
    let entries =
        dictionary! { "Type" => "XObject", "Subtype" => "Form", "BBox" => rectangle(bounds), "Resources" => resources };
    Stream::new(entries, content)
}

fn rectangle(area: Rect) -> Vec<Object> {
    [area.x0, area.y0, area.x1, area.y1].map(Object::Real).into()
}
