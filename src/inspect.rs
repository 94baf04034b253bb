//! For tools such as `bevy_quorum_devtools`: see what a room decides, and compare its members' states.
//!
//! The methods are on [`Room`](crate::replicate::Room): `redirect`, `wrap_link`, `request_digest`,
//! `request_snapshot` and `pending_commands`.

pub use crate::{
    replicate::inspect::{Digested, LogTail, LoggedCommand, Redirection, TAIL_MAX},
    state::shared_types::SharedTypes,
};
