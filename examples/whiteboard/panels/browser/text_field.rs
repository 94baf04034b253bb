//! A browser text field with one or more lines, placed over the canvas. It supports input methods, phone keyboards, and
//! everything else that people expect. The board doesn't see the keys typed in it.

use crate::{
    board::{Align, TAB},
    drawing::theme::Tokens,
    editor::Field,
    panels::line_field::KEYS,
    platform::browser::document,
};
use bevy_egui::egui::{Color32, Key, Pos2, Rect};
use bevy_quorum::prelude::AppWaker;
use js_sys::Reflect;
use std::{
    cell::{Cell, RefCell},
    collections::VecDeque,
};
use wasm_bindgen::{JsCast, JsValue, closure::Closure};
use web_sys::{Document, HtmlElement, HtmlInputElement, HtmlTextAreaElement, KeyboardEvent, PointerEvent};

const ID: &str = "text-field";
/// The code of every key that an input method handles.
const COMPOSING_KEY_CODE: u32 = 229;

thread_local! {
    /// The part of the canvas that people can press without leaving the field.
    static KEEPS_FOCUS: Cell<Option<Rect>> = const { Cell::new(None) };
    /// The keys that the panel around the field has yet to handle.
static PRESSED: RefCell<VecDeque<Key>> = const { RefCell::new(VecDeque::new()) };
}

#[derive(Clone, Copy, PartialEq)]
pub enum Lines {
    One,
    Many,
}

/// Opens the field with `text` in it. Returns `false` if the browser can't create it.
pub fn open(lines: Lines, label: &str, text: &str, length_max: usize, waker: Option<&AppWaker>) -> bool {
    document::document().is_some_and(|page| create(&page, lines, label, text, length_max, waker.cloned()).is_ok())
}

/// Makes the open field one for a password.
pub fn hide_letters() {
    // This fails only for an invalid name.
    field().inspect(|field| _ = field.set_attribute("type", "password"));
}

/// Moves the field to a position on the canvas, and hides the part that has scrolled out of `visible`.
pub fn place(rect: Rect, visible: Rect, tokens: &Tokens) {
    let Some((field, canvas)) = field().zip(document::canvas()) else { return };
    let corner = canvas.get_bounding_client_rect();
    let px = |value: f64| format!("{value}px");
    let style = field.style();
    for (property, value) in [
        ("left", px(corner.left() + f64::from(rect.left()))),
        ("top", px(corner.top() + f64::from(rect.top()))),
        ("width", px(f64::from(rect.width()))),
        ("height", px(f64::from(rect.height()))),
        ("clip-path", format!("inset({}px -4px {}px)", visible.top() - rect.top(), rect.bottom() - visible.bottom())),
        ("color", css(tokens.text)),
        ("background", css(tokens.hover)),
        ("border", format!("1px solid {}", css(tokens.border))),
    ] {
        let _ = style.set_property(property, &value);
    }
}

/// Moves the field to where its text will be on the board, and gives it the same look. `place` is on the screen, and
/// `font` is written as in CSS.
pub fn place_on_board(place: Field, height_max: f32, (font, has_kerning): (&str, bool), [color, paper]: [Color32; 2]) {
    let Field { corner, width, align, is_opaque } = place;
    let align = align.map_or("start", |align| match align {
        Align::Start => "left",
        Align::Middle => "center",
        Align::End => "right",
    });
    let Some((field, canvas)) = field().zip(document::canvas()) else { return };
    let origin = canvas.get_bounding_client_rect();
    let (left, top) = (origin.left() + f64::from(corner.x), origin.top() + f64::from(corner.y));
    let style = field.style();
    for (property, value) in [
        ("left", format!("{left}px")),
        ("top", format!("{top}px")),
        ("width", format!("{}px", width.unwrap_or(0.0).max(0.0))),
        ("text-align", align.to_owned()),
        ("height", "0".to_owned()),
        // At the window's edge, the text scrolls.
        ("max-width", width.map_or(format!("calc(100vw - {left}px)"), |_| "none".to_owned())),
        ("max-height", format!("{height_max}px")),
        ("overflow", "hidden".to_owned()),
        ("border-radius", "0".to_owned()),
        ("font", font.to_owned()),
        ("color", css(color)),
        ("background", if is_opaque { css(paper) } else { "transparent".to_owned() }),
        ("border", "none".to_owned()),
        ("outline", "none".to_owned()),
        ("padding", "0".to_owned()),
        ("resize", "none".to_owned()),
        ("font-kerning", if has_kerning { "normal" } else { "none" }.to_owned()),
        ("white-space", if width.is_some() { "pre-wrap" } else { "pre" }.to_owned()),
    ] {
        let _ = style.set_property(property, &value);
    }
    // The field is only as large as its text and the next letter, so that clicks beside it reach the board.
    if width.is_none() {
        let _ = style.set_property("width", &format!("calc({}px + 1em)", field.scroll_width()));
    }
    let _ = style.set_property("height", &format!("{}px", field.scroll_height()));
}

/// Returns the height of the field's whole text.
pub fn text_height() -> f32 {
    field().map_or(0.0, |field| field.scroll_height() as f32)
}

pub fn set_text(text: &str) {
    if let Some(field) = field() {
        let _ = Reflect::set(&field, &"value".into(), &text.into());
    }
}

/// Returns the text in the field, if it is open.
pub fn text() -> Option<String> {
    let field = field()?;
    Reflect::get(&field, &"value".into()).ok()?.as_string()
}

