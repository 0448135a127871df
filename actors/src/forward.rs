//! Forwards writes from a follower to the leader, and returns the leader's reply.
//!
//! The follower sends the typed command, not the HTTP request, because it has already parsed,
//! validated and authenticated the request. The reply has one of three meanings: the write was
//! decided, this attempt was not applied, or the outcome is unknown.
//!
//! From feature level 8, the encoded [`Requester`] follows the write, and then the id of the
//! sender's span if the request is sampled.

use std::{
    pin::pin,
    sync::{Arc, OnceLock, Weak},
    time::Duration,
};

use agora_domain::{
    AUDIT_LEVEL, Answer, Command, ItemAnswer, KeyRef, Order,
    order::Part,
    people::{Actor, Requester},
};
use agora_raft::{BoxFuture, CallError, PeerService};
use agora_storage::codec;
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use crate::{
    activity::report,
    external::LaneStatus,
    leader::Leader,
    leader_services::LeaderServices,
    metrics::ShopCounters,
    node::ShopNode,
    request::{Attempt, WriteError, WriteRequest, Written},
    spans::{OpenSpan, SpanRef, SpanRole},
};

#[cfg(test)]
mod tests;

/// Maximum time for deciding a forwarded write, even if its sender allows more.
const LEFT_MAX: Duration = Duration::from_secs(60);
/// Time by which the leader's deadline for a forwarded write is earlier than the sender's.
const FORWARD_MARGIN: Duration = Duration::from_millis(30);

/// The request for the state of the lanes, from feature level 6. No encoded write is this short.
const LANES_REQUEST: &[u8] = b"L";

/// A write, as sent to the leader.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Forwarded {
    pub key: KeyRef,
    pub trace: u128,
    pub command: Command,
    /// Time until the leader's deadline, in milliseconds.
    pub left_ms: u32,
    /// Whether an earlier attempt may have reached a journal.
    pub retry: bool,
}

impl Forwarded {
    fn encode(&self, requester: Option<&Requester>, span: Option<u64>) -> Vec<u8> {
        let mut bytes = codec::encode(self);
        if let Some(requester) = requester {
            codec::encode_into(requester, &mut bytes);
            if let Some(span) = span {
                codec::encode_into(&span, &mut bytes);
            }
        }
        bytes
    }

    fn decode(bytes: &[u8]) -> agora_storage::Result<(Self, Option<Requester>, Option<u64>)> {
        let (forwarded, rest) = codec::take(bytes)?;
        if rest.is_empty() {
            return Ok((forwarded, None, None));
        }
        let (requester, rest) = codec::take(rest)?;
        Ok((forwarded, Some(requester), if rest.is_empty() { None } else { Some(codec::decode(rest)?) }))
    }
}

#[derive(Debug, Serialize, Deserialize)]
enum ForwardReply {
    Done(Result<Written, WriteError>),
    No(WriteError),
    Unknown,
    /// A success response with the parts of each order. They are sent separately, because an
    /// encoded order does not contain them.
    DoneWithParts(Written, Vec<Vec<(u32, Part)>>),
}

impl ForwardReply {
    fn done(mut written: Written) -> Self {
        if orders(&mut written.answer).all(|order| order.parts.is_empty()) {
            return Self::Done(Ok(written));
        }
        let parts = orders(&mut written.answer).map(|order| std::mem::take(&mut order.parts)).collect();
        Self::DoneWithParts(written, parts)
    }
}

impl From<Attempt> for ForwardReply {
    fn from(attempt: Attempt) -> Self {
        match attempt {
            Attempt::Done(result) => match *result {
                Ok(written) => Self::done(written),
                error => Self::Done(error),
            },
            Attempt::No(error) => Self::No(error),
            Attempt::Unknown => Self::Unknown,
        }
    }
}

impl From<ForwardReply> for Attempt {
    fn from(reply: ForwardReply) -> Self {
        match reply {
            ForwardReply::Done(result) => Self::Done(Box::new(result)),
            ForwardReply::DoneWithParts(mut written, parts) => {
                orders(&mut written.answer).zip(parts).for_each(|(order, parts)| order.parts = parts);
                Self::Done(Box::new(Ok(written)))
            }
            ForwardReply::No(error) => Self::No(error),
            ForwardReply::Unknown => Self::Unknown,
        }
    }
}

/// Returns the orders in an answer.
fn orders(answer: &mut Answer) -> impl Iterator<Item = &mut Order> {
    let (one, many): (Option<&mut Order>, &mut [ItemAnswer]) = match answer {
        Answer::Order { order, .. } => (Some(order.as_mut()), &mut []),
        Answer::Orders(items) => (None, items.as_mut_slice()),
        _ => (None, &mut []),
    };
    one.into_iter().chain(many.iter_mut().filter_map(|item| item.as_mut().ok()))
}

/// Decodes a reply. If that fails, the outcome is unknown.
fn read_reply(bytes: &[u8]) -> Attempt {
    codec::decode::<ForwardReply>(bytes).map_or(Attempt::Unknown, Attempt::from)
}

