//! Totals of 0, totals below a provider's minimum, and digits that a provider cannot move.

use agora_api_base::response::time::Time;
use agora_fake_providers::Brand;
use agora_raft::Clock;

use super::*;
use crate::tests::provider_bench::ProviderBench;

fn of(currency: &str, amount: i64) -> Value {
    json!({"amount": amount, "currency": currency})
}

async fn shop_in(currency: &str, brand: Brand) -> ProviderBench {
    let (world, clock) = crate::tests::reconciliations::world_at_dawn();
    let shop = ProviderBench::in_world(brand, world).await;
    shop.fake.set_clock(clock.wall_ms());
    let change = |path, body| shop.write(ask(Method::PATCH, path).json(&body).header("if-match", "*"));
    change("/api/v2/settings", json!({"currency": currency})).await.expect(200);
    change("/api/v2/config/checkout", json!({"payment_methods": [brand.name()]})).await.expect(200);
    shop
}

#[tokio::test]
async fn an_order_that_costs_nothing_is_paid_at_once() {
    for body in [
        json!({"payment_provider": "mock"}),
        json!({"payment_provider": "bank_transfer"}),
        json!({"payment_provider": "cash_on_delivery"}),
        json!({"expected_total": money(0)}),
    ] {
        let bench = Bench::start().await;
        bench.offer_all_methods().await;
        let order = Guest::wanting(&bench, money(0)).await.check_out(body).await.expect(201);
        assert_eq!((&order["status"], bench.books().await), (&json!("PAID"), json!({})));
        let dear = Guest::wanting(&bench, money(100)).await;
        dear.check_out(json!({"expected_total": money(0)})).await.problem(409, "PRICE_CHANGED");
    }
}

#[tokio::test]
async fn any_attempt_completes_an_order_that_an_edit_has_made_free() {
    let shop = shop_in("CNY", Brand::Stripe).await;
    let (sale, token) = Guest::wanting(&shop, money(1_000)).await.order("stripe").await;
    sale.step("lines:edit", json!({"items": items(&[(&shop.sku("SAMPLE", 0, 1).await, 1)])})).await;
    let attempt = shop.write(with(sale.request(json!({"provider": "stripe"})), &token)).await.expect(201);
    check_fields(&attempt, json!({"status": "CAPTURED", "provider": "balance", "amount": money(0)}));
    assert_eq!((sale.status().await, shop.fake.requests()), ("PAID".into(), 0));
}

#[tokio::test]
async fn a_coupon_for_everything_leaves_no_cent_in_a_shop_that_is_set_up() {
    let shop = shop_in("CNY", Brand::Stripe).await;
    shop.set_up().await;
    let all = json!({"code": "ALL", "type": "PERCENT", "off_bps": 10_000});
    shop.write(post("/api/v2/promotions", all)).await.expect(201);
    assert_eq!(Guest::wanting(&shop, money(2_000)).await.order("stripe").await.0.status().await, "PAID");
}

