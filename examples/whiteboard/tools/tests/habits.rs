//! What people are used to from other editors.

use super::*;
use crate::{
    board::{ADDRESS_BYTES_MAX, Assign, FIELDS_BYTES_MAX, Property, Rename, Title},
    editor::{actions, search, slides::Slideshow},
    formats::{self, Item, Link, shown_part},
};
use serde_json::{Value, json};
use std::collections::BTreeSet;

impl Lab {
    /// Clicks without a pause, and returns what is selected then.
    fn clicks(&mut self, at: (i32, i32), times: usize) -> BTreeSet<ElementId> {
        self.move_to(at);
        (0..times).for_each(|_| _ = self.button(ButtonState::Pressed).button(ButtonState::Released));
        self.wait().get::<Selection>().ids().clone()
    }

    fn link(&mut self, id: ElementId, address: &str) -> &mut Self {
        let properties = vec![Property::Link(Some(address.into()))];
        self.propose(|drafts, room| drafts.edit(room, [Assign { id, properties, continued: false }])).wait()
    }

    fn address(&mut self, id: ElementId) -> Option<String> {
        Some(Link::of(&formats::fields_of(&self.record(id))?)?.address)
    }

    /// Adds a picture of 40 by 20 pixels.
    fn put_picture(&mut self, area: Area) -> ElementId {
        let file = tiny_skia::Pixmap::new(40, 20).unwrap().encode_png().unwrap();
        let item = Item { picture: Some(file.into()), ..Drawn::picture(area, Look::PICTURE).unwrap().into() };
        self.world().resource_mut::<DrawQueue>().add_file(vec![item]);
        (0..10_000).find_map(|_| Some(self.wait().get::<Board>().pictures().next()?.0)).unwrap()
    }
}

#[test]
fn each_double_click_goes_one_group_deeper() {
    let (mut lab, [a, b, c]) = Lab::with_column();
    lab.select(&[a, b]).run(Command::Group).select(&[a, b, c]).run(Command::Group).select(&[]);
    assert_eq!(lab.clicks((330, 260), 1), [a, b, c].into());
    assert_eq!(lab.clicks((350, 260), 2), [a, b].into());
    assert_eq!(lab.clicks((330, 260), 2), [b].into());
    assert_eq!(lab.clicks((330, 100), 1), [a].into());
    assert_eq!(lab.clicks((330, 420), 1), [c].into());
    assert_eq!(lab.clicks((330, 260), 1), [a, b].into());
    assert_eq!(lab.run(Command::Ungroup).record(a).groups, lab.record(c).groups);
    assert_eq!(lab.run(Command::Close).clicks((330, 420), 1), [a, b, c].into());
    assert_eq!(lab.key(KeyCode::ControlLeft).clicks((330, 260), 1), [b].into());
}

#[test]
fn a_pasted_style_is_one_step_and_has_only_what_its_source_shows() {
    let (mut lab, [source, target, _]) = Lab::with_column();
    let text = lab.add(ShapeKind::Text, [600, 100, 620, 127]);
    lab.rewrite(source, "One").run(Command::TextSize(36.0)).run(Command::Look(LookChange::Fill(Some([7; 3]))));
    let before = [target, text].map(|id| lab.record(id).drawn);
    lab.key(KeyCode::ControlLeft)
        .key(KeyCode::AltLeft)
        .key(KeyCode::KeyC)
        .select(&[target, text])
        .key(KeyCode::KeyV)
        .wait();
    assert_eq!(
        (lab.record(target).drawn.look.fill, font_size(&lab.record(text).drawn).unwrap().round()),
        (Some([7; 3]), 36.0)
    );
    lab.run(Command::Undo);
    assert_eq!([target, text].map(|id| lab.record(id).drawn), before);
    lab.select(&[text]).run(Command::CopyStyle).select(&[source]).run(Command::PasteStyle);
    assert_eq!(lab.record(source).drawn.look.fill, Some([7; 3]));
}

#[test]
fn the_next_box_of_a_flowchart_finds_space_and_comes_with_its_arrow() {
    let (mut lab, [first, ..]) = Lab::with_column();
    lab.rewrite(first, "Start").key(KeyCode::ControlLeft);
    for (corners, tip) in [([560, 100, 720, 180], (554, 140)), ([560, 280, 720, 360], (554, 320))] {
        let next = lab.select(&[first]).key(KeyCode::ArrowRight).wait().selected();
        let arrow = lab.get::<Board>().followers(next).next().unwrap();
        assert_eq!((lab.area(next), lab.record(next).drawn.text), (area(corners), None));
        assert_eq!((lab.way(arrow)[0], lab.way(arrow).pop()), ((466, 140), Some(tip)));
    }
    assert_eq!(lab.run(Command::Undo).count(), 5);
}

