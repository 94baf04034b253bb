//! Published Raft bugs, replayed with real nodes.
//!
//! Each story runs twice. With the bug, the room loses committed entries, which proves that the story can detect it.
//! Without the bug, the room keeps them.

use crate::stories::published;
use bevy_quorum::raft::Mutant;

fn assert_detects(mutant: Mutant, story: fn(Option<Mutant>) -> bool) {
    assert!(!story(Some(mutant)), "the story does not detect the mistake");
    assert!(story(None), "the story fails without the mistake");
}

#[test]
fn an_addition_and_a_removal_by_two_leaders_do_not_split_the_room() {
    assert_detects(
        Mutant::ChangeBeforeOwnTerm,
        published::an_addition_and_a_removal_by_two_leaders_do_not_split_the_room,
    );
}

#[test]
fn two_additions_by_two_leaders_do_not_split_the_room() {
    assert_detects(Mutant::ChangeBeforeOwnTerm, published::two_additions_by_two_leaders_do_not_split_the_room);
}

#[test]
fn two_removals_by_two_leaders_do_not_split_the_room() {
    assert_detects(Mutant::ChangeBeforeOwnTerm, published::two_removals_by_two_leaders_do_not_split_the_room);
}

#[test]
fn an_entry_of_an_earlier_term_is_not_committed_by_counting_replicas() {
    assert_detects(
        Mutant::CommitOlderTerms,
        published::an_entry_of_an_earlier_term_is_not_committed_by_counting_replicas,
    );
}
