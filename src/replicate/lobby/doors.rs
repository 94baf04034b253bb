//! Shares a room's codes and its listing among its editors, and runs the tasks of those that this app keeps.

use super::register::{Claim, Register};
use crate::{
    lobby::{
        Code, Listing, LobbyError, Place, answer_guests,
        exchange::{Keeper, LIFETIME_SECONDS, Ticket, unix_time},
        lists,
        task::Task,
    },
    mutex::lock,
    raft::{MEMBERS_MAX, NodeId, Permission},
    replicate::{AppWaker, Received, Room, RoomState},
    room::{Connection, Request, Shared},
    state::Portable,
    wire::{Invitation, listing::Post},
};
use bevy_ecs::prelude::*;
use futures_timer::Delay;
use serde::{Deserialize, Serialize};
use std::{
    sync::{Arc, Mutex},
    task::Waker,
    time::Duration,
};

/// All editors take over at once. After this time, only the winner is left to connect.
const TAKEOVER_DELAY: Duration = Duration::from_millis(500);

/// The ways into a room besides its link.
#[derive(Default)]
pub struct Doors {
    /// For viewing, and for editing.
    pub(super) codes: [Door<Ticket, (Code, u64), Ticket>; 2],
    pub(super) listing: Door<Option<Listing>, String, ()>,
    /// The listing to set as soon as the room is open.
    pub(super) wanted: Option<Listing>,
    /// What the listing's task posts.
    posted: Arc<Mutex<Option<Listing>>>,
    /// Whether this app may be seen on the local network.
    pub may_announce: bool,
    pub(super) is_avoided: bool,
}

pub(super) struct Door<Value, Key, Report> {
    pub register: Register<Value>,
    /// Runs while this app is the keeper. Another key or invitation needs another task.
    task: Option<(Key, Invitation, Task<Report>)>,
}

impl<Value, Key, Report> Default for Door<Value, Key, Report> {
    fn default() -> Self {
        Self { register: Register::default(), task: None }
    }
}

/// From one editor to another.
#[derive(Serialize, Deserialize)]
pub(super) enum News {
    Code(Claim, Ticket),
    Listing(Claim, Option<Listing>),
}

impl Portable for News {
    const NAME: &'static str = "room:lobby";
}

/// This app as an editor of an open room.
struct Editor<'a> {
    room: &'a Room,
    me: NodeId,
    invitation: &'a Invitation,
    shared: &'a Arc<Shared>,
    others: Vec<NodeId>,
    place: Place,
    app: &'a Waker,
}

pub(super) fn receive(news: On<Received<News>>, rooms: Query<&Room>) {
    let room = rooms.get(news.room).ok().filter(|_| news.permission.may_edit());
    let Some((mut doors, now)) = room.and_then(|room| Some((lock(&room.doors), room.shared()?.now()))) else { return };
    match &news.value {
        News::Code(claim, ticket) => doors.code(ticket.permission).receive(now, *claim, *ticket),
        News::Listing(claim, listing) => {
            doors.listing.register.receive(now, *claim, listing.clone().filter(Listing::is_valid))
        }
    }
}

pub(super) fn review(rooms: Query<(&Room, &RoomState)>, app: Option<Res<AppWaker>>) {
    for (room, state) in &rooms {
        let mut doors = lock(&room.doors);
        if matches!(state, RoomState::Failed(_) | RoomState::Closed)
            || room.status().permission == Some(Permission::Viewer)
        {
            (doors.codes, doors.listing) = Default::default();
        } else if doors.are_used()
            && let Some(((me, invitation), shared)) = room.as_editor().ok().zip(room.shared())
        {
            let may_edit = |peer: &NodeId| shared.permission_of(*peer).is_some_and(Permission::may_edit);
            let (others, app) =
                (room.status().peers.iter().copied().filter(may_edit).collect(), super::waker(app.as_deref()));
            let editor =
                Editor { room, me, invitation, shared, others, place: Place::of(invitation, doors.may_announce), app };
            doors.codes.iter_mut().for_each(|door| editor.review_code(door));
            editor.review_listing(&mut doors);
        }
    }
}

impl Doors {
    pub(super) fn code(&mut self, permission: Permission) -> &mut Register<Ticket> {
        &mut self.codes[usize::from(permission.may_edit())].register
    }

    pub(super) fn are_used(&self) -> bool {
        self.wanted.is_some()
            || self.listing.register.held.is_some()
            || self.codes.iter().any(|it| it.register.held.is_some())
    }
}

