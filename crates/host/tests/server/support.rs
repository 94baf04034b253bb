//! Test hosts, and simple HTTP and WebSocket clients.

use bevy_quorum_host::{Args, Failure, Host, Settings};
use futures::{SinkExt, StreamExt};
use matchbox_protocol::{JsonPeerEvent, JsonPeerRequest, PeerId};
use std::{collections::BTreeMap, net::SocketAddr, path::Path, time::Duration};
use tokio::{
    io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt},
    net::TcpStream,
    time::timeout,
};
use tokio_tungstenite::{
    MaybeTlsStream, WebSocketStream, connect_async,
    tungstenite::{self, Message, client::IntoClientRequest},
};

/// Far longer than any step should take.
pub const TIMEOUT: Duration = Duration::from_secs(60);

/// Starts a host on a free port.
pub async fn host(change: impl FnOnce(&mut Args)) -> Host {
    start(change).await.unwrap()
}

pub async fn start(change: impl FnOnce(&mut Args)) -> Result<Host, Failure> {
    let mut args = Args { listen: Some(([127, 0, 0, 1], 0).into()), ..Args::default() };
    change(&mut args);
    Host::start(Settings::from_args(args)?).await
}

/// Creates a folder with these files.
pub fn folder(files: &[(&str, &[u8])]) -> tempfile::TempDir {
    let folder = tempfile::tempdir().unwrap();
    for (name, contents) in files {
        let path = folder.path().join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, contents).unwrap();
    }
    folder
}

#[derive(Debug)]
pub struct HttpResponse {
    pub status: u16,
    pub headers: BTreeMap<String, String>,
    pub body: Vec<u8>,
}

impl HttpResponse {
    pub fn header(&self, name: &str) -> &str {
        self.headers.get(name).map_or("", String::as_str)
    }

    pub fn text(&self) -> String {
        String::from_utf8(self.body.clone()).unwrap()
    }

    pub fn json(&self) -> serde_json::Value {
        serde_json::from_slice(&self.body).unwrap()
    }
}

pub async fn get(address: SocketAddr, path: &str) -> HttpResponse {
    get_with(address, path, "").await
}

/// Sends a request with additional header lines.
pub async fn get_with(address: SocketAddr, path: &str, headers: &str) -> HttpResponse {
    request(TcpStream::connect(address).await.unwrap(), path, headers).await
}

pub async fn request(stream: impl AsyncRead + AsyncWrite + Unpin, path: &str, headers: &str) -> HttpResponse {
    let request = format!("GET {path} HTTP/1.1\r\nHost: test\r\nConnection: close\r\n{headers}\r\n");
    send(stream, request.as_bytes()).await
}

/// Sends the bytes of a request that closes its connection.
pub async fn send(mut stream: impl AsyncRead + AsyncWrite + Unpin, request: &[u8]) -> HttpResponse {
    stream.write_all(request).await.unwrap();
    let mut bytes = Vec::new();
    timeout(TIMEOUT, stream.read_to_end(&mut bytes)).await.expect("timed out waiting for the response").unwrap();
    let end = bytes.windows(4).position(|four| four == b"\r\n\r\n").expect("no blank line after the headers");
    let head = std::str::from_utf8(&bytes[..end]).unwrap();
    let mut lines = head.lines();
    let status = lines.next().unwrap().split(' ').nth(1).unwrap().parse().unwrap();
    let headers = lines.map(|line| line.split_once(": ").unwrap());
    let headers = headers.map(|(name, value)| (name.to_ascii_lowercase(), value.to_owned())).collect();
    HttpResponse { status, headers, body: bytes[end + 4..].to_vec() }
}

/// A peer that is connected to the signaling server.
pub struct Peer {
    pub id: PeerId,
    socket: WebSocketStream<MaybeTlsStream<TcpStream>>,
}

impl Peer {
    pub async fn join(address: SocketAddr, room: &str) -> Self {
        Self::try_join(address, room, "").await.unwrap()
    }

    /// Joins a room, with an `X-Forwarded-For` header unless `forwarded_for` is empty. Returns the reason if refused.
    pub async fn try_join(address: SocketAddr, room: &str, forwarded_for: &str) -> Result<Self, String> {
        Self::from_page(address, room, forwarded_for, "").await
    }

    /// Does the same for a web page from `origin`, unless that is empty.
    pub async fn from_page(address: SocketAddr, room: &str, forwarded_for: &str, origin: &str) -> Result<Self, String> {
        let mut request = format!("ws://{address}/{room}").into_client_request().unwrap();
        for (name, value) in [("x-forwarded-for", forwarded_for), ("origin", origin)] {
            if !value.is_empty() {
                request.headers_mut().insert(name, value.parse().unwrap());
            }
        }
        let (mut socket, _) = match connect_async(request).await {
            Ok(connected) => connected,
            Err(tungstenite::Error::Http(response)) => return Err(response.status().to_string()),
            Err(error) => panic!("{error}"),
        };
        match next_text(&mut socket).await?.parse() {
            Ok(JsonPeerEvent::IdAssigned(id)) => Ok(Self { id, socket }),
            other => panic!("expected an id: {other:?}"),
        }
    }

    pub async fn event(&mut self) -> JsonPeerEvent {
        next_text(&mut self.socket).await.unwrap().parse().unwrap()
    }

    /// Skips any events and returns the server's reason for closing the connection.
    pub async fn close_reason(&mut self) -> String {
        loop {
            if let Err(reason) = next_text(&mut self.socket).await {
                return reason;
            }
        }
    }

    pub async fn signal(&mut self, to: PeerId, data: impl Into<serde_json::Value>) {
        let request = JsonPeerRequest::Signal { receiver: to, data: data.into() };
        self.send(&request.to_string()).await;
    }

    pub async fn send(&mut self, text: &str) {
        // The server may have closed the connection already.
        let _ = self.socket.send(Message::text(text)).await;
    }
}

/// Returns the next text message. If the server closes the connection, the error is its reason.
async fn next_text(socket: &mut WebSocketStream<MaybeTlsStream<TcpStream>>) -> Result<String, String> {
    loop {
        match timeout(TIMEOUT, socket.next()).await.expect("timed out waiting for a message") {
            Some(Ok(Message::Text(text))) => return Ok(text.to_string()),
            Some(Ok(Message::Close(Some(frame)))) => return Err(frame.reason.to_string()),
            Some(Ok(Message::Close(None)) | Err(_)) | None => return Err(String::new()),
            Some(Ok(_)) => {}
        }
    }
}

/// Writes a self-signed certificate for `localhost` to `cert.pem`, and its key to `key.pem`.
pub fn certificate(folder: &Path) -> rcgen::Certificate {
    let certified = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
    std::fs::write(folder.join("cert.pem"), certified.cert.pem()).unwrap();
    std::fs::write(folder.join("key.pem"), certified.signing_key.serialize_pem()).unwrap();
    certified.cert
}
