//! Promise: without any callback, a payment is booked even while its provider cannot list disputes, a day
//! does not match while a dispute is unknown, and a missing webhook raises an alert.

use agora_api_payments::jobs::webhook_checks::check_webhooks;
use agora_fake_providers::{Outage, Quirk};
use agora_raft::Clock;

use super::{
    files::{compare, differences, office, upload},
    *,
};

async fn is_webhook_missing(shop: &ProviderBench, brand: Brand) -> bool {
    check_webhooks(&shop.state).await;
    let metrics = String::from_utf8(shop.send(get("/metrics")).await.body.to_vec()).unwrap();
    metrics.contains(&format!("agora_provider_webhook_missing{{provider=\"{}\"}} 1", brand.name()))
}

#[tokio::test(flavor = "multi_thread")]
async fn the_shops_own_capture_needs_no_list_of_disputes() {
    let shop = ProviderBench::start(Brand::Paypal).await;
    shop.fake.set_search_outage(Some(Outage::Silence));
    let sale = Sale::begin(&shop, "paypal").await;
    shop.fake.approve(&sale.pay_no);

    let payment = sale.query().await;
    assert!(payment["status"] == "CAPTURED" && payment["calls"].is_null(), "{payment}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_failing_search_for_reversals_delays_no_payment_and_is_made_up_for() {
    for (brand, outage, count) in [
        (Brand::Paypal, Outage::ErrorPage, 12),
        (Brand::Stripe, Outage::ErrorPage, 12),
        (Brand::Stripe, Outage::Silence, 1),
    ] {
        let shop = ProviderBench::start(brand).await;
        shop.fake.set_search_outage(Some(outage));
        let mut sales = Vec::new();
        for _ in 0..count {
            let sale = Sale::begin(&shop, brand.name()).await;
            shop.fake.pay(&sale.pay_no);
            shop.fake.refund_in_dashboard(&sale.pay_no, 1_000);
            sale.query().await;
            shop.until(&sale.path(), |order| order["status"] == "PAID").await;
            sales.push(sale);
        }

        let lanes = shop.send(get("/api/v2/lanes")).await.expect(200);
        assert!(lanes["data"].as_array().unwrap().iter().all(|lane| lane["breaker"] == "CLOSED"), "{lanes}");

        shop.fake.set_search_outage(None);
        for sale in &sales {
            shop.until(&format!("/api/v2/payments/{}", sale.pay_no), |payment| payment["refunded"] == money(1_000))
                .await;
            assert_eq!(sale.state().await, "ON_HOLD 1000", "{brand:?}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_window_books_its_payments_before_it_fails_for_their_reversals() {
    for brand in [Brand::Paypal, Brand::Stripe] {
        let shop = office(brand).await;
        let sales = [Sale::begin(&shop, brand.name()).await, Sale::begin(&shop, brand.name()).await];
        for sale in &sales {
            shop.fake.pay(&sale.pay_no);
        }

        shop.fake.set_search_outage(Some(Outage::ErrorPage));
        assert_eq!(compare(&shop, brand.name(), "window", "1h").await.1["status"], "FAILED");
        for sale in &sales {
            assert_eq!(sale.state().await, "PAID 0", "{brand:?}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_window_has_the_latest_attempt_although_log_time_is_ahead_of_the_clock() {
    let (world, clock) = reconciliations::world_at_dawn();
    let shop = ProviderBench::in_world(Brand::Stripe, world).await;
    shop.fake.set_clock(clock.wall_ms());
    let sale = Sale::begin(&shop, "stripe").await;
    shop.fake.pay(&sale.pay_no);

    clock.skip(-10_000);
    compare(&shop, "stripe", "window", "1h").await;
    assert_eq!(sale.state().await, "PAID 0");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_uploaded_hold_is_a_difference_until_its_dispute_is_known() {
    let shop = office(Brand::Paypal).await;
    let sale = Sale::paid(&shop, Brand::Paypal).await;
    let (path, _) = compare(&shop, "paypal", "date", "today").await;
    shop.fake.dispute(&sale.pay_no, "needs_response");

    assert_eq!(upload(&shop, &path).await["status"], "DIFFERENCES");
    assert_eq!(differences(&shop, &path).await[0].0, "REVIEW_REVERSAL");

    sale.query().await;
    assert_eq!(upload(&shop, &path).await["status"], "MATCHED");
}

/// paypal/PayPal-NET-SDK#199: PayPal sent no event for a new dispute.
#[tokio::test(flavor = "multi_thread")]
async fn a_day_finds_the_disputes_that_its_file_hides() {
    for (brand, status, booked) in [
        (Brand::Paypal, "needs_response", "OPEN"),
        (Brand::Paypal, "warning_needs_response", "INQUIRY"),
        (Brand::Stripe, "warning_needs_response", "INQUIRY"),
    ] {
        let shop = office(brand).await;
        let sale = Sale::paid(&shop, brand).await;
        shop.fake.dispute(&sale.pay_no, status);

        shop.fake.set_search_outage(Some(Outage::ErrorPage));
        let (_, day) = compare(&shop, brand.name(), "date", "today").await;
        assert!(day["status"] == "AWAITING_FILE" && day["last_error"].is_string(), "{day}");

        shop.fake.set_search_outage(None);
        assert_eq!(compare(&shop, brand.name(), "date", "today").await.1["status"], "MATCHED");
        let dispute = sale.listed("reversals").await.remove(0);
        assert!(dispute["status"] == booked && dispute["respond_by"].is_string(), "{dispute}");
        assert_eq!((sale.state().await.as_str(), tasks(&shop).await), ("ON_HOLD 0", 1));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_webhook_that_paypal_refuses_is_reported_until_it_exists() {
    let (world, clock) = reconciliations::world_at_dawn();
    let shop = ProviderBench::in_world(Brand::Paypal, world).await;
    shop.fake.add_quirk(Quirk::TooManyWebhooks);
    assert!(is_webhook_missing(&shop, Brand::Paypal).await);

    shop.fake.remove_quirk(Quirk::TooManyWebhooks);
    clock.leap(&shop, 15 * 60_000).await;
    shop.fake.set_outage(Some(Outage::ErrorPage));
    assert!(is_webhook_missing(&shop, Brand::Paypal).await);

    shop.fake.set_outage(None);
    assert!(!is_webhook_missing(&shop, Brand::Paypal).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_uses_the_webhook_that_another_has_just_created() {
    let shop = ProviderBench::start(Brand::Paypal).await;
    shop.fake.add_quirk(Quirk::WebhookCreatedMeanwhile);

    assert_eq!(Sale::paid(&shop, Brand::Paypal).await.state().await, "PAID 0");
    assert!(!is_webhook_missing(&shop, Brand::Paypal).await);
}

/// woocommerce/woocommerce-gateway-stripe#3512 and #1289: the endpoint was deleted, or disabled by Stripe.
/// OriginProtocol/dshop#319: it had another address.
#[tokio::test(flavor = "multi_thread")]
async fn stripes_endpoint_must_be_enabled_for_the_address_and_the_events() {
    let shop = ProviderBench::start(Brand::Stripe).await;
    assert!(!is_webhook_missing(&shop, Brand::Stripe).await, "a key that may not list the endpoints");

    let url = format!("https://shop.example{}", shop.callback_path);
    for (url, events, is_missing) in [
        ("https://shop.example", &["*"][..], true),
        (url.as_str(), &["payment_intent.succeeded", "charge.dispute.created"][..], false),
        (url.as_str(), &["payment_intent.succeeded"][..], true),
        (url.as_str(), &["*"][..], false),
    ] {
        shop.fake.set_webhook(url, events);
        assert_eq!(is_webhook_missing(&shop, Brand::Stripe).await, is_missing, "{url} {events:?}");
    }

    shop.fake.add_quirk(Quirk::DisabledWebhook);
    assert!(is_webhook_missing(&shop, Brand::Stripe).await);
}
