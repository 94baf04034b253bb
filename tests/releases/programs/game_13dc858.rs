// A game as people wrote it for `13dc858`. That release ran it to write the stores in `../stores/13dc858`.

use bevy_app::App;
use bevy_ecs::prelude::*;
use bevy_quorum::{prelude::*, state::CommandHandler};
use serde::{Deserialize, Serialize};

/// Moves coins from the bank to its author.
#[derive(Serialize, Deserialize, Portable)]
pub struct Withdraw {
    pub coins: u32,
}

/// Hangs a picture in the bank.
#[derive(Serialize, Deserialize, Portable)]
pub struct Hang(pub Blob);

#[derive(Resource, Clone, Debug, PartialEq, Serialize, Deserialize, Portable)]
pub struct Bank(pub u32);

impl Default for Bank {
    fn default() -> Self {
        Self(1_000)
    }
}

#[derive(Component, Serialize, Deserialize, Portable)]
pub struct Purse {
    pub owner: NodeId,
    pub coins: u32,
}

fn withdraw(
    withdraw: In<Decided<Withdraw>>,
    mut bank: ResMut<Bank>,
    mut purses: Shared<&mut Purse>,
    mut room: RoomCommands,
) -> Result<(), Reject> {
    bank.0 = bank.0.checked_sub(withdraw.coins).or_reject("the bank has less")?;
    match purses.iter_mut().find(|(_, purse)| purse.owner == withdraw.author) {
        Some((_, mut purse)) => purse.coins += withdraw.coins,
        None => _ = room.spawn(Purse { owner: withdraw.author, coins: withdraw.coins }),
    }
    Ok(())
}

fn hang(hang: In<Decided<Hang>>, mut room: RoomCommands) -> Result<(), Reject> {
    room.spawn(hang.value.0.clone());
    Ok(())
}

/// Games pass handlers on like this.
fn register<T: Portable, M: 'static>(app: &mut App, handler: impl CommandHandler<T, M>) {
    app.add_command::<T, M>(handler);
}

pub fn game(app: &mut App) {
    app.replicate_resource::<Bank>().replicate::<Purse>().replicate::<Blob>().add_command(withdraw);
    register(app, hang);
}
