//! Which story detects each mistake.

use crate::stories::{install, reads, rooms, rules, sessions};
use bevy_quorum::raft::Mutant;

/// Returns whether a story ends as it should, with or without a mistake.
pub type Story = fn(Option<Mutant>) -> bool;

/// What detects a mistake.
pub enum Killer {
    /// A check of the simulator, in one of the first few worlds.
    Worlds,
    /// The story with this name.
    Story(&'static str, Story),
}

macro_rules! stories {
    ($($mutant:ident: $module:ident::$name:ident,)*) => {
        &[$((Mutant::$mutant, stringify!($name), $module::$name)),*]
    };
}

/// The mistakes that the simulator finds only by luck. It has to find all the others.
const STORIES: &[(Mutant, &str, Story)] = stories! {
    CountVotesTwice: rules::a_duplicated_vote_counts_once,
    CountLateAnswers: rules::a_vote_of_an_earlier_term_does_not_count,
    PreVoteResetsTimer: rules::granting_a_pre_vote_does_not_reset_the_election_timeout,
    DropLatePreVotes: rules::a_pre_vote_for_an_old_term_is_answered_with_the_current_one,
    VoteByOwnConfiguration: rules::a_promoted_learner_votes_before_it_learns_of_its_promotion,
    LeftOutNeverCampaigns: rules::a_node_that_an_uncommitted_change_removes_still_campaigns,
    NoEntryWhenElected: rules::a_new_leader_appends_an_entry_of_its_own_term,
    CommitUnverified: rules::a_follower_commits_only_what_the_append_verifies,
    AcknowledgeUnverified: rules::an_acknowledgement_covers_no_more_than_the_append_proved,
    ChangeWhilePending: rules::a_change_waits_until_the_last_one_is_committed,
    DropPartnerBeforeOwnTerm: rooms::a_new_leader_keeps_its_partner_until_it_commits_in_its_own_term,
    LeadWithoutQuorum: rules::a_leader_that_nobody_answers_steps_down,
    AppendWithoutEnd: rooms::a_leader_without_a_majority_appends_no_more_than_its_limit,
    AcceptForgotten: sessions::commands_of_an_unknown_session_are_not_appended,
    FirstComesFirst: sessions::a_session_starts_after_the_last_settled_serial,
    SnapshotLatestConfiguration: rooms::a_snapshot_holds_the_configuration_at_its_index,
    KeepUnmatchedTail: install::a_log_that_contradicts_the_snapshot_loses_all_uncommitted_entries,
    DropMatchedTail: install::a_log_that_matches_the_snapshot_keeps_the_entries_after_it,
    ReadWithoutQuorum: reads::a_read_waits_for_a_majority,
    ReadByOldRound: reads::replies_to_earlier_rounds_do_not_count,
    EarlyInAnyRoom: rules::nothing_is_committed_early_among_four_voters,
    EarlyWithoutLeadersVote: rules::nothing_is_committed_early_under_a_leader_without_a_vote,
};

/// Returns what detects a mistake.
pub fn killer(mutant: Mutant) -> Killer {
    let story = STORIES.iter().find(|(detected, ..)| *detected == mutant);
    story.map_or(Killer::Worlds, |(_, name, story)| Killer::Story(name, *story))
}
