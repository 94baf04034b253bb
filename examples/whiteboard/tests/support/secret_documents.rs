//! Seeded documents that have a secret word in all the places where nobody sees it.

use super::{
    dice::Dice,
    pdf_files::{document, stream},
};

/// Its halves are also written apart, with kerning between them.
const SECRET: &str = "Quetzalcoatlus";
const PAGES: usize = 4;
/// The crop box is the left half of a sheet of 600 × 400 points.
const OUTSIDE: u32 = 340;

/// Returns whether a text has a half of the secret, in any of the ways that PDF writes strings.
pub fn has_secret(text: &str) -> bool {
    let text = text.to_lowercase().replace('\0', "");
    let (first, second) = SECRET.split_at(7);
    [first, second].iter().any(|half| text.contains(&half.to_lowercase()) || text.contains(&hex(half)))
}

fn hex(text: &str) -> String {
    text.bytes().map(|byte| format!("{byte:02x}")).collect()
}

pub struct SecretDocument {
    pub file: Vec<u8>,
    /// The pages to share, from 1. The others show the secret openly.
    pub chosen: Vec<usize>,
}

impl SecretDocument {
    pub fn new(seed: u64) -> Self {
        let dice = Dice::new(seed);
        let mut maker = Maker { dice, objects: vec![String::new(); 3], forms: String::new() };
        let left_out = 1 + maker.dice.below(PAGES);
        let chosen: Vec<usize> = (1..=PAGES).filter(|page| *page != left_out).collect();
        Self { file: maker.write(left_out), chosen }
    }

    /// Returns the value for `--pages`.
    pub fn list(&self) -> String {
        Vec::from_iter(self.chosen.iter().map(usize::to_string)).join(",")
    }
}

struct Maker {
    dice: Dice,
    /// The catalogue, the tree of pages, and the resources that all pages share come first.
    objects: Vec<String>,
    forms: String,
}

impl Maker {
    /// Returns a reference to the new object.
    fn add(&mut self, object: String) -> String {
        self.objects.push(object);
        format!("{} 0 R", self.objects.len())
    }

    /// Returns the instruction that draws the new form or picture.
    fn drawable(&mut self, entries: &str, content: &str) -> String {
        let reference = self.add(stream(entries, content));
        self.forms += &format!("/X{} {reference}", self.objects.len());
        format!("/X{} Do", self.objects.len())
    }

    fn form(&mut self, entries: &str, content: &str) -> String {
        let resources = ["/Resources 3 0 R", ""][self.dice.below(2)];
        let area = if entries.contains("/BBox") { "" } else { "/BBox[0 0 600 400]" };
        self.drawable(&format!("/Subtype/Form{area}{resources}{entries}"), content)
    }

    /// Its pixels are the secret, eight times.
    fn picture(&mut self, entries: &str, left: u32) -> String {
        let own = format!("/Subtype/Image/Width {}/Height 8/BitsPerComponent 8/ColorSpace/DeviceGray", SECRET.len());
        format!("q 100 0 0 20 {left} 5 cm {} Q", self.drawable(&(own + entries), &SECRET.repeat(8)))
    }

    fn secret_at(&mut self, x: u32, y: u32) -> String {
        let (first, second) = SECRET.split_at(7);
        let text = match self.dice.below(5) {
            0 => format!("{x} {y} Td ({SECRET}) Tj"),
            1 => format!("1 0 0 1 {x} {y} Tm [({first}) 20 ({second})] TJ"),
            2 => format!("12 TL {x} {} Td <{}> '", y + 12, hex(SECRET)),
            3 => format!("{x} {} Td 0 -12 TD 1 0.2 ({SECRET}) \"", y + 24),
            _ => format!("{x} {y} Td /Span <</ActualText ({SECRET})>> BDC ({SECRET}) Tj EMC"),
        };
        format!("q BT /F 10 Tf {text} ET Q")
    }

    /// Returns content that hides the secret in one way. Each way has a row of its own.
    fn hiding(&mut self, way: u32) -> String {
        let y = 40 + 20 * way;
        let inside = self.secret_at(150, y);
        match way {
            0 => self.secret_at(OUTSIDE, y),
            // The line begins in sight, and the next word in sight depends on the widths of the removed letters.
            1 => {
                format!("q BT /F 10 Tf 0.5 Tc 2 Tw 90 Tz 20 {y} Td [(Before) -36000 ({SECRET} ) 44000 (after)] TJ ET Q")
            }
            2 => self.form("/Matrix[1 0 0 1 200 0]", &inside),
            3 => self.form("/BBox[0 0 140 400]", &format!("BT /F 10 Tf 20 {y} Td (Framed) Tj ET {inside}")),
            4 => format!("q 0 0 140 400 re W n BT /F 10 Tf 20 {y} Td (Clipped) Tj ET {inside} Q"),
            5 => format!("/OC /Off BDC {inside} EMC /OC /On BDC BT /F 10 Tf 20 {y} Td (Layer) Tj ET EMC"),
            6 => format!("/OC /Both BDC /P BMC {inside} EMC EMC"),
            7 => self.form("/OC 4 0 R", &inside),
            8 => self.picture("", OUTSIDE) + " " + &self.picture("/OC 4 0 R", 20),
            9 => format!("q 50 0 0 9 {OUTSIDE} {y} cm BI /W {} /H 1 /BPC 8 /CS /G ID {SECRET} EI Q", SECRET.len()),
            10 => format!("q 1 g {inside} Q q 140 {y} m 280 {y} l S Q"),
            11 => format!("{inside} q 0.8 1 0.8 rg 140 {} 140 16 re f Q", y - 5),
            12 => format!("q 3 Tr {inside} Q"),
            _ => format!("q /Clear gs {inside} Q"),
        }
    }

