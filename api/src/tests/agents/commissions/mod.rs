//! Commissions from the payment of their order to their release, and back.

mod credit;
mod debts;
mod random;
mod refunds;
mod review;
mod together;
mod vectors;

use std::time::Duration;

use agora_actors::WriteRequest;
use agora_domain::{
    Change, Command, KeyRef, Uid,
    agents::Commission,
    document::{DocumentBody, DocumentId, DocumentOperation, DocumentRequest},
    id::PrefixedId,
    people::{Actor, Requester},
    time::{DAY_MS, Timestamp},
};
use futures_util::future::join_all;
use tokio::time::{Instant, sleep};

use super::*;
use crate::tests::rules::check_fields;

/// A shop with all payment methods, one agent who earns 10 %, and tea at 50.00.
struct Trade {
    bench: Bench,
    agent: String,
    tea: String,
}

impl Trade {
    async fn start() -> Self {
        let bench = Bench::with_paused_clock().await;
        bench.offer_all_methods().await;
        Self::on(bench).await
    }

    async fn on(bench: Bench) -> Self {
        Self { agent: chain(&bench, 1).await.remove(0), tea: bench.sku("TEA", 5_000, 100).await, bench }
    }

    /// Places an order of two units for the agent, with further fields. Returns its number.
    async fn place(&self, mut fields: Value) -> String {
        if fields["user_id"].is_null() {
            fields["user_id"] = self.bench.account(100_000).await.into();
        }
        (fields["items"], fields["agent_id"]) = (items(&[(&self.tea, 2)]), json!(self.agent));
        text(&self.create("orders", fields).await["order_no"])
    }

    async fn paid(&self) -> String {
        paid_order(&self.bench, &self.agent, &[(&self.tea, 2)]).await
    }

    async fn completed(&self) -> String {
        completed_order(&self.bench, &self.agent, &[(&self.tea, 2)]).await
    }

    /// Returns the numbers of an order and of its payment.
    async fn paid_by_mock(&self) -> (String, String) {
        let number = self.place(json!({})).await;
        let payment = self.create("payments?wait=30s", json!({"order_no": number, "provider": "mock"})).await;
        self.bench.until(&format!("/api/v2/orders/{number}"), |order| order["status"] == "PAID").await;
        (number, text(&payment["pay_no"]))
    }

    async fn create(&self, path: &str, body: Value) -> Value {
        self.bench.write(post(&format!("/api/v2/{path}"), body)).await.expect(201)
    }

    async fn act(&self, path: &str, body: Value) -> Value {
        self.bench.write(post(&format!("/api/v2/{path}"), body)).await.expect(200)
    }

    async fn step(&self, number: &str, name: &str, body: Value) {
        self.act(&format!("orders/{number}/{name}"), body).await;
    }

    async fn refund_one(&self, number: &str) -> Value {
        self.create("refunds", json!({"order_no": number, "lines": [{"line_id": 1, "quantity": 1}]})).await
    }

    async fn commission(&self, number: &str) -> Value {
        let mut all = commissions_of(&self.bench, number).await;
        assert_eq!(all.len(), 1, "{all:?}");
        all.remove(0)
    }

    /// Returns status, amount and clawback.
    async fn state(&self, number: &str) -> String {
        let commission = self.commission(number).await;
        format!("{} {} {}", text(&commission["status"]), minor(&commission["amount"]), minor(&commission["clawback"]))
    }

    /// Returns the state after the release time.
    async fn when_due(&self, number: &str) -> String {
        process_due(&self.bench, &self.commission(number).await).await;
        self.state(number).await
    }

    /// Returns the last parts of the types of all events of commissions.
    async fn events(&self) -> String {
        let types: Vec<String> = Commission::KIND.event_types().collect();
        let changes = get(&format!("/api/v2/changes?types={}", types.join(","))).header("consistency", "leader");
        let page = self.bench.send(changes).await.expect(200);
        let types: Vec<String> = page["data"].as_array().unwrap().iter().map(|event| text(&event["type"])).collect();
        types.join(" ").replace("agent.commission.", "")
    }
}

fn minor(money: &Value) -> i64 {
    money["amount"].as_i64().unwrap_or_else(|| panic!("{money} is no money"))
}

fn ms(time: &Value) -> i64 {
    serde_json::from_value::<Timestamp>(time.clone()).unwrap().ms()
}

async fn configure(bench: &Bench, method: Method, page: &str, settings: Value) {
    let change = ask(method, &format!("/api/v2/config/{page}")).json(&settings);
    bench.write(change.header("if-match", "*")).await.expect(200);
}

async fn commissions_of(bench: &Bench, number: &str) -> Vec<Value> {
    let page = bench.send(get(&format!("/api/v2/commissions?order_no={number}"))).await.expect(200);
    page["data"].as_array().unwrap().clone()
}

/// Returns the release time and the id of a commission.
fn due_row(commission: &Value) -> (i64, u128) {
    let id = DocumentId::<Commission>::parse_prefixed(&text(&commission["id"])).unwrap();
    (ms(&commission["release_at"]), id.uid().0)
}

