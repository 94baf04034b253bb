//! Clients that hold connections open: silent ones, and those that open too many.
//!
//! Some tests run in tokio's virtual time, which skips to the next timeout.

use crate::support::{Peer, certificate, folder, get, get_with, host};
use std::net::SocketAddr;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
    time::{Duration, sleep, timeout},
};

/// Longer than any of the host's timeouts.
const LONG: Duration = Duration::from_secs(120);
const REQUEST: &[u8] = b"GET /health HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n";

async fn connect(address: SocketAddr, sent: &[u8]) -> TcpStream {
    let mut stream = TcpStream::connect(address).await.unwrap();
    stream.write_all(sent).await.unwrap();
    stream
}

/// Reads until the host closes the connection.
async fn until_closed(mut stream: TcpStream) -> Vec<u8> {
    let mut received = Vec::new();
    let ended = timeout(LONG, stream.read_to_end(&mut received)).await;
    // The host may reset a connection whose input it hasn't fully read.
    let _ = ended.expect("the host didn't close the connection");
    received
}

#[tokio::test(start_paused = true)]
async fn silent_connections_are_closed() {
    let host = host(|_| {}).await;
    let beginnings: [&[u8]; 6] = [
        b"",
        b"GET / HT",
        b"GET / HTTP/1.1\r\nHost: a\r\n",
        b"PRI * HTTP/2.0\r\n",
        b"GET /health HTTP/1.1\r\nHost: a\r\n\r\n",
        b"POST /health HTTP/1.1\r\nHost: a\r\nContent-Length: 9\r\n\r\n",
    ];
    for beginning in beginnings {
        until_closed(connect(host.address(), beginning).await).await;
    }
    host.stop().await;
}

#[tokio::test(start_paused = true)]
async fn silent_connections_are_closed_with_tls() {
    let folder = tempfile::tempdir().unwrap();
    certificate(folder.path());
    let files = vec![folder.path().join("cert.pem"), folder.path().join("key.pem")];
    let host = host(|args| args.tls = Some(files)).await;
    for beginning in [b"".as_slice(), b"\x16\x03\x01\x02\x00"] {
        until_closed(connect(host.address(), beginning).await).await;
    }
    host.stop().await;
}

#[tokio::test(start_paused = true)]
async fn a_client_that_does_not_read_is_disconnected() {
    const BYTES: usize = 32 * 1024 * 1024;
    let pages = folder(&[("index.html", b""), ("large", &vec![0; BYTES])]);
    let host = host(|args| args.pages = Some(pages.path().into())).await;
    let stream = connect(host.address(), b"GET /large HTTP/1.1\r\nHost: a\r\n\r\n").await;
    sleep(LONG).await;
    assert!(until_closed(stream).await.len() < BYTES);
    host.stop().await;
}

#[tokio::test]
async fn one_address_has_a_limited_number_of_connections() {
    let host = host(|args| args.http_connections_per_address = Some(2)).await;
    // The signaling server counts websockets.
    let _peers = [Peer::join(host.address(), "a-c").await, Peer::join(host.address(), "a-c").await];
    let (mut first, _second) = (connect(host.address(), b"").await, connect(host.address(), b"").await);
    assert!(until_closed(connect(host.address(), REQUEST).await).await.is_empty());
    first.shutdown().await.unwrap();
    until_closed(first).await;
    assert!(until_closed(connect(host.address(), REQUEST).await).await.starts_with(b"HTTP/1.1 200"));
    host.stop().await;
}

#[tokio::test]
async fn behind_a_proxy_a_connection_counts_for_the_client_that_used_it_last() {
    let host = host(|args| (args.http_connections_per_address, args.behind_proxy) = (Some(1), Some(true))).await;
    let mut kept_open = connect(host.address(), b"").await;
    let mut request_from = async |client: &str| {
        let request = format!("GET /health HTTP/1.1\r\nHost: a\r\nX-Forwarded-For: {client}\r\n\r\n");
        kept_open.write_all(request.as_bytes()).await.unwrap();
        // The response ends with a JSON object.
        while kept_open.read_u8().await.unwrap() != b'}' {}
    };
    let status =
        async |client| get_with(host.address(), "/health", &format!("X-Forwarded-For: {client}\r\n")).await.status;
    request_from("203.0.113.7").await;
    assert_eq!((status("203.0.113.7").await, status("203.0.113.8").await), (429, 200));
    request_from("203.0.113.8").await;
    assert_eq!((status("203.0.113.7").await, status("203.0.113.8").await), (200, 429));
    host.stop().await;
}

#[tokio::test]
async fn requests_with_large_headers_are_refused() {
    let host = host(|_| {}).await;
    assert_eq!(get(host.address(), "/health").await.status, 200);
    let headers = format!("GET /health HTTP/1.1\r\nHost: a\r\nConnection: close\r\nX: {}\r\n\r\n", "x".repeat(20_000));
    let response = until_closed(connect(host.address(), headers.as_bytes()).await).await;
    assert!(!response.starts_with(b"HTTP/1.1 200"));
    host.stop().await;
}
