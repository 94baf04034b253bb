//! Wakes a sleeping window from another thread.

use bevy::{
    prelude::*,
    winit::{EventLoopProxy, EventLoopProxyWrapper, WinitUserEvent},
};
use std::{
    sync::Arc,
    task::{Wake, Waker},
};

/// Wakes a sleeping window.
struct WindowWaker(EventLoopProxy<WinitUserEvent>);

impl Wake for WindowWaker {
    fn wake(self: Arc<Self>) {
        // Fails only when the event loop has ended.
        let _ = self.0.send_event(WinitUserEvent::WakeUp);
    }
}

/// Returns a waker that makes the window draw a frame.
pub fn waker(app: &App) -> Waker {
    let proxy = app.world().resource::<EventLoopProxyWrapper>();
    Waker::from(Arc::new(WindowWaker((**proxy).clone())))
}
