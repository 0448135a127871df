//! Refunds that a merchant makes in the provider's dashboard.

use agora_fake_providers::RefundMode;

use super::*;

#[tokio::test]
async fn partial_refunds_are_booked_once_in_any_order_and_hold_the_order() {
    for brand in Brand::REPORTING_REFUNDS {
        let shop = ProviderBench::start(brand).await;
        let sale = Sale::paid(&shop, brand).await;
        let [first, second] = [1_000, 500].map(|minor| shop.fake.refund_in_dashboard(&sale.pay_no, minor).1.unwrap());
        tokio::join!(sale.deliver(&second), sale.deliver(&second));
        tokio::join!(sale.deliver(&first), sale.deliver(&second), sale.deliver(&first));
        assert_eq!(sale.query().await["refunded"], money(1_500));
        assert_eq!((sale.state().await.as_str(), tasks(&shop).await), ("ON_HOLD 1500", 2), "{brand:?}");
        sale.ship().await.problem(409, "INVALID_TRANSITION");
        for refund in sale.listed("refunds").await {
            assert!(refund["cause"] == "EXTERNAL" && refund["status"] == "SUCCEEDED", "{refund}");
        }
        assert_eq!(other_books(&shop).await, json!({"sales_revenue": -3_500}));
        sale.refund(json!({"amount": money(3_501), "to": "WALLET"})).await.problem(409, "REFUND_EXCEEDS_CAPTURED");

        let review = format!("/api/v2/reversals/{}/review", text(&sale.listed("reversals").await[0]["id"]));
        assert_eq!(shop.write(post(&review, json!({"note": "Agreed"}))).await.expect(200)["review"]["note"], "Agreed");
        assert_eq!(
            shop.send(get("/api/v2/reversals?flagged=1")).await.expect(200)["data"].as_array().unwrap().len(),
            1
        );
        sale.step("release", json!({})).await.expect(200);
        sale.deliver(&first).await;
        sale.ship().await.expect(201);
    }
}

#[tokio::test]
async fn a_full_refund_cancels_the_order_also_before_the_capture_is_known() {
    for (brand, is_captured) in Brand::REPORTING_REFUNDS.into_iter().flat_map(|brand| [(brand, true), (brand, false)]) {
        let shop = ProviderBench::start(brand).await;
        let sale = Sale::begin(&shop, brand.name()).await;
        let paid = shop.fake.pay(&sale.pay_no);
        if is_captured {
            sale.deliver(&paid).await;
        }
        match shop.fake.refund_in_dashboard(&sale.pay_no, 5_000).1 {
            Some(callback) => sale.deliver(&callback).await,
            None => assert_eq!(sale.query().await["status"], "REFUNDED"),
        }
        sale.deliver(&paid).await;
        assert_eq!(sale.query().await["status"], "REFUNDED");
        assert_eq!((sale.state().await.as_str(), tasks(&shop).await), ("CANCELLED 5000", 1), "{brand:?}");
        assert_eq!((shop.stock(&sale.sku).await, other_books(&shop).await), ((1, 0, 1), json!({})));
        let history = sale.order().await["history"].as_array().unwrap().clone();
        let paid_at = history.iter().position(|step| step["status"] == "PAID").unwrap();
        assert_eq!(history[paid_at]["log_index"] == history[paid_at + 1]["log_index"], !is_captured, "{history:?}");
    }
}

#[tokio::test]
async fn refunds_of_the_shop_are_not_booked_a_second_time() {
    for brand in Brand::ALL {
        let shop = ProviderBench::start(brand).await;
        let sale = Sale::paid(&shop, brand).await;
        for minor in [1_000, 4_000] {
            sale.refund(json!({"amount": money(minor)})).await.expect(201);
            let refund_no = text(&sale.refund_reaches("SUCCEEDED").await["payouts"][0]["refund_no"]);
            if let Some(callback) = shop.fake.finish_refund(&refund_no, true) {
                sale.deliver(&callback).await;
            }
            sale.query().await;
        }
        assert_eq!((sale.listed("reversals").await, other_books(&shop).await), (Vec::new(), json!({})), "{brand:?}");
    }
}

