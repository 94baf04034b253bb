//! Tests of the tools. Simulated people send window events to apps that share a board, in virtual time.
#![allow(clippy::unwrap_used)]

mod alone;
mod apart;
mod connections;
mod diagrams;
mod extremes;
mod first_hour;
mod gestures;
mod habits;
mod pasting;
mod sheets;
mod slow_frames;
mod speed;
mod texts;
mod together;
mod versions;

use super::*;
use crate::board::{Look, ShapeKind};
use crate::{
    board::{Area, Board, BoardPlugin, Change, Content, Drafts, Drawn, ElementId, LookChange, Place, Record, Revise},
    drawing::theme::Theme,
    editor::{Command, Notice, Open, People, Shown, View, loading::Loading, update_shown},
    presence::PresencePlugin,
    transfer::{
        SavePlugin,
        draw_queue::{DrawQueue, draw_next},
        dropped_files::FileDrag,
    },
};
use crate::{
    drawing::font_size,
    editor::{Alignment, Axis, Direction, Tool, Writer, arrows, input::pen_pressure},
};
use bevy::{
    ecs::system::RunSystemOnce,
    input::{
        ButtonState, InputPlugin,
        keyboard::{Key, KeyboardInput},
        mouse::MouseButtonInput,
        touch::TouchPhase,
    },
    window::{PrimaryWindow, RequestRedraw, WindowCloseRequested, WindowEvent},
};
use bevy_egui::{EguiUserTextures, PrimaryEguiContext, input::EguiWantsInput};
use bevy_quorum::playtest::{Guest, Party};
use std::time::Duration;

const FRAME: Duration = Duration::from_millis(20);
/// Enough time for everybody to see a change.
const MOMENT: Duration = Duration::from_millis(200);
const WINDOW: Entity = Entity::PLACEHOLDER;
const ADA: Guest = Guest(0);
const BOB: Guest = Guest(1);
/// The corners of the rectangle in most tests, and a point on its line between two handles.
const BOX: [i32; 4] = [100, 100, 300, 200];
const ON_BOX: (i32, i32) = (150, 100);

/// A board with three people. Methods act as the one who was named last.
struct Lab {
    party: Party,
    person: Guest,
}

fn whiteboard(app: &mut App) {
    app.add_plugins((InputPlugin, BoardPlugin, ToolsPlugin, PresencePlugin, SavePlugin))
        .insert_resource(Toolbox { tool: Tool::Select, ..default() })
        .insert_resource(board::Myself::called(None))
        .init_resource::<Time<Real>>()
        .init_resource::<View>()
        .init_resource::<Shown>()
        .init_resource::<Theme>()
        .init_resource::<Open>()
        .add_plugins(crate::editor::NoticePlugin)
        .init_resource::<Loading>()
        .init_resource::<DrawQueue>()
        .init_resource::<EguiWantsInput>()
        .init_resource::<EguiUserTextures>()
        .add_message::<WindowEvent>()
        .add_message::<WindowCloseRequested>()
        .add_message::<RequestRedraw>()
        .add_message::<FileDrag>()
        .add_systems(First, |mut time: ResMut<Time<Real>>| time.advance_by(FRAME))
        .add_systems(Update, (update_shown.in_set(CanvasSystems::Draw), draw_next));
    app.world_mut().spawn((Window::default(), PrimaryWindow));
    app.world_mut().spawn(PrimaryEguiContext);
}

fn point(at: (i32, i32)) -> Vec2 {
    IVec2::from(at).as_vec2()
}

fn area([left, top, right, bottom]: [i32; 4]) -> Area {
    Area::between(point((left, top)), point((right, bottom))).unwrap()
}

impl Lab {
    /// Returns a board on which Ada has drawn [`BOX`].
    fn with_box() -> (Self, ElementId) {
        let mut party = Party::new(1, whiteboard).frame(FRAME).without_restores();
        party.gather::<3>();
        let mut lab = Self { party, person: ADA };
        let id = lab.add(ShapeKind::Rectangle, BOX);
        (lab, id)
    }

    fn ada(&mut self) -> &mut Self {
        self.person = ADA;
        self
    }

    fn bob(&mut self) -> &mut Self {
        self.person = BOB;
        self
    }

    fn world(&mut self) -> &mut World {
        self.party.app(self.person).world_mut()
    }

    fn get<R: Resource>(&mut self) -> &R {
        self.world().resource()
    }

    fn wait(&mut self) -> &mut Self {
        self.party.run_for(MOMENT);
        self
    }

    /// Cuts Bob off from the others, once he is a voter.
    fn cut_off_bob(&mut self) -> &mut Self {
        self.party.run_for(Duration::from_secs(5));
        self.party.network().partition(&[self.party.address(BOB)]);
        self.bob()
    }

