//! Random deterministic rules end with the same world, whether one director runs them or many. `SYNC_SEEDS` sets how many games.

use super::bank::*;
use crate::dice::Dice;
use bevy::{
    ecs::{
        schedule::{ScheduleConfigs, ScheduleLabel},
        system::ScheduleSystem,
    },
    state::app::StatesPlugin,
};
use std::collections::BTreeMap;

const FRAMES: u64 = 360;

#[derive(States, Reflect, Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
enum Season {
    #[default]
    Summer,
    Winter,
}

#[derive(Component, Reflect)]
#[require(Synced)]
struct Beast(u64);

#[derive(Component, Reflect)]
struct Health(u64);

#[derive(Component, Reflect)]
struct Burning;

/// The number of frames in which the rules have run.
#[derive(Resource, Reflect, Default)]
struct Frame(u64);

#[derive(Resource, Reflect, Default)]
struct Births(u64);

#[derive(Resource, Reflect)]
struct Bell(Timer);

/// For each rule, a sum of what it has seen, and of when.
#[derive(Resource, Reflect, Default)]
struct Books([u64; 24]);

#[derive(Message)]
struct Howl(u64);

#[derive(Event)]
struct Rung;

#[derive(bevy::ecs::system::SystemParam)]
struct Scribe<'w> {
    books: ResMut<'w, Books>,
    frame: Res<'w, Frame>,
}

impl Scribe<'_> {
    fn note(&mut self, page: usize, values: impl IntoIterator<Item = u64>) {
        for value in values {
            self.books.0[page] += Dice::new(value * 1_000 + self.frame.0).roll() >> 24;
        }
    }
}

impl Frame {
    fn is_due(&self, period: u64) -> bool {
        self.0.is_multiple_of(period)
    }

    /// A delta waits for only a few frames until messages and removals are read, so these come in bursts.
    fn is_in_burst(&self, period: u64) -> bool {
        self.is_due(period) && self.0 % 4 < 2
    }
}

fn beast(births: &mut Births) -> impl Bundle {
    births.0 += 1;
    (Beast(births.0), Health(2 + births.0 % 5))
}

type Rule = ScheduleConfigs<ScheduleSystem>;

fn writers(dice: &mut Dice, has_removals: bool) -> Vec<Rule> {
    let [breeding, hurting, reaping, burning, howling] = [(); 5].map(|()| 1 + dice.roll() % 5);
    let season_length = 4 * (3 + dice.roll() % 12);
    let breed = move |beasts: Query<&Beast>, frame: Res<Frame>, mut births: ResMut<Births>, mut commands: Commands| {
        if frame.is_due(breeding) && beasts.count() < 16 {
            commands.spawn(beast(&mut births));
        }
    };
    let hurt = move |beasts: Query<(&Beast, &mut Health)>, frame: Res<Frame>| {
        for (_, mut health) in beasts.into_iter().filter(|(beast, _)| (beast.0 + frame.0).is_multiple_of(2 * hurting)) {
            health.0 = health.0.saturating_sub(1);
        }
    };
    let reap = move |beasts: Query<(Entity, &Health)>, frame: Res<Frame>, mut commands: Commands| {
        let dead = beasts.iter().filter(|(_, health)| health.0 == 0 && frame.is_in_burst(reaping));
        dead.for_each(|(entity, _)| commands.entity(entity).try_despawn());
    };
    let burn = move |beasts: Query<(Entity, &Beast, Has<Burning>)>, frame: Res<Frame>, mut commands: Commands| {
        for (entity, beast, burns) in beasts.iter().filter(|_| frame.is_in_burst(burning)) {
            match (beast.0 + frame.0) % 3 {
                0 if burns => _ = commands.entity(entity).try_remove::<Burning>(),
                1 => _ = commands.entity(entity).try_insert(Burning),
                _ => {}
            }
        }
    };
    let howl = move |beasts: Query<&Beast>, frame: Res<Frame>, mut howls: MessageWriter<Howl>| {
        if frame.is_in_burst(howling) {
            howls.write(Howl(beasts.iter().map(|beast| beast.0).sum()));
        }
    };
    let ring = |mut bell: ResMut<Bell>, mut commands: Commands| {
        if bell.0.tick(ms(16)).just_finished() {
            commands.trigger(Rung);
        }
    };
    let turn = move |frame: Res<Frame>, season: Res<State<Season>>, mut next: ResMut<NextState<Season>>| {
        if frame.is_due(season_length) {
            next.set(if *season.get() == Season::Summer { Season::Winter } else { Season::Summer });
        }
    };
    let mut rules = Vec::from([breed.into_configs(), hurt.into_configs(), reap.into_configs(), burn.into_configs()]);
    rules.extend([howl.into_configs(), ring.into_configs()]);
    rules.extend(has_removals.then(|| turn.into_configs()));
    rules
}

/// Some of these run only in one season, or in every few frames, and so have more to catch up on.
fn change_readers(dice: &mut Dice, first_page: usize) -> Vec<Rule> {
    let [added, changed, burning, births] = [0, 1, 2, 3].map(|page| first_page + page);
    let readers = [
        (move |new: Query<&Beast, Added<Beast>>, mut scribe: Scribe| scribe.note(added, new.iter().map(|it| it.0)))
            .into_configs(),
        (move |hurt: Query<(&Beast, &Health), Changed<Health>>, mut scribe: Scribe| {
            scribe.note(changed, hurt.iter().map(|(beast, health)| beast.0 * 10 + health.0));
        })
        .into_configs(),
        (move |lit: Query<&Beast, Added<Burning>>, mut scribe: Scribe| scribe.note(burning, lit.iter().map(|it| it.0)))
            .into_configs(),
        (move |count: Res<Births>, mut scribe: Scribe| scribe.note(births, count.is_changed().then_some(count.0)))
            .into_configs(),
    ];
    let gate = |rule: Rule| match dice.roll() % 4 {
        0 => rule.run_if(in_state(Season::Winter)),
        1 => rule.run_if(|frame: Res<Frame>| frame.is_due(7)),
        _ => rule,
    };
    readers.map(gate).into()
}

