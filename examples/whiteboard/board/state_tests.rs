//! Tests of the board's commands, without a network.
#![allow(clippy::unwrap_used)]

#[path = "element_tests.rs"]
mod elements;
#[path = "large_action_tests.rs"]
mod large_actions;

use super::*;
use crate::board::{
    AddPicture, AddShape, AddStroke, Area, BoardPlugin, Change, Content, Level, Look, LookChange, Member, Person,
    PersonName, Place, Redo, Restack, Revise, Rewrite, STEPS_PER_PX, ShapeKind, StackPosition, Stroke, Ties, Undo,
    codec,
    editor::{ELEMENTS_MAX, PEOPLE_MAX, Totals},
    history::{Chapter, HISTORY_BYTES_MAX},
    person::{Introduce, NAMES_MAX},
    undo::UNDO_MAX,
};
use bevy_quorum::{
    playtest::Rehearsal,
    prelude::{Blob, Decided, Portable, QuorumAppExt, Reject},
    raft::LogIndex,
};

const ADA: NodeId = NodeId(1);
const BOB: NodeId = NodeId(2);

struct Lab(Rehearsal);

impl Lab {
    fn new() -> Self {
        Self(Rehearsal::new(|app| {
            let fill = |fill: In<Decided<Fill>>, mut totals: ResMut<Totals>| {
                *totals = fill.value.0;
                Ok(())
            };
            app.add_plugins(BoardPlugin).add_command(fill).add_command(large_actions::fill_pages);
        }))
    }

    fn play<T: Portable>(&mut self, who: NodeId, command: &T) -> Result<(), String> {
        self.0.play(who, command).map_err(|reason: Reject| reason.to_string())
    }

    fn draw(&mut self, who: NodeId, id: u64) -> Result<(), String> {
        self.play(who, &AddStroke { id: ElementId(id), continued: false, stroke: line(id), opacity: 100 })
    }

    fn erase(&mut self, who: NodeId, ids: &[u64]) -> Result<(), String> {
        let erase = Revise::all(ids.iter().map(|&id| ElementId(id)), Change::Erase).next().unwrap();
        self.play(who, &erase)
    }

    fn undo(&mut self, who: NodeId) -> Result<(), String> {
        self.play(who, &Undo)
    }

    fn redo(&mut self, who: NodeId) -> Result<(), String> {
        self.play(who, &Redo)
    }

    fn board(&mut self) -> &Board {
        self.0.app().world().resource()
    }

    fn shown(&mut self) -> Vec<u64> {
        self.board().shown().map(|(id, _)| id.0).collect()
    }
}

fn line(id: u64) -> Stroke {
    Stroke::new([id as u8, 0, 0], 2.0, [(0.0, 0.0), (id as f32, 9.0)]).unwrap()
}

fn refused(reason: &str) -> Result<(), String> {
    Err(reason.to_owned())
}

#[test]
fn undo_affects_only_the_authors_own_actions() {
    let mut lab = Lab::new();
    lab.draw(ADA, 1).unwrap();
    lab.draw(BOB, 2).unwrap();
    lab.undo(ADA).unwrap();
    assert_eq!(lab.shown(), [2]);
    assert_eq!(lab.undo(ADA), refused("there is nothing to undo"));
    lab.redo(ADA).unwrap();
    assert_eq!(lab.shown(), [1, 2], "a stroke comes back where it was");
    assert_eq!(lab.redo(ADA), refused("there is nothing to redo"));
}

#[test]
fn the_shown_pictures_and_highlights_divide_the_stack() {
    let mut lab = Lab::new();
    let area = Area::between(Vec2::ZERO, Vec2::new(300.0, 200.0)).unwrap();
    let file = Blob::of(b"a picture", "png").unwrap();
    let Look { width, opacity, .. } = Look::highlighter(Rgb::default());
    let stroke = Stroke::new([255, 255, 0], f32::from(width) / STEPS_PER_PX, [(0.0, 0.0), (50.0, 0.0)]).unwrap();
    lab.draw(ADA, 1).unwrap();
    lab.play(ADA, &AddPicture { id: ElementId(2), area, file, continued: false }).unwrap();
    lab.play(ADA, &AddStroke { id: ElementId(3), continued: false, stroke, opacity }).unwrap();
    let dividers = |lab: &mut Lab| Vec::from_iter(lab.board().dividers().into_iter().map(|(_, id)| id.0));
    assert_eq!(dividers(&mut lab), [2, 3]);
    lab.undo(ADA).unwrap();
    assert_eq!(dividers(&mut lab), [2]);
}

