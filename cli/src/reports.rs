//! Reads what testers have reported, and writes it for a terminal.

use crate::{
    Failure,
    collector::{RECORDINGS_MAX, REPORTS_BYTES_MAX},
    folder::Folder,
};
use bevy_quorum_pages::OrFail;
use serde::Deserialize;
use std::{
    fmt,
    fs::File,
    io::{ErrorKind, Read},
};

const NAME_CHARS_MAX: usize = 40;
const TEXT_CHARS_MAX: usize = 2_000;
/// The summary has this many of a tester's latest connection reports.
const CONNECTIONS_SHOWN: usize = 5;

/// The reports of one tester.
pub struct Reports {
    tester: usize,
    all: Vec<Report>,
    unreadable_lines: usize,
}

#[derive(Deserialize)]
pub struct Report {
    kind: Kind,
    text: String,
    pub at: Mark,
}

#[derive(Clone, Copy, Debug, PartialEq, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Kind {
    Name,
    Device,
    Connection,
    Note,
    Panic,
    Failure,
    /// A line of a page's log.
    Error,
}

/// When something happened.
#[derive(Clone, Copy, Deserialize)]
pub struct Mark {
    /// Since the tester's game started.
    seconds: u64,
    /// The latest recording then, or 0, and its length.
    pub recording: usize,
    pub bytes: u64,
}

impl Reports {
    pub fn read(folder: &Folder, tester: usize) -> Result<Self, Failure> {
        let (path, mut bytes) = (folder.file(tester, 0), Vec::new());
        match File::open(&path) {
            // A recording may arrive first.
            Err(error) if error.kind() == ErrorKind::NotFound => {}
            file => _ = file.and_then(|file| file.take(REPORTS_BYTES_MAX).read_to_end(&mut bytes)).or_fail(&path)?,
        }
        let text = String::from_utf8_lossy(&bytes);
        let lines = || text.trim_start_matches('\u{feff}').split(['\r', '\n']).filter(|line| !line.trim().is_empty());
        let all = Vec::from_iter(lines().flat_map(serde_json::from_str));
        Ok(Self { tester, unreadable_lines: lines().count() - all.len(), all })
    }

    /// Returns the notes, panics and failures, each with the name that `replay` takes.
    pub fn moments(&self) -> impl Iterator<Item = (String, &Report)> {
        let moments = self.all.iter().filter(|it| matches!(it.kind, Kind::Note | Kind::Panic | Kind::Failure));
        (1..).map(|number: usize| format!("{}.{number}", self.tester)).zip(moments)
    }

    /// Returns the lines to print during the playtest. More reports only add to them.
    pub fn news(&self) -> impl Iterator<Item = String> {
        let arrival = self.all.first().map(|_| format!("{} reports.", self.name()));
        arrival.into_iter().chain(self.moments().map(|(moment, report)| format!("{moment}  {}  {report}", self.name())))
    }

    fn of(&self, kind: Kind) -> impl DoubleEndedIterator<Item = &Report> {
        self.all.iter().filter(move |report| report.kind == kind)
    }

    fn name(&self) -> String {
        let name = self.of(Kind::Name).next().map(|it| it.text.trim()).filter(|name| !name.is_empty());
        format!(
            "Tester {}{}",
            self.tester,
            name.map_or(String::new(), |it| format!(" ({})", plain(it, NAME_CHARS_MAX)))
        )
    }
}

impl Report {
    /// Returns all lines of the text, indented so that none can pass for the tool's own.
    pub fn details(&self) -> String {
        self.text.lines().take(40).map(|line| format!("    | {}\n", plain(line, TEXT_CHARS_MAX))).collect()
    }
}

impl fmt::Display for Report {
    /// Writes one line. A panic's trace and a connection's servers are left out.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = match self.kind {
            Kind::Connection => self.text.lines().next(),
            Kind::Panic | Kind::Failure => self.text.split("\n\n").next(),
            _ => None,
        };
        let (seconds, text) = (self.at.seconds, plain(text.unwrap_or(&self.text), TEXT_CHARS_MAX));
        write!(f, "{}:{:02}  {:?}: {text}", seconds / 60, seconds % 60, self.kind)
    }
}

pub fn summary(folder: &Folder) -> Result<String, Failure> {
    let (mut text, mut example) = (format!("The playtest in {}\n", folder.0.display()), None);
    for tester in folder.testers() {
        let reports = Reports::read(folder, tester)?;
        text += &format!("\n{}\n", reports.name());
        text.extend(reports.of(Kind::Device).take(1).map(|it| format!("  {}\n", plain(&it.text, 300))));
        for file in 1..=RECORDINGS_MAX {
            let size = folder.file(tester, file).metadata().map(|it| it.len().div_ceil(1_000));
            text.extend(size.map(|size| format!("  {tester}/{file}  Recording, {size} kB\n")));
        }
        text.extend(reports.moments().map(|(moment, report)| format!("  {moment}  {report}\n")));
        text.extend(reports.of(Kind::Error).map(|report| format!("       {report}\n")));
        let earlier = reports.of(Kind::Connection).count().saturating_sub(CONNECTIONS_SHOWN);
        text.extend(reports.of(Kind::Connection).skip(earlier).map(|report| format!("       {report}\n")));
        text.extend(reports.of(Kind::Connection).next_back().map(Report::details));
        if reports.unreadable_lines > 0 {
            let path = folder.file(tester, 0);
            text +=
                &format!("  Lines of {} that aren't reports in UTF-8: {}\n", path.display(), reports.unreadable_lines);
        }
        example = example.or(reports.moments().next().map(|(moment, _)| moment));
    }
    text += &crate::page_loads::summary(folder);
    Ok(match example {
        Some(moment) => format!("{text}\nTo see a moment: cargo quorum replay {moment}\n"),
        None => text + "\nThere are no notes and no panics.\n",
    })
}

/// Returns a tester's text on one line, without anything that a terminal would obey.
fn plain(text: &str, chars_max: usize) -> String {
    let safe = |letter: char| match letter {
        _ if letter.is_whitespace() => ' ',
        // These reorder the text around them.
        '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}' => char::REPLACEMENT_CHARACTER,
        _ if letter.is_control() => char::REPLACEMENT_CHARACTER,
        _ => letter,
    };
    text.chars().take(chars_max).map(safe).collect()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use serde_json::json;
    use std::fs;

    #[test]
    fn a_summary_shows_testers_texts_as_text_and_skips_only_damaged_lines() {
        let root = tempfile::tempdir().unwrap();
        let (folder, at) = (Folder(root.path().into()), json!({ "seconds": 65, "recording": 1, "bytes": 9 }));
        let lines =
            [("name", "../Zoë\x1b[2J"), ("note", "a\n2.9 b\u{202e}"), ("dance", ""), ("panic", "at 1:\noh\n\ntrace")]
                .map(|(kind, text)| json!({ "kind": kind, "text": text, "at": at }).to_string());
        fs::create_dir(root.path().join("tester-2")).unwrap();
        fs::write(folder.file(2, 0), format!("\u{feff}{}\n{{\"kind", lines.join("\r\n"))).unwrap();
        let summary = summary(&folder).unwrap();
        let expected = "Tester 2 (../Zoë�[2J)\n  2.1  1:05  Note: a 2.9 b�\n  2.2  1:05  Panic: at 1: oh\n";
        assert!(summary.contains(expected) && summary.contains("UTF-8: 2\n"), "{summary}");
    }
}
