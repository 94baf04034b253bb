//! What a board's visitors leave at the host, and what a meeting costs. `docs/benchmarks.md` has the figures that these tests print.

use super::visits::*;
use bevy_quorum::{raft::Config, state::Archived};

/// The time for which a host keeps garbage, in seconds.
const GRACE: u64 = 600;

/// The compressed size of the steps of 10,000 strokes.
const COMPRESSED_BOARD_BYTES: u64 = 10_000 * 130 * 3 / 5;

/// The pen's steps. They compress to three fifths.
#[derive(Component, Clone, Serialize, Deserialize, Portable)]
struct Stroke(Vec<u8>);

#[derive(Serialize, Deserialize, Portable)]
struct Draw(Stroke);

fn board_without_history(app: &mut App) {
    app.replicate::<Stroke>();
    app.add_command(|it: In<Decided<Draw>>, mut room: RoomCommands| {
        room.spawn(it.value.0.clone());
        Ok(())
    });
}

/// Keeps its history, as the whiteboard does.
fn board(app: &mut App) {
    board_without_history(app);
    app.replicate::<Blob>();
    app.add_command(|it: In<Decided<Archived>>, mut room: RoomCommands| {
        room.spawn(it.commands.clone());
        Ok(())
    });
}

fn draw(party: &mut Party, guest: Guest, strokes: usize) {
    let mut dice = blake3::Hasher::new().update(format!("{:?}", party.now()).as_bytes()).finalize_xof();
    for _ in 0..strokes {
        let mut steps = [0; 130];
        dice.fill(&mut steps);
        party.room(guest).propose(&Draw(Stroke(steps.map(|step| step % 20).into()))).unwrap();
    }
    party.run_for(ms(300));
    assert!(party.run_until(ms(60_000), |party| party.room(guest).status().pending == 0));
}

fn host_bytes(party: &Party) -> usize {
    party.host().files.values().map(|file| file.len()).sum()
}

/// Opens a saved room, and returns its link once the owner has left.
fn open_empty_board(party: &mut Party) -> Invitation {
    let [owner] = party.gather();
    let link = party.link(owner);
    party.until(owner, SaveStatus::Saved);
    party.quit(owner);
    link
}

/// A new device comes alone and draws a stroke. Returns the number of strokes that the board has afterwards.
fn visit_and_draw(party: &mut Party, link: &Invitation) -> usize {
    let visitor = party.visit(link);
    draw(party, visitor, 1);
    party.until(visitor, SaveStatus::Saved);
    let strokes = party.all::<Stroke>(visitor).len();
    party.quit(visitor);
    strokes
}

/// Lets visitors come ten minutes apart. Returns the size of the saved world after each of these numbers of them.
fn world_bytes_after<const N: usize>(counts: [usize; N]) -> [usize; N] {
    let mut party = saved(board);
    let link = open_empty_board(&mut party);
    let mut visitors = 0;
    counts.map(|count| {
        while visitors < count {
            visitors += 1;
            assert_eq!(visit_and_draw(&mut party, &link), visitors);
            party.wait(GRACE + 1);
        }
        // The files come back, so that the next figure doesn't depend on this sweep.
        let files = party.host().files.clone();
        let all = host_bytes(&party);
        party.sweep_host(std::time::Duration::MAX);
        let world = host_bytes(&party);
        party.host().files = files;
        println!("after {count} visitors, the host has {all} bytes, and {world} after a sweep");
        world
    })
}

#[test]
fn a_saved_world_grows_in_proportion_to_its_visitors() {
    let [few, many] = world_bytes_after([10, 60]);
    assert!(many < 7 * few, "{few} and {many} bytes");
}

/// The last world has a snapshot, so its strokes are in the journal too.
#[test]
#[ignore = "long"]
fn a_saved_world_takes_at_most_700_bytes_for_each_visitor() {
    let counts = [27, 90, 240, 270];
    let sizes = world_bytes_after(counts);
    assert!(sizes.iter().zip(counts).all(|(bytes, count)| *bytes <= 700 * count), "{sizes:?}");
}

