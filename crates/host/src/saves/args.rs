//! The settings for saved rooms, on the command line and in the config file.

use crate::{Failure, args::read_keys};
use serde::Deserialize;
use std::{
    num::NonZeroU64,
    path::{Path, PathBuf},
};

/// The settings whose names begin with `saves`.
#[derive(clap::Args, Deserialize, Clone, Debug, Default, PartialEq)]
#[command(next_help_heading = "Saved rooms")]
#[serde(default, deny_unknown_fields)]
#[non_exhaustive]
pub struct SaveArgs {
    /// Where to store saved rooms: a folder, or `s3://BUCKET[/PREFIX]` with the variables AWS_ACCESS_KEY_ID,
    /// AWS_SECRET_ACCESS_KEY and AWS_REGION, and outside Amazon also AWS_ENDPOINT. Without a token, anybody who can reach
    /// the host can save one.
    #[arg(long, value_name = "DIR|URL")]
    pub saves: Option<PathBuf>,
    /// The space for all saved rooms [default: 10737418240]
    #[arg(long, value_name = "BYTES")]
    pub saves_bytes: Option<NonZeroU64>,
    /// The space for one of them [default: 268435456]
    #[arg(long, value_name = "BYTES")]
    pub saves_room_bytes: Option<NonZeroU64>,
    /// How much one address may add in a day [default: 2147483648]
    #[arg(long, value_name = "BYTES")]
    pub saves_bytes_per_day: Option<NonZeroU64>,
    /// How many new rooms one address may save in a day [default: 200]
    #[arg(long, value_name = "COUNT")]
    pub saves_rooms_per_day: Option<u64>,
    /// When a room expires after it was last opened. It is deleted 14 days later [default: 180]
    #[arg(long, value_name = "DAYS")]
    pub saves_days: Option<NonZeroU64>,
    /// A file with a token that new rooms need.
    #[arg(long, value_name = "FILE")]
    pub saves_token_file: Option<PathBuf>,
    /// A file with a token that lets the operator measure and remove rooms at the address of --admin.
    #[arg(long, value_name = "FILE")]
    pub saves_admin_token_file: Option<PathBuf>,
}

impl SaveArgs {
    /// Fills in missing settings from a config file.
    ///
    /// # Errors
    /// Returns an error if the file can't be read, or a setting is invalid.
    pub fn or_from(self, config: Option<&Path>) -> Result<Self, Failure> {
        let Some(path) = config else { return Ok(self) };
        let other: Self = read_keys(path, crate::args::is_for_saves)?;
        Ok(Self {
            saves: self.saves.or(other.saves),
            saves_bytes: self.saves_bytes.or(other.saves_bytes),
            saves_room_bytes: self.saves_room_bytes.or(other.saves_room_bytes),
            saves_bytes_per_day: self.saves_bytes_per_day.or(other.saves_bytes_per_day),
            saves_rooms_per_day: self.saves_rooms_per_day.or(other.saves_rooms_per_day),
            saves_days: self.saves_days.or(other.saves_days),
            saves_token_file: self.saves_token_file.or(other.saves_token_file),
            saves_admin_token_file: self.saves_admin_token_file.or(other.saves_admin_token_file),
        })
    }
}

pub(super) fn read_token(path: Option<&Path>) -> Result<Option<String>, Failure> {
    let Some(path) = path else { return Ok(None) };
    let failure = |reason: String| Failure::Usage(format!("can't read the token in {}: {reason}", path.display()));
    let token = std::fs::read_to_string(path).map_err(|error| failure(error.to_string()))?;
    if token.trim().is_empty() { Err(failure("it is empty".into())) } else { Ok(Some(token)) }
}
