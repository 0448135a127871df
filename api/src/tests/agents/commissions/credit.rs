//! The credit of an agent's own purchase follows the goods that the agent keeps.

use agora_domain::document::AUDIT_LEVEL;

use super::{refunds::one_unit, *};

/// A shop whose agent buys with `CREDIT`. Tea costs 50.00, and for the agent 30.00, or 25.00 from ten units.
pub(super) struct OwnTrade {
    pub(super) trade: Trade,
    /// The agent's, with 1,000.00 in the wallet.
    pub(super) account: String,
    /// A SKU with the prices of tea.
    pub(super) twin: String,
    list: String,
}

impl OwnTrade {
    pub(super) async fn start() -> Self {
        Self::on(Bench::with_paused_clock().await).await
    }

    async fn on(bench: Bench) -> Self {
        bench.offer_all_methods().await;
        let account = bench.account(100_000).await;
        let agent = text(&appoint(&bench, &account, json!({"tier": "A"})).await["id"]);
        let rates = json!({"levels": [{"level": 1, "rate_bps": 1_000}], "self_purchase": "CREDIT"});
        configure(&bench, Method::PUT, "commission", rates).await;

        let twin = bench.sku("TWIN", 5_000, 100).await;
        let trade = Trade { agent, tea: bench.sku("TEA", 5_000, 100).await, bench };
        let list = trade.create("price-lists", json!({"code": "AGENTS", "name": "Agents", "agent_tiers": ["A"]})).await;
        let own = Self { trade, account, twin, list: text(&list["id"]) };
        own.set_agent_price(3_000).await;
        own
    }

    async fn set_agent_price(&self, minor: i64) {
        let price =
            |sku: &str, units: u32, minor: i64| json!({"sku_id": sku, "min_quantity": units, "price_minor": minor});
        let prices = [price(&self.trade.tea, 1, minor), price(&self.trade.tea, 10, 2_500), price(&self.twin, 1, minor)];
        let put =
            ask(Method::PUT, &format!("/api/v2/price-lists/{}/prices", self.list)).json(&json!({"prices": prices}));
        self.trade.bench.write(put.header("if-match", "*")).await.expect(200);
    }

    /// Returns the number of a completed order of tea, paid from the wallet.
    pub(super) async fn bought(&self, units: u64) -> String {
        let placed = self.trade.create("orders", order(&self.account, &[(&self.trade.tea, units)])).await;
        let number = text(&placed["order_no"]);
        self.trade.step(&number, "pay", json!({"provider": "balance"})).await;
        complete(&self.trade.bench, &number).await;
        number
    }
}

impl Trade {
    pub(super) async fn read(&self, path: &str) -> Value {
        self.bench.send(get(&format!("/api/v2/{path}")).header("consistency", "leader")).await.expect(200)
    }

    pub(super) async fn inspect(&self, case: &str) -> Value {
        self.act(&format!("{case}/approve"), json!({})).await;
        self.act(&format!("{case}/receive"), json!({})).await;
        self.act(&format!("{case}/inspect"), json!({"disposition": "GOOD"})).await
    }

    /// Takes the goods of a return back, and returns its refund.
    pub(super) async fn take_back(&self, case: &str) -> Value {
        self.inspect(case).await;
        let refunded = self.act(&format!("{case}/refund"), json!({})).await;
        self.read(&format!("refunds/{}", text(&refunded["refunds"][0]["id"]))).await
    }

    /// Exchanges one unit, and returns the number of its shipped replacement.
    pub(super) async fn exchange(&self, number: &str, sku: &str) -> String {
        let case =
            self.open_case(number, "EXCHANGE", json!({"line_id": 1, "quantity": 1, "exchange_sku_id": sku})).await;
        let inspected = self.inspect(&case).await;
        let replacement = text(&inspected["replacement_order_no"]);
        if minor(&inspected["surcharge"]) > 0 {
            self.step(&replacement, "pay", json!({"provider": "balance"})).await;
        }
        self.act(&format!("{case}/ship-replacement"), json!({"carrier": "manual"})).await;
        replacement
    }
}

#[tokio::test(start_paused = true)]
async fn a_unit_loses_its_credit_when_it_is_exchanged_for_goods_without_an_agents_price() {
    let own = OwnTrade::start().await;
    let trade = &own.trade;
    for (code, price_minor) in [("EQUAL", 5_000), ("CHEAPER", 4_000), ("DEARER", 7_000)] {
        let other = trade.bench.sku(code, price_minor, 1).await;
        let number = own.bought(2).await;
        let replacement = trade.exchange(&number, &other).await;
        assert_eq!(trade.state(&number).await, "FROZEN 2000 0", "{code}");

        trade.take_back(&trade.open_case(&replacement, "RETURN_REFUND", one_unit()).await).await;
        assert_eq!(trade.state(&number).await, "FROZEN 2000 0", "{code}");
    }
    assert_eq!(booked(&trade.bench, "commission_expense").await, 6_000);
}

