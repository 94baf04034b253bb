//! An update of the game never rewrites the past.

use super::{
    things::{hero_of, move_to, place_of},
    valley::*,
};
use bevy_quorum::{realtime::*, room::StateError};
use std::{cell::Cell, rc::Rc};

type Edition = fn(&mut App);

#[derive(Component, Clone, Serialize, Deserialize, Portable)]
struct Wall;

#[derive(Serialize, Deserialize, Portable)]
#[portable(name = "wall_up")]
struct WallUp;

#[derive(Serialize, Deserialize, Portable)]
#[portable(name = "wall_up", version = 1)]
struct LaterWallUp;

fn walls_for<C: Portable>(app: &mut App, price: u32) {
    valley(app);
    app.replicate::<Wall>().add_command(
        move |_: In<Decided<C>>, mut valley: ResMut<Valley>, mut room: RoomCommands| {
            valley.gold = valley.gold.checked_sub(price).or_reject("too dear")?;
            room.spawn(Wall);
            Ok(())
        },
    );
}

fn first(app: &mut App) {
    walls_for::<WallUp>(app, 1);
}

fn dearer(app: &mut App) {
    walls_for::<WallUp>(app, 5);
}

fn with_new_version(app: &mut App) {
    walls_for::<LaterWallUp>(app, 5);
}

fn with_pets(app: &mut App) {
    first(app);
    app.add_command(|_: In<Decided<Joined>>, mut room: RoomCommands| {
        room.spawn(House { plot: 0, floors: 0 });
        Ok(())
    });
}

/// Returns a party whose apps start with the edition that is in the cell.
fn updatable(is_lasting: bool, edition: Edition) -> (Party, Rc<Cell<Edition>>) {
    let installed = Rc::new(Cell::new(edition));
    let read = installed.clone();
    let game = move |app: &mut App| read.get()(app);
    (if is_lasting { lasting(game) } else { strict(game) }, installed)
}

fn build_ten_walls(party: &mut Party, guest: Guest) -> Vec<SharedId> {
    party.act(guest, Do::Earn(10));
    (0..10).for_each(|_| party.act(guest, WallUp));
    assert_eq!(walls(party, guest).len(), 10);
    walls(party, guest)
}

fn walls(party: &mut Party, guest: Guest) -> Vec<SharedId> {
    party.all::<Wall>(guest).into_iter().map(|(id, _)| id).collect()
}

#[test]
fn walls_stay_after_quitting_and_after_a_crash_also_for_friends_who_were_behind() {
    for update in [dearer, with_new_version, with_pets] {
        for (is_lasting, crashes) in [(false, false), (false, true), (true, false), (true, true)] {
            let (mut party, installed) = updatable(is_lasting, first);
            let friends @ [ada, bob, cleo] = party.friends();
            [bob, cleo].into_iter().for_each(|friend| party.quit(friend));
            let built = build_ten_walls(&mut party, ada);
            if crashes {
                party.wait(4);
                party.kill(ada);
            }
            party.night();
            installed.set(update);
            party.start(&friends);
            party.invite(bob);
            party.wait(3);
            for player in party.players() {
                assert_eq!(walls(&mut party, player), built, "{player:?}, lasting: {is_lasting}, crashed: {crashes}");
                assert!(party.room(player).copies().is_empty());
            }
        }
    }
}

#[test]
fn a_friend_who_has_updated_too_is_no_conflict_however_long_the_meeting_takes() {
    let (mut party, installed) = updatable(true, first);
    let [ada, bob] = party.friends();
    party.night();
    installed.set(with_pets);
    [ada, bob].into_iter().for_each(|friend| party.restart(friend));
    party.split(&[ada]);
    party.toil(ada, 2);
    party.wait(1);
    // She can't commit his welcome meanwhile.
    party.disk(ada).hold();
    party.network().heal();
    party.wait(15);
    party.disk(ada).release();
    party.meet();
    assert!(party.failure(ada).is_none() && party.failure(bob).is_none());
}

#[test]
fn a_friend_whose_build_would_compute_another_state_is_stopped() {
    let (mut party, installed) = updatable(true, first);
    let [ada, bob] = party.friends();
    party.quit(bob);
    installed.set(with_pets);
    party.start(&[bob]);
    assert!(matches!(party.failure(bob), Some(RoomError::State(StateError::Incompatible { .. }))));
    assert!(party.failure(ada).is_none());
}

#[test]
fn a_witness_gives_a_friend_the_world_that_the_last_player_has_left() {
    for is_lasting in [false, true] {
        let (mut party, installed) = updatable(is_lasting, first);
        let [ada, bob] = party.friends();
        party.join_as_witness();
        party.wait(3);
        party.quit(bob);
        let built = build_ten_walls(&mut party, ada);
        party.quit(ada);
        installed.set(dearer);
        party.restart(bob);
        assert!(party.run_until(ms(9_000), |party| !walls(party, bob).is_empty()));
        assert_eq!(walls(&mut party, bob), built);
    }
}

