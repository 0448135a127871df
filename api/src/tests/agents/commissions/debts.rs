//! Goods that come back: a release waits for them, and a debt is shown and set off.

use super::{credit::OwnTrade, refunds::one_unit, *};

impl Trade {
    async fn set_off_debts(&self) {
        configure(&self.bench, Method::PATCH, "agents", json!({"debts_set_off": true})).await;
    }

    /// Releases the commission of an order, and pays all of it out.
    async fn pay_out(&self, number: &str, channel: &str) {
        self.when_due(number).await;
        let amount = self.commission(number).await["amount"].take();
        let request =
            json!({"agent_id": self.agent, "amount": amount, "channel": channel, "account": "6222020200112233445"});
        let path = format!("withdrawals/{}", text(&self.create("withdrawals", request).await["id"]));

        let finance = reviewer(&self.bench, "withdrawals:approve").await;
        self.bench.write(with(post(&format!("/api/v2/{path}/approve"), json!({})), &finance)).await.expect(200);
        if channel == "bank_transfer" {
            self.act(&format!("{path}/mark-paid"), json!({"reference": "Statement 7"})).await;
        }
    }

    async fn returnable_ms(&self, number: &str) -> i64 {
        ms(&self.read(&format!("orders/{number}/returnable")).await["until"])
    }
}

impl OwnTrade {
    fn wallet_minor(&self) -> i64 {
        let id = agora_domain::AccountId::parse_prefixed(&self.account).unwrap();
        let account = self.trade.bench.state.shop.read_local().unwrap().account(id).unwrap().unwrap();
        account.wallet(agora_domain::Currency::CNY).balance_minor
    }
}

#[tokio::test(start_paused = true)]
async fn after_the_setup_no_commission_is_released_while_its_goods_can_be_returned() {
    let trade = Trade::start().await;
    configure(&trade.bench, Method::PATCH, "aftersales", json!({"return_window": "14d"})).await;
    let earlier = trade.completed().await;
    trade.bench.set_up().await;
    assert_eq!(trade.bench.send(get("/api/v2/config/agents")).await.expect(200)["debts_set_off"], true);
    let later = trade.completed().await;
    assert_eq!(trade.when_due(&earlier).await, "FROZEN 1000 0");

    for number in [&earlier, &later] {
        let wait_ms = ms(&trade.commission(number).await["release_at"]) - trade.returnable_ms(number).await;
        assert!((0..120_000).contains(&wait_ms), "{wait_ms}");
        assert_eq!(trade.when_due(number).await, "AVAILABLE 1000 0");
    }
}

#[tokio::test(start_paused = true)]
async fn a_release_waits_for_a_period_of_withdrawal_that_outlasts_the_returns() {
    let trade = Trade::start().await;
    trade.bench.set_up().await;
    trade.bench.change_consumer_rules(json!({"withdrawal": {"days": 30, "return_days": 14}})).await;
    let number = trade.completed().await;

    let wait_ms = ms(&trade.commission(&number).await["release_at"]) - trade.bench.state.shop.wall_ms();
    assert!((35..=36).contains(&(wait_ms / agora_domain::time::DAY_MS)), "{wait_ms}");
}

#[tokio::test(start_paused = true)]
async fn a_release_waits_for_the_time_in_which_a_replacement_can_be_returned() {
    let trade = Trade::start().await;
    trade.bench.set_up().await;
    let number = trade.completed().await;
    let replacement = trade.exchange(&number, &trade.tea).await;
    sleep(Duration::from_secs(90)).await;
    trade.step(&replacement, "confirm-receipt", json!({})).await;

    assert_eq!(trade.when_due(&number).await, "FROZEN 1000 0");
    assert!(ms(&trade.commission(&number).await["release_at"]) >= trade.returnable_ms(&replacement).await);
    assert_eq!(trade.when_due(&number).await, "AVAILABLE 1000 0");
}

#[tokio::test(start_paused = true)]
async fn the_setup_of_a_shop_without_agents_guards_no_payouts() {
    let bench = Bench::with_paused_clock().await;
    bench.set_up().await;
    assert!(bench.send(get("/api/v2/withdrawals/guard")).await.expect(200)["lineage"].is_null());
    chain(&bench, 1).await;
    assert!(!bench.send(get("/api/v2/withdrawals/guard")).await.expect(200)["lineage"].is_null());
}

