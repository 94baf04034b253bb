//! Whether the room is saved. That isn't in the log, because it has to hold on all branches: stores, heads and peers pass it on.

use super::{Saver, Saving, status::Coverage};
use crate::{
    migrate::former_room::FormerRoom,
    raft::{Moment, Node, Term},
    room::branches::Shelf,
    saved::{Forward, Launcher, Pass, Switch},
    wire::{self, Invitation, Notice, WHISPER_BYTES_MAX},
};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, time::Duration};

/// How often a notice is repeated, because it may be lost.
const NOTICE_INTERVAL: Duration = Duration::from_secs(1);

/// What the app has chosen before its room starts.
#[derive(Clone, Default)]
pub(crate) struct SavingOptions {
    /// Whether a room that exists already is saved without its owner's word.
    pub includes_old_rooms: bool,
    pub has_durable_store: bool,
    pub launcher: Option<Launcher>,
}

pub(crate) enum SavingRequest {
    Turn { is_on: bool },
    Token(String),
}

/// What the store keeps.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Notes {
    pub switch: Switch,
    /// Whether a host has ever offered to save this room. Until then, a server that doesn't answer is no problem.
    pub was_offered: bool,
    /// The last time that saving was off and the host had no world.
    pub emptied_at: Switch,
    token: Option<String>,
    /// Those under whose names the host may have a world or a lock, the latest first.
    pub invitations: Vec<Invitation>,
    /// An owner's forward for each former name. This and the next field follow the other notes, and a store may end before them.
    #[serde(skip)]
    pub forwards: BTreeMap<[u8; 32], Forward>,
    /// Whether this player has left the room, or has failed to save, with work that the host lacks.
    #[serde(skip)]
    pub has_unsaved_work: bool,
}

impl Notes {
    fn encode(&self) -> Vec<u8> {
        wire::encode(&(self, &self.forwards, self.has_unsaved_work)).expect("numbers and text always encode")
    }

    fn decode(bytes: &[u8]) -> Option<Self> {
        let (notes, rest): (Self, _) = wire::decode_front(bytes)?;
        let (forwards, has_unsaved_work) =
            if rest.is_empty() { (BTreeMap::new(), false) } else { wire::decode_prefix(rest)? };
        Some(Self { forwards, has_unsaved_work, ..notes })
    }
}

/// What a leader tells its followers. They answer if they know better.
#[derive(Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
struct Word {
    switch: Switch,
    /// The pass for the invitations of this epoch.
    pass: Option<Pass>,
    epoch: u32,
    coverage: Option<Coverage>,
    /// Whether a follower is about to go, and its work isn't saved yet.
    is_urgent: bool,
}

pub(super) struct Setting {
    pub notes: Notes,
    stored: Notes,
    includes_old_rooms: bool,
    /// The pass for the present name, from a peer or a head.
    pub pass: Option<Pass>,
    /// Whether the page has been hidden since the last step.
    pub is_page_hidden: bool,
    said: Word,
    leaders_word: Word,
    next_notice: Moment,
}

impl Setting {
    pub fn open(options: &SavingOptions, node: &Node, shelf: &Shelf) -> Option<Self> {
        let stored: Notes = shelf.saving().map_or(Some(Notes::default()), |bytes| Notes::decode(bytes))?;
        // A room leaves its first term as soon as it runs. One of the first release returns to it when it is upgraded.
        let is_upgraded = node.snapshot().is_some_and(|snapshot| FormerRoom::open(&snapshot.state).is_some());
        let is_new = node.term() == Term(1) && node.is_sole_voter() && !is_upgraded;
        let switch = stored.switch.max(Switch::default().turned(is_new || options.includes_old_rooms));
        let notes = Notes { switch, ..stored.clone() };
        Some(Self {
            notes,
            stored,
            includes_old_rooms: options.includes_old_rooms,
            pass: None,
            is_page_hidden: false,
            said: Word::default(),
            leaders_word: Word::default(),
            next_notice: Moment::ZERO,
        })
    }

    /// A room that has begun at a server without saving counts as old if that server ever offers it.
    pub fn note_no_offer(&mut self) {
        if !self.includes_old_rooms {
            self.notes.switch = Switch::default();
        }
    }

    pub fn learn(&mut self, switch: Switch, pass: Option<Pass>) {
        self.notes.switch = self.notes.switch.max(switch);
        self.pass = pass.or(self.pass);
    }
}

impl Saver {
    #[cfg(target_arch = "wasm32")]
    pub fn note_hidden_page(&mut self) {
        self.setting.is_page_hidden = true;
        self.next_review = Moment::ZERO;
    }

