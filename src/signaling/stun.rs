//! A STUN server, which tells peers their public address (RFC 8489).

use crate::{link::budget::Budget, raft::Moment};
use rtc_stun::{
    message::{BINDING_REQUEST, BINDING_SUCCESS, Message},
    xoraddr::XorMappedAddress,
};
use std::{
    convert::Infallible,
    io,
    net::SocketAddr,
    thread::{self, JoinHandle},
    time::{Duration, Instant},
};
use tokio::{net::UdpSocket, runtime::Builder, sync::oneshot};

/// The maximum size of a request, in bytes.
const REQUEST_BYTES_MAX: usize = 576;
/// The answers per second. Senders can forge their address, so this limits what the server can be made to send to
/// others.
const ANSWERS: Budget = Budget::new(2_000, Duration::from_secs(1));

/// A STUN server on its own thread. It runs until it is dropped.
///
/// ```
/// use bevy_quorum::signaling::{Signaling, StunServer};
///
/// let stun = StunServer::start(([127, 0, 0, 1], 0))?;
/// let signaling = Signaling::default().stun_port(stun.address().port());
/// # Ok::<(), std::io::Error>(())
/// ```
#[derive(Debug)]
pub struct StunServer {
    address: SocketAddr,
    stop: Option<oneshot::Sender<Infallible>>,
    thread: Option<JoinHandle<()>>,
}

impl StunServer {
    /// Starts a server at a UDP address. With port 0, the operating system chooses a free port.
    ///
    /// # Errors
    /// Returns an error if the server can't listen there, or if the operating system can't start a thread.
    pub fn start(address: impl Into<SocketAddr>) -> io::Result<Self> {
        let socket = std::net::UdpSocket::bind(address.into())?;
        socket.set_nonblocking(true)?;
        let (address, runtime) = (socket.local_addr()?, Builder::new_current_thread().enable_io().build()?);
        let socket = {
            let _context = runtime.enter();
            UdpSocket::from_std(socket)?
        };
        let (stop, stopped) = oneshot::channel();
        let run = async move {
            tokio::select! {
                () = serve(socket) => {}
                _ = stopped => {}
            }
        };
        let thread = thread::Builder::new().name("stun".into()).spawn(move || runtime.block_on(run))?;
        Ok(Self { address, stop: Some(stop), thread: Some(thread) })
    }

    /// Returns the address the server listens on.
    pub fn address(&self) -> SocketAddr {
        self.address
    }
}

impl Drop for StunServer {
    fn drop(&mut self) {
        drop(self.stop.take());
        if let Some(thread) = self.thread.take() {
            let _panicked = thread.join();
        }
    }
}

async fn serve(socket: UdpSocket) {
    let (mut buffer, mut budget, start) = ([0; REQUEST_BYTES_MAX], ANSWERS, Instant::now());
    loop {
        // An error concerns one packet: Windows reports oversized ones and unreachable receivers here.
        let Ok((length, sender)) = socket.recv_from(&mut buffer).await else { continue };
        if let Some(answer) = answer(&buffer[..length], sender)
            && budget.take(Moment::ZERO + start.elapsed(), 1)
        {
            let _lost = socket.send_to(&answer, sender).await;
        }
    }
}

/// Returns the answer to a binding request, or `None` for anything else.
fn answer(request: &[u8], sender: SocketAddr) -> Option<Vec<u8>> {
    let (mut message, mut answer) = (Message::new(), Message::new());
    message.unmarshal_binary(request).ok().filter(|()| message.typ == BINDING_REQUEST)?;
    let address = XorMappedAddress { ip: sender.ip().to_canonical(), port: sender.port() };
    answer.build(&[Box::new(message.transaction_id), Box::new(BINDING_SUCCESS), Box::new(address)]).ok()?;
    Some(answer.raw)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    const REQUEST: [u8; 20] = [0, 1, 0, 0, 0x21, 0x12, 0xa4, 0x42, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12];

    /// The address and its encoding are those of RFC 5769, section 2.2.
    #[test]
    fn a_request_is_answered_with_its_senders_address() {
        let answer = answer(&REQUEST, "[::ffff:192.0.2.1]:32853".parse().unwrap()).unwrap();
        let address = [0, 0x20, 0, 8, 0, 1, 0xa1, 0x47, 0xe1, 0x12, 0xa6, 0x43];
        assert_eq!(answer, [&[1, 1, 0, 12], &REQUEST[4..], &address].concat());
    }

    #[test]
    fn answers_and_damaged_requests_get_no_answer() {
        let sender = "192.0.2.1:1".parse().unwrap();
        assert_eq!(answer(&answer(&REQUEST, sender).unwrap(), sender), None);
        assert!((0..REQUEST.len()).all(|length| answer(&REQUEST[..length], sender).is_none()));
        for (announced, inner) in (0..=24).flat_map(|announced| [0, 1, 5, 255].map(|inner| (announced, inner))) {
            let request = [&[0, 1, 0, announced], &REQUEST[4..], &[0, 6, 0, inner, 0, 0, 0, 0]].concat();
            assert!(answer(&request, sender).is_none_or(|answer| announced <= 8 && answer.len() == 32));
        }
    }
}
