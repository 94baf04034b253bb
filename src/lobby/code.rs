//! The text of a code.

use super::{LobbyError, Place, asking};
use crate::link::router::topic::Topic;
use crate::wire::{Invitation, Secret, random_bytes};
use serde::{Deserialize, Serialize};
use std::{fmt, str::FromStr};

/// Part of the key of a code's meeting place. It stays the same in all builds, so that a guest with another protocol version
/// finds the room, and learns who has to update.
const TOPIC_VERSION: u16 = 6;
/// Its length is prime, so the check digit finds every single mistake and every swap.
const ALPHABET: &str = "0123456789ACDEFGHJKMNPQRTVWXY";
/// Letters that are read as others: Latin ones first, then Cyrillic and Greek ones.
const LOOK_ALIKES: [&str; 2] = ["OILZSBUАВСЕНКМОРТХУЗΑΒΕΖΗΙΚΜΝΟΡΤΥΧ", "011258VA8CEHKM0PTXY3A8E2H1KMN0PTYX"];
const LENGTH: usize = 9;
/// This many digits name the place where a guest meets the room. The others are secret.
const PUBLIC: usize = 4;

/// A code of nine letters and digits, with which players can join a room for ten minutes. Needs the feature `webrtc`.
///
/// [`Room::open_code`](crate::replicate::Room::open_code) creates a code, and
/// [`Room::join_by_code`](crate::replicate::Room::join_by_code) joins with one. Parsing ignores case and spaces, and
/// accepts look-alike characters, such as `O` for `0`.
///
/// ```
/// # use bevy_quorum::lobby::{Code, LobbyError};
/// assert_eq!("lOO ooo-oo1".parse::<Code>()?.to_string(), "100-000-001");
/// assert_eq!("100-000-002".parse::<Code>(), Err(LobbyError::Mistyped));
/// # Ok::<(), LobbyError>(())
/// ```
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Code([u8; LENGTH]);

impl Code {
    /// Asks the room that has this code for its invitation. This works on any async executor, without a Bevy app. A
    /// game calls [`Room::join_by_code`](crate::replicate::Room::join_by_code) instead.
    ///
    /// # Errors
    /// Returns an error if the code is wrong or no longer valid, or if no room answers within 15 seconds.
    pub async fn redeem(self, place: Place) -> Result<Invitation, LobbyError> {
        asking::ask(self, place).await
    }

    /// Returns whether a text was probably meant as a link, and not as a code. Use this if one input field accepts
    /// both.
    pub fn is_link(text: &str) -> bool {
        text.contains(['#', '/']) || text.trim().chars().count() > 3 * LENGTH
    }

    pub(crate) fn random() -> Self {
        Self::checked([(); LENGTH].map(|()| (u64::from_le_bytes(random_bytes()) % ALPHABET.len() as u64) as u8))
    }

    /// Replaces the last digit with the one that fits the others.
    fn checked(mut digits: [u8; LENGTH]) -> Self {
        let sum: usize = (1..LENGTH).zip(digits).map(|(weight, digit)| weight * usize::from(digit)).sum();
        digits[LENGTH - 1] = (sum % ALPHABET.len()) as u8;
        Self(digits)
    }

    /// Returns the key of the meeting place. Anybody can find it by trying.
    pub(super) fn topic(self) -> Secret {
        let material = [&TOPIC_VERSION.to_le_bytes(), &self.0[..PUBLIC]].concat();
        Secret::from_bytes(blake3::derive_key("bevy_quorum 2026-12 meeting place of a code", &material))
    }

    /// Returns where the guests with this code meet its keeper.
    pub(super) fn meeting(self) -> Topic {
        let secret = self.topic();
        Topic::new(&secret, format!("/code-{}", blake3::hash(secret.bytes())))
    }

    /// Returns another code with the same meeting place.
    #[cfg(test)]
    pub(super) fn guessed(mut self) -> Self {
        self.0[PUBLIC] = u8::from(self.0[PUBLIC] == 0);
        Self::checked(self.0)
    }
}

impl FromStr for Code {
    type Err = LobbyError;

    fn from_str(text: &str) -> Result<Self, LobbyError> {
        let typed = text.chars().filter(|it| it.is_alphanumeric() || "/#:".contains(*it)).take(LENGTH + 1);
        let digits: Option<Vec<u8>> = typed.flat_map(char::to_uppercase).map(digit).collect();
        let digits = digits.and_then(|it| it.try_into().ok()).ok_or(LobbyError::NotACode)?;
        Some(Self(digits)).filter(|code| *code == Self::checked(digits)).ok_or(LobbyError::Mistyped)
    }
}

fn digit(letter: char) -> Option<u8> {
    // East Asian keyboards type full-width forms.
    let letter = if ('０'..='Ｚ').contains(&letter) { char::from_u32(u32::from(letter) - 0xfee0)? } else { letter };
    let meant = LOOK_ALIKES[0].chars().zip(LOOK_ALIKES[1].chars()).find(|(typed, _)| *typed == letter);
    ALPHABET.find(meant.map_or(letter, |(_, meant)| meant)).map(|digit| digit as u8)
}

impl fmt::Display for Code {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = String::from_iter(self.0.map(|digit| char::from(ALPHABET.as_bytes()[usize::from(digit)])));
        write!(f, "{}-{}-{}", &text[..3], &text[3..6], &text[6..])
    }
}

impl fmt::Debug for Code {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Code(…)")
    }
}

impl TryFrom<String> for Code {
    type Error = LobbyError;

    fn try_from(text: String) -> Result<Self, LobbyError> {
        text.parse()
    }
}

impl From<Code> for String {
    fn from(code: Code) -> Self {
        code.to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn case_spaces_and_look_alikes_do_not_matter() {
        let code = Code::checked([0, 1, 2, 5, 8, 25, 10, 11, 0]);
        let last = &code.to_string()[10..];
        for text in ["012-58V-AC", " olz sbu ac", "\u{feff}“OI2–58v.ас\n", "０１２５８ｖＡＣ"] {
            assert_eq!(format!("{text}{last}").parse(), Ok(code), "{text}");
        }
        for text in ["", "012-58V-AC", "012-58V-AC00", "012-58V-ACä", "http://a.de/#q6"] {
            assert_eq!(text.parse::<Code>(), Err(LobbyError::NotACode), "{text}");
        }
    }

    #[test]
    fn every_single_mistake_and_every_swap_is_noticed() {
        let code = Code::random();
        for (at, digit) in (0..LENGTH).flat_map(|at| (0..29).map(move |digit| (at, digit))) {
            let (mut changed, mut swapped) = (code, code);
            changed.0[at] = digit;
            swapped.0.swap(at, usize::from(digit) % LENGTH);
            for typed in [changed, swapped] {
                assert_eq!(
                    typed.to_string().parse(),
                    (typed == code).then_some(code).ok_or(LobbyError::Mistyped),
                    "{code}"
                );
            }
        }
    }
}
