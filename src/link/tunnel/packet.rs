//! The packets of tunnels: a kind, the tunnel's id, and a body that only the two ends can read.

/// Identifies a tunnel. The node that dials chooses it at random.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct TunnelId(pub u64);

/// A packet's first byte. Relays read it to learn which packets they may drop.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Unreliable = 0,
    Reliable = 1,
    /// The first message of the Noise handshake.
    Call = 2,
    /// The second one.
    Answer = 3,
}

pub(super) struct Packet<'a> {
    pub(super) kind: Kind,
    pub(super) id: TunnelId,
    pub(super) body: &'a [u8],
}

impl<'a> Packet<'a> {
    pub(super) fn encode(&self) -> Vec<u8> {
        [&[self.kind as u8][..], &self.id.0.to_be_bytes(), self.body].concat()
    }

    pub(super) fn decode(bytes: &'a [u8]) -> Option<Self> {
        let (kind, rest) = bytes.split_first()?;
        let kind = [Kind::Unreliable, Kind::Reliable, Kind::Call, Kind::Answer].get(usize::from(*kind)).copied()?;
        let (id, body) = rest.split_first_chunk()?;
        Some(Self { kind, id: TunnelId(u64::from_be_bytes(*id)), body })
    }
}
