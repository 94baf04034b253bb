//! What people find who open a link.

use super::visits::*;
use bevy_quorum::{raft::Config, replicate::GoOn};
use std::{cell::Cell, rc::Rc};

#[test]
fn a_newcomer_goes_on_alone_and_the_owner_finds_all_of_it_without_a_merge() {
    for config in [Config::default(), compacting()] {
        let mut party = saved(valley).config(config);
        let [ada] = party.gather();
        let link = party.link(ada);
        let picture = party.hang(ada, noise(1_200_000));
        party.toil(ada, 40);
        party.build_and_go(ada, 0);

        let bob = party.visit(&link);
        assert!(party.plots(bob) == [0] && party.gets(bob, &picture));
        party.toil(bob, 40);
        party.room(bob).propose(&Do::Build(1)).unwrap();
        party.quit(bob);

        party.come_back(ada);
        assert_eq!(party.plots(ada), [0, 1]);
        party.wait(15);
        assert!(party.valley(ada).carried == 0 && party.told(ada).copies.is_empty());
        assert_eq!(party.room(ada).status().permission, Some(Permission::Owner));
        assert_eq!(party.files("head").len(), 1);
    }
}

#[test]
fn a_live_leader_comes_first_and_saves_its_followers_work() {
    let mut party = saved(valley);
    let (ada, link) = party.found();
    party.come_back(ada);
    let branch = party.branch(ada);
    let bob = party.visit(&link);
    let picture = party.hang(bob, noise(300_000));
    assert_eq!(party.saving(bob), Some(SaveStatus::Saving));
    party.until(bob, SaveStatus::Saved);
    assert_eq!(party.branch(bob), branch);
    [ada, bob].into_iter().for_each(|guest| party.kill(guest));
    let cleo = party.visit(&link);
    assert!(party.gets(cleo, &picture));
}

#[test]
fn the_next_leader_saves_what_a_killed_one_has_not() {
    let mut party = saved(valley);
    let [ada, bob, cleo] = party.friends();
    let link = party.link(ada);
    party.act(bob, Do::Build(1));
    party.kill(ada);
    party.build_and_go(cleo, 2);
    party.kill(bob);
    assert_eq!(party.saved_plots(&link), [1, 2]);
}

#[test]
fn a_class_that_opens_a_sleeping_link_at_once_shares_one_branch() {
    let mut party = saved(valley);
    let (_, link) = party.found();
    let class = [(); 5].map(|()| party.join_with(&link));
    let first = party.until_inside(class[0]);
    let branch = party.branch(first);
    for pupil in class {
        party.until_inside(pupil);
        assert!(party.branch(pupil) == branch && party.plots(pupil) == [0]);
    }
}

#[test]
fn a_viewer_reads_without_changing_anything_and_follows_an_editor_who_comes() {
    for config in [Config::default(), compacting()] {
        let mut party = saved(valley).config(config);
        let (ada, link) = party.found();
        party.come_back(ada);
        party.toil(ada, 40);
        let picture = party.hang(ada, noise(100));
        party.quit(ada);
        let files = party.host().files.clone();
        let viewer = party.visit(&link.with_permission(Permission::Viewer).unwrap());
        party.act(viewer, Do::Build(9));
        party.wait(20);
        assert!(party.plots(viewer) == [0] && party.gets(viewer, &picture) && party.host().files == files);
        assert_eq!(party.room(viewer).status().pending, 0);

        party.come_back(ada);
        party.act(ada, Do::Build(1));
        party.wait(5);
        assert_eq!(party.plots(viewer), [0, 1]);
        party.quit(viewer);
        party.build_and_go(ada, 2);
        party.come_back(viewer);
        assert_eq!(party.plots(viewer), [0, 1, 2]);
    }
}

#[derive(Serialize, Deserialize, Portable)]
struct Work;

#[test]
fn an_updated_game_starts_from_the_state_that_the_old_one_has_saved() {
    let wage = Rc::new(Cell::new(10));
    let installed = wage.clone();
    let mut party = saved(move |app| {
        let wage = installed.get();
        valley(app.add_command(move |_: In<Decided<Work>>, mut valley: ResMut<Valley>| {
            valley.gold += wage;
            Ok(())
        }));
    });
    let (ada, link) = party.found();
    let bob = party.visit(&link);
    party.act(bob, Work);
    party.build_and_go(bob, 1);
    wage.set(1);
    let cleo = party.visit(&link);
    party.act(cleo, Work);
    party.build_and_go(cleo, 2);
    party.come_back(ada);
    assert_eq!(party.valley(ada).gold, 11);
}

#[test]
fn a_build_that_cannot_read_the_world_says_so_and_saves_nothing() {
    #[derive(Component, Serialize, Deserialize, Portable)]
    struct Mill;
    let is_new = Rc::new(Cell::new(true));
    let installed = is_new.clone();
    let mut party = saved(move |app| {
        valley(app);
        if installed.get() {
            app.replicate::<Mill>().add_command(|_: In<Decided<Work>>, mut room: RoomCommands| {
                room.spawn(Mill);
                Ok(())
            });
        }
    });
    let (ada, link) = party.found();
    party.come_back(ada);
    party.act(ada, Work);
    party.quit(ada);
    let files = party.host().files.clone();
    is_new.set(false);
    let bob = party.join_with(&link);
    party.wait(20);
    assert!(matches!(party.failure(bob), Some(RoomError::State(_))) && party.host().files == files);
}

/// `version-1.room` has a link and a host's files: two houses, a picture, a snapshot and a log.
#[test]
fn files_of_the_first_version_open() {
    let (link, files) = bevy_quorum::wire::decode(include_bytes!("version-1.room"), usize::MAX).unwrap();
    let mut party = saved(valley);
    party.host().files = files;
    let bob = party.visit(&link);
    let (_, picture) = party.all::<Blob>(bob).remove(0);
    assert!(party.plots(bob) == [3, 5] && party.gets(bob, &picture));
}

#[test]
fn a_rule_that_drops_commands_is_refused() {
    let mut party = strict(valley).rooms(|room| room.go_on(GoOn::after(ms(3_000)).drop_commands()).saved());
    let ada = party.open();
    assert!(party.failure(ada).unwrap().to_string().contains("without `drop_commands`"));
}

#[test]
#[ignore = "long"]
fn the_257th_visitor_takes_an_earlier_ones_place() {
    let mut party = saved(valley);
    let (ada, link) = party.found();
    for plot in 1..260 {
        let visitor = party.visit(&link);
        party.build_and_go(visitor, plot);
    }
    party.come_back(ada);
    assert_eq!(party.plots(ada).len(), 260);
    assert_eq!(party.room(ada).status().permission, Some(Permission::Owner));
    assert_eq!(party.room(ada).status().learners.len(), 255);
}
