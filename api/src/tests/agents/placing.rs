//! The rates of commissions, agents' prices, and the agents that an order records.

use agora_api_base::response::schema::merge;

use super::*;
use crate::tests::rules::check_invalid;

const RATES: &str = "/api/v2/config/commission";

fn replace(path: &str, body: &Value) -> Ask {
    ask(Method::PUT, path).json(body).header("if-match", "*")
}

async fn set_mode(bench: &Bench, mode: &str) {
    let rates = json!({"levels": [{"level": 1, "rate_bps": 1_000}], "self_purchase": mode});
    bench.write(replace(RATES, &rates)).await.expect(200);
}

/// Returns a shop with tea at 100.00. The tier `A` has it for 60.00, and from 5 units for 50.00.
async fn tea_shop() -> (Bench, String) {
    let bench = Bench::start().await;
    bench.write(patch("/api/v2/config/checkout", 1, json!({"payment_methods": ["balance", "mock"]}))).await.expect(200);
    let sku = bench.sku("TEA", 10_000, 100).await;
    let list = json!({"code": "AGENTS", "name": "Agents", "agent_tiers": ["A"]});
    let id = text(&bench.write(post("/api/v2/price-lists", list)).await.expect(201)["id"]);
    let price = |units: u32, minor: i64| json!({"sku_id": sku, "min_quantity": units, "price_minor": minor});
    let prices = json!({"prices": [price(1, 6_000), price(5, 5_000)]});
    bench.write(replace(&format!("/api/v2/price-lists/{id}/prices"), &prices)).await.expect(200);
    (bench, sku)
}

fn path_of(order: &Value) -> String {
    format!("/api/v2/orders/{}", text(&order["order_no"]))
}

/// Returns level, agent and rate of each agent of an order.
async fn agents_of(bench: &Bench, order: &Value) -> Value {
    let order = bench.send(get(&path_of(order))).await.expect(200);
    let agents = order["agents"].as_array().into_iter().flatten();
    agents.map(|one| json!([one["level"], one["agent_id"], one["rate_bps"]])).collect()
}

fn order_for(account: &str, sku: &str, agent: &str) -> Value {
    merge([order(account, &[(sku, 1)]), json!({"agent_id": agent})])
}

async fn deactivate(bench: &Bench, agent: &str) {
    let change = ask(Method::PATCH, &format!("/api/v2/agents/{agent}")).json(&json!({"status": "INACTIVE"}));
    bench.write(change.header("if-match", "*")).await.expect(200);
}

/// Opens a cart of a customer or a guest, and orders one unit. Returns the order.
async fn check_out(bench: &Bench, token: Option<&str>, sku: &str, cart: Value) -> Value {
    let open = post("/api/v2/carts", cart);
    let open = if let Some(token) = token { with(open, token) } else { open.without("authorization") };
    let cart = bench.send(open).await.expect(201);
    let token = token.map_or_else(|| text(&cart["token"]), str::to_owned);
    let path = format!("/api/v2/carts/{}", text(&cart["id"]));
    let line = ask(Method::PUT, &format!("{path}/lines/{sku}")).json(&json!({"quantity": 1}));
    bench.write(with(line, &token)).await.expect(200);
    let body = json!({"email": "guest@example.com", "payment_provider": "mock"});
    bench.write(with(post(&format!("{path}/checkout"), body), &token)).await.expect(201)
}

#[tokio::test]
async fn rates_have_defaults_and_are_replaced_as_a_whole() {
    let bench = Bench::start().await;
    let customer = member(&bench, "ada", None).await;
    let got = bench.send(with(get(RATES), &customer.token)).await;
    let mut rates = got.expect(200);
    assert_eq!(rates["levels"][1], json!({"level": 2, "name": "indirect", "rate_bps": 500}));
    assert_eq!(json!([rates["direct_rate"], rates["indirect_rate"], rates["freeze_days"]]), json!([10, 5, 7]));
    rates["levels"] = json!([{"level": 1, "name": "直推", "rate_bps": 1_250, "tier_rates": {"GOLD": 0}}]);
    rates["cap_bps"] = 1_000.into();
    let put = || ask(Method::PUT, RATES).json(&rates);
    bench.write(put()).await.expect(428);
    let versioned = || put().header("if-match", got.header("etag").unwrap());
    bench.write(with(versioned(), &customer.token)).await.expect(403);
    let written = bench.write(versioned()).await.expect(200);
    assert_eq!(json!([written["direct_rate"], written["indirect_rate"]]), json!([12.5, 0]));
    assert_eq!(written["levels"], rates["levels"]);
    assert_eq!(bench.send(get(RATES)).await.expect(200), written);
    bench.write(versioned()).await.expect(412);
}

