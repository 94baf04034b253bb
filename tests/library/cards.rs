//! Two processes play `examples/cards.rs`.

use crate::{console::Console, program::program};
use std::{path::Path, process::Command};

fn start(folder: &Path, arguments: &[&str]) -> Console {
    Console::start(Command::new(program("cards")).args(arguments).current_dir(folder))
}

fn link(player: &Console) -> String {
    player.after("cards NAME ").trim_matches('\'').to_owned()
}

/// Waits for the next round, and returns its prize and the player's cards.
#[track_caller]
fn round(player: &Console) -> (u64, String) {
    let line = player.after("The prize is ");
    let (prize, cards) = line.split_once(". Type one of your cards: ").unwrap();
    (prize.parse().unwrap(), cards.to_owned())
}

#[test]
fn a_duel_waits_for_its_killed_host_who_returns_and_plays_a_rematch() {
    let folder = tempfile::tempdir().unwrap();
    let ada = start(folder.path(), &["ada"]);
    let bob = start(folder.path(), &["bob", &link(&ada)]);
    let link = link(&bob);
    ada.after("\"bob\" sits down");
    start(folder.path(), &["cleo", &link]).after("full");

    ada.type_in("start");
    let ((prize, _), _) = (round(&ada), round(&bob));
    ada.type_in("3");
    bob.type_in("1");
    assert_eq!(bob.after("\"ada\" played "), format!("3 and has {prize} points"));
    let (second, _) = round(&bob);

    drop(ada);
    bob.after("the connection is lost");
    // This bid waits for Ada.
    bob.type_in("3");

    let ada = start(folder.path(), &["ada", &link]);
    bob.after("\"ada\" is back");
    ada.after("\"ada\" is back");
    ada.type_in("2");
    assert_eq!(ada.after("\"bob\" played "), format!("3 and has {second} points"));
    assert_eq!([round(&ada).1, round(&bob).1], ["[1]", "[2]"]);
    ada.type_in("1");
    bob.type_in("2");

    bob.after("Type `start`");
    bob.type_in("start");
    let (prize, cards) = round(&ada);
    assert_eq!([cards, round(&bob).1], ["[1, 2, 3]"; 2]);

    ada.type_in("2");
    bob.type_in("2");
    let winner = ada.after("The toss goes to ");
    assert!(winner.ends_with(&format!("has {prize} points")) && winner == bob.after("The toss goes to "), "{winner}");
}
