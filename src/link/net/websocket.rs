//! A websocket for native programs and browsers.

#[cfg(not(target_arch = "wasm32"))]
mod platform {
    use super::{Message, close_error};
    use crate::link::{
        LinkError,
        net::{tcp, tls},
    };
    use async_tungstenite::{
        WebSocketReceiver, WebSocketSender,
        smol::{ConnectStream, client_async_tls_with_connector_and_config},
        tungstenite::{self, Error, client::IntoClientRequest, http::HeaderValue, protocol::WebSocketConfig},
    };
    use futures::StreamExt;

    /// The largest message accepted from a server, in bytes.
    const MESSAGE_BYTES_MAX: usize = 256 * 1024;
    /// The size of the buffer for reading. The default takes 128 KiB for each socket.
    const BUFFER_BYTES: usize = 16 * 1024;

    pub struct Writer(WebSocketSender<ConnectStream>);

    pub struct Reader {
        server: String,
        stream: WebSocketReceiver<ConnectStream>,
    }

    /// Connects to `url`. Errors name `server` instead.
    pub async fn connect(url: &str, server: &str, reached: impl Fn()) -> Result<(Writer, Reader), LinkError> {
        let connected = async {
            let mut request = url.into_client_request()?;
            let is_secure = request.uri().scheme_str() == Some("wss");
            request.headers_mut().insert("user-agent", HeaderValue::from_static(tcp::USER_AGENT));
            let socket = tcp::connect(request.uri()).await?;
            reached();
            let config = WebSocketConfig::default()
                .read_buffer_size(BUFFER_BYTES)
                .max_message_size(Some(MESSAGE_BYTES_MAX))
                .max_frame_size(Some(MESSAGE_BYTES_MAX));
            client_async_tls_with_connector_and_config(request, socket, is_secure.then(tls::connector), Some(config))
                .await
        };
        let (socket, _) = connected.await.map_err(|error| link_error(server, error))?;
        let (sink, stream) = socket.split();
        Ok((Writer(sink), Reader { server: server.to_owned(), stream }))
    }

    impl Writer {
        /// Returns whether the connection is still open.
        pub async fn send(&mut self, message: Message) -> bool {
            let message = match message {
                Message::Text(text) => tungstenite::Message::Text(text.into()),
                Message::Binary(bytes) => tungstenite::Message::Binary(bytes.into()),
                Message::Ping => tungstenite::Message::Ping(Default::default()),
            };
            self.0.send(message).await.is_ok()
        }
    }

    impl Reader {
        /// Returns the next message. Cancel safe.
        pub async fn next(&mut self) -> Result<Message, LinkError> {
            use tungstenite::Message::{Binary, Close, Text};
            match self.stream.next().await {
                Some(Ok(Text(text))) => Ok(Message::Text(text.to_string())),
                Some(Ok(Binary(bytes))) => Ok(Message::Binary(bytes.into())),
                Some(Ok(Close(Some(frame)))) => Err(close_error(&self.server, frame.code.into(), &frame.reason)),
                Some(Ok(Close(None)) | Err(_)) | None => Err(LinkError::Gone { url: self.server.clone() }),
                Some(Ok(_)) => Ok(Message::Ping),
            }
        }
    }

    fn link_error(server: &str, error: Error) -> LinkError {
        let url = server.to_owned();
        match error {
            Error::Io(error) if error.get_ref().is_some_and(|it| it.is::<tcp::ProxyError>()) => {
                LinkError::Proxy { url, reason: error.to_string() }
            }
            Error::Io(error) => match tls::certificate_problem(&error) {
                Some(reason) => LinkError::Certificate { url, reason },
                None => LinkError::Unreachable { url, kind: error.kind() },
            },
            Error::Http(response) => LinkError::NotSignaling { url, status: response.status().as_u16() },
            Error::Url(_) | Error::HttpFormat(_) => LinkError::BadAddress { url },
            _ => LinkError::Garbled { url },
        }
    }
}

