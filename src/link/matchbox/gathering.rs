//! Limits how long a page waits for its own addresses before it sends an offer or an answer.
//!
//! matchbox waits until the browser has finished gathering, which takes 40 s if one STUN or TURN server doesn't answer
//! on one interface. It has no setting for that. So this tells matchbox after a while that gathering is complete, and
//! sends later addresses on its own.

use super::page_connection::{get, set};
use futures::channel::mpsc::UnboundedSender;
use futures_timer::Delay;
use js_sys::{JSON, Object, Reflect};
use matchbox_socket::{PeerId, PeerRequest, PeerSignal};
use std::time::Duration;
use wasm_bindgen::{JsCast, JsValue, prelude::Closure};
use web_sys::{Event, EventTarget};

/// How long gathering may take. The caller and the callee wait one after the other.
const GATHERING_MAX: Duration = Duration::from_secs(1);
const STATE: &str = "iceGatheringState";
const HANDLER: &str = "onicegatheringstatechange";

pub(super) async fn limit(connection: EventTarget, id: PeerId, requests: UnboundedSender<PeerRequest>) {
    // On a busy page, matchbox may not be waiting yet.
    loop {
        Delay::new(GATHERING_MAX).await;
        if get(&connection, STATE) == "complete" || get(&connection, "signalingState") == "closed" {
            return;
        }
        if get(&connection, HANDLER).is_function() {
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
    // The browser's own events would now count as completions, too. matchbox panics if several come before it runs again.
    set(&connection, HANDLER, &JsValue::NULL);
}
