//! Owns the `RTCPeerConnection` that matchbox makes in a page.
//!
//! matchbox never closes it, and leaks a reference to it. Chromium counts a connection until it is garbage collected,
//! and allows 500. matchbox also panics whenever the browser rejects a call, which ends the page. So it gets a proxy,
//! which hides rejections and lets go of the real connection in the end.

use super::gathering;
use futures::{FutureExt, channel::mpsc::UnboundedSender};
use js_sys::{Array, ArrayBuffer, Function, Object, Promise, Proxy, Reflect};
use matchbox_socket::{MessageLoopFuture, PeerId, PeerRequest};
use std::{cell::Cell, future::poll_fn, rc::Rc};
use wasm_bindgen::{JsCast, JsValue, prelude::Closure};

const CONSTRUCTOR: &str = "RTCPeerConnection";
/// The handlers that matchbox sets on a connection and on its channels. They must not run once its socket is gone.
const HANDLERS: [&str; 7] = [
    "onicecandidate",
    "onicegatheringstatechange",
    "oniceconnectionstatechange",
    "onopen",
    "onmessage",
    "onerror",
    "onclose",
];
/// The number of closed connections after which the browser is prompted to collect them.
const COLLECT_AFTER: u32 = 16;
/// The size of a buffer whose allocation starts a garbage collection. It is never touched, so it takes no memory.
const COLLECT_BYTES: u32 = 128 << 20;

type Trap = Closure<dyn Fn(JsValue, JsValue, JsValue) -> Result<JsValue, JsValue>>;

/// A connection behind a proxy. Dropping this closes it.
struct Managed {
    connection: JsValue,
    channels: Array,
    /// The proxy's handler, and the closures in it.
    handler: Object,
    _traps: [Trap; 3],
}

/// Returns a message loop that does the same as matchbox's, and closes its connection when it is dropped.
pub(super) fn manage(
    mut message_loop: MessageLoopFuture,
    id: PeerId,
    requests: UnboundedSender<PeerRequest>,
) -> MessageLoopFuture {
    let mut managed: Option<Managed> = None;
    Box::pin(poll_fn(move |context| {
        if managed.is_some() {
            return message_loop.poll_unpin(context);
        }
        let poll;
        (poll, managed) = catch_connection(|| message_loop.poll_unpin(context));
        if let Some(connection) = managed.as_ref().and_then(|it| it.connection.clone().dyn_into().ok()) {
            wasm_bindgen_futures::spawn_local(gathering::limit(connection, id, requests.clone()));
        }
        poll
    }))
}

/// Runs `work`, and returns the connection that it constructs. No other script runs while the constructor is replaced.
fn catch_connection<T>(work: impl FnOnce() -> T) -> (T, Option<Managed>) {
    let (global, caught) = (js_sys::global(), Rc::new(Cell::new(None)));
    let (original, slot) = (get(&global, CONSTRUCTOR), caught.clone());
    let construct = Trap::new(move |constructor: JsValue, arguments: JsValue, _| {
        let connection = Reflect::construct(constructor.unchecked_ref::<Function>(), arguments.unchecked_ref());
        let managed = Managed::new(connection.unwrap_or_else(|_| refused_connection()));
        let proxy = Proxy::new(&Object::new(), &managed.handler);
        slot.set(Some(managed));
        Ok(proxy.into())
    });
    set(&global, CONSTRUCTOR, &Proxy::new(&original, &object(&[("construct", construct.as_ref())])));
    let output = work();
    set(&global, CONSTRUCTOR, &original);
    (output, caught.take())
}

impl Managed {
    fn new(connection: JsValue) -> Self {
        let channels = Array::new();
        let (real, made) = (connection.clone(), channels.clone());
        let apply = Trap::new(move |method: JsValue, _, arguments: JsValue| {
            let result = Reflect::apply(method.unchecked_ref::<Function>(), &real, arguments.unchecked_ref())?;
            if method == get(&real, "createDataChannel") {
                made.push(&result);
            }
            // Other addresses may work. After any other rejection, the attempt waits until it is replaced.
            let is_harmless = method == get(&real, "addIceCandidate");
            let instead = if is_harmless { get(&js_sys::global(), "Boolean") } else { never_resolving() };
            Ok(if result.is_instance_of::<Promise>() { call(&result, "catch", &[&instead]) } else { result })
        });
        let (real, calls) = (connection.clone(), object(&[("apply", apply.as_ref())]));
        let read = Trap::new(move |_, name: JsValue, _| {
            Reflect::get(&real, &name).map(|it| if it.is_function() { Proxy::new(&it, &calls).into() } else { it })
        });
        let real = connection.clone();
        let write =
            Trap::new(move |_, name: JsValue, value: JsValue| Reflect::set(&real, &name, &value).map(Into::into));
        let handler = object(&[("get", read.as_ref()), ("set", write.as_ref())]);
        Self { connection, channels, handler, _traps: [apply, read, write] }
    }
}

impl Drop for Managed {
    fn drop(&mut self) {
        thread_local!(static CLOSED: Cell<u32> = const { Cell::new(0) });
        for target in self.channels.iter().chain([self.connection.clone()]) {
            HANDLERS.iter().for_each(|name| set(&target, name, &JsValue::NULL));
        }
        call(&self.connection, "close", &[]);
        ["get", "set"].iter().for_each(|trap| set(&self.handler, trap, &JsValue::UNDEFINED));
        CLOSED.set((CLOSED.get() + 1) % COLLECT_AFTER);
        if CLOSED.get() == 0 {
            prompt_collection();
        }
    }
}

/// Makes a garbage collection likely. A page's script can't ask for one, and a quiet page rarely has one.
pub(super) fn prompt_collection() {
    // Unlike `ArrayBuffer::new`, this survives a lack of memory.
    let _ = Reflect::construct(&ArrayBuffer::new(0).constructor(), &Array::of1(&COLLECT_BYTES.into()));
}

/// Returns a stand-in for a connection that the browser has refused. Its handshake never gets past the first step.
fn refused_connection() -> JsValue {
    let never = never_resolving();
    object(&["createDataChannel", "createOffer", "setRemoteDescription"].map(|method| (method, &never))).into()
}

/// Returns a function whose promises never resolve: a race without any runners.
fn never_resolving() -> JsValue {
    let promise = get(&js_sys::global(), "Promise");
    call(&get(&promise, "race"), "bind", &[&promise, &Array::new()])
}

fn object(properties: &[(&str, &JsValue)]) -> Object {
    let object = Object::new();
    properties.iter().for_each(|(name, value)| set(&object, name, value));
    object
}

fn call(object: &JsValue, method: &str, arguments: &[&JsValue]) -> JsValue {
    let arguments: Array = arguments.iter().collect();
    Reflect::apply(get(object, method).unchecked_ref::<Function>(), object, &arguments).unwrap_or_default()
}

pub(super) fn get(object: &JsValue, name: &str) -> JsValue {
    Reflect::get(object, &name.into()).unwrap_or_default()
}

pub(super) fn set(object: &JsValue, name: &str, value: &JsValue) {
    // If the page forbids this, matchbox works with the real connection.
    let _ = Reflect::set(object, &name.into(), value);
}
