//! Writing to websockets whose clients may not read.

use axum::extract::ws::{CloseFrame, Message, WebSocket};
use futures::{SinkExt, stream};
use std::time::Duration;
use tokio::time::timeout;

/// How long the client may take to read a close frame and to answer it.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);

/// Why a message wasn't written.
pub(super) enum WriteError {
    /// The connection is closed.
    Gone,
    /// The client doesn't read.
    TimedOut,
}

pub(super) async fn write(socket: &mut WebSocket, message: Message, time: Duration) -> Result<(), WriteError> {
    write_all(socket, vec![message], time).await
}

/// Writes messages together, which takes far less time than one by one.
pub(super) async fn write_all(
    socket: &mut WebSocket,
    messages: Vec<Message>,
    time: Duration,
) -> Result<(), WriteError> {
    match timeout(time, socket.send_all(&mut stream::iter(messages.into_iter().map(Ok)))).await {
        Ok(Ok(())) => Ok(()),
        Ok(Err(_)) => Err(WriteError::Gone),
        Err(_) => Err(WriteError::TimedOut),
    }
}

/// Closes a connection with a reason.
pub(super) async fn close(socket: &mut WebSocket, frame: CloseFrame) {
    if write(socket, Message::Close(Some(frame)), CLOSE_TIMEOUT).await.is_ok() {
        // Closing a socket with unread input resets the connection, and the client could lose the reason.
        let drain = async { while let Some(Ok(_)) = socket.recv().await {} };
        let _timed_out = timeout(CLOSE_TIMEOUT, drain).await;
    }
}
