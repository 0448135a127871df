//! The rules of a random shop, and their changes between the steps.

use super::*;

impl RandomShop {
    pub(super) async fn open(bench: Bench, seed: u64) -> Self {
        bench.offer_all_methods().await;
        let create = async |path: &str, body: Value| rules::create(&bench, &format!("/api/v2/{path}"), body).await;
        let put = async |path: &str, body: Value| change(&bench, Method::PUT, &format!("/api/v2/{path}"), body).await;

        let has_cheques = !seed.is_multiple_of(2) && bench.state.shop.cluster().journal().feature_level() >= 9;
        if has_cheques {
            create("payment-methods", json!({"label": "Cheque"})).await;
            let methods =
                json!({"payment_methods": ["balance", "mock", "cash_on_delivery", "bank_transfer", "manual_1"]});
            change(&bench, Method::PATCH, "/api/v2/config/checkout", methods).await;
        }
        put("config/tax", markets::tax_settings(seed, 190_000)).await;
        let calculation = ["LINE_ITEM_LEVEL", "RATE_LEVEL", "UNIT_PRICE_LEVEL"][seed as usize % 3];
        let trade = json!({"prices_include_tax": seed.is_multiple_of(2), "tax_calculation": calculation});
        put("config/trade", merge([trade, markets::home(seed)])).await;
        let issue_when = ["PAID", "SHIPPED"][seed as usize / 2 % 2];
        let seller = json!({"enabled": true, "issue_when": issue_when, "seller_name": "Tee", "seller_address": "Weg 1", "vat_id": "DE123456789"});
        put("config/invoices", seller).await;
        put("config/commission", commission_rates(1_000)).await;
        grant_days(&bench, 20).await;
        let time_to_pay = json!({"normal_order_overtime": format!("{}s", payments::TIME_TO_PAY_MS / 1_000)});
        change(&bench, Method::PATCH, "/api/v2/settings", time_to_pay).await;
        change(&bench, Method::PATCH, "/api/v2/config/aftersales", json!({"shortfalls_held": true})).await;
        let right = json!({"days": 14, "return_days": 14, "refunds_shipping": true});
        bench.change_consumer_rules(json!({"withdrawal": right})).await;
        // Only with the last one does the mock's money earn, so that disputes cause debts.
        let channel = ["bank_transfer", "wallet", "mock"][(seed + seed / 3) as usize % 3];
        let agents =
            json!({"release_after_returns": true, "debts_set_off": true, "withdrawals": {"channels": [channel]}});
        change(&bench, Method::PATCH, "/api/v2/config/agents", agents).await;

        let (_, first_category) = create("categories", json!({"name": "Home"})).await;
        let (_, category) = create("categories", json!({"name": "Gifts"})).await;
        let pair = async |title: &str, class: &str, prices: [i64; 2]| -> SkuPair {
            let variants = prices.iter().zip(["S", "L"]).map(|(minor, size)| {
                json!({"code": format!("{title}-{size}"), "options": [size], "price": money(*minor), "on_hand": 9_999})
            });
            let variants = Vec::from_iter(variants);
            let product = json!({
                "title": title, "status": "ACTIVE", "tax_class": class, "options": ["Size"], "variants": variants,
                "category_ids": [first_category, category],
            });
            let product = bench.write(post("/api/v2/products", product)).await.expect(201);
            [0_usize, 1].map(|at| text(&product["variants"][at]["sku_id"]))
        };
        let teas = pair("TEA", "reduced", [1_299, 2_337]).await;
        let shirts = pair("SHIRT", "standard", [3_000, 3_500]).await;
        let lamps = pair("LAMP", "standard", [10_000, 10_000]).await;
        let candle = bench.sku("CANDLE", 4_000, 9_999).await;
        let variant = json!({"code": "CARD", "price": money(cards::CARD_MINOR), "gift_card": true});
        let card = json!({"title": "Gift card", "status": "ACTIVE", "variants": [variant]});
        let card = text(&bench.write(post("/api/v2/products", card)).await.expect(201)["variants"][0]["sku_id"]);

        let mut offers = Vec::new();
        let price =
            |sku: &str, units: u32, minor: i64| json!({"sku_id": sku, "min_quantity": units, "price_minor": minor});
        let sale_prices = [price(&shirts[0], 1, 2_000), price(&shirts[1], 1, 2_000)];
        let agent_prices = [price(&lamps[0], 1, 6_500), price(&lamps[0], 2, 10_000 - LAMP_CREDIT_MINOR)];
        let quantity_prices = [price(&candle, 2, 2_500), price(&candle, 3, 2_200)];
        for (list, prices) in [
            (json!({"code": "BULK", "name": "Bulk"}), quantity_prices),
            (json!({"code": "SALE", "name": "Sale"}), sale_prices),
            (json!({"code": "AGENTS", "name": "Agents", "agent_tiers": ["A"]}), agent_prices),
        ] {
            let (path, id) = create("price-lists", list).await;
            offers.push(path);
            put(&format!("price-lists/{id}/prices"), json!({"prices": prices})).await;
        }

        let mut gifts = vec![json!({"sku_id": bench.sku("CUP", 499, 9_999).await, "quantity": 1})];
        if seed % 8 == 7 {
            let variant = json!({"code": "BOOK", "options": ["S"], "price": money(1_070), "on_hand": 9_999});
            let book = json!({
                "title": "Book", "status": "ACTIVE", "tax_class": "reduced", "options": ["Size"], "variants": [variant],
            });
            let book = bench.write(post("/api/v2/products", book)).await.expect(201);
            gifts.push(json!({"sku_id": book["variants"][0]["sku_id"], "quantity": 1}));
        }
        let (gift, _) =
            create("promotions", json!({"code": "CUP", "type": "GIFT", "gifts": gifts, "min_quantity": 4})).await;
        let (percent, _) = create("promotions", rules::promotion(json!({"off_bps": 700}))).await;
        let (coupon, id) = create("promotions", rules::promotion(json!({"code": "CODE", "needs_coupon": true}))).await;
        create(
            "coupons/batches",
            json!({"code": "CODE", "promotion_id": id, "public": true, "return_on_refund": true}),
        )
        .await;
        let tiers = json!([{"min_minor": 12_000, "off_minor": 1_500}]);
        let (threshold, _) =
            create("promotions", json!({"code": "BIG", "type": "THRESHOLD_OFF", "tiers": tiers})).await;
        let (free_shipping, _) =
            create("promotions", json!({"code": "FREE", "type": "FREE_SHIPPING", "min_minor": 15_000})).await;
        rewards::offer(&bench).await;

        let (_, clearance) = create("categories", json!({"name": "Clearance"})).await;
        create("promotions", rules::promotion(json!({"code": "CLEAR", "scope": {"category_ids": [clearance]}}))).await;
        create("promotions", rules::promotion(json!({"code": "GOLD", "customer_levels": ["GOLD"]}))).await;

        let template = merge([json!({"code": "POST", "by": "QUANTITY", "tax_like_goods": true}), fee(524)]);
        let (shipping_template, id) = create("shipping-templates", template).await;
        let (_, shipping_method) = create("shipping-methods", json!({"code": "POST", "template_id": id})).await;
        let agent = new_agent(&bench, &bench.account(0).await).await;
        let reviewer = new_reviewer(&bench).await;
        offers.extend([gift, percent, coupon, threshold, free_shipping]);
        let mut engraving = None;
        let engraving_fee = if seed % 6 == 5 { Some(bench.sku("BOX", 457, 1_000_000).await) } else { None };
        if seed % 3 == 2 {
            let field = json!({
                "fee_sku_id": engraving_fee, "on": "line", "key": "engraving", "type": "text", "label": "Engraving", "access": "BUYER",
                "surcharge": {"CNY": "333 + 50 * (value|length)"},
            });
            engraving = Some(create("fields", field).await.0);
        }
        Self {
            bench,
            dice: Dice(Cell::new(seed)),
            seed,
            teas,
            shirts,
            lamps,
            candle,
            card,
            category,
            clearance,
            agent,
            channel,
            reviewer,
            days: Cell::new(20),
            shipping_method,
            shipping_template,
            offers,
            engraving,
            engraving_fee,
        }
    }

