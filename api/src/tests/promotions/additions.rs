//! Items that staff add to a paid or confirmed order.

use super::{
    super::sign_in::with,
    edits::{address_in, by_units, total},
    *,
};

fn path_of(order: &Value) -> String {
    format!("/api/v2/orders/{}", text(&order["order_no"]))
}

impl Merchant {
    /// Returns a shop whose buyer is signed in, and the buyer's token.
    async fn with_customer() -> (Self, String) {
        let bench = Bench::start().await;
        let ada = json!({"email": "ada@example.com", "password": "a long password", "name": "Ada"});
        let session = bench.send(post("/api/v2/auth/register", ada).without("authorization")).await.expect(201);
        let token = text(&session["access_token"]);
        let buyer = text(&bench.send(with(post("/api/v2/carts", json!({})), &token)).await.expect(201)["user_id"]);

        let credit = json!({"amount": money(100_000), "reason": "top up"});
        bench.write(post(&format!("/api/v2/wallets/{buyer}/adjust"), credit)).await.expect(200);
        (Self { bench, buyer }, token)
    }

    async fn move_as(&self, token: &str, order: &Value, country: &str) -> Got {
        let request = post(&format!("{}/address", path_of(order)), json!({"address": address_in(country)}));
        self.bench.write(with(request, token)).await
    }

    async fn add(&self, first: &Value, sku: &str) -> Value {
        self.try_step(first, "lines:add", json!({"items": items(&[(sku, 1)])})).await.expect(201)
    }

    async fn add_paid(&self, first: &Value, sku: &str) -> Value {
        self.step(&self.add(first, sku).await, "pay", json!({"provider": "balance"})).await
    }

    async fn statuses(&self, orders: &[&Value]) -> String {
        let mut all = Vec::new();
        for order in orders {
            all.push(text(&self.read(&path_of(order)).await["status"]));
        }
        all.join(" ")
    }

    /// Returns the path of the new shipment.
    async fn send_parcel(&self, order: &Value, additions: &[&Value]) -> String {
        self.try_parcel(order, additions).await.expect(201);
        self.parcel_of(order).await
    }

    async fn try_parcel(&self, order: &Value, additions: &[&Value]) -> Got {
        let mut parcel =
            json!({"order_no": order["order_no"], "carrier": "dhl", "tracking_no": "JD1", "note": "Ring Ada"});
        parcel["additions"] = additions.iter().map(|one| one["order_no"].clone()).collect();
        self.bench.write(post("/api/v2/shipments", parcel)).await
    }

    async fn parcel_of(&self, order: &Value) -> String {
        let page = self.read(&format!("/api/v2/shipments?order_no={}", text(&order["order_no"]))).await;
        format!("/api/v2/shipments/{}", text(&page["data"][0]["id"]))
    }

    async fn assert_one_page_with_cup(&self, path: &str) {
        let file = String::from_utf8_lossy(&self.bench.send(get(path)).await.body).into_owned();
        assert!(file.contains("/Count 1") && file.contains("TEA)") && file.contains("CUP)"), "{path}: {file}");
    }
}

// medusajs/medusa#13068, medusajs/medusa#4386
#[tokio::test]
async fn a_buyer_pays_only_for_the_added_items_and_the_larger_parcel() {
    let shop = Merchant::start().await;
    let tea = shop.sku("TEA", 1_000).await;
    let sale = shop.sale(&[(&tea, 1, 600)]).await;
    let buyer = json!({"address": address_in("DE"), "billing": {"company": "Teehaus"}});
    let first = shop.buy(&[(&tea, 1)], merge([shop.shipping(by_units(500)).await, buyer])).await;
    shop.pause(&sale).await;
    shop.pause(&shop.path_in("shipping-methods").await).await;

    let more = |minor| json!({"items": items(&[(&tea, 2)]), "expected_total": money(minor)});
    shop.try_step(&first, "lines:add", more(2_000)).await.problem(409, "PRICE_CHANGED");
    let added = shop.try_step(&first, "lines:add", more(2_200)).await.expect(201);
    assert_eq!((&added["adds_to"], &added["address"]), (&first["order_no"], &first["address"]));
    assert!(shop.read(&format!("{}/payment-link", path_of(&added))).await["url"].is_string());
    assert!(shop.read(&format!("{}/billing", path_of(&added))).await.to_string().contains("Teehaus"));
    let after = shop.read(&path_of(&first)).await;
    assert_eq!((&after["status"], total(&after), &after["additions"][0]), (&json!("PAID"), 1_100, &added["order_no"]));

    shop.step(&added, "pay", json!({"provider": "balance"})).await;
    assert_eq!(shop.bench.books().await, json!({"sales_revenue": -2_600, "shipping_income": -700}));
    shop.send_parcel(&first, &[&added]).await;
    assert_eq!(shop.bench.stock(&tea).await, (97, 0, 97));
}

