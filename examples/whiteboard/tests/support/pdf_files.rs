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
