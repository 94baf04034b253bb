//! Ends the app on SIGINT and SIGTERM, so that it leaves the room properly and the other peers don't have to time out.

use bevy::prelude::*;
use bevy_quorum::prelude::AppWaker;
use signal_hook::{
    consts::{SIGINT, SIGTERM},
    flag,
};
use std::{
    io,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    thread,
    time::Duration,
};

/// How often a thread checks whether a signal has arrived.
const CHECK_INTERVAL: Duration = Duration::from_millis(200);

/// Ends the app on the first signal. A second one ends the process immediately.
pub struct QuitPlugin;

#[derive(Resource)]
struct Requested(Arc<AtomicBool>);

impl Plugin for QuitPlugin {
    fn build(&self, app: &mut App) {
        let requested = Arc::<AtomicBool>::default();
        if let Err(error) = listen(&requested) {
            warn!("can't listen for signals: {error}");
        }
        app.insert_resource(Requested(requested)).add_systems(Startup, wake_on_signal).add_systems(Update, quit);
    }
}

fn listen(requested: &Arc<AtomicBool>) -> io::Result<()> {
    for signal in [SIGINT, SIGTERM] {
        // Registered first, so that it reads the flag before the next handler sets it.
        flag::register_conditional_shutdown(signal, 128 + signal, requested.clone())?;
        flag::register(signal, requested.clone())?;
    }
    Ok(())
}

/// Wakes the window when a signal arrives, because an idle window sleeps.
fn wake_on_signal(requested: Res<Requested>, waker: Option<Res<AppWaker>>) -> Result {
    let (Some(waker), requested) = (waker.map(|waker| waker.clone()), requested.0.clone()) else { return Ok(()) };
    thread::Builder::new().name("signals".into()).spawn(move || {
        loop {
            thread::sleep(CHECK_INTERVAL);
            if requested.load(Ordering::Relaxed) {
                waker.wake();
            }
        }
    })?;
    Ok(())
}

fn quit(requested: Res<Requested>, mut exit: MessageWriter<AppExit>) {
    if requested.0.load(Ordering::Relaxed) {
        exit.write(AppExit::Success);
    }
}
