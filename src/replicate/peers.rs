//! Copies consensus's view of each room to the main world, once a frame.

use super::{Room, RoomState, entering::progress::Progress};
use crate::{
    link::{LinkStats, NetworkReport, Obstacle, Route},
    raft::{NodeId, Permission, Standing, Term},
    room::{Connection, PeerStatus, RoomStatus, RoomView},
};
use bevy_ecs::{prelude::*, query::QueryItem};
use bevy_reflect::Reflect;
use std::collections::BTreeMap;

/// Another app in the room: a member, or a connected app that may become one. The plugin spawns one entity with this
/// component for each of them, but none for this app.
///
/// The entity also has [`Permitted`] once the peer's permission is known, and [`LinkStats`] while the peer is
/// connected.
///
/// ```
/// use bevy_ecs::prelude::*;
/// use bevy_quorum::prelude::*;
///
/// fn list(peers: Query<(&Peer, Has<LinkStats>)>) {
///     for (peer, is_connected) in &peers {
///         println!("{} is connected: {is_connected}", peer.node);
///     }
/// }
/// ```
#[derive(Component, Clone, Copy, Debug, PartialEq, Eq, Hash, Reflect)]
#[reflect(Component)]
pub struct Peer {
    /// The peer's id.
    pub node: NodeId,
}

/// The room of a [`Peer`]. Despawning a room despawns its peers.
#[doc(hidden)]
#[derive(Component, Clone, Copy, Debug, PartialEq, Eq, Reflect)]
#[relationship(relationship_target = Peers)]
#[reflect(Component)]
pub struct PeerOf(pub Entity);

/// The peers of a room.
#[doc(hidden)]
#[derive(Component, Debug, Default, Reflect)]
#[relationship_target(relationship = PeerOf, linked_spawn)]
#[reflect(Component)]
pub struct Peers(Vec<Entity>);

/// Marks a peer that votes. On the room's entity, it marks this node.
#[doc(hidden)]
#[derive(Component, Clone, Copy, Debug, Default, Reflect)]
#[reflect(Component)]
pub struct Voter;

/// Marks a peer that is a member but doesn't vote. On the room's entity, it marks this node.
#[doc(hidden)]
#[derive(Component, Clone, Copy, Debug, Default, Reflect)]
#[reflect(Component)]
pub struct Learner;

/// Marks the peer that leads, as far as this node knows. On the room's entity, it marks this node.
#[doc(hidden)]
#[derive(Component, Clone, Copy, Debug, Default, Reflect)]
#[reflect(Component)]
pub struct Leader;

/// A component of a [`Peer`] entity that says whether the peer is an owner, an editor or a viewer.
#[derive(Component, Clone, Copy, Debug, PartialEq, Eq, Reflect)]
#[reflect(Component)]
pub struct Permitted(pub Permission);

/// Triggered on the room's entity when this app learns of a new leader, or loses its leader. The *leader* is the app
/// that puts the room's commands in order.
///
/// ```
/// use bevy_ecs::prelude::*;
/// use bevy_quorum::prelude::*;
///
/// fn announce(change: On<LeaderChanged>) {
///     match change.leader {
///         Some(leader) => println!("{leader} leads in term {}", change.term),
///         None => println!("the room has no leader"),
///     }
/// }
/// ```
#[derive(EntityEvent, Clone, Copy, Debug)]
pub struct LeaderChanged {
    /// The room's entity.
    #[event_target]
    pub room: Entity,
    /// The new leader, or `None` if it is unknown.
    pub leader: Option<NodeId>,
    /// The current term, which is a number that grows with each election.
    pub term: Term,
}

/// A run condition that returns `true` if any room has a new view. In most frames, none does.
pub(super) fn any_new_view(rooms: Query<(&Room, &Progress)>) -> bool {
    rooms.iter().any(|(room, progress)| room.shared().is_some_and(|shared| shared.has_new_view(progress.view)))
}

