//! The dialog that shows what an export will look like, and offers its formats.

use super::{controls, icons::Icon, widgets};
use crate::{
    board::Board,
    drawing::theme::Theme,
    editor::{Command, Locked, Open, Selection, Shown, with_contents},
    formats::{Format, ImageOptions},
    transfer::{Reason, Save, Saved},
};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts,
    egui::{self, ColorImage, TextureHandle, TextureOptions, Ui},
};

const WIDTH_PX: f32 = 480.0;
const HEIGHT_PX: f32 = 300.0;

#[derive(Default)]
pub enum Preview {
    #[default]
    Closed,
    Waiting,
    /// The picture, and whether it is transparent.
    Ready(TextureHandle, bool),
    Failed(String),
}

pub fn show(
    mut contexts: EguiContexts,
    (theme, mut open, selection): (Res<Theme>, ResMut<Open>, Res<Selection>),
    (board, shown): (Res<Board>, Res<Shown>),
    (mut saves, mut saved, mut commands): (MessageWriter<Save>, MessageReader<Saved>, MessageWriter<Command>),
    (mut preview, mut options): (Local<Preview>, ResMut<ImageOptions>),
) -> Result {
    let file = saved.read().filter(|saved| saved.request.reason == Reason::Preview).last();
    if *open != Open::Export {
        *preview = Preview::Closed;
        return Ok(());
    }
    let (context, tokens) = (contexts.ctx_mut()?, theme.tokens());
    if matches!(*preview, Preview::Closed) {
        let only = with_contents(selection.ids(), Locked::Included, &board, &shown);
        saves.write(Save { format: Format::Png, reason: Reason::Preview, only });
        *preview = Preview::Waiting;
    } else if let Some(Saved { file, .. }) = file {
        let picture = file.clone().and_then(|file| texture(context, &file));
        *preview = picture.unwrap_or_else(|reason| Preview::Failed(format!("There is no preview: {reason}")));
    }
    let (title, save) =
        (if selection.is_empty() { "Export the board" } else { "Export the selection" }, Command::SaveSelected);
    let (mut chosen, before) = (None, *options);
    let stays = widgets::dialog(context, tokens, title, WIDTH_PX, |ui| {
        picture(ui, &preview);
        choices(ui, &mut options, matches!(*preview, Preview::Ready(_, true)));
        ui.horizontal_wrapped(|ui| {
            if widgets::primary_button(ui, tokens, Icon::Picture, "Save as PNG").clicked() {
                chosen = Some(save(Format::Png));
            }
            for (label, command) in [
                ("SVG", save(Format::Svg)),
                ("PDF", save(Format::Pdf)),
                ("Excalidraw", save(Format::Excalidraw)),
                ("Copy", Command::CopyPicture),
            ] {
                if widgets::secondary_button(ui, tokens, label).clicked() {
                    chosen = Some(command);
                }
            }
        });
    });
    if (options.is_dark, options.is_transparent) != (before.is_dark, before.is_transparent) {
        *preview = Preview::Closed;
        context.request_repaint();
    }
    if !stays || chosen.is_some() {
        *open = Open::Nothing;
        commands.write_batch(chosen);
    }
    Ok(())
}

fn choices(ui: &mut Ui, options: &mut ImageOptions, looks_transparent: bool) {
    ui.spacing_mut().item_spacing = egui::vec2(8.0, 8.0);
    ui.horizontal_wrapped(|ui| {
        let is_transparent = options.is_transparent.unwrap_or(looks_transparent);
        if is_switched(ui, is_transparent, "Transparent") {
            options.is_transparent = Some(!is_transparent);
        }
        options.is_dark ^= is_switched(ui, options.is_dark, "Dark");
        for (scale, label) in [(None, "Usual size"), (Some(1.0), "1×"), (Some(2.0), "2×"), (Some(3.0), "3×")] {
            controls::name(&ui.radio_value(&mut options.scale, scale, label), label);
        }
    });
    options.includes_drawing ^= is_switched(ui, options.includes_drawing, "Include the editable drawing");
    ui.small(match options.includes_drawing {
        true => "Anybody with the picture can open it on a board, and see what is covered.",
        false => "A picture or a PDF has only what you see.",
    });
    options.is_flat ^= is_switched(ui, options.is_flat, "Flatten the PDF");
    ui.small("The pages of a flattened PDF are pictures, without text or links.");
}

fn is_switched(ui: &mut Ui, mut is_on: bool, label: &str) -> bool {
    let switch = ui.checkbox(&mut is_on, label);
    controls::name(&switch, label);
    switch.changed()
}

fn texture(context: &egui::Context, png: &[u8]) -> Result<Preview, String> {
    let image = decode_preview(png)?;
    let is_transparent = image.pixels[0].a() == 0;
    Ok(Preview::Ready(context.load_texture("export", image, TextureOptions::LINEAR), is_transparent))
}

pub fn decode_preview(png: &[u8]) -> Result<ColorImage, String> {
    let pixels = image::load_from_memory(png).map_err(|error| error.to_string())?.into_rgba8();
    Ok(ColorImage::from_rgba_unmultiplied([pixels.width() as usize, pixels.height() as usize], &pixels))
}

fn picture(ui: &mut Ui, preview: &Preview) {
    let size = egui::vec2(ui.available_width(), HEIGHT_PX.min(ui.ctx().content_rect().height() / 3.0));
    match preview {
        Preview::Ready(texture, _) => {
            ui.add_sized(size, egui::Image::new(texture).max_size(size).bg_fill(egui::Color32::GRAY))
        }
        Preview::Failed(reason) => ui.add_sized(size, egui::Label::new(reason)),
        Preview::Closed | Preview::Waiting => {
            ui.ctx().request_repaint_after(std::time::Duration::from_millis(100));
            ui.add_sized(size, egui::Label::new("Drawing the preview…"))
        }
    };
}
