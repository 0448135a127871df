//! An edited order keeps the terms on which it was placed.

use super::*;

impl Merchant {
    pub(super) async fn place(&self, lines: Items<'_>, fields: Value) -> Value {
        self.bench.write(post("/api/v2/orders", merge([order(&self.buyer, lines), fields]))).await.expect(201)
    }

    pub(super) async fn try_step(&self, order: &Value, name: &str, body: Value) -> Got {
        self.bench.write(post(&format!("/api/v2/orders/{}/{name}", text(&order["order_no"])), body)).await
    }

    async fn edit(&self, order: &Value, lines: Items<'_>) -> Value {
        self.step(order, "lines:edit", json!({"items": items(lines)})).await
    }

    pub(super) async fn amend(&self, path: &str, fields: Value) {
        let version = self.read(path).await["version"].as_u64().unwrap();
        self.bench.write(patch(path, version, fields)).await.expect(200);
    }

    pub(super) async fn pause(&self, path: &str) {
        self.amend(path, json!({"status": "PAUSED"})).await;
    }

    /// Creates a price list from SKUs with a minimum quantity and a price. Returns its path.
    pub(super) async fn sale(&self, prices: &[(&str, u32, i64)]) -> String {
        let list = json!({"code": "SALE", "name": "Sale", "currency": "CNY"});
        let list = self.bench.write(post("/api/v2/price-lists", list)).await.expect(201);
        let path = format!("/api/v2/price-lists/{}", text(&list["id"]));
        let prices: Value = prices
            .iter()
            .map(|(sku, from, minor)| json!({"sku_id": sku, "min_quantity": from, "price_minor": minor}))
            .collect();
        self.change(Method::PUT, &format!("{path}/prices"), json!({"prices": prices})).await.expect(200);
        path
    }

    /// Returns the path of the only document in a collection.
    pub(super) async fn path_in(&self, collection: &str) -> String {
        let path = format!("/api/v2/{collection}");
        format!("{path}/{}", text(&self.read(&path).await["data"][0]["id"]))
    }

    pub(super) async fn charge_tax(&self, rate_ppm: u32, is_included: bool) {
        let rates = json!([{"country": "CN", "rate_ppm": rate_ppm}, {"country": "DE", "rate_ppm": 190_000}]);
        let tax = json!({"classes": [{"code": "standard", "rates": rates}]});
        self.change(Method::PUT, "/api/v2/config/tax", tax).await.expect(200);
        self.change(Method::PUT, "/api/v2/config/trade", json!({"prices_include_tax": is_included})).await.expect(200);
    }
}

pub(super) fn total(order: &Value) -> i64 {
    minor(&order["totals"]["grand_total"])
}

pub(super) fn address_in(country: &str) -> Value {
    json!({"name": "Ada", "phone": "13800138000", "country": country, "city": "City", "line1": "Street 1", "postal_code": "10115"})
}

/// Returns a template with a fee for the first unit, and 1.00 for each further one.
pub(super) fn by_units(first_minor: i64) -> Value {
    let zone = json!({"regions": ["*"], "first": 1, "first_fee_minor": first_minor, "step": 1, "step_fee_minor": 100});
    json!({"by": "QUANTITY", "zones": [zone]})
}

// opencart/opencart#4798, craftcms/commerce#1591
#[tokio::test]
async fn a_sale_price_outlives_its_sale_until_staff_price_the_order_again() {
    let shop = Merchant::start().await;
    let lamp = shop.sku("LAMP", 20_000).await;
    let bulb = shop.sku("BULB", 500).await;
    let sale = shop.sale(&[(&lamp, 1, 10_000)]).await;
    let order = shop.place(&[(&lamp, 1), (&bulb, 2)], json!({})).await;
    shop.pause(&sale).await;

    assert_eq!(total(&shop.edit(&order, &[(&lamp, 1), (&bulb, 1)]).await), 10_500);
    assert_eq!(of_lines(&shop.edit(&order, &[(&lamp, 2), (&bulb, 3)]).await, "total"), [10_000, 20_000, 1_500]);
    assert_eq!(total(&shop.edit(&order, &[(&lamp, 1)]).await), 10_000);
    let again = json!({"items": items(&[(&lamp, 1)]), "reprice": true});
    assert_eq!(total(&shop.step(&order, "lines:edit", again).await), 20_000);
    assert_eq!(total(&shop.edit(&order, &[(&lamp, 1)]).await), 20_000);
}

