//! One node's consensus world, which a driver steps.

use super::{
    Horizon, NetworkOptions, NodeOptions, RoomError, RoomOptions, RoomSide, Transport, Update,
    branches::{Branches, Replacement},
    set_invitation,
    systems::{
        self, BLOBS_BYTES_MAX, Background, Blobs, Bridge, Bypass, Clock, Comparison, ConsensusNode, Contact,
        EarlyMarks, Effects, Expiry, ExtraSnapshots, FETCH_BYTES_MIN, History, Members, Messages, Notices, Patches,
        References, Reporter, Role, RoomRules, Seats, Sessions, Shutdown, Store, Strangers, ViewState,
        WITNESS_BYTES_MAX, Whispers, withdraw_stored,
    },
};
use crate::{
    link::{Credentials, PeerSessions},
    migrate,
    raft::{Config, LogIndex, Moment, Node, NodeId, Serial, WriteId},
    storage::{Damage, Identity, Opened, StorageError},
};
use bevy_ecs::{
    component::Mutable,
    prelude::*,
    schedule::{ScheduleBuildSettings, SingleThreadedExecutor},
};
use bytes::Bytes;
use ed25519_dalek::SigningKey;
use std::{task::Waker, time::Duration};

/// The id of a write that replaces the store. It is higher than those of all writes that may still be in progress.
const REPLACEMENT: WriteId = WriteId(u64::MAX);
/// How often to look whether that write has completed. The store wakes the driver sooner.
const REPLACEMENT_CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// A `World` and a schedule that run one node of a room.
///
/// The game never sees it. A driver steps it, and the main world receives updates and views of the room.
pub struct ConsensusWorld {
    world: World,
    schedule: Schedule,
    node: Entity,
    bypass: QueryState<(&'static mut Bypass, &'static Bridge, &'static Sessions)>,
    seed: u64,
    /// What is being written in place of the store's contents. No system runs until that is durable.
    replacement: Option<Replacement>,
    /// How to connect again with another key. `None` on a test's network.
    network: Option<NetworkOptions>,
    /// The key with which a solo room connects once it invites others.
    solo_key: Option<SigningKey>,
}

impl ConsensusWorld {
    /// Opens the store and the links, then starts the node. `waker` is woken when there is a reason to step.
    pub(crate) fn open(options: RoomOptions, bridge: RoomSide, waker: &Waker, now: Moment) -> Result<Self, RoomError> {
        let RoomOptions { store, node, .. } = options;
        Self::start(store.open()?, node, bridge, waker, now)
    }

