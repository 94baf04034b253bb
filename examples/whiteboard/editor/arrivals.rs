//! Tells this person whose work has arrived after people have drawn apart.

use super::{Notice, People, notice::Repetition};
use crate::board::{Ink, Introduce, Member, Person, Picture, Shape};
use bevy::{ecs::system::SystemParam, prelude::*};
use bevy_quorum::{
    prelude::*,
    raft::NodeId,
    replicate::{Carried, CopyKept, NewIdentity, Rejoined},
};
use std::{collections::BTreeSet, time::Duration};

/// The work of several people comes in parts. The notice waits until none has come for this long.
const QUIET: Duration = Duration::from_millis(700);
const NAMES_MAX: usize = 3;
const NEW_IDENTITY: &str =
    "This board was copied or restored and is open twice, so you are a second person here. Your work stays";

#[derive(Resource, Default)]
struct Arrivals {
    authors: BTreeSet<NodeId>,
    latest: Duration,
    /// The branch on which an element was last added, and the authors of what was added since this person came to it.
    branch: u64,
    authors_on_branch: BTreeSet<NodeId>,
}

pub(super) fn plugin(app: &mut App) {
    app.init_resource::<Arrivals>()
        .add_observer(announce_copy)
        .add_observer(|_: On<NewIdentity>, mut notice: ResMut<Notice>| notice.show(NEW_IDENTITY))
        .add_observer(note_carried)
        .add_observer(note_added)
        .add_observer(note_rejoined)
        .add_systems(Update, announce.run_if(|arrivals: Res<Arrivals>| !arrivals.authors.is_empty()));
}

fn note_carried(carried: On<Carried>, time: Res<Time<Real>>, mut arrivals: ResMut<Arrivals>) {
    if *carried.name != *Introduce::NAME {
        arrivals.authors.insert(carried.author);
        arrivals.latest = time.elapsed();
    }
}

fn announce_copy(
    kept: On<CopyKept>,
    mut repetition: ResMut<Repetition>,
    mut arrivals: ResMut<Arrivals>,
    mut notice: ResMut<Notice>,
) {
    // Their notice would replace this more important one.
    arrivals.authors.clear();
    let cause = repetition.first_refusal.take().map(|reason| format!(": {reason}")).unwrap_or_default();
    let loss = describe_loss(kept.copy.missing());
    notice.show(format!("{loss}{cause}. Click the status for a copy that has everything"));
}

/// Says how many commands only a copy has. Zero means that they can't be counted.
pub fn describe_loss(commands: usize) -> String {
    match commands {
        0 => "Some changes that were made apart couldn't be added".to_owned(),
        1 => "One change that was made apart couldn't be added".to_owned(),
        _ => format!("{commands} changes that were made apart couldn't be added"),
    }
}

fn note_added(
    added: On<Add<(Ink, Shape, Picture)>>,
    elements: Query<AnyOf<(&Ink, &Shape, &Picture)>>,
    room: Single<&Room>,
    mut arrivals: ResMut<Arrivals>,
) {
    let Ok((ink, shape, picture)) = elements.get(added.entity) else { return };
    let branch = room.status().term.branch();
    if std::mem::replace(&mut arrivals.branch, branch) != branch {
        arrivals.authors_on_branch.clear();
    }
    let author = ink.map(|it| it.author).or(shape.map(|it| it.author)).or(picture.map(|it| it.author));
    arrivals.authors_on_branch.extend(author);
}

/// Notes the authors of what is new on the board to which this person has moved.
fn note_rejoined(_: On<Rejoined>, room: Single<&Room>, time: Res<Time<Real>>, mut arrivals: ResMut<Arrivals>) {
    let authors = std::mem::take(&mut arrivals.authors_on_branch);
    if arrivals.branch == room.status().term.branch() {
        arrivals.authors.extend(authors);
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
    match names.list(others) {
        Some(names) => notice.show(format!("The work of {names} has arrived")),
        // Somebody who is alone has only met a saved board. The status says whether their work has reached the server.
        None if room.status().peers.is_empty() => {}
        None => notice.show("Your work has reached the others"),
    }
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
