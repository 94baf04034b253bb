//! Seeded pages with random paintings in random order. Nothing here knows what hides what.

use super::{
    dice::Dice,
    pdf_files::{document, stream},
};

pub const PAGE_SIZE: [i32; 2] = [240, 160];
/// The letters that the secrets of one page begin with.
const LETTERS: &[u8] = b"ABDEGHKMNQRSUWXZ";

/// Something on a page or a board that a search can find.
#[derive(Clone, Debug)]
pub struct Secret {
    /// It begins with a letter that nothing else on its page has.
    pub token: String,
    pub is_word: bool,
}

impl Secret {
    pub fn new(number: usize, seed: u64, is_word: bool) -> Self {
        // Three equal digits are also the channels of one grey pixel in another seed's token.
        let digits = if (seed % 1_000).is_multiple_of(111) { seed + 50 } else { seed } % 1_000;
        Self { token: format!("{}{digits:03}", char::from(LETTERS[number]).to_string().repeat(4)), is_word }
    }

    /// Returns the 16 by 16 grey pixels of a picture's half, with the token in the middle.
    pub fn pixels(&self, is_changed: bool) -> Vec<u8> {
        let mut dice = Dice::new(self.token.bytes().map(u64::from).sum());
        let mut pixels: Vec<u8> = (0..256).map(|_| dice.between(20, 108) as u8).collect();
        pixels[8 * 16 + 4..][..self.token.len()].copy_from_slice(self.token.as_bytes());
        pixels.iter().map(|grey| if is_changed { !grey } else { *grey }).collect()
    }
}

/// Returns the pixels of two halves side by side.
pub fn side_by_side([left, right]: [Vec<u8>; 2]) -> Vec<u8> {
    left.chunks(16).zip(right.chunks(16)).flat_map(|(left, right)| [left, right].concat()).collect()
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).chain([">".into()]).collect()
}

/// Each is the same page but for one secret, by its number.
#[derive(Clone, Copy, PartialEq)]
pub enum Variant {
    Whole,
    /// A word or a drawing is left out, and a picture is inverted.
    Changed(usize),
    /// Only this word, in black.
    Alone(usize),
}

/// A document that pages are added to.
pub struct RandomPages {
    /// The catalogue and the tree of pages come first. A layer that is on, one that is off, the font and its file follow.
    objects: Vec<String>,
    pages: Vec<String>,
    headings: Vec<String>,
}

impl RandomPages {
    pub fn new() -> Self {
        let layer = "<</Type/OCG/Name(Layer)>>".to_owned();
        // Each reader has other substitutes for a font that isn't embedded.
        let font = format!(
            "<</Type/Font/Subtype/TrueType/BaseFont/Mono/Encoding/WinAnsiEncoding/FirstChar 32/LastChar 90/Widths[{}]\
             /FontDescriptor<</Type/FontDescriptor/FontName/Mono/Flags 33/FontFile2 6 0 R>>>>",
            "600 ".repeat(59)
        );
        let file =
            stream("/Filter/ASCIIHexDecode", &hex(include_bytes!("../../drawing/fonts/fetched/JetBrainsMono.ttf")));
        Self {
            objects: vec![String::new(), String::new(), layer.clone(), layer, font, file],
            pages: Vec::new(),
            headings: Vec::new(),
        }
    }

    pub fn add(&mut self, seed: u64, variant: Variant) -> Vec<Secret> {
        let mut page = Page {
            file: self,
            dice: Dice::new(seed),
            seed,
            variant,
            secrets: Vec::new(),
            resources: Default::default(),
            annotations: String::new(),
            alone: String::new(),
            titles: Vec::new(),
            has_inline_picture: false,
        };
        page.write();
        page.secrets
    }

    pub fn finish(mut self) -> Vec<u8> {
        let first = self.objects.len() + 2;
        let last = first + self.headings.len().max(1) - 1;
        self.objects.push(format!("<</Type/Outlines/First {first} 0 R/Last {last} 0 R>>"));
        for (number, heading) in (first..).zip(&self.headings) {
            let next = if number < last { format!("/Next {} 0 R", number + 1) } else { String::new() };
            self.objects.push(format!("<<{heading}/Parent {} 0 R{next}>>", first - 1));
        }
        let outline = if self.headings.is_empty() { String::new() } else { format!("/Outlines {} 0 R", first - 1) };
        self.objects[0] =
            format!("<</Type/Catalog/Pages 2 0 R/OCProperties<</OCGs[3 0 R 4 0 R]/D<</OFF[4 0 R]>>>>{outline}>>");
        self.objects[1] = format!("<</Type/Pages/Kids[{}]/Count {}>>", self.pages.join(" "), self.pages.len());
        document(&self.objects)
    }