    pub(super) async fn change_rule(&self) {
        let (method, path, body) = match self.below(9) {
            0 => (
                Method::PUT,
                "/api/v2/config/tax".to_owned(),
                markets::tax_settings(self.seed, self.pick(&[160_000, 190_000, 210_000])),
            ),
            1 => (Method::PUT, "/api/v2/config/commission".to_owned(), commission_rates(self.pick(&[500, 1_000]))),
            2 => (Method::PATCH, self.shipping_template.clone(), fee(self.pick(&[390, 524, 777]))),
            3..=5 => (Method::PATCH, self.pick(&self.offers), json!({"status": self.pick(&["ACTIVE", "PAUSED"])})),
            6 => {
                self.days.set(self.pick(&[14, 20]));
                grant_days(&self.bench, self.days.get()).await;
                return;
            }
            _ => {
                let price = money(self.pick(&[999, 1_299, 2_337]));
                (Method::PATCH, format!("/api/v2/skus/{}", self.pick(&self.teas)), json!({"price": price}))
            }
        };
        change(&self.bench, method, &path, body).await;
    }
}

/// Sets the times that buyers have, and as many growth points for each yuan.
async fn grant_days(bench: &Bench, days: i64) {
    let span = format!("{days}d");
    let times = json!({"return_window": span, "return_within": span});
    let levels = json!({"growth_per_unit": days, "levels": gold_from(GOLD_POINTS)});
    change(bench, Method::PATCH, "/api/v2/config/levels", levels).await;
    change(bench, Method::PATCH, "/api/v2/config/aftersales", times).await;
    change(bench, Method::PATCH, "/api/v2/config/checkout", json!({"confirm_overtime": span})).await;
}
