//! The endpoints of WebSockets, and who may listen to what.

use agora_actors::Consistency;
use agora_api_base::{
    access::{
        auth::{Access, Caller, Principal, unauthenticated, unknown_key},
        identity::{identify, read},
        permissions::OpenTo,
        tickets::{self, TICKET_S},
    },
    endpoint::{Call, Endpoint},
    request::{parameters, query::Query},
    response::{
        problem::{ApiResult, Code, FieldError, Problem},
        reply::Reply,
        schema::{about, count, hex, id, one_of, string},
        typed::Json,
    },
};
use agora_domain::{AccountId, ErrorText, id::PrefixedId, people::Permission};
use http::{HeaderMap, HeaderValue, Method, header::AUTHORIZATION};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

use super::{
    listeners::LiveTopic,
    session::{LiveMode, LiveSession, ResumePoint},
    socket,
};
use crate::{
    events::TypeFilter,
    pages::{from_hex, types},
};

const MODES: [&str; 3] = ["orders", "hints", "events"];
/// The permissions besides `changes:read` with which a socket has something to send.
const READERS: [Permission; 7] = [
    Permission::OrdersRead,
    Permission::CatalogRead,
    Permission::StockRead,
    Permission::CustomersRead,
    Permission::PromotionsRead,
    Permission::PaymentsRead,
    Permission::SettingsRead,
];

pub fn endpoints() -> Vec<Endpoint> {
    let of_statuses = |path: &'static str, operation: &'static str| {
        Endpoint::get(path, Access::SignIn, operation, open_for_statuses)
            .about("Opens a WebSocket that sends `order_status_updated` for each new status of the client's orders.")
            .reads(&["token", "customer_id", "user_id", "resume_after", "lineage"])
            .describes(parameter)
            .may_fail_with(&[Code::Forbidden, Code::NotFound])
    };
    vec![
        Endpoint::act(Method::POST, "/api/v2/ws/ticket", "createSocketTicket", create_ticket)
            .requires(Access::Shop)
            .needs(Permission::ChangesRead)
            .or_needs(&READERS)
            .open_to(OpenTo::AlsoPayToken)
            .for_one_account()
            .about("Returns a ticket that opens one WebSocket, so that the client's token appears in no URL."),
        Endpoint::get("/api/v2/ws", Access::SignIn, "openSocket", open)
            .about("Opens a WebSocket that sends changes of orders, hints for lists, or whole events.")
            .reads(&["ticket", "mode", "types", "customer_id", "user_id", "resume_after", "lineage"])
            .describes(parameter)
            .may_fail_with(&[Code::Forbidden, Code::NotFound]),
        of_statuses("/api/v2/ws/state", "openStatusSocket"),
        of_statuses("/ws/state", "openStatusSocketWithoutPrefix"),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    Some(match name {
        "ticket" => parameters::required(about(string(), "From `POST /ws/ticket`.")),
        "token" => about(string(), "An access token, an order's token or a key, unless `Authorization` has it."),
        "mode" => about(one_of(&MODES), "Default: `orders` for clients of one account, otherwise `events`."),
        "types" => parameters::like("order.*", "Types or patterns of hints and events, separated by commas."),
        "customer_id" | "user_id" => about(id(AccountId::PREFIX), "Selects the orders of one account."),
        "resume_after" => about(count(), "The `resume_after` of the last frame that the client has received."),
        "lineage" => about(hex(32), "The `lineage` of the previous socket. After a restore, `gap` is sent."),
        _ => return None,
    })
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "SocketTicket")]
struct SocketTicketView {
    /// For `GET /ws`. Each node accepts it once.
    ticket: String,
    /// Seconds for which the ticket is valid.
    expires_in: u64,
}

async fn create_ticket(call: Call) -> ApiResult<Json<SocketTicketView>> {
    let ticket = tickets::issue(&call.api, call.caller, call.api.shop.now_s())?;
    Ok(Json::new(&SocketTicketView { ticket, expires_in: TICKET_S }))
}

