//! The guided stories.

mod director;

pub use director::Chapter;

use super::{Act::*, Flight, Frame, Setup, run::Run};
use bevy_quorum::raft::{Config, MessageBody, Mutant, Role};
use director::{Director, all, has, has_committed, has_voters, leads};

pub struct Story {
    pub title: &'static str,
    /// A bug that breaks a guarantee in this story.
    pub bug: Mutant,
    setup: Setup,
    script: fn(&mut Director) -> Option<()>,
}

pub const STORIES: [Story; 8] = [
    Story { title: "An election", bug: Mutant::VoteBeforeDurable, setup: nodes(3), script: election },
    Story { title: "A split vote", bug: Mutant::VoteBeforeDurable, setup: nodes(4), script: split_vote },
    Story { title: "A partition", bug: Mutant::LeadWithoutQuorum, setup: nodes(5), script: partition },
    Story {
        title: "Figure 8",
        bug: Mutant::CommitOlderTerms,
        setup: Setup { is_textbook: true, ..nodes(5) },
        script: figure_8,
    },
    Story { title: "A snapshot", bug: Mutant::CutUnagreed, setup: nodes(3), script: snapshot },
    Story { title: "New members", bug: Mutant::AcknowledgeUnsynced, setup: nodes(3), script: members },
    Story { title: "From two to one", bug: Mutant::HalfIsMajority, setup: nodes(2), script: pair },
    Story {
        title: "Going on apart",
        bug: Mutant::VoteBeforeDurable,
        setup: Setup { is_textbook: true, ..nodes(3) },
        script: branches,
    },
];

const fn nodes(nodes: u64) -> Setup {
    Setup { nodes, seed: 1, is_textbook: false }
}

impl Story {
    pub fn tell(&self, bug: Option<Mutant>) -> (Run, Vec<Chapter>) {
        let mut director = Director { run: Run::new(self.setup, bug), chapters: Vec::new() };
        let is_told = (self.script)(&mut director).is_some();
        let Director { run, mut chapters } = director;
        let text = match run.verdict {
            Some(_) => "With this bug, the story ends differently: the referee finds that a guarantee is broken.",
            None => "With this bug, the story takes another turn. No guarantee is broken so far.",
        };
        chapters.extend((!is_told).then_some(Chapter { text, last_step: run.frames.len() - 1 }));
        (run, chapters)
    }
}

fn election(story: &mut Director) -> Option<()> {
    story.say("Three nodes have no leader. The ring around each is its election timer, which has a random length.")?;
    story.act([TimeOut(1)])?;
    story.until(all([1], |node| node.term.0 == 2))?;
    story.say("S1 times out first. It asks whether it could win, in a pre-vote. Only then does it begin term 2 and vote for itself.")?;
    story.until(all([1], leads))?;
    story.say("Each node has one vote in a term. With two of three, S1 leads.")?;
    story.act([Propose(2)])?;
    story.until(all([1, 2, 3], has_committed("A")))?;
    story.say("A player at S2 proposes A. The leader appends it and sends it to the others. Once a majority has stored it, it is committed, and all three learn that.")
}

fn split_vote(story: &mut Director) -> Option<()> {
    story.say("Four nodes need three votes for a leader. What if two candidates get two each?")?;
    story.act([Cut(1, 4), TimeOut(1), TimeOut(4)])?;
    let is_lost = |_: &Frame, it: &Flight| {
        matches!(
            (it.from, it.to, &it.message.body),
            (1, 3, MessageBody::Vote { .. }) | (4, 2, MessageBody::Vote { .. })
        )
    };
    story.losing(is_lost, all([1, 4], |node| node.term.0 == 2))?;
    story.say("S1 and S4 can't hear each other, and time out together. Both pass the pre-vote and campaign in term 2. One request of each is lost.")?;
    story.losing(is_lost, |frame| frame.flights.is_empty() && all([2, 3], |node| node.term.0 == 2)(frame))?;
    story.say("S2 votes for S1, and S3 for S4. All votes of term 2 are given, so it will never have a leader.")?;
    story.act([Mend(1, 4)])?;
    story.until(all([1, 2, 3, 4], |node| node.term.0 == 3 && node.commit == 2))?;
    story.say("The timers are random, so next time one node is ahead of the others. It wins term 3.")
}

fn partition(story: &mut Director) -> Option<()> {
    let links = || [1, 2].into_iter().flat_map(|a| (3..=5).map(move |b| (a, b)));
    story.say("The network is about to split five nodes into two and three, with the leader on the smaller side.")?;
    story.begin()?;
    story.act(links().map(|(a, b)| Cut(a, b)).chain([Propose(1)]))?;
    story.until(all([1, 2], has("A")))?;
    story
        .say("S1 leads, and is cut off with S2. It appends A, but two copies are no majority, so A isn't committed.")?;
    story.act([Propose(4)])?;
    story.until(all([3, 4, 5], has_committed("B")))?;
    story.until(all([1], |node| !leads(node)))?;
    story.say("The other three elect a leader and commit B. S1 hears from no majority, and steps down.")?;
    story.act(links().map(|(a, b)| Mend(a, b)))?;
    story.until(all([1, 2, 3, 4, 5], has_committed("A")))?;
    story.say("The network heals. S1 and S2 replace their uncommitted entry. S1 still has A in its outbox and proposes it again, so all five commit B and then A, once each.")
}

