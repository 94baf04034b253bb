//! A player of a game whose code the host doesn't have: numbers on a board.
//!
//! It reads commands from standard input, `draw COUNT`, `hang BYTES` or `leave`, and prints its status on standard output.

use bevy_app::{App, AppExit};
use bevy_ecs::prelude::*;
use bevy_quorum::prelude::*;
use serde::{Deserialize, Serialize};
use std::{
    io::BufRead,
    sync::{
        Arc, Mutex,
        mpsc::{Sender, channel},
    },
    task::{Wake, Waker},
    thread,
};

/// Puts a number on the board.
#[derive(Serialize, Deserialize)]
struct Draw(u64);

impl Portable for Draw {
    const NAME: &'static str = "draw";
}

/// Hangs up a picture.
#[derive(Serialize, Deserialize)]
struct Hang(Blob);

impl Portable for Hang {
    const NAME: &'static str = "hang";
}

/// The sizes of the pictures that this player has.
#[derive(Resource, Default)]
struct Pictures(Vec<usize>);

/// The number of draws, and a digest of them in order.
#[derive(Resource, Serialize, Deserialize, Default)]
struct Board {
    count: u64,
    digest: u64,
}

impl Portable for Board {
    const NAME: &'static str = "board";
}

fn draw(draw: In<Decided<Draw>>, mut board: ResMut<Board>) -> Result<(), Reject> {
    board.count += 1;
    board.digest = board.digest.wrapping_mul(31).wrapping_add(draw.value.0);
    Ok(())
}

fn hang(hang: In<Decided<Hang>>, mut room: RoomCommands) -> Result<(), Reject> {
    room.spawn(hang.value.0.clone());
    Ok(())
}

fn load(added: On<Add<Blob>>, blobs: Query<(&Blob, &SharedIn)>, rooms: Query<&Room>) -> Result {
    let (blob, room) = blobs.get(added.entity)?;
    Ok(rooms.get(room.0)?.load_blob(blob.id())?)
}

enum Message {
    Wake,
    Draw(u64),
    Hang(usize),
    Leave,
}

struct MessageWaker(Mutex<Sender<Message>>);

impl Wake for MessageWaker {
    fn wake(self: Arc<Self>) {
        let _ended = self.0.lock().unwrap().send(Message::Wake);
    }
}

/// Plays until it reads `leave`. The arguments are a folder, and either the signaling server of a new room or an
/// invitation.
pub fn run() {
    let arguments: Vec<_> = std::env::args().skip(1).collect();
    let [folder, address] = arguments.as_slice() else { panic!("expected a folder and an address") };
    let room = if address.starts_with("ws://") { Room::open(address) } else { Room::join(address) };
    let (sender, messages) = channel();
    let mut app = App::new();
    app.add_plugins(QuorumPlugins)
        .insert_resource(AppWaker::new(Waker::from(Arc::new(MessageWaker(Mutex::new(sender.clone()))))))
        .replicate_resource::<Board>()
        .replicate::<Blob>()
        .init_resource::<Pictures>()
        .add_command(draw)
        .add_command(hang)
        .add_observer(load)
        .add_observer(|loaded: On<BlobLoaded>, mut pictures: ResMut<Pictures>| pictures.0.push(loaded.bytes.len()));
    let room = app.world_mut().spawn(room.store(folder)).id();
    thread::spawn(move || read_orders(&sender));
    let mut last = String::new();
    loop {
        app.update();
        let status = status(app.world(), room);
        if status != last {
            println!("{status}");
            last = status;
        }
        match messages.recv().unwrap() {
            Message::Wake => {}
            Message::Draw(count) => {
                let room = app.world().get::<Room>(room).unwrap();
                for number in 0..count {
                    room.propose(&Draw(number)).unwrap();
                }
            }
            Message::Hang(bytes) => {
                let room = app.world().get::<Room>(room).unwrap();
                let picture = room.add_blob(vec![7; bytes], "png").unwrap();
                room.propose(&Hang(picture)).unwrap();
            }
            Message::Leave => break,
        }
    }
    app.world_mut().write_message(AppExit::Success);
    app.update();
}

fn read_orders(sender: &Sender<Message>) {
    for line in std::io::stdin().lock().lines() {
        let line = line.unwrap();
        let order = match line.split_once(' ') {
            Some(("draw", count)) => Message::Draw(count.parse().unwrap()),
            Some((_, bytes)) => Message::Hang(bytes.parse().unwrap()),
            None => Message::Leave,
        };
        sender.send(order).unwrap();
    }
}

fn status(world: &World, room: Entity) -> String {
    let (room, state, board) =
        (world.get::<Room>(room).unwrap(), world.get::<RoomState>(room).unwrap(), world.resource::<Board>());
    let status = room.status();
    serde_json::json!({
        "link": room.invitation().map(ToString::to_string),
        "state": format!("{state:?}"),
        "voters": status.voters.len(),
        "pending": status.pending,
        "count": board.count,
        "digest": board.digest,
        "commit": status.commit.0,
        "pictures": world.resource::<Pictures>().0,
    })
    .to_string()
}
