//! A running broadcast of a game that withholds its past.

use super::{game::Apps, open};
use bevy_app::App;
use bevy_ecs::prelude::*;
use bevy_quorum::{
    feed::{Event, Reader, WatchLink},
    prelude::*,
    state::Withhold,
};
use serde::{Deserialize, Serialize};

const SECRET: &str = "the answers";

/// Is gone as soon as it has been shown.
#[derive(Serialize, Deserialize, Portable)]
struct Flash(String);

fn withholding(app: &mut App) {
    app.add_command(|_: In<Decided<Flash>>| Ok(()));
    app.add_command(|_: In<Decided<bevy_quorum::state::Archived>>| Ok(()));
    app.add_command(|_: In<Decided<Withhold>>| Ok(()));
}

/// Returns all that a new watcher downloads.
async fn download(link: WatchLink) -> String {
    let (mut reader, mut bytes) = (Reader::new(link), Vec::new());
    loop {
        let Ok(news) = reader.next().await else { continue };
        for event in news.events {
            match event {
                Event::Command(applied) => bytes.extend(applied.command.body),
                Event::Restore(snapshot) => bytes.extend(&snapshot.state),
                _ => {}
            }
        }
        if news.applied >= news.commit {
            return String::from_utf8_lossy(&bytes).into_owned();
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_late_watcher_gets_only_the_present_and_an_early_one_keeps_what_it_has_seen() {
    let (_host, url, mut apps, _) = open(1).await;
    let ada = apps.start_with(Room::open(&url), withholding);
    apps.until("the room", |apps| apps.room(ada).is_caught_up());
    let link = apps.broadcast(ada, &url);
    let early = apps.start_with(Room::join(&link), withholding);
    apps.until("the watcher", |apps| apps.room(early).is_caught_up());
    apps.room(ada).propose(&Flash(SECRET.into())).unwrap();
    let has_kept = |apps: &Apps| {
        let parts = apps.room(early).withheld();
        parts.iter().flat_map(|part| part.commands()).any(|bytes| String::from_utf8_lossy(bytes).contains(SECRET))
    };
    apps.until("the cutoff", has_kept);
    apps.put(ada, 0..1);
    apps.sees(early, 0..1);
    let late = tokio::spawn(download(apps.audience(ada).link.clone()));
    apps.until("the download", |_| late.is_finished());
    let downloaded = late.await.unwrap();
    assert!(downloaded.contains("quorum:cutoff") && !downloaded.contains(SECRET));
}
