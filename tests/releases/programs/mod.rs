//! The games that wrote the stores, with the changelog's steps applied. Their types and rules have to stay as they are.
//!
//! `game_d793ea7.rs` is built as an example.

pub mod castle_b3dbea96;
pub mod farm_b3dbea96;
pub mod game_13dc858;
#[allow(dead_code, reason = "its window used the rest")]
pub mod game_3097101;
pub mod game_49ecc69;
pub mod orchard;
