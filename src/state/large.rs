//! What counts as a large state, and how one is freed without holding up a frame.

/// From this many entities or changes on, work on all of them would delay a frame noticeably.
pub(crate) const LARGE_COUNT: usize = 20_000;

/// Frees a value with `count` entities or changes on another thread if that is worth it, and leaves the default in its place.
pub(crate) fn free_if_large<T: Default + Send + 'static>(value: &mut T, count: usize) {
    if count >= LARGE_COUNT && cfg!(not(target_arch = "wasm32")) {
        let value = std::mem::take(value);
        // If no thread starts, the value is freed here.
        let _ = std::thread::Builder::new().name("quorum-free".into()).spawn(move || drop(value));
    }
}
