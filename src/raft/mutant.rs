//! Mutants: deliberate bugs that can be switched on in a node, to prove that the checks detect them.
//!
//! `Config::errs` returns whether the node should make a mistake. It is a constant `false` without the feature
//! `playtest`, so the compiler removes every mistake. Each mistake is hidden in a small function that states the rule
//! it breaks. Where obeying the rule means doing nothing in particular, the function is in `mistakes.rs`.

macro_rules! mutants {
    (
        core { $($(#[doc = $doc:literal])* $name:ident,)* }
        store { $($(#[doc = $store_doc:literal])* $store_name:ident,)* }
    ) => {
        /// A known mistake in Raft implementations.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum Mutant {
            $($(#[doc = $doc])* $name,)*
            $(#[cfg(feature = "playtest")] $(#[doc = $store_doc])* $store_name,)*
        }

        #[cfg(feature = "playtest")]
        impl Mutant {
            /// All mistakes.
            pub const ALL: &[Self] = &[$(Self::$name,)* $(Self::$store_name,)*];

            /// Returns the name used in command lines and tables.
            pub fn name(self) -> &'static str {
                match self {
                    $(Self::$name => stringify!($name),)*
                    $(Self::$store_name => stringify!($store_name),)*
                }
            }

            /// Returns a one-sentence description.
            pub fn mistake(self) -> &'static str {
                match self {
                    $(Self::$name => concat!($($doc),*).trim_ascii(),)*
                    $(Self::$store_name => concat!($($store_doc),*).trim_ascii(),)*
                }
            }
        }
    };
}

mutants! {
    core {
        /// A node votes for any candidate, however old its log is.
        VoteForAnyLog,
        /// Of two logs that end in the same term, the shorter one also gets the vote.
        VoteByTermAlone,
        /// A node sends its vote before the vote is durable.
        VoteBeforeDurable,
        /// A new leader forgets its vote and may vote again in its own term.
        ForgetVoteWhenElected,
        /// A duplicated vote counts twice.
        CountVotesTwice,
        /// A reply from an earlier term counts.
        CountLateAnswers,
        /// A node votes for a candidate although it hears from a leader.
        NoStickiness,
        /// A node that misses its leader campaigns without a pre-vote.
        NoPreVote,
        /// Granting a pre-vote resets the election timer.
        PreVoteResetsTimer,
        /// A pre-vote for a past term gets no reply.
        DropLatePreVotes,
        /// A node votes only if its own configuration lists both itself and the candidate as voters.
        VoteByOwnConfiguration,
        /// A node that an uncommitted configuration removes never campaigns.
        LeftOutNeverCampaigns,
        /// A node that slept treats its peers as silent.
        BlameOthersForSleep,
        /// A node that the leader tells to take over starts with a pre-vote.
        AskWhenCalled,
        /// A new leader doesn't append an entry of its own term.
        NoEntryWhenElected,
        /// Learners count towards the majority that commits an entry.
        CountLearners,
        /// A leader without a vote counts itself towards the majority.
        CountLeaderWithoutVote,
        /// Half of the voters count as a majority.
        HalfIsMajority,
        /// Indexes are compared as text to find the one that a majority has reached.
        CompareIndexesAsText,
        /// Entries of earlier terms are committed by counting replicas (Figure 8 of the Raft paper).
        CommitOlderTerms,
        /// A follower commits its log up to the leader's commit index, even where the logs may differ.
        CommitUnverified,
        /// A follower adopts a heartbeat's commit index without comparing the term of that entry.
        TrustHeartbeatCommit,
        /// Every append truncates the log after it, even if a later append has overtaken it.
        TruncateAlways,
        /// A follower acknowledges its whole log instead of the part that agrees with the leader's.
        AcknowledgeUnverified,
        /// A follower acknowledges entries before they are durable.
        AcknowledgeUnsynced,
        /// A leader counts its own copy of an entry before it is durable.
        CountUnsyncedOwnCopy,
        /// The completion of a write counts for entries that have replaced the written ones.
        VouchForOverwritten,
        /// A configuration stays in force after its entry is dropped.
        KeepDroppedConfiguration,
        /// A restarted node uses the last committed configuration instead of the last one in its log.
        RestartWithCommittedConfiguration,
        /// A leader changes the configuration before the last change is committed.
        ChangeWhilePending,
        /// A leader changes the configuration before it has committed an entry of its own term.
        ChangeBeforeOwnTerm,
        /// A learner gets a vote before it has the log.
        PromoteAtOnce,
        /// A leader alone removes the vote of a silent voter in a room of three.
        DropPartnerOfThree,
        /// A leader removes its only partner's vote before it has committed an entry of its own term.
        DropPartnerBeforeOwnTerm,
        /// A leader assumes that a new follower has all committed entries.
        AssumeMatched,
        /// A leader continues although no majority answers.
        LeadWithoutQuorum,
        /// A leader without a vote continues after the change that took its vote is committed.
        LeadWithoutVote,
        /// A leader appends commands without a limit on uncommitted bytes.
        AppendWithoutEnd,
        /// A node sends each command to the leader only once, even if it is lost.
        ForwardOnce,
        /// A leader appends commands of a session that is over.
        AcceptForgotten,
        /// The first command that arrives in a new session counts as the session's first.
        FirstComesFirst,
        /// A node forwards commands before their session is durable.
        ForwardUnbound,
        /// A snapshot lacks the table of client sessions.
        SnapshotWithoutSessions,
        /// A snapshot contains the newest configuration instead of the one at its index.
        SnapshotLatestConfiguration,
        /// A follower installs a snapshot that is older than its commit index.
        InstallBelowCommit,
        /// A follower keeps the entries after a snapshot although its log doesn't match the snapshot.
        KeepUnmatchedTail,
        /// A follower drops the entries after a snapshot although its log matches the snapshot.
        DropMatchedTail,
        /// A node compacts its log before the other members agree on its snapshot.
        CutUnagreed,
        /// A leader answers reads without checking that it still leads.
        ReadWithoutQuorum,
        /// A leader answers reads before it has committed an entry of its own term.
        ReadBeforeOwnTerm,
        /// Replies to heartbeats from before a read count towards its majority.
        ReadByOldRound,
        /// A read is answered before the state machine has reached the read index.
        ReadUnapplied,
        /// A follower in a room of three commits an entry of an earlier term early.
        EarlyOlderTerm,
        /// A follower in a room of three commits an entry early, before its own copy is durable.
        EarlyUnsynced,
        /// A follower in a room of three commits an entry early, before the leader has announced that its copy is
        /// durable.
        EarlyUntold,
        /// A follower commits an entry early although the room has more than three voters.
        EarlyInAnyRoom,
        /// A learner commits an entry early, as if it had a vote.
        EarlyWithoutVote,
        /// A follower commits an entry early although its leader has no vote.
        EarlyWithoutLeadersVote,
        /// In a room of three, reads wait only for the leader's own commit index.
        ReadAtCommit,
        /// Duplicated commands are appended and applied again.
        CarryOutTwice,
    }
    store {
        /// A store accepts the rest of a torn write.
        AcceptTornTail,
        /// A store mistakes flipped bits for a torn write and drops everything after them.
        TakeFlippedBitsForTornTail,
        /// A node that lost its store returns under its old id.
        ReuseIdentity,
    }
}

/// A deliberate bug in the way that branches meet.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum BranchMutant {
    /// The rank ignores how often the invitations were renewed.
    RankWithoutEpoch,
    /// The rank ignores how many editors are present.
    RankWithoutEditors,
    /// A kept command counts although the ledger has it.
    CountTwice,
    /// A new branch begins with an empty ledger.
    ForgetLedger,
    /// A node votes before its log has its welcome.
    VoteBeforeWelcome,
    /// A welcome leaves a returning node its vote.
    WelcomeAsVoter,
}
