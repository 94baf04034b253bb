//! The farm's rules. They know nothing about saving, or about friends who play apart.

use bevy::prelude::*;
use bevy_quorum::prelude::*;
use serde::{Deserialize, Serialize};
use std::time::Duration;

pub const PLOTS: u8 = 48;
/// The number of ticks until a crop is ripe.
pub const RIPE: u8 = 3;
pub const HOUSE_PRICE: u32 = 8;
pub const FLOOR_PRICE: u32 = 2;
const DIGGING_MS: u64 = 2_000;

/// Each player has a purse of their own, so two groups can't spend the same gold.
#[derive(Component, Clone, Debug, Serialize, Deserialize, Portable)]
pub struct Farmer {
    pub node: NodeId,
    pub gold: u32,
    /// The room's time from which this farmer can dig again.
    pub rested_at: u64,
}

/// A piece of land that is in use.
#[derive(Component, Clone, Debug, Serialize, Deserialize, Portable)]
pub struct Plot {
    pub number: u8,
    pub content: Content,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Content {
    Crop { growth: u8 },
    House { floors: u32 },
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize, Portable)]
pub enum Task {
    Plant { plot: u8 },
    Harvest { crop: SharedId },
    Build { plot: u8 },
    AddFloor { house: SharedId },
    Dig,
}

pub fn plugin(app: &mut App) {
    app.replicate::<Farmer>().replicate::<Plot>();
    app.add_command(greet).add_command(work).add_tick(Duration::from_secs(1), grow);
}

pub fn greet(joined: In<Decided<Joined>>, farmers: Shared<&Farmer>, mut room: RoomCommands) -> Result<(), Reject> {
    if farmers.iter().all(|(_, farmer)| farmer.node != joined.node) {
        room.spawn(Farmer { node: joined.node, gold: 0, rested_at: 0 });
    }
    Ok(())
}

pub fn grow(_: In<Decided<Tick>>, mut plots: Shared<&mut Plot>) -> Result<(), Reject> {
    for (_, mut plot) in plots.iter_mut() {
        if let Content::Crop { growth: growth @ ..RIPE } = plot.content {
            plot.content = Content::Crop { growth: growth + 1 };
        }
    }
    Ok(())
}

pub fn work(
    task: In<Decided<Task>>,
    mut farmers: Shared<&mut Farmer>,
    mut plots: Shared<&mut Plot>,
    mut room: RoomCommands,
) -> Result<(), Reject> {
    let (_, mut farmer) = farmers.iter_mut().find(|(_, it)| it.node == task.author).or_reject("you have no farm")?;
    match *task.value {
        Task::Plant { plot } | Task::Build { plot }
            if plot >= PLOTS || plots.iter().any(|(_, it)| it.number == plot) =>
        {
            return Err(Reject::because("that plot isn't free"));
        }
        Task::Plant { plot } => _ = room.spawn(Plot { number: plot, content: Content::Crop { growth: 0 } }),
        Task::Harvest { crop } => {
            if plots.get(crop)?.content != (Content::Crop { growth: RIPE }) {
                return Err(Reject::because("that isn't ripe"));
            }
            room.despawn(crop);
            farmer.gold += 8 + task.random().below(5) as u32;
        }
        Task::Build { plot } => {
            farmer.pay(HOUSE_PRICE)?;
            room.spawn(Plot { number: plot, content: Content::House { floors: 1 } });
        }
        Task::AddFloor { house } => {
            farmer.pay(FLOOR_PRICE)?;
            match &mut plots.get_mut(house)?.content {
                Content::House { floors } => *floors += 1,
                Content::Crop { .. } => return Err(Reject::because("that isn't a house")),
            }
        }
        Task::Dig if task.time.0 < farmer.rested_at => return Err(Reject::because("you have to rest first")),
        Task::Dig => {
            farmer.rested_at = task.time.0 + DIGGING_MS;
            farmer.gold += task.random().below(3) as u32;
        }
    }
    Ok(())
}

impl Farmer {
    pub fn pay(&mut self, price: u32) -> Result<(), Reject> {
        self.gold = self.gold.checked_sub(price).or_reject("you don't have enough gold")?;
        Ok(())
    }
}
