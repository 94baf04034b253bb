//! Uses the whiteboard's tools as a person would: with the mouse and the keyboard, in real windows.

use crate::support::{DraggedFile, InputMethod, Lab, Person, VirtualScreen, Whiteboard, eventually};
use image::RgbImage;
use serde_json::Value;
use std::fs;

pub fn people_draw_change_and_delete_shapes_with_mouse_and_keyboard() {
    let screen = VirtualScreen::start();
    let lab = Lab::new();
    let ada = Person::sit_down(&screen, &lab, None);
    let other = lab.whiteboard("other", &[&ada.window.invitation()]);

    ada.press("r");
    ada.drag((400, 300), (600, 450));
    let drawn = ada.sees(&[("rectangle", 1)]);
    ada.drag((500, 300), (540, 340));
    let moved = ada.sees_change(&drawn);
    ada.press("ctrl+z");
    assert_eq!(ada.sees_change(&moved), drawn, "undo returns to the same board");
    ada.press("ctrl+d");
    let two = ada.sees(&[("rectangle", 2)]);
    ada.act("keydown alt");
    ada.drag((500, 310), (560, 520));
    ada.act("keyup alt");
    ada.sees(&[("rectangle", 3)]);
    ada.press("ctrl+z");
    assert_eq!(ada.sees(&[("rectangle", 2)]), two, "copying and moving are one step");
    ada.press("a");
    ada.drag((700, 300), (900, 400));
    ada.press("t");
    ada.click((500, 600));
    ada.follow("type Hello");
    ada.press("Escape");
    ada.sees(&[("arrow", 1), ("rectangle", 2), ("text", 1)]);
    ada.press("ctrl+a");
    ada.press("Delete");
    ada.sees(&[]);
    ada.press("ctrl+z");
    let last = ada.sees(&[("arrow", 1), ("rectangle", 2), ("text", 1)]);
    other.wait("the same board", |status| status.digest == last);
}

pub fn a_window_opens_a_file_exports_it_and_closes() {
    let screen = VirtualScreen::start();
    let lab = Lab::new();
    let file = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/support/diagram.excalidraw");
    let [data, saved] = ["window", "saved.excalidraw"].map(|name| lab.path(name).display().to_string());
    let arguments = ["--data", &data, "--listen", "127.0.0.1:0", "--open", file, "--export", &saved];
    assert_eq!(Whiteboard::start_on(Some(screen.display()), &arguments).end().0, Some(0));
    let [before, after] = [file, &saved].map(|file| serde_json::from_slice::<Value>(&fs::read(file).unwrap()).unwrap());
    let ids =
        |scene: &Value| scene["elements"].as_array().unwrap().iter().map(|it| it["id"].clone()).collect::<Vec<_>>();
    assert_eq!(ids(&after), ids(&before));
}

/// Opens `diagram.excalidraw`, drags its right box down, and undoes both.
fn move_a_box_of_a_diagram(ada: &Person) {
    ada.press("ctrl+o");
    let opened = ada.sees(&[("arrow", 4), ("rectangle", 2)]);
    ada.press("v");
    ada.follow("hold 850 350 850 450");
    ada.sees_ink("the new elbow of an arrow", 648..652, 350);
    ada.follow("release");
    ada.sees_change(&opened);
    ada.sees_ink("the label on its arrow", 630..645, 372);
    ada.press("ctrl+z ctrl+z");
    ada.sees(&[]);
}

