//! A game's own transport: the example over TCP.

use crate::{console::Console, program::program};
use bevy_quorum::{
    link::{Transport, TransportEvent},
    playtest::check_transport,
};
use bevy_quorum_examples::tcp::transport as tcp;
use std::{
    net::{TcpListener, TcpStream},
    panic::catch_unwind,
    process::Command,
    task::Waker,
    time::Duration,
};
use tcp::Tcp;

fn pair() -> (Tcp, Tcp) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    (
        Tcp::new(vec![TcpStream::connect(listener.local_addr().unwrap()).unwrap()], None),
        Tcp::new(vec![], Some(listener)),
    )
}

#[test]
fn tcp_passes_the_checks() {
    let (one, other) = pair();
    check_transport(one, other, Duration::from_secs(60));
}

#[test]
fn the_checks_name_what_a_transport_does_wrong() {
    struct Faulty(Tcp, &'static str);
    impl Transport for Faulty {
        fn poll(&mut self, waker: &Waker) -> Option<TransportEvent> {
            self.0.poll(if self.1 == "wake" { Waker::noop() } else { waker })
        }

        fn send(&mut self, peer: u64, packet: &[u8], is_reliable: bool) {
            let pieces = packet.chunks(if self.1 == "whole" { 8_000 } else { usize::MAX });
            pieces.filter(|_| is_reliable || self.1 != "unreliable").for_each(|it| self.0.send(peer, it, is_reliable));
        }
    }
    for fault in ["wake", "whole", "unreliable"] {
        let check = |(one, other)| check_transport(Faulty(one, fault), Faulty(other, fault), Duration::from_secs(5));
        let panic = catch_unwind(|| check(pair())).unwrap_err();
        let text =
            panic.downcast_ref::<String>().map_or_else(|| *panic.downcast_ref::<&str>().unwrap(), String::as_str);
        // The other end may give up first on one that sleeps.
        assert!(text.contains(fault) || (fault == "wake" && text.ends_with("packet arrived")), "{fault}: {text}");
    }
}

#[test]
fn two_guests_of_one_player_commit_commands_and_reach_each_other() {
    let first = Console::start(&mut Command::new(program("tcp")));
    let command = first.after("cargo run --example tcp ").replace('\'', "");
    assert!(command.starts_with("quorum:#"), "{command}");
    for guest in &[(); 2].map(|()| Console::start(Command::new(program("tcp")).args(command.split(' ')))) {
        guest.after("through the game's transport");
        guest.after("through another member");
    }
}
