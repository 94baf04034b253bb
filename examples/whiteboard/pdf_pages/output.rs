//! Writes a new document from the pages of others.

use crate::{
    annotations::{self, Surroundings},
    copier::{Copier, NewLayer, names_in},
    layers::Layers,
    links::Destinations,
    messages::{Original, Written, WrittenPage},
    open::{self, Refusal},
    outline,
    trim::{Losses, Trimmed, Trimmer},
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
use std::collections::BTreeMap;

/// Returns a document with what these pages show, and nothing else.
pub fn extract(document: &Pdf, pages: &[u16]) -> Result<Written, Refusal> {
    let mut whole = Output::new(pages.len());
    whole.copy_pages(document, &Vec::from_iter(pages.iter().copied().enumerate()), |_| false)?;
    trim(whole.finish()?, |_| true)
}

/// Copies a document again, and trims the chosen pages. The first copy has made marks, form fields and people's writing a
/// part of the content, so they count as covers.
fn trim(whole: Written, is_chosen: impl Fn(usize) -> bool) -> Result<Written, Refusal> {
    let mut output = Output::new(whole.pages.len());
    let all: Vec<(usize, u16)> = (0..whole.pages.len()).zip(0..).collect();
    output.copy_pages(&open::open(whole.file, "")?, &all, is_chosen)?;
    for (page, first) in output.pages.iter_mut().zip(whole.pages) {
        page.report.values = first.values;
    }
    output.finish()
}

/// Returns a document with one page, which has this content and no annotations.
pub fn single_page<'a>(original: &Page<'a>, content: Trimmed<'a>) -> Result<Bytes, Refusal> {
    let mut output = Output::new(1);
    let mut copier = Copier::new(original.xref(), &mut output.document);
    output.pages[0].copy_content(original, Some(content), &mut copier);
    output.layers = copier.finish()?;
    Ok(output.finish()?.file)
}

