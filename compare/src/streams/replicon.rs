//! A server and its clients with bevy_replicon, which doesn't interpolate.

use super::{
    Contender, Setup,
    position::{self, Number, Position},
};
use bevy::{prelude::*, state::app::StatesPlugin, time::TimeUpdateStrategy};
use bevy_replicon::{prelude::*, test_app::ServerTestAppExt};

pub struct Game {
    server: App,
    clients: Vec<App>,
    bytes_sent: u64,
}

fn app(setup: Setup) -> App {
    let mut app = App::new();
    // The server sends changes after every update.
    app.add_plugins((MinimalPlugins, StatesPlugin, RepliconPlugins.set(ServerPlugin::new(PostUpdate))));
    app.insert_resource(TimeUpdateStrategy::ManualDuration(setup.frame())).add_systems(Update, position::fly);
    app.replicate::<Position>().replicate_once::<Number>().finish();
    app
}

impl Contender for Game {
    fn start(setup: Setup) -> Self {
        let (mut server, mut clients) = (app(setup), (0..setup.receivers).map(|_| app(setup)).collect::<Vec<_>>());
        clients.iter_mut().for_each(|client| server.connect_client(client));
        server.world_mut().spawn_batch((0..setup.entities).map(|number| (Replicated, position::entity(number))));
        Self { server, clients, bytes_sent: 0 }
    }

    fn update(&mut self) {
        self.server.update();
        let messages = self.server.world().resource::<ServerMessages>();
        self.bytes_sent += messages.iter_sent().map(|(_, _, message)| message.len() as u64).sum::<u64>();
        for client in &mut self.clients {
            let messages = client.world().resource::<ClientMessages>();
            self.bytes_sent += messages.iter_sent().map(|(_, message)| message.len() as u64).sum::<u64>();
            self.server.exchange_with_client(client);
            client.update();
        }
    }

    fn app(&mut self, number: usize) -> &mut App {
        number.checked_sub(1).map_or(&mut self.server, |client| &mut self.clients[client])
    }

    fn bytes_sent(&self) -> u64 {
        self.bytes_sent
    }
}
