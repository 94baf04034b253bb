//! Tests of pasting and of opening files, in a room without a window.
#![allow(clippy::unwrap_used)]

use super::*;
use crate::{
    board::{Area, Board, BoardPlugin, Change, Drawn, ElementId, Look, Place, Revise, ShapeKind},
    editor::Shown,
    formats::Item,
    transfer::draw_queue::{DrawQueue, draw_next},
};
use bevy::ecs::system::RunSystemOnce;
use bevy_quorum::playtest::{Guest, Party};
use std::time::Duration;

struct Desk(Party, Guest);

impl Desk {
    fn new() -> Self {
        let mut party = Party::new(1, |app| {
            app.add_plugins(BoardPlugin).add_message::<FileDrag>().add_observer(add_picture);
            app.init_resource::<Clipboard>().init_resource::<Notice>().init_resource::<DrawQueue>();
            app.init_resource::<Selection>()
                .init_resource::<Pointer>()
                .init_resource::<Toolbox>()
                .init_resource::<Open>()
                .init_resource::<Joining>()
                .init_resource::<View>();
            app.add_systems(Update, (paste, draw_next).chain());
            app.world_mut().spawn((Window::default(), PrimaryWindow));
        })
        .without_restores();
        let host = party.open();
        party.run_for(Duration::from_secs(1));
        Self(party, host)
    }

    fn world(&mut self) -> &mut World {
        self.0.app(self.1).world_mut()
    }

    /// Lets the room settle. Returns the kinds of the shown elements, from bottom to top.
    fn stack(&mut self) -> Vec<&'static str> {
        self.0.run_for(Duration::from_secs(1));
        // Pictures are prepared on another thread, which doesn't run in virtual time.
        while self.world().resource::<DrawQueue>().len() + self.world().resource::<Clipboard>().pasted.len() > 0 {
            self.0.run_for(Duration::from_millis(100));
        }
        self.0.run_for(Duration::from_secs(1));
        while !self.world().resource::<Drafts>().is_empty() {
            self.0.run_for(Duration::from_millis(100));
        }
        let shown = Shown::default();
        let mut elements = shown.elements(self.world().resource());
        elements.sort_by_key(|(_, record)| record.level);
        elements.iter().map(|(_, record)| record.drawn.kind.name()).collect()
    }

    fn open(&mut self, items: Vec<Item>) -> Vec<&'static str> {
        self.world().resource_mut::<DrawQueue>().add_file(items);
        self.stack()
    }

    fn paste(&mut self, event: FileDrag) -> Vec<&'static str> {
        self.world().write_message(event);
        self.stack()
    }

    fn undo(&mut self) -> Vec<&'static str> {
        Drafts::take_back_latest(self.world(), true);
        self.stack()
    }

    fn redo(&mut self) -> Vec<&'static str> {
        Drafts::take_back_latest(self.world(), false);
        self.stack()
    }

    fn propose(&mut self, propose: impl FnOnce(&mut Drafts, &Room) -> Result<(), ProposeError>) -> Vec<&'static str> {
        self.world().resource_scope(|world, mut drafts: Mut<Drafts>| {
            propose(&mut drafts, world.query::<&Room>().single(world).unwrap()).unwrap();
        });
        self.stack()
    }

    /// Copies everything. Returns the text for the system's clipboard.
    fn copy(&mut self) -> String {
        let copies = |board: Res<Board>, ids: Query<&ElementId>| {
            let mut selection = Selection::default();
            selection.replace(ids.iter().copied());
            Copies::of(&selection, &board, &Shown::default())
        };
        let copies: Copies = self.world().run_system_once(copies).unwrap();
        let mut clipboard = Clipboard::default();
        clipboard.copy(copies, self.0.room(self.1), &mut Notice::default());
        self.world().insert_resource(clipboard);
        self.stack();
        self.world().resource::<Clipboard>().texts.last().unwrap().clone()
    }
}

fn ellipse() -> Item {
    let area = Area::between(Vec2::ZERO, Vec2::splat(50.0)).unwrap();
    Drawn::shape(ShapeKind::Ellipse, area, Look::plain([0; 3], 16), None).unwrap().into()
}

fn picture() -> Item {
    let file = tiny_skia::Pixmap::new(2, 2).unwrap().encode_png().unwrap();
    Item { picture: Some(file.into()), ..Drawn::picture(ellipse().drawn.area, Look::PICTURE).unwrap().into() }
}

#[test]
fn an_opened_file_keeps_its_order_and_is_one_undo_step() {
    let mut desk = Desk::new();
    desk.open(vec![ellipse()]);
    let damaged = Item { picture: Some(default()), ..picture() };
    let stack = desk.open([vec![damaged, ellipse(), picture()], vec![ellipse(); 210]].concat());
    assert_eq!((stack.len(), stack[2]), (213, "picture"));
    assert_eq!(desk.undo(), ["ellipse"]);
    assert!(desk.undo().is_empty(), "earlier steps can still be undone");
}

