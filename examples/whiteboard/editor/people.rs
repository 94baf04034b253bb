//! What this app knows about the people on the board, and what they are doing.

use super::Trail;
use crate::{
    board::{
        Area, Board, BrowserId, Dragged, ElementId, LiveStroke, LiveText, Person, PersonName, Rgb,
        together::{Outlook, Selected},
    },
    drawing::theme::PEOPLE,
};
use bevy::prelude::*;
use bevy_quorum::{prelude::*, raft::NodeId};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};
use web_time::Instant;

/// How long the name next to a cursor stays visible after the cursor moves.
pub const LABEL_TIME: Duration = Duration::from_secs(3);
pub const LABEL_FADE: Duration = Duration::from_millis(400);
/// The maximum number of elements that people see moving while somebody drags them.
pub const DRAGGED_MAX: usize = 1_000;
/// How long elements that another person is dragging stay there without an update. Idle windows send one every 2 s.
const DRAG_TIMEOUT: Duration = Duration::from_secs(3);

/// The maximum number of people to remember besides those whose names are on the board. A room has at most 256 members.
const VISITORS_MAX: usize = 512;

/// What is known about people, including the one at this device.
#[derive(Resource, Default)]
pub struct People(pub BTreeMap<NodeId, OtherPerson>);

#[derive(Clone, Debug, Default)]
pub struct OtherPerson {
    pub name: Option<PersonName>,
    pub browser: Option<BrowserId>,
    /// The position of their cursor on the board.
    pub cursor: Option<Vec2>,
    pub moved: Option<Instant>,
    /// The trail of their laser pointer.
    pub laser: Trail,
    pub live: Option<(LiveStroke, Instant)>,
    pub dragged: Option<LiveDrag>,
    pub writing: Option<(LiveText, Instant)>,
    pub outlook: Outlook,
    pub selected: Selected,
}

impl OtherPerson {
    /// Returns the opacity of the name at their cursor.
    pub fn label_opacity(&self) -> f32 {
        let Some(since) = self.moved.map(|moved| moved.elapsed()) else { return 0.0 };
        1.0 - (since.saturating_sub(LABEL_TIME).as_secs_f32() / LABEL_FADE.as_secs_f32()).min(1.0)
    }
}

impl People {
    pub fn get(&self, node: NodeId) -> Option<&OtherPerson> {
        self.0.get(&node)
    }

    /// Returns a person's name, or a placeholder for people who haven't sent theirs.
    pub fn name(&self, node: NodeId) -> String {
        let name = self.get(node).and_then(|person| person.name.as_ref());
        name.map_or_else(|| format!("Guest {}", &node.to_string()[12..]), |name| name.as_str().to_owned())
    }

    /// Returns the peers that follow this one's view.
    pub fn followers(&self, leader: NodeId) -> impl Iterator<Item = NodeId> {
        self.0.iter().filter(move |(_, person)| person.outlook.follows == Some(leader)).map(|(node, _)| *node)
    }

    /// Returns the people whose cursors are on the board, with their positions.
    pub fn cursors(&self) -> impl Iterator<Item = (NodeId, &OtherPerson, Vec2)> {
        self.0.iter().filter_map(|(node, person)| Some((*node, person, person.cursor?)))
    }

    /// Returns the strokes that other people are drawing.
    pub fn live_strokes(&self) -> impl Iterator<Item = &LiveStroke> {
        self.0.values().filter_map(|person| person.live.as_ref().map(|(live, _)| live))
    }

    /// Returns the names of everybody but this person, in alphabetical order.
    pub fn names_without(&self, me: Option<NodeId>) -> Vec<String> {
        let me = me.map(|me| self.first_tab(me));
        let others = self.0.iter().filter(|(node, _)| Some(self.first_tab(**node)) != me);
        let names: BTreeSet<&str> = others.filter_map(|(_, other)| Some(other.name.as_ref()?.as_str())).collect();
        names.into_iter().map(str::to_owned).collect()
    }

    /// Returns the first peer of the person that this peer belongs to. All tabs of a browser belong to one person.
    pub fn first_tab(&self, node: NodeId) -> NodeId {
        let browser = self.get(node).and_then(|person| person.browser);
        let mut tabs = self.0.iter().filter(|(_, other)| browser.is_some() && other.browser == browser);
        tabs.next().map_or(node, |(first, _)| *first)
    }

    /// Returns the colour of every peer on the board. The tabs of a browser share theirs.
    pub fn colors(&self, status: &RoomStatus) -> BTreeMap<NodeId, Rgb> {
        let people: Vec<_> = everybody(status).into_iter().map(|node| (node, self.first_tab(node))).collect();
        let colors = colors(people.iter().map(|(_, first)| *first));
        people.into_iter().filter_map(|(node, first)| Some((node, *colors.get(&first)?))).collect()
    }

