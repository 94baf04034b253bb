//! `--seconds`: ends the game after a while, and prints a line of JSON that must be the same for all players.

use crate::{
    game::{AddBot, Autopilot, Fighter, Match},
    native::Options,
};
use bevy::prelude::*;
use bevy_quorum::{inspect::Digested, prelude::*};
use bevy_quorum_devtools::Playtest;
use std::{collections::BTreeMap, time::Duration};

/// How long a bot waits for company before it gets another bot.
const LONELINESS: Duration = Duration::from_secs(2);
/// How long a player stays after the digest, so that the others can commit it too.
const FAREWELL: Duration = Duration::from_secs(1);
/// How long it waits for a room that doesn't work.
const PATIENCE: Duration = Duration::from_secs(60);

/// The digest and the number of hits at each index at which somebody has asked.
#[derive(Resource, Default)]
struct Digests(BTreeMap<LogIndex, (String, u64)>);

pub fn plugin(app: &mut App) {
    let is_wanted = |options: Res<Options>| options.seconds.is_some();
    app.init_resource::<Digests>()
        .add_observer(|it: On<Digested>, game: Res<Match>, mut all: ResMut<Digests>| {
            all.0.insert(it.index, (it.digest.to_string(), game.hits));
        })
        .add_systems(Startup, end_playtest)
        .add_systems(Update, end_alone.run_if(is_wanted).run_if(not(resource_exists::<Playtest>)))
        .add_systems(Last, print.run_if(is_wanted).run_if(on_message::<AppExit>));
}

/// In a playtest, the supervisor keeps the time and asks for the digests.
fn end_playtest(options: Res<Options>, playtest: Option<ResMut<Playtest>>) {
    if let Some((seconds, mut playtest)) = options.seconds.zip(playtest) {
        playtest.end_after(Duration::from_secs(seconds.into()));
    }
}

/// Otherwise, the first player whose time is over asks, and everybody ends after that.
fn end_alone(
    room: Single<(&Room, &RoomState)>,
    (options, digests, autopilot): (Res<Options>, Res<Digests>, Res<Autopilot>),
    fighters: Query<(), With<Fighter>>,
    time: Res<Time<Real>>,
    (mut played, mut ended): (Local<Duration>, Local<Duration>),
    mut exit: MessageWriter<AppExit>,
) {
    let ((room, state), before) = (*room, *played);
    *played += time.delta() * u32::from(room.is_caught_up());
    *ended += time.delta() * u32::from(!digests.0.is_empty());
    let (end, reaches) = (Duration::from_secs(options.seconds.unwrap_or(0).into()), |at| before <= at && at < *played);
    if reaches(LONELINESS) && autopilot.0 && fighters.iter().count() == 1 {
        _ = room.propose(&AddBot);
    }
    if reaches(end) {
        room.request_digest();
    }
    if *ended >= FAREWELL {
        exit.write(AppExit::Success);
    } else if matches!(state, RoomState::Failed(_)) || time.elapsed() > end + PATIENCE {
        error!("there is no digest, because the room doesn't work");
        exit.write(AppExit::error());
    }
}

fn print(room: Single<&Room>, digests: Res<Digests>, playtest: Option<Res<Playtest>>) {
    let index = playtest.as_ref().map_or(digests.0.keys().next().copied(), |playtest| playtest.compared_at());
    if let Some((index, (digest, hits))) = index.and_then(|index| digests.0.get_key_value(&index)) {
        let (player, node) = (playtest.map_or(1, |it| it.number()), room.status().node.map(|node| node.to_string()));
        println!(
            "{}",
            serde_json::json!({ "player": player, "node": node, "index": index.0, "digest": digest, "hits": hits })
        );
    }
}
