//! The whiteboard as a web page. The link in the address bar identifies the board, so reloading the page returns to it.

mod browser_defaults;
mod close_warning;
mod eviction;
mod file_drop;
mod fonts;
mod join;
mod name;
mod pen;
mod script_api;
mod settings;
mod touchpad;

use crate::{
    app::{
        screenshot::Picture,
        status_json::{StatusChange, StatusPlugin, StatusSystems},
        window::WindowPlugin,
    },
    board::{self, BoardPlugin, Myself},
    editor::{
        Notice, Open,
        joining::{Attempt, Joining},
        leaving::{Gate, Leaving, Way},
        loading::StartOwnBoard,
        majority::{ContinueAsNew, MajorityPlugin},
        sharing::{self, Sharing},
    },
    formats::draw_file,
    recent::OpenBoard,
    transfer::{
        SavePlugin,
        draw_queue::{DrawQueue, draw_next},
        dropped_files::DroppedFilesSystems,
        pictures::{self, PictureQueue},
    },
};

use crate::{
    panels::{
        browser::{failure::fail_link, screen_keyboard},
        controls::{self, Controls},
    },
    platform::browser::{
        address::{self, Address},
        document,
    },
    recent::in_browser,
};
use bevy::prelude::*;
use bevy_quorum::{feed::WatchLink, prelude::*};
use join::Join;
use settings::Settings;

/// Opens the board in the page's address and runs until the page is closed.
pub fn run() {
    console_error_panic_hook::set_once();
    wasm_bindgen_futures::spawn_local(async {
        if let Err(error) = open().await {
            document::fail("The whiteboard can't start", &error);
        }
    });
}

async fn open() -> Result<(), String> {
    let address = Address::read()?;
    address::reload_on_change();
    // Checked before the app starts: without an app, nothing else can go wrong on the page.
    let join = match Join::of(&address) {
        Ok(join) => join,
        Err(reason) => {
            fail_link("The whiteboard can't start", &reason);
            return Ok(());
        }
    };
    let settings = Settings::load(address.relay_only()).await?;
    bevy_quorum::page::offer_link_field();
    let strokes = match address.draw() {
        Some(file) => {
            let json = settings::fetch(&file).await.map_err(|reason| format!("Can't load {file}: {reason}"))?;
            draw_file::parse(json.as_bytes()).map_err(|error| format!("Can't draw {file}: {error}"))?
        }
        None => Vec::new(),
    };
    app(&address, join, settings, strokes).run();
    Ok(())
}

fn app(address: &Address, join: Join, settings: Settings, strokes: Vec<board::Stroke>) -> App {
    let picture = address.picture().map(|after| Picture { after });
    let mut app = App::new();
    if join.lists_boards {
        app.insert_resource(Open::Boards);
    }
    app.insert_resource(Myself::called(address.name().or_else(name::stored).as_deref()))
        .insert_resource(join)
        .insert_resource(Sharing { page: None, nostr_relays: settings.site.nostr_relays() })
        .insert_resource(settings)
        .insert_resource(DrawQueue::of_strokes(strokes))
        .init_resource::<PictureQueue>()
        .init_resource::<Leaving>()
        .add_message::<StartOwnBoard>()
        .add_message::<OpenBoard>()
        .add_plugins((
            WindowPlugin { board_only: address.board_only(), picture },
            QuorumPlugins,
            BoardPlugin,
            SavePlugin,
            crate::transfer::trimming::plugin,
            MajorityPlugin,
            close_warning::CloseWarningPlugin,
            fonts::fetch_when_needed,
        ))
        .add_systems(Startup, enter)
        .add_systems(PostStartup, (browser_defaults::prevent, pen::listen_to_pens))
        .add_systems(Update, (draw_next, pictures::adding()).after(DroppedFilesSystems))
        .add_systems(
            Update,
            (
                show_link,
                document::uncover,
                name::store,
                start_own_board,
                open_board,
                join_pasted.run_if(resource_exists::<Joining>),
            ),
        )
        .add_systems(Update, ((join::retry_without_store, continue_as_new).chain(), join::tell_what_is_stored));
    if let Some(secret) = name::browser_secret() {
        app.insert_resource(secret);
    }
    if name::stored().is_some() {
        app.insert_resource(board::WasAsked);
    }
    if !address.board_only() {
        app.add_plugins(file_drop::FileDropPlugin).add_systems(Update, eviction::warn).add_systems(
            PostStartup,
            (fonts::register, screen_keyboard::listen_to_keyboard, touchpad::listen_to_pinches),
        );
    }
    if address.broadcast() {
        app.add_observer(sharing::broadcast_at_start);
    }
    if address.status_json() {
        app.add_plugins(StatusPlugin)
            .add_systems(Update, script_api::publish)
            .add_systems(PostUpdate, publish_status.after(StatusSystems));
    }
    if address.status_json() && !address.board_only() {
        app.add_plugins(controls::plugin).add_systems(Last, publish_controls.run_if(resource_changed::<Controls>));
    }
    app
}

