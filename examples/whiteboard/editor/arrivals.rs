//! Tells this person whose work has arrived after people have drawn apart.

use super::{Notice, People};
use crate::board::{ElementId, Ink, Introduce, Member, Person, Picture, Shape};
use bevy::{ecs::system::SystemParam, prelude::*};
use bevy_quorum::{
    prelude::*,
    raft::NodeId,
    replicate::{Carried, CopyKept, NewIdentity, Rejoined, RoomCopy},
};
use std::{collections::BTreeSet, time::Duration};

/// The work of several people comes in parts. The notice waits until none has come for this long.
const QUIET: Duration = Duration::from_millis(700);
/// More than a full board has.
const KNOWN_MAX: usize = 400_000;
const NAMES_MAX: usize = 3;
const COPY_KEPT: &str =
    "Some of what was drawn apart couldn't be added. A copy of the board has it: click the status to open that";
const TOO_MANY_COPIES: &str =
    "This board has too many kept copies to meet the others again. Click the status, and delete one";
const NEW_IDENTITY: &str =
    "This board was copied or restored, so you go on as a new person. Your work stays, but undo starts over";

#[derive(Resource, Default)]
struct Arrivals {
    authors: BTreeSet<NodeId>,
    latest: Duration,
    /// The elements that have vanished since the last move, which replaces all of them.
    known: BTreeSet<ElementId>,
}

pub(super) fn plugin(app: &mut App) {
    app.init_resource::<Arrivals>()
        .add_observer(announce_copy)
        .add_observer(|_: On<NewIdentity>, mut notice: ResMut<Notice>| notice.show(NEW_IDENTITY))
        .add_observer(note_carried)
        .add_observer(note_vanished)
        .add_observer(note_rejoined)
        .add_systems(Update, announce.run_if(|arrivals: Res<Arrivals>| !arrivals.authors.is_empty()));
}

fn note_carried(carried: On<Carried>, time: Res<Time<Real>>, mut arrivals: ResMut<Arrivals>) {
    if *carried.name != *Introduce::NAME {
        arrivals.authors.insert(carried.author);
        arrivals.latest = time.elapsed();
    }
}

fn announce_copy(kept: On<CopyKept>, rooms: Query<&Room>, mut notice: ResMut<Notice>) {
    let is_last = rooms.get(kept.room).is_ok_and(|room| room.copies().len() >= RoomCopy::COUNT_MAX);
    notice.show(if is_last { TOO_MANY_COPIES } else { COPY_KEPT });
}

fn note_vanished(removed: On<Remove, ElementId>, elements: Query<&ElementId>, mut arrivals: ResMut<Arrivals>) {
    if arrivals.known.len() >= KNOWN_MAX {
        arrivals.known.clear();
    }
    arrivals.known.extend(elements.get(removed.entity));
}

/// Finds the authors of what is new on the board to which this person has moved.
fn note_rejoined(
    _: On<Rejoined>,
    elements: Query<(&ElementId, AnyOf<(&Ink, &Shape, &Picture)>)>,
    time: Res<Time<Real>>,
    mut arrivals: ResMut<Arrivals>,
) {
    let known = std::mem::take(&mut arrivals.known);
    for (_, (ink, shape, picture)) in elements.iter().filter(|(id, _)| !known.contains(id)) {
        let author = ink.map(|it| it.author).or(shape.map(|it| it.author)).or(picture.map(|it| it.author));
        arrivals.authors.extend(author);
    }
    arrivals.latest = time.elapsed();
}

fn announce(
    (mut arrivals, mut notice): (ResMut<Arrivals>, ResMut<Notice>),
    (time, waker): (Res<Time<Real>>, Option<Res<AppWaker>>),
    room: Single<&Room>,
    names: Names,
) {
    if time.elapsed() < arrivals.latest + QUIET {
        return waker.into_iter().for_each(|waker| waker.wake());
    }
    let others = arrivals.authors.iter().copied().filter(|it| Some(*it) != room.status().node);
    notice.show(match names.list(others) {
        Some(names) => format!("The work of {names} has arrived"),
        None => "Your work has reached the others".to_owned(),
    });
    arrivals.authors.clear();
}

/// People's names, as their avatars show them. The board stores a new name only after a pause.
#[derive(SystemParam)]
pub struct Names<'w, 's> {
    /// Only a window has this.
    people: Option<Res<'w, People>>,
    stored: Query<'w, 's, (&'static Member, &'static Person)>,
}

impl Names<'_, '_> {
    /// Returns "Ada, Bob and 2 others", or `None` for nobody.
    pub fn list(&self, nodes: impl IntoIterator<Item = NodeId>) -> Option<String> {
        let shown = |node| self.people.as_ref()?.get(node)?.name.as_ref();
        let stored = |node| self.stored.iter().find(|(member, _)| member.0 == node).map(|(_, person)| &person.name);
        list(nodes.into_iter().map(|node| Some(shown(node).or_else(|| stored(node))?.as_str())).collect())
    }
}

fn list(people: Vec<Option<&str>>) -> Option<String> {
    let names: BTreeSet<_> = people.iter().flatten().map(|name| (*name).to_owned()).collect();
    let others = people.iter().filter(|name| name.is_none()).count() + names.len().saturating_sub(NAMES_MAX);
    let mut parts: Vec<_> = names.into_iter().take(NAMES_MAX).collect();
    let last = match others {
        0 => parts.pop()?,
        1 => "somebody else".to_owned(),
        _ => format!("{others} others"),
    };
    Some(if parts.is_empty() { last } else { format!("{} and {last}", parts.join(", ")) })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_has_a_few_names_and_counts_the_rest() {
        let list = |names: &str| list(names.split_whitespace().map(|it| Some(it).filter(|it| *it != "?")).collect());
        assert_eq!(list(""), None);
        for (names, text) in [
            ("Bob Ada Bob", "Ada and Bob"),
            ("?", "somebody else"),
            ("Ada Bob Cleo Dan ?", "Ada, Bob, Cleo and 2 others"),
        ] {
            assert_eq!(list(names).as_deref(), Some(text));
        }
    }
}
