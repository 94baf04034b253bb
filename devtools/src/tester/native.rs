//! A tester's program, and the developer's own window.

use super::{Tester, Uploads};
use crate::{playtest::report_panics, replay::change_first_room, settings::StartError};
use bevy::prelude::*;
use bevy_quorum::{
    inspect::{Redirection, playtest_token},
    lobby::Code,
    prelude::*,
};
use std::{env::consts, io, path::PathBuf, sync::Arc, time::Duration};

/// How often the code's time begins again.
const EXTEND_INTERVAL: Duration = Duration::from_secs(60);

/// Enters the playtest's room. With a store, this is the developer's window, which opens it.
pub fn start(app: &mut App, link: &str, store: Option<PathBuf>) -> Result<(), StartError> {
    let invitation: Invitation = link.parse()?;
    let site = link.trim().split('#').next().unwrap_or_default().trim_end_matches('/');
    let url = format!("{site}/playtest/{}", playtest_token(&invitation));
    let (redirection, name) = if let Some(store) = store {
        app.add_systems(Last, keep_code);
        (Redirection::open(invitation, store), Some("Developer".to_owned()))
    } else {
        let folder = tempfile::tempdir().map_err(StartError::system("create a store"))?;
        let redirection = Redirection::join(invitation, folder.path());
        app.insert_non_send(folder);
        (redirection, ask_for_consent(site))
    };
    change_first_room(app, |room| room.redirect(redirection));

    let uploads = Arc::new(Uploads::start(&url).map_err(StartError::system("send reports"))?);
    let Some(name) = name else {
        uploads.stop();
        app.insert_resource(Tester(uploads));
        return Ok(());
    };
    uploads.report("name", &name);
    uploads.report("device", &format!("a program on {} ({})", consts::OS, consts::ARCH));
    let while_used = Arc::downgrade(&uploads);
    report_panics(move |text| {
        if let Some(uploads) = while_used.upgrade() {
            uploads.report("panic", &text);
            uploads.flush();
        }
    });
    #[cfg(feature = "window")]
    app.add_plugins(super::note::NotePlugin);
    app.add_plugins(super::endings::plugin);
    Tester(uploads).add_to(app);
    Ok(())
}

/// Returns the tester's name if they agree.
fn ask_for_consent(site: &str) -> Option<String> {
    let question = format!(
        "May this game report to its developer at {site}? It would send a recording of the match, its errors, details of\n\
         your connection including your address, and the notes that you write with F2."
    );
    println!("{question} Type yes or no:");
    let read = || io::stdin().lines().next()?.ok();
    let Some(answer) = read() else { return agrees_without_terminal(&question).then(String::new) };
    if !["y", "yes"].contains(&&*answer.trim().to_lowercase()) {
        return None;
    }
    println!("Your name, if you like:");
    Some(read().unwrap_or_default())
}

/// Games for Windows are usually built without a terminal.
#[cfg(windows)]
fn agrees_without_terminal(question: &str) -> bool {
    let dialog = rfd::MessageDialog::new().set_title("Playtest").set_description(question.replace('\n', " "));
    dialog.set_buttons(rfd::MessageButtons::YesNo).show() == rfd::MessageDialogResult::Yes
}

#[cfg(not(windows))]
fn agrees_without_terminal(_: &str) -> bool {
    false
}

/// Keeps one code alive. A code that has been guessed at isn't replaced, because that would allow more guesses.
fn keep_code(rooms: Query<&Room>, time: If<Res<Time<Real>>>, mut due: Local<Duration>, mut shown: Local<Option<Code>>) {
    let Some(room) = rooms.iter().find(|room| room.is_caught_up()) else { return };
    let is_due = due.is_zero() || (time.elapsed() >= *due && room.code(Permission::Editor).is_some());
    if is_due && room.open_code(Permission::Editor).is_ok() {
        *due = time.elapsed() + EXTEND_INTERVAL;
    }
    match room.code(Permission::Editor) {
        code if std::mem::replace(&mut *shown, code) == code => {}
        Some(code) => println!("Code: {code}"),
        None => println!("The code has ended. For a new one, close your window and open it again."),
    }
}
