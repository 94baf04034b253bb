//! Uses the whiteboard's tools as a person would: with the mouse and the keyboard, in real windows.

#![cfg(unix)]
#![allow(missing_docs)]
#![allow(clippy::unwrap_used)]

mod support;

use image::RgbImage;
use serde_json::{Value, json};
use std::{
    fs,
    os::unix::fs::PermissionsExt,
    process::Command,
    thread,
    time::{Duration, Instant},
};
use support::{Lab, TIMEOUT, VirtualScreen, Whiteboard, differences};

/// The number of pixels in which a window may differ from the picture that it saves.
const DIFFERENCES_MAX: usize = 10;

/// A person at a window.
struct Person<'a> {
    screen: &'a VirtualScreen,
    window: Whiteboard,
}

impl<'a> Person<'a> {
    /// Opens a board in a window: a new one, or that of another person.
    fn sit_down(screen: &'a VirtualScreen, lab: &Lab, host: Option<&Self>) -> Self {
        let data = lab.path(if host.is_some() { "guest" } else { "window" });
        let link = host.map(|host| host.window.invitation());
        let mut arguments = vec!["--status-json", "--data", data.to_str().unwrap()];
        arguments.extend(link.as_deref().map_or(["--listen", "127.0.0.1:0"].to_vec(), |link| vec![link]));
        // A system without a session bus shows its dialog with this program, which chooses a file at once.
        let programs = lab.path("programs");
        let search_path = format!("{}:{}", programs.display(), std::env::var("PATH").unwrap());
        let home = lab.path("");
        let environment = [
            ("HOME", home.to_str().unwrap()),
            ("XDG_CONFIG_HOME", home.to_str().unwrap()),
            ("USER", ""),
            ("DISPLAY", screen.display()),
            ("PATH", &search_path),
            ("DBUS_SESSION_BUS_ADDRESS", "unix:path=/nonexistent"),
        ];
        let person = Self { screen, window: Whiteboard::start_in(environment, &arguments) };
        person.window.invitation();
        // Without a window manager, nothing else gives the window the focus.
        person.act("search --sync --name Whiteboard windowfocus --sync");
        thread::sleep(Duration::from_secs(3));
        person
    }

    /// Sends real events to the display.
    fn act(&self, actions: &str) {
        let mut tool = Command::new("xdotool");
        let status = tool.args(actions.split_whitespace()).env("DISPLAY", self.screen.display()).status();
        assert!(status.unwrap().success(), "xdotool {actions}");
    }

    /// Presses at a point, moves to another one, and releases.
    fn drag(&self, from: (i32, i32), to: (i32, i32)) {
        self.drag_along(&[from, to]);
    }

    /// The same along several points. The window also sees some in between.
    fn drag_along(&self, points: &[(i32, i32)]) {
        self.hold_along(points);
        self.follow("release");
    }

    /// The same without releasing.
    fn hold_along(&self, points: &[(i32, i32)]) {
        let moves = points.windows(2).flat_map(|ends| {
            let between = |from: i32, to: i32, part: i32| from + (to - from) * part / 4;
            let ((from_x, from_y), (to_x, to_y)) = (ends[0], ends[1]);
            (1..=4).map(move |part| (between(from_x, to_x, part), between(from_y, to_y, part)))
        });
        let moves: String = moves.map(|(x, y)| format!("mousemove {x} {y} sleep 0.05 ")).collect();
        let (x, y) = points[0];
        // A slow window may see the last motion and the next keys in the same frame.
        self.act(&format!("mousemove {x} {y} sleep 0.1 mousedown 1 {moves}sleep 0.2"));
    }

    fn click(&self, at: (i32, i32)) {
        self.act(&format!("mousemove {} {} sleep 0.1 click 1", at.0, at.1));
    }

    fn press(&self, keys: &str) {
        self.act(&format!("key {keys}"));
    }

