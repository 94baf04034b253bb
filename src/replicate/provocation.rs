//! Makes mistakes in a game's handlers show in tests.

use crate::{
    raft::{LogIndex, NodeId},
    state::{CommandInfo, Envelope, Reject},
};
use bevy_ecs::prelude::*;
use std::{collections::VecDeque, fmt};

/// The number of commands that are remembered.
const RECENT_MAX: usize = 8;

/// How a test treats an app.
#[derive(Resource, Default)]
pub(crate) struct Provocation {
    /// Whether the room's state is restored from its bytes after every command.
    pub restores_always: bool,
}

/// The last commands that an app has carried out, for messages about failures.
#[derive(Default)]
pub(crate) struct RecentCommands(VecDeque<RecentCommand>);

struct RecentCommand {
    name: String,
    author: NodeId,
    index: LogIndex,
    rejection: Option<Reject>,
}

impl RecentCommands {
    pub fn record(&mut self, body: &[u8], info: CommandInfo, result: &Result<(), Reject>) {
        if self.0.len() == RECENT_MAX {
            self.0.pop_front();
        }
        let name = Envelope::read(body).map_or("?", |envelope| envelope.name).to_owned();
        let rejection = result.as_ref().err().cloned();
        self.0.push_back(RecentCommand { name, author: info.author, index: info.index, rejection });
    }
}

impl fmt::Debug for RecentCommands {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let commands = self.0.iter().map(|RecentCommand { name, author, index, rejection }| {
            let rejected = rejection.as_ref().map(|reason| format!(", rejected: {reason}")).unwrap_or_default();
            format!("{name} by {author} at {index}{rejected}")
        });
        f.write_str(&commands.collect::<Vec<_>>().join("; "))
    }
}
