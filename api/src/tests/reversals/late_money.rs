//! Direct debits, and payments that arrive after their order has expired.

use agora_domain::document::{AUDIT_LEVEL, TERMS_LEVEL};

use super::{upgrading::found_at_level, *};
use crate::tests::provider_bench::pausable_world;

/// Starts a shop whose orders expire after three seconds.
async fn hasty_shop() -> ProviderBench {
    let shop = ProviderBench::start(Brand::Stripe).await;
    let settings = ask(Method::PATCH, "/api/v2/settings").json(&json!({"normal_order_overtime": "3s"}));
    shop.write(settings.header("if-match", "*")).await.expect(200);
    shop
}

impl Sale<'_> {
    async fn expire(&self) {
        self.shop.until(&self.path(), |order| order["status"] == "CANCELLED").await;
    }
}

/// mollie/magento2#220
#[tokio::test]
async fn an_order_waits_for_its_direct_debit_and_expires_when_that_fails() {
    let shop = hasty_shop().await;
    let paid = Sale::begin(&shop, "stripe").await;
    paid.deliver(&shop.fake.set_debit(&paid.pay_no, true)).await;
    let failed = Sale::begin(&shop, "stripe").await;
    shop.fake.set_debit(&failed.pay_no, true);
    assert_eq!(failed.query().await["in_transit"], true);
    Sale::begin(&shop, "stripe").await.expire().await;
    for sale in [&paid, &failed] {
        // The callback of a card that was declined before the debit changes nothing.
        sale.deliver(&shop.fake.unpaid_callback(&sale.pay_no)).await;
        let order = sale.order().await;
        assert!(order["status"] == "PAYING" && order["payment_in_transit"] == true, "{order}");
        assert_eq!(order["expire_time"], sale.query().await["expires_at"]);
        shop.place(&sale.buyer, &[(&sale.sku, 1)]).await.expect(409);
    }
    paid.deliver(&shop.fake.pay(&paid.pay_no)).await;
    assert!(paid.state().await == "PAID 0" && paid.listed("payments").await[0]["late"] == false);
    failed.deliver(&shop.fake.set_debit(&failed.pay_no, false)).await;
    failed.expire().await;
    assert_eq!(shop.stock(&failed.sku).await, (1, 0, 1));
}

/// woocommerce/woocommerce#20928
#[tokio::test]
async fn a_late_payment_revives_only_an_order_that_the_shop_would_still_accept() {
    let shop = hasty_shop().await;
    let mut sales = Vec::new();
    for _ in 0..4 {
        let sale = Sale::begin(&shop, "stripe").await;
        // The shop cannot close the attempt, and learns too late that it is in transit.
        shop.fake.set_debit(&sale.pay_no, true);
        sales.push(sale);
    }
    let [wanted, cancelled, disabled, off_sale] = &sales[..] else { unreachable!() };
    for sale in &sales {
        sale.expire().await;
    }
    assert!(cancelled.step("cancel", json!({})).await.expect(200)["no_change"].is_null());
    assert_eq!(cancelled.step("cancel", json!({})).await.expect(200)["no_change"], true);
    let change = |path: String, body| shop.write(ask(Method::PATCH, &path).json(&body).header("if-match", "*"));
    change(format!("/api/v2/customers/{}", disabled.buyer), json!({"status": "DISABLED"})).await.expect(200);
    change(format!("/api/v2/skus/{}", off_sale.sku), json!({"sellable": false})).await.expect(200);
    for sale in &sales {
        sale.deliver(&shop.fake.pay(&sale.pay_no)).await;
    }
    assert_eq!(wanted.state().await, "PAID 0");
    for sale in [cancelled, disabled, off_sale] {
        assert_eq!(sale.refund_reaches("SUCCEEDED").await["cause"], "SURPLUS");
        assert_eq!((sale.state().await.as_str(), shop.stock(&sale.sku).await), ("CANCELLED 0", (1, 0, 1)));
    }
    assert_eq!(other_books(&shop).await, json!({"sales_revenue": -5_000}));
}

/// pretix/pretix#827, mollie/magento2#432
#[tokio::test]
async fn a_transfer_that_arrives_after_the_expiry_revives_its_order() {
    let shop = hasty_shop().await;
    let (late, sold_out) = (Sale::begin(&shop, "bank_transfer").await, Sale::begin(&shop, "bank_transfer").await);
    let transfer = || json!({"provider": "bank_transfer", "reference": "TX-1"});
    tokio::join!(late.expire(), sold_out.expire());
    shop.place(&sold_out.buyer, &[(&sold_out.sku, 1)]).await.expect(201);
    sold_out.step("confirm-payment", transfer()).await.problem(409, "INVENTORY_SHORTAGE");
    for body in [json!({"provider": "bank_transfer", "reference": "TX-1", "amount": money(5_000)}), transfer()] {
        assert_eq!(late.step("confirm-payment", body).await.expect(200)["status"], "PAID");
    }
    assert_eq!(shop.books().await, json!({"bank": 5_000, "sales_revenue": -5_000}));
    late.ship().await.expect(201);
}

