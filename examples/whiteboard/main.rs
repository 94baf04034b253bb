//! A shared whiteboard without a server: it is stored on the devices of the people who draw on it, and continues when
//! any of them leaves.
//!
//! `cargo run --release --example whiteboard` opens a board and prints the link that invites others.

mod board;
mod boards;
mod canvas;
mod draw_file;
mod draw_queue;
mod dropped_files;
mod files;
mod fonts;
mod job;
mod loading;
mod log;
mod majority;
mod panels;
mod picture_file;
mod pictures;
mod presence;
mod screenshot;
mod status_json;
mod theme;
mod tools;
mod window;

#[cfg(not(target_arch = "wasm32"))]
mod cli;
#[cfg(not(target_arch = "wasm32"))]
mod continuation;
#[cfg(not(target_arch = "wasm32"))]
mod errors;
#[cfg(not(target_arch = "wasm32"))]
mod folder;
#[cfg(not(target_arch = "wasm32"))]
mod headless;
#[cfg(not(target_arch = "wasm32"))]
mod measure;
#[cfg(not(target_arch = "wasm32"))]
mod name_file;
#[cfg(not(target_arch = "wasm32"))]
mod output;
#[cfg(target_arch = "wasm32")]
mod page;
#[cfg(not(target_arch = "wasm32"))]
mod quit;
#[cfg(not(target_arch = "wasm32"))]
mod session;
#[cfg(not(target_arch = "wasm32"))]
mod setup;
#[cfg(not(target_arch = "wasm32"))]
mod signaling;

#[cfg(not(target_arch = "wasm32"))]
use bevy::prelude::*;
#[cfg(not(target_arch = "wasm32"))]
use board::BoardPlugin;

#[cfg(not(target_arch = "wasm32"))]
fn main() -> std::process::ExitCode {
    match run() {
        Ok(AppExit::Success) => std::process::ExitCode::SUCCESS,
        Ok(AppExit::Error(code)) => code.get().into(),
        Err(failure) => failure.report(),
    }
}

#[cfg(not(target_arch = "wasm32"))]
fn run() -> Result<AppExit, errors::Failure> {
    let args = cli::Arguments::read()?;
    let strokes = match &args.draw {
        Some(path) => draw_file::read(path).map_err(|error| errors::Failure::DrawFile { path: path.clone(), error })?,
        None => Vec::new(),
    };
    let mut elements = draw_queue::DrawQueue::of_strokes(strokes);
    let pictures = args.paste.iter().map(|path| pictures::read(path)).collect::<Result<Vec<_>, _>>()?;
    let (mut opened, mut warning) = (tools::Opened::default(), None);
    if let Some(path) = &args.open {
        let scene = files::read_from(path)?;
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
        let show = move |mut notice: ResMut<panels::Notice>| notice.show(&warning);
        app.add_systems(Startup, show.run_if(resource_exists::<panels::Notice>));
    }
    if args.measure {
        app.add_plugins(measure::MeasurePlugin);
    }
    app.insert_resource(board::Myself::called(args.name.as_deref())).insert_resource(opened).add_plugins((
        bevy_quorum::prelude::QuorumPlugins,
        BoardPlugin,
        files::SavePlugin,
        quit::QuitPlugin,
    ));
    session::add_to(&mut app, args, setup, elements, pictures::PictureQueue::from_iter(pictures));
    Ok(app.run())
}

#[cfg(not(target_arch = "wasm32"))]
fn window(args: &cli::Arguments) -> window::WindowPlugin {
    let cli::Arguments { screenshot, after, board_only, .. } = args.clone();
    let picture = screenshot.zip(after).map(|(file, after)| screenshot::Picture { file, after });
    window::WindowPlugin { board_only, picture }
}

#[cfg(target_arch = "wasm32")]
fn main() {
    page::run();
}
