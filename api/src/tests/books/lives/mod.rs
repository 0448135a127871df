//! Random lives of orders across subjects, in shops whose rules change in between.
//!
//! `actions` lists what can happen, and `steps` takes one of them. `laws` and `honest_prices` have what holds after
//! each step. Three gates make everything that moves money or goods take part:
//!
//! - `Action::of` does not compile without an action for every command of an order.
//! - `../routes.txt` lists every write of the API as part of the lives, or as neutral.
//! - `run` fails unless each action and each such route has succeeded, also for a buyer where buyers may send it.
//!
//! So a new command or route that moves either needs an `Action`, with the states in which it is tried and its request
//! in `steps`. One that is no part of an order's life needs a line in `errands.txt` instead.
//!
//! With `AGORA_LONG=1` there are 100,000 steps. `AGORA_SEED=100..200` runs some shops, and `AGORA_SEED=7` one,
//! with all its requests in the output.
//!
//! Seeds from 10,000 are shops with a tax policy, whose buyers `markets` draws.
//! In every third shop, each order has a SKU in two lines, one of them engraved for a surcharge. Half of
//! these shops add a fee for it.
//! Every fourth shop opens with a clock that is 40 days ahead, and its time returns between two steps.
//!
//! Some seeds also open the shop of `limits`, in which staff and agents meet the defaults of the setup, and that of
//! `errands`, in which money and stock move outside the life of an order. They also try the laws of `codes` and
//! `wrong_imports`.

mod actions;
mod cards;
mod cases;
mod codes;
mod commissions;
mod edits;
mod errands;
mod honest_prices;
mod laws;
mod limits;
mod markets;
mod old_order;
mod parcels;
mod payments;
mod purchases;
mod reports;
mod revocations;
mod rewards;
mod run;
mod shop;
mod steps;
mod wrong_imports;

use std::{cell::Cell, collections::BTreeSet};

use agora_actors::OrderFilter;
use agora_api_base::{access::order_tokens::order_token, response::schema::merge};
use agora_domain::{
    AccountId, Order, OrderId,
    document::{DocumentBody, DocumentId, ListKey},
    id::PrefixedId,
};

use self::{actions::Action, honest_prices::HonestPrices, run::is_one_shop};
use super::*;
use crate::tests::{invoices::electronic::with_vies, provider_bench::pausable_world};

/// The difference between the lamp's price and its price for agents who buy two. No other SKU has one.
const LAMP_CREDIT_MINOR: i64 = 4_000;
/// Growth points from which a buyer has the level `GOLD`. No purchase earns as many.
const GOLD_POINTS: u64 = 1_000_000;

struct Dice(Cell<u64>);

impl Dice {
    fn below(&self, limit: usize) -> usize {
        self.0.set(self.0.get().wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407));
        (self.0.get() >> 33) as usize % limit
    }

    fn pick<T: Clone>(&self, values: &[T]) -> T {
        values[self.below(values.len())].clone()
    }
}

/// Two variants of one product, which buyers exchange for each other.
type SkuPair = [String; 2];

struct RandomShop {
    bench: Bench,
    dice: Dice,
    seed: u64,
    /// They have the reduced rate, and their prices change.
    teas: SkuPair,
    /// They cost 30.00 and 35.00, or both 20.00 while their sale runs.
    shirts: SkuPair,
    /// Both cost 100.00, and the first has a price for agents.
    lamps: SkuPair,
    /// It costs 40.00, or 25.00 from two.
    candle: String,
    card: String,
    /// The second category of teas, shirts and lamps.
    category: String,
    /// A category with a promotion. Like the level `GOLD`, it has members only during an edit.
    clearance: String,
    agent: String,
    /// The only channel for agents' withdrawals.
    channel: &'static str,
    reviewer: String,
    /// The present time for returns, and for confirming a receipt.
    days: Cell<i64>,
    shipping_method: String,
    /// Paths of the rules that change.
    shipping_template: String,
    offers: Vec<String>,
    engraving: Option<String>,
    engraving_fee: Option<String>,
}

/// One purchase: its first order, with that order's replacements and additions.
struct Life {
    first: OrderId,
    buyer: AccountId,
    /// Only a guest has one.
    email: Option<String>,
    agent: String,
    buyer_is_agent: bool,
    agreed_days: i64,
    prices: HonestPrices,
    reward: Option<rewards::SpentReward>,
}

impl RandomShop {
    fn below(&self, limit: usize) -> usize {
        self.dice.below(limit)
    }

    fn pick<T: Clone>(&self, values: &[T]) -> T {
        self.dice.pick(values)
    }

    fn rows(&self) -> ReadView {
        self.bench.state.shop.read_local().unwrap()
    }

    /// A postdated order counts as placed at the return of the time.
    fn placed_ms(&self, order: &Order) -> i64 {
        self.rows().time_returns().unwrap().entry_ms(order.steps[0].index, order.created_ms())
    }

    /// Returns the purchase that has an order: the first order, then its replacements and additions.
    fn orders(&self, member: OrderId) -> Vec<Order> {
        let view = self.rows();
        let member = view.order(member).unwrap().unwrap();
        let filter = OrderFilter { account: Some(member.account), status: None };
        let all = view.orders(filter, None, false, 100).unwrap().0.items;

        let parent = |id: &OrderId| {
            let order = all.iter().find(|order| order.id == *id)?;
            order.replaces().map(|exchange| exchange.order).or(order.adds_to())
        };
        let first = |id: OrderId| std::iter::successors(Some(id), parent).last();
        all.iter().filter(|order| first(order.id) == first(member.id)).cloned().collect()
    }

