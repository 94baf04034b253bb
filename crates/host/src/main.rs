//! Serves web pages, runs a signaling server, and keeps rooms.
//!
//! Run `cargo run -p bevy_quorum_host -- --help`. `docs/hosting.md` describes deployment.

use bevy_quorum::LOG_FILTER;
use bevy_quorum_host::{
    Args, Failure, Host, Settings,
    saves::{SaveArgs, Saves},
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
    #[command(flatten)]
    args: Args,
    #[command(flatten)]
    saves: SaveArgs,
}

fn main() -> ExitCode {
    let filter = EnvFilter::try_from_default_env().unwrap_or_else(|_| EnvFilter::new(format!("info,{LOG_FILTER}")));
    tracing_subscriber::fmt().with_env_filter(filter).with_writer(std::io::stderr).init();
    match run() {
        Ok(()) => ExitCode::SUCCESS,
        Err(failure) => failure.report(),
    }
}

fn run() -> Result<(), Failure> {
    let keep_variable = std::env::var_os(KEEP_VARIABLE).unwrap_or_default().to_string_lossy().into_owned();
    let CommandLine { args, saves } = CommandLine::parse();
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