#[tokio::test]
async fn only_an_order_that_waits_for_its_shipment_gets_an_addition() {
    let shop = Merchant::start().await;
    shop.bench.offer_all_methods().await;
    let tea = shop.sku("TEA", 1_000).await;
    let more = || json!({"items": items(&[(&tea, 1)])});
    let first = shop.place(&[(&tea, 1)], json!({})).await;
    shop.try_step(&first, "lines:add", more()).await.problem(409, "INVALID_TRANSITION");

    shop.step(&first, "pay", json!({"provider": "cash_on_delivery"})).await;
    let added = shop.try_step(&first, "lines:add", more()).await.expect(201);
    assert_eq!(added["status"], "CONFIRMED");
    for step in ["lines:add", "lines:edit"] {
        shop.try_step(&added, step, more()).await.problem(409, "INVALID_TRANSITION");
    }

    shop.step(&added, "cancel", json!({})).await;
    shop.step(&first, "ship", json!({})).await;
    shop.try_step(&first, "lines:add", more()).await.problem(409, "INVALID_TRANSITION");
    assert_eq!(shop.bench.stock(&tea).await, (99, 0, 99));
}

#[tokio::test]
async fn additions_follow_the_first_order_and_do_not_repeat_its_discount() {
    let shop = Merchant::start().await;
    let tea = shop.sku("TEA", 1_000).await;
    shop.promotion(json!({"type": "FIXED", "off_minor": 300})).await;
    shop.promotion(json!({"code": "ALL", "type": "PERCENT", "off_bps": 1_000, "released_on_cancel": true})).await;
    let first = shop.buy(&[(&tea, 1)], json!({"address": address_in("DE")})).await;
    let add = async || shop.try_step(&first, "lines:add", json!({"items": items(&[(&tea, 1)])})).await.expect(201);
    let added = [add().await, add().await, add().await];
    shop.step(&added[0], "pay", json!({"provider": "balance"})).await;

    shop.step(&first, "address", json!({"address": address_in("FR")})).await;
    shop.step(&first, "cancel", json!({})).await;
    for (order, status) in added.iter().zip(["ON_HOLD", "CANCELLED", "CANCELLED"]) {
        let order = shop.read(&path_of(order)).await;
        assert_eq!(json!([order["status"], order["address"]["country"], total(&order)]), json!([status, "FR", 900]));
    }
    assert_eq!(shop.bench.stock(&tea).await, (100, 1, 99));
}

