//! The promise of lasting worlds: work that a player saw accepted is still there, or the player is told and can get that
//! world back.

mod evenings;
mod valley;

mod copies;
mod meaning;
mod processes;
mod ranks;
mod saves;
mod seasons;
mod things;
mod updates;
