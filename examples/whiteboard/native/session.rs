//! Takes part in a board as a native program, with or without a window: enters the room, prints the link, and ends with
//! an error message if the board can't be opened.

use super::{
    board_id,
    cli::Arguments,
    continuation::{Continuation, ContinuationPlugin, ContinuationSystems, OwnServer, Successor},
    errors::Failure,
    export::ExportPlugin,
    folder::Folder,
    host_file::keep_host,
    join::{Found, find_board},
    name_file::keep_name,
    output::Output,
    setup::Setup,
};
use crate::recent::BoardFolder;
use crate::{
    app::status_json::{StatusChange, StatusPlugin, StatusSystems},
    board::{self, Board, Drafts},
    editor::{
        Notice, People, View,
        leaving::{Gate, Leaving, Way},
        loading::StartOwnBoard,
        sharing::{self, NewBoardHost, Sharing},
    },
    panels::controls::{self, Controls},
    recent::OpenBoard,
    transfer::{
        draw_queue::{DrawQueue, draw_next},
        dropped_files::DroppedFilesSystems,
        pictures::{self, PictureQueue},
    },
};
use bevy::prelude::*;
use bevy_quorum::{
    feed::Audience,
    link::{NetworkReport, Obstacle, Rendezvous, ServerKind},
    prelude::*,
    replicate::Upgraded,
    wire::ClusterId,
};
use std::{
    path::{Path, PathBuf},
    time::{Duration, Instant},
};

/// How long a first visit waits for the signaling server to let it in.
const SERVER_TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Resource)]
pub struct CommandLine(pub Arguments);

/// The signaling server that a first visit needs, and when this peer began trying to reach it.
#[derive(Resource)]
struct RequiredServer {
    url: String,
    since: Instant,
}

/// Enters the room of `setup` at startup, and adds what waits in the queues. Without one, the board is only in memory.
pub fn add_to(app: &mut App, args: Arguments, setup: Option<Setup>) {
    app.init_resource::<Output>().insert_resource(CommandLine(args.clone())).add_systems(
        Update,
        ((draw_next, pictures::adding()).after(DroppedFilesSystems), exit_if_failed).after(ContinuationSystems),
    );
    if let Some((path, format)) = args.export.clone() {
        app.insert_resource(args.image_options()).add_plugins(ExportPlugin { path, format, frame: args.frame.clone() });
    }
    if args.status_json {
        app.add_plugins(StatusPlugin).add_systems(PostUpdate, print_status.after(StatusSystems));
    }
    if args.controls {
        let print =
            |controls: Res<Controls>, output: Res<Output>| output.line(format!("controls: {}", controls.json()));
        app.add_plugins(controls::plugin).add_systems(Last, print.run_if(resource_changed::<Controls>));
    }
    match setup {
        Some(setup) => add_stored_board(app, &args, setup),
        None => _ = app.add_systems(Startup, |mut commands: Commands| _ = commands.spawn(Room::solo())),
    }
}

fn add_stored_board(app: &mut App, args: &Arguments, setup: Setup) {
    // With `--data`, the surrounding folder isn't ours.
    let boards = setup.continuation.folder.path().parent().filter(|_| args.data.is_none());
    app.insert_resource(NewBoardHost(args.signal.first().cloned()));
    boards.into_iter().for_each(|boards| keep_host(app, boards));
    match (&args.name, args.headless) {
        (None, false) => {
            if let Some(boards) = boards {
                keep_name(app, boards);
            }
            let recall = board::recall_my_name.run_if(not(resource_exists::<board::WasAsked>));
            app.add_systems(Update, recall.before(board::introduce_myself));
        }
        // Nobody needs to know a server that only keeps the board.
        (None, true) => {}
        (Some(_), true) => _ = app.add_systems(Update, board::introduce_myself),
        (Some(_), false) => {}
    }
    if args.broadcast {
        app.add_observer(sharing::broadcast_at_start);
    }
    if !args.headless && !args.board_only {
        app.add_systems(Update, find_board.before(switch_boards));
    }
    let mut setup = Some(setup);
    app.add_plugins(ContinuationPlugin)
        .add_message::<StartOwnBoard>()
        .add_message::<OpenBoard>()
        .init_resource::<Found>()
        .init_resource::<Leaving>()
        .add_observer(|_: On<Upgraded>| eprintln!("whiteboard: {}", crate::panels::UPGRADED))
        .insert_resource(args.sharing())
        .init_resource::<BoardFolder>()
        .add_systems(PreUpdate, name_folder)
        .add_systems(Startup, move |mut commands: Commands| {
            if let Some(setup) = setup.take() {
                enter(&mut commands, setup);
            }
        })
        .add_systems(
            Update,
            (
                (remember_address, remember_id),
                (print_invitation, print_audience),
                exit_if_unreachable,
                print_obstacle.run_if(not(resource_exists::<RequiredServer>)),
                switch_boards,
            )
                .after(ContinuationSystems),
        );
}

