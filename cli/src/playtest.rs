//! `cargo quorum playtest`: serves the game's page, opens its room in a window, and collects the testers' reports.

use crate::{
    Failure, collector,
    folder::Folder,
    reach::{self, Reach},
    reports,
};
use bevy_quorum::inspect::playtest_token;
use bevy_quorum_host::{Args, Failure as HostFailure, Host, Settings};
use bevy_quorum_pages::{
    OrFail,
    web::{Audience, Choice, Game, PageBuilder, Profile},
};
use std::{
    ffi::OsString,
    io,
    net::{SocketAddr, TcpListener},
};
use tokio::{process::Command, runtime::Runtime, task::spawn_blocking};

#[derive(clap::Args)]
pub struct Arguments {
    #[command(flatten)]
    game: Choice,
    /// How the page is optimised. `web` suits old phones and slow connections.
    #[arg(long, value_enum, default_value = "quick")]
    profile: Profile,
    /// Builds your own window with the release profile.
    #[arg(long)]
    release: bool,
    /// The address to listen on.
    #[arg(long, value_name = "ADDR", default_value = "0.0.0.0:8080")]
    listen: SocketAddr,
    /// For friends elsewhere: the address of a tunnel or a forwarded port that leads to --listen.
    #[arg(long, value_name = "URL", value_parser = reach::origin)]
    public_url: Option<String>,
    /// Arguments for your own window.
    #[arg(last = true)]
    arguments: Vec<OsString>,
}

pub fn run(arguments: &Arguments) -> Result<(), Failure> {
    let game = Game::find(&arguments.game)?;
    let builder = PageBuilder::new(&game)?;
    builder.dependencies().find(|name| name.starts_with("bevy_quorum_devtools")).ok_or(Failure::NoDevtools)?;
    // Nobody should wait for the build to learn that the port is taken.
    let refused = |error| HostFailure::Listen { address: arguments.listen, error, flag: "--listen" };
    let reserved = TcpListener::bind(arguments.listen).map_err(refused)?;
    let listen = reserved.local_addr().map_err(refused)?;

    let (page, program) = (game.output.join("playtest"), game.build_program(arguments.release)?);
    builder.build(arguments.profile, Audience::Testers, &page)?;
    let reach = Reach::new(listen, arguments.public_url.clone())?;
    let (folder, store) =
        (Folder::create(&program, &game.root)?, tempfile::tempdir_in(&game.output).or_fail(&game.output)?);
    let mut window = folder.command(&folder.program());
    window.args(&arguments.arguments).env("QUORUM_JOIN", reach.local_link()).env("QUORUM_OPEN_IN", store.path());

    drop(reserved);
    let origin = Vec::from_iter(arguments.public_url.clone());
    let settings = Settings::from_args(Args { listen: Some(listen), pages: Some(page), origin, ..Args::default() })?;
    let runtime = Runtime::new().map_err(HostFailure::Runtime)?;
    let result = runtime.block_on(async {
        let host =
            Host::start_with(settings, collector::routes(folder.clone(), &playtest_token(&reach.invitation))).await?;
        println!("\n{reach}\nF2 takes a note. Reports go to {}. Ctrl+C ends the playtest.\n", folder.0.display());
        let result = tokio::select! {
            biased;
            result = until_stopped() => result.map_err(|error| HostFailure::Runtime(error).into()),
            result = keep_open(window.into()) => result.or_fail(&folder.program()).map_err(Failure::Build),
        };
        host.stop().await;
        result
    });
    // A thread may be waiting for Enter.
    runtime.shutdown_background();
    result.and_then(|()| reports::summary(&folder)).map(|summary| print!("\n{summary}"))
}

/// Starts the developer's window, and again on request. Returns only with an error.
async fn keep_open(mut command: Command) -> io::Result<()> {
    loop {
        command.kill_on_drop(true).status().await?;
        println!("Your window has closed. Enter opens it again, and Ctrl+C ends the playtest.");
        if !matches!(spawn_blocking(|| io::stdin().lines().next()).await?, Some(Ok(_))) {
            std::future::pending::<()>().await;
        }
    }
}

#[cfg(unix)]
async fn until_stopped() -> io::Result<()> {
    let mut terminate = tokio::signal::unix::signal(tokio::signal::unix::SignalKind::terminate())?;
    tokio::select! {
        result = tokio::signal::ctrl_c() => result,
        _ = terminate.recv() => Ok(()),
    }
}

#[cfg(not(unix))]
use tokio::signal::ctrl_c as until_stopped;