// cubecart/v6#1215
#[tokio::test]
async fn two_lines_of_one_sku_are_paid_shipped_and_refunded_at_their_own_prices() {
    let shop = Merchant::start().await;
    let tea = shop.sku("TEA", 1_000).await;
    let order = shop.place(&[(&tea, 2)], json!({})).await;
    shop.amend(&format!("/api/v2/skus/{tea}"), json!({"price": money(1_500)})).await;
    assert_eq!(of_lines(&shop.edit(&order, &[(&tea, 4)]).await, "total"), [2_000, 3_000]);

    shop.step(&order, "pay", json!({"provider": "balance"})).await;
    assert_eq!(shop.refund(&order, 2, 1).await, (1_500, 0));
    shop.step(&order, "ship", json!({})).await;
    assert_eq!(shop.bench.stock(&tea).await, (97, 0, 97));
    assert_eq!(shop.refund(&order, 1, 1).await, (1_000, 0));
}

// shopware/shopware#5766
#[tokio::test]
async fn a_changed_promotion_keeps_its_agreed_rate_and_threshold_through_several_edits() {
    let shop = Merchant::start().await;
    let tea = shop.sku("TEA", 1_000).await;
    let offer = shop.promotion(json!({"type": "PERCENT", "off_bps": 5_000, "min_minor": 2_000})).await;
    let order = shop.place(&[(&tea, 4)], json!({})).await;
    shop.amend(&offer, json!({"off_bps": 1_000, "min_minor": 9_000, "status": "PAUSED"})).await;
    for (units, expected) in [(3, 1_500), (4, 2_500), (4, 2_500), (2, 1_000), (1, 1_000)] {
        assert_eq!(total(&shop.edit(&order, &[(&tea, units)]).await), expected, "{units} units");
    }
}

// craftcms/commerce#1587
#[tokio::test]
async fn a_later_promotion_covers_only_added_units() {
    let shop = Merchant::start().await;
    let tea = shop.sku("TEA", 1_000).await;
    let order = shop.place(&[(&tea, 1)], json!({})).await;
    let offer = shop.promotion(json!({"type": "PERCENT", "off_bps": 2_000})).await;
    assert_eq!(total(&shop.edit(&order, &[(&tea, 4)]).await), 3_400);
    assert_eq!(total(&shop.edit(&order, &[(&tea, 3)]).await), 2_600);
    shop.pause(&offer).await;
    assert_eq!(total(&shop.edit(&order, &[(&tea, 2)]).await), 1_800);
}

// shopware/shopware#3737
#[tokio::test]
async fn under_unchanged_rules_an_edited_order_costs_as_much_as_a_new_one() {
    let shop = Merchant::start().await;
    let tea = shop.sku("TEA", 999).await;
    let cup = shop.sku("CUP", 450).await;
    shop.charge_tax(130_000, false).await;
    shop.sale(&[(&tea, 5, 777)]).await;
    shop.promotion(json!({"type": "PERCENT", "off_bps": 1_500, "min_minor": 3_000})).await;
    shop.promotion(one_free(json!({"code": "CUPS", "scope": only(&cup)}))).await;
    let delivery = shop.shipping(by_units(500)).await;
    let order = shop.place(&[(&tea, 1)], delivery.clone()).await;
    for (teas, cups) in [(1, 1), (4, 2), (6, 5), (4, 1), (1, 3)] {
        let lines: Items<'_> = &[(&tea, teas), (&cup, cups)];
        assert_eq!(shop.edit(&order, lines).await["totals"], shop.quote(lines, delivery.clone()).await["totals"]);
    }
}