fn enter(mut commands: Commands, join: Res<Join>, settings: Res<Settings>) {
    commands.spawn(join.room(&settings));
}

/// Shows the board's link in the address bar, for people who reload the page or copy its address.
fn show_link(rooms: Query<&Room>, mut shown: Local<Option<Invitation>>) {
    let Some(invitation) = rooms.iter().find_map(Room::invitation) else { return };
    if shown.as_ref() != Some(invitation) {
        bevy_quorum::page::show_link(invitation);
        *shown = Some(invitation.clone());
    }
}

fn publish_status(change: Res<StatusChange>) {
    if let Some(line) = change.line() {
        // Fails only on a page without a root element, where no script could read the status.
        let _ = document::publish("data-status", &line.json());
    }
}

fn publish_controls(controls: Res<Controls>) {
    let _ = document::publish("data-controls", &controls.json());
}

fn start_own_board(mut requests: MessageReader<StartOwnBoard>) {
    if requests.read().count() > 0 {
        in_browser::start_new_next();
        address::open_new_board();
    }
}

fn open_board(mut requests: MessageReader<OpenBoard>) {
    if let Some(OpenBoard(link)) = requests.read().last() {
        address::open(link);
    }
}

fn join_pasted(mut joining: ResMut<Joining>, mut open: ResMut<Open>) {
    let Attempt::Wanted { link_or_code: link, .. } = std::mem::take(&mut joining.attempt) else { return };
    *open = Open::Nothing;
    // The link may lead to another site, whose address also names the board's server.
    let Some(page) = address::window().ok().and_then(|window| window.location().href().ok()) else { return };
    let page = page.split(['?', '#']).next().unwrap_or_default();
    let here = link
        .parse::<Invitation>()
        .map(|link| link.link_at(page))
        .or_else(|_| link.parse::<WatchLink>().map(|link| link.link_at(page)));
    here.iter().for_each(|link| address::open(link));
}

/// Continues the board as a new one when the person asks for it. If that fails, the old board stays open.
fn continue_as_new(
    mut requests: MessageReader<ContinueAsNew>,
    mut commands: Commands,
    mut notice: ResMut<Notice>,
    (settings, join): (Res<Settings>, Res<Join>),
    rooms: Query<(Entity, &Room, &RoomState)>,
    mut gate: Gate<ContinueAsNew>,
) {
    let request = gate.pass(Way::Successor, requests.read().last().cloned());
    for (entity, room, state) in &rooms {
        match state {
            RoomState::Failed(error) if rooms.iter().len() > 1 => {
                notice.show(format!("the board can't be continued: {error}"));
                commands.entity(entity).despawn();
            }
            _ if let Some(request) =
                request.as_ref().filter(|_| rooms.iter().len() == 1 && room.can_be_continued()) =>
            {
                let (room, handover) = request.successor((entity, room), &settings.site.first_server());
                commands.spawn((settings.apply(join.stored(room)), handover));
            }
            _ => {}
        }
    }
}
