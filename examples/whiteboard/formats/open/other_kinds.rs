//! Names the files that people mistake for drawings.

/// How much of a file is searched, in bytes.
const START_BYTES: usize = 2_048;
const UNPACK: &str = "an archive or an office document; add the drawings or pictures inside it instead";
const CONVERT: &str = "a picture in a format that the board can't show; convert it to PNG, JPEG, WebP, GIF or SVG";

const BEGINNINGS: [(&[u8], &str); 12] = [
    (b"PK\x03\x04", UNPACK),
    (b"7z\xbc\xaf", UNPACK),
    (b"Rar!", UNPACK),
    (b"\x1f\x8b", "compressed with gzip; unpack it first"),
    (b"II*\0", CONVERT),
    (b"MM\0*", CONVERT),
    (b"8BPS", CONVERT),
    (b"\0\0\x01\0", CONVERT),
    (b"\xff\xfe\0\0", "text in UTF-32; save it as UTF-8"),
    (b"\0\0\xfe\xff", "text in UTF-32; save it as UTF-8"),
    (b"version https://git-lfs", "a Git LFS pointer to the real file; run `git lfs pull`"),
    (b"https://excalidraw.com", "a link to a drawing; open it in Excalidraw, and save it to a file there"),
];

const MARKS: [(&str, &str); 7] = [
    ("<!doctype html", "a web page; if it shows a drawing, download the raw file instead"),
    ("<html", "a web page; if it shows a drawing, download the raw file instead"),
    ("<mxfile", "a draw.io diagram; export it as SVG or PNG, and add that"),
    ("<mxgraphmodel", "a draw.io diagram; export it as SVG or PNG, and add that"),
    ("tldrawfileformatversion", "a tldraw drawing; export it as SVG or PNG, and add that"),
    ("ftypheic", CONVERT),
    ("ftypavif", CONVERT),
];

/// Completes the sentence "It is…" for a file that begins in a well-known way.
pub fn by_beginning(file: &[u8]) -> Option<&'static str> {
    let is_bitmap = file.starts_with(b"BM") && file.get(6..10) == Some(&[0; 4]);
    let known = BEGINNINGS.iter().find(|(beginning, _)| file.starts_with(beginning));
    known.map(|(_, kind)| *kind).or(is_bitmap.then_some(CONVERT))
}

/// Does the same for a file that has turned out not to be a drawing.
pub fn by_content(file: &[u8]) -> Option<&'static str> {
    let start = String::from_utf8_lossy(&file[..file.len().min(START_BYTES)]).to_lowercase();
    MARKS.iter().find(|(mark, _)| start.contains(mark)).map(|(_, kind)| *kind)
}