    /// Reconnects Bob, and waits until the room has decided what he did in the meantime.
    fn reconnect_bob(&mut self) -> &mut Self {
        self.party.network().heal();
        let has_settled = |party: &mut Party| party.app(BOB).world().resource::<Drafts>().is_empty();
        assert!(self.party.run_until(Duration::from_secs(60), has_settled));
        self.wait().bob()
    }

    fn record(&mut self, id: ElementId) -> Record {
        self.get::<Board>().get(id).unwrap().clone()
    }

    fn area(&mut self, id: ElementId) -> Area {
        self.record(id).drawn.area
    }

    fn count(&mut self) -> usize {
        self.get::<Board>().len()
    }

    fn propose(&mut self, propose: impl FnOnce(&mut Drafts, &Room) -> Result<(), ProposeError>) -> &mut Self {
        self.world().resource_scope(|world, mut drafts: Mut<Drafts>| {
            propose(&mut drafts, world.query::<&Room>().single(world).unwrap()).unwrap();
        });
        self
    }

    fn add(&mut self, kind: ShapeKind, corners: [i32; 4]) -> ElementId {
        let text = Content::tidied("Hi").filter(|_| kind == ShapeKind::Text);
        let (id, drawn) =
            (ElementId::random(), Drawn::shape(kind, area(corners), Toolbox::default().look, text).unwrap());
        let holds = arrows::holds(&drawn, self.get(), &Shown::default()).map(|hold| hold.filter(|_| kind.is_line()));
        self.propose(|drafts, room| drafts.add(room, id, &Drawn { holds, ..drawn }, false)).wait();
        id
    }

    fn place(&mut self, id: ElementId, area: Area) -> &mut Self {
        self.propose(|drafts, room| drafts.edit(room, Place::all([(id, area)]))).wait()
    }

    fn revise(&mut self, id: ElementId, change: Change) -> &mut Self {
        self.propose(|drafts, room| drafts.edit(room, Revise::all([id], change))).wait()
    }

    fn select(&mut self, ids: &[ElementId]) -> &mut Self {
        self.world().resource_mut::<Selection>().replace(ids.iter().copied());
        self
    }

    fn run(&mut self, command: Command) -> &mut Self {
        self.world().write_message(command);
        self.wait()
    }

    fn send(&mut self, event: impl Into<WindowEvent>) -> &mut Self {
        self.world().write_message(event.into());
        self
    }

    fn button(&mut self, state: ButtonState) -> &mut Self {
        self.send(MouseButtonInput { button: MouseButton::Left, state, window: WINDOW })
    }

    fn point_at(&mut self, to: (i32, i32)) -> &mut Self {
        self.send(CursorMoved { window: WINDOW, position: point(to), delta: None })
    }

    fn move_to(&mut self, to: (i32, i32)) -> &mut Self {
        self.point_at(to).wait()
    }

    fn press(&mut self, at: (i32, i32)) -> &mut Self {
        self.move_to(at).button(ButtonState::Pressed).wait()
    }

    fn release(&mut self) -> &mut Self {
        self.button(ButtonState::Released).wait()
    }

    fn drag(&mut self, from: (i32, i32), to: (i32, i32)) -> &mut Self {
        self.press(from).move_to(to).release()
    }

    fn touch(&mut self, phase: TouchPhase, at: (i32, i32)) -> &mut Self {
        self.send(TouchInput { phase, position: point(at), window: WINDOW, force: None, id: 1 }).wait()
    }

    fn set_key(&mut self, key_code: KeyCode, state: ButtonState) -> &mut Self {
        let letter = format!("{key_code:?}").strip_prefix("Key").map(str::to_lowercase);
        let logical_key = letter.map_or(Key::Dead(None), |letter| Key::Character(letter.into()));
        let press = KeyboardInput { key_code, logical_key, state, text: None, repeat: false, window: WINDOW };
        self.world().write_message(press.clone());
        self.send(press)
    }

    /// Presses a key, and keeps it down.
    fn key(&mut self, key_code: KeyCode) -> &mut Self {
        self.set_key(key_code, ButtonState::Pressed).wait()
    }

    /// Replaces what is in the text field.
    fn write(&mut self, text: &str) -> &mut Self {
        self.world().resource_mut::<Writing>().0.as_mut().unwrap().typed = text.to_owned();
        self.wait()
    }

    fn stop_writing(&mut self) -> &mut Self {
        self.world().run_system_once(|mut writer: Writer| writer.finish()).unwrap();
        self.wait()
    }
}
