//! People's names. Each peer whispers its person's name to the people who are here. The board stores the names of those
//! who may draw, so that they are known while their owners are away.

use super::may_draw;
use bevy::{ecs::system::SystemParam, prelude::*};
use bevy_quorum::{prelude::*, raft::NodeId, wire::ClusterId};
use serde::{Deserialize, Serialize};
use std::time::Duration;
use web_time::Instant;

/// The maximum length of a person's name, in bytes.
pub const NAME_BYTES_MAX: usize = 48;
/// The maximum number of people whose names a board stores. Beyond that, it forgets the one who came first.
pub const NAMES_MAX: usize = 256;
const NAMELESS: &str = "Guest";
/// How often the name is repeated for peers that missed it, since whispers can be lost.
const INTERVAL: Duration = Duration::from_secs(4);
/// The same among more than [`FEW_PEERS`], because each whisper wakes everybody.
const CROWD_INTERVAL: Duration = Duration::from_secs(60);
const FEW_PEERS: usize = 8;
/// How long a name that is being typed has to stay the same before the board stores it.
const TYPING_PAUSE: Duration = Duration::from_secs(2);

/// What others know about a person. Peers whisper it, and the board stores it next to a [`Member`].
#[derive(Component, Clone, Debug, PartialEq, Serialize, Deserialize, Portable)]
pub struct Person {
    pub name: PersonName,
    /// `None` if only this peer belongs to the person.
    pub browser: Option<BrowserId>,
}

/// The peer of a person whose name is stored.
#[derive(Component, Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, Portable)]
#[component(immutable)]
pub struct Member(pub NodeId);

/// Stores the author's name.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Portable)]
pub struct Introduce(pub Person);

/// Shows that the tabs of a browser belong to the same person. It differs between boards, so that nobody can recognise a
/// person on another board by it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct BrowserId(u64);

/// What the tabs of a browser have in common. Only pages have one.
#[derive(Resource, Clone, Debug)]
pub struct BrowserSecret(pub String);

impl BrowserId {
    pub fn new(secret: &BrowserSecret, board: ClusterId) -> Self {
        let mut hasher = blake3::Hasher::new();
        hasher.update(&board.0).update(secret.0.as_bytes());
        let [a, b, c, d, e, f, g, h, ..] = *hasher.finalize().as_bytes();
        Self(u64::from_le_bytes([a, b, c, d, e, f, g, h]))
    }
}

/// A name that fits on a label: not empty, no control characters, at most [`NAME_BYTES_MAX`] bytes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String")]
pub struct PersonName(String);

impl PersonName {
    /// Turns typed text into a valid name. Returns `None` if nothing is left.
    pub fn tidied(typed: &str) -> Option<Self> {
        let mut name = String::new();
        for letter in typed.trim().chars().filter(|letter| !letter.is_control()) {
            if name.len() + letter.len_utf8() > NAME_BYTES_MAX {
                break;
            }
            name.push(letter);
        }
        Self::try_from(name.trim_end().to_owned()).ok()
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl TryFrom<String> for PersonName {
    type Error = &'static str;

    fn try_from(name: String) -> Result<Self, Self::Error> {
        match name.len() {
            1..=NAME_BYTES_MAX if !name.chars().any(char::is_control) => Ok(Self(name)),
            _ => Err("not a name"),
        }
    }
}

/// The name of the person at this device, as the other peers see it.
#[derive(Resource, Clone, Debug)]
pub struct Myself(pub PersonName);

impl Myself {
    /// Uses the first valid name among `name`, the operating system's user name, and "Guest".
    pub fn called(name: Option<&str>) -> Self {
        let user_name = || std::env::var("USER").ok().filter(|user| user != "root");
        let name = name.map(str::to_owned).or_else(user_name).as_deref().and_then(PersonName::tidied);
        Self(name.unwrap_or_else(|| PersonName::tidied(NAMELESS).expect("Guest is a name")))
    }

    /// Returns `false` if the others see this person as "Guest".
    pub fn has_name(&self) -> bool {
        self.0.as_str() != NAMELESS
    }
}

/// Present if this device has stored an answer to the question for a name, even if that was "Guest".
#[derive(Resource)]
pub struct WasAsked;

/// The person at this device.
#[derive(SystemParam)]
pub struct MyPerson<'w> {
    myself: Res<'w, Myself>,
    secret: Option<Res<'w, BrowserSecret>>,
}

impl MyPerson<'_> {
    /// Returns this person as a board's other people see them.
    pub fn on(&self, room: &Room) -> Person {
        let board = room.invitation().map(|invitation| invitation.cluster);
        let browser = self.secret.as_deref().zip(board).map(|(secret, board)| BrowserId::new(secret, board));
        Person { name: self.myself.0.clone(), browser }
    }
}