#[test]
fn pictures_are_undone_like_strokes() {
    let mut lab = Lab::new();
    let area = Area::between(Vec2::ZERO, Vec2::new(300.0, 200.0)).unwrap();
    let add = |id, kind| AddPicture {
        id: ElementId(id),
        area,
        file: Blob::of(b"a picture", kind).unwrap(),
        continued: false,
    };
    lab.play(ADA, &add(1, "png")).unwrap();
    lab.draw(ADA, 2).unwrap();
    lab.play(BOB, &add(4, "jpg")).unwrap();
    assert_eq!(lab.play(BOB, &add(3, "exe")), refused("the board can't show this picture"));
    assert_eq!(lab.play(BOB, &add(1, "png")), refused("this is already on the board"));
    let is_shown = |lab: &mut Lab| lab.board().get(ElementId(1)).unwrap().is_shown();
    lab.undo(ADA).unwrap();
    assert!(is_shown(&mut lab), "the stroke came later");
    lab.undo(ADA).unwrap();
    assert!(!is_shown(&mut lab));
    lab.redo(ADA).unwrap();
    assert!(is_shown(&mut lab));
    assert!(lab.shown().is_empty());
}

#[test]
fn a_board_has_space_for_a_hundred_pictures() {
    let mut lab = Lab::new();
    let area = Area::between(Vec2::ZERO, Vec2::new(300.0, 200.0)).unwrap();
    let file = Blob::of(b"a picture", "png").unwrap();
    let mut add = |id| lab.play(ADA, &AddPicture { id: ElementId(id), area, file: file.clone(), continued: false });
    (0..100).for_each(|id| add(id).unwrap());
    assert_eq!(add(100), refused("the board is full"));
}

#[test]
fn undo_restores_only_strokes_that_nobody_else_changed_since() {
    let mut lab = Lab::new();
    lab.draw(ADA, 1).unwrap();
    lab.draw(ADA, 2).unwrap();
    lab.erase(BOB, &[1]).unwrap();
    lab.erase(ADA, &[2]).unwrap();
    lab.undo(BOB).unwrap();
    lab.erase(ADA, &[1]).unwrap();
    assert_eq!(lab.redo(BOB), refused("there is nothing to redo"), "Ada was the last to touch stroke 1");
    lab.undo(ADA).unwrap();
    lab.undo(ADA).unwrap();
    assert_eq!(lab.shown(), [1, 2]);
}

#[test]
fn undo_skips_strokes_that_somebody_else_erased() {
    let mut lab = Lab::new();
    lab.draw(ADA, 1).unwrap();
    lab.draw(ADA, 2).unwrap();
    lab.erase(BOB, &[2]).unwrap();
    lab.undo(ADA).unwrap();
    assert_eq!(lab.shown(), [0; 0], "stroke 2 is Bob's to bring back, so stroke 1 goes");
    lab.undo(BOB).unwrap();
    assert_eq!(lab.shown(), [2]);
}

#[test]
fn an_action_can_be_undone_after_a_later_one_was() {
    let mut lab = Lab::new();
    lab.draw(ADA, 1).unwrap();
    lab.erase(BOB, &[1]).unwrap();
    lab.undo(BOB).unwrap();
    lab.undo(ADA).unwrap();
    assert_eq!(lab.redo(BOB), refused("there is nothing to redo"), "what he erased is gone");
    lab.redo(ADA).unwrap();
    assert_eq!(lab.shown(), [1]);
}

#[test]
fn a_new_action_clears_the_redo_history() {
    let mut lab = Lab::new();
    lab.draw(ADA, 1).unwrap();
    lab.undo(ADA).unwrap();
    lab.draw(ADA, 2).unwrap();
    assert_eq!(lab.redo(ADA), refused("there is nothing to redo"));
}

#[test]
fn pieces_of_one_action_are_undone_together() {
    let mut lab = Lab::new();
    lab.draw(ADA, 1).unwrap();
    lab.play(ADA, &AddStroke { id: ElementId(2), continued: true, stroke: line(2), opacity: 100 }).unwrap();
    lab.undo(ADA).unwrap();
    assert!(lab.board().is_empty());
    lab.redo(ADA).unwrap();
    assert_eq!(lab.shown(), [1, 2]);
}