#[tokio::test(start_paused = true)]
async fn the_credit_follows_a_chain_of_exchanges_at_the_prices_of_the_sale() {
    let own = OwnTrade::start().await;
    let trade = &own.trade;
    let plain = trade.bench.sku("PLAIN", 5_000, 1).await;
    let number = own.bought(1).await;
    trade.when_due(&number).await;
    own.set_agent_price(4_500).await;

    let mut latest = number.clone();
    for (sku, available_minor) in [(&own.twin, 2_000), (&plain, 0), (&trade.tea, 2_000)] {
        latest = trade.exchange(&latest, sku).await;
        assert_eq!(balance(&trade.bench, &trade.agent).await, [available_minor, 0]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_unfinished_upgrade_stores_no_forfeited_credit_and_no_new_flag() {
    let own = OwnTrade::on(Bench::at_level(AUDIT_LEVEL).await).await;
    let trade = &own.trade;
    let number = own.bought(2).await;
    trade.when_due(&number).await;
    withdraw(&trade.bench, &trade.agent, 4_000).await;

    trade.exchange(&number, &trade.bench.sku("PLAIN", 5_000, 1).await).await;
    assert!(trade.commission(&number).await["forfeited"].is_null());
    let case = trade.open_case(&number, "RETURN_REFUND", one_unit()).await;
    check_fields(&trade.read(&case).await, json!({"flags": [], "commission_paid_out": money(2_000)}));
    let protect = ask(Method::PATCH, "/api/v2/config/agents").json(&json!({"debts_set_off": true}));
    trade.bench.write(protect.header("if-match", "*")).await.problem(503, "UPGRADING");
}

#[tokio::test(start_paused = true)]
async fn a_return_below_the_quantity_of_an_agents_price_is_flagged() {
    for (bought, returned, flags) in [(10, 9, json!(["THRESHOLD_LOST"])), (11, 1, json!([])), (10, 10, json!([]))] {
        let own = OwnTrade::start().await;
        let number = own.bought(bought).await;
        let case = own.trade.open_case(&number, "RETURN_REFUND", json!({"line_id": 1, "quantity": returned})).await;
        assert_eq!(own.trade.read(&case).await["flags"], flags, "{returned} of {bought}");
    }
}

#[tokio::test(start_paused = true)]
async fn the_credit_for_an_export_has_no_home_tax() {
    let own = OwnTrade::start().await;
    let trade = &own.trade;
    let tax =
        json!({"classes": [{"code": "standard", "rates": [{"rate_ppm": 250_000}]}], "policy": {"deduct_tax": true}});
    configure(&trade.bench, Method::PUT, "tax", tax).await;

    let mut export = order(&own.account, &[(&trade.tea, 1)]);
    export["address"] = json!({"country": "CH", "name": "Ada", "line1": "Road 1"});
    let number = text(&trade.create("orders", export).await["order_no"]);
    trade.step(&number, "pay", json!({"provider": "balance"})).await;
    assert_eq!(minor(&commissions_of(&trade.bench, &number).await[0]["amount"]), 4_000 - 2_400);
}

#[tokio::test(start_paused = true)]
async fn a_price_that_staff_raise_adds_no_credit() {
    let own = OwnTrade::start().await;
    let trade = &own.trade;
    let plain = trade.bench.sku("PLAIN", 5_000, 1).await;
    for (sku, price_minor, credit_minor) in [(&plain, 7_500, 0), (&trade.tea, 7_500, 2_000), (&trade.tea, 4_000, 1_000)]
    {
        let prices = json!([{"sku_id": sku, "price_minor": price_minor}]);
        let request = json!({"order": order(&own.account, &[(sku, 1)]), "unit_prices": prices});
        let number = text(&trade.create("orders/manual", request).await["order_no"]);
        trade.step(&number, "pay", json!({"provider": "balance"})).await;

        let credits = commissions_of(&trade.bench, &number).await;
        assert_eq!(credits.iter().map(|credit| minor(&credit["amount"])).sum::<i64>(), credit_minor);
    }
}

#[tokio::test(start_paused = true)]
async fn a_raised_price_adds_no_credit_to_the_units_that_an_edit_adds() {
    let own = OwnTrade::start().await;
    let trade = &own.trade;
    let prices = json!([{"sku_id": own.twin, "price_minor": 7_500}]);
    let request = json!({"order": order(&own.account, &[(&own.twin, 1)]), "unit_prices": prices});
    let number = text(&trade.create("orders/manual", request).await["order_no"]);

    trade.step(&number, "lines:edit", json!({"items": items(&[(&own.twin, 3)])})).await;
    trade.step(&number, "pay", json!({"provider": "balance"})).await;
    assert_eq!(trade.state(&number).await, "PENDING 6000 0");
}

#[tokio::test(start_paused = true)]
async fn an_addition_earns_its_own_reward_and_loses_it_with_its_return() {
    let seller = Trade::start().await;
    let own = OwnTrade::start().await;
    let bought = text(&own.trade.create("orders", order(&own.account, &[(&own.trade.tea, 2)])).await["order_no"]);
    for (trade, first, unit_minor) in [(&seller, seller.place(json!({})).await, 500), (&own.trade, bought, 2_000)] {
        trade.step(&first, "pay", json!({"provider": "balance"})).await;
        let more = json!({"items": items(&[(&trade.tea, 1)])});
        let added = text(&trade.create(&format!("orders/{first}/lines:add"), more).await["order_no"]);
        trade.step(&added, "pay", json!({"provider": "balance"})).await;
        trade.create("shipments", json!({"order_no": first, "carrier": "manual", "additions": [added]})).await;
        assert_eq!(trade.state(&added).await, format!("PENDING {unit_minor} 0"));

        let refund = trade.take_back(&trade.open_case(&added, "RETURN_REFUND", one_unit()).await).await;
        assert_eq!(refund["amount"], money(5_000));
        assert_eq!(booked(&trade.bench, "commission_expense").await, 2 * unit_minor);
    }
}
