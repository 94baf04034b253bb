//! Survives panics in the code of a game.
//!
//! A page can't catch a panic: its program stops for good. So a panic hook notes in the browser's storage which command
//! caused it, and reloads the page. From then on, the command is rejected without carrying it out, as on all platforms
//! that can catch panics.
//!
//! A panic while delivering a whisper or decoding a stored value is noted in the same way, but only until somebody loads the page
//! again. Otherwise, a repaired game would still refuse the value.

use super::CommandInfo;
use std::{
    cell::Cell,
    hash::{DefaultHasher, Hash, Hasher},
    panic::{set_hook, take_hook},
};
use web_sys::Storage;

/// The item in the browser's storage.
const STORAGE_KEY: &str = "bevy_quorum panics";
/// The maximum number of panics to remember. Usually, a snapshot soon replaces the commands that caused them.
const PANICS_MAX: usize = 1_024;
/// The item in the tab's storage that passes the sources of panics in decoders on to the reloaded page.
const SOURCES_KEY: &str = "bevy_quorum undecodable";
/// The item that counts how often this tab has reloaded in a row.
const RELOADS_KEY: &str = "bevy_quorum reloads";
/// A game that keeps panicking isn't helped by reloading the page.
const RELOADS_MAX: u32 = 5;
/// After this time without a panic, the page counts as working again, in milliseconds.
const RELOADS_FORGOTTEN_MS: f64 = 60_000.0;

/// Code of the game that may panic.
#[derive(Clone, Copy, PartialEq)]
enum Work {
    /// One run of a handler, in all rooms. This includes decoding its command.
    Command(u64),
    /// Decoding anything from one source.
    Decoding(u64),
}

thread_local! {
    static PANICS: Vec<Work> = load();
    static CURRENT: Cell<Option<Work>> = const { Cell::new(None) };
}

/// Carries out a command or an input with this name. Returns `None` if that has panicked before.
pub(super) fn catch<T>(name: &str, info: CommandInfo, run: impl FnOnce() -> T) -> Option<T> {
    let command = hash((name, info.index, info.author, info.serial, info.time));
    run_unless_noted(Work::Command(command ^ u64::from(info.handler)), run)
}

/// Decodes or delivers a value outside of a command. Returns `None` if a value from this `source` has panicked before.
pub(crate) fn catch_decoding<T>(source: impl Hash, decode: impl FnOnce() -> T) -> Option<T> {
    run_unless_noted(Work::Decoding(hash(source)), decode)
}

fn run_unless_noted<T>(work: Work, run: impl FnOnce() -> T) -> Option<T> {
    if PANICS.with(|panics| panics.contains(&work)) {
        return None;
    }
    let outer = CURRENT.replace(Some(work));
    let result = run();
    CURRENT.set(outer);
    Some(result)
}

fn hash(value: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}

/// Loads the panics from the browser's storage, and notes new ones from now on.
fn load() -> Vec<Work> {
    let commands = local_storage().map(|storage| read(&storage, STORAGE_KEY)).unwrap_or_default();
    let sources = take_sources().unwrap_or_default();
    let panics = commands.into_iter().map(Work::Command).chain(sources.iter().copied().map(Work::Decoding)).collect();
    let print = take_hook();
    set_hook(Box::new(move |panic| {
        print(panic);
        if let Some(work) = CURRENT.take()
            && note(work, sources.clone()).is_some()
            && may_reload().is_some_and(|may_reload| may_reload)
            && let Some(window) = web_sys::window()
        {
            let _ = window.location().reload();
        }
    }));
    panics
}

fn take_sources() -> Option<Vec<u64>> {
    let storage = session_storage()?;
    let sources = read(&storage, SOURCES_KEY);
    let _ = storage.remove_item(SOURCES_KEY);
    Some(sources)
}

/// Returns `None` if the browser doesn't store it. Reloading the page would then cause the same panic again.
fn note(work: Work, mut sources: Vec<u64>) -> Option<()> {
    match work {
        Work::Command(id) => {
            // Other tabs may have noted something in the meantime.
            let storage = local_storage()?;
            write(&storage, STORAGE_KEY, &[read(&storage, STORAGE_KEY), vec![id]].concat())?;
        }
        Work::Decoding(source) => sources.push(source),
    }
    write(&session_storage()?, SOURCES_KEY, &sources)
}

fn read(storage: &Storage, key: &str) -> Vec<u64> {
    let text = storage.get_item(key).ok().flatten().unwrap_or_default();
    text.split(' ').filter_map(|id| id.parse().ok()).collect()
}

fn write(storage: &Storage, key: &str, ids: &[u64]) -> Option<()> {
    let latest = &ids[ids.len().saturating_sub(PANICS_MAX)..];
    storage.set_item(key, &latest.iter().map(u64::to_string).collect::<Vec<_>>().join(" ")).ok()
}

fn local_storage() -> Option<Storage> {
    web_sys::window()?.local_storage().ok()?
}

fn session_storage() -> Option<Storage> {
    web_sys::window()?.session_storage().ok()?
}

/// Counts this reload. Returns `false` if there were too many in a row.
fn may_reload() -> Option<bool> {
    let (storage, now) = (session_storage()?, js_sys::Date::now());
    let last = storage.get_item(RELOADS_KEY).ok()?.unwrap_or_default();
    let last = last.split_once(' ').and_then(|(count, at)| Some((count.parse::<u32>().ok()?, at.parse::<f64>().ok()?)));
    let count = last.filter(|(_, at)| now < at + RELOADS_FORGOTTEN_MS).map_or(0, |(count, _)| count) + 1;
    storage.set_item(RELOADS_KEY, &format!("{count} {now}")).ok()?;
    Some(count <= RELOADS_MAX)
}
