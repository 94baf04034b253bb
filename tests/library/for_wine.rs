//! The library's tests of stores and links, which `.ci/platforms` runs under Wine.

mod rooms;

mod link;
mod storage;