    /// Follows an instruction from `support/tour.json`.
    fn follow(&self, instruction: &str) {
        let (verb, rest) = instruction.split_once(' ').unwrap_or((instruction, ""));
        let numbers: Vec<i32> = rest.split(' ').flat_map(str::parse).collect();
        let points: Vec<_> = numbers.as_chunks().0.iter().map(|&[x, y]| (x, y)).collect();
        match verb {
            "key" => self.press(rest),
            "down" | "up" => self.act(&format!("key{verb} {rest}")),
            // What a click changes appears in the next frame, and keys may need it.
            "click" => self.act(&format!("mousemove {rest} sleep 0.1 click 1 sleep 0.5")),
            "menu" => self.act(&format!("mousemove {rest} sleep 0.1 click 3 sleep 0.5")),
            "double" => self.act(&format!("mousemove {rest} sleep 0.1 click --repeat 2 --delay 1 1")),
            "drag" => self.drag_along(&points),
            "hold" => self.hold_along(&points),
            "release" => self.act("mouseup 1 sleep 0.2"),
            "write" => {
                thread::sleep(Duration::from_secs(2));
                self.act(&format!("type --delay 60 {rest}"));
                self.press("Escape");
            }
            _ => panic!("{instruction}"),
        }
    }

    /// Waits until the screen meets a condition.
    fn sees_on_screen(&self, what: &str, condition: impl Fn(&RgbImage) -> bool) {
        if eventually(|| condition(&self.screen.picture()).then_some(())).is_none() {
            let path = format!("{}/{what}.png", env!("CARGO_TARGET_TMPDIR"));
            self.screen.picture().save(&path).unwrap();
            panic!("waited for {what}; the screen is in {path}");
        }
    }

    /// Drops the selection, saves a picture of the board, and waits until the window shows the same.
    fn sees_what_is_saved(&self, lab: &Lab) {
        self.act("mousemove 1200 700 key Escape ctrl+shift+e");
        let file = lab.path("whiteboard.png");
        let saved = eventually(|| image::open(&file).ok()).expect("the picture is saved").into_rgb8();
        fs::remove_file(file).unwrap();
        self.sees_on_screen("the saved picture", |screen| {
            let count = differences(screen, &saved);
            println!("{count} pixels differ");
            count <= DIFFERENCES_MAX
        });
    }

    /// Waits for a saved file, and removes it. `saves` lists its ending, a text, and how often it contains that text.
    fn finds_saved(lab: &Lab, saves: &Value) {
        let file = lab.path(&format!("whiteboard.{}", saves[0].as_str().unwrap()));
        let count = |bytes: Vec<u8>| String::from_utf8_lossy(&bytes).matches(saves[1].as_str().unwrap()).count();
        let found = || fs::read(&file).ok().map(count);
        assert!(eventually(|| found().filter(|count| saves[2] == *count)).is_some(), "{saves}: {:?}", found());
        fs::remove_file(&file).unwrap();
    }

    /// Closes the window. Returns the drawing.
    fn leave(self, lab: &Lab) -> Value {
        self.window.kill();
        let (data, file) = (lab.path("window"), lab.path("board.excalidraw"));
        let arguments = ["--headless", "--data", data.to_str().unwrap(), "--export", file.to_str().unwrap()];
        assert_eq!(Whiteboard::start(&arguments).end().0, Some(0));
        serde_json::from_slice(&fs::read(file).unwrap()).unwrap()
    }

    /// Waits until the board has exactly these elements. Returns its digest.
    fn sees(&self, elements: &[(&str, usize)]) -> String {
        let elements = elements.iter().map(|(kind, count)| ((*kind).to_owned(), *count)).collect();
        self.window.wait(&format!("{elements:?}"), |status| status.elements == elements && status.pending == 0).digest
    }

    /// Waits until the board differs from the one with this digest.
    fn sees_change(&self, before: &str) -> String {
        self.window.wait("a change", |status| status.digest != before && status.pending == 0).digest
    }
}

/// Asks until there is an answer. Returns `None` if that takes too long.
fn eventually<T>(ask: impl Fn() -> Option<T>) -> Option<T> {
    let deadline = Instant::now() + TIMEOUT;
    loop {
        match ask() {
            None if Instant::now() < deadline => thread::sleep(Duration::from_millis(100)),
            answer => return answer,
        }
    }
}