    fn object(&mut self, object: String) -> String {
        self.objects.push(object);
        format!("{} 0 R", self.objects.len())
    }
}

const KINDS: [&str; 6] = ["XObject", "ExtGState", "Pattern", "Shading", "ColorSpace", "Properties"];
const COLORS: [&str; 6] = ["0 0 0", "1 1 1", "1 0 0", "0 0 1", "1 1 0", "0 0 0"];

struct Page<'a> {
    file: &'a mut RandomPages,
    dice: Dice,
    seed: u64,
    variant: Variant,
    secrets: Vec<Secret>,
    /// The entries for each of the [`KINDS`].
    resources: [String; 6],
    annotations: String,
    /// The content of [`Variant::Alone`].
    alone: String,
    titles: Vec<String>,
    has_inline_picture: bool,
}

impl Page<'_> {
    fn write(&mut self) {
        let [width, height] = PAGE_SIZE;
        // Readers disagree about blending with bare paper.
        let mut content = format!("q 1 g 0 0 {width} {height} re f Q\n");
        // Invisible words on a large picture are a scan's, and stay.
        let has_large_pictures = self.dice.below(2) == 0;
        for _ in 0..self.dice.between(6, 14) {
            let repetitions = (self.annotations.len(), self.titles.len());
            let (paint, shape) = (self.paint(), self.shape(has_large_pictures));
            // Poppler loses its graphics state after hidden letters with a pattern, and strokes such letters wrongly.
            let wrappings = self.dice.one_of(&[0, 0, 0, 1, 1, 2]);
            let needs_color =
                paint.contains("Pattern") && shape.starts_with("BT") && (wrappings > 0 || !shape.contains(" 0 Tr"));
            let mut painting = format!("q {} {shape} Q", if needs_color { "0 g 0 G" } else { &paint });
            for _ in 0..wrappings {
                painting = self.wrapped(&painting);
            }
            match self.dice.below(12) {
                0 => {
                    // Links and headings belong to the page's own words.
                    self.annotations.truncate(repetitions.0);
                    self.titles.truncate(repetitions.1);
                    self.annotate_with(&painting);
                }
                _ => content += &(painting + "\n"),
            }
            if self.dice.below(14) == 0 {
                self.add_mark();
            }
        }
        if let Variant::Alone(_) = self.variant {
            content = std::mem::take(&mut self.alone);
            self.annotations.clear();
        }
        let lists: String =
            KINDS.iter().zip(&self.resources).map(|(kind, list)| format!("/{kind}<<{list}>>")).collect();
        let content = self.file.object(stream("", &content));
        let page = self.file.object(format!(
            "<</Type/Page/Parent 2 0 R/MediaBox[0 0 {width} {height}]/Contents {content}/Annots[{}]\
             /Resources<</Font<</F 5 0 R>>{lists}>>>>",
            self.annotations
        ));
        self.file.headings.extend(self.titles.iter().map(|title| format!("/Title({title})/Dest[{page}/Fit]")));
        self.file.pages.push(page);
    }

    /// Returns the new resource's name.
    fn resource(&mut self, kind: &str, object: String) -> String {
        let reference = self.file.object(object);
        let name = format!("/R{}", self.file.objects.len());
        self.resources[KINDS.iter().position(|known| *known == kind).unwrap()] += &format!("{name} {reference}");
        name
    }

    /// Also returns whether the variant changes the secret.
    fn secret(&mut self, is_word: bool) -> (Secret, bool) {
        let number = self.secrets.len();
        (
            self.secrets.push_mut(Secret::new(number, self.seed, is_word)).clone(),
            self.variant == Variant::Changed(number),
        )
    }

    /// Returns the left, the bottom, the width and the height of a box, which may stick out of the page.
    fn area(&mut self) -> [i32; 4] {
        [
            self.dice.between(-30, 170),
            self.dice.between(-20, 130),
            self.dice.between(50, 190),
            self.dice.between(20, 110),
        ]
    }

    fn shading(&mut self) -> String {
        let [from, to] = [self.dice.one_of(&COLORS), self.dice.one_of(&COLORS)];
        format!(
            "<</ShadingType 2/ColorSpace/DeviceRGB/Coords[0 0 240 40]/Extend[true true]\
             /Function<</FunctionType 2/Domain[0 1]/N 1/C0[{from}]/C1[{to}]>>>>"
        )
    }

    /// Chooses the paint for both filling and stroking.
    fn paint(&mut self) -> String {
        let color = self.dice.one_of(&COLORS);
        let pattern = match self.dice.below(12) {
            0 => format!("<</PatternType 2/Shading {}>>", self.shading()),
            1 => {
                let entries = "/PatternType 1/PaintType 1/TilingType 1/BBox[0 0 18 18]/XStep 18/YStep 18/Resources<<>>";
                stream(entries, &format!("{color} rg 0 0 18 9 re f"))
            }
            2 => {
                let tint = self.dice.below(2);
                let ink = "[/Separation/Ink/DeviceRGB<</FunctionType 2/Domain[0 1]/N 1/C0[1 1 1]/C1[0 0 0]>>]";
                let name = self.resource("ColorSpace", ink.to_owned());
                return format!("{name} cs {tint} scn {name} CS {tint} SCN");
            }
            3 => return self.dice.one_of(&["0 0 0 0 k 0 0 0 0 K", "1 g 1 G"]).to_owned(),
            _ => return format!("{color} rg {color} RG"),
        };
        let name = self.resource("Pattern", pattern);
        format!("/Pattern cs {name} scn /Pattern CS {name} SCN")
    }

    fn shape(&mut self, has_large_pictures: bool) -> String {
        let [x, y, width, height] = self.area();
        let choice =
            if self.secrets.len() + 2 > LETTERS.len() { self.dice.between(7, 13) } else { self.dice.between(0, 13) };
        match choice {
            0..4 => self.words(x, y + 15, has_large_pictures),
            4 | 5 if has_large_pictures => self.picture([x, y, width.max(80), height.max(40)]),
            4 | 5 => self.picture([x, y, 60, 30]),
            6 => self.signature(x, y),
            7..10 => format!("{x} {y} {width} {height} re f"),
            10 => format!("{height} w {x} {y} m {} {} l S", x + width, y + self.dice.between(0, 40)),
            11 => format!("{x} {y} m {x} {0} {1} {0} {1} {y} c b", y + 2 * height, x + width),
            _ => {
                let shading = self.shading();
                format!("{x} {y} {width} {height} re W n {} sh", self.resource("Shading", shading))
            }
        }
    }

    /// Two words share one instruction. Links and headings repeat some of them.
    fn words(&mut self, x: i32, y: i32, has_large_pictures: bool) -> String {
        let size = self.dice.between(10, 17);
        let mode = self.dice.one_of(&[0, 0, 0, 0, 0, 0, 1, 2, 7, if has_large_pictures { 0 } else { 3 }]);
        let mut words = Vec::new();
        for place in 0..2 {
            let number = self.secrets.len();
            let (Secret { token, .. }, is_changed) = self.secret(true);
            let left = f64::from(x) + f64::from(place * 8 * size) * 0.6;
            if self.variant == Variant::Alone(number) {
                // It may be cut off on the page, so it is drawn in the middle.
                self.alone = format!("BT /F {size} Tf {} Tr 20 80 Td ({token}) Tj ET", if mode < 3 { mode } else { 0 });
            }
            match self.dice.below(6) {
                0 => self.titles.push(token.clone()),
                1 => {
                    let area = format!("{left} {y} {} {}", left + 4.2 * f64::from(size), y + size / 2);
                    self.annotations += &format!(
                        "<</Subtype/Link/Border[0 0 0]/Rect[{area}]/A<</S/URI/URI(https://example.org/{token})>>>>"
                    );
                }
                _ => {}
            }
            words.push(if is_changed { " ".repeat(token.len()) } else { token });
        }
        let through_clip = if mode == 7 { "0 0 240 160 re f" } else { "" };
        format!("BT /F {size} Tf {mode} Tr {x} {y} Td ({}) Tj ET {through_clip}", words.join(" "))
    }

    /// Each half is a secret.
    fn picture(&mut self, [x, y, width, height]: [i32; 4]) -> String {
        let halves = [0, 1].map(|_| self.secret(false)).map(|(secret, is_changed)| secret.pixels(is_changed));
        let pixels = hex(&side_by_side(halves));
        let grey = "/Subtype/Image/BitsPerComponent 8/ColorSpace/DeviceGray/Filter/ASCIIHexDecode";
        let mask = match self.dice.below(6) {
            // `pdfimages` reads past the end of an inline picture, and into the next one.
            0 if !std::mem::replace(&mut self.has_inline_picture, true) => {
                return format!("{width} 0 0 {height} {x} {y} cm BI /W 32 /H 16 /BPC 8 /CS /G /F /AHx ID {pixels} EI");
            }
            1 => {
                let opacities = ("00".repeat(16) + &"ff".repeat(16)).repeat(16);
                format!(
                    "/SMask {}",
                    self.file.object(stream(&format!("{grey}/Width 32/Height 16"), &(opacities + ">")))
                )
            }
            _ => String::new(),
        };
        let name = self.resource("XObject", stream(&format!("{grey}/Width 32/Height 16{mask}"), &pixels));
        format!("{width} 0 0 {height} {x} {y} cm {name} Do")
    }

    /// A zigzag whose middle point has a number as its token.
    fn signature(&mut self, x: i32, y: i32) -> String {
        let token = format!("{}.{:03}{}1", x + 30, self.seed % 1_000, self.secrets.len());
        let (_, is_changed) = self.secret(false);
        self.secrets.last_mut().unwrap().token.clone_from(&token);
        let point = |step: i32| match step {
            10 => format!("{token} {y} l "),
            _ => format!("{} {} l ", x + 3 * step, y + 12 * (step % 2)),
        };
        format!("2 w 1 j {x} {y} m {} {}", String::from_iter((1..20).map(point)), if is_changed { "n" } else { "S" })
    }

    fn form(&mut self, entries: &str, content: &str) -> String {
        let area = if entries.contains("/BBox") { "" } else { "/BBox[0 0 240 160]" };
        stream(&format!("/Subtype/Form{area}{entries}"), content)
    }

    fn wrapped(&mut self, content: &str) -> String {
        let [x, y, width, height] = self.area();
        let parameters = match self.dice.below(9) {
            0 => format!("/ca {0}/CA {0}", self.dice.one_of(&["0", "0.5", "0.5"])),
            1 | 2 => format!(
                "/BM/{}",
                self.dice.one_of(&["Multiply", "Multiply", "Darken", "Lighten", "Screen", "Difference"])
            ),
            3 => {
                let group = "/Group<</S/Transparency/CS/DeviceGray>>/Resources<<>>";
                let mask = self.form(group, &format!("1 g {x} {y} {width} {height} re f"));
                format!("/SMask<</S/Luminosity/G {}>>", self.file.object(mask))
            }
            4 => return format!("q {x} {y} m {} {y} l {x} {} l W n {content} Q", x + 2 * width, y + 2 * height),
            5 => {
                let condition =
                    self.dice.one_of(&["/OCGs 4 0 R", "/VE[/And 3 0 R 4 0 R]", "/OCGs 4 0 R/VE[/Not 4 0 R]"]);
                return format!(
                    "/OC {} BDC {content} EMC",
                    self.resource("Properties", format!("<</Type/OCMD{condition}>>"))
                );
            }
            choice => {
                let entries = match choice {
                    6 => format!("/BBox[{x} {y} {} {}]", x + width, y + height),
                    _ => format!("/Group<</S/Transparency/I {}>>", self.dice.below(2) == 0),
                };
                let form = self.form(&entries, content);
                return format!("{} Do", self.resource("XObject", form));
            }
        };
        format!("q {} gs {content} Q", self.resource("ExtGState", format!("<<{parameters}>>")))
    }

    /// Makes a painting the appearance of an annotation, which lies above all content.
    fn annotate_with(&mut self, content: &str) {
        let form = self.form("", content);
        let more = self.dice.one_of(&["", "", "/Contents(A comment)", "/F 2"]);
        self.annotations += &format!("<</Subtype/Stamp/Rect[0 0 240 160]{more}/AP<</N {}>>>>", self.file.object(form));
    }

    /// Adds an annotation that readers draw themselves.
    fn add_mark(&mut self) {
        let [left, bottom, width, height] = self.area();
        let [right, top, middle] = [left + width, bottom + height, bottom + height / 2];
        let color = self.dice.one_of(&COLORS);
        self.annotations += &match self.dice.below(2) {
            0 => format!("<</Subtype/Square/Rect[{left} {bottom} {right} {top}]/C[{color}]/IC[{color}]>>"),
            _ => format!(
                "<</Subtype/Ink/Rect[-99 -99 399 399]/C[{color}]/BS<</W {height}>>/InkList[[-99 {middle} 399 {middle}]]>>"
            ),
        };
    }
}
