//! One app's place at a party: its frames, its clock, its disk and its room's driver.

use crate::{
    link::in_process::Address,
    mutex::lock,
    raft::Moment,
    replicate::{DrivenByHand, Room},
    room::ManualDriver,
    storage::MemoryDisk,
};
use bevy_app::{App, AppLabel, PluginsState, SubApp};
use bevy_ecs::{prelude::*, schedule::SingleThreadedExecutor};
use bevy_time::{TimePlugin, TimeUpdateStrategy};
use std::{sync::MutexGuard, time::Duration};

pub(super) struct Seat {
    pub disk: MemoryDisk,
    pub address: Address,
    /// `None` once it is killed.
    pub app: Option<App>,
    pub room: Entity,
    pub witness: bool,
    frozen_until: Moment,
    /// Nothing runs until then, not even consensus.
    pub asleep_until: Moment,
    /// Outlives the room's entity until the node has left, as a real driver does.
    driver: Option<DrivenByHand>,
    /// The room that this one continues.
    former: Option<Entity>,
    next_frame: Moment,
    /// When the app's clock was last set. `None` if the game sets it itself.
    clock: Option<Moment>,
    /// When the driver's clock was right, and its speed since then.
    started: Moment,
    clock_percent: u32,
}

impl Seat {
    /// Starts an app in a room, and runs its first frame.
    pub fn new(mut app: App, room: Room, disk: MemoryDisk, address: Address, now: Moment, clock_percent: u32) -> Self {
        finish_plugins(&mut app);
        let mut strategy = app.world_mut().resource_mut::<TimeUpdateStrategy>();
        let clock = matches!(*strategy, TimeUpdateStrategy::Automatic).then(|| {
            *strategy = TimeUpdateStrategy::ManualDuration(Duration::ZERO);
            now
        });
        // On one thread, systems always run in the same order. Short frames are faster there, too.
        for (_, schedule) in app.world_mut().resource_mut::<Schedules>().iter_mut() {
            schedule.set_executor(SingleThreadedExecutor::new());
        }
        let (witness, room) = (room.is_witness(), app.world_mut().spawn(room).id());
        let driver = app.world().get::<DrivenByHand>(room).cloned();
        app.update();
        Self {
            disk,
            address,
            app: Some(app),
            room,
            witness,
            frozen_until: now,
            asleep_until: now,
            driver,
            former: None,
            next_frame: now,
            clock,
            started: now,
            clock_percent,
        }
    }

    pub fn is_in_room(&self) -> bool {
        self.app.as_ref().is_some_and(|app| app.world().get::<Room>(self.room).is_some())
    }

    pub fn driver(&self) -> Option<MutexGuard<'_, ManualDriver>> {
        self.driver.as_ref().map(|driver| lock(&driver.0))
    }

    /// Follows the app to a room that continues its current one.
    pub fn move_to(&mut self, room: Entity) {
        self.former = Some(std::mem::replace(&mut self.room, room));
        self.driver = self.app.as_ref().and_then(|app| app.world().get::<DrivenByHand>(room)).cloned();
    }

    /// Stops the app's frames. Unless it `is_hidden`, its driver takes that for one long frame.
    pub fn stop_frames(&mut self, until: Moment, is_hidden: bool) {
        self.frozen_until = until;
        self.driver().inspect(|driver| driver.set_hidden(is_hidden));
    }

    pub fn kill(&mut self) {
        self.disk.crash();
        (self.app, self.driver) = (None, None);
    }

    /// Returns when the next step is due.
    pub fn deadline(&self) -> Moment {
        let frame = self.app.as_ref().map(|_| self.next_frame.max(self.frozen_until));
        let step =
            self.driver().and_then(|driver| driver.deadline()).map(|due| self.scale(due, 100, self.clock_percent));
        step.into_iter().chain(frame).min().unwrap_or(Moment::NEVER).max(self.asleep_until)
    }

    /// Converts between the party's time and the driver's.
    fn scale(&self, time: Moment, factor: u32, divisor: u32) -> Moment {
        if factor == divisor || time <= self.started || time == Moment::NEVER {
            return time;
        }
        self.started + (time - self.started) * factor / divisor
    }

    /// Runs consensus, and a frame if one is due.
    pub fn step(&mut self, now: Moment, frame: Duration) {
        if now < self.asleep_until {
            return;
        }
        // The room that another one continues hands things over until it is left.
        if let Some(former) =
            self.app.as_ref().zip(self.former).and_then(|(app, it)| app.world().get::<DrivenByHand>(it))
        {
            lock(&former.0).step(self.scale(now, self.clock_percent, 100));
        }
        self.step_consensus(now);
        if self.next_frame <= now && self.frozen_until <= now {
            self.stop_frames(now, false);
            self.update(now);
            self.next_frame = now + frame;
            self.step_consensus(now);
        }
    }

    fn step_consensus(&mut self, now: Moment) {
        let now = self.scale(now, self.clock_percent, 100);
        if self.driver().is_some_and(|mut driver| driver.step(now).is_none()) && !self.is_in_room() {
            self.driver = None;
        }
    }

    fn update(&mut self, now: Moment) {
        let Some(app) = &mut self.app else { return };
        let Some(clock) = &mut self.clock else { return app.update() };
        let pass = |app: &mut App, time| *app.world_mut().resource_mut() = TimeUpdateStrategy::ManualDuration(time);
        pass(app, now - std::mem::replace(clock, now));
        app.update();
        // No time passes in frames that a test runs by itself.
        pass(app, Duration::ZERO);
    }
}

/// An empty sub-app that is never finished. Bevy refuses new plugins once all are, but a test may add some at any time.
#[derive(AppLabel, Clone, Debug, PartialEq, Eq, Hash)]
struct Unfinished;

/// Does what `App::run` does before the first frame, unless the game has.
fn finish_plugins(app: &mut App) {
    let state = app.plugins_state();
    app.insert_sub_app(Unfinished, SubApp::new());
    if !app.is_plugin_added::<TimePlugin>() {
        app.add_plugins(TimePlugin);
    }
    // A plugin that isn't ready, such as the renderer, would panic.
    if state == PluginsState::Ready {
        app.finish();
        app.cleanup();
        app.insert_sub_app(Unfinished, SubApp::new());
    } else if state == PluginsState::Adding {
        tracing::warn!(
            "no plugin of this game is finished, because one isn't ready; leave the renderer out of a party"
        );
    }
}
