//! Colours and type.

use bevy::prelude::Result;
use bevy_egui::{
    EguiContexts,
    egui::{self, Color32, Frame, RichText, TextStyle, Ui, vec2},
};

const FONT: &[u8] = include_bytes!("../../whiteboard/drawing/fonts/Inter-Regular.ttf");

pub const STAGE: Color32 = Color32::from_rgb(246, 247, 251);
pub const INK: Color32 = Color32::from_rgb(30, 32, 48);
pub const FAINT: Color32 = Color32::from_rgb(104, 108, 130);
pub const LINE: Color32 = Color32::from_rgb(210, 213, 226);
pub const ACCENT: Color32 = Color32::from_rgb(84, 80, 201);
pub const GOOD: Color32 = Color32::from_rgb(35, 130, 70);
pub const BAD: Color32 = Color32::from_rgb(201, 42, 42);
pub const VOTE: Color32 = Color32::from_rgb(226, 125, 0);

pub fn term_color(term: bevy_quorum::raft::Term) -> Color32 {
    const COLORS: [[u8; 3]; 6] =
        [[252, 194, 215], [208, 212, 226], [165, 216, 255], [255, 216, 140], [178, 236, 187], [208, 191, 255]];
    let [red, green, blue] = COLORS[((term.in_branch() + 3 * term.branch().saturating_sub(1)) % 6) as usize];
    Color32::from_rgb(red, green, blue)
}

pub fn panel() -> Frame {
    Frame::new().fill(Color32::WHITE).inner_margin(12)
}

pub fn section(ui: &mut Ui, title: &str) {
    ui.add_space(8.0);
    hint(ui, &title.to_uppercase());
}

pub fn hint(ui: &mut Ui, text: &str) {
    ui.label(RichText::new(text).size(12.0).color(FAINT));
}

pub fn apply(mut contexts: EguiContexts) -> Result {
    let (context, mut fonts) = (contexts.ctx_mut()?, egui::FontDefinitions::default());
    fonts.font_data.insert("Inter".to_owned(), egui::FontData::from_static(FONT).into());
    fonts.families.values_mut().for_each(|names| names.insert(0, "Inter".to_owned()));
    context.set_fonts(fonts);
    context.set_theme(egui::Theme::Light);
    context.all_styles_mut(|style| {
        style.text_styles.extend([TextStyle::Body, TextStyle::Button].map(|it| (it, egui::FontId::proportional(14.0))));
        (style.spacing.button_padding, style.spacing.item_spacing) = (vec2(9.0, 5.0), vec2(6.0, 6.0));
        (style.spacing.interact_size.y, style.interaction.selectable_labels) = (27.0, false);
        let widgets = &mut style.visuals.widgets;
        (widgets.noninteractive.fg_stroke.color, widgets.inactive.fg_stroke.color) = (INK, INK);
        widgets.inactive.weak_bg_fill = Color32::from_rgb(235, 236, 245);
        [&mut widgets.inactive, &mut widgets.hovered, &mut widgets.active]
            .into_iter()
            .for_each(|it| it.corner_radius = 6.into());
        (style.visuals.selection.bg_fill, style.visuals.selection.stroke.color) =
            (Color32::from_rgb(222, 220, 254), ACCENT);
    });
    Ok(())
}
