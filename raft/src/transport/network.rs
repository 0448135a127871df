//! The engine's connection to its peers: implements its network traits over [`Links`].
//!
//! Heartbeats and votes use the control lane, whichever client the engine passes them to. Entries
//! use the append lane, with several requests in flight and responses in order. Each snapshot has a
//! connection of its own. An unreachable peer is always an error: if a pre-vote were reported as
//! granted without a response, an isolated node could increase its term.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use futures_util::Stream;
use futures_util::StreamExt;
use futures_util::future::{BoxFuture, Either, select};
use futures_util::stream::BoxStream;
use openraft::errors::{NetworkError, RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{RPCOption, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, AppendError, AppendResult, SnapshotResponse, TransferLeaderRequest, TransferLeaderResponse,
    VoteRequest, VoteResponse,
};
use openraft::storage::Snapshot;
use openraft::{AnyError, OptionalSend};
use tokio::sync::oneshot;
use tokio::time::Instant;

use super::link::{Link, LinkError, Links, PeerResponse, after, wait_answer};
use super::wire::{self, AppendAnswer, AskVote, TransferRequest, Voted, kind};
use super::{APPEND_TIMEOUT, APPENDS_IN_FLIGHT_MAX, Lane};
use crate::snapshot::{Sender, SnapshotHandle};
use crate::types::{MemberAddr, Membership, TermId, TypeConfig, Vote, position};

/// Number of the next run of append requests. It lets a peer distinguish a new run from the
/// remaining requests of a broken one.
static SESSIONS: AtomicU32 = AtomicU32::new(1);

/// Creates the engine's clients.
pub(crate) struct Network {
    pub(crate) links: Arc<Links>,
    pub(crate) snapshots: Arc<Sender>,
}

/// The purpose of a client.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Use {
    Replicate,
    Heartbeat,
}

/// The engine's client for one peer.
pub(crate) struct Client {
    links: Arc<Links>,
    snapshots: Arc<Sender>,
    target: u64,
    purpose: Use,
}

impl Network {
    fn client(&self, target: u64, node: &MemberAddr, purpose: Use) -> Client {
        self.links.set_addr(target, &node.peer_addr);
        Client { links: self.links.clone(), snapshots: self.snapshots.clone(), target, purpose }
    }
}

impl RaftNetworkFactory<TypeConfig> for Network {
    type Network = Client;

    async fn new_client(&mut self, target: u64, node: &MemberAddr) -> Client {
        self.client(target, node, Use::Replicate)
    }

    async fn new_heartbeat_client(&mut self, target: u64, node: &MemberAddr) -> Client {
        self.client(target, node, Use::Heartbeat)
    }

    async fn new_snapshot_client(&mut self, target: u64, node: &MemberAddr) -> Client {
        // `full_snapshot` opens its own connection, whichever client it is called on.
        self.client(target, node, Use::Replicate)
    }
}

type RpcError = RPCError<TypeConfig>;

fn unreachable(error: &LinkError) -> RpcError {
    RPCError::Unreachable(Unreachable::new(&AnyError::error(error)))
}

fn network(message: impl std::fmt::Display) -> RpcError {
    RPCError::Network(NetworkError::new(&AnyError::error(message)))
}

impl Client {
    /// Sends a request on the control lane and returns the response, which must be of the kind
    /// `expect`.
    async fn ask(
        &self,
        kind: u8,
        body: super::frame::Body,
        timeout: Duration,
        expect: u8,
    ) -> Result<bytes::Bytes, RpcError> {
        let link = self.links.get(self.target, Lane::Control).await.map_err(|error| unreachable(&error))?;
        let (got, body) = link.call(kind, body, after(timeout)).await.map_err(|error| unreachable(&error))?;
        if got != expect {
            link.close();
            return Err(network(format!("node {} answered with kind {got} where {expect} was expected", self.target)));
        }
        Ok(body)
    }

