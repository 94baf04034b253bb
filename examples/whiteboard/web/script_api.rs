//! Functions for scripts on the page. They also work while the page is hidden and doesn't draw frames.

use crate::{
    app::status_json::{Blobs, BoardSummary, StatusLine},
    board::{AddStroke, ElementId},
    formats::draw_file,
    platform::browser::address::window,
};
use bevy::prelude::*;
use bevy_quorum::{prelude::*, raft::NotAccepted};
use js_sys::{Object, Reflect};
use wasm_bindgen::{JsCast, JsValue, prelude::Closure};

/// Publishes `whiteboard.draw` and `whiteboard.status` for the current room.
///
/// `draw` takes the JSON of a stroke file and returns the number of proposed commands. `status` returns the
/// `--status-json` line for the current state of consensus, but without strokes, digest and blobs, which are updated
/// only in frames.
pub fn publish(rooms: Query<(Entity, &Room)>, mut published: Local<Option<Entity>>) {
    let newest = rooms.iter().filter_map(|(entity, room)| Some((entity, room.handle()?))).last();
    let Some((entity, room)) = newest.filter(|(entity, _)| *published != Some(*entity)) else { return };
    *published = Some(entity);
    let status = room.clone();
    let draw = Closure::<dyn Fn(String) -> Result<usize, JsValue>>::new(move |json: String| {
        draw(&room, &json).map_err(|reason| js_sys::Error::new(&reason).into())
    });
    let status = Closure::<dyn Fn() -> String>::new(move || {
        StatusLine::new(&status.status(), BoardSummary::default(), Blobs::default()).json()
    });
    let whiteboard = Object::new();
    let set = |name: &str, function: JsValue| Reflect::set(&whiteboard, &name.into(), &function);
    let all_set = set("draw", draw.into_js_value()).and_then(|_| set("status", status.into_js_value()));
    if let (Ok(window), Ok(_)) = (window(), all_set) {
        let _ = Reflect::set(window.unchecked_ref(), &"whiteboard".into(), &whiteboard);
    }
}

fn draw(room: &RoomHandle, json: &str) -> Result<usize, String> {
    if room.status().permission == Some(Permission::Viewer) {
        return Err(NotAccepted::ViewOnly.to_string());
    }
    let strokes = draw_file::parse(json.as_bytes()).map_err(|error| error.to_string())?;
    let mut proposed = 0;
    for add in strokes.iter().flat_map(|stroke| AddStroke::all_of(ElementId::random(), stroke, 100)) {
        room.propose(&add).map_err(|error| error.to_string())?;
        proposed += 1;
    }
    Ok(proposed)
}
