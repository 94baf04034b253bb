//! The people on this board as the panels show them: their names and colours, whether they are here, and what they may
//! do.

use crate::{
    board::{Myself, Rgb},
    editor::{Notice, Open, People, colors},
    presence::Following,
};
use bevy::{ecs::system::SystemParam, prelude::*};
use bevy_egui::egui::Color32;
use bevy_quorum::{prelude::*, raft::NodeId};
use std::collections::BTreeMap;

/// A person on this board, here or away. The tabs of a browser are one person.
#[derive(Clone, Debug, PartialEq)]
pub struct Participant {
    pub name: String,
    pub color: Rgb,
    pub presence: Presence,
    /// `None` until the person has joined the board.
    pub permission: Option<Permission>,
    /// What a click on this person in the list opens.
    pub opens: Open,
    /// Their peers: one, or one for each tab.
    pub nodes: Vec<NodeId>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Presence {
    Me,
    Here,
    Away,
}

impl Participant {
    /// Says what this person may do, and whether they are away.
    pub fn remark(&self) -> String {
        let may = match self.permission {
            None => "joining…",
            Some(Permission::Viewer) => "can only watch",
            Some(Permission::Editor) => "can draw",
            Some(Permission::Owner) => "owns this board",
        };
        if self.presence == Presence::Away { format!("away, {may}") } else { may.to_owned() }
    }

    pub fn is_followed(&self, following: &Following) -> bool {
        following.leader().is_some_and(|leader| self.nodes.contains(&leader))
    }

    /// Returns whether both may draw, or both may only watch. Somebody with a link for watching could claim to be in the
    /// browser of a person who draws. They stay on the list, so that they can be removed.
    fn may_do_the_same(&self, other: &Self) -> bool {
        let may_draw = |one: &Self| one.permission.map(Permission::may_edit);
        may_draw(self).is_some() && may_draw(self) == may_draw(other)
    }

    /// Adds another tab of the same person.
    fn add_tab(&mut self, tab: Self) {
        self.presence = self.presence.min(tab.presence);
        self.permission = self.permission.max(tab.permission);
        self.nodes.extend(tab.nodes);
    }
}

/// Everything that is known about the people on the board.
#[derive(SystemParam)]
pub struct Participants<'w, 's> {
    rooms: Query<'w, 's, &'static Room>,
    peers: Query<'w, 's, (&'static Peer, &'static Permitted)>,
    people: Res<'w, People>,
    myself: Res<'w, Myself>,
}

impl Participants<'_, '_> {
    /// Lists this person first, then the people who are here, then those who are away.
    pub fn list(&self) -> Vec<Participant> {
        let permissions = self.peers.iter().map(|(peer, permitted)| (peer.node, permitted.0)).collect();
        let status = self.room().map(Room::status);
        status.map(|status| list(status, &permissions, &self.people, &self.myself)).unwrap_or_default()
    }

    /// Returns all peers of a person, given one that [`Open::Person`] names.
    pub fn nodes_of(&self, node: NodeId) -> Vec<NodeId> {
        let person = self.list().into_iter().find(|person| person.opens == Open::Person(node));
        person.map_or_else(|| vec![node], |person| person.nodes)
    }

    /// Follows the tab that a person has used last, or stops following them.
    pub fn switch_following(&self, person: &Participant, following: &mut Following, notice: &mut Notice) {
        let Some(status) = self.room().map(Room::status) else { return };
        let here = person.nodes.iter().filter(|node| status.peers.contains(node));
        if person.is_followed(following) {
            following.stop();
        } else if let Some(tab) = here.max_by_key(|node| self.people.get(**node).and_then(|tab| tab.moved)) {
            following.follow(*tab, status.node, &self.people, notice);
        }
    }

