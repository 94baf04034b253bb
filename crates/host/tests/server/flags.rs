//! The documented flags and config keys keep their meaning.
//!
//! People's scripts and config files contain these lines. Add to them, but don't change them.

use crate::support::folder;
use bevy_quorum::{raft::Permission, wire::Invitation};
use bevy_quorum_host::{Args, Settings, ice::Turn, saves::SaveArgs};
use clap::Parser;
use std::{fs, path::Path, time::Duration};

/// Reads the same settings from flags and from a config file. In both, `DIR` stands for a folder with these files.
fn read(flags: &str, config: &str, files: &[(&str, &[u8])]) -> [Settings; 2] {
    let folder = folder(files);
    let dir = folder.path().to_str().unwrap();
    fs::write(folder.path().join("host.toml"), config.replace("DIR/", &format!("{dir}/"))).unwrap();
    [flags, "--config DIR/host.toml"].map(|line| {
        let words = line.split_whitespace().map(|word| word.replace("DIR/", &format!("{dir}/")));
        let args = Args::try_parse_from(["host".to_owned()].into_iter().chain(words));
        Settings::from_args(args.unwrap_or_else(|error| panic!("{error}"))).unwrap()
    })
}

fn invitations() -> [Invitation; 2] {
    [(); 2].map(|()| Invitation::new(["ws://127.0.0.1:9"], Permission::Editor).unwrap())
}

fn assert_keeps(settings: &Settings, invitations: &[Invitation], data: &str) {
    let kept: Vec<_> = settings.keep.iter().map(|room| (room.invitation.to_string(), room.folder.clone())).collect();
    let expected = invitations.iter().map(|it| (it.to_string(), Path::new(data).join(it.cluster.to_string())));
    assert_eq!(kept, expected.collect::<Vec<_>>());
}

#[test]
fn the_defaults_stay() {
    for settings in read("", "", &[]) {
        assert_eq!((settings.listen.to_string().as_str(), settings.behind_proxy), ("127.0.0.1:8080", false));
        let limits = settings.limits;
        assert_eq!(
            (limits.connections, limits.connections_per_address, limits.connections_per_room),
            (50_000, 256, 128)
        );
        assert_eq!((limits.rooms, limits.signal_bytes, limits.signals_per_second), (20_000, 65_536, 50));
        assert_eq!((limits.idle.as_secs(), settings.http_connections_per_address), (90, 256));
    }
}

#[test]
fn addresses_and_files_can_be_set() {
    let flags = "--listen 0.0.0.0:1 --admin [::1]:2 --pages web --tls cert.pem key.pem \
                 --rendezvous wss://a.example --rendezvous wss://b.example";
    let config = r#"
        listen = "0.0.0.0:1"
        admin = "[::1]:2"
        pages = "web"
        tls = ["cert.pem", "key.pem"]
        rendezvous = ["wss://a.example", "wss://b.example"]"#;
    for settings in read(flags, config, &[]) {
        assert_eq!([settings.listen, settings.admin.unwrap()].map(|it| it.to_string()), ["0.0.0.0:1", "[::1]:2"]);
        assert_eq!(settings.pages, Some("web".into()));
        assert_eq!(settings.tls, Some(("cert.pem".into(), "key.pem".into())));
        assert_eq!(settings.rendezvous, ["wss://a.example", "wss://b.example"]);
    }
}

#[test]
fn behind_proxy_takes_an_optional_value() {
    for (flag, value) in [("--behind-proxy", true), ("--behind-proxy true", true), ("--behind-proxy=false", false)] {
        for settings in read(flag, &format!("behind_proxy = {value}"), &[]) {
            assert_eq!(settings.behind_proxy, value, "{flag}");
        }
    }
}

#[test]
fn the_limits_of_signaling_can_be_set() {
    let flags = "--connections-per-address 1 --seats-per-room 2 --rooms 3 --signal-bytes 4 --signals-per-second 5 \
                 --idle-seconds 6";
    let config = "
        connections_per_address = 1
        seats_per_room = 2
        rooms = 3
        signal_bytes = 4
        signals_per_second = 5
        idle_seconds = 6";
    for Settings { limits, .. } in read(flags, config, &[]) {
        assert_eq!((limits.connections_per_address, limits.connections_per_room, limits.rooms), (1, 2, 3));
        assert_eq!((limits.signal_bytes, limits.signals_per_second, limits.idle), (4, 5, Duration::from_secs(6)));
    }
}

#[test]
fn the_limits_and_origins_can_be_set() {
    let flags = "--connections 1 --http-connections-per-address 2 --origin https://a.example --origin http://b.example";
    let config = r#"
        connections = 1
        http_connections_per_address = 2
        origin = ["https://a.example", "http://b.example"]"#;
    for settings in read(flags, config, &[]) {
        assert_eq!((settings.limits.connections, settings.http_connections_per_address), (1, 2));
        assert_eq!(settings.origins, ["https://a.example", "http://b.example"]);
    }
}

