//! A game in which players write numbers, at a party that a referee watches.

use crate::referee::{Referee, lacks_welcome};
pub use bevy_ecs::prelude::*;
use bevy_quorum::replicate::{Carried, CopyKept, Diverged, NewIdentity, Rejoined};
pub use bevy_quorum::{
    playtest::{Conditions, Guest, Party},
    prelude::*,
    raft::{BranchMutant, Config},
    replicate::GoOn,
};
use serde::{Deserialize, Serialize};
use std::{
    ops::{Deref, DerefMut},
    panic::{AssertUnwindSafe, catch_unwind},
    time::Duration,
};

#[derive(Component, Clone, Copy, Serialize, Deserialize, Portable)]
pub struct Number(pub u32);

/// The numbers in the order in which they were decided.
#[derive(Resource, Default, Serialize, Deserialize, Portable)]
struct Order(Vec<u32>);

#[derive(Serialize, Deserialize, Portable)]
pub enum Do {
    Write(u32),
    Double(SharedId),
    /// Lists the numbers again, in the order of their entities.
    List,
    Hang(Blob),
    Pad(Vec<u8>),
}

/// What an app has been told.
#[derive(Resource, Clone, Default)]
pub struct Told {
    pub outcomes: Vec<Outcome>,
    pub rejoined: Vec<Rejoined>,
    pub carried: usize,
    pub copies: usize,
    pub former_ids: Vec<NodeId>,
    pub has_diverged: bool,
}

fn decide(
    it: In<Decided<Do>>,
    mut order: ResMut<Order>,
    mut numbers: Shared<&mut Number>,
    mut room: RoomCommands,
) -> Result<(), Reject> {
    match &*it.value {
        Do::Write(number) => {
            // A second entity with the same id would be rejected, and hide that the command has counted twice.
            if !order.0.contains(number) {
                room.spawn(Number(*number));
            }
            order.0.push(*number);
        }
        Do::Double(id) => numbers.get_mut(*id)?.0 *= 2,
        Do::List => order.0 = numbers.iter().map(|(_, number)| number.0).collect(),
        Do::Hang(blob) => _ = room.spawn(blob.clone()),
        Do::Pad(_) => {}
    }
    Ok(())
}

fn game(app: &mut bevy_app::App) {
    app.replicate::<Number>().replicate::<Blob>().replicate_resource::<Order>().add_command(decide);
    app.init_resource::<Told>()
        .add_observer(|it: On<Settled>, mut told: ResMut<Told>| told.outcomes.push(it.outcome.clone()))
        .add_observer(|it: On<Rejoined>, mut told: ResMut<Told>| told.rejoined.push(*it))
        .add_observer(|it: On<Carried>, mut told: ResMut<Told>| told.carried += it.commands)
        .add_observer(|_: On<CopyKept>, mut told: ResMut<Told>| told.copies += 1)
        .add_observer(|it: On<NewIdentity>, mut told: ResMut<Told>| told.former_ids.push(it.former))
        .add_observer(|_: On<Diverged>, mut told: ResMut<Told>| told.has_diverged = true);
}

pub fn ms(milliseconds: u64) -> Duration {
    Duration::from_millis(milliseconds)
}

pub fn board() -> GoOn {
    GoOn::after(ms(2_000)).even_offline()
}

pub fn arena() -> GoOn {
    GoOn::after(ms(3_000)).drop_commands()
}

/// Takes a snapshot every few entries, and keeps none of them in the log.
pub fn compacting() -> Config {
    Config { mark_entries: 24, tail_bytes: 0, ..Config::default() }
}

/// Checks that a story ends well, but not with a deliberate bug.
pub fn catches(mutants: &[BranchMutant], story: impl Fn(Option<BranchMutant>)) {
    story(None);
    for mutant in mutants {
        assert!(catch_unwind(AssertUnwindSafe(|| story(Some(*mutant)))).is_err(), "{mutant:?} goes unnoticed");
    }
}

pub struct Lab {
    party: Party,
    pub referee: Referee,
}

impl Lab {
    pub fn new(seed: u64, rule: GoOn) -> Self {
        Self::with(seed, Config::default(), move |room| room.go_on(rule))
    }

    pub fn with(seed: u64, config: Config, rooms: impl Fn(Room) -> Room + 'static) -> Self {
        let internet = Conditions { jitter: ms(8), ..Conditions::round_trip(ms(60)) };
        let party = Party::new(seed, game).over(internet).config(config).rooms(rooms).frame(ms(200));
        Self { party: party.without_restores(), referee: Referee::default() }
    }

    /// Opens a room, and waits until its players have their votes.
    pub fn gather<const N: usize>(&mut self) -> [Guest; N] {
        let guests = self.party.gather();
        self.wait(3);
        guests
    }

    pub fn step(&mut self) {
        self.party.run_for(ms(20));
        self.referee.inspect(&self.party);
    }

    pub fn wait(&mut self, seconds: u64) {
        (0..seconds * 50).for_each(|_| self.step());
    }

    #[track_caller]
    pub fn until(&mut self, seconds: u64, condition: impl Fn(&mut Self) -> bool) {
        let end = self.now() + ms(seconds * 1_000);
        while !condition(self) {
            assert!(self.now() < end, "seed {}: that hasn't happened after {seconds} s", self.seed());
            self.step();
        }
    }