#[tokio::test(start_paused = true)]
async fn a_presale_waits_for_the_transfer_of_its_balance() {
    let shop = Bench::with_paused_clock().await;
    shop.offer_all_methods().await;
    let now_ms = shop.state.shop.wall_ms();
    let presale = json!({
        "code": "PRE", "type": "PRESALE", "deposit_minor": 1_000, "worth_minor": 1_000, "missed": "FORFEIT",
        "balance_starts_at": Time(now_ms - 60_000), "balance_ends_at": Time(now_ms + 60_000),
    });
    shop.write(post("/api/v2/promotions", presale)).await.expect(201);
    let (buyer, sku) = (shop.account(2_000).await, shop.sku("TEA", 5_000, 2).await);
    let mut orders = Vec::new();
    for _ in 0..2 {
        let order_no = text(&shop.place(&buyer, &[(&sku, 1)]).await.expect(201)["order_no"]);
        shop.write(post("/api/v2/payments", json!({"order_no": order_no, "provider": "balance"}))).await.expect(201);
        orders.push(order_no);
    }
    shop.write(post("/api/v2/payments", json!({"order_no": orders[0], "provider": "bank_transfer"}))).await.expect(201);
    let [announced, silent] = [0, 1].map(|at| format!("/api/v2/orders/{}", orders[at]));
    tokio::time::sleep(std::time::Duration::from_secs(70)).await;
    shop.until(&silent, |order| order["status"] == "CANCELLED").await;
    let balance = json!({"provider": "bank_transfer", "kind": "BALANCE"});
    assert_eq!(shop.write(post(&format!("{announced}/confirm-payment"), balance)).await.expect(200)["status"], "PAID");
}

#[tokio::test(start_paused = true)]
async fn a_deposit_by_transfer_gives_the_balance_time_to_arrive_without_a_request() {
    for (balance_from_ms, level) in [(-60_000, TERMS_LEVEL), (30_000, TERMS_LEVEL), (30_000, AUDIT_LEVEL)] {
        let world = pausable_world();
        found_at_level(&world, level);
        let shop = Bench::in_world(ApiConfig::default(), world).await;
        let settings = json!({"payment_methods": ["bank_transfer"], "bank_transfer_overtime": "60s"});
        shop.write(patch("/api/v2/config/checkout", 1, settings)).await.expect(200);
        let now_ms = shop.state.shop.wall_ms();
        let presale = json!({
            "code": "PRE", "type": "PRESALE", "deposit_minor": 1_000, "worth_minor": 1_000, "missed": "FORFEIT",
            "balance_starts_at": Time(now_ms + balance_from_ms), "balance_ends_at": Time(now_ms + 60_000),
        });
        shop.write(post("/api/v2/promotions", presale)).await.expect(201);
        let buyer = shop.account(0).await;
        let sku = shop.sku("TEA", 5_000, 2).await;
        let confirm = async |path: &str, kind: &str| {
            let receipt = json!({"provider": "bank_transfer", "kind": kind});
            shop.write(post(&format!("{path}/confirm-payment"), receipt)).await.expect(200)
        };
        let mut paths = Vec::new();
        for _ in 0..2 {
            let order = shop.place(&buyer, &[(&sku, 1)]).await.expect(201);
            let path = format!("/api/v2/orders/{}", text(&order["order_no"]));
            confirm(&path, "DEPOSIT").await;
            paths.push(path);
        }

        tokio::time::sleep(std::time::Duration::from_secs(100)).await;
        if level < TERMS_LEVEL {
            // Nodes of the last release must compute the same deadline.
            assert_eq!(shop.send(get(&paths[0])).await.expect(200)["status"], "CANCELLED");
            continue;
        }
        assert_eq!(confirm(&paths[0], "BALANCE").await["status"], "PAID");
        shop.until(&paths[1], |order| order["status"] == "CANCELLED").await;
    }
}

/// Money for an order that was cancelled meanwhile: blockonomics/woocommerce-plugin#294.
#[tokio::test]
async fn an_expired_order_says_how_long_it_accepts_a_transfer() {
    let shop = hasty_shop().await;
    let sale = Sale::begin(&shop, "bank_transfer").await;
    sale.expire().await;

    let expired = sale.step("notes", json!({"text": "Asked the buyer"})).await.expect(200);
    let second = |time: &Value| text(time).parse::<jiff::Timestamp>().unwrap().as_second();
    assert_eq!(second(&expired["deadlines"]["transfer_until"]) - second(&expired["expire_time"]), 30 * 86_400);

    let cancelled = sale.step("cancel", json!({})).await.expect(200);
    assert_eq!(cancelled["deadlines"]["transfer_until"], Value::Null);
}

/// The buyer transfers the money without opening the link: mollie/magento2#481.
#[tokio::test(start_paused = true)]
async fn a_late_transfer_revives_a_manual_order_unless_it_was_cancelled() {
    let shop = Bench::with_paused_clock().await;
    shop.offer_all_methods().await;
    let tea = shop.sku("TEA", 5_000, 2).await;
    let manual = json!({"order": order(&shop.account(0).await, &[(&tea, 1)]), "time_to_pay": "1m"});
    let place = async || shop.write(post("/api/v2/orders/manual", manual.clone())).await.expect(201);
    let paths = [place().await, place().await].map(|order| format!("/api/v2/orders/{}", text(&order["order_no"])));
    tokio::time::sleep(std::time::Duration::from_secs(70)).await;
    shop.until(&paths[1], |order| order["status"] == "CANCELLED").await;

    shop.write(post(&format!("{}/cancel", paths[1]), json!({}))).await.expect(200);
    for (path, status) in paths.iter().zip([200, 409]) {
        shop.write(post(&format!("{path}/confirm-payment"), json!({"provider": "bank_transfer"}))).await.expect(status);
    }
    assert_eq!(shop.books().await, json!({"bank": 5_000, "sales_revenue": -5_000}));
}
