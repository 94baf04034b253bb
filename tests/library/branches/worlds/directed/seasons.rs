//! Seasons of the hamlet: four friends come and go, with crashes, second devices, two updates, and
//! networks that fail for some seconds.
//!
//! `DIRECTED_SEEDS=200` runs more of them, and `DIRECTED_SEEDS=41..42` a single one.

use super::hamlet::*;
use crate::seeds::seeds;
use bevy::ecs::{component::Mutable, entity_disabling::Disabled};
use bevy_quorum::{raft::Config, sync::SyncedValue};
use std::{
    cell::Cell,
    collections::{BTreeMap, BTreeSet},
    hash::{DefaultHasher, Hasher},
    ops::Range,
    panic::catch_unwind,
    rc::Rc,
};

/// The game and its updates. Each is played for a third of the season.
const EDITIONS: [fn(&mut App); 3] = [with_a_register, with_lamps, with_a_well];
const EVENINGS: usize = 9;
const FRIENDS: usize = 4;
/// The time between a friend's actions. Evenings with long steps are longer than any short split.
const STEP_MS: u64 = 400;
const LONG_STEP_MS: u64 = 3_000;

/// The plots for which this world's directors have read a hero's wish. One without a house was refused for lack of wood.
#[derive(Resource, Reflect, Default, Clone)]
struct Register(Vec<u32>);

fn with_a_register(app: &mut App) {
    let write = |mut wishes: MessageReader<FromPlayer<Wish>>, heroes: Query<&Wood>, mut register: ResMut<Register>| {
        for wish in wishes.read().filter(|wish| heroes.contains(wish.player)) {
            if let Wish::Build(plot) = wish.value {
                register.0.push(plot);
            }
        }
    };
    hamlet(app);
    app.init_resource::<Register>().sync_resource::<Register>().add_systems(Update, write.run_if(is_director));
}

mod first_lamp {
    use super::*;

    #[derive(Component, Reflect)]
    pub struct Lamp {
        pub house: Entity,
    }
}

#[derive(Component, Reflect)]
struct Lamp {
    oil: u32,
    lights: Entity,
}

#[derive(Component, Reflect, Clone)]
struct Boots;

/// Gives each house a lamp, and each hero boots.
fn with_lamps_like<L: Component<Mutability = Mutable> + SyncedValue>(app: &mut App, lamp: fn(Entity) -> L) {
    let light = move |dark: Query<Entity, (With<House>, Without<L>)>, mut commands: Commands| {
        dark.iter().for_each(|house| _ = commands.entity(house).insert(lamp(house)));
    };
    let add_boots = |model: Single<Entity, (With<Hero>, Without<RoomPlayer>, Allow<Disabled>)>,
                     mut commands: Commands| {
        commands.entity(*model).insert(Boots);
    };
    with_a_register(app);
    app.sync::<L>().sync::<Boots>().add_systems(PostStartup, add_boots).add_systems(Update, light.run_if(is_director));
}

fn with_lamps(app: &mut App) {
    with_lamps_like(app.set_edition(1), |house| first_lamp::Lamp { house });
}

fn with_a_well(app: &mut App) {
    #[derive(Resource, Reflect, Default)]
    struct Well(f32);
    let fill = |mut well: ResMut<Well>, time: Res<Time>| well.0 += time.delta_secs();
    with_lamps_like(app.set_edition(2), |house| Lamp { oil: 5, lights: house });
    app.rename_field::<Lamp>("house", "lights");
    app.init_resource::<Well>().sync_resource::<Well>().add_systems(Update, fill.run_if(is_director));
}

struct Season {
    party: Party,
    /// The one of [`EDITIONS`] that an app gets when it starts.
    edition: Rc<Cell<usize>>,
    dice: DefaultHasher,
    has_host: bool,
    /// Whether nothing crashes and no network fails.
    is_calm: bool,
    friends: Vec<Friend>,
    next_plot: u32,
    story: Vec<String>,
}

struct Friend {
    /// The device on which this friend plays.
    guest: Guest,
    other_device: Option<Guest>,
    /// The houses in the copies on the other device, at the end of the season.
    copied_there: BTreeSet<u32>,
    id: NodeId,
    chops: u32,
    wished: BTreeSet<u32>,
    /// Those of the wished houses that this friend has seen.
    built: BTreeSet<u32>,
    copies_announced: usize,
}

impl Friend {
    fn change_device(&mut self) {
        if let Some(other) = &mut self.other_device {
            std::mem::swap(&mut self.guest, other);
        }
    }
}

/// What seasons have left.
#[derive(Debug, Default)]
struct Harvest {
    houses: usize,
    only_in_copies: usize,
    copies: usize,
}

