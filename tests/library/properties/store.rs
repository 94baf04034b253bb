//! An in-memory store that accepts only the writes that a real one would.

use bevy_quorum::raft::{Durable, LogIndex, Write};

/// Applies a write.
///
/// # Panics
/// Panics if the write contradicts the ones before it.
pub fn write(disk: &mut Durable, write: Write) {
    if let Some(ballot) = write.ballot {
        let before = disk.ballot;
        let follows =
            ballot.term > before.term || (ballot.term == before.term && before.vote.is_none_or(|_| before == ballot));
        assert!(follows, "{ballot:?} after {before:?}");
        disk.ballot = ballot;
    }
    if let Some(from) = write.truncate_from {
        assert!(from > disk.commit, "entries from {from} on are dropped, but the commit index is {}", disk.commit);
        disk.log.retain(|entry| entry.index < from);
    }
    if let Some(snapshot) = write.snapshot {
        assert!(snapshot.position.index > snapshot_index(disk), "an older snapshot replaces a newer one");
        disk.snapshot = Some(snapshot);
    }
    if let Some(base) = write.compact {
        assert!(base.index > disk.base.index, "the log is already compacted up to {}", disk.base.index);
        disk.log.retain(|entry| entry.index > base.index);
        disk.base = base;
    }
    for entry in &write.entries {
        let last = disk.log.last().map_or(disk.base, |last| last.position());
        assert!(entry.index == last.index.next() && entry.term >= last.term, "{entry:?} after {last:?}");
        disk.log.push(entry.clone());
    }
    if let Some(commit) = write.commit {
        assert!(
            (disk.commit..=last_index(disk)).contains(&commit),
            "the commit index moves to {commit}, out of bounds"
        );
        disk.commit = commit;
    }
    let order = [disk.base.index, snapshot_index(disk), disk.commit];
    assert!(order.is_sorted(), "base, snapshot, commit index: {order:?}");
    if let Some(session) = write.session {
        assert!(disk.session < Some(session), "session {session} after {:?}", disk.session);
        disk.session = Some(session);
    }
    for (serial, body) in write.outbox_put {
        assert!(serial > disk.last_serial, "serial {serial} is reused");
        disk.last_serial = serial;
        disk.outbox.insert(serial, body);
    }
    if let Some(settled) = write.outbox_settled {
        disk.outbox.retain(|serial, _| *serial > settled);
    }
}

/// Returns the log's last index.
pub fn last_index(disk: &Durable) -> LogIndex {
    disk.log.last().map_or(disk.base.index, |entry| entry.index)
}

fn snapshot_index(disk: &Durable) -> LogIndex {
    disk.snapshot.as_ref().map_or(LogIndex(0), |snapshot| snapshot.position.index)
}