#[cfg(target_arch = "wasm32")]
mod platform {
    use super::{Message, close_error};
    use crate::link::LinkError;
    use futures::{
        SinkExt, StreamExt,
        future::{Either, select},
        stream::{SplitSink, SplitStream},
    };
    use futures_timer::Delay;
    use pharos::{Events, Filter, Observable};
    use std::{io::ErrorKind, time::Duration};
    use ws_stream_wasm::{WsErr, WsEvent, WsMessage, WsMeta, WsStream};

    /// How long the browser may take to report why a connection closed.
    const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);

    pub struct Writer(SplitSink<WsStream, WsMessage>);

    pub struct Reader {
        server: String,
        stream: SplitStream<WsStream>,
        close_events: Events<WsEvent>,
    }

    /// Connects to `url`. Errors name `server` instead.
    pub async fn connect(url: &str, server: &str, reached: impl Fn()) -> Result<(Writer, Reader), LinkError> {
        let server = server.to_owned();
        let (mut meta, socket) = match WsMeta::connect(url, None).await {
            Ok(connected) => connected,
            Err(_) if url.starts_with("ws://") && is_https_page() => return Err(LinkError::Insecure { url: server }),
            Err(WsErr::InvalidUrl { .. }) => return Err(LinkError::BadAddress { url: server }),
            // Browsers don't reveal the reason.
            Err(_) => return Err(LinkError::Unreachable { url: server, kind: ErrorKind::NotConnected }),
        };
        reached();
        let close_events = meta.observe(Filter::Pointer(WsEvent::is_closed).into());
        let close_events = close_events.expect("the observers of a socket are never closed");
        let (sink, stream) = socket.split();
        Ok((Writer(sink), Reader { server, stream, close_events }))
    }

    fn is_https_page() -> bool {
        web_sys::window().is_some_and(|window| window.location().protocol().is_ok_and(|protocol| protocol == "https:"))
    }

    impl Writer {
        /// Returns whether the connection is still open. Skips pings, for which browsers have no API.
        pub async fn send(&mut self, message: Message) -> bool {
            match message {
                Message::Text(text) => self.0.send(WsMessage::Text(text)).await.is_ok(),
                Message::Binary(bytes) => self.0.send(WsMessage::Binary(bytes)).await.is_ok(),
                Message::Ping => true,
            }
        }
    }

    impl Reader {
        /// Returns the next message. Cancel safe.
        pub async fn next(&mut self) -> Result<Message, LinkError> {
            match self.stream.next().await {
                Some(WsMessage::Text(text)) => Ok(Message::Text(text)),
                Some(WsMessage::Binary(bytes)) => Ok(Message::Binary(bytes)),
                None => match select(self.close_events.next(), Delay::new(CLOSE_TIMEOUT)).await {
                    Either::Left((Some(WsEvent::Closed(event)), _)) => {
                        Err(close_error(&self.server, event.code, &event.reason))
                    }
                    _ => Err(LinkError::Gone { url: self.server.clone() }),
                },
            }
        }
    }
}

use crate::link::{
    LinkError,
    services::{ADDRESS_BYTES, is_droppable},
    timing::SERVER_TIMEOUT,
};
use futures::{
    StreamExt,
    channel::mpsc::{UnboundedReceiver, UnboundedSender, unbounded},
    future::{Either, poll_immediate, select},
};
use futures_timer::Delay;
use std::{
    convert::Infallible,
    future::poll_fn,
    pin::pin,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    task::Poll,
};

/// The number of waiting bytes from which on unreliable packets are dropped. Sessions limit the others.
const BACKLOG_BYTES_MAX: usize = 256 * 1024;
/// The number of messages after which the thread's other sockets get a turn.
const BURST_MAX: usize = 32;

/// The two ends of the queue before a socket, each with the number of its bytes.
pub struct Outbox(UnboundedSender<Message>, Arc<AtomicUsize>);
pub struct Queue(UnboundedReceiver<Message>, Arc<AtomicUsize>);

