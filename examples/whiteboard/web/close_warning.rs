//! Makes the browser ask before the page is closed if something would be lost, or wouldn't reach the others.
//!
//! The library also asks while the board's server lacks this person's work, whatever the browser stores.

use crate::{
    board::{Board, may_draw},
    editor::{Writing, majority::StoredIn, saving::has_own_work},
    platform::browser::{address::window, events::listen},
};
use bevy::prelude::*;
use bevy_quorum::{prelude::*, saved::SaveStatus};
use std::sync::{
    Arc,
    atomic::{AtomicBool, Ordering},
};
use web_sys::BeforeUnloadEvent;

pub struct CloseWarningPlugin;

/// Whether the browser should ask.
#[derive(Resource, Clone, Default)]
struct ShouldAsk(Arc<AtomicBool>);

impl Plugin for CloseWarningPlugin {
    fn build(&self, app: &mut App) {
        let should_ask = ShouldAsk::default();
        ask_before_unload(should_ask.clone());
        app.insert_resource(should_ask).add_systems(PostUpdate, update);
    }
}

/// Asks if there are unsaved changes, or if this tab may have the only copy of the board.
fn update(
    rooms: Query<(&Room, Option<&SaveStatus>)>,
    board: Res<Board>,
    writing: Option<Res<Writing>>,
    stored: Res<StoredIn>,
    should_ask: Res<ShouldAsk>,
) {
    let would_lose = |(room, saving): (&Room, Option<&SaveStatus>)| {
        let status = room.status();
        let is_at_server = saving.copied().is_some_and(has_own_work);
        // People who are away lack what was drawn without them.
        let is_only_copy = status.peers.is_empty() && may_draw(room) && !board.is_empty() && !is_at_server;
        status.pending > 0 || is_only_copy && matches!(*stored, StoredIn::Tab)
    };
    let is_typing = writing.is_some_and(|writing| writing.0.as_ref().is_some_and(|draft| draft.is_unsaved()));
    should_ask.0.store(is_typing || rooms.iter().any(would_lose), Ordering::Relaxed);
}

fn ask_before_unload(should_ask: ShouldAsk) {
    let Ok(window) = window() else { return };
    listen(&window, "beforeunload", move |event: BeforeUnloadEvent| {
        if should_ask.0.load(Ordering::Relaxed) {
            event.prevent_default();
            // Older browsers only ask if this is set, and show their own text.
            event.set_return_value("");
        }
    });
}
