//! An operator restores backups of the host's files.

use super::visits::*;
use std::collections::BTreeMap;

#[test]
fn the_backups_of_a_hundred_lessons_in_one_folder_open_the_newest_world_and_saving_goes_on() {
    let mut party = saved(valley).config(compacting()).frame(ms(250));
    let (ada, link) = party.found();
    let mut backup = BTreeMap::new();
    for lesson in 1..100 {
        party.come_back(ada);
        party.build_and_go(ada, lesson);
        backup.extend(party.host().files.clone());
    }
    party.host().files = backup;
    assert_eq!(party.files("head").len(), 99);
    let viewer = party.visit(&link.clone().with_permission(Permission::Viewer).unwrap());
    assert_eq!(party.plots(viewer).len(), 100);
    party.until(viewer, SaveStatus::Saved);
    party.kill(viewer);

    let bob = party.visit(&link);
    party.until(bob, SaveStatus::Saved);
    party.build_and_go(bob, 100);
    assert_eq!(party.saved_plots(&link).len(), 101);
    assert_eq!(party.files("head").len(), 1);
}

#[test]
fn a_room_that_backups_have_filled_beyond_its_limit_can_be_saved() {
    let mut party = saved(valley);
    let (ada, link) = party.found();
    let mut backup = BTreeMap::new();
    for lesson in 1..10 {
        party.come_back(ada);
        party.all::<Blob>(ada).into_iter().for_each(|(id, _)| party.act(ada, Do::Sell(id)));
        party.hang(ada, noise(100_000 + lesson as usize));
        party.build_and_go(ada, lesson);
        backup.extend(party.host().files.clone());
    }
    party.host().files = backup;
    party.host().room_bytes = 500_000;
    party.night();
    party.come_back(ada);
    (3_980..4_000).for_each(|bytes| _ = party.room(ada).propose(&Do::Rest(noise(bytes))).unwrap());
    party.build_and_go(ada, 10);
    assert_eq!(party.saved_plots(&link).len(), 11);
}

#[test]
fn a_removal_holds_again_as_soon_as_anybody_returns_who_knows_of_it() {
    for (is_owner, is_online) in [(true, false), (false, false), (true, true), (false, true)] {
        let mut party = saved(valley);
        let [ada, friend, absent, removed] = party.friends();
        let removed_id = party.id(removed);
        party.night();
        let backup = party.host().files.clone();
        party.start(&[ada, friend]);
        party.room(ada).remove(removed_id).unwrap();
        party.wait(15);
        party.night();
        party.start(&[friend]);
        party.night();

        let informed = if is_owner { ada } else { friend };
        if is_online {
            party.start(&[informed]);
        }
        party.host().files = backup;
        if is_online {
            party.wait(8)
        } else {
            party.start(&[informed])
        }
        party.until(informed, SaveStatus::Saved);
        party.quit(informed);

        party.come_back(absent);
        party.build_and_go(absent, 1);
        party.come_back(removed);
        party.act(removed, Do::Build(9));
        party.until(removed, SaveStatus::Failed(SavingError::Renewed));
        assert_eq!(party.plots(removed), [9]);
        party.quit(removed);
        party.come_back(ada);
        assert_eq!(party.plots(ada), [1]);
    }
}

#[test]
fn an_owner_leaves_one_forward_however_often_it_returns() {
    let mut party = saved(valley);
    let (ada, _) = party.found();
    party.come_back(ada);
    party.room(ada).renew_invitation().unwrap();
    for _ in 0..3 {
        party.wait(8);
        party.quit(ada);
        party.come_back(ada);
    }
    assert_eq!(party.files("forward").len(), 1);
}
