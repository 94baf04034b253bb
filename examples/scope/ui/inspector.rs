//! Says what has happened and what the referee makes of it, and offers actions for the selected node or message.

use super::{Selected, View, theme};
use crate::model::{Act, Flight, Frame, NodeView, Session, message_name, message_text};
use bevy_egui::egui::{RichText, Ui};

/// The number of earlier steps that are listed.
const EARLIER_MAX: usize = 4;

/// Returns the steps up to the one that is shown, latest first. While playing, heartbeats would make them unreadable.
fn steps<'a>(session: &'a Session, view: &'a View) -> impl Iterator<Item = &'a Frame> {
    let is_told = |(age, frame): &(usize, &Frame)| {
        !(frame.is_routine && view.skips_heartbeats) || (*age == 0 && !session.is_playing())
    };
    session.run.frames[..=session.step].iter().rev().enumerate().filter(is_told).map(|(_, frame)| frame)
}

pub fn sentence(ui: &mut Ui, session: &Session, view: &View) {
    ui.vertical(|ui| {
        ui.set_min_height(60.0);
        let text = match &session.notice {
            Some(notice) => RichText::new(notice).color(theme::ACCENT),
            None => RichText::new(&steps(session, view).next().unwrap_or(session.frame()).sentence),
        };
        ui.label(text.size(16.0));
    });
}

pub fn show(ui: &mut Ui, session: &mut Session, view: &mut View) {
    theme::hint(ui, "THE REFEREE");
    match session.verdict() {
        Some(verdict) => ui.colored_label(theme::BAD, format!("Broken: {verdict}")),
        None => ui.colored_label(theme::GOOD, "All guarantees hold."),
    };
    let frame = session.frame();
    let offers = match view.selected {
        Some(Selected::Node(number)) => frame.node(number).map(|node| describe_node(ui, node)),
        Some(Selected::Message(id)) => frame.flights.iter().find(|it| it.id == id).map(|it| describe_message(ui, it)),
        None => None,
    };
    ui.horizontal_wrapped(|ui| {
        let Some(offers) = offers else { return theme::hint(ui, "Click a node, a message or a link.") };
        for (label, act, is_possible) in offers {
            if view.button(ui, label, is_possible && session.run.setup.is_some()) {
                session.act(act);
            }
        }
    });
    theme::section(ui, "Before");
    steps(session, view).skip(1).take(EARLIER_MAX).for_each(|frame| theme::hint(ui, &frame.sentence));
}

/// A button's label, its act, and whether that is possible.
type Offer = (&'static str, Act, bool);

fn describe_node(ui: &mut Ui, node: &NodeView) -> Vec<Offer> {
    let &NodeView { number, term, commit, .. } = node;
    theme::section(ui, &format!("S{number}, {}", node.title()));
    let voters: String = node.voters.iter().map(|voter| format!(" S{voter}")).collect();
    let timer = node.timer.map_or("off".to_owned(), |(left, _)| format!("{} ms", left.as_millis()));
    ui.label(format!("Term {term}, commit index {commit}\nVoters:{voters}\nElection timer: {timer}"));
    let is_running = node.role.is_some();
    vec![
        ("Propose", Act::Propose(number), is_running),
        ("Time out", Act::TimeOut(number), node.timer.is_some()),
        ("Remove", Act::Remove(number), true),
        ("Crash", Act::Crash(number), is_running),
        ("Restart", Act::Restart(number), !is_running),
    ]
}

fn describe_message(ui: &mut Ui, flight: &Flight) -> Vec<Offer> {
    theme::section(ui, message_name(&flight.message));
    ui.label(format!("From S{} to S{}, in term {}:", flight.from, flight.to, flight.message.term));
    ui.label(format!("“{}”", message_text(&flight.message)));
    vec![("Drop", Act::Drop(flight.id), true), ("Delay", Act::Delay(flight.id), true)]
}
