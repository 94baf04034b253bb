//! The library's tests of stores and links, which `.ci/platforms` runs under Wine.

#[path = "../library/rooms/mod.rs"]
mod rooms;

#[path = "../library/link/mod.rs"]
mod link;
#[path = "../library/storage/mod.rs"]
mod storage;
