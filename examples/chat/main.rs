//! A chat without a server, in one order for everybody, with pictures and files. Run `cargo run --example chat`, then
//! run the command that it prints in a second terminal. Drop files on the window to send them.

mod files;

use bevy::{
    log::{DEFAULT_FILTER, LogPlugin},
    prelude::*,
};
use bevy_egui::{EguiContexts, EguiPlugin, EguiPrimaryContextPass, EguiTextureHandle, egui};
use bevy_quorum::{LOG_FILTER, prelude::*};
#[cfg(target_arch = "wasm32")]
use bevy_quorum_examples::loading_screen;
use files::{DroppedFile, FilesPlugin};
use serde::{Deserialize, Serialize};

const NAME_BYTES_MAX: usize = 40;
const TEXT_BYTES_MAX: usize = 2_000;
/// egui's own fonts would make every page larger, so they are switched off.
const FONT: &[u8] = include_bytes!("../whiteboard/drawing/fonts/Inter-Regular.ttf");
/// The largest size of a picture in the chat, in points.
const PICTURE_SIZE: egui::Vec2 = egui::vec2(320.0, 240.0);

/// A message. Its file, if it has one, is a [`Blob`] on the same entity.
#[derive(Component, Clone, Serialize, Deserialize, Portable)]
struct Message {
    name: String,
    text: String,
}

/// A command: says something.
#[derive(Clone, Serialize, Deserialize, Portable)]
struct Say {
    message: Message,
    file: Option<Blob>,
}

fn say(say: In<Decided<Say>>, mut room: RoomCommands) -> Result<(), Reject> {
    let Say { message, file } = &**say;
    if message.name.len() > NAME_BYTES_MAX || message.text.len() > TEXT_BYTES_MAX {
        return Err(Reject::because("the message is too long"));
    }
    match file {
        Some(file) => room.spawn((message.clone(), file.clone())),
        None => room.spawn(message.clone()),
    };
    Ok(())
}

/// What this person has written.
#[derive(Resource, Default)]
struct Draft {
    name: String,
    text: String,
    /// Messages that aren't in the log yet. They are shown in grey.
    pending: Vec<(Proposal, Say)>,
    problem: Option<String>,
}

/// A message's picture. Only those in sight are loaded, because they need much more memory than their files.
#[derive(Component)]
struct Picture(Handle<Image>, egui::TextureId);

fn main() {
    let window = Window { title: "Chat".into(), resolution: (480, 720).into(), ..default() };
    #[cfg(target_arch = "wasm32")]
    let window = Window { canvas: Some("#board".into()), fit_canvas_to_parent: true, ..window };
    let log = LogPlugin { filter: format!("{DEFAULT_FILTER},{LOG_FILTER}"), ..default() };
    App::new()
        .add_plugins((
            BlobAssetPlugin,
            DefaultPlugins.set(WindowPlugin { primary_window: Some(window), ..default() }).set(log),
            EguiPlugin::default(),
            QuorumPlugins,
            FilesPlugin,
        ))
        .replicate::<Message>()
        .replicate::<Blob>()
        .add_command(say)
        .init_resource::<Draft>()
        .add_observer(restore)
        .add_observer(settle)
        .add_observer(save_file)
        .add_systems(Startup, enter)
        .add_systems(Update, (show_link, send_files))
        .add_systems(EguiPrimaryContextPass, (choose_font.run_if(run_once), show).chain())
        .run();
}

/// Joins the chat of an invitation, or opens a new one. Either way, it is there again next time.
fn enter(mut commands: Commands) {
    // Text and buttons have smooth edges anyway.
    commands.spawn((Camera2d, Msaa::Off, files::room()));
}

fn choose_font(mut contexts: EguiContexts) -> Result {
    let mut fonts = egui::FontDefinitions::default();
    fonts.font_data.insert("Inter".to_owned(), egui::FontData::from_static(FONT).into());
    fonts.families.values_mut().for_each(|names| names.push("Inter".to_owned()));
    contexts.ctx_mut()?.set_fonts(fonts);
    Ok(())
}

fn show_link(room: Single<&Room, Changed<Room>>, mut shown: Local<bool>) {
    if let Some(invitation) = room.invitation().filter(|_| !*shown) {
        files::show_link(invitation);
        *shown = true;
    }
}

/// Sends a message. It waits in a durable outbox until the others have it, too.
fn send(room: &Room, draft: &mut Draft, text: String, file: Option<Blob>) {
    let name = if draft.name.is_empty() { "Somebody".to_owned() } else { draft.name.clone() };
    let say = Say { message: Message { name, text }, file };
    match room.propose(&say) {
        Ok(proposal) => draft.pending.push((proposal, say)),
        Err(error) => draft.problem = Some(error.to_string()),
    }
}

fn send_files(mut files: MessageReader<DroppedFile>, room: Single<&Room>, mut draft: ResMut<Draft>) {
    for DroppedFile { name, bytes } in files.read() {
        let kind = name.rsplit_once('.').map(|(_, kind)| kind.to_lowercase());
        let kind = kind.filter(|kind| kind.len() < 8 && kind.bytes().all(|byte| byte.is_ascii_alphanumeric()));
        let kind = kind.as_deref().filter(|kind| !kind.is_empty()).unwrap_or("bin");
        let blob = bytes.clone().and_then(|bytes| room.add_blob(bytes, kind).map_err(|error| error.to_string()));
        match blob {
            Ok(blob) => send(&room, &mut draft, name.clone(), Some(blob)),
            Err(error) => draft.problem = Some(format!("{name} can't be sent: {error}")),
        }
    }
}

