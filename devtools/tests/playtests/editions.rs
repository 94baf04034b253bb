//! A game that changes during a playtest. `GAME` names a source file, and building the game copies that file.

use super::{Run, values};
use bevy::{app::ScheduleRunnerPlugin, prelude::*, time::common_conditions::on_timer};
use bevy_quorum::{prelude::*, wire};
use bevy_quorum_devtools::PlaytestPlugin;
use serde::{Deserialize, Serialize};
use std::{env, fs, path::Path, time::Duration};
use tempfile::TempDir;

#[derive(Resource, Default, Serialize, Deserialize)]
struct Total<Added: Send + Sync + 'static, const VERSION: u16, const OLDEST: u16>(u64, Added);

#[derive(Default, Serialize, Deserialize, Portable)]
struct Count;

#[derive(Default, Serialize, Deserialize, Portable)]
struct Name(String);

impl<Added: Portable + Default, const VERSION: u16, const OLDEST: u16> Portable for Total<Added, VERSION, OLDEST> {
    const NAME: &str = "total";
    const VERSION: u16 = VERSION;
    const OLDEST: u16 = OLDEST;

    fn migrate(_: u16, bytes: &[u8]) -> Option<Self> {
        Some(Self(wire::decode(bytes, 9).ok()?, default()))
    }
}

pub fn run(source: &str) -> AppExit {
    let edition = fs::read_to_string(format!("{source}.built")).unwrap_or_default();
    match &*edition {
        "" => play::<Count, 0, 0>(1),
        "handler" => play::<Count, 0, 0>(100_000),
        "panic" => play::<Count, 0, 0>(0),
        "field" => play::<Name, 0, 0>(100_000),
        "version" => play::<Name, 1, 1>(100_000),
        "migration" => play::<Name, 1, 0>(100_000),
        _ => AppExit::error(),
    }
}

fn play<Added: Portable + Default, const VERSION: u16, const OLDEST: u16>(step: u64) -> AppExit {
    let count = move |room: Single<&Room>, total: Res<Total<Added, VERSION, OLDEST>>| {
        assert!(step > 0, "a mistake");
        _ = room.propose(&Count);
        println!("old={} new={}", total.0 % 100_000, total.0 / 100_000);
    };
    let frames = ScheduleRunnerPlugin::run_loop(Duration::from_millis(20));
    App::new()
        .add_plugins((PlaytestPlugin, MinimalPlugins.set(frames), QuorumPlugins))
        .replicate_resource::<Total<Added, VERSION, OLDEST>>()
        .add_command(move |_: In<Decided<Count>>, mut total: ResMut<Total<Added, VERSION, OLDEST>>| {
            total.0 += step;
            Ok(())
        })
        .add_systems(Startup, |mut commands: Commands| _ = commands.spawn(Room::open("ws://127.0.0.1:9")))
        .add_systems(Update, count.run_if(on_timer(Duration::from_millis(200))))
        .run()
}

/// Starts a playtest whose next build is this edition.
fn start(edition: Option<&str>, script: &str, watch: &str) -> (Run, TempDir) {
    let folder = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let program = folder.path().join("game");
    fs::hard_link(env::current_exe().unwrap(), &program).unwrap();
    fs::write(program.with_extension("d"), "game: main.rs").unwrap();
    edition.into_iter().for_each(|edition| save(folder.path(), edition));
    let variables = [
        ("QUORUM_BUILD", "cp main.rs main.rs.built"),
        ("QUORUM_SCRIPT", script),
        ("QUORUM_WATCH", watch),
        ("QUORUM_PLAYERS", "3"),
    ];
    let run = Run::of(std::process::Command::new(program).current_dir(&folder), "main.rs", &variables);
    (run, folder)
}

fn save(folder: &Path, edition: &str) {
    fs::write(folder.join("main.rs"), edition).unwrap();
}

/// Returns how many commands the old and the new handler have counted in the end.
fn counted(printed: &[String]) -> [u64; 2] {
    ["old", "new"].map(|name| values(printed, "Player 3", name).pop().unwrap())
}

pub fn a_rebuild_keeps_the_match_and_runs_no_old_command_again() {
    for (edition, script) in [("handler", "2s rebuild"), ("migration", "2s kill 3, 3s rebuild, 9s end")] {
        let (run, _folder) = start(Some(edition), script, "");
        let printed = run.ends(0, &["moves to the new build", "are back", "3 of 3 players have"]);
        let built = printed.iter().position(|line| line.contains("being built")).unwrap();
        let ([before, _], [old, new]) = (counted(&printed[..built]), counted(&printed));
        assert!(before > 0 && old >= before && new > 0, "{printed:#?}");
    }
}

pub fn after_a_failed_build_the_old_one_goes_on() {
    for (edition, reason) in [
        (None, "The build has failed"),
        (Some("crash"), "ends as soon as it starts"),
        (Some("field"), "stays with the old build"),
    ] {
        let (run, _folder) = start(edition, "1s rebuild", "");
        assert!(matches!(counted(&run.ends(1, &[reason, "3 of 3 players have"])), [(1..), 0]));
    }
}

pub fn a_changed_type_without_a_migration_needs_a_new_match() {
    for (edition, reason) in [("field", "\"total\" has other fields"), ("version", "no migration from version 0")] {
        let (run, _folder) = start(Some(edition), "0s rebuild, 1s new-match", "");
        assert!(matches!(counted(&run.ends(0, &[reason, "A new match", "3 of 3 players have"])), [0, (1..)]));
    }
}

pub fn saving_a_file_starts_a_rebuild_even_after_all_players_have_crashed() {
    let (mut run, folder) = start(Some(""), "", "1");
    run.wait_for("are in the room");
    (0..5).for_each(|_| run.wait_for("Player 3 | old="));
    assert!(!run.printed.iter().any(|line| line.contains("being built")));
    let [before, _] = counted(&run.printed);
    save(folder.path(), "panic");
    (0..3).for_each(|_| run.wait_for("panicked: a mistake"));
    save(folder.path(), "handler");
    run.wait_for("are back");
    run.wait_for("Player 3 | old=");
    assert!(before > 0 && counted(&run.printed)[0] >= before, "{:#?}", run.printed);
}