#[test]
fn a_link_is_shared_copied_saved_and_undone() {
    let mut lab = Lab::going_on(1);
    let [shape] = lab.open("hand-font-edit");
    let address = Some("https://example.com/\"a\"".to_owned());
    assert_eq!(lab.bob().link(shape, address.as_ref().unwrap()).ada().address(shape), address);
    assert_eq!(lab.saved("b")["link"], json!(address));
    assert_eq!(lab.link(shape, &"a".repeat(ADDRESS_BYTES_MAX + 1)).address(shape), address);
    let copy = lab.select(&[shape]).run(Command::Duplicate).wait().selected();
    assert_eq!(lab.link(copy, "").address(copy), None);
    assert_eq!(lab.run(Command::Undo).address(copy), address);

    let mut stored = lab.record(shape);
    stored.fields = r#"[{"link":["mailto:a@example.com",null]},{}]"#.to_owned().try_into().ok();
    assert_eq!(Link::of(stored.fields.as_ref().unwrap()).unwrap().address, "mailto:a@example.com");
    assert_eq!(Link::of(&formats::fields_of(&stored).unwrap()).map(|link| link.address), address);
    assert!(formats::check_space_for_extras(&stored).is_ok());
    stored.fields = json!({ "a": "a".repeat(FIELDS_BYTES_MAX - 20) }).to_string().try_into().ok();
    assert!(formats::check_space_for_extras(&stored).is_err());
}

#[test]
fn a_cropped_picture_stays_in_place_and_can_get_its_parts_back() {
    for (corners, left) in [([300, 300, 700, 500], 0.0), ([700, 300, 300, 500], 10.0)] {
        let mut lab = Lab::going_on(1);
        let id = lab.put_picture(area(corners));
        lab.clicks((400, 400), 2);
        assert_eq!(lab.drag((700, 500), (600, 400)).bob().area(id).px(), area([300, 300, 600, 400]).px());
        let file: Value = serde_json::from_slice(&lab.ada().save().file.unwrap()).unwrap();
        let crop = ["x", "width", "height", "naturalWidth"]
            .map(|name| file["elements"][0]["crop"][name].as_f64().unwrap().round());
        assert_eq!(crop, [left, 30.0, 10.0, 40.0]);
        assert_eq!(lab.drag((600, 400), (900, 700)).area(id), area(corners));
        assert!(shown_part(&lab.run(Command::Undo).record(id)).size().abs_diff_eq(Vec2::new(0.75, 0.5), 1e-3));
    }
}

#[test]
fn a_turned_picture_is_cropped_along_its_own_sides() {
    let mut lab = Lab::going_on(1);
    let id = lab.put_picture(Area { turn: 1 << 14, ..area([300, 300, 700, 500]) });
    lab.clicks((500, 400), 2);
    let Rect { min, max } = lab.drag((400, 600), (400, 500)).area(id).bounds();
    assert_eq!([min, max].map(Vec2::round), [(400, 200), (600, 500)].map(point));
    assert!(shown_part(&lab.record(id)).max.abs_diff_eq(Vec2::new(0.75, 1.0), 1e-3));
}

#[test]
fn everybody_sees_the_latest_name() {
    let mut lab = Lab::going_on(1);
    for (typed, names) in
        [(" Maths\n\u{202e}7 ", vec!["Maths7"]), (&"€".repeat(99), vec![&"€".repeat(53)]), (" ", vec![])]
    {
        let world = lab.ada().propose(|_, room| room.propose(&Rename(typed.into())).map(drop)).wait().bob().world();
        assert_eq!(world.query::<&Title>().iter(world).map(|title| &*title.0).collect::<Vec<_>>(), names);
    }
}

#[test]
fn searches_ignore_case_and_line_breaks() {
    let (mut lab, [first, second, third]) = Lab::with_column();
    lab.rewrite(third, "Große\nPause").rewrite(second, "Pause").rewrite(first, "GROSSE PAUSE");
    let found = search::find("große  pau", lab.get(), &default());
    assert_eq!(found.iter().map(|it| it.0).collect::<Vec<_>>(), [first, third]);
    assert_eq!(search::excerpt("Maße der sehr großen\nKiste", "kist"), "… sehr großen Kiste");
    assert_eq!(actions::matching("PDF save"), [Command::Save(formats::Format::Pdf)]);
}

#[test]
fn slides_come_row_by_row_and_go_on_when_somebody_deletes_one() {
    let (mut lab, _) = Lab::with_box();
    let [third, second, first] =
        [[0, 500, 400, 800], [500, -20, 900, 280], [0, 0, 400, 300]].map(|it| lab.add(ShapeKind::Frame, it));
    let shown = |lab: &mut Lab| lab.ada().get::<Slideshow>().0.map(|slide| slide.frame);
    assert_eq!(shown(lab.run(Command::Slideshow).key(KeyCode::PageUp)), Some(first));
    assert_eq!(shown(lab.key(KeyCode::ArrowRight)), Some(second));
    assert_eq!(shown(lab.bob().revise(second, Change::Erase)), Some(third));
    assert_eq!(lab.get::<View>().to_screen(point((200, 650))).round(), Window::default().size() / 2.0);
    assert_eq!(shown(lab.key(KeyCode::Escape)), None);
}
