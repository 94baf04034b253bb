//! Uses a whiteboard's window with a real mouse and keyboard, and looks at the screen.

use super::{Lab, OnFailure, TIMEOUT, VirtualScreen, Whiteboard, differences};
use image::RgbImage;
use serde_json::Value;
use std::{
    cell::{Cell, RefCell},
    fs,
    ops::Range,
    process::Command,
    thread,
    time::{Duration, Instant},
};
use x11rb::protocol::xproto::{ClientMessageEvent, ConnectionExt, EventMask};

/// The number of pixels in which a window may differ from the picture that it saves.
const DIFFERENCES_MAX: usize = 10;

/// A person at a window.
pub struct Person<'a> {
    screen: &'a VirtualScreen,
    pub window: Whiteboard,
    is_stalled: Cell<bool>,
}

impl<'a> Person<'a> {
    /// Opens a board in a window: a new one, or that of another person.
    pub fn sit_down(screen: &'a VirtualScreen, lab: &Lab, host: Option<&Self>) -> Self {
        let data = lab.path(if host.is_some() { "guest" } else { "window" });
        let link = host.map(|host| host.window.invitation());
        let mut arguments = vec!["--data", data.to_str().unwrap()];
        arguments.extend(link.as_deref().map_or(["--listen", "127.0.0.1:0"].to_vec(), |link| vec![link]));
        Self::start(screen, lab, &arguments)
    }

    /// Starts a window whose home is the lab's folder.
    pub fn start(screen: &'a VirtualScreen, lab: &Lab, arguments: &[&str]) -> Self {
        Self::start_in(&[], screen, lab, arguments)
    }

    /// The same with more environment variables.
    pub fn start_in(variables: &[(&str, &str)], screen: &'a VirtualScreen, lab: &Lab, arguments: &[&str]) -> Self {
        let arguments = [&["--status-json", "--controls"], arguments].concat();
        // A system without a session bus shows its dialog with this program, which chooses a file at once.
        let programs = lab.path("programs");
        let search_path = format!("{}:{}", programs.display(), std::env::var("PATH").unwrap());
        let home = lab.path("");
        let environment = [
            ("HOME", home.to_str().unwrap()),
            ("XDG_CONFIG_HOME", home.to_str().unwrap()),
            ("XDG_DATA_HOME", home.to_str().unwrap()),
            ("USER", ""),
            ("DISPLAY", screen.display()),
            ("PATH", &search_path),
            ("DBUS_SESSION_BUS_ADDRESS", "unix:path=/nonexistent"),
        ];
        let environment = environment.iter().chain(variables).copied();
        let person =
            Self { screen, window: Whiteboard::start_in(environment, &arguments), is_stalled: Cell::new(false) };
        person.window.invitation();
        // Without a window manager, nothing else gives the window the focus.
        person.act("search --sync --name Whiteboard windowfocus --sync");
        person.window.controls("the first panels", |controls| controls.targets.first().map(drop));
        person.settle();
        person
    }

    /// Waits until the window has handled all input so far.
    pub fn settle(&self) {
        if !self.is_stalled.get() {
            let before = self.window.controls("the controls", |controls| Some(controls.pings));
            self.act("click 10");
            self.window.controls("the answer to a ping", |controls| (controls.pings > before).then_some(()));
        }
    }

    /// Acts while the window hangs.
    pub fn stall(&self, meanwhile: impl FnOnce()) {
        self.is_stalled.set(true);
        self.window.stall(meanwhile);
        self.is_stalled.set(false);
    }

    /// Waits for the control with this name, and clicks it.
    pub fn choose(&self, name: &str) {
        self.click_last(name);
        self.settle();
    }

    /// Does the same for a control that closes the window, which then answers no ping.
    pub fn click_last(&self, name: &str) {
        let find = || {
            let named = |(other, at): &(String, _)| (other == name).then_some(*at);
            self.window.controls(name, |controls| controls.targets.iter().rev().find_map(named))
        };
        // A panel moves in its first frames.
        let rests = |&(x, y): &(i32, i32)| {
            self.act(&format!("mousemove {x} {y}"));
            self.settle();
            find() == (x, y)
        };
        eventually(|| Some(find()).filter(rests)).expect("the control stops moving");
        self.act("click 1");
    }

    pub fn reads(&self, text: &str) {
        self.window.reads(text);
    }

