//! A field for a link or a code. A page in a frame needs it, because it doesn't learn the address of the page around it.

use crate::{
    feed::WatchLink,
    lobby::{Code, LobbyError, Place},
    wire::{INVITATION_CHARS_MAX, Invitation, InvitationError},
};
use js_sys::{Function, Reflect};
use wasm_bindgen::{JsCast, prelude::Closure};
use web_sys::{Event, HtmlElement, HtmlInputElement, KeyboardEvent, Node};

const DIALOG_ID: &str = "quorum-link-dialog";
const OFFER_ID: &str = "quorum-link-offer";

// Styles are set from the script, so that a strict content security policy allows them.
const DIALOG: &str = "width:min(420px,80vw);padding:22px;border:0;border-radius:14px;font:15px/1.4 system-ui,sans-serif;\
    box-shadow:0 8px 40px #0005";
const FIELD: &str = "display:block;box-sizing:border-box;width:100%;margin-top:10px;padding:10px;font:inherit;font-size:16px;\
    font-weight:400;border:1px solid #8888;border-radius:8px;user-select:text;-webkit-user-select:text";
const BUTTON: &str = "padding:9px 16px;border:0;border-radius:8px;font:600 14px system-ui,sans-serif;cursor:pointer";
const MAIN: &str = "background:#5450c9;color:#fff";
const OFFER: &str = "position:fixed;left:50%;bottom:136px;transform:translateX(-50%);z-index:9;display:flex;gap:4px";

/// Shows a button that [asks the player for a link](ask_for_link), if the page is embedded in an `<iframe>` and its
/// address has no invitation. Exists only in browsers.
pub fn offer_link_field() {
    let is_framed =
        web_sys::window().is_some_and(|window| window.top().ok().flatten().is_some_and(|top| top != window));
    if is_framed && super::link().is_none() {
        add_offer();
    }
}

/// Shows a dialog in which the player can enter a room's link or code. If the entry is valid, the page reloads and
/// joins that room. Exists only in browsers.
pub fn ask_for_link() {
    if add_dialog().is_none() {
        tracing::warn!("the field for a link can't be shown");
    }
}

fn add_offer() -> Option<()> {
    let offer = add_to_body("div", OFFER_ID, OFFER)?;
    on(&add(&offer, "button", &format!("{BUTTON};{MAIN}"), "Join with a link or a code")?, "click", |_| ask_for_link());
    let close = add(&offer, "button", BUTTON, "×")?;
    close.set_attribute("aria-label", "Hide").ok()?;
    on(&close, "click", move |_| offer.remove());
    Some(())
}

fn add_dialog() -> Option<()> {
    let dialog = add_to_body("dialog", DIALOG_ID, DIALOG)?;
    let label = add(&dialog, "label", "font-weight:600", "Type a code, or paste a link")?;
    let field: HtmlInputElement = add(&label, "input", FIELD, "")?.unchecked_into();
    field.set_max_length(INVITATION_CHARS_MAX as i32 + 1);
    field.set_spellcheck(false);
    field.set_autocomplete("off");
    let problem = add(&dialog, "p", "min-height:1.4em;margin:8px 0", "")?;
    problem.set_attribute("role", "alert").ok()?;
    let join = move || wasm_bindgen_futures::spawn_local(join(field.clone(), problem.clone()));
    let (by_key, closed, cancelled) = (join.clone(), dialog.clone(), dialog.clone());
    on(&add(&dialog, "button", &format!("{BUTTON};{MAIN};margin-right:8px"), "Join")?, "click", move |_| join());
    on(&add(&dialog, "button", BUTTON, "Cancel")?, "click", move |_| cancelled.remove());
    on(&label, "keydown", move |event| {
        if event.dyn_ref().is_some_and(|key: &KeyboardEvent| key.key() == "Enter") {
            by_key();
        }
    });
    on(&dialog, "close", move |_| closed.remove());
    // The game must not take these for its own.
    ["keydown", "keyup", "paste"].into_iter().for_each(|name| on(&dialog, name, |event| event.stop_propagation()));
    Reflect::get(&dialog, &"showModal".into()).ok()?.dyn_into::<Function>().ok()?.call0(&dialog).ok().map(drop)
}

async fn join(field: HtmlInputElement, problem: HtmlElement) {
    let show = |text: &str, color| {
        problem.set_text_content(Some(text));
        // This fails only for computed styles.
        let _ = problem.style().set_property("color", color);
    };
    let (text, refused) = (field.value(), |error: LobbyError| format!("You can't join: {error}."));
    let fragment = match text.parse::<Code>() {
        // A second press would cost the room another guess.
        _ if field.read_only() => return,
        _ if Code::is_link(&text) => fragment_of(&text).map_err(|error| format!("This link can't be opened: {error}.")),
        Ok(code) => {
            field.set_read_only(true);
            show("Looking for the room…", "inherit");
            code.redeem(Place::here()).await.map(|invitation| invitation.link_at("")).map_err(refused)
        }
        Err(error) => Err(refused(error)),
    };
    field.set_read_only(false);
    match fragment {
        Ok(fragment) if field.is_connected() => open(&fragment),
        // The person has cancelled.
        Ok(_) => {}
        Err(text) => show(&text, "#e03131"),
    }
}

fn fragment_of(link: &str) -> Result<String, InvitationError> {
    Ok(if WatchLink::is_in(link) {
        link.parse::<WatchLink>()?.link_at("")
    } else {
        link.parse::<Invitation>()?.link_at("")
    })
}

fn open(fragment: &str) {
    super::show_fragment(fragment);
    if web_sys::window().is_none_or(|window| window.location().reload().is_err()) {
        tracing::warn!("the page can't be loaded again");
    }
}

/// Adds an element to the page, in place of an earlier one with its id.
fn add_to_body(tag: &str, id: &str, style: &str) -> Option<HtmlElement> {
    let document = web_sys::window()?.document()?;
    document.get_element_by_id(id).into_iter().for_each(|earlier| earlier.remove());
    add(&document.body()?.into(), tag, style, "").inspect(|element| element.set_id(id))
}

fn add(parent: &Node, tag: &str, style: &str, text: &str) -> Option<HtmlElement> {
    let element: HtmlElement = parent.owner_document()?.create_element(tag).ok()?.unchecked_into();
    element.style().set_css_text(style);
    element.set_text_content(Some(text));
    parent.append_child(&element).ok().map(|_| element)
}

fn on(element: &HtmlElement, name: &str, handle: impl Fn(Event) + 'static) {
    let handle = Closure::<dyn Fn(Event)>::new(handle).into_js_value();
    // This fails only for arguments of other types.
    let _ = element.add_event_listener_with_callback(name, handle.unchecked_ref());
}
