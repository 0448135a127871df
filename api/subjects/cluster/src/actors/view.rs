//! An actor in responses. Codes, units and statuses need only `cluster:read`; people and money need the
//! permission that reads them elsewhere.

use std::time::Duration;

use agora_actors::{
    ReadView,
    activity::{
        report::{EntityActivity, KindActivity},
        ring::{CommandRecord, CommandResult},
    },
};
use agora_api_base::{
    endpoint::Call,
    response::problem::ApiResult,
    shared::actor_view::{ActorNames, ActorView},
};
use agora_domain::{
    AccountId, Kind, Money, OrderId, OrderStatus, SkuId, Uid,
    people::{Actor, Permission},
    time::Timestamp,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::wire::variant_name;

pub const KINDS: [(Kind, &str); 3] = [(Kind::Sku, "sku"), (Kind::Order, "order"), (Kind::Account, "account")];

#[derive(Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct BusyActors {
    /// The node on which the actors run.
    pub leader: u64,
    /// Totals of all kinds of entities.
    pub kinds: Vec<KindActivity>,
    /// By waiting requests, then by commands, then by the last decision.
    pub data: Vec<ActorActivity>,
}

#[derive(Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct ActorActivity {
    pub id: String,
    #[schemars(extend("enum" = KINDS.map(|kind| kind.1)))]
    pub kind: String,
    /// The committed state; null if nothing has this id.
    pub state: Option<ActorState>,
    /// Commands in the last minute; extrapolated under high load.
    pub commands_per_minute: u64,
    /// Those of them that were refused.
    pub refusals_per_minute: u64,
    /// 99 % of them were decided within this many microseconds.
    pub wait_p99_us: u64,
    /// Granted commands that are not committed yet.
    pub in_flight: usize,
    /// Requests that wait for the result of those in flight.
    pub waiting: usize,
    /// The first 50 queued commands. Orders wait outside the queue.
    pub queue: Vec<ActorCommand>,
    /// Newest first.
    pub decisions: Vec<ActorCommand>,
}

#[derive(Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(inline)]
pub struct ActorState {
    /// A SKU's code, an order's number or, with `customers:read`, an account's name.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("nullable" = true))]
    pub name: Option<Option<String>>,
    /// A SKU's units, including reserved ones.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub on_hand: Option<u64>,
    /// A SKU's units that can be ordered.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub available: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<OrderStatus>")]
    pub status: Option<String>,
    /// When an order expires, or takes its next step by itself.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("nullable" = true))]
    pub timer_at: Option<Option<Timestamp>>,
    /// An order's total, with `orders:read`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub total: Option<ActorAmount>,
    /// An account's balances, with `customers:read`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub balances: Option<Vec<ActorAmount>>,
}

#[derive(Serialize, Deserialize, JsonSchema)]
#[schemars(inline, with = "Money")]
pub struct ActorAmount {
    pub amount: i64,
    pub currency: String,
}

impl From<Money> for ActorAmount {
    fn from(money: Money) -> Self {
        Self { amount: money.minor, currency: money.currency.to_string() }
    }
}

#[derive(Serialize, Deserialize, JsonSchema)]
pub struct ActorCommand {
    /// Such as `RESERVE`. Names may change between releases.
    pub command: String,
    /// Null while it waits.
    #[schemars(with = "Option<CommandResult>")]
    pub result: Option<String>,
    pub reason: Option<String>,
    /// The time of its decision, or since which it waits.
    pub at: Timestamp,
    /// Microseconds for which it has waited.
    pub wait_us: u64,
    /// Its sender, as in events; without `customers:read` just `customer`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub actor: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub actor_name: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub actor_label: Option<String>,
}

pub fn describe(
    call: &Call,
    rows: &ReadView,
    kind: Kind,
    id: Uid,
    activity: &EntityActivity,
) -> ApiResult<ActorActivity> {
    let (kind, id, state) = match kind {
        Kind::Sku => ("sku", SkuId(id).to_string(), sku_state(rows, SkuId(id))?),
        Kind::Order => ("order", OrderId(id).to_string(), order_state(call, rows, OrderId(id))?),
        _ => ("account", AccountId(id).to_string(), account_state(call, rows, AccountId(id))?),
    };
    let mut names = ActorNames::new(rows, call.caller);
    let now_ms = call.api.shop.now_ms();
    let mut shown = |age: Duration, command: &CommandRecord| -> ApiResult<ActorCommand> {
        let (actor, named) = match command.caller {
            Actor::Customer(_) if !call.may(Permission::CustomersRead) => ("customer".to_owned(), ActorView::default()),
            caller => (caller.to_string(), names.view(Some(caller))?),
        };
        Ok(ActorCommand {
            command: command.name.to_string(),
            result: command.result.map(variant_name),
            reason: command.reason.as_deref().map(str::to_owned),
            at: Timestamp::clamped(now_ms - age.as_millis() as i64),
            wait_us: command.wait.as_micros() as u64,
            actor: Some(actor),
            actor_name: named.actor_name,
            actor_label: named.actor_label,
        })
    };
    let queue = activity.pending.queue.iter().map(|one| shown(one.wait, one)).collect::<ApiResult<Vec<_>>>()?;
    let decisions = activity.decisions.iter().map(|(age, one)| shown(*age, one)).collect::<ApiResult<Vec<_>>>()?;
    Ok(ActorActivity {
        id,
        kind: kind.to_owned(),
        state,
        commands_per_minute: activity.commands_per_minute,
        refusals_per_minute: activity.refusals_per_minute,
        wait_p99_us: activity.wait_p99.as_micros() as u64,
        in_flight: activity.pending.in_flight,
        waiting: activity.pending.waiting,
        queue,
        decisions,
    })
}

fn sku_state(rows: &ReadView, id: SkuId) -> ApiResult<Option<ActorState>> {
    let Some(sku) = rows.sku(id)? else { return Ok(None) };
    Ok(Some(ActorState {
        name: Some(Some(sku.terms.code.to_string())),
        on_hand: Some(sku.on_hand_units),
        available: Some(sku.available_units()),
        ..ActorState::default()
    }))
}

fn order_state(call: &Call, rows: &ReadView, id: OrderId) -> ApiResult<Option<ActorState>> {
    let Some(order) = rows.order(id)? else { return Ok(None) };
    let timer_ms = match order.status() {
        OrderStatus::Created | OrderStatus::Paying => Some(order.expires_ms()),
        _ => order.due().map(|due| due.at_ms),
    };
    Ok(Some(ActorState {
        name: Some(Some(rows.short_number(id)?)),
        status: Some(order.status().as_str().to_owned()),
        timer_at: Some(timer_ms.map(Timestamp::clamped)),
        total: call.may(Permission::OrdersRead).then(|| order.total.into()),
        ..ActorState::default()
    }))
}

fn account_state(call: &Call, rows: &ReadView, id: AccountId) -> ApiResult<Option<ActorState>> {
    let Some(account) = rows.account(id)? else { return Ok(None) };
    if !call.may(Permission::CustomersRead) {
        return Ok(Some(ActorState::default()));
    }
    let balances = account.wallets.iter().map(|(currency, wallet)| Money::new(wallet.balance_minor, *currency));
    Ok(Some(ActorState {
        name: Some(rows.customer_name(id)?),
        balances: Some(balances.map(Into::into).collect()),
        ..ActorState::default()
    }))
}
