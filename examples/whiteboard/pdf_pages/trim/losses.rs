//! Says what a page has lost, because its links, its comments and the outline may repeat that.

use crate::shown::{Kind, Painting, Verdict};
use hayro::kurbo::Rect;

#[derive(Default)]
pub struct Losses {
    /// Where paintings have been removed.
    pub areas: Vec<Rect>,
    /// The same without rectangles, straight lines and spaces.
    details: Vec<Rect>,
    /// The letters and digits that stay, and those that don't, in lower case. `None` if all stay.
    words: Option<Words>,
}

struct Words {
    shown: String,
    removed: String,
}

impl Losses {
    /// `has_lost_letters` also covers letters that no painting stands for.
    pub fn new(
        paintings: &[Painting],
        verdicts: &[Verdict],
        in_hidden_layers: &[Painting],
        has_lost_letters: bool,
    ) -> Self {
        let judged = |is_removed: bool| {
            paintings
                .iter()
                .zip(verdicts)
                .filter(move |(_, it)| it.is_removed() == is_removed)
                .map(|(painting, _)| painting)
        };
        let lost = || judged(true).chain(in_hidden_layers);
        Self {
            areas: judged(true).filter(|it| it.kind != Kind::Space).filter_map(|painting| painting.unclipped).collect(),
            details: lost().filter(|it| !matches!(it.kind, Kind::Simple | Kind::Space)).map(|it| it.area).collect(),
            words: has_lost_letters.then(|| Words { shown: text_of(judged(false)), removed: text_of(lost()) }),
        }
    }

    /// Returns whether a letter, a drawing or a picture has been removed from an area.
    pub fn are_in(&self, area: Rect) -> bool {
        self.details.iter().any(|detail| area.contains(detail.center()) || detail.contains(area.center()))
    }

    /// Returns whether a title in the outline may repeat removed text. `is_target` says whether it leads to this page.
    pub fn may_be_in(&self, title: &str, is_target: bool) -> bool {
        let Some(Words { shown, removed }) = &self.words else { return false };
        // Shorter words occur inside others by chance.
        let is_removed = |word: &str| is_target || (word.len() >= 4 && removed.contains(word));
        words(title).any(|word| is_removed(&word) && !shown.contains(&word))
    }
}

fn text_of<'p>(paintings: impl Iterator<Item = &'p Painting>) -> String {
    words(&String::from_iter(paintings.map(|painting| &*painting.text))).collect()
}

fn words(text: &str) -> impl Iterator<Item = String> {
    text.split(|letter: char| !letter.is_alphanumeric()).map(str::to_lowercase)
}
