//! The systems of a room. They move data between components and the core, and decide what consensus leaves open.

pub(super) mod background;
pub(super) mod blobs;
#[cfg(feature = "webrtc")]
mod broadcast;
mod bypass;
mod comparison;
pub(super) mod components;
mod connection;
mod early_marks;
pub(super) mod expiry;
mod extra_snapshots;
mod held_writes;
pub(super) mod history;
pub(super) mod members;
mod messages;
mod newcomers;
pub(super) mod patches;
mod publish;
mod receive;
mod references;
pub(super) mod report;
mod role;
pub(super) mod rules;
pub(super) mod seats;
mod send;
mod seniority;
mod snapshots;
mod step;
mod strangers;
mod whispers;

use super::branches::{self, Branches};
#[cfg(feature = "webrtc")]
use super::saving;
use crate::raft::Moment;
pub(super) use background::Background;
pub(crate) use background::{Capture, Runner, Summary, WithholdRequest};
use bevy_ecs::prelude::*;
pub(super) use blobs::{BLOBS_BYTES_MAX, Blobs};
pub(crate) use blobs::{BlobReply, BlobRequest};
pub(super) use bypass::Bypass;
pub(super) use comparison::Comparison;
pub use components::LEAVE_TIMEOUT;
pub(super) use components::*;
pub(super) use connection::Contact;
pub(super) use early_marks::EarlyMarks;
pub(crate) use early_marks::MarkPolicy;
pub(super) use expiry::{Expiry, withdraw_stored};
pub(super) use extra_snapshots::ExtraSnapshots;
pub(super) use history::History;
pub(crate) use history::{ABSENCE_MIN, MISSED_MAX};
pub(super) use members::Members;
pub(super) use messages::Messages;
pub(crate) use messages::OutgoingMessage;
pub(super) use newcomers::Newcomers;
pub(crate) use newcomers::Withholding;
pub(crate) use patches::Patch;
pub(super) use patches::Patches;
pub(crate) use references::ReferenceReader;
pub(super) use references::{References, WITNESS_BYTES_MAX};
pub(super) use report::Reporter;
pub(super) use role::Role;
pub(crate) use role::{AppRole, LONG_FRAME_MAX};
pub(super) use rules::RoomRules;
pub(super) use seats::Seats;
pub(super) use snapshots::FETCH_BYTES_MIN;
pub use strangers::OpenVote;
pub(super) use strangers::Strangers;
pub(super) use whispers::Whispers;
#[cfg(feature = "webrtc")]
pub(super) use {blobs::RoomBlobs, broadcast::Broadcast};

/// The stages of one step of a room, in order.
#[derive(SystemSet, Debug, Clone, PartialEq, Eq, Hash)]
pub enum RoomSystems {
    /// Passes the app's requests, completed writes and received frames to the node.
    Receive,
    /// Checks timers. This comes after everything received, so that a slow step doesn't look like a silent peer.
    Step,
    /// Submits the node's writes to the store.
    Persist,
    /// Sends the node's messages to its peers.
    Send,
    /// Publishes committed commands and the room's status to the app.
    Publish,
}

/// Adds the systems of a step in order.
pub(super) fn add_to(schedule: &mut Schedule, is_witness: bool) {
    use RoomSystems::{Persist, Publish, Receive, Send, Step};
    schedule.configure_sets((Receive, Step, Persist, Send, Publish).chain());
    schedule.add_systems((
        (receive::take_requests, receive::take_completions, receive::take_events).chain().in_set(Receive),
        (
            (rules::follow, role::follow).chain(),
            expiry::withdraw,
            step::check_timers,
            (seats::review, newcomers::clear).chain(),
            strangers::review,
            comparison::compare,
            early_marks::request,
            snapshots::exchange,
            blobs::check_timers,
            members::follow,
            report::report,
            extra_snapshots::request,
            strangers::pace::<false>,
            step::collect_effects,
            branches::carry,
            patches::save,
            strangers::pace::<true>,
        )
            .chain()
            .in_set(Step),
        send::submit_writes.in_set(Persist),
        (send::send_messages, messages::exchange, blobs::carry_out_effects).chain().in_set(Send),
        (
            history::report,
            publish::deliver_updates,
            background::run,
            connection::follow,
            #[cfg(feature = "webrtc")]
            broadcast::follow,
            publish::publish_view,
            publish::shut_down,
            branches::meet,
        )
            .chain()
            .in_set(Publish),
    ));
    if is_witness {
        schedule.add_systems(references::follow.after(snapshots::exchange).before(blobs::check_timers).in_set(Step));
    }
}

/// Adds the systems of a room that is saved at its host.
#[cfg(feature = "webrtc")]
pub(super) fn add_saving_to(schedule: &mut Schedule) {
    let report = saving::report.before(history::report);
    schedule.add_systems((report, saving::work.after(branches::meet)).in_set(RoomSystems::Publish));
}

/// Returns when the next step is due apart from the sessions' timers, or `None` once the room has ended.
pub(super) fn next_step(world: &World, entity: Entity) -> Option<Moment> {
    fn get<C: Component>(node: EntityRef<'_>) -> &C {
        node.get().expect("the node's entity has all of its components")
    }
    let node = world.entity(entity);
    let (shutdown, blobs) = (get::<Shutdown>(node), get::<Blobs>(node).lock());
    // Several systems change these components, so their deadlines are known only now.
    let due = [
        world.resource::<Clock>().next,
        get::<ConsensusNode>(node).0.deadline(),
        blobs.deadline(),
        get::<Members>(node).deadline(),
        get::<Branches>(node).deadline(),
        get::<Reporter>(node).deadline(),
        get::<Whispers>(node).deadline(),
        get::<Messages>(node).deadline(),
        get::<Expiry>(node).deadline(),
        get::<Comparison>(node).deadline(),
        get::<ViewState>(node).deadline(),
        shutdown.deadline(blobs.transfers.needed_until()),
    ];
    due.into_iter().min().filter(|_| !shutdown.done)
}
