//! Runs a plan: reads through the REST endpoints, and writes the selected fields of their responses.
//!
//! Only fields that read can fail, and these are nullable, so an error never spreads to their owner.

use std::{collections::HashMap, sync::Arc, time::Duration};

use agora_actors::ReadView;
use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    long_work::in_turns,
    response::problem::{ApiResult, Code, Problem},
};
use async_graphql::Value as Constant;
use futures_util::future::BoxFuture;
use serde::Serialize;
use serde_json::{Value, json};
use tokio::time::Instant;

use crate::{
    errors::{GraphResponse, error_of, too_many},
    limits::{DATA_BYTES_MAX, NODES_MAX, too_many_nodes},
    links::{AS_OF, QUERY},
    plan::{GraphPlan, GraphSelection},
    schema::{GraphRead, GraphSource, ShopGraph},
};

/// Number of reads that count as one more request against the client's limit.
const READS_PER_REQUEST: usize = 100;

/// A REST response, or the GraphQL error in its place.
type GraphAnswer = Result<Arc<Value>, Value>;

/// What one request or one socket may use.
#[derive(Clone, Copy)]
pub struct GraphBudget {
    /// Reads that have not yet been counted as a request. The updates of a socket add up here.
    uncounted_reads: usize,
    response_bytes_max: usize,
}

impl GraphBudget {
    pub fn new(response_bytes_max: usize) -> Self {
        Self { uncounted_reads: 0, response_bytes_max }
    }
}

/// Returns the GraphQL response of a run that has ended early.
pub fn aborted(call: &Call, problem: &Problem) -> String {
    json!(GraphResponse { errors: vec![error_of(call, problem)], data: Some(Value::Null) }).to_string()
}

/// Returns the GraphQL response or the limit that has ended the run, and the newest log index that it has
/// read. `root` has the embedded root fields.
pub async fn execute(
    graph: &'static ShopGraph,
    call: &Arc<Call>,
    plan: &Arc<GraphPlan>,
    root: Value,
    view: Arc<ReadView>,
    budget: &mut GraphBudget,
) -> ApiResult<(ApiResult<String>, u64)> {
    let shared = Arc::clone(call);
    let plan = Arc::clone(plan);
    let mut left = *budget;
    let running = async move { (respond(graph, &shared, &plan, &root, view, &mut left).await, left) };

    let (response, left) = in_turns(&call.api, call.network, Box::pin(running)).await?;
    *budget = left;
    Ok(response)
}

async fn respond(
    graph: &ShopGraph,
    call: &Call,
    plan: &GraphPlan,
    root: &Value,
    view: Arc<ReadView>,
    budget: &mut GraphBudget,
) -> (ApiResult<String>, u64) {
    let mut run = GraphRun {
        graph,
        call,
        plan,
        view,
        budget,
        deadline: Instant::now() + Duration::from_millis(call.api.config.request_timeout_ms),
        fetched: HashMap::new(),
        fetched_bytes: 0,
        error_bytes: 0,
        nodes: 0,
        path: Vec::new(),
        out: Vec::new(),
        errors: Vec::new(),
    };
    let result = run.write(plan.root, root, &plan.fields, None).await;
    let data = String::from_utf8_lossy(&run.out);
    let response = match result {
        Ok(()) if run.errors.is_empty() => Ok(format!("{{\"data\":{data}}}")),
        Ok(()) => Ok(format!("{{\"errors\":{},\"data\":{data}}}", Value::Array(run.errors))),
        Err(problem) => Err(problem),
    };
    (response, run.view.index())
}

struct GraphRun<'a> {
    graph: &'a ShopGraph,
    call: &'a Call,
    plan: &'a GraphPlan,
    view: Arc<ReadView>,
    budget: &'a mut GraphBudget,
    deadline: Instant,
    /// By operation and arguments, so that an object is read once however often it is selected.
    fetched: HashMap<String, GraphAnswer>,
    fetched_bytes: usize,
    error_bytes: usize,
    nodes: usize,
    path: Vec<Value>,
    out: Vec<u8>,
    errors: Vec<Value>,
}

