//! Programs exactly as they were written for each release. Never change one to make it compile.
//!
//! `readme_*.rs` are the programs in the releases' READMEs. Their `main` is only compiled, because it runs for ever.

pub mod game_13dc858;
pub mod game_49ecc69;

mod readme_49ecc69 {
    include!("readme_49ecc69.rs");

    #[test]
    fn two_players_agree_on_the_total() {
        let _: fn() = main;
        let mut party = bevy_quorum::playtest::Party::new(1, |app| {
            app.init_resource::<Total>().replicate_resource::<Total>().add_command(score);
        });
        let [host, guest] = party.gather();
        for (player, points) in [(host, 3), (guest, u32::MAX), (guest, 4)] {
            party.room(player).propose(&Score { points }).unwrap();
            party.agree(|world| world.resource::<Total>().0);
        }
        assert_eq!(party.agree(|world| world.resource::<Total>().0), 7);
    }
}

mod readme_13dc858 {
    include!("readme_13dc858.rs");

    #[test]
    fn two_players_agree_on_the_scores() {
        let _: fn() = main;
        let mut party = bevy_quorum::playtest::Party::new(1, |app| {
            app.replicate::<Player>().add_command(score).add_command(joined);
        });
        let [_, guest] = party.gather();
        party.room(guest).propose(&Score { points: 4 }).unwrap();
        let mut points =
            party.agree(|world| world.query::<&Player>().iter(world).map(|it| it.points).collect::<Vec<_>>());
        points.sort_unstable();
        assert_eq!(points, [0, 4]);
    }
}