    /// Opens the links and starts the node on an open store.
    pub(crate) fn start(
        mut store: Opened,
        options: NodeOptions,
        bridge: RoomSide,
        waker: &Waker,
        now: Moment,
    ) -> Result<Self, RoomError> {
        let invitation = options.update_rendezvous(store.identity.invitation.clone())?;
        set_invitation(&mut store, invitation);
        let Opened { mut storage, mut identity, mut durable } = store;
        let damaged = || StorageError::Damaged { path: "this store".into(), damage: Damage::Value { what: "shelf" } };
        let branch_seed = public_seed("bevy_quorum 2026-12 seed of a room's branches", options.seed);
        let (mut branches, patches) =
            Branches::open(&mut *storage, &identity, options.reader, branch_seed).ok_or_else(damaged)?;
        identity.key = branches.choose_key(&mut durable);
        let network = if let Transport::Network(network) = &options.transport { Some(network.clone()) } else { None };
        let solo_key = network.as_ref().filter(|it| it.is_needless(&identity.invitation)).map(|_| identity.key.clone());
        let link = options.wrappers.into_iter().fold(options.transport.open(&identity)?, |link, wrap| wrap(link));
        withdraw_stored(&mut durable.outbox);
        let is_new = durable.commit == LogIndex(1) && durable.snapshot.is_none();
        let bypass = Bypass::new(waker.clone());
        storage.wake(bypass.waker());
        let (cluster, seed) = (identity.invitation.cluster, options.seed);
        let blobs_max = if options.references.is_some() { WITNESS_BYTES_MAX } else { BLOBS_BYTES_MAX };
        let blobs = Blobs::open(
            seed,
            blobs_max,
            options.blobs.map(|folder| folder(cluster)).as_deref(),
            cluster,
            &bypass.waker(),
        );
        let credentials = Credentials::new(identity.key.clone(), &identity.invitation);
        let mut sessions = PeerSessions::new(link, credentials, nonce_seed(seed));
        sessions.wake(waker.clone());

        let fetch_bytes_min = options.config.fetch_bytes_min.min(FETCH_BYTES_MIN);
        let config = Config { fetch_bytes_min, ..options.config };
        let mut node = Node::new(identity.node(), config, seed, durable, now);
        #[cfg(feature = "playtest")]
        node.set_branch_mutant(options.mutant);
        let has_patches = !patches.is_empty();
        let mut patches = Patches::new(options.is_stored && options.runner.is_some(), patches);
        if patches.is_on() && (is_new || node.last() == LogIndex(0)) {
            branches.shelf.adopt();
        }
        if let Some(check) = options.check_old_store.filter(|_| !has_patches) {
            check(node.id(), &node.stretch(node.last()), branches.shelf.is_adopted())?;
        }
        branches.inherited = migrate::pairs::rule_of(&node, options.rules_in_state);
        patches.start(&mut node, &mut branches.shelf);
        #[cfg(feature = "webrtc")]
        let saver = options
            .saving
            .map(|it| {
                super::saving::Saver::open(now, it, &node, &identity.invitation, &mut branches).ok_or_else(damaged)
            })
            .transpose()?;
        let (stored, outbox) = ((node.commit(), node.last()), branches.start(now, &mut node, options.go_on));
        if branches.has_rule(&node) {
            sessions.expect_branches();
        }
        // A member that has crashed during a move may have no log either, but it can go on from its former branch.
        if node.membership().members.is_empty() && branches.shelf.record().fallback.is_none() {
            sessions.start_as_newcomer();
        }
        let history = announce_store(&bridge, &identity, stored, outbox, &branches);
        let mut reporter = Reporter::new(options.reports);
        let mut rules = RoomRules::new(options.rules, options.rules_in_state);
        // The build comes before all other commands of a new room, so that every command can be checked against it.
        if is_new && node.membership().is_voter(node.id()) {
            reporter.announce_build(now, &mut node);
            rules.propose(now, &mut node);
        }

        let mut world = World::new();
        world.insert_resource(Clock { now, next: now, waker: bypass.waker() });
        let core = (ConsensusNode(node), Store::new(storage), Sessions::new(sessions), blobs, Effects::default());
        let app = (Bridge(bridge), ViewState::default(), history, Background::new(options.runner), Expiry::default());
        let members =
            (Members::default(), Seats::default(), Strangers::new(branches.shelf.bans()), rules, branches, reporter);
        let run = public_seed("bevy_quorum 2026-12 run of a room's messages", seed);
        let direct = (Whispers::default(), Messages::new(run), Notices::default(), Role::default(), bypass);
        let checks =
            (Contact::new(now, options.join_timeout), Comparison::default(), EarlyMarks::new(now, options.early_marks));
        let rest = (
            References::new(options.references),
            Shutdown::default(),
            patches,
            ExtraSnapshots::default(),
            systems::Newcomers::default(),
        );
        let node = world.spawn((core, app, members, direct, checks, rest)).id();
        #[cfg(feature = "webrtc")]
        world.entity_mut(node).insert(systems::Broadcast::new(options.public_whispers));
        let started = Self {
            bypass: world.query(),
            world,
            schedule: schedule(options.references.is_some()),
            node,
            seed,
            replacement: None,
            network,
            solo_key,
        };
        #[cfg(feature = "webrtc")]
        let started = saver.into_iter().fold(started, Self::with_saver);
        Ok(started)
    }

    #[cfg(feature = "webrtc")]
    fn with_saver(mut self, saver: super::saving::Saver) -> Self {
        self.world.entity_mut(self.node).insert(saver);
        systems::add_saving_to(&mut self.schedule);
        self
    }

    /// Returns whether the room's host lacks work of this player.
    #[cfg(all(feature = "webrtc", target_arch = "wasm32"))]
    pub(crate) fn has_unsaved_work(&self) -> bool {
        self.world.get(self.node).is_some_and(super::saving::Saver::has_unsaved_work)
    }

    /// Lets the room save at once, because the page may never be visible again.
    #[cfg(all(feature = "webrtc", target_arch = "wasm32"))]
    pub(crate) fn note_hidden_page(&mut self) {
        if let Some(mut saver) = self.world.get_mut::<super::saving::Saver>(self.node) {
            saver.note_hidden_page();
        }
    }

