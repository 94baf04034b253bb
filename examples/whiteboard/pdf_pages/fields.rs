//! Draws the values of form fields, and the texts that people have typed onto a page.

use crate::{
    appearances::{fill_color, line_color, path, polyline, within},
    copier::name_in,
    messages::FieldValue,
    output::share_of_page,
    text,
};
use hayro::{
    hayro_syntax::{
        object::{self as source, Array, Dict, Stream},
        page::Page,
    },
    kurbo::Rect,
};
use lopdf::{Dictionary, Object, dictionary};

const PARENTS_MAX: usize = 32;
const MULTILINE: u32 = 1 << 12;
const PASSWORD: u32 = 1 << 13;
/// The space around a text, and its usual and smallest font size, in points.
const PADDING: f64 = 2.0;
const FONT_SIZE: f64 = 12.0;
const FONT_SIZE_MIN: f64 = 4.0;
const LINE_HEIGHT: f64 = 1.15;
/// The letters that have the codes from 128 on in `WinAnsiEncoding`.
const WINDOWS_LETTERS: &str = "€\0‚ƒ„…†‡ˆ‰Š‹Œ\0Ž\0\0‘’“”•–—˜™š›œ\0žŸ";

/// An annotation, followed by everything that it inherits entries from.
pub struct Field<'a>(Vec<Dict<'a>>);

impl<'a> Field<'a> {
    pub fn new(annotation: &Dict<'a>, form: &Dict<'a>) -> Self {
        let family = std::iter::successors(Some(annotation.clone()), |child| child.get("Parent"));
        Self(family.take(PARENTS_MAX).chain([form.clone()]).collect())
    }

    /// Returns whether the program that has filled in the form has left it to readers to draw the value.
    pub fn is_outdated(&self, appearance: &Stream<'a>, page: &Page<'a>) -> bool {
        self.owner("NeedAppearances").get("NeedAppearances") == Some(true)
            && self.value().is_some_and(|value| !text::shows(page, appearance, &value))
    }

    /// Returns the text that [`Self::draw`] leaves out, because Helvetica lacks some of its letters.
    pub fn value_for_other_fonts(&self, area: Rect, page: &Page) -> Option<FieldValue> {
        let Text { text, wraps, size, color, alignment } = self.text_to_write().filter(|it| !is_western(&it.text))?;
        Some(FieldValue {
            text,
            area: share_of_page(page, area.inflate(-PADDING, 0.0)),
            size: size as f32 / page.render_dimensions().1,
            color: color.map(|channel| (channel * 255.0) as u8),
            alignment: alignment as f32,
            wraps,
        })
    }

    /// Returns the content, and adds its font to the resources.
    pub fn draw(&self, area: Rect, resources: &mut Dictionary) -> String {
        let annotation = &self.0[0];
        let look: Dict = annotation.get("MK").unwrap_or_default();
        let outline = path(area.inset(-0.5));
        let mut content = String::new();
        content.extend(fill_color(&look, "BG").map(|color| format!("{color} {outline} f\n")));
        content.extend(line_color(&look, "BC").map(|color| format!("{color} {outline} s\n")));

        if self.is_ticked() {
            let tick = [within(area, 0.2, 0.5), within(area, 0.4, 0.25), within(area, 0.8, 0.8)];
            content += &format!("0 G 1.5 w {} S", polyline(&tick));
        } else if let Some(text) = self.text_to_write().filter(|it| is_western(&it.text)) {
            resources.set("Font", dictionary! { "Value" => helvetica() });
            content += &text.write(area);
        }
        content
    }

