//! How much travels to and from the host.

use super::visits::*;

#[test]
fn a_room_in_which_only_time_passes_sends_nothing_until_it_closes() {
    let mut party = saved(valley).config(compacting());
    let [ada, _] = party.friends();
    let link = party.link(ada);
    party.wait(5);
    let requests = party.host().requests;
    party.wait(100);
    assert_eq!(party.host().requests, requests);
    party.night();
    let cleo = party.visit(&link);
    assert!(party.valley(cleo).days > 100);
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
