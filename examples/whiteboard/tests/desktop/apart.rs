//! A window after its person has drawn apart from the others.

use crate::support::{Lab, Person, StrokeFile, VirtualScreen, Whiteboard, strokes};

/// So many that a newcomer gets them in a snapshot, and doesn't fetch the commands behind it.
const STROKES: usize = 20_000;
const WINNERS_STROKES: usize = STROKES + 100;

/// Drawing that many strokes can outlast one wait on a busy machine. This fails only if the drawing stops advancing.
fn wait_for_drawing(whiteboard: &Whiteboard, count: usize) {
    for drawn in (0..count).step_by(2_000) {
        whiteboard.wait("more of its strokes", |status| status.strokes >= drawn);
    }
    whiteboard.wait("all its strokes", |status| status.strokes == count);
}

pub fn work_that_cannot_be_added_opens_as_a_copy() {
    let (screen, lab) = (VirtualScreen::start(), Lab::new());
    let [ada, author] = lab.party(["ada", "author"]);
    let (link, file) = (ada.invitation(), StrokeFile::write(lab.path("many.json"), &strokes(0, STROKES)));
    drop(ada);
    let [author] = lab.restart([author], [&["--draw", file.as_ref()]]);
    wait_for_drawing(&author, STROKES);
    lab.whiteboard("late", &[&link]).wait("the board", |status| status.strokes == STROKES && status.voters.len() == 2);
    drop(author);

    let more = StrokeFile::write(lab.path("more.json"), &strokes(1, WINNERS_STROKES));
    let winner = lab.whiteboard("ada", &["--draw", more.as_ref()]);
    wait_for_drawing(&winner, WINNERS_STROKES);
    let late = Person::start(&screen, &lab, &["--data", lab.path("late").to_str().unwrap(), "--name", "Late"]);
    let old = late.window.wait("the winner's board", |status| status.strokes == WINNERS_STROKES);
    ["Status", "A copy was kept…", "Open the copy"].into_iter().for_each(|control| late.choose(control));
    late.window.wait("the copy", |status| status.strokes == STROKES && status.node == old.node);
    late.press("p");
    late.drag((300, 300), (400, 350));
    late.sees(&[("stroke", STROKES + 1)]);
}
