//! A proxy in front of the host gives answers of its own. It passes on no websockets, so players reach only the saved rooms.

use super::program::{Running, ask};
use crate::{
    feeds::game::{Apps, Put},
    support::folder,
};
use bevy_quorum::{
    prelude::*,
    saved::{SaveStatus, SavingError},
};
use sha1::{Digest, Sha1};
use std::{
    io::{self, BufRead, BufReader, Read, Write},
    net::{TcpListener, TcpStream},
    sync::{Arc, Mutex},
    thread,
};

#[derive(Clone, Copy)]
enum Rule {
    Pass,
    /// Answers everything with this status and a page.
    Answer(u16),
    /// Refuses bodies of more than a megabyte, as the default of nginx's `client_max_body_size` does.
    LimitSize,
    /// Knows only the routes of the protocol's first version, and answers others with this status.
    LackWatch(u16),
}

struct State {
    rule: Rule,
    /// The number of requests for saved rooms.
    requests: usize,
}

/// Returns its address for players.
fn start_proxy(host: &Running, rule: Rule) -> (String, Arc<Mutex<State>>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("ws://{}", listener.local_addr().unwrap());
    let state = Arc::new(Mutex::new(State { rule, requests: 0 }));
    let shared = state.clone();
    let address = host.address.clone();
    thread::spawn(move || listener.incoming().flatten().for_each(|stream| _ = serve(stream, &shared, &address)));
    (url, state)
}

fn serve(mut stream: TcpStream, state: &Mutex<State>, host: &str) -> io::Result<()> {
    let mut reader = BufReader::new(&stream);
    let lines = Vec::from_iter(reader.by_ref().lines().map_while(Result::ok).take_while(|line| !line.is_empty()));
    let request = lines.first().ok_or(io::ErrorKind::UnexpectedEof)?.trim_end_matches(" HTTP/1.1");
    let length = lines.iter().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
    let mut body = vec![0; length.unwrap_or(0)];
    reader.read_exact(&mut body)?;
    let mut state = state.lock().unwrap();
    let is_for_saves = request.contains("/saves/");
    state.requests += usize::from(is_for_saves);
    let page = |status: u16| (status, b"<html>Something is wrong.</html>".to_vec());
    let (status, body) = match state.rule {
        _ if !is_for_saves => page(403),
        Rule::Answer(status) => page(status),
        Rule::LimitSize if body.len() > 1_000_000 => page(413),
        Rule::LackWatch(status) if request.ends_with("/watch") => page(status),
        Rule::LackWatch(_) if request.ends_with("/heads") => (200, b"bevy_quorum saves 1\n".to_vec()),
        _ => ask(host, request, "", &body),
    };
    write!(stream, "HTTP/1.1 {status} -\r\nconnection: close\r\ncontent-length: {}\r\n\r\n", body.len())?;
    stream.write_all(&body)
}

#[test]
fn a_room_that_begins_while_the_proxy_answers_is_saved_afterwards_and_a_newcomer_keeps_asking() {
    let folder = folder(&[]);
    let host = Running::start(&["--saves", folder.path().to_str().unwrap()]);
    for status in [200, 302, 403, 404] {
        let (url, proxy) = start_proxy(&host, Rule::Answer(status));
        let mut apps = Apps::default();
        let begin = |apps: &mut Apps, room: Room| {
            *proxy.lock().unwrap() = State { rule: Rule::Answer(status), requests: 0 };
            let who = apps.start(room.saved_if_new().without_local_discovery());
            apps.until("the proxy's answers", |_| proxy.lock().unwrap().requests >= 2);
            proxy.lock().unwrap().rule = Rule::Pass;
            apps.shows(who, SaveStatus::Saved);
            who
        };
        let ada = begin(&mut apps, Room::open(url));
        let link = apps.save_and_leave(ada, 0..3);
        let bob = begin(&mut apps, Room::join(link));
        apps.sees(bob, 0..3);
    }
}

#[test]
fn a_proxys_answer_is_not_taken_for_the_hosts() {
    let folder = folder(&[]);
    let host = Running::start(&["--saves", folder.path().to_str().unwrap()]);
    let (url, proxy) = start_proxy(&host, Rule::Pass);
    let mut apps = Apps::default();
    let ada = apps.enter_saved(Room::open(url));
    apps.shows(ada, SaveStatus::Saved);
    for (rule, error) in [
        (Rule::Answer(500), SavingError::Intercepted),
        (Rule::Answer(502), SavingError::Unreachable),
        (Rule::Answer(429), SavingError::Busy),
        (Rule::LackWatch(200), SavingError::HostOutdated),
        (Rule::Answer(403), SavingError::Intercepted),
        (Rule::LackWatch(404), SavingError::HostOutdated),
    ] {
        proxy.lock().unwrap().rule = rule;
        apps.shows(ada, SaveStatus::Unchecked(error));
    }

    proxy.lock().unwrap().rule = Rule::LimitSize;
    let noise = Vec::from_iter((0..60_000_u32).flat_map(|number| Sha1::digest(number.to_le_bytes())));
    let picture = apps.room(ada).add_blob(noise, "png").unwrap();
    apps.room(ada).propose(&Put(0, Some(picture))).unwrap();
    apps.shows(ada, SaveStatus::Failed(SavingError::ProxyLimit));
}
