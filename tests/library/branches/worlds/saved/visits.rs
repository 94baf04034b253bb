//! Players who come when nobody else is there.

pub use super::super::valley::*;
pub use bevy_quorum::saved::{SaveProgress, SaveStatus, SavingError};

pub fn saved(game: impl Fn(&mut App) + 'static) -> Party {
    strict(game).rooms(Room::saved)
}

/// Returns bytes that don't compress.
pub fn noise(length: usize) -> Vec<u8> {
    let mut bytes = vec![0; length];
    blake3::Hasher::new().update(&length.to_le_bytes()).finalize_xof().fill(&mut bytes);
    bytes
}

pub trait Visits: Farming {
    fn saving(&mut self, guest: Guest) -> Option<SaveStatus> {
        let world = self.world(guest);
        world.query::<&SaveStatus>().single(world).ok().copied()
    }

    fn progress(&mut self, guest: Guest) -> SaveProgress {
        let world = self.world(guest);
        *world.query::<&SaveProgress>().single(world).unwrap()
    }

    /// Lets a guest reach only the host.
    fn isolate(&mut self, guest: Guest) {
        let party = self.party();
        party.network().take_offline(&[party.address(guest)]);
    }

    #[track_caller]
    fn visit_apart(&mut self, link: &Invitation) -> Guest {
        let guest = self.party().join_with(link);
        self.isolate(guest);
        self.until_inside(guest)
    }

    #[track_caller]
    fn until(&mut self, guest: Guest, status: SaveStatus) {
        self.party().run_for(ms(200));
        self.party().run_until(ms(40_000), |party| party.saving(guest) == Some(status));
        assert_eq!(self.saving(guest), Some(status), "{:?}", self.party().room(guest).status());
    }

    #[track_caller]
    fn until_inside(&mut self, guest: Guest) -> Guest {
        let is_inside = self.party().run_until(ms(20_000), |party| party.room(guest).is_caught_up());
        assert!(is_inside, "{:?} {:?}", self.saving(guest), self.party().room(guest).status());
        guest
    }

    fn link(&mut self, guest: Guest) -> Invitation {
        self.party().room(guest).invitation().unwrap().clone()
    }

    /// Opens a room with a house on plot 0, and leaves it.
    #[track_caller]
    fn found(&mut self) -> (Guest, Invitation) {
        let [owner] = self.party().gather();
        let link = self.link(owner);
        self.build_and_go(owner, 0);
        (owner, link)
    }

    #[track_caller]
    fn visit(&mut self, link: &Invitation) -> Guest {
        let guest = self.party().join_with(link);
        self.until_inside(guest)
    }

    #[track_caller]
    fn come_back(&mut self, guest: Guest) -> Guest {
        self.party().restart(guest);
        self.until_inside(guest)
    }

    /// The player is killed as soon as it sees that its house is saved.
    #[track_caller]
    fn build_and_go(&mut self, guest: Guest, plot: u32) {
        self.act(guest, Do::Build(plot));
        self.until(guest, SaveStatus::Saved);
        self.party().kill(guest);
    }

    /// Returns what a new viewer finds.
    #[track_caller]
    fn saved_plots(&mut self, link: &Invitation) -> Vec<u32> {
        let viewer = self.visit(&link.clone().with_permission(Permission::Viewer).unwrap());
        let plots = self.plots(viewer);
        self.party().kill(viewer);
        plots
    }

    fn hang(&mut self, guest: Guest, bytes: Vec<u8>) -> Blob {
        let picture = self.party().room(guest).add_blob(bytes, "png").unwrap();
        self.act(guest, Do::Hang(picture.clone()));
        picture
    }

    fn gets(&mut self, guest: Guest, picture: &Blob) -> bool {
        self.party().run_until(ms(10_000), |party| party.room(guest).has_blob(picture))
    }

    /// Returns the paths of the host's files that contain a word.
    fn files(&mut self, word: &str) -> Vec<String> {
        self.party().host().files.keys().filter(|path| path.contains(word)).cloned().collect()
    }
}

impl Visits for Party {}
