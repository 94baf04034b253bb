//! `cargo quorum playtest`: serves the game's page, opens its room in a window, and collects the testers' reports.

use crate::{
    Failure, collector,
    folder::Folder,
    page_loads,
    reach::{self, Reach},
    reports,
};
use bevy_quorum::{inspect::playtest_token, wire::PUBLIC_STUN_SERVERS};
use bevy_quorum_host::{Args, Failure as HostFailure, Host, Settings};
use bevy_quorum_pages::{
    OrFail,
    web::{Audience, Choice, Game, PageBuilder, Profile, Program},
};
use std::{
    ffi::OsString,
    fs, io,
    net::{SocketAddr, TcpListener},
    path::Path,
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
    /// A STUN server, `stun:host:port`, with which friends connect directly. Default with --public-url: public ones.
    #[arg(long, value_name = "URL")]
    stun: Vec<String>,
    /// Arguments for your own window.
    #[arg(last = true)]
    arguments: Vec<OsString>,
}

impl Arguments {
    /// A tunnel carries no UDP, so friends can't reach the host's own STUN server.
    fn uses_public_stun(&self) -> bool {
        self.public_url.is_some() && self.stun.is_empty()
    }

    fn for_host(&self) -> Args {
        let public_stun = PUBLIC_STUN_SERVERS.iter().filter(|_| self.uses_public_stun()).map(ToString::to_string);
        // Behind a tunnel, all testers would share one address's limits. At a forwarded port, they could forge the header.
        let is_tunnel = |url: &String| url.starts_with("https:") || self.listen.ip().is_loopback();
        Args {
            origin: Vec::from_iter(self.public_url.clone()),
            stun: public_stun.chain(self.stun.clone()).collect(),
            behind_proxy: self.public_url.as_ref().map(is_tunnel),
            ..Args::default()
        }
    }
}

pub fn run(arguments: &Arguments) -> Result<(), Failure> {
    let game = Game::find(&arguments.game)?;
    let mut builder = PageBuilder::new(&game, arguments.profile)?;
    builder.checks_overflow = !arguments.release;
    builder.dependencies().find(|name| name.starts_with("bevy_quorum_devtools")).ok_or(Failure::NoDevtools)?;
    // Nobody should wait for the build to learn that the port is taken.
    let refused = |error| HostFailure::Listen { address: arguments.listen, error, flag: "--listen" };
    let reserved = TcpListener::bind(arguments.listen).map_err(refused)?;
    let listen = reserved.local_addr().map_err(refused)?;

    let reach = Reach::new(listen, arguments.public_url.clone())?;
    let page = game.output.join("playtest");
    fs::create_dir_all(&page).or_fail(&page)?;
    let settings =
        Settings::from_args(Args { listen: Some(listen), pages: Some(page.clone()), ..arguments.for_host() })?;

    let program = game.build_program(arguments.release)?;
    builder.build(Audience::Testers, &page)?;
    let (folder, store) =
        (Folder::create(&program, &game.root)?, tempfile::tempdir_in(&game.output).or_fail(&game.output)?);
    let mut window = folder.command(&at_fixed_path(&folder, &game.output));
    window.args(&arguments.arguments).env("QUORUM_JOIN", reach.local_link()).env("QUORUM_OPEN_IN", store.path());

    drop(reserved);

    let runtime = Runtime::new().map_err(HostFailure::Runtime)?;
    let result = runtime.block_on(async {
        let routes = collector::routes(folder.clone(), &playtest_token(&reach.invitation))
            .merge(page_loads::routes(folder.clone()));
        let host = Host::start_with(settings, routes).await?;
        if arguments.uses_public_stun() {
            println!(
                "\nPlayers learn their addresses from {}. --stun names other servers.",
                PUBLIC_STUN_SERVERS.join(" and ")
            );
        }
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

/// Links the playtest's program to a path that never changes, if it can. Firewalls ask again about each new path.
fn at_fixed_path(folder: &Folder, output: &Path) -> Program {
    let fixed = output.join(folder.program().file_name().unwrap_or_default());
    let _ = fs::remove_file(&fixed);
    let executable = fs::hard_link(folder.program(), &fixed).map_or(folder.program(), |()| fixed);
    Program { executable, libraries: Vec::new() }
}

/// Starts the developer's window, and again on request. Returns only with an error.
async fn keep_open(mut command: Command) -> io::Result<()> {
    loop {
        let status = command.kill_on_drop(true).status().await?;
        let ending = if status.success() { "closed".to_owned() } else { format!("crashed ({status})") };
        println!("Your window has {ending}. Enter opens it again, and Ctrl+C ends the playtest.");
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
