//! Tells tools what the state machine does: the tail of the log, digests, and recordings.

use super::{Machine, Report};
use crate::{
    raft::{Applied, Digest},
    replicate::{
        inspect::{AskForDigest, LogTail},
        persistence::game_state::GameState,
        recording::{Event, Recorder},
    },
    state::{CommandInfo, Envelope, Portable, Reject},
};

/// Those who listen. Usually, nobody does.
#[derive(Default)]
pub(in crate::replicate) struct Taps {
    pub tail: Option<LogTail>,
    pub recorder: Option<Recorder>,
}

impl Machine {
    /// Passes on a command that has been carried out.
    pub(super) fn tap_command(&mut self, applied: &Applied, info: CommandInfo, result: &Result<(), Reject>) {
        self.taps.tail.iter_mut().for_each(|tail| tail.add(info, &applied.command.body, result));
        if let Some(recorder) = &self.taps.recorder {
            let Applied { index, term, time, command, rejection } = applied.clone();
            recorder.add(Event::Command {
                index,
                term,
                time,
                command,
                rejection,
                is_replayed: self.is_replayed(index),
            });
        }
    }

    /// Reports the hash of the state, if the last command has asked for it.
    pub(super) fn answer_digest(&mut self, applied: &Applied) {
        let asks = Envelope::read(&applied.command.body).is_some_and(|command| command.name == AskForDigest::NAME);
        if asks && applied.rejection.is_none() && !self.is_replayed(applied.index) {
            let state = self.state.store().seal();
            self.queue.push(Report::Digested(applied.index, Digest(*blake3::hash(&state).as_bytes())));
        }
    }

    /// Records the state. If it `is_jump`, it doesn't follow from the recorded commands.
    pub(super) fn record_state(&self, is_jump: bool) {
        let Some(recorder) = self.taps.recorder.as_ref().filter(|recorder| is_jump || recorder.wants_state()) else {
            return;
        };
        match (GameState { shared: self.state.store().clone(), ..GameState::default() }).seal() {
            Ok(state) => recorder.add(Event::State { index: self.applied, time: self.time, state, is_jump }),
            Err(error) => recorder.stop(&error),
        }
    }

    pub(super) fn record(&self, event: impl FnOnce() -> Event) {
        self.taps.recorder.iter().zip([event]).for_each(|(recorder, event)| recorder.add(event()));
    }
}
