//! The objects of a document, and the list of resources that all its pages share.

use pdf_writer::{Content, Filter, Name, Pdf, Rect, Ref};
use std::collections::BTreeMap;

const CATALOG: Ref = Ref::new(1);
pub const PAGES: Ref = Ref::new(2);
pub const RESOURCES: Ref = Ref::new(3);
/// Higher levels take much longer, and save little.
const COMPRESSION: u8 = 3;

pub struct File {
    pub pdf: Pdf,
    last: Ref,
    /// The resources of each kind, by their names.
    resources: BTreeMap<&'static str, BTreeMap<String, Ref>>,
}

impl Default for File {
    fn default() -> Self {
        Self { pdf: Pdf::new(), last: RESOURCES, resources: BTreeMap::new() }
    }
}

impl File {
    /// Returns the id of a new object.
    pub fn next(&mut self) -> Ref {
        self.last = self.last.next();
        self.last
    }

    pub fn stream(&mut self, bytes: &[u8]) -> Ref {
        let id = self.next();
        self.pdf.stream(id, &compressed(bytes)).filter(Filter::FlateDecode);
        id
    }

    /// Returns the id for a new resource.
    pub fn resource(&mut self, kind: &'static str, name: &str) -> Ref {
        let id = self.next();
        self.resources.entry(kind).or_default().insert(name.to_owned(), id);
        id
    }

    /// Returns the id and the name for a new picture or group.
    pub fn drawable(&mut self) -> (Ref, String) {
        let name = format!("X{}", self.last.get());
        (self.resource("XObject", &name), name)
    }

    pub fn set_opacity(&mut self, content: &mut Content, opacity: f32) {
        let name = format!("O{:.0}", 100.0 * opacity);
        if !self.resources.get("ExtGState").is_some_and(|known| known.contains_key(&name)) {
            let id = self.resource("ExtGState", &name);
            self.pdf.ext_graphics(id).stroking_alpha(opacity).non_stroking_alpha(opacity);
        }
        content.set_parameters(Name(name.as_bytes()));
    }

    pub fn draw_group(&mut self, content: &mut Content, parts: Content, bounds: Rect) {
        let ((id, name), parts) = (self.drawable(), compressed(&parts.finish()));
        let mut group = self.pdf.form_xobject(id, &parts);
        group.bbox(bounds).filter(Filter::FlateDecode).pair(Name(b"Resources"), RESOURCES);
        group.group().transparency();
        content.x_object(Name(name.as_bytes()));
    }

    pub fn finish(mut self, pages: Vec<Ref>) -> Vec<u8> {
        self.pdf.catalog(CATALOG).pages(PAGES);
        self.pdf.pages(PAGES).count(pages.len() as i32).kids(pages);
        let mut resources = self.pdf.indirect(RESOURCES).dict();
        for (kind, named) in &self.resources {
            resources
                .insert(Name(kind.as_bytes()))
                .dict()
                .pairs(named.iter().map(|(name, id)| (Name(name.as_bytes()), *id)));
        }
        drop(resources);
        self.pdf.finish()
    }
}

pub fn compressed(bytes: &[u8]) -> Vec<u8> {
    miniz_oxide::deflate::compress_to_vec_zlib(bytes, COMPRESSION)
}
