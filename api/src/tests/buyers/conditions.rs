//! Conditions on promotions and methods, checkout rules, and their trials.

use agora_api_base::response::schema::merge;

use super::*;
use crate::tests::rules::{check_invalid, create};

const RULES: &str = "/api/v2/checkout-rules";
const PROMOTIONS: &str = "/api/v2/promotions";
const NO_KNIVES: &str = "address.country == 'GB' and 'knife' in line.product.tags";

/// Creates a discount of 10 %, and returns its path.
async fn offer(bench: &Bench, condition: &str) -> String {
    create(bench, PROMOTIONS, json!({"code": "TEN", "type": "PERCENT", "off_bps": 1_000, "condition": condition}))
        .await
        .0
}

async fn rule(bench: &Bench, condition: &str, fields: Value) -> String {
    create(bench, RULES, merge([json!({"reject_if": condition, "message": "Not so."}), fields])).await.0
}

/// Returns the SKU and the path of a product at 2000.
async fn knife(bench: &Bench, fields: Value) -> (String, String) {
    let variant = json!({"code": "KNIFE", "price": money(2_000), "on_hand": 100, "weight_g": 300});
    let product = json!({"title": "Knife", "status": "ACTIVE", "tags": ["Knife"], "variants": [variant]});
    let product = bench.write(post("/api/v2/products", merge([product, fields]))).await.expect(201);
    (text(&product["variants"][0]["sku_id"]), format!("/api/v2/products/{}", text(&product["id"])))
}

async fn amend(bench: &Bench, path: &str, fields: Value) {
    bench.write(change(path, fields).header("if-match", "*")).await.expect(200);
}

fn to(country: &str) -> Value {
    json!({"address": {"name": "Ada", "country": country, "city": "City", "line1": "Street 1"}})
}

fn step(order: &Value, name: &str, body: Value) -> Ask {
    post(&format!("/api/v2/orders/{}/{name}", text(&order["order_no"])), body)
}

fn edit(order: &Value, lines: &[(&str, u64)]) -> Ask {
    step(order, "lines:edit", json!({"items": items(lines)}))
}

fn total(bill: &Value) -> i64 {
    bill["totals"]["grand_total"]["amount"].as_i64().unwrap()
}

fn mock() -> Value {
    json!({"payment_provider": "mock"})
}

async fn place(bench: &Bench, account: &str, lines: &[(&str, u64)], fields: Value) -> Got {
    bench.write(post("/api/v2/orders", merge([order(account, lines), fields]))).await
}

// spree/spree#2569: an edit removed the discount. solidusio/solidus#6343: a cancelled order counted as the first.
#[tokio::test]
async fn a_first_order_stays_the_first_in_an_edit_and_not_after_its_cancellation() {
    let (bench, tea) = open_shop().await;
    offer(&bench, "customer.is_new").await;
    let ada = bench.account(100_000).await;
    let cancelled = bench.place(&ada, &[(&tea, 1)]).await.expect(201);
    bench.write(step(&cancelled, "cancel", json!({}))).await.expect(200);

    let first = bench.place(&ada, &[(&tea, 1)]).await.expect(201);
    let second = bench.place(&ada, &[(&tea, 1)]).await.expect(201);
    assert_eq!([total(&first), total(&second)], [900, 1_000]);
    assert_eq!(total(&bench.write(edit(&first, &[(&tea, 2)])).await.expect(200)), 1_800);
    assert_eq!(total(&bench.write(edit(&second, &[(&tea, 2)])).await.expect(200)), 2_000);

    bench.write(step(&first, "pay", json!({"provider": "balance"}))).await.expect(200);
    let refund = json!({"order_no": first["order_no"], "lines": [{"line_id": 1, "quantity": 1}]});
    assert_eq!(bench.write(post("/api/v2/refunds", refund)).await.expect(201)["amount"], money(900));
}

#[tokio::test(flavor = "multi_thread")]
async fn only_one_of_simultaneous_orders_is_the_first() {
    let (bench, tea) = open_shop().await;
    offer(&bench, "customer.is_new").await;
    let lines = [(tea.as_str(), 1)];

    let ada = bench.account(100_000).await;
    let placed = futures_util::future::join_all((0..4).map(|_| bench.place(&ada, &lines))).await;
    assert_eq!(placed.iter().map(|got| total(&got.expect(201))).sum::<i64>(), 3_900);

    let orders = vec![order(&bench.account(100_000).await, &lines); 2];
    let batch = bench.write(post("/api/v2/orders/batch", json!({"orders": orders}))).await.expect(200);
    assert_eq!([0_usize, 1].map(|row| total(&batch["results"][row]["order"])), [900, 1_000]);
}

