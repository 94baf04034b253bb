//! Two hosts with one bucket. `with-s3` starts its server.

use super::program::Running;
use crate::feeds::game::{Apps, Put};
use bevy_quorum::{prelude::*, saved::SaveStatus};
use std::time::Duration;

const FLAGS: [&str; 2] = ["--saves", "s3://rooms/below/a/prefix"];
const ROUNDS: u32 = 8;
const NUMBERS_PER_ROUND: u32 = 150;

#[test]
#[ignore = "needs the S3 server of `.ci/saves`"]
fn either_of_two_hosts_may_be_killed_while_rooms_save() {
    assert!(std::env::var("AWS_ENDPOINT").is_ok_and(|it| it.starts_with("http://127.0.0.1:")), "run `.ci/saves`");
    let mut hosts = [Running::start(&FLAGS), Running::start(&FLAGS)];
    let mut apps = Apps::default();
    let owners = [0, 1, 0].map(|first| {
        let owner = apps.enter_saved(Room::open(hosts[first].url()));
        apps.room(owner).invite_at(&hosts[1 - first].url()).unwrap();
        owner
    });
    let mut pictures = Vec::new();
    for round in 0..ROUNDS {
        let victim = &mut hosts[round as usize % 2];
        let stored = victim.metric("saved_bytes");
        let numbers = round * NUMBERS_PER_ROUND..(round + 1) * NUMBERS_PER_ROUND;
        for owner in owners {
            let picture = apps.room(owner).add_blob(vec![round as u8; 6_000_000], "png").unwrap();
            apps.room(owner).propose(&Put(numbers.start, Some(picture.clone()))).unwrap();
            apps.put(owner, numbers.start + 1..numbers.end);
            pictures.push(picture);
        }
        apps.until("an upload", |_| victim.metric("saved_bytes") != stored);
        apps.play_for(Duration::from_millis(5) * round);
        victim.kill();
        assert!(owners.iter().any(|owner| apps.get(*owner) == Some(&SaveStatus::Saving)));
        owners.into_iter().for_each(|owner| apps.shows(owner, SaveStatus::Saved));
        victim.restart(&FLAGS);
    }

    // Leaving would upload again whatever is missing.
    hosts.iter_mut().for_each(Running::kill);
    let links = owners.map(|owner| apps.invitation(owner));
    owners.into_iter().for_each(|owner| apps.exit(owner));
    hosts[1].restart(&FLAGS);
    for link in links {
        let newcomer = apps.enter_saved(Room::join(link));
        apps.sees(newcomer, 0..ROUNDS * NUMBERS_PER_ROUND);
        apps.until("the pictures", |apps| pictures.iter().all(|picture| apps.room(newcomer).has_blob(picture)));
    }
    assert_eq!(hosts[1].metric("saved_rooms"), 3);
}
