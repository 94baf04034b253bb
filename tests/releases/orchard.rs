//! The orchard opens what `b14225a9` has stored on either version of Bevy, in a game with a renderer and in one without.

use crate::{
    player::{Game, Player, changed, wait_for_lines, wait_until},
    programs::orchard::{self, Hero, Wish},
    stores::{SIXTH, SIXTH_ON_BEVY_0_20, Stored, folder_of},
    support::Lab,
    synced_world::start_host,
};
use bevy::{
    app::TerminalCtrlCHandlerPlugin,
    log::LogPlugin,
    prelude::*,
    render::{RenderPlugin, settings::WgpuSettings},
    window::ExitCondition,
    winit::WinitPlugin,
};
use bevy_quorum::{
    game::*,
    replay::{Playback, Recording},
};
use std::fs::File;

const ORCHARD: Game = Game { plugin, describe: |world, _| orchard::describe(world) };

/// Which stores an app opens, and whether the renderer's plugins add their components to its sprites.
#[derive(Clone, Copy, Debug)]
struct Case {
    release: &'static str,
    has_renderer: bool,
}

/// The number of wishes that this app's director has been given.
#[derive(Resource, Default)]
struct Delivered(usize);

fn plugin(app: &mut App) {
    let count = |_: On<FromPlayer<Wish>>, mut delivered: ResMut<Delivered>| delivered.0 += 1;
    app.add_plugins(orchard::plugin).init_resource::<Delivered>().add_observer(count);
}

fn in_every_case(test: impl Fn(Case, &Lab)) {
    for release in [SIXTH, SIXTH_ON_BEVY_0_20] {
        for has_renderer in [true, false] {
            let case = Case { release, has_renderer };
            println!("{case:?}");
            test(case, &Lab::new());
        }
    }
}

impl Case {
    fn start(self, room: Room) -> Player {
        if !self.has_renderer {
            return Player::start(ORCHARD, room);
        }
        // Without a backend, no graphics driver is needed.
        let render_creation = WgpuSettings { backends: None, ..default() }.into();
        let engine = DefaultPlugins
            .set(RenderPlugin { render_creation, ..default() })
            .set(WindowPlugin { primary_window: None, exit_condition: ExitCondition::DontExit, ..default() })
            .disable::<WinitPlugin>()
            .disable::<LogPlugin>()
            .disable::<TerminalCtrlCHandlerPlugin>();
        let mut app = App::new();
        app.add_plugins((engine, QuorumPlugins, plugin)).finish();
        app.cleanup();
        Player::start_in(app, ORCHARD, room)
    }

    fn resume(self, lab: &Lab, name: &str) -> Player {
        self.start(Room::open(lab.url()).or_resume(lab.path(name)).lasting())
    }

    /// Returns what the release showed at some point.
    fn lines(self, field: &str) -> Vec<String> {
        Stored::expected(self.release, "orchard").get(field)
    }
}

/// Returns a world with a newcomer's hero. Its number is 4, because the fallen hero keeps the number 2.
fn with_newcomer(lines: &[String]) -> Vec<String> {
    changed(lines, &[], &["hero 4 has 0 apples in a wicker basket", "hero 4 with an app is at [0, 0]"])
}

fn own_heroes(player: &mut Player) -> Vec<usize> {
    let world = player.app.world_mut();
    let mut heroes = world.query_filtered::<&RoomPlayer, (With<Hero>, With<Mine>)>();
    let mut numbers = Vec::from_iter(heroes.iter(world).map(|player| player.number));
    numbers.sort_unstable();
    numbers
}

#[test]
fn the_director_reads_her_unread_message_once_and_a_rule_sees_its_backlog() {
    in_every_case(|case, lab| {
        Stored::unpack(case.release, "orchard", &lab.path("ada"));
        let mut ada = case.resume(lab, "ada");
        wait_for_lines(&mut [&mut ada], &case.lines("opened"));
        assert_eq!(ada.app.world().resource::<Delivered>().0, 1);
        ada.close();

        let mut ada = case.resume(lab, "ada");
        wait_for_lines(&mut [&mut ada], &case.lines("opened"));
        ada.room().set_couch_players(2).unwrap();
        wait_until(&mut [&mut ada], "her hero and the couch's", |ada| own_heroes(ada) == [0, 1]);
        ada.app.world_mut().write_message(Wish::OpenOffice);
        wait_for_lines(&mut [&mut ada], &case.lines("counted"));
        assert_eq!(ada.app.world().resource::<Delivered>().0, 1, "only the new wish is left to read");
    });
}

#[test]
fn the_fallen_player_returns_and_gets_a_new_hero_with_his_number() {
    in_every_case(|case, lab| {
        Stored::unpack(case.release, "orchard", &lab.path("ada"));
        Stored::unpack(case.release, "orchard-fallen", &lab.path("bob"));
        let mut ada = case.resume(lab, "ada");
        wait_for_lines(&mut [&mut ada], &case.lines("opened"));
        let link = ada.room().invitation().unwrap().to_string();
        let mut bob = case.start(Room::join(link).store(lab.path("bob")));
        let hero = ["hero 2 has 0 apples in a wicker basket", "hero 2 with an app is at [0, 0]"];
        wait_for_lines(&mut [&mut ada, &mut bob], &changed(&case.lines("opened"), &[], &hero));
        // A hero is disabled until the director has heard that its player can steer it.
        wait_until(&mut [&mut ada, &mut bob], "Bob's hero", |player| !own_heroes(player).is_empty());
        assert_eq!(own_heroes(&mut bob), [2]);
    });
}

#[test]
fn the_copy_is_restored() {
    in_every_case(|case, lab| {
        Stored::unpack(case.release, "orchard", &lab.path("ada"));
        let mut ada = case.resume(lab, "ada");
        wait_for_lines(&mut [&mut ada], &case.lines("opened"));
        let [copy] = ada.room().copies() else { panic!("Ada has the copies {:?}", ada.room().copies()) };
        ada.room().restore_copy(copy).unwrap();
        wait_for_lines(&mut [&mut ada], &case.lines("copy"));
    });
}

#[test]
fn a_new_room_starts_from_the_save() {
    in_every_case(|case, lab| {
        let save = RoomSave::read(folder_of(case.release).join("orchard.save")).unwrap();
        let mut dan = case.start(Room::open(lab.url()).starting_from(save));
        wait_for_lines(&mut [&mut dan], &with_newcomer(&case.lines("shown")));
    });
}

#[test]
fn a_newcomer_gets_the_saved_room_from_the_host_alone() {
    in_every_case(|case, lab| {
        let (_host, link) = start_host(lab, case.release, &Stored::expected(case.release, "orchard"));
        let mut dan = case.start(Room::join(link).saved());
        wait_for_lines(&mut [&mut dan], &with_newcomer(&case.lines("opened")));
    });
}

#[test]
fn the_recording_leads_to_the_same_world() {
    in_every_case(|case, _| {
        let recording = Recording::read(File::open(folder_of(case.release).join("orchard.replay")).unwrap()).unwrap();
        let end = recording.duration();
        let mut viewer = case.start(Room::replay(recording));
        wait_until(&mut [&mut viewer], "the start", |_| true);
        let world = viewer.app.world_mut();
        world.query::<&mut Playback>().single_mut(world).unwrap().seek(end);
        wait_for_lines(&mut [&mut viewer], &case.lines("shown"));
    });
}