impl GraphRun<'_> {
    /// Writes an object or a list of objects of the type `owner`. An error ends the whole run.
    fn write<'a>(
        &'a mut self,
        owner: &'a str,
        value: &'a Value,
        fields: &'a [GraphSelection],
        as_of: Option<&'a str>,
    ) -> BoxFuture<'a, ApiResult<()>> {
        Box::pin(async move {
            match value {
                Value::Array(items) => {
                    self.out.push(b'[');
                    for (place, item) in items.iter().enumerate() {
                        self.enter(place, place.into());
                        self.write(owner, item, fields, as_of).await?;
                        self.path.pop();
                        tokio::task::yield_now().await;
                    }
                    self.out.push(b']');
                }
                Value::Object(_) => {
                    self.out.push(b'{');
                    for (place, selection) in fields.iter().enumerate() {
                        self.enter(place, selection.key.as_str().into());
                        self.put(&selection.key)?;
                        self.out.push(b':');
                        self.write_field(owner, value, selection, as_of).await?;
                        self.path.pop();
                    }
                    self.out.push(b'}');
                }
                _ => self.put(&())?,
            }
            Ok(())
        })
    }

    fn enter(&mut self, place: usize, step: Value) {
        self.out.extend((place > 0).then_some(b','));
        self.path.push(step);
    }

    fn put(&mut self, value: &impl Serialize) -> ApiResult<()> {
        serde_json::to_writer(&mut self.out, value).map_err(Problem::storage)?;
        let advice = "lower the `limit` of its lists";
        if self.out.len() + self.error_bytes > self.budget.response_bytes_max {
            return Err(too_many("bytes in a response", self.budget.response_bytes_max, advice));
        }
        if self.fetched_bytes > DATA_BYTES_MAX {
            return Err(too_many("bytes of data", DATA_BYTES_MAX, advice));
        }
        Ok(())
    }

    async fn write_field(
        &mut self,
        owner: &str,
        parent: &Value,
        selection: &GraphSelection,
        as_of: Option<&str>,
    ) -> ApiResult<()> {
        let Some(field) = self.graph.field(owner, &selection.name) else {
            return match &self.plan.introspected {
                _ if selection.name == "__typename" => self.put(&owner),
                Constant::Object(results) if owner == QUERY => self.put(&results.get(selection.key.as_str())),
                _ => self.put(&()),
            };
        };
        let read = match &field.source {
            GraphSource::Embedded { key, .. } if selection.children.is_empty() => return self.put(&parent[key]),
            GraphSource::Embedded { key, .. } => {
                return self.write(&field.target, &parent[key], &selection.children, as_of).await;
            }
            GraphSource::Read(read) => read,
        };
        let as_of = selection.arguments.get("asOf").map(String::as_str).or(as_of);
        let fetched = self.follow(read, parent, selection, as_of).await;
        let items = fetched.as_ref().ok().filter(|_| read.page_size.is_some()).and_then(|page| page["data"].as_array());
        self.account(1 + items.map_or(0, Vec::len)).await?;
        match fetched {
            Ok(value) => self.write(&field.target, &value, &selection.children, as_of).await,
            Err(mut error) => {
                (error["path"], error["locations"]) = (json!(self.path), json!([selection.position]));
                self.error_bytes += error.to_string().len();
                self.errors.push(error);
                self.put(&())
            }
        }
    }

    /// Applies the limits to what was really read, since the plan only estimates the lists inside objects.
    async fn account(&mut self, nodes: usize) -> ApiResult<()> {
        let call = self.call;
        self.nodes += nodes;
        if self.nodes > NODES_MAX {
            return Err(too_many_nodes());
        }
        if Instant::now() > self.deadline {
            return Err(Problem::new(Code::Overloaded, "the query takes too long: lower the `limit` of its lists"));
        }
        while self.budget.uncounted_reads >= READS_PER_REQUEST {
            self.budget.uncounted_reads -= READS_PER_REQUEST;
            call.api.limits.count(call.principal(), &call.headers, &call.extensions)?;
        }
        // Handlers that find their rows at once would never give up the turn.
        tokio::task::yield_now().await;
        Ok(())
    }

    async fn follow(
        &mut self,
        read: &GraphRead,
        parent: &Value,
        selection: &GraphSelection,
        as_of: Option<&str>,
    ) -> GraphAnswer {
        let GraphRead { link, endpoint, parameters, .. } = read;
        let mut arguments: Vec<(&str, &str)> = Vec::new();
        for (name, parameter) in parameters {
            let value = if parameter == AS_OF { as_of } else { selection.arguments.get(name).map(String::as_str) };
            arguments.extend(value.map(|value| (parameter.as_str(), value)));
        }
        if link.owner == QUERY {
            return self.fetch(endpoint, &arguments).await;
        }
        let is_related = link.aggregate.is_none_or(|aggregate| parent["aggregate"] == aggregate);
        let Some(key) = parent[link.key].as_str().filter(|_| is_related) else { return Ok(Arc::default()) };
        let Some(finder) = &read.finder else {
            arguments.push((link.parameter, key));
            return self.fetch(endpoint, &arguments).await;
        };
        let page = self.fetch(finder, &[(link.parameter, key)]).await?;
        let Some(found) = endpoint.path.split(['{', '}']).nth(1).zip(page["data"][0]["id"].as_str()) else {
            return Ok(Arc::default());
        };
        self.fetch(endpoint, &[&arguments[..], &[found]].concat()).await
    }

    async fn fetch(&mut self, endpoint: &Arc<Endpoint>, arguments: &[(&str, &str)]) -> GraphAnswer {
        let name = format!("{} {arguments:?}", endpoint.operation);
        if let Some(known) = self.fetched.get(&name) {
            return known.clone();
        }
        self.fetched_bytes += name.len();
        // The public catalogue needs no key, and prices each product. So it costs as much as with REST.
        self.budget.uncounted_reads += if endpoint.access == Access::Visitor { READS_PER_REQUEST } else { 1 };
        let fetched = self.read(endpoint, arguments).await.map_err(|problem| error_of(self.call, &problem));
        self.fetched.insert(name, fetched.clone());
        fetched
    }

    async fn read(&mut self, endpoint: &Arc<Endpoint>, arguments: &[(&str, &str)]) -> ApiResult<Arc<Value>> {
        let mut reply = self.call.read_through(endpoint, arguments, &self.view).await?;
        // A search or a cursor can be ahead of the view, and name objects that it lacks.
        if reply.log_index().is_some_and(|index| index > self.view.index()) {
            self.view = Arc::new(self.call.api.shop.read_local()?);
        }
        let body = reply.take_body().await?;
        self.fetched_bytes += body.len();
        serde_json::from_slice(&body).map(Arc::new).map_err(Problem::storage)
    }
}
