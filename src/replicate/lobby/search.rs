//! Rooms that have to find their invitation before they start.

use crate::{
    lobby::{Code, Listing, LobbyError, Place, lists, task::Task},
    mutex::lock,
    raft::MEMBERS_MAX,
    replicate::{
        Room, RoomState,
        entering::{start, start_options::Entry},
    },
    room::{OpenMode, RoomError, StateError, StoreLocation, Transport},
    wire::{ClusterId, listing::RESERVED_SECONDS},
};
use bevy_ecs::prelude::*;
use std::time::Duration;

/// The number of further rooms that a quick match tries.
const RETRIES_MAX: usize = 3;
/// The number of rooms that an app remembers to avoid.
const AVOIDED_MAX: usize = 32;

#[derive(Clone)]
pub enum Search {
    Code(Code, Place),
    /// With the rooms that haven't let this player in.
    Match(Listing, Place, Vec<ClusterId>),
}

pub struct Searching {
    search: Search,
    task: Task<OpenMode>,
    /// The options for another quick match.
    spare: Option<Entry>,
}

/// The rooms that this app's quick matches skip.
#[derive(Resource, Default)]
pub(super) struct Skipped {
    /// The last one that it has left empty. It may still be listed when the player asks for another match.
    deserted: Option<ClusterId>,
    /// Those that have removed the player, or that the player avoids. The latest comes first.
    avoided: Vec<ClusterId>,
}

/// # Entering without an invitation
///
/// The room's state is [`Opening`](RoomState::Opening) during the search. If the search finds nothing, the room fails
/// with [`RoomError::Lobby`]. See [Finding rooms](crate::guide::finding_rooms).
impl Room {
    /// Joins the room that has this short code, which one of its players has made with [`open_code`](Self::open_code).
    /// `place` says where to look for the room.
    ///
    /// `text` may also be an invitation, so one text field can accept both.
    ///
    /// Needs the feature `webrtc`.
    ///
    /// ```
    /// # use bevy_quorum::{lobby::Place, prelude::*};
    /// let room = Room::join_by_code("k7q m2x f4d", Place::here()).profile("my-game");
    /// ```
    pub fn join_by_code(text: impl AsRef<str>, place: Place) -> Self {
        match text.as_ref().parse() {
            Ok(code) => Self::after(Search::Code(code, place)),
            Err(_) if Code::is_link(text.as_ref()) => Self::join(text),
            Err(error) => Self::new(Err(RoomError::Lobby(error))),
        }
    }

    /// Joins a [listed](Self::list) room of the same game that has a free seat. If there is none, this opens a new room
    /// and lists it with `listing`.
    ///
    /// Nearby rooms are preferred, and then fuller ones. Players who search at the same time end up in the same room.
    /// **Strangers join as editors**, so they can change the shared state.
    ///
    /// Needs the feature `webrtc`.
    ///
    /// ```
    /// # use bevy_quorum::{lobby::{Listing, Place}, prelude::*};
    /// let room = Room::quick_match(Listing::new("tanks 1.2", "Quick match"), Place::here()).max_players(4);
    /// ```
    ///
    /// If the chosen room turns out to be full, or doesn't answer within the [`timeout`](Self::timeout), up to three
    /// more rooms are tried. The default timeout is 20 seconds. No further rooms are tried if you have set a
    /// [`store`](Self::store) or called [`record`](Self::record), because those serve only one room.
    pub fn quick_match(listing: Listing, place: Place) -> Self {
        if !listing.is_valid() {
            return Self::new(Err(RoomError::Lobby(LobbyError::BadListing)));
        }
        let timeout = Duration::from_secs(RESERVED_SECONDS.into());
        Self::after(Search::Match(listing, place, Vec::new())).only_owners_remove().timeout(timeout)
    }

    /// Makes this app's later [quick matches](Self::quick_match) skip this room.
    ///
    /// Offer this to the player where there are too few players to [vote somebody out](Self::vote_out). A room that has
    /// removed this player is always skipped.
    ///
    /// Needs the feature `webrtc`.
    pub fn avoid(&self) {
        lock(&self.doors).is_avoided = true;
    }

    fn after(search: Search) -> Self {
        Self::open("").with_entry(|entry| entry.search = Some(search))
    }
}

