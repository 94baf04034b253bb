//! Advances a party's time, and gives a test access to its apps, its network and its host.

use super::{FRAME, Guest, Party};
use crate::{
    link::in_process::{Address, Network},
    playtest::seat::Seat,
    raft::{Moment, Node},
    replicate::Room,
    storage::MemoryDisk,
};
use bevy_app::App;
use std::time::Duration;

impl Party {
    /// Runs all apps for this much virtual time.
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

    /// Runs all apps until `condition` returns `true`, but for at most `limit` of virtual time. Returns whether the
    /// condition was met. The condition is checked 60 times per virtual second.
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

    /// Returns the current virtual time. Subtract an earlier result from a later one to get a `Duration`.
    pub fn now(&self) -> Moment {
        self.now
    }

    /// Returns the simulated network, with which a test can separate the apps. Its methods take the guests'
    /// [addresses](Self::address):
    ///
    /// | method | effect |
    /// |---|---|
    /// | `partition(&[a, b])` | Separates these apps from all other apps. They still reach each other. |
    /// | `take_offline(&[a, b])` | Makes a partition in which these apps also reach no signaling server. |
    /// | `cut(from, to)` | Drops everything that one app sends to another, in that direction only. |
    /// | `heal()` | Ends all partitions and cuts. |
    /// | `limit_uplink(a, bytes_per_second)` | Limits how fast an app can send. |
    /// | `bytes_sent()`, `bytes_sent_by(a)` | Returns how many bytes all apps, or one app, have sent so far. |
    ///
    /// A partition separates only the addresses that exist when you make it, so an app that starts or restarts later
    /// reaches both sides. The host of saved rooms stays reachable too, unless you set `party.host().is_down`.
    ///
    /// ```
    /// # use bevy_quorum::playtest::Party;
    /// # use std::time::Duration;
    /// let mut party = Party::new(7, |_| {});
    /// let [_, _, cleo] = party.gather();
    /// party.network().partition(&[party.address(cleo)]);
    /// party.run_for(Duration::from_secs(10));
    /// assert!(party.room(cleo).status().peers.is_empty());
    /// party.network().heal();
    /// ```
    pub fn network(&self) -> &Network {
        &self.network
    }

    /// Returns the simulated [host](crate::playtest::PartyHost) at which [saved](Room::saved) rooms keep their files.
    /// Needs the feature `webrtc`.
    ///
    /// The result is a lock guard. Drop it before you let the party run, or the test hangs. A statement such as
    /// `party.host().is_down = true;` does that.
    #[cfg(feature = "webrtc")]
    pub fn host(&self) -> impl std::ops::DerefMut<Target = crate::playtest::PartyHost> {
        self.hosting.lock()
    }

    /// Lets the simulated host delete the files that it no longer needs, and the rooms that nobody has opened for
    /// `lifetime`. A real host does that every day. Needs the feature `webrtc`.
    #[cfg(feature = "webrtc")]
    pub fn sweep_host(&self, lifetime: Duration) {
        self.hosting.sweep(lifetime);
    }

    /// Returns a guest's address, for the methods of the [network](Self::network). The address changes when the guest
    /// restarts or enters another room.
    pub fn address(&self, guest: Guest) -> Address {
        self.seats[guest.0].address
    }

    /// Returns a guest's simulated disk. Its method `backup()` makes a copy for [`resume`](Self::resume), and `fail()`
    /// makes all writes fail until the guest restarts.
    pub fn disk(&self, guest: Guest) -> &MemoryDisk {
        &self.seats[guest.0].disk
    }

    /// Returns the guests whose apps are running and haven't left their room. Witnesses aren't included.
    pub fn players(&self) -> Vec<Guest> {
        let plays = |seat: &Seat| seat.is_in_room() && !seat.witness;
        self.seats.iter().enumerate().filter(|(_, seat)| plays(seat)).map(|(guest, _)| Guest(guest)).collect()
    }

    /// Returns the seed that was passed to [`Party::new`].
    pub fn seed(&self) -> u64 {
        self.seed
    }

    /// Returns a guest's app. Use it to look at that player's world, or to act for the player, for example by writing a
    /// message.
    ///
    /// # Panics
    /// Panics if the guest was killed.
    pub fn app(&mut self, guest: Guest) -> &mut App {
        self.seats[guest.0].app.as_mut().expect("the guest is running")
    }

    /// Returns a guest's [`Room`], for example to propose a command or to read the room's status.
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
    #[doc(hidden)]
    pub fn node<T>(&self, guest: Guest, look: impl FnOnce(&Node) -> T) -> T {
        look(self.seats[guest.0].driver().expect("the guest is running").node())
    }
}
