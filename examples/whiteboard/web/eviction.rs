//! Warns if the browser may delete this person's boards.

use crate::{
    board::Board,
    editor::{Notice, Open, saving::has_own_work},
    platform::{browser::storage::is_persistent, job::Job},
    recent::MayBeDeleted,
};
use bevy::prelude::*;
use bevy_quorum::{prelude::*, saved::SaveStatus};
use std::time::Duration;

/// After this time, somebody who draws alone has something to lose.
const WARN_AFTER: Duration = Duration::from_secs(600);

/// The room has asked the browser to keep its data, and the person may answer that at any time.
pub fn warn(
    (open, board, time, room): (Res<Open>, Res<Board>, Res<Time<Real>>, Single<&Room>),
    (mut may_be_deleted, mut notice, waker): (ResMut<MayBeDeleted>, ResMut<Notice>, Option<Res<AppWaker>>),
    (mut job, mut has_warned): (Local<Job<(bool, bool)>>, Local<bool>),
    save_status: Query<&SaveStatus>,
) {
    let is_alone = room.status().voters.len() + room.status().learners.len() == 1;
    let is_only_copy = is_alone && !board.is_empty() && !save_status.iter().copied().any(has_own_work);
    let is_due = is_only_copy && time.elapsed() > WARN_AFTER && !std::mem::replace(&mut *has_warned, true);
    if is_due || open.is_added() || open.is_changed() && *open == Open::Boards {
        job.start(waker.as_deref(), async move { (is_persistent().await.is_truthy(), is_due) });
    }
    if let Some((is_persistent, is_due)) = job.take() {
        may_be_deleted.0 = !is_persistent;
        if is_due && !is_persistent {
            notice.show(MayBeDeleted::WARNING);
        }
    }
}