#[test]
fn a_player_who_crashed_keeps_a_copy_if_a_friend_has_run_her_commands_under_new_rules() {
    let (mut party, installed) = updatable(true, first);
    let [ada, bob] = party.friends();
    party.join_as_witness();
    party.wait(3);
    party.quit(bob);
    let built = build_ten_walls(&mut party, ada);
    party.wait(4);
    party.kill(ada);
    installed.set(dearer);
    party.start(&[bob]);
    party.start(&[ada]);
    party.meet();
    assert_eq!((walls(&mut party, ada).len(), party.told(ada).copies[0].missing()), (2, 8));
    let reader = party.open_copy(ada, 0);
    assert_eq!(walls(&mut party, reader), built);
}

#[test]
fn a_crash_between_any_two_writes_of_a_snapshot_or_an_update_changes_nothing() {
    for writes in 0..10 {
        let (mut party, installed) = updatable(false, first);
        let [ada] = party.friends();
        let built = build_ten_walls(&mut party, ada);
        party.wait(4);
        party.room(ada).request_snapshot();
        installed.set(dearer);
        for _ in 0..2 {
            party.disk(ada).hold();
            for _ in 0..writes {
                party.run_for(ms(200));
                party.disk(ada).complete(1);
            }
            party.kill(ada);
            party.disk(ada).release();
            party.restart(ada);
        }
        party.wait(3);
        assert!(party.room(ada).is_caught_up(), "{:?} {:?}", party.failure(ada), party.room(ada).status());
        let bob = party.invite(ada);
        party.wait(3);
        assert_eq!([walls(&mut party, ada), walls(&mut party, bob)], [built.clone(), built], "after {writes} writes");
    }
}

/// At some of these moments, both friends have the mark of a snapshot, but only one has stored what the walls cost.
#[test]
fn friends_who_crash_during_a_snapshot_and_update_apart_end_with_the_same_walls() {
    for moment in (0..200).step_by(20) {
        for busier in 0..2 {
            let (party, installed) = updatable(true, first);
            let mut party = party.frame(ms(20));
            let friends @ [ada, bob] = party.friends();
            party.act(ada, Do::Earn(10));
            for _ in 0..10 {
                party.room(ada).propose(&WallUp).unwrap();
            }
            party.run_for(ms(500));
            party.room(ada).request_snapshot();
            party.run_for(ms(moment));
            friends.into_iter().for_each(|friend| party.kill(friend));

            installed.set(dearer);
            friends.into_iter().for_each(|friend| party.restart(friend));
            party.split(&[ada]);
            party.toil(friends[busier], 20);
            party.meet();
            let kept = walls(&mut party, ada);
            assert_eq!(kept, walls(&mut party, bob), "after {moment} ms, with friend {busier} busier");
            assert!([2, 10].contains(&kept.len()));
        }
    }
}

#[test]
fn a_larger_map_keeps_the_place_at_which_a_hero_has_quit() {
    fn map<const EXTENT: u16>(app: &mut App) {
        app.stream(Stream::transform_2d(EXTENT.into())).spawn_players(|_| Transform::default());
    }
    let (mut party, installed) = updatable(false, map::<1_024>);
    let [ada] = party.friends();
    let hero = hero_of(&mut party, ada);
    move_to(&mut party, ada, hero, 30.0);
    party.run_for(ms(100));
    party.quit(ada);
    installed.set(map::<2_048>);
    party.start(&[ada]);
    assert_eq!(place_of(&mut party, ada, hero), 30.0);
}

#[test]
fn a_game_drops_a_component_and_its_command_if_it_says_so() {
    let (mut party, installed) = updatable(true, first);
    let [ada] = party.friends();
    build_ten_walls(&mut party, ada);
    party.act(ada, Do::Build(1));
    party.quit(ada);
    installed.set(valley);
    party.start(&[ada]);
    assert!(matches!(party.failure(ada), Some(RoomError::State(StateError::Unknown { .. }))));
    party.kill(ada);
    installed.set(|app| valley(app.retire("wall")));
    party.start(&[ada]);
    let bob = party.invite(ada);
    party.wait(3);
    assert_eq!(party.plots(bob), [1]);
}

#[test]
fn the_build_of_yesterdays_friend_or_of_a_removed_one_blocks_no_new_command() {
    for is_removed in [false, true] {
        let (mut party, installed) = updatable(false, valley);
        let [ada, bob] = party.friends();
        let bobs = party.id(bob);
        if !is_removed {
            party.quit(bob);
        }
        party.quit(ada);
        installed.set(first);
        party.start(&[ada]);
        if is_removed {
            party.quit(bob);
            party.wait(2);
            party.act(ada, WallUp);
            assert!(party.told(ada).rejections[0].contains("version"));
            party.room(ada).remove(bobs).unwrap();
            party.wait(2);
        }
        build_ten_walls(&mut party, ada);
    }
}