    /// Does everything that is due at `now`. Returns when the next step is due if nothing happens before then, or
    /// `None` once the room has ended.
    pub fn step(&mut self, now: Moment) -> Option<Moment> {
        if self.replacement.is_none()
            && let Ok((mut bypass, bridge, sessions)) = self.bypass.get_mut(&mut self.world, self.node)
            && let Some(due) = bypass.step(now, bridge, sessions)
        {
            return Some(due);
        }
        let clock = self.world.resource_mut::<Clock>().into_inner();
        (clock.now, clock.next) = (now, Moment::NEVER);
        let finished = self.finish_replacement(now);
        if finished.is_ok() && self.replacement.is_some() {
            return Some(now + REPLACEMENT_CHECK_INTERVAL);
        }
        self.fail_on(finished);
        self.schedule.run(&mut self.world);
        self.world.clear_trackers();
        if self.solo_key.is_some() {
            let connected = self.connect_if_inviting();
            self.fail_on(connected);
        }
        if let Some(replacement) = self.get::<Branches>().replacement.take() {
            let submitted = self.submit_replacement(&replacement);
            self.replacement = Some(replacement);
            self.fail_on(submitted);
            return Some(now);
        }
        let due = systems::next_step(&self.world, self.node);
        let (mut bypass, _, sessions) = self.bypass.get_mut(&mut self.world, self.node).ok()?;
        // A room that has ended says so in every further step.
        due.and(Some(bypass.plan(due.unwrap_or(now), sessions)))
    }

    fn submit_replacement(&mut self, Replacement { durable, key, .. }: &Replacement) -> Result<(), RoomError> {
        let mut parts = self.world.query::<(&Store, &mut Branches)>();
        let (store, mut branches) = parts.single_mut(&mut self.world).expect("the world has one node");
        let mut storage = store.lock();
        branches.submit(&mut **storage);
        // A spare key is on the shelf, and the store keeps the player's own.
        Ok(match key.as_ref().filter(|_| !branches.uses_spare_key()) {
            Some(key) => storage.replace_node(REPLACEMENT, key, durable),
            None => storage.replace(REPLACEMENT, durable),
        }?)
    }

    /// Replaces the node once its new store is durable. Its links stay open.
    fn finish_replacement(&mut self, now: Moment) -> Result<(), RoomError> {
        if self.replacement.is_none() || self.get::<Store>().lock().poll()? != Some(REPLACEMENT) {
            return Ok(());
        }
        let Some(Replacement { durable, key }) = self.replacement.take() else { return Ok(()) };
        let id = match key {
            Some(key) => self.change_key(key)?,
            None => self.node().id(),
        };
        let (config, stored) = (self.node().config().clone(), durable.commit);
        let is_arriving = stored == LogIndex(0) || durable.session > Some(stored);
        let mut node = Node::new(id, config, self.seed ^ durable.ballot.term.0, durable, now);
        node.take_priority_of(self.node());
        node.watch_for_twins();
        let mut parts = self.world.query::<(&mut Patches, &mut Branches)>();
        let (mut patches, mut branches) = parts.single_mut(&mut self.world).expect("the world has one node");
        patches.start(&mut node, &mut branches.shelf);
        self.get::<Seats>().link_again(now, &mut node);
        self.get::<Members>().start_over();
        self.get::<RoomRules>().start_over();
        self.get::<Reporter>().start_over();
        self.get::<References>().start_over();
        // The app keeps what it shows until the other branch has arrived.
        let catch_up = if is_arriving { LogIndex(u64::MAX) } else { stored };
        let horizon = Horizon { node: Some(id), history: stored, catch_up, is_known: false };
        self.get::<Bridge>().0.shared.rejoin(None, horizon);
        self.get::<Effects>().delivered = LogIndex(0);
        self.world.entity_mut(self.node).insert((ConsensusNode(node), History::new(horizon, stored)));
        Ok(())
    }

    /// Connects to the peers again with another key. Returns the node's new id.
    fn change_key(&mut self, key: SigningKey) -> Result<NodeId, RoomError> {
        let identity = Identity { key, invitation: self.get::<Sessions>().lock().invitation().clone() };
        let link = self.network.clone().map(|network| Transport::Network(network).open(&identity)).transpose()?;
        self.get::<Sessions>().lock().set_key(identity.key.clone(), link);
        let (former, node, hiding) = (self.node().id(), identity.node(), identity.hiding_secret());
        let key = self.get::<Branches>().own_key();
        self.get::<Bridge>().0.shared.notify(Update::NewIdentity { former, node, hiding, key });
        Ok(node)
    }

