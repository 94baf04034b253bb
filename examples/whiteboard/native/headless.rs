//! Runs a full peer without a window. It sleeps until something arrives.

use super::saving;
use crate::{
    editor::{Notice, NoticePlugin},
    platform::log,
};
use bevy::{
    app::{PluginsState, ScheduleRunnerPlugin},
    ecs::schedule::SingleThreadedExecutor,
    prelude::*,
};
use bevy_quorum::prelude::{AppWaker, Room};
use std::{
    sync::{Arc, Condvar, Mutex, PoisonError},
    task::Wake,
    time::{Duration, Instant},
};

/// The minimum time between two updates.
const UPDATE_INTERVAL_MIN: Duration = Duration::from_millis(5);
/// It grows with the room, because each update looks at every peer, and each peer causes updates.
const UPDATE_INTERVAL_PER_PEER: Duration = Duration::from_millis(1);
/// The maximum time between two updates.
const UPDATE_INTERVAL_MAX: Duration = Duration::from_millis(50);
/// It grows up to this while nothing wakes the app.
const IDLE_INTERVAL: Duration = Duration::from_millis(500);

pub struct HeadlessPlugin;

impl Plugin for HeadlessPlugin {
    fn build(&self, app: &mut App) {
        let alarm = Arc::<Alarm>::default();
        app.add_plugins((log::quiet(), MinimalPlugins.build().disable::<ScheduleRunnerPlugin>()))
            .insert_resource(AppWaker::new(alarm.clone().into()))
            .add_plugins(NoticePlugin)
            .add_systems(Last, (print_notice, saving::print_problems))
            .set_runner(move |app| run(app, &alarm));
    }
}

/// Says on standard error why something can't be drawn. There are no panels that could. A large file can be refused
/// thousands of times for the same reason.
fn print_notice(mut notice: ResMut<Notice>, mut last: Local<Option<String>>) {
    if let Some((reason, _)) = notice.text.take()
        && last.as_ref() != Some(&reason)
    {
        eprintln!("whiteboard: {reason}");
        *last = Some(reason);
    }
}

fn run(mut app: App, alarm: &Alarm) -> AppExit {
    while app.plugins_state() == PluginsState::Adding {
        bevy::tasks::tick_global_task_pools_on_main_thread();
    }
    app.finish();
    app.cleanup();
    // Handing these small systems to other threads takes longer than running them.
    for (_, schedule) in app.world_mut().resource_mut::<Schedules>().iter_mut() {
        schedule.set_executor(SingleThreadedExecutor::new());
    }
    let (mut woken, mut rooms) = (Instant::now(), app.world_mut().query::<&Room>());
    loop {
        let started = Instant::now();
        app.update();
        if let Some(exit) = app.should_exit() {
            return saving::check_after_exit(app.world_mut(), exit);
        }
        let peers: u32 = rooms.iter(app.world()).map(|room| room.status().peers.len() as u32).sum();
        let pause = (UPDATE_INTERVAL_PER_PEER * peers).clamp(UPDATE_INTERVAL_MIN, UPDATE_INTERVAL_MAX);
        std::thread::sleep(pause.saturating_sub(started.elapsed()));
        let interval = (woken.elapsed() / 3).clamp(UPDATE_INTERVAL_MAX, IDLE_INTERVAL);
        if alarm.wait(interval.saturating_sub(started.elapsed())) {
            woken = Instant::now();
        }
    }
}

/// Wakes the update loop.
#[derive(Default)]
struct Alarm {
    is_set: Mutex<bool>,
    changed: Condvar,
}

impl Alarm {
    /// Waits until the alarm is set, or until the timeout. Returns immediately if it has been set since the last wait.
    /// Returns whether it was set.
    fn wait(&self, timeout: Duration) -> bool {
        let is_set = self.is_set.lock().unwrap_or_else(PoisonError::into_inner);
        let waited = self.changed.wait_timeout_while(is_set, timeout, |is_set| !*is_set);
        std::mem::take(&mut *waited.unwrap_or_else(PoisonError::into_inner).0)
    }
}

impl Wake for Alarm {
    fn wake(self: Arc<Self>) {
        *self.is_set.lock().unwrap_or_else(PoisonError::into_inner) = true;
        self.changed.notify_one();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn waiting_for_an_alarm_that_is_already_set_returns_immediately() {
        let alarm = Arc::<Alarm>::default();
        alarm.clone().wake();
        let started = Instant::now();
        alarm.wait(Duration::from_secs(60));
        assert!(started.elapsed() < Duration::from_secs(60));
    }
}
