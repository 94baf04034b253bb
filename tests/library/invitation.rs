//! The text form of invitations, and how damaged links are reported.

use arbtest::{arbitrary, arbtest};
use bevy_quorum::{
    raft::Permission,
    wire::{ClusterId, Invitation, InvitationError, Secret},
};

fn invitation() -> Invitation {
    let mut invitation =
        Invitation::new(["ws://192.168.1.2:3536", "wss://signal.example/board"], Permission::Editor).unwrap();
    invitation.cluster = ClusterId(std::array::from_fn(|i| i as u8));
    invitation.meeting = Secret::from_bytes(std::array::from_fn(|i| 0x40 + i as u8));
    invitation.secret = Secret::from_bytes(std::array::from_fn(|i| 0x80 + i as u8));
    invitation.epoch = 300;
    invitation
}

/// Returns the value from the line `name value` in the golden file.
fn golden(name: &str) -> String {
    let lines = include_str!("../../src/golden/invitation.txt").lines();
    let found = lines.filter_map(|line| line.split_once(' ')).find(|(key, _)| *key == name);
    found.map(|(_, value)| value.to_owned()).unwrap_or_default()
}

fn parse(text: &str) -> Result<Invitation, InvitationError> {
    text.parse()
}

// People keep their links, so these vectors stay, whatever the protocol version is.
#[test]
fn the_link_and_the_keys_derived_from_it_are_stable() {
    let editors = invitation();
    let viewers = editors.clone().with_permission(Permission::Viewer).unwrap();
    let hex = |key: [u8; 32]| key.iter().map(|byte| format!("{byte:02x}")).collect::<String>();
    assert_eq!(editors.to_string(), golden("editors"));
    assert_eq!(viewers.to_string(), golden("viewers"));
    assert_eq!(editors.room_name(), golden("room"));
    assert_eq!(hex(editors.keys().editor), golden("editor-key"));
    assert_eq!(hex(editors.keys().viewer), golden("viewer-key"));
    assert_eq!(parse(&golden("editors")), Ok(editors));
    assert_eq!(parse(&golden("viewers")), Ok(viewers));
}

#[test]
fn a_link_is_recognised_among_quotes_brackets_and_line_breaks() {
    let link = invitation().to_string();
    let fragment = link.split_once('#').unwrap().1;
    let (start, end) = link.split_at(60);
    for text in [
        format!("  {link}\n"),
        format!("\"{link}\""),
        format!("'{link}'"),
        format!("<{link}>."),
        format!("({link}),"),
        format!("„{link}“"),
        format!("{start}\n   {end}"),
        fragment.to_owned(),
        format!("#{fragment}"),
    ] {
        assert_eq!(parse(&text), Ok(invitation()), "{text}");
    }
}

#[test]
fn a_truncated_link_is_reported_as_cut_off() {
    let link = invitation().to_string();
    let start = link.find('#').unwrap() + 1;
    for end in start..link.len() {
        assert_eq!(parse(&link[..end]), Err(InvitationError::CutOff), "{}", &link[..end]);
    }
}

#[test]
fn a_mistyped_link_is_reported_as_cut_off() {
    let link = invitation().to_string();
    for index in link.find("q6.").unwrap() + 3..link.len() {
        let other = if &link[index..=index] == "A" { "B" } else { "A" };
        let mut changed = link.clone();
        changed.replace_range(index..=index, other);
        assert_eq!(parse(&changed), Err(InvitationError::CutOff), "letter {index}");
    }
}

#[test]
fn other_texts_are_not_invitations() {
    let endless = "q".repeat(100_000);
    for text in [
        "",
        " ",
        "#",
        "hello",
        "http://192.168.1.2:3536",
        "https://example.com/#top",
        "x1.AAAA",
        "q.AAAA",
        "q1",
        "q99999.AAAA",
        "q-1.AAAA",
        endless.as_str(),
    ] {
        assert_eq!(parse(text), Err(InvitationError::NotAnInvitation), "{text:.20}");
    }
}