// nopSolutions/nopCommerce#8
#[tokio::test]
async fn a_coupon_stays_valid_for_the_units_that_have_it() {
    let shop = Merchant::start().await;
    let tea = shop.sku("TEA", 1_000).await;
    shop.coupon(json!({"type": "PERCENT", "off_bps": 1_000})).await;
    let order = shop.place(&[(&tea, 3)], with_code()).await;
    shop.amend(&shop.path_in("coupons/batches").await, json!({"ends_at": "2020-01-01T00:00:00Z"})).await;
    assert_eq!(total(&shop.edit(&order, &[(&tea, 4)]).await), 3_700);
    shop.pause(&shop.path_in("promotions").await).await;
    assert_eq!(total(&shop.edit(&order, &[(&tea, 2)]).await), 1_800);
}

#[tokio::test]
async fn units_beyond_a_limit_cost_the_full_price_and_the_others_keep_theirs() {
    let shop = Merchant::start().await;
    let tea = shop.sku("TEA", 1_000).await;
    let sale = json!({"code": "NOON", "sku_id": tea, "price_minor": 400, "quota": 3});
    shop.bench.write(post("/api/v2/flash-sales", sale)).await.expect(201);
    let order = shop.place(&[(&tea, 3)], json!({})).await;
    assert_eq!(total(&shop.edit(&order, &[(&tea, 4)]).await), 2_200);
    shop.amend(&shop.path_in("flash-sales").await, json!({"quota": 1, "price_minor": 900})).await;
    assert_eq!(total(&shop.edit(&order, &[(&tea, 2)]).await), 800);
}

// medusajs/medusa#11518, vendurehq/vendure#1216
#[tokio::test]
async fn tax_and_shipping_fee_follow_the_edit_and_not_the_shop() {
    let shop = Merchant::start().await;
    let tea = shop.sku("TEA", 1_200).await;
    shop.charge_tax(100_000, false).await;
    let order = shop.place(&[(&tea, 2)], shop.shipping(by_units(500)).await).await;
    shop.charge_tax(200_000, true).await;
    shop.amend(&shop.path_in("shipping-templates").await, by_units(900)).await;
    shop.pause(&shop.path_in("shipping-methods").await).await;

    assert_eq!(total(&shop.edit(&order, &[(&tea, 1)]).await), 1_320 + 550);
    assert_eq!(total(&shop.edit(&order, &[(&tea, 2)]).await), 1_320 + 1_200 + 660);
    let abroad = json!({"items": items(&[(&tea, 1)]), "address": address_in("DE")});
    assert_eq!(total(&shop.step(&order, "lines:edit", abroad).await), 1_428 + 595);
}

#[tokio::test]
async fn an_order_keeps_goods_that_were_withdrawn_limited_or_bundled_since() {
    let shop = Merchant::start().await;
    let tea = shop.sku("TEA", 1_000).await;
    let mug = shop.sku("MUG", 300).await;
    let gold = shop.sku("GOLD", 90_000).await;
    shop.promotion(json!({"type": "GIFT", "gifts": items(&[(&mug, 1)])})).await;
    let order = shop.place(&[(&tea, 3)], json!({})).await;
    let policy = json!({"purchase_cap_per_user": 1, "bundle": items(&[(&gold, 1)])});
    shop.change(Method::PUT, &format!("/api/v2/skus/{tea}/policy"), policy).await.expect(200);
    for sku in [&tea, &mug] {
        shop.amend(&format!("/api/v2/skus/{sku}"), json!({"sellable": false, "price": money(7)})).await;
    }

    assert_eq!(of_lines(&shop.edit(&order, &[(&tea, 2)]).await, "total"), [2_000, 300]);
    assert_eq!([shop.bench.stock(&tea).await.1, shop.bench.stock(&gold).await.1], [2, 0]);
    shop.try_step(&order, "lines:edit", json!({"items": items(&[(&tea, 3)])})).await.problem(409, "SKU_NOT_SELLABLE");
}