#[test]
fn turn_servers_can_share_a_secret() {
    let flags = "--stun stun:a.example:3478 --stun stuns:b.example --turn turn:a.example:3478?transport=udp \
                 --turn turns:b.example --turn-secret-file DIR/secret --turn-lifetime-seconds 7";
    let config = r#"
        stun = ["stun:a.example:3478", "stuns:b.example"]
        turn = ["turn:a.example:3478?transport=udp", "turns:b.example"]
        turn_secret_file = 'DIR/secret'
        turn_lifetime_seconds = 7"#;
    for Settings { ice, .. } in read(flags, config, &[("secret", b"north\n")]) {
        assert_eq!(ice.stun, ["stun:a.example:3478", "stuns:b.example"]);
        let Some(Turn::Shared { urls, secret, lifetime }) = ice.turn else { panic!("{ice:?}") };
        assert_eq!(urls, ["turn:a.example:3478?transport=udp", "turns:b.example"]);
        assert_eq!((secret.as_str(), lifetime), ("north", Duration::from_secs(7)));
    }
}

#[test]
fn turn_servers_can_have_a_permanent_user() {
    let flags = "--turn turn:a.example --turn-username ada --turn-password-file DIR/password";
    let config = r#"
        turn = ["turn:a.example"]
        turn_username = "ada"
        turn_password_file = 'DIR/password'"#;
    for Settings { ice, .. } in read(flags, config, &[("password", b"lovelace\n")]) {
        let Some(Turn::Permanent { username, password, .. }) = ice.turn else { panic!("{ice:?}") };
        assert_eq!([username, password], ["ada", "lovelace"]);
    }
}

#[test]
fn keep_takes_links() {
    let invitations = invitations();
    let [one, two] = &invitations;
    for settings in read(&format!("--keep {one} --keep {two}"), &format!("keep = ['{one}', '{two}']"), &[]) {
        assert_keeps(&settings, &invitations, "rooms");
    }
    for settings in read("", "keep = []", &[]) {
        assert_keeps(&settings, &[], "rooms");
    }
}

#[test]
fn keep_takes_a_file() {
    let invitations = invitations();
    let links = format!("{}\n{}\n", invitations[0], invitations[1]);
    let config = "keep = 'DIR/links'\ndata = 'kept'";
    for settings in read("--keep DIR/links --data kept", config, &[("links", links.as_bytes())]) {
        assert_keeps(&settings, &invitations, "kept");
    }
}

#[test]
fn the_relay_the_feeds_and_the_stun_server_can_be_set() {
    let flags = "--stun-listen 127.0.0.1:1 --relay-connections 2 --relay-bytes-per-second 3 --relay-bytes-per-day 4 \
                 --feeds 5 --feed-bytes 6";
    let config = r#"
        stun_listen = "127.0.0.1:1"
        relay_connections = 2
        relay_bytes_per_second = 3
        relay_bytes_per_day = 4
        feeds = 5
        feed_bytes = 6"#;
    for Settings { stun_listen, relay, feeds, .. } in read(flags, config, &[]) {
        assert_eq!(stun_listen.unwrap().to_string(), "127.0.0.1:1");
        assert_eq!(relay.map(|it| (it.connections, it.bytes_per_second, it.bytes_per_day)), Some((2, 3, 4)));
        assert_eq!((feeds.feeds, feeds.bytes), (5, 6));
    }
}

#[test]
fn the_proxies_can_be_set() {
    for settings in read("--proxies 2", "proxies = 2", &[]) {
        assert_eq!(settings.trusted_proxies(), 2);
    }
}

#[test]
fn the_saved_rooms_can_be_set() {
    #[derive(Parser)]
    struct CommandLine {
        #[command(flatten)]
        saves: SaveArgs,
    }

    let flags = "host --saves s3://bucket/rooms --saves-bytes 1 --saves-room-bytes 2 --saves-bytes-per-day 3 \
                 --saves-rooms-per-day 4 --saves-days 5 --saves-token-file token";
    let config = r#"
        saves = "s3://bucket/rooms"
        saves_bytes = 1
        saves_room_bytes = 2
        saves_bytes_per_day = 3
        saves_rooms_per_day = 4
        saves_days = 5
        saves_token_file = "token""#;
    let folder = folder(&[("host.toml", config.as_bytes())]);
    let from_flags = CommandLine::try_parse_from(flags.split_whitespace()).unwrap().saves;
    let from_config = SaveArgs::default().or_from(Some(&folder.path().join("host.toml"))).unwrap();
    for saves in [from_flags, from_config] {
        assert_eq!(saves.saves, Some("s3://bucket/rooms".into()));
        let limits = [saves.saves_bytes, saves.saves_room_bytes, saves.saves_bytes_per_day, saves.saves_days];
        assert_eq!(limits.map(|limit| limit.unwrap().get()), [1, 2, 3, 5]);
        assert_eq!(saves.saves_rooms_per_day, Some(4));
        assert_eq!(saves.saves_token_file, Some("token".into()));
    }
}