// Sylius/Sylius#5351, #13269: a guest who was not stored yet was judged differently.
#[tokio::test]
async fn a_guest_neither_gains_by_a_first_order_nor_learns_who_has_ordered() {
    let (bench, tea) = open_shop().await;
    offer(&bench, "customer.is_new").await;
    let (ada, _) = Shopper::customer(&bench, "ada@example.com").await;
    ada.put(&tea, 1).await;
    assert_eq!(total(&ada.check_out(mock()).await.expect(201)), 900);
    rule(&bench, "cart.quantity == (2 if customer.is_new else 3)", json!({})).await;

    for email in ["ada@example.com", "bob@example.com", "bob@example.com"] {
        let guest = Shopper::guest(&bench).await;
        let body = merge([mock(), json!({"email": email})]);
        guest.send(change(&guest.cart, json!({"email": email}))).await.expect(200);
        for quantity in [2, 3] {
            guest.put(&tea, quantity).await;
            guest.check_out(body.clone()).await.problem(409, "CHECKOUT_RULE");
        }

        let cart = guest.put(&tea, 1).await;
        let order = guest.check_out(body).await.expect(201);
        assert_eq!([total(&cart["quote"]), total(&order)], [1_000; 2], "{email}");
    }
}

#[tokio::test]
async fn a_region_cannot_be_omitted_or_disguised() {
    let (bench, tea) = open_shop().await;
    rule(&bench, "address.region in ['US-NY', 'ES-CN', 'US-PR'] or address.country in ['HK', 'RE']", json!({})).await;
    let (ada, _) = Shopper::customer(&bench, "ada@example.com").await;
    ada.put(&tea, 1).await;
    check_invalid(&ada.check_out(merge([mock(), to("ES")])).await, "/address/region");

    for (country, region, postcode) in [
        ("US", Some("US-NJ"), "10001"),
        ("ES", Some("ES-TF"), ""),
        ("PR", None, ""),
        ("FR", None, "97400"),
        ("ES", Some("ES-M"), "35001"),
        ("CN", Some("CN-HK"), ""),
    ] {
        let mut body = merge([mock(), to(country)]);
        body["address"]["region"] = json!(region);
        body["address"]["postal_code"] = postcode.into();
        ada.check_out(body).await.problem(409, "CHECKOUT_RULE");
    }

    // A promotion requires no region.
    offer(&bench, "address.region == 'AU-WA'").await;
    let order = ada.check_out(merge([mock(), to("AU")])).await.expect(201);
    check_invalid(&ada.send(step(&order, "address", to("ES"))).await, "/address/region");
}

// PrestaShop/PrestaShop#23751: the gift did not follow a change of the carrier.
#[tokio::test]
async fn a_forbidden_gift_is_left_out_and_does_not_move_with_its_order() {
    let (bench, tea) = open_shop().await;
    let (knife, _) = knife(&bench, json!({})).await;
    let gift = json!({"code": "GIFT", "type": "GIFT", "min_minor": 1_000, "gifts": items(&[(&knife, 1)])});
    let by_sum = merge([gift.clone(), json!({"condition": "cart.quantity > 1"})]);
    check_invalid(&bench.write(post(PROMOTIONS, by_sum)).await, "/condition");
    create(&bench, PROMOTIONS, gift).await;
    for condition in [NO_KNIVES, "'knife' in line.product.tags", "'knife' in line.product.tags and line.quantity < 6"] {
        rule(&bench, condition, json!({})).await;
    }

    let (ada, _) = Shopper::customer(&bench, "ada@example.com").await;
    ada.put(&tea, 1).await;
    let cart = ada.send(change(&ada.cart, json!({"destination": {"country": "GB"}}))).await.expect(200);
    assert_eq!(cart["quote"]["rejected"][0]["reason"], "GIFT_NOT_DELIVERABLE");
    assert_eq!(column(&ada.check_out(merge([mock(), to("GB")])).await.expect(201)["lines"], "sku_id"), json!([tea]));

    let bob = bench.account(100_000).await;
    let order = place(&bench, &bob, &[(&tea, 1)], to("FR")).await.expect(201);
    bench.write(step(&order, "address", to("GB"))).await.problem(409, "PRICE_CHANGED");
    rule(&bench, &NO_KNIVES.replace("GB", "FR"), json!({})).await;
    let edited = bench.write(edit(&order, &[(&tea, 2)])).await.expect(200);
    assert_eq!(column(&edited["lines"], "sku_id"), json!([tea, knife]));

    let template = json!({"code": "FREE", "by": "WEIGHT", "zones": [{"regions": ["*"], "first_fee_minor": 0}]});
    let (_, template) = create(&bench, "/api/v2/shipping-templates", template).await;
    for (code, tag, expected) in [("AIR", "knife", json!([tea])), ("ROAD", "glass", json!([tea, knife]))] {
        let method =
            json!({"code": code, "template_id": template, "condition": format!("'{tag}' not in line.product.tags")});
        let (_, id) = create(&bench, "/api/v2/shipping-methods", method).await;
        let order = place(&bench, &bob, &[(&tea, 1)], merge([to("DE"), json!({"shipping_method_id": id})])).await;
        assert_eq!(column(&order.expect(201)["lines"], "sku_id"), expected);
    }
}

