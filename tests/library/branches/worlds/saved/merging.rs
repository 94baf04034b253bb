//! Worlds that meet only at the host.

use super::visits::*;

/// A member plays for a while without the host.
fn offline(party: &mut Party, guest: Guest, toil: usize, command: Do) {
    party.host().is_down = true;
    party.come_back(guest);
    party.act(guest, command);
    party.toil(guest, toil);
    party.until(guest, SaveStatus::Failed(SavingError::Unreachable));
    party.host().is_down = false;
}

#[test]
fn an_offline_evening_and_two_visits_add_up_whichever_has_more_to_lose() {
    for (toil, restarts) in [(0, false), (0, true), (200, false), (200, true)] {
        let mut party = saved(valley).config(compacting());
        let (ada, link) = party.found();
        let mut pictures = Vec::new();
        for plot in [1, 2] {
            let visitor = party.visit(&link);
            pictures.push(party.hang(visitor, noise(plot as usize)));
            party.earn_house(visitor, plot);
            party.toil(visitor, 40);
            party.quit(visitor);
        }
        offline(&mut party, ada, toil, Do::Build(3));
        if restarts {
            party.kill(ada);
            party.come_back(ada);
        }
        party.wait(15);
        assert!(pictures.iter().all(|picture| party.gets(ada, picture)) && party.told(ada).copies.is_empty());
        assert_eq!(party.valley(ada).carried, if toil == 0 { 1 } else { 88 });
        party.quit(ada);
        assert_eq!(party.saved_plots(&link), [0, 1, 2, 3]);
        assert_eq!(party.files("head").len(), 1);
    }
}

/// A visitor buys plot 1 with the only gold, and then an offline member buys plot 2 with it. Returns the owner and that member,
/// who is still playing.
fn gold_spent_twice() -> (Party, [Guest; 2]) {
    let mut party = saved(valley);
    let (ada, link) = party.found();
    let bob = party.visit(&link);
    party.act(bob, Do::Earn(10));
    party.quit(bob);
    let cleo = party.visit(&link);
    party.act(cleo, Do::Buy(1));
    party.quit(cleo);
    offline(&mut party, bob, 20, Do::Buy(2));
    (party, [ada, bob])
}

#[test]
fn a_world_that_does_not_fit_stays_at_the_host_until_an_owner_has_its_copy() {
    let (mut party, [ada, bob]) = gold_spent_twice();
    for (guest, heads) in [(bob, 2), (bob, 2), (ada, 1)] {
        if !party.players().contains(&guest) {
            party.come_back(guest);
        }
        party.wait(15);
        assert!(party.plots(guest) == [0, 2] && party.room(guest).copies().len() == 1);
        party.quit(guest);
        assert_eq!(party.files("head").len(), heads);
    }
    party.come_back(ada);
    let reader = party.open_copy(ada, 0);
    assert_eq!(party.plots(reader), [0, 1]);
}

#[test]
fn a_deleted_copy_does_not_return_while_its_world_waits_at_the_host() {
    let (mut party, [_, bob]) = gold_spent_twice();
    party.wait(15);
    party.room(bob).delete_copy(&party.room(bob).copies()[0]);
    party.wait(1);
    party.quit(bob);
    party.come_back(bob);
    party.wait(15);
    assert_eq!((party.room(bob).copies().len(), party.files("head").len()), (0, 2));
}

#[test]
fn two_players_who_cannot_reach_each_other_lose_nothing_and_come_to_rest() {
    let mut party = saved(valley);
    let [ada, bob] = party.friends();
    let link = party.link(ada);
    party.split(&[bob]);
    (0..60).for_each(|plot| party.act([ada, bob][plot as usize % 2], Do::Build(plot)));
    party.wait(70);
    let files = party.host().files.clone();
    party.wait(70);
    assert!(party.host().files == files);
    party.night();
    let cleo = party.visit(&link);
    party.wait(10);
    assert_eq!(party.plots(cleo), Vec::from_iter(0..60));
}

#[test]
fn a_restored_backup_of_a_store_goes_on_from_the_hosts_world() {
    let mut party = saved(valley);
    let (ada, link) = party.found();
    let backup = party.disk(ada).backup();
    party.come_back(ada);
    party.build_and_go(ada, 1);
    let restored = party.resume(backup);
    party.until_inside(restored);
    party.build_and_go(restored, 2);
    party.come_back(ada);
    party.build_and_go(ada, 3);
    assert_eq!(party.saved_plots(&link), [0, 1, 2, 3]);
}

#[test]
fn a_friend_who_has_missed_an_owners_load_keeps_a_copy() {
    let mut party = saved(valley);
    let (ada, link) = party.found();
    party.come_back(ada);
    party.room(ada).save().unwrap();
    party.wait(1);
    let save = party.told(ada).saves.remove(0).save;
    party.quit(ada);
    let bob = party.visit(&link);
    party.build_and_go(bob, 1);
    party.come_back(ada);
    party.room(ada).load(&save).unwrap();
    party.build_and_go(ada, 2);
    party.start(&[bob]);
    let reader = party.open_copy(bob, 0);
    assert_eq!([party.plots(bob), party.plots(reader)], [[0, 2], [0, 1]]);
}

/// A member saves a world beside those at the host, as if all had been saved at the same moment.
fn save_beside(party: &mut Party, guest: Guest, toil: usize, plot: u32) {
    let others = std::mem::take(&mut party.host().files);
    party.come_back(guest);
    party.toil(guest, toil);
    party.build_and_go(guest, plot);
    party.host().files.extend(others);
}

#[test]
fn a_visitor_who_is_killed_while_merging_has_replaced_no_world_that_it_lacks() {
    for killed_after in [500, 1_000, 1_500, 2_000, 3_000, 5_000] {
        let mut party = saved(valley);
        let friends: [Guest; 4] = party.friends();
        let link = party.link(friends[0]);
        party.night();
        (0..).zip(friends).for_each(|(plot, friend)| save_beside(&mut party, friend, 0, plot));
        let visitor = party.visit(&link);
        party.run_for(ms(killed_after));
        party.kill(visitor);
        let next = party.visit(&link);
        party.wait(15);
        assert_eq!(party.plots(next), [0, 1, 2, 3]);
    }
}

#[test]
fn work_on_a_world_whose_journal_never_arrived_is_carried_through_the_host() {
    let mut party = saved(valley).config(compacting());
    let [ada, bob, cleo] = party.friends();
    party.night();
    save_beside(&mut party, cleo, 40, 1);
    party.restart(bob);
    assert!(party.run_until(ms(10_000), |party| party.room(bob).status().leader.is_some()));
    party.host().is_down = true;
    party.until_inside(bob);
    party.act(bob, Do::Build(2));
    party.quit(bob);
    party.host().is_down = false;
    save_beside(&mut party, ada, 200, 3);
    party.restart(bob);
    party.wait(20);
    assert_eq!(party.plots(bob), [1, 2, 3]);
    assert!(party.told(bob).copies.is_empty());
}
