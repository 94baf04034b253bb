//! Sockets and tasks, for programs and pages. Feeds use them too.

#[cfg(not(target_arch = "wasm32"))]
pub mod tcp;
#[cfg(not(target_arch = "wasm32"))]
pub mod tls;
pub mod websocket;

/// Runs a future on its own thread.
#[cfg(not(target_arch = "wasm32"))]
pub(crate) fn spawn<F: Future<Output = ()>>(task: impl FnOnce() -> F + Send + 'static) -> std::io::Result<()> {
    let thread = std::thread::Builder::new().name("quorum links".into());
    thread.spawn(move || futures::executor::block_on(task())).map(drop)
}

/// Runs a future on the page's event loop.
#[cfg(target_arch = "wasm32")]
pub(crate) fn spawn<F: Future<Output = ()> + 'static>(task: impl FnOnce() -> F) -> std::io::Result<()> {
    wasm_bindgen_futures::spawn_local(task());
    Ok(())
}

/// Returns whether this is a page from the internet.
pub fn is_public_page() -> bool {
    #[cfg(target_arch = "wasm32")]
    return web_sys::window()
        .and_then(|it| it.location().hostname().ok())
        .is_some_and(|it| !crate::wire::is_private_host(&it));
    #[cfg(not(target_arch = "wasm32"))]
    false
}