#[tokio::test]
async fn a_misspelt_choice_is_not_saved_and_a_removed_one_breaks_no_rule() {
    let (bench, tea) = open_shop().await;
    let field =
        json!({"on": "product", "key": "steel", "type": "choice", "label": "Steel", "choices": ["Inox", "Carbon"]});
    let (field, _) = create(&bench, "/api/v2/fields", field).await;
    create(&bench, "/api/v2/fields", json!({"on": "order", "key": "day", "type": "date", "label": "Day"})).await;
    for (condition, advice) in [
        ("line.product.fields.steel == 'Carbn'", "at character 30: 'Carbn' is unknown: did you mean 'Carbon'"),
        ("line.product.fields.steel in ['', 'Inox', 'CARBON']", "did you mean 'Carbon'"),
        ("cart.fields.day > '24.12.2027'", "a date such as '2027-01-31'"),
    ] {
        let problem = bench.write(post(RULES, json!({"reject_if": condition, "message": "No."}))).await.expect(400);
        assert!(text(&problem["errors"][0]["message"]).ends_with(advice), "{problem}");
    }

    let path = rule(&bench, "line.product.fields.steel == 'Carbon'", json!({"applies_to": "ALL"})).await;
    amend(&bench, &field, json!({"choices": ["Inox"]})).await;
    bench.place(&bench.account(1_000).await, &[(&tea, 1)]).await.expect(201);
    amend(&bench, &path, json!({"status": "PAUSED"})).await;
}

// shopware/shopware#5007, PrestaShop/PrestaShop#35287: later changes of promotion or product removed the discount.
#[tokio::test]
async fn a_condition_selects_lines_and_an_edit_sees_customer_and_product_as_they_were() {
    let (bench, tea) = open_shop().await;
    let (knife, product) = knife(&bench, json!({})).await;
    let promotion =
        offer(&bench, "'vip' in customer.tags and 'knife' in line.product.tags and cart.quantity > 1").await;
    let (ada, account) = Shopper::customer(&bench, "ada@example.com").await;
    let customer = format!("/api/v2/customers/{account}");
    ada.put(&tea, 1).await;
    assert_eq!(ada.put(&knife, 2).await["quote"]["rejected"][0]["reason"], "CONDITION");

    amend(&bench, &customer, json!({"tags": ["vip"]})).await;
    let order = ada.check_out(mock()).await.expect(201);
    assert_eq!(total(&order), 4_600);

    amend(&bench, &customer, json!({"tags": []})).await;
    amend(&bench, &product, json!({"tags": []})).await;
    amend(&bench, &promotion, json!({"status": "PAUSED", "condition": "false"})).await;
    assert_eq!(total(&bench.write(edit(&order, &[(&tea, 1), (&knife, 1)])).await.expect(200)), 2_800);
    assert_eq!(total(&bench.write(edit(&order, &[(&knife, 1)])).await.expect(200)), 2_000);
}