impl Season {
    fn play(seed: u64, has_host: bool) -> Harvest {
        let config = match seed % 2 {
            0 => Config::default(),
            _ => Config { mark_entries: 40, tail_bytes: 0, ..default() },
        };
        let rule = if has_host { Room::saved } else { Room::lasting };
        let edition = Rc::new(Cell::new(0));
        let installed = edition.clone();
        let game = move |app: &mut App| EDITIONS[installed.get()](app);
        let party = Party::new(seed, game).over(Conditions::round_trip(ms(60))).frame(ms(200));
        let mut party = party.rooms(rule).config(config).without_restores();
        let guests = party.friends::<FRIENDS>();
        let new_friend = |guest| Friend {
            guest,
            other_device: None,
            copied_there: default(),
            id: party.id(guest),
            chops: 0,
            wished: default(),
            built: default(),
            copies_announced: 0,
        };
        let friends = guests.map(new_friend).into();
        party.night();
        let mut dice = DefaultHasher::new();
        dice.write_u64(seed);
        let is_calm = seed.is_multiple_of(5);
        let mut season = Self { party, edition, dice, has_host, is_calm, friends, next_plot: 0, story: Vec::new() };
        for evening in 0..EVENINGS {
            season.edition.set(evening * EDITIONS.len() / EVENINGS);
            season.spend_evening();
        }
        season.check()
    }

    fn below(&mut self, end: usize) -> usize {
        self.dice.write_u8(0);
        self.dice.finish() as usize % end
    }

    fn goes_wrong(&mut self, one_in: usize) -> bool {
        self.below(one_in) == 0 && !self.is_calm
    }

    /// Returns the steps in which each friend is there.
    fn plan_visits(&mut self) -> BTreeMap<usize, Range<usize>> {
        let mut visits = BTreeMap::new();
        for _ in 0..1 + self.below(3) {
            let start = if visits.is_empty() { 0 } else { self.below(15) };
            let length = if self.goes_wrong(8) { 1 + self.below(10) } else { 20 + self.below(25) };
            visits.insert(self.below(FRIENDS), start..start + length);
        }
        visits
    }

    fn spend_evening(&mut self) {
        let visits = self.plan_visits();
        let step_ms = if self.below(4) == 0 { LONG_STEP_MS } else { STEP_MS };
        let hiccup_start = self.below(30);
        // It lasts for up to a minute.
        let hiccup = self.goes_wrong(2).then(|| hiccup_start..hiccup_start + 2 + self.below(19));
        self.story
            .push(format!("an evening with steps of {step_ms} ms, the visits {visits:?} and the hiccup {hiccup:?}"));
        for step in 0..=visits.values().map(|visit| visit.end).max().unwrap() {
            let players = self.party.players();
            if hiccup.as_ref().is_some_and(|hiccup| hiccup.start == step) && !players.is_empty() {
                let victim = players[self.below(players.len())];
                self.story.push(format!("  {victim:?} goes offline"));
                self.party.go_offline(victim);
            } else if hiccup.as_ref().is_some_and(|hiccup| hiccup.end == step) {
                self.party.network().heal();
            }
            for (&friend, visit) in &visits {
                match step {
                    _ if step == visit.start => self.start(friend),
                    _ if step == visit.end => self.stop(friend),
                    _ if visit.contains(&step) => self.act(friend),
                    _ => {}
                }
            }
            self.party.run_for(ms(step_ms));
        }
        self.party.night();
    }

    /// Starts the game on one of a friend's devices. The second one begins with a duplicate of the first one's folder.
    fn start(&mut self, number: usize) {
        let changes_device = self.below(4) == 0;
        let friend = &mut self.friends[number];
        if changes_device && friend.other_device.is_none() {
            let folder = self.party.disk(friend.guest).backup();
            friend.other_device = Some(friend.guest);
            friend.guest = self.party.resume(folder);
        } else {
            if changes_device {
                friend.change_device();
            }
            self.party.restart(friend.guest);
        }
        self.story.push(format!("  friend {number} starts {:?}", friend.guest));
    }

    fn act(&mut self, friend: usize) {
        let choice = self.below(6);
        let friend = &mut self.friends[friend];
        let guest = friend.guest;
        let Some(wood) = self.party.wood(guest).filter(|_| self.party.room(guest).is_caught_up()) else { return };
        friend.built.extend(self.party.plots(guest).into_iter().filter(|plot| friend.wished.contains(plot)));
        self.party.step(guest);
        if choice == 0 {
            friend.chops += 1;
            self.party.world(guest).write_message(Wish::Chop);
        } else if choice <= 2 && wood > 0 {
            friend.wished.insert(self.next_plot);
            self.party.world(guest).write_message(Wish::Build(self.next_plot));
            self.next_plot += 1;
        }
    }

    fn stop(&mut self, friend: usize) {
        let crashes = self.goes_wrong(3);
        let guest = self.friends[friend].guest;
        self.friends[friend].copies_announced += self.party.told(guest).copies;
        let seen = (self.party.plots(guest), self.party.wood(guest), self.party.saving(guest));
        self.story.push(format!("  {guest:?} {} with {seen:?}", if crashes { "crashes" } else { "quits" }));
        if crashes { self.party.kill(guest) } else { self.party.quit(guest) }
    }

