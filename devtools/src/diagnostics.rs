//! A room's figures as Bevy diagnostics.

use crate::figures::{Figures, FiguresPlugin, Measure};
use bevy::{
    diagnostic::{Diagnostic, DiagnosticPath, Diagnostics, RegisterDiagnostic},
    prelude::*,
};

/// Adds measurements of the app's first room to Bevy's diagnostics, four times a second.
///
/// ```
/// use bevy::{diagnostic::{DiagnosticsPlugin, LogDiagnosticsPlugin}, prelude::*};
/// use bevy_quorum_devtools::QuorumDiagnosticsPlugin;
///
/// App::new().add_plugins((DiagnosticsPlugin, QuorumDiagnosticsPlugin, LogDiagnosticsPlugin::default()));
/// ```
pub struct QuorumDiagnosticsPlugin;

impl QuorumDiagnosticsPlugin {
    /// The room's current term. It grows with each election, and starts again when a group goes on without a majority.
    pub const TERM: DiagnosticPath = DiagnosticPath::const_new("quorum/term");
    /// The value is 1 while this app is the room's leader, and 0 otherwise.
    pub const LEADS: DiagnosticPath = DiagnosticPath::const_new("quorum/leads");
    /// The index of the last log entry that this app knows to be committed.
    pub const COMMIT: DiagnosticPath = DiagnosticPath::const_new("quorum/commit");
    /// The index of the last log entry that this app has applied.
    pub const APPLIED: DiagnosticPath = DiagnosticPath::const_new("quorum/applied");
    /// The number of this app's unsettled commands.
    pub const PENDING: DiagnosticPath = DiagnosticPath::const_new("quorum/pending");
    /// The number of this app's commands that have been rejected or have expired.
    pub const REJECTED: DiagnosticPath = DiagnosticPath::const_new("quorum/rejected");
    /// The number of entities that this app owns.
    pub const OWNED: DiagnosticPath = DiagnosticPath::const_new("quorum/owned");
    /// The number of connected peers.
    pub const LINKS: DiagnosticPath = DiagnosticPath::const_new("quorum/links");
    /// The longest round trip to a peer, in milliseconds.
    pub const ROUND_TRIP: DiagnosticPath = DiagnosticPath::const_new("quorum/round_trip");
    /// The longest extra delay with which this app shows a peer's streams because their packets arrive unevenly, in
    /// milliseconds.
    pub const JITTER: DiagnosticPath = DiagnosticPath::const_new("quorum/jitter");
    /// The bytes received per second.
    pub const RECEIVED: DiagnosticPath = DiagnosticPath::const_new("quorum/received");
    /// The bytes sent per second.
    pub const SENT: DiagnosticPath = DiagnosticPath::const_new("quorum/sent");
}

/// Each diagnostic with its unit, and its value if there is one.
const ALL: [(DiagnosticPath, &str, fn(&Figures) -> Option<f64>); 12] = [
    (QuorumDiagnosticsPlugin::TERM, "", |it| Some(it.term.in_branch() as f64)),
    (QuorumDiagnosticsPlugin::LEADS, "", |it| Some(it.is_leader.into())),
    (QuorumDiagnosticsPlugin::COMMIT, "", |it| Some(it.commit as f64)),
    (QuorumDiagnosticsPlugin::APPLIED, "", |it| Some(it.applied as f64)),
    (QuorumDiagnosticsPlugin::PENDING, "", |it| Some(it.pending as f64)),
    (QuorumDiagnosticsPlugin::REJECTED, "", |it| Some(it.rejected as f64)),
    (QuorumDiagnosticsPlugin::OWNED, "", |it| Some(it.owned as f64)),
    (QuorumDiagnosticsPlugin::LINKS, "", |it| Some(it.links.len() as f64)),
    (QuorumDiagnosticsPlugin::ROUND_TRIP, "ms", |it| {
        it.links.iter().filter_map(|link| link.round_trip).reduce(f64::max)
    }),
    (QuorumDiagnosticsPlugin::JITTER, "ms", |it| {
        it.links.iter().filter_map(|link| Some(link.streams?.0)).reduce(f64::max)
    }),
    (QuorumDiagnosticsPlugin::RECEIVED, "B/s", |it| Some(it.received)),
    (QuorumDiagnosticsPlugin::SENT, "B/s", |it| Some(it.sent)),
];

impl Plugin for QuorumDiagnosticsPlugin {
    fn build(&self, app: &mut App) {
        FiguresPlugin::add_to(app);
        for (path, unit, _) in ALL {
            app.register_diagnostic(Diagnostic::new(path).with_suffix(unit).with_smoothing_factor(0.0));
        }
        app.add_systems(Last, measure.run_if(resource_changed::<Figures>).after(Measure));
    }
}

fn measure(figures: Res<Figures>, mut diagnostics: Diagnostics) {
    for (path, _, value) in ALL.into_iter().filter(|_| figures.node.is_some()) {
        value(&figures).into_iter().for_each(|value| diagnostics.add_measurement(&path, || value));
    }
}