/// Sends the typed command to the leader. Stops waiting when another node becomes the leader,
/// because that node knows the outcome or decides the write again.
pub(crate) async fn forward(
    node: &ShopNode,
    leader: u64,
    request: &WriteRequest,
    deadline: Instant,
    retry: bool,
    span: Option<SpanRef>,
) -> Attempt {
    ShopCounters::add(&node.counters.forwarded);
    // The leader's deadline is slightly earlier, so that its error arrives here in time. Otherwise
    // the outcome would be unknown.
    let left_ms = deadline.saturating_duration_since(Instant::now()).saturating_sub(FORWARD_MARGIN).as_millis();
    let level = node.journal().feature_level();
    let forwarded = Forwarded {
        key: request.key,
        trace: request.trace,
        command: request.command.at_level(|| level).into_owned(),
        left_ms: u32::try_from(left_ms).unwrap_or(u32::MAX),
        retry,
    };
    let encoded = forwarded.encode((level >= AUDIT_LEVEL).then_some(&request.requester), span.map(|span| span.id));
    let call = node.raft.call(leader, Bytes::from(encoded), deadline);
    let mut status = node.raft.status_watch();
    let someone_else = async {
        loop {
            let now = status.borrow_and_update().leader;
            if now.is_some_and(|now| now != leader) || status.changed().await.is_err() {
                return;
            }
        }
    };
    tokio::select! {
        biased;
        answered = call => match answered {
            Ok(bytes) => read_reply(&bytes),
            Err(CallError::NotSent) => Attempt::No(WriteError::NoLeader),
            Err(CallError::Unknown) => Attempt::Unknown,
        },
        () = someone_else => Attempt::Unknown,
    }
}

/// Requests the state of the lanes from the leader. Returns `None` if it does not reply with one.
pub(crate) async fn lanes_of(node: &ShopNode, leader: u64, deadline: Instant) -> Option<Vec<LaneStatus>> {
    let reply = call_twice(node, leader, Bytes::from_static(LANES_REQUEST), deadline).await?;
    codec::decode(&reply).ok()?
}

/// Sends a query to a service of the leader, which may be this node.
pub(crate) async fn query(node: &ShopNode, leader: u64, message: Vec<u8>, deadline: Instant) -> Option<Vec<u8>> {
    if leader == node.id {
        return tokio::time::timeout_at(deadline, answer_query(node, &message)).await.ok()?;
    }
    codec::decode(&call_twice(node, leader, Bytes::from(message), deadline).await?).ok()?
}

/// Repeats a failed query once, because a change of the key closes the connections of healthy nodes.
async fn call_twice(node: &ShopNode, peer: u64, request: Bytes, deadline: Instant) -> Option<Bytes> {
    match node.raft.call(peer, request.clone(), deadline).await {
        Err(_) if Instant::now() < deadline => node.raft.call(peer, request, deadline).await.ok(),
        reply => reply.ok(),
    }
}

async fn answer_query(node: &ShopNode, message: &[u8]) -> Option<Vec<u8>> {
    // Unlike the services of subjects, this one waits: the hosts answer between two commands.
    if let Some(query) = message.strip_prefix(LeaderServices::message(report::SERVICE, &[]).as_slice()) {
        let query = serde_json::from_slice(query).ok()?;
        return serde_json::to_vec(&node.hosts.report(node.id, query).await).ok();
    }
    node.services.answer(message, node.journal().log_time_ms())
}

/// Answers writes forwarded by other nodes. Until it is opened, which happens when the shop is
/// ready, it replies that there is no leader.
#[derive(Default)]
pub(crate) struct PeerDesk {
    leader: OnceLock<Weak<Leader>>,
}

impl PeerDesk {
    pub(crate) fn open(&self, leader: &Arc<Leader>) {
        let _ = self.leader.set(Arc::downgrade(leader));
    }
}

impl PeerService for PeerDesk {
    fn handle(&self, _from: u64, request: Bytes) -> BoxFuture<'static, Bytes> {
        let leader = self.leader.get().and_then(Weak::upgrade);
        Box::pin(async move {
            if request == LANES_REQUEST {
                return Bytes::from(codec::encode(&leader.and_then(|leader| leader.node.displayed_lanes().ok())));
            }
            if LeaderServices::is_query(&request) {
                let reply = match leader {
                    Some(leader) => answer_query(&leader.node, &request).await,
                    None => None,
                };
                return Bytes::from(codec::encode(&reply));
            }
            let reply = match (leader, Forwarded::decode(&request)) {
                (None, _) => ForwardReply::No(WriteError::NoLeader),
                (_, Err(error)) => {
                    ForwardReply::No(WriteError::Internal(format!("cannot decode a forwarded write: {error}")))
                }
                // The sender has not applied the end of the upgrade yet. It repeats the write.
                (Some(leader), Ok((_, None, _))) if leader.node.journal().feature_level() >= AUDIT_LEVEL => {
                    ForwardReply::No(WriteError::NoLeader)
                }
                (Some(leader), Ok((forwarded, requester, parent))) => {
                    let left = Duration::from_millis(forwarded.left_ms.into()).min(LEFT_MAX);
                    let Forwarded { key, trace, command, retry, .. } = forwarded;
                    let requester = requester.unwrap_or(Requester::of(Actor::Shop));
                    let request = WriteRequest { key, trace, command, requester };
                    let node = &leader.node;
                    let begun = node.now();
                    let span = OpenSpan::under(parent.map(|id| SpanRef { trace, id }), ["serve", ""], SpanRole::Server);
                    let attempt = span.around(pin!(leader.decide(&request, Instant::now() + left, retry))).await;
                    attempt.end_span(span);
                    node.counters.stages.serve.record(begun, node.now());
                    ForwardReply::from(attempt)
                }
            };
            Bytes::from(codec::encode(&reply))
        })
    }
}