impl Outbox {
    pub fn new() -> (Self, Queue) {
        let ((sender, receiver), bytes) = (unbounded(), Arc::default());
        (Self(sender, Arc::clone(&bytes)), Queue(receiver, bytes))
    }

    pub fn send(&self, message: Message) {
        let may_drop = matches!(&message, Message::Binary(it) if it.get(ADDRESS_BYTES..).is_some_and(is_droppable));
        if !may_drop || self.1.load(Ordering::Relaxed) < BACKLOG_BYTES_MAX {
            self.1.fetch_add(message.bytes(), Ordering::Relaxed);
            let _ = self.0.unbounded_send(message);
        }
    }
}

pub enum Progress {
    Reached,
    Opened,
    Received(Message),
}

/// Exchanges messages with a server until the connection ends.
pub async fn run(
    server: &str,
    path: &str,
    mut queue: Queue,
    report: impl Fn(Progress),
) -> Result<Infallible, LinkError> {
    let (mut writer, mut reader) =
        platform::connect(&format!("{server}{path}"), server, || report(Progress::Reached)).await?;
    report(Progress::Opened);
    // Reading goes on while a write waits, because the server may be waiting to write, too.
    let read = pin!(async {
        loop {
            for _ in 0..BURST_MAX {
                report(Progress::Received(reader.next().await?));
            }
            poll_fn(|context| Poll::Ready(context.waker().clone())).await.wake();
            futures::pending!();
        }
    });
    let write = pin!(async {
        while let Some(message) = queue.0.next().await {
            queue.1.fetch_sub(message.bytes(), Ordering::Relaxed);
            let mut write = pin!(writer.send(message));
            // Most writes are done at once, without a timer.
            let is_written = match poll_immediate(&mut write).await {
                Some(is_written) => is_written,
                None => matches!(select(write, Delay::new(SERVER_TIMEOUT)).await, Either::Left((true, _))),
            };
            if !is_written {
                break;
            }
        }
        Err(LinkError::Gone { url: server.to_owned() })
    });
    select(read, write).await.factor_first().0
}

/// A message to or from a server.
#[derive(Debug, PartialEq)]
pub enum Message {
    Text(String),
    Binary(Vec<u8>),
    /// A ping or its answer.
    Ping,
}

impl Message {
    pub fn bytes(&self) -> usize {
        match self {
            Self::Text(text) => text.len(),
            Self::Binary(bytes) => bytes.len(),
            Self::Ping => 0,
        }
    }
}

/// The maximum number of characters that are shown of a server's explanation.
const REASON_CHARS_MAX: usize = 160;

/// The close codes whose reasons players see, by their names in the RFC 6455 registry.
const POLICY_VIOLATION: u16 = 1008;
const TRY_AGAIN_LATER: u16 = 1013;

/// Returns the error for a connection closed by the server. The reason is at most 123 bytes long (RFC 6455, section
/// 5.5).
fn close_error(server: &str, code: u16, reason: &str) -> LinkError {
    let (url, reason) = (server.to_owned(), printable(reason));
    match code {
        TRY_AGAIN_LATER => LinkError::Full { url, reason },
        POLICY_VIOLATION if !reason.is_empty() => LinkError::Dismissed { url, reason },
        _ => LinkError::Gone { url },
    }
}

/// Makes a server's explanation safe to show.
pub fn printable(reason: &str) -> String {
    reason.chars().filter(|character| !character.is_control()).take(REASON_CHARS_MAX).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refusal_is_reported_with_its_reason() {
        let url = "wss://signal.example".to_owned();
        let full = LinkError::Full { url: url.clone(), reason: "no place[31m".into() };
        assert_eq!(close_error(&url, 1013, "no place\x1b[31m\n"), full);
        assert_eq!(close_error(&url, 1008, "no\n"), LinkError::Dismissed { url: url.clone(), reason: "no".into() });
        assert_eq!(close_error(&url, 1001, "the server is shutting down"), LinkError::Gone { url });
    }
}