#[test]
fn opening_moving_and_erasing_ten_thousand_elements_are_one_step_each() {
    let mut desk = Desk::new();
    let digest = |desk: &mut Desk| desk.world().resource::<Board>().digest();
    let empty = digest(&mut desk);
    assert_eq!(desk.open(vec![ellipse(); 10_000]).len(), 10_000);
    let (opened, area) = (digest(&mut desk), Area { x: 80, ..ellipse().drawn.area });
    let ids: Vec<_> = desk.world().resource::<Board>().shown().map(|(id, _)| id).collect();
    desk.propose(|drafts, room| drafts.edit(room, Place::all(ids.iter().map(|id| (*id, area)))));
    let moved = digest(&mut desk);
    desk.propose(|drafts, room| drafts.edit(room, Revise::all(ids, Change::Erase)));
    for expected in [moved, opened, empty] {
        desk.undo();
        assert_eq!(digest(&mut desk), expected);
    }
    for expected in [opened, moved, empty] {
        desk.redo();
        assert_eq!(digest(&mut desk), expected);
    }
}

#[test]
fn undo_stops_a_file_that_is_still_being_added() {
    let mut desk = Desk::new();
    desk.open(vec![ellipse()]);
    desk.world().resource_mut::<DrawQueue>().add_file(vec![ellipse(); 1_000]);
    while desk.world().resource::<Drafts>().is_empty() {
        desk.world().run_system_once(draw_next).unwrap();
    }
    assert_eq!(desk.undo(), ["ellipse"]);
    assert!(desk.world().resource::<Notice>().text().is_some_and(|text| text.contains("rest of the file")));
}

#[test]
fn what_somebody_draws_while_a_file_is_being_added_is_a_step_of_its_own() {
    let mut desk = Desk::new();
    desk.world().resource_mut::<DrawQueue>().add_file(vec![ellipse(); 300]);
    while desk.world().resource::<Drafts>().is_empty() {
        desk.world().run_system_once(draw_next).unwrap();
    }
    let line = Drawn::shape(ShapeKind::Line, ellipse().drawn.area, ellipse().drawn.look, None).unwrap();
    assert_eq!(desk.propose(|drafts, room| drafts.add(room, ElementId(1), &line, false)).len(), 301);
    assert_eq!(desk.undo().last(), Some(&"line"));
}

#[test]
fn a_file_waits_for_the_pictures_of_an_earlier_one() {
    let mut desk = Desk::new();
    desk.world().resource_mut::<DrawQueue>().add_file(vec![picture()]);
    assert_eq!(desk.open(vec![ellipse()]), ["picture", "ellipse"]);
    assert_eq!(desk.undo(), ["picture"]);
}

#[test]
fn pasted_elements_keep_their_order_and_are_one_undo_step() {
    let mut desk = Desk::new();
    let text = formats::write_clipboard(&[ellipse(), picture(), ellipse()], false);
    assert_eq!(desk.paste(FileDrag::Pasted(text)), ["ellipse", "picture", "ellipse"]);
    assert!(desk.undo().is_empty());
}

#[test]
fn a_copied_picture_can_be_pasted_on_another_board() {
    let mut desk = Desk::new();
    desk.open(vec![picture()]);
    assert_eq!(Desk::new().paste(FileDrag::Pasted(desk.copy())), ["picture"]);
}

#[test]
fn a_page_from_another_window_is_refused_instead_of_arriving_empty() {
    use crate::board::sheets::{AddSheets, DOCUMENT_KIND, NewSheet, Sheet};
    let (mut desk, mut other) = (Desk::new(), Desk::new());
    desk.propose(|drafts, room| {
        let sheet = NewSheet { id: ElementId(1), sheet: Sheet { page: 0 }, area: ellipse().drawn.area, name: None };
        let document = Some(room.add_blob(&b"%PDF"[..], DOCUMENT_KIND).unwrap());
        drafts.add_sheets(room, AddSheets { document, sheets: vec![sheet], is_last: false, continued: false })
    });
    let text = desk.copy();
    assert_eq!(desk.world().resource::<Notice>().to_copy.as_ref().unwrap().1, COPIED_PAGES);
    assert!(other.paste(FileDrag::Pasted(text.clone())).is_empty());
    assert_eq!(other.world().resource::<Notice>().text(), Some(PAGES_ELSEWHERE));
    assert_eq!(desk.paste(FileDrag::Pasted(text)).len(), 2);
}

#[test]
fn own_copies_are_pasted_without_the_systems_clipboard() {
    let mut desk = Desk::new();
    assert!(desk.paste(FileDrag::PasteDenied).is_empty());
    assert_eq!(desk.world().resource::<Notice>().text(), Some(DENIED));
    desk.open(vec![picture()]);
    desk.copy();
    assert_eq!(desk.paste(FileDrag::PasteDenied), ["picture"; 2]);
}

#[test]
fn a_picture_in_the_log_of_an_earlier_version_is_still_added() {
    #[derive(serde::Serialize, serde::Deserialize, Portable)]
    #[portable(name = "picture_add", version = 1)]
    struct Earlier {
        id: ElementId,
        area: Area,
        file: Blob,
    }
    let mut room = bevy_quorum::playtest::Rehearsal::new(|app| _ = app.add_plugins(BoardPlugin));
    let file = Blob::of(b"a picture", "png").unwrap();
    room.play(NodeId(1), &Earlier { id: ElementId(1), area: picture().drawn.area, file }).unwrap();
    assert!(!room.app().world().resource::<Board>().is_empty());
}

#[test]
fn a_pasted_library_stays_off_the_board() {
    let mut desk = Desk::new();
    desk.world().init_resource::<Inbox>();
    let library = include_str!("../tests/headless/files/cases/18-library.excalidrawlib");
    desk.world().write_message(FileDrag::Pasted(library.to_owned()));
    assert_eq!(desk.stack(), [""; 0]);
}
