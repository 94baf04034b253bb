//! Runs several apps that play together, in one process and in virtual time.

mod guests;
mod running;

use super::{Conditions, seat::Seat};
use crate::{
    link::in_process::{self, Address, Network},
    raft::{Config, Dice, Moment},
    replicate::{ApplyBudget, Provocation, QuorumPlugins, Room},
    room::{Beginning, OpenMode, RoomError, StoreLocation, Transport},
    storage::{MemoryDisk, Opened},
    wire::SeededSecrets,
};
use bevy_app::App;
use bevy_ecs::prelude::*;
use std::time::Duration;

/// The default time between two updates of an app in a [`Party`]: a sixtieth of a second. Needs the feature `playtest`.
pub const FRAME: Duration = Duration::from_nanos(16_666_667);

/// Runs several apps of your game in one room, inside a test. Needs the feature `playtest`.
///
/// Each app is a [`Guest`] of the party. The party connects the apps through a simulated network, and gives each one a
/// simulated disk that survives a crash. Time is virtual: it passes only during calls such as
/// [`run_for`](Self::run_for), nothing sleeps, and Bevy's `Time` follows it. The same seed gives the same run,
/// including the players' ids and the handlers' random numbers.
///
/// # Setting up the game
///
/// [`Party::new`] takes a function that adds your game to an `App`. The party adds `QuorumPlugins` and spawns the
/// [`Room`] itself, so that function must do neither. Leave out windows and rendering too. The party adds Bevy's
/// `TimePlugin` if the game doesn't, but the game has to add any other plugin that its systems need.
///
/// By default, the room needs a majority. Call [`rooms`](Self::rooms) to test the
/// [kind of room](crate::guide::choosing) that your game opens, and [`over`](Self::over) to add latency and packet
/// loss.
///
/// # A newcomer, a crash, a split and a restart
///
/// A test acts for a player through [`app`](Self::app) or [`room`](Self::room), lets time pass, and then calls
/// [`agree`](Self::agree) to check that all players see the same. This example tests a game that [syncs](crate::sync):
///
/// ```
/// use bevy::prelude::*;
/// use bevy_quorum::{game::*, playtest::Party};
/// use std::time::Duration;
///
/// #[derive(Component, Reflect)]
/// struct Tree;
///
/// #[derive(Message, Reflect)]
/// struct Plant;
///
/// fn plant(mut wishes: MessageReader<FromPlayer<Plant>>, mut commands: Commands) {
///     for _ in wishes.read() {
///         commands.spawn((Tree, Synced));
///     }
/// }
///
/// fn game(app: &mut App) {
///     app.sync::<Tree>().add_player_message::<Plant>().add_systems(Update, plant.run_if(is_director));
/// }
///
/// fn count_trees(world: &mut World) -> usize {
///     world.query::<&Tree>().iter(world).count()
/// }
///
/// let a_while = Duration::from_secs(10);
///
/// // Ada opens the room, so she is its first leader and director.
/// let mut party = Party::new(7, game);
/// let [ada, bob, cleo] = party.gather();
/// party.app(bob).world_mut().write_message(Plant);
/// party.run_for(a_while);
/// assert_eq!(party.agree(count_trees), 1);
///
/// // A newcomer gets the present state.
/// let dan = party.join();
/// assert!(party.run_until(a_while, |party| party.room(dan).is_caught_up()));
/// assert_eq!(party.agree(count_trees), 1);
///
/// // The director crashes, and another player takes over.
/// party.kill(ada);
/// party.app(bob).world_mut().write_message(Plant);
/// party.run_for(a_while);
/// assert_eq!(party.agree(count_trees), 2);
///
/// // Ada restarts from her store, and gets what she has missed.
/// party.restart(ada);
/// party.run_for(a_while);
/// assert_eq!(count_trees(party.app(ada).world_mut()), 2);
///
/// // The network splits. Cleo has no majority, so her message waits until the network heals.
/// party.network().partition(&[party.address(cleo)]);
/// party.app(cleo).world_mut().write_message(Plant);
/// party.run_for(a_while);
/// assert_eq!(count_trees(party.app(bob).world_mut()), 2);
/// party.network().heal();
/// party.run_for(a_while);
/// assert_eq!(party.agree(count_trees), 3);
///
/// // All apps crash at once. The world comes back from their stores.
/// let everybody = party.players();
/// everybody.iter().for_each(|player| party.kill(*player));
/// everybody.iter().for_each(|player| party.restart(*player));
/// party.run_for(a_while);
/// assert_eq!(party.agree(count_trees), 3);
/// ```
///
/// In a game with handlers, a player acts with `party.room(bob).propose(&command)` instead. To let bots play while the
/// director changes again and again, call [`play_with_takeovers`](Self::play_with_takeovers).
///
/// # A saved room whose players are never online together
///
/// Every party has a simulated host, at which rooms with `Room::saved` keep their world. This needs the default feature
/// `webrtc`. With the game from above:
///
/// ```
/// # #[cfg(feature = "webrtc")] {
/// # use bevy::prelude::*;
/// # use bevy_quorum::{game::*, playtest::Party};
/// # use std::time::Duration;
/// # #[derive(Component, Reflect)]
/// # struct Tree;
/// # #[derive(Message, Reflect)]
/// # struct Plant;
/// # fn plant(mut wishes: MessageReader<FromPlayer<Plant>>, mut commands: Commands) {
/// #     wishes.read().for_each(|_| _ = commands.spawn((Tree, Synced)));
/// # }
/// # fn game(app: &mut App) {
/// #     app.sync::<Tree>().add_player_message::<Plant>().add_systems(Update, plant.run_if(is_director));
/// # }
/// # fn count_trees(world: &mut World) -> usize { world.query::<&Tree>().iter(world).count() }
/// let a_while = Duration::from_secs(10);
/// let mut party = Party::new(7, game).rooms(|room| room.saved());
///
/// // Ada plays alone, and quits.
/// let [ada] = party.gather();
/// let invitation = party.room(ada).invitation().unwrap().clone();
/// party.app(ada).world_mut().write_message(Plant);
/// party.run_for(a_while);
/// party.leave(ada);
///
/// // Bob joins while nobody is there, and gets the world from the host.
/// let bob = party.join_with(&invitation);
/// party.run_for(a_while);
/// assert_eq!(party.agree(count_trees), 1);
/// party.app(bob).world_mut().write_message(Plant);
/// party.run_for(a_while);
/// party.leave(bob);
///
/// // Ada returns, and finds Bob's tree.
/// party.restart(ada);
/// party.run_for(a_while);
/// assert_eq!(party.agree(count_trees), 2);
/// # }
/// ```
///
/// To test an outage of the host, set `party.host().is_down = true`.
///
/// # An update of the game
///
/// The party calls your setup function whenever an app starts or restarts. So the function can set up the old release
/// first, and the new release later, which then opens the old release's store:
///
/// ```
/// use bevy::prelude::*;
/// use bevy_quorum::{game::*, playtest::Party};
/// use std::{cell::Cell, rc::Rc, time::Duration};
///
/// mod old {
/// #   use bevy::prelude::*;
///     #[derive(Resource, Reflect)]
///     pub struct Harvest { pub apples: u32 }
/// }
///
/// #[derive(Resource, Reflect, Default)]
/// struct Harvest { apples: u32, pears: u32 }
///
/// let is_updated = Rc::new(Cell::new(false));
/// let installs_update = is_updated.clone();
/// let game = move |app: &mut App| {
///     if installs_update.get() {
///         app.init_resource::<Harvest>().sync_resource::<Harvest>();
///     } else {
///         app.insert_resource(old::Harvest { apples: 3 }).sync_resource::<old::Harvest>();
///     }
/// };
///
/// let mut party = Party::new(7, game).rooms(|room| room.lasting());
/// let [ada] = party.gather();
/// party.leave(ada);
///
/// is_updated.set(true);
/// party.restart(ada);
/// party.run_for(Duration::from_secs(10));
/// let harvest = party.app(ada).world().resource::<Harvest>();
/// assert_eq!((harvest.apples, harvest.pears), (3, 0));
/// ```
///
/// If you don't keep the old release's code, keep a file from [`save`](Self::save) for each release, and test that
/// [`open_save`](Self::open_save) still opens it. [Writing a game](crate::guide::games) says which changes need a
/// migration.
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

