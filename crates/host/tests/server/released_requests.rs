//! The host serves the programs of `b3dbea96`: it gives their recorded requests the answers that they got then.
//!
//! Those programs refuse an answer with further bytes, so a new field needs a new route.

use crate::{
    released_program::Program,
    support::{HttpResponse, TIMEOUT, folder, send},
};
use base64::{Engine, prelude::BASE64_STANDARD};
use futures::{SinkExt, StreamExt};
use serde::Deserialize;
use serde_json::{Value, json};
use std::{fs, net::SocketAddr};
use tokio::{net::TcpStream, time::timeout};
use tokio_tungstenite::{MaybeTlsStream, WebSocketStream, connect_async, tungstenite::Message};

/// The receipt for a feed's upload begins with the random id of the host's store.
const STORE_ID_BYTES: usize = 9;

/// A request and its answer. Both bodies are in Base64.
#[derive(Deserialize)]
struct Exchange {
    request_line: String,
    headers: Vec<String>,
    body: String,
    status: u16,
    answer: String,
}

impl Exchange {
    async fn repeat(&self, address: SocketAddr) -> HttpResponse {
        let head = format!("{}\r\n{}\r\nConnection: close\r\n\r\n", self.request_line, self.headers.join("\r\n"));
        let request = [head.into_bytes(), BASE64_STANDARD.decode(&self.body).unwrap()].concat();
        send(TcpStream::connect(address).await.unwrap(), &request).await
    }
}

async fn assert_answers_as_recorded(flags: &[&str], file: &str) {
    let path = format!("{}/../../tests/releases/stores/b3dbea96/{file}", env!("CARGO_MANIFEST_DIR"));
    let exchanges: Vec<Exchange> = serde_json::from_slice(&fs::read(path).unwrap()).unwrap();
    let mut host = Program::start(flags, &[]);
    let address = host.address("serving").await;
    for (number, exchange) in exchanges.iter().enumerate() {
        let request = format!("request {number}, {}", exchange.request_line);
        let response = exchange.repeat(address).await;
        assert_eq!(response.status, exchange.status, "{request}");
        // Pages on other sites can't read the answer without this.
        assert_eq!(response.header("access-control-allow-origin"), "*", "{request}");
        // Programs read only the status of a refusal.
        if exchange.status == 200 {
            let random_bytes = if exchange.request_line.contains("/upload ") { STORE_ID_BYTES } else { 0 };
            let answer = BASE64_STANDARD.decode(&exchange.answer).unwrap();
            assert_eq!(response.body[random_bytes..], answer[random_bytes..], "{request}");
        }
    }
}

#[tokio::test]
async fn a_room_is_saved_loaded_renewed_and_deleted() {
    let folder = folder(&[("token", b"open sesame\n")]);
    let saves = format!("--saves={}", folder.path().join("saves").display());
    let token = format!("--saves-token-file={}", folder.path().join("token").display());
    assert_answers_as_recorded(&[&saves, &token], "saves-requests.json").await;
}

#[tokio::test]
async fn a_broadcast_is_uploaded_and_watched() {
    assert_answers_as_recorded(&["--feeds", "1"], "feed-requests.json").await;
}

/// A websocket that has asked for the relay.
struct RelayClient {
    socket: WebSocketStream<MaybeTlsStream<TcpStream>>,
    /// The bytes of its id, with which each packet begins.
    address: [u8; 16],
}

impl RelayClient {
    async fn join(host: SocketAddr) -> Self {
        let (socket, _) = connect_async(format!("ws://{host}/room-c?services")).await.unwrap();
        let mut client = Self { socket, address: [0; 16] };
        assert_eq!(client.event().await["Services"]["relays"], json!(true));
        let id = client.event().await["IdAssigned"].as_str().unwrap().replace('-', "");
        client.address = u128::from_str_radix(&id, 16).unwrap().to_be_bytes();
        client
    }

    async fn message(&mut self) -> Message {
        timeout(TIMEOUT, self.socket.next()).await.expect("timed out waiting for a message").unwrap().unwrap()
    }

    async fn event(&mut self) -> Value {
        serde_json::from_slice(&self.message().await.into_data()).unwrap()
    }
}

#[tokio::test]
async fn the_relay_passes_a_packet_on_and_echoes_an_empty_one() {
    let mut host = Program::start(&[], &[]);
    let address = host.address("serving").await;
    let mut ada = RelayClient::join(address).await;
    let mut bob = RelayClient::join(address).await;
    assert!(ada.event().await["NewPeer"].is_string());

    let payload = b"\x01hello".as_slice();
    bob.socket.send(Message::binary([&ada.address, payload].concat())).await.unwrap();
    assert_eq!(ada.message().await, Message::binary([&bob.address, payload].concat()));
    ada.socket.send(Message::binary(Vec::new())).await.unwrap();
    assert_eq!(ada.message().await, Message::binary(Vec::new()));
}
