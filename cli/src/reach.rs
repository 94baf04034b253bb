//! A playtest's link, and whom it reaches.

use crate::Failure;
use axum::http::Uri;
use bevy_quorum::{raft::Permission, signaling::reachable_ip, wire::Invitation};
use qrcode::{EcLevel, QrCode, render::unicode::Dense1x2};
use std::{
    fmt,
    net::{IpAddr, SocketAddr},
};

pub struct Reach {
    /// The host's address on this network.
    local: SocketAddr,
    /// Its other addresses, if it listens on all.
    others: Vec<IpAddr>,
    public: Option<String>,
    pub invitation: Invitation,
}

impl Reach {
    pub fn new(listening: SocketAddr, public: Option<String>) -> Result<Self, Failure> {
        let local = SocketAddr::new(reachable_ip(listening.ip()), listening.port());
        let servers = public.iter().map(|url| url.replacen("http", "ws", 1)).chain([format!("ws://{local}")]);
        let all = if_addrs::get_if_addrs().unwrap_or_default().into_iter().map(|interface| interface.ip());
        let is_other =
            |ip: &IpAddr| listening.ip().is_unspecified() && ip.is_ipv4() && !ip.is_loopback() && *ip != local.ip();
        let others = all.filter(is_other).collect();
        Ok(Self { invitation: Invitation::new(servers, Permission::Editor)?, local, others, public })
    }

    pub fn local_link(&self) -> String {
        self.invitation.link_at(&format!("http://{}/", self.local))
    }

    fn audience(&self) -> String {
        let local = self.local;
        match &self.public {
            Some(url) => format!("This link reaches everybody who can open {url}, if that leads to {local}."),
            None if local.ip().is_loopback() => {
                "This link works only on this computer. For others, connect to a network and leave out --listen.".into()
            }
            None => format!(
                "This link reaches phones and computers on your own network, if your firewall lets port {} in.\n\
                 Friends elsewhere need a tunnel or a forwarded port that leads to {local}.\n\
                 Set that up, and pass its address as --public-url.",
                local.port()
            ),
        }
    }
}

impl fmt::Display for Reach {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let site = self.public.clone().unwrap_or_else(|| format!("http://{}", self.local));
        let link = self.invitation.link_at(&format!("{site}/"));
        let code = QrCode::with_error_correction_level(&link, EcLevel::L).expect("a link fits into a QR code");
        // Cameras expect black on white, whatever the terminal's colours are.
        code.render::<Dense1x2>().build().lines().try_for_each(|line| writeln!(f, "\x1b[30;107m{line}\x1b[0m"))?;
        writeln!(f, "\nLink: {link}\n\n{}\n", self.audience())?;
        if self.public.is_none() && !self.others.is_empty() {
            let options = Vec::from_iter(self.others.iter().map(|ip| format!("--listen {ip}:{}", self.local.port())));
            writeln!(f, "If phones can't open it, for example because of a VPN, try {}.\n", options.join(" or "))?;
        }
        writeln!(f, "Instead of the link, people can open {site} and type the code.")?;
        write!(f, "That appears here once `PlaytestPlugin` has opened the room in your window.")
    }
}

/// Reads the value of `--public-url`.
pub fn origin(text: &str) -> Result<String, &'static str> {
    let origin = text.trim_end_matches('/').to_lowercase();
    let is_plain = |uri: Uri| matches!(uri.scheme_str(), Some("http" | "https")) && uri.path() == "/";
    let is_origin = origin.parse().is_ok_and(is_plain) && !origin.contains(['?', '#', '@']);
    is_origin.then_some(origin).ok_or("write it like https://tunnel.example or http://203.0.113.7:8080, without a path")
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn the_text_says_whom_the_link_reaches() {
        for (listening, public, link, audience) in [
            ("127.0.0.1:80", None, "http://127.0.0.1:80/#", "only on this computer"),
            ("10.0.0.2:81", None, "http://10.0.0.2:81/#", "Friends elsewhere need"),
            ("127.0.0.1:82", origin("HTTPS://a.example/").ok(), "https://a.example/#", "leads to 127.0.0.1:82"),
        ] {
            let text = Reach::new(listening.parse().unwrap(), public).unwrap().to_string();
            assert!(text.contains(link) && text.contains(audience), "{text}");
        }
        assert!(["a.example", "ws://a", "http://a/b", "http://a#b", ""].iter().all(|it| origin(it).is_err()));
    }
}
