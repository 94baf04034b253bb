//! Two processes play `examples/cards.rs`.

use crate::program::program;
use std::{
    io::{BufRead, BufReader, Write},
    path::Path,
    process::{Child, Command, Stdio},
    sync::mpsc::{Receiver, channel},
    thread,
    time::Duration,
};

/// Only a failing test waits this long.
const TIMEOUT: Duration = Duration::from_secs(90);

/// A running game. Dropping it kills the process.
struct Player {
    child: Child,
    lines: Receiver<String>,
}

impl Player {
    fn start(folder: &Path, arguments: &[&str]) -> Self {
        let (output, input) = std::io::pipe().unwrap();
        let mut command = Command::new(program("cards"));
        command.args(arguments).current_dir(folder).stdin(Stdio::piped());
        let child = command.stdout(input.try_clone().unwrap()).stderr(input).spawn().unwrap();
        let (name, (sender, lines)) = (arguments[0].to_owned(), channel());
        let printed = BufReader::new(output).lines().map_while(Result::ok);
        thread::spawn(move || {
            printed.inspect(|line| println!("{name}: {line}")).try_for_each(|line| sender.send(line))
        });
        Self { child, lines }
    }

    /// Waits for a line that contains `start` and returns the rest of it.
    #[track_caller]
    fn after(&self, start: &str) -> String {
        loop {
            if let Some((_, rest)) = self.lines.recv_timeout(TIMEOUT).expect(start).split_once(start) {
                return rest.to_owned();
            }
        }
    }

    fn link(&self) -> String {
        self.after("cards NAME ").trim_matches('\'').to_owned()
    }

    fn type_in(&self, line: &str) {
        writeln!(self.child.stdin.as_ref().unwrap(), "{line}").unwrap();
    }

    /// Waits for the next round, and returns its prize and the player's cards.
    #[track_caller]
    fn round(&self) -> (u64, String) {
        let line = self.after("The prize is ");
        let (prize, cards) = line.split_once(". Type one of your cards: ").unwrap();
        (prize.parse().unwrap(), cards.to_owned())
    }
}

impl Drop for Player {
    fn drop(&mut self) {
        let _ = self.child.kill().and_then(|()| self.child.wait());
    }
}

#[test]
fn a_duel_goes_on_when_its_host_is_killed_and_the_host_returns_for_a_rematch() {
    let folder = tempfile::tempdir().unwrap();
    let ada = Player::start(folder.path(), &["ada"]);
    let bob = Player::start(folder.path(), &["bob", &ada.link()]);
    let link = bob.link();
    ada.after("\"bob\" sits down");
    Player::start(folder.path(), &["cleo", &link]).after("full");

    ada.type_in("start");
    let ((prize, _), _) = (ada.round(), bob.round());
    ada.type_in("3");
    bob.type_in("1");
    assert_eq!(bob.after("\"ada\" played "), format!("3 and has {prize} points"));
    let (second, _) = bob.round();

    drop(ada);
    bob.type_in("3");
    bob.after("\"bob\" has bid");

    let ada = Player::start(folder.path(), &["ada", &link]);
    bob.after("\"ada\" is back");
    ada.after("\"ada\" is back");
    ada.type_in("2");
    assert_eq!(ada.after("\"bob\" played "), format!("3 and has {second} points"));
    assert_eq!([ada.round().1, bob.round().1], ["[1]", "[2]"]);
    ada.type_in("1");
    bob.type_in("2");

    bob.after("Type `start`");
    bob.type_in("start");
    assert_eq!([ada.round().1, bob.round().1], ["[1, 2, 3]"; 2]);
}
