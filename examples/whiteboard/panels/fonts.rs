//! Hands the fonts to egui.

use crate::drawing::{
    fonts::{self, Face},
    letters::Font,
};
use bevy::{prelude::*, window::RequestRedraw};
use bevy_egui::{
    EguiContext,
    egui::{FontData, FontDefinitions, FontFamily},
};
use std::{collections::BTreeMap, sync::Arc};

/// Returns the fonts that have arrived. Links also use the proportional font.
pub fn fonts() -> FontDefinitions {
    let data = |face: &Face| Some((face.name().to_owned(), Arc::new(FontData::from_static(face.file().bytes()?))));
    let font_data: BTreeMap<_, _> = Face::ALL.iter().filter_map(data).collect();
    let names = |font: Font| {
        font.faces().iter().map(|face| face.name().to_owned()).filter(|name| font_data.contains_key(name)).collect()
    };
    let families = Font::all().map(|font| (family(font), names(font)));
    let families = families.chain([(FontFamily::Monospace, names(Font::Plain))]).collect();
    FontDefinitions { font_data, families }
}

pub fn family(font: Font) -> FontFamily {
    if font == Font::Plain { FontFamily::Proportional } else { FontFamily::Name(font.face().name().into()) }
}

pub fn add_fetched(
    mut contexts: Query<&mut EguiContext>,
    mut loaded: Local<Option<usize>>,
    mut redraw: MessageWriter<RequestRedraw>,
) {
    if loaded.replace(fonts::loaded()).is_some_and(|before| before != fonts::loaded()) {
        contexts.iter_mut().for_each(|mut context| context.get_mut().set_fonts(fonts()));
        // Panels take another frame to find their new sizes.
        redraw.write(RequestRedraw);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::drawing::letters::tests::{GREETINGS, hostile_texts};
    use bevy_egui::egui::{Context, Label, RawInput};

    #[test]
    fn panels_can_wrap_and_shorten_any_name() {
        let context = Context::default();
        context.set_fonts(fonts());
        let mut output = context.run_ui(RawInput::default(), |ui| {
            ui.set_max_width(40.0);
            for name in hostile_texts().chain(GREETINGS.map(str::to_owned)) {
                ui.add(Label::new(&name).wrap());
                ui.add(Label::new(&name).truncate());
            }
        });
        output.textures_delta.clear();
    }
}
