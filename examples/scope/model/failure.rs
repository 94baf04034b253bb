//! Turns a failed check into a verdict. The referee and the core's own assertions both panic.

use std::{cell::RefCell, panic, sync::Once};

thread_local! {
    /// `Some` during an attempt. It gets the message of a panic.
    static MESSAGE: RefCell<Option<String>> = const { RefCell::new(None) };
}

/// Lets [`attempt`] learn why it has failed. Other panics are reported as before.
pub fn catch_failures() {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let previous = panic::take_hook();
        panic::set_hook(Box::new(move |panic| match MESSAGE.take() {
            Some(_) => MESSAGE.set(Some(panic.payload_as_str().unwrap_or_default().to_owned())),
            None => previous(panic),
        }));
    });
}

/// Runs `work`. Returns the message if it panics.
pub fn attempt<T: 'static>(work: impl FnOnce() -> T + 'static) -> Result<T, String> {
    MESSAGE.set(Some(String::new()));
    let output = catch(work);
    output.ok_or(MESSAGE.take().unwrap_or_default())
}

#[cfg(not(target_arch = "wasm32"))]
fn catch<T>(work: impl FnOnce() -> T) -> Option<T> {
    panic::catch_unwind(panic::AssertUnwindSafe(work)).ok()
}

/// A page can't unwind, but JavaScript can catch the trap. What `work` owns is leaked then, and it borrows nothing.
#[cfg(target_arch = "wasm32")]
fn catch<T: 'static>(work: impl FnOnce() -> T + 'static) -> Option<T> {
    use wasm_bindgen::{JsCast, JsValue, prelude::Closure};

    let output = std::rc::Rc::new(std::cell::Cell::new(None));
    let slot = output.clone();
    let function = Closure::once_into_js(move || slot.set(Some(work())));
    function.unchecked_into::<js_sys::Function>().call0(&JsValue::NULL).ok().and(output.take())
}
