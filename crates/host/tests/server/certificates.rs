//! What native peers make of the host's certificate.

use crate::support::{TIMEOUT, certificate, host};
use bevy_quorum::{
    link::{
        Link, LinkError, LinkEvent, Rendezvous,
        matchbox::{MatchboxConfig, MatchboxLink},
    },
    raft::NodeId,
    wire::Secret,
};
use std::time::{Duration, Instant};

/// Names the server for the second test, which runs in a process of its own because authorities are loaded once.
const URL_VARIABLE: &str = "QUORUM_TEST_URL";

async fn connect(url: String) -> Rendezvous {
    let config = MatchboxConfig::new(NodeId(1), [url], "room", Secret::random()).without_ice_servers();
    let (mut link, start) = (MatchboxLink::new(config).unwrap(), Instant::now());
    loop {
        match link.poll() {
            Some(LinkEvent::Rendezvous(state)) if state != Rendezvous::Connecting => return state,
            _ => tokio::time::sleep(Duration::from_millis(5)).await,
        }
        assert!(start.elapsed() < TIMEOUT);
    }
}

#[tokio::test]
async fn a_certificate_is_refused_with_a_reason_unless_the_machine_trusts_it() {
    if let Ok(url) = std::env::var(URL_VARIABLE) {
        return assert_eq!(connect(url).await, Rendezvous::Connected);
    }
    let folder = tempfile::tempdir().unwrap();
    certificate(folder.path());
    let files = ["cert.pem", "key.pem"].map(|name| folder.path().join(name));
    let host = host(|args| args.tls = Some(files.to_vec())).await;
    let url = format!("wss://localhost:{}", host.address().port());
    let refused = connect(url.clone()).await;
    assert!(matches!(refused, Rendezvous::Lost(LinkError::Certificate { .. })), "{refused:?}");

    let mut again = tokio::process::Command::new(std::env::current_exe().unwrap());
    let output =
        again.arg("certificates::").env(URL_VARIABLE, url).env("SSL_CERT_FILE", &files[0]).output().await.unwrap();
    let report = String::from_utf8_lossy(&output.stdout);
    assert!(report.contains("1 passed"), "{report}");
    host.stop().await;
}
