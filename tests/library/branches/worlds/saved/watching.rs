//! A room says "saved" only while it has the same work as its host.

use super::visits::*;

#[test]
fn a_room_that_wakes_up_shows_what_was_saved_meanwhile_within_five_seconds() {
    let mut party = saved(valley);
    let [tutor] = party.gather();
    let link = party.link(tutor);
    party.until(tutor, SaveStatus::Saved);
    party.sleep(tutor, ms(60_000));
    let wakes_at = party.now() + ms(60_000);
    let pupil = party.visit_apart(&link);
    party.build_and_go(pupil, 1);
    party.run_for(wakes_at - party.now());
    let has_answer = party.run_until(ms(5_000), |party| {
        party.run_for(ms(100));
        assert!(party.plots(tutor) == [1] || party.saving(tutor) != Some(SaveStatus::Saved));
        party.plots(tutor) == [1]
    });
    assert!(has_answer);
    party.until(tutor, SaveStatus::Saved);
}

#[test]
fn an_idle_group_shows_each_save_of_somebody_it_cannot_reach_and_both_come_to_rest() {
    let mut party = saved(valley);
    let [ada, bob] = party.friends();
    let link = party.link(ada);
    let cleo = party.visit_apart(&link);
    for plot in 0..4 {
        party.act(cleo, Do::Build(plot));
        party.until(cleo, SaveStatus::Saved);
        party.wait(5);
        assert!([ada, bob].iter().all(|guest| party.plots(*guest).contains(&plot)), "{plot} is missing");
    }
    party.wait(10);
    let files = party.host().files.clone();
    party.wait(60);
    assert!(party.host().files == files);
    assert_eq!([ada, bob, cleo].map(|guest| party.saving(guest)), [Some(SaveStatus::Saved); 3]);
}

#[test]
fn a_visitor_who_only_looks_does_not_make_a_group_change_its_world() {
    let mut party = saved(valley);
    let [ada, _] = party.friends();
    let link = party.link(ada);
    party.act(ada, Do::Build(0));
    party.wait(20);
    let branch = party.branch(ada);
    party.visit_apart(&link);
    party.wait(20);
    assert_eq!((party.branch(ada), party.saving(ada)), (branch, Some(SaveStatus::Saved)));
}

#[test]
fn nobody_says_saved_while_the_host_cannot_be_asked() {
    let mut party = saved(valley);
    let [ada, bob] = party.friends();
    party.until(bob, SaveStatus::Saved);
    for (is_down, error) in [(true, SavingError::Unreachable), (false, SavingError::Storage)] {
        party.host().is_down = is_down;
        party.host().has_no_storage = !is_down;
        party.wait(40);
        assert_eq!([ada, bob].map(|guest| party.saving(guest)), [Some(SaveStatus::Unchecked(error)); 2]);
        assert!(!party.progress(ada).has_unsaved_work);
    }
    party.host().has_no_storage = false;
    party.until(bob, SaveStatus::Saved);
}

#[test]
fn an_idle_room_uploads_again_what_the_host_loses() {
    for word in ["head", "parts", ""] {
        let mut party = saved(valley);
        let [ada] = party.gather();
        let link = party.link(ada);
        let picture = party.hang(ada, noise(1_000));
        party.until(ada, SaveStatus::Saved);
        party.host().files.retain(|path, _| !path.contains(word));
        party.wait(10);
        party.kill(ada);
        let bob = party.visit(&link);
        assert!(party.gets(bob, &picture), "{word}");
    }
}

#[test]
fn a_viewer_is_told_that_more_work_waits_until_an_editor_has_merged_it() {
    let mut party = saved(valley);
    let (_, link) = party.found();
    let [bob, cleo] = [(); 2].map(|()| party.visit_apart(&link));
    party.wait(10);
    party.room(bob).propose(&Do::Build(1)).unwrap();
    party.room(cleo).propose(&Do::Build(2)).unwrap();
    party.run_until(ms(5_000), |party| party.files("head").len() == 2);
    party.kill(bob);
    party.kill(cleo);
    let viewer = party.visit_apart(&link.clone().with_permission(Permission::Viewer).unwrap());
    party.wait(3);
    assert_eq!((party.plots(viewer).len(), party.saving(viewer)), (2, Some(SaveStatus::Incomplete)));
    party.visit_apart(&link);
    party.until(viewer, SaveStatus::Saved);
    assert_eq!(party.plots(viewer), [0, 1, 2]);
}

