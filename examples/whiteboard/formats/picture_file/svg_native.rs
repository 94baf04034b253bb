//! Draws SVG pictures in the native program, with the board's fonts. Nothing is loaded from files or from the network.

use super::{PictureError, damaged, svg, svg_cleaning};
use crate::drawing::fonts::Face;
use image::RgbaImage;
use resvg::usvg::{
    self, FontdbResolver, Group, ImageHrefResolver, Paint, Resolvers, Tree,
    fontdb::{Database, Source},
    roxmltree::Node,
};
use std::{
    collections::HashMap,
    sync::{Arc, LazyLock},
};
use tiny_skia::{Pixmap, Transform};

/// The maximum cost of a picture, where a simple element costs one. An element counts each time that it is used.
const COST_MAX: usize = 200_000;
/// What a step of a filter costs, and each use of a filter, mask, clip path or pattern.
const FILTER_COST: usize = 1_000;
const LAYER_COST: usize = 50;
/// How many bytes of attributes or text cost as much as an element.
const BYTES_PER_COST: usize = 100;
/// How deeply elements and their references may be nested.
const DEPTH_MAX: usize = 128;
/// The attributes of filters whose value multiplies the time that they take, and their maximum.
const FILTER_LIMITS: [(&str, f32); 3] = [("numOctaves", 10.0), ("radius", 20.0), ("order", 9.0)];
/// The maximum width and height of a pattern's tile, in pixels.
const TILE_SIDE_MAX: f32 = 4_096.0;
/// Parsing and drawing are recursive.
const STACK_BYTES: usize = 256 * 1024 * 1024;

static FONTS: LazyLock<FontdbResolver> = LazyLock::new(|| FontdbResolver::new(load_fonts));

fn load_fonts() -> Database {
    let mut fonts = Database::new();
    for file in Face::ALL.iter().filter_map(|face| face.file().bytes()) {
        fonts.load_font_source(Source::Binary(Arc::new(file)));
    }
    // Unknown families become the one with serifs.
    fonts.set_serif_family(Face::Inter.name());
    fonts.set_sans_serif_family(Face::Inter.name());
    fonts.set_cursive_family(Face::PatrickHand.name());
    let fixed = fonts.faces().find(|face| face.monospaced).and_then(|face| face.families.first().cloned());
    fixed.into_iter().for_each(|(family, _)| fonts.set_monospace_family(family));
    fonts
}

/// Draws on a thread of its own, which also keeps a panic in the library from ending the program.
pub fn draw(file: &[u8]) -> Result<RgbaImage, PictureError> {
    std::thread::scope(|scope| {
        let thread = std::thread::Builder::new().stack_size(STACK_BYTES).spawn_scoped(scope, || draw_here(file));
        thread.map_err(damaged)?.join().map_err(|_| damaged("it can't be drawn"))?
    })
}

fn draw_here(file: &[u8]) -> Result<RgbaImage, PictureError> {
    let size = svg::pixels(svg::check(file)?);
    let tree = parse(std::str::from_utf8(file).map_err(|_| damaged("it isn't UTF-8"))?)?;
    let scale = Transform::from_scale(size.x as f32 / tree.size().width(), size.y as f32 / tree.size().height());
    if has_huge_tile(tree.root(), scale) {
        return Err(PictureError::TooComplex);
    }
    let mut canvas = Pixmap::new(size.x, size.y).ok_or(PictureError::TooComplex)?;
    resvg::render(&tree, scale, &mut canvas.as_mut());
    RgbaImage::from_raw(size.x, size.y, canvas.take_demultiplied()).ok_or_else(|| damaged("it is incomplete"))
}

fn parse(text: &str) -> Result<Tree, PictureError> {
    let document = svg_cleaning::parse(text)?;
    let ids = document.descendants().filter_map(|node| Some((node.attribute("id")?, node))).collect();
    Budget { ids, left: COST_MAX }.spend(document.root_element(), 0).ok_or(PictureError::TooComplex)?;
    let nothing =
        ImageHrefResolver { resolve_data: Box::new(|_, _, _, _| None), resolve_string: Box::new(|_, _, _| None) };
    let resolvers = Resolvers { image_href: nothing, font: &*FONTS };
    let options = usvg::Options { font_family: Face::Inter.name().to_owned(), ..usvg::Options::default() };
    Tree::from_xmltree(&document, &options, &resolvers).map_err(|_| damaged("it isn't a valid SVG picture"))
}

/// Adds up what a picture costs. A few hundred bytes of elements that use each other can stand for millions.
struct Budget<'a> {
    ids: HashMap<&'a str, Node<'a, 'a>>,
    left: usize,
}

