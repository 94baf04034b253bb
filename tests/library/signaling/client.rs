//! A websocket client that controls every byte it sends.

use bevy_quorum::signaling::SignalingServer;
use serde_json::Value;
use std::{
    io::{ErrorKind, Read, Write},
    net::TcpStream,
    time::{Duration, Instant},
};

/// Far longer than any step should take.
pub const TIMEOUT: Duration = Duration::from_secs(60);

/// The first byte of a frame (RFC 6455, section 5.2).
pub const TEXT: u8 = 0x81;
pub const BINARY: u8 = 0x82;
pub const FIRST_FRAGMENT: u8 = 0x01;
pub const NEXT_FRAGMENT: u8 = 0x00;
const CLOSE: u8 = 0x88;

pub struct Client {
    pub id: String,
    stream: TcpStream,
}

impl Client {
    pub fn join(server: &SignalingServer, room: &str) -> Self {
        Self::try_join(server, room).unwrap()
    }

    /// Joins a room, or returns the server's response if it refuses the websocket.
    pub fn try_join(server: &SignalingServer, room: &str) -> Result<Self, String> {
        let mut client = Self::connect(server, room, "")?;
        let id = client.event()["IdAssigned"].as_str().unwrap().to_owned();
        Ok(Self { id, ..client })
    }

    /// Returns the code and reason with which the server immediately closes the connection.
    pub fn refused(server: &SignalingServer, room: &str) -> (u16, String) {
        Self::connect(server, room, "").unwrap().close_frame()
    }

    /// Connects like a web page from `origin`. Returns the first event, or the reason for the refusal.
    pub fn from_page(server: &SignalingServer, origin: &str) -> String {
        let mut client = Self::connect(server, "a", &format!("Origin: {origin}\r\n")).unwrap();
        String::from_utf8_lossy(&client.read_frame().unwrap().1).into_owned()
    }

    /// Connects with additional header lines. Returns the server's response if it refuses the websocket.
    pub fn connect(server: &SignalingServer, room: &str, headers: &str) -> Result<Self, String> {
        let mut stream = TcpStream::connect(server.address()).unwrap();
        stream.set_read_timeout(Some(TIMEOUT)).unwrap();
        let request = format!(
            "GET /{room} HTTP/1.1\r\nHost: test\r\n{headers}Connection: upgrade\r\nUpgrade: websocket\r\n\
             Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n"
        );
        stream.write_all(request.as_bytes()).map_err(|error| error.to_string())?;
        let mut head = Vec::new();
        while !head.ends_with(b"\r\n\r\n") {
            let mut byte = [0];
            stream.read_exact(&mut byte).map_err(|error| error.to_string())?;
            head.push(byte[0]);
        }
        let head = String::from_utf8(head).unwrap();
        if head.starts_with("HTTP/1.1 101") { Ok(Self { id: String::new(), stream }) } else { Err(head) }
    }

    pub fn send(&mut self, text: &str) {
        self.write(&frame(TEXT, text.as_bytes()));
    }

    /// Writes raw bytes. The server may already have closed the connection.
    pub fn write(&mut self, bytes: &[u8]) {
        let _ = self.stream.write_all(bytes);
    }

    /// Returns the next event. Panics if the connection ends.
    pub fn event(&mut self) -> Value {
        loop {
            match self.read_frame().expect("the connection ended") {
                (TEXT, payload) => return serde_json::from_slice(&payload).unwrap(),
                (CLOSE, payload) => panic!("closed: {}", String::from_utf8_lossy(&payload)),
                _ => {}
            }
        }
    }

    /// Returns the next signal. Skips arrivals and departures.
    pub fn signal(&mut self) -> Value {
        loop {
            if let Value::Object(mut event) = self.event()
                && let Some(signal) = event.remove("Signal")
            {
                return signal;
            }
        }
    }

    /// Returns the next binary message. Skips all others.
    pub fn binary(&mut self) -> Vec<u8> {
        std::iter::from_fn(|| self.read_frame()).find(|(kind, _)| *kind == BINARY).expect("the connection ended").1
    }

    /// Keeps sending `text` until `event` arrives.
    pub fn until_event(&mut self, event: &Value, text: &str) {
        let start = Instant::now();
        self.stream.set_nonblocking(true).unwrap();
        let frame = frame(TEXT, text.as_bytes());
        let (mut sent, mut received) = (0, Vec::new());
        let expected = event.to_string();
        while !String::from_utf8_lossy(&received).contains(&expected) {
            assert!(start.elapsed() < TIMEOUT, "waited for {event}");
            match self.stream.write(&frame[sent..]) {
                Ok(written) => sent = (sent + written) % frame.len(),
                Err(error) => assert_eq!(error.kind(), ErrorKind::WouldBlock),
            }
            let mut buffer = [0; 4096];
            match self.stream.read(&mut buffer) {
                Ok(0) => panic!("the connection ended"),
                Ok(read) => received.extend_from_slice(&buffer[..read]),
                Err(error) => assert_eq!(error.kind(), ErrorKind::WouldBlock),
            }
            std::thread::yield_now();
        }
    }

    /// Returns the code and reason with which the server closes the connection.
    pub fn close_frame(&mut self) -> (u16, String) {
        loop {
            if let (CLOSE, payload) = self.read_frame().expect("the connection ended without a reason") {
                let (code, reason) = payload.split_first_chunk().unwrap();
                return (u16::from_be_bytes(*code), String::from_utf8(reason.to_vec()).unwrap());
            }
        }
    }

    pub fn until_closed(&mut self) {
        while self.read_frame().is_some() {}
    }

    /// Returns a frame's first byte and its payload, or `None` at the end of the connection.
    pub fn read_frame(&mut self) -> Option<(u8, Vec<u8>)> {
        let [first, length] = self.read_bytes()?;
        let length = match length {
            126 => u16::from_be_bytes(self.read_bytes()?).into(),
            127 => u64::from_be_bytes(self.read_bytes()?),
            length => length.into(),
        };
        let mut payload = vec![0; length.try_into().unwrap()];
        self.stream.read_exact(&mut payload).ok()?;
        Some((first, payload))
    }

    fn read_bytes<const N: usize>(&mut self) -> Option<[u8; N]> {
        let mut bytes = [0; N];
        match self.stream.read_exact(&mut bytes) {
            Ok(()) => Some(bytes),
            Err(error) if error.kind() == ErrorKind::WouldBlock => panic!("the server sends nothing"),
            Err(_) => None,
        }
    }
}

/// Creates a client's frame. Its mask is zero, which leaves the payload unchanged.
pub fn frame(first: u8, payload: &[u8]) -> Vec<u8> {
    [frame_header(first, payload.len() as u64).as_slice(), payload].concat()
}

pub fn frame_header(first: u8, length: u64) -> Vec<u8> {
    const MASKED: u8 = 0x80;
    const MASK: [u8; 4] = [0; 4];
    [[first, MASKED | 127].as_slice(), &length.to_be_bytes(), &MASK].concat()
}

/// Waits until a condition is true.
pub fn until(what: &str, condition: impl Fn() -> bool) {
    let start = Instant::now();
    while !condition() {
        assert!(start.elapsed() < TIMEOUT, "waited until {what}");
        std::thread::yield_now();
    }
}
