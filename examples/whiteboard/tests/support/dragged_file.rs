//! Drags a file onto a window as a file manager does, with the XDND protocol.

use super::{VirtualScreen, eventually};
use std::path::Path;
use x11rb::{
    CURRENT_TIME,
    connection::Connection,
    protocol::{Event, xproto::*},
    rust_connection::RustConnection,
    wrapper::ConnectionExt as _,
};

const VERSION: u32 = 5;

pub struct DraggedFile {
    server: RustConnection,
    source: Window,
    target: Window,
}

impl DraggedFile {
    /// Holds a file over the window that has the focus.
    pub fn hold(screen: &VirtualScreen, file: &Path) -> Self {
        let (server, _) = RustConnection::connect(Some(screen.display())).unwrap();
        let (source, root) = (server.generate_id().unwrap(), server.setup().roots[0].root);
        let attributes = CreateWindowAux::new();
        server.create_window(0, source, root, 0, 0, 1, 1, 0, WindowClass::INPUT_ONLY, 0, &attributes).unwrap();
        let target = server.get_input_focus().unwrap().reply().unwrap().focus;
        let drag = Self { server, source, target };
        drag.server.set_selection_owner(source, drag.atom("XdndSelection"), CURRENT_TIME).unwrap();
        drag.send("XdndEnter", [VERSION << 24, drag.atom("text/uri-list"), 0, 0]);
        drag.send("XdndPosition", [0, 640 << 16 | 400, CURRENT_TIME, drag.atom("XdndActionCopy")]);
        drag.answer_with(&format!("file://{}\r\n", file.display()));
        drag
    }

    pub fn leave(self) {
        self.send("XdndLeave", [0; 4]);
    }

    pub fn release(self) {
        self.send("XdndDrop", [0, CURRENT_TIME, 0, 0]);
        let finished = self.atom("XdndFinished");
        self.receive(|event| matches!(event, Event::ClientMessage(message) if message.type_ == finished).then_some(()));
    }

    /// Waits until the window asks what is being dragged, and answers.
    fn answer_with(&self, address: &str) {
        let request = self.receive(|event| if let Event::SelectionRequest(it) = event { Some(it) } else { None });
        let SelectionRequestEvent { sequence, time, requestor, selection, target, property, .. } = request;
        self.server.change_property8(PropMode::REPLACE, requestor, property, target, address.as_bytes()).unwrap();
        let response_type = SELECTION_NOTIFY_EVENT;
        let answer = SelectionNotifyEvent { response_type, sequence, time, requestor, selection, target, property };
        self.server.send_event(false, requestor, EventMask::NO_EVENT, answer).unwrap().check().unwrap();
    }

    fn send(&self, name: &str, [a, b, c, d]: [u32; 4]) {
        let message = ClientMessageEvent::new(32, self.target, self.atom(name), [self.source, a, b, c, d]);
        self.server.send_event(false, self.target, EventMask::NO_EVENT, message).unwrap().check().unwrap();
    }

    fn receive<T>(&self, find: impl Fn(Event) -> Option<T>) -> T {
        eventually(|| find(self.server.poll_for_event().unwrap()?)).expect("the window answers")
    }

    fn atom(&self, name: &str) -> Atom {
        self.server.intern_atom(false, name.as_bytes()).unwrap().reply().unwrap().atom
    }
}