#[test]
fn undo_reaches_back_undo_max_actions() {
    let mut lab = Lab::new();
    (0..UNDO_MAX as u64 + 5).for_each(|id| lab.draw(ADA, id).unwrap());
    while lab.undo(ADA).is_ok() {}
    assert_eq!(lab.board().len(), 5);
}

#[test]
fn an_erased_stroke_cannot_be_erased_or_drawn_again() {
    let mut lab = Lab::new();
    lab.draw(ADA, 1).unwrap();
    lab.erase(ADA, &[1, 77]).unwrap();
    assert_eq!(lab.erase(BOB, &[1]), refused("somebody else erased it first"));
    assert_eq!(lab.draw(BOB, 1), refused("this is already on the board"));
}

#[test]
fn a_full_board_can_still_be_changed() {
    let mut lab = Lab::new();
    (1..=3).for_each(|id| lab.draw(ADA, id).unwrap());
    lab.erase(BOB, &[1, 2]).unwrap();
    // The board fills up in the meantime.
    let fill = Totals { shown: ELEMENTS_MAX - 1, bytes: 500, cost: 5_000 };
    lab.play(ADA, &Fill(fill)).unwrap();
    assert_eq!(lab.undo(BOB), refused("the board is full"), "it would show too many strokes");
    assert_eq!(lab.shown(), [3]);
    lab.draw(ADA, 4).unwrap();
    assert_eq!(lab.draw(ADA, 5), refused("the board is full"));
    lab.erase(ADA, &[3, 4]).unwrap();
    lab.undo(BOB).unwrap();
    assert_eq!(lab.shown(), [1, 2]);
}

/// Pretends that the board has other strokes.
#[derive(serde::Serialize, serde::Deserialize, Portable)]
pub struct Fill(pub Totals);

#[test]
fn digests_are_equal_exactly_when_the_boards_are() {
    let drawn = |order: &[u64]| {
        let mut lab = Lab::new();
        order.iter().for_each(|&id| lab.draw(ADA, id).unwrap());
        lab
    };
    let digest = |order: &[u64]| drawn(order).board().digest();
    assert_eq!(digest(&[1, 2, 3]), digest(&[1, 2, 3]));
    assert_ne!(digest(&[1, 2, 3]), digest(&[2, 1, 3]), "order counts");
    assert_ne!(digest(&[1, 2]), digest(&[1, 2, 3]));
    let mut erased = drawn(&[1, 2, 3]);
    erased.erase(BOB, &[3]).unwrap();
    assert_eq!(erased.board().digest(), digest(&[1, 2]), "only the result counts");
    let mut by_bob = Lab::new();
    by_bob.draw(BOB, 1).unwrap();
    assert_ne!(by_bob.board().digest(), digest(&[1]), "the author counts");
}

#[test]
fn any_commands_keep_the_board_and_its_totals_consistent() {
    arbtest::arbtest(|u| {
        let mut lab = Lab::new();
        let before = lab.board().version();
        for step in 0..u.int_in_range(1..=60)? {
            let who = *u.choose(&[ADA, BOB])?;
            let target = u.int_in_range(0..=step)?;
            let _ = match u.int_in_range(0..=4)? {
                0 | 1 => lab.draw(who, step),
                2 => lab.erase(who, &[target]),
                3 => lab.undo(who),
                _ => lab.redo(who),
            };
            // This hash is updated step by step.
            lab.board().digest();
        }
        let totals = *lab.0.app().world().resource::<Totals>();
        let board = lab.board();
        assert_eq!(Board { hashed: OnceLock::new(), ..board.clone() }.digest(), board.digest());
        let changed = board.changed_since(before).unwrap();
        let kept = changed.filter(|(_, id)| board.get(*id).is_some()).count();
        assert_eq!(kept, board.records.len(), "each stroke is reported once");
        let bytes = board.records.values().map(|record| codec::encode(&record.drawn.line).len() as u32).sum();
        let cost = board.shown().map(|(_, record)| record.drawn.cost()).sum();
        assert_eq!(totals, Totals { shown: board.len() as u32, bytes, cost });
        Ok(())
    });
}

#[test]
fn a_board_keeps_a_limited_part_of_its_history() {
    let mut lab = Lab::new();
    let part = Blob::of(&vec![0; 9_000_000], "log").unwrap();
    (0..20).for_each(|_| lab.0.archive(part.clone()));
    let world = lab.0.app().world_mut();
    let chapters = world.query_filtered::<&Blob, With<Chapter>>().iter(world).count();
    assert_eq!(chapters, HISTORY_BYTES_MAX / 9_000_000 + 1);
}