/// Returns the pages of `writing`, each on top of what remains visible of its original, if it has one.
pub fn underlay(writing: &Pdf, documents: &[Pdf], originals: &[Option<Original>]) -> Result<Written, Refusal> {
    let mut output = Output::new(originals.len());
    for (index, document) in documents.iter().enumerate() {
        let wanted = originals.iter().enumerate().filter_map(|(place, original)| {
            original.filter(|original| original.document == index).map(|original| (place, original.page))
        });
        output.copy_pages(document, &wanted.collect::<Vec<_>>(), |_| false)?;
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
    trim(output.finish()?, |place| originals[place].is_some())
}

struct Output {
    document: Document,
    pages: Vec<NewPage>,
    layers: Vec<NewLayer>,
    outline: Vec<outline::Entry>,
}

impl Output {
    fn new(pages: usize) -> Self {
        let mut document = Document::with_version("1.7");
        let pages = (0..pages).map(|_| NewPage { id: document.new_object_id(), ..NewPage::default() }).collect();
        Self { document, pages, layers: Vec::new(), outline: Vec::new() }
    }

    /// `wanted` has places in the output, each with the index of its page in the source.
    fn copy_pages(
        &mut self,
        source: &Pdf,
        wanted: &[(usize, u16)],
        is_trimmed: impl Fn(usize) -> bool,
    ) -> Result<(), Refusal> {
        let catalog: Dict = source.xref().get(source.xref().root_id()).unwrap_or_default();
        let copies = wanted.iter().filter_map(|&(place, index)| {
            Some((crate::page(source, index).ok()?.raw().obj_id()?, self.pages[place].id))
        });
        let around = Surroundings {
            form: catalog.get("AcroForm").unwrap_or_default(),
            destinations: Destinations::new(&catalog, copies.collect()),
            layers: Layers::of(source.xref()),
        };
        let trimmer = Trimmer::new(!around.layers.is_empty());
        let mut losses = BTreeMap::new();
        let mut copier = Copier::new(source.xref(), &mut self.document);
        for &(place, index) in wanted {
            let original = crate::page(source, index)?;
            verify_content(original, index)?;
            let page = &mut self.pages[place];
            let trimmed = if is_trimmed(place) { trimmer.trim(original)? } else { None };
            let lost = losses.entry(page.id).or_insert_with(Losses::default);
            if let Some(trimmed) = trimmed {
                page.copy_content(original, Some(trimmed.content), &mut copier);
                if let Some(patch) = trimmed.patch {
                    page.stamp(patch.picture.add_to(copier.output).into(), patch.place);
                }
                *lost = trimmed.losses;
            } else {
                page.copy_content(original, None, &mut copier);
            }
            annotations::copy(original, &around, lost, page, &mut copier);
        }
        self.outline.extend(outline::copy(&catalog, &around.destinations, &losses, &mut copier));
        self.layers.extend(copier.finish()?);
        Ok(())
    }

    fn finish(mut self) -> Result<Written, Refusal> {
        let kids: Vec<Object> = self.pages.iter().map(|page| page.id.into()).collect();
        let tree =
            self.document.add_object(dictionary! { "Type" => "Pages", "Count" => kids.len() as i64, "Kids" => kids });
        let pages = self.pages.into_iter().map(|page| page.write(tree, &mut self.document)).collect();
        let mut catalog = dictionary! { "Type" => "Catalog", "Pages" => tree };
        if !self.layers.is_empty() {
            let all: Vec<Object> = self.layers.iter().map(|layer| layer.id.into()).collect();
            let hidden: Vec<Object> =
                self.layers.iter().filter(|it| !it.is_shown).map(|layer| layer.id.into()).collect();
            catalog.set("OCProperties", dictionary! { "OCGs" => all, "D" => dictionary! { "OFF" => hidden } });
        }
        if !self.outline.is_empty() {
            catalog.set("Outlines", outline::write(self.outline, &mut self.document));
        }
        let catalog = self.document.add_object(catalog);
        self.document.trailer.set("Root", catalog);
        self.document.compress();
        let mut file = Vec::new();
        self.document.save_modern(&mut file).map_err(|_| Refusal::Damaged)?;
        Ok(Written { file: file.into(), pages })
    }
}

#[derive(Default)]
pub struct NewPage {
    id: ObjectId,
    entries: Dictionary,
    quarter_turns: u16,
    /// Maps the unit square to the page as it was shown.
    from_unit_square: Affine,
    /// Unless the page was trimmed, these are the original's streams, which are copied without being unpacked.
    contents: Vec<Object>,
    /// How many graphics states the original saves and doesn't restore.
    open_states: usize,
    resources: Dictionary,
    /// The forms that are drawn on top, each with its transform.
    stamps: Vec<(Object, Affine)>,
    pub annotations: Vec<Object>,
    pub report: WrittenPage,
}

impl NewPage {
    /// Draws a form or a picture on top of the page.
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

    fn copy_content<'a>(&mut self, original: &Page<'a>, trimmed: Option<Trimmed<'a>>, copier: &mut Copier<'a, '_>) {
        let mut instructions = original.operations();
        while let Some(instruction) = instructions.next() {
            match &**instruction.operator {
                b"q" => self.open_states += 1,
                b"Q" => self.open_states = self.open_states.saturating_sub(1),
                _ => {}
            }
        }
        let of_annotations = annotations::inherited_names(original);
        if let Some(trimmed) = trimmed {
            self.resources = trimmed.copy_resources(of_annotations, copier);
            self.contents = vec![copier.output.add_object(Stream::new(Dictionary::new(), trimmed.content)).into()];
        } else {
            self.contents = content_streams(original).iter().map(|stream| copier.reference(stream.obj_id())).collect();
            let names = &names_in(original.page_stream().unwrap_or_default()) | &of_annotations;
            self.resources = copier.resources(original.resources(), names);
        }
        self.entries = copier.entries(original.raw(), &["Group", "UserUnit", "BleedBox", "TrimBox", "ArtBox"]);
        self.take_size_of(original);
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
            copy.set(annotations::OWN_LINK, true);
            copy.set("Rect", rectangle(transform.transform_rect_bbox(annotations::area(&link))));
            self.annotations.push(copier.output.add_object(copy).into());
        }
    }

    fn write(mut self, parent: ObjectId, document: &mut Document) -> WrittenPage {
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
        self.report
    }
}

fn content_streams<'a>(page: &Page<'a>) -> Vec<source::Stream<'a>> {
    let list = page.raw().get::<Array>("Contents");
    page.raw().get("Contents").into_iter().chain(list.iter().flat_map(Array::filter_iter)).collect()
}

fn verify_content(page: &Page, index: u16) -> Result<(), Refusal> {
    // This limits the size before the parser unpacks a stream.
    content_streams(page).iter().try_for_each(open::verify)?;
    if page.raw().contains_key("Contents") && page.page_stream().is_none() {
        return Err(Refusal::damaged_page(index));
    }
    Ok(())
}

/// Returns the left, top, right and bottom of an area, as shares of the sides of the page as it is shown.
pub fn share_of_page(page: &Page, area: Rect) -> [f32; 4] {
    let Rect { x0, y0, x1, y1 } = from_unit_square(page).inverse().transform_rect_bbox(area);
    [x0, y0, x1, y1].map(|share| share.clamp(0.0, 1.0) as f32)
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

pub fn rectangle(area: Rect) -> Vec<Object> {
    [area.x0, area.y0, area.x1, area.y1].map(Object::Real).into()
}
