//! An actor in responses. Codes, units and statuses need only `cluster:read`; people and money need the
//! permission that reads them elsewhere.

use std::time::Duration;

use agora_actors::{
    ReadView,
    activity::{report::EntityActivity, ring::CommandRecord},
};
use agora_api_base::{
    endpoint::Call,
    response::{
        money::MoneyView,
        problem::ApiResult,
        schema::{about, count, list, object, of, one_of, or_null, string, time},
        time::Time,
    },
    shared::actor_view::{ActorNames, with_actor},
};
use agora_domain::{
    AccountId, Kind, Money, OrderId, OrderStatus, SkuId, Uid,
    people::{Actor, Permission},
};
use serde_json::{Value, json};

pub const KINDS: [(Kind, &str); 3] = [(Kind::Sku, "sku"), (Kind::Order, "order"), (Kind::Account, "account")];

pub fn schemas() -> Value {
    let mut command = with_actor(object([
        ("command", about(string(), "Such as `RESERVE`. Names may change between releases.")),
        ("result", about(or_null(one_of(&["GRANTED", "REFUSED", "NOT_NOW", "OVERLOADED"])), "Null while it waits.")),
        ("reason", or_null(string())),
        ("at", about(time(), "The time of its decision, or since which it waits.")),
        ("wait_us", about(count(), "Microseconds for which it has waited.")),
    ]));
    command["properties"]["actor"] =
        about(string(), "Its sender, as in events; without `customers:read` just `customer`.");
    let state = object([
        ("name?", about(string(), "A SKU's code, an order's number or, with `customers:read`, an account's name.")),
        ("on_hand?", about(count(), "A SKU's units, including reserved ones.")),
        ("available?", about(count(), "A SKU's units that can be ordered.")),
        ("status?", of("OrderStatus")),
        ("timer_at?", about(or_null(time()), "When an order expires, or takes its next step by itself.")),
        ("total?", about(of("Money"), "An order's total, with `orders:read`.")),
        ("balances?", about(list("Money"), "An account's balances, with `customers:read`.")),
    ]);
    json!({
        "ActorCommand": command,
        "ActorActivity": object([
            ("id", string()),
            ("kind", one_of(&KINDS.map(|kind| kind.1))),
            ("state", about(or_null(state), "The committed state; null if nothing has this id.")),
            ("commands_per_minute", about(count(), "Commands in the last minute; extrapolated under high load.")),
            ("refusals_per_minute", about(count(), "Those of them that were refused.")),
            ("wait_p99_us", about(count(), "99 % of them were decided within this many microseconds.")),
            ("in_flight", about(count(), "Granted commands that are not committed yet.")),
            ("waiting", about(count(), "Requests that wait for the result of those in flight.")),
            ("queue", about(list("ActorCommand"), "The first 50 queued commands. Orders wait outside the queue.")),
            ("decisions", about(list("ActorCommand"), "Newest first.")),
        ]),
        "ActorKind": object([
            ("kind", one_of(&["sku", "order", "account", "claim", "document", "quota"])),
            ("in_memory", about(count(), "Entities in the leader's memory.")),
            ("undecided", about(count(), "Commands in mailboxes and queues.")),
            ("decided", about(count(), "Commands since the leader's process started.")),
        ]),
        "BusyActors": object([
            ("leader", about(count(), "The node on which the actors run.")),
            ("kinds", about(list("ActorKind"), "Totals of all kinds of entities.")),
            ("data", about(list("ActorActivity"), "By waiting requests, then by commands, then by the last decision.")),
        ]),
    })
}

pub fn describe(call: &Call, rows: &ReadView, kind: Kind, id: Uid, activity: &EntityActivity) -> ApiResult<Value> {
    let (kind, id, state) = match kind {
        Kind::Sku => ("sku", SkuId(id).to_string(), sku_state(rows, SkuId(id))?),
        Kind::Order => ("order", OrderId(id).to_string(), order_state(call, rows, OrderId(id))?),
        _ => ("account", AccountId(id).to_string(), account_state(call, rows, AccountId(id))?),
    };
    let (mut names, now_ms) = (ActorNames::new(rows, call.caller), call.api.shop.wall_ms());
    let mut shown = |age: Duration, command: &CommandRecord| -> ApiResult<Value> {
        let mut view = match command.caller {
            Actor::Customer(_) if !call.may(Permission::CustomersRead) => json!({"actor": "customer"}),
            caller => json!(names.view(Some(caller))?),
        };
        view["command"] = json!(command.name);
        view["result"] = json!(command.result);
        view["reason"] = json!(command.reason);
        view["at"] = json!(Time(now_ms - age.as_millis() as i64));
        view["wait_us"] = json!(command.wait.as_micros() as u64);
        Ok(view)
    };
    let queue = activity.pending.queue.iter().map(|one| shown(one.wait, one)).collect::<ApiResult<Vec<_>>>()?;
    let decisions = activity.decisions.iter().map(|(age, one)| shown(*age, one)).collect::<ApiResult<Vec<_>>>()?;
    Ok(json!({
        "id": id, "kind": kind, "state": state, "queue": queue, "decisions": decisions,
        "commands_per_minute": activity.commands_per_minute, "refusals_per_minute": activity.refusals_per_minute,
        "in_flight": activity.pending.in_flight, "waiting": activity.pending.waiting,
        "wait_p99_us": activity.wait_p99.as_micros() as u64,
    }))
}

fn sku_state(rows: &ReadView, id: SkuId) -> ApiResult<Value> {
    let Some(sku) = rows.sku(id)? else { return Ok(Value::Null) };
    Ok(json!({"name": sku.terms.code, "on_hand": sku.on_hand_units, "available": sku.available_units()}))
}

fn order_state(call: &Call, rows: &ReadView, id: OrderId) -> ApiResult<Value> {
    let Some(order) = rows.order(id)? else { return Ok(Value::Null) };
    let timer_ms = match order.status() {
        OrderStatus::Created | OrderStatus::Paying => Some(order.expires_ms()),
        _ => order.due().map(|due| due.at_ms),
    };
    let mut state =
        json!({"name": rows.short_number(id)?, "status": order.status().as_str(), "timer_at": timer_ms.map(Time)});
    if call.may(Permission::OrdersRead) {
        state["total"] = json!(MoneyView::from(order.total));
    }
    Ok(state)
}

fn account_state(call: &Call, rows: &ReadView, id: AccountId) -> ApiResult<Value> {
    let Some(account) = rows.account(id)? else { return Ok(Value::Null) };
    if !call.may(Permission::CustomersRead) {
        return Ok(json!({}));
    }
    let balances = account.wallets.iter().map(|(currency, wallet)| Money::new(wallet.balance_minor, *currency));
    Ok(json!({"name": rows.customer_name(id)?, "balances": balances.map(MoneyView::from).collect::<Vec<_>>()}))
}
