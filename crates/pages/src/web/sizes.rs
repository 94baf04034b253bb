//! A table of page sizes, on disk and compressed.

use super::assets::{BROTLI, Folder, compressed, files};
use crate::failure::{Failure, OrFail};
use std::{fmt, fs, path::Path};

/// The maximum download of a published page, in compressed bytes.
const PAGE_BYTES_MAX: u64 = 5_000_000;
/// The largest file that Cloudflare Pages accepts, before compression.
const MODULE_BYTES_MAX: u64 = 25 << 20;

/// One line for each file, and one for each page's total download.
pub struct Table {
    rows: Vec<Row>,
}

struct Row {
    name: String,
    raw: u64,
    brotli: u64,
}

impl Table {
    /// Measures the files that these pages load.
    pub fn of(shell: &Folder, examples: &[Folder]) -> Result<Self, Failure> {
        let shared = rows(shell)?;
        let mut all = Vec::new();
        for example in examples {
            let own = rows(example)?;
            let total = sum(&format!("{} total", name(example)), shared.iter().chain(&own));
            all.extend(own);
            all.push(total);
        }
        Ok(Self { rows: shared.into_iter().chain(all).collect() })
    }

    /// Returns an error if a page is too large to publish.
    pub fn check(&self) -> Result<(), Failure> {
        if let Some(row) = self.rows.iter().rfind(|row| row.brotli > PAGE_BYTES_MAX) {
            return Err(Failure::LargeDownload {
                name: row.name.clone(),
                size: size(row.brotli),
                limit: size(PAGE_BYTES_MAX),
            });
        }
        match self.rows.iter().find(|row| row.name.ends_with(".wasm") && row.raw > MODULE_BYTES_MAX) {
            Some(row) => {
                Err(Failure::LargeModule { name: row.name.clone(), size: size(row.raw), limit: size(MODULE_BYTES_MAX) })
            }
            None => Ok(()),
        }
    }
}

/// Returns the folder's name without the hash.
fn name(folder: &Folder) -> &str {
    folder.name.rsplit_once('-').map_or(&folder.name, |(name, _)| name)
}

fn rows(folder: &Folder) -> Result<Vec<Row>, Failure> {
    files(&folder.path)?.iter().map(|path| row(&folder.path, path)).collect()
}

fn row(folder: &Path, path: &Path) -> Result<Row, Failure> {
    let size = |path: &Path| fs::metadata(path).map(|metadata| metadata.len()).or_fail(path);
    let name = path.strip_prefix(folder).unwrap_or(path).display().to_string();
    Ok(Row { name, raw: size(path)?, brotli: size(&compressed(path, BROTLI))? })
}

fn sum<'a>(name: &str, rows: impl Iterator<Item = &'a Row>) -> Row {
    let total = Row { name: name.into(), raw: 0, brotli: 0 };
    rows.fold(total, |total, row| Row { raw: total.raw + row.raw, brotli: total.brotli + row.brotli, ..total })
}

impl fmt::Display for Table {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let width = self.rows.iter().map(|row| row.name.len()).max().unwrap_or_default().max(20);
        writeln!(f, "{:width$} {:>10} {:>10}", "file", "size", "brotli")?;
        for row in &self.rows {
            writeln!(f, "{:width$} {:>10} {:>10}", row.name, size(row.raw), size(row.brotli))?;
        }
        Ok(())
    }
}

/// Formats a size in decimal units, as is conventional for downloads.
pub fn size(bytes: u64) -> String {
    match bytes {
        0..1_000 => format!("{bytes} B"),
        1_000..1_000_000 => format!("{:.1} kB", bytes as f64 / 1e3),
        _ => format!("{:.2} MB", bytes as f64 / 1e6),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_use_a_readable_unit() {
        assert_eq!([999, 1_000, 14_250, 5_432_100].map(size), ["999 B", "1.0 kB", "14.2 kB", "5.43 MB"]);
    }

    #[test]
    fn the_total_is_the_sum_of_all_files() {
        let own = [Row { name: "a".into(), raw: 10, brotli: 4 }, Row { name: "b".into(), raw: 5, brotli: 2 }];
        let total = sum("pen total", own.iter());
        let table = Table { rows: own.into_iter().chain([total]).collect() }.to_string();
        assert_eq!(table.lines().last(), Some("pen total                  15 B        6 B"));
    }

    #[test]
    fn a_page_may_take_five_megabytes_to_download() {
        let table = |brotli| Table { rows: vec![Row { name: "pen total".into(), raw: 20_000_000, brotli }] };
        assert!(table(5_000_000).check().is_ok());
        assert!(table(5_000_001).check().is_err());
    }

    #[test]
    fn a_module_may_have_25_mebibytes() {
        let table = |name: &str, raw| Table { rows: vec![Row { name: name.into(), raw, brotli: 1 }] };
        assert!(table("pen_bg.wasm", 26_214_400).check().is_ok());
        assert!(table("pen total", 26_214_401).check().is_ok());
        assert!(matches!(table("pen_bg.wasm", 26_214_401).check(), Err(Failure::LargeModule { .. })));
    }
}
