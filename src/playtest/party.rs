//! Runs several apps that play together, in one process and in virtual time.

use super::{Conditions, forgery::Forger, seat::Seat};
use crate::{
    link::in_process::{self, Address, Network},
    raft::{Config, Dice, Moment, Node},
    replicate::{ApplyBudget, Provocation, QuorumPlugins, Room, RoomState},
    room::{Beginning, OpenMode, RoomError, StoreLocation, Transport},
    storage::{MemoryDisk, Opened},
    wire::{Invitation, SeededSecrets},
};
use bevy_app::App;
use bevy_ecs::prelude::*;
use std::time::Duration;

/// The time between two updates of an app, at 60 Hz.
pub const FRAME: Duration = Duration::from_nanos(16_666_667);

/// Several apps in one room, over an in-process network. Each has a disk that survives the app.
///
/// Consensus runs at every event, and the apps update once a frame. Nothing sleeps: Bevy's `Time` follows the
/// virtual time. The same seed gives the same run, including the nodes' ids and the handlers' random numbers.
///
/// ```
/// use bevy_ecs::prelude::*;
/// use bevy_quorum::{playtest::Party, prelude::*};
/// use std::time::Duration;
///
/// let mut party = Party::new(7, |app| { app.add_observer(|_: On<LeaderChanged>| {}); });
/// let host = party.open();
/// let guest = party.join();
/// party.run_for(Duration::from_secs(3));
/// assert_eq!(party.room(guest).status().voters.len(), 2);
/// assert_eq!(party.room(guest).status().leader, party.room(host).status().node);
/// ```
pub struct Party {
    seed: u64,
    now: Moment,
    network: Network,
    #[cfg(feature = "webrtc")]
    hosting: super::host::Hosting,
    game: Box<dyn Fn(&mut App)>,
    config: Config,
    /// Adds the game's options to each room.
    options: Box<dyn Fn(Room) -> Room>,
    /// The time between two updates of an app.
    frame: Duration,
    /// The speed of the next apps' clocks.
    clock_percent: u32,
    seats: Vec<Seat>,
    /// The number of started rooms. Each gets its own seed.
    starts: u64,
    /// Whether one app's state is restored from its bytes after every command.
    restores: bool,
    forgeries: Dice,
    /// How often secrets have been derived from the seed.
    seedings: u64,
}

/// The number of an app at a [`Party`], in order of arrival.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Guest(pub usize);

impl Party {
    /// Creates a party without guests. `game` sets up the app of every guest except witnesses.
    pub fn new(seed: u64, game: impl Fn(&mut App) + 'static) -> Self {
        Self {
            seed,
            now: Moment::ZERO,
            network: Network::new(seed),
            #[cfg(feature = "webrtc")]
            hosting: super::host::Hosting::new(),
            game: Box::new(game),
            config: Config::default(),
            options: Box::new(|room| room),
            frame: FRAME,
            clock_percent: 100,
            seats: Vec::new(),
            starts: 0,
            restores: true,
            forgeries: Dice::new(seed),
            seedings: 0,
        }
    }

    /// Sets the network [`Conditions`] between all apps.
    ///
    /// ```
    /// # use bevy_quorum::playtest::{Conditions, Party};
    /// # use std::time::Duration;
    /// let lossy = Conditions { loss_permille: 20, ..Conditions::round_trip(Duration::from_millis(80)) };
    /// let party = Party::new(7, |_| {}).over(lossy);
    /// ```
    #[must_use]
    pub fn over(self, conditions: impl Into<in_process::Conditions>) -> Self {
        self.network.condition_all(conditions.into());
        self
    }

    /// Changes the network conditions between all apps.
    pub fn set_conditions(&self, conditions: Conditions) {
        self.network.condition_all(conditions.into());
    }

    /// Changes the network conditions from one running app to another.
    pub fn set_conditions_between(&self, from: Guest, to: Guest, conditions: Conditions) {
        self.network.condition(self.address(from), self.address(to), conditions.into());
    }

    /// Sets the options of rooms that start from now on, as the game's own code would. The party provides their stores.
    ///
    /// ```
    /// # use bevy_quorum::playtest::Party;
    /// let party = Party::new(7, |_| {}).rooms(|room| room.max_players(2));
    /// ```
    #[must_use]
    pub fn rooms(self, options: impl Fn(Room) -> Room + 'static) -> Self {
        Self { options: Box::new(options), ..self }
    }

