//! Where a node looks for others. No socket is opened.

use crate::{
    link::{
        LinkError, Plane, Rendezvous, ServerKind,
        meet::{Server, Servers},
        timing::Clock,
    },
    raft::{Dice, Moment},
    wire::{PUBLIC_NOSTR_RELAYS, nostr_address},
};

fn urls_at(servers: &mut Servers, seconds: u64) -> Vec<String> {
    servers.review(&mut Clock::new(Moment(seconds * 1_000_000_000)), true);
    servers.on(Plane::Consensus).map(|server| server.url.clone()).collect()
}

#[test]
fn a_lonely_node_adds_the_spare_relays_unless_its_own_were_chosen() {
    let (released, chosen) = (["wss://nos.lol", "wss://relay.damus.io"], ["wss://nos.lol", "wss://relay.example"]);
    for (relays, has_spares) in [(&PUBLIC_NOSTR_RELAYS[..4], true), (&released, true), (&chosen, false)] {
        let mut servers = Servers::default();
        servers.invite(&relays.iter().map(|url| nostr_address(url)).collect::<Vec<_>>());
        assert_eq!(urls_at(&mut servers, 0), relays);
        assert_eq!(
            urls_at(&mut servers, 10).last().map(String::as_str) == PUBLIC_NOSTR_RELAYS.last().copied(),
            has_spares
        );
    }
}

#[test]
fn a_busy_server_starts_no_search_and_a_dead_neighbour_takes_no_place() {
    let mut servers = Servers::default();
    servers.invite(&["first".into()]);
    urls_at(&mut servers, 0);
    servers.all.values_mut().for_each(|server| server.was_reached = true);
    servers.local.neighbours = ["a", "b", "c", "d", "e"].map(|url| vec![url.into()]).into();
    assert_eq!((urls_at(&mut servers, 20).join(" ").as_str(), servers.searches), ("first a b c", false));
    servers
        .all
        .values_mut()
        .take(4)
        .for_each(|it| it.status = Rendezvous::Lost(LinkError::Gone { url: it.url.clone() }));
    assert_eq!((urls_at(&mut servers, 21).join(" ").as_str(), servers.searches), ("first a b c d", true));
}

#[test]
fn a_relay_that_was_left_stays_so_when_its_socket_ends() {
    let mut relay = Server::new(Plane::Consensus, String::new(), ServerKind::Nostr);
    relay.leave();
    relay.lose(Moment::ZERO, LinkError::Gone { url: String::new() }, &mut Dice::new(1));
    assert!(!relay.connects(&mut Clock::new(Moment(u64::MAX / 2)), true));
}