// PrestaShop/PrestaShop#30984, #23757: the discount stayed in another country. bagisto/bagisto#1833: it never applied.
#[tokio::test]
async fn a_discount_for_a_country_waits_for_the_address_and_does_not_move_with_the_order() {
    let (bench, tea) = open_shop().await;
    offer(&bench, "address.country != 'DE'").await;
    let (ada, _) = Shopper::customer(&bench, "ada@example.com").await;
    let cart = ada.put(&tea, 1).await;
    assert_eq!((total(&cart["quote"]), &cart["needs_address"]), (1_000, &json!(false)));
    for (country, expected) in [("FR", 900), ("DE", 1_000)] {
        let cart = ada.send(change(&ada.cart, json!({"destination": {"country": country}}))).await.expect(200);
        assert_eq!(total(&cart["quote"]), expected);
    }

    let order = ada.check_out(merge([mock(), to("FR")])).await.expect(201);
    ada.send(step(&order, "address", to("DE"))).await.problem(409, "PRICE_CHANGED");
    ada.send(step(&order, "address", to("BE"))).await.expect(200);
}

#[tokio::test]
async fn a_cart_keeps_the_postcode_that_a_condition_reads_and_a_rule_requires_it() {
    let (bench, tea) = open_shop().await;
    offer(&bench, "address.postal_code is startingwith('sw1a 1')").await;
    let (ada, _) = Shopper::customer(&bench, "ada@example.com").await;
    ada.put(&tea, 1).await;

    let destination = json!({"destination": {"country": "GB", "postal_code": "SW1A 1AA"}});
    assert_eq!(total(&ada.send(change(&ada.cart, destination)).await.expect(200)["quote"]), 900);

    rule(&bench, "address.postal_code is startingwith('BT')", json!({})).await;
    check_invalid(&ada.check_out(merge([mock(), to("GB")])).await, "/address/postal_code");
}

#[tokio::test]
async fn a_return_below_the_minimum_of_a_condition_is_flagged() {
    let (bench, tea) = open_shop().await;
    offer(&bench, "not customer.is_guest and cart.subtotal_minor >= 2000").await;
    for (returned, is_lost) in [(1, false), (2, true), (3, false)] {
        let order = bench.place(&bench.account(100_000).await, &[(&tea, 3)]).await.expect(201);
        bench.write(step(&order, "pay", json!({"provider": "balance"}))).await.expect(200);
        bench.write(step(&order, "ship", json!({}))).await.expect(200);

        let lines = json!([{"line_id": 1, "quantity": returned}]);
        let case =
            json!({"order_no": order["order_no"], "type": "RETURN_REFUND", "lines": lines, "reason": "Too much"});
        let case = bench.write(post("/api/v2/aftersales", case)).await.expect(201);
        assert_eq!(case["flags"].to_string().contains("THRESHOLD_LOST"), is_lost, "{case}");
    }
}

#[tokio::test]
async fn an_addition_counts_with_its_order_and_cannot_add_what_is_forbidden() {
    let (bench, tea) = open_shop().await;
    let (knife, _) = knife(&bench, json!({})).await;
    for condition in [NO_KNIVES, "cart.subtotal_minor < 2000", "cart.total_minor > 4000"] {
        rule(&bench, condition, json!({"applies_to": "ALL"})).await;
    }
    let order = place(&bench, &bench.account(100_000).await, &[(&tea, 2)], to("GB")).await.expect(201);
    bench.write(step(&order, "pay", json!({"provider": "balance"}))).await.expect(200);

    let add = |sku: &str| step(&order, "lines:add", json!({"items": items(&[(sku, 1)])}));
    bench.write(add(&knife)).await.problem(409, "CHECKOUT_RULE");
    for status in [201, 201, 409] {
        bench.write(add(&tea)).await.expect(status);
    }
}

