//! Sends requests to the first of a link's servers that saves rooms.

use super::{
    Keys, SavingError,
    protocol::{ANSWER_BYTES_MAX, GREETING, Outcome, Response, Route},
};
use crate::{
    feed::{FeedError, http::Client},
    link::net::is_public_page,
    wire::{self, NO_SERVER},
};
use bytes::Bytes;

/// The way to a host. A party has its own.
pub(crate) trait Connection {
    async fn request(&mut self, keys: &Keys, route: Route, body: Bytes) -> Result<Bytes, SavingError>;
}

#[derive(Default)]
pub(super) struct Http {
    /// The address that has answered last, with its open connection.
    last: Option<(String, Client)>,
}

impl Connection for Http {
    async fn request(&mut self, keys: &Keys, route: Route, body: Bytes) -> Result<Bytes, SavingError> {
        let mut addresses = addresses(keys);
        addresses.sort_by_key(|address| self.last.as_ref().is_none_or(|(last, _)| last != address));
        let mut failure = SavingError::NotOffered;
        for address in addresses {
            let open = self.last.take().filter(|(last, _)| *last == address);
            let mut client = open.map_or_else(|| Client::new(address.clone()), |(_, client)| client);
            match send(&mut client, route, body.clone()).await {
                Ok(answer) if !has_failed_storage(&answer) => {
                    self.last = Some((address, client));
                    return Ok(answer);
                }
                Err(SavingError::NotOffered) => {}
                // A link's other servers may be of any kind, so the failure of a host says more.
                Err(SavingError::Intercepted) if failure != SavingError::NotOffered => {}
                Ok(_) => failure = SavingError::Storage,
                Err(error) => failure = error,
            }
        }
        Err(failure)
    }
}

fn addresses(keys: &Keys) -> Vec<String> {
    // A browser would ask its user before a page from the internet may reach the local network.
    let is_usable =
        |server: &&str| *server != NO_SERVER && !(is_public_page() && wire::is_private_host(wire::host_of(server)));
    let address =
        |server: &str| format!("{}/saves/{}", server.replacen("ws", "http", 1).trim_end_matches('/'), keys.name);
    keys.invitation.signaling_servers().filter(is_usable).map(address).collect()
}

/// Returns an answer that begins with the greeting. A host gives its own errors in such an answer, so all others are a proxy's.
async fn send(client: &mut Client, route: Route, body: Bytes) -> Result<Bytes, SavingError> {
    let answer = client.request(route.word(), Some(body), ANSWER_BYTES_MAX).await;
    Err(match answer {
        Ok(bytes) if bytes.starts_with(GREETING) => return Ok(bytes),
        Ok(bytes) if bytes.is_empty() => SavingError::NotOffered,
        // An earlier host without pages answers every unknown path with its one page.
        Ok(_) | Err(FeedError::Missing | FeedError::Status(405)) => identify(client).await,
        Err(FeedError::Status(413)) => SavingError::ProxyLimit,
        Err(FeedError::Status(429)) => SavingError::Busy,
        Err(FeedError::Status(_) | FeedError::NoSpace | FeedError::Forged) => {
            tracing::debug!("something other than a host has answered: {:?}", answer.map(|page| page.len()));
            SavingError::Intercepted
        }
        Err(FeedError::Certificate) => SavingError::Certificate,
        Err(_) => SavingError::Unreachable,
    })
}

/// Finds out why a server doesn't know a route. A host from before orders had tickets answers this one.
async fn identify(client: &mut Client) -> SavingError {
    match client.request("heads", None, ANSWER_BYTES_MAX).await {
        Ok(bytes) if bytes.starts_with(b"bevy_quorum saves 1\n") => SavingError::HostOutdated,
        Ok(bytes) if bytes.is_empty() => SavingError::NotOffered,
        _ => SavingError::Intercepted,
    }
}

fn has_failed_storage(answer: &[u8]) -> bool {
    let response = answer.strip_prefix(GREETING).and_then(wire::decode_prefix::<Response<()>>);
    response.is_some_and(|response| matches!(response.outcome, Outcome::Refused(SavingError::Storage)))
}