    fn hidden_annotations(&mut self) -> String {
        let file = self.add(stream("/Type/EmbeddedFile", SECRET));
        let overflowing = self.add(stream(
            "/Subtype/Form/BBox[0 0 100 14]/Resources 3 0 R",
            &format!("BT /F 10 Tf 2 3 Td (Name) Tj 0 -20 Td ({SECRET}) Tj ET"),
        ));
        let icon = self.add(stream("/Subtype/Form/BBox[0 0 9 9]", "0 0 9 9 re f"));
        let inside = "/Rect[180 370 280 384]";
        let outside = format!("/Rect[{OUTSIDE} 370 440 384]");
        [
            format!("/Subtype/Text{inside}/F 2/Contents({SECRET})"),
            format!("/Subtype/Text{outside}/Contents({SECRET})"),
            format!("/Subtype/FreeText{inside}/OC 4 0 R/DA(/F 9 Tf)/Contents({SECRET})"),
            format!("/Subtype/Link{outside}/A<</S/URI/URI(https://example.org/{SECRET})>>"),
            format!("/Subtype/Link{inside}/Border[0 0 0]/A<</S/JavaScript/JS({SECRET})>>"),
            format!("/Subtype/Widget/FT/Tx{inside}/F 2/T(a)/V({SECRET})"),
            format!("/Subtype/Widget/FT/Tx{outside}/T(b)/DA(/F 9 Tf)/V({SECRET})"),
            format!("/Subtype/Widget/FT/Tx{inside}/T({SECRET})/TU({SECRET})/DV({SECRET})/V(Name {SECRET})/AP<</N {overflowing}>>"),
            format!("/Subtype/FileAttachment/Rect[5 385 14 394]/AP<</N {icon}>>/FS<</F({SECRET})/EF<</F {file}>>>>"),
        ]
        .map(|entries| format!("<<{entries}>>"))
        .concat()
    }

    fn page(&mut self, number: usize, is_left_out: bool) -> String {
        let mut parts: Vec<String> = (0..14).map(|way| self.hiding(way)).collect();
        let annotations = self.hidden_annotations();
        if is_left_out {
            parts.push(self.secret_at(20, 340));
        }
        let mut content = format!("BT /F 14 Tf 20 360 Td (Exercise {number}) Tj ET");
        while !parts.is_empty() {
            let next = self.dice.below(parts.len());
            let mut part = parts.swap_remove(next);
            for _ in 0..self.dice.below(3) {
                part = self.form("", &part);
            }
            content += &format!("\n{part}");
        }
        let content = self.add(stream("", &content));
        let turn = 90 * self.dice.below(4);
        self.add(format!("<</Type/Page/Parent 2 0 R/Rotate {turn}/Contents {content}/Annots[{annotations}]>>"))
    }

    fn write(mut self, left_out: usize) -> Vec<u8> {
        let off = self.add(format!("<</Type/OCG/Name({SECRET})>>"));
        let on = self.add("<</Type/OCG/Name(Exercises)>>".to_owned());
        let both = self.add(format!("<</Type/OCMD/P/AllOn/OCGs[{on} {off}]>>"));
        let pages: Vec<String> = (1..=PAGES).map(|page| self.page(page, page == left_out)).collect();
        let entry = self.add(format!("<</Title({SECRET})/Dest[{}/Fit]>>", pages[left_out - 1]));
        let file = self.add(stream("/Type/EmbeddedFile", SECRET));
        let settings = [format!("/OFF[{off}]"), format!("/BaseState/OFF/ON[{on}]")][self.dice.below(2)].clone();
        self.objects[0] = format!(
            "<</Type/Catalog/Pages 2 0 R/OCProperties<</OCGs[{off} {on}]/D<<{settings}>>>>/Outlines<</First {entry}/Last {entry}>>\
             /Names<</EmbeddedFiles<</Names[(a)<</EF<</F {file}>>>>]>>>>>>"
        );
        self.objects[1] = format!(
            "<</Type/Pages/Kids[{}]/Count {PAGES}/MediaBox[0 0 600 400]/CropBox[0 0 300 400]/Resources 3 0 R>>",
            pages.join(" ")
        );
        self.objects[2] = format!(
            "<</Font<</F<</Type/Font/Subtype/Type1/BaseFont/Helvetica>>>>/XObject<<{}>>\
             /Properties<</Off {off}/On {on}/Both {both}>>/ExtGState<</Clear<</ca 0>>>>>>",
            self.forms
        );
        document(&self.objects)
    }
}
