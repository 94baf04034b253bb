//! A server and its clients with lightyear. Their links are raw: without encryption, and without sockets.

use super::{
    Contender, RATE, Setup,
    position::{self, Number, Position},
};
use bevy::{prelude::*, state::app::StatesPlugin, time::TimeUpdateStrategy};
use lightyear::{
    link::recv_payload_from_bytes,
    prelude::{
        client::{ClientPlugins, RawClient},
        server::{RawServer, ServerPlugins},
        *,
    },
};
use std::{
    net::{Ipv4Addr, SocketAddr},
    time::Duration,
};

pub struct Game {
    server: App,
    /// Each with its link, and the server's link to it.
    clients: Vec<(App, Entity, Entity)>,
    bytes_sent: u64,
}

fn app(setup: Setup, side: impl PluginGroup) -> App {
    let mut app = App::new();
    app.add_plugins((MinimalPlugins, StatesPlugin, side));
    app.insert_resource(TimeUpdateStrategy::ManualDuration(setup.frame()));
    app.insert_resource(ReplicationMetadata::new(Duration::from_secs(1) / RATE))
        .add_systems(FixedUpdate, position::fly);
    app.component::<Position>().replicate().add_interpolation_with(|from, to, part| Position(from.0.lerp(to.0, part)));
    app.component::<Number>().replicate_once();
    app.finish();
    app.cleanup();
    app
}

/// Moves the packets from one link to another. Returns their size.
fn carry(from: (&mut App, Entity), to: (&mut App, Entity)) -> u64 {
    let [mut from, mut to] = [from, to].map(|(app, link)| app.world_mut().get_mut::<Link>(link).expect("links stay"));
    from.send.drain().fold(0, |bytes, packet| {
        let size = packet.len() as u64;
        to.recv.push_raw(recv_payload_from_bytes(packet));
        bytes + size
    })
}

impl Contender for Game {
    fn start(setup: Setup) -> Self {
        let tick_duration = setup.frame();
        let mut server = app(setup, ServerPlugins { tick_duration });
        let listener = server.world_mut().spawn(RawServer).insert(Linked).id();
        let connect = |number: usize| {
            // The address is only the client's name.
            let address = SocketAddr::from((Ipv4Addr::LOCALHOST, 1 + number as u16));
            let link = (LinkOf { endpoint: listener }, Link::default(), PeerAddr(address), ReplicationSender);
            let mut client = app(setup, ClientPlugins { tick_duration });
            let own =
                client.world_mut().spawn((RawClient, LocalAddr(address), ReplicationReceiver)).insert(Linked).id();
            (client, own, server.world_mut().spawn(link).insert(Linked).id())
        };
        let clients = (0..setup.receivers).map(connect).collect();
        let mut game = Self { server, clients, bytes_sent: 0 };
        // Their clocks have to meet first.
        (0..3 * setup.frames_per_second()).for_each(|_| game.update());
        for number in 0..setup.entities {
            let targets =
                (Replicate::to_clients(NetworkTarget::All), InterpolationTarget::to_clients(NetworkTarget::All));
            game.server.world_mut().spawn((targets, position::entity(number)));
        }
        game
    }

    fn update(&mut self) {
        self.server.update();
        for (client, own, at_server) in &mut self.clients {
            self.bytes_sent += carry((&mut self.server, *at_server), (client, *own));
            client.update();
            self.bytes_sent += carry((client, *own), (&mut self.server, *at_server));
        }
    }

    fn app(&mut self, number: usize) -> &mut App {
        number.checked_sub(1).map_or(&mut self.server, |client| &mut self.clients[client].0)
    }

    fn bytes_sent(&self) -> u64 {
        self.bytes_sent
    }
}
