//! Cuts everything out of an SVG picture that drawing it doesn't use: metadata, hidden layers, and an editor's own data.
//!
//! The rest stays byte for byte, so a clean picture doesn't change.

use super::{PictureError, damaged};
use roxmltree::{Attribute, Document, Node, NodeId, ParsingOptions};
use simplecss::{AttributeOperator, DeclarationTokenizer, PseudoClass, StyleSheet};
use std::{
    collections::{HashMap, HashSet},
    ops::Range,
};

const SVG: &str = "http://www.w3.org/2000/svg";
const XHTML: &str = "http://www.w3.org/1999/xhtml";
const XLINK: &str = "http://www.w3.org/1999/xlink";
/// The elements that are drawn where they stand. Gradients, symbols and the like are drawn only where something uses them.
const DRAWN: &str =
    "a circle ellipse foreignObject g image line path polygon polyline rect svg switch text textPath tspan use";
/// Attributes that only describe. `content` has draw.io's whole document.
const DESCRIPTIONS: [&str; 5] = ["data-", "aria-", "content", "title", "alt"];

pub fn clean(file: &[u8]) -> Result<Vec<u8>, PictureError> {
    let text = str::from_utf8(file).map_err(|_| damaged("it isn't UTF-8"))?;
    let document = parse(text)?;
    let usage = Usage::of(&document);
    let mut cuts: Vec<Range<usize>> = Vec::new();
    for node in document.descendants().skip(1) {
        let is_in_used = || node.parent().is_some_and(|parent| usage.used.contains(&parent.id()));
        if node.is_text() && (is_in_used() || node.text().is_none_or(|text| text.trim().is_empty())) {
            continue;
        }
        if usage.used.contains(&node.id()) || usage.shells.contains(&node.id()) {
            cuts.extend(node.attributes().filter(|it| !usage.needs(node, it)).map(|attribute| attribute.range()));
        } else {
            cuts.push(node.range());
        }
    }
    cuts.sort_by_key(|cut| cut.start);
    let mut cleaned = Vec::new();
    let mut done = 0;
    for cut in cuts {
        cleaned.extend_from_slice(file.get(done..cut.start).unwrap_or_default());
        done = done.max(cut.end);
    }
    cleaned.extend_from_slice(&file[done..]);
    Ok(cleaned)
}

pub fn parse(text: &str) -> Result<Document<'_>, PictureError> {
    let document = Document::parse_with_options(text, ParsingOptions { allow_dtd: true, ..ParsingOptions::default() });
    document.map_err(|error| damaged(format!("its SVG is faulty in line {}", error.pos().row)))
}

/// What drawing the picture comes to.
struct Usage<'a> {
    used: HashSet<NodeId>,
    /// The elements that stay only because a used one is inside them.
    shells: HashSet<NodeId>,
    /// The ids that used elements and style sheets mention.
    named: HashSet<&'a str>,
}

impl<'a> Usage<'a> {
    fn of(document: &'a Document<'a>) -> Self {
        let mut usage = Self { used: HashSet::new(), shells: HashSet::new(), named: HashSet::new() };
        let mut by_id: HashMap<&str, Vec<Node>> = HashMap::new();
        let mut styles = StyleSheet::new();
        let mut waiting = vec![document.root_element()];
        for node in document.descendants() {
            if let Some(id) = node.attribute("id") {
                by_id.entry(id).or_default().push(node);
            }
            if node.tag_name().name() == "style" {
                node.children().filter_map(|child| child.text()).for_each(|text| styles.parse_more(text));
                waiting.push(node);
            }
        }
        while let Some(node) = waiting.pop() {
            if !usage.used.insert(node.id()) {
                continue;
            }
            usage.shells.extend(node.ancestors().skip(1).map(|ancestor| ancestor.id()));
            let sheets = node.children().filter(|_| node.tag_name().name() == "style").filter_map(|child| child.text());
            for id in node.attributes().map(|attribute| attribute.value()).chain(sheets).flat_map(ids_in) {
                if usage.named.insert(id) {
                    waiting.extend(by_id.get(id).into_iter().flatten());
                }
            }
            waiting.extend(node.children().filter(|child| is_drawn(*child) && !is_hidden(*child, &styles)));
        }
        usage
    }

    fn needs(&self, owner: Node, attribute: &Attribute) -> bool {
        match (attribute.namespace(), attribute.name()) {
            (None, "id") => self.named.contains(attribute.value()),
            (None | Some(XLINK), "href") => owner.tag_name().name() != "a",
            (None, name) => !DESCRIPTIONS.iter().any(|start| name.starts_with(start)),
            (Some(namespace), name) => namespace == roxmltree::NS_XML_URI && name == "space",
        }
    }
}

/// Returns what follows each `#`. Colours are among that, which does no harm.
fn ids_in(text: &str) -> impl Iterator<Item = &str> {
    text.split('#').skip(1).flat_map(|rest| {
        // A selector ends sooner than an address.
        let ends: [&[char]; 2] = [&[')', '"', '\''], &[' ', ',', '{', '.', ':', '>', '[', '\n']];
        ends.into_iter().filter_map(|ends| rest.split(ends).next()).map(str::trim)
    })
}

