//! Stored rooms that get the rule later.

use crate::lab::*;
use std::{cell::Cell, rc::Rc};

/// Returns a lab whose apps start with the rule that is in the cell.
pub fn strict(seed: u64, config: Config) -> (Lab, Rc<Cell<Option<GoOn>>>) {
    let rule = Rc::new(Cell::new(None));
    let read = rule.clone();
    (Lab::with(seed, config, move |room| read.get().into_iter().fold(room, Room::go_on)), rule)
}

#[test]
fn what_a_guest_did_before_the_rule_arrives_once() {
    for (seed, config) in (0..6).flat_map(|seed| [(seed, Config::default()), (seed, compacting())]) {
        let (mut lab, rule) = strict(seed, config);
        let [owner, guest] = lab.gather();
        lab.write(guest, [1]);
        lab.wait(1);
        lab.leave(owner);
        lab.write(guest, 2..=60);
        lab.wait(3);
        lab.kill(guest);
        rule.set(Some(board()));
        lab.restart(owner);
        lab.write(owner, [61]);
        lab.until(3, |lab| lab.numbers(owner) == [1, 61]);
        lab.restart(guest);
        lab.write(guest, [62]);
        assert_eq!(sorted(lab.meet()), Vec::from_iter(1..=62));
        assert!(
            lab.room(guest).goes_on() && lab.room(guest).copies().is_empty() && lab.room(owner).copies().is_empty()
        );
    }
}

#[test]
fn an_editor_cannot_give_a_room_the_rule() {
    let (mut lab, rule) = strict(1, Config::default());
    let [owner, editor] = lab.gather();
    [owner, editor].into_iter().for_each(|player| lab.kill(player));
    rule.set(Some(board()));
    lab.restart(editor);
    lab.wait(30);
    assert!(!lab.room(editor).goes_on());
}

#[test]
fn an_owner_who_introduces_the_rule_goes_on_without_her_absent_guest() {
    let (mut lab, rule) = strict(2, Config::default());
    let [owner, guest] = lab.gather();
    [owner, guest].into_iter().for_each(|player| lab.kill(player));
    rule.set(Some(board()));
    lab.restart(owner);
    lab.write(owner, [1]);
    lab.until(5, |lab| lab.numbers(owner) == [1]);
    assert!(lab.room(owner).goes_on());

    rule.set(None);
    lab.restart(guest);
    assert_eq!(lab.meet(), [1]);
}

#[test]
fn an_owner_changes_the_rule() {
    let (mut lab, rule) = strict(3, Config::default());
    rule.set(Some(arena()));
    let [owner, guest, other] = lab.gather();
    lab.leave(owner);
    rule.set(Some(board()));
    lab.restart(owner);
    lab.wait(5);
    [owner, guest, other].into_iter().for_each(|player| lab.kill(player));
    rule.set(None);
    lab.restart(guest);
    lab.write(guest, [1]);
    assert_eq!(lab.meet(), [1]);
}