/// Remembers a message that was still on its way when the program was closed.
fn restore(restored: On<Restored<Say>>, mut draft: ResMut<Draft>) {
    draft.pending.push((restored.proposal, (*restored.value).clone()));
}

fn settle(settled: On<Settled>, mut draft: ResMut<Draft>) {
    draft.pending.retain(|(proposal, _)| *proposal != settled.proposal);
    if let Outcome::Rejected { reason, .. } = &settled.outcome {
        draft.problem = Some(reason.to_string());
    }
}

fn show(
    mut contexts: EguiContexts,
    room: Single<(&Room, &RoomState)>,
    messages: Query<(&SharedId, Entity, &Message, Option<&Blob>, Option<&Picture>)>,
    (assets, images): (Res<AssetServer>, Res<Assets<Image>>),
    mut commands: Commands,
    mut draft: ResMut<Draft>,
) -> Result {
    let (room, state) = *room;
    let context = contexts.ctx_mut()?.clone();
    context.set_zoom_factor(1.25);
    let whole_window = egui::UiBuilder::new().layer_id(egui::LayerId::background()).max_rect(context.viewport_rect());
    let window = &mut egui::Ui::new(context.clone(), "window".into(), whole_window);
    egui::Panel::top("people").show(window, |ui| ui.horizontal(|ui| show_people(ui, room, state, &mut draft)));
    egui::Panel::bottom("draft").show(window, |ui| {
        if let Some(problem) = &draft.problem {
            ui.colored_label(ui.visuals().error_fg_color, problem);
        }
        let text = egui::TextEdit::singleline(&mut draft.text).hint_text("Say something, or drop a file here");
        let text = ui.add(text.desired_width(f32::INFINITY).char_limit(TEXT_BYTES_MAX / 4));
        if text.lost_focus() && ui.input(|input| input.key_pressed(egui::Key::Enter)) && !draft.text.is_empty() {
            let text_to_send = std::mem::take(&mut draft.text);
            draft.problem = None;
            send(room, &mut draft, text_to_send, None);
            text.request_focus();
        }
    });
    egui::CentralPanel::default().show(window, |ui| {
        egui::ScrollArea::vertical().stick_to_bottom(true).auto_shrink(false).show(ui, |ui| {
            let mut messages: Vec<_> = messages.iter().collect();
            messages.sort_unstable_by_key(|(id, ..)| **id);
            for (_, entity, message, file, picture) in messages {
                show_message(ui, message, true);
                match file {
                    Some(file) if file.kind() == "png" => {
                        let (frame, _) = ui.allocate_exact_size(PICTURE_SIZE, egui::Sense::hover());
                        let is_visible = ui.is_rect_visible(frame);
                        if let (true, Some(Picture(image, texture))) = (is_visible, picture) {
                            let size = images.get(image).map_or(Vec2::ONE, Image::size_f32);
                            let image = egui::Image::new((*texture, egui::vec2(size.x, size.y)));
                            ui.put(frame, image.max_size(PICTURE_SIZE));
                        } else if is_visible {
                            // The asset server gets the bytes from everybody who has them.
                            let image: Handle<Image> = assets.load(file.to_string());
                            let texture = contexts.add_image(EguiTextureHandle::Weak(image.id()));
                            commands.entity(entity).insert(Picture(image, texture));
                        } else if picture.is_some() {
                            commands.entity(entity).remove::<Picture>();
                        }
                    }
                    Some(file) => show_file(ui, room, file),
                    None => {}
                }
            }
            draft.pending.iter().for_each(|(_, say)| show_message(ui, &say.message, false));
        });
    });
    Ok(())
}

fn show_people(ui: &mut egui::Ui, room: &Room, state: &RoomState, draft: &mut Draft) {
    ui.add(egui::TextEdit::singleline(&mut draft.name).hint_text("Your name").char_limit(NAME_BYTES_MAX / 4));
    ui.label(match state {
        RoomState::Open => format!("{} people here", room.status().peers.len() + 1),
        RoomState::Failed(error) => error.to_string(),
        _ => "Connecting…".to_owned(),
    });
}

fn show_message(ui: &mut egui::Ui, message: &Message, is_committed: bool) {
    ui.horizontal_wrapped(|ui| {
        let visuals = ui.visuals();
        let color = if is_committed { visuals.strong_text_color() } else { visuals.weak_text_color() };
        ui.label(egui::RichText::new(&message.name).color(color).strong());
        ui.label(egui::RichText::new(&message.text).color(color));
    });
}

/// Shows how much of a file has arrived, and lets people save it.
fn show_file(ui: &mut egui::Ui, room: &Room, file: &Blob) {
    if let Some(progress) = room.downloads().get(&file.id()) {
        ui.add(egui::ProgressBar::new(progress.received as f32 / progress.length as f32));
    } else if ui.button("Save").clicked() {
        // If the room has just closed, there is nobody left to save it for.
        let _ = room.load_blob(file.id());
    }
}

/// Saves a file under the name that its author gave it.
fn save_file(loaded: On<BlobLoaded>, messages: Query<(&Message, &Blob)>, mut draft: ResMut<Draft>) {
    let name = messages.iter().find(|(_, file)| file.id() == loaded.blob).map(|(message, _)| &message.text);
    if let Some(name) = name
        && let Err(error) = files::save(name, &loaded.bytes)
    {
        draft.problem = Some(format!("{name} can't be saved: {error}"));
    }
}