#[tokio::test]
async fn a_refund_in_the_dashboard_pays_the_failed_refund_of_the_shop() {
    for (parts, is_confirmed) in [(&[5_000][..], false), (&[5_000], true), (&[3_000, 2_000], false)] {
        let shop = ProviderBench::start(Brand::Stripe).await;
        let sale = Sale::paid(&shop, Brand::Stripe).await;
        let callbacks: Vec<_> = parts.iter().map(|minor| shop.fake.refund_in_dashboard(&sale.pay_no, *minor)).collect();
        sale.step("cancel", json!({})).await.expect(200);
        let confirm = format!("/api/v2/refunds/{}/confirm", text(&sale.refund_reaches("FAILED").await["id"]));
        if is_confirmed {
            shop.write(post(&confirm, json!({"provider": "stripe"}))).await.expect(200);
        }
        for (_, callback) in &callbacks {
            sale.deliver(callback.as_ref().unwrap()).await;
        }
        assert_eq!(sale.refund_reaches("SUCCEEDED").await["cause"], "CANCELLATION");
        assert_eq!((sale.state().await.as_str(), other_books(&shop).await), ("CANCELLED 5000", json!({})));
    }
}

#[tokio::test]
async fn a_gift_card_is_blocked_if_the_provider_refunds_its_money_again() {
    let shop = ProviderBench::start(Brand::Wechat).await;
    let sale = Sale::paid(&shop, Brand::Wechat).await;
    sale.refund(json!({"amount": money(2_000), "to": "GIFT_CARD"})).await.expect(201);
    assert_eq!(sale.listed("gift-cards").await[0]["obstacle"], Value::Null);

    sale.deliver(&shop.fake.refund_in_dashboard(&sale.pay_no, 5_000).1.unwrap()).await;
    assert_eq!(sale.listed("gift-cards").await[0]["obstacle"], "BLOCKED");
}

#[tokio::test]
async fn money_that_the_buyer_gets_twice_is_a_visible_loss() {
    let shop = ProviderBench::start(Brand::Wechat).await;
    let sale = Sale::paid(&shop, Brand::Wechat).await;
    sale.refund(json!({"amount": money(2_000), "to": "WALLET"})).await.expect(201);
    sale.deliver(&shop.fake.refund_in_dashboard(&sale.pay_no, 5_000).1.unwrap()).await;
    assert_eq!(sale.listed("reversals").await[0]["excess_minor"], 2_000);
    assert_eq!(
        (sale.state().await.as_str(), other_books(&shop).await),
        ("CANCELLED 5000", json!({"chargebacks": 2_000}))
    );
}

#[tokio::test]
async fn a_refund_that_fails_later_is_owed_and_can_be_sent_again() {
    for brand in [Brand::Stripe, Brand::Wechat] {
        let shop = ProviderBench::start(brand).await;
        let sale = Sale::paid(&shop, brand).await;
        let (number, succeeded) = shop.fake.refund_in_dashboard(&sale.pay_no, 1_000);
        sale.deliver(succeeded.as_ref().unwrap()).await;
        sale.deliver(&shop.fake.finish_refund(&number, false).unwrap()).await;
        sale.deliver(&succeeded.unwrap()).await;
        assert_eq!(other_books(&shop).await, json!({"sales_revenue": -4_000, "refund_clearing": -1_000}));
        let retry = format!("/api/v2/refunds/{}/retry", text(&sale.refund_reaches("FAILED").await["id"]));
        shop.write(post(&retry, json!({}))).await.expect(200);
        sale.refund_reaches("SUCCEEDED").await;
        assert_eq!(
            (sale.state().await.as_str(), other_books(&shop).await),
            ("ON_HOLD 1000", json!({"sales_revenue": -4_000}))
        );
    }
}

#[tokio::test]
async fn the_refund_of_a_second_payment_leaves_the_order_paid() {
    let shop = ProviderBench::start(Brand::Stripe).await;
    let sale = Sale::begin(&shop, "stripe").await;
    let late = shop.fake.pay(&sale.pay_no);
    shop.fake.set_refunds(RefundMode::Refuse);
    sale.step("confirm-payment", json!({"provider": "bank_transfer"})).await.expect(200);
    sale.deliver(&late).await;
    sale.refund_reaches("FAILED").await;
    shop.fake.set_refunds(RefundMode::Succeed);
    sale.deliver(&shop.fake.refund_in_dashboard(&sale.pay_no, 5_000).1.unwrap()).await;
    assert_eq!(sale.refund_reaches("SUCCEEDED").await["cause"], "SURPLUS");
    assert_eq!(
        (sale.state().await.as_str(), other_books(&shop).await),
        ("PAID 0", json!({"bank": 5_000, "sales_revenue": -5_000}))
    );
}