pub fn people_add_files_draw_several_shapes_in_a_row_and_switch_boards() {
    let screen = VirtualScreen::start();
    let lab = Lab::new();
    let drawing = lab.chosen_file("drawing.excalidraw");
    let ellipse = r##"{"type":"ellipse","x":300,"y":500,"width":90,"height":60,"strokeColor":"#e03131"}"##;
    let ada = Person::sit_down(&screen, &lab, None);
    fs::write(&drawing, include_str!("../support/diagram.excalidraw")).unwrap();
    move_a_box_of_a_diagram(&ada);
    fs::write(&drawing, format!(r#"{{"type":"excalidraw","elements":[{ellipse}]}}"#)).unwrap();
    for end_drag in [DraggedFile::leave, DraggedFile::release] {
        let file = DraggedFile::hold(&screen, &drawing);
        ada.sees_pixel("a frame around the board", (7, 400), [84, 80, 201]);
        end_drag(file);
        ada.sees_pixel("no more frame", (7, 400), [255; 3]);
    }
    ada.sees(&[("ellipse", 1)]);
    ada.sees_ink("the file's ellipse", 298..303, 530);

    ada.press("q");
    ada.press("r");
    ada.drag((400, 200), (500, 300));
    ada.drag((600, 200), (700, 300));
    let black = ada.sees(&[("ellipse", 1), ("rectangle", 2)]);
    ada.press("q");
    ada.press("v");
    ada.click((400, 250));
    ada.press("i");
    ada.click((345, 500));
    let red = ada.sees_change(&black);

    ada.leave_for_list();
    ada.choose("Board");
    ada.window.wait("the first board", |status| status.digest == red);

    ada.choose_in_menu("Export with a preview…");
    ada.does(&["choose Include the editable drawing", "key Escape"]);
    ada.press("ctrl+shift+e");
    let picture = lab.path("whiteboard.png");
    eventually(|| fs::read(&picture).ok().filter(|file| file.ends_with(b"IEND\xae\x42\x60\x82"))).unwrap();
    fs::rename(picture, &drawing).unwrap();
    ada.press("ctrl+o");
    ada.sees(&[("ellipse", 2), ("rectangle", 4)]);
    ada.choose_in_menu("Save");
    ada.choose("Save as SVG");
    let svg = || fs::read_to_string(lab.path("whiteboard.svg")).ok().filter(|file| file.contains("</svg>"));
    fs::write(&drawing, eventually(svg).unwrap()).unwrap();
    ada.press("9");
    ada.sees(&[("ellipse", 4), ("rectangle", 8)]);

    fs::write(&drawing, include_str!("../support/unsupported.excalidraw")).unwrap();
    ada.press("ctrl+o");
    ada.sees_ink("a long notice about what the board can't show", 300..400, 712);
}

pub fn people_write_with_dead_keys_an_input_method_and_the_clipboard() {
    let screen = VirtualScreen::start();
    let lab = Lab::new();
    let korean = InputMethod::start(&screen, &lab);
    let data = lab.path("window");
    let arguments = ["--data", data.to_str().unwrap(), "--listen", "127.0.0.1:0"];
    let ada = Person::start_in(&korean.environment(), &screen, &lab, &arguments);
    ada.press("t");
    ada.click((500, 300));
    // The screen also shows the mouse, which looks like a caret.
    ada.act("mousemove 900 500");
    ada.sees_ink("the caret", 498..503, 300);
    ada.press("c a f dead_acute e s space ctrl+a ctrl+x");
    ada.sees_ink("that the text is copied", 615..665, 712);
    // No space follows a syllable, because with uim, it sometimes arrives first.
    ada.press("ctrl+v ctrl+v shift+space g k s r m f");
    ada.sees_on_screen("the unfinished syllable", |screen| (292..310).any(|y| screen.get_pixel(632, y)[1] < 150));
    ada.press("shift+space ctrl+Return");
    ada.sees_on_screen("the selection tool", |screen| screen.get_pixel(457, 39).0 == [227, 226, 254]);
    // Changes are stored in order, so the text is complete once this shape is there.
    ada.choose("Rectangle");
    ada.drag((500, 400), (600, 500));
    ada.sees(&[("rectangle", 1), ("text", 1)]);
    ada.sees_what_is_saved(&lab);
    assert_eq!(ada.leave(&lab)["elements"][0]["text"], "cafés cafés 한글");
}

/// `tests/browser/visitors.test.mjs` tells a similar story on a phone.
pub fn a_guest_sees_a_distant_drawing_goes_on_alone_and_finds_the_board_again() {
    let screen = VirtualScreen::start();
    let lab = Lab::new();
    let file = lab.path("distant.excalidraw");
    let shape = r##"{"type":"ellipse","x":9000,"y":9000,"width":90,"height":90,"backgroundColor":"#ff0000"}"##;
    fs::write(&file, format!(r#"{{"type":"excalidraw","elements":[{shape}]}}"#)).unwrap();
    let bob = lab.whiteboard("bob", &["--name", "Bob", "--signal", lab.url(), "--open", file.to_str().unwrap()]);
    bob.wait("the drawing", |status| !status.elements.is_empty());
    let ada = Person::start(&screen, &lab, &["--name", "Ada", &bob.invitation()]);
    ada.sees_pixel("the distant drawing", (755, 400), [255, 0, 0]);
    ada.sees_ink("a second avatar", 1064..1065, 39);
    ada.window.wait("two voters", |status| status.voters.len() == 2);

    bob.kill();
    ada.sees_pixel("only one avatar", (1064, 39), [255; 3]);
    ada.press("p");
    ada.drag((600, 300), (700, 300));
    ada.window.wait("that she goes on alone", |status| status.strokes == 1 && status.pending == 0);
    ada.sees_pixel("the stroke in full colour", (650, 300), [30; 3]);
    let bob = lab.whiteboard("bob", &["--name", "Bob"]);
    bob.wait("Ada's stroke", |status| status.strokes == 1);

    for action in ["key n", "click 900 400", "write Brainstorming"] {
        ada.follow(action);
    }
    ada.sees(&[("ellipse", 1), ("rectangle", 1), ("stroke", 1)]);
    ada.leave_for_list();
    ada.sees_ink("a title that is longer than \"With Bob\"", 425..445, 490);
    ada.sees_ink("the note's corner in the small picture", 515..530, 455);
    drop(ada);
    Person::start(&screen, &lab, &[]).sees(&[("ellipse", 1), ("rectangle", 1), ("stroke", 1)]);
}

/// Drops a red picture of 80 by 80 pixels, which appears in the middle of the window, and selects it.
fn drop_picture(screen: &VirtualScreen, lab: &Lab, person: &Person) {
    let file = lab.path("red.png");
    RgbImage::from_pixel(80, 80, [255, 0, 0].into()).save(&file).unwrap();
    DraggedFile::hold(screen, &file).release();
    person.sees_pixel("the picture", (640, 400), [255, 0, 0]);
    person.press("v");
    person.follow("click 640 400");
}

pub fn a_picture_stays_in_sight_while_a_copy_is_dragged_out_of_it() {
    let screen = VirtualScreen::start();
    let lab = Lab::new();
    let ada = Person::sit_down(&screen, &lab, None);
    drop_picture(&screen, &lab, &ada);
    ada.sees(&[("picture", 1)]);
    ada.follow("down alt");
    ada.follow("hold 620 420 620 620");
    ada.sees_pixel("the copy", (640, 600), [255, 0, 0]);
    ada.sees_pixel("the original", (640, 400), [255, 0, 0]);
    for action in ["up alt", "key Escape", "release"] {
        ada.follow(action);
    }
    ada.sees_pixel("no more copy", (640, 600), [255; 3]);
}

pub fn a_picture_and_a_half_written_text_outlast_a_window_that_is_closed_while_the_others_are_away() {
    let screen = VirtualScreen::start();
    let lab = Lab::new();
    let bob = lab.open("bob");
    let ada = Person::start(&screen, &lab, &["--name", "Ada", &bob.invitation()]);
    ada.follow("drag 300 300 400 300");
    ada.window.wait("two voters", |status| status.voters.len() == 2 && status.strokes == 1);
    let link = bob.invitation();
    bob.kill();
    drop_picture(&screen, &lab, &ada);
    ada.follow("drag 680 440 720 480");
    ada.sees_pixel("the larger picture", (700, 460), [255, 0, 0]);
    for action in ["key t", "click 800 400", "type Hi"] {
        ada.follow(action);
    }
    ada.sees_ink("the second letter", 815..819, 402);
    ada.close_window();

    let bob = lab.whiteboard("bob", &[]);
    let _ada = Person::start(&screen, &lab, &["--name", "Ada", &link]);
    bob.wait("the picture and the text", |status| status.elements.len() == 3 && status.blobs.held == 1);
}

pub fn a_frame_moves_with_what_is_inside_it() {
    let screen = VirtualScreen::start();
    let lab = Lab::new();
    let ada = Person::sit_down(&screen, &lab, None);
    ada.press("r");
    ada.drag((500, 300), (600, 400));
    ada.press("f");
    ada.drag((450, 250), (700, 500));
    let drawn = ada.sees(&[("frame", 1), ("rectangle", 1)]);
    ada.drag((450, 400), (550, 400));
    let moved = ada.sees_change(&drawn);
    ada.click((600, 350));
    ada.press("Delete");
    ada.sees(&[("frame", 1)]);
    ada.press("ctrl+z");
    assert_eq!(ada.sees(&[("frame", 1), ("rectangle", 1)]), moved);
    ada.press("ctrl+z");
    ada.window.wait("the first place", |status| status.digest == drawn);

    // A duplicate takes only its own elements with it. The name lies above the frame.
    for keys in ["ctrl+d", "alt"] {
        if keys == "alt" {
            ada.act("keydown alt");
            ada.drag((480, 240), (500, 260));
            ada.act("keyup alt");
        } else {
            // Another point than the one for the drag, because two presses at the same one are a double click.
            ada.click((460, 240));
            ada.press(keys);
        }
        let two = ada.sees(&[("frame", 2), ("rectangle", 2)]);
        ada.press("Right");
        ada.sees_change(&two);
        ada.press("Delete");
        assert_eq!(ada.sees(&[("frame", 1), ("rectangle", 1)]), drawn, "after {keys}");
    }
    ada.click((470, 240));
    ada.press("ctrl+x");
    ada.sees(&[]);
    ada.press("ctrl+v");
    ada.sees(&[("frame", 1), ("rectangle", 1)]);
}

pub fn a_window_that_hangs_carries_out_everything_in_order_afterwards() {
    let screen = VirtualScreen::start();
    let lab = Lab::new();
    let ada = Person::sit_down(&screen, &lab, None);
    ada.sees_pixel("the toolbar", (685, 39), [227, 226, 254]);
    ada.stall(|| {
        ada.choose("Rectangle");
        ada.drag((400, 200), (500, 300));
        ada.press("o");
        ada.drag((600, 200), (700, 300));
        ada.click((425, 200));
        ada.press("ctrl+d Right Right");
        ada.act("keydown alt");
        ada.drag((437, 210), (437, 410));
        ada.act("keyup alt");
        ada.click((650, 200));
        ada.press("Delete t");
        ada.click((800, 500));
        ada.press("r e d Escape l");
        ada.drag((800, 200), (900, 300));
    });
    ada.sees(&[("line", 1), ("rectangle", 3), ("text", 1)]);
    let drawing = ada.leave(&lab);
    let corners = drawing["elements"].as_array().unwrap()[..3].iter().map(|it| (it["x"].as_f64(), it["y"].as_f64()));
    assert!(corners.eq([(400.0, 200.0), (412.0, 210.0), (412.0, 410.0)].map(|(x, y)| (Some(x), Some(y)))), "{drawing}");
    assert_eq!(drawing["elements"][3]["text"], "red");
}

pub fn a_copied_picture_can_be_pasted_and_people_who_only_look_around_change_nothing() {
    let screen = VirtualScreen::start();
    let lab = Lab::new();
    let ada = Person::sit_down(&screen, &lab, None);
    ada.press("r");
    ada.drag((500, 300), (600, 400));
    ada.sees(&[("rectangle", 1)]);
    ada.press("alt+shift+c");
    // Only the notice shows that the picture has been drawn and copied.
    ada.window.controls("the notice", |controls| controls.notice.as_ref()?.to_lowercase().find("copied"));
    ada.press("ctrl+v");
    let pasted = ada.sees(&[("picture", 1), ("rectangle", 1)]);

    let switch = || {
        ada.press("alt+r");
        ada.settle();
    };
    switch();
    ada.press("o");
    ada.drag((700, 300), (800, 400));
    ada.press("ctrl+v");
    switch();
    ada.press("l");
    ada.drag((300, 500), (400, 600));
    let drawn = ada.sees(&[("line", 1), ("picture", 1), ("rectangle", 1)]);
    assert_ne!(drawn, pasted);
}

pub fn a_shape_that_somebody_deletes_during_a_drag_stays_deleted_and_can_return() {
    let (screen, other) = (VirtualScreen::start(), VirtualScreen::start());
    let lab = Lab::new();
    let ada = Person::sit_down(&screen, &lab, None);
    let bob = Person::sit_down(&other, &lab, Some(&ada));
    ada.press("r");
    ada.drag((400, 200), (600, 300));
    let drawn = ada.sees(&[("rectangle", 1)]);
    bob.sees(&[("rectangle", 1)]);
    ada.follow("hold 460 200 500 320");
    let is_ink = |screen: &RgbImage, y| screen.get_pixel(480, y)[0] < 100;
    bob.sees_on_screen("the drag", |screen| is_ink(screen, 320) && !is_ink(screen, 200));
    bob.press("ctrl+a");
    bob.press("Delete");
    ada.sees(&[]);
    ada.act("mousemove 520 380 mouseup 1");
    ada.sees_pixel("the offer to bring it back", (600, 166), [84, 80, 201]);
    ada.choose("Bring it back");
    bob.sees_ink("the shape where the drag ended", 500..501, 380);
    ada.press("ctrl+z");
    ada.sees(&[]);
    ada.press("o");
    ada.drag((700, 400), (780, 480));
    ada.sees(&[("ellipse", 1)]);
    ada.press("ctrl+z");
    ada.sees(&[]);
    bob.press("ctrl+z");
    assert_eq!(ada.sees(&[("rectangle", 1)]), drawn, "it returns to where it was before the drag");

    ada.press("k");
    ada.act("mousemove 400 600 mousedown 1");
    for person in [&ada, &bob] {
        person.sees_on_screen("the laser's trail", |screen| {
            // The trail fades quickly.
            ada.act("mousemove 700 600 sleep 0.1 mousemove 400 600");
            screen.get_pixel(550, 600).0.iter().any(|channel| *channel < 150)
        });
    }
    ada.follow("release");
    bob.sees_pixel("that the trail has faded", (550, 600), [255; 3]);

    let is_asked = |screen: &RgbImage| screen.get_pixel(1006, 156)[0] < 150;
    ada.sees_on_screen("the question for a name", is_asked);
    ada.choose("Your name");
    ada.act("type --delay 60 Ada");
    ada.choose("Done");
    ada.sees_on_screen("no more question", |screen| !is_asked(screen));
    ada.press("t");
    ada.click((500, 500));
    let has_name = |screen: &RgbImage| screen.get_pixel(503, 472).0.iter().any(|channel| *channel < 150);
    bob.sees_on_screen("who is writing", has_name);
    ada.press("Escape");
    bob.sees_on_screen("that nobody is writing", |screen| !has_name(screen));
}
