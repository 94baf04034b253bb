//! The settings for pages, health, metrics, and TLS.

use crate::support::{Peer, certificate, folder, get, host, start};
use bevy_quorum_host::ice::credential;
use serde_json::json;
use std::time::{SystemTime, UNIX_EPOCH};

#[tokio::test]
async fn by_default_pages_use_the_host_that_they_come_from() {
    let host = host(|_| {}).await;
    let config = get(host.address(), "/config.json").await;
    assert_eq!((config.header("content-type"), config.header("cache-control")), ("application/json", "no-store"));
    assert_eq!(config.json(), json!({ "rendezvous": [], "ice_servers": [] }));
    host.stop().await;
}

#[tokio::test]
async fn a_page_receives_a_temporary_credential() {
    let folder = folder(&[("secret", b"north\n")]);
    let host = host(|args| {
        args.rendezvous = vec!["wss://a.example".into(), "wss://b.example".into()];
        args.stun = vec!["stun:a.example:3478".into()];
        args.turn = vec!["turn:a.example:3478?transport=udp".into()];
        args.turn_secret_file = Some(folder.path().join("secret"));
        args.turn_lifetime_seconds = Some(600);
    })
    .await;
    let before = SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_secs();
    let config = get(host.address(), "/config.json").await.json();
    assert_eq!(config["rendezvous"], json!(["wss://a.example", "wss://b.example"]));
    assert_eq!(config["ice_servers"][0], json!({ "urls": ["stun:a.example:3478"] }));
    let turn = &config["ice_servers"][1];
    let username = turn["username"].as_str().unwrap();
    assert_eq!(turn["urls"], json!(["turn:a.example:3478?transport=udp"]));
    assert_eq!(turn["credential"], credential("north", username));
    let expiry: u64 = username.split_once(':').unwrap().0.parse().unwrap();
    assert!((before + 600..before + 600 + 60).contains(&expiry), "{username}");
    host.stop().await;
}

#[tokio::test]
async fn health_is_one_line_and_metrics_count_rooms_seats_and_signals() {
    let host = host(|_| {}).await;
    let mut first = Peer::join(host.address(), "a-c").await;
    let mut second = Peer::join(host.address(), "a-c").await;
    first.signal(second.id, "call").await;
    second.event().await;
    let health = get(host.address(), "/health").await;
    assert_eq!((health.status, health.text().lines().count()), (200, 1));
    assert_eq!(health.json(), json!({ "status": "ok" }));
    let metrics = get(host.address(), "/metrics").await;
    assert!(metrics.header("content-type").starts_with("application/openmetrics-text"));
    for line in ["quorum_host_rooms 1\n", "quorum_host_seats 2\n", "quorum_host_signals_total 1\n"] {
        assert!(metrics.text().contains(line), "{}", metrics.text());
    }
    host.stop().await;
}

#[tokio::test]
async fn an_admin_address_has_health_and_metrics_to_itself() {
    let host = host(|args| args.admin = Some(([127, 0, 0, 1], 0).into())).await;
    let admin = host.admin_url().unwrap();
    let admin = admin.trim_start_matches("http://").trim_end_matches('/').parse().unwrap();
    for path in ["/health", "/metrics"] {
        assert_eq!(get(admin, path).await.status, 200, "{path}");
        // A host without pages serves the page about invitations at every other path.
        assert_eq!(get(host.address(), path).await.header("content-type"), "text/html; charset=utf-8", "{path}");
    }
    assert_eq!(get(admin, "/config.json").await.status, 404);
    host.stop().await;
}

#[tokio::test]
async fn the_certificate_can_be_reloaded() {
    let folder = tempfile::tempdir().unwrap();
    let first = certificate(folder.path());
    let files = vec![folder.path().join("cert.pem"), folder.path().join("key.pem")];
    let host = host(|args| args.tls = Some(files)).await;
    assert!(host.url().starts_with("https://"));
    assert!(accepts_certificate(&host, &first).await);
    std::fs::write(folder.path().join("cert.pem"), "nonsense").unwrap();
    assert!(host.reload().is_err());
    assert!(accepts_certificate(&host, &first).await, "an invalid certificate doesn't replace the old one");
    let second = certificate(folder.path());
    host.reload().unwrap();
    assert!(!accepts_certificate(&host, &first).await);
    assert!(accepts_certificate(&host, &second).await);
    host.stop().await;
}

/// Returns whether a client that trusts only this certificate can connect.
async fn accepts_certificate(host: &bevy_quorum_host::Host, certificate: &rcgen::Certificate) -> bool {
    use std::sync::Arc;
    use tokio_rustls::{
        TlsConnector,
        rustls::{ClientConfig, RootCertStore, crypto::ring},
    };

    let mut roots = RootCertStore::empty();
    roots.add(certificate.der().clone()).unwrap();
    #[allow(deprecated, reason = "rustls prefers a provider with post-quantum algorithms, but WebRTC brings ring")]
    let config = ClientConfig::builder_with_provider(Arc::new(ring::default_provider()));
    let config =
        config.with_safe_default_protocol_versions().unwrap().with_root_certificates(roots).with_no_client_auth();
    let stream = tokio::net::TcpStream::connect(host.address()).await.unwrap();
    let name = "localhost".try_into().unwrap();
    match TlsConnector::from(Arc::new(config)).connect(name, stream).await {
        Ok(stream) => crate::support::request(stream, "/config.json", "").await.status == 200,
        Err(_) => false,
    }
}

#[tokio::test]
async fn the_error_about_an_invalid_certificate_names_both_files() {
    let folder = folder(&[("cert.pem", b"nonsense"), ("key.pem", b"nonsense")]);
    let files = vec![folder.path().join("cert.pem"), folder.path().join("key.pem")];
    let error = start(|args| args.tls = Some(files)).await.err().unwrap().to_string();
    assert!(error.contains("cert.pem") && error.contains("key.pem") && error.contains("PEM"), "{error}");
}

#[tokio::test]
async fn the_error_about_an_address_in_use_names_the_flag() {
    let first = host(|_| {}).await;
    let address = first.address();
    let error = start(|args| args.listen = Some(address)).await.err().unwrap().to_string();
    assert!(error.contains("--listen") && error.contains(&address.to_string()), "{error}");
    let error = start(|args| args.admin = Some(address)).await.err().unwrap().to_string();
    assert!(error.contains("--admin"), "{error}");
    first.stop().await;
}