#[test]
fn changed_since_reports_the_changes_after_a_version() {
    let mut lab = Lab::new();
    lab.draw(ADA, 1).unwrap();
    lab.draw(ADA, 2).unwrap();
    let seen = lab.board().version();
    lab.erase(BOB, &[1]).unwrap();
    assert_eq!(lab.board().changed_since(seen).unwrap().collect::<Vec<_>>(), [(Level::new(LogIndex(1)), ElementId(1))]);
}

#[test]
fn an_erased_stroke_is_kept_while_somebody_can_bring_it_back() {
    let mut lab = Lab::new();
    lab.draw(ADA, 1).unwrap();
    lab.draw(ADA, 2).unwrap();
    lab.erase(BOB, &[1]).unwrap();
    lab.undo(ADA).unwrap();
    let seen = lab.board().version();
    lab.draw(ADA, 3).unwrap();
    assert!(lab.board().get(ElementId(1)).is_some(), "Bob can undo erasing it");
    assert!(lab.board().get(ElementId(2)).is_none(), "Ada drew something else, so she can't redo it");
    (10..10 + UNDO_MAX as u64).for_each(|id| lab.draw(BOB, id).unwrap());
    assert!(lab.board().get(ElementId(1)).is_none(), "Bob's undo history no longer reaches it");
    assert!(lab.board().changed_since(seen).is_some_and(|mut changed| changed.all(|(_, id)| id.0 > 2)));
}

#[test]
fn forgetting_one_persons_redo_keeps_what_another_can_bring_back() {
    let mut lab = Lab::new();
    lab.draw(ADA, 1).unwrap();
    lab.erase(BOB, &[1]).unwrap();
    lab.undo(BOB).unwrap();
    lab.undo(ADA).unwrap();
    lab.draw(BOB, 2).unwrap();
    lab.redo(ADA).unwrap();
    assert_eq!(lab.shown(), [1, 2]);
}

#[test]
fn changed_since_reports_deleted_strokes() {
    let mut lab = Lab::new();
    lab.draw(ADA, 1).unwrap();
    let seen = lab.board().version();
    lab.undo(ADA).unwrap();
    lab.draw(ADA, 2).unwrap();
    let changed: Vec<_> = lab.board().changed_since(seen).unwrap().map(|(_, id)| id.0).collect();
    assert_eq!(changed, [1, 2]);
    assert!(lab.board().get(ElementId(1)).is_none());
}

#[test]
fn changed_since_returns_none_for_an_old_version() {
    let mut lab = Lab::new();
    let seen = lab.board().version();
    for id in 0..1_100 {
        lab.draw(ADA, id).unwrap();
        lab.undo(ADA).unwrap();
    }
    assert!(lab.board().changed_since(seen).is_none());
    assert_eq!(lab.board().records.len(), 1);
}

#[test]
fn beyond_people_max_the_longest_idle_person_loses_their_undo_history() {
    let mut lab = Lab::new();
    (0..=PEOPLE_MAX as u64).for_each(|person| lab.draw(NodeId(person), person).unwrap());
    assert_eq!(lab.undo(NodeId(0)), refused("there is nothing to undo"));
    assert_eq!(lab.undo(NodeId(1)), Ok(()));
}

#[test]
fn the_board_knows_the_latest_names_of_a_limited_number_of_people() {
    let mut lab = Lab::new();
    let introduce = |name: &str| Introduce(Person { name: PersonName::tidied(name).unwrap(), browser: None });
    for name in ["Ada", "Countess"] {
        lab.play(ADA, &introduce(name)).unwrap();
    }
    let names = |lab: &mut Lab| {
        let world = lab.0.app().world_mut();
        let mut people = world.query::<(&Member, &Person)>();
        people
            .iter(world)
            .map(|(member, person)| (member.0, person.name.as_str().to_owned()))
            .collect::<BTreeMap<_, _>>()
    };
    assert_eq!(names(&mut lab), BTreeMap::from([(ADA, "Countess".to_owned())]));
    for visitor in 0..NAMES_MAX as u64 {
        lab.play(NodeId(100 + visitor), &introduce("Visitor")).unwrap();
    }
    let names = names(&mut lab);
    assert!(names.len() == NAMES_MAX && !names.contains_key(&ADA), "{} names", names.len());
}