impl Editor<'_> {
    fn review_code(&self, door: &mut Door<Ticket, (Code, u64), Ticket>) {
        let (epoch, register) = (self.invitation.epoch, &mut door.register);
        match door.task.as_ref().and_then(|(.., task)| task.take()) {
            Some(Ok(Ticket { code, wrong_guesses, .. }))
                if let Some(&known) =
                    register.get(epoch).filter(|it| it.code == code && it.wrong_guesses < wrong_guesses) =>
            {
                let ticket = Ticket { wrong_guesses, ..known };
                let end = if ticket.end(unix_time()).is_some() { ", so the code has ended" } else { "" };
                tracing::warn!("somebody has tried a wrong code{end}");
                register.set(self.me, epoch, self.room.status().commit, ticket);
            }
            Some(Err(error)) => tracing::warn!("the room's code doesn't work: {error}"),
            _ => {}
        }
        register.held.take_if(|(_, ticket)| unix_time() > ticket.expiry.saturating_add(LIFETIME_SECONDS));
        self.keep(
            door,
            News::Code,
            |ticket| Some((ticket.code, ticket.expiry)),
            |_, ticket, place, delay| {
                let keeper = Keeper::new(*ticket, self.invitation.clone());
                Task::start(self.app, async move |to| {
                    Delay::new(delay).await;
                    answer_guests(keeper, place, to).await
                })
            },
        );
    }

    fn review_listing(&self, Doors { listing: door, wanted, posted, .. }: &mut Doors) {
        // The rule that comes with it may take a moment.
        let has_rule = |listing: &mut Listing| self.room.check_listing(listing) != Err(LobbyError::Unprotected);
        if self.room.is_caught_up()
            && let Some(listing) = wanted.take_if(has_rule)
        {
            match self.room.check_listing(&listing) {
                Ok(()) => door.register.set(self.me, self.invitation.epoch, self.room.status().commit, Some(listing)),
                Err(error) => tracing::warn!("the room isn't listed: {error}"),
            }
        }
        if let Some(Err(error)) = door.task.as_ref().and_then(|(.., task)| task.take()) {
            tracing::warn!("the room isn't listed: {error}");
        }
        let listing = door.register.get(self.invitation.epoch).unwrap_or(&None);
        if listing.is_some() != lock(posted).is_some() {
            self.room.request(Request::Listed(listing.is_some()));
        }
        lock(posted).clone_from(listing);
        self.keep(
            door,
            News::Listing,
            |listing| Some(listing.as_ref()?.game.clone()),
            |game, _, place, delay| {
                let (game, posted, shared, invitation) =
                    (game.clone(), posted.clone(), self.shared.clone(), self.invitation.clone());
                // A hidden page draws no frames, so the task counts the players itself.
                let current = move || {
                    let (players, seats) =
                        shared.view(|view| (view.connection == Connection::Connected).then_some(view.seats))?;
                    let (players, seats) = (players as u16, seats.unwrap_or(MEMBERS_MAX as u16));
                    Some(Post {
                        listing: lock(&posted).clone()?,
                        invitation: invitation.clone(),
                        players,
                        seats,
                        round_trip_ms: 0,
                    })
                };
                Task::with_farewell(self.app, async move |to| match to.unless_dropped(Delay::new(delay)).await {
                    Some(()) => lists::post(&game, place, current, to).await,
                    None => Ok(()),
                })
            },
        );
    }

    /// Sends a door's value to those who need it, and starts or ends its task.
    fn keep<Value: Clone, Key: PartialEq, Report>(
        &self,
        Door { register, task }: &mut Door<Value, Key, Report>,
        news: fn(Claim, Value) -> News,
        key_of: fn(&Value) -> Option<Key>,
        start: impl FnOnce(&Key, &Value, Place, Duration) -> Task<Report>,
    ) {
        let receivers =
            register.review(self.shared.now(), (self.me, self.place.is_here), self.invitation.epoch, &self.others);
        let Some((claim, value)) = &register.held else { return *task = None };
        // Sending fails only if the room has closed.
        receivers.into_iter().for_each(|to| _ = self.room.send_to(to, &news(*claim, value.clone())));
        let keeps = (claim.keeper, claim.epoch) == (self.me, self.invitation.epoch) && !self.shared.is_driven_by_hand();
        let Some(key) = key_of(value).filter(|_| keeps) else { return *task = None };
        if task.as_ref().is_none_or(|(running, invitation, _)| *running != key || invitation != self.invitation) {
            let started = start(&key, value, self.place.clone(), TAKEOVER_DELAY * claim.takeovers.min(1));
            *task = Some((key, self.invitation.clone(), started));
        }
    }
}
