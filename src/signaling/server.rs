//! A standalone signaling server, which runs on its own thread.

use super::{RelayLimits, Signaling, connection_limit::ConnectionLimit};
use axum::{body::Body, http::Request};
use hyper::{body::Incoming, server::conn::http1, service::service_fn};
use hyper_util::rt::TokioIo;
use std::{
    convert::Infallible,
    fmt, io,
    net::{IpAddr, Ipv4Addr, SocketAddr, UdpSocket},
    thread::{self, JoinHandle},
    time::Duration,
};
use tokio::{
    net::{TcpListener, TcpStream},
    runtime::Builder,
    sync::oneshot,
    time::{sleep, timeout},
};

/// The preferred port for a game's own server, the same as matchbox's. With a fixed port, invitations stay valid when
/// the game restarts, and firewalls can have a rule for it.
const PREFERRED_PORT: u16 = 3536;
/// The maximum number of simultaneous requests that are not, or not yet, websockets.
const REQUESTS_MAX: usize = 1_024;
/// The same limit for a single address.
const REQUESTS_PER_ADDRESS_MAX: usize = 64;
/// How long one of these requests may take.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);
/// The maximum size of a request's headers.
const HEADER_BYTES_MAX: usize = 16 * 1024;
/// How long to wait when the operating system has no file descriptors left for new connections.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// A signaling server, at which the players of rooms find each other. It runs on its own thread until it is dropped.
/// Needs the feature `signaling`, and doesn't exist in browsers.
///
/// ```
/// use bevy_quorum::signaling::SignalingServer;
///
/// let server = SignalingServer::start(([127, 0, 0, 1], 0))?;
/// assert_eq!(server.url(), format!("ws://{}", server.address()));
/// # Ok::<(), std::io::Error>(())
/// ```
pub struct SignalingServer {
    address: SocketAddr,
    stop: Option<oneshot::Sender<Infallible>>,
    thread: Option<JoinHandle<()>>,
}

impl Signaling {
    /// Starts a standalone server at `address`. With port 0, the operating system chooses a free port.
    ///
    /// # Errors
    /// Returns an error if the server can't listen there, or if the operating system can't start a thread.
    pub fn serve(self, address: impl Into<SocketAddr>) -> io::Result<SignalingServer> {
        SignalingServer::run(self, address.into())
    }
}

impl SignalingServer {
    /// Starts a server that listens at `address`. With port 0, the operating system chooses a free port.
    ///
    /// The server accepts up to 50,000 connections, of which 256 may come from one address, and 128 may be for one
    /// room. [Limits](crate::guide::limits) lists the other limits.
    ///
    /// # Errors
    /// Returns an error if the server can't listen there, or if the operating system can't start a thread.
    pub fn start(address: impl Into<SocketAddr>) -> io::Result<Self> {
        Signaling::default().serve(address)
    }

    /// Starts a server for the local network, on all interfaces. Uses the same port every time if it is free.
    pub(crate) fn start_here() -> io::Result<Self> {
        let start = |port| Signaling::default().relay(RelayLimits::local()).serve((Ipv4Addr::UNSPECIFIED, port));
        start(PREFERRED_PORT).or_else(|_| start(0))
    }

    fn run(signaling: Signaling, address: SocketAddr) -> io::Result<Self> {
        let listener = std::net::TcpListener::bind(address)?;
        listener.set_nonblocking(true)?;
        let address = listener.local_addr()?;
        let runtime = Builder::new_current_thread().enable_all().build()?;
        let listener = {
            let _context = runtime.enter();
            TcpListener::from_std(listener)?
        };
        let (stop, stopped) = oneshot::channel();
        let serve = async move {
            tokio::select! {
                () = accept(listener, signaling) => {}
                _ = stopped => {}
            }
        };
        let thread = thread::Builder::new().name("signaling".into()).spawn(move || runtime.block_on(serve))?;
        Ok(Self { address, stop: Some(stop), thread: Some(thread) })
    }

    /// Returns the address the server listens on.
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Returns the server's URL for other machines: `ws://` and an address. If the server listens on all interfaces,
    /// this is its address on the local network.
    pub fn url(&self) -> String {
        format!("ws://{}", SocketAddr::new(reachable_ip(self.address.ip()), self.address.port()))
    }
}

impl fmt::Debug for SignalingServer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SignalingServer").field("address", &self.address).finish_non_exhaustive()
    }
}

impl Drop for SignalingServer {
    /// Ends all connections and frees the address.
    fn drop(&mut self) {
        drop(self.stop.take());
        if let Some(thread) = self.thread.take() {
            let _panicked = thread.join();
        }
    }
}

async fn accept(listener: TcpListener, signaling: Signaling) {
    let per_address = if signaling.proxies > 0 { REQUESTS_MAX } else { REQUESTS_PER_ADDRESS_MAX };
    let requests = ConnectionLimit::new(REQUESTS_MAX, per_address);
    loop {
        let (stream, peer) = match listener.accept().await {
            Ok(accepted) => accepted,
            Err(error) => {
                tracing::warn!("the signaling server can't accept a connection: {error}");
                sleep(ACCEPT_PAUSE).await;
                continue;
            }
        };
        let Ok(permit) = requests.acquire(peer.ip()) else { continue };
        // Without this, relayed packets would only be later.
        let _ = stream.set_nodelay(true);
        let signaling = signaling.clone();
        tokio::spawn(async move {
            let _timed_out = timeout(REQUEST_TIMEOUT, answer(stream, peer, signaling)).await;
            drop(permit);
        });
    }
}

/// Answers requests on a connection. Returns as soon as the connection has become a websocket.
async fn answer(stream: TcpStream, peer: SocketAddr, signaling: Signaling) {
    let service = service_fn(|request: Request<Incoming>| {
        let signaling = signaling.clone();
        async move { Ok::<_, Infallible>(signaling.answer(peer, request.map(Body::new)).await) }
    });
    let connection =
        http1::Builder::new().max_buf_size(HEADER_BYTES_MAX).serve_connection(TokioIo::new(stream), service);
    if let Err(error) = connection.with_upgrades().await {
        tracing::debug!("a request to the signaling server failed: {error}");
    }
}

/// Returns the address where other machines can reach a server that listens on `ip`.
pub fn reachable_ip(ip: IpAddr) -> IpAddr {
    if ip.is_unspecified() { outbound_ip().unwrap_or(Ipv4Addr::LOCALHOST.into()) } else { ip }
}

/// Returns the address of the interface that connects to other networks. Connecting a UDP socket sends nothing.
fn outbound_ip() -> Option<IpAddr> {
    // TEST-NET-1 (RFC 5737): the operating system chooses a route, but nobody has this address.
    let destination = (Ipv4Addr::new(192, 0, 2, 1), 9);
    let socket = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0)).ok()?;
    socket.connect(destination).ok()?;
    socket.local_addr().ok().map(|address| address.ip()).filter(|ip| !ip.is_unspecified())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn an_address_is_free_again_when_its_server_is_dropped() {
        let server = SignalingServer::start((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let address = server.address();
        assert!(SignalingServer::start(address).is_err());
        drop(server);
        assert_eq!(SignalingServer::start(address).unwrap().address(), address);
    }

    #[test]
    fn the_url_of_a_server_on_all_interfaces_names_one_of_them() {
        assert!(!reachable_ip(Ipv4Addr::UNSPECIFIED.into()).is_unspecified());
        let loopback = Ipv4Addr::LOCALHOST.into();
        assert_eq!(reachable_ip(loopback), loopback);
    }
}