    /// Sends real events to the display.
    pub fn act(&self, actions: &str) {
        let mut tool = Command::new("xdotool");
        let status = tool.args(actions.split_whitespace()).env("DISPLAY", self.screen.display()).status();
        assert!(status.unwrap().success(), "xdotool {actions}");
    }

    /// Presses at a point, moves to another one, and releases.
    pub fn drag(&self, from: (i32, i32), to: (i32, i32)) {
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
        let moves: String = moves.map(|(x, y)| format!("mousemove {x} {y} ")).collect();
        let (x, y) = points[0];
        self.act(&format!("mousemove {x} {y} mousedown 1 {moves}"));
        // Otherwise, the window may see the last motion and the next keys in the same frame.
        self.settle();
    }

    pub fn click(&self, at: (i32, i32)) {
        self.act(&format!("mousemove {} {} click 1", at.0, at.1));
    }

    pub fn press(&self, keys: &str) {
        self.act(&format!("key {keys}"));
    }

    /// Follows an instruction of a tour.
    pub fn follow(&self, instruction: &str) {
        let (verb, rest) = instruction.split_once(' ').unwrap_or((instruction, ""));
        let numbers: Vec<i32> = rest.split(' ').flat_map(str::parse).collect();
        let points: Vec<_> = numbers.as_chunks().0.iter().map(|&[x, y]| (x, y)).collect();
        match verb {
            "key" => self.press(rest),
            "down" | "up" => self.act(&format!("key{verb} {rest}")),
            "choose" => self.choose(rest),
            "click" => self.act(&format!("mousemove {rest} click 1")),
            "menu" => self.act(&format!("mousemove {rest} click 3")),
            "double" => self.act(&format!("mousemove {rest} click --repeat 2 --delay 1 1")),
            "drag" => self.drag_along(&points),
            "hold" => self.hold_along(&points),
            "middle" => {
                let [(from_x, from_y), (x, y)] = points[..] else { panic!("{instruction}") };
                self.act(&format!("mousemove {from_x} {from_y} mousedown 2 mousemove {x} {y} mouseup 2"));
            }
            // The window counts the press and the release of a simulated wheel, so this is two notches down.
            "wheel" => self.act(&format!("mousemove {rest} click 5")),
            "release" => self.act("mouseup 1"),
            "type" => {
                self.window.controls("a text field", |controls| controls.is_writing.then_some(()));
                self.settle();
                self.act(&format!("type --delay 60 {rest}"));
            }
            "write" => {
                self.follow(&format!("type {rest}"));
                self.press("Escape");
            }
            _ => panic!("{instruction}"),
        }
        if ["click", "menu", "release"].contains(&verb) {
            self.settle();
        }
    }

    /// Opens the main menu, and clicks an entry.
    pub fn choose_in_menu(&self, entry: &str) {
        self.choose("Menu");
        self.sees_ink("the menu", 75..105, 91);
        self.choose(entry);
    }

    /// Starts a new board and opens the list of boards, which shows only those that aren't open.
    pub fn leave_for_list(&self) {
        self.choose_in_menu("Your boards");
        self.sees_ink("the button for a new board", 354..355, 412);
        self.choose("New board");
        self.sees(&[]);
        self.choose_in_menu("Your boards");
        self.sees_ink("the same button above a card", 354..355, 336);
    }

    /// Waits until the screen meets a condition.
    pub fn sees_on_screen(&self, what: &str, condition: impl Fn(&RgbImage) -> bool) {
        if eventually(|| condition(&self.screen.picture()).then_some(())).is_none() {
            let path = format!("{}/{what}.png", env!("CARGO_TARGET_TMPDIR"));
            self.screen.picture().save(&path).unwrap();
            panic!("waited for {what}; the screen is in {path}");
        }
    }

    /// Waits until a pixel has about this colour.
    pub fn sees_pixel(&self, what: &str, (x, y): (u32, u32), color: [u8; 3]) {
        self.sees_on_screen(what, |screen| screen.get_pixel(x, y).0.iter().zip(color).all(|(a, b)| a.abs_diff(b) <= 8));
    }

    /// Waits until something dark is in a row of pixels.
    pub fn sees_ink(&self, what: &str, columns: Range<u32>, y: u32) {
        self.sees_on_screen(what, |screen| columns.clone().any(|x| screen.get_pixel(x, y)[1] < 190));
    }