// AffiliateWP/AffiliateWP#1430: a refunded purchase did not say what became of its commission.
#[tokio::test(start_paused = true)]
async fn a_case_names_the_commission_that_it_cannot_recover_and_the_debt_is_a_task_and_a_loss() {
    let trade = Trade::start().await;
    trade.set_off_debts().await;
    chain(&trade.bench, 1).await;
    let number = trade.completed().await;
    trade.pay_out(&number, "bank_transfer").await;
    assert!(trade.read("reports/tasks").await["agents_owing"].is_null());

    let case = trade.open_case(&number, "RETURN_REFUND", one_unit()).await;
    let expected = json!({"flags": ["COMMISSION_PAID_OUT"], "commission_unrecoverable": money(500)});
    check_fields(&trade.read(&case).await, expected);
    assert!(trade.take_back(&case).await["payouts"][0]["debt_minor"].is_null(), "the buyer owes nothing");

    assert_eq!(trade.read("reports/tasks").await["agents_owing"], 1);
    assert_eq!(trade.read("reports/losses").await["agent_debts"], json!([{"agents": 1, "owed": money(500)}]));
    let owing = trade.read("agents?owing=1").await;
    assert_eq!(json!([owing["data"][0]["id"], owing["data"][1]]), json!([trade.agent, null]));
}

#[tokio::test(start_paused = true)]
async fn a_withdrawn_credit_is_kept_from_the_agents_refund_to_the_wallet() {
    let own = OwnTrade::start().await;
    let trade = &own.trade;
    trade.set_off_debts().await;
    let number = own.bought(1).await;
    trade.pay_out(&number, "bank_transfer").await;

    let case = trade.open_case(&number, "RETURN_REFUND", one_unit()).await;
    check_fields(
        &trade.read(&case).await,
        json!({"commission_paid_out": money(2_000), "commission_unrecoverable": money(0)}),
    );
    check_fields(&trade.take_back(&case).await["payouts"][0], json!({"amount": money(5_000), "debt_minor": 2_000}));
    assert_eq!(own.wallet_minor(), 98_000);
    assert_eq!(balance(&trade.bench, &trade.agent).await, [0, 0]);
}

#[tokio::test(start_paused = true)]
async fn a_case_knows_that_no_debt_is_kept_from_the_money_of_a_gift_card() {
    let own = OwnTrade::start().await;
    let trade = &own.trade;
    trade.set_off_debts().await;
    let card = trade.create("gift-cards", json!({"amount": money(9_500)})).await;
    let number = trade.place(json!({"user_id": own.account, "payment_provider": "gift_card"})).await;
    trade.step(&number, "gift-cards", json!({"code": card["code"]})).await;
    trade.step(&number, "pay", json!({"provider": "balance"})).await;
    complete(&trade.bench, &number).await;
    trade.pay_out(&number, "bank_transfer").await;

    let case = trade.open_case(&number, "RETURN_REFUND", one_unit()).await;
    let expected = json!({"commission_paid_out": money(2_000), "commission_unrecoverable": money(1_500)});
    check_fields(&trade.read(&case).await, expected);
    trade.take_back(&case).await;
    assert_eq!(trade.read("reports/losses").await["agent_debts"], json!([{"agents": 1, "owed": money(1_500)}]));
}

#[tokio::test(start_paused = true)]
async fn a_surcharge_that_returns_to_a_gift_card_pays_no_debt() {
    let own = OwnTrade::start().await;
    let trade = &own.trade;
    trade.set_off_debts().await;
    let card = json!({"code": trade.create("gift-cards", json!({"amount": money(20_000)})).await["code"]});
    let number = trade.place(json!({"user_id": own.account, "payment_provider": "gift_card"})).await;
    trade.step(&number, "gift-cards", card.clone()).await;
    complete(&trade.bench, &number).await;
    trade.pay_out(&number, "bank_transfer").await;

    let dearer = ask(Method::PATCH, &format!("/api/v2/skus/{}", own.twin)).json(&json!({"price": money(5_500)}));
    trade.bench.write(dearer.header("if-match", "*")).await.expect(200);
    let line = json!({"line_id": 1, "quantity": 1, "exchange_sku_id": own.twin});
    let exchange = trade.open_case(&number, "EXCHANGE", line).await;
    let replacement = text(&trade.inspect(&exchange).await["replacement_order_no"]);
    trade.step(&replacement, "gift-cards", card).await;
    trade.act(&format!("{exchange}/ship-replacement"), json!({"carrier": "manual"})).await;

    let case = trade.open_case(&replacement, "RETURN_REFUND", one_unit()).await;
    let expected = json!({"amount": money(5_500), "commission_unrecoverable": money(2_000)});
    check_fields(&trade.read(&case).await, expected);
    trade.take_back(&case).await;
    assert_eq!(trade.read("reports/losses").await["agent_debts"], json!([{"agents": 1, "owed": money(2_000)}]));
}

