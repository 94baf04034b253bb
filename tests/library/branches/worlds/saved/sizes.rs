//! What a board's visitors leave at the host, and what a meeting costs. `docs/benchmarks.md` has the figures that these tests print.

use super::visits::*;
use bevy_quorum::state::Archived;

/// The time for which a host keeps garbage, in seconds.
const GRACE: u64 = 600;

/// The pen's steps. They compress to three fifths.
#[derive(Component, Clone, Serialize, Deserialize, Portable)]
struct Stroke(Vec<u8>);

#[derive(Serialize, Deserialize, Portable)]
struct Draw(Stroke);

/// Keeps its history, as the whiteboard does.
fn board(app: &mut App) {
    app.replicate::<Stroke>().replicate::<Blob>();
    app.add_command(|it: In<Decided<Draw>>, mut room: RoomCommands| {
        room.spawn(it.value.0.clone());
        Ok(())
    });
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

/// New devices come alone and draw a stroke. Returns the size of the saved world after each of these numbers of them.
fn world_bytes_after<const N: usize>(counts: [usize; N]) -> [usize; N] {
    let mut party = saved(board);
    let [owner] = party.gather();
    let link = party.link(owner);
    party.until(owner, SaveStatus::Saved);
    party.quit(owner);
    let mut visitors = 0;
    counts.map(|count| {
        while visitors < count {
            let visitor = party.visit(&link);
            draw(&mut party, visitor, 1);
            party.until(visitor, SaveStatus::Saved);
            visitors += 1;
            assert_eq!(party.all::<Stroke>(visitor).len(), visitors);
            party.quit(visitor);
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
fn a_meeting_after_one_stroke_each_does_not_send_the_board() {
    let mut party = lasting(board);
    let [ada, bob] = party.friends();
    draw(&mut party, ada, 10_000);
    party.wait(15);
    party.split(&[ada]);
    draw(&mut party, ada, 1);
    draw(&mut party, bob, 1);
    party.wait(15);

    let before = party.network().bytes_sent();
    party.meet();
    let bytes = party.network().bytes_sent() - before;
    println!("a meeting takes {bytes} bytes");
    assert!([ada, bob].map(|guest| party.all::<Stroke>(guest).len()) == [10_002; 2]);
    assert!(bytes < 50_000, "{bytes} bytes");
}