/// Sends the request that the timer sends at the release time, which is days away.
pub async fn process_due(bench: &Bench, commission: &Value) {
    let (at_ms, id) = due_row(commission);
    send_as_timer(bench, Some(Uid(id)), DocumentOperation::ProcessDue { at_ms }).await;
}

async fn send_as_timer(bench: &Bench, id: Option<Uid>, operation: DocumentOperation) {
    let command = Command::Document(DocumentRequest { kind: Commission::KIND.number, id, if_version: None, operation });
    let key = KeyRef { hash: bench.state.new_trace(), fingerprint: 0 };
    let request = WriteRequest { key, trace: 0, requester: Requester::of(Actor::Shop), command };
    bench.state.shop.submit(request, Instant::now() + Duration::from_secs(60)).await.unwrap();
}

/// Returns debits minus credits of a ledger account, for all agents together.
async fn booked(bench: &Bench, account: &str) -> i64 {
    let sums = bench.send(get("/api/v2/ledger/trial-balance")).await.expect(200);
    let rows = sums["accounts"].as_array().unwrap().iter().filter(|row| text(&row["account"]).starts_with(account));
    rows.map(|row| row["debit"].as_i64().unwrap() - row["credit"].as_i64().unwrap()).sum()
}

async fn pay_out_by(bench: &Bench, channel: &str) {
    configure(bench, Method::PATCH, "agents", json!({"withdrawals": {"channels": [channel]}})).await;
}

/// Requests a withdrawal, which takes the money from what the agent has available.
async fn withdraw(bench: &Bench, agent: &str, minor: i64) -> String {
    let request = json!({"agent_id": agent, "amount": money(minor), "channel": "wallet"});
    text(&bench.write(post("/api/v2/withdrawals", request)).await.expect(201)["id"])
}

/// Returns the secret of a new key, which can approve what the shop's key has requested.
pub async fn reviewer(bench: &Bench, permission: &str) -> String {
    let key = post("/api/v2/api-keys", json!({"name": "finance", "permissions": [permission]}));
    text(&bench.write(key).await.expect(201)["secret"])
}

/// Returns what an agent has available, and owes.
async fn balance(bench: &Bench, agent: &str) -> [i64; 2] {
    let balance = bench.send(get(&format!("/api/v2/agents/{agent}/balance"))).await.expect(200);
    ["available", "owed"].map(|name| minor(&balance[name]))
}

/// Returns the kinds of the documents that the transactions of orders have written after a log index.
fn written_kinds(bench: &Bench, after: u64) -> Vec<u16> {
    let feed = bench.state.shop.read_local().unwrap().feed(after, 1_000).unwrap();
    let facts = || feed.iter().map(|item| &item.fact);
    let changes_order = |trace| facts().any(|fact| fact.trace == trace && matches!(fact.change, Change::Order(..)));
    let kind = |change: &Change| if let Change::Document(_, event) = change { Some(event.kind()) } else { None };
    facts().filter(|fact| changes_order(fact.trace)).filter_map(|fact| kind(&fact.change)).collect()
}

#[tokio::test(start_paused = true)]
async fn the_timer_releases_a_commission_and_the_ledger_follows_each_step() {
    let trade = Trade::start().await;
    let bench = &trade.bench;
    let rates = json!({"levels": [{"level": 1, "rate_bps": 1_000}], "freeze_days": 0});
    configure(bench, Method::PUT, "commission", rates).await;
    let number = trade.paid().await;
    let expected = json!({"order_no": number, "agent_id": trade.agent, "status": "PENDING", "release_at": null});
    check_fields(&trade.commission(&number).await, expected);
    assert_eq!([booked(bench, "commission_expense").await, booked(bench, "commission_pending").await], [1_000, -1_000]);
    complete(bench, &number).await;
    bench.until("/api/v2/commissions", |page| page["data"][0]["status"] == "AVAILABLE").await;
    for (account, net) in [("commission_pending", 0), ("commission_frozen", 0), ("commission_available", -1_000)] {
        assert_eq!(booked(bench, account).await, net, "{account}");
    }
    assert_eq!(trade.when_due(&number).await, "AVAILABLE 1000 0");
    assert_eq!(balance(bench, &trade.agent).await, [1_000, 0]);
    assert_eq!(trade.events().await, "pending frozen available");
    let changes = bench.send(get("/api/v2/changes?types=agent.commission.pending")).await.expect(200);
    assert_eq!(changes["data"][0]["data"]["order_no"], number);
}

// yudao's `BrokerageRecordServiceImpl` (56f0146) counts the freeze from the creation.
#[tokio::test(start_paused = true)]
async fn the_freeze_begins_with_the_completion() {
    let trade = Trade::start().await;
    let number = trade.paid().await;
    sleep(Duration::from_secs(3)).await;
    complete(&trade.bench, &number).await;
    let frozen = trade.commission(&number).await;
    assert!((ms(&frozen["release_at"]) - ms(&frozen["updated_at"]) - 7 * DAY_MS).abs() < 1_000, "{frozen}");
    assert_eq!(booked(&trade.bench, "commission_frozen").await, -1_000);
    sleep(Duration::from_secs(1)).await;
    trade.refund_one(&number).await;
    check_fields(&trade.commission(&number).await, json!({"status": "FROZEN", "release_at": frozen["release_at"]}));
}

