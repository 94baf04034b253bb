//! Turns the bytes of a text file into text, however an editor or a shell has saved them.

use std::borrow::Cow;

/// Returns the text without its byte-order mark. Returns the line of the first faulty letter if the file is in neither
/// UTF-8 nor UTF-16.
pub fn decode(file: &[u8]) -> Result<Cow<'_, str>, usize> {
    match file {
        [0xff, 0xfe, rest @ ..] => Ok(utf16(rest, u16::from_le_bytes)),
        [0xfe, 0xff, rest @ ..] => Ok(utf16(rest, u16::from_be_bytes)),
        // Every format begins with ASCII.
        [1..=255, 0, 1..=255, 0, ..] => Ok(utf16(file, u16::from_le_bytes)),
        [0, 1..=255, 0, 1..=255, ..] => Ok(utf16(file, u16::from_be_bytes)),
        _ => match std::str::from_utf8(file) {
            Ok(text) => Ok(text.trim_start_matches('\u{feff}').into()),
            Err(error) => Err(1 + file[..error.valid_up_to()].iter().filter(|byte| **byte == b'\n').count()),
        },
    }
}

fn utf16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> Cow<'static, str> {
    let units = bytes.as_chunks().0.iter().copied().map(unit);
    char::decode_utf16(units).flatten().skip_while(|letter| *letter == '\u{feff}').collect()
}
