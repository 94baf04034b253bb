//! A recording shows what its app has seen.

use crate::{coins::*, ships::*};
use bevy::{
    prelude::*,
    time::{TimePlugin, TimeUpdateStrategy},
};
use bevy_quorum::{
    inspect::{Digested, LogTail},
    playtest::{FRAME, Party},
    prelude::*,
    realtime::{Mine, Stream},
    replay::{Playback, Recording},
    replicate::Undelivered,
    wire::BlobId,
};
use std::{
    cell::Cell,
    io::{self, Write},
    sync::{Arc, Mutex},
    time::Duration,
};

#[derive(Clone, Default)]
struct File(Arc<Mutex<Vec<u8>>>);

impl Write for File {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.lock().unwrap().write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[derive(serde::Serialize, serde::Deserialize, Portable)]
struct Say(String);

fn game(app: &mut App) {
    app.add_whisper::<Say>().add_private_message::<Say>();
    coins(app);
    ships(app);
    app.add_observer(|mint: On<Committed<Mint>>, mut notes: ResMut<Notes>| {
        notes.0.extend((!mint.replayed).then(|| mint.value.0.to_string()));
    });
}

/// A match of 80 seconds, which the third player has recorded.
struct Match {
    file: Vec<u8>,
    invitation: Invitation,
    /// The first player's ship.
    ship: SharedId,
    /// The total and the place of that ship, frame by frame since the recording player had caught up.
    frames: Vec<(u32, Vec2)>,
}

fn play() -> Match {
    let (file, starts) = (File::default(), Cell::new(0));
    let sink = file.clone();
    let record = move |room: Room| if starts.replace(starts.get() + 1) == 2 { room.record(sink.clone()) } else { room };
    let mut party = Party::new(7, game).over(line(20)).rooms(record);
    let [host, guest] = party.gather();
    (0..400).for_each(|_| mint(&party, host, 1));
    party.run_for(secs(3));
    let (tester, ship) = (party.join(), ship(&mut party, host));
    assert!(party.run_until(secs(10), |party| party.room(tester).is_caught_up()));
    let frame = |frame: u32| {
        if frame.is_multiple_of(6) {
            mint(&party, guest, frame);
        }
        if frame == 1_000 {
            party.room(guest).propose(&Place(ship, [500.0, 0.0])).unwrap();
        }
        party.run_for(FRAME);
        (party.app(tester).world().resource::<Total>().0, place(&mut party, tester, ship))
    };
    let frames = (0..4_800).map(frame).collect();
    let invitation = party.room(host).invitation().unwrap().clone();
    party.leave(tester);
    let file = file.0.lock().unwrap().clone();
    Match { file, invitation, ship, frames }
}

fn watch(file: &[u8], game: impl Fn(&mut App)) -> App {
    let mut app = App::new();
    app.add_plugins((TimePlugin, QuorumPlugins)).insert_resource(TimeUpdateStrategy::ManualDuration(FRAME));
    game(&mut app);
    app.insert_resource(ApplyBudget(Duration::MAX)).world_mut().spawn(Room::replay(Recording::read(file).unwrap()));
    app
}

fn playback(app: &mut App) -> Mut<'_, Playback> {
    app.world_mut().query::<&mut Playback>().single_mut(app.world_mut()).unwrap()
}

fn state(app: &mut App) -> RoomState {
    app.world_mut().query::<&RoomState>().single(app.world()).unwrap().clone()
}

/// Runs frames, and returns the total and the place of a ship after them.
fn run(app: &mut App, frames: usize, ship: SharedId) -> (u32, Vec2) {
    (0..frames).for_each(|_| app.update());
    let copy = app.world_mut().query::<&SharedEntities>().single(app.world()).unwrap().get(ship).unwrap();
    (app.world().resource::<Total>().0, app.world().get::<Transform>(copy).unwrap().translation.xy())
}

