//! Starts, stops and disturbs the apps of a party.

use super::{FRAME, Guest, Party};
use crate::{
    playtest::{forgery::Forger, seat::Seat},
    raft::Node,
    replicate::{Room, RoomState},
    room::RoomError,
    storage::MemoryDisk,
    wire::Invitation,
};
use std::time::Duration;

impl Party {
    /// Starts an app that opens a new room. To start several players at once, call [`gather`](Self::gather) instead.
    pub fn open(&mut self) -> Guest {
        self.add(MemoryDisk::new(), Room::open("ws://in.process"))
    }

    /// Starts a new app that joins the room, with the invitation of the first app that is still in a room.
    ///
    /// No time passes, so the newcomer isn't in the room yet when this returns. Wait for [`Room::is_caught_up`] with
    /// [`run_until`](Self::run_until).
    ///
    /// # Panics
    /// Panics if no app is running.
    pub fn join(&mut self) -> Guest {
        let invitation = self.invitation();
        self.add(MemoryDisk::new(), Room::join(invitation))
    }

    /// Starts a new app that joins with this invitation. Unlike [`join`](Self::join), this also works while no other
    /// app is running.
    pub fn join_with(&mut self, invitation: &Invitation) -> Guest {
        self.add(MemoryDisk::new(), Room::join(invitation.to_string()))
    }

    /// Starts an app that joins as a [witness](Room::witness), which votes and stores the room, but doesn't run the
    /// game.
    ///
    /// # Panics
    /// Panics if no app is running.
    pub fn join_as_witness(&mut self) -> Guest {
        let invitation = self.invitation();
        self.add(MemoryDisk::new(), Room::join(invitation).witness())
    }

    /// Starts an additional app from a simulated disk that already contains a room's store.
    ///
    /// Use `party.resume(party.disk(guest).backup())` to test a player who has copied the game's folder to another
    /// device. For an ordinary restart, call [`restart`](Self::restart).
    pub fn resume(&mut self, disk: MemoryDisk) -> Guest {
        self.add(disk, Room::resume("memory"))
    }

    /// Starts an app with an empty disk, and spawns `room` in it. Use this for a room that the test builds itself, for
    /// example with [`Room::open_copy`]. The party's network replaces the room's servers, so any `ws://` address works.
    pub fn enter(&mut self, room: Room) -> Guest {
        self.add(MemoryDisk::new(), room)
    }

    fn invitation(&self) -> String {
        let host = self.seats.iter().position(Seat::is_in_room).expect("an app is running");
        self.room(Guest(host)).invitation().expect("the host's room is open").to_string()
    }

    /// Calls [`Room::continue_as_new`] for a guest, and moves the guest to the new room. If that fails, the guest stays
    /// in the old room.
    ///
    /// `disk` is the simulated disk for the new room's store; pass `Default::default()` for an empty one. The guest
    /// also gets a new [address](Self::address). After the party's first guest has moved, [`join`](Self::join) joins
    /// the new room.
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

    /// Crashes a guest's app, without telling the other players. Writes that its disk hasn't completed are lost.
    /// [`restart`](Self::restart) brings the guest back.
    pub fn kill(&mut self, guest: Guest) {
        let seat = &mut self.seats[guest.0];
        self.network.kill(seat.address);
        #[cfg(feature = "webrtc")]
        self.hosting.kill(seat.address);
        seat.kill();
    }

    /// Lets a guest leave in an orderly way, by despawning its `Room`. Time passes until the guest has handed its
    /// duties over and said goodbye.
    ///
    /// The app keeps running without a room, and is no longer one of the [players](Self::players).
    /// [`restart`](Self::restart) brings the guest back.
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

    /// Takes a running app into another match. The guest [leaves](Self::leave) its present room, and then enters `room`
    /// with an empty disk.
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

    /// Restarts a guest's game: builds a new app, which returns to the room from the store on the guest's disk.
    ///
    /// Call [`kill`](Self::kill) or [`leave`](Self::leave) first. No time passes, so let the party run before you check
    /// what the guest sees. The guest gets a new [address](Self::address).
    pub fn restart(&mut self, guest: Guest) {
        if !self.seats[guest.0].is_in_room() {
            self.kill(guest);
        }
        let Seat { disk, witness, .. } = &self.seats[guest.0];
        let room = Room::resume("memory");
        let room = if *witness { room.witness() } else { room };
        self.seats[guest.0] = self.seat(disk.clone(), room);
    }

    /// Stops an app's frames for the next `duration`, as hiding a browser tab does. The app stays connected, and still
    /// votes and runs handlers. If it is the director, another player takes over after a moment.
    pub fn freeze(&mut self, guest: Guest, duration: Duration) {
        self.seats[guest.0].stop_frames(self.now + duration, true);
    }

    /// Simulates one frame that takes `duration`, as building a map or compiling a shader does. If the app is the
    /// director, the other players wait for it, which they don't do after [`freeze`](Self::freeze).
    pub fn stall(&mut self, guest: Guest, duration: Duration) {
        self.seats[guest.0].stop_frames(self.now + duration, false);
    }

    /// Suspends an app completely for the next `duration`, as closing a laptop does. The app runs no frames, and
    /// doesn't answer the other players.
    pub fn sleep(&mut self, guest: Guest, duration: Duration) {
        self.seats[guest.0].asleep_until = self.now + duration;
    }

    /// Lets a guest send another one any consensus message, as a faulty or hostile program might. The message is well
    /// formed, but an honest node wouldn't send it. It is lost if the two aren't linked.
    ///
    /// # Panics
    /// Panics if one of them was killed.
    #[doc(hidden)]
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
}
