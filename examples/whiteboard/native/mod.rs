//! The whiteboard as a native program, with or without a window.

pub mod check_connection;
pub mod cli;
pub mod continuation;
pub mod errors;
pub mod export;
pub mod folder;
pub mod headless;
pub mod measure;
pub mod name_file;
pub mod output;
pub mod quit;
pub mod session;
pub mod setup;
pub mod signaling;

use crate::{
    app::{screenshot, window},
    board::{self, BoardPlugin},
    editor::{Notice, Opened},
    formats::{self, draw_file},
    transfer::{SavePlugin, draw_queue, pictures},
};
use bevy::prelude::*;

/// Runs the whiteboard with the options on the command line.
pub fn main() -> std::process::ExitCode {
    match run() {
        Ok(AppExit::Success) => std::process::ExitCode::SUCCESS,
        Ok(AppExit::Error(code)) => code.get().into(),
        Err(failure) => failure.report(),
    }
}

fn run() -> Result<AppExit, errors::Failure> {
    let args = cli::Arguments::read()?;
    if let Some(link) = &args.check_connection {
        return check_connection::run(link, &args);
    }
    let strokes = match &args.draw {
        Some(path) => draw_file::read(path).map_err(|error| errors::Failure::DrawFile { path: path.clone(), error })?,
        None => Vec::new(),
    };
    let mut elements = draw_queue::DrawQueue::of_strokes(strokes);
    let read = |path: &std::path::PathBuf| {
        pictures::read(path).map_err(|reason| errors::Failure::Picture { path: path.clone(), reason })
    };
    let pictures = args.paste.iter().map(read).collect::<Result<Vec<_>, _>>()?;
    let (mut opened, mut warning) = (Opened::default(), None);
    if let Some(path) = &args.open {
        let scene = formats::read_from(path).map_err(|error| errors::Failure::Scene { path: path.clone(), error })?;
        warning = scene.warning();
        if let Some(warning) = &warning {
            eprintln!("whiteboard: {}: {warning}", path.display());
        }
        opened.0 = scene.bounds();
        elements.add_file(scene.items);
    }
    let setup = setup::Setup::prepare(&args)?;

    let mut app = App::new();
    if args.headless {
        app.add_plugins(headless::HeadlessPlugin);
    } else {
        app.add_plugins(window(&args));
    }
    if let Some(warning) = warning {
        let show = move |mut notice: ResMut<Notice>| notice.show(&warning);
        app.add_systems(Startup, show.run_if(resource_exists::<Notice>));
    }
    if args.measure {
        app.add_plugins(measure::MeasurePlugin);
    }
    app.insert_resource(board::Myself::called(args.name.as_deref())).insert_resource(opened).add_plugins((
        bevy_quorum::prelude::QuorumPlugins,
        BoardPlugin,
        SavePlugin,
        quit::QuitPlugin,
    ));
    session::add_to(&mut app, args, setup, elements, pictures::PictureQueue::from_iter(pictures));
    Ok(app.run())
}

fn window(args: &cli::Arguments) -> window::WindowPlugin {
    let cli::Arguments { screenshot, after, board_only, .. } = args.clone();
    let picture = screenshot.zip(after).map(|(file, after)| screenshot::Picture { file, after });
    window::WindowPlugin { board_only, picture }
}