    async fn heartbeat(
        &self,
        request: &AppendEntriesRequest<TypeConfig>,
        timeout: Duration,
    ) -> Result<AppendResult<TypeConfig>, RpcError> {
        let body = wire::encode_append(0, request);
        let answer = self.ask(kind::HEARTBEAT, body, timeout, kind::APPENDED).await?;
        let answer: AppendAnswer = wire::decode(&answer).map_err(network)?;
        Ok(match answer {
            AppendAnswer::Matches(_) => Ok(request.prev_log_id),
            AppendAnswer::Conflict(_) => {
                // The response says only that the named entry is missing.
                let Some(at) = request.prev_log_id else {
                    return Err(network("a peer reported a log conflict for a request without a previous entry"));
                };
                Err(AppendError::Conflict { log_id: at, hint: None })
            }
            AppendAnswer::HigherVote(vote) => Err(AppendError::HigherVote(vote.to_vote())),
        })
    }

    async fn ask_vote(
        &self,
        kind: u8,
        request: VoteRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, RpcError> {
        let body = wire::encode(&AskVote::from(&request));
        let answer = self.ask(kind, body, option.hard_ttl(), kind::VOTED).await?;
        let voted: Voted = wire::decode(&answer).map_err(network)?;
        Ok(voted.into_response())
    }
}

impl RaftNetworkV2<TypeConfig> for Client {
    type SnapshotData = SnapshotHandle;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<AppendResult<TypeConfig>, RpcError> {
        // The engine uses `stream_append`. This method exists for completeness, and for requests
        // without entries.
        let link = self.links.get(self.target, Lane::Append).await.map_err(|error| unreachable(&error))?;
        let session = SESSIONS.fetch_add(1, Ordering::Relaxed);
        let body = wire::encode_append(session, &request);
        let answer =
            link.call(kind::APPEND, body, after(option.hard_ttl())).await.map_err(|error| unreachable(&error))?;
        read_answer(answer)
    }

    fn stream_append<'s, S>(
        &'s mut self,
        input: S,
        option: RPCOption,
    ) -> BoxFuture<'s, Result<BoxStream<'s, Result<AppendResult<TypeConfig>, RpcError>>, RpcError>>
    where
        S: Stream<Item = AppendEntriesRequest<TypeConfig>> + OptionalSend + Unpin + 'static,
    {
        if self.purpose == Use::Heartbeat {
            let timeout = option.hard_ttl();
            let client = &*self;
            let answers = input.then(move |request| async move { client.heartbeat(&request, timeout).await });
            return Box::pin(std::future::ready(Ok(answers.boxed())));
        }
        let (links, target) = (self.links.clone(), self.target);
        let line = AppendRun {
            links,
            target,
            link: None,
            input: Some(input),
            in_flight: VecDeque::new(),
            session: SESSIONS.fetch_add(1, Ordering::Relaxed),
        };
        let answers = futures_util::stream::unfold(Some(line), |line| async move { line?.next().await });
        Box::pin(std::future::ready(Ok(answers.boxed())))
    }

