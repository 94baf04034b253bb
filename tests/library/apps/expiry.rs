//! Commands with a time limit take effect in time or not at all.

use crate::coins::*;
use bevy_quorum::{playtest::Party, prelude::*};

#[test]
fn shots_from_an_outage_do_not_land_later() {
    let mut party = Party::new(7, coins).over(internet(0));
    let [_, _, cleo] = party.gather();
    party.run_for(secs(3));
    cut_off(&party, cleo);
    for shot in 0..60 {
        party.room(cleo).propose_within(ms(300), &Mint(1)).unwrap();
        if shot == 30 {
            mint(&party, cleo, 7);
        }
        party.run_for(ms(500));
    }
    party.network().heal();
    party.run_for(secs(5));
    party.room(cleo).propose_within(ms(300), &Mint(2)).unwrap();
    assert_eq!(party.agree(worths), [7, 2]);
    let expired = outcomes(&mut party, cleo).into_iter().filter(|outcome| *outcome == Outcome::Expired);
    assert_eq!((expired.count(), outcomes(&mut party, cleo).len()), (60, 62));
}

#[test]
fn each_outcome_tells_the_truth_on_a_bad_line() {
    for seed in 0..4 {
        let mut party = Party::new(seed, coins).over(internet(100));
        let [_, bob, _] = party.gather();
        for shot in 0..100 {
            party.room(bob).propose_within(ms(30 + shot * 3), &Mint(1)).unwrap();
            if shot == 50 {
                party.kill_leader().filter(|leader| *leader != bob).unwrap();
            }
            party.run_for(ms(40));
        }
        let (landed, outcomes) = (party.agree(worths).len(), outcomes(&mut party, bob));
        let expired = outcomes.iter().filter(|outcome| **outcome == Outcome::Expired).count();
        let committed = outcomes.iter().filter(|outcome| matches!(outcome, Outcome::Committed(_))).count();
        assert_eq!((committed, committed + expired), (landed, 100), "seed {seed}");
        assert!(landed > 0 && expired > 0, "seed {seed}: {landed} landed");
    }
}

#[test]
fn a_restart_does_not_renew_the_limit() {
    let mut party = Party::new(7, coins);
    let [_, _, cleo] = party.gather();
    party.run_for(secs(3));
    cut_off(&party, cleo);
    party.room(cleo).propose_within(secs(2), &Mint(1)).unwrap();
    mint(&party, cleo, 7);
    party.run_for(ms(100));
    party.kill(cleo);
    party.run_for(secs(20));
    party.network().heal();
    party.restart(cleo);
    party.run_for(secs(5));
    assert_eq!(party.agree(worths), [7]);
}
