//! Draws on a whiteboard as a member, and follows its broadcast with many light watchers. Each has its own connection,
//! and checks every signature itself. One process does both, so that one clock times the strokes.
//!
//! Prints `ready` once all watchers have the board, and draws until SIGTERM. Then it prints a line of JSON.

use bevy::prelude::*;
use bevy_quorum::{
    feed::{Event, Reader, WatchLink},
    prelude::*,
    replay::Rerun,
    replicate::ArchivedCommand,
};
use bevy_quorum_whiteboard::{AddStroke, Board, BoardPlugin, ElementId, Stroke};
use clap::Parser;
use futures::{StreamExt, stream::FuturesUnordered};
use std::{
    collections::BTreeMap,
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering::Relaxed},
    },
    thread,
    time::{Duration, Instant},
};

const STROKE_INTERVAL: Duration = Duration::from_millis(50);
/// The watchers arrive within this time.
const ARRIVAL: Duration = Duration::from_secs(2);

/// The number of watchers that have the board, and the index at which they stop.
static READY: AtomicUsize = AtomicUsize::new(0);
static LAST: AtomicU64 = AtomicU64::new(u64::MAX);

#[derive(Parser)]
struct Options {
    invitation: String,
    link: WatchLink,
    watchers: usize,
}

/// What one watcher has verified, and when.
#[derive(Default)]
struct Seen {
    commands: Vec<(Instant, ArchivedCommand)>,
    /// A hash of the commands.
    log: blake3::Hasher,
}

fn main() -> Result {
    let (Options { invitation, link, watchers }, stops) = (Options::parse(), Arc::<AtomicBool>::default());
    signal_hook::flag::register(signal_hook::consts::SIGTERM, stops.clone())?;
    let audience = thread::spawn(move || {
        let all = (0..watchers).map(|number| watch(link.clone(), ARRIVAL * number as u32 / watchers as u32));
        futures::executor::block_on(all.collect::<FuturesUnordered<_>>().collect::<Vec<Seen>>())
    });
    let mut app = App::new();
    app.add_plugins((QuorumPlugins, BoardPlugin)).world_mut().spawn(Room::join(invitation));
    run_until(&mut app, |room| Ok(room.is_caught_up() && READY.load(Relaxed) == watchers))?;
    println!("ready");
    let (start, bytes_before, mut drawn) = (Instant::now(), link_bytes(&mut app), Vec::new());
    run_until(&mut app, |room| {
        while start.elapsed() >= STROKE_INTERVAL * drawn.len() as u32 {
            room.propose(&stroke(drawn.len())?)?;
            drawn.push(Instant::now());
        }
        Ok(stops.load(Relaxed))
    })?;
    let link_bytes = link_bytes(&mut app).saturating_sub(bytes_before);
    run_until(&mut app, |room| {
        if room.status().pending == 0 {
            LAST.fetch_min(room.status().applied.0, Relaxed);
        }
        Ok(audience.is_finished())
    })?;
    let seen = audience.join().map_err(|_| "a watcher has panicked")?;
    let delays = delays(&seen, &drawn);
    let delay_ms = [50, 95, 100].map(|percent| delays[(delays.len() - 1) * percent / 100].as_millis() as u64);
    let (strokes, digests) = (drawn.len(), digests(&seen)?);
    println!(
        "{}",
        serde_json::json!({ "strokes": strokes, "digests": digests, "delay_ms": delay_ms, "link_bytes": link_bytes })
    );
    Ok(())
}

async fn watch(link: WatchLink, arrival: Duration) -> Seen {
    futures_timer::Delay::new(arrival).await;
    let (mut reader, mut seen, mut is_ready) = (Reader::new(link), Seen::default(), false);
    loop {
        let Ok(news) = reader.next().await else { continue };
        for event in news.events {
            let Event::Command(applied) = event else { panic!("a run has to end before the board's first snapshot") };
            seen.log
                .update(&applied.index.0.to_le_bytes())
                .update(&applied.command.author.0.to_le_bytes())
                .update(&applied.command.body);
            seen.commands.extend(ArchivedCommand::of(applied).map(|command| (Instant::now(), command)));
        }
        if news.applied >= news.commit && !std::mem::replace(&mut is_ready, true) {
            READY.fetch_add(1, Relaxed);
        }
        if news.applied.0 >= LAST.load(Relaxed) {
            return seen;
        }
    }
}

fn run_until(app: &mut App, mut is_done: impl FnMut(&Room) -> Result<bool>) -> Result {
    let mut rooms = app.world_mut().query::<&Room>();
    loop {
        thread::sleep(Duration::from_millis(10));
        app.update();
        if is_done(rooms.single(app.world())?)? {
            return Ok(());
        }
    }
}

/// Returns the bytes that this member has exchanged with the others.
fn link_bytes(app: &mut App) -> u64 {
    app.world_mut().query::<&LinkStats>().iter(app.world()).map(|link| link.bytes_in + link.bytes_out).sum()
}

fn stroke(number: usize) -> Result<AddStroke> {
    let (left, top) = ((number % 20 * 60) as f32, (number / 20 * 24) as f32);
    let points = (0..50).map(|step| (left + step as f32, top + ((step + number) as f32 * 0.4).sin() * 9.0));
    Ok(AddStroke {
        id: ElementId(number as u64 + 1),
        continued: false,
        stroke: Stroke::new([25, 113, 194], 2.0, points)?,
        opacity: 100,
    })
}

/// Returns how long each stroke has taken to each watcher, in ascending order.
fn delays(seen: &[Seen], drawn: &[Instant]) -> Vec<Duration> {
    let delay = |(at, command): &(Instant, ArchivedCommand)| {
        Some(*at - *drawn.get(command.open::<AddStroke>()?.id.0 as usize - 1)?)
    };
    let mut delays: Vec<Duration> = seen.iter().flat_map(|seen| &seen.commands).filter_map(delay).collect();
    delays.sort_unstable();
    delays
}

/// Counts the watchers by the digest of their board. Equal logs give equal boards, so each is carried out only once.
fn digests(seen: &[Seen]) -> Result<BTreeMap<String, usize>> {
    let (mut logs, mut digests) = (BTreeMap::<[u8; 32], Vec<&Seen>>::new(), BTreeMap::new());
    seen.iter().for_each(|seen| logs.entry(seen.log.finalize().into()).or_default().push(seen));
    for watchers in logs.into_values() {
        let mut rerun = Rerun::new(|app| _ = app.add_plugins(BoardPlugin))?;
        for (_, command) in &watchers[0].commands {
            rerun.carry_out(command)?;
        }
        while rerun.show_more()? {}
        *digests.entry(rerun.world_mut().resource::<Board>().digest().to_string()).or_default() += watchers.len();
    }
    Ok(digests)
}
