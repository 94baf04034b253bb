//! Page events: the page is hidden, shown, frozen, closed, or restored from the browser's cache.

use super::room::PageRoom;
use std::{rc::Rc, task::Waker};
use wasm_bindgen::{JsCast, prelude::Closure};
use web_sys::{Document, Event, EventTarget, PageTransitionEvent, VisibilityState, Window};

/// Event listeners, removed on drop.
pub(super) struct PageEvents {
    listeners: Vec<(EventTarget, &'static str, Closure<dyn FnMut(Event)>)>,
}

impl PageEvents {
    /// Passes the page's events on to its room. `waker` wakes the room's driver.
    pub fn listen(room: &Rc<PageRoom>, waker: Waker) -> Self {
        let mut events = Self { listeners: Vec::new() };
        let Some(window) = web_sys::window() else { return events };
        let Some(document) = window.document() else { return events };
        room.set_visible(is_visible(&document));
        events.follow_visibility(room, &document, &waker);
        events.leave_on_close(room, &window);
        #[cfg(feature = "webrtc")]
        events.warn_if_unsaved(room, &window);
        events
    }

    fn follow_visibility(&mut self, room: &Rc<PageRoom>, document: &Document, waker: &Waker) {
        for (event, visible) in [("visibilitychange", None), ("freeze", Some(false)), ("resume", None)] {
            let (room, page, waker) = (Rc::downgrade(room), document.clone(), waker.clone());
            self.add(document, event, move |_| {
                if let Some(room) = room.upgrade() {
                    room.set_visible(visible.unwrap_or_else(|| is_visible(&page)));
                    waker.wake_by_ref();
                }
            });
        }
    }

    fn leave_on_close(&mut self, room: &Rc<PageRoom>, window: &Window) {
        let (room, page) = (Rc::downgrade(room), window.clone());
        self.add(window, "pagehide", move |_| {
            if let Some(room) = room.upgrade() {
                room.leave();
                reload_if_restored(&page);
            }
        });
    }

    #[cfg(feature = "webrtc")]
    fn warn_if_unsaved(&mut self, room: &Rc<PageRoom>, window: &Window) {
        let room = Rc::downgrade(room);
        self.add(window, "beforeunload", move |event| {
            if room.upgrade().is_some_and(|room| room.has_unsaved_work()) {
                event.prevent_default();
            }
        });
    }

    fn add(&mut self, target: &EventTarget, event: &'static str, handler: impl FnMut(Event) + 'static) {
        let listener = Closure::new(handler);
        if target.add_event_listener_with_callback(event, listener.as_ref().unchecked_ref()).is_ok() {
            self.listeners.push((target.clone(), event, listener));
        }
    }
}

impl Drop for PageEvents {
    fn drop(&mut self) {
        for (target, event, listener) in &self.listeners {
            let _ = target.remove_event_listener_with_callback(event, listener.as_ref().unchecked_ref());
        }
    }
}

/// Reloads the page if the browser restores it from its cache: it has left its room, and its links are gone. This
/// listener must outlive the room, which may have ended by then.
fn reload_if_restored(window: &Window) {
    let location = window.location();
    let reload = Closure::once_into_js(move |event: Event| {
        if event.dyn_ref::<PageTransitionEvent>().is_some_and(PageTransitionEvent::persisted) {
            drop(location.reload());
        }
    });
    // This can fail only if the page is gone.
    let _ = window.add_event_listener_with_callback("pageshow", reload.unchecked_ref());
}

fn is_visible(document: &Document) -> bool {
    document.visibility_state() != VisibilityState::Hidden
}