    async fn read(&self, path: &str) -> Value {
        self.bench.send(get(&format!("/api/v2/{path}"))).await.expect(200)
    }

    async fn attempt(&self, path: &str, body: Value) -> Option<Value> {
        attempt(&self.bench, SHOP_KEY, path, body).await
    }

    /// Sends a request with the order's token or as staff. The buyer goes first, until one has succeeded.
    async fn attempt_as_either(&self, order: &Order, path: &str, body: Value) -> Option<Value> {
        let is_by_staff = self.below(2) == 0 && self.bench.has_served_buyer(&full_path(path));
        let token = if is_by_staff { SHOP_KEY.to_owned() } else { self.token_of(order) };
        attempt(&self.bench, &token, path, body).await
    }

    fn token_of(&self, order: &Order) -> String {
        order_token(&self.bench.state, &self.rows(), order.id).ok().unwrap()
    }

    async fn act(&self, order: &Order, name: &str, body: Value) -> Option<Value> {
        self.attempt(&format!("orders/{}/{name}", order.id.number()), body).await
    }

    async fn act_as_buyer(&self, order: &Order, name: &str, body: Value) -> Option<Value> {
        attempt(&self.bench, &self.token_of(order), &format!("orders/{}/{name}", order.id.number()), body).await
    }

    async fn act_as_either(&self, order: &Order, name: &str, body: Value) -> Option<Value> {
        self.attempt_as_either(order, &format!("orders/{}/{name}", order.id.number()), body).await
    }
}

fn full_path(path: &str) -> String {
    if path.starts_with('/') { path.to_owned() } else { format!("/api/v2/{path}") }
}

/// Returns `None` if a rule of the shop refuses the request. A visitor has an empty `token`.
async fn attempt(bench: &Bench, token: &str, path: &str, body: Value) -> Option<Value> {
    let request = post(&full_path(path), body.clone()).without("authorization");
    let got = bench.write(if token.is_empty() { request } else { sign_in::with(request, token) }).await;
    let answer = got.json();
    if is_one_shop() {
        let sender = if token == SHOP_KEY { "" } else { &token[..token.len().min(3)] };
        println!("  {sender} {path} {body}: {} {}", got.status, answer["detail"].as_str().unwrap_or_default());
    }
    assert!(got.status < 300 || matches!(got.status, 402 | 409 | 422), "{answer}");
    (got.status < 300).then_some(answer)
}

async fn change(bench: &Bench, method: Method, path: &str, body: Value) {
    if is_one_shop() {
        println!("  {path} {body}");
    }
    bench.write(ask(method, path).json(&body).header("if-match", "*")).await.expect(200);
}

async fn new_agent(bench: &Bench, account: &str) -> String {
    text(&bench.write(post("/api/v2/agents", json!({"customer_id": account, "tier": "A"}))).await.expect(201)["id"])
}

/// Returns the key of the second person, who approves what the shop's key has requested.
async fn new_reviewer(bench: &Bench) -> String {
    let key = json!({"name": "Finance", "permissions": ["refunds:approve", "withdrawals:approve"]});
    text(&bench.write(post("/api/v2/api-keys", key)).await.expect(201)["secret"])
}

fn documents<T: DocumentBody>(view: &ReadView, list: ListKey) -> Vec<(DocumentId<T>, T)> {
    let ids = view.document_ids::<T>(list, None, false).map(Result::unwrap);
    ids.map(|id| (id, view.content::<T>(id.uid()).unwrap().unwrap())).collect()
}

fn minor(amount: &Value) -> i64 {
    amount["amount"].as_i64().unwrap_or(0)
}

fn time_of(value: &Value) -> Option<i64> {
    serde_json::from_value::<Timestamp>(value.clone()).ok().map(Timestamp::ms)
}

fn gold_from(points: u64) -> Value {
    json!([{"code": "GOLD", "name": "Gold", "min_growth": points}])
}

fn tax_rates(standard_ppm: u32) -> Value {
    let class = |code: &str, ppm: u32| json!({"code": code, "rates": [{"rate_ppm": ppm}]});
    json!({"classes": [class("standard", standard_ppm), class("reduced", 70_000)]})
}

fn commission_rates(rate_bps: u32) -> Value {
    json!({"levels": [{"level": 1, "rate_bps": rate_bps}], "self_purchase": "CREDIT"})
}

fn fee(minor: i64) -> Value {
    json!({"zones": [{"regions": ["*"], "first_fee_minor": minor, "free_over_minor": 25_000}]})
}

/// Returns the money that the buyer has paid and not received back.
fn spent_minor(orders: &[Order]) -> i64 {
    orders.iter().map(Order::refundable_minor).sum()
}

fn of_order(order: &Order, fields: Value) -> Value {
    merge([json!({"order_no": order.id.number()}), fields])
}

fn address() -> Value {
    json!({"country": "CN", "name": "Ada", "city": "Hangzhou", "line1": "Lake Road 1", "phone": "13800138000"})
}

fn is_first(order: &Order) -> bool {
    order.replaces().is_none() && order.adds_to().is_none()
}

async fn paused_bench() -> Bench {
    Bench::in_world(with_vies(ApiConfig::default()), pausable_world()).await
}

/// The jobs of a shop end with its runtime.
fn runtime(is_paused: bool) -> tokio::runtime::Runtime {
    tokio::runtime::Builder::new_current_thread().enable_all().start_paused(is_paused).build().unwrap()
}
