//! A server and its clients with bevy_replicon.

use super::{Contender, values::Value};
use bevy::{prelude::*, state::app::StatesPlugin};
use bevy_replicon::{prelude::*, test_app::ServerTestAppExt};
use std::marker::PhantomData;

pub struct Game<T> {
    server: App,
    clients: Vec<App>,
    entities: Vec<Entity>,
    bytes_sent: u64,
    value: PhantomData<T>,
}

fn app<T: Value>() -> App {
    let mut app = App::new();
    // The server sends changes after every update.
    app.add_plugins((MinimalPlugins, StatesPlugin, RepliconPlugins.set(ServerPlugin::new(PostUpdate))));
    app.replicate::<T>().finish();
    app
}

impl<T: Value> Contender for Game<T> {
    fn start(peers: usize, entities: usize) -> Self {
        let mut server = app::<T>();
        let mut clients: Vec<App> = (0..peers).map(|_| app::<T>()).collect();
        clients.iter_mut().for_each(|client| server.connect_client(client));
        let entities =
            (0..entities).map(|entity| server.world_mut().spawn((Replicated, T::of(entity, 0))).id()).collect();
        let mut game = Self { server, clients, entities, bytes_sent: 0, value: PhantomData };
        game.update();
        game.settle();
        game
    }

    fn change_all(&mut self, frame: u64) {
        let world = self.server.world_mut();
        for (number, entity) in self.entities.iter().enumerate() {
            *world.get_mut::<T>(*entity).expect("entities stay") = T::of(number, frame);
        }
        self.update();
    }

    fn settle(&mut self) {
        (0..3).for_each(|_| self.update());
    }

    fn bytes_sent(&self) -> u64 {
        self.bytes_sent
    }

    fn check(&mut self, frame: u64) {
        let mut expected: Vec<_> =
            (0..self.entities.len()).map(|entity| format!("{:?}", T::of(entity, frame))).collect();
        expected.sort_unstable();
        for client in &mut self.clients {
            let world = client.world_mut();
            let mut values: Vec<_> = world.query::<&T>().iter(world).map(|value| format!("{value:?}")).collect();
            values.sort_unstable();
            assert!(values == expected, "a client of replicon misses changes");
        }
    }
}

impl<T: Value> Game<T> {
    /// Runs a frame of every app.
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
}
