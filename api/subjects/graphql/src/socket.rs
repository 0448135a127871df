//! The protocol `graphql-transport-ws`. The socket and each of its subscriptions hold one place in the hub of the feed.

use std::{sync::Arc, time::Duration};

use agora_actors::{Consistency, ReadView};
use agora_api_base::{
    access::{auth::Principal, identity::read, tickets},
    endpoint::Call,
    response::{
        problem::{ApiResult, Code, Problem},
        reply::Reply,
    },
};
use agora_api_feed::{
    events::TypeFilter,
    from_hex,
    live::{self, LiveNews, LivePings, LiveSession, LiveSubscription, ResumePoint},
};
use agora_domain::{AccountId, id::PrefixedId, json_reader::from_json};
use axum::extract::ws::{CloseFrame, Message, WebSocket};
use futures_util::future::{TryFutureExt, pending, select_all};
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep_until, timeout};

use crate::{
    errors::{error_of, invalid},
    execute::{GraphBudget, aborted, execute},
    limits::{SMALL_RESPONSE_BYTES_MAX, TEXT_BYTES_MAX},
    links::{EVENTS, GraphUpdate, QUERY},
    plan::{GraphPlan, GraphRequest, GraphSelection, prepare},
    schema::{RestApi, ShopGraph},
};

const PROTOCOL: &str = "graphql-transport-ws";
/// Has room for a document and its variables.
const MESSAGE_BYTES_MAX: usize = 3 * TEXT_BYTES_MAX;
/// Maximum number of frames from a client between two pings.
const RECEIVED_FRAMES_MAX: u32 = 1_000;
/// Maximum size of the id of a subscription, which each of its updates repeats.
const ID_BYTES_MAX: usize = 200;
/// Time within which a client must send `connection_init`.
const INIT_TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum GraphMessage {
    ConnectionInit {},
    Ping {},
    Pong {},
    Subscribe { id: String, payload: GraphRequest },
    Complete { id: String },
}

/// Why the node closes a socket.
struct GraphClosing(CloseFrame);

impl From<Box<Problem>> for GraphClosing {
    fn from(problem: Box<Problem>) -> Self {
        Self(live::close_frame(&problem))
    }
}

/// The codes are those of the protocol.
fn closing(code: u16, reason: &'static str) -> GraphClosing {
    GraphClosing(CloseFrame { code, reason: reason.into() })
}

struct GraphStream {
    id: String,
    plan: Arc<GraphPlan>,
    session: LiveSession,
}

struct GraphSocket {
    socket: WebSocket,
    graph: &'static ShopGraph,
    call: Arc<Call>,
    streams: Vec<GraphStream>,
    budget: GraphBudget,
    send_timeout: Duration,
    is_acknowledged: bool,
}

pub async fn open(mut call: Call, rest: RestApi) -> ApiResult<Reply> {
    let upgrade = live::handshake(&mut call).await?;
    call.caller = live::redeem(&call).await?;
    call.network = call.network.filter(|_| call.caller.is_buyer());
    // The ticket of a guest may come from a link that only pays.
    if matches!(call.principal(), Principal::GuestOrder(_)) {
        return Err(Problem::new(
            Code::Forbidden,
            "this socket is not for guests: use POST /api/v2/graphql, or open /api/v2/ws",
        ));
    }
    let graph = ShopGraph::get(rest).await?;
    let place = LiveSubscription::open(&call, call.caller, None)?;
    let upgrade = upgrade.protocols([PROTOCOL]).max_message_size(MESSAGE_BYTES_MAX).max_frame_size(MESSAGE_BYTES_MAX);
    Ok(Reply::file(upgrade.on_upgrade(move |socket| async move {
        let api = call.api.clone();
        let call = Arc::new(call);
        let budget = GraphBudget::new(SMALL_RESPONSE_BYTES_MAX);
        let send_timeout = Duration::from_millis(api.config.write_timeout_ms);
        let mut open =
            GraphSocket { socket, graph, call, streams: Vec::new(), budget, send_timeout, is_acknowledged: false };
        let result = tokio::select! {
            result = open.converse() => result,
            () = live::stopping(&api) => {
                Err(Problem::new(Code::Overloaded, "the node stops: resume on another one").into())
            }
        };
        // The places are free before the client learns that it must connect again.
        drop((place, open.streams));
        live::close(open.socket, result.err().map(|closing| closing.0)).await;
    })))
}

