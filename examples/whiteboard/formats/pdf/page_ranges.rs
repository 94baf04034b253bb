//! Lists of pages as people type them, such as `1-3, 7, 12-`.

use std::collections::{BTreeMap, BTreeSet};

const DASHES: [char; 4] = ['-', '–', '—', '−'];
const SEPARATORS: [char; 3] = [',', ';', ' '];

/// What a document's pages are called.
#[derive(Clone, Debug, Default)]
pub struct PageNumbers {
    numbers: Vec<String>,
    /// The page of each number, in lower case.
    pages: BTreeMap<String, u16>,
}

impl PageNumbers {
    /// Counts the pages from 1.
    pub fn counting(count: usize) -> Self {
        Self::new((1..=count).map(|number| number.to_string()).collect())
    }

    /// Uses the numbers that are printed on the pages, if people can name each page by its number.
    pub fn printed(labels: Vec<String>, count: usize) -> Self {
        let can_be_typed = |label: &String| !label.is_empty() && !label.contains(DASHES) && !label.contains(SEPARATORS);
        let printed = labels.iter().all(can_be_typed).then(|| Self::new(labels));
        printed.filter(|printed| printed.pages.len() == count).unwrap_or_else(|| Self::counting(count))
    }

    fn new(numbers: Vec<String>) -> Self {
        Self { pages: numbers.iter().map(|number| number.to_lowercase()).zip(0..).collect(), numbers }
    }

    pub fn get(&self, page: u16) -> &str {
        self.numbers.get(usize::from(page)).map_or("", String::as_str)
    }

    pub fn all(&self) -> BTreeSet<u16> {
        self.pages.values().copied().collect()
    }

    /// Returns the pages from zero, in the document's order.
    pub fn parse(&self, typed: &str) -> Result<BTreeSet<u16>, String> {
        let last_page = self.numbers.len().saturating_sub(1) as u16;
        let page = |text: &str, otherwise: u16| {
            let number = text.parse::<usize>().map(|number| number.to_string());
            let known = self.pages.get(&text.to_lowercase()).or_else(|| self.pages.get(number.as_ref().ok()?));
            match (known, number) {
                _ if text.is_empty() => Ok(otherwise),
                (Some(page), _) => Ok(*page),
                (None, Ok(number)) => {
                    Err(format!("there is no page {number}; the last one is {}", self.get(last_page)))
                }
                (None, Err(_)) => Err(format!("“{text}” isn't a page number; write for example 1-3, 7")),
            }
        };
        let tidy = typed.split(DASHES).map(str::trim).collect::<Vec<_>>().join("-");
        let mut pages = BTreeSet::new();
        for range in tidy.split(SEPARATORS).filter(|range| !range.is_empty()) {
            let (first, last) = range.split_once('-').unwrap_or((range, range));
            let first = page(first, 0)?;
            let last = page(last, last_page)?;
            if first > last {
                return Err(format!("{range} runs backwards; write {}-{}", self.get(last), self.get(first)));
            }
            pages.extend(first..=last);
        }
        if pages.is_empty() { Err("choose at least one page".to_owned()) } else { Ok(pages) }
    }

    pub fn write(&self, pages: &BTreeSet<u16>) -> String {
        let pages = Vec::from_iter(pages.iter().copied());
        let ranges = pages.chunk_by(|one, next| one + 1 == *next).map(|run| match *run {
            [first, .., last] => format!("{}-{}", self.get(first), self.get(last)),
            _ => self.get(run[0]).to_owned(),
        });
        ranges.collect::<Vec<_>>().join(", ")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ranges_are_read_as_people_type_them() {
        let numbers = PageNumbers::counting(9);
        for (typed, meant) in [("02", "2"), ("7;1 – 3,2", "1-3, 7"), ("8-", "8-9"), ("-2 4,", "1-2, 4")] {
            assert_eq!(numbers.parse(typed).map(|pages| numbers.write(&pages)), Ok(meant.to_owned()));
        }
        for (typed, reason) in
            [(" ", "at least"), ("0", "no page 0"), ("3-10", "no page 10"), ("iv", "“iv”"), ("5-3", "3-5")]
        {
            assert!(numbers.parse(typed).is_err_and(|error| error.contains(reason)), "{typed}");
        }
    }

    #[test]
    fn printed_numbers_count_if_each_names_one_page() {
        let printed = |labels: &str| PageNumbers::printed(labels.split('|').map(str::to_owned).collect(), 4);
        assert_eq!(printed("i|ii|1|2").parse("II-1"), Ok([1, 2].into()));
        for labels in ["1|1|2|3", "A-1|A-2|1|2", "|i|1|2", "i|1"] {
            assert_eq!(printed(labels).parse("1-2"), Ok([0, 1].into()), "{labels}");
        }
    }
}
