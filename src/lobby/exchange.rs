//! Trades a code for an invitation, with SPAKE2. These are state machines without I/O.
//!
//! The guest proves its key first. So it learns nothing without a guess that counts, and a guest that gives up costs none.

use super::{Code, LobbyError};
use crate::{
    link::{
        Plane,
        meet::seal::{Route, Seal},
    },
    raft::Permission,
    wire::{self, INVITATION_BYTES_MAX, Invitation, Secret},
};
use matchbox_socket::PeerId;
use serde::{Deserialize, Serialize};
use spake2::{Ed25519Group, Identity, Password, Spake2};
use std::collections::VecDeque;
use web_time::SystemTime;

pub const LIFETIME_SECONDS: u64 = 600;
const WRONG_GUESSES_MAX: u8 = 5;
/// The number of guests that a keeper remembers.
const GUESTS_MAX: usize = 256;
/// The number of keepers that a guest answers. Two rooms may share a place, but each impostor gets a guess.
const KEEPERS_MAX: usize = 3;

/// A room's code, as its editors know it.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Ticket {
    pub code: Code,
    pub permission: Permission,
    /// In seconds of Unix time. Other clocks stand still while a machine sleeps.
    pub expiry: u64,
    pub wrong_guesses: u8,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Letter {
    Knock,
    /// With a number that is the same on all ways to this keeper.
    Offer(u32, Vec<u8>),
    Proof(Vec<u8>, [u8; 32]),
    Welcome(String),
    Wrong,
    Expired,
    TooManyGuesses,
}

pub fn unix_time() -> u64 {
    SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_secs()
}

impl Ticket {
    pub fn new(permission: Permission, now: u64) -> Self {
        Self { code: Code::random(), permission, expiry: now + LIFETIME_SECONDS, wrong_guesses: 0 }
    }

    /// Returns why the code has ended, if it has. A clock that is far behind doesn't keep it alive.
    pub fn end(&self, now: u64) -> Option<Letter> {
        match self.expiry.saturating_sub(now) {
            _ if self.wrong_guesses >= WRONG_GUESSES_MAX => Some(Letter::TooManyGuesses),
            left => (left == 0 || left > 2 * LIFETIME_SECONDS).then_some(Letter::Expired),
        }
    }
}

/// The editor that answers for a room.
pub struct Keeper {
    pub ticket: Ticket,
    invitation: Invitation,
    id: u32,
    guests: VecDeque<Visit>,
}

/// A guest's letters may arrive through several relays, and get the same answers on each.
struct Visit {
    guest: PeerId,
    offer: Vec<u8>,
    /// Taken by the guest's only guess.
    exchange: Option<Spake2<Ed25519Group>>,
    welcome: Option<String>,
}

impl Keeper {
    pub fn new(ticket: Ticket, invitation: Invitation) -> Self {
        Self { ticket, invitation, id: u32::from_le_bytes(wire::random_bytes()), guests: VecDeque::new() }
    }

    pub fn answer(&mut self, now: u64, guest: PeerId, letter: Letter) -> Option<Letter> {
        match (letter, self.guests.iter_mut().find(|visit| visit.guest == guest)) {
            (Letter::Knock | Letter::Proof(..), _) if let Some(end) = self.ticket.end(now) => Some(end),
            // The answer to its proof is lost, or still on its way.
            (Letter::Knock, Some(Visit { welcome: Some(welcome), .. })) => Some(Letter::Welcome(welcome.clone())),
            (Letter::Knock, Some(visit)) => Some(Letter::Offer(self.id, visit.offer.clone())),
            (Letter::Knock, None) => {
                let (exchange, offer) = start(Spake2::start_b, self.ticket.code);
                self.guests.push_front(Visit { guest, offer: offer.clone(), exchange: Some(exchange), welcome: None });
                self.guests.truncate(GUESTS_MAX);
                Some(Letter::Offer(self.id, offer))
            }
            (Letter::Proof(share, proof), Some(visit)) => {
                if let Some(exchange) = visit.exchange.take() {
                    let seal =
                        finish(exchange, &share).filter(|(expected, _)| *expected == proof).map(|(_, seal)| seal);
                    self.ticket.wrong_guesses += u8::from(seal.is_none());
                    let invitation = self.invitation.clone().with_permission(self.ticket.permission).ok()?;
                    visit.welcome = seal.and_then(|seal| seal.seal_text(Route::Transport, &invitation.to_bytes()));
                }
                Some(visit.welcome.clone().map_or(Letter::Wrong, Letter::Welcome))
            }
            _ => None,
        }
    }
}

/// Somebody who has typed a code.
pub struct Guest {
    code: Code,
    /// For each keeper: its offer, the answer to that, and the key for its welcome.
    attempts: Vec<(u32, Vec<u8>, Letter, Seal)>,
    /// An error isn't final, because another room may have the same place.
    pub outcome: Option<Result<Invitation, LobbyError>>,
}

impl Guest {
    pub fn new(code: Code) -> Self {
        Self { code, attempts: Vec::new(), outcome: None }
    }

