//! Links to a step of a run: `#s1.`, and then a checksum and the fields in Base64.

use super::{NODES_MAX, STORIES, Source};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use bevy_quorum::{raft::Mutant, wire};
use serde::{Deserialize, Serialize};
use std::time::Duration;

const VERSION: &str = "1";
/// The maximum length of a link. The longest run fits.
const LINK_BYTES_MAX: usize = 16 * 1024;
const CHECKSUM_BYTES: usize = 4;

const NO_LINK: &str = "This isn't a link of the scope. Those end in #s1. and a long code.";
const DAMAGED: &str = "This link is cut off or changed. Ask for it again, and copy all of it.";
pub const OTHER_VERSION: &str = "This link is from another version of the scope, whose nodes act differently.";

#[derive(Serialize, Deserialize)]
pub struct Link {
    pub source: Source,
    pub bug: Option<String>,
    pub step: u32,
    /// The time of that step. It shows whether the run is the same here.
    pub time: Duration,
}

impl Link {
    pub fn write(&self) -> String {
        let bytes = wire::encode(self).expect("numbers and text have an encoding");
        let checked = [&blake3::hash(&bytes).as_bytes()[..CHECKSUM_BYTES], &bytes].concat();
        format!("#s{VERSION}.{}", URL_SAFE_NO_PAD.encode(checked))
    }

    /// Reads a whole link or its fragment. The error is a message for the person.
    pub fn read(text: &str) -> Result<Self, &'static str> {
        let fragment = text.rsplit('#').next().filter(|it| it.len() <= LINK_BYTES_MAX).ok_or(NO_LINK)?;
        // Mail programs break long lines, and sentences end after links.
        let fragment = fragment.split_whitespace().collect::<String>();
        let fragment = fragment.trim_end_matches(['.', ',', ')', '>', '"', '\'']);
        let code = match fragment.strip_prefix('s').and_then(|rest| rest.split_once('.')) {
            Some((VERSION, code)) => code,
            Some((version, _)) if version.parse::<u16>().is_ok() => return Err(OTHER_VERSION),
            _ => return Err(NO_LINK),
        };
        let checked = URL_SAFE_NO_PAD.decode(code).map_err(|_| DAMAGED)?;
        let parts = checked.split_at_checked(CHECKSUM_BYTES);
        let (_, bytes) = parts.filter(|(sum, bytes)| blake3::hash(bytes).as_bytes().starts_with(sum)).ok_or(DAMAGED)?;
        let is_known = |link: &Self| match &link.source {
            Source::Story(number) => usize::from(*number) < STORIES.len(),
            Source::Free(setup, _) => (2..=NODES_MAX as u64).contains(&setup.nodes),
            Source::Simulation(_) => true,
        };
        wire::decode(bytes, LINK_BYTES_MAX).ok().filter(is_known).ok_or(OTHER_VERSION)
    }
}

pub fn bug_named(name: &str) -> Result<Mutant, &'static str> {
    Mutant::ALL
        .iter()
        .copied()
        .find(|mutant| mutant.name() == name)
        .ok_or("src/raft/mutant.rs lists the known mistakes")
}