#[tokio::test]
async fn test_money_is_marked_reported_separately_and_can_be_kept_out_of_wallets() {
    let shop = ProviderBench::start(Brand::Stripe).await;
    let (sale, mock) = (Sale::paid(&shop, Brand::Stripe).await, Sale::begin(&shop, "mock").await);
    shop.until(&mock.path(), |order| order["status"] == "PAID").await;
    for sale in [&sale, &mock] {
        assert!(sale.order().await["test"] == true && sale.listed("payments").await[0]["test"] == true);
    }
    let real = Sale::begin(&shop, "bank_transfer").await;
    assert!(real.step("confirm-payment", json!({"provider": "bank_transfer"})).await.expect(200)["test"].is_null());
    let live = shop.until("/api/v2/reports/live", |live| live["figures"]["orders"] == 3).await;
    assert_eq!(live["test"], json!({"orders": 2, "revenue": money(10_000)}));
    assert_eq!(live["figures"]["revenue"], money(15_000));
    rules::check_fields(&live["today"]["totals"][0]["figures"], json!({"orders": 3, "total_sales": money(15_000)}));

    let to_wallet = || json!({"amount": money(100), "to": "WALLET"});
    sale.refund(to_wallet()).await.expect(201);
    let block = ask(Method::PATCH, "/api/v2/config/refunds").json(&json!({"test_money_blocked": true}));
    shop.write(block.header("if-match", "*")).await.expect(200);
    sale.refund(to_wallet()).await.problem(409, "PAYMENT_METHOD_UNAVAILABLE");
    real.refund(to_wallet()).await.expect(201);
    sale.refund(json!({"amount": money(100)})).await.expect(201);
}

#[tokio::test]
async fn the_event_of_a_refunded_charge_is_enough_also_before_the_capture() {
    let shop = ProviderBench::start(Brand::Stripe).await;
    let sale = Sale::begin(&shop, "stripe").await;
    shop.fake.pay(&sale.pay_no);
    for (minor, sum) in [(1_000, 1_000), (500, 1_500)] {
        shop.fake.refund_in_dashboard(&sale.pay_no, minor);
        sale.deliver(&shop.fake.charge_refunded(&sale.pay_no)).await;
        assert_eq!(shop.until(&sale.path(), |order| order["refunded"] == money(sum)).await["status"], "ON_HOLD");
    }
}

#[tokio::test]
async fn a_case_ends_when_its_failed_refund_is_repeated_in_the_dashboard() {
    let shop = ProviderBench::start(Brand::Stripe).await;
    let sale = Sale::paid(&shop, Brand::Stripe).await;
    shop.fake.set_refunds(RefundMode::Refuse);
    let lines = json!([{"line_id": 1, "quantity": 1}]);
    let request = json!({"order_no": sale.order_no, "type": "REFUND_ONLY", "lines": lines, "reason": "Not needed"});
    let case = format!(
        "/api/v2/aftersales/{}",
        text(&shop.write(post("/api/v2/aftersales", request)).await.expect(201)["id"])
    );
    shop.write(post(&format!("{case}/approve"), json!({}))).await.expect(200);
    shop.until(&case, |case| case["status"] == "REFUND_FAILED").await;
    shop.fake.set_refunds(RefundMode::Succeed);
    sale.deliver(&shop.fake.refund_in_dashboard(&sale.pay_no, 5_000).1.unwrap()).await;
    assert_eq!(shop.send(get(&case)).await.expect(200)["status"], "REFUNDED");
    assert_eq!((sale.state().await.as_str(), other_books(&shop).await), ("CANCELLED 5000", json!({})));
}

#[tokio::test]
async fn a_refund_that_waits_for_its_approval_still_blocks_the_order_after_one_in_the_dashboard() {
    for (minor, state) in [(1_000, "ON_HOLD 1000"), (5_000, "CANCELLED 5000")] {
        let shop = ProviderBench::start(Brand::Stripe).await;
        let limit = ask(Method::PATCH, "/api/v2/config/refunds").json(&json!({"approval_above_minor": 0}));
        shop.write(limit.header("if-match", "*")).await.expect(200);
        let sale = Sale::paid(&shop, Brand::Stripe).await;
        let requested = sale.refund(json!({"all": true})).await.expect(201);
        sale.deliver(&shop.fake.refund_in_dashboard(&sale.pay_no, minor).1.unwrap()).await;
        assert_eq!(sale.state().await, state);
        if minor < 5_000 {
            assert_eq!(sale.step("release", json!({})).await.expect(200)["requested_refund_id"], requested["id"]);
            sale.ship().await.problem(409, "REFUND_IN_PROGRESS");
        }
        let reject = format!("/api/v2/refunds/{}/reject", text(&requested["id"]));
        shop.write(post(&reject, json!({"reason": "Refunded at Stripe"}))).await.expect(200);
        assert!(sale.order().await["requested_refund_id"].is_null());
    }
}
