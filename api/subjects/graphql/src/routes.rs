//! The endpoints, and GraphQL over HTTP.

use std::sync::Arc;

use agora_api_base::{
    access::{auth::Access, permissions::OpenTo},
    endpoint::{Call, Endpoint, SentBody},
    long_work::WorkTurn,
    request::{headers::Reading, parameters, query::Query},
    response::{
        problem::{ApiResult, Code, FieldError, Problem},
        reply::Reply,
        schema::{about, string},
        typed::Json,
    },
};
use agora_domain::{json_reader::from_json, people::Permission};
use http::{HeaderMap, Method, header::ACCEPT};
use serde_json::{Map, Value, json};

use crate::{
    errors::{GraphResponse, error_of, invalid},
    execute::{GraphBudget, aborted, execute},
    limits::{DATA_BYTES_MAX, SMALL_RESPONSE_BYTES_MAX},
    links::QUERY,
    plan::{GraphRequest, prepare},
    schema::{RestApi, ShopGraph},
    socket,
};

const PATH: &str = "/api/v2/graphql";
const JSON: &str = "application/json; charset=utf-8";
const GRAPHQL_JSON: &str = "application/graphql-response+json; charset=utf-8";
/// The permissions besides `orders:read` with which some field can be read.
const READERS: [Permission; 4] =
    [Permission::CatalogRead, Permission::StockRead, Permission::CustomersRead, Permission::ChangesRead];

pub fn endpoints(rest: RestApi) -> Vec<Endpoint> {
    let for_readers = |endpoint: Endpoint| {
        let endpoint = endpoint.requires(Access::Visitor).needs(Permission::OrdersRead).or_needs(&READERS);
        endpoint.open_to(OpenTo::AlsoGuestTokens).for_one_account()
    };
    let in_body = move |call: Call, sent: SentBody<GraphRequest>| post(call, sent, rest);
    let open_socket = move |call: Call| socket::open(call, rest);
    vec![
        for_readers(Endpoint::act(Method::POST, PATH, "queryGraphql", in_body))
            .about("Runs a GraphQL query. Each field needs the permission of its REST endpoint."),
        for_readers(Endpoint::get(PATH, Access::Visitor, "queryGraphqlInUrl", move |call: Call| get(call, rest)))
            .about("Runs a GraphQL query that is in the URL.")
            .reads(&["query", "operationName", "variables", "extensions"])
            .describes(parameter),
        Endpoint::get("/api/v2/graphql/schema", Access::Public, "getGraphqlSchema", move |_: Call| sdl(rest))
            .about("Returns the GraphQL schema in the schema definition language."),
        Endpoint::get("/api/v2/ws/graphql", Access::SignIn, "openGraphqlSocket", open_socket)
            .about("Opens a WebSocket for GraphQL subscriptions, with the protocol `graphql-transport-ws`.")
            .reads(&["ticket"])
            .describes(parameter)
            .may_fail_with(&[Code::Forbidden]),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    Some(match name {
        "query" => parameters::required(parameters::like("{ orders { data { orderNo } } }", "The GraphQL document.")),
        "operationName" => about(string(), "The operation to run, if the document has several."),
        "variables" => about(string(), "The values of the operation's variables, as a JSON object."),
        "extensions" => about(string(), "A JSON object, which is ignored."),
        "ticket" => parameters::required(about(string(), "From `POST /ws/ticket`.")),
        _ => return None,
    })
}

async fn sdl(rest: RestApi) -> ApiResult<Reply> {
    Ok(Reply::text(ShopGraph::get(rest).await?.sdl.clone(), "text/plain; charset=utf-8"))
}

async fn post(call: Call, sent: SentBody<GraphRequest>, rest: RestApi) -> ApiResult<Json<GraphResponse>> {
    let turn = WorkTurn::wait(&call.api, call.network).await?;
    let request = turn.run(move || sent.parse()).await??;
    answer(&Arc::new(call), rest, request).await
}

async fn get(call: Call, rest: RestApi) -> ApiResult<Json<GraphResponse>> {
    let query = call.query()?;
    let missing = || Problem::invalid(FieldError::parameter("query", "REQUIRED", "add the GraphQL document as query"));
    let request = GraphRequest {
        query: query.given("query").ok_or_else(missing)?.to_owned(),
        operation_name: query.given("operationName").map(str::to_owned),
        variables: json_object(&query, "variables")?,
        _extensions: json_object(&query, "extensions")?,
    };
    answer(&Arc::new(call), rest, request).await
}

fn json_object(query: &Query<'_>, name: &'static str) -> ApiResult<Option<Map<String, Value>>> {
    Ok(query.read_given(name, "a JSON object", |text| from_json(text).ok())?.flatten())
}

async fn answer(call: &Arc<Call>, rest: RestApi, request: GraphRequest) -> ApiResult<Json<GraphResponse>> {
    let (graph, content_type) = (ShopGraph::get(rest).await?, content_type(&call.headers));
    let errors = match prepare(graph, call, request).await? {
        Ok(plan) if plan.root == QUERY => {
            let view = Arc::new(call.view(Reading::One).await?);
            let staleness = view.staleness();
            let bytes_max = if call.caller.is_buyer() { SMALL_RESPONSE_BYTES_MAX } else { DATA_BYTES_MAX };
            let (result, index) =
                execute(graph, call, &plan, json!({}), view, &mut GraphBudget::new(bytes_max)).await?;
            let response = result.unwrap_or_else(|problem| aborted(call, &problem));
            return Ok(Json::unchecked(Reply::text(response, content_type)).read_at(index, staleness));
        }
        Ok(_) => vec![error_of(call, &invalid("a subscription needs a socket: open /api/v2/ws/graphql"))],
        Err(errors) => errors,
    };
    // Clients of plain JSON cannot tell a GraphQL response with another status from that of a proxy.
    let status = (content_type == GRAPHQL_JSON).then_some(Code::ValidationFailed);
    let response = json!(GraphResponse { errors, data: None }).to_string();
    Ok(Json::unchecked(Reply::text(response, content_type).failed_with(status)))
}

/// Returns the newer media type if the client names it, and does not prefer plain JSON.
fn content_type(headers: &HeaderMap) -> &'static str {
    let quality = |offered: &str| {
        let ranges = headers.get_all(ACCEPT).iter().filter_map(|value| value.to_str().ok());
        let named = ranges.flat_map(|list| list.split(',')).find_map(|range| {
            let mut parts = range.split(';').map(str::trim);
            let is_named = parts.next()?.eq_ignore_ascii_case(offered.split(';').next()?);
            is_named.then(|| parts.find_map(|part| part.strip_prefix("q=")?.parse::<f32>().ok()).unwrap_or(1.0))
        });
        named.unwrap_or(0.0)
    };
    let newer = quality(GRAPHQL_JSON);
    if newer > 0.0 && newer >= quality(JSON) { GRAPHQL_JSON } else { JSON }
}
