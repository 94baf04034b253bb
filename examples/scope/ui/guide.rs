//! The story's text, and the choice of a story, a bug or a seed.

use super::{View, theme};
use crate::model::{NODES_MAX, STORIES, Session, Setup, Source};
use bevy_egui::egui::{Button, Color32, ComboBox, RichText, TextEdit, Ui};
use bevy_quorum::raft::Mutant;

const FREE: &str = "Press Play or Step. Click a node, a message or a link to meddle with it.";
const SIMULATION: &str = "These are the last steps of a run with random faults. Step back to see how it came to this.";

pub fn story(ui: &mut Ui, session: &mut Session, view: &mut View) {
    let (title, text) = match (&session.source, session.chapter()) {
        (Source::Story(number), Some((_, text))) => (STORIES[usize::from(*number)].title.to_owned(), text),
        (Source::Simulation(seed), _) => (format!("Seed {seed}"), SIMULATION),
        _ => ("Your own run".to_owned(), FREE),
    };
    ui.heading(title);
    // The buttons below stay where they are.
    ui.vertical(|ui| {
        ui.set_min_height(90.0);
        ui.label(text);
    });
    ui.horizontal(|ui| {
        let Some((chapter, _)) = session.chapter() else { return };
        let Some(stop) = session.next_stop() else {
            return theme::hint(ui, "The end. Go on yourself, or choose a story.");
        };
        let next = Button::new(RichText::new("Next").color(Color32::WHITE)).fill(theme::ACCENT);
        if view.target("Next", &ui.add_enabled(!session.is_playing(), next)) {
            session.toggle();
        }
        if view.button(ui, "Skip", true) {
            session.go_to(stop);
        }
        theme::hint(ui, &format!("{} of {}", chapter + 1, session.chapters.len()));
    });
}

pub fn choices(ui: &mut Ui, session: &mut Session, view: &mut View) {
    let mut chosen = None;
    theme::section(ui, "Stories");
    ui.horizontal_wrapped(|ui| {
        for (source, story) in (0..).map(Source::Story).zip(&STORIES) {
            if view.target(story.title, &ui.add(Button::new(story.title).selected(session.source == source))) {
                chosen = Some((source, None));
            }
        }
    });
    theme::section(ui, "Your own run");
    ui.horizontal(|ui| {
        for nodes in (3..=NODES_MAX as u64).filter(|nodes| view.button(ui, &nodes.to_string(), true)) {
            let seed = getrandom::u32().unwrap_or_default().into();
            chosen = Some((Source::Free(Setup { nodes, seed, is_textbook: false }, Vec::new()), session.bug));
        }
        ui.label("nodes");
    });
    let bug = bug(ui, session, view);
    let seed = simulator(ui, session, view).map(Source::Simulation);
    let changed = seed.or_else(|| (bug != session.bug).then(|| session.source.clone()));
    if let Some((source, bug)) = chosen.or(changed.map(|source| (source, bug))) {
        (*session, view.selected) = (Session::new(source, bug), None);
    }
}

/// Returns the bug that the person wants.
fn bug(ui: &mut Ui, session: &Session, view: &mut View) -> Option<Mutant> {
    theme::section(ui, "A deliberate bug");
    let mut is_on = session.bug.is_some();
    view.target("bug", &ui.checkbox(&mut is_on, "Let the nodes make a mistake"));
    let suited = if let Source::Story(number) = session.source {
        STORIES[usize::from(number)].bug
    } else {
        Mutant::VoteForAnyLog
    };
    let mut bug = is_on.then_some(session.bug.unwrap_or(suited))?;
    ComboBox::from_id_salt("bugs").selected_text(bug.name()).width(250.0).height(320.0).show_ui(ui, |ui| {
        for other in Mutant::ALL {
            ui.selectable_value(&mut bug, *other, other.name()).on_hover_text(other.mistake());
        }
    });
    theme::hint(ui, bug.mistake());
    Some(bug)
}

/// Returns the seed to open.
fn simulator(ui: &mut Ui, session: &mut Session, view: &mut View) -> Option<u64> {
    theme::section(ui, "The simulator");
    let row = ui.horizontal(|ui| {
        ui.add(TextEdit::singleline(&mut view.seed).char_limit(20).desired_width(110.0));
        let seed = view.seed.trim().parse::<u64>().ok();
        view.button(ui, "Open this seed", seed.is_some()).then_some(seed).flatten()
    });
    match session.search {
        Some(seed) if view.button(ui, &format!("Stop at seed {seed}"), true) => session.search = None,
        None if view.button(ui, "Find a seed that shows the bug", session.bug.is_some()) => session.search = Some(0),
        _ => {}
    }
    row.inner
}
