//! Opens rooms that only the host has, through a slow line to the host's own program.

use crate::{game, joining, player::Player, slow_line};
use bevy_quorum::prelude::*;
use bevy_quorum_test_support::{console::Console, program::profile_folder};
use std::{
    path::Path,
    process::Command,
    time::{Duration, Instant},
};

const STROKES: usize = 1_000;
const THINGS: usize = 50_000;
const PAUSE: Duration = Duration::from_secs(3);

pub fn measure() {
    let [saves, pages] = [0; 2].map(|_| tempfile::tempdir().expect("a temporary folder can be created"));
    write_state(pages.path());
    let mut command = Command::new(profile_folder().join("host"));
    command.args(["--listen", "127.0.0.1:0", "--saves"]).arg(saves.path()).arg("--pages").arg(pages.path());
    let host = Console::start(command.env("RUST_LOG", "warn"));
    let address = host.after("serving: http://").trim_end_matches('/').parse().expect("the host prints its address");
    let line = slow_line::to(address).expect("a port is free");
    let open = || Room::open(format!("ws://{line}")).saved();

    let board = put_to_sleep(open(), STROKES, game::draw_strokes);
    wake("1,000 strokes", &board, STROKES);
    let world = put_to_sleep(open().config(game::short_log()), THINGS, game::add_things);
    let ours = wake("50,000 things", &world, THINGS);

    let start = Instant::now();
    let bytes = run(Command::new("curl").args(["--fail", "--noproxy", "*", &format!("http://{line}/state.bin")])).len();
    let time = start.elapsed();
    println!("curl for their {} kB: {time:.2?}; curl ÷ ours is {:.2}", bytes / 1_000, time.div_duration_f64(ours));
}

fn write_state(pages: &Path) {
    let file = pages.join("state.bin");
    std::fs::write(&file, joining::state_of(THINGS)).expect("the folder is writable");
    std::fs::write(&file, run(Command::new("gzip").arg("--stdout").arg(&file))).expect("the folder is writable");
    std::fs::write(pages.join("index.html"), "").expect("the folder is writable");
}

fn run(command: &mut Command) -> Vec<u8> {
    let output = command.output().expect("curl and gzip are installed");
    assert!(output.status.success(), "{command:?} fails");
    output.stdout
}

/// Returns the room's link.
fn put_to_sleep(room: Room, count: usize, fill: fn(&Room, usize)) -> String {
    let mut owner = Player::enter(room);
    owner.wait_for_things(0);
    fill(owner.room(), count);
    owner.run_for(PAUSE);
    owner.wait_until_saved();
    let link = owner.link();
    owner.leave();
    owner.run_for(PAUSE);
    link
}

fn wake(what: &str, link: &str, count: usize) -> Duration {
    let mut visitor = Player::enter(Room::join(link).saved());
    let opening = visitor.wait_for_things(count);
    visitor.wait_until_saved();
    game::draw_strokes(visitor.room(), 1);
    let saving = visitor.wait_for_things(count + 1) + visitor.wait_until_saved();
    println!("opening {what} at the host: {opening:.2?}; a change is saved after {saving:.1?}");
    opening
}
