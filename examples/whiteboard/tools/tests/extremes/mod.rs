//! Modified whiteboards send every command and every whisper with extreme values. Ada's whiteboard shows, edits and
//! saves the result, and nothing may panic. Even a panic that the library catches counts, because it reloads a page.
//!
//! `EXTREMES_SEEDS=100..200` chooses other seeds, for a longer run.

mod messages;
mod values;
mod window;

use super::*;
use crate::{
    board::{LivePiece, Version},
    drawing::triangles,
    editor::ZOOM_RANGE,
    formats::{Format, Item},
};
use bevy::tasks::block_on;
use bevy_quorum::playtest::Rehearsal;
use messages::{Arrived, MessageType};
use std::{
    cell::Cell,
    collections::{BTreeSet, VecDeque},
    io::Cursor,
    ops::Range,
    sync::Once,
};
use values::Extremes;

/// The seeds of a normal run.
const SEEDS: u64 = 3;
/// The number of rounds per seed. In each, Bob sends two commands, and he and the viewer send a whisper.
const ROUNDS: usize = 120;
/// The number of rounds after which Ada saves the board.
const SAVE_INTERVAL: usize = 40;
/// No element may have more vertices than this.
const VERTICES_MAX: usize = 1_000_000;
/// Larger PNG pictures take too long for a test.
const PNG_PIXELS_MAX: f32 = 100_000.0;
/// The number of events that a failure shows.
const EVENTS_MAX: usize = 12;
const VIEWER: Guest = Guest(2);

thread_local! {
    /// The number of panics on this thread, including those that were caught.
    static PANICS: Cell<usize> = const { Cell::new(0) };
}

fn count_panics() {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let print = std::panic::take_hook();
        std::panic::set_hook(Box::new(move |panic| {
            PANICS.set(PANICS.get() + 1);
            print(panic);
        }));
    });
}

fn seeds() -> Range<u64> {
    bevy_quorum_test_support::seeds::seeds("EXTREMES_SEEDS", SEEDS)
}

fn png() -> Vec<u8> {
    let mut file = Cursor::new(Vec::new());
    image::GrayImage::new(3, 2).write_to(&mut file, image::ImageFormat::Png).unwrap();
    file.into_inner()
}

/// A board with Ada, Bob and a viewer. Only Ada has a window.
struct Trial {
    lab: Lab,
    any: Extremes,
    /// The version of Ada's board whose elements have been checked.
    checked: Version,
    events: VecDeque<String>,
}

impl Trial {
    fn new(seed: u64) -> Self {
        count_panics();
        let is_ada = Cell::new(true);
        let game = move |app: &mut App| {
            if is_ada.take() {
                app.add_plugins(window::window).init_resource::<Arrived>();
                messages::commands().iter().chain(&messages::whispers()).for_each(|kind| (kind.watch)(app));
            } else {
                app.add_plugins(BoardPlugin);
            }
        };
        let mut party = Party::new(seed, game).frame(MOMENT / 2);
        party.gather::<2>();
        let invitation = party.room(ADA).invitation().unwrap().clone();
        party.join_with(&invitation.with_permission(Permission::Viewer).unwrap());
        assert!(party.run_until(Duration::from_secs(10), |party| party.room(VIEWER).is_caught_up()));
        let any = Extremes::new(seed, party.room(ADA).add_blob(png(), "png").unwrap());
        let mut lab = Lab { party, person: ADA };
        lab.run(Command::SwitchNumbers);
        Self { lab, any, checked: Version::default(), events: VecDeque::new() }
    }

    fn note(&mut self, event: String) {
        self.events.push_front(event);
        self.events.truncate(EVENTS_MAX);
    }

    fn send(&mut self, from: Guest, types: &[MessageType]) {
        let kind = self.any.pick(types);
        let mut bytes = (kind.draw)(&mut self.any);
        if self.any.rarely() {
            self.any.damage(&mut bytes);
        }
        self.note(format!("{from:?} sends {}: {:02x?}", kind.name, &bytes[..bytes.len().min(64)]));
        (kind.send)(self.lab.party.room(from), bytes);
    }

