//! How much travels to and from the host.

use super::visits::*;

#[test]
fn a_room_in_which_only_time_passes_saves_nothing_until_it_closes() {
    let mut party = saved(valley).config(compacting());
    party.host().memory = ms(900_000);
    let [ada, _] = party.friends();
    let link = party.link(ada);
    party.wait(5);
    let operations = party.host().costly_operations;
    party.host().bytes_received = 0;
    party.wait(100);
    assert_eq!(party.host().costly_operations, operations);
    assert!(party.host().bytes_received < 2_500);
    party.night();
    let cleo = party.visit(&link);
    assert!(party.valley(cleo).days > 100);
}

#[test]
fn steady_work_is_saved_four_times_a_minute_and_soon_after_it_ends() {
    let mut party = saved(valley);
    party.host().memory = ms(900_000);
    let [ada] = party.gather();
    party.until(ada, SaveStatus::Saved);
    party.host().costly_operations = 0;
    for second in 0..600 {
        party.room(ada).propose(&Do::Rest(noise(200 + second % 100))).unwrap();
        party.wait(1);
    }
    let per_hour = 6 * party.host().costly_operations;
    println!("an hour takes {per_hour} listings and writes");
    assert!((480..=720).contains(&per_hour), "{per_hour}");
    party.wait(3);
    assert_eq!(party.saving(ada), Some(SaveStatus::Saved));
}

#[test]
fn a_follower_who_leaves_during_steady_work_is_saved_at_once() {
    let mut party = saved(valley);
    let [ada, bob] = party.friends();
    let link = party.link(ada);
    (0..5).for_each(|_| party.toil(ada, 1));
    party.act(bob, Do::Build(1));
    let start = party.now();
    party.quit(bob);
    assert!(party.now() < start + ms(1_200));
    party.kill(ada);
    assert_eq!(party.saved_plots(&link), [1]);
}

#[test]
fn one_edit_and_a_snapshot_cost_a_fraction_of_the_world() {
    #[derive(Component, Serialize, Deserialize, Portable)]
    struct Field(String);
    #[derive(Serialize, Deserialize, Portable)]
    struct Settle(u32);
    let settle = |it: In<Decided<Settle>>, mut room: RoomCommands| {
        room.spawn(Field(
            (0..500).map(|line| blake3::hash(format!("{} {line}", it.value.0).as_bytes()).to_string()).collect(),
        ));
        Ok(())
    };
    let mut party = saved(move |app| valley(app.replicate::<Field>().add_command(settle))).config(compacting());
    let [ada] = party.gather();
    let link = party.link(ada);
    (0..128).for_each(|field| _ = party.room(ada).propose(&Settle(field)).unwrap());
    party.build_and_go(ada, 0);
    let whole = std::mem::take(&mut party.host().bytes_received);
    assert!((2_000_000..2_600_000).contains(&whole), "4 MB of hexadecimal digits take {whole} bytes");

    let bob = party.visit(&link);
    party.room(bob).propose(&Do::Build(1)).unwrap();
    party.toil(bob, 30);
    party.quit(bob);
    let uploaded = party.host().bytes_received;
    party.host().bytes_sent = 0;
    party.come_back(ada);
    let downloaded = party.host().bytes_sent;
    assert!(party.plots(ada) == [0, 1] && uploaded.max(downloaded) < whole / 5, "{uploaded} and {downloaded} bytes");
}

#[test]
fn a_player_whose_work_is_saved_leaves_a_busy_room_at_once() {
    #[derive(Resource)]
    struct Busy;
    let toil = |_: If<Res<Busy>>, room: Single<&Room>| _ = room.propose(&Do::Earn(1));
    let mut party = saved(move |app| valley(app.add_systems(Update, toil))).frame(ms(20));
    let [ada, bob, cleo] = party.friends();
    party.world(cleo).insert_resource(Busy);
    party.act(bob, Do::Build(1));
    party.wait(5);
    for guest in [bob, ada] {
        let start = party.now();
        party.quit(guest);
        assert!(party.now() < start + ms(1_500));
    }
}