    fn owner(&self, key: &str) -> &Dict<'a> {
        self.0.iter().find(|entries| entries.contains_key(key)).unwrap_or(&self.0[0])
    }

    fn text(&self, key: &str) -> Option<String> {
        decoded(self.owner(key).get(key)?)
    }

    fn value(&self) -> Option<String> {
        let choices =
            || Some(self.owner("V").get::<Array>("V")?.iter().filter_map(decoded).collect::<Vec<_>>().join(", "));
        self.text("V").or_else(choices).filter(|value| !value.is_empty() && !self.is_button())
    }

    fn is_button(&self) -> bool {
        name_in(self.owner("FT"), "FT") == "Btn"
    }

    fn is_ticked(&self) -> bool {
        let key = if self.0[0].contains_key("AS") { "AS" } else { "V" };
        self.is_button() && !matches!(&*name_in(self.owner(key), key), "" | "Off")
    }

    fn text_to_write(&self) -> Option<Text> {
        let flags: u32 = self.owner("Ff").get("Ff").unwrap_or(0);
        let (text, wraps) = match &*name_in(&self.0[0], "Subtype") {
            "FreeText" => (self.text("Contents")?, true),
            "Widget" if flags & PASSWORD == 0 => (self.value()?, flags & MULTILINE != 0),
            _ => return None,
        };
        // The field's default appearance is a piece of content, such as `/Helv 12 Tf 0 g`.
        let style = self.text("DA").unwrap_or_default();
        let words: Vec<_> = style.split_whitespace().collect();
        let operands = |operator: &str, count: usize| -> Option<Vec<f64>> {
            let end = words.iter().position(|word| *word == operator)?;
            words[end.checked_sub(count)?..end].iter().map(|word| word.parse().ok()).collect()
        };
        Some(Text {
            text: text.replace("\r\n", "\n").replace('\r', "\n"),
            wraps,
            size: operands("Tf", 1).map(|size| size[0]).filter(|size| size.is_normal()).unwrap_or(FONT_SIZE),
            color: operands("rg", 3).and_then(|color| color.try_into().ok()).unwrap_or_default(),
            alignment: self.owner("Q").get::<f64>("Q").unwrap_or(0.0).clamp(0.0, 2.0) / 2.0,
        })
    }
}

struct Text {
    text: String,
    wraps: bool,
    /// The font size, if the text fits.
    size: f64,
    color: [f64; 3],
    /// From 0 for the left to 1 for the right.
    alignment: f64,
}

impl Text {
    fn write(&self, area: Rect) -> String {
        let Self { ref text, wraps, size: wanted_size, color, alignment } = *self;
        let width = area.width() - 2.0 * PADDING;
        let lines_at = |size: f64| wrapped(text, if wraps { width / size } else { f64::INFINITY });
        let fits = |size: &f64| {
            let lines = lines_at(*size);
            lines.len() as f64 * LINE_HEIGHT * size <= area.height()
                && lines.iter().all(|line| measure(line) * size <= width)
        };
        let sizes = std::iter::successors(Some(wanted_size), |size| Some(size * 0.9));
        let size = sizes.take_while(|size| *size > FONT_SIZE_MIN).find(fits).unwrap_or(FONT_SIZE_MIN);

        let lines = lines_at(size);
        let mut baseline = if wraps || lines.len() > 1 { area.y1 - size } else { area.center().y - 0.3 * size };
        let mut content = format!("BT /Value {size} Tf {} {} {} rg\n", color[0], color[1], color[2]);
        for line in lines {
            let codes: String = line.chars().filter_map(windows_code).map(|code| format!("{code:02x}")).collect();
            let left = area.x0 + PADDING + alignment * (width - measure(&line) * size);
            content += &format!("1 0 0 1 {left:.3} {baseline:.3} Tm <{codes}> Tj\n");
            baseline -= LINE_HEIGHT * size;
        }
        content + "ET"
    }
}

pub fn decoded(text: source::String) -> Option<String> {
    match text.as_bytes() {
        // The decoder would drop line breaks.
        plain if plain.is_ascii() => String::from_utf8(plain.to_vec()).ok(),
        other => lopdf::decode_text_string(&Object::string_literal(other)).ok(),
    }
}

/// Estimates a text's width, as a multiple of the font size.
fn measure(text: &str) -> f64 {
    let width = |letter: char| match letter {
        ' ' | '.' | ',' | 'f' | 'i' | 'j' | 'l' | 'r' | 't' | 'I' => 0.3,
        'A'..='Z' | 'm' | 'w' => 0.76,
        '—' | '…' | '‰' | 'Œ' | 'œ' | '™' => 1.0,
        _ => 0.56,
    };
    text.chars().map(width).sum()
}

fn wrapped(text: &str, width_max: f64) -> Vec<String> {
    let mut lines = Vec::new();
    for paragraph in text.split('\n') {
        let mut line = String::new();
        for word in paragraph.split_inclusive(' ') {
            if !line.is_empty() && measure(&line) + measure(word) > width_max {
                lines.push(std::mem::take(&mut line));
            }
            line += word;
        }
        lines.push(line);
    }
    lines
}

fn is_western(text: &str) -> bool {
    text.chars().all(|letter| windows_code(letter).is_some())
}

fn windows_code(letter: char) -> Option<u8> {
    u8::try_from(letter).ok().or_else(|| Some(128 + WINDOWS_LETTERS.chars().position(|known| known == letter)? as u8))
}

fn helvetica() -> Dictionary {
    dictionary! { "Type" => "Font", "Subtype" => "Type1", "BaseFont" => "Helvetica", "Encoding" => "WinAnsiEncoding" }
}
