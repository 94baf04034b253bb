//! People follow each other and see each other's selections, in virtual time.
#![allow(clippy::unwrap_used)]

use super::*;
use crate::{
    board::{BoardPlugin, together::Selected},
    editor::{Command, Notice, Selection, slides::Slideshow},
};
use bevy::{ecs::system::RunSystemOnce, window::PrimaryWindow};
use bevy_quorum::playtest::{Guest, Party};

const FRAME: Duration = Duration::from_millis(20);
const ADA: Guest = Guest(0);
const BOB: Guest = Guest(1);
const CY: Guest = Guest(2);
const FAR: View = View { corner: Vec2::new(4_000.0, -300.0), zoom: 2.0 };

struct Lab(Party);

impl Lab {
    fn new() -> Self {
        let whiteboard = |app: &mut App| {
            app.add_plugins(BoardPlugin)
                .init_resource::<Time<Real>>()
                .init_resource::<People>()
                .init_resource::<Following>()
                .init_resource::<Slideshow>()
                .init_resource::<Pointer>()
                .init_resource::<View>()
                .init_resource::<Shown>()
                .init_resource::<Notice>()
                .init_resource::<Selection>()
                .add_message::<Command>()
                .add_message::<RequestRedraw>()
                .add_observer(following::receive)
                .add_observer(selections::receive)
                .add_systems(First, |mut time: ResMut<Time<Real>>| time.advance_by(FRAME))
                .add_systems(
                    Update,
                    (clean_up, following::present, following::follow, following::send, selections::send).chain(),
                );
            app.world_mut().spawn((Window::default(), PrimaryWindow));
        };
        let mut party = Party::new(1, whiteboard).frame(FRAME);
        party.gather::<3>();
        party.run_for(Duration::from_secs(2));
        Self(party)
    }

    fn node(&self, person: Guest) -> NodeId {
        self.0.room(person).status().node.unwrap()
    }

    fn get<R: Resource>(&mut self, person: Guest) -> &R {
        self.0.app(person).world().resource()
    }

    fn act(&mut self, person: Guest, act: impl FnOnce(&mut World)) {
        act(self.0.app(person).world_mut());
        self.0.run_for(15 * FRAME);
    }

    fn follow(&mut self, person: Guest, leader: Guest) {
        let (me, leader) = (self.node(person), self.node(leader));
        let follow = move |mut following: ResMut<Following>, people: Res<People>, mut notice: ResMut<Notice>| {
            following.follow(leader, Some(me), &people, &mut notice);
        };
        self.act(person, |world| world.run_system_once(follow).unwrap());
    }

    fn asker(&mut self, person: Guest) -> Option<NodeId> {
        let world = self.0.app(person).world();
        world.resource::<Following>().asker(world.resource())
    }

    fn selected(&mut self, person: Guest, by: NodeId) -> Selected {
        self.get::<People>(person).get(by).unwrap().selected.clone()
    }
}

#[test]
fn followers_and_their_followers_see_the_leaders_view_until_they_move_the_board() {
    let mut lab = Lab::new();
    lab.follow(BOB, ADA);
    lab.follow(CY, BOB);
    lab.act(ADA, |world| world.insert_resource(FAR));
    assert_eq!([BOB, CY].map(|person| *lab.get::<View>(person)), [FAR; 2]);

    lab.follow(ADA, CY);
    assert_eq!(lab.get::<Following>(ADA).leader(), None, "that would be a circle");
    lab.act(BOB, |world| world.insert_resource(View::default()));
    assert_eq!(lab.get::<Following>(BOB).leader(), None);
    assert_eq!([ADA, BOB, CY].map(|person| *lab.get::<View>(person)), [FAR, View::default(), View::default()]);
}

#[test]
fn a_presenter_moves_only_the_views_of_those_who_agree() {
    let mut lab = Lab::new();
    lab.act(ADA, |world| _ = world.write_message(Command::Present));
    assert_eq!([BOB, CY].map(|person| lab.asker(person)), [Some(lab.node(ADA)); 2]);
    lab.follow(BOB, ADA);
    lab.act(ADA, |world| world.insert_resource(FAR));
    assert_eq!([BOB, CY].map(|person| *lab.get::<View>(person)), [FAR, View::default()]);

    lab.act(ADA, |world| _ = world.write_message(Command::Present));
    assert_eq!((lab.get::<Following>(BOB).leader(), lab.asker(CY)), (None, None));
    assert!(lab.get::<Notice>(BOB).text().is_some_and(|text| text.ends_with("has stopped presenting")));
}

#[test]
fn a_selection_reaches_people_who_join_later_and_goes_with_its_owner() {
    let mut lab = Lab::new();
    let (bob, selected) = (lab.node(BOB), Selected::Elements(vec![ElementId(7)]));
    lab.act(BOB, |world| world.resource_mut::<Selection>().replace([ElementId(7)]));
    assert_eq!(lab.selected(ADA, bob), selected);

    lab.0.run_for(Duration::from_secs(5));
    let late = lab.0.join();
    lab.0.run_for(Duration::from_secs(5));
    assert_eq!(lab.selected(late, bob), selected);

    lab.follow(ADA, BOB);
    lab.0.kill(BOB);
    lab.0.run_for(Duration::from_secs(20));
    assert_eq!((lab.selected(ADA, bob), lab.get::<Following>(ADA).leader()), (Selected::Nothing, None));
}

#[test]
fn a_flood_of_visitors_is_forgotten_but_not_the_people_who_are_here() {
    let mut lab = Lab::new();
    let bob = lab.node(BOB);
    lab.act(ADA, |world| {
        for node in (0..600).map(NodeId).chain([bob]) {
            world.resource_mut::<People>().entry(node).name = crate::board::PersonName::tidied("Somebody");
        }
    });
    let people = lab.get::<People>(ADA);
    assert!(people.0.len() <= 3, "{} people", people.0.len());
    assert_eq!(people.name(bob), "Somebody");
}

#[test]
fn a_follower_who_has_missed_a_view_gets_it_again() {
    let mut lab = Lab::new();
    lab.follow(BOB, ADA);
    let ada = lab.node(ADA);
    let old = lab.get::<People>(BOB).get(ada).unwrap().outlook.sight;
    lab.act(ADA, |world| world.insert_resource(FAR));
    lab.0.run_for(10 * REPEAT_INTERVAL);
    lab.act(BOB, |world| world.resource_mut::<People>().entry(ada).outlook.sight = old);
    lab.0.run_for(2 * REPEAT_INTERVAL);
    assert_eq!(*lab.get::<View>(BOB), FAR);
}
