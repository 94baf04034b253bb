//! Finds the drawing in a note of Obsidian's Excalidraw plugin.

use super::{OpenError, UNPACKED_BYTES_MAX};
use std::{borrow::Cow, ops::Range};

/// The maximum number of entries in the dictionary of a packed drawing. Each takes 8 bytes.
const WORDS_MAX: usize = 8_000_000;

pub fn is_note(text: &str) -> bool {
    text.starts_with("---") && text.contains("excalidraw-plugin:")
}

/// Returns the drawing's JSON.
pub fn drawing(note: &str) -> Result<Cow<'_, str>, OpenError> {
    // The texts above the drawing can contain blocks of code, too.
    let headings = note.rmatch_indices("# Drawing").map(|(at, heading)| note[at + heading.len()..].trim_start());
    let mut blocks = headings.filter_map(|rest| rest.strip_prefix("```")?.split_once('\n'));
    let (language, rest) = blocks.next().ok_or(OpenError::Obsidian)?;
    let block = rest.split_once("\n```").map_or(rest, |(block, _)| block);
    match language.trim() {
        "json" => Ok(block.into()),
        "compressed-json" => unpack(block).map(Cow::Owned),
        _ => Err(OpenError::Obsidian),
    }
}

/// Unpacks LZ-String's Base64. The crate `lz-str` has no limit, and 200 KB can unpack to gigabytes.
fn unpack(packed: &str) -> Result<String, OpenError> {
    let mut bits = packed.bytes().filter_map(digit).flat_map(|digit| (0..6).rev().map(move |bit| digit >> bit & 1));
    let mut read = |count: u32| {
        let number = (0..count).try_fold(0, |number, bit| Some(number | u32::from(bits.next()?) << bit));
        number.ok_or(OpenError::Obsidian)
    };
    // Every word is a part of what has been unpacked. The first three codes aren't words.
    let (mut text, mut words) = (Vec::<u16>::new(), vec![0..0; 3]);
    let mut previous: Option<Range<u32>> = None;
    loop {
        let start = text.len() as u32;
        match read((words.len() - usize::from(previous.is_none())).ilog2() + 1)? as usize {
            2 => return Ok(char::decode_utf16(text).flatten().collect()),
            code @ (0 | 1) => {
                text.push(read(8 << code)? as u16);
                words.push(start..start + 1);
            }
            code => {
                let word = words.get(code).or(previous.as_ref().filter(|_| code == words.len()));
                let word = word.ok_or(OpenError::Obsidian)?;
                if text.len() + word.len() >= UNPACKED_BYTES_MAX {
                    return Err(OpenError::TooLargeUnpacked);
                }
                text.extend_from_within(word.start as usize..word.end as usize);
                if code == words.len() {
                    text.push(text[start as usize]);
                }
            }
        }
        words.extend(previous.replace(start..text.len() as u32).map(|previous| previous.start..start + 1));
        if words.len() > WORDS_MAX {
            return Err(OpenError::TooLargeUnpacked);
        }
    }
}

fn digit(letter: u8) -> Option<u8> {
    match letter {
        b'A'..=b'Z' => Some(letter - b'A'),
        b'a'..=b'z' => Some(letter - b'a' + 26),
        b'0'..=b'9' => Some(letter - b'0' + 52),
        b'+' => Some(62),
        b'/' => Some(63),
        _ => None,
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn any_text_that_lz_string_packs_is_unpacked() {
        arbtest::arbtest(|u| {
            let text = u.arbitrary::<String>()?.repeat(u.int_in_range(1..=9)?) + "aaaaaaaaa€";
            assert_eq!(unpack(&lz_str::compress_to_base64(text.as_str())).unwrap(), text);
            let _ = unpack(u.arbitrary()?);
            Ok(())
        });
    }

    #[test]
    fn a_small_note_cannot_unpack_to_gigabytes() {
        // After the letter "a", each code names the word that is just being made, which is one letter longer.
        let codes = [(0, 2), (97, 8)].into_iter().chain((4..60_000_u32).map(|code| (code, code.ilog2() + 1)));
        let bits: Vec<_> = codes.flat_map(|(code, count)| (0..count).map(move |bit| (code >> bit & 1) as u8)).collect();
        let letter =
            |bits: &[u8]| (0..128).find(|it| digit(*it) == Some(bits.iter().fold(0, |all, bit| all * 2 + bit)));
        let packed: String = bits.as_chunks::<6>().0.iter().map(|bits| char::from(letter(bits).unwrap())).collect();
        assert!(matches!(unpack(&packed), Err(OpenError::TooLargeUnpacked)));
    }
}