impl<'a> Budget<'a> {
    fn spend(&mut self, node: Node<'a, 'a>, depth: usize) -> Option<()> {
        let is_filter = node.tag_name().name().starts_with("fe");
        let exceeds = |(name, limit): &(&str, f32)| {
            let mut numbers = node.attribute(*name).unwrap_or_default().split([' ', ',']);
            numbers.any(|number| number.parse().is_ok_and(|number: f32| number > *limit))
        };
        if depth > DEPTH_MAX || is_filter && FILTER_LIMITS.iter().any(exceeds) {
            return None;
        }
        let bytes = node.attributes().map(|it| it.value().len()).sum::<usize>() + node.text().map_or(0, str::len);
        self.left = self.left.checked_sub(if is_filter { FILTER_COST } else { 1 } + bytes / BYTES_PER_COST)?;
        for attribute in node.attributes() {
            let value = attribute.value();
            let link = value.strip_prefix('#').filter(|_| attribute.name() == "href" && !node.has_tag_name("a"));
            let urls = value.split("url(").skip(1).filter_map(|url| url.split(['#', ')']).nth(1));
            for id in link.into_iter().chain(urls) {
                let Some(&used) = self.ids.get(id.trim_end_matches(['"', '\'', ' '])) else { continue };
                let is_layer = ["filter", "mask", "clipPath", "pattern"].contains(&used.tag_name().name());
                self.left = self.left.checked_sub(if is_layer { LAYER_COST } else { 0 })?;
                self.spend(used, depth + 1)?;
            }
        }
        node.children().filter(Node::is_element).try_for_each(|child| self.spend(child, depth + 1))
    }
}

/// Returns whether a pattern's tile is too large. The library would allocate all of it, however little is visible.
fn has_huge_tile(group: &Group, outer: Transform) -> bool {
    group.children().iter().any(|node| {
        let transform = outer.pre_concat(node.abs_transform());
        let is_huge = |paint: &Paint| {
            let Paint::Pattern(pattern) = paint else { return false };
            let (x, y) = transform.pre_concat(pattern.transform()).get_scale();
            (pattern.rect().width() * x).max(pattern.rect().height() * y) > TILE_SIDE_MAX
        };
        let mut found = match node {
            usvg::Node::Group(group) => has_huge_tile(group, outer),
            usvg::Node::Path(path) => {
                path.fill().is_some_and(|it| is_huge(it.paint())) || path.stroke().is_some_and(|it| is_huge(it.paint()))
            }
            _ => false,
        };
        node.subroots(|root| found = found || has_huge_tile(root, transform));
        found
    })
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn picture(content: &str) -> Result<RgbaImage, PictureError> {
        draw(format!("<svg xmlns='http://www.w3.org/2000/svg' width='80' height='40'>{content}</svg>").as_bytes())
    }

    fn is_blank(picture: &RgbaImage) -> bool {
        picture.pixels().all(|pixel| pixel[3] == 0)
    }

    #[test]
    fn shapes_and_texts_are_drawn() {
        let half = picture("<rect width='40' height='40' fill='red' opacity='0.5'/>").unwrap();
        assert_eq!((half.dimensions(), half[(9, 9)].0, half[(500, 9)][3]), ((512, 256), [255, 0, 0, 128], 0));
        assert!(!is_blank(&picture("<text y='20' font-family='No Such Font'>Hi</text>").unwrap()));
    }

    #[test]
    fn other_files_are_not_loaded() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("private.svg");
        let private = "<svg xmlns='http://www.w3.org/2000/svg' width='9' height='9'><rect width='9' height='9'/></svg>";
        std::fs::write(&path, private).unwrap();
        assert!(is_blank(&picture(&format!("<image width='80' height='40' href='{}'/>", path.display())).unwrap()));
    }

    #[test]
    fn pictures_that_would_take_too_long_are_refused() {
        let doubled = (1..30).map(|n| format!("<g id='g{n}'><use href='#g{0}'/><use href='#g{0}'/></g>", n - 1));
        let filled = |paint| format!("{paint}<rect width='80' height='40' fill='url(#p)'/>");
        for content in [
            format!("<rect id='g0' width='9' height='9'/>{}", doubled.collect::<String>()),
            "<g>".repeat(200) + &"</g>".repeat(200),
            "<filter id='f'><feTurbulence numOctaves='99999999'/></filter>".to_owned(),
            filled("<pattern id='p' width='9999' height='9999'><rect width='9' height='9'/></pattern>"),
        ] {
            assert_eq!(picture(&content).err(), Some(PictureError::TooComplex), "{content:.60}");
        }
        let entities =
            format!("<!DOCTYPE svg [<!ENTITY a '{}'>]><svg>{}</svg>", "a".repeat(9_999), "&a;".repeat(9_999));
        assert_eq!(draw(entities.as_bytes()).err(), Some(PictureError::TooComplex));
        assert!(matches!(picture("<g>"), Err(PictureError::Damaged(_))));
    }
}
