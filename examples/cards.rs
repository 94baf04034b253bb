//! A card game for two, with sealed bids. Both secretly play a card for a prize, and the higher card wins it.
//! After a tie, they toss a coin that neither can influence.
//!
//! Run `cargo run --example cards ada`, and the command that it prints in a second terminal. `ada` names the player and
//! the folder of its profile. Kill either game, and start it again with the other one's link: it has its cards back.

use bevy::{app::*, log, prelude::*};
use bevy_quorum::{LOG_FILTER, prelude::*, replicate::Roller, state::*};
use serde::{Deserialize, Serialize};
use std::{sync::mpsc, time::Duration};

#[derive(States, Resource, Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, Portable)]
enum Stage {
    #[default]
    Lobby,
    Bidding,
    Showing,
}

#[derive(Resource, Default, Serialize, Deserialize, Portable)]
struct Prize(u64);

#[derive(Component, Serialize, Deserialize, Portable)]
struct Player {
    node: NodeId,
    name: String,
    cards: Vec<u8>,
    points: u64,
    bid: Option<Hidden<u8>>,
    shown: Option<u8>,
}

#[derive(Serialize, Deserialize, Portable)]
enum Move {
    Sit(String),
    Start,
    Bid(Hidden<u8>),
    Show(HiddenKey),
}

/// A prize for which a coin is in the air.
#[derive(Component, Serialize, Deserialize, Portable)]
struct Tie(JointRoll, u64);

#[derive(Serialize, Deserialize, Portable)]
struct Toss(RollStep);

/// Stored moves run again after an update. So a command turns this rule on, and earlier ties stay as they were.
#[derive(Resource, Default, Serialize, Deserialize, Portable)]
struct TossesTies(bool);

#[derive(Serialize, Deserialize, Portable)]
struct TossTies;

/// Something to tell the players once.
#[derive(Event)]
struct News(String);

/// The rules, which run on every peer.
fn rules(
    turn: In<Decided<Move>>,
    mut players: Shared<&mut Player>,
    ties: Shared<&Tie>,
    tosses: Res<TossesTies>,
    mut stage: ResMut<Stage>,
    mut prize: ResMut<Prize>,
    mut room: RoomCommands,
) -> Result<(), Reject> {
    let seated = players.iter().len();
    match (&*turn.value, &*stage, players.iter_mut().find(|(_, player)| player.node == turn.author)) {
        (Move::Sit(_), _, Some((_, me))) => room.trigger(News(format!("{:?} is back", me.name))),
        (Move::Sit(name), _, None) if seated < 2 => {
            let name: String = name.chars().take(20).collect();
            room.trigger(News(format!("{name:?} sits down")));
            room.spawn(Player { node: turn.author, name, cards: Vec::new(), points: 0, bid: None, shown: None });
        }
        (Move::Start, Stage::Lobby, Some(_)) if seated == 2 && ties.iter().len() == 0 => *stage = Stage::Bidding,
        (Move::Bid(bid), Stage::Bidding, Some((_, mut me))) => {
            me.bid = Some(bid.clone());
            room.trigger(News(format!("{:?} has bid", me.name)));
        }
        (Move::Show(key), Stage::Showing, Some((_, mut me))) if me.shown.is_none() => {
            let card = me.bid.as_ref().or_reject("you have no bid")?.open(turn.author, key)?;
            me.shown = Some(if me.cards.contains(&card) { card } else { 0 });
        }
        _ => return Err(Reject::because("you can't do that now")),
    }
    if matches!(*turn.value, Move::Start) {
        players.iter_mut().for_each(|(_, mut player)| (player.cards, player.points) = (vec![1, 2, 3], 0));
        prize.0 = 1 + turn.random().below(9);
    } else if let Some(cards) = players.iter().map(|(_, player)| player.shown).collect::<Option<Vec<u8>>>()
        && *stage == Stage::Showing
    {
        for (_, mut player) in &mut players {
            let (card, _) = (player.shown.take().unwrap_or(0), player.bid.take());
            player.cards.retain(|kept| *kept != card);
            player.points += if cards.iter().any(|other| *other < card) { prize.0 } else { 0 };
            room.trigger(News(format!("{:?} played {card} and has {} points", player.name, player.points)));
        }
        if cards[0] == cards[1] && tosses.0 {
            let both = players.iter().map(|(_, player)| player.node);
            room.spawn(Tie(JointRoll::among(both, &turn, Duration::from_secs(30))?, prize.0));
        }
        prize.0 = 1 + turn.random().below(9);
        *stage = if players.iter().any(|(_, player)| player.cards.is_empty()) { Stage::Lobby } else { Stage::Bidding };
    } else if *stage == Stage::Bidding && players.iter().all(|(_, player)| player.bid.is_some()) {
        *stage = Stage::Showing;
    }
    Ok(())
}

