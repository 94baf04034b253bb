//! Multiplayer playtests for any game with [`bevy_quorum`]: several players with one command, an inspector, and
//! replays.
//!
//! Add [`PlaytestPlugin`] before `DefaultPlugins`:
//!
//! ```no_run
//! use bevy::prelude::*;
//! use bevy_quorum::prelude::*;
//! use bevy_quorum_devtools::PlaytestPlugin;
//!
//! App::new().add_plugins((PlaytestPlugin, DefaultPlugins, QuorumPlugins)).run();
//! ```
//!
//! Then start the game with some of these environment variables:
//!
//! | variable | effect |
//! |---|---|
//! | `QUORUM_PLAYERS=4` | Starts the game four times, in one room. The process that you started becomes the *supervisor*, which can kill, cut off and freeze players. |
//! | `QUORUM_SCRIPT="5s network mobile, 10s kill-leader, 15s restart"` | Makes the supervisor perform these actions at these times. It then compares the players' states, and exits with 1 if they differ. |
//! | `QUORUM_TAKEOVERS=5` | In a game that syncs, each director hands its job to the next player after this many seconds. |
//! | `QUORUM_WATCH=1` | Rebuilds the game whenever you save a source file, and restarts the players where they were. |
//! | `QUORUM_BUILD="cargo build --features dev"` | Sets the build command for `QUORUM_WATCH`, and for the supervisor's button Rebuild. |
//! | `QUORUM_RECORD=match.replay` | Records a playtest, or one player's game. |
//! | `QUORUM_REPLAY=match.replay` | Plays a recording in place of the game's room. |
//! | `QUORUM_MOMENT=42.5` | Starts a replay in a window five seconds before this second, and pauses at this second. |
//! | `QUORUM_JOIN=LINK` | Joins somebody's `cargo quorum playtest`, and asks the tester whether to send reports. |
//!
//! The plugin also makes the game a [`Tester`] in `cargo quorum playtest`, natively and on a web page. Otherwise, it
//! does nothing. The guides `playtests` and `supervisor` in `bevy_quorum::guide` have the details.

mod diagnostics;
mod figures;
#[cfg(feature = "window")]
mod inspector;
#[cfg(feature = "window")]
mod panels;
#[cfg(not(target_arch = "wasm32"))]
mod playtest;
#[cfg(not(target_arch = "wasm32"))]
mod replay;
#[cfg(not(target_arch = "wasm32"))]
mod settings;
mod tester;

pub use diagnostics::QuorumDiagnosticsPlugin;
#[cfg(feature = "window")]
pub use inspector::{Inspector, InspectorPlugin};
pub use tester::Tester;

use bevy::prelude::*;
use bevy_quorum::prelude::LogIndex;
use std::time::Duration;

/// Turns a game into a playtest or a replay if one of the [environment variables](crate) is set. Add it before
/// `DefaultPlugins`.
///
/// The first `Room` that the game spawns is replaced with the playtest's room. If the game's room is valid, the
/// playtest's room keeps its rules, such as `max_players`. It never uses the game's own stores and servers.
///
/// In a playtest, the process that you start becomes the supervisor, and never returns from `add_plugins`. The players
/// are new processes with the same command-line arguments.
pub struct PlaytestPlugin;

impl Plugin for PlaytestPlugin {
    #[cfg(target_arch = "wasm32")]
    fn build(&self, app: &mut App) {
        tester::start(app);
    }

    #[cfg(not(target_arch = "wasm32"))]
    fn build(&self, app: &mut App) {
        use settings::Mode;

        let started = Mode::from_environment().and_then(|mode| match mode {
            Mode::Off => Ok(()),
            Mode::Supervise(plan) => settings::tenure().and_then(|_| playtest::supervise(app, plan)),
            Mode::Play(seat) => {
                settings::tenure()?.into_iter().for_each(|tenure| playtest::takeovers::add_to(app, tenure));
                playtest::play(app, seat)
            }
            Mode::Record(path) => replay::record(app, &path),
            Mode::Replay(path, moment) => replay::watch(app, &path, moment),
            Mode::Test { link, store } => tester::start(app, &link, store),
        });
        if let Err(error) = started {
            eprintln!("error: {error}");
            std::process::exit(2);
        }
    }
}

