//! Serves web pages, runs a signaling server, and keeps rooms.
//!
//! Run `cargo run -p bevy_quorum_host -- --help`. `docs/hosting.md` describes deployment.

use bevy_quorum::LOG_FILTER;
use bevy_quorum_host::{
    Args, Failure, Host, Settings,
    saves::{SaveArgs, Saves, name_of_link},
};
use clap::Parser;
use std::{io::Write, process::ExitCode};
use tracing_subscriber::EnvFilter;

/// The environment variable with links of rooms to keep.
const KEEP_VARIABLE: &str = "QUORUM_KEEP";

/// Serves web pages, runs a signaling server with a relay and a STUN server, and keeps or saves rooms.
#[derive(Parser)]
#[command(name = "host", version)]
struct CommandLine {
    /// Reads a link from standard input, prints the name under which its room is saved, and exits.
    #[arg(long, exclusive = true)]
    room_name: bool,
    #[command(flatten)]
    args: Args,
    #[command(flatten)]
    saves: SaveArgs,
}

fn main() -> ExitCode {
    // The bucket's client would log each retry.
    let default_filter = |_| EnvFilter::new(format!("info,object_store=warn,{LOG_FILTER}"));
    let filter = EnvFilter::try_from_default_env().unwrap_or_else(default_filter);
    let log = tracing_subscriber::fmt().with_env_filter(filter).with_writer(std::io::stderr);
    // A log on a full disk mustn't end the task that writes to it: reporting that on standard error would panic.
    log.log_internal_errors(false).init();
    match run() {
        Ok(()) => ExitCode::SUCCESS,
        Err(failure) => failure.report(),
    }
}

fn run() -> Result<(), Failure> {
    let keep_variable = std::env::var_os(KEEP_VARIABLE).unwrap_or_default().to_string_lossy().into_owned();
    let CommandLine { room_name, args, saves } = CommandLine::parse();
    if room_name {
        return print_room_name();
    }
    let saves = saves.or_from(args.config.as_deref())?;
    let settings = Settings::from_args(Args { keep_variable, ..args })?;
    let runtime = tokio::runtime::Runtime::new().map_err(Failure::Runtime)?;
    runtime.block_on(async {
        // A program that reads the address may send a signal immediately.
        let signals = Signals::listen().map_err(Failure::Runtime)?;
        let host = Host::start_saving(settings, axum::Router::new(), Saves::open(&saves).await?).await?;
        announce(&host);
        signals.until_stopped(&host).await;
        host.stop().await;
        Ok(())
    })
}

/// The link isn't an argument, because every user of a machine can read those.
fn print_room_name() -> Result<(), Failure> {
    let link = std::io::stdin().lines().next().and_then(Result::ok).unwrap_or_default();
    println!("{}", name_of_link(&link)?);
    Ok(())
}

/// Prints the addresses, which scripts read.
fn announce(host: &Host) {
    let mut out = std::io::stdout().lock();
    // Standard output may be closed.
    let _ = writeln!(out, "serving: {}", host.url());
    if let Some(url) = host.admin_url() {
        let _ = writeln!(out, "admin: {url}");
    }
    if let Some(address) = host.stun_address() {
        let _ = writeln!(out, "stun: {address}");
    }
    let _ = out.flush();
}

/// Operating system signals.
#[cfg(unix)]
struct Signals {
    interrupt: tokio::signal::unix::Signal,
    terminate: tokio::signal::unix::Signal,
    hang_up: tokio::signal::unix::Signal,
}

#[cfg(unix)]
impl Signals {
    fn listen() -> std::io::Result<Self> {
        use tokio::signal::unix::{SignalKind, signal};

        Ok(Self {
            interrupt: signal(SignalKind::interrupt())?,
            terminate: signal(SignalKind::terminate())?,
            hang_up: signal(SignalKind::hangup())?,
        })
    }

    /// Reloads the certificate on SIGHUP. Returns on SIGINT and SIGTERM.
    async fn until_stopped(mut self, host: &Host) {
        loop {
            tokio::select! {
                _ = self.interrupt.recv() => return,
                _ = self.terminate.recv() => return,
                _ = self.hang_up.recv() => match host.reload() {
                    Ok(()) => tracing::info!("reloaded the certificate, if there is one"),
                    Err(failure) => tracing::error!("the old certificate stays in use: {failure}"),
                },
            }
        }
    }
}

#[cfg(not(unix))]
struct Signals;

#[cfg(not(unix))]
impl Signals {
    fn listen() -> std::io::Result<Self> {
        Ok(Self)
    }

    /// Returns on Ctrl+C.
    async fn until_stopped(self, _: &Host) {
        let _ = tokio::signal::ctrl_c().await;
    }
}
