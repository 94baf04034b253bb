//! Habits that don't work in a room. `.ci/messages` checks that the compiler prints each text after `says:`.
#![allow(unused)]

use bevy::{ecs::system::SystemParam, prelude::*};
use bevy_quorum::prelude::*;
use serde::{Deserialize, Serialize};
use std::time::Duration;

#[derive(Component, Serialize, Deserialize, Portable)]
struct Health(u32);

#[derive(Serialize, Deserialize, Portable)]
struct Go;

// says: an `Entity` means something else in every app; use the entity's `SharedId`
#[derive(Serialize, Deserialize, Portable)]
struct Attack {
    target: Entity,
}

// says: choose another one with #[portable(name = "…")]
#[derive(Serialize, Deserialize, Portable)]
struct PlayerInventorySlotSelectionChanged;

#[derive(Message)]
struct Died;

#[derive(SystemParam)]
struct Players<'w, 's> {
    health: Shared<'w, 's, &'static mut Health>,
}

fn without_result(_: In<Decided<Go>>) {}

fn with_query(_: In<Decided<Go>>, _: Query<&mut Health>, _: Commands) -> Result<(), Reject> {
    Ok(())
}

fn with_message(_: In<Decided<Go>>, _: MessageWriter<Died>) -> Result<(), Reject> {
    Ok(())
}

fn with_own_parameter(_: In<Decided<Go>>, _: Players) -> Result<(), Reject> {
    Ok(())
}

fn with_time(_: In<Decided<Tick>>, _: Res<Time>) -> Result<(), Reject> {
    Ok(())
}

fn game(app: &mut App) {
    // says: to return `Result<(), Reject>`
    app.add_command(without_result);
    // says: write `Shared` instead of `Query`, `RoomCommands` instead of `Commands`
    app.add_command(with_query);
    // says: `RoomCommands::trigger` instead of a `MessageWriter`
    app.add_command(with_message);
    // says: use a tuple of parameters
    app.add_command(with_own_parameter);
    // says: instead of `Time`, use the `time` of the command or the tick
    app.add_tick(Duration::from_millis(16), with_time);
    // says: register a component of another crate with `replicate_as` or `Stream::foreign`
    app.replicate::<Transform>();
}
