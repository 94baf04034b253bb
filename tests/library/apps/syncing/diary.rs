//! A game of chance whose apps write down what their observers, `OnEnter` systems and queries see.
//!
//! Every director adds its frames to one history. In each of its own frames, every other app compares what it has seen with
//! the directors' frames between the one that it showed before, and the one that it shows now.

use super::bank::*;
use crate::dice::Dice;
use bevy::state::app::StatesPlugin;
use bevy_quorum::{
    replicate::{Rejoined, StateRestored},
    sync::FramesTakenBack,
};
use std::{
    collections::HashMap,
    sync::{Arc, Mutex},
    time::Duration,
};

/// The events of older frames may be skipped. An app that is this far behind may get only the net result.
const STALE: Duration = Duration::from_millis(600);
const CATCHING_UP: Duration = Duration::from_secs(3);

#[derive(Default)]
pub struct History {
    /// The party's time, as the apps' frames tell it.
    now: Duration,
    frames: HashMap<u64, Frame>,
    /// How many of the directors' observations have been compared, and how many were excused.
    pub compared: usize,
    pub excused: usize,
}

struct Frame {
    previous: u64,
    at: Duration,
    seen: Vec<Seen>,
    world: Snapshot,
}

#[derive(Clone, Debug, PartialEq)]
enum Seen {
    Added(u32, Phase),
    /// With its last worth.
    Removed(u32, u32),
    Marked(u32, bool),
    Event(&'static str, Option<u32>, Phase),
    Entered(Phase),
    Exited(Phase),
}

/// The state, and each thing with its worth, its marker and its children.
type Snapshot = (Phase, Vec<(u32, u32, bool, Vec<u32>)>);

#[derive(Resource)]
struct Diary {
    history: Arc<Mutex<History>>,
    /// The party's time when this app started.
    started: Duration,
    dice: Dice,
    seen: Vec<Seen>,
    /// The director's frame that this app has shown last.
    shown: u64,
    /// Whether frames were taken back since then, or the app got another world.
    was_interrupted: bool,
}

#[derive(States, Reflect, Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
enum Phase {
    #[default]
    Lobby,
    /// Lasts for one frame.
    Loading,
    Playing,
}

/// Names the director's last frame.
#[derive(Resource, Reflect, Default)]
struct FrameId(u64);

#[derive(Component, Reflect)]
#[require(Synced, Transform)]
struct Thing(u32);

#[derive(Component, Reflect)]
struct Worth(u32);

#[derive(Component, Reflect)]
struct Marker;

#[derive(EntityEvent, Reflect)]
struct Pinged(Entity);

/// Every app's observer of `Pinged` triggers this.
#[derive(EntityEvent, Reflect)]
struct Echoed(Entity);

#[derive(EntityEvent, Reflect)]
#[entity_event(propagate, auto_propagate)]
struct Struck(Entity);

#[derive(Message, Reflect)]
pub struct Wish;

pub fn game(history: Arc<Mutex<History>>, seed: u64) -> impl Fn(&mut App) {
    let apps = std::cell::Cell::new(0);
    move |app| {
        let dice = Dice::new(seed * 1_000 + apps.replace(apps.get() + 1));
        app.insert_resource(Diary {
            history: history.clone(),
            started: history.lock().unwrap().now,
            dice,
            seen: Vec::new(),
            shown: 0,
            was_interrupted: false,
        });
        app.add_plugins(StatesPlugin).init_state::<Phase>().sync_state::<Phase>();
        app.init_resource::<FrameId>().sync_resource::<FrameId>();
        app.sync::<Thing>().sync::<Worth>().sync::<Marker>().sync::<Transform>();
        app.sync_event::<Pinged>().sync_event::<Echoed>().sync_event::<Struck>().add_player_message::<Wish>();
        if seed % 2 == 1 {
            app.stream(Stream::position_2d(4_096.0));
        }
        app.add_systems(OnEnter(Phase::Loading), |mut next: ResMut<NextState<Phase>>| next.set(Phase::Playing));
        app.add_systems(Update, (play, glide).chain().run_if(is_director));
        app.add_systems(PostUpdate, end_frame);
        app.add_observer(|pinged: On<Pinged>, mut commands: Commands| commands.trigger(Echoed(pinged.0)));
        add_witnesses(app);
    }
}

fn add_witnesses(app: &mut App) {
    fn note_event<E: EntityEvent>(name: &'static str, app: &mut App) {
        app.add_observer(
            move |event: On<E>, things: Query<&Thing>, phase: Res<State<Phase>>, mut diary: ResMut<Diary>| {
                let number = things.get(event.event().event_target()).ok().map(|thing| thing.0);
                diary.seen.push(Seen::Event(name, number, **phase));
            },
        );
    }
    note_event::<Pinged>("pinged", app);
    note_event::<Echoed>("echoed", app);
    note_event::<Struck>("struck", app);
    for phase in [Phase::Lobby, Phase::Loading, Phase::Playing] {
        app.add_systems(OnEnter(phase), move |mut diary: ResMut<Diary>| diary.seen.push(Seen::Entered(phase)));
        app.add_systems(OnExit(phase), move |mut diary: ResMut<Diary>| diary.seen.push(Seen::Exited(phase)));
    }
    app.add_observer(
        |it: On<Add<Thing>>, things: Query<&Thing>, phase: Res<State<Phase>>, mut diary: ResMut<Diary>| {
            diary.seen.push(Seen::Added(things.get(it.entity).unwrap().0, **phase));
        },
    );
    app.add_observer(|it: On<Remove<Thing>>, things: Query<(&Thing, &Worth)>, mut diary: ResMut<Diary>| {
        let (thing, worth) = things.get(it.entity).unwrap();
        diary.seen.push(Seen::Removed(thing.0, worth.0));
    });
    app.add_observer(|it: On<Add<Marker>>, things: Query<&Thing>, mut diary: ResMut<Diary>| {
        diary.seen.push(Seen::Marked(things.get(it.entity).unwrap().0, true));
    });
    app.add_observer(|it: On<Remove<Marker>>, things: Query<&Thing>, mut diary: ResMut<Diary>| {
        diary.seen.push(Seen::Marked(things.get(it.entity).unwrap().0, false));
    });
    app.add_observer(|_: On<FramesTakenBack>, mut diary: ResMut<Diary>| diary.was_interrupted = true);
    app.add_observer(|_: On<StateRestored>, mut diary: ResMut<Diary>| diary.was_interrupted = true);
    app.add_observer(|_: On<Rejoined>, mut diary: ResMut<Diary>| diary.was_interrupted = true);
}

fn roll(world: &mut World, sides: usize) -> usize {
    world.resource_mut::<Diary>().dice.roll() as usize % sides
}

fn any_thing(world: &mut World) -> Option<Entity> {
    let things = Vec::from_iter(world.query_filtered::<Entity, With<Thing>>().iter(world));
    things.get(roll(world, things.len().max(1))).copied()
}

fn spawn(world: &mut World) -> Entity {
    let number = roll(world, 1_000_000) as u32;
    world.spawn((Thing(number), Worth(0))).id()
}

fn play(world: &mut World, wishes: &mut bevy::ecs::system::SystemState<MessageReader<FromPlayer<Wish>>>) {
    let id = world.resource_mut::<Diary>().dice.roll();
    world.resource_mut::<FrameId>().0 = id;
    let wishes = wishes.get_mut(world).unwrap().read().count();
    // A step's insertions and removals are shown before its events, so they get frames of their own.
    if wishes == 0 && roll(world, 8) == 0 {
        return rearrange(world);
    }
    for _ in 0..wishes + roll(world, 10).saturating_sub(6) {
        act(world);
        world.flush();
    }
}

fn act(world: &mut World) {
    let count = world.query::<&Thing>().iter(world).count();
    let Some(thing) = any_thing(world) else {
        spawn(world);
        return;
    };
    match roll(world, 12) {
        0 | 1 if count < 12 => _ = spawn(world),
        2 if count < 12 => {
            let child = spawn(world);
            world.entity_mut(thing).add_child(child);
        }
        3 => world.get_mut::<Worth>(thing).unwrap().0 += 1,
        4 | 5 => world.trigger(Pinged(thing)),
        6 => world.trigger(Struck(thing)),
        7 | 8 => {
            world.get_mut::<Worth>(thing).unwrap().0 += 100;
            world.trigger(Pinged(thing));
            world.flush();
            world.despawn(thing);
        }
        9 => {
            let flash = spawn(world);
            world.trigger(Pinged(flash));
            world.flush();
            world.despawn(flash);
        }
        10 if roll(world, 3) == 0 => {
            let phase = [Phase::Lobby, Phase::Loading, Phase::Playing][roll(world, 3)];
            world.resource_mut::<NextState<Phase>>().set(phase);
        }
        _ => {}
    }
}

fn rearrange(world: &mut World) {
    let Some((thing, other)) = any_thing(world).zip(any_thing(world)) else { return };
    let is_free = |entity| world.get::<Children>(entity).is_none();
    let may_adopt = is_free(other) && thing != other;
    match roll(world, 4) {
        0 if world.entity(thing).contains::<Marker>() => _ = world.entity_mut(thing).remove::<Marker>(),
        0 => _ = world.entity_mut(thing).insert(Marker),
        1 if may_adopt => {
            world.entity_mut(thing).add_child(other);
            // Otherwise, this could be in one step with a despawn of the new parent, which changes the order of the despawns.
            world.trigger(Pinged(thing));
        }
        2 => _ = world.entity_mut(thing).remove::<ChildOf>(),
        _ => world.get_mut::<Children>(thing).into_iter().for_each(|mut children| {
            let last = children.len() - 1;
            children.swap(0, last);
        }),
    }
}

/// Some things move, so that frames are shown late.
fn glide(things: Query<(&Thing, &mut Transform)>) {
    for (_, mut transform) in things.into_iter().filter(|(thing, _)| thing.0 % 8 == 0) {
        transform.translation.x += 1.0;
    }
}

fn snapshot(
    phase: Res<State<Phase>>,
    things: Query<(&Thing, &Worth, Has<Marker>, Option<&Children>), With<Synced>>,
) -> Snapshot {
    let number = |child: &Entity| things.get(*child).map_or(u32::MAX, |(thing, ..)| thing.0);
    let describe = |(thing, worth, is_marked, children): (&Thing, &Worth, bool, Option<&Children>)| {
        (thing.0, worth.0, is_marked, children.into_iter().flatten().map(number).collect())
    };
    let mut things = Vec::from_iter(things.iter().map(describe));
    things.sort();
    (**phase, things)
}

fn end_frame(world: &mut World) {
    let is_directing = world.run_system_cached(is_director).unwrap();
    let is_inside = world.query::<&Room>().iter(world).any(Room::is_caught_up);
    let snapshot = world.run_system_cached(snapshot).unwrap();
    let id = world.resource::<FrameId>().0;
    let running_for = world.resource::<Time<Real>>().elapsed();
    let diary = world.resource_mut::<Diary>().into_inner();
    let seen = std::mem::take(&mut diary.seen);
    let previous = std::mem::replace(&mut diary.shown, if is_inside { id } else { 0 });
    let was_interrupted = std::mem::take(&mut diary.was_interrupted);
    let mut history = diary.history.lock().unwrap();
    history.now = history.now.max(diary.started + running_for);
    if is_directing {
        let at = history.now;
        history.frames.insert(id, Frame { previous, at, seen, world: snapshot });
    } else if is_inside && id != 0 {
        assert_eq!(snapshot, history.frames[&id].world, "queries see what the director's saw");
        history.compare(previous, id, seen, was_interrupted);
    }
}

impl History {
    fn compare(&mut self, previous: u64, shown: u64, mut seen: Vec<Seen>, was_interrupted: bool) {
        let ids = std::iter::successors(Some(shown), |id| Some(self.frames.get(id)?.previous));
        let ids = Vec::from_iter(ids.take_while(|id| *id != previous));
        if previous == 0 || was_interrupted {
            return;
        }
        assert!(!ids.contains(&0), "an app goes back to an earlier frame only after saying so");
        let frames = Vec::from_iter(ids.iter().rev().map(|id| &self.frames[id]));
        let age = frames.first().map_or(Duration::ZERO, |oldest| self.now - oldest.at);
        let mut expected = Vec::from_iter(frames.iter().flat_map(|frame| frame.seen.clone()));
        let count = expected.len();
        if age >= CATCHING_UP {
            self.excused += count;
            return;
        }
        if age >= STALE {
            [&mut seen, &mut expected].into_iter().for_each(|all| all.retain(|it| !matches!(it, Seen::Event(..))));
        }
        assert_eq!(seen, expected, "observers and `OnEnter` see what the director's saw, {age:?} ago");
        self.compared += expected.len();
        self.excused += count - expected.len();
    }
}
