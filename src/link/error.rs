//! Why a node can't meet other peers.

use std::io::ErrorKind;

/// Why the rendezvous is unavailable. The messages are shown to players. The link keeps retrying in the background.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum LinkError {
    /// Nothing answers at the address.
    #[error("can't reach the signaling server at {url}: {kind}")]
    Unreachable {
        /// The address.
        url: String,
        /// The network error.
        kind: ErrorKind,
    },
    /// The server there isn't a signaling server.
    #[error("the server at {url} is not a signaling server (HTTP status {status}); check the address")]
    NotSignaling {
        /// The address.
        url: String,
        /// The HTTP status of the response.
        status: u16,
    },
    /// The response can't be trusted or understood.
    #[error("the signaling server at {url} sent no valid answer; check the address and its certificate")]
    Garbled {
        /// The address.
        url: String,
    },
    /// The address isn't a signaling server's.
    #[error("{url:?} is not the address of a signaling server; it should look like wss://signal.example")]
    BadAddress {
        /// The address.
        url: String,
    },
    /// The connection to the server was lost.
    #[error("lost the connection to the signaling server at {url}")]
    Gone {
        /// The address.
        url: String,
    },
    /// The server has reached its limit of connections.
    #[error("the signaling server at {url} is full: {reason}")]
    Full {
        /// The address.
        url: String,
        /// The server's explanation.
        reason: String,
    },
    /// WebRTC stopped. This happens under Wine, and when the program has too many open files.
    #[error("WebRTC stopped: {reason}; only a server's relay can connect this machine")]
    NoWebRtc {
        /// The WebRTC error.
        reason: String,
    },
    /// The browser lacks WebRTC or blocks it.
    #[error("this browser blocks WebRTC, which connects you to other people; allow it in its settings or extensions")]
    WebRtcBlocked,
    /// The page has used up the connections allowed by the browser.
    #[error("this page has used up the connections that the browser allows; reload the page")]
    Exhausted,
    /// The server's certificate isn't valid, or comes from an authority that this machine doesn't trust.
    #[error("the certificate of the server at {url} isn't trusted: {reason}; check it, and this machine's clock")]
    Certificate {
        /// The address.
        url: String,
        /// What is wrong with the certificate.
        reason: String,
    },
    /// A page on `https://` may not use an address with `ws://`.
    #[error("a page on https:// can't use the unencrypted server at {url}; open the link in the app, or use wss://")]
    Insecure {
        /// The address.
        url: String,
    },
    /// A Nostr relay doesn't take this node's events.
    #[error("the Nostr relay at {url} refuses signals: {reason}")]
    Refused {
        /// The address.
        url: String,
        /// The relay's explanation.
        reason: String,
    },
    /// The system's HTTP proxy made no connection.
    #[error("can't reach the server at {url} through this machine's proxy: {reason}; check the proxy's settings")]
    Proxy {
        /// The server's address.
        url: String,
        /// What went wrong.
        reason: String,
    },
    /// The server has ended the connection because of one of its rules. For example, it doesn't accept this web page.
    #[error("the signaling server at {url} has ended the connection: {reason}")]
    Dismissed {
        /// The address.
        url: String,
        /// The server's explanation.
        reason: String,
    },
}
