//! Serves HTTP/1.1, with and without TLS.
//!
//! Clients that stay silent are disconnected: during the TLS handshake, before or within the headers of a request, and
//! while a response waits to be read. Websockets have their own timeouts.

use crate::{
    client_limit::{Client, ClientLimit},
    tls::Certificate,
    write_timeout::WriteTimeout,
};
use axum::{Router, extract::ConnectInfo, http::StatusCode, response::IntoResponse};
use hyper::{Request, body::Incoming, server::conn::http1, service::service_fn};
use hyper_util::rt::{TokioIo, TokioTimer};
use std::{pin::pin, sync::Arc, time::Duration};
use tokio::{
    io::{AsyncRead, AsyncWrite},
    net::{TcpListener, TcpStream},
    sync::watch,
    task::JoinSet,
    time::{sleep, timeout},
};
use tokio_rustls::TlsAcceptor;
use tower::ServiceExt;

/// How long a client may take for the TLS handshake, and then for the headers of each request.
const HEADER_TIMEOUT: Duration = Duration::from_secs(10);
/// The maximum size of a request's headers.
const HEADER_BYTES_MAX: usize = 16 * 1024;
/// How long requests may take to finish when the host stops.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(3);
/// How long to wait when the operating system has no file descriptors left for new connections.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// Serves connections until `stopping` is true. Then it accepts no more and finishes the requests in progress.
pub async fn serve(
    listener: TcpListener,
    certificate: Option<Arc<Certificate>>,
    router: Router,
    limit: ClientLimit,
    mut stopping: watch::Receiver<bool>,
) {
    let mut connections = JoinSet::new();
    loop {
        let accepted = tokio::select! {
            accepted = listener.accept() => accepted,
            Some(_) = connections.join_next() => continue,
            () = stopped(&mut stopping) => break,
        };
        match accepted {
            Ok((stream, peer)) => {
                let Some(client) = limit.connect(peer) else {
                    tracing::debug!("refused a connection from {peer}, which has too many");
                    continue;
                };
                // Without this, relayed packets would only be later.
                let _ = stream.set_nodelay(true);
                let tls = certificate.as_ref().map(|certificate| TlsAcceptor::from(certificate.config()));
                connections.spawn(serve_connection(stream, client, tls, router.clone(), stopping.clone()));
            }
            Err(error) => {
                tracing::warn!("can't accept a connection: {error}");
                sleep(ACCEPT_PAUSE).await;
            }
        }
    }
    drop(listener);
    let finish = async { while connections.join_next().await.is_some() {} };
    let _timed_out = timeout(SHUTDOWN_TIMEOUT, finish).await;
}

async fn serve_connection(
    stream: TcpStream,
    client: Client,
    tls: Option<TlsAcceptor>,
    router: Router,
    stopping: watch::Receiver<bool>,
) {
    let stream = WriteTimeout::new(stream);
    match tls {
        None => answer_requests(stream, client, router, stopping).await,
        Some(tls) => {
            if let Ok(Ok(stream)) = timeout(HEADER_TIMEOUT, tls.accept(stream)).await {
                answer_requests(stream, client, router, stopping).await;
            }
        }
    }
}

/// Returns when the connection ends or becomes a websocket.
async fn answer_requests(
    stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
    client: Client,
    router: Router,
    mut stopping: watch::Receiver<bool>,
) {
    let service = service_fn(move |mut request: Request<Incoming>| {
        let is_accepted = client.accepts(request.headers());
        request.extensions_mut().insert(ConnectInfo(client.peer));
        let router = router.clone();
        async move {
            if is_accepted { router.oneshot(request).await } else { Ok(StatusCode::TOO_MANY_REQUESTS.into_response()) }
        }
    });
    let mut http = http1::Builder::new();
    http.timer(TokioTimer::new()).header_read_timeout(HEADER_TIMEOUT).max_buf_size(HEADER_BYTES_MAX);
    let mut connection = pin!(http.serve_connection(TokioIo::new(stream), service).with_upgrades());
    let result = tokio::select! {
        result = connection.as_mut() => result,
        () = stopped(&mut stopping) => {
            connection.as_mut().graceful_shutdown();
            connection.await
        }
    };
    if let Err(error) = result {
        tracing::debug!("a connection ended: {error}");
    }
}

/// Resolves when the host stops.
async fn stopped(stopping: &mut watch::Receiver<bool>) {
    // An error means that the host was dropped.
    let _ = stopping.wait_for(|stopping| *stopping).await;
}
