//! Writes PDF documents object by object, and looks into everything that a file has packed.

use std::{fs, path::Path};

/// Returns a document with these objects, which are numbered from 1. The first is its catalogue.
pub fn document(objects: &[String]) -> Vec<u8> {
    let mut file = "%PDF-1.7\n".to_owned();
    let mut table = format!("xref\n0 {}\n0000000000 65535 f \n", objects.len() + 1);
    for (number, object) in (1..).zip(objects) {
        table += &format!("{:010} 00000 n \n", file.len());
        file += &format!("{number} 0 obj\n{object}\nendobj\n");
    }
    format!("{file}{table}trailer<</Size {}/Root 1 0 R>>\nstartxref\n{}\n%%EOF", objects.len() + 1, file.len()).into()
}

pub fn stream(entries: &str, content: &str) -> String {
    format!("<<{entries}/Length {}>>\nstream\n{content}\nendstream", content.len())
}

/// Returns a book whose pages say "Text 1." and so on. They share their resources, and link to the web and to the last page.
pub fn book(pages: usize) -> Vec<u8> {
    let object = |page: usize| 3 * page + 1;
    let kids: String = (1..=pages).map(|page| format!("{} 0 R ", object(page))).collect();
    let forms: String = (1..=pages).map(|page| format!("/X{page} {} 0 R", object(page) + 2)).collect();
    let mut objects = vec![
        format!("<</Type/Catalog/Pages 2 0 R/Names<</Dests<</Names[(end)[{} 0 R/Fit]]>>>>>>", object(pages)),
        format!("<</Type/Pages/Kids[{kids}]/Count {pages}/MediaBox[0 0 300 200]/Resources 3 0 R>>"),
        format!("<</Font<</F<</Type/Font/Subtype/Type1/BaseFont/Helvetica>>>>/XObject<<{forms}>>>>"),
    ];
    let links = "<</Subtype/Link/Rect[0 0 9 9]/Dest(end)>><</Subtype/Link/Rect[9 9 19 19]/A<</S/URI/URI(https://example.org/)>>>>";
    for page in 1..=pages {
        objects.push(format!("<</Type/Page/Parent 2 0 R/Contents {} 0 R/Annots[{links}]>>", object(page) + 1));
        objects.push(stream("", &format!("/X{page} Do")));
        objects.push(stream(
            "/Subtype/Form/BBox[0 0 300 200]/Resources 3 0 R",
            &format!("BT /F 20 Tf 30 90 Td (Text {page}.) Tj ET"),
        ));
    }
    document(&objects)
}

/// Returns a document with one page. Further objects are numbered from 5.
pub fn page_with(entries: &str, content: &str, more: &[String]) -> Vec<u8> {
    let objects = [
        "<</Type/Catalog/Pages 2 0 R>>".to_owned(),
        "<</Type/Pages/Kids[3 0 R]/Count 1>>".to_owned(),
        format!("<</Type/Page/Parent 2 0 R/MediaBox[0 0 300 200]/Contents 4 0 R{entries}>>"),
        stream("", content),
    ];
    document(&[&objects, more].concat())
}

/// Returns a page of 300 × 200 points whose scan fills this width.
pub fn scan(width: u32, on_top: &str) -> Vec<u8> {
    document(&[
        "<</Type/Catalog/Pages 2 0 R>>".to_owned(),
        "<</Type/Pages/Kids[3 0 R]/Count 1>>".to_owned(),
        "<</Type/Page/Parent 2 0 R/MediaBox[0 0 300 200]/Contents 4 0 R\
         /Resources<</XObject<</Scan 5 0 R>>/Font<</F<</Type/Font/Subtype/Type1/BaseFont/Helvetica>>>>>>>>"
            .to_owned(),
        stream("", &format!("q {width} 0 0 200 0 0 cm /Scan Do Q {on_top}")),
        stream(
            "/Subtype/Image/Width 8/Height 8/BitsPerComponent 8/ColorSpace/DeviceGray",
            &"!~!~!~!~~!~!~!~!".repeat(4),
        ),
    ])
}

/// Returns all text in a file, including what is compressed.
pub fn unpacked(file: &[u8]) -> String {
    let starts = (0..file.len()).filter(|at| file[..*at].ends_with(b"stream\n"));
    let streams = starts.filter_map(|at| miniz_oxide::inflate::decompress_to_vec_zlib(&file[at..]).ok());
    streams.chain([file.to_vec()]).map(|bytes| String::from_utf8_lossy(&bytes).into_owned()).collect()
}

/// Returns all text in the pictures and documents of a board's folder.
pub fn unpacked_blobs(board: &Path) -> String {
    let files = fs::read_dir(board.join("blobs")).into_iter().flatten();
    files.filter_map(|entry| fs::read(entry.ok()?.path()).ok()).map(|file| unpacked(&file)).collect()
}
