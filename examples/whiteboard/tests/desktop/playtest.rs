//! A playtest of the arena, with real windows.

use crate::support::{TIMEOUT, VirtualScreen, eventually, program};
use std::{
    io::{BufRead, BufReader},
    process::{Child, Command, Stdio},
    sync::mpsc::channel,
    thread,
    time::Instant,
};

/// A pixel of the red button in the supervisor's window, which is in the screen's corner.
const KILL_THE_LEADER: [u32; 2] = [14, 22];
const BUTTON_COLOR: [u8; 3] = [170, 40, 55];
const WALL_COLOR: [u8; 3] = [112, 118, 255];

/// Dropping it kills the supervisor, which ends the players.
struct Playtest(Child);

impl Drop for Playtest {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

pub fn the_fight_goes_on_when_the_leader_is_killed_with_its_button() {
    let screen = VirtualScreen::start();
    let mut arena = Command::new(program("arena"));
    arena
        .env("DISPLAY", screen.display())
        .env("QUORUM_PLAYERS", "3")
        .env("RUST_LOG", "error,arena=debug,controls=trace");
    let mut playtest = Playtest(arena.stderr(Stdio::piped()).spawn().unwrap());
    let (errors, (sender, lines)) = (BufReader::new(playtest.0.stderr.take().unwrap()), channel());
    thread::spawn(move || errors.lines().map_while(Result::ok).try_for_each(|line| sender.send(line)));
    let mut seen = Vec::new();
    let mut wait_for = |text: &str| {
        let end = Instant::now() + 2 * TIMEOUT;
        loop {
            let line = lines.recv_timeout(end - Instant::now()).unwrap_or_else(|_| panic!("no {text:?} in {seen:#?}"));
            seen.push(line.clone());
            if let Some((_, rest)) = line.split_once(text) {
                return rest.to_owned();
            }
        }
    };
    let xdotool = |arguments: &str| {
        Command::new("xdotool").env("DISPLAY", screen.display()).args(arguments.split(' ')).output().unwrap().stdout
    };
    let click = |name: &str, wait_for: &mut dyn FnMut(&str) -> String| {
        xdotool(&format!("mousemove {}", wait_for(&format!("{name} is shown at "))));
        wait_for(&format!("{name} is hovered"));
        xdotool("click 1");
    };
    let is_near = |pixel: &image::Rgb<u8>, color: [u8; 3]| pixel.0.iter().zip(color).all(|(a, b)| a.abs_diff(b) < 9);

    wait_for("The players are in the room");
    wait_for(" hits ");
    let has_arena = |picture: &image::RgbImage, [left, top]: [u32; 2]| {
        (top..top + 450).filter(|y| is_near(picture.get_pixel(left + 300, *y), WALL_COLOR)).count() >= 2
    };
    let is_ready = |picture: &image::RgbImage| {
        is_near(picture.get_pixel(KILL_THE_LEADER[0], KILL_THE_LEADER[1]), BUTTON_COLOR)
            && [[404, 0], [1_002, 0], [404, 480]].into_iter().all(|tile| has_arena(picture, tile))
    };
    eventually(|| Some(screen.picture()).filter(is_ready)).expect("the supervisor and three arenas side by side");
    assert!((1..=3).all(|player| !xdotool(&format!("search --name Player.{player}.*Arena")).is_empty()));

    click("Kill the leader", &mut wait_for);
    wait_for("(the leader) is killed");
    wait_for(" leads in term ");
    (0..4).for_each(|_| _ = wait_for(" hits "));
    click("Split the players", &mut wait_for);
    wait_for(" is on branch ");
    click("Join the groups", &mut wait_for);
    wait_for("The groups are joined");
    click("Compare states", &mut wait_for);
    wait_for("2 of 2 players have");
}
