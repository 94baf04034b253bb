//! A game with one purse for everybody, in which commands depend on ticks, time, dice and each other.

pub use super::evenings::Evenings;
pub use crate::lab::{compacting, ms};
pub use bevy::prelude::*;
pub use bevy_quorum::{
    playtest::{Conditions, Guest, Party},
    prelude::*,
};
use bevy_quorum::{
    replicate::{Carried, CopyKept, Diverged, Rejoined, Roller, RoomCopy, SaveLoaded, Saved},
    state::{Hidden, HiddenKey, JointRoll, RollStep, Rolled},
};
pub use serde::{Deserialize, Serialize};

#[derive(Resource, Clone, Default, Debug, Serialize, Deserialize, Portable)]
pub struct Valley {
    pub days: u32,
    pub gold: u32,
    pub ore: u32,
    pub mined_at: u64,
    pub loot: Vec<u64>,
    /// `None` if somebody has withheld their number.
    pub rolls: Vec<Option<u64>>,
    pub carried: u32,
}

#[derive(Component, Clone, Serialize, Deserialize, Portable)]
pub struct House {
    pub plot: u32,
    pub floors: u32,
}

#[derive(Component, Clone, Serialize, Deserialize, Portable)]
pub struct Crop {
    days_left: u32,
}

#[derive(Component, Clone, Serialize, Deserialize, Portable)]
pub struct Cup(JointRoll);

#[derive(Component, Clone, Serialize, Deserialize, Portable)]
pub struct Bid {
    bidder: NodeId,
    sealed: Hidden<u32>,
}

#[derive(Clone, Serialize, Deserialize, Portable)]
pub enum Do {
    Earn(u32),
    Build(u32),
    Buy(u32),
    Raise(SharedId),
    Plant { days: u32 },
    Harvest(SharedId),
    Sell(SharedId),
    Mine,
    Dig,
    Blast,
    Hang(Blob),
    Roll(Vec<NodeId>),
    Shake(RollStep),
    Bid(Hidden<u32>),
    Reveal(SharedId, HiddenKey),
    Rest(Vec<u8>),
}

#[derive(Event)]
struct Bang;

/// What an app has been told since it started.
#[derive(Resource, Clone, Default)]
pub struct Told {
    pub rejections: Vec<String>,
    pub rejoined: usize,
    pub carried: usize,
    pub copies: Vec<RoomCopy>,
    pub saves: Vec<Saved>,
    pub loads: usize,
    pub bangs: usize,
}

fn decide(
    it: In<Decided<Do>>,
    mut valley: ResMut<Valley>,
    mut houses: Shared<&mut House>,
    crops: Shared<&Crop>,
    mut cups: Shared<&mut Cup>,
    bids: Shared<&Bid>,
    mut room: RoomCommands,
) -> Result<(), Reject> {
    valley.carried += u32::from(it.is_carried());
    match (*it.value).clone() {
        Do::Earn(gold) => valley.gold += gold,
        Do::Build(plot) => _ = room.spawn(House { plot, floors: 1 }),
        Do::Buy(plot) => {
            valley.gold = valley.gold.checked_sub(10).or_reject("too dear")?;
            room.spawn(House { plot, floors: 1 });
        }
        Do::Raise(id) => houses.get_mut(id)?.floors += 1,
        Do::Plant { days } => _ = room.spawn(Crop { days_left: days }),
        Do::Harvest(id) if crops.get(id)?.days_left > 0 => return Err(Reject::because("unripe")),
        Do::Harvest(id) | Do::Sell(id) => {
            room.despawn(id);
            valley.gold += 10;
        }
        Do::Mine if it.time.0 < valley.mined_at + 300 => return Err(Reject::because("too soon")),
        Do::Mine => {
            valley.ore += 1;
            valley.mined_at = it.time.0;
        }
        Do::Dig => valley.loot.push(it.random().next_u64()),
        Do::Blast => room.trigger(Bang),
        Do::Hang(blob) => _ = room.spawn(blob),
        Do::Roll(players) => _ = room.spawn(Cup(JointRoll::among(players, &it, ms(20_000))?)),
        Do::Shake(step) => {
            for rolled in cups.iter_mut().filter_map(|(_, mut cup)| cup.0.take(&it, &step)) {
                valley.rolls.push(if let Rolled::Fair(mut random) = rolled { Some(random.next_u64()) } else { None });
            }
        }
        Do::Bid(sealed) => _ = room.spawn(Bid { bidder: it.author, sealed }),
        Do::Reveal(id, key) => valley.gold += bids.get(id)?.sealed.open(bids.get(id)?.bidder, &key)?,
        Do::Rest(_) => {}
    }
    Ok(())
}