    /// Drops the selection, saves a picture of the board, and waits until the window shows the same.
    pub fn sees_what_is_saved(&self, lab: &Lab) {
        self.act("mousemove 1200 700 key Escape ctrl+shift+e");
        let file = lab.path("whiteboard.png");
        let saved = eventually(|| image::open(&file).ok()).expect("the picture is saved").into_rgb8();
        fs::remove_file(file).unwrap();
        let report = RefCell::new(OnFailure(String::new()));
        self.sees_on_screen("the saved picture", |screen| {
            let count = differences(screen, &saved);
            report.borrow_mut().0 = format!("{count} pixels differ");
            count <= DIFFERENCES_MAX
        });
    }

    /// Waits for a saved file, and removes it. `saves` lists its ending, a text, and how often it contains that text.
    pub fn finds_saved(lab: &Lab, saves: &Value) {
        let file = lab.path(&format!("whiteboard.{}", saves[0].as_str().unwrap()));
        let count = |bytes: Vec<u8>| String::from_utf8_lossy(&bytes).matches(saves[1].as_str().unwrap()).count();
        let found = || fs::read(&file).ok().map(count);
        assert!(eventually(|| found().filter(|count| saves[2] == *count)).is_some(), "{saves}: {:?}", found());
        fs::remove_file(&file).unwrap();
    }

    /// Closes the window, and waits until the program has ended.
    pub fn close_window(mut self) {
        self.ask_to_close();
        self.sees_window_close();
    }

    /// Waits until the program has ended without an error.
    pub fn sees_window_close(&mut self) {
        let (code, errors) = self.window.end();
        assert_eq!(code, Some(0), "{errors}");
    }

    /// Asks the window to close, as a window manager does for its close button.
    pub fn ask_to_close(&self) {
        let (server, _) = x11rb::connect(Some(self.screen.display())).unwrap();
        let window = server.get_input_focus().unwrap().reply().unwrap().focus;
        let [protocols, delete] = ["WM_PROTOCOLS", "WM_DELETE_WINDOW"]
            .map(|name| server.intern_atom(false, name.as_bytes()).unwrap().reply().unwrap().atom);
        let message = ClientMessageEvent::new(32, window, protocols, [delete, 0, 0, 0, 0]);
        server.send_event(false, window, EventMask::NO_EVENT, message).unwrap().check().unwrap();
    }

    /// Kills the program. Returns the drawing.
    pub fn leave(self, lab: &Lab) -> Value {
        self.window.kill();
        let (data, file) = (lab.path("window"), lab.path("board.excalidraw"));
        let arguments = ["--headless", "--data", data.to_str().unwrap(), "--export", file.to_str().unwrap()];
        assert_eq!(Whiteboard::start(&arguments).end().0, Some(0));
        serde_json::from_slice(&fs::read(file).unwrap()).unwrap()
    }

    /// Waits until the board has exactly these elements. Returns its digest.
    pub fn sees(&self, elements: &[(&str, usize)]) -> String {
        let elements = elements.iter().map(|(kind, count)| ((*kind).to_owned(), *count)).collect();
        self.window.wait(&format!("{elements:?}"), |status| status.elements == elements && status.pending == 0).digest
    }

    /// Waits until the board differs from the one with this digest.
    pub fn sees_change(&self, before: &str) -> String {
        self.window.wait("a change", |status| status.digest != before && status.pending == 0).digest
    }
}

/// Asks until there is an answer. Returns `None` if that takes too long.
pub fn eventually<T>(ask: impl Fn() -> Option<T>) -> Option<T> {
    let deadline = Instant::now() + TIMEOUT;
    loop {
        match ask() {
            None if Instant::now() < deadline => thread::sleep(Duration::from_millis(100)),
            answer => return answer,
        }
    }
}

#[cfg(unix)]
impl Lab {
    /// Lets windows find this shell script instead of one of the system's programs.
    pub fn replace_program(&self, name: &str, script: &str) {
        use std::os::unix::fs::PermissionsExt;
        let program = self.path("programs").join(name);
        fs::create_dir_all(self.path("programs")).unwrap();
        fs::write(&program, format!("#!/bin/sh\n{script}\n")).unwrap();
        fs::set_permissions(program, fs::Permissions::from_mode(0o755)).unwrap();
    }

    /// Returns the path of the file that every dialog will choose.
    pub fn chosen_file(&self, name: &str) -> std::path::PathBuf {
        self.replace_program("zenity", &format!("echo '{}'", self.path(name).display()));
        self.path(name)
    }
}
