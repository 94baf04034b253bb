//! TCP connections to web servers, through the system's proxy if it has one.

use crate::wire::is_private_host;
use async_net::TcpStream;
use futures::{AsyncReadExt, AsyncWriteExt, FutureExt, StreamExt, select_biased, stream::FuturesUnordered};
use futures_timer::Delay;
use hyper::Uri;
use hyper_util::client::proxy::matcher::Matcher;
use std::{
    io::{Error, ErrorKind, Result},
    net::SocketAddr,
    sync::Once,
    time::Duration,
};

/// Some content delivery networks turn away requests without this header.
pub const USER_AGENT: &str = concat!("bevy_quorum/", env!("CARGO_PKG_VERSION"));
/// How long an address is tried before the next one is tried too (RFC 8305).
const HEAD_START: Duration = Duration::from_millis(250);
const PROXY_ANSWER_BYTES_MAX: usize = 8 * 1024;

/// Why the proxy made no connection.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct ProxyError(String);

/// Blocks until a server accepts a connection, which is made as a room would make it.
///
/// # Errors
/// Returns an error if the URL is invalid, or if the server or the proxy refuses or takes longer than `timeout`.
pub fn reach_server(url: &str, timeout: Duration) -> Result<()> {
    let uri = url.parse().map_err(|_| Error::other("this is not the address of a server"))?;
    futures::executor::block_on(async {
        select_biased! {
            socket = connect(&uri).fuse() => socket.map(drop),
            () = Delay::new(timeout).fuse() => Err(ErrorKind::TimedOut.into()),
        }
    })
}

/// Connects to the server of a URL. Servers on this machine or its network get no proxy.
pub async fn connect(uri: &Uri) -> Result<TcpStream> {
    let (scheme, host, port) = parts(uri);
    let target = format!("{scheme}://{host}:{port}").parse().map_err(Error::other)?;
    let proxy = Matcher::from_system().intercept(&target).filter(|_| !is_nearby(host));
    let Some(proxy) = proxy else { return connect_directly(uri).await };
    if let Some(kind) = proxy.uri().scheme_str().filter(|kind| *kind != "http") {
        static WARNING: Once = Once::new();
        WARNING.call_once(|| {
            tracing::warn!("connecting without the system's {kind} proxy, because only http proxies work")
        });
        return connect_directly(uri).await;
    }
    let login = proxy.basic_auth().and_then(|it| it.to_str().ok()).map(|it| format!("Proxy-Authorization: {it}\r\n"));
    let headers = format!("Host: {host}:{port}\r\nUser-Agent: {USER_AGENT}\r\n{}", login.unwrap_or_default());
    let asked = ask(proxy.uri(), &format!("CONNECT {host}:{port} HTTP/1.1\r\n{headers}\r\n")).await;
    asked.map_err(|error| Error::other(ProxyError(error.to_string())))
}

/// The system's own exceptions for such names aren't read on Windows and macOS.
fn is_nearby(host: &str) -> bool {
    let host = host.to_ascii_lowercase();
    is_private_host(&host)
        || !host.contains(['.', ':'])
        || [".lan", ".internal", ".home.arpa"].iter().any(|end| host.ends_with(end))
}

async fn ask(proxy: &Uri, request: &str) -> Result<TcpStream> {
    let (mut socket, mut answer, mut byte) = (connect_directly(proxy).await?, Vec::new(), [0]);
    socket.write_all(request.as_bytes()).await?;
    while !answer.ends_with(b"\r\n\r\n") && answer.len() < PROXY_ANSWER_BYTES_MAX {
        socket.read_exact(&mut byte).await?;
        answer.extend(byte);
    }
    match String::from_utf8_lossy(&answer).split_whitespace().nth(1).and_then(|status| status.parse::<u16>().ok()) {
        Some(200..300) => Ok(socket),
        Some(status) => Err(Error::other(format!("HTTP status {status}"))),
        None => Err(ErrorKind::InvalidData.into()),
    }
}

async fn connect_directly(uri: &Uri) -> Result<TcpStream> {
    let (_, host, port) = parts(uri);
    let mut left = async_net::resolve((host.trim_matches(['[', ']']), port)).await?;
    let (mut attempts, mut last, mut error) = (FuturesUnordered::new(), None, ErrorKind::NotFound.into());
    while !(left.is_empty() && attempts.is_empty()) {
        // IPv6 and IPv4 take turns, because all packets of one may vanish.
        let next = left.iter().position(|it| Some(it.is_ipv6()) != last.as_ref().map(SocketAddr::is_ipv6));
        last = (!left.is_empty()).then(|| left.remove(next.unwrap_or(0)));
        attempts.extend(last.map(TcpStream::connect));
        select_biased! {
            result = attempts.select_next_some() => match result {
                Ok(socket) => return socket.set_nodelay(true).map(|()| socket),
                Err(failure) => error = failure,
            },
            () = Delay::new(HEAD_START).fuse() => {}
        }
    }
    Err(error)
}

fn parts(uri: &Uri) -> (&str, &str, u16) {
    let (scheme, port) = if matches!(uri.scheme_str(), Some("https" | "wss")) { ("https", 443) } else { ("http", 80) };
    (scheme, uri.host().unwrap_or_default(), uri.port_u16().unwrap_or(port))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_servers_on_the_internet_get_the_proxy() {
        assert!(["gamebox", "Box.LAN", "db.internal", "192.168.1.2", "[::1]"].into_iter().all(is_nearby));
        assert!(!["lan.example", "203.0.113.7", "[2001:db8::1]"].into_iter().any(is_nearby));
    }
}