/// Returns what a saved drawing says about its elements: enough to notice when a tool does something else.
fn summary(scene: &Value) -> Vec<Value> {
    let elements = scene["elements"].as_array().unwrap();
    let summary = elements.iter().map(|element| {
        // How many points a hand-drawn line has depends on the display's speed.
        let sides = if element["type"] == "freedraw" { &[][..] } else { &["x", "y", "width", "height"] };
        let numbers = ["opacity", "strokeWidth", "roughness", "fontSize"].iter().chain(sides);
        let numbers = numbers.filter_map(|name| element[name].as_f64());
        let degrees = element["angle"].as_f64().unwrap().to_degrees();
        let groups = element["groupIds"].as_array().unwrap().len();
        let words = ["type", "strokeStyle", "strokeColor", "backgroundColor", "originalText", "name"];
        let words = words.iter().filter(|word| element.get(word).is_some()).map(|word| element[word].clone());
        words.chain(numbers.chain([degrees, groups as f64]).map(|number| json!(number.round() as i64))).collect()
    });
    summary.collect()
}

/// Returns a display, or `None` if this machine has none.
fn screen() -> Option<VirtualScreen> {
    let has_xdotool = Command::new("xdotool").arg("version").output().is_ok();
    let screen = VirtualScreen::start().filter(|_| has_xdotool);
    if screen.is_none() {
        eprintln!("skipped: this machine has no Xvfb or no xdotool");
    }
    screen
}

#[test]
fn people_draw_change_and_delete_shapes_with_mouse_and_keyboard() {
    let Some(screen) = screen() else { return };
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
    // Nothing but the window itself shows that people can write now.
    thread::sleep(Duration::from_secs(2));
    ada.act("type --delay 60 Hello");
    ada.press("Escape");
    ada.sees(&[("arrow", 1), ("rectangle", 2), ("text", 1)]);
    ada.press("ctrl+a");
    ada.press("Delete");
    ada.sees(&[]);
    ada.press("ctrl+z");
    let last = ada.sees(&[("arrow", 1), ("rectangle", 2), ("text", 1)]);
    other.wait("the same board", |status| status.digest == last);
}

/// `tests/browser/tools.test.mjs` does the same on a page.
#[test]
fn a_tour_of_all_tools_leaves_the_expected_drawing() {
    let Some(screen) = screen() else { return };
    let lab = Lab::new();
    let tour: Value = serde_json::from_str(include_str!("support/tour.json")).unwrap();
    let ada = Person::sit_down(&screen, &lab, None);
    let (mut digest, mut elements) = (String::new(), Vec::new());
    for step in tour["steps"].as_array().unwrap() {
        println!("Ada {}", step["what"].as_str().unwrap());
        let actions = step["do"].as_array().unwrap().iter().map(|action| action.as_str().unwrap());
        actions.for_each(|action| ada.follow(action));
        if let Some(counts) = step["elements"].as_object() {
            elements = counts.iter().map(|(kind, count)| (kind.as_str(), count.as_u64().unwrap() as usize)).collect();
        }
        if step["saves"].is_array() {
            Person::finds_saved(&lab, &step["saves"]);
        } else if step["same"] == true {
            thread::sleep(Duration::from_secs(1));
            assert_eq!(ada.sees(&elements), digest, "{step}");
        } else {
            ada.sees_change(&digest);
            digest = ada.sees(&elements);
        }
        if step["picture"] == true {
            ada.sees_what_is_saved(&lab);
        }
    }
    let drawing = json!(summary(&ada.leave(&lab)));
    assert!(drawing == tour["drawing"], "the tour has left {drawing}");
}

