//! Disputes at Stripe and at the mock.

use super::*;

#[tokio::test]
async fn a_dispute_holds_the_order_and_blocks_refunds_until_it_is_won() {
    let shop = ProviderBench::start(Brand::Stripe).await;
    let sale = Sale::paid(&shop, Brand::Stripe).await;
    let opened = shop.fake.dispute(&sale.pay_no, "needs_response");
    sale.deliver(&opened).await;
    let dispute = sale.listed("reversals").await.remove(0);
    assert!(dispute["status"] == "OPEN" && dispute["reason"] == "fraudulent" && dispute["respond_by"].is_string());
    assert_eq!((sale.state().await.as_str(), tasks(&shop).await), ("ON_HOLD 0", 1));
    assert_eq!(other_books(&shop).await, json!({"sales_revenue": -5_000, "disputed_funds": 5_000}));
    sale.ship().await.problem(409, "INVALID_TRANSITION");
    sale.refund(json!({"all": true, "to": "WALLET"})).await.problem(409, "PAYMENT_DISPUTED");
    shop.write(post(&format!("/api/v2/reversals/{}/review", text(&dispute["id"])), json!({}))).await.expect(200);
    assert_eq!((tasks(&shop).await, &sale.order().await["disputed"]), (0, &json!(true)));
    assert_eq!(shop.latest_amounts("money").await, [crate::tests::audit::amount("REVIEWED", 5_000)]);

    sale.deliver(&shop.fake.dispute(&sale.pay_no, "won")).await;
    sale.deliver(&opened).await;
    assert_eq!((tasks(&shop).await, other_books(&shop).await), (1, json!({"sales_revenue": -5_000})));
    sale.step("release", json!({})).await.expect(200);
    sale.refund(json!({"amount": money(100)})).await.expect(201);
}

#[tokio::test]
async fn a_lost_dispute_is_a_chargeback_in_every_order_of_its_events() {
    for (arrival, is_shipped) in [([0, 1, 2], true), ([0, 2, 1], false), ([2, 1, 0], false), ([1, 0, 2], false)] {
        let shop = ProviderBench::start(Brand::Stripe).await;
        let sale = Sale::begin(&shop, "stripe").await;
        let paid = shop.fake.pay(&sale.pay_no);
        let events = [paid, shop.fake.dispute(&sale.pay_no, "needs_response"), shop.fake.dispute(&sale.pay_no, "lost")];
        for at in arrival {
            sale.deliver(&events[at]).await;
            if at == 0 && is_shipped {
                sale.ship().await.expect(201);
            }
        }
        assert_eq!(sale.state().await, if is_shipped { "REFUNDED 5000" } else { "CANCELLED 5000" });
        assert_eq!(sale.refund_reaches("SUCCEEDED").await["cause"], "CHARGEBACK");
        let lost = if is_shipped { json!({"sales_revenue": -5_000, "chargebacks": 5_000}) } else { json!({}) };
        assert_eq!(other_books(&shop).await, lost, "{arrival:?}");
        sale.refund(json!({"amount": money(1)})).await.problem(409, "REFUND_EXCEEDS_CAPTURED");

        sale.deliver(&shop.fake.dispute(&sale.pay_no, "won")).await;
        sale.deliver(&events[2]).await;
        assert_eq!(sale.state().await, if is_shipped { "SHIPPED 0" } else { "CANCELLED 5000" });
        let mut books = json!({"sales_revenue": -5_000});
        if !is_shipped {
            // The buyer has neither goods nor money, so the shop owes the refund.
            sale.refund_reaches("FAILED").await;
            books = json!({"refund_clearing": -5_000});
        }
        assert_eq!(other_books(&shop).await, books);
    }
}

#[tokio::test]
async fn a_lost_dispute_pays_the_refund_of_an_order_that_was_cancelled_meanwhile() {
    let shop = ProviderBench::start(Brand::Stripe).await;
    let sale = Sale::paid(&shop, Brand::Stripe).await;
    let opened = shop.fake.dispute(&sale.pay_no, "needs_response");
    sale.step("cancel", json!({})).await.expect(200);
    let confirm = format!("/api/v2/refunds/{}/confirm", text(&sale.refund_reaches("FAILED").await["id"]));
    sale.deliver(&opened).await;
    assert_eq!(sale.state().await, "REFUNDING 5000");
    shop.write(post(&confirm, json!({}))).await.problem(409, "PAYMENT_DISPUTED");
    shop.fake.dispute(&sale.pay_no, "lost");
    assert!(sale.query().await["calls"].is_null());
    assert_eq!((sale.state().await.as_str(), other_books(&shop).await), ("CANCELLED 5000", json!({})));
}

#[tokio::test]
async fn an_inquiry_moves_no_money_allows_a_refund_and_is_queried_daily() {
    let shop = ProviderBench::start(Brand::Stripe).await;
    let sale = Sale::paid(&shop, Brand::Stripe).await;
    shop.fake.dispute(&sale.pay_no, "warning_needs_response");
    assert!(sale.query().await["calls"]["next_at"].is_string());
    assert_eq!(
        (sale.state().await.as_str(), other_books(&shop).await),
        ("ON_HOLD 0", json!({"sales_revenue": -5_000}))
    );
    sale.step("cancel", json!({})).await.expect(200);
    sale.refund_reaches("SUCCEEDED").await;
    sale.deliver(&shop.fake.dispute(&sale.pay_no, "warning_closed")).await;
    assert_eq!(sale.listed("reversals").await[0]["status"], "DISMISSED");
    assert_eq!((sale.state().await.as_str(), other_books(&shop).await), ("CANCELLED 5000", json!({})));
}