#[tokio::test]
async fn a_total_that_the_provider_cannot_collect_is_explained_before_the_order() {
    let below = json!({"provider": "stripe", "reason": "BELOW_MINIMUM", "minimum": of("EUR", 50)});
    for (brand, why) in [(Brand::Stripe, below), (Brand::Wechat, json!({"provider": "wechat", "reason": "CURRENCY"}))] {
        let shop = shop_in("EUR", brand).await;
        let guest = Guest::wanting(&shop, of("EUR", 49)).await;
        check_fields(&guest.cart, json!({"payment_methods": [], "unavailable_payment_methods": [why]}));
        let refused = guest.check_out(json!({"payment_provider": brand.name()})).await;
        check_fields(&refused.problem(409, "PAYMENT_METHOD_UNAVAILABLE")["details"], why.clone());
        assert_eq!(shop.stock(&guest.sku).await, (5, 0, 5));

        shop.offer_all_methods().await;
        let (sale, _) = guest.order("mock").await;
        let refused = shop.write(sale.request(json!({"provider": brand.name()}))).await;
        check_fields(&refused.problem(409, "PAYMENT_METHOD_UNAVAILABLE")["details"], why.clone());
        assert_eq!((sale.status().await, shop.fake.requests()), ("CREATED".into(), 0));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_presale_leaves_no_balance_that_cannot_be_paid() {
    let shop = shop_in("EUR", Brand::Stripe).await;
    let now_ms = shop.state.shop.wall_ms();
    let presale = json!({
        "code": "PRE", "type": "PRESALE", "deposit_minor": 1_000, "worth_minor": 1_000, "missed": "FORFEIT",
        "balance_starts_at": Time(now_ms + 5_000), "balance_ends_at": Time(now_ms + 3_600_000),
    });
    shop.write(post("/api/v2/promotions", presale)).await.expect(201);
    let (sale, _) = Guest::wanting(&shop, of("EUR", 1_000)).await.order("stripe").await;
    let refused = Guest::wanting(&shop, of("EUR", 1_030)).await.check_out(json!({"payment_provider": "stripe"})).await;
    assert_eq!(refused.problem(409, "PAYMENT_METHOD_UNAVAILABLE")["details"]["reason"], "BELOW_MINIMUM");

    // A deposit that covers the total leaves no balance at all.
    shop.deliver(&shop.fake.pay(&sale.start("stripe").await)).await.expect(200);
    let books = json!({"provider_clearing:stripe": 1_000, "sales_revenue": -1_000});
    assert_eq!((sale.status().await, shop.books().await), ("PAID".into(), books));
}

#[tokio::test]
async fn a_minimum_that_only_the_provider_knows_is_not_called_a_declined_card() {
    let shop = shop_in("CNY", Brand::Stripe).await;
    let (sale, token) = Guest::wanting(&shop, money(30)).await.order("stripe").await;
    let attempt = shop.write(with(sale.request(json!({"provider": "stripe"})), &token)).await.expect(201);
    let reason = "the amount is below the provider's minimum: choose another payment method";
    check_fields(&attempt, json!({"status": "FAILED", "failure_code": "AMOUNT_TOO_SMALL", "failure_reason": reason}));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_books_equal_stripes_in_a_currency_with_three_decimals() {
    let shop = shop_in("KWD", Brand::Stripe).await;
    let (sale, _) = Guest::wanting(&shop, of("KWD", 4_038)).await.order("stripe").await;
    let pay_no = sale.start("stripe").await;
    shop.deliver(&shop.fake.pay(&pay_no)).await.expect(200);
    check_fields(&payment(&shop, &pay_no).await, json!({"amount": of("KWD", 4_038), "rounding": of("KWD", 8)}));
    let paid = json!({"provider_clearing:stripe": 4_030, "rounding_differences": 8, "sales_revenue": -4_038});
    assert_eq!((sale.status().await, shop.books().await), ("PAID".into(), paid));

    let succeeds = async |path: &str| shop.until(path, |refund| refund["status"] == "SUCCEEDED").await;
    for (amount, returned) in [(3_333, 3_330), (4, 3_330), (6, 3_340)] {
        succeeds(&refund(&sale, json!({"amount": of("KWD", amount)})).await).await;
        assert_eq!((shop.fake.refunded_minor(&pay_no), collected(&shop).await), (returned, 4_030 - returned));
    }
    let day = shop.write(post("/api/v2/reconciliations", json!({"provider": "stripe", "date": "today"}))).await;
    let day = format!("/api/v2/reconciliations/{}", text(&day.expect(202)["id"]));
    assert_eq!(shop.until(&day, |day| day["status"] != "RUNNING").await["status"], "MATCHED");

    // The buyer's bank sends the last refund back once.
    let last = refund(&sale, json!({"all": true})).await;
    let bounced = shop.fake.finish_refund(&text(&succeeds(&last).await["payouts"][0]["refund_no"]), false);
    shop.deliver(&bounced.unwrap()).await.expect(200);
    assert_eq!(shop.books().await["rounding_differences"], 5);
    shop.write(post(&format!("{last}/retry"), json!({}))).await.expect(200);
    succeeds(&last).await;
    assert_eq!((shop.fake.refunded_minor(&pay_no), shop.books().await.get("rounding_differences")), (4_030, None));
}

#[tokio::test(flavor = "multi_thread")]
async fn cancelled_and_surplus_payments_return_what_stripe_has_collected() {
    for is_surplus in [false, true] {
        let shop = shop_in("KWD", Brand::Stripe).await;
        let (sale, _) = Guest::wanting(&shop, of("KWD", 5_124)).await.order("stripe").await;
        let pay_no = sale.start("stripe").await;
        let callback = shop.fake.pay(&pay_no);
        if !is_surplus {
            shop.deliver(&callback).await.expect(200);
        }
        sale.step("cancel", json!({})).await;
        assert_eq!(reaches(&shop, &pay_no, "REFUNDED").await["surplus"], is_surplus);
        assert_eq!((shop.fake.refunded_minor(&pay_no), shop.books().await), (5_120, json!({})));
    }
}

/// magento/community-features#22: PayPal refused forints with decimals.
#[tokio::test]
async fn paypal_collects_and_refunds_whole_forints() {
    let shop = shop_in("HUF", Brand::Paypal).await;
    let (sale, _) = Guest::wanting(&shop, of("HUF", 299_033)).await.order("paypal").await;
    let pay_no = sale.start("paypal").await;
    shop.deliver(&shop.fake.approve(&pay_no)).await.expect(200);
    assert_eq!(reaches(&shop, &pay_no, "CAPTURED").await["rounding"], of("HUF", 33));

    for (body, left) in [(json!({"amount": of("HUF", 1_050)}), 298_000), (json!({"all": true}), 0)] {
        shop.until(&refund(&sale, body).await, |refund| refund["status"] == "SUCCEEDED").await;
        assert_eq!([shop.fake.balance_minor(), collected(&shop).await], [left; 2]);
    }
}

#[tokio::test]
async fn a_gift_card_leaves_a_rest_that_the_provider_can_collect() {
    let shop = shop_in("EUR", Brand::Stripe).await;
    let card = shop.write(post("/api/v2/gift-cards", json!({"amount": of("EUR", 4_980)}))).await.expect(201);
    let (sale, _) = Guest::wanting(&shop, of("EUR", 5_000)).await.order("stripe").await;
    let redeem = || post(&format!("/api/v2/orders/{}/gift-cards", sale.order_no), json!({"code": card["code"]}));

    assert_eq!(shop.write(redeem()).await.expect(200)["amount_due"], of("EUR", 50));
    shop.write(redeem()).await.problem(409, "PAYMENT_METHOD_UNAVAILABLE");
    shop.write(sale.request(json!({"provider": "stripe"}))).await.expect(201);
}