    /// Lets everybody meet, and then go over to their other device one by one.
    fn meet_with_all_devices(&mut self) {
        self.friends.iter().for_each(|friend| self.party.restart(friend.guest));
        self.party.meet();
        // A device can tell what the final world lacks only after all the others have been there.
        for _ in 0..2 {
            for friend in self.friends.iter_mut().filter(|friend| friend.other_device.is_some()) {
                friend.copies_announced += self.party.told(friend.guest).copies;
                if !friend.built.is_subset(&BTreeSet::from_iter(self.party.plots(friend.guest))) {
                    friend.copied_there = BTreeSet::from_iter(self.party.plots_in_copies(friend.guest).concat());
                }
                self.party.quit(friend.guest);
                friend.change_device();
                self.party.restart(friend.guest);
                self.party.meet();
            }
        }
    }

    fn check(&mut self) -> Harvest {
        self.meet_with_all_devices();
        let plots = self.party.plots(self.friends[0].guest);
        assert!(plots.is_sorted_by(|plot, next| plot < next), "a wish was granted twice: {plots:?}");
        let world = BTreeSet::from_iter(plots.iter().copied());
        let register: Register = self.party.get(self.friends[0].guest);
        let mut harvest = Harvest::default();
        for friend in &self.friends {
            let guest = friend.guest;
            assert_eq!(self.party.plots(guest), plots);
            let wood = self.party.wood(guest).expect("everybody has a hero");
            assert_eq!(self.party.id(guest), friend.id, "{guest:?} has become somebody else");
            let app = self.party.world(guest);
            assert_eq!(app.query::<(&Hero, &Boots, &RoomPlayer)>().iter(app).count(), FRIENDS);
            let lit = app.query::<(Entity, &Lamp)>().iter(app).filter(|(house, lamp)| lamp.lights == *house).count();
            assert_eq!(lit, plots.len(), "a lamp has lost its house");
            let houses = (&world & &friend.wished).len() as u32;
            assert!(wood + houses <= 2 * friend.chops, "{guest:?} has got wood twice");

            let missing = &friend.built - &world;
            if !missing.is_empty() {
                // A player can spend the same wood on two devices, if the first one has stopped before it could save.
                let is_refused = |plot| friend.other_device.is_some() && register.0.contains(plot);
                assert!(!self.has_host || missing.iter().all(is_refused), "the world lacks {missing:?} of {guest:?}");
                assert!(friend.copies_announced + self.party.told(guest).copies > 0, "{guest:?} wasn't told");
                let copied = &BTreeSet::from_iter(self.party.plots_in_copies(guest).concat()) | &friend.copied_there;
                assert!(missing.is_subset(&copied), "{guest:?} has lost {:?}", &missing - &copied);
            }
            harvest.houses += friend.built.len();
            harvest.only_in_copies += missing.len();
            harvest.copies += self.party.room(guest).copies().len();
        }
        assert!(!(self.is_calm && self.has_host) || harvest.copies == 0, "the world has forked without a reason");
        harvest
    }
}

impl Drop for Season {
    fn drop(&mut self) {
        if std::thread::panicking() {
            println!("{}", self.story.join("\n"));
            println!("DIRECTED_SEEDS={}..{}", self.party.seed(), self.party.seed() + 1);
        }
    }
}

fn play_seasons(has_host: bool) {
    let seeds = seeds("DIRECTED_SEEDS", 3);
    let mut total = Harvest::default();
    let mut failed = Vec::new();
    for seed in seeds.clone() {
        match catch_unwind(|| Season::play(seed, has_host)) {
            Ok(harvest) => {
                println!("season {seed} has left {harvest:?}");
                total.houses += harvest.houses;
                total.only_in_copies += harvest.only_in_copies;
                total.copies += harvest.copies;
            }
            Err(_) => failed.push(seed),
        }
    }
    println!("the seasons {seeds:?} have left {total:?}");
    assert_eq!(failed, [0; 0], "these seeds have failed");
    assert!(total.houses > 10 * seeds.count(), "hardly anything was built");
}

#[test]
fn with_a_host_every_house_is_in_the_world() {
    play_seasons(true);
}

/// The host's world was saved while a director read its posts one by one. The next player stops in the middle of the same.
#[test]
fn a_post_is_not_blamed_for_a_crash_that_only_a_saved_world_suggests() {
    Season::play(76, true);
}

/// A player quits before any director has read their posts. A friend reads those one by one, and the network splits just then.
#[test]
fn a_post_is_not_blamed_for_one_split_after_its_sender_has_quit() {
    Season::play(153, true);
}

#[test]
fn without_a_host_every_missing_house_is_in_a_copy_whose_player_was_told() {
    play_seasons(false);
}