fn pass_a_day(_: In<Decided<Tick>>, mut valley: ResMut<Valley>, mut crops: Shared<&mut Crop>) -> Result<(), Reject> {
    valley.days += 1;
    crops.iter_mut().for_each(|(_, mut crop)| crop.days_left = crop.days_left.saturating_sub(1));
    Ok(())
}

fn shake(room: Single<&Room>, cups: Query<&Cup>, mut roller: Local<Roller>) {
    for step in cups.iter().filter_map(|cup| roller.step(&room, &cup.0)) {
        room.propose(&Do::Shake(step)).unwrap();
    }
}

fn note_rejection(settled: On<Settled>, mut told: ResMut<Told>) {
    if let Outcome::Rejected { reason, .. } = &settled.outcome {
        told.rejections.push(reason.to_string());
    }
}

pub fn valley(app: &mut App) {
    app.replicate_resource::<Valley>().replicate::<House>().replicate::<Crop>();
    app.replicate::<Cup>().replicate::<Bid>().replicate::<Blob>();
    app.add_command(decide).add_tick(ms(1_000), pass_a_day).add_systems(Update, shake);
    app.init_resource::<Told>()
        .add_observer(note_rejection)
        .add_observer(|_: On<Rejoined>, mut told: ResMut<Told>| told.rejoined += 1)
        .add_observer(|it: On<Carried>, mut told: ResMut<Told>| told.carried += it.commands)
        .add_observer(|it: On<CopyKept>, mut told: ResMut<Told>| told.copies.push(it.copy.clone()))
        .add_observer(|it: On<Saved>, mut told: ResMut<Told>| told.saves.push(it.clone()))
        .add_observer(|_: On<SaveLoaded>, mut told: ResMut<Told>| told.loads += 1)
        .add_observer(|_: On<Bang>, mut told: ResMut<Told>| told.bangs += 1)
        .add_observer(|_: On<Diverged>| -> () { panic!("two players have different states") });
}

/// Returns a party whose rooms wait for their majority.
pub fn strict(game: impl Fn(&mut App) + 'static) -> Party {
    Party::new(1, game).over(Conditions::round_trip(ms(60))).frame(ms(100)).without_restores()
}

pub fn lasting(game: impl Fn(&mut App) + 'static) -> Party {
    strict(game).rooms(Room::lasting)
}

/// Returns three friends. The first plays alone, and has done so much that the other two will give way to her.
pub fn apart(game: impl Fn(&mut App) + 'static) -> (Party, [Guest; 3]) {
    let mut party = lasting(game);
    let friends @ [ada, ..] = party.friends::<3>();
    party.split(&[ada]);
    party.toil(ada, 100);
    (party, friends)
}

pub trait Farming: Evenings {
    /// Gives commands that count as work, but change nothing.
    fn toil(&mut self, guest: Guest, commands: usize) {
        (0..commands).for_each(|_| _ = self.party().room(guest).propose(&Do::Rest(Vec::new())).unwrap());
        self.wait(1);
    }

    /// Grows a crop, and buys a house with its gold.
    fn earn_house(&mut self, guest: Guest, plot: u32) {
        self.act(guest, Do::Plant { days: 3 });
        self.wait(3);
        let (crop, _) = self.all::<Crop>(guest)[0];
        self.act(guest, Do::Harvest(crop));
        self.act(guest, Do::Buy(plot));
        assert!(self.plots(guest).contains(&plot));
    }

    /// Returns where there are houses.
    fn plots(&mut self, guest: Guest) -> Vec<u32> {
        crate::lab::sorted(self.all::<House>(guest).into_iter().map(|(_, house)| house.plot).collect())
    }

    fn valley(&mut self, guest: Guest) -> Valley {
        self.get(guest)
    }

    fn told(&mut self, guest: Guest) -> Told {
        self.get(guest)
    }
}

impl Farming for Party {}