// bagisto/bagisto#10173: a coupon got around the minimum. craftcms/commerce#1800: and around that of a shipping
// method. lightspeedretail/webstore#461: such a method could still be submitted.
#[tokio::test]
async fn minimums_of_rules_and_shipping_methods_can_count_coupons() {
    let (bench, tea) = open_shop().await;
    let coupon = json!({"code": "OFF", "type": "FIXED", "off_minor": 1, "needs_coupon": true});
    let (_, id) = create(&bench, PROMOTIONS, coupon).await;
    create(&bench, "/api/v2/coupons/batches", json!({"code": "OFF", "promotion_id": id, "public": true})).await;
    let template = json!({"code": "FREE", "by": "WEIGHT", "zones": [{"regions": ["*"], "first_fee_minor": 0}]});
    let (_, id) = create(&bench, "/api/v2/shipping-templates", template).await;
    let method = json!({"code": "FREE", "template_id": id, "condition": "cart.discounted_minor >= 3000"});
    let (_, id) = create(&bench, "/api/v2/shipping-methods", method).await;
    rule(&bench, "cart.discounted_minor < 2000", json!({"applies_to": "ALL"})).await;

    let ada = bench.account(100_000).await;
    let code = json!({"coupon_codes": ["OFF"]});
    let shipped = merge([to("DE"), json!({"shipping_method_id": id})]);
    bench.place(&ada, &[(&tea, 1)]).await.problem(409, "CHECKOUT_RULE");
    place(&bench, &ada, &[(&tea, 2)], code.clone()).await.problem(409, "CHECKOUT_RULE");
    place(&bench, &ada, &[(&tea, 3)], merge([code, shipped.clone()])).await.problem(409, "NOT_DELIVERABLE");
    let options = post("/api/v2/shipping/quote", merge([order(&ada, &[(&tea, 2)]), to("DE")]));
    assert_eq!(bench.send(options).await.expect(200)["data"], json!([]));

    let placed = place(&bench, &ada, &[(&tea, 3)], shipped).await.expect(201);
    bench.write(edit(&placed, &[(&tea, 2)])).await.problem(409, "NOT_DELIVERABLE");
    assert_eq!(bench.stock(&tea).await, (10, 3, 7));
}

#[tokio::test]
async fn a_rule_binds_visitors_in_cart_checkout_bundles_and_address_changes() {
    let (bench, _) = open_shop().await;
    let (knife, _) = knife(&bench, json!({})).await;
    let set = bench.sku("SET", 3_000, 0).await;
    let policy =
        ask(Method::PUT, &format!("/api/v2/skus/{set}/policy")).json(&json!({"bundle": items(&[(&knife, 2)])}));
    bench.write(policy.header("if-match", "*")).await.expect(200);
    let path = rule(&bench, NO_KNIVES, json!({"translations": {"de": {"message": "So nicht."}}})).await;

    let (ada, _) = Shopper::customer(&bench, "ada@example.com").await;
    assert_eq!(ada.put(&set, 1).await["quote"]["warnings"], json!([]));
    let cart = ada.send(change(&ada.cart, json!({"destination": {"country": "GB"}}))).await.expect(200);
    let details = json!({"message": "Not so.", "translations": {"de": "So nicht."}, "sku_id": set});
    assert_eq!(cart["quote"]["warnings"][0]["details"], details);
    ada.check_out(merge([mock(), to("UK")])).await.problem(409, "CHECKOUT_RULE");
    place(&bench, &bench.account(100_000).await, &[(&knife, 1)], to("GB")).await.expect(201);

    let order = ada.check_out(merge([mock(), to("FR")])).await.expect(201);
    ada.send(step(&order, "address", to("GB"))).await.problem(409, "CHECKOUT_RULE");
    amend(&bench, &path, json!({"status": "PAUSED"})).await;
    ada.send(step(&order, "address", to("GB"))).await.expect(200);
}

#[tokio::test]
async fn a_rule_for_all_stops_edits_and_exchanges_except_of_orders_that_broke_it_before() {
    let (bench, tea) = open_shop().await;
    let (knife, _) = knife(&bench, json!({})).await;
    let ada = bench.account(100_000).await;
    let earlier = place(&bench, &ada, &[(&knife, 2)], to("GB")).await.expect(201);
    rule(&bench, NO_KNIVES, json!({"applies_to": "ALL"})).await;
    bench.write(edit(&earlier, &[(&knife, 1)])).await.expect(200);

    let order = place(&bench, &ada, &[(&tea, 1)], to("GB")).await.expect(201);
    bench.write(edit(&order, &[(&tea, 1), (&knife, 1)])).await.problem(409, "CHECKOUT_RULE");
    bench.write(step(&order, "pay", json!({"provider": "balance"}))).await.expect(200);
    bench.write(step(&order, "ship", json!({}))).await.expect(200);
    let lines = json!([{"line_id": 1, "quantity": 1, "exchange_sku_id": knife}]);
    let case = json!({"order_no": order["order_no"], "type": "EXCHANGE", "lines": lines, "reason": "Sharper"});
    bench.write(post("/api/v2/aftersales", case)).await.problem(409, "CHECKOUT_RULE");
}