pub(super) fn note_leaving(left: On<Discard<Room>>, rooms: Query<(&Room, &RoomState)>, mut skipped: ResMut<Skipped>) {
    let Ok((room, state)) = rooms.get(left.entity) else { return };
    let cluster = room.invitation().map(|invitation| invitation.cluster);
    skipped.deserted = cluster.filter(|_| room.status().peers.is_empty());
    if lock(&room.doors).is_avoided || matches!(state, RoomState::Failed(RoomError::Uninvited)) {
        skipped.avoided.splice(..0, cluster);
        skipped.avoided.truncate(AVOIDED_MAX);
    }
}

/// Starts the search, and gives the entry back to its room until that is over.
pub(in crate::replicate) fn begin_search(world: &mut World, entity: Entity, mut search: Search, entry: Entry) {
    let (Search::Code(_, place) | Search::Match(_, place, _)) = &mut search;
    place.is_here &=
        cfg!(target_arch = "wasm32") || world.get::<Room>(entity).is_some_and(|room| lock(&room.doors).may_announce);
    #[cfg(target_arch = "wasm32")]
    let entry = Entry { options: crate::room::RoomOptions { loads_site: place.is_here, ..entry.options }, ..entry };
    let (app, seats) =
        (super::waker(world.get_resource()), entry.options.node.rules.players_max.unwrap_or(MEMBERS_MAX as u16));
    let task = match search.clone() {
        Search::Code(code, place) => {
            Task::start(app, async move |to| code.redeem(place).await.map(|it| to.report(Ok(OpenMode::Join(it)))))
        }
        Search::Match(listing, place, mut failed) => {
            let skipped = world.resource::<Skipped>();
            failed.extend(skipped.avoided.iter().chain(&skipped.deserted));
            Task::with_farewell(app, async move |to| lists::find_match((listing, seats, failed), place, to).await)
        }
    };

    let searching = Searching { search, task, spare: duplicate(&entry) };
    if let Some(mut room) = world.get_mut::<Room>(entity) {
        (room.entry, room.searching) = (Some(Ok(entry)), Some(searching.into()));
    }
}

pub(super) fn follow(mut rooms: Query<(Entity, &mut Room, &RoomState)>, mut commands: Commands) {
    for (entity, mut room, state) in &mut rooms {
        let Some(searching) = &room.searching else { continue };
        if let Some(found) = searching.task.take() {
            if let (Ok(OpenMode::Found(_)), Search::Match(listing, ..)) = (&found, &searching.search) {
                lock(&room.doors).wanted = Some(listing.clone());
            }
            match (found, &mut room.entry) {
                (Ok(mode), Some(Ok(entry))) => entry.options.store.mode = mode,
                (found, entry) => *entry = found.err().map(RoomError::Lobby).map(Err),
            }
            commands.queue(move |world: &mut World| start::start(world, entity));
        } else if matches!(
            state,
            RoomState::Failed(
                RoomError::Full { .. }
                    | RoomError::TimedOut { .. }
                    | RoomError::Uninvited
                    | RoomError::State(StateError::Outdated { .. })
            )
        ) && let Some(Searching {
            search: Search::Match(listing, place, mut failed), spare: Some(spare), ..
        }) = room.searching.take().map(|it| *it)
            && failed.len() < RETRIES_MAX
            && !room.is_caught_up()
        {
            failed.extend(room.invitation().map(|invitation| invitation.cluster));
            commands
                .entity(entity)
                .try_insert(Room::new(Ok(Entry { search: Some(Search::Match(listing, place, failed)), ..spare })));
        }
    }
}

/// Returns the same options for another room, unless they can serve only one.
fn duplicate(Entry { options, recording, .. }: &Entry) -> Option<Entry> {
    let mut entry = Entry::new(options.store.mode.clone());
    entry.options.store.location = match &options.store.location {
        StoreLocation::Memory => StoreLocation::Memory,
        StoreLocation::Profile(folder) => StoreLocation::Profile(folder.clone()),
        _ => return None,
    };
    entry.options.store.beginning.key = options.store.beginning.key.clone();
    let (from, to) = (&options.node, &mut entry.options.node);
    let Transport::Network(network) = &from.transport else { return None };
    (to.transport, to.config) = (Transport::Network(network.clone()), from.config.clone());
    (to.rules, to.go_on, to.join_timeout) = (from.rules, from.go_on, from.join_timeout);
    (to.added_rendezvous, to.nostr_relays) = (from.added_rendezvous.clone(), from.nostr_relays.clone());
    (recording.is_none() && from.wrappers.is_empty()).then_some(entry)
}
