//! Measures how quickly the window draws a board, for `benches/board`: moves the view by itself, prints the figures as
//! JSON lines, and exits.

pub mod pages;

use super::output::Output;
use crate::{board::Board, canvas::footprint::Footprint, editor::View};
use bevy::{
    ecs::schedule::{InternedScheduleLabel, ScheduleLabel, SingleThreadedExecutor},
    prelude::*,
    window::RequestRedraw,
};
use bevy_quorum::prelude::*;
use serde_json::json;
use std::{
    fs,
    time::{Duration, Instant},
};

/// The number of frames per movement.
const FRAMES: usize = 120;
/// The board is complete once no mesh has been built for this long.
const QUIET: Duration = Duration::from_secs(3);
/// How far the view moves each frame, in screen pixels. Halfway, it turns back.
const PAN_PX: Vec2 = Vec2::new(-6.0, -4.0);
/// The zoom before and after the movement, for each movement.
const MOVEMENTS: [(&str, f32, f32); 4] =
    [("pan at 100 %", 1.0, 1.0), ("pan at 10 %", 0.1, 0.1), ("zoom in", 0.1, 1.0), ("zoom out", 1.0, 0.1)];

pub struct MeasurePlugin;

impl Plugin for MeasurePlugin {
    fn build(&self, app: &mut App) {
        app.insert_resource(Measurement::new()).add_systems(First, (last_frame.pipe(measure), move_view).chain());
        work_on_main_thread(app);
    }
}

/// Lets the main thread do all of the app's work, so that its time can be told from that of the renderer.
fn work_on_main_thread(app: &mut App) {
    let schedules: [InternedScheduleLabel; 5] =
        [First.intern(), PreUpdate.intern(), Update.intern(), PostUpdate.intern(), Last.intern()];
    for schedule in schedules {
        app.edit_schedule(schedule, |schedule| _ = schedule.set_executor(SingleThreadedExecutor::new()));
    }
}

/// What a frame has cost.
struct Frame {
    main_thread: Duration,
    /// Includes the renderer's time.
    total: Duration,
    /// The meshes in sight, whether they were drawn or their pixels were cached. Each is one draw call.
    meshes: usize,
    triangles: usize,
    uploads: usize,
}

fn last_frame(
    (view, window, time): (Res<View>, Single<&Window>, Res<Time<Real>>),
    footprints: Query<&Footprint>,
    mut meshes: MessageReader<AssetEvent<Mesh>>,
    mut worked: Local<Duration>,
) -> Frame {
    let sight = Rect::from_corners(view.corner, view.to_board(window.size()));
    let in_sight = || footprints.iter().filter(|footprint| footprint.overlaps(sight));
    let before = std::mem::replace(&mut *worked, time_worked());
    Frame {
        main_thread: worked.saturating_sub(before),
        total: time.delta(),
        meshes: in_sight().count(),
        triangles: in_sight().map(|footprint| footprint.triangles).sum(),
        uploads: meshes.read().filter(|event| matches!(event, AssetEvent::Added { .. })).count(),
    }
}

#[derive(Resource)]
struct Measurement {
    started: Instant,
    /// When the first element had a mesh.
    visible: Option<Duration>,
    /// What had been received when the first element arrived. The history follows later.
    bytes_until_shown: Option<u64>,
    /// When the board last changed on screen.
    changed: Instant,
    /// The number of the movement. The first wait, for the board itself, comes before all of them.
    movement: Option<usize>,
    is_moving: bool,
    frames: Vec<Frame>,
}

fn move_view(measurement: Res<Measurement>, mut shown: ResMut<View>, mut redraw: MessageWriter<RequestRedraw>) {
    redraw.write(RequestRedraw);
    let Some((_, from, to)) = measurement.movement.map(|movement| MOVEMENTS[movement]) else { return };
    let frames = measurement.frames.len() as f32;
    let zoom = from * (to / from).powf(frames / FRAMES as f32);
    // The elements begin at the board's origin. Zooming keeps that corner in sight.
    let mut view = View { corner: Vec2::ZERO, zoom };
    if from == to {
        view.pan(PAN_PX * frames.min(FRAMES as f32 - frames));
    }
    shown.set_if_neq(view);
}