/// Identifies one app of a [`Party`]. Needs the feature `playtest`.
///
/// Guests are numbered from zero, in the order in which they were added. The app that opens the room is a guest too. A
/// guest keeps its number when it restarts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Guest(pub usize);

impl Party {
    /// Creates a party without any apps. Call [`gather`](Self::gather) or [`open`](Self::open) next.
    ///
    /// `seed` determines everything that is random in the run. `game` adds your game to an `App` that already has
    /// `QuorumPlugins`. The party calls `game` whenever an app starts or restarts, except for witnesses.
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

    /// Sets the network [`Conditions`] between all apps. By default, the network has no delay and loses nothing.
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

    /// Changes the network conditions between all apps during a test. This also replaces the conditions that
    /// [`set_conditions_between`](Self::set_conditions_between) has set.
    pub fn set_conditions(&self, conditions: Conditions) {
        self.network.condition_all(conditions.into());
    }

    /// Changes the network conditions from one running app to another. The opposite direction isn't affected.
    pub fn set_conditions_between(&self, from: Guest, to: Guest, conditions: Conditions) {
        self.network.condition(self.address(from), self.address(to), conditions.into());
    }

    /// Sets a function that configures the [`Room`] of every app that starts or restarts from now on.
    ///
    /// Call the same builder methods as your game does, such as `max_players`, `go_on`, `lasting` or `saved`. Leave out
    /// those that choose a store or a transport, because the party provides both.
    ///
    /// ```
    /// # use bevy_quorum::playtest::Party;
    /// let party = Party::new(7, |_| {}).rooms(|room| room.max_players(2));
    /// ```
    #[must_use]
    pub fn rooms(self, options: impl Fn(Room) -> Room + 'static) -> Self {
        Self { options: Box::new(options), ..self }
    }

    /// Sets the timeouts and limits of the consensus algorithm for apps that start from now on. See [`Room::config`].
    #[must_use]
    pub fn config(self, config: Config) -> Self {
        Self { config, ..self }
    }

    /// Sets the time between two updates of an app. The default is [`FRAME`]. Longer frames save time in long tests.
    #[must_use]
    pub fn frame(self, frame: Duration) -> Self {
        Self { frame, ..self }
    }

    /// Gives the rooms of apps that start from now on an inaccurate clock, which runs at `percent` percent of the right
    /// speed. This affects the rooms' timeouts, but not Bevy's `Time`.
    pub fn set_clock_speed(&mut self, percent: u32) {
        self.clock_percent = percent.max(1);
    }

    /// Turns off an expensive check of the handlers, for tests that measure speed.
    ///
    /// By default, every third app, beginning with the second, rebuilds its shared state from the encoded bytes after
    /// every command. That reveals handlers that would behave differently after a restart.
    #[must_use]
    pub fn without_restores(self) -> Self {
        Self { restores: false, ..self }
    }

    pub(super) fn room_entity(&self, guest: Guest) -> Entity {
        self.seats[guest.0].room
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