impl GraphSocket {
    /// Runs until the client closes the socket, or returns the reason to close it.
    async fn converse(&mut self) -> Result<(), GraphClosing> {
        if self.socket.protocol().is_none() {
            return Err(closing(4_406, "request the subprotocol graphql-transport-ws"));
        }
        let (mut pings, init_by) = (LivePings::new(&self.call.api), Instant::now() + INIT_TIMEOUT);
        loop {
            tokio::select! {
                (place, news) = next_news(&mut self.streams) => {
                    // It goes to the end, so that a subscription that is far behind does not delay the others.
                    let mut stream = self.streams.remove(place);
                    let frames = stream.session.take(news?)?;
                    self.send_updates(stream, frames).await?;
                }
                message = self.socket.recv() => match (message, pings.count_received()) {
                    (None | Some(Ok(Message::Close(_))), _) => return Ok(()),
                    (_, count) if count > RECEIVED_FRAMES_MAX => return Err(closing(4_400, "send fewer frames")),
                    (Some(Ok(Message::Ping(_) | Message::Pong(_))), _) => {}
                    (Some(Ok(Message::Text(text))), _) => self.receive(text.as_str()).await?,
                    (Some(Ok(Message::Binary(_)) | Err(_)), _) => return Err(closing(4_400, "send short text frames")),
                },
                _ = pings.interval.tick() => {
                    self.checked_view()?;
                    sent_within(self.send_timeout, pings.send(&mut self.socket)).await?;
                }
                () = sleep_until(init_by), if !self.is_acknowledged => {
                    return Err(closing(4_408, "send connection_init at once"));
                }
            }
        }
    }

    /// Returns this node's rows, if the client still has the rights of its ticket in them.
    fn checked_view(&self) -> ApiResult<Arc<ReadView>> {
        let view = self.call.api.shop.read_local()?;
        tickets::recheck(&self.call.api, &view, self.call.caller)?;
        Ok(Arc::new(view))
    }

    async fn receive(&mut self, text: &str) -> Result<(), GraphClosing> {
        let message = from_json(text).map_err(|_| closing(4_400, "this is no message of the protocol"))?;
        match message {
            GraphMessage::ConnectionInit {} if self.is_acknowledged => {
                return Err(closing(4_429, "send connection_init only once"));
            }
            GraphMessage::ConnectionInit {} => {
                self.is_acknowledged = true;
                self.send(json!({"type": "connection_ack"}).to_string()).await?;
            }
            GraphMessage::Ping {} => self.send(json!({"type": "pong"}).to_string()).await?,
            GraphMessage::Pong {} => {}
            GraphMessage::Complete { id } => self.streams.retain(|stream| stream.id != id),
            GraphMessage::Subscribe { .. } if !self.is_acknowledged => {
                return Err(closing(4_401, "send connection_init first"));
            }
            GraphMessage::Subscribe { id, .. } if id.len() > ID_BYTES_MAX => {
                return Err(closing(4_400, "use a shorter id"));
            }
            GraphMessage::Subscribe { id, .. } if self.streams.iter().any(|stream| stream.id == id) => {
                return Err(closing(4_409, "a subscription with this id is running"));
            }
            GraphMessage::Subscribe { id, payload } => self.start(id, payload).await?,
        }
        Ok(())
    }

    async fn start(&mut self, id: String, request: GraphRequest) -> ApiResult<()> {
        let call = &self.call;
        let prepared = match call.api.limits.count(call.principal(), &call.headers, &call.extensions) {
            Ok(_) => prepare(self.graph, call, request).await.unwrap_or_else(|busy| Err(vec![error_of(call, &busy)])),
            Err(problem) => Err(vec![error_of(call, &problem)]),
        };
        let errors = match prepared {
            Ok(plan) if plan.root == QUERY => {
                let view = read(&call.api, Consistency::Linearizable, None).await?;
                let (result, _) = execute(self.graph, call, &plan, json!({}), Arc::new(view), &mut self.budget).await?;
                let response = result.unwrap_or_else(|problem| aborted(call, &problem));
                self.checked_view()?;
                self.send_next(&id, &response).await?;
                return self.send(json!({"id": id, "type": "complete"}).to_string()).await;
            }
            Ok(plan) => match subscribe(call, &plan.fields[0]) {
                Ok((mut session, from)) => {
                    let frames = session.begin(from).await?;
                    return self.send_updates(GraphStream { id, plan, session }, frames).await;
                }
                Err(problem) => vec![error_of(call, &problem)],
            },
            Err(errors) => errors,
        };
        self.send(json!({"id": id, "type": "error", "payload": errors}).to_string()).await
    }

