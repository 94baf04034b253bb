//! Writing belongs to its page, whatever happens to that, and also when it happens apart.

use super::*;
use crate::{
    board::sheets::{AddSheets, NewSheet, ROW_LENGTH, SHEETS_MAX, Sheet},
    editor::slides::{Slideshow, slides},
};

/// An answer that runs over the first page's right edge.
const ANSWER: [i32; 4] = [250, 150, 350, 170];

impl Lab {
    /// Proposes a row of pages of 200 × 300 pixels. On an empty board, they begin at 100, 480 and so on.
    pub(super) fn propose_pages<const N: usize>(&mut self) -> [ElementId; N] {
        let ids = [(); N].map(|()| ElementId::random());
        let page =
            |(id, left)| NewSheet { id, sheet: Sheet::default(), area: area([left, 100, left + 200, 400]), name: None };
        let sheets = ids.into_iter().zip((100..).step_by(380)).map(page).collect();
        self.propose(|drafts, room| {
            drafts.add_sheets(room, AddSheets { document: None, sheets, is_last: true, continued: false })
        });
        ids
    }

    fn with_pages() -> (Self, [ElementId; 3]) {
        let mut lab = Self::going_on(1);
        let pages = lab.propose_pages();
        lab.wait().wait();
        (lab, pages)
    }

    fn edit_slides(&mut self, edit: SlideEdit) -> &mut Self {
        self.world().write_message(edit);
        self.wait().wait()
    }

    fn bounds(&mut self, id: ElementId) -> [i32; 4] {
        let Rect { min, max } = self.wait().area(id).bounds();
        [min.x, min.y, max.x, max.y].map(|edge| edge.round() as i32)
    }

    /// Returns the pages in their order, after checking that none covers another.
    fn pages(&mut self) -> Vec<ElementId> {
        let pages = slides(self.wait().get(), &default());
        for page in &pages {
            assert!(pages[..page.index].iter().all(|other| other.area.intersect(page.area).is_empty()), "{pages:?}");
        }
        pages.iter().map(|page| page.frame).collect()
    }
}

#[test]
fn writing_moves_and_turns_with_its_page_until_it_is_taken_off() {
    let (mut lab, [page, ..]) = Lab::with_pages();
    let answer = lab.bob().add(ShapeKind::Text, ANSWER);
    lab.ada().press((150, 300)).release().drag((150, 350), (150, 550));
    assert_eq!(lab.bob().bounds(answer), [250, 350, 350, 370]);
    lab.ada().drag((200, 274), (500, 430));
    assert_eq!([page, answer].map(|id| lab.bounds(id)), [[50, 350, 350, 550], [280, 500, 300, 600]]);
    assert_eq!(lab.run(Command::Undo).bounds(answer), [250, 350, 350, 370]);

    lab.bob().select(&[answer]).run(Command::Nudge(Vec2::new(0.0, 400.0))).wait();
    assert_eq!(lab.ada().run(Command::Undo).bounds(answer), [250, 750, 350, 770]);
    assert_eq!(lab.bob().run(Command::Undo).bounds(answer), ANSWER);
}

#[test]
fn an_arrow_follows_the_writing_that_it_points_at() {
    let (mut lab, [page, ..]) = Lab::with_pages();
    lab.add(ShapeKind::Rectangle, [200, 300, 280, 380]);
    let arrow = lab.wait().add(ShapeKind::Arrow, [240, 900, 240, 382]);
    lab.select(&[page]).run(Command::Nudge(Vec2::new(0.0, 100.0)));
    assert_eq!(lab.bob().bounds(arrow), [240, 482, 240, 900]);
}

#[test]
fn the_eraser_spares_pages_and_delete_takes_them_with_their_writing() {
    let (mut lab, [page, ..]) = Lab::with_pages();
    lab.run(Command::Take(Tool::Pen)).drag((150, 200), (150, 250)).drag((250, 300), (350, 300));
    assert_eq!(lab.run(Command::Take(Tool::Eraser)).drag((50, 220), (200, 220)).wait().count(), 3 + 1);
    assert_eq!(lab.erase(page).count(), 2);
    assert_eq!(lab.run(Command::Undo).wait().count(), 3 + 1);
}

#[test]
fn undo_leaves_a_page_on_which_somebody_has_written() {
    let (mut lab, [page, ..]) = Lab::with_pages();
    lab.bob().add(ShapeKind::Text, ANSWER);
    assert_eq!(lab.wait().ada().run(Command::Undo).pages(), [page]);
}

#[test]
fn a_duplicate_appears_beside_its_original_with_its_own_writing() {
    let (mut lab, [page, second, third]) = Lab::with_pages();
    lab.add(ShapeKind::Text, ANSWER);
    let pages = lab.select(&[page]).run(Command::Duplicate).pages();
    let copy = pages[1];
    assert_eq!(pages, [page, copy, second, third]);
    let writing = lab.get::<Board>().followers(copy).next().unwrap();
    assert_eq!([copy, writing].map(|id| lab.bounds(id)), [[480, 100, 680, 400], [630, 150, 730, 170]]);
    assert_eq!(lab.run(Command::Undo).pages(), [page, second, third]);
    assert_eq!(lab.bounds(second), [480, 100, 680, 400]);
}

