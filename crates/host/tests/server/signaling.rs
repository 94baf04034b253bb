//! The host's signaling server: its settings, metrics and shutdown. `tests/library/signaling` tests the server
//! itself.

use crate::support::{Peer, get, host};
use matchbox_protocol::PeerEvent::{NewPeer, PeerLeft, Signal};

const ADDRESS_FULL: &str = "too many connections from your address";

#[tokio::test]
async fn peers_exchange_signals_through_the_host() {
    let host = host(|_| {}).await;
    let mut first = Peer::join(host.address(), "room-c").await;
    let mut second = Peer::join(host.address(), "some/where/room-c").await;
    assert_eq!(first.event().await, NewPeer(second.id));
    first.signal(second.id, "call").await;
    assert_eq!(second.event().await, Signal { sender: first.id, data: "call".into() });
    let left = second.id;
    drop(second);
    assert_eq!(first.event().await, PeerLeft(left));
    host.stop().await;
}

#[tokio::test]
async fn refused_peers_learn_the_reason_and_are_counted() {
    let host = host(|args| (args.seats_per_room, args.rooms) = (Some(1), Some(2))).await;
    let _first = Peer::join(host.address(), "a-c").await;
    let _second = Peer::join(host.address(), "b-c").await;
    let long = "a".repeat(200);
    for (room, reason) in
        [("a-c", "this room is full"), ("c-c", "this server has too many rooms"), (&long, "404 Not Found")]
    {
        assert_eq!(Peer::try_join(host.address(), room, "").await.err().as_deref(), Some(reason), "{room}");
    }
    let metrics = get(host.address(), "/metrics").await.text();
    for reason in ["Seats", "Rooms", "Name"] {
        assert!(metrics.contains(&format!("refused_total{{reason=\"{reason}\"}} 1")), "{metrics}");
    }
    host.stop().await;
}

#[tokio::test]
async fn behind_a_proxy_the_limit_counts_forwarded_addresses() {
    let host = host(|args| (args.connections_per_address, args.behind_proxy) = (Some(1), Some(true))).await;
    let mut first = Peer::try_join(host.address(), "a-c", "203.0.113.7").await.unwrap();
    for forwarded_for in ["203.0.113.7", "203.0.113.9, 203.0.113.7"] {
        let refused = Peer::try_join(host.address(), "b-c", forwarded_for).await;
        assert_eq!(refused.err().as_deref(), Some(ADDRESS_FULL), "{forwarded_for}");
    }
    let second = Peer::try_join(host.address(), "a-c", "203.0.113.8").await.unwrap();
    assert_eq!(first.event().await, NewPeer(second.id));
    host.stop().await;
}

#[tokio::test]
async fn behind_two_proxies_the_limit_counts_what_the_outer_one_saw() {
    let host = host(|args| (args.connections_per_address, args.proxies) = (Some(1), 2.try_into().ok())).await;
    let _first = Peer::try_join(host.address(), "a-c", "203.0.113.7, 192.0.2.1").await.unwrap();
    let _second = Peer::try_join(host.address(), "a-c", "203.0.113.8, 192.0.2.1").await.unwrap();
    let refused = Peer::try_join(host.address(), "b-c", "203.0.113.9, 203.0.113.7, 192.0.2.2").await;
    assert_eq!(refused.err().as_deref(), Some(ADDRESS_FULL));
    host.stop().await;
}

#[tokio::test]
async fn without_a_proxy_clients_cannot_choose_their_address() {
    let host = host(|args| args.connections_per_address = Some(1)).await;
    let _first = Peer::try_join(host.address(), "a-c", "203.0.113.7").await.unwrap();
    assert_eq!(Peer::try_join(host.address(), "b-c", "203.0.113.8").await.err().as_deref(), Some(ADDRESS_FULL));
    host.stop().await;
}

#[tokio::test]
async fn other_websites_can_use_only_a_public_host() {
    const REFUSED: Option<&str> = Some("this server doesn't accept this web page");
    let (own, other, browser) = ("https://board.example", "https://other.example", "203.0.113.7");
    let error = async |host: &bevy_quorum_host::Host, forwarded_for: &str, origin: &str| {
        Peer::from_page(host.address(), "a-c", forwarded_for, origin).await.err()
    };
    let local = host(|_| {}).await;
    assert_eq!(error(&local, "", local.url().trim_end_matches('/')).await, None);
    assert_eq!(error(&local, "", own).await.as_deref(), REFUSED);
    local.stop().await;

    // The host doesn't know its public name, because proxies usually replace the header `Host`.
    let public = host(|args| args.behind_proxy = Some(true)).await;
    assert_eq!(error(&public, browser, own).await, None);
    assert_eq!(error(&public, "", own).await.as_deref(), REFUSED, "the browser is on the host's machine");
    public.stop().await;

    let strict = host(|args| (args.behind_proxy, args.origin) = (Some(true), vec![own.into()])).await;
    assert_eq!(error(&strict, browser, own).await, None);
    assert_eq!(error(&strict, browser, other).await.as_deref(), REFUSED);
    let metrics = get(strict.address(), "/metrics").await.text();
    assert!(metrics.contains("refused_total{reason=\"Origin\"} 1"), "{metrics}");
    strict.stop().await;
}

#[tokio::test]
async fn the_flags_limit_signals() {
    let host = host(|args| (args.signal_bytes, args.signals_per_second) = (Some(200), Some(1))).await;
    let mut large = Peer::join(host.address(), "a-c").await;
    large.signal(large.id, "x".repeat(200)).await;
    assert!(large.close_reason().await.contains("too large"));
    let mut frequent = Peer::join(host.address(), "a-c").await;
    for _ in 0..30 {
        frequent.send("\"KeepAlive\"").await;
    }
    assert!(frequent.close_reason().await.contains("too many"));
    host.stop().await;
}

#[tokio::test]
async fn a_silent_peer_is_removed() {
    let host = host(|args| args.idle_seconds = Some(1)).await;
    // The client library answers pings only while it reads.
    let silent = Peer::join(host.address(), "a-c").await;
    let mut alive = Peer::join(host.address(), "a-c").await;
    assert_eq!(alive.event().await, PeerLeft(silent.id));
    drop(silent);
    host.stop().await;
}

#[tokio::test]
async fn a_host_that_stops_tells_its_peers() {
    let host = host(|_| {}).await;
    let mut peer = Peer::join(host.address(), "a-c").await;
    let address = host.address();
    let (reason, ()) = tokio::join!(peer.close_reason(), host.stop());
    assert!(reason.contains("shutting down"), "{reason}");
    assert!(tokio::net::TcpStream::connect(address).await.is_err());
}
