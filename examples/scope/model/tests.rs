//! Runs, stories and links, without a window. `tests/browser/scope.test.mjs` clicks through them.
#![allow(clippy::unwrap_used)]

use super::{link::Link, *};
use bevy_quorum::{playtest::Check, raft::Mutant};
use std::time::Duration;

fn session(source: Source, bug: Option<Mutant>) -> Session {
    catch_failures();
    Session::new(source, bug)
}

fn free(nodes: u64, seed: u64) -> Session {
    session(Source::Free(Setup { nodes, seed, is_textbook: false }, Vec::new()), None)
}

fn transcript(session: &Session) -> String {
    let told = session.run.frames.iter().filter(|frame| !frame.is_routine).take(200);
    told.map(|frame| format!("{:?} {}\n", frame.time, frame.sentence)).collect()
}

#[test]
fn each_story_is_told_to_its_end() {
    for (source, story) in (0..).map(Source::Story).zip(&STORIES) {
        let told = session(source, None);
        assert!(told.chapters.iter().all(|it| !it.text.contains("bug")), "{}:\n{}", story.title, transcript(&told));
        assert!(told.chapters.is_sorted_by(|one, next| one.last_step < next.last_step), "{}", story.title);
    }
}

#[test]
fn a_follower_that_commits_before_its_leader_says_why() {
    let frames = session(Source::Story(0), None).run.frames;
    let is_ahead = |frame: &&Frame| frame.nodes[1..].iter().any(|node| node.commit > frame.nodes[0].commit);
    let sentence = &frames.iter().find(is_ahead).unwrap().sentence;
    assert!(sentence.contains("knows that both it and S1 have stored entry 2"), "{sentence}");
    assert!(sentence.contains("Unlike in the paper") && !sentence.contains("the commit index"), "{sentence}");
}

#[test]
fn the_returning_node_really_gets_the_snapshot() {
    let told = transcript(&session(Source::Story(4), None));
    assert!(told.contains("S3 receives a piece of a snapshot from S1, so it") && told.contains("installs"), "{told}");
}

#[test]
fn every_story_can_be_told_with_every_bug_and_its_own_breaks_a_guarantee() {
    let mut unbroken = Vec::new();
    for (source, story) in (0..).map(Source::Story).zip(&STORIES) {
        let breaks = |bug: &Mutant| {
            let mut session = session(source.clone(), Some(*bug));
            while let Some(stop) = session.next_stop() {
                assert!(session.go_to(stop), "{} with {bug:?}", story.title);
            }
            session.verdict().and_then(Check::of).is_some()
        };
        let breaking: Vec<Mutant> = Mutant::ALL.iter().copied().filter(breaks).collect();
        unbroken.extend((!breaking.contains(&story.bug)).then_some((story.title, breaking)));
    }
    assert_eq!(unbroken, [], "only these bugs break the stories");
}

#[test]
fn a_sentence_gives_the_reason_from_the_trace() {
    let mut session = session(Source::Story(0), None);
    session.go_to(session.run.frames.len() - 1);
    session.act(Act::TimeOut(3));
    session.go_to(session.step + 30);
    let expected = "S2 receives a pre-vote request from S3, so it would not vote for S3 because it hears from a leader";
    assert!(transcript(&session).contains(expected), "{}", transcript(&session));
}

#[test]
fn no_meddling_breaks_a_guarantee_and_each_link_opens_the_same_step() {
    for seed in 0..40_u64 {
        let (mut session, mut dice) = (free(3 + seed % 5, seed), bevy_quorum::playtest::Cluster::of(1).seed(seed));
        for _ in 0..40 {
            session.go_to((session.step + dice.roll(40) as usize).saturating_sub(8));
            let (a, b, id) = (dice.roll(9), dice.roll(9), session.frame().flights.first().map_or(0, |it| it.id));
            let nodes = [Act::Crash(a), Act::Restart(a), Act::TimeOut(a), Act::Remove(a), Act::Propose(a), Act::Add];
            let acts = [&nodes[..], &[Act::Cut(a, b), Act::Mend(a, b), Act::Drop(id), Act::Delay(id)]].concat();
            let before = session.run.frames[..=session.step].to_vec();
            session.act(acts[dice.roll(10) as usize]);
            assert!(session.run.frames.starts_with(&before), "seed {seed}: the past has changed");
            assert_eq!(session.run.verdict, None, "seed {seed}: {}", session.link());
        }
        let opened = Session::from_link(&format!("https://a.example/scope/{}.\n", session.link()));
        assert_eq!((&opened.notice, opened.frame()), (&None, session.frame()), "seed {seed}");
    }
}

#[test]
fn a_damaged_or_foreign_link_says_what_is_wrong() {
    let (link, notice) = (free(3, 1).link(), |text: &str| Session::from_link(text).notice.unwrap());
    for end in 5..link.len() {
        let changed =
            format!("{}{}{}", &link[..end], if &link[end..=end] == "A" { 'B' } else { 'A' }, &link[end + 1..]);
        assert!([&link[..end], &changed].iter().all(|text| notice(text).contains("cut off or changed")), "{changed}");
    }
    assert!(["", "#q6.AAAA", "#é", &"s1.A".repeat(9_000)].iter().all(|text| notice(text).contains("isn't a link")));
    let setup = |nodes| Setup { nodes, seed: 0, is_textbook: false };
    for (source, bug, step) in [
        (Source::Story(8), None, 0),
        (Source::Story(0), Some("Unheard".into()), 0),
        (Source::Story(0), None, 9),
        (Source::Free(setup(u64::MAX), vec![]), None, 0),
        (Source::Free(setup(3), vec![(u32::MAX, Act::Add)]), None, u32::MAX),
    ] {
        assert!(notice(&Link { source, bug, step, time: Duration::ZERO }.write()).contains("another version"));
    }
}

#[test]
fn a_failing_seed_opens_at_its_verdict_and_cannot_be_changed() {
    let mut session = session(Source::Story(0), Some(Mutant::VoteForAnyLog));
    session.search = Some(0);
    while session.search.is_some() {
        session.continue_search();
    }
    assert!(session.verdict().is_some() && Session::from_link(&session.link()).verdict() == session.verdict());
    session.step_by(-1, true);
    session.act(Act::Crash(1));
    assert!(session.verdict().is_none() && session.notice.unwrap().contains("can't be changed"));
}
