//! Continues the board as a new one, with its own folder and link.

use super::{errors::Failure, folder::Folder, signaling};
use crate::editor::{
    Notice,
    leaving::{Gate, Way},
    majority::{ContinueAsNew, MajorityPlugin},
};
use bevy::prelude::*;
use bevy_quorum::{prelude::*, signaling::SignalingServer};
use std::net::Ipv4Addr;

/// Where the board is stored, and what a continued board needs.
#[derive(Resource, Clone, Debug)]
pub struct Continuation {
    /// The folder of the current board.
    pub folder: Folder,
    /// The folder for the new board, as requested by `--continue-as-new`.
    pub wanted: Option<Folder>,
    /// The new board's signaling servers. If empty, the new board uses the current one's.
    pub rendezvous: Vec<String>,
    /// Whether this machine may run a signaling server for the new board, which reveals its address.
    pub may_listen: bool,
}

/// This machine's own signaling server, which runs while the resource exists.
#[derive(Resource)]
pub struct OwnServer(pub SignalingServer);

/// Continues the board when a person asks for it, or immediately with `--continue-as-new`.
pub struct ContinuationPlugin;

impl Plugin for ContinuationPlugin {
    fn build(&self, app: &mut App) {
        app.add_plugins(MajorityPlugin).add_systems(Update, (begin, finish).chain().in_set(ContinuationSystems));
    }
}

/// Runs before the systems that react to failed rooms.
#[derive(SystemSet, Clone, Debug, PartialEq, Eq, Hash)]
pub struct ContinuationSystems;

/// A room that is about to replace the current one.
#[derive(Component)]
pub struct Successor {
    folder: Folder,
    /// Started by `--continue-as-new`: the process ends on failure, because nobody is there to choose again.
    by_command_line: bool,
    /// Whether it is a copy or a duplicate, so that the old board remains the one to return to.
    is_copy: bool,
}

fn begin(
    mut requests: MessageReader<ContinueAsNew>,
    mut commands: Commands,
    mut continuation: ResMut<Continuation>,
    mut notice: ResMut<Notice>,
    rooms: Query<(Entity, &Room)>,
    successors: Query<&Successor>,
    mut gate: Gate<ContinueAsNew>,
) {
    let Some((old, room)) = rooms.iter().next().filter(|(_, room)| successors.is_empty() && room.can_be_continued())
    else {
        return;
    };
    let by_command_line = continuation.wanted.is_some();
    let request = gate.pass(Way::Successor, requests.read().last().cloned());
    let Some(request) = request.or(by_command_line.then(default)) else { return };
    let folder = continuation.wanted.take().map_or_else(|| continuation.folder.new_sibling(), Ok);
    let servers = servers(&continuation, room, &mut commands);
    match (folder, servers.split_first()) {
        (Ok(folder), Some((first, others))) => {
            let (room, handover) = request.successor((old, room), first);
            let room = room.store(folder.path()).go_on(crate::board::apart::rule()).saved_if_new();
            let room = others.iter().fold(room, Room::also_at);
            commands.spawn((
                room,
                handover,
                Successor { folder, by_command_line, is_copy: !matches!(request, ContinueAsNew::Alone) },
            ));
        }
        (Err(error), _) => notice.show(format!("The board can't be continued: {error}")),
        (_, None) => {}
    }
}

/// Returns the new board's signaling servers. If the current ones are lost, for example because they ran on the missing
/// people's devices, this machine starts its own: otherwise nobody could join.
fn servers(continuation: &Continuation, room: &Room, commands: &mut Commands) -> Vec<String> {
    let servers = match (&continuation.rendezvous[..], room.invitation()) {
        ([], Some(invitation)) => invitation.rendezvous(),
        (servers, _) => servers,
    };
    let is_lost = matches!(room.status().rendezvous, RendezvousState::Lost(_));
    if is_lost
        && continuation.may_listen
        && let Ok(server) = signaling::start((Ipv4Addr::UNSPECIFIED, 0).into())
    {
        let url = server.url();
        commands.insert_resource(OwnServer(server));
        return vec![url];
    }
    servers.to_vec()
}

/// Switches to the new board's folder once that board is open. If opening it fails, the old board stays open.
fn finish(
    mut commands: Commands,
    mut continuation: ResMut<Continuation>,
    mut notice: ResMut<Notice>,
    mut exit: MessageWriter<AppExit>,
    successors: Query<(Entity, &Successor, &RoomState)>,
) {
    for (room, successor, state) in &successors {
        match state {
            RoomState::Opening => {}
            RoomState::Failed(error) => {
                let failure = Failure::Room(format!("the board can't be continued: {error}"));
                if successor.by_command_line {
                    failure.report();
                    exit.write(AppExit::from_code(failure.code()));
                }
                notice.show(failure.to_string());
                commands.entity(room).despawn();
            }
            _ => {
                if !successor.is_copy
                    && let Err(error) = continuation.folder.point_to(&successor.folder)
                {
                    eprintln!("whiteboard: can't record in {} where the board continues: {error}", continuation.folder);
                }
                eprintln!("whiteboard: the board continues as a new one in {}; the old one stays", successor.folder);
                continuation.folder = successor.folder.clone();
                commands.entity(room).remove::<Successor>();
            }
        }
    }
}