fn figure_8(story: &mut Director) -> Option<()> {
    // Returns whether a message would add this entry to its receiver's log.
    let brings = |index: u64, frame: &Frame, flight: &Flight| match &flight.message.body {
        MessageBody::Append { entries, .. } => {
            entries.iter().any(|entry| entry.index.0 == index)
                && all([flight.to], |node| node.last() + 1 >= index)(frame)
        }
        _ => false,
    };
    story.say("Figure 8 of the Raft paper shows that an entry can be lost although a majority has stored it.")?;
    story.begin()?;
    story.act([Propose(1)])?;
    story.losing(|frame, flight| brings(3, frame, flight) && flight.to != 2, all([2], has("A")))?;
    story.say("(a) S1 leads term 2. Its entry 3, with A, reaches only S2.")?;
    story.act([Crash(1)])?;
    story.elect(5)?;
    story.losing(|_, flight| flight.from == 5, |_| true)?;
    story.say(
        "(b) S1 crashes. S5 wins term 3 with the votes of S3 and S4. It appends another entry 3, which reaches nobody.",
    )?;
    story.act([Crash(5)])?;
    story.until(|frame| frame.flights.iter().all(|flight| flight.from != 5))?;
    story.act([Restart(1)])?;
    story.elect(1)?;
    let is_acknowledging = |it: &Flight| matches!(it.message.body, MessageBody::Appended { .. });
    story.losing(
        |frame, flight| brings(4, frame, flight),
        |it| all([3, 4], has("A"))(it) && !it.flights.iter().any(is_acknowledging),
    )?;
    story.say("(c) S5 crashes, and S1 is elected again. It copies A to a majority, but doesn't commit it: a leader counts copies only for entries of its own term.")?;
    story.act([Crash(1)])?;
    story.losing(|_, flight| flight.from == 1, |frame| frame.flights.iter().all(|flight| flight.from != 1))?;
    story.act([Restart(5)])?;
    story.elect(5)?;
    story.until(all([2, 3, 4, 5], |node| node.commit == 4 && !has("A")(node)))?;
    story.say("(d) S1 crashes. The log of S5 ends in a later term than the others, so it wins and overwrites A. No promise is broken, because A was never committed.")
}

fn snapshot(story: &mut Director) -> Option<()> {
    story.say("A log can't grow for ever. These nodes replace it with a snapshot every ten entries.")?;
    story.begin()?;
    story.act([Crash(3)])?;
    // A leader keeps its entries for a follower that it has heard lately.
    let missed = story.run.last().time + Config::default().election_timeout_max;
    story.until(|frame| frame.time > missed)?;
    story.act([Propose(1); 8])?;
    story.until(all([1, 2], has("mark")))?;
    story.say(
        "S3 crashes and misses eight commands. Then the leader appends a mark, at which every node takes a snapshot.",
    )?;
    story.until(all([1, 2], |node| node.snapshot > 0))?;
    story.say(
        "S1 and S2 report the same hash. The leader writes that agreement into the log, and both store the snapshot.",
    )?;
    story.act([Restart(3)])?;
    story.until(all([1, 2, 3], |node| node.snapshot == 11 && node.commit == 12))?;
    story.say("S3 returns. The entries that it lacks are gone, so the leader sends it the snapshot. All three have the same state.")
}

fn members(story: &mut Director) -> Option<()> {
    story.say("The list of members is itself an entry of the log, shown as cfg. It changes by one node at a time, so old and new majorities overlap.")?;
    story.begin()?;
    story.act([Add])?;
    story.until(all([4], |node| node.commit == 3))?;
    story.say(
        "S4 arrives, and the leader admits it as a learner. It gets the log, but no vote, so it can't hold anybody up.",
    )?;
    story.until(all([1, 4], has_voters(&[1, 2, 3, 4])))?;
    story.say("S4 has caught up and keeps answering, so it becomes a voter. A majority is now three of four.")?;
    story.act([Remove(2)])?;
    story.until(all([1, 3, 4], has_voters(&[1, 3, 4])))?;
    story.say("S2 is removed with one more entry. The voters are S1, S3 and S4.")
}

fn pair(story: &mut Director) -> Option<()> {
    story.say("A majority of two nodes is both. Does a duel have to stop when one player is gone?")?;
    story.begin()?;
    story.act([Crash(2), Propose(1)])?;
    story.say("S1 leads, and S2 crashes. A is proposed, and can't be committed without S2.")?;
    story.until(all([1], |node| has_voters(&[1])(node) && has_committed("A")(node)))?;
    story.say("S1 hears nothing, so it appends a configuration in which only it votes, and commits A alone. That is safe, because S2 can't be elected without the vote of S1.")
}

fn branches(story: &mut Director) -> Option<()> {
    story.say("In Raft, a minority has to wait. A room can let it go on instead, on a branch of the log. Term 2@1 is then term 2 of branch 1.")?;
    story.act([AllowBranches, TimeOut(2)])?;
    story.until(all([1, 2, 3], |node| node.commit == 3))?;
    story.act([Cut(1, 2), Cut(1, 3)])?;
    story.until(all([1], |node| node.role == Some(Role::Candidate)))?;
    story.act([Found(1), Propose(1), Propose(2)])?;
    story.until(|frame| all([1], has_committed("A"))(frame) && all([2, 3], has_committed("B"))(frame))?;
    story.say("S1 is cut off. It founds branch 2, in which only it votes, and commits A. The others commit B. Each branch is ordinary Raft.")?;
    story.act([Mend(1, 2), Mend(1, 3), Welcome(2, 1)])?;
    story.until(all([2, 3], has_voters(&[2, 3])))?;
    story.say("They meet, and the branch with more players wins. S1 is about to forget its log and its votes, so S2 first commits a welcome that makes it a learner.")?;
    story.act([MoveBack(1)])?;
    story.until(all([1, 2, 3], |node| has_committed("A")(node) && has_committed("B")(node)))?;
    story.say("S1 takes the winner's log and brings A along, which is decided again, after B. In a room, any member of its group could bring it, and a ledger lets it count once.")
}
