//! The network between the nodes of openraft: direct calls.

use super::{Raft, Types};
use crate::contender::Wire;
use bevy_quorum::wire::{DECODE_BYTES_MAX, decode, encode};
use futures_util::{FutureExt, Stream, StreamExt, future::BoxFuture, stream::BoxStream};
use openraft::{
    OptionalSend, RaftNetworkFactory, RaftNetworkV2,
    alias::{SnapshotOf, VoteOf},
    error::{RPCError, ReplicationClosed, StreamingError, Unreachable},
    network::{RPCOption, stream_append_sequential},
    raft::{AppendEntriesRequest, AppendResult, SnapshotResponse, VoteRequest, VoteResponse},
};
use serde::{Serialize, de::DeserializeOwned};
use std::sync::{
    Arc, OnceLock,
    atomic::{AtomicU64, AtomicUsize, Ordering::Relaxed},
};

type Failure = RPCError<Types>;

/// Stands for no node.
const NONE: usize = usize::MAX;

/// Knows all nodes and the one that is cut off, and counts the bytes on the wire.
#[derive(Clone)]
pub struct Router(Arc<Shared>);

struct Shared {
    rafts: Vec<OnceLock<Raft>>,
    cut: AtomicUsize,
    wire: Wire,
    bytes: AtomicU64,
}

impl Router {
    pub fn new(nodes: usize, wire: Wire) -> Self {
        let rafts = (0..nodes).map(|_| OnceLock::new()).collect();
        Self(Arc::new(Shared { rafts, cut: AtomicUsize::new(NONE), wire, bytes: AtomicU64::new(0) }))
    }

    pub fn connect(&self, rafts: &[Raft]) {
        for (slot, raft) in self.0.rafts.iter().zip(rafts) {
            assert!(slot.set(raft.clone()).is_ok(), "a node is connected once");
        }
    }

    pub fn cut(&self, node: usize) {
        self.0.cut.store(node, Relaxed);
    }

    pub fn heal(&self) {
        self.0.cut.store(NONE, Relaxed);
    }

    pub fn bytes(&self) -> u64 {
        self.0.bytes.load(Relaxed)
    }

    /// Returns the value as the receiver gets it. An encoded wire encodes and decodes it.
    fn carry<T: Serialize + DeserializeOwned>(&self, value: T) -> T {
        if self.0.wire == Wire::Moved {
            return value;
        }
        let bytes = encode(&value).expect("all messages can be encoded");
        self.0.bytes.fetch_add(bytes.len() as u64, Relaxed);
        decode(&bytes, DECODE_BYTES_MAX).expect("an encoded message")
    }
}

/// The connection from one node to another.
#[derive(Clone)]
pub struct Network {
    router: Router,
    from: usize,
    to: usize,
    stream: bool,
}

impl Network {
    /// Returns the factory that connects `from` to the other nodes.
    pub fn factory(router: Router, from: usize, stream: bool) -> Self {
        Self { router, from, to: NONE, stream }
    }

    fn target(&self) -> Result<&Raft, Failure> {
        let cut = self.router.0.cut.load(Relaxed);
        if cut == self.from || cut == self.to {
            return Err(unreachable(&std::io::Error::other("the link is cut")));
        }
        Ok(self.router.0.rafts[self.to].get().expect("all nodes are connected before they start"))
    }

    fn is_cut(&self) -> bool {
        self.target().is_err()
    }
}

fn unreachable(error: &(impl std::error::Error + 'static)) -> Failure {
    RPCError::Unreachable(Unreachable::new(error))
}

impl RaftNetworkFactory<Types> for Network {
    type Network = Self;

    async fn new_client(&mut self, target: u64, (): &()) -> Self {
        Self { to: usize::try_from(target).expect("a node id fits in usize"), ..self.clone() }
    }
}

impl RaftNetworkV2<Types> for Network {
    type SnapshotData = ();

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        _: RPCOption,
    ) -> Result<AppendResult<Types>, Failure> {
        let request = self.router.carry(request);
        let response = self.target()?.append_entries(request).await.map_err(|error| unreachable(&error))?;
        self.target()?;
        Ok(response.map(|matched| self.router.carry(matched)))
    }

    fn stream_append<'s, S>(
        &'s mut self,
        input: S,
        option: RPCOption,
    ) -> BoxFuture<'s, Result<BoxStream<'s, Result<AppendResult<Types>, Failure>>, Failure>>
    where
        S: Stream<Item = AppendEntriesRequest<Types>> + OptionalSend + Unpin + 'static,
    {
        if !self.stream {
            return stream_append_sequential(self, input, option);
        }
        let (requests, responses) = (self.clone(), self.clone());
        let target = match self.target() {
            Ok(target) => target,
            Err(cut) => return async { Err(cut) }.boxed(),
        };
        let input = input.take_while(move |_| std::future::ready(!requests.is_cut()));
        let router = self.router.clone();
        let results = target.stream_append(input.map(move |request| router.carry(request)));
        let results = results.map(move |result| {
            responses.target()?;
            let result: AppendResult<Types> = result.map_err(|error| unreachable(&error))?;
            Ok(result.map(|matched| responses.router.carry(matched)))
        });
        async { Ok(results.boxed()) }.boxed()
    }

    async fn vote(&mut self, request: VoteRequest<Types>, _: RPCOption) -> Result<VoteResponse<Types>, Failure> {
        self.target()?.vote(request).await.map_err(|error| unreachable(&error))
    }

    async fn pre_vote(&mut self, request: VoteRequest<Types>, _: RPCOption) -> Result<VoteResponse<Types>, Failure> {
        self.target()?.pre_vote(request).await.map_err(|error| unreachable(&error))
    }

    async fn full_snapshot(
        &mut self,
        _: VoteOf<Types>,
        _: SnapshotOf<Types, ()>,
        _: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        _: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        unreachable!("snapshots are never taken here")
    }
}
