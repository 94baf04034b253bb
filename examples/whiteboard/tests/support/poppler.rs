//! Reads PDF documents with Poppler's programs, which share no code with the whiteboard.

use bevy_quorum_test_support::requirement::missing_program;
use image::RgbImage;
use std::process::Command;

/// Says which part of Poppler this machine lacks, or returns `None` if it has all that the tests need.
pub fn missing() -> Option<String> {
    missing_program(&["pdfimages", "pdfinfo", "pdftohtml", "pdftoppm", "pdftotext"]).or_else(|| {
        // The tables for East Asian text are a separate package, which also brings this encoding.
        let encodings = Command::new("pdftotext").arg("-listenc").output();
        let has_tables = encodings.is_ok_and(|it| String::from_utf8_lossy(&it.stdout).contains("Shift-JIS"));
        (!has_tables).then(|| "`poppler-data` isn't installed".to_owned())
    })
}

/// Runs a program. `FILE` among its arguments stands for the document.
pub fn run(command: &str, document: &[u8]) -> Vec<u8> {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("FILE"), document).unwrap();
    let mut words = command.split(' ');
    let output = Command::new(words.next().unwrap()).args(words).current_dir(&folder).output();
    let output = output.expect("poppler-utils is installed");
    assert_eq!(String::from_utf8_lossy(&output.stderr), "", "{command}");
    output.stdout
}

/// Returns the words of each page.
pub fn texts(document: &[u8]) -> Vec<String> {
    let text = String::from_utf8(run("pdftotext FILE -", document)).unwrap();
    text.split_terminator('\x0c').map(|page| page.split_whitespace().collect::<Vec<_>>().join(" ")).collect()
}

/// Returns the size and the rotation of each page.
pub fn sizes(document: &[u8]) -> Vec<String> {
    let facts = String::from_utf8(run("pdfinfo -l 1000 FILE", document)).unwrap();
    facts.lines().filter(|line| line.starts_with("Page ")).map(str::to_owned).collect()
}

/// Draws the first page, with one pixel for each point.
pub fn picture(document: &[u8]) -> RgbImage {
    image::load_from_memory(&run("pdftoppm -png -r 72 -l 1 -cropbox FILE", document)).unwrap().into_rgb8()
}

/// Returns the letters of each page in the order in which they are painted, without spaces.
pub fn letters(document: &[u8]) -> Vec<String> {
    let text = String::from_utf8(run("pdftotext -raw FILE -", document)).unwrap();
    text.split_terminator('\x0c').map(|page| page.split_whitespace().collect()).collect()
}

/// Draws all pages.
pub fn pictures(document: &[u8], pixels_per_inch: u32) -> Vec<RgbImage> {
    let all = run(&format!("pdftoppm -r {pixels_per_inch} -cropbox FILE"), document);
    let mut rest = &all[..];
    std::iter::from_fn(|| take_picture(&mut rest)).collect()
}

/// Returns the first channel of each picture that a document has.
pub fn embedded_pictures(document: &[u8]) -> Vec<Vec<u8>> {
    let folder = tempfile::tempdir().unwrap();
    run(&format!("pdfimages FILE {}/picture", folder.path().display()), document);
    let files = std::fs::read_dir(&folder).unwrap().map(|entry| std::fs::read(entry.unwrap().path()).unwrap());
    files.filter_map(|file| Some(take_picture(&mut &file[..])?.pixels().map(|color| color[0]).collect())).collect()
}

/// Reads a PPM file from the start of some bytes.
fn take_picture(bytes: &mut &[u8]) -> Option<RgbImage> {
    let mut lines = bytes.strip_prefix(b"P6\n")?.splitn(3, |byte| *byte == b'\n');
    let (width, height) = str::from_utf8(lines.next()?).ok()?.split_once(' ')?;
    let [width, height] = [width, height].map(|side| side.parse::<u32>().unwrap());
    let (pixels, rest) = lines.nth(1)?.split_at(3 * (width * height) as usize);
    *bytes = rest;
    RgbImage::from_raw(width, height, pixels.to_vec())
}