fn enter(commands: &mut Commands, setup: Setup) {
    let Setup { room, signaling, continuation, required_server } = setup;
    commands.insert_resource(continuation);
    if let Some(signaling) = signaling {
        commands.insert_resource(OwnServer(signaling));
    }
    if let Some(url) = required_server {
        commands.insert_resource(RequiredServer { url, since: Instant::now() });
    }
    commands.spawn(room);
}

/// The board that this person wants to open.
enum Destination {
    New,
    Folder(PathBuf),
    Found(Box<(Setup, Sharing)>),
}

/// Leaves the board for a new one of this person's own, for one from the list, or for one that they join.
fn switch_boards(
    (mut starts, mut openings): (MessageReader<StartOwnBoard>, MessageReader<OpenBoard>),
    mut commands: Commands,
    (mut board, people, view): (ResMut<Board>, Option<ResMut<People>>, Option<ResMut<View>>),
    rooms: Query<Entity, With<Room>>,
    (args, continuation): (Res<CommandLine>, Res<Continuation>),
    (mut drafts, mut elements, mut pictures): (ResMut<Drafts>, ResMut<DrawQueue>, ResMut<PictureQueue>),
    mut notice: ResMut<Notice>,
    (mut found, mut sharing): (ResMut<Found>, ResMut<Sharing>),
    mut gate: Gate<Destination>,
    host: Res<NewBoardHost>,
) {
    let chosen = openings.read().last().map(|opening| Path::new(&opening.0));
    let request = match chosen {
        _ if let Some(board) = found.0.take() => Some(Destination::Found(Box::new(board))),
        _ if starts.read().count() > 0 => Some(Destination::New),
        Some(folder) if folder != continuation.folder.path() => Some(Destination::Folder(folder.to_owned())),
        _ => None,
    };
    let setup = match gate.pass(Way::OtherBoard, request) {
        Some(Destination::New) => Setup::own_board(&args.0, host.0.as_ref(), &continuation.folder),
        Some(Destination::Folder(folder)) => Setup::in_folder(&args.0, &folder),
        Some(Destination::Found(board)) => {
            let (setup, links) = *board;
            *sharing = links;
            Ok(setup)
        }
        None => return,
    };
    match setup {
        Ok(setup) => {
            // Nothing of the old board may stay on the screen.
            *board = Board::default();
            if let (Some(mut people), Some(mut view)) = (people, view) {
                (*people, *view) = (People::default(), View::default());
            }
            rooms.iter().for_each(|room| commands.entity(room).despawn());
            // Strokes drawn while waiting stay with the board that they were drawn on.
            *drafts = Drafts::default();
            if !elements.is_empty() || !pictures.is_empty() {
                notice.show("The rest of the file wasn't added to the board that you left.");
            }
            (*elements, *pictures) = default();
            commands.remove_resource::<OwnServer>();
            commands.remove_resource::<RequiredServer>();
            enter(&mut commands, setup);
        }
        Err(failure) => notice.show(failure.to_string()),
    }
}

/// Stores the address of this machine's signaling server next to the board, once the room has locked the folder.
fn remember_address(
    rooms: Query<&Room>,
    server: Option<Res<OwnServer>>,
    continuation: Res<Continuation>,
    mut written_to: Local<Option<Folder>>,
) -> Result {
    let (Some(server), Ok(room)) = (server, rooms.single()) else { return Ok(()) };
    let folder = &continuation.folder;
    if room.status().node.is_none() || written_to.as_ref() == Some(folder) {
        return Ok(());
    }
    *written_to = Some(folder.clone());
    let (address, previous) = (server.0.address(), folder.last_listen_address());
    if let Some(previous) = previous.filter(|previous| *previous != address) {
        eprintln!("whiteboard: the board's address changed from {previous} to {address}; send people the new link");
    }
    Ok(folder.remember_address(address, &server.0.url())?)
}

/// Notes which board the folder has, so that its link leads there.
fn remember_id(rooms: Query<&Room>, continuation: Res<Continuation>, mut written: Local<Option<(Folder, ClusterId)>>) {
    let Some(invitation) = rooms.single().ok().filter(|room| room.status().node.is_some()).and_then(Room::invitation)
    else {
        return;
    };
    let folder = &continuation.folder;
    if written.as_ref().is_none_or(|(known, board)| known != folder || *board != invitation.cluster) {
        *written = Some((folder.clone(), invitation.cluster));
        if let Err(error) = board_id::write(folder.path(), invitation.cluster) {
            warn!("the board's id can't be stored in {folder}: {error}");
        }
    }
}

/// Prints the link once people can join with it, and again when the board gets a new one.
fn print_invitation(
    rooms: Query<(&Room, &RoomState)>,
    (output, sharing): (Res<Output>, Res<Sharing>),
    mut printed: Local<Option<Invitation>>,
) {
    for (room, state) in &rooms {
        let can_join = matches!(state, RoomState::Open) && room.status().rendezvous == RendezvousState::Connected;
        let invitation = room.invitation().filter(|invitation| can_join && printed.as_ref() != Some(invitation));
        if let Some(invitation) = invitation {
            output.line(format!("invite: {}", sharing.link(invitation)));
            *printed = Some(invitation.clone());
        }
    }
}