#[tokio::test]
async fn an_order_with_cash_on_delivery_is_edited_and_stays_confirmed() {
    let shop = Merchant::start().await;
    shop.bench.offer_all_methods().await;
    let tea = shop.sku("TEA", 10_000).await;
    let order = shop.place(&[(&tea, 1)], json!({"payment_provider": "balance"})).await;
    shop.step(&order, "pay", json!({"provider": "cash_on_delivery"})).await;
    let edited = shop.edit(&order, &[(&tea, 3)]).await;
    assert_eq!((&edited["status"], &edited["amount_due"]), (&json!("CONFIRMED"), &money(30_000)));

    let edit = async |units| shop.try_step(&order, "lines:edit", json!({"items": items(&[(&tea, units)])})).await;
    edit(21).await.problem(409, "PAYMENT_METHOD_UNAVAILABLE");
    shop.step(&order, "lines:remove", json!({"lines": [{"line_id": 1, "quantity": 1}]})).await;
    edit(3).await.problem(409, "INVALID_TRANSITION");
    shop.step(&order, "ship", json!({})).await;
    shop.step(&order, "confirm-payment", json!({"provider": "cash_on_delivery"})).await;
    assert_eq!(shop.bench.books().await["sales_revenue"], -20_000);
}

#[tokio::test]
async fn until_the_upgrade_is_finished_an_edit_acts_as_in_the_last_release() {
    let bench = Bench::at_level(agora_domain::AUDIT_LEVEL).await;
    let shop = Merchant { buyer: bench.account(0).await, bench };
    shop.bench.offer_all_methods().await;
    let tea = shop.sku("TEA", 1_000).await;
    let order = shop.place(&[(&tea, 1)], json!({})).await;
    shop.sale(&[(&tea, 1, 700)]).await;
    assert_eq!(total(&shop.edit(&order, &[(&tea, 2)]).await), 1_400);
    shop.step(&order, "lines:edit", json!({"items": items(&[(&tea, 2)]), "reprice": true})).await;

    shop.step(&order, "pay", json!({"provider": "cash_on_delivery"})).await;
    shop.try_step(&order, "lines:edit", json!({"items": items(&[(&tea, 1)])})).await.problem(409, "INVALID_TRANSITION");
}

#[tokio::test]
async fn a_later_level_opens_an_old_promotion_only_for_added_units() {
    for is_earned in [true, false] {
        let shop = Merchant::start().await;
        let tea = shop.sku("TEA", 1_000).await;
        shop.amend("/api/v2/config/levels", json!({"levels": [{"code": "GOLD", "name": "Gold", "min_growth": 20}]}))
            .await;
        shop.promotion(json!({"type": "PERCENT", "off_bps": 5_000, "customer_levels": ["GOLD"]})).await;
        let order = shop.place(&[(&tea, 1)], json!({})).await;

        if is_earned {
            shop.step(&shop.buy(&[(&tea, 2)], json!({})).await, "ship", json!({})).await;
        } else {
            let customer = format!("/api/v2/customers/{}", shop.buyer);
            shop.change(Method::PATCH, &customer, json!({"level": "GOLD"})).await.expect(200);
        }
        for (units, expected) in [(1, 1_000), (2, 1_500), (2, 1_500)] {
            assert_eq!(total(&shop.edit(&order, &[(&tea, units)]).await), expected, "earned: {is_earned}");
        }
    }
}

#[tokio::test]
async fn a_later_category_opens_an_old_promotion_only_for_added_units() {
    let shop = Merchant::start().await;
    let tea = shop.product("TEA", 1_000, 100, "standard").await;
    let category = shop.bench.write(post("/api/v2/categories", json!({"name": "Sale"}))).await.expect(201);
    let in_sale = json!({"category_ids": [category["id"]]});
    shop.promotion(json!({"type": "PERCENT", "off_bps": 5_000, "scope": in_sale})).await;
    let order = shop.place(&[(&tea, 1)], json!({})).await;

    shop.amend(&shop.path_in("products").await, in_sale).await;
    assert_eq!(total(&shop.edit(&order, &[(&tea, 2)]).await), 1_500);
}

#[tokio::test]
async fn added_units_do_not_get_a_discount_that_was_lowered() {
    let shop = Merchant::start().await;
    let tea = shop.sku("TEA", 1_000).await;
    let offer = shop.promotion(json!({"type": "PERCENT", "off_bps": 5_000})).await;
    let order = shop.place(&[(&tea, 1)], json!({})).await;

    shop.amend(&offer, json!({"off_bps": 500})).await;
    assert_eq!(total(&shop.edit(&order, &[(&tea, 2)]).await), 1_500);
}