#[tokio::test(start_paused = true)]
async fn a_provider_returns_the_agents_payment_less_the_debt() {
    let own = OwnTrade::start().await;
    let trade = &own.trade;
    trade.set_off_debts().await;
    pay_out_by(&trade.bench, "mock").await;
    let number = trade.place(json!({"user_id": own.account})).await;
    trade.create("payments?wait=30s", json!({"order_no": number, "provider": "mock"})).await;
    trade.bench.until(&format!("/api/v2/orders/{number}"), |order| order["status"] == "PAID").await;
    complete(&trade.bench, &number).await;
    trade.pay_out(&number, "mock").await;

    let refund = trade.create("refunds", json!({"order_no": number, "all": true})).await;
    check_fields(&refund["payouts"][0], json!({"amount": money(10_000), "set_off_minor": 4_000}));
    trade.bench.until(&format!("/api/v2/refunds/{}", text(&refund["id"])), |one| one["status"] == "SUCCEEDED").await;
    for account in ["provider_clearing", "refund_clearing", "agent_receivable", "chargebacks", "commission_expense"] {
        assert_eq!(booked(&trade.bench, account).await, 0, "{account}");
    }
}

#[tokio::test(start_paused = true)]
async fn test_money_pays_no_debt_once_withdrawals_are_real() {
    let own = OwnTrade::start().await;
    let trade = &own.trade;
    trade.set_off_debts().await;
    pay_out_by(&trade.bench, "mock").await;
    let number = trade.place(json!({"user_id": own.account})).await;
    trade.create("payments?wait=30s", json!({"order_no": number, "provider": "mock"})).await;
    trade.bench.until(&format!("/api/v2/orders/{number}"), |order| order["status"] == "PAID").await;
    complete(&trade.bench, &number).await;
    trade.pay_out(&number, "mock").await;

    let case = trade.open_case(&number, "RETURN_REFUND", one_unit()).await;
    assert_eq!(trade.read(&case).await["commission_unrecoverable"], money(0));
    pay_out_by(&trade.bench, "bank_transfer").await;
    assert_eq!(trade.read(&case).await["commission_unrecoverable"], money(2_000));

    trade.take_back(&case).await;
    assert_eq!(balance(&trade.bench, &trade.agent).await, [0, 2_000]);
}

#[tokio::test(start_paused = true)]
async fn an_earlier_debt_is_set_off_when_the_refund_of_a_transfer_is_approved() {
    let own = OwnTrade::start().await;
    let trade = &own.trade;
    trade.set_off_debts().await;
    let sold = trade.completed().await;
    trade.pay_out(&sold, "bank_transfer").await;
    trade.refund_one(&sold).await;

    configure(&trade.bench, Method::PUT, "commission", json!({"levels": [{"level": 1, "rate_bps": 1_000}]})).await;
    configure(&trade.bench, Method::PATCH, "refunds", json!({"approval_above_minor": 1, "four_eyes": true})).await;
    let number = trade.place(json!({"user_id": own.account, "payment_provider": "bank_transfer"})).await;
    trade.step(&number, "confirm-payment", json!({"provider": "bank_transfer"})).await;
    let refund = format!("refunds/{}", text(&trade.refund_one(&number).await["id"]));
    assert_eq!(balance(&trade.bench, &trade.agent).await, [0, 500]);

    assert_eq!(trade.act(&format!("{refund}/approve"), json!({})).await["payouts"][0]["debt_minor"], 500);
    assert_eq!(balance(&trade.bench, &trade.agent).await, [0, 0]);
    assert_eq!(booked(&trade.bench, "refund_clearing").await, -2_500);
    assert_eq!(trade.read("refunds?to_pay=1").await["data"][0]["to_pay"], money(2_500));
    let file = trade.bench.send(get("/api/v2/exports/refunds?to_pay=1")).await.body;
    assert!(String::from_utf8_lossy(&file).trim_end().ends_with(",25.00"), "{file:?}");

    let confirm = |body: Value| trade.bench.write(post(&format!("/api/v2/{refund}/confirm"), body));
    for unaware in [json!({}), json!({"amount": money(3_000)})] {
        assert_eq!(confirm(unaware).await.problem(409, "PRICE_CHANGED")["details"]["to_pay"], money(2_500));
    }
    assert!(confirm(json!({"amount": money(2_500)})).await.expect(200)["to_pay"].is_null());
    assert_eq!(booked(&trade.bench, "bank").await, 6_000 - 1_000 - 2_500);
}