#[test]
fn a_replay_shows_the_same_frames_and_can_be_paused_and_sought() {
    let Match { file, ship, frames, invitation } = play();
    let mut app = watch(&file, game);
    run(&mut app, 60, ship);
    // The recording begins a round trip before the app has joined.
    let frame = |app: &mut App| playback(app).position().div_duration_f64(FRAME).round() as usize;
    let first = run(&mut app, 1, ship).1;
    let nearest = (0..90).min_by(|a, b| frames[*a].1.distance(first).total_cmp(&frames[*b].1.distance(first)));
    let offset = frame(&mut app) - nearest.unwrap();
    let check = |app: &mut App, count| {
        let ((total, place), frame) = (run(app, count, ship), frame(app) - offset);
        let near = &frames[frame - 2..=frame + 2];
        assert!(
            near.iter().any(|it| it.0 == total) && near.iter().any(|it| it.1.distance(place) < STEP),
            "frame {frame}"
        );
    };
    (0..1_200).for_each(|_| check(&mut app, 1));
    assert_eq!(app.world().resource::<Notes>().0[..3], ["0", "6", "12"], "events are replayed once, and in order");

    playback(&mut app).set_paused(true);
    for second in [70, 5, 45, 17] {
        playback(&mut app).seek(secs(second));
        app.world_mut().resource_mut::<Notes>().0.clear();
        check(&mut app, 3);
        check(&mut app, 30);
        assert_eq!((playback(&mut app).position(), app.world().resource::<Notes>().0.len()), (secs(second), 0));
    }
    playback(&mut app).set_paused(false);
    playback(&mut app).set_speed(8.0);
    (0..20).for_each(|_| check(&mut app, 20));
    assert_eq!(run(&mut app, 200, ship).0, frames[4_799].0);
    assert!(playback(&mut app).recording().is_complete() && matches!(state(&mut app), RoomState::Open));

    let world = app.world_mut();
    assert_eq!(world.query::<&Mine>().iter(world).count(), 0);
    let room = world.query::<&Room>().single(world).unwrap();
    room.propose(&Mint(1)).unwrap();
    assert_eq!(run(&mut app, 3, ship).0, frames[4_799].0);

    let (key, link) = (invitation.signing_key().to_bytes(), invitation.to_string());
    for secret in [&key[..8], &link.as_bytes()[link.len() - 16..], b"in.process"] {
        assert!(!file.windows(secret.len()).any(|window| window == secret));
    }
}

#[test]
fn another_build_gets_a_clear_error() {
    let Match { file, .. } = play();
    let error = |game: fn(&mut App)| {
        let mut app = watch(&file, game);
        (0..300).for_each(|_| app.update());
        if let RoomState::Failed(error) = state(&mut app) { error.to_string() } else { panic!("it plays") }
    };
    let other_packing = error(|app| {
        coins(app);
        app.add_whisper::<Say>();
        ships_with(app, Stream::transform_2d(9.0));
    });
    assert!(other_packing.contains("another build of the game: it differs in \"room:streams\""), "{other_packing}");
    let other_handler = error(|app| {
        ships(app);
        app.add_whisper::<Say>()
            .replicate::<Coin>()
            .replicate_resource::<Total>()
            .add_command(|_: In<Decided<Mint>>| Ok(()));
    });
    assert!(other_handler.contains("have other effects"), "{other_handler}");
}

#[test]
fn a_full_disk_ends_the_recording_but_not_the_game() {
    let problems = crate::log::Log::problems(|| {
        let mut party = Party::new(7, game).rooms(|room| room.record(io::Cursor::new([0; 900])));
        let [host] = party.gather();
        (0..50).for_each(|_| mint(&party, host, 1));
        assert_eq!(party.agree(|world| world.resource::<Total>().0), 50);
    });
    assert!(matches!(&problems[..], [problem] if problem.contains("the recording ends here")), "{problems:?}");
}

#[test]
fn tools_see_the_log_and_compare_states_at_one_index() {
    let unfair = Cell::new(0);
    let mut party = Party::new(7, move |app| {
        coins(app);
        let bonus = u32::from(unfair.replace(unfair.get() + 1) == 2);
        app.add_command(move |_: In<Decided<Go>>, mut total: ResMut<Total>| {
            total.0 = total.0.checked_sub(5).or_reject("too poor")? + bonus;
            Ok(())
        });
        app.add_observer(|it: On<Digested>, mut notes: ResMut<Notes>| {
            notes.0.push(format!("{} {}", it.index, it.digest))
        });
    });
    let guests @ [host, guest, _] = party.gather();
    let world = party.app(host).world_mut();
    let room = world.query_filtered::<Entity, With<Room>>().single(world).unwrap();
    world.entity_mut(room).insert(LogTail::default());
    mint(&party, host, 1);
    party.run_for(secs(1));
    for worth in [9, 0] {
        party.room(guest).propose_within(secs(1), &Go).unwrap();
        mint(&party, guest, worth);
        assert_eq!(party.room(guest).pending_commands(), ["go", "mint"]);
        party.room(guest).request_digest();
        party.run_for(ms(200));
    }
    let [one, two, three] = guests.map(|guest| notes(&mut party, guest));
    assert!(one.len() == 2 && one == two && one[0] == three[0] && one[1] != three[1], "{one:?} {three:?}");
    let world = party.app(host).world_mut();
    let tail = world.query::<&LogTail>().single(world).unwrap().iter().filter(|command| command.name == "go");
    let reasons: Vec<_> = tail.map(|command| command.rejection.as_ref().map(ToString::to_string)).collect();
    assert_eq!(reasons, [Some("too poor".into()), None]);
}