fn queue_readers(first_page: usize, has_removals: bool) -> Vec<Rule> {
    let hear = move |mut howls: MessageReader<Howl>, mut scribe: Scribe| {
        scribe.note(first_page, howls.read().map(|howl| howl.0));
    };
    let mourn =
        move |mut dead: RemovedComponents<Beast>, mut quenched: RemovedComponents<Burning>, mut scribe: Scribe| {
            scribe.note(first_page + 1, dead.read().map(|_| 1).chain(quenched.read().map(|_| 2)));
        };
    [hear.into_configs()].into_iter().chain(has_removals.then(|| mourn.into_configs())).collect()
}

fn game(seed: u64, app: &mut App) {
    let mut dice = Dice::new(seed);
    // Removals and transitions follow the frames, so fixed steps see them at uneven times even without a takeover.
    let schedule = if seed % 4 == 3 { FixedUpdate.intern() } else { Update.intern() };
    let has_removals = schedule == Update.intern();
    app.add_plugins(StatesPlugin).init_state::<Season>().sync_state::<Season>().add_message::<Howl>();
    app.sync::<Beast>().sync::<Health>().sync::<Burning>();
    app.init_resource::<Frame>().sync_resource::<Frame>().init_resource::<Births>().sync_resource::<Births>();
    app.init_resource::<Books>().sync_resource::<Books>();
    app.insert_resource(Bell(Timer::new(ms(50 + dice.roll() % 200), TimerMode::Repeating))).sync_resource::<Bell>();
    app.add_observer(|_: On<Rung>, mut scribe: Scribe| scribe.note(20, [1]));
    app.add_observer((|_: On<Add<Beast>>, mut scribe: Scribe| scribe.note(21, [1])).run_if(is_director));
    app.add_observer((|_: On<Remove<Burning>>, mut scribe: Scribe| scribe.note(22, [1])).run_if(is_director));
    let spawn_yeti = |mut births: ResMut<Births>, mut commands: Commands| {
        commands.spawn((beast(&mut births), DespawnOnExit(Season::Winter)));
    };
    app.add_systems(OnEnter(Season::Winter), spawn_yeti.run_if(is_director));

    let mut rules = writers(&mut dice, has_removals);
    for first_page in [0, 6] {
        rules.extend(change_readers(&mut dice, first_page));
        rules.extend(queue_readers(first_page + 4, has_removals));
    }
    let mut all = (|mut frame: ResMut<Frame>| frame.0 += 1).into_configs();
    while !rules.is_empty() {
        all = (all, rules.swap_remove(dice.roll() as usize % rules.len())).chain();
    }
    app.add_systems(schedule, all.run_if(is_director).run_if(|frame: Res<Frame>| frame.0 < FRAMES));
}

type Ending = ([u64; 24], BTreeMap<u64, (u64, bool)>, Season);

fn frame(party: &mut Party) -> u64 {
    let players = party.players().into_iter();
    players.map(|guest| party.world(guest).resource::<Frame>().0).max().unwrap()
}

fn ending(mut party: Party) -> Ending {
    // A player who was cut off may have finished alone, in a world that then gives way.
    let have_all_finished =
        |party: &mut Party| party.players().into_iter().all(|guest| party.world(guest).resource::<Frame>().0 == FRAMES);
    assert!(party.run_until(ms(60_000), have_all_finished));
    party.run_for(ms(3_000));
    party.agree(|world| {
        let mut beasts = world.query::<(&Beast, &Health, Has<Burning>)>();
        let beasts = beasts.iter(world).map(|(beast, health, burns)| (beast.0, (health.0, burns))).collect();
        (world.resource::<Books>().0, beasts, *world.resource::<State<Season>>().get())
    })
}

#[test]
fn disturbed_directors_reach_the_same_world_as_a_single_one() {
    let mut changes = 0;
    let mut games = 0;
    for seed in crate::seeds::seeds("SYNC_SEEDS", 8) {
        let new_party = || Party::new(seed, move |app| game(seed, app)).without_restores();
        let mut alone = new_party();
        alone.open();

        let mut dice = Dice::new(!seed);
        let conditions =
            Conditions { loss_permille: 20 * (seed % 3), ..Conditions::round_trip(ms(20 + seed % 5 * 25)) };
        let mut party = new_party().over(conditions).frame(ms([16, 11, 25][seed as usize / 4 % 3]));
        if seed % 2 == 1 {
            party = party.rooms(|room| room.go_on(GoOn::after(ms(3_000)).drop_commands()));
        }
        party.gather::<3>();
        while frame(&mut party) < FRAMES - 40 {
            assert!(party.run_until(ms(30_000), |party| party.director().is_some()), "seed {seed}");
            party.run_for(ms(dice.roll() % 500));
            let Some(director) = party.director() else { continue };
            changes += 1;
            match dice.roll() % 4 {
                0 => party.world(director).commands().hand_over_direction(),
                1 => party.freeze(director, ms(1_500)),
                2 => party.leave(director),
                _ => party.kill(director),
            }
            party.run_until(ms(2_000), |party| party.director().is_some_and(|other| other != director));
            if !party.players().contains(&director) {
                party.restart(director);
            }
        }
        assert_eq!(ending(party), ending(alone), "SYNC_SEEDS={seed}..{}", seed + 1);
        games += 1;
    }
    println!("{changes} changes of director in {games} games");
    assert!(changes >= 2 * games);
}