/// Returns whether drawing an element's parent draws the element.
fn is_drawn(node: Node) -> bool {
    let name = node.tag_name().name();
    match node.tag_name().namespace() {
        _ if !node.is_element() => false,
        Some(XHTML) => name != "script",
        None | Some(SVG) => name == "stop" || name.starts_with("fe") || DRAWN.split(' ').any(|drawn| drawn == name),
        Some(_) => false,
    }
}

fn is_hidden(node: Node, styles: &StyleSheet) -> bool {
    let is_visible = |node: Node| property(node, "visibility", styles) == Some("visible");
    // Opacity has no effect on a clipping path.
    let is_transparent = property(node, "opacity", styles)
        .is_some_and(|it| it.trim_end_matches('%').parse() == Ok(0.0))
        && !node.ancestors().any(|ancestor| ancestor.tag_name().name() == "clipPath");
    let visibility = node.ancestors().filter(Node::is_element).find_map(|it| property(it, "visibility", styles));
    property(node, "display", styles) == Some("none")
        || is_transparent
        || (matches!(visibility, Some("hidden" | "collapse"))
            && !node.descendants().filter(Node::is_element).any(is_visible))
}

/// Returns the value that an element gets from its style, the style sheets or its attribute.
fn property<'a>(node: Node<'a, 'a>, name: &str, styles: &StyleSheet<'a>) -> Option<&'a str> {
    let has_name = |declaration: &simplecss::Declaration| declaration.name == name;
    let rules = styles.rules.iter().filter(|rule| rule.declarations.iter().any(has_name));
    let from_sheets =
        rules.filter(|rule| rule.selector.matches(&Styled(node))).flat_map(|rule| rule.declarations.clone());
    let own = DeclarationTokenizer::from(node.attribute("style").unwrap_or_default());
    // Of equals, the last counts.
    let declared = from_sheets.chain(own).filter(has_name).max_by_key(|declaration| declaration.important);
    declared.map(|declaration| declaration.value).or(node.attribute(name)).map(str::trim)
}

struct Styled<'a>(Node<'a, 'a>);

impl simplecss::Element for Styled<'_> {
    fn parent_element(&self) -> Option<Self> {
        self.0.parent_element().map(Self)
    }

    fn prev_sibling_element(&self) -> Option<Self> {
        self.0.prev_sibling_element().map(Self)
    }

    fn has_local_name(&self, name: &str) -> bool {
        self.0.tag_name().name() == name
    }

    fn attribute_matches(&self, name: &str, operator: AttributeOperator) -> bool {
        self.0.attribute(name).is_some_and(|value| operator.matches(value))
    }

    fn pseudo_class_matches(&self, class: PseudoClass) -> bool {
        class == PseudoClass::FirstChild && self.0.prev_sibling_element().is_none()
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::{super::svg_native::draw, *};

    fn picture(attributes: &str, content: &str) -> Vec<u8> {
        let namespaces = format!("xmlns='{SVG}' xmlns:x='{XLINK}' xmlns:editor='https://editor.example'");
        format!("<!-- Secret --><svg {namespaces} width='90' height='90' {attributes}>{content}</svg>").into_bytes()
    }

    #[test]
    fn what_is_not_drawn_goes_and_the_picture_looks_the_same() {
        let shown = "<g id='Secret layer' editor:label='Secret'><text y='20' fill='url(#red)'>Shown</text>\
            <a x:href='https://example.org/Secret'><use x:href='#dot' data-name='Secret'/></a></g>\
            <g visibility='hidden'><text>Secret</text><text y='80' visibility='visible'>Again</text></g>";
        let hidden = "<metadata>Secret</metadata><title>Secret</title><editor:page>Secret</editor:page><?Secret?>\
            <style>.draft { display: none }</style><g class='draft'><text y='40'>Secret</text></g>\
            <text y='40' style='opacity: 0'>Secret</text><script>Secret</script>\
            <g display='none'><circle id='dot' cx='50' cy='50' r='9'/><text y='40'>Secret</text></g>\
            <defs><symbol id='unused'><text>Secret</text></symbol><linearGradient id='red'><stop stop-color='red'/></linearGradient></defs>";
        let original = picture("content='Secret' editor:file='/home/Secret'", &[hidden, shown].concat());
        let cleaned = clean(&original).unwrap();
        let text = str::from_utf8(&cleaned).unwrap();
        assert!(!text.contains("Secret") && text.contains("Shown") && text.contains("Again"), "{text}");
        assert!(draw(&cleaned).unwrap() == draw(&original).unwrap(), "{text}");
        assert_eq!(clean(&cleaned).unwrap(), cleaned);
    }

    #[test]
    fn html_labels_and_embedded_pictures_stay() {
        let content =
            format!("<foreignObject><div xmlns='{XHTML}'><b>Label</b></div></foreignObject><image x:href='data:,a'/>");
        assert!(str::from_utf8(&clean(&picture("", &content)).unwrap()).unwrap().contains(&content));
    }
}
