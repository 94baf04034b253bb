//! HTTP/1.1 over one connection that is kept open.

use super::{Body, FeedError, PATIENCE, time_for, unreachable, within};
use crate::link::net::{tcp, tls};
use bytes::Bytes;
use futures::{
    AsyncRead, AsyncWrite, FutureExt,
    future::{BoxFuture, Fuse},
    select_biased,
};
use http_body_util::{BodyExt, Full};
use hyper::{
    Method, Request, Uri,
    client::conn::http1::{SendRequest, handshake},
    header::{HOST, USER_AGENT},
};
use smol_hyper::rt::FuturesIo;
use std::pin::pin;

pub(crate) struct Client {
    url: String,
    idle: Option<Connection>,
}

struct Connection {
    sender: SendRequest<Full<Bytes>>,
    /// Reads and writes while it is polled.
    driver: Fuse<BoxFuture<'static, ()>>,
}

impl Client {
    pub fn new(url: String) -> Self {
        Self { url, idle: None }
    }

    /// Posts `body` to a path below the feed's address, or gets that path if there is none.
    pub async fn request(&mut self, path: &str, body: Option<Bytes>, bytes_max: usize) -> Result<Bytes, FeedError> {
        let uri: Uri = format!("{}/{path}", self.url).parse().map_err(unreachable)?;
        loop {
            let (mut connection, is_reused) = match self.idle.take() {
                Some(connection) => (connection, true),
                None => (within(PATIENCE, Connection::open(&uri)).await.map_err(unreachable)??, false),
            };
            match connection.exchange(&uri, body.clone(), bytes_max).await {
                Ok((status, body)) => {
                    self.idle = Some(connection);
                    return body.finish(status);
                }
                // Servers close idle connections.
                Err(FeedError::Unreachable) if is_reused => {}
                Err(error) => return Err(error),
            }
        }
    }
}

impl Connection {
    async fn open(uri: &Uri) -> Result<Self, FeedError> {
        let (host, is_secure) =
            (uri.host().unwrap_or_default().trim_matches(['[', ']']), uri.scheme_str() == Some("https"));
        let socket = tcp::connect(uri).await.map_err(unreachable)?;
        if !is_secure {
            return Self::over(socket).await;
        }
        match tls::connector().connect(host.to_owned().try_into().map_err(unreachable)?, socket).await {
            Ok(stream) => Self::over(stream).await,
            Err(error) if tls::certificate_problem(&error).is_some() => Err(FeedError::Certificate),
            Err(error) => Err(unreachable(error)),
        }
    }

    async fn over(stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static) -> Result<Self, FeedError> {
        let (sender, driver) = handshake(FuturesIo::new(stream)).await.map_err(unreachable)?;
        Ok(Self { sender, driver: driver.map(drop).boxed().fuse() })
    }

    async fn exchange(&mut self, uri: &Uri, body: Option<Bytes>, bytes_max: usize) -> Result<(u16, Body), FeedError> {
        let (method, body) = body.map_or((Method::GET, Bytes::new()), |body| (Method::POST, body));
        let (limit, host) = (time_for(body.len()), uri.authority().map_or("", |it| it.as_str()));
        let request = Request::builder()
            .method(method)
            .uri(uri.path())
            .header(HOST, host)
            .header(USER_AGENT, tcp::USER_AGENT)
            .body(Full::new(body));
        let Self { sender, driver } = self;
        let work = async {
            within(PATIENCE, sender.ready()).await?.map_err(unreachable)?;
            let mut response =
                within(limit, sender.send_request(request.map_err(unreachable)?)).await?.map_err(unreachable)?;
            let mut body = Body::new(bytes_max);
            while let Some(frame) = within(PATIENCE, response.frame()).await? {
                body.add(&frame.map_err(unreachable)?.into_data().unwrap_or_default())?;
            }
            Ok((response.status().as_u16(), body))
        };
        let mut work = pin!(work.fuse());
        select_biased! {
            () = &mut *driver => work.await,
            result = work => result,
        }
    }
}