#[tokio::test]
async fn a_paid_addition_is_picked_packed_and_tracked_with_the_first_order() {
    let shop = Merchant::start().await;
    let tea = shop.sku("TEA", 1_000).await;
    let cup = shop.sku("CUP", 500).await;
    let first = shop.buy(&[(&tea, 1)], json!({"address": address_in("DE")})).await;
    let packed = shop.add_paid(&first, &cup).await;
    let forgotten = shop.add_paid(&first, &tea).await;
    let unpaid = shop.add(&first, &tea).await;
    let orders = [&first, &packed, &forgotten, &unpaid];

    let pending = "/api/v2/shipments/pending";
    let number = text(&first["order_no"]);
    assert_eq!(shop.read(pending).await["data"][0]["added"][0]["sku_code"], "CUP");
    shop.assert_one_page_with_cup(&format!("{pending}/picking-list?order_nos={number}")).await;
    let both = format!("{},{number}", text(&forgotten["order_no"]));
    shop.assert_one_page_with_cup(&format!("{pending}/packing-slips?order_nos={both}")).await;

    let after_sealing = shop.add_paid(&first, &cup).await;
    shop.try_parcel(&first, &[&unpaid]).await.problem(409, "INVALID_TRANSITION");
    let outer = shop.send_parcel(&first, &[&packed, &forgotten]).await;
    assert_eq!(shop.statuses(&orders).await, "SHIPPED SHIPPED SHIPPED CREATED");
    assert_eq!(shop.bench.stock(&tea).await, (98, 1, 97));
    shop.assert_one_page_with_cup(&format!("{outer}/packing-slip")).await;

    for (parcel, number) in [(&shop.parcel_of(&forgotten).await, "JD2"), (&outer, "JD3")] {
        let correction = post(&format!("{parcel}/correct"), json!({"carrier": "dhl", "tracking_no": number}));
        shop.bench.write(correction).await.expect(200);
    }
    let delivery = post(&format!("{}/events", shop.parcel_of(&packed).await), json!({"status": "DELIVERED"}));
    assert_eq!(shop.bench.write(delivery).await.expect(200)["tracking_no"], "JD3");
    assert_eq!(shop.statuses(&orders).await, "DELIVERED DELIVERED SHIPPED CREATED");

    shop.step(&unpaid, "pay", json!({"provider": "balance"})).await;
    assert_eq!(shop.statuses(&[&after_sealing, &unpaid]).await, "PAID ON_HOLD");
}

#[tokio::test]
async fn a_hold_reaches_the_additions_and_its_release_leaves_their_own_holds() {
    let shop = Merchant::start().await;
    let tea = shop.sku("TEA", 1_000).await;
    let first = shop.buy(&[(&tea, 1)], json!({})).await;
    let paid = shop.add_paid(&first, &tea).await;
    let paid_later = shop.add(&first, &tea).await;
    let held = shop.step(&shop.add_paid(&first, &tea).await, "hold", json!({})).await;
    let additions = [&paid, &paid_later, &held];

    shop.step(&first, "hold", json!({})).await;
    shop.step(&paid_later, "pay", json!({"provider": "balance"})).await;
    assert_eq!(shop.statuses(&additions).await, "ON_HOLD ON_HOLD ON_HOLD");

    shop.step(&first, "release", json!({})).await;
    assert_eq!(shop.statuses(&additions).await, "PAID PAID ON_HOLD");
}

#[tokio::test]
async fn additions_with_cash_on_delivery_share_its_maximum_and_the_address_of_an_edit() {
    let shop = Merchant::start().await;
    shop.bench.offer_all_methods().await;
    let lamp = shop.sku("LAMP", 90_000).await;
    let first = shop.place(&[(&lamp, 1)], json!({"payment_provider": "cash_on_delivery"})).await;
    let added = shop.add(&first, &lamp).await;
    for (step, units) in [("lines:add", 1), ("lines:edit", 2)] {
        let more = json!({"items": items(&[(&lamp, units)])});
        shop.try_step(&first, step, more).await.problem(409, "PAYMENT_METHOD_UNAVAILABLE");
    }

    let moved_to = |country| json!({"items": items(&[(&lamp, 1)]), "address": address_in(country)});
    shop.try_step(&first, "lines:edit", moved_to("FR")).await.problem(409, "INVALID_TRANSITION");
    shop.step(&first, "lines:edit", moved_to("CN")).await;
    assert_eq!(shop.read(&path_of(&added)).await["address"]["line1"], "Street 1");
}

