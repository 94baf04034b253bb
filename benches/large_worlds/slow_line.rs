//! Delays TCP connections and limits their rate. Nothing gets lost, and there is no slow start.

use crate::{BYTES_PER_SECOND, DELAY};
use std::{
    io::{self, Read, Write},
    net::{Ipv4Addr, Shutdown, SocketAddr, TcpListener, TcpStream},
    sync::mpsc::channel,
    thread,
    time::{Duration, Instant},
};

/// Returns an address that leads to `server`.
pub fn to(server: SocketAddr) -> io::Result<SocketAddr> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
    let address = listener.local_addr()?;
    thread::spawn(move || {
        listener.incoming().try_for_each(|client| {
            let client = client?;
            let server = TcpStream::connect(server)?;
            forward(client.try_clone()?, server.try_clone()?)?;
            forward(server, client)
        })
    });
    Ok(address)
}

fn forward(mut from: TcpStream, mut to: TcpStream) -> io::Result<()> {
    to.set_nodelay(true)?;
    let (sender, packets) = channel();
    // The handshake takes a round trip.
    let mut free_at = Instant::now() + 2 * DELAY;
    thread::spawn(move || {
        let mut buffer = [0; 8 * 1024];
        while let Ok(length @ 1..) = from.read(&mut buffer) {
            free_at = free_at.max(Instant::now()) + Duration::from_secs_f64(length as f64 / BYTES_PER_SECOND as f64);
            let _ = sender.send((free_at + DELAY, buffer[..length].to_vec()));
        }
    });
    thread::spawn(move || {
        for (due, bytes) in packets {
            thread::sleep(due.saturating_duration_since(Instant::now()));
            to.write_all(&bytes)?;
        }
        to.shutdown(Shutdown::Write)
    });
    Ok(())
}