#[tokio::test]
async fn a_rejected_payment_method_cannot_be_chosen_later_either() {
    let (bench, tea) = open_shop().await;
    amend(&bench, "/api/v2/config/checkout", json!({"payment_methods": ["mock", "cash_on_delivery"]})).await;
    rule(&bench, "customer.is_new", json!({"payment_methods": ["cash_on_delivery"]})).await;
    let (ada, _) = Shopper::customer(&bench, "ada@example.com").await;
    let cart = ada.put(&tea, 1).await;
    assert_eq!(cart["payment_methods"], json!(["mock"]));
    assert_eq!(cart["unavailable_payment_methods"][0]["message"], "Not so.");

    let cash = merge([to("FR"), json!({"payment_provider": "cash_on_delivery"})]);
    ada.check_out(cash).await.problem(409, "PAYMENT_METHOD_UNAVAILABLE");
    let order = ada.check_out(merge([to("FR"), mock()])).await.expect(201);
    let later = ada.send(step(&order, "pay", json!({"provider": "cash_on_delivery"}))).await;
    assert_eq!(later.problem(409, "PAYMENT_METHOD_UNAVAILABLE")["details"]["reason"], "CHECKOUT_RULE");
}

#[tokio::test]
async fn a_wrong_condition_is_not_saved_and_a_failing_one_rejects_and_is_reported() {
    let (bench, tea) = open_shop().await;
    let got = bench.write(post(RULES, json!({"reject_if": "1 < cart.quantiy", "message": "No."}))).await;
    check_invalid(&got, "/reject_if");
    let message = "at character 5: cart.quantiy is unknown: did you mean cart.quantity";
    assert_eq!(got.json()["errors"][0]["message"], message);
    let circular = json!({"code": "A", "type": "FIXED", "off_minor": 1, "condition": "cart.total_minor > 1"});
    check_invalid(&bench.write(post(PROMOTIONS, circular)).await, "/condition");

    rule(&bench, "1 // cart.weight_g > 5", json!({"applies_to": "ALL"})).await;
    bench.place(&bench.account(1_000).await, &[(&tea, 1)]).await.problem(409, "CHECKOUT_RULE");
    let metrics = bench.send(get("/metrics")).await.body;
    assert!(String::from_utf8_lossy(&metrics).contains("agora_conditions_failing 1"));
}

#[tokio::test]
async fn a_trial_reads_each_variable_from_past_orders_and_from_a_cart() {
    let (bench, tea) = open_shop().await;
    let field = json!({"on": "product", "key": "blade_cm", "type": "integer", "label": "Blade", "access": "STAFF"});
    create(&bench, "/api/v2/fields", field).await;
    let (_, tools) = create(&bench, "/api/v2/categories", json!({"name": "Tools"})).await;
    let (_, knives) = create(&bench, "/api/v2/categories", json!({"name": "Knives", "parent_id": tools})).await;
    let (knife, _) = knife(&bench, json!({"fields": {"blade_cm": 9}, "category_ids": [knives]})).await;
    let variables = bench.send(get("/api/v2/conditions/variables")).await.expect(200);
    assert_eq!(variables["data"].as_array().unwrap().last().unwrap()["name"], "line.product.fields.blade_cm");

    let ada = bench.account(100_000).await;
    let first = place(&bench, &ada, &[(&tea, 1), (&knife, 2)], to("GB")).await.expect(201);
    let second = bench.place(&ada, &[(&tea, 1)]).await.expect(201);
    let trial = async |condition: &str, fields: Value| {
        let body = merge([json!({"condition": condition, "place": "CHECKOUT_RULE"}), fields]);
        bench.send(post("/api/v2/conditions/try", body)).await.expect(200)
    };
    for condition in [
        NO_KNIVES,
        "line.product.fields.blade_cm > 7 and line.quantity == 2 and line.price_minor == 2000",
        format!("'{tools}' in line.product.category_ids and line.sku_id == '{knife}'").as_str(),
        "customer.is_new and not customer.is_guest and customer.level == '' and customer.verified_email == ''",
        "cart.weight_g == 600 and cart.subtotal_minor == cart.total_minor and cart.currency == 'CNY'",
        "address.street == 'Street 1' and now.date > '2020-01-01' and now.weekday <= 7 and now.hour < 24",
    ] {
        let found = trial(condition, json!({})).await;
        assert_eq!(column(&found["examples"], "order_no"), json!([first["order_no"]]), "{condition}");
        assert_eq!((&found["tried"], &found["revenue"]), (&json!(2), &json!([money(5_000)])));
    }

    let guest = Shopper::guest(&bench).await;
    let cart = guest.put(&tea, 3).await;
    for (condition, fields, name, expected) in [
        (NO_KNIVES, json!({}), "current_variables", json!(["line.product.tags"])),
        ("line.quantity == 1", json!({"place": "SHIPPING_METHOD"}), "matched", json!(1)),
        ("line.quantity == 1", json!({"place": "PROMOTION"}), "matched", json!(2)),
        ("1 // cart.weight_g > 0", json!({}), "failures", json!(1)),
        ("true", json!({"cursor": second["order_no"]}), "revenue", json!([money(5_000)])),
        ("true", json!({"created_lt": "2020-01-01T00:00:00Z"}), "tried", json!(0)),
        ("customer.is_guest", json!({"cart_id": cart["id"]}), "revenue", json!([money(3_000)])),
    ] {
        assert_eq!(trial(condition, fields).await[name], expected, "{condition}");
    }
}