    pub fn introduce(&mut self, node: NodeId, person: &Person) {
        let known = self.entry(node);
        (known.name, known.browser) = (Some(person.name.clone()), person.browser);
    }

    /// Returns the elements that other people are dragging, and where to.
    pub fn dragged(&self) -> BTreeMap<ElementId, Area> {
        let dragged = self.0.values().filter_map(|person| person.dragged.as_ref());
        dragged.flat_map(|drag| &drag.areas).map(|(id, area)| (*id, *area)).collect()
    }

    /// Returns the elements of which other people are dragging copies.
    pub fn copied(&self) -> impl Iterator<Item = &ElementId> {
        let dragged = self.0.values().filter_map(|person| person.dragged.as_ref());
        dragged.filter(|drag| drag.latest.is_copying).flat_map(|drag| drag.areas.keys())
    }

    /// Returns the texts that other people are writing.
    pub fn texts(&self) -> impl Iterator<Item = &LiveText> {
        self.0.values().filter_map(|person| person.writing.as_ref().map(|(text, _)| text))
    }

    /// Returns the people who are writing, with the top left corners of their elements.
    pub fn writers(&self) -> impl Iterator<Item = (NodeId, Vec2)> {
        let areas = self.0.iter().filter_map(|(node, person)| Some((*node, person.writing.as_ref()?.0.area)));
        areas.filter(|(_, area)| area.is_valid()).map(|(node, area)| (node, area.bounds().min))
    }

    /// Returns whether somebody else is changing this text.
    pub fn is_writing(&self, id: ElementId) -> bool {
        self.texts().any(|text| text.id == id)
    }

    /// Forgets the visitors who have left, once there are too many. `named` are the people whose names are on the board.
    pub fn forget_visitors(&mut self, status: &RoomStatus, named: impl ExactSizeIterator<Item = NodeId>) {
        if self.0.len() > named.len() + VISITORS_MAX {
            let mut kept = everybody(status);
            kept.extend(named);
            self.0.retain(|node, _| kept.contains(node));
        }
    }

    pub fn entry(&mut self, node: NodeId) -> &mut OtherPerson {
        self.0.entry(node).or_default()
    }
}

/// Assigns each person a colour. Every peer that sees the same people computes the same colours, which differ as long
/// as there are enough of them.
pub fn colors(people: impl IntoIterator<Item = NodeId>) -> BTreeMap<NodeId, Rgb> {
    let people: BTreeSet<NodeId> = people.into_iter().collect();
    let mut taken = BTreeSet::new();
    let mut colors = BTreeMap::new();
    for node in people {
        let first_choice = (node.0 % PEOPLE.len() as u64) as usize;
        let mut choices = (0..PEOPLE.len()).map(|offset| (first_choice + offset) % PEOPLE.len());
        let choice = choices.find(|choice| !taken.contains(choice)).unwrap_or(first_choice);
        taken.insert(choice);
        colors.insert(node, PEOPLE[choice]);
    }
    colors
}

/// Returns the members of the room and all linked peers, including this one.
fn everybody(status: &RoomStatus) -> BTreeSet<NodeId> {
    let lists = [&status.voters, &status.learners, &status.peers];
    lists.into_iter().flatten().copied().chain(status.node).collect()
}

/// The received parts of somebody else's drag.
#[derive(Clone, Debug)]
pub struct LiveDrag {
    pub areas: BTreeMap<ElementId, Area>,
    pub latest: Dragged,
    updated: Instant,
}

impl LiveDrag {
    pub fn new(part: &Dragged, before: Option<Self>) -> Self {
        let mut areas: BTreeMap<_, _> = part.areas.iter().copied().collect();
        if let Some(before) = before.filter(|before| before.latest.number == part.number) {
            let by = IVec2::from(part.moved_by).saturating_sub(before.latest.moved_by.into());
            for (id, area) in before.areas {
                let area = Area { x: area.x.saturating_add(by.x), y: area.y.saturating_add(by.y), ..area };
                if area.is_valid() && areas.len() < DRAGGED_MAX {
                    areas.entry(id).or_insert(area);
                }
            }
        }
        Self { areas, latest: part.clone(), updated: Instant::now() }
    }

    /// Returns whether the drag was committed or abandoned.
    pub fn is_over(&self, board: &Board) -> bool {
        let is_there = |(id, area): &(ElementId, Area)| board.get(*id).is_none_or(|record| record.drawn.area == *area);
        self.latest.areas.iter().all(is_there) || self.updated.elapsed() > DRAG_TIMEOUT
    }
}