#[test]
#[ignore = "long"]
fn the_garbage_of_a_rush_of_visitors_is_deleted_later() {
    const VISITORS: usize = 270;
    let mut party = saved(board);
    let link = open_empty_board(&mut party);
    let start = party.now();
    for visitors in 1..=VISITORS {
        assert_eq!(visit_and_draw(&mut party, &link), visitors);
    }
    let bytes_after_rush = host_bytes(&party);
    println!("after {VISITORS} visitors in {:?}, the host has {bytes_after_rush} bytes", party.now() - start);

    party.wait(GRACE + 1);
    party.sweep_host(std::time::Duration::MAX);
    let bytes_after_sweep = host_bytes(&party);
    println!("after the next sweep, it has {bytes_after_sweep} bytes");
    assert!(bytes_after_sweep <= 700 * VISITORS, "{bytes_after_sweep} bytes");
    assert_eq!(visit_and_draw(&mut party, &link), VISITORS + 1);
}

/// Reconnects the players, checks that each ends up with this many strokes, and returns how many bytes they have sent.
fn meeting_bytes(party: &mut Party, strokes: usize) -> u64 {
    let before = party.network().bytes_sent();
    party.meet();
    for player in party.players() {
        assert_eq!(party.all::<Stroke>(player).len(), strokes);
    }
    party.network().bytes_sent() - before
}

#[test]
fn a_meeting_after_one_stroke_each_does_not_send_the_board() {
    let mut party = lasting(board);
    let [ada, bob] = party.friends();
    draw(&mut party, ada, 10_000);
    party.wait(15);
    party.split(&[ada]);
    draw(&mut party, ada, 1);
    draw(&mut party, bob, 1);
    party.wait(15);

    let bytes = meeting_bytes(&mut party, 10_002);
    println!("a meeting takes {bytes} bytes");
    assert!(bytes < 50_000, "{bytes} bytes");
}

/// Two players are separated shortly before their room's next snapshot. Each draws until it has taken that snapshot, and
/// then they meet. Returns the bytes of that meeting.
fn meeting_bytes_after_snapshots(game: fn(&mut App)) -> u64 {
    const ENTRIES_PER_SNAPSHOT: usize = 2_510;
    let config = Config { mark_entries: ENTRIES_PER_SNAPSHOT as u64, ..Config::default() };
    let mut party = lasting(game).config(config);
    let friends @ [ada, _] = party.friends();
    // A snapshot comes after a whole batch of commands, so each batch ends where a snapshot is due.
    for _ in 0..10_000 / ENTRIES_PER_SNAPSHOT {
        draw(&mut party, ada, ENTRIES_PER_SNAPSHOT);
    }
    draw(&mut party, ada, 10_000 % ENTRIES_PER_SNAPSHOT);
    party.wait(15);
    party.split(&[ada]);

    let mut strokes_apart = 0;
    for friend in friends {
        let common_snapshot = party.room(friend).status().snapshot;
        while party.room(friend).status().snapshot == common_snapshot {
            assert!(strokes_apart < 200, "no snapshot follows the one at {common_snapshot:?}");
            draw(&mut party, friend, 1);
            strokes_apart += 1;
        }
    }
    party.wait(15);
    println!("the two players have drawn {strokes_apart} strokes apart");
    meeting_bytes(&mut party, 10_000 + strokes_apart)
}

#[test]
#[ignore = "long"]
fn a_meeting_after_a_snapshot_on_each_side_does_not_send_the_board() {
    let bytes = meeting_bytes_after_snapshots(board_without_history);
    println!("a meeting after snapshots takes {bytes} bytes");
    assert!(bytes < COMPRESSED_BOARD_BYTES / 3, "{bytes} bytes");

    let bytes_with_history = meeting_bytes_after_snapshots(board);
    println!("with a history, a meeting after snapshots takes {bytes_with_history} bytes");
    assert!(bytes_with_history < COMPRESSED_BOARD_BYTES, "{bytes_with_history} bytes");
}
