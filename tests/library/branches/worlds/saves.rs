//! Saving a world to a file, and loading it.

use super::valley::*;
use bevy_quorum::replicate::{RoomSave, SaveError};
use bevy_quorum_examples::farm::game;
use std::collections::BTreeSet;

pub fn save(party: &mut Party, guest: Guest) -> RoomSave {
    party.room(guest).save().unwrap();
    party.wait(1);
    let saved = party.told(guest).saves.pop().unwrap();
    assert_eq!(saved.missing_blobs, 0);
    RoomSave::from_bytes(saved.save.to_bytes()).unwrap()
}

/// Returns a save with a picture and this many houses.
fn village(houses: u32) -> (RoomSave, Blob) {
    let mut party = Party::new(9, valley).frame(ms(200)).rooms(Room::lasting);
    let [mayor] = party.friends();
    let picture = party.room(mayor).add_blob(vec![7; 100], "png").unwrap();
    (0..houses).for_each(|plot| _ = party.room(mayor).propose(&Do::Build(plot)).unwrap());
    party.act(mayor, Do::Hang(picture.clone()));
    party.wait(60);
    party.act(mayor, Do::Mine);
    (save(&mut party, mayor), picture)
}

#[test]
fn a_file_loads_with_its_blobs_into_a_new_room_or_a_running_one() {
    let (save, picture) = village(500);
    let folder = tempfile::tempdir().unwrap();
    save.write(folder.path().join("village")).unwrap();
    let save = RoomSave::read(folder.path().join("village")).unwrap();
    for is_new in [true, false] {
        for mut party in [strict(valley), lasting(valley)] {
            let room = Room::open("ws://in.process");
            let ada = party.enter(if is_new { room.starting_from(save.clone()) } else { room });
            let bob = party.invite(ada);
            party.wait(3);
            if !is_new {
                party.room(ada).load(&save).unwrap();
            }
            party.wait(3);
            assert!(party.room(bob).has_blob(&picture));
            assert_eq!(party.told(bob).loads, usize::from(!is_new));
            // The cooldown is by the save's clock.
            party.act(bob, Do::Mine);
            party.night();
            party.start(&[ada, bob]);
            assert_eq!((party.plots(bob).len(), party.valley(bob).ore), (500, 2));
            assert_eq!(party.room(bob).copies().len(), usize::from(!is_new));
        }
    }
}

#[test]
fn a_friend_who_has_missed_a_load_gets_that_world_and_keeps_his() {
    for config in [Default::default(), compacting()] {
        let mut party = lasting(valley).config(config);
        let [ada, bob] = party.friends();
        party.act(ada, Do::Build(1));
        let save = save(&mut party, ada);
        party.act(bob, Do::Build(2));
        party.quit(bob);
        party.room(ada).load(&save).unwrap();
        party.toil(ada, 50);
        party.start(&[bob]);
        assert_eq!((party.plots(bob), party.told(bob).copies[0].missing()), (vec![1], 1));
        let reader = party.open_copy(bob, 0);
        assert_eq!(party.plots(reader), [1, 2]);
    }
}

#[test]
fn a_crash_while_a_snapshot_brings_a_missed_load_keeps_the_copy() {
    for lifetime in [0, 20, 150, 300] {
        // The snapshot arrives between two frames, so the state machine sees it later than the store would.
        let mut party = lasting(valley).config(compacting()).frame(ms(200));
        let [ada, bob, _] = party.friends();
        let save = save(&mut party, ada);
        party.act(bob, Do::Build(2));
        party.quit(bob);
        party.room(ada).load(&save).unwrap();
        party.toil(ada, 50);
        party.restart(bob);
        let stored = party.node(bob, |node| node.status().last);
        assert!(party.run_until(ms(5_000), |party| party.node(bob, |node| node.status().snapshot) > stored));
        party.run_for(ms(lifetime));
        party.kill(bob);
        party.start(&[bob]);
        let reader = party.open_copy(bob, 0);
        assert_eq!((party.plots(bob), party.plots(reader)), (vec![], vec![2]));
    }
}

#[test]
fn work_that_came_in_a_save_does_not_count_again_at_the_meeting() {
    for bobs_toil in [0, 200] {
        let (mut party, [ada, bob, _]) = apart(valley);
        party.act(bob, Do::Earn(10));
        party.toil(bob, bobs_toil);
        let save = save(&mut party, bob);
        party.room(ada).load(&save).unwrap();
        party.act(ada, Do::Earn(1));
        party.meet();
        assert_eq!(party.agree(|world| world.resource::<Valley>().gold), 11);
    }
}

