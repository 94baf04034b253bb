//! The nodes in a ring, with their links and the messages on them.

use super::{Selected, View, theme};
use crate::model::{Act, Flight, NodeView, Session, is_heartbeat, message_name};
use bevy_egui::egui::{
    Align2, Color32, CursorIcon, FontId, Pos2, Rect, Response, Sense, Shape, Stroke, Ui, Vec2, vec2,
};
use bevy_quorum::raft::{MessageBody as Body, Role};
use std::{f32::consts::TAU, time::Duration};

/// The space around the ring, for the nodes and their captions.
const MARGIN_PX: Vec2 = vec2(66.0, 66.0);
const NODE_PX: f32 = 30.0;
const MESSAGE_PX: f32 = 8.0;
/// How close to a link a click has to be.
const LINK_REACH_PX: f32 = 8.0;

struct Ring {
    area: Rect,
    count: usize,
}

pub fn show(ui: &mut Ui, size: Vec2, session: &mut Session, view: &mut View) {
    let ((area, stage), frame) = (ui.allocate_exact_size(size, Sense::click()), session.frame());
    let ring = Ring { area, count: frame.nodes.len() };
    let act = ring.links(ui, &stage, &frame.cuts, view);
    for node in &frame.nodes {
        ring.node(ui, node, (frame.actor, session.time - frame.time), view);
    }
    let mut pauses = false;
    for flight in frame.flights.iter().filter(|flight| flight.arrives >= session.time) {
        pauses |= ring.message(ui, flight, session.time, view);
    }
    if pauses && session.is_playing() {
        session.toggle();
    }
    act.into_iter().for_each(|act| session.act(act));
}

impl Ring {
    fn place(&self, number: u64) -> Pos2 {
        let radius = (self.area.size() / 2.0 - MARGIN_PX).max(Vec2::splat(NODE_PX));
        let first = if self.count.is_multiple_of(2) { -0.25 - 0.5 / self.count as f32 } else { -0.25 };
        let direction = Vec2::angled(TAU * (first + (number - 1) as f32 / self.count as f32));
        self.area.center() + direction * vec2(radius.x.min(1.8 * radius.y), radius.y)
    }

    /// Returns what a click on a link does.
    fn links(&self, ui: &Ui, stage: &Response, cuts: &[(u64, u64)], view: &mut View) -> Option<Act> {
        let pairs = || (1..=self.count as u64).flat_map(|b| (1..b).map(move |a| (a, b)));
        let distance = |(a, b): (u64, u64), point: Pos2| {
            let (from, along) = (self.place(a), self.place(b) - self.place(a));
            point.distance(from + along * ((point - from).dot(along) / along.length_sq()).clamp(0.0, 1.0))
        };
        let pointed = stage.interact_pointer_pos().or(stage.hover_pos()).and_then(|point| {
            let near = pairs().map(|pair| (distance(pair, point), pair)).filter(|(it, _)| *it < LINK_REACH_PX);
            near.min_by(|one, other| one.0.total_cmp(&other.0)).map(|(_, pair)| pair)
        });
        for (a, b) in pairs() {
            let (ends, width) = ([self.place(a), self.place(b)], if pointed == Some((a, b)) { 4.0_f32 } else { 1.5 });
            match cuts.contains(&(a, b)) {
                true => ui.painter().extend(Shape::dashed_line(&ends, Stroke::new(width, theme::BAD), 4.0, 7.0)),
                false => _ = ui.painter().line_segment(ends, Stroke::new(width, theme::LINE)),
            }
            let middle = ends[0].lerp(ends[1], 0.45);
            view.targets.insert(format!("S{a}-S{b}"), [middle.x as i32, middle.y as i32]);
        }
        let (a, b) = pointed?;
        let (hint, act) = if cuts.contains(&(a, b)) {
            ("Mend this link", Act::Mend(a, b))
        } else {
            ("Cut this link", Act::Cut(a, b))
        };
        stage.clone().on_hover_cursor(CursorIcon::PointingHand).on_hover_text_at_pointer(hint).clicked().then_some(act)
    }