#[tokio::test]
async fn impossible_rates_are_rejected() {
    let bench = Bench::start().await;
    let level = |number: u32, fields: Value| merge([json!({"level": number, "rate_bps": 100}), fields]);
    for (levels, pointer) in [
        (json!([]), "/levels"),
        (json!([level(2, json!({}))]), "/levels/0/level"),
        ([1, 2, 3, 3].into_iter().map(|number| level(number, json!({}))).collect(), "/levels"),
        (json!([level(1, json!({"rate_bps": 10_001}))]), "/levels/0/rate_bps"),
        (json!([level(1, json!({"rate_bps": -1}))]), "/levels/0/rate_bps"),
        (json!([level(1, json!({"tier_rates": {"A": 10_001}}))]), "/levels/0/tier_rates/A"),
        (json!([level(1, json!({"tier_rates": {"no code": 1}}))]), "/levels/0/tier_rates"),
    ] {
        check_invalid(&bench.write(replace(RATES, &json!({"levels": levels}))).await, pointer);
    }
}

#[tokio::test]
async fn an_order_keeps_its_agents_and_rates_also_through_an_edit() {
    let (bench, sku) = tea_shop().await;
    let (ids, buyer) = (chain(&bench, 3).await, bench.account(0).await);
    let placed = bench.write(post("/api/v2/orders", order_for(&buyer, &sku, &ids[2]))).await.expect(201);
    assert!(placed.get("promotions").is_none(), "the order is plain: {placed}");
    set_mode(&bench, "CREDIT").await;
    deactivate(&bench, &ids[2]).await;
    let edit = post(&format!("{}/lines:edit", path_of(&placed)), json!({"items": items(&[(&sku, 2)])}));
    bench.write(edit).await.expect(200);
    assert_eq!(agents_of(&bench, &placed).await, json!([[1, ids[2], 1_000], [2, ids[1], 500]]));

    let later = bench.write(post("/api/v2/orders", order_for(&buyer, &sku, &ids[2]))).await.expect(201);
    assert_eq!(agents_of(&bench, &later).await, json!([[1, ids[2], 0]]));
    let without = bench.place(&buyer, &[(&sku, 1)]).await.expect(201);
    assert_eq!(agents_of(&bench, &without).await, json!([]), "agent_id binds nobody");
}

#[tokio::test]
async fn batches_reservations_and_annotated_orders_take_an_agent() {
    let (bench, sku) = tea_shop().await;
    let (agent, buyer) = (chain(&bench, 1).await.remove(0), bench.account(0).await);
    let (expected, unknown) = (json!([[1, agent, 1_000]]), "agt_01m7vzb9ad0000000100000006");
    let annotated = merge([order_for(&buyer, &sku, &agent), json!({"metadata": {"channel": "phone"}})]);
    let orders = json!([order(&buyer, &[(&sku, 1)]), order_for(&buyer, &sku, unknown), annotated]);
    let results =
        bench.write(post("/api/v2/orders/batch", json!({"orders": orders}))).await.expect(200)["results"].take();
    assert_eq!(agents_of(&bench, &results[0]["order"]).await, json!([]));
    assert_eq!(results[1]["status"], 404);
    assert_eq!(agents_of(&bench, &results[2]["order"]).await, expected);
    assert_eq!(results[2]["order"]["metadata"]["channel"], "phone");

    let reserve = post("/api/v2/stock/reservations", json!({"owner": "till", "lines": items(&[(&sku, 1)])}));
    let reservation = bench.write(reserve).await.expect(201);
    let body = merge([annotated, json!({"reservation_id": reservation["id"]})]);
    let placed = bench.write(post("/api/v2/orders", body)).await.expect(201);
    assert_eq!(agents_of(&bench, &placed).await, expected);
    bench.send(post("/api/v2/quotes", order_for(&buyer, &sku, &agent))).await.expect(200);
    bench.send(post("/api/v2/quotes", order_for(&buyer, &sku, unknown))).await.problem(404, "NOT_FOUND");
}

