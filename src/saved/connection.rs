//! Sends requests to the first of a link's servers that saves rooms.

use super::{
    Keys, SavingError,
    protocol::{ANSWER_BYTES_MAX, GREETING, Route},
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
            let body = (route != Route::Heads).then(|| body.clone());
            match translate(route, client.request(route.word(), body, ANSWER_BYTES_MAX).await) {
                Err(SavingError::NotOffered) => {}
                Err(error @ (SavingError::Unreachable | SavingError::Certificate | SavingError::Storage)) => {
                    failure = error
                }
                answer => {
                    self.last = Some((address, client));
                    return answer;
                }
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

fn translate(route: Route, answer: Result<Bytes, FeedError>) -> Result<Bytes, SavingError> {
    Err(match answer {
        Ok(bytes) if bytes.starts_with(GREETING) => return Ok(bytes),
        Ok(_) | Err(FeedError::Missing | FeedError::Status(405)) => SavingError::NotOffered,
        // A host never refuses to list, so this is another kind of server.
        Err(FeedError::Status(300..429)) if route == Route::Heads => SavingError::NotOffered,
        Err(FeedError::Status(status)) => SavingError::from_http_status(status),
        Err(FeedError::NoSpace) => SavingError::HostFull,
        Err(FeedError::Certificate) => SavingError::Certificate,
        Err(FeedError::Forged) => SavingError::Damaged,
        Err(_) => SavingError::Unreachable,
    })
}
