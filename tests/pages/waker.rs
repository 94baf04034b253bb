//! An app that sleeps until its waker is called.

use super::show::show;
use bevy::{
    a11y::AccessibilityPlugin,
    input::InputPlugin,
    prelude::*,
    winit::{EventLoopProxy, EventLoopProxyWrapper, UpdateMode, WinitPlugin, WinitSettings, WinitUserEvent},
};
use bevy_quorum::prelude::AppWaker;
use std::{sync::Arc, task::Wake, time::Duration};

/// Longer than any test waits.
const SLEEP: Duration = Duration::from_secs(3600);

/// Calls the waker in every frame and shows the number of frames.
pub fn wake_in_every_frame() {
    let window = Window { canvas: Some("#board".into()), ..default() };
    let mut app = App::new();
    app.add_plugins((
        TaskPoolPlugin::default(),
        AccessibilityPlugin,
        InputPlugin,
        WindowPlugin { primary_window: Some(window), ..default() },
        WinitPlugin::default(),
    ));
    let mode = UpdateMode::reactive_low_power(SLEEP);
    let proxy = (**app.world().resource::<EventLoopProxyWrapper>()).clone();
    app.insert_resource(WinitSettings { focused_mode: mode, unfocused_mode: mode })
        .insert_resource(AppWaker::new(Arc::new(EventLoopWaker(proxy)).into()))
        .add_systems(Update, count_and_wake)
        .run();
}

fn count_and_wake(waker: Res<AppWaker>, mut frames: Local<u32>) {
    *frames += 1;
    show("frames", *frames);
    waker.wake();
}

struct EventLoopWaker(EventLoopProxy<WinitUserEvent>);

impl Wake for EventLoopWaker {
    fn wake(self: Arc<Self>) {
        self.0.send_event(WinitUserEvent::WakeUp).unwrap();
    }
}
