//! What can go wrong with a feed.

use serde::{Deserialize, Serialize};

/// Why a broadcast can't be published or watched. Needs the feature `webrtc`.
///
/// Each message is one line that players can read. The room keeps trying, and every error except
/// [`Renewed`](Self::Renewed) can go away again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[non_exhaustive]
pub enum FeedError {
    /// The connection to the broadcast's server has failed. Check the network, and that the server is running.
    #[error("the broadcast's server can't be reached")]
    Unreachable,
    /// The server's TLS certificate isn't trusted. Its operator has to install a valid one.
    #[error("the broadcast's server has an invalid certificate")]
    Certificate,
    /// The server has answered with this unexpected HTTP status. Its operator should check the server and its proxy.
    #[error("the broadcast's server answers with HTTP status {0}")]
    Status(u16),
    /// The server doesn't offer broadcasts. Use a host that runs with `--feeds`.
    #[error("this server doesn't carry broadcasts; use a host that runs with --feeds")]
    NotServed,
    /// The server has no space for this broadcast, or for some of its files. Its operator has to raise `--feeds` or
    /// `--feed-bytes`.
    #[error("the server has no space for this broadcast or for some of its files; raise --feeds or --feed-bytes")]
    NoSpace,
    /// The room has no leader that publishes the feed. Wait until more members are online, or update their builds.
    #[error("the room has no leader that can broadcast; wait for more members, or update their programs")]
    NoPublisher,
    /// The server doesn't have the feed, or lacks a part of it. The broadcast hasn't begun yet, or is over.
    #[error("the broadcast hasn't reached its server yet, or is over")]
    Missing,
    /// The room has stopped its broadcast. If the room starts it again, watchers continue with the same link.
    #[error("the broadcast has been stopped; it continues here if it is started again")]
    Stopped,
    /// Nothing new arrives, although a broadcasting room publishes at least once a second. The room's members are away,
    /// or a server is holding the feed back.
    #[error("nothing new arrives; the room's members are away, or a server holds the broadcast back")]
    Stalled,
    /// A server has sent data that the room hasn't signed, or that wasn't requested. The data was dropped.
    #[error("a server has changed the broadcast; the changes aren't shown")]
    Forged,
    /// A server has repeated an earlier part of the feed. That part was dropped.
    #[error("a server repeats an earlier part of the broadcast")]
    Replayed,
    /// The feed is genuine, but isn't live. A server is delaying it, or a device's clock is wrong.
    #[error("this isn't live: a server delays the broadcast, or a device's clock is wrong")]
    Delayed,
    /// The room's invitations were renewed, which ends this feed for good. The watcher needs the new link.
    #[error("the room has renewed its links; ask for a new one")]
    Renewed,
}