    /// Lets Ada look at an element, and do something with it.
    fn act(&mut self) {
        let (id, zoom) = (self.any.id(), self.any.pick(&[ZOOM_RANGE.0, 1.0, ZOOM_RANGE.1]));
        let Some(area) = self.lab.get::<Board>().get(id).map(|record| record.drawn.area) else { return };
        let corner = self.any.pick(&area.ends()) - point(ON_BOX) / zoom;
        self.lab.world().insert_resource(View { corner, zoom });
        let others = self.any.maybe(Extremes::id);
        self.lab.select(&[id].into_iter().chain(others).collect::<Vec<_>>());
        if self.any.below(4) == 0 {
            let tool = self.any.pick(&[Tool::Select, Tool::Select, Tool::Eraser, Tool::Shape(ShapeKind::Arrow)]);
            self.note(format!("Ada drags {tool:?} from {id:?} at zoom {zoom}"));
            self.lab.world().insert_resource(Open::Nothing);
            self.lab.world().write_message(Command::Take(tool));
            self.lab.point_at(ON_BOX).button(ButtonState::Pressed).point_at((600, 500)).wait().release();
        } else {
            let command = self.any.pick(&ACTIONS);
            self.note(format!("Ada runs {command:?} on {id:?} and {others:?} at zoom {zoom}"));
            self.lab.world().write_message(command);
        }
    }

    /// Lets the messages arrive. Then draws the elements that have changed, because few of them are in sight.
    fn check(&mut self) {
        self.lab.party.run_for(MOMENT / 2);
        let board = self.lab.get::<Board>().clone();
        for (_, id) in board.changed_since(self.checked).into_iter().flatten() {
            let Some(record) = board.get(id) else { continue };
            let vertices: Vec<_> = triangles(&record.drawn).into_iter().flat_map(|(part, _)| part.vertices).collect();
            assert!(vertices.len() <= VERTICES_MAX, "{} vertices: {:?}", vertices.len(), record.drawn);
            assert!(vertices.as_flattened().iter().all(|at| at.is_finite()), "{:?}", record.drawn);
        }
        self.checked = board.version();
        // The ids of Ada's copies don't depend on the seed.
        let ids = board.shown().chain(board.pictures()).map(|(id, _)| id);
        self.any.ids = ids.filter(|id| id.0 <= u32::MAX.into()).collect();
        assert_eq!(PANICS.get(), 0, "something panicked");
    }

    fn save(&mut self) {
        self.note("Ada saves the board".to_owned());
        let board = self.lab.get::<Board>();
        let item = |(id, record): (_, &Record)| Item {
            id,
            picture: record.is_picture().then(|| png().into()),
            ..record.into()
        };
        let items: Vec<_> = board.pictures().chain(board.shown()).map(item).collect();
        for format in [Format::Excalidraw, Format::Svg] {
            block_on(format.write(&items)).unwrap();
        }
        let is_small = |item: &&Item| {
            let size = item.drawn.bounds().size() + 20.0;
            (size * (8192.0 / size.max_element()).min(2.0)).element_product() <= PNG_PIXELS_MAX
        };
        for item in items.iter().rev().filter(is_small).take(4) {
            block_on(Format::Png.write(std::slice::from_ref(item))).unwrap();
        }
    }
}

impl Drop for Trial {
    fn drop(&mut self) {
        if std::thread::panicking() {
            let seed = self.lab.party.seed();
            self.events.iter().rev().for_each(|event| eprintln!("{event}"));
            eprintln!(
                "to repeat: EXTREMES_SEEDS={seed}..{} cargo test --workspace --all-features --lib extremes",
                seed + 1
            );
        }
    }
}

/// What Ada does with other people's elements.
const ACTIONS: [Command; 21] = [
    Command::Write,
    Command::Write,
    Command::Write,
    Command::Take(Tool::Select),
    Command::Copy,
    Command::Duplicate,
    Command::Undo,
    Command::Redo,
    Command::Nudge(Vec2::ONE),
    Command::Flip(Axis::Across),
    Command::Align(Alignment::Center),
    Command::Align(Alignment::SpreadDown),
    Command::Restack(Direction::Up),
    Command::TextSize(36.0),
    Command::Look(LookChange::Sketchy(true)),
    Command::ZoomToFit,
    Command::ZoomToSelection,
    Command::Toggle(Open::People),
    Command::Toggle(Open::Menu),
    Command::Toggle(Open::Boards),
    Command::Close,
];