#[tokio::test]
async fn a_client_that_cannot_read_customers_cannot_probe_them_with_a_condition() {
    let (bench, tea) = open_shop().await;
    let key = json!({"name": "Agency", "permissions": ["orders:read", "promotions:read"]});
    let key = text(&bench.write(post("/api/v2/api-keys", key)).await.expect(201)["secret"]);

    let condition = "'vip' in customer.tags";
    let draft = json!({"draft": {"code": "A", "type": "FIXED", "off_minor": 1, "condition": condition}});
    for request in [
        post("/api/v2/conditions/try", json!({"place": "PROMOTION", "condition": condition})),
        post("/api/v2/promotions/simulate", merge([order(&bench.account(0).await, &[(&tea, 1)]), draft])),
    ] {
        bench.send(request.clone()).await.expect(200);
        bench.send(with(request, &key)).await.problem(403, "FORBIDDEN");
    }

    let (_, password) = bench.staff("sam@example.com", "SUPPORT").await;
    let (support, _) = bench.sign_in("sam@example.com", &password).await;
    create(&bench, "/api/v2/fields", json!({"on": "order", "key": "door", "type": "text", "label": "Door"})).await;
    for (name, status) in [
        ("address.country", 200),
        ("address.street", 403),
        ("address.postal_code", 403),
        ("customer.verified_email", 403),
        ("cart.fields.door", 403),
    ] {
        let body = json!({"place": "CHECKOUT_RULE", "condition": format!("{name} is startingwith('A')")});
        for token in [&key, &support] {
            bench.send(with(post("/api/v2/conditions/try", body.clone()), token)).await.expect(status);
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_rule_sees_a_flash_sale_and_tax_and_a_trial_sees_nothing_erased() {
    let (bench, tea) = open_shop().await;
    let tax = json!({"classes": [{"code": "standard", "rates": [{"country": "FR", "rate_ppm": 100_000}]}]});
    for (path, body) in [("/api/v2/config/tax", tax), ("/api/v2/config/trade", json!({"prices_include_tax": false}))] {
        bench.write(ask(Method::PUT, path).json(&body).header("if-match", "*")).await.expect(200);
    }
    create(&bench, "/api/v2/flash-sales", json!({"code": "HALF", "sku_id": tea, "price_minor": 500, "quota": 5})).await;
    rule(&bench, "cart.discounted_minor != 500 or cart.total_minor != 550", json!({"applies_to": "ALL"})).await;

    let ada = bench.account(550).await;
    place(&bench, &ada, &[(&tea, 1)], to("DE")).await.problem(409, "CHECKOUT_RULE");
    let order = place(&bench, &ada, &[(&tea, 1)], to("FR")).await.expect(201);
    for (name, body) in [("pay", json!({"provider": "balance"})), ("ship", json!({})), ("confirm-receipt", json!({}))] {
        bench.write(step(&order, name, body)).await.expect(200);
    }
    let trial = post("/api/v2/conditions/try", json!({"place": "CHECKOUT_RULE", "condition": "'1' in address.street"}));
    assert_eq!(bench.send(trial.clone()).await.expect(200)["matched"], 1);

    let erasure = bench.write(post(&format!("/api/v2/customers/{ada}/erase"), json!({}))).await.expect(202);
    bench.until(&format!("/api/v2/erasures/{}", text(&erasure["id"])), |erasure| erasure["status"] != "RUNNING").await;
    assert_eq!(bench.send(trial).await.expect(200)["matched"], 0);
}
