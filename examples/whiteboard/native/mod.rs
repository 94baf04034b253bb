//! The whiteboard as a native program, with or without a window.

pub mod board_id;
pub mod check_connection;
pub mod cli;
pub mod closing;
pub mod continuation;
pub mod errors;
pub mod export;
pub mod folder;
pub mod headless;
pub mod host_file;
pub mod inputs;
pub mod join;
pub mod measure;
pub mod name_file;
pub mod output;
pub mod quit;
pub mod saving;
pub mod session;
pub mod setup;
pub mod signaling;

use crate::{
    app::{screenshot, window},
    board::{self, BoardPlugin},
    editor::Notice,
    platform::pdf_worker,
    transfer::{
        SavePlugin,
        dropped_files::{FileDrag, Inbox},
    },
};
use bevy::prelude::*;

/// Runs the whiteboard with the options on the command line.
pub fn main() -> std::process::ExitCode {
    if std::env::args_os().nth(1).is_some_and(|flag| flag == pdf_worker::FLAG) {
        return pdf_worker::serve();
    }
    // Each WebRTC connection takes several sockets. Small rooms also work if this fails.
    let _ = rlimit::increase_nofile_limit(8_192);
    match run() {
        Ok(AppExit::Success) => std::process::ExitCode::SUCCESS,
        Ok(AppExit::Error(code)) => code.get().into(),
        Err(failure) => {
            failure.report();
            failure.code().into()
        }
    }
}

fn run() -> Result<AppExit, errors::Failure> {
    let started = std::time::Instant::now();
    let args = cli::Arguments::read()?.redeem_code()?;
    if let Some(link) = &args.check_connection {
        return check_connection::run(link, &args);
    }
    let inputs::Inputs { elements, pictures, opened, warning, gaps, library } = inputs::Inputs::read(&args)?;
    let setup = (!args.is_conversion()).then(|| setup::Setup::prepare(&args)).transpose()?;

    let mut app = App::new();
    if args.headless {
        app.add_plugins(headless::HeadlessPlugin);
    } else {
        app.add_plugins((window(&args), closing::ClosingPlugin { can_ask: !args.board_only }));
    }
    if let Some(warning) = warning.filter(|_| !args.headless) {
        let show = move |mut notice: ResMut<Notice>| notice.show(&warning);
        app.add_systems(Startup, show);
    }
    if let Some(file) = library {
        app.world().resource::<Inbox>().push(FileDrag::Dropped(Ok(file.into())));
    }
    if let Some(permission) = args.code {
        session::print_code(&mut app, permission);
    }
    if args.measure {
        app.add_plugins(measure::MeasurePlugin);
    }
    if args.measure_pages {
        measure::pages::add_to(&mut app, started);
    }
    app.insert_resource(board::Myself::called(args.name.as_deref()))
        .insert_resource(opened)
        .insert_resource(gaps)
        .add_plugins((
            bevy_quorum::prelude::QuorumPlugins,
            BoardPlugin,
            SavePlugin,
            crate::transfer::trimming::plugin,
            quit::QuitPlugin,
        ));
    app.insert_resource(elements).insert_resource(pictures);
    session::add_to(&mut app, args, setup);
    Ok(app.run())
}

fn window(args: &cli::Arguments) -> window::WindowPlugin {
    let cli::Arguments { screenshot, after, board_only, .. } = args.clone();
    let picture = screenshot.zip(after).map(|(file, after)| screenshot::Picture { file, after });
    window::WindowPlugin { board_only, picture }
}
