//! Programs exactly as they were written for each release. Never change one to make it compile.
//!
//! `readme_*.rs` are the programs in the releases' READMEs. Their `main` is only compiled, because it runs for ever.
//! The README of `3097101` has the same program as that of `d793ea7`.
//!
//! `game_d793ea7.rs` and `game_3097101/`, which that release's `cargo quorum new` wrote, are built as examples.

pub mod game_13dc858;
#[allow(dead_code, reason = "its window uses the rest")]
#[path = "game_3097101/src/game.rs"]
pub mod game_3097101;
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

mod readme_d793ea7 {
    include!("readme_d793ea7.rs");

    /// That release's parties take both kinds of conditions.
    #[test]
    fn two_players_agree_on_the_scores_over_a_slow_connection() {
        use bevy_quorum::{link::in_process, playtest};

        let _: fn() = main;
        let party = playtest::Party::new(1, |app| _ = app.replicate::<Player>().add_command(score).add_command(joined));
        let mut party = party.over(in_process::Conditions::default()).over(playtest::Conditions::default());
        for player in party.gather::<2>() {
            party.room(player).propose(&Score { points: 4 }).unwrap();
        }
        assert_eq!(
            party.agree(|world| world.query::<&Player>().iter(world).map(|it| it.points).collect::<Vec<_>>()),
            [4, 4]
        );
    }
}
