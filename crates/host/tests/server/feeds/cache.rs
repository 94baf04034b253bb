//! A proxy in front of a host that misbehaves on request.

use axum::{
    Router,
    body::Bytes,
    extract::State,
    http::{Method, StatusCode, Uri},
};
use std::{
    net::SocketAddr,
    sync::{Arc, Mutex},
};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{TcpListener, TcpStream},
};

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Fault {
    None,
    FlipsBit,
    RepeatsHead,
    /// Answers with a genuine part that wasn't asked for.
    SwapsPart,
    Hangs,
    SendsTooMuch,
}

pub struct Cache {
    host: SocketAddr,
    pub url: String,
    pub fault: Mutex<Fault>,
    /// The paths and the bodies of all downloads.
    pub seen: Mutex<Vec<(String, Vec<u8>)>>,
}

impl Cache {
    pub async fn start(host: SocketAddr) -> Arc<Self> {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("ws://{}", listener.local_addr().unwrap());
        let cache = Arc::new(Self { host, url, fault: Mutex::new(Fault::None), seen: Mutex::default() });
        tokio::spawn(axum::serve(listener, Router::new().fallback(answer).with_state(cache.clone())).into_future());
        cache
    }

    pub fn first(&self, kind: &str) -> (String, Vec<u8>) {
        self.seen.lock().unwrap().iter().find(|(path, _)| path.contains(kind)).unwrap().clone()
    }
}

async fn answer(State(cache): State<Arc<Cache>>, method: Method, uri: Uri, body: Bytes) -> (StatusCode, Vec<u8>) {
    let (status, mut body) = send(cache.host, &method, uri.path(), &body).await;
    if method != Method::GET || status != StatusCode::OK || body.is_empty() {
        return (status, body);
    }
    cache.seen.lock().unwrap().push((uri.path().to_owned(), body.clone()));
    let fault = *cache.fault.lock().unwrap();
    match fault {
        Fault::FlipsBit => *body.last_mut().unwrap() ^= 1,
        Fault::RepeatsHead => body = cache.first("/head/").1,
        Fault::SwapsPart if uri.path().contains("/part/") => body = cache.first("/part/").1,
        Fault::Hangs => std::future::pending().await,
        Fault::SendsTooMuch => body = vec![0; 2 << 20],
        Fault::None | Fault::SwapsPart => {}
    }
    (status, body)
}

pub async fn send(host: SocketAddr, method: &Method, path: &str, body: &[u8]) -> (StatusCode, Vec<u8>) {
    let (mut stream, mut response) = (TcpStream::connect(host).await.unwrap(), Vec::new());
    let head = format!("{method} {path} HTTP/1.0\r\nContent-Length: {}\r\n\r\n", body.len());
    stream.write_all(&[head.as_bytes(), body].concat()).await.unwrap();
    stream.read_to_end(&mut response).await.unwrap();
    let body = response.split_off(response.windows(4).position(|four| four == b"\r\n\r\n").unwrap() + 4);
    (StatusCode::from_bytes(&response[9..12]).unwrap(), body)
}
