//! Reads the texts of the board's documents in the background, and searches them.

use super::document_files::{DocumentFiles, RETRY_AFTER, SourcePage};
use crate::{
    board::Record,
    editor::search::folded,
    formats::pdf::Reader,
    platform::{
        job::Job,
        pdf_worker::{
            PdfError,
            messages::{Note, NoteKind, PageText, TextLine},
        },
    },
};
use bevy::prelude::*;
use bevy_quorum::prelude::*;
use bytes::Bytes;
use std::collections::{BTreeMap, BTreeSet};
use web_time::Instant;

/// The results grow after this many pages.
const BATCH_PAGES: usize = 25;
const MATCHES_PER_PAGE_MAX: usize = 20;

#[derive(Default)]
pub struct PageTexts {
    pages: BTreeMap<SourcePage, SearchableText>,
    reader: Reader,
    job: Job<(Reader, Vec<(SourcePage, SearchableText)>)>,
    failed_at: Option<Instant>,
}

#[derive(Default)]
struct SearchableText {
    folded: String,
    /// The lines, each with its start in the folded text.
    lines: Vec<(usize, TextLine)>,
}

impl PageTexts {
    /// Goes on reading these pages, and forgets all others. Returns how many are left.
    pub fn read(
        &mut self,
        wanted: &BTreeSet<SourcePage>,
        files: &mut DocumentFiles,
        room: &Room,
        waker: Option<&AppWaker>,
    ) -> usize {
        if let Some((reader, texts)) = self.job.take() {
            self.reader = reader;
            self.failed_at = texts.is_empty().then(Instant::now);
            self.pages.extend(texts);
        }
        self.pages.retain(|page, _| wanted.contains(page));
        let unread: Vec<_> = wanted.iter().copied().filter(|page| !self.pages.contains_key(page)).collect();
        let mut documents = unread.chunk_by(|one, next| one.document == next.document);
        if unread.is_empty() {
            self.reader = Reader::default();
        } else if self.job.is_idle()
            && self.failed_at.is_none_or(|time| time.elapsed() > RETRY_AFTER)
            && let Some((file, pages)) = documents.find_map(|pages| Some((files.get(pages[0].document, room)?, pages)))
        {
            let batch = pages.iter().copied().take(BATCH_PAGES).collect();
            self.job.start(waker, read_batch(std::mem::take(&mut self.reader), file, batch));
        }
        unread.len()
    }

    /// Returns the lines of a sheet in which a [`folded`] query begins, each with its area on the board.
    pub fn find(&self, query: &str, sheet: &Record) -> Vec<(&str, Rect)> {
        let Some(text) = SourcePage::of(sheet).and_then(|page| self.pages.get(&page)).filter(|_| !query.is_empty())
        else {
            return Vec::new();
        };
        let matches = text.folded.match_indices(query).take(MATCHES_PER_PAGE_MAX);
        let lines: BTreeSet<_> =
            matches.map(|(at, _)| text.lines.partition_point(|(start, _)| *start <= at) - 1).collect();
        let found = lines.into_iter().filter_map(|index| {
            let (_, line) = &text.lines[index];
            let [left, top, right, bottom] = line.area.map(|share| share.clamp(0.0, 1.0));
            Some((&*line.text, sheet.drawn.area.part(Rect::new(left, top, right, bottom))?.bounds()))
        });
        found.collect()
    }
}

async fn read_batch(
    mut reader: Reader,
    file: Bytes,
    pages: Vec<SourcePage>,
) -> (Reader, Vec<(SourcePage, SearchableText)>) {
    let mut texts = Vec::new();
    for source in pages {
        match reader.text(&file, source.page).await {
            Err(PdfError::Unavailable(_)) => break,
            // The canvas reports a damaged page.
            text => texts.push((source, SearchableText::new(text.unwrap_or_default()))),
        }
    }
    (reader, texts)
}

impl SearchableText {
    fn new(page: PageText) -> Self {
        let mut text = Self::default();
        let comments = page.notes.into_iter().filter_map(|Note { kind, area }| match kind {
            NoteKind::Comment(text) => Some(TextLine { text, area }),
            NoteKind::Address(_) | NoteKind::Page(_) => None,
        });
        for line in page.lines.into_iter().chain(comments) {
            let start = text.folded.len();
            match folded(&line.text) {
                blank if blank.is_empty() => continue,
                // The word goes on in the next line.
                broken if broken.ends_with('-') => text.folded += broken.trim_end_matches('-'),
                whole => text.folded.extend([&*whole, " "]),
            }
            text.lines.push((start, line));
        }
        text
    }
}