#[test]
fn a_link_of_another_version_is_refused_and_both_versions_are_named() {
    let link = invitation().to_string().replace("#q6.", "#q3.");
    assert_eq!(parse(&link), Err(InvitationError::OtherVersion { found: 3, expected: 6 }));
    let message = parse(&link).unwrap_err().to_string();
    assert!(message.contains("version 3") && message.contains("version 6"), "{message}");
}

#[test]
fn invalid_settings_are_refused() {
    let none: [&str; 0] = [];
    assert_eq!(Invitation::new(none, Permission::Editor), Err(InvitationError::NoRendezvous));
    assert_eq!(
        Invitation::new(["ws://a"; 5], Permission::Editor),
        Err(InvitationError::TooManyRendezvous { count: 5, limit: 4 })
    );
    assert_eq!(
        Invitation::new(["signal.example"], Permission::Editor),
        Err(InvitationError::BadRendezvous { address: "signal.example".into() })
    );
    assert_eq!(Invitation::new(["ws://a"], Permission::Owner), Err(InvitationError::OwnerByLink));
}

#[test]
fn editors_and_viewers_meet_but_have_different_secrets() {
    let editors = invitation();
    let viewers = editors.clone().with_permission(Permission::Viewer).unwrap();
    assert_eq!((viewers.room_name(), viewers.signal_key()), (editors.room_name(), editors.signal_key()));
    assert_eq!(viewers.keys(), editors.keys(), "they recognise one another");
    assert_ne!(viewers.secret, editors.secret);
    assert_eq!(viewers.clone().with_permission(Permission::Viewer).as_ref(), Ok(&viewers));
    assert_eq!(viewers.with_permission(Permission::Editor), Err(InvitationError::OnlyViewing));
}

#[test]
fn a_changed_signaling_server_leads_to_the_same_room() {
    let moved = invitation().with_rendezvous(["wss://elsewhere.example"]).unwrap();
    assert!(moved.to_string().starts_with("https://elsewhere.example/#q6."));
    assert_eq!(moved.room_name(), invitation().room_name());
}

#[test]
fn rooms_have_different_names_and_secrets_stay_out_of_logs() {
    let (one, other) = (invitation(), Invitation::new(["ws://a"], Permission::Editor).unwrap());
    assert_ne!(one.room_name(), other.room_name());
    assert!(one.room_name().bytes().all(|byte| byte.is_ascii_alphanumeric()) && one.room_name().len() <= 64);
    assert!(format!("{one:?}").contains("Secret(…)"));
}

#[test]
fn every_invitation_is_parsed_from_its_own_link() {
    arbtest(|u| {
        let hosts = ["127.0.0.1:3536", "[::1]:80", "signal.example", "a/b/c"];
        let schemes = ["ws", "wss"];
        let count = u.int_in_range(1..=4)?;
        let addresses = (0..count)
            .map(|_| Ok(format!("{}://{}", u.choose(&schemes)?, u.choose(&hosts)?)))
            .collect::<arbitrary::Result<Vec<_>>>()?;
        let permission = *u.choose(&[Permission::Editor, Permission::Viewer])?;
        let mut invitation = Invitation::new(addresses, permission).unwrap();
        invitation.epoch = u.arbitrary()?;
        invitation.cluster = ClusterId(u.arbitrary()?);
        invitation.secret = Secret::from_bytes(u.arbitrary()?);
        assert_eq!(parse(&invitation.to_string()), Ok(invitation));
        Ok(())
    })
    .budget_ms(300);
}

#[test]
fn the_parser_never_panics() {
    let link = invitation().to_string();
    arbtest(|u| {
        let mut bytes = if u.arbitrary()? { link.clone().into_bytes() } else { u.arbitrary()? };
        for _ in 0..u.int_in_range(0..=4)? {
            let index = u.choose_index(bytes.len().max(1))?;
            bytes.splice(index.min(bytes.len())..index.min(bytes.len()), u.bytes(1)?.iter().copied());
        }
        let _ = parse(&String::from_utf8_lossy(&bytes));
        Ok(())
    })
    .budget_ms(300);
}
