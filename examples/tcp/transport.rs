//! A transport over plain TCP. Each packet follows its length.

use bevy_quorum::link::{Transport, TransportEvent};
use std::{
    collections::BTreeMap,
    io::{self, BufReader, Read, Write},
    net::{Shutdown, TcpListener, TcpStream},
    sync::{
        Arc, Mutex,
        atomic::{AtomicUsize, Ordering},
        mpsc::{Receiver, Sender, SyncSender, channel, sync_channel},
    },
    task::Waker,
    thread,
};

const PEERS_MAX: usize = 64;
/// The number of received packets from which on the sockets are no longer read.
const NEWS_MAX: usize = 256;
/// The number of unsent bytes from which on unreliable packets are dropped, and from which on the peer is.
const BACKLOG_BYTES_MAX: [usize; 2] = [64 << 10, 8 << 20];

pub struct Tcp {
    news: Receiver<(TransportEvent, Option<Peer>)>,
    reporter: Reporter,
    peers: BTreeMap<u64, Peer>,
}

struct Peer {
    socket: TcpStream,
    packets: Sender<Vec<u8>>,
    backlog: Arc<AtomicUsize>,
}

/// Passes events from the sockets' threads to the room.
#[derive(Clone)]
struct Reporter(SyncSender<(TransportEvent, Option<Peer>)>, Arc<Mutex<Waker>>);

impl Tcp {
    /// Uses these sockets, and those that the listener accepts.
    pub fn new(sockets: Vec<TcpStream>, listener: Option<TcpListener>) -> Self {
        let (sender, news) = sync_channel(NEWS_MAX);
        let reporter = Reporter(sender, Arc::new(Mutex::new(Waker::noop().clone())));
        let tcp = Self { news, reporter: reporter.clone(), peers: BTreeMap::new() };
        thread::spawn(move || {
            let accepted = listener.iter().flat_map(TcpListener::incoming).flatten();
            for (id, socket) in (0..).zip(sockets.into_iter().chain(accepted)) {
                let reporter = reporter.clone();
                thread::spawn(move || {
                    let _ = reporter.serve(id, socket);
                    reporter.report(TransportEvent::Disconnected(id), None)
                });
            }
        });
        tcp
    }
}

impl Transport for Tcp {
    fn poll(&mut self, waker: &Waker) -> Option<TransportEvent> {
        self.reporter.1.lock().ok()?.clone_from(waker);
        let (event, peer) = self.news.try_recv().ok()?;
        match (&event, peer) {
            (TransportEvent::Connected(id), Some(peer)) if self.peers.len() < PEERS_MAX => self.peers.insert(*id, peer),
            (TransportEvent::Disconnected(id), _) => self.peers.remove(id),
            _ => None,
        };
        Some(event)
    }

    fn send(&mut self, id: u64, packet: &[u8], is_reliable: bool) {
        let Some(peer) = self.peers.get(&id) else { return };
        if peer.backlog.load(Ordering::Relaxed) < BACKLOG_BYTES_MAX[usize::from(is_reliable)] {
            peer.backlog.fetch_add(2 + packet.len(), Ordering::Relaxed);
            let _ = peer.packets.send([&(packet.len() as u16).to_be_bytes(), packet].concat());
        } else if is_reliable {
            self.peers.remove(&id);
        }
    }
}

impl Drop for Peer {
    fn drop(&mut self) {
        let _ = self.socket.shutdown(Shutdown::Both);
    }
}

impl Reporter {
    /// Reads until the socket fails, while another thread writes.
    fn serve(&self, id: u64, socket: TcpStream) -> io::Result<()> {
        socket.set_nodelay(true)?;
        let (mut reader, mut writer) = (BufReader::new(socket.try_clone()?), socket.try_clone()?);
        let ((packets, unsent), backlog) = (channel(), Arc::new(AtomicUsize::new(0)));
        self.report(TransportEvent::Connected(id), Some(Peer { socket, packets, backlog: backlog.clone() }))?;
        thread::spawn(move || {
            unsent.iter().try_for_each(|bytes| {
                backlog.fetch_sub(bytes.len(), Ordering::Relaxed);
                writer.write_all(&bytes)
            })
        });
        loop {
            let mut length = [0; 2];
            reader.read_exact(&mut length)?;
            let mut packet = vec![0; u16::from_be_bytes(length).into()];
            reader.read_exact(&mut packet)?;
            self.report(TransportEvent::Received(id, packet), None)?;
        }
    }

    fn report(&self, event: TransportEvent, peer: Option<Peer>) -> io::Result<()> {
        self.0.send((event, peer)).map_err(|_| io::ErrorKind::BrokenPipe)?;
        Ok(self.1.lock().map(|waker| waker.wake_by_ref()).map_err(|_| io::ErrorKind::BrokenPipe)?)
    }
}
