//! A virtual X display (Xvfb), for tests that open windows.

use image::{Rgb, RgbImage};
use std::{
    env, fs,
    io::{BufRead, BufReader},
    process::{Child, Command, Stdio},
};
use tempfile::TempDir;

/// A running display. Dropping it stops its server.
pub struct VirtualScreen {
    server: Child,
    display: String,
    /// Where the server keeps its pixels.
    folder: TempDir,
}

impl VirtualScreen {
    /// Says so if this machine lacks lavapipe, the Vulkan driver that draws on a display without a graphics card.
    pub fn missing_renderer() -> Option<String> {
        let folders = format!("{}:/usr/local/share:/usr/share", env::var("XDG_DATA_DIRS").unwrap_or_default());
        let lists = env::split_paths(&folders).filter_map(|folder| fs::read_dir(folder.join("vulkan/icd.d")).ok());
        let is_installed = lists.flatten().flatten().any(|it| it.file_name().to_string_lossy().starts_with("lvp_icd"));
        (!is_installed).then(|| "Mesa's Vulkan driver lavapipe isn't installed".to_owned())
    }

    /// Starts a display. Panics if this machine has no Xvfb.
    pub fn start() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let mut server = Command::new("Xvfb")
            .args(["-displayfd", "1", "-screen", "0", "1600x1000x24", "-nolisten", "tcp", "-noreset", "-fbdir"])
            .arg(folder.path())
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()
            .unwrap();
        let mut number = String::new();
        BufReader::new(server.stdout.take().unwrap()).read_line(&mut number).unwrap();
        Self { server, display: format!(":{}", number.trim()), folder }
    }

    /// Returns what the display shows.
    pub fn picture(&self) -> RgbImage {
        let dump = fs::read(self.folder.path().join("Xvfb_screen0")).unwrap();
        // An X window dump has a header, a table of colours, and then the pixels.
        let [header, width, height, row_bytes, colors] =
            [0, 4, 5, 12, 19].map(|field| u32::from_be_bytes(dump.as_chunks().0[field]));
        RgbImage::from_fn(width, height, |x, y| {
            let pixel = &dump[(header + 12 * colors + y * row_bytes + 4 * x) as usize..];
            Rgb([pixel[2], pixel[1], pixel[0]])
        })
    }

    /// Returns the value for `DISPLAY`.
    pub fn display(&self) -> &str {
        &self.display
    }
}

impl Drop for VirtualScreen {
    fn drop(&mut self) {
        let _ = self.server.kill();
        let _ = self.server.wait();
    }
}
