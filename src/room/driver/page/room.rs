//! A page's room.

use crate::{
    raft::{Moment, PRIORITY_DEFAULT},
    room::{ConsensusWorld, Shared},
};
use std::{cell::RefCell, sync::Arc};

/// The priority of a node whose page is hidden: it leads only while no other node can.
const PRIORITY_HIDDEN: u8 = PRIORITY_DEFAULT / 4;

/// The room, shared by the page's task and its event listeners.
pub(super) struct PageRoom {
    world: RefCell<ConsensusWorld>,
    shared: Arc<Shared>,
}

impl PageRoom {
    pub fn new(world: ConsensusWorld, shared: Arc<Shared>) -> Self {
        Self { world: RefCell::new(world), shared }
    }

    pub fn now(&self) -> Moment {
        self.shared.now()
    }

    pub fn step(&self) -> Option<Moment> {
        self.world.borrow_mut().step(self.now())
    }

    /// Adjusts the node's priority to the page's visibility.
    pub fn set_visible(&self, visible: bool) {
        self.shared.set_hidden(!visible);
        self.world.borrow_mut().limit_priority(if visible { u8::MAX } else { PRIORITY_HIDDEN });
        #[cfg(feature = "webrtc")]
        if !visible {
            self.world.borrow_mut().note_hidden_page();
        }
    }

    #[cfg(feature = "webrtc")]
    pub fn has_unsaved_work(&self) -> bool {
        self.world.borrow().has_unsaved_work()
    }

    /// Leaves because the page is closing. Everything that can still be sent is sent before this returns.
    pub fn leave(&self) {
        let now = self.now();
        self.world.borrow_mut().leave(now);
        self.step();
    }
}
