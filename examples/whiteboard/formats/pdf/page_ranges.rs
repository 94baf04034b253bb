//! Lists of pages as people type them, such as `1-3, 7, 12-`.

use std::collections::BTreeSet;

/// Returns the pages from zero, in the document's order.
pub fn parse(typed: &str, count: usize) -> Result<BTreeSet<u16>, String> {
    let number = |text: &str, otherwise: usize| match text.parse::<usize>() {
        _ if text.is_empty() => Ok(otherwise),
        Ok(number) if (1..=count).contains(&number) => Ok(number),
        Ok(number) => Err(format!("there is no page {number}; the last one is {count}")),
        Err(_) => Err(format!("“{text}” isn't a page number; write for example 1-3, 7")),
    };
    let tidy = typed.split(['-', '–', '—', '−']).map(str::trim).collect::<Vec<_>>().join("-");
    let mut pages = BTreeSet::new();
    for range in tidy.split([',', ';', ' ']).filter(|range| !range.is_empty()) {
        let (first, last) = range.split_once('-').unwrap_or((range, range));
        let first = number(first, 1)?;
        let last = number(last, count)?;
        if first > last {
            return Err(format!("{range} runs backwards; write {last}-{first}"));
        }
        pages.extend((first - 1..last).map(|page| page as u16));
    }
    if pages.is_empty() { Err("choose at least one page".to_owned()) } else { Ok(pages) }
}

pub fn write(pages: &BTreeSet<u16>) -> String {
    let numbers: Vec<_> = pages.iter().map(|page| page + 1).collect();
    let ranges = numbers.chunk_by(|one, next| one + 1 == *next).map(|run| match run {
        [first, .., last] => format!("{first}-{last}"),
        single => single[0].to_string(),
    });
    ranges.collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ranges_are_read_as_people_type_them() {
        for (typed, meant) in [("2", "2"), ("7;1 – 3,2", "1-3, 7"), ("8-", "8-9"), ("-2 4,", "1-2, 4")] {
            assert_eq!(parse(typed, 9).map(|pages| write(&pages)), Ok(meant.to_owned()));
        }
        for (typed, reason) in
            [(" ", "at least"), ("0", "no page 0"), ("3-10", "no page 10"), ("iv", "“iv”"), ("5-3", "3-5")]
        {
            assert!(parse(typed, 9).is_err_and(|error| error.contains(reason)), "{typed}");
        }
    }
}