#[tokio::test]
async fn a_dispute_that_ends_without_a_decision_follows_its_money() {
    for (status, booked, books) in
        [("prevented", "LOST", json!({})), ("charge_refunded", "WON", json!({"sales_revenue": -5_000}))]
    {
        let shop = ProviderBench::start(Brand::Stripe).await;
        let sale = Sale::paid(&shop, Brand::Stripe).await;
        for status in ["needs_response", status] {
            sale.deliver(&shop.fake.dispute(&sale.pay_no, status)).await;
        }
        assert_eq!(sale.listed("reversals").await[0]["status"], booked);
        assert_eq!(other_books(&shop).await, books);
    }
}

#[tokio::test]
async fn only_the_mock_is_reversed_by_a_request() {
    let shop = ProviderBench::start(Brand::Stripe).await;
    let (real, mock) = (Sale::paid(&shop, Brand::Stripe).await, Sale::begin(&shop, "mock").await);
    shop.until(&mock.path(), |order| order["status"] == "PAID").await;
    let reverse = |sale: &Sale, name: &str, status: &str, amount: Value| {
        let body = json!({"provider_ref": name, "status": status, "amount": amount});
        shop.write(post(&format!("/api/v2/payments/{}/reversals", sale.pay_no), body))
    };
    reverse(&real, "a", "REFUNDED", money(100)).await.problem(409, "INVALID_TRANSITION");
    reverse(&mock, "a", "REFUNDED", money(0)).await.problem(400, "VALIDATION_FAILED");
    reverse(&mock, "a", "REFUNDED", json!({"amount": 1, "currency": "USD"})).await.problem(409, "INVALID_TRANSITION");
    reverse(&mock, "a", "REFUNDED", money(1_000)).await.expect(200);
    reverse(&mock, "a", "LOST", money(1_000)).await.problem(409, "INVALID_TRANSITION");
    assert_eq!(reverse(&mock, "b", "LOST", Value::Null).await.expect(200)["excess_minor"], 1_000);
    let books = shop.books().await;
    assert!(books["chargebacks"] == 1_000 && books["provider_clearing:mock"] == -1_000, "{books}");
    assert_eq!(mock.state().await, "CANCELLED 5000");
}

#[tokio::test]
async fn a_part_of_a_lost_dispute_can_return_later() {
    let shop = ProviderBench::start(Brand::Stripe).await;
    let sale = Sale::begin(&shop, "mock").await;
    shop.until(&sale.path(), |order| order["status"] == "PAID").await;
    sale.ship().await.expect(201);
    sale.refund(json!({"amount": money(2_000)})).await.expect(201);
    sale.refund_reaches("SUCCEEDED").await;
    for (status, minor, chargebacks) in
        [("LOST", 5_000, 5_000), ("WON", 2_000, 3_000), ("WON", 2_000, 3_000), ("WON", 5_000, 0)]
    {
        let report = json!({"provider_ref": "dispute", "status": status, "amount": money(minor)});
        shop.write(post(&format!("/api/v2/payments/{}/reversals", sale.pay_no), report)).await.expect(200);
        assert_eq!(shop.books().await["chargebacks"].as_i64().unwrap_or(0), chargebacks);
    }
}

// Automattic/woocommerce-payments#526: reports kept the sale, tax and shipping of a disputed order.
#[tokio::test]
async fn a_chargeback_reverses_the_sale_only_of_goods_that_never_left() {
    for is_shipped in [false, true] {
        let shop = ProviderBench::start(Brand::Stripe).await;
        let tax = json!({"classes": [{"code": "standard", "rates": [{"country": "CN", "rate_ppm": 250_000}]}]});
        shop.write(ask(Method::PUT, "/api/v2/config/tax").json(&tax).header("if-match", "*")).await.expect(200);
        let sale = Sale::paid(&shop, Brand::Stripe).await;
        if is_shipped {
            sale.ship().await.expect(201);
        }
        sale.deliver(&shop.fake.dispute(&sale.pay_no, "lost")).await;
        let expected = if is_shipped {
            json!({"sales_revenue": -4_000, "tax_payable": -1_000, "chargebacks": 5_000})
        } else {
            json!({})
        };
        assert_eq!(other_books(&shop).await, expected);
    }
}

#[tokio::test]
async fn the_fee_of_a_dispute_is_a_loss_also_without_a_shipment() {
    for (is_shipped, result, loss) in [(false, "lost", 1_500), (true, "lost", 6_500), (false, "won", 1_500)] {
        let shop = ProviderBench::start(Brand::Stripe).await;
        let sale = Sale::paid(&shop, Brand::Stripe).await;
        if is_shipped {
            sale.ship().await.expect(201);
        }
        for status in ["needs_response", result] {
            sale.deliver(&shop.fake.dispute(&sale.pay_no, status)).await;
        }
        shop.until("/api/v2/reports/losses", |report| report["data"][0]["loss"] == money(loss)).await;
    }
}

#[tokio::test]
async fn a_disputed_deposit_holds_the_order_that_its_balance_completes() {
    let shop = ProviderBench::start(Brand::Stripe).await;
    start_presale(&shop).await;
    let (completed, abandoned) = (Sale::paid(&shop, Brand::Stripe).await, Sale::paid(&shop, Brand::Stripe).await);
    completed.deliver(&shop.fake.dispute(&completed.pay_no, "needs_response")).await;
    completed.deliver(&shop.fake.pay(&completed.attempt("stripe").await)).await;
    assert_eq!(completed.state().await, "ON_HOLD 0");
    for sale in [&completed, &abandoned] {
        sale.deliver(&shop.fake.dispute(&sale.pay_no, "lost")).await;
    }
    assert_eq!([completed.state().await, abandoned.state().await], ["ON_HOLD 1000", "CANCELLED 1000"]);
    assert_eq!(other_books(&shop).await, json!({"sales_revenue": -4_000}));
}