// opencart/opencart#7703: the commission of a refunded order stayed in the agent's account.
#[tokio::test(start_paused = true)]
async fn a_debt_takes_from_the_wallet_only_what_was_withdrawn_to_it() {
    let own = OwnTrade::start().await;
    let trade = &own.trade;
    trade.set_off_debts().await;
    let first = trade.completed().await;
    let second = trade.completed().await;
    trade.pay_out(&first, "wallet").await;
    trade.pay_out(&second, "bank_transfer").await;

    trade.refund_one(&first).await;
    assert_eq!(own.wallet_minor(), 100_500);
    assert_eq!(balance(&trade.bench, &trade.agent).await, [0, 0]);

    trade.act(&format!("commissions/{}/void", text(&trade.commission(&second).await["id"])), json!({})).await;
    assert_eq!(own.wallet_minor(), 100_000);
    assert_eq!(balance(&trade.bench, &trade.agent).await, [0, 500]);
}

#[tokio::test(start_paused = true)]
async fn a_lost_dispute_leaves_a_debt_that_the_next_refund_pays_and_a_win_returns() {
    let own = OwnTrade::start().await;
    let trade = &own.trade;
    trade.set_off_debts().await;
    pay_out_by(&trade.bench, "mock").await;
    let (sold, payment) = trade.paid_by_mock().await;
    complete(&trade.bench, &sold).await;
    trade.pay_out(&sold, "mock").await;
    let reversals = format!("payments/{payment}/reversals");

    trade.act(&reversals, json!({"provider_ref": "dispute", "status": "LOST"})).await;
    assert_eq!(balance(&trade.bench, &trade.agent).await, [0, 1_000]);
    assert_eq!(trade.refund_one(&own.bought(1).await).await["payouts"][0]["debt_minor"], 1_000);

    trade.act(&reversals, json!({"provider_ref": "dispute", "status": "WON"})).await;
    assert_eq!(balance(&trade.bench, &trade.agent).await, [1_000, 0]);
    assert_eq!(own.wallet_minor(), 99_000);
}

// getdokan/dokan#905: a refund left the balance unchanged. AffiliateWP/AffiliateWP#1829: so did a partial one.
#[tokio::test(start_paused = true)]
async fn an_agent_is_erased_only_when_a_set_off_has_paid_the_debt() {
    let own = OwnTrade::start().await;
    let trade = &own.trade;
    trade.set_off_debts().await;
    let bought = own.bought(1).await;
    trade.pay_out(&bought, "bank_transfer").await;
    let sold = trade.completed().await;
    trade.pay_out(&sold, "bank_transfer").await;
    trade.refund_one(&sold).await;
    let leave = ask(Method::PATCH, &format!("/api/v2/agents/{}", trade.agent)).json(&json!({"status": "INACTIVE"}));
    trade.bench.write(leave.header("if-match", "*")).await.expect(200);

    let erase = async || {
        let all = json!({"amount": money(-own.wallet_minor()), "reason": "Paid out"});
        trade.act(&format!("wallets/{}/adjust", own.account), all).await;
        trade.bench.write(post(&format!("/api/v2/customers/{}/erase", own.account), json!({}))).await
    };
    assert_eq!(erase().await.problem(409, "IN_USE")["details"]["reason"], "AGENT");

    let refund = format!("refunds/{}", text(&trade.refund_one(&bought).await["id"]));
    let erasure = format!("/api/v2/erasures/{}", text(&erase().await.expect(202)["id"]));
    trade.bench.until(&erasure, |erasure| erasure["status"] != "RUNNING").await;
    assert_eq!(trade.read(&refund).await["payouts"][0]["debt_minor"], 2_500);
}

// productdevbook/tezgah#144: after a change of the rate, a refund reversed another share than was earned.
#[tokio::test(start_paused = true)]
async fn a_debt_has_the_rate_at_which_the_commission_was_earned() {
    let trade = Trade::start().await;
    let sold = trade.completed().await;
    trade.pay_out(&sold, "bank_transfer").await;
    configure(&trade.bench, Method::PUT, "commission", json!({"levels": [{"level": 1, "rate_bps": 1_500}]})).await;

    trade.refund_one(&sold).await;
    assert_eq!(balance(&trade.bench, &trade.agent).await, [0, 500]);
}
