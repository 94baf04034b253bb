//! Notes what a page draws where, to find the letters that may be out of sight and the pictures that are so in part.
//!
//! Areas are in the page's coordinates, in points.

use crate::messages::Hidden;
use hayro::kurbo::Rect;
use std::collections::BTreeSet;

/// A picture may lose this much at its edges. No line of writing fits there.
const CUT_MAX: f64 = 4.0;
/// A smaller area hides no letter, and a smaller rectangle no word of a scan.
const COVER_SIDE_MIN: f64 = 3.0;
const PATCH_SIDE_MIN: f64 = 8.0;
/// Two colours may look the same if their brightness differs by less.
const CONTRAST_MIN: f64 = 0.1;

pub struct Survey {
    page: Rect,
    /// The numbers of the letters to remove, although they are on the page.
    unseen: BTreeSet<usize>,
    letters: Vec<Letter>,
    covers: Vec<Cover>,
    pictures: Vec<Rect>,
    /// Where the renderer may cover letters that other readers show.
    distrusted: Vec<Rect>,
    /// How often a blend mode has been chosen so far.
    pub blend_modes: usize,
    /// What can't be removed.
    pub hidden: BTreeSet<Hidden>,
}

pub struct Letter {
    pub area: Rect,
    pub ink: Ink,
}

#[derive(Clone, Copy, PartialEq)]
pub enum Ink {
    /// From 0 for black to 1 for white. Transparent ink counts as white.
    Brightness(f64),
    /// Scans have such letters for searching.
    Invisible,
    /// A space, or a letter that the board can't draw.
    Unknown,
}

/// Something that is drawn over the letters before it, and beneath the later ones.
struct Cover {
    area: Rect,
    letters_before: usize,
    brightness: Option<f64>,
}

impl Survey {
    pub fn new(page: Rect, unseen: BTreeSet<usize>) -> Self {
        Self {
            page,
            unseen,
            letters: Vec::new(),
            covers: Vec::new(),
            pictures: Vec::new(),
            distrusted: Vec::new(),
            blend_modes: 0,
            hidden: BTreeSet::new(),
        }
    }

    /// Returns whether the letter stays.
    pub fn add_letter(&mut self, letter: Letter) -> bool {
        self.letters.push(letter);
        !self.unseen.contains(&(self.letters.len() - 1))
    }

    pub fn add_fill(&mut self, area: Rect, brightness: f64, is_opaque_rectangle: bool) {
        let is_patch = is_opaque_rectangle
            && area.size().min_side() >= PATCH_SIDE_MIN
            && !(CONTRAST_MIN..=1.0 - CONTRAST_MIN).contains(&brightness);
        if is_patch && self.pictures.iter().any(|picture| self.is_scan(*picture) && picture.contains(area.center())) {
            self.hidden.insert(Hidden::CoveredPicture);
        }
        self.add_cover(area, Some(brightness));
    }

    /// `shown` is the part of the picture's `area` that isn't cut off.
    pub fn add_picture(&mut self, area: Rect, shown: Rect) {
        self.check_cut(area, shown);
        self.pictures.push(shown);
        // Some programs put the text for searching beneath the scan.
        if !self.is_scan(shown) {
            self.add_cover(shown, None);
        }
    }

    pub fn check_cut(&mut self, area: Rect, shown: Rect) {
        if !shown.inflate(CUT_MAX, CUT_MAX).contains_rect(area) {
            self.hidden.insert(Hidden::CutPicture);
        }
    }

    /// Keeps the letters in this area, even if the renderer doesn't show them.
    pub fn distrust_drawing(&mut self, area: Rect) {
        self.distrusted.push(area);
    }

    /// Returns whether a letter is in an area of [`Self::distrust_drawing`].
    pub fn is_distrusted(&self, letter: usize) -> bool {
        self.distrusted.iter().any(|area| area.overlaps(self.letter_area(letter)))
    }

    /// Returns the invisible letters that belong to no picture.
    pub fn invisible_letters(&self) -> BTreeSet<usize> {
        self.letters_where(|_, letter| {
            letter.ink == Ink::Invisible && !self.pictures.iter().any(|picture| picture.overlaps(letter.area))
        })
    }

    /// Returns the letters that may be covered, or may have the colour of what is beneath them.
    pub fn doubtful_letters(&self) -> BTreeSet<usize> {
        self.letters_where(|number, letter| {
            let Ink::Brightness(own) = letter.ink else { return false };
            let is_like = |other: f64| (own - other).abs() < CONTRAST_MIN;
            let may_hide = |cover: &Cover| number < cover.letters_before || cover.brightness.is_some_and(is_like);
            is_like(1.0) || self.covers.iter().any(|cover| may_hide(cover) && cover.area.contains(letter.area.center()))
        })
    }

    pub fn letter_area(&self, number: usize) -> Rect {
        self.letters[number].area
    }

    fn letters_where(&self, is_wanted: impl Fn(usize, &Letter) -> bool) -> BTreeSet<usize> {
        (0..self.letters.len()).filter(|number| is_wanted(*number, &self.letters[*number])).collect()
    }

    fn add_cover(&mut self, area: Rect, brightness: Option<f64>) {
        if area.size().min_side() >= COVER_SIDE_MIN {
            self.covers.push(Cover { area, letters_before: self.letters.len(), brightness });
        }
    }

    fn is_scan(&self, picture: Rect) -> bool {
        2.0 * picture.area() > self.page.area()
    }
}