#[test]
fn a_damaged_or_oversized_file_is_refused() {
    let file = village(1).0.to_bytes();
    for position in 0..file.len() {
        let mut changed = file.clone();
        changed[position] ^= 1;
        let error = RoomSave::from_bytes(changed).unwrap_err();
        let is_clear = match position {
            ..16 => error == SaveError::NotASave,
            16..18 => matches!(error, SaveError::OtherVersion { .. }),
            _ => error == SaveError::Damaged,
        };
        assert!(is_clear && RoomSave::from_bytes(file[..position].to_vec()).is_err(), "byte {position}: {error}");
    }
    let huge = tempfile::NamedTempFile::new().unwrap();
    huge.as_file().set_len(RoomSave::BYTES_MAX as u64 + 1).unwrap();
    assert_eq!(RoomSave::read(huge.path()), Err(SaveError::TooLarge));
}

#[test]
fn a_damaged_file_is_not_taken_for_a_later_version_or_for_another_kind_of_file() {
    let file = village(1).0.to_bytes();
    let through_a_text_editor = file.iter().map(|byte| if *byte == 0 { b' ' } else { *byte }).collect();
    let without_a_version = [&file[..16], &[0, 0], &file[18..]].concat();
    for damaged in [through_a_text_editor, without_a_version, file[..8].to_vec(), Vec::new()] {
        assert_eq!(RoomSave::from_bytes(damaged), Err(SaveError::Damaged));
    }
}

#[test]
fn a_changed_file_with_the_right_checksum_is_refused_or_leaves_a_working_room() {
    let file = village(1).0.to_bytes();
    let mut party = lasting(valley);
    let [ada] = party.friends();
    let mut refused = 0;
    for position in 50..file.len() {
        let mut changed = file.clone();
        changed[position] ^= 1 << (position % 8);
        let checksum = blake3::hash(&changed[50..]);
        changed[18..50].copy_from_slice(checksum.as_bytes());
        refused += usize::from(RoomSave::from_bytes(changed).and_then(|save| party.room(ada).load(&save)).is_err());
        party.act(ada, Do::Build(7));
        assert!(party.plots(ada).contains(&7), "byte {position}: {:?}", party.failure(ada));
    }
    assert!((50..file.len() - 100).contains(&refused), "{refused} of {}", file.len());
}

/// Players have such files, so this one has to load for good. The farm's button wrote it after a meeting.
#[test]
fn a_file_of_the_first_version_loads() {
    let save = RoomSave::from_bytes(&include_bytes!("version-1.save")[..]).unwrap();
    let mut party = lasting(game::plugin);
    let ada = party.enter(Room::open("ws://in.process").starting_from(save));
    party.wait(1);
    let plots = BTreeSet::from_iter(party.all::<game::Plot>(ada).into_iter().map(|(_, plot)| plot.number));
    assert_eq!(plots, [0, 1, 2, 3, 8].into());
}

#[test]
fn another_games_save_changes_nothing() {
    let (save, _) = village(1);
    let mut party = lasting(game::plugin);
    let [ada] = party.friends();
    assert!(matches!(party.room(ada).load(&save), Err(SaveError::State(_))));
    let bob = party.enter(Room::open("ws://in.process").starting_from(save));
    assert!(matches!(party.failure(bob), Some(RoomError::Save(SaveError::State(_)))));
    assert!(party.disk(bob).open().is_err(), "no store was created");
}

#[test]
fn an_editor_cannot_load_with_a_changed_program() {
    #[derive(Serialize, Deserialize, Portable)]
    #[portable(name = "quorum:load")]
    struct FirstPart([u8; 3]);

    for mut party in [strict(valley), lasting(valley)] {
        let friends = party.friends::<2>();
        for (friend, may_load) in friends.into_iter().zip([true, false]) {
            party.app(friend).add_observer(move |it: On<Settled>, mut told: ResMut<Told>| {
                told.loads += usize::from(matches!(it.outcome, Outcome::Committed(_)));
            });
            party.act(friend, FirstPart([0; 3]));
            assert_eq!(party.told(friend).loads, usize::from(may_load));
            party.act(friend, Do::Earn(1));
        }
        assert_eq!(party.agree(|world| world.resource::<Valley>().gold), 2);
    }
}
