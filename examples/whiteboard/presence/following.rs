//! Lets this person follow somebody else's view, or ask everybody to follow theirs.
//!
//! A follower sends no view of their own. Their followers look where the person at the head of the chain looks, so no
//! view is ever fitted twice.

use super::pacer::Pacer;
use crate::{
    board::{
        ElementId, may_draw,
        together::{Outlook, Sight},
    },
    editor::{
        Command, Notice, People, Pointer, View, ZOOM_RANGE,
        slides::{Curtain, Slideshow},
    },
};
use bevy::{prelude::*, window::PrimaryWindow};
use bevy_quorum::prelude::*;
use std::collections::BTreeMap;

/// Tracks whether this person follows somebody or presents. They never do both.
#[derive(Resource, Debug, Default)]
pub struct Following {
    part: Part,
    /// Each person's latest request that this person has accepted or declined.
    answered: BTreeMap<NodeId, u32>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq)]
enum Part {
    #[default]
    Alone,
    Follows {
        leader: NodeId,
        /// Whether the leader has asked for it. Then it ends with their request.
        was_asked: bool,
        /// The view that following has left. Any other one means that this person has moved the board.
        view: Option<View>,
    },
    /// Has the number of the request.
    Presents(u32),
}

impl Following {
    pub fn leader(&self) -> Option<NodeId> {
        if let Part::Follows { leader, .. } = self.part { Some(leader) } else { None }
    }

    pub fn is_presenting(&self) -> bool {
        matches!(self.part, Part::Presents(_))
    }

    /// Follows somebody, unless they follow this person.
    pub fn follow(&mut self, leader: NodeId, me: Option<NodeId>, people: &People, notice: &mut Notice) {
        if me.is_some_and(|me| chain(people, leader).contains(&me)) {
            return notice.show(format!("{} is following you", people.name(leader)));
        }
        self.decline(leader, people);
        self.part = Part::Follows { leader, was_asked: request_of(people, leader).is_some(), view: None };
    }

    /// Asks everybody to follow, unless this person has asked already.
    pub fn present(&mut self) {
        if !self.is_presenting() {
            // A counter would repeat itself after a restart, and people wouldn't be asked again.
            self.part = Part::Presents(ElementId::random().0 as u32);
        }
    }

    /// Stops following or presenting.
    pub fn stop(&mut self) {
        self.part = Part::Alone;
    }

    /// Returns somebody who asks to be followed, and has no answer from this person yet.
    pub fn asker(&self, people: &People) -> Option<NodeId> {
        let is_open = |node: &NodeId| request_of(people, *node).is_some_and(|it| self.answered.get(node) != Some(&it));
        people.0.keys().copied().find(is_open)
    }

    /// Answers somebody's request, so that it isn't shown again.
    pub fn decline(&mut self, asker: NodeId, people: &People) {
        self.answered.extend(request_of(people, asker).map(|request| (asker, request)));
    }
}

fn request_of(people: &People, node: NodeId) -> Option<u32> {
    people.get(node)?.outlook.request
}

/// Returns `first`, the person whom they follow, and so on. Nobody is listed twice.
fn chain(people: &People, first: NodeId) -> Vec<NodeId> {
    let mut chain = vec![first];
    while let Some(next) = chain.last().and_then(|last| people.get(*last)?.outlook.follows)
        && !chain.contains(&next)
    {
        chain.push(next);
    }
    chain
}

/// People who may only watch can follow and be followed. They can't ask everybody, because anybody may have their link.
pub fn receive(whisper: On<Whispered<Outlook>>, mut people: ResMut<People>) {
    let request = whisper.value.request.filter(|_| whisper.permission.may_edit());
    people.entry(whisper.from).outlook = Outlook { request, ..whisper.value };
}

pub fn present(
    mut commands: MessageReader<Command>,
    rooms: Query<&Room>,
    mut following: ResMut<Following>,
    mut notice: ResMut<Notice>,
) {
    for _ in commands.read().filter(|command| **command == Command::Present) {
        if following.is_presenting() {
            following.stop();
        } else if rooms.iter().all(may_draw) {
            following.present();
        } else {
            notice.show("Only people who can draw can ask everybody to follow them");
        }
    }
}

/// Shows what the leader sees, until there is a reason to stop.
pub fn follow(
    (rooms, people, pointer): (Query<&Room>, Res<People>, Res<Pointer>),
    window: Single<&Window, With<PrimaryWindow>>,
    (mut following, mut view, mut notice): (ResMut<Following>, ResMut<View>, ResMut<Notice>),
) {
    let Part::Follows { leader, was_asked, view: left } = following.part else { return };
    let Some(status) = rooms.iter().next().map(Room::status) else { return following.stop() };
    let chain = chain(&people, leader);
    // People can choose each other in the same moment. Everybody in the circle agrees on who gives way.
    let is_circle = status.node.is_some_and(|me| chain.contains(&me));
    let reason = if !status.peers.contains(&leader) {
        Some("has left")
    } else if was_asked && request_of(&people, leader).is_none() {
        Some("has stopped presenting")
    } else {
        (is_circle && chain.iter().min() == status.node.as_ref()).then_some("is following you")
    };
    if let Some(reason) = reason {
        notice.show(format!("{} {reason}", people.name(leader)));
    }
    if reason.is_some() || left.is_some_and(|left| left != *view) {
        return following.stop();
    }
    // The board holds still under this person's pen.
    let sight = chain.last().and_then(|head| people.get(*head)?.outlook.sight).filter(|_| pointer.pressed.is_none());
    if let Some(sight) = sight {
        view.set_if_neq(fitted(sight.rect(), window.size()));
    }
    following.decline(leader, &people);
    following.part = Part::Follows { leader, was_asked, view: Some(*view) };
}

pub fn close_curtain(
    show: Res<Slideshow>,
    following: Res<Following>,
    people: Res<People>,
    mut curtain: ResMut<Curtain>,
) {
    let followed = following.leader().and_then(|leader| people.get(*chain(&people, leader).last()?)?.outlook.slide);
    curtain.set_if_neq(Curtain(show.0.map(|slide| slide.area).or(followed.map(Sight::rect))));
}

/// Returns the view in which a window shows all of `sight`, as far as the zoom allows.
pub fn fitted(sight: Rect, window: Vec2) -> View {
    let zoom = (window / sight.size().max(Vec2::ONE)).min_element().clamp(ZOOM_RANGE.0, ZOOM_RANGE.1);
    View { corner: sight.center() - window / 2.0 / zoom, zoom }
}

pub fn send(
    (rooms, people, following, view): (Query<&Room>, Res<People>, Res<Following>, Res<View>),
    window: Single<&Window, With<PrimaryWindow>>,
    show: Res<Slideshow>,
    mut pacer: Pacer<Outlook>,
) {
    let me = rooms.iter().find_map(|room| room.status().node);
    let is_watched = following.leader().is_none() && me.is_some_and(|me| people.followers(me).next().is_some());
    // A window of another shape can show the slide larger than this whole window.
    let slide = show.0.filter(|slide| fitted(slide.area, window.size()) == *view).map(|slide| slide.sight);
    pacer.keep_repeating(Outlook {
        sight: is_watched
            .then(|| Sight::of(slide.unwrap_or(Rect::from_corners(view.corner, view.to_board(window.size()))))),
        slide: show.0.filter(|_| is_watched).map(|slide| Sight::of(slide.area)),
        follows: following.leader(),
        request: if let Part::Presents(request) = following.part { Some(request) } else { None },
    });
}
