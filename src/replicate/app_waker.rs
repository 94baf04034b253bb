//! Wakes a sleeping app.

use bevy_ecs::prelude::*;
use std::task::Waker;

/// A resource that wakes an app which draws frames only in response to input, such as one with
/// `WinitSettings::desktop_app`. Games that draw continuously don't need it.
///
/// Insert this resource before spawning rooms. The rooms then wake the app whenever there are commands to apply or a
/// new status to show. After a change of leader, they wait a quarter of a second, because the election is usually over
/// by then.
///
/// This example wakes a Bevy window through its event loop:
///
/// ```no_run
/// use bevy::{
///     prelude::*,
///     winit::{EventLoopProxy, EventLoopProxyWrapper, UpdateMode, WinitSettings, WinitUserEvent},
/// };
/// use bevy_quorum::prelude::*;
/// use std::{sync::Arc, task::Wake, time::Duration};
///
/// struct Window(EventLoopProxy<WinitUserEvent>);
///
/// impl Wake for Window {
///     fn wake(self: Arc<Self>) {
///         let _ = self.0.send_event(WinitUserEvent::WakeUp);
///     }
/// }
///
/// let sleepy = UpdateMode::reactive_low_power(Duration::from_secs(5));
/// let mut app = App::new();
/// app.add_plugins((DefaultPlugins, QuorumPlugins))
///     .insert_resource(WinitSettings { focused_mode: sleepy, unfocused_mode: sleepy });
/// let window = (**app.world().resource::<EventLoopProxyWrapper>()).clone();
/// app.insert_resource(AppWaker::new(Arc::new(Window(window)).into()));
/// ```
#[derive(Resource, Clone, Debug)]
pub struct AppWaker(Waker);

impl AppWaker {
    /// Creates a waker for the app.
    ///
    /// In a browser, it wakes the app only after the current frame: winit 0.30 ignores events sent to its event loop
    /// during a frame until something else wakes it.
    #[must_use]
    pub fn new(waker: Waker) -> Self {
        #[cfg(target_arch = "wasm32")]
        let waker = after_frame::delay(waker);
        Self(waker)
    }

    /// Wakes the app.
    pub fn wake(&self) {
        self.0.wake_by_ref();
    }

    pub(super) fn waker(&self) -> &Waker {
        &self.0
    }
}

/// Delays a wake-up until the current frame is over.
#[cfg(target_arch = "wasm32")]
mod after_frame {
    use std::{
        sync::{
            Arc,
            atomic::{AtomicBool, Ordering},
        },
        task::{Wake, Waker},
    };

    pub fn delay(app: Waker) -> Waker {
        Arc::new(AfterFrame { app, scheduled: AtomicBool::new(false) }).into()
    }

    struct AfterFrame {
        app: Waker,
        /// Whether a wake-up is already scheduled.
        scheduled: AtomicBool,
    }

    impl Wake for AfterFrame {
        fn wake(self: Arc<Self>) {
            self.wake_by_ref();
        }

        fn wake_by_ref(self: &Arc<Self>) {
            if self.scheduled.swap(true, Ordering::AcqRel) {
                return;
            }
            let waker = self.clone();
            wasm_bindgen_futures::spawn_local(async move {
                waker.scheduled.store(false, Ordering::Release);
                waker.app.wake_by_ref();
            });
        }
    }
}