// AffiliateWP/AffiliateWP#2668: orders that were never paid earned commissions.
#[tokio::test(start_paused = true)]
async fn only_the_last_money_of_an_order_creates_its_commission() {
    let trade = Trade::start().await;
    let number = trade.place(json!({"payment_provider": "cash_on_delivery"})).await;
    trade.step(&number, "lines:remove", json!({"lines": [{"line_id": 1, "quantity": 1}]})).await;
    complete(&trade.bench, &number).await;
    for (minor, reference) in [(2_000, "first"), (3_000, "second")] {
        assert!(commissions_of(&trade.bench, &number).await.is_empty());
        let cash = json!({"provider": "cash_on_delivery", "amount": money(minor), "reference": reference});
        trade.step(&number, "confirm-payment", cash).await;
    }
    check_fields(&trade.commission(&number).await, json!({"status": "FROZEN", "earned": money(500)}));
    assert_eq!(booked(&trade.bench, "commission_frozen").await, -500);
}

#[tokio::test(start_paused = true)]
async fn an_order_that_a_late_transfer_revives_earns_its_commission() {
    let trade = Trade::start().await;
    configure(&trade.bench, Method::PATCH, "checkout", json!({"bank_transfer_overtime": "10s"})).await;
    let number = trade.place(json!({"payment_provider": "bank_transfer"})).await;
    sleep(Duration::from_secs(10)).await;
    trade.bench.until(&format!("/api/v2/orders/{number}"), |order| order["status"] == "CANCELLED").await;
    assert!(commissions_of(&trade.bench, &number).await.is_empty());
    trade.step(&number, "confirm-payment", json!({"provider": "bank_transfer"})).await;
    assert_eq!(trade.state(&number).await, "PENDING 1000 0");
}

// AffiliateWP/AffiliateWP#403 and #527: each attempt to pay created another commission.
#[tokio::test(start_paused = true)]
async fn simultaneous_payments_write_one_commission_per_order_and_nothing_of_the_agent() {
    let trade = Trade::start().await;
    let numbers = join_all((0..5).map(|_| trade.place(json!({})))).await;
    let before = trade.bench.state.shop.read_local().unwrap().index();
    join_all(numbers.iter().cycle().take(15).map(|number| trade.step(number, "pay", json!({"provider": "balance"}))))
        .await;
    assert_eq!(written_kinds(&trade.bench, before), [Commission::KIND.number; 5]);
    assert_eq!(booked(&trade.bench, "commission_pending").await, -5_000);
}

// AffiliateWP/AffiliateWP#1465: inactive agents earned. #2557: commissions of 0 were listed.
#[tokio::test(start_paused = true)]
async fn an_inactive_agent_gets_no_new_commission_and_keeps_the_earlier_one() {
    let trade = Trade::start().await;
    let earlier = trade.completed().await;
    let change = ask(Method::PATCH, &format!("/api/v2/agents/{}", trade.agent)).json(&json!({"status": "INACTIVE"}));
    trade.bench.write(change.header("if-match", "*")).await.expect(200);
    assert!(commissions_of(&trade.bench, &trade.paid().await).await.is_empty());
    assert_eq!(trade.when_due(&earlier).await, "AVAILABLE 1000 0");
}

#[tokio::test(start_paused = true)]
async fn test_money_earns_only_while_withdrawals_are_not_real() {
    let trade = Trade::start().await;
    let (ignored, _) = trade.paid_by_mock().await;
    pay_out_by(&trade.bench, "mock").await;
    let (number, _) = trade.paid_by_mock().await;
    complete(&trade.bench, &ignored).await;
    complete(&trade.bench, &number).await;
    assert!(commissions_of(&trade.bench, &ignored).await.is_empty());
    assert_eq!(trade.state(&number).await, "FROZEN 1000 0");
    pay_out_by(&trade.bench, "wallet").await;
    assert_eq!(trade.when_due(&number).await, "REVERSED 0 0");
    assert_eq!(booked(&trade.bench, "commission_expense").await, 0);
}

#[tokio::test(start_paused = true)]
async fn an_order_in_a_shop_without_agents_writes_no_document_and_no_further_account() {
    let bench = Bench::with_paused_clock().await;
    let (tea, buyer) = (bench.sku("TEA", 5_000, 1).await, bench.account(5_000).await);
    let before = bench.state.shop.read_local().unwrap().index();
    let number = text(&bench.place(&buyer, &[(&tea, 1)]).await.expect(201)["order_no"]);
    bench.write(post(&format!("/api/v2/orders/{number}/pay"), json!({"provider": "balance"}))).await.expect(200);
    complete(&bench, &number).await;
    assert!(written_kinds(&bench, before).is_empty());
    // The wallet, its funding and the revenue.
    assert_eq!(bench.state.shop.read_local().unwrap().ledger().unwrap().len(), 3);
}