    /// Sets the configuration for apps that start from now on.
    #[must_use]
    pub fn config(self, config: Config) -> Self {
        Self { config, ..self }
    }

    /// Sets the time between two updates of an app. The default is [`FRAME`]. Longer frames save time in long tests.
    #[must_use]
    pub fn frame(self, frame: Duration) -> Self {
        Self { frame, ..self }
    }

    /// Gives the rooms that start from now on a wrong clock, which runs at this percentage of the right speed.
    pub fn set_clock_speed(&mut self, percent: u32) {
        self.clock_percent = percent.max(1);
    }

    /// Doesn't check that handlers behave the same after a restart. Otherwise, one app's state is restored from its
    /// bytes after every command, which would distort measurements.
    #[must_use]
    pub fn without_restores(self) -> Self {
        Self { restores: false, ..self }
    }

    /// Starts an app that opens the room.
    pub fn open(&mut self) -> Guest {
        self.add(MemoryDisk::new(), Room::open("ws://in.process"))
    }

    /// Starts an app that joins with the invitation of the first running app.
    ///
    /// # Panics
    /// Panics if no app is running.
    pub fn join(&mut self) -> Guest {
        let invitation = self.invitation();
        self.add(MemoryDisk::new(), Room::join(invitation))
    }

    /// Starts an app that joins with this invitation.
    pub fn join_with(&mut self, invitation: &Invitation) -> Guest {
        self.add(MemoryDisk::new(), Room::join(invitation.to_string()))
    }

    /// Starts an app without the game that joins as a witness. See [`Room::witness`].
    ///
    /// # Panics
    /// Panics if no app is running.
    pub fn join_as_witness(&mut self) -> Guest {
        let invitation = self.invitation();
        self.add(MemoryDisk::new(), Room::join(invitation).witness())
    }

    /// Starts an app from a disk that has the room already, such as a [backup](MemoryDisk::backup) of a guest's.
    pub fn resume(&mut self, disk: MemoryDisk) -> Guest {
        self.add(disk, Room::resume("memory"))
    }

    /// Starts an app with an empty disk that enters a room in the test's own way.
    pub fn enter(&mut self, room: Room) -> Guest {
        self.add(MemoryDisk::new(), room)
    }

    fn invitation(&self) -> String {
        let host = self.seats.iter().position(Seat::is_in_room).expect("an app is running");
        self.room(Guest(host)).invitation().expect("the host's room is open").to_string()
    }

    /// Lets a guest continue its room as a new one, on a different disk and at a different address. If that fails, the
    /// guest stays in the old room. After the first guest has moved, [`Self::join`] joins its new room.
    ///
    /// # Errors
    /// Returns an error if the room can't be continued.
    ///
    /// # Panics
    /// Panics if the guest was killed.
    pub fn continue_as_new(&mut self, guest: Guest, disk: MemoryDisk) -> Result<(), RoomError> {
        let room = Room::continue_as_new(self.seats[guest.0].room, "ws://in.process");
        let (room, address) = self.prepare(&disk, room);
        let _secrets = self.seed_secrets();
        let seat = &mut self.seats[guest.0];
        let world = seat.app.as_mut().expect("the guest is running").world_mut();
        let room = world.spawn(room).id();
        if let Some(RoomState::Failed(error)) = world.get::<RoomState>(room).cloned() {
            return Err(error);
        }
        seat.move_to(room);
        (seat.disk, seat.address) = (disk, address);
        Ok(())
    }

    /// Kills an app. Writes that its disk hasn't completed are lost.
    pub fn kill(&mut self, guest: Guest) {
        let seat = &mut self.seats[guest.0];
        self.network.kill(seat.address);
        #[cfg(feature = "webrtc")]
        self.hosting.kill(seat.address);
        seat.kill();
    }

    /// Lets a guest leave politely, by despawning its room. Returns once it has handed over and said goodbye. Its app goes
    /// on without a room, and is no longer one of the [players](Self::players).
    ///
    /// # Panics
    /// Panics if the guest was killed.
    pub fn leave(&mut self, guest: Guest) {
        let room = self.seats[guest.0].room;
        // The game may have left by itself.
        let _ = self.app(guest).world_mut().try_despawn(room);
        while self.seats[guest.0].driver().is_some() {
            self.run_for(FRAME);
        }
    }

