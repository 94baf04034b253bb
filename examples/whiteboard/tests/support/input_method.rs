//! A real input method for Korean (uim, through XIM), on a keyboard with dead keys.

use super::{Lab, VirtualScreen, eventually};
use std::{
    fs,
    process::{Child, Command, Stdio},
};
use x11rb::{connection::Connection, protocol::xproto::ConnectionExt};

const LOCALE: &str = "ko_KR.UTF-8";
const CHARACTER_TYPES: &str = "/usr/lib/locale/C.utf8/LC_CTYPE";

/// Shift and Space switch it on and off. Dropping it stops its server.
pub struct InputMethod {
    server: Child,
    locales: String,
}

impl InputMethod {
    /// Names the locale file that the input method needs, if this machine lacks it.
    pub fn missing_locale() -> Option<String> {
        fs::metadata(CHARACTER_TYPES).err().map(|error| format!("{CHARACTER_TYPES} can't be read: {error}"))
    }

    /// Starts the input method. Panics if this machine doesn't have it.
    pub fn start(screen: &VirtualScreen, lab: &Lab) -> Self {
        // uim needs a locale with this name, but any one with UTF-8 will do.
        fs::create_dir(lab.path(LOCALE)).unwrap();
        fs::copy(CHARACTER_TYPES, lab.path(LOCALE).join("LC_CTYPE")).unwrap();
        let locales = lab.path("").display().to_string();
        // The display forgets its layout whenever it has no client.
        let (display, _) = x11rb::connect(Some(screen.display())).unwrap();
        Command::new("setxkbmap").args(["-display", screen.display(), "us", "intl"]).status().unwrap();
        let mut server = Command::new("uim-xim");
        server.arg("--engine=byeoru").envs(environment(&locales)).env("DISPLAY", screen.display());
        server.env("XDG_RUNTIME_DIR", &locales).env("LIBUIM_USER_SCM_FILE", "/dev/null").stdout(Stdio::null());
        let method = Self { server: server.spawn().unwrap(), locales };
        let servers = display.intern_atom(false, b"XIM_SERVERS").unwrap().reply().unwrap().atom;
        let properties = || display.list_properties(display.setup().roots[0].root).unwrap().reply().unwrap().atoms;
        eventually(|| properties().contains(&servers).then_some(())).expect("the input method starts");
        method
    }

    /// Returns the variables that make a program use this input method.
    pub fn environment(&self) -> [(&str, &str); 3] {
        environment(&self.locales)
    }
}

fn environment(locales: &str) -> [(&str, &str); 3] {
    [("XMODIFIERS", "@im=uim"), ("LOCPATH", locales), ("LC_ALL", LOCALE)]
}

impl Drop for InputMethod {
    fn drop(&mut self) {
        let _ = self.server.kill();
        let _ = self.server.wait();
    }
}
