//! What hosts, owners and removed members can do.

use super::visits::*;

#[test]
fn the_hosts_files_contain_no_plain_text_and_no_key() {
    // Compression alone would leave these bytes as they are.
    let text = noise(3_000);
    let mut party = saved(valley).config(compacting());
    let [ada, bob] = party.friends();
    let first = party.link(ada);
    let picture = party.hang(ada, text.clone());
    party.act(ada, Do::Rest(text.clone()));
    party.toil(ada, 40);
    party.until(ada, SaveStatus::Saved);
    let mut files = party.host().files.clone();
    party.room(ada).renew_invitation().unwrap();
    party.wait(8);
    files.extend(party.host().files.clone());
    assert!(["head", "parts", "forward"].iter().all(|word| !party.files(word).is_empty()));

    let mut secrets =
        vec![text[1_000..1_016].to_vec(), picture.id().0.to_vec(), party.id(bob).0.to_le_bytes().to_vec()];
    for link in [first, party.link(ada)] {
        let viewing = link.clone().with_permission(Permission::Viewer).unwrap();
        secrets.extend([&link.secret, &link.meeting, &viewing.secret].map(|it| bevy_quorum::wire::encode(it).unwrap()));
        secrets.extend([link.signing_key().to_bytes().to_vec(), link.cluster.0.to_vec()]);
    }
    for (path, file) in files {
        assert!(secrets.iter().all(|secret| file.windows(secret.len()).all(|it| it != secret)), "{path}");
    }
}

#[test]
fn a_removed_member_reads_nothing_new_and_one_who_was_away_follows_two_renewals() {
    let mut party = saved(valley);
    let [ada, bob, cleo, dan] = party.friends();
    let old_link = party.link(ada);
    let [removed, demoted] = [bob, dan].map(|guest| party.id(guest));
    let picture = party.hang(ada, noise(1_000));
    party.night();
    party.come_back(ada);
    party.room(ada).remove(removed).unwrap();
    party.wait(8);
    party.room(ada).set_permission(demoted, Permission::Viewer).unwrap();
    party.act(ada, Do::Build(1));
    party.wait(8);
    party.quit(ada);
    assert_eq!(party.files("head").len(), 1);

    let files = party.host().files.clone();
    party.come_back(bob);
    party.act(bob, Do::Build(9));
    party.until(bob, SaveStatus::Failed(SavingError::Renewed));
    assert_eq!(party.plots(bob), [9]);
    party.quit(bob);
    let stranger = party.join_with(&old_link);
    party.until(stranger, SaveStatus::Failed(SavingError::Renewed));
    party.quit(stranger);
    assert!(party.host().files == files);

    party.come_back(cleo);
    assert!(party.plots(cleo) == [1] && party.gets(cleo, &picture));
    party.build_and_go(cleo, 2);
    party.come_back(dan);
    assert!(party.plots(dan) == [1, 2] && party.link(dan).permission() == Permission::Viewer);
}

#[test]
fn what_a_friend_has_saved_during_an_offline_removal_reaches_the_new_link() {
    let mut party = saved(valley);
    let [ada, bob, cleo] = party.friends();
    let removed = party.id(bob);
    party.night();
    party.host().is_down = true;
    party.come_back(ada);
    party.room(ada).remove(removed).unwrap();
    party.wait(2);
    party.kill(ada);
    party.host().is_down = false;
    party.come_back(cleo);
    let picture = party.hang(cleo, noise(1_000));
    party.build_and_go(cleo, 1);
    party.come_back(ada);
    party.wait(15);
    let link = party.link(ada);
    party.quit(ada);
    let dan = party.visit(&link);
    assert!(party.plots(dan) == [1] && party.gets(dan, &picture));
    assert_eq!(party.files("head").len(), 1);
}

#[test]
fn an_old_room_is_saved_on_its_owners_word_and_stays_deleted_afterwards() {
    let mut party = lasting(valley);
    let [ada, bob] = party.friends();
    let link = party.link(ada);
    party.night();
    let mut party = party.rooms(Room::saved_if_new);
    party.start(&[ada, bob]);
    party.hang(bob, noise(1_000));
    party.wait(5);
    assert!(party.saving(ada) == Some(SaveStatus::Off) && party.files("").is_empty());
    assert!(party.room(bob).set_saved(true).is_err());
    party.room(ada).set_saved(true).unwrap();
    party.until(bob, SaveStatus::Saved);
    party.night();

    party.come_back(ada);
    party.room(ada).set_saved(false).unwrap();
    party.quit(ada);
    party.come_back(bob);
    party.act(bob, Do::Build(1));
    party.until(bob, SaveStatus::Off);
    party.quit(bob);
    assert!(party.host().files.values().map(|file| file.len()).sum::<usize>() < 200);

    party.start(&[bob]);
    party.start(&[ada]);
    party.room(ada).set_saved(true).unwrap();
    party.wait(8);
    party.night();
    assert_eq!(party.saved_plots(&link), [1]);
}

#[test]
fn one_players_token_serves_the_whole_room_also_after_a_renewal() {
    let mut party = strict(valley).rooms(Room::saved_if_new);
    party.host().token = Some("open sesame".into());
    let [ada, bob] = party.friends();
    party.room(bob).set_saving_token("open barley").unwrap();
    party.wait(10);
    assert!(party.saving(bob) == Some(SaveStatus::Failed(SavingError::NeedsToken)) && party.files("").is_empty());
    party.room(bob).set_saving_token("open sesame").unwrap();
    party.until(bob, SaveStatus::Saved);
    party.room(ada).renew_invitation().unwrap();
    party.wait(8);
    let link = party.link(ada);
    party.night();
    let cleo = party.visit(&link);
    party.host().files.clear();
    party.build_and_go(cleo, 1);
}

#[test]
fn two_renewals_in_a_row_leave_no_world_under_the_old_links() {
    let mut party = saved(valley);
    let (ada, _) = party.found();
    party.come_back(ada);
    for _ in 0..2 {
        party.room(ada).renew_invitation().unwrap();
        party.run_for(ms(700));
    }
    party.wait(8);
    assert_eq!([party.files("lock").len(), party.files("head").len()], [2, 1]);
}

#[test]
fn an_owner_who_renews_and_leaves_at_once_has_saved_under_the_new_link() {
    let mut party = saved(valley);
    let (ada, _) = party.found();
    party.come_back(ada);
    party.room(ada).renew_invitation().unwrap();
    assert!(party.run_until(ms(2_000), |party| party.link(ada).epoch == 1));
    let link = party.link(ada);
    party.quit(ada);
    assert_eq!(party.saved_plots(&link), [0]);
}

#[test]
fn saving_is_not_shown_as_off_until_the_host_has_deleted_the_world() {
    let mut party = saved(valley);
    let (ada, _) = party.found();
    party.host().is_down = true;
    party.come_back(ada);
    party.room(ada).set_saved(false).unwrap();
    let not_deleted = SaveStatus::NotDeleted(SavingError::Unreachable);
    for (is_down, status) in [(true, not_deleted), (false, SaveStatus::Off), (true, SaveStatus::Off)] {
        party.quit(ada);
        party.host().is_down = is_down;
        party.start(&[ada]);
        assert_eq!(party.saving(ada), Some(status));
    }
}
