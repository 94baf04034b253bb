//! The five ways into a room, and the options that say where the room is stored.

use super::{
    Room,
    entering::{online::owned, start_options::Entry},
};
use crate::{
    room::{OpenMode, RoomError, StoreLocation},
    wire::PUBLIC_NOSTR_RELAYS,
};
use std::path::PathBuf;

/// # Entering a room
///
/// Each of these five functions returns a `Room`. Add options to it, and then spawn it. The app enters the room only
/// when the `Room` is spawned.
impl Room {
    /// Opens a room for one player, without using the network. The game runs just as it does with other players, so
    /// single-player mode needs no code of its own.
    ///
    /// To let friends in later, call [`invite_here`](Self::invite_here), [`invite_at`](Self::invite_at) or
    /// [`set_nostr_relays`](Self::set_nostr_relays). If such a room is stored with [`or_resume`](Self::or_resume), it
    /// looks for those friends again at its next start.
    ///
    /// Needs the feature `webrtc`.
    ///
    /// ```
    /// use bevy::prelude::*;
    /// use bevy_quorum::game::*;
    ///
    /// fn play_alone(mut commands: Commands) {
    ///     commands.spawn(Room::solo().or_resume("my-world").lasting());
    /// }
    /// ```
    #[cfg(feature = "webrtc")]
    pub fn solo() -> Self {
        Self::open(crate::wire::NO_SERVER)
    }

    /// Opens a new room for players on the local network. They [`join`](Self::join) it with its
    /// [`invitation`](Self::invitation).
    ///
    /// This call starts a signaling server on this machine, through which the players find each other. The server runs
    /// until the room's entity is despawned. Native games can still join with the same invitation after that, because
    /// they find the remaining members on the local network.
    ///
    /// For players on other networks, use [`open_online`](Self::open_online) or [`open`](Self::open). If the server
    /// can't start, the room's state becomes [`RoomState::Failed`](crate::replicate::RoomState::Failed).
    ///
    /// Needs the feature `signaling`. Not available in browsers.
    ///
    /// ```no_run
    /// use bevy::prelude::*;
    /// use bevy_quorum::game::*;
    ///
    /// fn enter(mut commands: Commands) {
    ///     commands.spawn(match std::env::args().nth(1) {
    ///         Some(invitation) => Room::join(invitation),
    ///         None => Room::open_here(),
    ///     });
    /// }
    /// ```
    #[cfg(all(feature = "signaling", not(target_arch = "wasm32")))]
    pub fn open_here() -> Self {
        let server = super::entering::open_here::start();
        let url = server.as_ref().map(|(_, url)| url.clone()).unwrap_or_default();
        Self::open(url).served_by(server)
    }

    /// Opens a new room for players anywhere on the internet, without a server of your own. They [`join`](Self::join)
    /// it with its [`invitation`](Self::invitation).
    ///
    /// ```
    /// # use bevy_quorum::prelude::*;
    /// let room = match std::env::args().nth(1) {
    ///     Some(invitation) => Room::join(invitation),
    ///     None => Room::open_online(),
    /// };
    /// ```
    ///
    /// The players find each other through [public Nostr relays](PUBLIC_NOSTR_RELAYS). They learn their own public
    /// addresses from the public STUN servers of Cloudflare and Google, unless
    /// [`ice_servers`](Self::ice_servers) names others. Those servers see the players' network addresses, when they
    /// play, and who shares a room. They see none of the game's data.
    ///
    /// No server forwards the game's traffic for such a room. If the routers of two players allow no direct connection,
    /// they need a third player who can reach both, or a room at [your own server](Self::open).
    pub fn open_online() -> Self {
        Self::open_at_relays(owned(PUBLIC_NOSTR_RELAYS))
    }

    /// Opens a new room at your own signaling server. Other players [`join`](Self::join) it with its
    /// [`invitation`](Self::invitation).
    ///
    /// `rendezvous` is the server's `ws://` or `wss://` address. The players find each other through that server.
    /// [Hosting](crate::guide::hosting) explains how to run one.
    ///
    /// ```
    /// use bevy::prelude::*;
    /// use bevy_quorum::game::*;
    ///
    /// fn host_a_match(mut commands: Commands) {
    ///     commands.spawn(Room::open("wss://signal.example").max_players(4));
    /// }
    /// ```
    ///
    /// To return to the same room at the next start, add [`or_resume`](Self::or_resume). If you set a
    /// [`store`](Self::store) instead, that folder must not contain a room yet.
    pub fn open(rendezvous: impl Into<String>) -> Self {
        Self::enter(OpenMode::Open { rendezvous: rendezvous.into() })
    }

