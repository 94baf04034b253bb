//! Session descriptions from real WebRTC implementations, for tests.

use super::{candidate::Candidate, description::Description};

/// An offer by Chromium 156, with a TURN server.
pub const CHROMIUM_OFFER: &str = "\
v=0
o=- 5537097156325227418 2 IN IP4 127.0.0.1
s=-
t=0 0
a=group:BUNDLE 0
a=extmap-allow-mixed
a=msid-semantic: WMS
m=application 55238 UDP/DTLS/SCTP webrtc-datachannel
c=IN IP4 192.0.2.2
a=candidate:2464715096 1 udp 1677729535 192.0.2.2 34770 typ srflx raddr 0.0.0.0 rport 0 generation 0 network-cost 999
a=candidate:2292984043 1 udp 2113937151 5a6590e3-a72e-4435-8894-720ba63aa3c9.local 34770 typ host generation 0 network-cost 999
a=candidate:1137371403 1 udp 2113942271 e20a9db9-c875-4b34-bb09-76bd46221320.local 43313 typ host generation 0 network-cost 999
a=candidate:3060788524 1 udp 50339839 192.0.2.2 55238 typ relay raddr 192.0.2.2 rport 34770 generation 0 network-cost 999
a=ice-ufrag:8zSN
a=ice-pwd:5fG8nA+hfUv8F7rn37MChglq
a=ice-options:trickle
a=fingerprint:sha-256 9B:B1:D8:6A:63:F1:12:A0:0E:64:1A:2E:D3:18:AF:49:03:76:AB:69:A4:7C:0E:BC:6E:D4:EA:29:A9:7B:FC:7A
a=setup:actpass
a=mid:0
a=sctp-port:5000
a=max-message-size:262144
";

/// An answer by Firefox 153, with a TURN server.
pub const FIREFOX_ANSWER: &str = "\
v=0
o=mozilla...THIS_IS_SDPARTA-99.0 1909138819104044607 0 IN IP4 0.0.0.0
s=-
t=0 0
a=sendrecv
a=fingerprint:sha-256 45:54:A4:18:84:5C:56:1F:A1:D8:91:84:C0:90:03:6E:18:C3:64:87:D8:AF:1B:51:3E:8D:C3:B1:BC:48:82:18
a=group:BUNDLE 0
a=ice-options:trickle
a=msid-semantic:WMS *
m=application 57266 UDP/DTLS/SCTP webrtc-datachannel
c=IN IP4 192.0.2.2
a=candidate:0 1 UDP 2122187007 271bf7ea-36f0-4770-bd84-a67e219f8fdb.local 42738 typ host
a=candidate:3 1 UDP 2122252543 bb2f4c77-f18a-49bd-9fe4-a2beff4879cd.local 35381 typ host
a=candidate:4 1 TCP 2105458943 271bf7ea-36f0-4770-bd84-a67e219f8fdb.local 9 typ host tcptype active
a=candidate:5 1 TCP 2105524479 bb2f4c77-f18a-49bd-9fe4-a2beff4879cd.local 9 typ host tcptype active
a=candidate:1 1 UDP 1685987327 192.0.2.2 42738 typ srflx raddr 0.0.0.0 rport 0
a=candidate:2 1 UDP 92151807 192.0.2.2 57266 typ relay raddr 192.0.2.2 rport 57266
a=sendrecv
a=end-of-candidates
a=ice-pwd:7cc02607a3f41e2337eb8a94dc2c33c6
a=ice-ufrag:6373ac79
a=mid:0
a=setup:active
a=sctp-port:5000
a=max-message-size:1073741823
";

/// An offer by webrtc-rs 0.21.
pub const NATIVE_OFFER: &str = "\
v=0
o=- 6741157826110503798 399903121 IN IP4 0.0.0.0
s=-
t=0 0
a=fingerprint:sha-256 89:03:2D:29:D9:BF:01:BD:58:54:A3:7C:9A:E9:8A:82:88:37:B5:9A:BB:11:1A:E5:62:00:FC:78:3B:37:82:6D
a=extmap-allow-mixed
a=group:BUNDLE 0
m=application 9 UDP/DTLS/SCTP webrtc-datachannel
c=IN IP4 0.0.0.0
a=setup:actpass
a=mid:0
a=sendrecv
a=sctp-port:5000
a=max-message-size:65536
a=ice-ufrag:zduNXtQhMPQFDyGY
a=ice-pwd:dDvIuiowfqAHsJTEEjHABqTLcdavCKmu
";

/// A candidate from webrtc-rs 0.21, which sends them one by one.
pub const NATIVE_CANDIDATE: &str = r#"{"candidate":"candidate:2722046357 1 udp 2130706431 fd00::2 58613 typ host","sdpMid":"","sdpMLineIndex":0,"usernameFragment":null}"#;

/// Returns a description that a peer could send.
pub fn description() -> Description {
    Description::parse(CHROMIUM_OFFER).expect("the sample is valid")
}

/// Returns a candidate that a peer could send.
pub fn candidate() -> Candidate {
    Candidate::parse("candidate:2722046357 1 udp 2130706431 fd00::2 58613 typ host").expect("the sample is valid")
}