    async fn vote(
        &mut self,
        request: VoteRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, RpcError> {
        self.ask_vote(kind::VOTE, request, option).await
    }

    async fn pre_vote(
        &mut self,
        request: VoteRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, RpcError> {
        self.ask_vote(kind::PRE_VOTE, request, option).await
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: Snapshot<TermId, Membership, SnapshotHandle>,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        _option: RPCOption,
    ) -> Result<SnapshotResponse<TypeConfig>, StreamingError<TypeConfig>> {
        let sending = std::pin::pin!(self.snapshots.send(&self.links, self.target, (&vote).into(), snapshot.snapshot));
        let cancel = std::pin::pin!(cancel);
        match select(sending, cancel).await {
            Either::Left((Ok(vote), _)) => Ok(SnapshotResponse::new(vote.to_vote())),
            Either::Left((Err(error), _)) => {
                tracing::warn!(target_node = self.target, error = %error, "snapshot not transferred; retrying later");
                Err(StreamingError::Unreachable(Unreachable::new(&AnyError::error(error))))
            }
            Either::Right((closed, _)) => Err(StreamingError::Closed(closed)),
        }
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<TypeConfig>, RpcError> {
        let ask = TransferRequest {
            from: request.from_leader().into(),
            to: *request.to_node_id(),
            last_log: request.last_log_id().map(position),
        };
        let answer = self.ask(kind::TRANSFER, wire::encode(&ask), option.hard_ttl(), kind::TRANSFERRED).await?;
        let accepted: bool = wire::decode(&answer).map_err(network)?;
        if accepted {
            return Ok(Ok(()));
        }
        Err(network(format!("node {} did not accept the leadership", self.target)))
    }
}

fn read_answer((kind, body): PeerResponse) -> Result<AppendResult<TypeConfig>, RpcError> {
    if kind != kind::APPENDED {
        return Err(network(format!("unexpected response of kind {kind} on the append lane")));
    }
    let answer: AppendAnswer = wire::decode(&body).map_err(network)?;
    Ok(answer.into_result())
}

/// A run of append requests, which sends as many as allowed and returns the responses in order.
///
/// After a failure, the engine's backoff is part of `input`. So the connection is opened only when
/// `input` returns a request; otherwise an unreachable peer would be dialled thousands of times
/// without a pause.
struct AppendRun<S> {
    links: Arc<Links>,
    target: u64,
    /// Opened with the first request.
    link: Option<Arc<Link>>,
    /// `None` when the engine has no more requests in this run.
    input: Option<S>,
    /// Oldest first.
    in_flight: VecDeque<Sent>,
    session: u32,
}

/// A request without a response yet.
struct Sent {
    response: oneshot::Receiver<PeerResponse>,
    deadline: Instant,
    has_entries: bool,
}

type AppendStep<S> = Option<(Result<AppendResult<TypeConfig>, RpcError>, Option<AppendRun<S>>)>;

impl<S: Stream<Item = AppendEntriesRequest<TypeConfig>> + Unpin> AppendRun<S> {
    async fn next(mut self) -> AppendStep<S> {
        loop {
            let may_send = self.input.is_some() && self.in_flight.len() < APPENDS_IN_FLIGHT_MAX;
            if self.in_flight.is_empty() && !may_send {
                return None;
            }
            let input = &mut self.input;
            let sending = async move {
                match input {
                    Some(input) if may_send => input.next().await,
                    _ => std::future::pending().await,
                }
            };
            let first = self.in_flight.front_mut();
            let answering = async move {
                match first {
                    Some(sent) => wait_answer(&mut sent.response, sent.deadline).await,
                    None => std::future::pending().await,
                }
            };
            tokio::select! {
                // Responses have priority, because they advance the commit index.
                biased;
                answer = answering => {
                    self.in_flight.pop_front();
                    // The engine dates an acknowledgement by the last request that ends at the same
                    // entry. A request without entries ends where the previous one does, so an old
                    // acknowledgement would confirm it before the peer has received it: a leader
                    // that was cut off would believe that a majority still follows it. The response
                    // to the later request acknowledges both.
                    let repeated = self.in_flight.front().is_some_and(|next| !next.has_entries);
                    match self.answered(answer) {
                        (Ok(Ok(_)), Some(line)) if repeated => self = line,
                        step => return Some(step),
                    }
                }
                request = sending => {
                    let Some(request) = request else {
                        self.input = None;
                        continue;
                    };
                    match self.send(&request).await {
                        Ok(response) => self.in_flight.push_back(Sent {
                            response,
                            deadline: after(APPEND_TIMEOUT),
                            has_entries: !request.entries.is_empty(),
                        }),
                        Err(error) => return Some((Err(unreachable(&error)), None)),
                    }
                }
            }
        }
    }

    async fn send(
        &mut self,
        request: &AppendEntriesRequest<TypeConfig>,
    ) -> Result<oneshot::Receiver<PeerResponse>, LinkError> {
        let link = match &self.link {
            Some(link) => link,
            None => self.link.insert(self.links.get(self.target, Lane::Append).await?),
        };
        link.ask(kind::APPEND, wire::encode_append(self.session, request)).await
    }

    fn answered(
        self,
        answer: Result<PeerResponse, LinkError>,
    ) -> (Result<AppendResult<TypeConfig>, RpcError>, Option<AppendRun<S>>) {
        let result = match answer {
            Ok(answer) => read_answer(answer),
            Err(error) => {
                if !matches!(error, LinkError::Failed(_)) {
                    // The peer does not respond, or the connection is lost. Closing it ensures that
                    // no request of this run arrives after those of the next one.
                    if let Some(link) = &self.link {
                        link.close();
                    }
                }
                Err(unreachable(&error))
            }
        };
        match result {
            Ok(Ok(matching)) => (Ok(Ok(matching)), Some(self)),
            other => (other, None),
        }
    }
}