#[test]
fn a_viewer_does_not_say_saved_about_what_the_host_has_lost() {
    let mut party = saved(valley);
    let [ada] = party.gather();
    let link = party.link(ada);
    party.hang(ada, noise(1_000));
    party.build_and_go(ada, 0);
    let viewer = party.visit(&link.with_permission(Permission::Viewer).unwrap());
    party.until(viewer, SaveStatus::Saved);
    for (word, error) in [("parts", SavingError::MissingBlobs), ("head", SavingError::NotFound)] {
        party.host().files.retain(|path, _| !path.contains(word));
        party.until(viewer, SaveStatus::Failed(error));
    }
}

#[test]
fn an_upload_shows_its_progress_and_counts_as_unsaved_work() {
    let mut party = saved(valley);
    let [ada, bob] = party.friends();
    party.until(ada, SaveStatus::Saved);
    party.hang(ada, noise(7_000_000));
    let deadline = party.now() + ms(30_000);
    let mut shown = [Vec::new(), Vec::new()];
    while party.saving(ada) != Some(SaveStatus::Saved) {
        assert!(party.progress(ada).has_unsaved_work && party.now() < deadline);
        shown[0].extend(party.progress(ada).upload_percent);
        shown[1].extend(party.progress(bob).upload_percent);
        party.run_for(ms(100));
    }
    for mut percents in shown {
        percents.dedup();
        assert!(percents.len() >= 5 && percents.is_sorted(), "{percents:?}");
    }
    assert_eq!(party.progress(ada), SaveProgress::default());
}

#[test]
fn unsaved_work_is_remembered_after_a_restart_until_it_is_saved() {
    let mut party = saved(valley);
    let (ada, _) = party.found();
    party.come_back(ada);
    party.host().is_down = true;
    party.act(ada, Do::Build(1));
    party.wait(5);
    for (is_down, has_unsaved_work) in [(true, true), (false, false), (true, false)] {
        party.quit(ada);
        party.host().is_down = is_down;
        party.start(&[ada]);
        assert_eq!(party.progress(ada).has_unsaved_work, has_unsaved_work);
    }
}

#[test]
fn a_full_disk_is_named_and_does_not_keep_a_room_from_being_read_or_deleted() {
    let mut party = saved(valley);
    let (ada, link) = party.found();
    party.come_back(ada);
    party.host().is_full = true;
    party.act(ada, Do::Build(1));
    party.until(ada, SaveStatus::Failed(SavingError::Storage));
    assert!(party.progress(ada).has_unsaved_work);
    let viewer = party.visit_apart(&link.with_permission(Permission::Viewer).unwrap());
    assert_eq!(party.plots(viewer), [0]);
    party.room(ada).set_saved(false).unwrap();
    party.until(ada, SaveStatus::NotDeleted(SavingError::Storage));
    assert_eq!(party.files(""), [""; 0]);
    party.host().is_full = false;
    party.until(ada, SaveStatus::Off);
}

#[test]
fn a_newcomer_learns_that_the_host_lacks_a_room_which_waits_for_its_owners_word() {
    let mut party = strict(valley).rooms(Room::saved_if_new);
    let (_, link) = party.found();
    party.host().files.clear();
    let bob = party.join_with(&link);
    party.until(bob, SaveStatus::Failed(SavingError::NotFound));
}

fn settle_apart<const N: usize>(limit_seconds: u64) {
    let mut party = saved(valley).frame(ms(250));
    let (_, link) = party.found();
    let editors = [(); N].map(|()| party.join_with(&link));
    editors.iter().for_each(|editor| party.isolate(*editor));
    editors.iter().for_each(|editor| _ = party.until_inside(*editor));
    for (plot, editor) in (1..).zip(editors) {
        party.room(editor).propose(&Do::Build(plot)).unwrap();
    }
    let start = party.now();
    party.wait(2);
    let has_all = |party: &mut Party, editor| {
        party.plots(editor).len() == N + 1 && party.saving(editor) == Some(SaveStatus::Saved)
    };
    assert!(party.run_until(ms(1_000 * limit_seconds), |party| editors.iter().all(|editor| has_all(party, *editor))));
    println!("they have settled after {:?}", party.now() - start);
}

#[test]
fn editors_who_reach_only_the_host_get_all_of_each_others_work() {
    settle_apart::<6>(30);
}

#[test]
#[ignore = "long"]
fn twenty_such_editors_settle_too() {
    settle_apart::<20>(60);
}