fn names(types: &[MessageType]) -> BTreeSet<&'static str> {
    types.iter().map(|kind| kind.name).collect()
}

#[test]
fn every_command_and_whisper_has_extreme_values() {
    let rehearsal = Rehearsal::new(whiteboard);
    // Only the room itself gives commands with such names.
    let commands = rehearsal.command_names().filter(|name| !name.starts_with("room:"));
    assert_eq!(names(&messages::commands()), commands.collect(), "add new commands to `messages.rs`");
    assert_eq!(names(&messages::whispers()), rehearsal.whisper_names().collect(), "add new whispers to `messages.rs`");
}

#[test]
fn no_command_or_whisper_makes_a_whiteboard_panic() {
    let (commands, whispers) = (messages::commands(), messages::whispers());
    let mut missing = &names(&commands) | &names(&whispers);
    for seed in seeds() {
        let mut trial = Trial::new(seed);
        for round in 1..=ROUNDS {
            for (from, types) in [(BOB, &commands), (BOB, &commands), (BOB, &whispers), (VIEWER, &whispers)] {
                trial.send(from, types);
            }
            trial.act();
            trial.check();
            if round % SAVE_INTERVAL == 0 {
                trial.save();
            }
        }
        trial.lab.stop_writing().party.agree(|world| world.resource::<Board>().digest());
        trial.check();
        missing = &missing - &trial.lab.get::<Arrived>().0;
    }
    // A few seeds needn't reach every command.
    let is_long = seeds().count() as u64 >= SEEDS;
    assert!(missing.is_empty() || !is_long, "{missing:?} never took effect; has their encoding changed?");
}

/// The decoder called `abs` on this coordinate.
#[test]
fn a_viewer_who_whispers_a_stroke_at_the_lowest_coordinate_disturbs_nobody() {
    let mut trial = Trial::new(0);
    let stroke = values::stroke_header([16, 1, u32::MAX.into(), 0]);
    let piece = messages::bytes((ElementId(1), 0_u16, stroke, 100_u8, false));
    messages::send_whisper::<LivePiece>(trial.lab.party.room(VIEWER), piece);
    trial.lab.wait();
    trial.check();
}

/// egui panics if a letter doesn't fit its texture, or if a size is negative.
#[test]
fn people_can_write_in_texts_of_any_size() {
    let mut trial = Trial::new(0);
    let sizes = [(0, 0), (8, 0), (0, u16::MAX), (40_000, 40_000), (1 << 23, u16::MAX)];
    let kinds = [ShapeKind::Text, ShapeKind::Diamond, ShapeKind::Frame, ShapeKind::Rectangle];
    for (kind, text) in kinds.into_iter().zip(["W⸻", "ש", "W", ""]) {
        for (side, text_size) in sizes {
            let area = Area { width: side, height: side, ..default() };
            let look = Look { text_size, ..Look::plain([0; 3], 16) };
            let (id, drawn) = (ElementId::random(), Drawn::shape(kind, area, look, Content::tidied(text)).unwrap());
            trial.lab.bob().propose(|drafts, room| drafts.add(room, id, &drawn, false)).wait();
            trial.lab.ada().select(&[id]).run(Command::Write);
            let press = KeyboardInput {
                key_code: KeyCode::KeyX,
                logical_key: Key::Character("x".into()),
                state: ButtonState::Pressed,
                text: Some("x".into()),
                repeat: false,
                window: WINDOW,
            };
            let typed = &trial.lab.send(press).wait().get::<Writing>().0.as_ref().unwrap().typed;
            // Typing replaces a frame's name.
            let kept = if kind == ShapeKind::Frame { "" } else { text };
            assert_eq!(*typed, format!("{kept}x"), "{drawn:?}");
            trial.lab.stop_writing();
        }
    }
}
