//! The whiteboard's signaling server: the library's server, with room for more people and a page about the whiteboard.

use bevy_quorum::signaling::{Limits, RelayLimits, Signaling, SignalingServer};
use std::{io, net::SocketAddr};

/// The connection limit per room. One address can take half of these connections, so 64 people can share a router.
const CONNECTIONS_PER_ROOM: usize = 128;

/// The page shown when somebody opens an invitation in a browser.
const PAGE: &str = include_str!("signaling.html");

/// Starts the server on `address`. With port 0, the operating system chooses a free port.
pub fn start(address: SocketAddr) -> io::Result<SignalingServer> {
    // Everyone may be behind the same router.
    let connections_per_address = 2 * CONNECTIONS_PER_ROOM;
    let limits = Limits { connections_per_address, connections_per_room: CONNECTIONS_PER_ROOM, ..Limits::default() };
    Signaling::new(limits).relay(RelayLimits::local()).page(PAGE).serve(address)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use std::{
        io::{Read, Write},
        net::TcpStream,
    };

    #[test]
    fn a_browser_gets_a_page_that_explains_the_link() {
        let server = start(([127, 0, 0, 1], 0).into()).unwrap();
        let mut stream = TcpStream::connect(server.address()).unwrap();
        write!(stream, "GET / HTTP/1.1\r\nHost: board\r\nConnection: close\r\n\r\n").unwrap();
        let mut response = String::new();
        stream.read_to_string(&mut response).unwrap();
        assert!(response.starts_with("HTTP/1.1 200") && response.contains("whiteboard"), "{response}");
    }
}
