//! Prints the times for `docs/benchmarks-whiteboard.md` that need the editor's insides. It checks only the results.

use super::*;
use crate::{
    editor::{elbows::Shapes, search},
    formats::{Item, library::Library},
};
use std::time::Instant;

fn measure(what: &str, mut work: impl FnMut(i32)) {
    let time = |round| {
        let start = Instant::now();
        work(round);
        start.elapsed()
    };
    let mut times: Vec<_> = (0..21).map(time).collect();
    times.sort();
    println!("{what}: {:.1?} in the median, {:.1?} at most", times[10], times[20]);
}

#[test]
#[ignore = "a benchmark"]
fn the_speed_of_a_large_board() {
    let look = Toolbox::default().look;
    let shape = |at: i32| {
        let (x, y, text) = (at % 100 * 300, at / 100 * 200, format!("Service number {at} of the shop"));
        Item::from(
            Drawn::shape(ShapeKind::Rectangle, area([x, y, x + 160, y + 80]), look, Content::tidied(&text)).unwrap(),
        )
    };
    let (mut items, (board, shown)): (Vec<_>, _) = ((0..10_000).map(shape).collect(), default());
    let entries: Vec<_> =
        items[..3_000].chunks(10).map(|items| crate::formats::write_clipboard(items, false)).collect();
    let file = format!(r#"{{"type":"excalidrawlib","libraryItems":[{}]}}"#, entries.join(","));
    measure("opening a library", |_| assert_eq!(Library::read(&file).unwrap().unwrap().0.len(), 300));

    for at in 0..50 {
        let ends = [5_050, 4_551 + at % 5 + at / 5 * 100].map(|at| (items[at].id, &items[at].drawn));
        items.push(Shapes::new(&board, &shown).joining(look, ends, IVec2::X).unwrap().into());
    }
    let mut party = Party::new(1, whiteboard).frame(FRAME).without_restores();
    party.gather::<1>();
    let mut lab = Lab { party, person: ADA };
    lab.world().resource_mut::<DrawQueue>().add_file(items);
    assert!((0..1_000).any(|_| lab.wait().count() == 10_050));
    measure("searching", |_| assert_eq!(search::find("the shop", lab.get(), &shown).len(), 10_000));

    let id = search::find("number 5050", lab.get(), &shown)[0].0;
    measure("dragging a shape with 50 elbow arrows", |by| {
        lab.world().resource_mut::<Shown>().dragging =
            [(id, area([15_001, 10_000, 15_161, 10_080].map(|it| it + by)))].into();
        lab.world().run_system_cached(update_shown).unwrap();
        assert_eq!(lab.get::<Shown>().moving.len(), 51);
    });
}