    /// Takes a running app into another match, with an empty disk. It [leaves](Self::leave) its present room first.
    ///
    /// `room` is `Room::open` with any address, or `Room::join` with another guest's invitation.
    ///
    /// # Panics
    /// Panics if the guest was killed.
    pub fn enter_next(&mut self, guest: Guest, room: Room) {
        self.leave(guest);
        self.run_for(2 * self.frame);
        let disk = MemoryDisk::new();
        let (room, address) = self.prepare(&disk, room);
        let _secrets = self.seed_secrets();
        let room = self.app(guest).world_mut().spawn(room).id();
        let seat = &mut self.seats[guest.0];
        self.network.kill(seat.address);
        seat.move_to(room);
        seat.disk = disk;
        seat.address = address;
        self.app(guest).update();
    }

    /// Starts a new app from the disk of one that was killed or has left.
    pub fn restart(&mut self, guest: Guest) {
        if !self.seats[guest.0].is_in_room() {
            self.kill(guest);
        }
        let Seat { disk, witness, .. } = &self.seats[guest.0];
        let room = Room::resume("memory");
        let room = if *witness { room.witness() } else { room };
        self.seats[guest.0] = self.seat(disk.clone(), room);
    }

    /// Stops an app's frames for a while, as hiding its tab does. Its consensus continues, and so do its handlers. A director
    /// is replaced after a moment.
    pub fn freeze(&mut self, guest: Guest, duration: Duration) {
        self.seats[guest.0].stop_frames(self.now + duration, true);
    }

    /// Lets a program's frame take this long, as building a map or compiling a shader does. Unlike with
    /// [`freeze`](Self::freeze), the others wait for a director.
    pub fn stall(&mut self, guest: Guest, duration: Duration) {
        self.seats[guest.0].stop_frames(self.now + duration, false);
    }

    /// Stops an app and its consensus for a while, as closing a laptop does.
    pub fn sleep(&mut self, guest: Guest, duration: Duration) {
        self.seats[guest.0].asleep_until = self.now + duration;
    }

    /// Lets a guest send another one any consensus message, as a faulty or hostile program might. The message is well
    /// formed, but an honest node wouldn't send it. It is lost if the two aren't linked.
    ///
    /// # Panics
    /// Panics if one of them was killed.
    pub fn forge(&mut self, from: Guest, to: Guest) {
        let me = self.node(from, Node::id);
        let (dice, seat) = (&mut self.forgeries, &self.seats[to.0]);
        let (receiver, message) = {
            let driver = seat.driver().expect("the guest is running");
            let mut forger = Forger { dice, node: driver.node(), now: self.now, me };
            (driver.node().id(), forger.message())
        };
        if let Some(mut driver) = self.seats[from.0].driver() {
            driver.send(receiver, message);
        }
    }

    /// Advances the virtual time.
    pub fn run_for(&mut self, duration: Duration) {
        let (end, _secrets) = (self.now + duration, self.seed_secrets());
        while self.now < end {
            let next = self.next_event().min(end);
            self.now = next.max(self.now);
            self.network.advance(self.now);
            self.seats.iter_mut().for_each(|seat| seat.step(self.now, self.frame));
            #[cfg(feature = "webrtc")]
            self.hosting.advance(self.now);
        }
    }

    /// Advances the virtual time until `condition` is met, for at most `limit`. Returns whether it was met.
    pub fn run_until(&mut self, limit: Duration, mut condition: impl FnMut(&mut Self) -> bool) -> bool {
        let end = self.now + limit;
        while self.now < end {
            if condition(self) {
                return true;
            }
            self.run_for(FRAME);
        }
        condition(self)
    }

    /// Returns the virtual time.
    pub fn now(&self) -> Moment {
        self.now
    }

    /// Returns the network between the apps.
    pub fn network(&self) -> &Network {
        &self.network
    }

    /// Returns the host at which [saved](Room::saved) rooms keep their files.
    #[cfg(feature = "webrtc")]
    pub fn host(&self) -> impl std::ops::DerefMut<Target = super::PartyHost> {
        self.hosting.lock()
    }

    /// Lets that host delete garbage, and the rooms that nobody has opened for `lifetime`. A real one does that every day.
    #[cfg(feature = "webrtc")]
    pub fn sweep_host(&self, lifetime: Duration) {
        self.hosting.sweep(lifetime);
    }