    /// Sends the frames of the feed as updates, and lets the subscription wait for more.
    async fn send_updates(&mut self, stream: GraphStream, frames: Vec<Value>) -> ApiResult<()> {
        for frame in frames.into_iter().filter(|frame| frame["event"] != "notification") {
            let update = GraphUpdate {
                kind: &frame["event"],
                index: &frame["index"],
                resume_after: &frame["resume_after"],
                lineage: &frame["lineage"],
                event: &frame["data"],
                order_no: &frame["data"]["order_no"],
                status: &frame["data"]["status"],
            };
            let root = json!({&stream.plan.fields[0].name: update});
            let view = self.checked_view()?;
            let (result, _) = execute(self.graph, &self.call, &stream.plan, root, view, &mut self.budget).await?;
            let response = match result {
                Ok(response) => response,
                // An error in its place would lose the update. After a closing, the client resumes before it.
                Err(problem) if problem.code == Code::RateLimited => return Err(problem),
                Err(problem) => aborted(&self.call, &problem),
            };
            stream.session.subscription.count_frames(1);
            self.send_next(&stream.id, &response).await?;
        }
        self.streams.push(stream);
        Ok(())
    }

    async fn send_next(&mut self, id: &str, response: &str) -> ApiResult<()> {
        self.send(format!("{{\"id\":{},\"type\":\"next\",\"payload\":{response}}}", json!(id))).await
    }

    async fn send(&mut self, message: String) -> ApiResult<()> {
        let sending = self.socket.send(Message::Text(message.into())).map_err(live::lost);
        sent_within(self.send_timeout, sending).await
    }
}

/// Limits the time for a whole message. The connection's own timer starts again with each byte that a client takes.
async fn sent_within(limit: Duration, sending: impl Future<Output = ApiResult<()>>) -> ApiResult<()> {
    timeout(limit, sending).await.map_err(|_| Problem::new(Code::Overloaded, "the client reads too slowly: resume"))?
}

fn subscribe(call: &Call, field: &GraphSelection) -> ApiResult<(LiveSession, Option<ResumePoint>)> {
    let mode = if field.name == EVENTS {
        let types = field.arguments.get("types").map_or("*", String::as_str);
        live::events_mode(TypeFilter::parse(types.split(',').map(str::trim)).map_err(invalid)?, call.caller)?
    } else {
        let account = argument(field, "customerId", "the id of an account", |id| AccountId::parse_prefixed(id).ok())?;
        live::orders_mode(account, call.caller)?
    };
    let after = argument(field, "resumeAfter", "a log index", |text| text.parse().ok())?;
    let lineage = argument(field, "lineage", "that of an earlier subscription", from_hex)?;
    Ok((LiveSession::open(call, call.caller, mode)?, after.map(|after| ResumePoint { after, lineage })))
}

fn argument<T>(field: &GraphSelection, name: &str, what: &str, parse: fn(&str) -> Option<T>) -> ApiResult<Option<T>> {
    let given = field.arguments.get(name);
    given.map(|text| parse(text).ok_or_else(|| invalid(format!("{name} must be {what}")))).transpose()
}

/// Returns the place of the first subscription that has news. Dropping the future loses nothing.
async fn next_news(streams: &mut [GraphStream]) -> (usize, ApiResult<LiveNews>) {
    if streams.is_empty() {
        return pending().await;
    }
    let waits =
        streams.iter_mut().map(|GraphStream { session, .. }| Box::pin(session.subscription.next(session.after)));
    let (news, place, _) = select_all(waits.collect::<Vec<_>>()).await;
    (place, news)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_message_that_is_not_taken_closes_the_socket_so_that_the_client_resumes() {
        let problem = sent_within(Duration::ZERO, pending()).await.unwrap_err();
        assert_eq!(GraphClosing::from(problem).0.code, 1_013);
    }
}