#[test]
fn turned_pages_make_room_also_when_people_turn_them_apart() {
    let (mut lab, pages) = Lab::with_pages();
    let [below] = lab.propose_pages();
    lab.wait().isolate(&[BOB]).edit_slides(SlideEdit::Turn(pages[..2].to_vec()));
    lab.bob().edit_slides(SlideEdit::Turn(vec![pages[2]])).outwork(ADA).isolate(&[]);
    assert_eq!(
        pages.map(|page| lab.bounds(page)),
        [[100, 100, 400, 300], [580, 100, 880, 300], [1_060, 100, 1_360, 300]]
    );
    lab.edit_slides(SlideEdit::Turn(pages.to_vec()));
    assert_eq!(
        pages.map(|page| lab.bounds(page)),
        [[100, 100, 300, 400], [480, 100, 680, 400], [860, 100, 1_060, 400]]
    );
    assert_eq!(lab.pages().last(), Some(&below));
}

#[test]
fn pages_are_inserted_reordered_and_presented_from_the_one_in_sight() {
    let (mut lab, [first, second, third]) = Lab::with_pages();
    let pages = lab.edit_slides(SlideEdit::InsertAfter(Some(first))).pages();
    assert_eq!(pages, [first, pages[1], second, third]);
    assert_eq!(lab.run(Command::Undo).pages(), [first, second, third]);
    let [below] = lab.propose_pages();
    assert_eq!(
        lab.wait().edit_slides(SlideEdit::Move { slide: first, to: below }).pages(),
        [second, third, below, first]
    );
    lab.world().resource_mut::<View>().corner.y = 500.0;
    assert_eq!(lab.run(Command::Slideshow).get::<Slideshow>().0.unwrap().frame, below);
}

#[test]
fn frames_trade_places_with_their_contents() {
    let (mut lab, inside) = Lab::with_box();
    let [first, second] = [[0, 0, 400, 300], [0, 500, 400, 800]].map(|corners| lab.add(ShapeKind::Frame, corners));
    assert_eq!(lab.edit_slides(SlideEdit::Move { slide: second, to: first }).pages(), [second, first]);
    assert_eq!(lab.bounds(inside), [100, 600, 300, 700]);
}

#[test]
fn answers_arrive_on_pages_that_were_reordered_or_deleted_apart() {
    for winner in [ADA, BOB] {
        let (mut lab, [first, second, third]) = Lab::with_pages();
        lab.isolate(&[BOB]).edit_slides(SlideEdit::Move { slide: first, to: third });
        lab.edit_slides(SlideEdit::Delete([second].into()));
        let answers = [ANSWER, [500, 200, 600, 220]].map(|corners| lab.bob().add(ShapeKind::Text, corners));
        lab.edit_slides(SlideEdit::Turn(vec![third])).outwork(winner).isolate(&[]);
        for person in [ADA, BOB] {
            lab.person = person;
            assert_eq!(lab.pages(), [second, third, first]);
            // Where the pages end up depends on whether the turn is decided first.
            for (answer, page, place) in [(answers[0], first, (150, 50)), (answers[1], second, (20, 100))] {
                assert_eq!(lab.area(answer).px().min - lab.area(page).px().min, point(place));
            }
        }
    }
}

#[test]
fn a_page_that_returns_for_an_answer_does_not_cover_the_one_in_its_place() {
    let (mut lab, [first, second, third]) = Lab::with_pages();
    lab.isolate(&[BOB]).edit_slides(SlideEdit::Delete([second].into()));
    lab.edit_slides(SlideEdit::Move { slide: first, to: third });
    lab.bob().add(ShapeKind::Text, [500, 200, 600, 220]);
    assert_eq!(lab.outwork(ADA).isolate(&[]).pages(), [third, first, second]);
}

#[test]
fn documents_that_were_added_apart_get_their_own_space_with_their_writing() {
    for winner in [ADA, BOB] {
        let mut lab = Lab::going_on(2);
        lab.isolate(&[BOB]).propose_pages::<3>();
        let [homework, _] = lab.bob().propose_pages();
        let answer = lab.wait().add(ShapeKind::Text, ANSWER);
        assert_eq!(lab.outwork(winner).isolate(&[]).ada().pages().len(), 5);
        assert_eq!(lab.bounds(answer)[1], lab.bounds(homework)[1] + 50);
    }
}

#[test]
fn a_board_holds_a_thousand_pages() {
    let mut lab = Lab::going_on(3);
    for _ in 0..SHEETS_MAX / ROW_LENGTH {
        lab.propose_pages::<ROW_LENGTH>();
        lab.party.run_for(2 * FRAME);
    }
    lab.wait().wait().edit_slides(SlideEdit::InsertAfter(None));
    assert_eq!(lab.get::<Notice>().text(), Some("a board can show at most 1000 pages"));
    assert_eq!(lab.bob().pages().len(), SHEETS_MAX);
}