#[tokio::test]
async fn an_order_without_a_parcel_takes_no_goods_that_need_one() {
    let shop = Merchant::start().await;
    let variant = json!({"code": "BOOK", "price": money(900), "on_hand": 9, "needs_shipping": false});
    let product = json!({"title": "E-book", "status": "ACTIVE", "variants": [variant]});
    let book = text(&shop.bench.write(post("/api/v2/products", product)).await.expect(201)["variants"][0]["sku_id"]);
    let first = shop.buy(&[(&book, 1)], json!({})).await;

    let lamp = json!({"items": items(&[(&shop.sku("LAMP", 900).await, 1)])});
    shop.try_step(&first, "lines:add", lamp).await.problem(409, "INVALID_TRANSITION");
    shop.add(&first, &book).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_goods_of_the_parcel_count_for_the_agreed_free_shipping_without_the_archive() {
    let shop = Merchant::start().await;
    let tea = shop.sku("TEA", 1_000).await;
    let mut tariff = by_units(500);
    tariff["zones"][0]["free_over_minor"] = json!(3_000);
    let first = shop.buy(&[(&tea, 2)], shop.shipping(tariff).await).await;
    shop.refund(&first, 1, 1).await;
    shop.amend(&shop.path_in("shipping-templates").await, by_units(900)).await;
    shop.bench.archive_feed().await.fail();

    let added = [shop.add_paid(&first, &tea).await, shop.add_paid(&first, &tea).await];
    assert_eq!(added.each_ref().map(total), [1_100, 1_000]);
    shop.send_parcel(&first, &added.each_ref()).await;
    assert_eq!(shop.bench.stock(&tea).await, (97, 0, 97));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_erasure_removes_what_an_addition_has_copied() {
    let shop = Merchant::start().await;
    let tea = shop.sku("TEA", 1_000).await;
    let shop = Merchant { buyer: shop.bench.account(2_000).await, ..shop };
    let first = shop.buy(&[(&tea, 1)], json!({"address": address_in("DE"), "billing": {"company": "Teehaus"}})).await;
    let added = shop.add_paid(&first, &tea).await;
    shop.send_parcel(&first, &[&added]).await;
    for order in [&first, &added] {
        shop.step(order, "confirm-receipt", json!({})).await;
    }
    let traces = || ["Street 1", "Teehaus", "Ring Ada"].map(|personal| shop.bench.feed_has(personal));
    assert_eq!(traces(), [true; 3]);

    let erase = post(&format!("/api/v2/customers/{}/erase", shop.buyer), json!({}));
    let erasure = format!("/api/v2/erasures/{}", text(&shop.bench.write(erase).await.expect(202)["id"]));
    shop.bench.until(&erasure, |erasure| erasure["status"] != "RUNNING").await;
    assert_eq!(traces(), [false; 3]);
    assert_eq!(shop.read(&path_of(&added)).await["adds_to"], first["order_no"]);
}

#[tokio::test]
async fn a_dispute_holds_the_paid_addition_and_its_loss_cancels_the_unpaid_one() {
    let shop = Merchant::start().await;
    shop.bench.offer_all_methods().await;
    let tea = shop.sku("TEA", 1_000).await;
    let first = shop.place(&[(&tea, 1)], json!({})).await;
    let pay = post("/api/v2/payments?wait=30s", json!({"order_no": first["order_no"], "provider": "mock"}));
    let reversals = format!("/api/v2/payments/{}/reversals", text(&shop.bench.write(pay).await.expect(201)["pay_no"]));
    shop.bench.until(&path_of(&first), |order| order["status"] == "PAID").await;
    let paid = shop.add_paid(&first, &tea).await;
    let unpaid = shop.add(&first, &tea).await;

    for (status, expected) in [("OPEN", "ON_HOLD ON_HOLD CREATED"), ("LOST", "CANCELLED ON_HOLD CANCELLED")] {
        let report = json!({"provider_ref": "dispute", "status": status, "amount": money(1_000)});
        shop.bench.write(post(&reversals, report)).await.expect(200);
        assert_eq!(shop.statuses(&[&first, &paid, &unpaid]).await, expected);
    }
    assert_eq!(shop.bench.stock(&tea).await, (100, 1, 99));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_buyer_moves_an_addition_alone_only_after_the_first_order_has_left() {
    let (shop, token) = Merchant::with_customer().await;
    let tea = shop.sku("TEA", 1_000).await;
    let first =
        shop.buy(&[(&tea, 1)], merge([shop.shipping(by_units(500)).await, json!({"address": address_in("DE")})])).await;
    let added = shop.add_paid(&first, &tea).await;

    let refusal = shop.move_as(&token, &added, "FR").await.problem(409, "INVALID_TRANSITION");
    assert_eq!(refusal["details"]["adds_to"], first["order_no"]);
    shop.move_as(&token, &first, "FR").await.expect(200);
    assert_eq!(shop.read(&path_of(&added)).await["address"]["country"], "FR");

    shop.send_parcel(&first, &[]).await;
    shop.move_as(&token, &added, "DE").await.expect(200);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_address_must_keep_the_fee_of_the_whole_parcel() {
    let (shop, token) = Merchant::with_customer().await;
    let tea = shop.sku("TEA", 1_000).await;
    let mut tariff = by_units(500);
    let elsewhere = tariff["zones"][0].take();
    tariff["zones"] =
        json!([merge([elsewhere.clone(), json!({"regions": ["FR"], "step_fee_minor": 2_000})]), elsewhere]);
    let first =
        shop.buy(&[(&tea, 1)], merge([shop.shipping(tariff).await, json!({"address": address_in("DE")})])).await;
    let added = shop.add(&first, &tea).await;

    shop.move_as(&token, &first, "FR").await.problem(409, "PRICE_CHANGED");
    shop.step(&added, "cancel", json!({})).await;
    shop.move_as(&token, &first, "FR").await.expect(200);
}

#[tokio::test]
async fn a_new_address_must_keep_the_tax_of_the_additions() {
    let shop = Merchant::start().await;
    let class = |code, in_france| {
        let rates = json!([{"country": "DE", "rate_ppm": 70_000}, {"country": "FR", "rate_ppm": in_france}]);
        json!({"code": code, "rates": rates})
    };
    let tax = json!({"classes": [class("standard", 70_000), class("books", 55_000)]});
    shop.change(Method::PUT, "/api/v2/config/tax", tax).await.expect(200);
    let tea = shop.sku("TEA", 1_000).await;
    let first = shop.buy(&[(&tea, 1)], json!({"address": address_in("DE")})).await;
    let added = shop.add(&first, &shop.product("BOOK", 1_000, 1, "books").await).await;

    shop.try_step(&first, "address", json!({"address": address_in("FR")})).await.problem(409, "PRICE_CHANGED");
    shop.step(&first, "address", json!({"address": address_in("FR"), "keep_price": true})).await;
    assert_eq!(shop.read(&path_of(&added)).await["address"]["country"], "FR");
}

#[tokio::test(start_paused = true)]
async fn a_revived_addition_with_an_outdated_address_stays_on_hold() {
    let bench = Bench::with_paused_clock().await;
    let shop = Merchant { buyer: bench.account(1_000).await, bench };
    shop.bench.offer_all_methods().await;
    shop.change(Method::PATCH, "/api/v2/config/checkout", json!({"bank_transfer_overtime": "1m"})).await.expect(200);
    let tea = shop.sku("TEA", 1_000).await;
    let first = shop.buy(&[(&tea, 1)], json!({"address": address_in("DE")})).await;
    let added = shop.add(&first, &tea).await;
    tokio::time::sleep(std::time::Duration::from_secs(70)).await;
    shop.bench.until(&path_of(&added), |order| order["status"] == "CANCELLED").await;

    shop.step(&first, "address", json!({"address": address_in("FR")})).await;
    shop.step(&added, "confirm-payment", json!({"provider": "bank_transfer"})).await;
    assert_eq!(shop.statuses(&[&first, &added]).await, "PAID ON_HOLD");

    for step in ["hold", "release"] {
        shop.step(&first, step, json!({})).await;
    }
    assert_eq!(shop.statuses(&[&first, &added]).await, "PAID ON_HOLD");
}
