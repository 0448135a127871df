//! Agents' own stock: restocks, returns, deliveries, counts, and the stock check.

use std::time::Duration;

use agora_api_base::documents::own_writes::{accepted, write_once};
use agora_domain::{
    Command, SkuId,
    agents::{Agent, AgentStock},
    document::{DocumentBody, DocumentId, DocumentOperation, DocumentRequest},
    id::PrefixedId,
};
use tokio::time::Instant;

use super::*;

/// An agent with money in the wallet, and a SKU at 10.00 of which the shop has 100.
struct Stall {
    bench: Bench,
    agent: TestAgent,
    sku: String,
}

impl Stall {
    async fn open() -> Self {
        let bench = Bench::start().await;
        let agent = signed_in_agent(&bench, "ada", json!({"tier": "GOLD"})).await;
        let sku = bench.sku("TEA", 1_000, 100).await;
        let stall = Self { bench, agent, sku };
        let credit = json!({"amount": money(100_000), "reason": "top up"});
        stall.post(&format!("/wallets/{}/adjust", stall.agent.account), credit).await.expect(200);
        stall
    }

    /// Sends a request with the shop's key.
    async fn post(&self, path: &str, body: Value) -> Got {
        self.bench.write(post(&format!("/api/v2{path}"), body)).await
    }

    async fn configure(&self, method: Method, path: &str, body: Value) {
        let change = ask(method, &format!("/api/v2{path}")).json(&body);
        self.bench.write(change.header("if-match", "*")).await.expect(200);
    }

    /// Sends a request as the agent.
    async fn own(&self, suffix: &str, body: Value) -> Got {
        self.bench.write(with(post(&self.agent.path(suffix), body), &self.agent.token)).await
    }

    /// Returns some fields of each item in a list of the agent.
    async fn rows(&self, suffix: &str, fields: &[&str]) -> Value {
        let page = self.bench.send(with(get(&self.agent.path(suffix)), &self.agent.token)).await.expect(200);
        pick(&page["data"], fields)
    }

    /// Returns the units on hand and the reserved ones.
    async fn units(&self) -> Value {
        self.rows(&format!("/stock?sku_id={}", self.sku), &["on_hand", "reserved"]).await[0].take()
    }

    async fn place(&self, lines: &[(&str, u64)]) -> String {
        let body = json!({"items": items(lines)});
        text(&self.bench.write(post(&self.agent.path("/restocks"), body)).await.expect(201)["order_no"])
    }

    async fn paid(&self, lines: &[(&str, u64)]) -> String {
        let number = self.place(lines).await;
        self.post(&format!("/orders/{number}/pay"), json!({"provider": "balance"})).await.expect(200);
        number
    }

    async fn restock(&self, units: u64) -> String {
        let number = self.paid(&[(&self.sku, units)]).await;
        complete(&self.bench, &number).await;
        number
    }

    async fn deliver(&self, units: u64) -> Got {
        self.own("/deliveries", json!({"items": items(&[(&self.sku, units)])})).await
    }

    async fn finish(&self, delivery: &Value, step: &str) -> Got {
        self.own(&format!("/deliveries/{}/{step}", text(&delivery["id"])), json!({})).await
    }

    async fn count(&self, units: i64) -> Got {
        self.own("/stock/set", json!({"sku_id": self.sku, "quantity": units})).await
    }

    async fn refund(&self, number: &str, units: u64, restock: bool) -> Got {
        self.post("/refunds", json!({"order_no": number, "lines": first_line(units), "restock": restock})).await
    }

    async fn open_case(&self, number: &str, kind: &str, lines: Value) -> Got {
        self.post("/aftersales", json!({"order_no": number, "type": kind, "lines": lines, "reason": "Dented"})).await
    }

    /// Takes some steps of a case, and returns it afterwards.
    async fn walk(&self, case: &Value, steps: &str) -> Value {
        let mut last = Value::Null;
        for step in steps.split_whitespace() {
            let body = match step {
                "reject" | "appeal" => json!({"reason": "See the photos"}),
                "inspect" => json!({"disposition": "GOOD"}),
                "ship-replacement" => json!({"carrier": "manual"}),
                _ => json!({}),
            };
            last = self.post(&format!("/aftersales/{}/{step}", text(&case["id"])), body).await.expect(200);
        }
        last
    }

