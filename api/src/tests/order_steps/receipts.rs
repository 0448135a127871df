//! Cash and transfers that staff record: in parts, and each once. Deposits that a shop keeps.

use super::*;

fn transfer(minor: i64, reference: &str) -> Value {
    json!({"provider": "bank_transfer", "amount": money(minor), "reference": reference})
}

impl Sale {
    /// Starts a presale with a deposit of 1,000, whose balance can be paid at once.
    async fn open_presale(&self, missed: &str) {
        let now_ms = self.bench.state.shop.wall_ms();
        let presale = json!({
            "code": "PRE", "type": "PRESALE", "deposit_minor": 1_000, "worth_minor": 1_000, "missed": missed,
            "balance_starts_at": Time(now_ms - 60_000), "balance_ends_at": Time(now_ms + 3_600_000),
        });
        self.create("promotions", presale).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn one_transfer_does_not_pay_both_instalments() {
    let sale = Sale::start().await;
    sale.open_presale("FORFEIT").await;
    for (first, second) in [(json!("TX-1"), json!(" tx-1")), (Value::Null, Value::Null)] {
        let order = sale.place(json!({"payment_provider": "bank_transfer"})).await;
        let confirm = async |reference| {
            sale.step(&order, "confirm-payment", json!({"provider": "bank_transfer", "reference": reference})).await
        };
        confirm(first).await.expect(200);
        let again = confirm(second).await.expect(200);
        assert_eq!((&again["no_change"], &again["amount_due"]), (&json!(true), &money(10_300)));
        sale.step(&order, "confirm-payment", transfer(1_000, "TX-2")).await.problem(409, "PRICE_CHANGED");
        assert_eq!(sale.step(&order, "confirm-payment", transfer(10_300, "TX-2")).await.expect(200)["status"], "PAID");
    }
    assert_eq!(sale.bench.books().await, json!({"bank": 22_600, "sales_revenue": -22_600}));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_second_click_does_not_take_the_balance_from_the_wallet() {
    let sale = Sale::start().await;
    sale.open_presale("FORFEIT").await;
    let order = sale.place(json!({})).await;
    sale.pay(&order, "balance").await.expect(200);
    assert_eq!(
        (&sale.pay(&order, "balance").await.expect(200)["no_change"], sale.available_money()),
        (&json!(true), 99_000)
    );
    let balance = json!({"provider": "balance", "kind": "BALANCE"});
    assert_eq!(sale.step(&order, "pay", balance).await.expect(200)["status"], "PAID");
}

#[tokio::test(start_paused = true)]
async fn transfers_add_up_to_the_total_and_each_counts_once() {
    let sale = Sale::at_price(1_000).await;
    let order = sale.place(json!({"payment_provider": "bank_transfer"})).await;
    let confirm = async |body| sale.step(&order, "confirm-payment", body).await;
    let partly = confirm(transfer(400, "TX-1")).await.expect(200);
    assert_eq!(
        (statuses(&partly).as_str(), &partly["amount_due"]),
        ("CREATED PARTIALLY_PAID UNFULFILLED NONE", &money(600))
    );
    for repeated in [transfer(400, "TX-1"), json!({"provider": "bank_transfer", "reference": "TX-1"})] {
        assert_eq!(confirm(repeated).await.expect(200)["no_change"], true);
    }
    let in_yen = json!({"provider": "bank_transfer", "amount": {"amount": 600, "currency": "JPY"}});
    for (body, status) in
        [(transfer(600, "TX-1"), 409), (transfer(601, "TX-2"), 409), (transfer(0, "TX-2"), 400), (in_yen, 409)]
    {
        confirm(body).await.expect(status);
    }
    sale.step(&order, "lines:edit", json!({"items": items(&[(&sale.sku, 2)])}))
        .await
        .problem(409, "INVALID_TRANSITION");
    sale.step(&order, "ship", json!({})).await.problem(409, "INVALID_TRANSITION");
    assert_eq!(sale.bench.books().await, json!({"bank": 400, "customer_deposits": -400}));
    assert_eq!(confirm(transfer(600, "TX-2")).await.expect(200)["status"], "PAID");
    assert_eq!(confirm(transfer(600, "TX-2")).await.expect(200)["no_change"], true);
    confirm(transfer(600, "TX-3")).await.problem(409, "INVALID_TRANSITION");
    assert_eq!(sale.bench.books().await, json!({"bank": 1_000, "sales_revenue": -1_000}));
}

#[tokio::test(start_paused = true)]
async fn the_wallet_pays_only_the_rest_and_an_expired_order_owes_its_part() {
    let sale = Sale::at_price(1_000).await;
    let held = sale.place(json!({"payment_provider": "balance"})).await;
    sale.step(&held, "confirm-payment", transfer(400, "TX-1")).await.expect(200);
    assert_eq!(
        (&sale.pay(&held, "balance").await.expect(200)["status"], sale.available_money()),
        (&json!("PAID"), 99_400)
    );
    assert_eq!((&sale.take(&held, "cancel").await["refund_due"], sale.available_money()), (&money(400), 100_000));

    let forgotten = sale.place(json!({"payment_provider": "bank_transfer"})).await;
    tokio::time::sleep(Duration::from_secs(8)).await;
    sale.step(&forgotten, "confirm-payment", transfer(500, "TX-2")).await.expect(200);
    tokio::time::sleep(Duration::from_secs(8)).await;
    assert_eq!(sale.again("orders", &forgotten).await["status"], "CREATED", "the 10 s to pay have begun again");
    assert_eq!(sale.wait_for(&forgotten, "REFUNDING").await["refund_due"], money(500));
    assert_eq!(sale.bench.books().await, json!({"bank": 900, "refunds_payable": -900}));
    assert_eq!(sale.bench.stock(&sale.sku).await, (10, 0, 10));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_deposit_that_is_always_forfeited_stays_after_the_balance() {
    let sale = Sale::start().await;
    sale.open_presale("FORFEIT_ALWAYS").await;
    let approval = json!({"auto_approve_types": ["REFUND_ONLY"], "auto_approve_max_minor": 50_000});
    sale.change(Method::PATCH, "config/aftersales", approval).await.expect(200);
    let paid = async || {
        let order = sale.place(json!({})).await;
        sale.pay(&order, "balance").await.expect(200);
        sale.step(&order, "pay", json!({"provider": "balance", "kind": "BALANCE"})).await.expect(200)
    };
    let order = paid().await;
    assert_eq!(order["deposit_kept_on_cancel"], money(1_000));
    let cancelled = sale.take(&order, "cancel").await;
    assert_eq!((&cancelled["status"], &cancelled["refunded"]), (&json!("CANCELLED"), &money(10_300)));
    sale.step(&paid().await, "cancel", json!({"refund_deposit": true})).await.expect(200);
    assert_eq!((sale.bench.books().await, sale.available_money()), (json!({"forfeited_deposits": -1_000}), 99_000));
    assert_eq!(sale.bench.stock(&sale.sku).await, (10, 0, 10));
    let case = json!({"order_no": paid().await["order_no"], "type": "REFUND_ONLY", "lines": units(1)["lines"], "reason": "No"});
    let case = sale.create("aftersales", case).await;
    assert_eq!((&case["status"], &case["flags"]), (&json!("REQUESTED"), &json!(["DEPOSIT_RETURNED"])));
}

#[tokio::test(start_paused = true)]
async fn only_the_whole_amount_revives_an_expired_order() {
    let sale = Sale::at_price(1_000).await;
    let order = sale.place(json!({"payment_provider": "bank_transfer"})).await;
    sale.wait_for(&order, "CANCELLED").await;
    sale.step(&order, "confirm-payment", transfer(400, "TX-1")).await.problem(409, "PRICE_CHANGED");
    assert_eq!(sale.step(&order, "confirm-payment", transfer(1_000, "TX-1")).await.expect(200)["status"], "PAID");
    assert_eq!(sale.step(&order, "confirm-payment", transfer(1_000, "TX-1")).await.expect(200)["no_change"], true);
    assert_eq!(sale.bench.books().await, json!({"bank": 1_000, "sales_revenue": -1_000}));
}

#[tokio::test(start_paused = true)]
async fn an_order_that_expires_with_a_partial_receipt_uses_up_no_limit() {
    let sale = Sale::at_price(1_000).await;
    let once = json!({
        "code": "ONCE", "type": "FIXED", "off_minor": 100, "uses_max": 1, "uses_per_customer_max": 1,
        "released_on_cancel": true,
    });
    sale.create("promotions", once).await;
    let order = sale.place(json!({"payment_provider": "bank_transfer"})).await;
    assert_eq!(sale.step(&order, "confirm-payment", transfer(400, "TX-1")).await.expect(200)["amount_due"], money(500));
    sale.wait_for(&order, "REFUNDING").await;
    for minor in [900, 1_000] {
        assert_eq!(sale.place(json!({"payment_provider": "bank_transfer"})).await["amount_due"], money(minor));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shipped_order_is_a_task_until_its_cash_arrives() {
    let sale = Sale::start().await;
    let order = sale.place(json!({"payment_provider": "cash_on_delivery"})).await;
    let cash = json!({"provider": "cash_on_delivery"});
    for (step, body, count) in [("ship", json!({}), 1), ("confirm-receipt", json!({}), 1), ("confirm-payment", cash, 0)]
    {
        sale.step(&order, step, body).await.expect(200);
        sale.bench.wait_for_tables();
        assert_eq!(sale.read("reports/tasks").await["uncollected"].as_u64().unwrap_or(0), count, "{step}");
        assert_eq!(sale.read("orders?uncollected=1").await["data"].as_array().unwrap().len() as u64, count);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_buyer_cannot_pay_a_second_time_what_the_carrier_collects() {
    let sale = Sale::start().await;
    let customer = json!({"email": "ada@example.com", "password": "a long password", "name": "Ada"});
    let as_buyer = with_bearer(text(&sale.create("auth/register", customer).await["access_token"]));
    let buyer = text(&sale.read("customers?q=ada@example.com").await["data"][0]["id"]);
    let request = json!({"user_id": buyer, "items": items(&[(&sale.sku, 1)]), "payment_provider": "cash_on_delivery"});
    let order = sale.bench.write(as_buyer(post("/api/v2/orders", request))).await.expect(201);
    sale.take(&order, "ship").await;
    let attempt = post("/api/v2/payments", json!({"order_no": order["order_no"], "provider": "mock"}));
    let pay = || as_buyer(step(&order, "pay", json!({"provider": "mock"})));
    for request in [as_buyer(attempt), pay()] {
        let details = &sale.bench.write(request).await.problem(409, "PAYMENT_METHOD_UNAVAILABLE")["details"];
        assert_eq!(
            (&details["reason"], &details["payment_methods"]),
            (&json!("CARRIER_COLLECTS"), &json!(["cash_on_delivery"]))
        );
    }
    sale.take(&order, "close").await;
    assert_eq!(sale.bench.write(pay()).await.expect(200)["payment_status"], "PAID");
}

#[tokio::test(start_paused = true)]
async fn less_than_half_does_not_start_the_time_to_pay_again() {
    let sale = Sale::at_price(1_000).await;
    let order = sale.place(json!({"payment_provider": "bank_transfer"})).await;
    tokio::time::sleep(Duration::from_secs(8)).await;
    sale.step(&order, "confirm-payment", transfer(499, "TX-1")).await.expect(200);
    tokio::time::sleep(Duration::from_secs(8)).await;
    assert_eq!(sale.again("orders", &order).await["status"], "REFUNDING");
}

#[tokio::test(flavor = "multi_thread")]
async fn in_a_shop_that_is_set_up_a_reference_pays_another_order_only_if_it_is_shared() {
    let sale = Sale::start().await;
    let mut orders = Vec::new();
    for _ in 0..6 {
        orders.push(sale.place(json!({"payment_provider": "bank_transfer"})).await);
    }
    let whole = |reference: &str| json!({"provider": "bank_transfer", "reference": reference});
    for order in &orders[..2] {
        sale.step(order, "confirm-payment", whole("TX-1")).await.expect(200);
    }
    sale.bench.set_up().await;
    let confirm = |at: usize, body| sale.step(&orders[at], "confirm-payment", body);
    let (one, other) = tokio::join!(confirm(2, whole("TX-77")), confirm(3, whole("TX-77")));
    let (paid, unpaid, refused) = if one.status == 200 { (2, 3, other) } else { (3, 2, one) };
    assert_eq!(refused.problem(409, "DUPLICATE_EXTERNAL_ID")["details"]["other_order_no"], orders[paid]["order_no"]);
    assert_eq!(confirm(paid, whole("TX-77")).await.expect(200)["no_change"], true);
    for typed in [" tx -77", "TX77", "ＴＸ77", "ＴＸ－７７"] {
        confirm(unpaid, transfer(400, typed)).await.problem(409, "DUPLICATE_EXTERNAL_ID");
    }
    let shared = json!({"provider": "bank_transfer", "reference": "TX-77", "shared": true});
    assert_eq!(confirm(unpaid, shared).await.expect(200)["status"], "PAID");
    for at in [4, 5] {
        confirm(at, whole(" ")).await.expect(200);
    }
}
