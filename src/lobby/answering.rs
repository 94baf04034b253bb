//! Answers the guests who have typed a room's code.

use super::{
    LobbyError, Place,
    batches::{self, Batches},
    exchange::{Keeper, LIFETIME_SECONDS, Letter, Ticket, unix_time},
    place::Role,
    task::Reporter,
};
use crate::{
    link::{
        Rendezvous,
        budget::Budget,
        router::topic::{Heard, Topic},
    },
    raft::Moment,
    wire::is_local_address,
};
use matchbox_socket::PeerId;
use serde_json::json;
use std::{collections::BTreeSet, time::Duration};

/// Answers take time to compute. Knocks and proofs each have this budget.
const ANSWERS: Budget = Budget::new(100, Duration::from_secs(10));

struct Answering {
    keeper: Keeper,
    knocks: Budget,
    proofs: Budget,
    batches: Batches,
    /// The servers whose failures the log has.
    warned: BTreeSet<String>,
}

/// Answers until some time after the code has expired. Reports its ticket after each wrong guess.
pub async fn answer_guests(keeper: Keeper, place: Place, to: &Reporter<Ticket>) -> Result<(), LobbyError> {
    let mut ticket = keeper.ticket;
    let servers = place.open(&ticket.code.topic(), Role::Serves).await?;
    let seconds = ticket.expiry.saturating_sub(unix_time()).min(2 * LIFETIME_SECONDS) + LIFETIME_SECONDS;
    let mut answering =
        Answering { keeper, knocks: ANSWERS, proofs: ANSWERS, batches: Batches::new(), warned: BTreeSet::new() };
    let mut topic = ticket.code.meeting();
    topic.set_addresses(&servers.all());
    let run = topic.run(|topic, clock, heard| {
        if let Some(heard) = heard {
            answering.hear(clock.now, topic, heard);
        }
        while !topic.relays.usable().is_empty()
            && let Some(event) = answering.batches.pop(clock)
        {
            topic.relays.publish(clock.now, unix_time(), &event);
        }
        if ticket != answering.keeper.ticket {
            ticket = answering.keeper.ticket;
            to.report(Ok(ticket));
        }
        answering.warn(topic);
        clock.is_due(Moment::ZERO + Duration::from_secs(seconds)).then_some(Ok(()))
    });
    run.await
}

impl Answering {
    fn hear(&mut self, now: Moment, topic: &mut Topic, heard: Heard) -> Option<()> {
        match heard {
            Heard::Arrival(server, guest) => {
                topic.signal(server, guest, json!(self.answer(now, guest, Letter::Knock)?))
            }
            Heard::Signal(server, guest, data) => {
                let answer = self.answer(now, guest, serde_json::from_value(data).ok()?)?;
                topic.signal(server, guest, json!(answer));
            }
            Heard::Event(guest, event) => {
                let own = topic.relays.events.own;
                let (_, letter) = batches::read(&event).into_iter().find(|(to, _)| to.is_none_or(|to| to == own))?;
                let answer = self.answer(now, guest, letter)?;
                self.batches.push(now, guest, answer);
            }
            Heard::RelaysReady => {}
        }
        Some(())
    }

    fn answer(&mut self, now: Moment, guest: PeerId, letter: Letter) -> Option<Letter> {
        let budget = if letter == Letter::Knock { &mut self.knocks } else { &mut self.proofs };
        budget.take(now, 1).then(|| self.keeper.answer(unix_time(), guest, letter))?
    }

    /// On a local network, players' servers come and go.
    fn warn(&mut self, topic: &Topic) {
        for server in topic.servers() {
            if let Rendezvous::Lost(error) = &server.status
                && !is_local_address(&server.url)
                && self.warned.insert(server.url.clone())
            {
                tracing::warn!("the room's code doesn't work at one of its servers: {error}");
            }
        }
    }
}
