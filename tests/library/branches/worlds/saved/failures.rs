//! A host that crashes, loses or changes files, or refuses.

use super::visits::*;

/// Returns a sleeping room whose world has a snapshot and a picture.
fn with_parts() -> (Party, Guest, Invitation, Blob) {
    let mut party = saved(valley).config(compacting());
    let [ada] = party.gather();
    let link = party.link(ada);
    let picture = party.hang(ada, noise(1_000));
    party.toil(ada, 40);
    party.build_and_go(ada, 0);
    (party, ada, link, picture)
}

#[test]
fn a_crash_after_any_write_leaves_a_whole_world() {
    for writes in 0..6 {
        let (mut party, ada, link, _) = with_parts();
        party.host().writes_left = writes;
        party.come_back(ada);
        party.room(ada).propose(&Do::Build(1)).unwrap();
        party.toil(ada, 40);
        party.wait(5);
        let was_saved = party.saving(ada) == Some(SaveStatus::Saved);
        party.kill(ada);
        party.host().is_down = false;
        let plots = party.saved_plots(&link);
        assert!(plots == [0, 1] || (plots == [0] && !was_saved), "{plots:?} after {writes} writes");
    }
}

#[test]
fn members_upload_again_what_the_host_has_lost_or_rolled_back() {
    let (mut party, ada, link, picture) = with_parts();
    let backup = party.host().files.clone();
    party.come_back(ada);
    party.act(ada, Do::Build(1));
    party.wait(8);
    party.host().files.clear();
    party.quit(ada);
    let bob = party.visit(&link);
    assert!(party.plots(bob) == [0, 1] && party.gets(bob, &picture));
    party.quit(bob);

    party.host().files = backup;
    party.come_back(ada);
    party.wait(8);
    party.quit(ada);
    assert_eq!(party.saved_plots(&link), [0, 1]);
    assert_eq!(party.files("head").len(), 1);
}

#[test]
fn a_damaged_or_foreign_file_is_reported_and_the_last_player_repairs_it() {
    for (word, is_foreign) in [("head", false), ("head", true), ("parts", false), ("parts", true)] {
        let mut party = saved(valley).config(compacting());
        let [ada] = party.gather();
        let link = party.link(ada);
        party.toil(ada, 40);
        party.build_and_go(ada, 0);
        let paths = party.files(word);
        let stranger = party.open();
        party.toil(stranger, 40);
        party.quit(stranger);
        let foreign = party.files(word).into_iter().find(|path| !paths.contains(path)).unwrap();
        for path in paths {
            let mut bytes = party.host().files[if is_foreign { &foreign } else { &path }].to_vec();
            bytes[40] ^= u8::from(!is_foreign);
            party.host().files.insert(path, bytes.into());
        }
        let bob = party.join_with(&link);
        party.until(bob, SaveStatus::Failed(SavingError::Damaged));
        party.cut(&[bob]);
        party.come_back(ada);
        party.cut(&[bob]);
        party.build_and_go(ada, 1);
        party.until_inside(bob);
        assert_eq!(party.plots(bob), [0, 1]);
    }
}

#[test]
fn a_picture_beyond_the_quota_is_reported_and_does_not_hold_up_the_rest() {
    let mut party = saved(valley);
    party.host().room_bytes = 400_000;
    let [ada, bob] = party.friends();
    let link = party.link(ada);
    party.hang(ada, noise(350_000));
    party.until(bob, SaveStatus::Failed(SavingError::RoomFull));
    let small = party.hang(ada, noise(1_000));
    party.wait(5);
    party.act(bob, Do::Build(1));
    party.quit(ada);
    party.kill(bob);
    let cleo = party.visit(&link);
    assert!(party.plots(cleo) == [1] && party.gets(cleo, &small));
    party.until(cleo, SaveStatus::Failed(SavingError::MissingBlobs));
    let (large, _) = party.all::<Blob>(cleo).into_iter().find(|(_, it)| *it != small).unwrap();
    party.act(cleo, Do::Sell(large));
    party.until(cleo, SaveStatus::Saved);
}

#[test]
fn a_sweep_deletes_only_garbage_and_rooms_that_nobody_opens() {
    let day = ms(86_400_000);
    let (mut party, ada, link, picture) = with_parts();
    party.come_back(ada);
    party.toil(ada, 40);
    party.night();
    let parts = party.files("parts").len();
    for _ in 0..3 {
        party.sweep_host(2 * day);
        let viewer = party.visit(&link.clone().with_permission(Permission::Viewer).unwrap());
        assert!(party.gets(viewer, &picture) && party.files("parts").len() < parts);
        party.night();
    }
    party.night();
    party.sweep_host(2 * day);
    assert_eq!(party.files(""), [""; 0]);
    let bob = party.join_with(&link);
    party.until(bob, SaveStatus::Failed(SavingError::NotFound));
}

#[test]
fn a_follower_learns_that_its_leader_does_not_save() {
    let mut party = lasting(valley);
    let [ada] = party.gather();
    let link = party.link(ada);
    let bob = party.enter(Room::join(link.to_string()).saved());
    party.until(bob, SaveStatus::Failed(SavingError::NoSaver));
}

#[test]
fn a_host_that_takes_nothing_more_still_gives_all_pictures() {
    let mut party = saved(valley);
    let [ada] = party.gather();
    let link = party.link(ada);
    let pictures = Vec::from_iter((1..400).map(|bytes| party.room(ada).add_blob(noise(bytes), "png").unwrap()));
    pictures.iter().for_each(|picture| _ = party.room(ada).propose(&Do::Hang(picture.clone())).unwrap());
    party.build_and_go(ada, 0);
    party.host().room_bytes = 1;
    let bob = party.visit(&link);
    (4_000..4_020).for_each(|bytes| _ = party.room(bob).propose(&Do::Rest(noise(bytes))).unwrap());
    party.until(bob, SaveStatus::Failed(SavingError::RoomFull));
    party.wait(28);
    assert!(pictures.iter().all(|picture| party.room(bob).has_blob(picture)));
}
