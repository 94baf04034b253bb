//! Limits how long a page waits for its own addresses before it sends an offer or an answer.
//!
//! matchbox waits until the browser has finished gathering, which takes 40 s if one STUN or TURN server doesn't answer
//! on one interface. It has no setting for that and doesn't reveal its connection. So this catches the connection as it
//! is constructed, tells matchbox after a while that gathering is complete, and sends later addresses on its own.

use futures::{FutureExt, channel::mpsc::UnboundedSender};
use futures_timer::Delay;
use js_sys::{Array, Function, JSON, Object, Proxy, Reflect};
use matchbox_socket::{MessageLoopFuture, PeerId, PeerRequest, PeerSignal};
use std::{cell::Cell, future::poll_fn, rc::Rc, time::Duration};
use wasm_bindgen::{JsCast, JsValue, prelude::Closure};
use web_sys::{Event, EventTarget};

/// How long gathering may take. The caller and the callee wait one after the other.
const GATHERING_MAX: Duration = Duration::from_secs(1);
const CONSTRUCTOR: &str = "RTCPeerConnection";
const STATE: &str = "iceGatheringState";

/// Returns a message loop that does the same as matchbox's, but with the limit.
pub(super) fn with_limit(
    mut message_loop: MessageLoopFuture,
    id: PeerId,
    requests: UnboundedSender<PeerRequest>,
) -> MessageLoopFuture {
    let mut requests = Some(requests);
    Box::pin(poll_fn(move |context| {
        let Some(waiting) = requests.take() else { return message_loop.poll_unpin(context) };
        let (poll, connection) = catch_connection(|| message_loop.poll_unpin(context));
        match connection {
            Some(connection) => wasm_bindgen_futures::spawn_local(limit(connection, id, waiting)),
            None => requests = Some(waiting),
        }
        poll
    }))
}

/// Runs `work`, and returns the connection that it constructs. No other script runs while the constructor is replaced.
fn catch_connection<T>(work: impl FnOnce() -> T) -> (T, Option<EventTarget>) {
    let (global, caught) = (js_sys::global(), Rc::new(Cell::new(None)));
    let original = get(&global, CONSTRUCTOR);
    let construct = Closure::<dyn Fn(Function, Array) -> Result<JsValue, JsValue>>::new({
        let caught = caught.clone();
        move |constructor: Function, arguments: Array| {
            Reflect::construct(&constructor, &arguments).inspect(|connection| caught.set(Some(connection.clone())))
        }
    });
    let traps = Object::new();
    set(&traps, "construct", construct.as_ref());
    set(&global, CONSTRUCTOR, &Proxy::new(&original, &traps));
    let output = work();
    set(&global, CONSTRUCTOR, &original);
    (output, caught.take().map(JsCast::unchecked_into))
}

async fn limit(connection: EventTarget, id: PeerId, requests: UnboundedSender<PeerRequest>) {
    // On a busy page, matchbox may not be waiting yet.
    loop {
        Delay::new(GATHERING_MAX).await;
        if get(&connection, STATE) == "complete" || get(&connection, "signalingState") == "closed" {
            return;
        }
        if get(&connection, "onicegatheringstatechange").is_function() {
            break;
        }
    }
    let send_late = Closure::<dyn Fn(Event)>::new(move |event: Event| {
        // matchbox sends candidates itself once it has the peer's description.
        let is_handled = event.target().is_some_and(|connection| get(&connection, "onicecandidate").is_function());
        let json = JSON::stringify(&get(&event, "candidate")).ok().and_then(|json| json.as_string());
        if let Some(json) = json.filter(|_| !is_handled) {
            // Sending fails only during shutdown.
            let _ = requests.unbounded_send(PeerRequest::Signal { receiver: id, data: PeerSignal::IceCandidate(json) });
        }
    });
    let _ = connection.add_event_listener_with_callback("icecandidate", send_late.into_js_value().unchecked_ref());
    let complete = Object::new();
    set(&complete, "value", &"complete".into());
    let _ = Reflect::define_property(&connection, &STATE.into(), &complete);
    let _ = Event::new("icegatheringstatechange").and_then(|event| connection.dispatch_event(&event));
}

fn get(object: &JsValue, name: &str) -> JsValue {
    Reflect::get(object, &name.into()).unwrap_or_default()
}

fn set(object: &JsValue, name: &str, value: &JsValue) {
    // If the page forbids this, matchbox waits as long as the browser does.
    let _ = Reflect::set(object, &name.into(), value);
}