/// A resource that exists in each player's app during a playtest with a supervisor. A game can check for it to skip its
/// menu, or to let a bot play.
///
/// ```
/// use bevy::prelude::*;
/// use bevy_quorum::prelude::*;
/// use bevy_quorum_devtools::Playtest;
///
/// fn skip_menu(playtest: Option<Res<Playtest>>, mut commands: Commands) {
///     if playtest.is_some() {
///         commands.spawn(Room::open("wss://signal.example"));
///     }
/// }
/// ```
#[derive(Resource, Debug)]
pub struct Playtest {
    number: usize,
    duration: Option<Duration>,
    compared_at: Option<LogIndex>,
}

impl Playtest {
    /// Returns this player's number, from one. It stays the same after a restart.
    pub fn number(&self) -> usize {
        self.number
    }

    /// Returns the name under which the supervisor shows this player.
    pub fn name(&self) -> String {
        name(self.number)
    }

    /// Asks the supervisor to compare the states and end the playtest this long after all players have entered the room.
    /// A script that takes longer is finished first.
    pub fn end_after(&mut self, duration: Duration) {
        self.duration = Some(duration);
    }

    /// Returns the log index at which the supervisor has compared the players' states, or `None` until the supervisor
    /// ends the playtest. By then, the app has triggered the event `bevy_quorum::inspect::Digested` for that index.
    pub fn compared_at(&self) -> Option<LogIndex> {
        self.compared_at
    }
}

fn name(number: usize) -> String {
    format!("Player {number}")
}

/// The players' colours, in terminals and panels.
#[cfg(any(feature = "window", not(target_arch = "wasm32")))]
fn color(number: usize) -> [u8; 3] {
    const COLORS: [[u8; 3]; 8] = [
        [77, 208, 255],
        [255, 110, 160],
        [140, 235, 110],
        [255, 200, 70],
        [185, 140, 255],
        [255, 140, 80],
        [90, 240, 205],
        [225, 225, 235],
    ];
    COLORS[number.saturating_sub(1) % COLORS.len()]
}

/// Lets Bevy's `DefaultPlugins` run without a display and a graphics card while `QUORUM_SCRIPT` drives a playtest. At
/// other times, it returns the plugins unchanged. Needs the default feature `window`.
///
/// ```no_run
/// # use bevy::prelude::*;
/// use bevy_quorum_devtools::{PlaytestPlugin, headless_in_scripts};
///
/// App::new().add_plugins((PlaytestPlugin, headless_in_scripts(DefaultPlugins))).run();
/// ```
///
/// # Panics
/// Panics in a scripted playtest if the plugin group lacks `WinitPlugin` or `RenderPlugin`.
#[cfg(feature = "window")]
pub fn headless_in_scripts(plugins: impl PluginGroup) -> bevy::app::PluginGroupBuilder {
    #[cfg(not(target_arch = "wasm32"))]
    if matches!(settings::Mode::from_environment(), Ok(settings::Mode::Play(seat)) if seat.is_scripted) {
        use bevy::render::{RenderPlugin, settings::WgpuSettings};

        let render = RenderPlugin { render_creation: WgpuSettings { backends: None, ..default() }.into(), ..default() };
        let frames = bevy::app::ScheduleRunnerPlugin::run_loop(Duration::from_secs(1) / 60);
        // Without a real window, egui would warn about its input method in every frame.
        let disable_ime = |mut egui: If<ResMut<bevy_egui::EguiGlobalSettings>>| egui.enable_ime = false;
        let quiet = move |app: &mut App| _ = app.add_systems(Startup, disable_ime);
        return plugins.build().set(render).disable::<bevy::winit::WinitPlugin>().add(frames).add(quiet);
    }
    plugins.build()
}