    async fn check(&self) -> Value {
        let id = text(&self.post("/stock/checks", json!({})).await.expect(202)["id"]);
        self.bench.until(&format!("/api/v2/stock/checks/{id}"), |check| check["status"] != "RUNNING").await
    }
}

fn first_line(quantity: u64) -> Value {
    json!([{"line_id": 1, "quantity": quantity}])
}

fn pick(list: &Value, fields: &[&str]) -> Value {
    let row = |item: &Value| fields.iter().map(|field| item[*field].clone()).collect::<Value>();
    list.as_array().unwrap().iter().map(row).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_restock_has_the_price_of_the_tier_and_enters_the_stock_once_when_it_is_completed() {
    let stall = Stall::open().await;
    let Stall { bench, agent, sku } = &stall;
    let list = json!({"code": "GOLD", "name": "Gold", "agent_tiers": ["GOLD"]});
    let list = text(&stall.post("/price-lists", list).await.expect(201)["id"]);
    let prices = json!({"prices": [{"sku_id": sku, "price_minor": 700}]});
    stall.configure(Method::PUT, &format!("/price-lists/{list}/prices"), prices).await;
    // The agent's other orders now cost the full price.
    let rates = json!({"levels": [{"level": 1, "rate_bps": 1_000}], "self_purchase": "CREDIT"});
    stall.configure(Method::PUT, "/config/commission", rates).await;
    let parent = chain(bench, 1).await.remove(0);
    bench.write(post(&agent.path("/move"), json!({"parent_id": parent}))).await.expect(200);

    let body = json!({"items": items(&[(sku, 5)])});
    let quote = bench.send(with(post(&agent.path("/restocks/quote"), body.clone()), &agent.token)).await.expect(200);
    let order = stall.own("/restocks", body).await.expect(201);
    assert_eq!((&quote["totals"]["grand_total"], &order["totals"]["grand_total"]), (&money(3_500), &money(3_500)));
    let with_coupon = json!({"items": items(&[(sku, 1)]), "coupon_codes": ["FIVE"]});
    stall.own("/restocks", with_coupon).await.problem(400, "UNKNOWN_FIELD");
    assert_eq!(bench.place(&agent.account, &[(sku, 1)]).await.expect(201)["totals"]["grand_total"], money(1_000));
    let number = text(&order["order_no"]);
    assert_eq!(stall.rows("/restocks", &["order_no"]).await, json!([[number]]));
    assert_eq!(stall.rows("/restocks?status=PAID", &["order_no"]).await, json!([]));

    stall.post(&format!("/orders/{number}/pay"), json!({"provider": "balance"})).await.expect(200);
    stall.refund(&number, 1, false).await.expect(201);
    stall.post(&format!("/orders/{number}/ship"), json!({})).await.expect(200);
    assert_eq!(stall.rows("/stock", &["on_hand"]).await, json!([]));
    // claudiosanches/reduce-stock-of-manual-orders-for-woocommerce #11: a repeated status moves units twice.
    for step in ["confirm-receipt", "confirm-receipt", "close"] {
        stall.post(&format!("/orders/{number}/{step}"), json!({})).await.expect(200);
    }
    assert_eq!(stall.rows("/stock", &["sku_code", "name", "available"]).await, json!([["TEA", "goods TEA", 4]]));
    let movements = stall.rows("/stock/movements", &["type", "on_hand_delta", "order_id"]).await;
    assert_eq!(movements, json!([["RESTOCKED", 4, order["id"]]]));
    assert_eq!(bench.send(get(&format!("/api/v2/commissions?order_no={number}"))).await.expect(200)["data"], json!([]));
}

/// frappe/erpnext #8056, #49021 and shopware/shopware #12308: bundles do not move their components.
/// saleor/saleor #6574 and shuup/shuup #1482: refunds move the stock of uncounted goods.
#[tokio::test(flavor = "multi_thread")]
async fn bundles_move_as_the_components_that_were_bought_and_uncounted_goods_not_at_all() {
    let stall = Stall::open().await;
    let Stall { bench, sku, .. } = &stall;
    let set = bench.sku("SET", 2_500, 0).await;
    let bundle = async |units: u64| {
        let policy = json!({"bundle": items(&[(sku, units)])});
        let policy = ask(Method::PUT, &format!("/api/v2/skus/{set}/policy")).json(&policy);
        bench.write(policy.header("if-match", "*")).await.expect(200);
    };
    bundle(3).await;
    let variant = json!({"code": "CARD", "price": money(100), "counts_stock": false});
    let product = json!({"title": "Card", "status": "ACTIVE", "variants": [variant]});
    let card = text(&stall.post("/products", product).await.expect(201)["variants"][0]["sku_id"]);
    let number = stall.paid(&[(&set, 2), (sku, 1), (&card, 1)]).await;
    complete(bench, &number).await;
    assert_eq!(stall.rows("/stock", &["sku_code", "on_hand"]).await, json!([["TEA", 7]]));

    bundle(2).await;
    let lines = json!([{"line_id": 1, "quantity": 1}, {"line_id": 3, "quantity": 1}]);
    stall.post("/refunds", json!({"order_no": number, "lines": lines, "restock": true})).await.expect(201);
    let delivery = stall.own("/deliveries", json!({"items": items(&[(&set, 1), (&card, 1)])})).await.expect(201);
    assert_eq!(delivery["units"], items(&[(sku, 2)]));
    assert_eq!(stall.rows("/stock", &["on_hand", "reserved"]).await, json!([[4, 2]]));
    for other in [&set, &card] {
        stall.own("/stock/set", json!({"sku_id": other, "quantity": 1})).await.problem(409, "INVALID_TRANSITION");
    }
}

/// idhlagency/magento2-disable-stock-reservation #90: a return moves its units twice.
#[tokio::test(flavor = "multi_thread")]
async fn a_return_takes_its_units_when_its_case_is_opened_and_gives_them_back_if_it_fails() {
    let stall = Stall::open().await;
    let number = stall.restock(5).await;
    let delivery = stall.deliver(3).await.expect(201);
    let short = stall.open_case(&number, "RETURN_REFUND", first_line(3)).await.problem(409, "AGENT_STOCK_SHORTAGE");
    assert_eq!(short["details"], json!({"sku_id": stall.sku, "requested": 3, "available": 2}));

    let case = stall.open_case(&number, "RETURN_REFUND", first_line(2)).await.expect(201);
    assert_eq!(stall.units().await, json!([3, 3]));
    stall.walk(&case, "reject").await;
    assert_eq!(stall.units().await, json!([5, 3]));
    stall.walk(&case, "appeal").await;
    stall.finish(&delivery, "ship").await.expect(200);
    stall.walk(&case, "approve receive inspect refund").await;
    assert_eq!((stall.units().await, stall.bench.stock(&stall.sku).await), (json!([0, 0]), (97, 0, 97)));
    assert_eq!(stall.rows("/stock/movements?type=RETURNED", &["on_hand_delta"]).await, json!([[-2], [-2]]));
    assert_eq!(stall.check().await["status"], "MATCHED");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_replacement_of_an_exchange_is_a_restock_too() {
    let stall = Stall::open().await;
    let (number, other) = (stall.restock(3).await, stall.bench.sku("MINT", 1_000, 5).await);
    let lines = json!([{"line_id": 1, "quantity": 2, "exchange_sku_id": other}]);
    let case = stall.open_case(&number, "EXCHANGE", lines).await.expect(201);
    let replacement =
        text(&stall.walk(&case, "approve receive inspect ship-replacement").await["replacement_order_no"]);
    assert_eq!(stall.rows("/stock", &["on_hand"]).await, json!([[1]]));
    stall.post(&format!("/orders/{replacement}/confirm-receipt"), json!({})).await.expect(200);
    let of_other = format!("/stock?sku_id={other}");
    assert_eq!(stall.rows(&of_other, &["on_hand"]).await, json!([[2]]));

    let case = stall.open_case(&replacement, "RETURN_REFUND", first_line(1)).await.expect(201);
    stall.walk(&case, "approve receive inspect refund").await;
    assert_eq!((stall.units().await, stall.rows(&of_other, &["on_hand"]).await), (json!([1, 0]), json!([[1]])));
}

/// juanarrietabusiness-pixel/tommalopty #4: a refund takes units that other sales have reserved.
#[tokio::test(flavor = "multi_thread")]
async fn money_without_a_return_is_never_refused_and_leaves_reserved_units_alone() {
    let stall = Stall::open().await;
    let number = stall.restock(6).await;
    stall.deliver(4).await.expect(201);
    stall.post("/refunds", json!({"order_no": number, "amount": money(60)})).await.expect(201);
    stall.refund(&number, 3, true).await.problem(409, "AGENT_STOCK_SHORTAGE");
    let claim = stall.open_case(&number, "REFUND_ONLY", first_line(3)).await.expect(201);
    assert_eq!(stall.units().await, json!([6, 4]));
    stall.walk(&claim, "approve").await;
    assert_eq!(stall.units().await, json!([4, 4]));
    stall.refund(&number, 1, false).await.expect(201);
    assert_eq!(stall.units().await, json!([4, 4]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lost_dispute_leaves_the_goods_with_the_agent() {
    let stall = Stall::open().await;
    stall.bench.offer_all_methods().await;
    let number = stall.place(&[(&stall.sku, 2)]).await;
    let payment = stall.post("/payments", json!({"order_no": number, "provider": "mock"})).await.expect(201);
    stall.bench.until(&format!("/api/v2/orders/{number}"), |order| order["status"] == "PAID").await;
    complete(&stall.bench, &number).await;
    stall.deliver(1).await.expect(201);
    let dispute = json!({"provider_ref": "dispute", "status": "LOST"});
    stall.post(&format!("/payments/{}/reversals", text(&payment["pay_no"])), dispute).await.expect(200);
    assert_eq!(stall.rows("/restocks", &["status"]).await, json!([["REFUNDED"]]));
    assert_eq!(stall.units().await, json!([2, 1]));
}

/// grandnode/grandnode #560 and nopSolutions/nopCommerce #3792: units stay reserved after the end.
/// magento/inventory #1878: cancelling after the shipment releases them again.
#[tokio::test(flavor = "multi_thread")]
async fn a_delivery_is_shipped_or_cancelled_once() {
    let stall = Stall::open().await;
    stall.count(5).await.expect(200);
    let recipient = json!({"name": "Li Na", "country": "CN"});
    let body = json!({"items": items(&[(&stall.sku, 2)]), "recipient": recipient, "carrier": "SF"});
    let (shipped, cancelled) = (stall.own("/deliveries", body).await.expect(201), stall.deliver(3).await.expect(201));
    assert_eq!(stall.rows("/stock?in_stock=1", &["on_hand"]).await, json!([]));
    let path = format!("/deliveries/{}", text(&shipped["id"]));
    stall.own(&format!("{path}/ship"), json!({"tracking_no": "SF1"})).await.expect(200);
    stall.finish(&cancelled, "cancel").await.expect(200);
    for (delivery, step) in [(&shipped, "ship"), (&shipped, "cancel"), (&cancelled, "ship"), (&cancelled, "cancel")] {
        stall.finish(delivery, step).await.problem(409, "INVALID_TRANSITION");
    }
    assert_eq!((stall.units().await, stall.bench.stock(&stall.sku).await), (json!([3, 0]), (100, 0, 100)));
    assert_eq!(stall.rows("/deliveries?status=SHIPPED", &["carrier", "tracking_no"]).await, json!([["SF", "SF1"]]));
    assert_eq!(stall.bench.send(get(&stall.agent.path(&path))).await.expect(200)["recipient"]["name"], "Li Na");
    let feed = stall.bench.send(get("/api/v2/changes?types=agent.delivery.shipped")).await.expect(200).to_string();
    assert!(feed.contains("SF1") && !feed.contains("Li Na"), "{feed}");
}

/// micwallace/wallacepos #76: more is sold than is in stock.
#[tokio::test(flavor = "multi_thread")]
async fn the_last_unit_goes_to_one_delivery_and_no_count_takes_it_away() {
    let stall = Stall::open().await;
    stall.count(1).await.expect(200);
    let lacking = stall.bench.sku("MINT", 1_000, 1).await;
    let both = json!({"items": items(&[(&stall.sku, 1), (&lacking, 1)])});
    stall.own("/deliveries", both).await.problem(409, "AGENT_STOCK_SHORTAGE");
    let answers = futures_util::future::join_all((0..4).map(|_| stall.deliver(1))).await;
    let refused = answers.iter().filter(|got| got.status != 201).map(|got| got.problem(409, "AGENT_STOCK_SHORTAGE"));
    assert_eq!(refused.collect::<Vec<_>>().len(), 3);

    stall.count(0).await.problem(409, "AGENT_STOCK_SHORTAGE");
    stall.count(-1).await.problem(400, "VALIDATION_FAILED");
    let outdated = json!({"sku_id": stall.sku, "quantity": 3, "expected_quantity": 2});
    stall.own("/stock/set", outdated).await.problem(412, "VERSION_MISMATCH");
    assert_eq!(stall.count(3).await.expect(200)["available"], 2);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_inactive_agent_finishes_what_is_open_and_begins_nothing() {
    let stall = Stall::open().await;
    stall.count(2).await.expect(200);
    let (number, delivery) = (stall.paid(&[(&stall.sku, 3)]).await, stall.deliver(1).await.expect(201));
    let deactivation = ask(Method::PATCH, &stall.agent.path("")).json(&json!({"status": "INACTIVE"}));
    stall.bench.write(deactivation.header("if-match", "*")).await.expect(200);
    for suffix in ["/restocks/quote", "/restocks", "/deliveries"] {
        stall.own(suffix, json!({"items": items(&[(&stall.sku, 1)])})).await.problem(409, "INVALID_TRANSITION");
    }
    stall.count(9).await.problem(409, "INVALID_TRANSITION");
    complete(&stall.bench, &number).await;
    stall.finish(&delivery, "ship").await.expect(200);
    assert_eq!(stall.units().await, json!([4, 0]));
    let count = json!({"sku_id": stall.sku, "quantity": 0});
    stall.bench.write(post(&stall.agent.path("/stock/set"), count)).await.expect(200);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_agent_sees_neither_the_stock_of_another_nor_goods_that_are_not_on_sale() {
    let stall = Stall::open().await;
    let Stall { bench, agent, sku } = &stall;
    stall.count(2).await.expect(200);
    let delivery = format!("/deliveries/{}", text(&stall.deliver(1).await.expect(201)["id"]));
    let other = signed_in_agent(bench, "bob", json!({})).await;
    let (lines, count) = (json!({"items": items(&[(sku, 1)])}), json!({"sku_id": sku, "quantity": 1}));
    let mut asks = Vec::from(["/restocks", "/stock", "/stock/movements", "/deliveries"].map(|to| get(&agent.path(to))));
    asks.extend(["/restocks/quote", "/restocks", "/deliveries"].map(|to| post(&agent.path(to), lines.clone())));
    asks.push(post(&agent.path("/stock/set"), count));
    for path in [agent.path(&delivery), other.path(&delivery)] {
        asks.extend([get(&path), post(&format!("{path}/ship"), json!({})), post(&format!("{path}/cancel"), json!({}))]);
    }
    for request in asks {
        bench.write(with(request, &other.token)).await.problem(404, "NOT_FOUND");
    }
    bench.write(with(post(&other.path("/deliveries"), lines), &other.token)).await.problem(409, "AGENT_STOCK_SHORTAGE");
    assert_eq!(stall.units().await, json!([2, 1]));

    let draft = json!({"sku_code": "NEW", "name": "Not announced", "price": money(1), "sellable": false});
    let draft = stall.post("/skus", draft).await.expect(201);
    stall.own("/stock/set", json!({"sku_id": draft["id"], "quantity": 1})).await.expect(404);
}

/// PrestaShop/PrestaShop #22756: units are reserved for nothing, and nobody finds out why.
#[tokio::test(flavor = "multi_thread")]
async fn the_stock_check_finds_a_stock_that_contradicts_its_movements_and_deliveries() {
    let stall = Stall::open().await;
    stall.restock(5).await;
    stall.deliver(2).await.expect(201);
    let check = stall.check().await;
    let counts = ["agent_stocks", "agent_movements", "agent_deliveries"].map(|name| check["checked"][name].clone());
    assert_eq!((&check["status"], json!(counts)), (&json!("MATCHED"), json!([1, 2, 1])));

    let (agent, sku) = (DocumentId::<Agent>::parse_prefixed(&stall.agent.id), SkuId::parse_prefixed(&stall.sku));
    let id = AgentStock::id_of(agent.unwrap(), sku.unwrap());
    let operation = DocumentOperation::Patch(json!({"on_hand": 6, "reserved": 3}).to_string());
    let faulty = DocumentRequest { kind: AgentStock::KIND.number, id: Some(id), if_version: None, operation };
    let write = write_once(&stall.bench.state, Command::Document(faulty));
    accepted(stall.bench.state.shop.submit(write, Instant::now() + Duration::from_secs(60)).await.unwrap()).unwrap();
    let check = stall.check().await;
    let found = pick(&check["diffs"], &["figure", "source", "live", "expected"]);
    let expected = [("on_hand", "MOVEMENTS", 6, 5), ("reserved", "MOVEMENTS", 3, 2), ("reserved", "HOLDERS", 3, 2)];
    assert_eq!(found, json!(expected));
    let first = &pick(&check["diffs"], &["agent_id", "sku_code", "repairable"])[0];
    assert_eq!(first, &json!([stall.agent.id, "TEA", false]));
    stall.bench.end_with_differences(3);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_large_restock_by_transfer_neither_meets_nor_uses_the_limits_for_visitors() {
    let stall = Stall::open().await;
    let Stall { bench, agent, sku } = &stall;
    bench.offer_all_methods().await;
    let limits = json!({
        "bank_transfer_max_minor": 5_000,
        "unpaid_share_max_bps": 1_000,
        "abandoned_holds_max": 1,
        "line_quantity_max": 10,
    });
    stall.configure(Method::PATCH, "/config/checkout", limits).await;
    stall.configure(Method::PUT, &format!("/skus/{sku}/policy"), json!({"purchase_cap_per_user": 2})).await;
    let by_transfer = |units: u64| json!({"items": items(&[(sku, units)]), "payment_provider": "bank_transfer"});
    let cancelled = text(&stall.own("/restocks", by_transfer(100)).await.expect(201)["order_no"]);
    bench.write(with(post(&format!("/api/v2/orders/{cancelled}/cancel"), json!({})), &agent.token)).await.expect(200);
    stall.own("/restocks", by_transfer(40)).await.expect(201);
    let later = stall.own("/restocks", json!({"items": items(&[(sku, 40)])})).await.expect(201);
    let choice = json!({"order_no": later["order_no"], "provider": "bank_transfer"});
    bench.write(with(post("/api/v2/payments", choice), &agent.token)).await.expect(201);

    let mut ordinary = by_transfer(2);
    ordinary["user_id"] = json!(agent.account);
    let order = || with(post("/api/v2/orders", ordinary.clone()), &agent.token);
    bench.write(order()).await.expect(201);
    bench.write(order()).await.problem(409, "PURCHASE_CAP_EXCEEDED");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_preview_of_a_return_finds_the_shortage_that_the_return_would() {
    let stall = Stall::open().await;
    let number = stall.restock(5).await;
    stall.deliver(3).await.expect(201);
    let case = |kind: &str, units: u64| {
        let lines = first_line(units);
        json!({"order_no": number, "type": kind, "lines": lines, "reason": "Dented"})
    };
    let refund =
        |units: u64, restock: bool| json!({"order_no": number, "lines": first_line(units), "restock": restock});
    for (path, short, possible) in [
        ("/aftersales?dry_run=true", case("RETURN_REFUND", 3), [case("RETURN_REFUND", 2), case("REFUND_ONLY", 3)]),
        ("/refunds?dry_run=true", refund(3, true), [refund(2, true), refund(3, false)]),
    ] {
        stall.post(path, short).await.problem(409, "AGENT_STOCK_SHORTAGE");
        for body in possible {
            stall.post(path, body).await.expect(201);
        }
    }
    assert_eq!(stall.units().await, json!([5, 3]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_restock_that_is_closed_with_a_part_of_its_cash_enters_the_stock() {
    let stall = Stall::open().await;
    stall.bench.offer_all_methods().await;
    let body = json!({"items": items(&[(&stall.sku, 3)]), "payment_provider": "cash_on_delivery"});
    let number = text(&stall.own("/restocks", body).await.expect(201)["order_no"]);
    let cash = json!({"provider": "cash_on_delivery", "amount": money(2_500)});
    for (step, body) in [("ship", json!({})), ("confirm-payment", cash), ("close", json!({}))] {
        stall.post(&format!("/orders/{number}/{step}"), body).await.expect(200);
    }
    assert_eq!(stall.units().await, json!([3, 0]));
}

#[tokio::test(flavor = "multi_thread")]
async fn after_the_setup_unpaid_restocks_hold_at_most_half_of_a_stock() {
    let stall = Stall::open().await;
    stall.bench.offer_all_methods().await;
    let address = json!({"name": "Ada", "country": "CN", "region": "CN-33", "city": "杭州", "line1": "西湖路 1", "phone": "13800138000"});
    let restock = |units: u64, method: &str| json!({"items": items(&[(&stall.sku, units)]), "payment_provider": method, "address": address});
    let earlier = text(&stall.own("/restocks", restock(10, "bank_transfer")).await.expect(201)["order_no"]);
    stall.bench.set_up().await;
    stall.own("/restocks", restock(51, "bank_transfer")).await.problem(409, "LIMIT_EXCEEDED");

    let racing =
        futures_util::future::join_all((0..3).map(|_| stall.own("/restocks", restock(26, "bank_transfer")))).await;
    let placed: Vec<_> =
        racing.iter().filter(|got| got.status == 201).map(|got| text(&got.json()["order_no"])).collect();
    assert_eq!(placed.len(), 1);
    stall.post(&format!("/orders/{earlier}/cancel"), json!({})).await.expect(200);
    stall.own("/restocks", restock(25, "bank_transfer")).await.problem(409, "LIMIT_EXCEEDED");

    stall
        .post(&format!("/orders/{}/confirm-payment", placed[0]), json!({"provider": "bank_transfer"}))
        .await
        .expect(200);
    stall.own("/restocks", restock(50, "bank_transfer")).await.expect(201);
    stall.own("/restocks", restock(24, "balance")).await.expect(201);
}

#[tokio::test(flavor = "multi_thread")]
async fn only_a_checkout_rule_for_all_binds_a_restock() {
    let stall = Stall::open().await;
    for (applies_to, status) in [("VISITORS", 201), ("ALL", 409)] {
        let rule = json!({"reject_if": "cart.quantity > 2", "message": "Two at most.", "applies_to": applies_to});
        stall.post("/checkout-rules", rule).await.expect(201);
        stall.own("/restocks", json!({"items": items(&[(&stall.sku, 3)])})).await.expect(status);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_agent_reviews_goods_for_own_use_but_no_restock() {
    let stall = Stall::open().await;
    let Stall { bench, agent, .. } = &stall;
    stall.configure(Method::PUT, "/settings/reviews", json!({"enabled": true})).await;
    let cup = crate::tests::storefront::product(bench, "Cup", &[(500, 5)], json!({})).await;
    let sku = text(&cup["variants"][0]["sku_id"]);

    let restock = stall.paid(&[(&sku, 1)]).await;
    let own = text(&bench.place(&agent.account, &[(&sku, 1)]).await.expect(201)["order_no"]);
    stall.post(&format!("/orders/{own}/pay"), json!({"provider": "balance"})).await.expect(200);
    for (number, status) in [(restock, 409), (own, 201)] {
        complete(bench, &number).await;
        let review = post("/api/v2/reviews", json!({"order_no": number, "product_id": cup["id"], "rating": 5}));
        bench.write(with(review, &agent.token)).await.expect(status);
    }
}