#[test]
fn work_with_a_new_command_waits_in_a_copy_until_the_friend_has_updated() {
    let (mut party, installed) = updatable(true, valley);
    let [ada, bob] = party.friends();
    party.night();
    party.start(&[bob]);
    party.toil(bob, 50);
    installed.set(first);
    party.restart(ada);
    party.split(&[ada]);
    let built = build_ten_walls(&mut party, ada);
    party.meet();
    party.act(ada, Do::Build(1));
    assert_eq!((party.plots(bob), party.room(ada).copies()[0].missing()), (vec![1], 11));
    party.quit(bob);
    party.start(&[bob]);
    assert_eq!((walls(&mut party, bob), party.room(ada).copies().len()), (built, 0));
}

#[test]
fn the_last_commands_before_a_crash_run_under_the_rules_of_their_new_version() {
    // The store gets the state only every few seconds, and has just the commands after that.
    for count in [3, 6, 9] {
        let (mut party, installed) = updatable(true, first);
        let [ada] = party.friends();
        party.act(ada, Do::Earn(100));
        party.wait(10);
        (0..count).for_each(|_| party.act(ada, WallUp));
        party.kill(ada);
        installed.set(with_new_version);
        party.start(&[ada]);
        assert_eq!(walls(&mut party, ada).len(), count);
    }
}

#[test]
fn an_evening_with_a_commands_old_version_waits_until_its_player_has_updated() {
    let (mut party, installed) = updatable(true, first);
    let [ada, bob] = party.friends();
    party.night();
    party.start(&[bob]);
    party.act(bob, Do::Earn(10));
    party.act(bob, WallUp);
    installed.set(with_new_version);
    party.restart(ada);
    party.split(&[ada]);
    party.toil(ada, 50);
    party.meet();
    assert_eq!((walls(&mut party, ada).len(), party.room(bob).copies().len()), (0, 1));
    party.quit(bob);
    party.start(&[bob]);
    assert_eq!((walls(&mut party, ada).len(), party.room(bob).copies().len()), (1, 0));
}

#[test]
fn a_build_that_was_turned_away_blocks_no_command() {
    fn with_both_changes(app: &mut App) {
        with_new_version(app);
        app.add_command(|_: In<Decided<Joined>>| Ok(()));
    }

    for is_host_newer in [false, true] {
        let [hosts, guests]: [Edition; 2] =
            if is_host_newer { [with_both_changes, first] } else { [first, with_both_changes] };
        let (mut party, installed) = updatable(true, hosts);
        let [ada] = party.friends();
        installed.set(guests);
        let bob = party.invite(ada);
        party.wait(15);
        assert!(party.failure(bob).is_some());
        party.act(ada, Do::Earn(10));
        if is_host_newer {
            party.act(ada, LaterWallUp)
        } else {
            party.act(ada, WallUp)
        }
        assert_eq!(walls(&mut party, ada).len(), 1, "{:?}", party.told(ada).rejections);
    }
}

#[test]
fn a_long_log_is_replaced_with_a_snapshot_before_a_player_leaves() {
    let config = bevy_quorum::raft::Config { mark_entries: 100_000, ..default() };
    let mut party = strict(valley).config(config);
    let [ada, bob] = party.friends();
    party.toil(ada, 3_000);
    party.quit(bob);
    let store = party.disk(bob).open().unwrap().durable;
    assert!(store.commit.0 - store.snapshot.unwrap().position.index.0 < 10);
}

#[test]
fn a_game_with_hundreds_of_types_notices_other_fields() {
    refuse_other_fields::<100>("wall");
    refuse_other_fields::<180>("one of the shared types");
    refuse_other_fields::<500>("one of the shared types");
}

fn refuse_other_fields<const TYPES: usize>(expected: &str) {
    #[derive(Component, Serialize, Deserialize, Portable)]
    #[portable(name = "wall")]
    struct PaintedWall(u8);

    #[derive(Component, Serialize, Deserialize)]
    struct Filler;

    fn fill(app: &mut App, types: usize) -> &mut App {
        for number in 0..types {
            app.replicate_as::<Filler>(format!("some_component{number:02}").leak());
        }
        app
    }
    let (mut party, installed) = updatable(false, |app| _ = fill(app, TYPES).replicate::<Wall>());
    let [ada, bob] = party.friends();
    installed.set(|app| _ = fill(app, TYPES).replicate::<PaintedWall>());
    let cleo = party.invite(ada);
    party.wait(10);
    assert!(party.failure(bob).is_none());
    assert!(
        matches!(party.failure(cleo), Some(RoomError::State(StateError::OtherLayout { name, .. })) if *name == *expected)
    );
}