/// Updates the status, the state and the peers of every room from its latest view.
pub(super) fn reflect_rooms(
    mut commands: Commands,
    mut rooms: Query<(Entity, &mut Room, &mut RoomState, &mut Connection, &mut Progress, Option<&Peers>)>,
    peers: Query<(&Peer, Shown)>,
    networks: Query<(Option<&NetworkReport>, Option<&Obstacle>)>,
    #[cfg(feature = "webrtc")] audiences: Query<&crate::feed::Audience>,
) {
    for (entity, mut room, mut state, mut connection, mut progress, known) in &mut rooms {
        let Some(view) = room.shared().and_then(|shared| shared.new_view(&mut progress.view)) else { continue };
        let status = &view.status;
        let former = room.status().leader;
        if room.bypass_change_detection().update_status(status) {
            room.set_changed();
            reflect_own_node(&mut commands.entity(entity), status);
        }
        if status.leader != former {
            commands.trigger(LeaderChanged { room: entity, leader: status.leader, term: status.term });
        }
        let known_targets = std::mem::replace(&mut progress.vote_targets, view.votes.keys().copied().collect());
        for &target in view.votes.keys().filter(|target| !known_targets.contains(target)) {
            commands.trigger(super::VoteOpened { room: entity, target });
        }
        advance(&mut state, status);
        if *connection != Connection::Ended {
            connection.set_if_neq(view.connection.clone());
        }
        let known = known.into_iter().flat_map(|known| known.iter());
        let known = known.filter_map(|entity| peers.get(entity).ok().map(|(peer, shown)| (peer.node, (entity, shown))));
        reflect_peers(&mut commands, entity, &view, known.collect());
        let (report, obstacle) = networks.get(entity).unwrap_or_default();
        replace(&mut commands.entity(entity), report, view.network.as_deref());
        replace(&mut commands.entity(entity), obstacle, view.obstacle.as_ref());
        #[cfg(feature = "webrtc")]
        replace(&mut commands.entity(entity), audiences.get(entity).ok(), view.audience.as_ref());
    }
}

/// Marks the room's entity with this node's own role.
fn reflect_own_node(room: &mut EntityCommands, status: &RoomStatus) {
    let Some(node) = status.node else { return };
    mark(room, Voter, status.voters.contains(&node));
    mark(room, Learner, status.learners.contains(&node));
    mark(room, Leader, status.leader == Some(node));
}

/// A room is open as soon as this node is a member. It never returns to an earlier state.
fn advance(state: &mut Mut<RoomState>, status: &RoomStatus) {
    match (&**state, status.is_member()) {
        (RoomState::Opening | RoomState::Joining, true) => **state = RoomState::Open,
        (RoomState::Opening, false) if status.node.is_some() => **state = RoomState::Joining,
        _ => {}
    }
}

/// What the main world shows of a peer.
type Shown = (
    (Has<Voter>, Has<Learner>, Has<Leader>),
    Option<&'static Permitted>,
    Option<&'static Route>,
    Option<&'static LinkStats>,
);

fn reflect_peers(
    commands: &mut Commands,
    room: Entity,
    view: &RoomView,
    known: BTreeMap<NodeId, (Entity, QueryItem<Shown>)>,
) {
    for (node, (entity, _)) in &known {
        if !view.peers.contains_key(node) {
            commands.entity(*entity).despawn();
        }
    }
    for (node, PeerStatus { standing, permission, link, .. }) in &view.peers {
        let (mut peer, (former_roles, permitted, route, stats)) = match known.get(node) {
            Some((entity, shown)) => (commands.entity(*entity), *shown),
            None => (commands.spawn((Peer { node: *node }, PeerOf(room))), Default::default()),
        };
        let roles = (
            *standing == Some(Standing::Voter),
            *standing == Some(Standing::Learner),
            view.status.leader == Some(*node),
        );
        if roles != former_roles {
            mark(&mut peer, Voter, roles.0);
            mark(&mut peer, Learner, roles.1);
            mark(&mut peer, Leader, roles.2);
        }
        replace(&mut peer, stats, link.as_ref());
        replace(&mut peer, route, view.routes.get(node));
        replace(&mut peer, permitted, permission.map(Permitted).as_ref());
    }
}

/// Inserts or removes a component, unless that would change nothing.
fn replace<C: Component + Clone + PartialEq>(entity: &mut EntityCommands, old: Option<&C>, new: Option<&C>) {
    match new {
        _ if new == old => {}
        Some(new) => _ = entity.try_insert(new.clone()),
        None => _ = entity.try_remove::<C>(),
    }
}

fn mark<C: Component>(peer: &mut EntityCommands, marker: C, applies: bool) {
    if applies {
        peer.insert_if_new(marker);
    } else {
        peer.remove::<C>();
    }
}
