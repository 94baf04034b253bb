//! The peers' lines: a UDP relay in front of the TURN server.
//!
//! Each peer reaches the TURN server at a port of its own, and connects only through that server. So everything that it
//! sends and receives passes through its line, which has a limited rate, a queue and a delay in each direction.

use std::{
    collections::{BTreeMap, HashMap},
    io,
    net::{IpAddr, SocketAddr, UdpSocket},
    sync::{
        Arc, Mutex, PoisonError,
        mpsc::{self, Receiver, RecvTimeoutError, Sender},
    },
    thread,
    time::{Duration, Instant},
};

/// How long packets may wait in a queue. A full queue drops new ones.
const QUEUE: Duration = Duration::from_millis(150);
/// The size of the largest packet.
const PACKET_BYTES_MAX: usize = 2_048;
/// What the TURN server adds to each packet, which a direct connection doesn't have.
const TURN_BYTES: usize = 4;

/// One direction of a line.
#[derive(Clone, Copy, Debug)]
pub struct Direction {
    /// The UDP payload that it carries.
    pub bytes_per_second: f64,
    pub delay: Duration,
    /// The share of packets that is lost, in addition to those that the queue drops.
    pub loss: f64,
}

/// The relay for all peers. Dropping it only stops its threads once their sockets are silent, so it is meant to live as
/// long as the program.
pub struct Lines {
    address: IpAddr,
    server: SocketAddr,
    sender: Sender<Packet>,
}

struct Packet {
    due: Instant,
    bytes: Vec<u8>,
    socket: Arc<UdpSocket>,
    to: SocketAddr,
}

/// A direction and when it will have sent everything in its queue.
struct Queue {
    direction: Direction,
    free: Instant,
    random: u64,
}

impl Lines {
    /// Creates a relay to the TURN server at this address.
    pub fn new(server: SocketAddr) -> Self {
        let (sender, packets) = mpsc::channel();
        thread::spawn(move || deliver(&packets));
        Self { address: server.ip(), server, sender }
    }

    /// Adds a line. Returns the address at which its peer reaches the TURN server.
    pub fn add(&self, up: Direction, down: Direction, seed: u64) -> io::Result<SocketAddr> {
        let socket = Arc::new(UdpSocket::bind((self.address, 0))?);
        let address = socket.local_addr()?;
        let (server, sender) = (self.server, self.sender.clone());
        let queue = |direction, seed| Arc::new(Mutex::new(Queue { direction, free: Instant::now(), random: seed }));
        let (up, down) = (queue(up, 2 * seed + 1), queue(down, 2 * seed + 2));
        thread::spawn(move || {
            let mut clients = HashMap::<SocketAddr, Arc<UdpSocket>>::new();
            receive(&socket, |bytes, client| {
                let to_server = clients.entry(client).or_insert_with(|| {
                    let to_server = Arc::new(UdpSocket::bind((server.ip(), 0)).expect("a port is free"));
                    let (from_server, socket) = (to_server.clone(), socket.clone());
                    let (down, sender) = (down.clone(), sender.clone());
                    thread::spawn(move || {
                        receive(&from_server, |bytes, _| send(&down, &sender, bytes, &socket, client))
                    });
                    to_server
                });
                send(&up, &sender, bytes, to_server, server);
            });
        });
        Ok(address)
    }
}

fn receive(socket: &UdpSocket, mut handle: impl FnMut(&[u8], SocketAddr)) {
    let mut buffer = [0; PACKET_BYTES_MAX];
    loop {
        // A port that is closed on the other side causes errors, which don't matter.
        if let Ok((length, from)) = socket.recv_from(&mut buffer) {
            handle(&buffer[..length], from);
        }
    }
}

fn send(queue: &Mutex<Queue>, sender: &Sender<Packet>, bytes: &[u8], socket: &Arc<UdpSocket>, to: SocketAddr) {
    let due = queue.lock().unwrap_or_else(PoisonError::into_inner).pass(Instant::now(), bytes.len());
    if let Some(due) = due {
        let _ = sender.send(Packet { due, bytes: bytes.to_vec(), socket: socket.clone(), to });
    }
}

impl Queue {
    /// Returns when a packet arrives, or `None` if it is lost.
    fn pass(&mut self, now: Instant, bytes: usize) -> Option<Instant> {
        let start = self.free.max(now);
        if start - now > QUEUE {
            return None;
        }
        let bytes = bytes.saturating_sub(TURN_BYTES);
        self.free = start + Duration::from_secs_f64(bytes as f64 / self.direction.bytes_per_second);
        self.random = self.random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        let is_lost = ((self.random >> 33) as f64) < self.direction.loss * (1_u64 << 31) as f64;
        (!is_lost).then_some(self.free + self.direction.delay)
    }
}

/// Passes each packet on when it is due.
fn deliver(packets: &Receiver<Packet>) {
    let mut waiting = BTreeMap::new();
    let mut counted = 0_u64;
    loop {
        let next =
            waiting.first_key_value().map_or(Duration::from_secs(1), |((due, _), _): (&(Instant, u64), &Packet)| {
                due.saturating_duration_since(Instant::now())
            });
        match packets.recv_timeout(next) {
            Ok(packet) => {
                counted += 1;
                waiting.insert((packet.due, counted), packet);
            }
            Err(RecvTimeoutError::Timeout) => {}
            Err(RecvTimeoutError::Disconnected) => return,
        }
        while let Some(packet) = waiting.first_entry().filter(|packet| packet.key().0 <= Instant::now()) {
            let Packet { bytes, socket, to, .. } = packet.remove();
            let _ = socket.send_to(&bytes, to);
        }
    }
}