    pub fn answer(&mut self, letter: Letter) -> Option<Letter> {
        match letter {
            Letter::Offer(keeper, offer) => return self.prove(keeper, offer),
            Letter::Welcome(sealed) => {
                let bytes = self.attempts.iter().find_map(|(.., seal)| seal.open_text(Route::Transport, &sealed))?;
                self.outcome = Some(Ok(wire::decode(&bytes, INVITATION_BYTES_MAX).ok()?));
            }
            Letter::Wrong => _ = self.outcome.get_or_insert(Err(LobbyError::WrongCode)),
            Letter::Expired => _ = self.outcome.get_or_insert(Err(LobbyError::Expired)),
            Letter::TooManyGuesses => _ = self.outcome.get_or_insert(Err(LobbyError::TooManyGuesses)),
            Letter::Knock | Letter::Proof(..) => {}
        }
        None
    }

    fn prove(&mut self, keeper: u32, offer: Vec<u8>) -> Option<Letter> {
        if let Some((_, first, proof, _)) = self.attempts.iter().find(|(other, ..)| *other == keeper) {
            return (*first == offer).then(|| proof.clone());
        }
        let (exchange, share) = (self.attempts.len() < KEEPERS_MAX).then(|| start(Spake2::start_a, self.code))?;
        let (proof, seal) = finish(exchange, &offer)?;
        let proof = Letter::Proof(share, proof.into());
        self.attempts.push((keeper, offer, proof.clone(), seal));
        Some(proof)
    }
}

fn start<T>(side: fn(&Password, &Identity, &Identity) -> T, code: Code) -> T {
    side(&Password::new(code.to_string()), &Identity::new(b"bevy_quorum guest"), &Identity::new(b"bevy_quorum keeper"))
}

/// Returns the guest's proof, which compares in constant time, and the key for the welcome.
fn finish(exchange: Spake2<Ed25519Group>, share: &[u8]) -> Option<(blake3::Hash, Seal)> {
    let key = Secret::from_bytes(exchange.finish(share).ok()?.try_into().ok()?);
    let welcome = Secret::from_bytes(key.derive("bevy_quorum 2026-12 welcome for a code", &[]));
    Some((key.derive("bevy_quorum 2026-12 proof of a code", &[]).into(), Seal::new(&welcome, Plane::Consensus)))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    const NOW: u64 = 10_000;

    fn keeper() -> Keeper {
        Keeper::new(Ticket::new(Permission::Editor, NOW), Invitation::new(["ws://a"], Permission::Editor).unwrap())
    }

    fn somebody() -> PeerId {
        PeerId(uuid::Uuid::from_bytes(wire::random_bytes()))
    }

    /// Returns the outcome and all letters. Each of the guest's arrives twice.
    fn visit(keeper: &mut Keeper, code: Code, now: u64) -> (Result<Invitation, LobbyError>, Vec<Letter>) {
        let (mut guest, id, mut next, mut letters) = (Guest::new(code), somebody(), Some(Letter::Knock), Vec::new());
        while let Some(letter) = next {
            let [answer, _] = [(); 2].map(|()| keeper.answer(now, id, letter.clone()).unwrap());
            next = guest.answer(answer.clone());
            letters.extend([letter, answer]);
        }
        (guest.outcome.unwrap(), letters)
    }

    #[test]
    fn a_code_ends_after_ten_minutes_or_five_wrong_guesses() {
        let keeper = &mut keeper();
        let code = keeper.ticket.code;
        for now in [NOW + 600, NOW - 601] {
            assert_eq!(visit(keeper, code, now).0, Err(LobbyError::Expired));
        }
        for _ in 0..5 {
            assert_eq!(visit(keeper, code, NOW + 599).0.as_ref(), Ok(&keeper.invitation));
            assert_eq!(visit(keeper, code.guessed(), NOW).0, Err(LobbyError::WrongCode));
        }
        assert_eq!(visit(keeper, code, NOW).0, Err(LobbyError::TooManyGuesses));
    }

    #[test]
    fn a_recording_is_useless_even_with_the_right_code() {
        let keeper = &mut keeper();
        let code = keeper.ticket.code;
        let (letters, mut listener, id) = (visit(keeper, code, NOW).1, Guest::new(code), somebody());
        letters.iter().for_each(|letter| _ = listener.answer(letter.clone()));
        assert_eq!(listener.outcome, None);
        assert!(visit(keeper, code, NOW).1[1..].iter().all(|letter| !letters.contains(letter)));
        assert_eq!(code.topic(), code.guessed().topic(), "the place says nothing about the secret digits");
        let replayed = Vec::from_iter(letters.into_iter().filter_map(|letter| keeper.answer(NOW, id, letter)));
        assert_eq!(replayed[1], Letter::Wrong);
    }

    #[test]
    fn an_offer_allows_one_guess_and_guests_who_give_up_cost_none() {
        let (keeper, id) = (&mut keeper(), somebody());
        (0..300).for_each(|_| _ = keeper.answer(NOW, somebody(), Letter::Knock));
        let (offer, code) = (keeper.answer(NOW, id, Letter::Knock).unwrap(), keeper.ticket.code);
        for code in [code.guessed(), code] {
            assert_eq!(keeper.answer(NOW, id, Guest::new(code).answer(offer.clone()).unwrap()), Some(Letter::Wrong));
        }
        assert_eq!((keeper.ticket.wrong_guesses, keeper.guests.len()), (1, GUESTS_MAX));
    }

    #[test]
    fn impostors_get_three_guesses_from_a_guest() {
        let mut guest = Guest::new(Code::random());
        assert_eq!(guest.answer(Letter::Offer(0, vec![1; 900])), None);
        assert_eq!((0..9).filter_map(|_| guest.answer(keeper().answer(NOW, somebody(), Letter::Knock)?)).count(), 3);
    }
}
