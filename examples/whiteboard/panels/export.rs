//! The dialog that shows what an export will look like, and offers its formats.

use super::{icons::Icon, widgets};
use crate::{
    board::Board,
    drawing::theme::Theme,
    editor::{Command, Locked, Open, Selection, Shown, with_contents},
    formats::Format,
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
    Ready(TextureHandle),
    Failed(String),
}

pub fn show(
    mut contexts: EguiContexts,
    (theme, mut open, selection): (Res<Theme>, ResMut<Open>, Res<Selection>),
    (board, shown): (Res<Board>, Res<Shown>),
    (mut saves, mut saved, mut commands): (MessageWriter<Save>, MessageReader<Saved>, MessageWriter<Command>),
    mut preview: Local<Preview>,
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
        *preview =
            picture.map_or_else(|reason| Preview::Failed(format!("There is no preview: {reason}")), Preview::Ready);
    }
    let (title, save): (_, fn(Format) -> Command) = match selection.is_empty() {
        true => ("Export the board", Command::Save),
        false => ("Export the selection", Command::SaveSelected),
    };
    let mut chosen = None;
    let stays = widgets::dialog(context, tokens, title, WIDTH_PX, |ui| {
        picture(ui, &preview);
        ui.horizontal_wrapped(|ui| {
            if widgets::primary_button(ui, tokens, Icon::Picture, "Save as PNG").clicked() {
                chosen = Some(save(Format::Png));
            }
            for (label, command) in
                [("SVG", save(Format::Svg)), ("Excalidraw", save(Format::Excalidraw)), ("Copy", Command::CopyPicture)]
            {
                if widgets::secondary_button(ui, tokens, label).clicked() {
                    chosen = Some(command);
                }
            }
        });
    });
    if !stays || chosen.is_some() {
        *open = Open::Nothing;
        commands.write_batch(chosen);
    }
    Ok(())
}

fn texture(context: &egui::Context, png: &[u8]) -> Result<TextureHandle, String> {
    let pixels = image::load_from_memory(png).map_err(|error| error.to_string())?.into_rgba8();
    let image = ColorImage::from_rgba_unmultiplied([pixels.width() as usize, pixels.height() as usize], &pixels);
    Ok(context.load_texture("export", image, TextureOptions::LINEAR))
}

fn picture(ui: &mut Ui, preview: &Preview) {
    let size = egui::vec2(ui.available_width(), HEIGHT_PX.min(ui.ctx().content_rect().height() / 2.5));
    match preview {
        Preview::Ready(texture) => ui.add_sized(size, egui::Image::new(texture).max_size(size)),
        Preview::Failed(reason) => ui.add_sized(size, egui::Label::new(reason)),
        Preview::Closed | Preview::Waiting => {
            ui.ctx().request_repaint_after(std::time::Duration::from_millis(100));
            ui.add_sized(size, egui::Label::new("Drawing the preview…"))
        }
    };
}