/// Decides a tie. A player who withholds its number loses the prize.
fn toss(
    toss: In<Decided<Toss>>,
    mut ties: Shared<&mut Tie>,
    mut players: Shared<&mut Player>,
    mut room: RoomCommands,
) -> Result<(), Reject> {
    for (id, mut tie) in &mut ties {
        let winner = match tie.0.take(&toss, &toss.value.0) {
            Some(Rolled::Fair(mut random)) => players.iter_mut().nth(random.below(2) as usize),
            Some(Rolled::Withheld(late)) => players.iter_mut().find(|(_, player)| !late.contains(&player.node)),
            None => continue,
        };
        room.despawn(id);
        if let Some((_, mut winner)) = winner {
            winner.points += tie.1;
            room.trigger(News(format!("The toss goes to {:?}, who has {} points", winner.name, winner.points)));
        }
    }
    Ok(())
}

fn main() {
    let frames = MinimalPlugins.set(ScheduleRunnerPlugin::run_loop(Duration::from_millis(16)));
    let log = log::LogPlugin { filter: format!("warn,{LOG_FILTER}"), ..default() };
    let (typed, lines) = mpsc::channel::<String>();
    std::thread::spawn(move || std::io::stdin().lines().map_while(Result::ok).try_for_each(|line| typed.send(line)));
    App::new()
        .add_plugins((frames, log, TerminalCtrlCHandlerPlugin, QuorumPlugins))
        .replicate::<Player>()
        .replicate_resource::<Prize>()
        .replicate_state::<Stage>()
        .replicate::<Tie>()
        .add_command(rules)
        .add_command(toss)
        .replicate_resource::<TossesTies>()
        .add_command(|_: In<Decided<TossTies>>, mut tosses: ResMut<TossesTies>| {
            tosses.0 = true;
            Ok(())
        })
        .init_state::<RoomPhase>()
        .insert_non_send(lines)
        .add_systems(Startup, enter)
        .add_systems(OnEnter(RoomPhase::Inside), sit)
        .add_systems(OnEnter(Stage::Lobby), || println!("Type `start` for a match, once two players have sat down."))
        .add_systems(OnEnter(Stage::Bidding), ask)
        .add_systems(OnEnter(Stage::Showing), show)
        .add_systems(Update, (watch, (play, roll).run_if(in_state(RoomPhase::Inside))))
        .add_observer(|news: On<News>| println!("{}", news.0))
        .add_observer(|settled: On<Settled>| {
            if let Outcome::Rejected { reason, .. } = &settled.outcome {
                println!("{reason}");
            }
        })
        .run();
}

fn name() -> String {
    std::env::args().nth(1).unwrap_or("ada".into())
}

/// A revealed card can't be taken back, so this room needs a majority: while one player is away, the other one's moves wait.
fn enter(mut commands: Commands) {
    let room = std::env::args().nth(2).map_or_else(Room::open_here, |link| Room::join(link).serve_signaling());
    commands.spawn(room.profile(name()).max_players(2).timeout(Duration::from_secs(60)));
}

fn sit(room: Single<&Room>) -> Result {
    println!("To join or return: cargo run --example cards NAME '{}'", room.invitation().ok_or("no invitation")?);
    room.propose(&TossTies)?;
    Ok(room.propose(&Move::Sit(name())).map(drop)?)
}

fn ask(room: Single<&Room>, players: Query<&Player>, prize: Res<Prize>) {
    for me in players.iter().filter(|player| Some(player.node) == room.status().node) {
        println!("The prize is {}. Type one of your cards: {:?}", prize.0, me.cards);
    }
}

fn play(room: Single<&Room>, lines: NonSend<mpsc::Receiver<String>>) -> Result {
    for line in lines.try_iter() {
        match line.trim().parse::<u8>() {
            Ok(card) => _ = room.propose(&Move::Bid(room.hide(&card)?))?,
            Err(_) if line.trim() == "start" => _ = room.propose(&Move::Start)?,
            Err(_) => println!("Type `start`, or the number of a card."),
        }
    }
    Ok(())
}

/// Reveals this player's bid once both have made theirs. Only a bid's author has its key.
fn show(room: Single<&Room>, players: Query<&Player>) -> Result {
    let mut keys = players.iter().filter_map(|player| room.key_of(player.bid.as_ref()?));
    Ok(keys.try_for_each(|key| room.propose(&Move::Show(key)).map(drop))?)
}

fn roll(room: Single<&Room>, ties: Query<&Tie>, mut roller: Local<Roller>) -> Result {
    let mut steps = ties.iter().filter_map(|tie| roller.step(&room, &tie.0));
    Ok(steps.try_for_each(|step| room.propose(&Toss(step)).map(drop))?)
}

/// Says how the player stands with the room. If that fails, the log says why.
fn watch(connection: Single<&Connection, Changed<Connection>>, mut exit: MessageWriter<AppExit>) {
    println!("[{}]", *connection);
    if **connection == Connection::Ended {
        exit.write(AppExit::error());
    }
}
