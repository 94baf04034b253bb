//! What can go wrong with a feed.

use serde::{Deserialize, Serialize};

/// Why a feed can't be published or followed. All but [`Renewed`](Self::Renewed) may pass.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[non_exhaustive]
pub enum FeedError {
    /// The connection has failed.
    #[error("the broadcast's server can't be reached")]
    Unreachable,
    /// The server's certificate isn't trusted.
    #[error("the broadcast's server has an invalid certificate")]
    Certificate,
    /// The server has answered with an unexpected status.
    #[error("the broadcast's server answers with HTTP status {0}")]
    Status(u16),
    /// The server takes no feeds.
    #[error("this server doesn't carry broadcasts; use a host that runs with --feeds")]
    NotServed,
    /// The server has reached a limit.
    #[error("the server has no space for this broadcast or for some of its files; raise --feeds or --feed-bytes")]
    NoSpace,
    /// The room's leader doesn't publish.
    #[error("the room has no leader that can broadcast; wait for more members, or update their programs")]
    NoPublisher,
    /// The server doesn't have the feed, or a part of it.
    #[error("the broadcast hasn't reached its server yet, or is over")]
    Missing,
    /// The room has stopped its broadcast.
    #[error("the broadcast has been stopped; it continues here if it is started again")]
    Stopped,
    /// Nothing arrives, although a room publishes at least once a second.
    #[error("nothing new arrives; the room's members are away, or a server holds the broadcast back")]
    Stalled,
    /// What has arrived isn't signed by the room, or isn't what was asked for. It was dropped.
    #[error("a server has changed the broadcast; the changes aren't shown")]
    Forged,
    /// What has arrived is no newer than what came before. It was dropped.
    #[error("a server repeats an earlier part of the broadcast")]
    Replayed,
    /// The feed is genuine, but was published long ago.
    #[error("this isn't live: a server delays the broadcast, or a device's clock is wrong")]
    Delayed,
    /// The room's invitations were renewed, so this feed has ended for good.
    #[error("the room has renewed its links; ask for a new one")]
    Renewed,
}