/// Gives the first board that opens a code, and none that the person opens after it.
pub fn print_code(app: &mut App, permission: Permission) {
    app.add_observer(move |open: On<CaughtUp>, room: Single<&Room>, output: Res<Output>, mut commands: Commands| {
        match room.open_code(permission) {
            Ok(code) => output.line(format!("code: {code}")),
            Err(error) => eprintln!("whiteboard: {error}"),
        }
        commands.entity(open.observer()).despawn();
    });
}

/// Prints the link for the audience whenever it is new, and why the broadcast doesn't work. A watcher's log says that.
fn print_audience(
    rooms: Query<(&Room, &Audience), Changed<Audience>>,
    (output, sharing): (Res<Output>, Res<Sharing>),
    mut printed: Local<Option<Audience>>,
) {
    for (_, audience) in rooms.iter().filter(|(room, _)| !room.is_watcher()) {
        let before = printed.replace(audience.clone());
        if before.as_ref().is_none_or(|before| before.link != audience.link) {
            output.line(format!("audience: {}", sharing.audience_link(&audience.link)));
        }
        if let Some(problem) = audience.problem.filter(|_| before.is_none_or(|it| it.problem != audience.problem)) {
            eprintln!("whiteboard: {problem}");
        }
    }
}

/// Exits with the room's error. A window stays open and shows the error instead, unless a script waits for the
/// program and no board has been shown.
fn exit_if_failed(
    rooms: Query<&RoomState, (Changed<RoomState>, Without<Successor>)>,
    args: Res<CommandLine>,
    mut was_open: Local<bool>,
    mut exit: MessageWriter<AppExit>,
) {
    let (headless, is_for_script) = (args.0.headless, args.0.is_for_script());
    for state in &rooms {
        match state {
            RoomState::Open | RoomState::Joining => *was_open = true,
            RoomState::Failed(error) if !headless && (*was_open || !is_for_script) => {
                Failure::Room(error.to_string()).report();
            }
            RoomState::Failed(error) => exit_with(&Failure::Room(error.to_string()), &mut exit),
            _ => {}
        }
    }
}

/// Ends a first visit if the signaling server takes too long to let this peer in.
fn exit_if_unreachable(
    rooms: Query<(&Room, &NetworkReport)>,
    server: Option<Res<RequiredServer>>,
    mut commands: Commands,
    mut exit: MessageWriter<AppExit>,
) {
    let (Some(server), Ok((room, network))) = (server, rooms.single()) else { return };
    let mut others = network.servers.iter().filter(|other| other.kind != ServerKind::Own);
    if others.any(|other| other.state == Rendezvous::Connected) || !room.status().peers.is_empty() {
        return commands.remove_resource::<RequiredServer>();
    }
    let unreachable = |reason: &str| Failure::Unreachable { url: server.url.clone(), reason: reason.to_owned() };
    let failure = match &room.status().rendezvous {
        _ if room.invitation().is_some_and(Invitation::is_online) => Failure::Room(network.obstacle().to_string()),
        RendezvousState::Connected => Failure::Room(network.obstacle().to_string()),
        RendezvousState::Connecting => unreachable("it doesn't answer"),
        RendezvousState::Lost(reason) | RendezvousState::Blocked(reason) => unreachable(reason),
        RendezvousState::Full(reason) => Failure::ServerFull { reason: reason.clone() },
    };
    if server.since.elapsed() > SERVER_TIMEOUT {
        exit_with(&failure, &mut exit);
    }
}

fn print_obstacle(obstacles: Query<&Obstacle, Changed<Obstacle>>) {
    obstacles.iter().for_each(|obstacle| eprintln!("whiteboard: {obstacle}"));
}

fn exit_with(failure: &Failure, exit: &mut MessageWriter<AppExit>) {
    failure.report();
    exit.write(AppExit::from_code(failure.code()));
}

fn print_status(change: Res<StatusChange>, controls: Option<Res<Controls>>, output: Res<Output>) {
    match change.line() {
        // The answer to a test's ping must not overtake the status.
        Some(line) if controls.is_some() => output.line(line.json()),
        Some(line) => output.state(line.json()),
        None => {}
    }
}

/// Tells the list of boards where the open one is stored.
fn name_folder(continuation: Res<Continuation>, mut folder: ResMut<BoardFolder>) {
    if continuation.is_changed() {
        folder.0 = continuation.folder.path().to_owned();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::Parser;

    fn exits_after_failure(arguments: &str) -> bool {
        let mut app = App::new();
        app.insert_resource(CommandLine(Arguments::parse_from(arguments.split(' '))));
        app.world_mut().spawn(RoomState::Failed(RoomError::Unsupported("here")));
        app.add_systems(Update, exit_if_failed).update();
        app.should_exit().is_some()
    }

    #[test]
    fn a_window_stays_open_to_say_why_its_board_cannot_be_opened() {
        assert!(!exits_after_failure("whiteboard"));
        assert!(exits_after_failure("whiteboard --headless"));
        assert!(exits_after_failure("whiteboard --export board.png"));
    }
}
