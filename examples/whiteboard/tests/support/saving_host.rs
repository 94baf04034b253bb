//! A real host that saves boards in a folder, behind a proxy that can slow down uploads or cut all connections.

use super::program;
use bevy_quorum_test_support::console::Console;
use std::{
    io::{Read, Write},
    net::{Shutdown, TcpListener, TcpStream},
    path::{Path, PathBuf},
    process::Command,
    sync::{Arc, Mutex},
    thread,
    time::Duration,
};

/// 2 Mbit/s, a slow connection at home.
pub const SLOW: Line = Line::Limited { bytes_per_second: 250_000 };

#[derive(Clone, Copy, PartialEq)]
pub enum Line {
    Fast,
    /// The limit applies to what each connection uploads.
    Limited {
        bytes_per_second: u32,
    },
    Down,
}

pub struct SavingHost {
    _program: Console,
    line: Arc<Mutex<Line>>,
    pub url: String,
}

pub fn host_program() -> PathBuf {
    program("whiteboard").parent().unwrap().with_file_name("host")
}

impl SavingHost {
    pub fn start(saves: &Path) -> Self {
        let program =
            Console::start(Command::new(host_program()).args(["--listen", "127.0.0.1:0", "--saves"]).arg(saves));
        let address = program.after("serving: http://").trim_end_matches('/').to_owned();
        let proxy = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("ws://{}", proxy.local_addr().unwrap());
        let line = Arc::new(Mutex::new(Line::Fast));
        let shared = line.clone();
        thread::spawn(move || {
            for client in proxy.incoming().flatten() {
                let Ok(host) = TcpStream::connect(&address) else { return };
                forward(&client, &host, shared.clone());
                forward(&host, &client, Arc::new(Mutex::new(Line::Fast)));
            }
        });
        Self { _program: program, line, url }
    }

    pub fn set_line(&self, line: Line) {
        *self.line.lock().unwrap() = line;
    }
}

fn forward(from: &TcpStream, to: &TcpStream, line: Arc<Mutex<Line>>) {
    let mut from = from.try_clone().unwrap();
    let mut to = to.try_clone().unwrap();
    thread::spawn(move || {
        let mut buffer = [0; 16_384];
        while let Ok(length @ 1..) = from.read(&mut buffer) {
            let line = *line.lock().unwrap();
            if let Line::Limited { bytes_per_second } = line {
                thread::sleep(Duration::from_secs(length as u64) / bytes_per_second);
            }
            if line == Line::Down || to.write_all(&buffer[..length]).is_err() {
                break;
            }
        }
        // The other side may be gone already.
        let _ = to.shutdown(Shutdown::Both);
    });
}

/// Writes a document whose pages are noise, which can't be compressed. Each takes 1.17 MB.
pub fn write_scan(path: PathBuf, pages: i32) -> String {
    use pdf_writer::{Content, Name, Pdf, Rect, Ref};

    const SIDE_PX: i32 = 1_080;
    let mut pdf = Pdf::new();
    let [catalog, tree, content] = [1, 2, 3].map(Ref::new);
    let page = |number| Ref::new(4 + 2 * number);
    pdf.catalog(catalog).pages(tree);
    pdf.pages(tree).kids((0..pages).map(page)).count(pages);
    let mut drawing = Content::new();
    drawing.transform([595.0, 0.0, 0.0, 842.0, 0.0, 0.0]).x_object(Name(b"Scan"));
    pdf.stream(content, &drawing.finish());
    let mut random = 1_u64;
    let mut noise = std::iter::repeat_with(|| {
        random = random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        (random >> 56) as u8
    });
    for page in (0..pages).map(page) {
        let scan = page.next();
        let size = Rect::new(0.0, 0.0, 595.0, 842.0);
        pdf.page(page).parent(tree).media_box(size).contents(content).resources().x_objects().pair(Name(b"Scan"), scan);
        let pixels: Vec<u8> = noise.by_ref().take((SIDE_PX * SIDE_PX) as usize).collect();
        pdf.image_xobject(scan, &pixels)
            .width(SIDE_PX)
            .height(SIDE_PX)
            .bits_per_component(8)
            .color_space()
            .device_gray();
    }
    std::fs::write(&path, pdf.finish()).unwrap();
    path.to_str().unwrap().to_owned()
}