fn measure(
    In(frame): In<Frame>,
    mut measurement: ResMut<Measurement>,
    (board, output): (Res<Board>, Res<Output>),
    rooms: Query<(&Room, &RoomState)>,
    links: Query<&LinkStats>,
    mut exit: MessageWriter<AppExit>,
) {
    let now = Instant::now();
    let received_bytes: u64 = links.iter().map(|link| link.bytes_in).sum();
    if !board.is_empty() {
        measurement.bytes_until_shown.get_or_insert(received_bytes);
    }
    let is_open = |(room, state): (&Room, &RoomState)| {
        matches!(state, RoomState::Open) && room.is_caught_up() && room.status().applied == room.status().commit
    };
    if measurement.is_moving {
        measurement.frames.push(frame);
        if measurement.frames.len() == FRAMES {
            output.line(measurement.report());
            let next = measurement.movement.map_or(0, |movement| movement + 1);
            if next == MOVEMENTS.len() {
                exit.write(AppExit::Success);
                return;
            }
            (measurement.movement, measurement.is_moving, measurement.changed) = (Some(next), false, now);
            measurement.frames.clear();
        }
    } else if frame.uploads > 0 || !rooms.iter().any(is_open) {
        measurement.changed = now;
        // One mesh is the grid.
        measurement.visible = measurement.visible.or((frame.meshes > 1).then_some(now - measurement.started));
    } else if now - measurement.changed >= QUIET {
        if measurement.movement.is_none() {
            let report = json!({
                "elements": board.len(), "visible_ms": measurement.visible.map(|time| time.as_millis()),
                "complete_ms": (measurement.changed - measurement.started).as_millis(), "memory_mb": memory_mb(),
                "bytes_until_shown": measurement.bytes_until_shown,
                "received_bytes": received_bytes,
            });
            output.line(report.to_string());
            (measurement.movement, measurement.changed) = (Some(0), now);
        } else {
            measurement.is_moving = true;
        }
    }
}

impl Measurement {
    fn new() -> Self {
        let now = Instant::now();
        Self {
            started: now,
            visible: None,
            bytes_until_shown: None,
            changed: now,
            movement: None,
            is_moving: false,
            frames: Vec::new(),
        }
    }

    fn report(&self) -> String {
        let percentiles = |time: fn(&Frame) -> Duration| percentiles_ms(self.frames.iter().map(time).collect());
        json!({
            "movement": self.movement.map(|movement| MOVEMENTS[movement].0),
            "main_thread_ms": percentiles(|frame| frame.main_thread),
            "frame_ms": percentiles(|frame| frame.total),
            "meshes": self.frames.iter().map(|frame| frame.meshes).max(),
            "triangles": self.frames.iter().map(|frame| frame.triangles).max(),
            "uploads": self.frames.iter().map(|frame| frame.uploads).sum::<usize>(),
            "memory_mb": memory_mb(),
        })
        .to_string()
    }
}

fn percentiles_ms(mut times: Vec<Duration>) -> serde_json::Value {
    times.sort_unstable();
    let ms = |index: usize| times[index].as_micros() as f64 / 1e3;
    json!({ "p50": ms(times.len() / 2), "p95": ms(times.len() * 95 / 100), "max": ms(times.len() - 1) })
}

/// Returns how long this thread has been running on a processor. Other programs don't disturb this figure. Only Linux
/// tells.
fn time_worked() -> Duration {
    let statistics = fs::read_to_string("/proc/thread-self/schedstat").unwrap_or_default();
    let nanoseconds = statistics.split(' ').next().and_then(|time| time.parse().ok());
    Duration::from_nanos(nanoseconds.unwrap_or_default())
}

/// Returns how much memory this process uses. Only Linux tells.
fn memory_mb() -> Option<u64> {
    megabytes_in_status("self", "VmRSS:")
}

fn megabytes_in_status(process: &str, label: &str) -> Option<u64> {
    let status = fs::read_to_string(format!("/proc/{process}/status")).ok()?;
    let line = status.lines().find_map(|line| line.strip_prefix(label))?;
    Some(line.split_whitespace().next()?.parse::<u64>().ok()? / 1024)
}
