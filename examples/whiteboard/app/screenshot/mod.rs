//! Takes a picture of the window, or of the board alone.

mod board_only;

use bevy::{
    prelude::*,
    render::view::screenshot::{Screenshot, ScreenshotCaptured},
    window::RequestRedraw,
};
use bevy_quorum::prelude::*;
use board_only::BoardPicturePlugin;
use image::{ImageFormat, RgbImage};
#[cfg(not(target_arch = "wasm32"))]
use std::path::PathBuf;
use std::{error::Error, io::Cursor, time::Duration};
use web_time::Instant;

/// How long the complete board is drawn before the picture is taken, so that meshes and shaders are ready.
const WARM_UP: Duration = Duration::from_secs(3);

/// A picture to take, as PNG.
#[derive(Resource, Clone, Debug)]
pub struct Picture {
    /// A native program writes the picture here. A page shows its address to scripts instead.
    #[cfg(not(target_arch = "wasm32"))]
    pub file: PathBuf,
    /// When the picture is taken, counting from the start, or later if the board isn't complete by then.
    pub after: Duration,
}

/// Takes a picture. A native program exits once the file is written; a page stays open.
pub struct PicturePlugin {
    pub picture: Picture,
    /// Takes a picture of the board alone instead of the window.
    pub board_only: bool,
}

impl Plugin for PicturePlugin {
    fn build(&self, app: &mut App) {
        app.insert_resource(self.picture.clone())
            .init_resource::<StartTime>()
            .add_systems(Update, (stay_awake, check_board).run_if(resource_exists::<Picture>));
        if self.board_only {
            app.add_plugins(BoardPicturePlugin);
        } else {
            app.add_systems(Update, capture_window.run_if(is_time.and_then(run_once)));
        }
    }
}

#[derive(Resource)]
struct StartTime(Instant);

impl Default for StartTime {
    fn default() -> Self {
        Self(Instant::now())
    }
}

/// When the board first had everything that was committed shortly before the picture.
#[derive(Resource)]
struct BoardComplete(Instant);

fn stay_awake(mut redraw: MessageWriter<RequestRedraw>) {
    redraw.write(RequestRedraw);
}

/// Strokes are applied frame by frame, and frames for a picture are slow, so the picture waits for the strokes.
fn check_board(
    rooms: Query<(&Room, &RoomState)>,
    (start, picture): (Res<StartTime>, Res<Picture>),
    sheets: Res<crate::canvas::Sheets>,
    complete: Option<Res<BoardComplete>>,
    mut commands: Commands,
) {
    // A native program takes its picture on time, even if it can't reach the board. A page waits for other people.
    let waits = cfg!(target_arch = "wasm32");
    let is_behind = |(room, state): (&Room, &RoomState)| match state {
        RoomState::Opening | RoomState::Joining => waits,
        RoomState::Open => room.status().applied < room.status().commit || waits && room.status().leader.is_none(),
        RoomState::Failed(_) | RoomState::Closed => false,
    };
    if complete.is_none()
        && start.0.elapsed() + WARM_UP >= picture.after
        && !rooms.iter().any(is_behind)
        && !sheets.is_drawing()
    {
        commands.insert_resource(BoardComplete(Instant::now()));
    }
}

fn is_time(start: Res<StartTime>, picture: Option<Res<Picture>>, complete: Option<Res<BoardComplete>>) -> bool {
    let is_ready = complete.is_some_and(|since| since.0.elapsed() >= WARM_UP);
    is_ready && picture.is_some_and(|picture| start.0.elapsed() >= picture.after)
}

fn capture_window(mut commands: Commands) {
    let save = |captured: On<ScreenshotCaptured>, picture: Res<Picture>, mut commands: Commands| {
        finish(pixels(&captured.image), &picture, &mut commands);
    };
    commands.spawn(Screenshot::primary_window()).observe(save);
}

/// Saves the picture or logs the error. A native program then exits; a page stays open.
fn finish(image: Result<RgbImage, Box<dyn Error>>, picture: &Picture, commands: &mut Commands) {
    let saved = image.and_then(|image| picture.save(&png(&image)?));
    if let Err(error) = &saved {
        error!("{error}");
    }
    if cfg!(not(target_arch = "wasm32")) {
        commands.write_message(if saved.is_ok() { AppExit::Success } else { AppExit::error() });
    }
    commands.remove_resource::<Picture>();
}

impl Picture {
    #[cfg(not(target_arch = "wasm32"))]
    fn save(&self, png: &[u8]) -> Result<(), Box<dyn Error>> {
        let file = self.file.display();
        std::fs::write(&self.file, png)
            .map_err(|error| format!("can't write the picture to {file}: {error}; choose another file").into())
    }

    #[cfg(target_arch = "wasm32")]
    fn save(&self, png: &[u8]) -> Result<(), Box<dyn Error>> {
        Ok(crate::platform::browser::document::publish_picture(png)?)
    }
}

/// Drops the alpha channel, which means nothing in an opaque window.
fn pixels(captured: &Image) -> Result<RgbImage, Box<dyn Error>> {
    Ok(captured.clone().try_into_dynamic()?.into_rgb8())
}

fn png(image: &RgbImage) -> Result<Vec<u8>, Box<dyn Error>> {
    let mut png = Cursor::new(Vec::new());
    image.write_to(&mut png, ImageFormat::Png)?;
    Ok(png.into_inner())
}