async fn open(mut call: Call) -> ApiResult<Reply> {
    let upgrade = socket::handshake(&mut call).await?;
    let query = call.query()?;
    let (from, filter) = (resume_point(&query)?, types(&query)?);
    let mode = query.read("mode", "orders, hints or events", |text| MODES.into_iter().find(|mode| *mode == text))?;
    let caller = redeem(&call).await?;
    let filter = || filter.map_or_else(|| TypeFilter::parse(["*"]).map_err(Problem::storage), Ok);
    let mode = match (mode, caller.account) {
        (Some("orders"), _) | (None, Some(_)) => orders(&query, caller)?,
        (Some("hints"), None) => LiveMode::Hints(filter()?),
        _ => events_mode(filter()?, caller)?,
    };
    let (unused, modes): (&[&'static str], _) = match mode {
        LiveMode::Own(_) | LiveMode::AllOrders => (&["types"], "the modes hints and events"),
        LiveMode::Hints(_) | LiveMode::Events(_) => (&["customer_id", "user_id"], "the mode orders"),
    };
    if let Some(name) = unused.iter().copied().find(|name| query.given(name).is_some()) {
        let message = ErrorText::new("{name} is only for {modes}").with("name", name).with("modes", modes);
        return Err(Problem::invalid(FieldError::parameter(name, "INVALID", message)));
    }
    Ok(socket::accept(upgrade, LiveSession::open(&call, caller, mode)?, from))
}

async fn open_for_statuses(mut call: Call) -> ApiResult<Reply> {
    let upgrade = socket::handshake(&mut call).await?;
    let query = call.query()?;
    let from = resume_point(&query)?;
    let headers = match query.get("token") {
        Some(token) => {
            let bearer = HeaderValue::try_from(format!("Bearer {token}")).map_err(|_| unknown_key())?;
            HeaderMap::from_iter([(AUTHORIZATION, bearer)])
        }
        None => call.headers.clone(),
    };
    let caller = identify(&call.api, &headers).await?;
    let mode = orders(&query, caller)?;
    let view = read(&call.api, Consistency::Linearizable, None).await?;
    tickets::recheck(&call.api, &view, caller)?;
    let mut session = LiveSession::open(&call, caller, mode)?;
    session.is_status_only = true;
    Ok(socket::accept(upgrade, session, from))
}

/// Returns the client of the parameter `ticket`.
///
/// # Errors
/// 401 if there is no valid one.
pub async fn redeem(call: &Call) -> ApiResult<Caller> {
    let query = call.query()?;
    let ticket = query.get("ticket").ok_or_else(|| unauthenticated("add a ticket from POST /api/v2/ws/ticket"))?;
    tickets::redeem(&call.api, ticket).await
}

/// # Errors
/// 403 if the client may not read the whole feed.
pub fn events_mode(filter: TypeFilter, caller: Caller) -> ApiResult<LiveMode> {
    if caller.account.is_some() {
        let detail = "this mode has data of all customers, and you may only use that of one";
        return Err(Problem::new(Code::RowScope, detail));
    }
    require(caller, Permission::ChangesRead)?;
    Ok(LiveMode::Events(filter))
}

fn orders(query: &Query<'_>, caller: Caller) -> ApiResult<LiveMode> {
    let name = query.name_among("customer_id", "user_id")?;
    let account = query.read_given(name, "the id of an account", |text| AccountId::parse_prefixed(text).ok())?;
    orders_mode(account, caller)
}

/// Returns the orders that the client wants and may read.
///
/// # Errors
/// 403 without the permission, 404 for another customer's account.
pub fn orders_mode(account: Option<AccountId>, caller: Caller) -> ApiResult<LiveMode> {
    if let Principal::GuestOrder(order) = caller.principal {
        return Ok(LiveMode::Own(LiveTopic::Order(order)));
    }
    if !matches!(caller.principal, Principal::Customer(_)) {
        require(caller, Permission::OrdersRead)?;
    }
    if let (None, Some(own), Some(_)) = (account, caller.account, caller.guests.accounts().next()) {
        return Ok(LiveMode::Own(LiveTopic::Accounts(own, caller.guests)));
    }
    match account.or(caller.account) {
        Some(account) if caller.may_use(account) => Ok(LiveMode::Own(LiveTopic::Account(account))),
        Some(account) => Err(Problem::not_found(AccountId::KIND, account.to_string())),
        None => Ok(LiveMode::AllOrders),
    }
}

fn require(caller: Caller, permission: Permission) -> ApiResult<()> {
    if caller.permissions.has(permission) {
        return Ok(());
    }
    Err(Problem::new(Code::Forbidden, format!("this socket requires the permission {}", permission.as_str())))
}

fn resume_point(query: &Query<'_>) -> ApiResult<Option<ResumePoint>> {
    let after = query.read_given("resume_after", "a log index such as 120331", |text| text.parse::<u64>().ok())?;
    let lineage = query.read_given("lineage", "the lineage of an earlier socket, 32 hex digits", from_hex)?;
    Ok(after.map(|after| ResumePoint { after, lineage }))
}