    /// Opens the network for a solo room that has got an address.
    fn connect_if_inviting(&mut self) -> Result<(), RoomError> {
        let invitation = self.get::<Sessions>().lock().invitation().clone();
        let Some(network) = self.network.clone().filter(|it| !it.is_needless(&invitation)) else { return Ok(()) };
        let Some(key) = self.solo_key.take() else { return Ok(()) };
        let identity = Identity { key, invitation };
        let link = Transport::Network(network).open(&identity)?;
        self.get::<Sessions>().lock().set_key(identity.key.clone(), Some(link));
        self.get::<Bypass>().waker().wake();
        Ok(())
    }

    fn fail_on(&mut self, result: Result<(), RoomError>) {
        if let Err(error) = result {
            self.replacement = None;
            self.get::<Shutdown>().failure.get_or_insert(error);
            self.get::<Bypass>().waker().wake();
        }
    }

    fn get<C: Component<Mutability = Mutable>>(&mut self) -> Mut<'_, C> {
        self.world.get_mut(self.node).expect("the node's entity has all of its components")
    }

    /// Limits the priority that the app can give its node.
    #[cfg(target_arch = "wasm32")]
    pub(crate) fn limit_priority(&mut self, priority_max: u8) {
        self.get::<Role>().priority_max = priority_max;
        self.get::<Bypass>().waker().wake();
    }

    /// Starts leaving, as if the app had requested it.
    #[cfg(target_arch = "wasm32")]
    pub(crate) fn leave(&mut self, now: Moment) {
        let shutdown = self.world.get_mut::<Shutdown>(self.node);
        if let Some(mut shutdown) = shutdown.filter(|shutdown| shutdown.leaving_since.is_none()) {
            shutdown.leaving_since = Some(now);
            self.get::<ConsensusNode>().0.handle(now, crate::raft::Input::Leave);
            self.get::<Bypass>().waker().wake();
        }
    }

    /// Sends a message that the node didn't write itself.
    #[cfg(feature = "playtest")]
    pub(crate) fn send(&mut self, to: crate::raft::NodeId, message: crate::raft::Message) {
        if let Some(sessions) = self.world.get::<Sessions>(self.node) {
            // Like any other message, it is lost without a link.
            let _ = sessions.lock().send(to, crate::wire::Payload::Consensus(message));
        }
    }

    /// Returns the node, for inspection.
    pub fn node(&self) -> &Node {
        &self.world.get::<ConsensusNode>(self.node).expect("the node's entity exists as long as its world").0
    }
}

/// Tells the app what the store contains.
fn announce_store(
    bridge: &RoomSide,
    identity: &Identity,
    (stored, last): (LogIndex, LogIndex),
    outbox: Vec<(Serial, Bytes)>,
    branches: &Branches,
) -> History {
    let node = identity.node();
    let horizon = Horizon { node: Some(node), history: stored, is_known: false, catch_up: stored };
    bridge.shared.set_horizon(horizon);
    let former = branches.other_keys().map(|key| Identity { key, ..identity.clone() });
    let former = former.map(|identity| (identity.node(), identity.hiding_secret())).collect();
    let (invitation, hiding) = (identity.invitation.clone(), identity.hiding_secret());
    bridge.shared.notify(Update::Opened { node, invitation, outbox, stored, hiding, former, key: branches.own_key() });
    History::new(horizon, last)
}

/// Creates a schedule that runs the stages of a step in order, on one thread. Ambiguous system orders are an error.
fn schedule(is_witness: bool) -> Schedule {
    let mut schedule = Schedule::default();
    schedule.set_executor(SingleThreadedExecutor::new());
    schedule.set_build_settings(ScheduleBuildSettings {
        ambiguity_detection: bevy_ecs::schedule::LogLevel::Error,
        ..Default::default()
    });
    systems::add_to(&mut schedule, is_witness);
    schedule
}

/// Derives the seed for the nonces in handshakes, because the node uses `seed` itself.
fn nonce_seed(seed: u64) -> [u8; 32] {
    blake3::derive_key("bevy_quorum 2026-11 nonces of a room", &seed.to_le_bytes())
}

/// Derives a number that peers may see, unlike `seed`.
fn public_seed(context: &str, seed: u64) -> u64 {
    let hash = blake3::derive_key(context, &seed.to_le_bytes());
    u64::from_le_bytes(*hash.first_chunk().expect("a hash has 32 bytes"))
}