#[tokio::test]
async fn a_buyer_neither_chooses_nor_sees_the_agents() {
    let (bench, sku) = tea_shop().await;
    let (inviter, other) = (signed_in_agent(&bench, "ada", json!({})).await, chain(&bench, 1).await.remove(0));
    let buyer = member(&bench, "bob", Some(&inviter.invite_code)).await;
    for path in ["/api/v2/orders", "/api/v2/quotes"] {
        bench.write(with(post(path, order_for(&buyer.account, &sku, &other)), &buyer.token)).await.expect(403);
    }
    // The buyer's own agent takes precedence, also in an order that would otherwise be plain.
    for body in [order_for(&buyer.account, &sku, &other), order(&buyer.account, &[(&sku, 1)])] {
        let placed = bench.write(post("/api/v2/orders", body)).await.expect(201);
        assert_eq!(agents_of(&bench, &placed).await, json!([[1, inviter.id, 1_000]]));
        let seen = bench.send(with(get(&path_of(&placed)), &buyer.token)).await.expect(200);
        assert!(!seen.to_string().contains("agt_"), "{seen}");
    }
}

#[tokio::test]
async fn an_agent_gets_either_the_price_or_the_credit() {
    let (bench, sku) = tea_shop().await;
    let agent = signed_in_agent(&bench, "ada", json!({"tier": "A"})).await;
    let own = order_for(&agent.account, &sku, &agent.id);
    let prices =
        |bill: &Value| json!([bill["lines"][0]["unit_price"]["amount"], bill["lines"][0]["agent_price"]["amount"]]);
    let check = async |expected: Value| {
        let simulation = json!({"items": own["items"], "customer": {"agent_tier": "A"}});
        let simulated = bench.send(post("/api/v2/promotions/simulate", simulation)).await.expect(200);
        assert_eq!(prices(&simulated), expected);
        assert_eq!(prices(&bench.send(post("/api/v2/quotes", own.clone())).await.expect(200)), expected);
        let resolve = get(&format!("/api/v2/prices/resolve?sku_id={sku}&customer_id={}", agent.account));
        assert_eq!(bench.send(resolve).await.expect(200)["price"]["amount"], expected[0]);
        let placed = bench.write(post("/api/v2/orders", own.clone())).await.expect(201);
        assert_eq!(prices(&placed), expected);
        placed
    };
    let at_agent_price = check(json!([6_000, null])).await;
    assert_eq!(agents_of(&bench, &at_agent_price).await, json!([]), "nobody earns on their own account");
    set_mode(&bench, "CREDIT").await;
    let credited = check(json!([10_000, 6_000])).await;
    assert_eq!(agents_of(&bench, &credited).await, json!([[0, agent.id, 0]]));

    let edit = || post(&format!("{}/lines:edit", path_of(&credited)), json!({"items": items(&[(&sku, 5)])}));
    assert_eq!(prices(&bench.write(edit()).await.expect(200)), json!([10_000, 5_000]));
    set_mode(&bench, "AGENT_PRICE").await;
    assert_eq!(prices(&bench.write(edit()).await.expect(200)), json!([10_000, 5_000]));
    let again = post(&edit().path, json!({"items": items(&[(&sku, 5)]), "reprice": true}));
    assert_eq!(prices(&bench.write(again).await.expect(200)), json!([5_000, null]));
    assert_eq!(agents_of(&bench, &credited).await, json!([]));

    deactivate(&bench, &agent.id).await;
    assert_eq!(prices(&bench.place(&agent.account, &[(&sku, 1)]).await.expect(201)), json!([10_000, null]));
}

#[tokio::test]
async fn an_invite_code_counts_for_one_order_of_a_guest_and_binds_a_customer_once() {
    let (bench, sku) = tea_shop().await;
    let first = signed_in_agent(&bench, "ada", json!({})).await;
    let second = signed_in_agent(&bench, "bob", json!({})).await;
    let invited = |agent: &TestAgent| json!({"invite_code": agent.invite_code.to_lowercase()});
    let (of_first, nobody) = (json!([[1, first.id, 1_000]]), json!([]));
    let customer = member(&bench, "eve", None).await;
    for (token, cart, expected) in [
        (None, invited(&first), &of_first),
        (None, json!({}), &nobody),
        (None, json!({"invite_code": "EXPIRED"}), &nobody),
        (Some(&customer.token), invited(&first), &of_first),
        (Some(&customer.token), json!({}), &of_first),
        (Some(&customer.token), invited(&second), &of_first),
        // AffiliateWP/AffiliateWP#2206: nobody earned when the buyer was an agent too.
        (Some(&second.token), invited(&first), &of_first),
        (Some(&second.token), json!({}), &nobody),
        // Paymenter/Paymenter#712: an agent earned with the own code.
        (Some(&second.token), invited(&second), &nobody),
    ] {
        let placed = check_out(&bench, token.map(String::as_str), &sku, cart.clone()).await;
        assert_eq!(&agents_of(&bench, &placed).await, expected, "{cart}");
    }
}