#[test]
fn people_add_files_draw_several_shapes_in_a_row_and_switch_boards() {
    let Some(screen) = screen() else { return };
    let lab = Lab::new();
    let (drawing, dialog) = (lab.path("drawing.excalidraw"), lab.path("programs/zenity"));
    let ellipse = r##"{"type":"ellipse","x":300,"y":500,"width":90,"height":60,"strokeColor":"#e03131"}"##;
    fs::write(&drawing, format!(r#"{{"type":"excalidraw","elements":[{ellipse}]}}"#)).unwrap();
    fs::create_dir(lab.path("programs")).unwrap();
    fs::write(&dialog, format!("#!/bin/sh\necho '{}'\n", drawing.display())).unwrap();
    fs::set_permissions(&dialog, fs::Permissions::from_mode(0o755)).unwrap();
    let ada = Person::sit_down(&screen, &lab, None);
    ada.press("ctrl+o");
    ada.sees(&[("ellipse", 1)]);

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

    let choose_in_list = |click| ["click 39 39", "click 100 90", click].map(|action| ada.follow(action));
    choose_in_list("click 405 412");
    ada.sees(&[]);
    choose_in_list("click 440 450");
    ada.window.wait("the first board", |status| status.digest == red);

    // A saved picture has the drawing inside.
    ada.press("ctrl+shift+e");
    let picture = lab.path("whiteboard.png");
    eventually(|| fs::read(&picture).ok().filter(|file| file.ends_with(b"IEND\xae\x42\x60\x82"))).unwrap();
    fs::rename(picture, drawing).unwrap();
    ada.press("ctrl+o");
    ada.sees(&[("ellipse", 2), ("rectangle", 4)]);
}

#[test]
fn a_frame_moves_with_what_is_inside_it() {
    let Some(screen) = screen() else { return };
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

#[test]
fn a_copied_picture_can_be_pasted_and_people_who_only_look_around_change_nothing() {
    let Some(screen) = screen() else { return };
    let lab = Lab::new();
    let ada = Person::sit_down(&screen, &lab, None);
    ada.press("r");
    ada.drag((500, 300), (600, 400));
    ada.sees(&[("rectangle", 1)]);
    ada.press("alt+shift+c");
    // Only the notice shows that the picture has been drawn and copied.
    thread::sleep(Duration::from_secs(3));
    ada.press("ctrl+v");
    let pasted = ada.sees(&[("picture", 1), ("rectangle", 1)]);

    let switch = || {
        ada.press("alt+r");
        thread::sleep(Duration::from_secs(1));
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

#[test]
fn a_shape_that_somebody_deletes_during_a_drag_stays_deleted_and_can_return() {
    let (Some(screen), Some(other)) = (screen(), screen()) else { return };
    let lab = Lab::new();
    let ada = Person::sit_down(&screen, &lab, None);
    let bob = Person::sit_down(&other, &lab, Some(&ada));
    ada.press("r");
    ada.drag((400, 200), (600, 300));
    let drawn = ada.sees(&[("rectangle", 1)]);
    bob.sees(&[("rectangle", 1)]);
    ada.act("mousemove 500 200 sleep 0.1 mousedown 1 mousemove 520 260 sleep 0.1 mousemove 540 320");
    let is_ink = |screen: &RgbImage, y| screen.get_pixel(480, y)[0] < 100;
    bob.sees_on_screen("the drag", |screen| is_ink(screen, 320) && !is_ink(screen, 200));
    bob.press("ctrl+a");
    bob.press("Delete");
    ada.sees(&[]);
    ada.act("mousemove 560 380 sleep 0.1 mouseup 1");
    ada.press("o");
    ada.drag((700, 400), (780, 480));
    ada.sees(&[("ellipse", 1)]);
    ada.press("ctrl+z");
    ada.sees(&[]);
    bob.press("ctrl+z");
    assert_eq!(ada.sees(&[("rectangle", 1)]), drawn, "it returns to where it was before the drag");

    let is_asked = |screen: &RgbImage| screen.get_pixel(1006, 156)[0] < 150;
    ada.sees_on_screen("the question for a name", is_asked);
    ada.follow("click 1200 116");
    ada.act("type --delay 60 Ada");
    ada.follow("click 1040 156");
    ada.sees_on_screen("no more question", |screen| !is_asked(screen));
    ada.press("t");
    ada.click((500, 500));
    let has_name = |screen: &RgbImage| screen.get_pixel(503, 472).0.iter().any(|channel| *channel < 150);
    bob.sees_on_screen("who is writing", has_name);
    ada.press("Escape");
    bob.sees_on_screen("that nobody is writing", |screen| !has_name(screen));
}