    pub fn handle(&mut self, request: SavingRequest) {
        let notes = &mut self.setting.notes;
        match request {
            SavingRequest::Turn { is_on } => notes.switch = notes.switch.turned(is_on),
            SavingRequest::Token(token) => notes.token = Some(token),
        }
        self.failure = None;
        self.next_review = Moment::ZERO;
    }
}

impl Saving<'_, '_, '_> {
    pub(super) fn switch(&self) -> Switch {
        self.saver.setting.notes.switch
    }

    pub(super) fn pass(&self) -> Option<Pass> {
        let Saver { setting, names, .. } = &*self.saver;
        setting.notes.token.as_ref().map(|token| Pass::new(token, names.present.keys.name)).or(setting.pass)
    }

    /// Returns whether they have changed.
    pub(super) fn store_notes(&mut self) -> bool {
        if !self.switch().is_on() && self.has_uploaded_all() {
            self.saver.setting.notes.emptied_at = self.switch();
        }
        let Saver { setting, names, .. } = &mut *self.saver;
        // The store of a room that was never saved stays as it is.
        if setting.notes.switch.max(setting.stored.switch) == Switch::default() {
            return false;
        }
        if setting.notes.switch.is_on() && setting.notes.was_offered {
            // Only members get the next invitation, and a friend may stay away for weeks.
            self.room.node.0.set_session_idle(Duration::MAX);
        }
        setting.notes.invitations = names.all().map(|name| name.keys.invitation.clone()).collect();
        setting.notes.forwards.retain(|name, _| names.former.iter().any(|former| former.keys.name.0 == *name));
        let has_changed = setting.notes != setting.stored;
        if has_changed {
            setting.stored = setting.notes.clone();
            self.room.branches.shelf.set_saving(setting.notes.encode().into());
        }
        has_changed
    }

    pub(super) fn hear_peers(&mut self) {
        for (from, _, notice) in self.room.notices.0.iter().filter(|(_, permission, _)| permission.may_edit()) {
            let Notice::Saving(bytes) = notice else { continue };
            let Ok(word) = wire::decode::<Word>(bytes, WHISPER_BYTES_MAX) else { continue };
            // The sender has reached a host.
            if !std::mem::replace(&mut self.saver.setting.notes.was_offered, true) {
                self.saver.failure = None;
            }
            let has_same_name = word.epoch == self.saver.names.present.keys.invitation.epoch;
            self.saver.setting.learn(word.switch, word.pass.filter(|_| has_same_name));
            if word.is_urgent && self.leads() {
                self.saver.uploads.pace.hurry();
            }
            if self.node().leader() == Some(*from) {
                // A follower's listing is from its start.
                let has_deleted = !self.switch().is_on() && word.coverage.is_some_and(|it| it.until.is_some());
                self.saver.names.present.is_stale |= has_deleted && !self.has_uploaded_all();
                let before = std::mem::replace(&mut self.saver.setting.leaders_word, word);
                // The leader may be a newcomer, who doesn't know the former names.
                if before.coverage.is_some_and(Coverage::suggests_restore)
                    && !word.coverage.is_some_and(Coverage::suggests_restore)
                {
                    self.saver.names.doubt_former_names();
                }
                self.saver.status.hear_leader(self.now, word.coverage);
            }
        }
    }

    /// Returns when a leader repeats its word.
    pub(super) fn next_notice(&self) -> Option<Moment> {
        let has_peers = self.leads() && self.room.sessions.lock().linked().next().is_some();
        has_peers.then_some(self.saver.setting.next_notice)
    }

    pub(super) fn tell_peers(&mut self) {
        let invitation = &self.saver.names.present.keys.invitation;
        if !self.saver.setting.notes.was_offered
            || self.switch() == Switch::default()
            || !invitation.permission().may_edit()
        {
            return;
        }
        let coverage = self.leads().then(|| self.own_coverage());
        let is_urgent = self.room.shutdown.is_uploading;
        let word = Word { switch: self.switch(), pass: self.pass(), epoch: invitation.epoch, coverage, is_urgent };
        let setting = &mut self.saver.setting;
        if std::mem::replace(&mut setting.said, word) == word && self.now < setting.next_notice {
            return;
        }
        setting.next_notice = self.now + NOTICE_INTERVAL;
        let leaders = setting.leaders_word;
        let knows_better = word.switch > leaders.switch || (word.pass.is_some() && leaders.pass.is_none());
        let payload = Notice::Saving(wire::encode(&word).expect("numbers always encode").into()).payload();
        let mut sessions = self.room.sessions.lock();
        let is_receiver =
            |peer: &_| self.leads() || ((knows_better || is_urgent) && self.node().leader() == Some(*peer));
        for peer in Vec::from_iter(sessions.linked().filter(is_receiver)) {
            let _ = sessions.send(peer, payload.clone());
        }
    }
}