#[test]
fn a_replay_has_new_entities_from_their_first_step_and_only_public_whispers() {
    let (file, is_first) = (File::default(), Cell::new(true));
    let sink = file.clone();
    let mut party =
        Party::new(7, game).rooms(move |room| if is_first.replace(false) { room.record(sink.clone()) } else { room });
    let [host, guest] = party.gather();
    for (from, to) in [(host, guest), (guest, host)] {
        let (room, to) = (party.room(from), node(&party, to));
        room.whisper(&Say("in public".into())).unwrap();
        room.whisper_to(to, &Say("in private".into())).unwrap();
        room.send_to(to, &Say("in private".into())).unwrap();
    }
    let thing = launch(&mut party, host, 1)[0];
    party.leave(host);
    let file = file.0.lock().unwrap().clone();
    assert!(!file.windows(10).any(|window| window == b"in private"));

    let mut app = watch(&file, game);
    app.add_observer(|said: On<Whispered<Say>>, mut notes: ResMut<Notes>| notes.0.push(said.value.0.clone()));
    let frame = |_| {
        app.update();
        let mut copies = app.world_mut().query::<(&SharedId, &Transform)>();
        copies.iter(app.world()).find(|(id, _)| **id == thing).map(|(_, transform)| transform.translation.xy())
    };
    let path: Vec<_> = (0..200).filter_map(frame).take(60).collect();
    assert!(path[0].distance(start().translation.xy()) < 3.0 * STEP, "{}", path[0]);
    assert!(steps(&path[2..]).0 > 0.9 && steps(&path).1 < 1.1, "{:?}", steps(&path));
    assert_eq!(app.world().resource::<Notes>().0, ["in public"; 2]);
}

#[test]
fn a_replay_says_that_it_has_no_blobs_and_delivers_no_messages() {
    let file = File::default();
    let sink = file.clone();
    let mut party = Party::new(7, game).rooms(move |room| room.record(sink.clone()));
    let [host] = party.gather();
    party.run_for(secs(1));
    party.leave(host);
    let mut app = watch(&file.0.lock().unwrap(), game);
    app.add_observer(|_: On<BlobUnavailable>, mut notes: ResMut<Notes>| notes.0.push("no blob".into()));
    app.add_observer(|_: On<Undelivered>, mut notes: ResMut<Notes>| notes.0.push("not delivered".into()));
    (0..5).for_each(|_| app.update());
    let room = app.world_mut().query::<&Room>().single(app.world()).unwrap();
    room.load_blob(BlobId([7; 32])).unwrap();
    room.send_to(room.status().node.unwrap(), &Say("hello".into())).unwrap();
    (0..5).for_each(|_| app.update());
    assert_eq!(app.world().resource::<Notes>().0, ["no blob", "not delivered"]);
}

#[derive(serde::Serialize, serde::Deserialize, Portable)]
struct HangUp(Blob);

#[test]
fn a_recording_has_each_blob_once_even_after_a_crash_and_a_seek() {
    let gallery = |app: &mut App| {
        app.replicate::<Blob>().init_resource::<Notes>();
        app.add_command(|it: In<Decided<HangUp>>, all: Shared<&Blob>, mut room: RoomCommands| {
            all.iter().for_each(|(id, _)| room.despawn(id));
            room.spawn(it.value.0.clone());
            Ok(())
        });
        app.add_observer(|it: On<BlobLoaded>, mut notes: ResMut<Notes>| {
            notes.0.push(String::from_utf8_lossy(&it.bytes).into())
        });
    };
    let (mut party, file) = (Party::new(7, gallery), File::default());
    let [host] = party.gather();
    let hang_up = |party: &mut Party, letter: &str| {
        let blob = party.room(host).add_blob(letter.repeat(50_000), "txt").unwrap();
        party.room(host).propose(&HangUp(blob.clone())).unwrap();
        party.run_for(secs(3));
        blob
    };
    let (before, sink) = (hang_up(&mut party, "a"), file.clone());
    party = party.rooms(move |room| room.record(sink.clone()));
    party.join();
    party.run_for(secs(3));
    let [after, _] = ["b", "a"].map(|letter| hang_up(&mut party, letter));
    let file = file.0.lock().unwrap().clone();
    assert_eq!(file.len() / 50_000, 2);

    let mut app = watch(&file, gallery);
    app.update();
    for (second, blob, letter) in [(4, after, "b"), (1, before, "a")] {
        playback(&mut app).seek(secs(second));
        (0..9).for_each(|_| app.update());
        let room = app.world_mut().query::<&Room>().single(app.world()).unwrap();
        assert!(room.has_blob(&blob) && room.load_blob(blob.id()).is_ok());
        (0..2).for_each(|_| app.update());
        assert!(app.world_mut().resource_mut::<Notes>().0.pop() == Some(letter.repeat(50_000)));
    }
}