    pub fn write(&self, guest: Guest, numbers: impl IntoIterator<Item = u32>) {
        numbers.into_iter().for_each(|number| _ = self.room(guest).propose(&Do::Write(number)).unwrap());
    }

    /// Gives commands that change nothing, so that a guest's branch wins against one with less work.
    pub fn toil(&self, guest: Guest, commands: usize) {
        (0..commands).for_each(|_| _ = self.room(guest).propose(&Do::Pad(Vec::new())).unwrap());
    }

    /// Returns whether a guest has moved to a branch, and lacks the entry that has welcomed it there.
    pub fn is_moving(&self, guest: Guest) -> bool {
        lacks_welcome(self, guest)
    }

    /// Cuts a group off from everybody else, and ends earlier cuts.
    pub fn split(&self, group: &[Guest]) {
        self.network().heal();
        self.cut(group);
    }

    pub fn cut(&self, group: &[Guest]) {
        self.network().partition(&Vec::from_iter(group.iter().map(|guest| self.address(*guest))));
    }

    /// Lets somebody join with a guest's invitation.
    pub fn invite(&mut self, by: Guest) -> Guest {
        let invitation = self.room(by).invitation().unwrap().clone();
        self.join_with(&invitation)
    }

    /// Ends all cuts, and returns the numbers on which everybody agrees afterwards.
    pub fn meet(&mut self) -> Vec<u32> {
        self.network().heal();
        self.wait(25);
        let players = self.players();
        assert!(
            players.iter().all(|player| self.branch(*player) == self.branch(players[0])),
            "several branches remain"
        );
        self.agree(|world| world.resource::<Order>().0.clone())
    }

    pub fn numbers(&mut self, guest: Guest) -> Vec<u32> {
        self.app(guest).world().resource::<Order>().0.clone()
    }

    /// Opens each copy that a guest has kept as a room of its own, and returns the numbers in all of them.
    pub fn numbers_in_copies(&mut self, guest: Guest) -> Vec<u32> {
        let room = self.room(guest);
        let copies = Vec::from_iter(room.copies().iter().map(|copy| room.open_copy(copy, "ws://in.process")));
        let mut numbers = Vec::new();
        for copy in copies {
            let reader = self.enter(copy);
            assert!(self.run_until(ms(5_000), |party| party.room(reader).is_caught_up()), "a copy doesn't open");
            numbers.extend(self.numbers(reader));
            self.kill(reader);
        }
        numbers
    }

    pub fn entity_of(&mut self, guest: Guest, number: u32) -> (Entity, SharedId) {
        let world = self.app(guest).world_mut();
        let mut numbers = world.query::<(Entity, &SharedId, &Number)>();
        numbers.iter(world).find(|(.., it)| it.0 == number).map(|(entity, id, _)| (entity, *id)).unwrap()
    }

    pub fn told(&mut self, guest: Guest) -> Told {
        self.app(guest).world().resource::<Told>().clone()
    }

    pub fn branch(&self, guest: Guest) -> u64 {
        self.node(guest, |node| node.term().branch())
    }

    pub fn id(&self, guest: Guest) -> NodeId {
        self.node(guest, |node| node.id())
    }

    /// Returns what `member` may do, as `guest` sees it.
    pub fn permission(&self, guest: Guest, member: NodeId) -> Option<Permission> {
        self.node(guest, |node| node.committed_membership().1.members.get(&member).map(|member| member.permission))
    }

    /// Asserts that a guest's app can tell its player why it isn't in the room.
    pub fn assert_knows_it_is_outside(&mut self, guest: Guest) {
        let failure = self.failure(guest);
        assert!(matches!(failure, Some(RoomError::Uninvited)), "{guest:?} is shut out, but sees {failure:?}");
    }

    pub fn failure(&mut self, guest: Guest) -> Option<RoomError> {
        let world = self.app(guest).world_mut();
        match world.query::<&RoomState>().single(world).unwrap() {
            RoomState::Failed(error) => Some(error.clone()),
            _ => None,
        }
    }
}

pub fn sorted(mut numbers: Vec<u32>) -> Vec<u32> {
    numbers.sort_unstable();
    numbers
}

impl Deref for Lab {
    type Target = Party;

    fn deref(&self) -> &Party {
        &self.party
    }
}

impl DerefMut for Lab {
    fn deref_mut(&mut self) -> &mut Party {
        &mut self.party
    }
}

impl Drop for Lab {
    fn drop(&mut self) {
        if !std::thread::panicking() {
            return;
        }
        println!("{}", self.referee.history.join("\n"));
        for player in self.players() {
            let RoomStatus { role, commit, last, pending, blocked, voters, peers, .. } =
                self.room(player).status().clone();
            let (id, branch, failure) = (self.id(player), self.branch(player), self.failure(player));
            let counts = format!("{pending} pending, {} voters, {} peers", voters.len(), peers.len());
            println!("{player:?} {id}: {role} on {branch} at {commit}/{last}, {counts}, {blocked:?} {failure:?}");
        }
    }
}