/// Stores the name of the command's author.
pub(super) fn introduce(
    introduce: In<Decided<Introduce>>,
    members: Lookup<Member>,
    mut people: Shared<&mut Person, With<Member>>,
    mut room: RoomCommands,
) -> Result<(), Reject> {
    let person = introduce.value.0.clone();
    let known = members.get(&Member(introduce.author)).and_then(|id| people.get_mut(id).ok());
    if let Some(mut known) = known {
        *known = person;
        return Ok(());
    }
    room.spawn((Member(introduce.author), person));
    let first = people.iter().next().map(|(id, _)| id);
    if let Some(first) = first.filter(|_| members.len() >= NAMES_MAX) {
        room.despawn(first);
    }
    Ok(())
}

/// Takes this person's name from a board where they entered it earlier.
#[cfg(not(target_arch = "wasm32"))]
pub fn recall_my_name(
    rooms: Query<&Room>,
    members: Query<(&Member, &Person)>,
    mut myself: ResMut<Myself>,
    mut is_known: Local<bool>,
) {
    let node = rooms.iter().find_map(|room| room.status().node);
    let stored = members.iter().find(|(member, _)| !*is_known && Some(member.0) == node);
    if let Some((_, person)) = stored {
        *is_known = true;
        myself.0 = person.name.clone();
    }
}

/// Lets the board store this person's name if it doesn't know it yet. Waits until a name is typed, and until the room can
/// commit it.
pub fn introduce_myself(
    rooms: Query<&Room>,
    (me, members): (MyPerson, Query<(&Member, &Person)>),
    mut proposed: Local<Option<(Option<NodeId>, Person)>>,
    mut typed: Local<Option<Instant>>,
) {
    let Some(room) = rooms.iter().next() else { return };
    if me.myself.is_changed() && !me.myself.is_added() {
        *typed = Some(Instant::now());
    }
    let is_typing = typed.is_some_and(|typed| typed.elapsed() < TYPING_PAUSE);
    let (status, person) = (room.status(), me.on(room));
    let is_ready = status.leader.is_some() && room.is_caught_up() && status.permission.is_some() && may_draw(room);
    if is_typing || !is_ready || proposed.as_ref().is_some_and(|(node, known)| *node == status.node && *known == person)
    {
        return;
    }
    let is_stored = members.iter().any(|(member, known)| Some(member.0) == status.node && *known == person);
    if is_stored || room.propose(&Introduce(person.clone())).is_ok() {
        *proposed = Some((status.node, person));
    }
}

/// Whispers the name when peers come or go, when it changes, and now and then.
pub(super) fn announce(rooms: Query<&Room>, me: MyPerson, mut last: Local<Option<(Vec<NodeId>, Instant)>>) {
    for room in &rooms {
        let peers = &room.status().peers;
        let (least, most) =
            if peers.len() > FEW_PEERS { (INTERVAL, CROWD_INTERVAL) } else { (Duration::ZERO, INTERVAL) };
        let due = me.myself.is_changed()
            || last.as_ref().is_none_or(|(to, when)| when.elapsed() >= if to == peers { most } else { least });
        if due && !peers.is_empty() {
            // A failed whisper is repeated after the interval.
            let _ = room.whisper(&me.on(room));
            *last = Some((peers.clone(), Instant::now()));
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn names_are_tidied_or_refused() {
        assert_eq!(PersonName::tidied("  Ada\n ").unwrap().as_str(), "Ada");
        assert_eq!(PersonName::tidied(" \t "), None);
        assert!(PersonName::tidied(&"é".repeat(99)).unwrap().as_str().len() <= NAME_BYTES_MAX);
        assert!(PersonName::try_from("a\u{7}".to_owned()).is_err());
    }

    #[test]
    fn a_browser_has_another_id_on_each_board() {
        let id = |secret: &str, board| BrowserId::new(&BrowserSecret(secret.into()), ClusterId([board; 16]));
        assert_eq!(id("a", 1), id("a", 1));
        assert!(id("a", 1) != id("a", 2) && id("a", 1) != id("b", 1));
    }

    /// All releases read this variable. A process can't safely change its own, so the test runs again in another one.
    #[test]
    fn the_variable_user_gives_the_default_name() {
        use std::{env, process::Command};

        if env::var("USER").is_ok_and(|user| user == "ada") {
            assert_eq!(Myself::called(None).0.as_str(), "ada");
            assert_eq!(Myself::called(Some("Bob")).0.as_str(), "Bob");
            return;
        }
        let mut again = Command::new(env::current_exe().expect("the test has a path"));
        again.args(["the_variable_user_gives_the_default_name"]).env("USER", "ada");
        let output = again.output().expect("the test can start itself");
        let report = String::from_utf8_lossy(&output.stdout);
        assert!(report.contains(" 1 passed"), "{report}");
    }
}
