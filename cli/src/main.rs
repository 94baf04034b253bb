//! `cargo quorum`: from an empty folder to a playtest with friends.

mod collector;
mod failure;
mod folder;
mod new;
mod page_loads;
mod playtest;
mod reach;
mod replay;
mod reports;
mod run;

use bevy_quorum_pages::web::{Audience, Choice, Game, PageBuilder, Profile};
use clap::Parser;
use failure::Failure;
use folder::Folder;
use std::{path::PathBuf, process::ExitCode};

/// Starts a game with bevy_quorum, builds it as a web page, and playtests it with friends.
#[derive(Parser)]
#[command(bin_name = "cargo quorum", version)]
enum Task {
    /// Writes a small game with a lobby, movement and a test.
    New(new::Arguments),
    /// Plays the game in this folder with several windows on this machine.
    Run(run::Arguments),
    /// Builds the game in this folder as a page for any static site.
    Web {
        #[command(flatten)]
        game: Choice,
        /// How the page is optimised.
        #[arg(long, value_enum, default_value = "web")]
        profile: Profile,
        /// The output folder. Default: `quorum/page` in the target directory.
        #[arg(long, value_name = "DIR")]
        out: Option<PathBuf>,
    },
    /// Lets friends play the game in their browsers, and collects what happens to them.
    Playtest(playtest::Arguments),
    /// Lists a playtest's testers, with their notes, panics and connections.
    Summary {
        /// The playtest's folder. Default: the latest one in `playtests`.
        #[arg(long, value_name = "DIR")]
        folder: Option<PathBuf>,
    },
    /// Shows what a tester saw before a note or a panic.
    Replay(replay::Arguments),
}

fn main() -> ExitCode {
    // Cargo passes the subcommand's name on.
    let arguments = std::env::args_os().enumerate().filter(|(index, word)| *index != 1 || word != "quorum");
    match run(Task::parse_from(arguments.map(|(_, word)| word))) {
        Ok(()) => ExitCode::SUCCESS,
        Err(failure) => {
            eprintln!("error: {failure}");
            ExitCode::FAILURE
        }
    }
}

fn run(task: Task) -> Result<(), Failure> {
    match task {
        Task::New(arguments) => new::run(&arguments)?,
        Task::Run(arguments) => run::run(&arguments)?,
        Task::Web { game, profile, out } => {
            let game = Game::find(&game)?;
            let out = out.unwrap_or_else(|| game.output.join("page"));
            PageBuilder::new(&game, profile)?.build(Audience::Players, &out)?;
            println!("The page is in {}", out.display());
            if !out.join("config.json").exists() {
                println!(r#"For a static site, put a config.json with {{ "online": true }} beside Cargo.toml."#);
            }
        }
        Task::Playtest(arguments) => playtest::run(&arguments)?,
        Task::Summary { folder } => print!("{}", reports::summary(&Folder::open(folder)?)?),
        Task::Replay(arguments) => replay::run(arguments)?,
    }
    Ok(())
}