    pub fn room(&self) -> Option<&Room> {
        self.rooms.iter().next()
    }
}

fn list(
    status: &RoomStatus,
    permissions: &BTreeMap<NodeId, Permission>,
    people: &People,
    myself: &Myself,
) -> Vec<Participant> {
    let colors = people.colors(status);
    let me = Participant {
        name: format!("{} (you)", myself.0.as_str()),
        color: status.node.and_then(|node| colors.get(&node).copied()).unwrap_or([100; 3]),
        presence: Presence::Me,
        permission: status.permission,
        opens: Open::Share,
        nodes: status.node.into_iter().collect(),
    };
    let mut list = vec![me];
    for (&node, &color) in colors.iter().filter(|(node, _)| Some(**node) != status.node) {
        let other = Participant {
            name: display_name(people, node),
            color,
            presence: if status.peers.contains(&node) { Presence::Here } else { Presence::Away },
            permission: permissions.get(&node).copied(),
            opens: Open::Person(node),
            nodes: vec![node],
        };
        let is_same = |one: &&mut Participant| {
            let first = |nodes: &[NodeId]| nodes.first().map(|node| people.first_tab(*node));
            first(&one.nodes) == first(&other.nodes) && one.may_do_the_same(&other)
        };
        match list.iter_mut().find(is_same) {
            Some(person) => person.add_tab(other),
            None => list.push(other),
        }
    }
    list.sort_by(|a, b| a.presence.cmp(&b.presence).then_with(|| a.name.cmp(&b.name)));
    list
}

/// Everybody's colours, for painting.
pub struct Palette(BTreeMap<NodeId, Rgb>);

impl Palette {
    pub fn new(people: &People, room: &Room) -> Self {
        Self(people.colors(room.status()))
    }

    /// A person who is no longer a member gets the colour that they would have alone.
    pub fn of(&self, node: NodeId) -> Color32 {
        let [r, g, b] = self.0.get(&node).copied().or_else(|| colors([node]).remove(&node)).unwrap_or_default();
        Color32::from_rgb(r, g, b)
    }
}

/// Returns a person's name, or a placeholder for people who haven't sent theirs.
pub fn display_name(people: &People, node: NodeId) -> String {
    people.name(node)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::board::{BrowserId, BrowserSecret, Person, PersonName};
    use bevy_quorum::wire::ClusterId;

    fn in_browser(name: &str, secret: &str) -> Person {
        let browser = BrowserId::new(&BrowserSecret(secret.into()), ClusterId([1; 16]));
        Person { name: PersonName::tidied(name).unwrap(), browser: Some(browser) }
    }

    #[test]
    fn the_tabs_of_a_browser_are_one_person() {
        let (me, my_tab, ada, her_tab, stranger) = (NodeId(5), NodeId(2), NodeId(3), NodeId(4), NodeId(6));
        let status = RoomStatus {
            node: Some(me),
            permission: Some(Permission::Owner),
            voters: vec![me, my_tab, ada, her_tab],
            learners: vec![stranger],
            peers: vec![my_tab, her_tab, stranger],
            ..RoomStatus::default()
        };
        let mut people = People::default();
        let names = [(me, "Me", "a"), (my_tab, "Me", "a"), (ada, "Ada", "b"), (her_tab, "Ada", "b")];
        for (node, name, secret) in names {
            people.introduce(node, &in_browser(name, secret));
        }
        people.introduce(stranger, &in_browser("Me", "a"));
        let permissions = [my_tab, ada, her_tab].map(|node| (node, Permission::Editor));
        let permissions = permissions.into_iter().chain([(stranger, Permission::Viewer)]).collect();
        let all = list(&status, &permissions, &people, &Myself::called(Some("Me")));
        let all: Vec<_> = all.iter().map(|one| (one.name.as_str(), one.presence, one.nodes.clone())).collect();
        let expected = [
            ("Me (you)", Presence::Me, vec![me, my_tab]),
            ("Ada", Presence::Here, vec![ada, her_tab]),
            ("Me", Presence::Here, vec![stranger]),
        ];
        assert_eq!(all, expected, "a person who may only watch can't hide behind one who draws");
        assert_eq!(people.colors(&status)[&ada], people.colors(&status)[&her_tab]);
    }

    #[test]
    fn people_who_are_away_come_last() {
        let status = RoomStatus {
            node: Some(NodeId(1)),
            permission: Some(Permission::Owner),
            voters: vec![NodeId(1), NodeId(2)],
            learners: vec![NodeId(3)],
            peers: vec![NodeId(3), NodeId(4)],
            ..RoomStatus::default()
        };
        let permissions = BTreeMap::from([(NodeId(2), Permission::Editor), (NodeId(3), Permission::Viewer)]);
        let all = list(&status, &permissions, &People::default(), &Myself::called(Some("Ada")));
        let all: Vec<_> = all.iter().map(|one| (one.name.as_str(), one.remark())).collect();
        let expected = [
            ("Ada (you)", "owns this board"),
            ("Guest 0003", "can only watch"),
            ("Guest 0004", "joining…"),
            ("Guest 0002", "away, can draw"),
        ];
        assert_eq!(all, expected.map(|(name, remark)| (name, remark.to_owned())));
    }
}
