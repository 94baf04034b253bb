//! The networks that a playtest can simulate.

use serde::{Deserialize, Serialize};
use std::time::Duration;

/// A kind of network between all players.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Network {
    #[default]
    Lan,
    Wifi,
    Home,
    Mobile,
    Awful,
}

/// What happens to a frame on its way from one player to another.
pub struct Conditions {
    pub delay: Duration,
    /// The most that is added to the delay.
    pub jitter: Duration,
    /// The share of frames that is lost, and the chance that the next one is lost too.
    pub loss: f64,
    pub burst: f64,
}

impl Network {
    pub const ALL: [Self; 5] = [Self::Lan, Self::Wifi, Self::Home, Self::Mobile, Self::Awful];

    pub fn name(self) -> &'static str {
        match self {
            Self::Lan => "LAN",
            Self::Wifi => "Wi-Fi",
            Self::Home => "home",
            Self::Mobile => "mobile",
            Self::Awful => "awful",
        }
    }

    /// Ignores case and hyphens.
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL
            .into_iter()
            .find(|network| network.name().replace('-', "").eq_ignore_ascii_case(&name.replace('-', "")))
    }

    pub fn conditions(self) -> Conditions {
        let (delay, jitter, loss, burst) = match self {
            Self::Lan => (0, 0, 0.0, 0.0),
            Self::Wifi => (10, 5, 0.005, 0.5),
            Self::Home => (25, 5, 0.001, 0.0),
            Self::Mobile => (60, 25, 0.02, 0.5),
            Self::Awful => (200, 80, 0.06, 0.5),
        };
        Conditions { delay: Duration::from_millis(delay), jitter: Duration::from_millis(jitter), loss, burst }
    }
}
