//! Measures how long the reader takes to add and to draw the pages of PDF documents, beside `pdftoppm`.
//!
//! Run it with `cargo bench --workspace --all-features --bench pdf_pages -- FILE…`, with absolute paths.

use bevy_quorum_pdf_pages::{
    Reader,
    messages::{self, Answer, Drawing, Request},
};
use std::{
    error::Error,
    io,
    process::{Command, Stdio},
    time::Instant,
};

const ADDED_MAX: usize = 300;
const DRAWN_MAX: usize = 20;
const DOTS_PER_INCH: f32 = 144.0;

fn main() -> Result<(), Box<dyn Error>> {
    std::env::args().skip(1).filter(|argument| !argument.starts_with("--")).try_for_each(|path| measure(&path))
}

/// Returns a function that asks a reader through pipes, as the whiteboard does.
fn start_reader() -> io::Result<impl Fn(Request) -> Option<Answer>> {
    let (requests, to_reader) = io::pipe()?;
    let (from_reader, answers) = io::pipe()?;
    std::thread::spawn(move || {
        let mut reader = Reader::default();
        while let Some(request) = messages::receive(&requests) {
            messages::send(&answers, &reader.answer(request));
        }
    });
    Ok(move |request| messages::send(&to_reader, &request).and_then(|()| messages::receive(&from_reader)))
}

fn measure(path: &str) -> Result<(), Box<dyn Error>> {
    let ask = start_reader()?;
    let start = Instant::now();
    let Some(Answer::Opened { sizes, .. }) =
        ask(Request::Open { file: std::fs::read(path)?.into(), password: String::new() })
    else {
        return Err(format!("{path} doesn't open").into());
    };
    let added = sizes.len().min(ADDED_MAX);
    let Some(Answer::Written(chosen)) = ask(Request::Extract((0..added as u16).collect())) else {
        return Err(format!("the pages of {path} can't be copied").into());
    };
    let adding = start.elapsed();

    let drawn = sizes.len().min(DRAWN_MAX);
    let start = Instant::now();
    ask(Request::Open { file: chosen.file, password: String::new() });
    for (page, points) in (0..).zip(&sizes[..drawn]) {
        let size = points.map(|side| (side * DOTS_PER_INCH / 72.0).ceil() as u16);
        let drawing = Drawing { page, page_size: size.map(u32::from), size, ..Drawing::default() };
        if !matches!(ask(Request::Draw(drawing)), Some(Answer::Picture { .. })) {
            return Err(format!("{path} needs the whiteboard's fonts, or is damaged").into());
        }
    }
    let ours = start.elapsed() / drawn as u32;

    let start = Instant::now();
    let options = ["-r", &DOTS_PER_INCH.to_string(), "-l", &drawn.to_string(), path];
    if !Command::new("pdftoppm").args(options).stdout(Stdio::null()).status()?.success() {
        return Err("pdftoppm has failed".into());
    }
    let theirs = start.elapsed() / drawn as u32;
    println!("{path}: adding {added} pages {adding:.2?}; drawing one {ours:.1?}, with pdftoppm {theirs:.1?}");
    Ok(())
}
