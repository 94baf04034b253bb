//! Programs exactly as they were written for each release. Never change one to make it compile.
//!
//! `readme_*.rs` are the programs in the releases' READMEs. Their `main` is only compiled, because it runs for ever.
//! The README of `3097101` has the same program as that of `d793ea7`.
//!
//! `game_d793ea7.rs` is built as an example. So are `game_3097101/` and `game_b3dbea96/`, which the releases'
//! `cargo quorum new` wrote.
//!
//! `farm_b3dbea96.rs` has the rules of that release's farm. `tutorial_b3dbea96.rs` is its tutorial's last step, without
//! the first comment, which `include!` refuses.

pub mod castle_b3dbea96;
pub mod farm_b3dbea96;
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

mod readme_b3dbea96 {
    include!("readme_b3dbea96.rs");

    #[test]
    fn two_players_agree_on_the_scores() {
        let _: fn() -> AppExit = main;
        let mut party = bevy_quorum::playtest::Party::new(1, |app| {
            app.init_resource::<Scores>().sync_resource::<Scores>().add_player_message::<Point>();
            app.add_systems(Update, count.run_if(is_director));
        });
        let [_, guest] = party.gather();
        party.app(guest).world_mut().write_message_batch([Point, Point]);
        party.run_for(Duration::from_secs(1));
        assert_eq!(party.agree(|world| Vec::from_iter(world.resource::<Scores>().0.values().copied())), [2]);
    }
}

#[allow(dead_code, reason = "its `main` needs a window")]
mod tutorial_b3dbea96 {
    include!("tutorial_b3dbea96.rs");

    /// Does what `main` does, without a window. No berries ripen, because their places are random.
    fn without_window(app: &mut App) {
        app.init_resource::<ButtonInput<KeyCode>>()
            .init_resource::<Touches>()
            .insert_resource(Ripening(Timer::from_seconds(2.0, TimerMode::Repeating)))
            .sync::<Berry>()
            .sync::<Transform>()
            .sync_resource::<Ripening>()
            .add_observer(dress_berry)
            .sync::<Hero>()
            .one_per_player::<Hero>()
            .stream(Stream::position_2d(512.0))
            .add_player_message::<Plant>()
            .add_systems(Startup, setup)
            .add_systems(Update, (steer, wish, grow))
            .add_systems(Update, (pick, plant).run_if(is_director));
    }

    #[test]
    fn a_guest_plants_a_berry_and_walks_over_to_pick_it() {
        let second = std::time::Duration::from_secs(1);
        let berries = |world: &mut World| world.query::<(&Berry, &Sprite)>().iter(world).count();
        let mut party = bevy_quorum::playtest::Party::new(1, without_window);
        let [_, guest] = party.gather();
        party.app(guest).world_mut().write_message(Plant);
        party.run_for(second);
        assert_eq!(party.agree(berries), 1);

        party.app(guest).world_mut().resource_mut::<ButtonInput<KeyCode>>().press(KeyCode::ArrowUp);
        party.run_for(second);
        assert_eq!(party.agree(berries), 0);
        let picked = |world: &mut World| world.query::<&Hero>().iter(world).map(|hero| hero.berries).sum::<u32>();
        assert_eq!(party.agree(picked), 1);
    }
}
