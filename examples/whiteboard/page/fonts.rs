//! Hands the board's fonts to the browser, so that a text looks the same while it is written as it does afterwards.

use super::{address::window, document::document};
use crate::panels::fonts::FILES;
use bevy::log::warn;
use js_sys::{Array, Function, Reflect, Uint8Array};
use wasm_bindgen::{JsCast, JsValue};

pub fn register() {
    for (family, file) in FILES {
        if let Err(error) = add(family, file) {
            warn!("the browser can't use the font {family}: {error:?}");
        }
    }
}

fn add(family: &str, file: &[u8]) -> Result<(), JsValue> {
    let class: Function = Reflect::get(&window()?.into(), &"FontFace".into())?.dyn_into()?;
    let face = Reflect::construct(&class, &Array::of2(&family.into(), &Uint8Array::from(file).into()))?;
    let fonts = Reflect::get(&document().into(), &"fonts".into())?;
    let add: Function = Reflect::get(&fonts, &"add".into())?.dyn_into()?;
    add.call1(&fonts, &face).map(drop)
}