    /// Returns a guest's address in the network.
    pub fn address(&self, guest: Guest) -> Address {
        self.seats[guest.0].address
    }

    /// Returns a guest's disk.
    pub fn disk(&self, guest: Guest) -> &MemoryDisk {
        &self.seats[guest.0].disk
    }

    /// Returns the guests whose apps are running and haven't left, except for witnesses.
    pub fn players(&self) -> Vec<Guest> {
        let plays = |seat: &Seat| seat.is_in_room() && !seat.witness;
        self.seats.iter().enumerate().filter(|(_, seat)| plays(seat)).map(|(guest, _)| Guest(guest)).collect()
    }

    /// Returns the seed that determines everything.
    pub fn seed(&self) -> u64 {
        self.seed
    }

    /// Returns a guest's app.
    ///
    /// # Panics
    /// Panics if the guest was killed.
    pub fn app(&mut self, guest: Guest) -> &mut App {
        self.seats[guest.0].app.as_mut().expect("the guest is running")
    }

    pub(super) fn room_entity(&self, guest: Guest) -> Entity {
        self.seats[guest.0].room
    }

    /// Returns a guest's room.
    ///
    /// # Panics
    /// Panics if the guest was killed or has left.
    pub fn room(&self, guest: Guest) -> &Room {
        let seat = &self.seats[guest.0];
        let app = seat.app.as_ref().expect("the guest is running");
        app.world().get::<Room>(seat.room).expect("the guest hasn't left")
    }

    /// Gives `look` access to a guest's consensus state.
    ///
    /// # Panics
    /// Panics if the guest was killed.
    pub fn node<T>(&self, guest: Guest, look: impl FnOnce(&Node) -> T) -> T {
        look(self.seats[guest.0].driver().expect("the guest is running").node())
    }

    fn add(&mut self, disk: MemoryDisk, room: Room) -> Guest {
        let seat = self.seat(disk, room);
        self.seats.push(seat);
        Guest(self.seats.len() - 1)
    }

    /// Connects a room to a disk and to the network. Returns the room and its address.
    fn prepare(&mut self, disk: &MemoryDisk, room: Room) -> (Room, Address) {
        let endpoint = self.network.endpoint();
        let address = endpoint.address();
        let disk = disk.clone();
        let store = StoreLocation::Custom(Box::new(move |mode, beginning| open_disk(&disk, mode, beginning)));
        let transport = Transport::Custom(Box::new(endpoint));
        self.starts += 1;
        let seed = self.seed.wrapping_mul(31).wrapping_add(self.starts);
        let room = (self.options)(room.config(self.config.clone()));
        #[cfg(feature = "webrtc")]
        let room = room.launching_with(self.hosting.launcher(address));
        (room.driven_by_hand(store, transport, seed, self.now), address)
    }

    fn seat(&mut self, disk: MemoryDisk, room: Room) -> Seat {
        let (room, address) = self.prepare(&disk, room);
        let (_secrets, mut app) = (self.seed_secrets(), App::new());
        // The same seed gives the same run on slow machines, too.
        app.add_plugins(QuorumPlugins).insert_resource(ApplyBudget(Duration::MAX));
        if !room.is_witness() {
            (self.game)(&mut app);
            // One app's state is restored from its bytes after every command. If a handler depends on anything else,
            // the apps will differ.
            app.insert_resource(Provocation { restores_always: self.restores && self.starts % 3 == 2 });
        }
        Seat::new(app, room, disk, address, self.now, self.clock_percent)
    }

    /// Makes keys and ids follow from the seed, until the result is dropped.
    fn seed_secrets(&mut self) -> SeededSecrets {
        self.seedings += 1;
        SeededSecrets::new(self.seed, self.seedings)
    }

    fn next_event(&self) -> Moment {
        let due = self.seats.iter().map(Seat::deadline).chain(self.network.next_due());
        #[cfg(feature = "webrtc")]
        let due = due.chain([self.hosting.next_due()]);
        due.min().unwrap_or(Moment::NEVER).max(self.now + Duration::from_nanos(1))
    }
}

/// Opens the store on an in-memory disk that outlives the app.
fn open_disk(disk: &MemoryDisk, mode: OpenMode, beginning: Beginning) -> Result<Opened, RoomError> {
    if mode.resumes(false) {
        return Ok(disk.open()?);
    }
    let (identity, durable) = mode.create(beginning)?;
    Ok(disk.create(&identity, &durable)?)
}