    /// `passed` is the time since the frame.
    fn node(&self, ui: &Ui, node: &NodeView, (actor, passed): (Option<u64>, Duration), view: &mut View) {
        let (middle, painter, name) = (self.place(node.number), ui.painter(), format!("S{}", node.number));
        let radius = NODE_PX * (8.0 / self.count as f32).clamp(0.6, 1.0);
        let response =
            ui.interact(Rect::from_center_size(middle, Vec2::splat(2.0 * radius)), ui.id().with(&name), Sense::click());
        if view.target(&name, &response.on_hover_cursor(CursorIcon::PointingHand)) {
            view.selected = Some(Selected::Node(node.number));
        }
        if view.selected == Some(Selected::Node(node.number)) || actor == Some(node.number) {
            painter.circle_filled(middle, radius + 11.0, theme::ACCENT.gamma_multiply(0.13));
        }
        let (fill, ink, width) = match node.role {
            None => (Color32::WHITE, theme::BAD, 1.0_f32),
            Some(Role::Leader) => (theme::term_color(node.term), theme::INK, 4.0),
            Some(_) => (theme::term_color(node.term), theme::INK, 0.0),
        };
        painter.circle(middle, radius, fill, Stroke::new(width, ink));
        if let Some((left, whole)) = node.timer {
            let share = left.saturating_sub(passed).div_duration_f32(whole).min(1.0);
            let arc = (0..=40)
                .map(|point| middle + Vec2::angled(TAU * (share * point as f32 / 40.0 - 0.25)) * (radius + 4.0));
            let color = if node.role == Some(Role::Candidate) { theme::VOTE } else { theme::FAINT };
            painter.line(arc.collect(), Stroke::new(3.0_f32, color));
        }
        let write = |down: f32, text: &str, size: f32, color: Color32| {
            painter.text(middle + vec2(0.0, down), Align2::CENTER_CENTER, text, FontId::proportional(size), color);
        };
        write(-7.0, &name, 17.0, ink);
        write(10.0, &format!("term {}", node.term), 11.0, ink);
        // Captions are outside of the ring.
        let caption = if middle.y < self.area.center().y - 1.0 { -radius - 31.0 } else { radius + 17.0 };
        write(caption, node.title(), 13.0, ink);
        // Nobody was elected in the first term.
        if let Some(vote) = node.vote.filter(|_| node.term.in_branch() > 1) {
            write(caption + 14.0, &format!("voted for S{vote}"), 11.0, theme::FAINT);
        }
    }

    /// Returns whether it was clicked.
    fn message(&self, ui: &Ui, flight: &Flight, time: Duration, view: &mut View) -> bool {
        let (from, to) = (self.place(flight.from), self.place(flight.to));
        let (ahead, painter) = ((to - from).normalized(), ui.painter());
        let share =
            time.saturating_sub(flight.sent).as_secs_f32() / (flight.arrives - flight.sent).as_secs_f32().max(1e-6);
        let (color, is_answer, lane) = look(flight);
        let middle = (from + ahead * 1.7 * NODE_PX).lerp(to - ahead * 1.5 * NODE_PX, share) + ahead.rot90() * lane;
        let radius = if is_heartbeat(&flight.message) { MESSAGE_PX / 2.0 } else { MESSAGE_PX };
        if view.selected == Some(Selected::Message(flight.id)) {
            painter.circle_filled(middle, radius + 8.0, color.gamma_multiply(0.25));
        }
        let tip = [ahead * 2.0, ahead.rot90() * 0.9, ahead.rot90() * -0.9].map(|corner| middle + corner * radius);
        painter.add(Shape::convex_polygon(tip.to_vec(), color, Stroke::NONE));
        painter.circle(
            middle,
            radius - 1.0,
            if is_answer { Color32::WHITE } else { color },
            Stroke::new(2.0_f32, color),
        );
        let response = ui.interact(
            Rect::from_center_size(middle, Vec2::splat(2.0 * radius + 6.0)),
            ui.id().with(flight.id),
            Sense::click(),
        );
        let name = format!("{} from S{} to S{}", message_name(&flight.message), flight.from, flight.to);
        let response = response.on_hover_cursor(CursorIcon::PointingHand).on_hover_text(&name);
        // It may have moved on before the button is released.
        let is_pressed = view.target(&name, &response) || response.is_pointer_button_down_on();
        view.selected = if is_pressed { Some(Selected::Message(flight.id)) } else { view.selected };
        is_pressed
    }
}

/// Returns a message's colour, whether it is an answer, and how far beside the link it travels.
fn look(flight: &Flight) -> (Color32, bool, f32) {
    match flight.message.body {
        Body::Heartbeat { .. } => (theme::FAINT, false, 0.0),
        Body::HeartbeatReply { .. } => (theme::FAINT, true, 0.0),
        Body::PreVoteReply { granted: false, .. } | Body::VoteReply { granted: false } | Body::Mismatch { .. } => {
            (theme::BAD, true, 10.0)
        }
        Body::PreVote { .. } | Body::Vote { .. } => (theme::VOTE, false, 10.0),
        Body::PreVoteReply { .. } | Body::VoteReply { .. } => (theme::VOTE, true, 10.0),
        Body::Append { .. } | Body::Snapshot { .. } => (theme::ACCENT, false, 10.0),
        Body::Appended { .. } | Body::SnapshotReceived { .. } => (theme::ACCENT, true, 10.0),
        _ => (theme::GOOD, false, -10.0),
    }
}