#[tokio::test]
async fn an_agent_who_buys_through_the_own_team_earns_only_after_a_review() {
    let (bench, sku) = tea_shop().await;
    let top = signed_in_agent(&bench, "ada", json!({})).await;
    let below = signed_in_agent(&bench, "bob", json!({"parent_id": top.id})).await;

    let placed = check_out(&bench, Some(&top.token), &sku, json!({"invite_code": below.invite_code})).await;
    assert_eq!(agents_of(&bench, &placed).await, json!([[1, below.id, 1_000], [2, top.id, 500]]));

    let credit = json!({"amount": money(10_000), "reason": "top up"});
    bench.write(post(&format!("/api/v2/wallets/{}/adjust", top.account), credit)).await.expect(200);
    bench.write(post(&format!("{}/pay", path_of(&placed)), json!({"provider": "balance"}))).await.expect(200);
    let earned =
        bench.send(get(&format!("/api/v2/commissions?order_no={}", text(&placed["order_no"])))).await.expect(200);
    assert_eq!(json!([earned["data"][0]["flagged"], earned["data"][1]["flagged"]]), json!([false, true]));
}

#[tokio::test]
async fn a_cart_keeps_its_invite_code_through_a_sign_in_and_rejects_a_wrong_one() {
    let (bench, sku) = tea_shop().await;
    let agent = signed_in_agent(&bench, "ada", json!({})).await;
    let guest = bench.send(post("/api/v2/carts", json!({})).without("authorization")).await.expect(201);
    let path = |cart: &Value| format!("/api/v2/carts/{}", text(&cart["id"]));
    let set = |code: &str| {
        with(ask(Method::PATCH, &path(&guest)).json(&json!({"invite_code": code})), &text(&guest["token"]))
    };
    check_invalid(&bench.write(set("WRONG")).await, "/invite_code");
    bench.write(set(&agent.invite_code)).await.expect(200);

    let customer = member(&bench, "eve", None).await;
    let own = bench.send(with(post("/api/v2/carts", json!({})), &customer.token)).await.expect(201);
    let absorb = post(&format!("{}/merge", path(&own)), json!({"cart_token": guest["token"]}));
    assert_eq!(bench.write(with(absorb, &customer.token)).await.expect(200)["invite_code"], agent.invite_code);
    deactivate(&bench, &agent.id).await;
    let placed = check_out(&bench, Some(&customer.token), &sku, json!({})).await;
    assert_eq!(agents_of(&bench, &placed).await, json!([]), "the code has become invalid");
}

#[tokio::test]
async fn nothing_is_earned_or_restocked_while_the_customer_is_disabled_or_agents_are_off() {
    let (bench, sku) = tea_shop().await;
    let agent = signed_in_agent(&bench, "ada", json!({"tier": "A"})).await;
    let buyer = bench.account(0).await;
    let change = async |path: &str, body: Value| {
        bench.write(ask(Method::PATCH, path).json(&body).header("if-match", "*")).await.expect(200);
    };
    let agents_for = async |account: &str| {
        let placed = bench.write(post("/api/v2/orders", order_for(account, &sku, &agent.id))).await.expect(201);
        agents_of(&bench, &placed).await
    };
    let check_stopped = async || {
        let invitation = get(&format!("/api/v2/agents/invitation?invite_code={}", agent.invite_code));
        assert_eq!(bench.send(invitation).await.expect(200)["is_valid"], false);
        for suffix in ["/restocks/quote", "/restocks"] {
            let restock = post(&agent.path(suffix), json!({"items": items(&[(&sku, 1)])}));
            bench.write(restock).await.problem(409, "INVALID_TRANSITION");
        }
    };
    let customer = format!("/api/v2/customers/{}", agent.account);
    change(&customer, json!({"status": "DISABLED"})).await;
    assert_eq!(agents_for(&buyer).await, json!([[1, agent.id, 0]]));
    check_stopped().await;
    change(&customer, json!({"status": "ACTIVE"})).await;
    assert_eq!(agents_for(&buyer).await, json!([[1, agent.id, 1_000]]));

    change("/api/v2/config/agents", json!({"enabled": false})).await;
    assert_eq!([agents_for(&buyer).await, agents_for(&agent.account).await], [json!([]), json!([])]);
    check_stopped().await;
}