    /// Joins the room that another player has opened. `invitation` is the text of that room's
    /// [`invitation`](Self::invitation).
    ///
    /// ```
    /// use bevy::prelude::*;
    /// use bevy_quorum::game::*;
    ///
    /// fn join_a_friend(mut commands: Commands) {
    ///     if let Some(invitation) = std::env::args().nth(1) {
    ///         commands.spawn(Room::join(invitation).profile("my-game"));
    ///     }
    /// }
    /// ```
    ///
    /// If the invitation is invalid, the room's state becomes
    /// [`RoomState::Failed`](crate::replicate::RoomState::Failed), and the log gives the reason. To check the text
    /// beforehand, parse it as an [`Invitation`](crate::wire::Invitation).
    ///
    /// If the [`store`](Self::store) or the [`profile`](Self::profile) already contains this room, the app returns to
    /// it as the same member. It uses the server addresses in the invitation, and keeps its permission even if the
    /// invitation grants a lower one. A link in an older format works only in this case.
    ///
    /// You can also pass the link of a [broadcast](crate::guide::broadcasts), which needs the feature `webrtc`. The app
    /// then [only watches](Self::is_watcher): it sees what a viewer sees, up to a second later. It has no invitation,
    /// stores nothing and sends nothing. Streamed components change only when their owners commit a checkpoint. If the
    /// room's invitation is renewed, watching fails with [`RoomError::Uninvited`].
    pub fn join(invitation: impl AsRef<str>) -> Self {
        let text = invitation.as_ref();
        #[cfg(feature = "webrtc")]
        if crate::feed::WatchLink::is_in(text) {
            return text.parse().map_or_else(|error| Self::new(Err(RoomError::Invitation(error))), Self::watch);
        }
        let mode = text.parse().map(OpenMode::Return).or_else(|_| text.parse().map(OpenMode::Join));
        Self::new(mode.map(Entry::new).map_err(RoomError::from))
    }
}

/// # Storing a room on this device
///
/// By default, a room is kept only in memory, and the player is a new member each time the game starts. These options
/// store it, which takes the feature `disk`. Call them before you spawn the `Room`.
impl Room {
    /// Stores the room in `folder`. If the folder already contains a room, the app returns to that room instead of
    /// opening a new one.
    ///
    /// This suits a game with one lasting world. It works with all five ways to enter a room.
    ///
    /// ```
    /// # use bevy_quorum::game::*;
    /// let room = match std::env::args().nth(1) {
    ///     Some(invitation) => Room::join(invitation),
    ///     None => Room::open("wss://signal.example"),
    /// };
    /// let room = room.or_resume("my-world").lasting();
    /// ```
    ///
    /// A resumed room keeps its state, its members and its server addresses. That is also true if this player had
    /// joined the room instead of opening it. The server that you pass to [`open`](Self::open) is added to the room's
    /// addresses, and replaces one of them if the room already has four. After [`join`](Self::join), the folder has to
    /// be empty or contain the room of that invitation.
    ///
    /// Two programs can't use the same folder at once, so give each window its own. In a browser, `folder` is only a
    /// name, and the page resumes the room that it used last under that name.
    #[must_use]
    pub fn or_resume(self, folder: impl Into<PathBuf>) -> Self {
        self.store(folder).with_entry(|entry| {
            // A room that continues another one is always new.
            if let (OpenMode::Open { rendezvous }, None) = (&mut entry.options.store.mode, entry.continues) {
                entry.options.store.mode = OpenMode::OpenOrResume { rendezvous: std::mem::take(rendezvous) };
            }
        })
    }

    /// Stores the room in a *profile*, which is a folder that holds all the rooms of one player. The player has the
    /// same [`NodeId`](crate::raft::NodeId) in each of those rooms.
    ///
    /// This suits a game with one match after another. Opening a room adds it to the profile. [`join`](Self::join)
    /// returns to the stored room if the profile has it.
    ///
    /// ```
    /// # use bevy_quorum::prelude::*;
    /// let room = match std::env::args().nth(1) {
    ///     Some(invitation) => Room::join(invitation),
    ///     None => Room::open("wss://signal.example"),
    /// };
    /// let room = room.profile("my-game");
    /// ```
    ///
    /// If you call this after [`or_resume`](Self::or_resume), the profile is used instead of that call's folder, and
    /// the player returns to the room that they entered last.
    ///
    /// Two players in the same room each need their own profile, so don't copy a profile for another player. Each room
    /// has a folder in the profile's subfolder `rooms`, which can be deleted once that match is over. In a browser,
    /// `folder` is only a name, and each further tab in the same room is another player.
    #[must_use]
    pub fn profile(self, folder: impl Into<PathBuf>) -> Self {
        self.with_entry(|entry| entry.options.store.location = StoreLocation::Profile(folder.into()))
    }

    /// Stores the room in a [`profile`](Self::profile) that cleans up after itself. Use it for short matches, such as
    /// those with strangers.
    ///
    /// **The first time a program calls this, all but the profile's 16 latest rooms are deleted.** Programs that run at
    /// the same time get separate profiles inside `folder`. If the folder can't be written, the log shows a warning,
    /// and the match isn't stored.
    ///
    /// In a browser, this is the same as `profile`.
    #[must_use]
    pub fn match_profile(self, folder: impl AsRef<std::path::Path>) -> Self {
        let folder = folder.as_ref();
        #[cfg(all(feature = "disk", not(target_arch = "wasm32")))]
        let Some(folder) = crate::storage::match_profile(folder) else {
            tracing::warn!("no profile in {} is free and writable, so this match isn't stored", folder.display());
            return self;
        };
        self.profile(folder)
    }

    /// Stores the room in `folder`, so that it outlives this process. That folder is called the room's *store*.
    ///
    /// A folder holds one room, and opening a new room fails if the folder already has one. Most games want
    /// [`or_resume`](Self::or_resume), which returns to the stored room, or [`profile`](Self::profile), which holds
    /// many rooms.
    ///
    /// In a browser, `folder` is only a name, under which the page can store many rooms. [`join`](Self::join) finds a
    /// stored room by its invitation. If several tabs enter the same room, each tab is a separate member.
    #[must_use]
    pub fn store(self, folder: impl Into<PathBuf>) -> Self {
        self.with_entry(|entry| entry.options.store.location = StoreLocation::Folder(folder.into()))
    }
}
