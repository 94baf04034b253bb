//! A shared whiteboard without a server: it is stored on the devices of the people who draw on it, and continues when
//! any of them leaves.
//!
//! `cargo run --release --example whiteboard` opens a board and prints the link that invites others.

// `tests/whiteboard/units.rs` imports these modules, so they can't be private.
pub(crate) mod board;
pub(crate) mod boards;
pub(crate) mod canvas;
pub(crate) mod draw_file;
pub(crate) mod draw_queue;
pub(crate) mod dropped_files;
pub(crate) mod files;
pub(crate) mod fonts;
pub(crate) mod job;
pub(crate) mod loading;
pub(crate) mod log;
pub(crate) mod majority;
pub(crate) mod panels;
pub(crate) mod picture_file;
pub(crate) mod pictures;
pub(crate) mod presence;
pub(crate) mod screenshot;
pub(crate) mod sharing;
pub(crate) mod status_json;
pub(crate) mod theme;
pub(crate) mod tools;
pub(crate) mod window;

#[cfg(not(target_arch = "wasm32"))]
pub(crate) mod check_connection;
#[cfg(not(target_arch = "wasm32"))]
pub(crate) mod cli;
#[cfg(not(target_arch = "wasm32"))]
pub(crate) mod continuation;
#[cfg(not(target_arch = "wasm32"))]
pub(crate) mod errors;
#[cfg(not(target_arch = "wasm32"))]
pub(crate) mod folder;
#[cfg(not(target_arch = "wasm32"))]
pub(crate) mod headless;
#[cfg(not(target_arch = "wasm32"))]
pub(crate) mod measure;
#[cfg(not(target_arch = "wasm32"))]
pub(crate) mod name_file;
#[cfg(not(target_arch = "wasm32"))]
pub(crate) mod output;
#[cfg(target_arch = "wasm32")]
pub(crate) mod page;
#[cfg(not(target_arch = "wasm32"))]
pub(crate) mod quit;
#[cfg(not(target_arch = "wasm32"))]
pub(crate) mod session;
#[cfg(not(target_arch = "wasm32"))]
pub(crate) mod setup;
#[cfg(not(target_arch = "wasm32"))]
pub(crate) mod signaling;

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
    if let Some(link) = &args.check_connection {
        return check_connection::run(link, &args);
    }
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
