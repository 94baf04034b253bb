//! The encrypted channel of an open tunnel, with an unreliable and a reliable lane.
//!
//! A carrier may lose, repeat and reorder packets. Each lane numbers its packets, and the number is the cipher's nonce.
//! The unreliable lane accepts each number once. The reliable lane delivers in order and never resends: if a packet
//! stays missing, the channel is broken.

use super::packet::{Kind, Packet, TunnelId};
use crate::{link::SILENCE_MAX, raft::Moment, wire::FRAME_BYTES_MAX};
use snow::StatelessTransportState;
use std::collections::BTreeMap;

/// The maximum number of a frame's bytes in one packet. Larger frames don't fit into a forwarding member's frame.
const PIECE_BYTES_MAX: usize = FRAME_BYTES_MAX / 2;
/// The bytes that encryption adds.
const TAG_BYTES: usize = 16;
/// The maximum number of reliable packets that wait for an earlier one.
const WAITING_MAX: usize = 256;

/// The first byte of a packet's plaintext.
const LAST_PIECE: u8 = 0;
const PIECE: u8 = 1;
const END: u8 = 2;

/// The peer has ended the channel or broken its rules.
#[derive(Debug)]
pub(super) struct Ended;

pub(super) struct Channel {
    id: TunnelId,
    cipher: StatelessTransportState,
    /// The number of packets sent on the unreliable lane and on the reliable one.
    sent: [u64; 2],
    seen: Window,
    /// The number of the next reliable packet to deliver. Invariant: all keys of `waiting` are greater.
    next: u64,
    waiting: BTreeMap<u64, Vec<u8>>,
    gap_since: Option<Moment>,
    /// The pieces of an incomplete frame.
    partial: Vec<u8>,
}

impl Channel {
    pub(super) fn new(id: TunnelId, cipher: StatelessTransportState) -> Self {
        let (seen, waiting) = (Window::default(), BTreeMap::new());
        Self { id, cipher, sent: [0; 2], seen, next: 0, waiting, gap_since: None, partial: Vec::new() }
    }

    /// Encrypts a frame as one or two packets. Frames on the unreliable lane always fit into one.
    pub(super) fn seal(&mut self, is_reliable: bool, frame: &[u8]) -> Vec<Vec<u8>> {
        let count = frame.len().div_ceil(PIECE_BYTES_MAX);
        let pieces = frame.chunks(PIECE_BYTES_MAX).enumerate();
        let mark = |number: usize| if number + 1 == count { LAST_PIECE } else { PIECE };
        pieces.map(|(number, piece)| self.encrypt(is_reliable, mark(number), piece)).collect()
    }

    /// Returns the packet that tells the peer that the channel has ended.
    pub(super) fn end(&mut self) -> Vec<u8> {
        self.encrypt(true, END, &[])
    }

    /// Decrypts the body of a packet. Returns its number and its plaintext, or `None` if the peer didn't send it.
    pub(super) fn decrypt(&self, is_reliable: bool, body: &[u8]) -> Option<(u64, Vec<u8>)> {
        let (number, sealed) = body.split_first_chunk()?;
        let number = u64::from_be_bytes(*number);
        let mut plain = vec![0; sealed.len().checked_sub(TAG_BYTES).filter(|bytes| *bytes <= PIECE_BYTES_MAX + 1)?];
        self.cipher.read_message(nonce(number, is_reliable)?, sealed, &mut plain).ok()?;
        Some((number, plain))
    }

    /// Returns the frame in a decrypted unreliable packet, unless it has been received before.
    pub(super) fn receive_unreliable(&mut self, number: u64, plain: &[u8]) -> Option<Vec<u8>> {
        let frame = plain.strip_prefix(&[LAST_PIECE])?;
        self.seen.insert(number).then(|| frame.to_vec())
    }

    /// Adds the frames that a decrypted reliable packet completes to `frames`.
    pub(super) fn receive_reliable(
        &mut self,
        now: Moment,
        (number, plain): (u64, Vec<u8>),
        frames: &mut Vec<Vec<u8>>,
    ) -> Result<(), Ended> {
        if number >= self.next {
            self.waiting.insert(number, plain);
        }
        while let Some(plain) = self.waiting.remove(&self.next) {
            (self.next, self.gap_since) = (self.next + 1, None);
            let Some((mark @ (LAST_PIECE | PIECE), piece)) = plain.split_first().map(|(mark, piece)| (*mark, piece))
            else {
                return Err(Ended);
            };
            self.partial.extend(piece);
            if self.partial.len() > FRAME_BYTES_MAX {
                return Err(Ended);
            }
            if mark == LAST_PIECE {
                frames.push(std::mem::take(&mut self.partial));
            }
        }
        if !self.waiting.is_empty() {
            self.gap_since.get_or_insert(now);
        }
        if self.waiting.len() > WAITING_MAX { Err(Ended) } else { Ok(()) }
    }

    /// Returns when the channel is broken unless a missing packet arrives.
    pub(super) fn deadline(&self) -> Option<Moment> {
        self.gap_since.map(|since| since + SILENCE_MAX)
    }

    fn encrypt(&mut self, is_reliable: bool, mark: u8, piece: &[u8]) -> Vec<u8> {
        let number = self.sent[usize::from(is_reliable)];
        self.sent[usize::from(is_reliable)] += 1;
        let plain = [&[mark], piece].concat();
        let mut body = number.to_be_bytes().to_vec();
        body.resize(size_of::<u64>() + plain.len() + TAG_BYTES, 0);
        let nonce = nonce(number, is_reliable).expect("nobody sends 2^63 packets");
        self.cipher.write_message(nonce, &plain, &mut body[size_of::<u64>()..]).expect("the buffer fits the piece");
        Packet { kind: if is_reliable { Kind::Reliable } else { Kind::Unreliable }, id: self.id, body: &body }.encode()
    }
}

/// The lanes share a key, so one has the even nonces and the other the odd ones.
fn nonce(number: u64, is_reliable: bool) -> Option<u64> {
    Some(number.checked_mul(2)? + u64::from(is_reliable))
}

/// Remembers which of the latest 128 numbers have been seen. Older ones count as seen.
#[derive(Default)]
struct Window {
    /// One more than the highest number.
    end: u64,
    /// Bit `n` stands for the number `end - 1 - n`.
    bits: u128,
}

impl Window {
    /// Returns whether the number is new.
    fn insert(&mut self, number: u64) -> bool {
        let shift = |bits: u128, by: u64| u32::try_from(by).ok().and_then(|by| bits.checked_shl(by)).unwrap_or(0);
        if number >= self.end {
            (self.bits, self.end) = (shift(self.bits, number + 1 - self.end), number + 1);
        }
        let bit = shift(1, self.end - 1 - number);
        let is_new = bit != 0 && self.bits & bit == 0;
        self.bits |= bit;
        is_new
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_number_is_new_once_and_only_while_it_is_recent() {
        let mut window = Window::default();
        let new = [3, 0, 3, 0, 200, 73, 72, 73, u64::MAX / 2, 201].map(|number| window.insert(number));
        assert_eq!(new, [true, true, false, false, true, true, false, false, true, false]);
    }
}
