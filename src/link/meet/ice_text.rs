//! Text that ICE agents choose freely.

use serde::{Deserialize, Serialize};
use std::fmt;

/// Between `MIN` and `MAX` characters from ICE's alphabet: letters, digits, `+` and `/` (RFC 8839, section 5.1).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String")]
pub struct IceText<const MIN: usize, const MAX: usize>(String);

impl<const MIN: usize, const MAX: usize> TryFrom<String> for IceText<MIN, MAX> {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'+' || byte == b'/';
        let is_valid = (MIN..=MAX).contains(&text.len()) && text.bytes().all(is_allowed);
        is_valid.then_some(Self(text)).ok_or("not a text that ICE allows")
    }
}

impl<const MIN: usize, const MAX: usize> fmt::Display for IceText<MIN, MAX> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn texts_have_a_length_and_an_alphabet() {
        let is_valid = |text: &str| IceText::<2, 6>::try_from(text.to_owned()).is_ok();
        assert!(["aZ", "09+/", "abcdef"].into_iter().all(is_valid));
        assert!(!["", "a", "abcdefg", "a b", "a\r\nb", "a-b", "ä"].into_iter().any(is_valid));
    }
}