/// Returns whether the person is typing in the field.
pub fn has_focus() -> bool {
    let active = document::document().and_then(|document| document.active_element());
    active.is_some_and(|element| element.id() == ID)
}

pub fn focus() {
    if let Some(field) = field() {
        let _ = field.focus();
    }
}

pub fn select_all() {
    text_area().iter().for_each(HtmlTextAreaElement::select);
    field().iter().filter_map(JsCast::dyn_ref).for_each(HtmlInputElement::select);
}

/// Returns the next of the [`KEYS`] that the person has pressed.
pub fn take_key() -> Option<Key> {
    PRESSED.with_borrow_mut(VecDeque::pop_front)
}

/// Returns whether the field has this label. Opening another one replaces it.
pub fn is_open(label: &str) -> bool {
    field().and_then(|field| field.get_attribute("aria-label")).as_deref() == Some(label)
}

/// Removes the field and returns the focus to the board.
pub fn close() {
    keep_focus_over(None);
    if let Some(field) = field() {
        field.remove();
        focus_board();
    }
}

fn create(
    document: &Document,
    lines: Lines,
    label: &str,
    text: &str,
    length_max: usize,
    waker: Option<AppWaker>,
) -> Result<(), JsValue> {
    close();
    let name = if lines == Lines::One { "input" } else { "textarea" };
    let field: HtmlElement = document.create_element(name)?.unchecked_into();
    field.set_id(ID);
    PRESSED.take();
    Reflect::set(&field, &"value".into(), &text.into())?;
    for (name, value) in [
        ("aria-label", label),
        ("maxlength", &length_max.to_string()),
        ("autocomplete", if label == "Your name" { "nickname" } else { "off" }),
        ("enterkeyhint", if lines == Lines::One { "done" } else { "enter" }),
        ("dir", "auto"),
        ("spellcheck", "false"),
    ] {
        field.set_attribute(name, value)?;
    }
    for (property, value) in [
        ("position", "fixed"),
        ("box-sizing", "border-box"),
        ("padding", "0 10px"),
        ("border-radius", "8px"),
        // Phones zoom into fields with smaller text.
        ("font", "16px system-ui, sans-serif"),
    ] {
        field.style().set_property(property, value)?;
    }
    let on_key = waker.clone();
    let done = Closure::<dyn Fn(KeyboardEvent)>::new(move |event: KeyboardEvent| {
        let ends_text = lines == Lines::One || event.ctrl_key() || event.meta_key();
        let is_done = event.key() == "Escape" || event.key() == "Enter" && ends_text;
        // In an input method, Enter may only end a word. Safari reports that key after the composition has ended.
        if event.is_composing() || event.key_code() == COMPOSING_KEY_CODE {
            return;
        }
        if let Some(key) = Key::from_name(&event.key()).filter(|key| lines == Lines::One && KEYS.contains(key)) {
            event.prevent_default();
            PRESSED.with_borrow_mut(|pressed| pressed.push_back(key));
            on_key.iter().for_each(AppWaker::wake);
        }
        if is_done {
            focus_board();
        }
        if let Some(area) = text_area().filter(|_| event.key() == "Tab") {
            event.prevent_default();
            let _ = indent(&area, event.shift_key());
        }
    });
    let wake = Closure::<dyn Fn()>::new(move || {
        if let Some(waker) = &waker {
            waker.wake();
        }
    });
    // The closures live as long as the field.
    field.set_onkeydown(Some(done.into_js_value().unchecked_ref()));
    let wake = wake.into_js_value();
    field.set_oninput(Some(wake.unchecked_ref()));
    field.set_onblur(Some(wake.unchecked_ref()));
    document.body().ok_or(JsValue::UNDEFINED)?.append_child(&field)?;
    Ok(())
}

/// Lets people press on a part of the canvas without leaving the field, until it is closed.
pub fn keep_focus_over(part: Option<Rect>) {
    KEEPS_FOCUS.set(part);
}

/// Moves the focus to the canvas after a press on it.
pub fn leave_on_press(press: PointerEvent) {
    let at = Pos2::new(press.offset_x() as f32, press.offset_y() as f32);
    if !KEEPS_FOCUS.get().is_some_and(|part| part.contains(at)) {
        focus_board();
    }
}

/// Types a tab, or removes one from the beginning of the line.
fn indent(area: &HtmlTextAreaElement, is_backwards: bool) -> Result<(), JsValue> {
    let caret = area.selection_start()?.unwrap_or(0);
    if is_backwards {
        let text: Vec<_> = area.value().encode_utf16().collect();
        let line =
            text.iter().take(caret as usize).rposition(|unit| *unit == u16::from(b'\n')).map_or(0, |end| end + 1);
        let spaces = text[line..].iter().take(TAB.len()).take_while(|unit| **unit == u16::from(b' ')).count();
        area.set_range_text_with_start_and_end("", line as u32, (line + spaces) as u32)?;
    } else {
        area.set_range_text_with_start_and_end_and_mode(TAB, caret, caret, "end")?;
    }
    area.dispatch_event(&web_sys::Event::new("input")?).map(drop)
}

fn text_area() -> Option<HtmlTextAreaElement> {
    field()?.dyn_into().ok()
}

fn focus_board() {
    if let Some(canvas) = document::canvas() {
        let _ = canvas.focus();
    }
}

fn field() -> Option<HtmlElement> {
    document::document()?.get_element_by_id(ID)?.dyn_into().ok()
}

fn css(color: Color32) -> String {
    let [red, green, blue, _] = color.to_array();
    format!("rgb({red} {green} {blue})")
}
