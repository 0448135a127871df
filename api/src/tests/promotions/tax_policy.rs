//! A tax policy at the edges of its area, and with sales, carts, edits and exchanges.

use super::{
    exchanges::exchange,
    tax_cases::{VALID_ID, business, one_stop_shop, taxes, to},
    *,
};
use crate::tests::{console::load, sign_in::with};

const TAX: &str = "/api/v2/config/tax";

/// Returns a shop with Germany's tax and the currency of the buyer's wallet, and a lamp at 119.00.
async fn lamp_shop() -> (Merchant, String) {
    let shop = Merchant::with_vies().await;
    shop.bench.set_up_in("DE").await;
    shop.bench.offer_all_methods().await;
    shop.change(Method::PUT, "/api/v2/config/trade", json!({"currency": "CNY"})).await.expect(200);
    let lamp = shop.product("LAMP", 11_900, 1, "standard").await;
    (shop, lamp)
}

async fn by_post(shop: &Merchant, fee_minor: i64) -> Value {
    shop.shipping(json!({"tax_like_goods": true, "zones": [{"regions": ["*"], "first_fee_minor": fee_minor}]})).await
}

async fn customer(shop: &Merchant) -> String {
    let new = json!({"email": "ada@example.com", "name": "Ada"});
    text(&shop.bench.write(post("/api/v2/customers", new)).await.expect(201)["id"])
}

async fn add_class(shop: &Merchant, class: Value) {
    let mut tax = shop.read(TAX).await;
    tax["classes"].as_array_mut().unwrap().push(class);
    shop.change(Method::PUT, TAX, tax).await.expect(200);
}

#[tokio::test]
async fn no_place_is_tax_free_by_mistake() {
    let (shop, lamp) = lamp_shop().await;
    let book = shop.product("BOOK", 1_070, 1, "reduced").await;
    let game = shop.product("GAME", 11_900, 0, "digital").await;
    let variant = json!({"code": "FILE", "price": money(11_900), "on_hand": 9, "needs_shipping": false});
    let file = post("/api/v2/products", json!({"title": "File", "status": "ACTIVE", "variants": [variant]}));
    let file = text(&shop.bench.write(file).await.expect(201)["variants"][0]["sku_id"]);
    add_class(&shop, json!({"code": "free"})).await;
    let bread = shop.product("BREAD", 120, 1, "free").await;
    shop.bench.change_tax_policy(merge([one_stop_shop(), json!({"collects_in": [{"place": "CA-QC"}]})])).await;

    let at_home = "S DOMESTIC DE 190000: 10000 + 1900";
    let billed_abroad = merge([to("DE 10115"), json!({"billing": to("CH 8001")})]);
    for (sku, fields, expected, flag) in [
        (&lamp, json!({}), at_home, None),
        (&lamp, to("ZZ"), at_home, Some("UNKNOWN_PLACE")),
        (&lamp, to("CA"), at_home, Some("UNKNOWN_PLACE")),
        (&lamp, to("CA T2P 1J9"), "G EXPORT CA 0: 10000 + 0", None),
        (&file, business("FR 75001", VALID_ID), "AE REVERSE_CHARGE FR 0: 10000 + 0", None),
        (
            &game,
            merge([to("PT 9000-001"), json!({"billing": to("PT")})]),
            "S DESTINATION PT-30 220000: 9754 + 2146",
            None,
        ),
        (&bread, to("DE 10115"), "Z DOMESTIC DE 0: 120 + 0", None),
        (&bread, to("AT 1010"), "S DESTINATION AT 200000: 100 + 20", Some("STANDARD_RATE_USED")),
        (&lamp, business("DE 10115", VALID_ID), at_home, None),
        (&lamp, billed_abroad.clone(), at_home, None),
        (&game, billed_abroad, "O OUT_OF_SCOPE CH 0: 10000 + 0", Some("COUNTRIES_DIFFER")),
        (&lamp, business("AT 1010", "DE123456789"), "S DESTINATION AT 200000: 9917 + 1983", None),
        (&book, to("DK 1050"), "S DESTINATION DK 250000: 856 + 214", Some("STANDARD_RATE_USED")),
        (&lamp, to("EL 10431"), "S DESTINATION GR 240000: 9597 + 2303", None),
        (&lamp, to("DE 27498"), "G EXPORT DE 0: 10000 + 0", Some("TERRITORY")),
        (&lamp, to("ES-TF"), "G EXPORT ES 0: 10000 + 0", Some("TERRITORY")),
        (&lamp, to("ES-TF 28001"), "S DESTINATION ES 210000: 9835 + 2065", None),
        (&lamp, to("PT 9000-001"), "S DESTINATION PT-30 220000: 9754 + 2146", None),
        (&lamp, to("PT-20 1000-001"), "S DESTINATION PT 230000: 9675 + 2225", None),
        // iconfinder/pyvat#7
        (&lamp, business("MC 98000", VALID_ID), "K INTRA_COMMUNITY FR 0: 10000 + 0", None),
        // woocommerce/woocommerce#28562, valeriansaliou/node-sales-tax#51, ibericode/vat-rates#26
        (&lamp, to("UK bt11aa"), "S DESTINATION XI 200000: 9917 + 1983", None),
        (&lamp, business("GB BT1 1AA", "XI123456789"), "K INTRA_COMMUNITY XI 0: 10000 + 0", None),
        (&game, to("GB BT1 1AA"), "O OUT_OF_SCOPE GB 0: 10000 + 0", None),
    ] {
        let quote = shop.quote(&[(sku, 1)], fields.clone()).await;
        assert_eq!(taxes(&quote), expected, "{fields}");
        assert_eq!(quote["tax_flags"], json!(flag.as_slice()), "{fields}");
    }

    // The prices of a small business contain no tax that could come off.
    for policy in [json!({"small_business": true}), json!({"small_business": false, "deduct_tax": false})] {
        shop.bench.change_tax_policy(policy).await;
        assert_eq!(taxes(&shop.quote(&[(&lamp, 1)], to("CH 8001")).await), "G EXPORT CH 0: 11900 + 0");
    }

    for (from, until, applies) in
        [("2020-01-01", "2020-12-31", false), ("2020-01-01", "2999-12-31", true), ("2999-01-01", "2999-12-31", false)]
    {
        let policy = json!({"small_business": true, "small_business_from": from, "small_business_until": until,
            "collects_in": [{"place": "CH", "starts_at": from, "ends_at": until}, {"place": "CH", "ends_at": "2010-01-01"}]});
        shop.bench.change_tax_policy(policy).await;
        for (address, otherwise) in [("DE 10115", "DOMESTIC"), ("CH 8001", "EXPORT")] {
            let quote = shop.quote(&[(&lamp, 1)], to(address)).await;
            assert_eq!(quote["taxes"][0]["reason"] != otherwise, applies, "{address} from {from} until {until}");
        }
    }

    let exempt =
        json!({"tax_exemptions": [{"place": "DE", "certificate": "A-1"}, {"place": "NO", "certificate": "A-2"}]});
    let id = customer(&shop).await;
    shop.change(Method::PATCH, &format!("/api/v2/customers/{id}"), exempt).await.expect(200);
    for (address, reason) in [("DE 10115", "EXEMPT_CUSTOMER"), ("NO 0150", "EXPORT")] {
        let quote = shop.quote(&[(&lamp, 1)], merge([to(address), json!({"user_id": id})])).await;
        assert_eq!(quote["taxes"][0]["reason"], reason);
    }
}

#[tokio::test]
async fn the_postcode_overrules_a_state_that_it_does_not_serve() {
    let (shop, lamp) = lamp_shop().await;
    let move_to = async |home: &str| {
        shop.bench.set_up_in(home).await;
        shop.change(Method::PUT, "/api/v2/config/trade", json!({"currency": "CNY"})).await.expect(200);
    };
    let check = async |sku: &str, fields: Value, place: &str, rate_ppm: u32, is_flagged: bool| {
        let quote = shop.quote(&[(sku, 1)], fields.clone()).await;
        let found = json!([quote["taxes"][0]["place"], quote["taxes"][0]["rate_ppm"], quote["tax_flags"]]);
        assert_eq!(found, json!([place, rate_ppm, is_flagged.then_some("UNKNOWN_POSTCODE").as_slice()]), "{fields}");
    };

    move_to("US-NY").await;
    let places = ["US-NY", "US-CT", "US-KY"].map(|place| json!({"place": place}));
    shop.bench.change_tax_policy(json!({"collects_in": places})).await;
    let table = "State,ZipCode,Rate\nNY,10001,0.08875\nPA,14892,0.06";
    shop.bench.send(ask(Method::POST, "/api/v2/postcode-rates/import").bytes(table)).await.expect(200);
    for (address, place, rate_ppm, is_flagged) in [
        ("US-OR 10001", "US-NY", 88_750, true),
        ("US-CT 10001-2104", "US-NY", 88_750, true),
        ("US-OR 12207", "US-NY", 40_000, true),
        ("US 10001", "US-NY", 88_750, false),
        ("US-NY 97201", "US-NY", 40_000, true),
        ("US-OR 97201", "US-OR", 0, false),
        ("US-CT 06103", "US-CT", 63_500, false),
        // These serve two states: one is known, and the table has the other.
        ("US-TN 42223", "US-TN", 0, false),
        ("US-PA 14892", "US-PA", 0, false),
    ] {
        check(&lamp, to(address), place, rate_ppm, is_flagged).await;
    }

    add_class(&shop, json!({"code": "games", "digital": true})).await;
    let game = shop.product("GAME", 1_000, 0, "games").await;
    check(&game, merge([to("US-NY 10001"), json!({"billing": to("CH 8001")})]), "US-NY", 88_750, false).await;

    move_to("CA-QC").await;
    check(&lamp, to("CA-AB m5v3l9"), "CA-ON", 130_000, true).await;
    check(&lamp, to("CA-QC K1A 0M8"), "CA-QC", 149_750, false).await;

    // A program that knows no components cannot say which of them it changes.
    let classes = json!([{"code": "standard", "rates": [{"country": "CA", "region": "CA-BC", "rate_ppm": 130_000}]}]);
    check_invalid(&shop.change(Method::PUT, TAX, json!({"classes": classes})).await, "/classes/0/rates/0/components");
}

#[tokio::test]
async fn collected_goods_have_the_home_tax_whatever_the_address() {
    let (shop, lamp) = lamp_shop().await;
    let by_post = by_post(&shop, 0).await;
    let templates = shop.read("/api/v2/shipping-templates").await;
    let method = json!({"code": "SHOP", "template_id": templates["data"][0]["id"], "pick_up": true});
    let (_, id) = create(&shop.bench, "/api/v2/shipping-methods", method).await;
    let collected = json!({"shipping_method_id": id});

    let at_home = "S DOMESTIC DE 190000: 10000 + 1900";
    let placed = shop.place(&[(&lamp, 1)], merge([collected.clone(), to("CH 8001")])).await;
    assert_eq!(placed["tax_flags"], json!(["COLLECTED"]));
    for (fields, expected) in [(json!({}), at_home), (by_post, "G EXPORT CH 0: 10000 + 0"), (collected, at_home)] {
        let edited = shop.step(&placed, "lines:edit", merge([json!({"items": items(&[(&lamp, 1)])}), fields])).await;
        assert_eq!(taxes(&edited), expected);
    }

    let changes = shop.read(&format!("/api/v2/changes?after={}", placed["log_index"].as_u64().unwrap() - 1)).await;
    let event = changes["data"].as_array().unwrap().iter().find(|one| one["data"]["bill"].is_object()).unwrap();
    assert_eq!(taxes(&event["data"]["bill"]), at_home);
    assert_eq!(event["data"]["lines"][0]["tax_basis"]["reason"], "DOMESTIC");
}

#[tokio::test]
async fn a_registration_abroad_applies_up_to_its_maximum() {
    let (shop, lamp) = lamp_shop().await;
    shop.bench.change_tax_policy(json!({"collects_in": [{"place": "GB", "order_max_minor": 9_917}]})).await;
    let to_london = merge([by_post(&shop, 595).await, to("GB N1 9GU")]);
    let bulb = shop.product("BULB", 1_000, 1, "standard").await;
    assert_eq!(taxes(&shop.quote(&[(&bulb, 1)], to_london.clone()).await), "Z NO_RATE GB 0: 1595 + 0");

    // A program that knows no policy adds the rate.
    let rates = json!([{"country": "DE", "rate_ppm": 190_000}, {"country": "GB", "rate_ppm": 200_000}]);
    let classes = json!([{"code": "standard", "rates": rates}, {"code": "digital", "rates": rates}]);
    let stored = shop.change(Method::PUT, TAX, json!({"classes": classes})).await.expect(200);
    assert_eq!(stored["classes"][1]["digital"], true);

    let small = shop.buy(&[(&bulb, 1)], to_london.clone()).await;
    for (sku, status) in [(&lamp, 409), (&bulb, 201)] {
        shop.try_step(&small, "lines:add", json!({"items": items(&[(sku, 1)])})).await.expect(status);
    }

    let placed = shop.place(&[(&lamp, 2)], to_london).await;
    assert_eq!(placed["tax_flags"], json!(["ABOVE_MAXIMUM"]));
    for (units, expected) in [(1, "S DESTINATION GB 200000: 10413 + 2082"), (2, "G EXPORT GB 0: 20500 + 0")] {
        assert_eq!(
            taxes(&shop.step(&placed, "lines:edit", json!({"items": items(&[(&lamp, units)])})).await),
            expected
        );
    }

    let uneven =
        json!([{"code": "standard", "rates": [{"rate_ppm": 2, "components": [{"name": "GST", "rate_ppm": 1}]}]}]);
    for (body, pointer) in [
        (json!({"classes": uneven, "policy": {}}), "/classes/0/rates/0/components"),
        (json!({"classes": [], "policy": {"collects_in": [{"place": "US-XX"}]}}), "/policy/collects_in/0/place"),
        (
            json!({"classes": [], "policy": {"collects_in": [{"place": "CH"}, {"place": "CH"}]}}),
            "/policy/collects_in/1/place",
        ),
        (json!({"classes": [], "policy": {"members": ["Austria"]}}), "/policy/members/0"),
    ] {
        check_invalid(&shop.change(Method::PUT, TAX, body).await, pointer);
    }
}

/// woocommerce/woocommerce#17273
#[tokio::test]
async fn the_home_tax_comes_off_sale_prices_gifts_and_exchanges_but_not_off_coupons() {
    let (shop, lamp) = lamp_shop().await;
    let large = shop.product("LARGE", 14_280, 1, "standard").await;
    let mut sold = shop.step(&shop.buy(&[(&lamp, 1)], to("CH 8001")).await, "ship", json!({})).await;
    assert_eq!(exchange(&shop, &mut sold, &large).await, 2_000);
    let replacement = shop.read(&format!("/api/v2/orders/{}", text(&sold["order_no"]))).await;
    assert_eq!(taxes(&replacement), "G EXPORT CH 0: 2000 + 0");
    assert_eq!(exchange(&shop, &mut sold, &lamp).await, -2_000);

    let book = shop.product("BOOK", 5_350, 1, "reduced").await;
    let sale = shop.sale(&[(&lamp, 1, 9_000), (&large, 1, 9_000)]).await;
    let sold = shop.step(&shop.buy(&[(&lamp, 1)], to("CH 8001")).await, "ship", json!({})).await;
    let request = |sku: &str| {
        let lines = json!([{"line_id": 1, "quantity": 1, "exchange_sku_id": sku}]);
        post(
            "/api/v2/aftersales",
            json!({"order_no": sold["order_no"], "type": "EXCHANGE", "lines": lines, "reason": "Size"}),
        )
    };
    shop.bench.write(request(&book)).await.problem(409, "NOT_RETURNABLE");
    let case = shop.bench.write(request(&large)).await.expect(201);
    assert!(!case["flags"].as_array().unwrap().contains(&json!("THRESHOLD_LOST")), "{case}");
    shop.pause(&sale).await;

    shop.promotion(json!({"type": "MEMBER_PRICE", "prices": [{"sku_id": lamp, "price_minor": 5_950}]})).await;
    shop.promotion(json!({"code": "GIFT", "type": "GIFT", "gifts": items(&[(&large, 1)])})).await;
    shop.coupon(json!({"type": "FIXED", "off_minor": 1_000})).await;
    let fields = merge([by_post(&shop, 1_130).await, to("CH 8001"), with_code()]);
    let quote = shop.quote(&[(&lamp, 1), (&book, 1)], fields).await;
    assert_eq!(of_lines(&quote, "unit_price"), [10_000, 5_000, 12_000]);
    assert_eq!(of_lines(&quote, "payable"), [4_500, 4_500, 0]);
    assert_eq!(minor(&quote["shipping"]["payable"]), 1_000);
}

/// Edits that have taxed an exempt order: woocommerce/woocommerce#22456, opencart/opencart#4975.
#[tokio::test]
async fn an_order_keeps_its_tax_until_it_moves_to_another_one() {
    let (shop, lamp) = lamp_shop().await;
    // 9.99 is 8.39 without tax, and 8.39 would be 9.98 with it.
    let bulb = shop.product("BULB", 999, 1, "standard").await;
    let placed = shop.place(&[(&bulb, 1)], merge([by_post(&shop, 999).await, business("FR 75001", VALID_ID)])).await;
    let of_business = "K INTRA_COMMUNITY FR 0: 2517 + 0";
    for (fields, expected) in [
        (json!({}), of_business),
        (json!({"reprice": true}), of_business),
        (to("DE 10115"), "S DOMESTIC DE 190000: 2518 + 479"),
        (to("FR 75001"), of_business),
    ] {
        let edited = shop.step(&placed, "lines:edit", merge([json!({"items": items(&[(&bulb, 2)])}), fields])).await;
        assert_eq!(taxes(&edited), expected);
        assert_eq!(of_lines(&edited, "total").len(), 1);
    }

    shop.step(&placed, "pay", json!({"provider": "balance"})).await;
    shop.try_step(&placed, "address", to("DE 10115")).await.problem(409, "PRICE_CHANGED");
    let added = shop.try_step(&placed, "lines:add", json!({"items": items(&[(&lamp, 1)])})).await.expect(201);
    assert_eq!(taxes(&added), "K INTRA_COMMUNITY FR 0: 10000 + 0");
    shop.step(&placed, "address", to("FR 69001")).await;

    let late = shop.place(&[(&lamp, 1)], business("FR 75001", "FR55555555555")).await;
    shop.step(&late, "vat-check", json!({"confirmed_by_hand": "Letter of the tax office"})).await;
    let edited = shop.step(&late, "lines:edit", json!({"items": items(&[(&lamp, 1)]), "reprice": true})).await;
    assert_eq!(taxes(&edited), "K INTRA_COMMUNITY FR 0: 10000 + 0");

    let earlier = shop.place(&[(&lamp, 1)], to("AT 1010")).await;
    shop.bench.change_tax_policy(one_stop_shop()).await;
    let edited = shop.step(&earlier, "lines:edit", json!({"items": items(&[(&lamp, 2)])})).await;
    assert_eq!(taxes(&edited), "S DESTINATION AT 200000: 9917 + 1983; S HOME_RATE DE 190000: 10000 + 1900");

    // Austria and France have the same rate, but each gets its own tax.
    for (old, new) in [("ES 38001", "ES 28001"), ("AT 1010", "FR 75001")] {
        let sold = shop.buy(&[(&lamp, 1)], to(old)).await;
        shop.try_step(&sold, "address", to(new)).await.problem(409, "PRICE_CHANGED");
    }
}

#[tokio::test]
async fn a_cart_and_a_manual_order_follow_the_postcode_and_the_vat_id() {
    let (shop, lamp) = lamp_shop().await;
    let cart = shop.bench.write(post("/api/v2/carts", json!({"lines": items(&[(&lamp, 1)])}))).await.expect(201);
    let path = format!("/api/v2/carts/{}", text(&cart["id"]));
    for (choices, reason, price_minor) in [
        (json!({"destination": {"country": "ES", "postal_code": "38001"}}), "EXPORT", 10_000),
        (json!({"destination": {"country": "ES", "postal_code": "28001"}}), "HOME_RATE", 11_900),
        (json!({"billing": {"vat_id": VALID_ID, "address": {"country": "FR"}}}), "INTRA_COMMUNITY", 10_000),
        (json!({"billing": null}), "HOME_RATE", 11_900),
    ] {
        let cart = shop.change(Method::PATCH, &path, choices).await.expect(200);
        assert_eq!(cart["quote"]["lines"][0]["tax_basis"]["reason"], reason);
        assert_eq!(of_lines(&cart, "unit_price"), [price_minor]);
        assert_eq!(cart["warnings"], json!([]));
    }

    let support = shop.bench.signed_in_as("SUPPORT").await;
    let seen = shop.bench.send(with(get(&path), &support)).await.expect(200);
    assert_eq!(shop.read(&path).await["destination"]["postal_code"], "28001");
    assert_ne!(seen["destination"]["postal_code"], "28001");

    let manual = json!({"order": merge([order(&shop.buyer, &[(&lamp, 1)]), to("FR 75001")]),
        "billing": {"vat_id": VALID_ID}, "unit_prices": [{"sku_id": lamp, "price_minor": 5_950}]});
    for (path, status) in [("/api/v2/orders/manual/quote", 200), ("/api/v2/orders/manual", 201)] {
        let bill = shop.bench.write(post(path, manual.clone())).await.expect(status);
        assert_eq!(taxes(&bill), "K INTRA_COMMUNITY FR 0: 5000 + 0");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_confirmation_names_the_parts_of_the_tax_or_why_there_is_none() {
    let mut config = ApiConfig::default();
    config.notifications.preview = true;
    let bench = Bench::with(config).await;
    let shop = Merchant { buyer: bench.account(0).await, bench };
    shop.bench.set_up_in("CA-QC").await;
    shop.bench.offer_all_methods().await;
    shop.change(Method::PATCH, "/api/v2/settings", json!({"currency": "CNY", "language": "en"})).await.expect(200);
    let channel = json!({"service": "PREVIEW", "medium": "EMAIL", "name": "Mail"});
    shop.bench.write(post("/api/v2/notification-channels", channel)).await.expect(201);
    let tea = shop.sku("TEA", 1_010).await;
    let buyer = json!({"user_id": customer(&shop).await, "payment_provider": "cash_on_delivery"});

    for (address, expected) in [("CA-QC H2X 1Y4", "Tax (QST)"), ("CH 8001", "We charge no tax on exports.")] {
        let placed = shop.place(&[(&tea, 1)], merge([buyer.clone(), to(address)])).await;
        let path = format!("/api/v2/notifications?medium=EMAIL&status=SENT&order_no={}", text(&placed["order_no"]));
        let sent = shop.bench.until(&path, |page| page["data"][0].is_object()).await;
        let mail = shop.read(&format!("/api/v2/notifications/{}", text(&sent["data"][0]["id"]))).await;
        assert!(text(&mail["content"]["html"]).contains(expected), "{mail}");
    }
}

#[tokio::test]
async fn a_returned_unit_has_the_net_price_at_which_it_was_sold() {
    let shop = Merchant::start().await;
    shop.charge_tax(88_600, false).await;
    shop.bench.change_tax_policy(json!({})).await;
    let tea = shop.sku("TEA", 1_099).await;
    let sold = shop.step(&shop.buy(&[(&tea, 3)], json!({})).await, "ship", json!({})).await;

    let lines = json!([{"line_id": 1, "quantity": 1}]);
    let request = json!({"order_no": sold["order_no"], "type": "RETURN_REFUND", "lines": lines, "reason": "Size"});
    let case = shop.bench.write(post("/api/v2/aftersales", request)).await.expect(201);
    for step in ["approve", "receive", "inspect", "refund"] {
        let body = if step == "inspect" { json!({"disposition": "GOOD"}) } else { json!({}) };
        shop.bench.write(post(&format!("/api/v2/aftersales/{}/{step}", text(&case["id"])), body)).await.expect(200);
    }
    assert_eq!(shop.bench.books().await["sales_revenue"], -2 * 1_099);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_checkout_knows_whether_a_vat_id_or_a_postcode_changes_the_tax() {
    let (shop, _) = lamp_shop().await;
    let check = async |expected: &str| {
        let page = load(&shop.bench, Method::GET, "/checkout", &[]).await;
        let html = String::from_utf8_lossy(&page.body).replace("&quot;", "");
        assert!(html.contains(expected), "{expected}: {html}");
    };

    let own_id = Some("DE811111111");
    for (vat_id, is_small, expected) in [(None, false, false), (own_id, false, true), (own_id, true, false)] {
        let seller = json!({"enabled": true, "seller_name": "Lamps", "seller_address": "Street 2", "tax_no": "12/345",
            "vat_id": vat_id});
        shop.change(Method::PUT, "/api/v2/config/invoices", seller).await.expect(200);
        shop.bench.change_tax_policy(json!({"small_business": is_small})).await;
        check(&format!("untaxes_businesses:{expected}")).await;
    }

    shop.bench.change_tax_policy(json!({"collects_in": [{"place": "GB"}]})).await;
    check("collects_in_britain:true").await;

    shop.bench.set_up_in("CA-AB").await;
    check("postcode_countries:[CA]").await;
}

#[tokio::test]
async fn a_service_on_site_has_the_home_tax_for_every_buyer() {
    let (shop, lamp) = lamp_shop().await;
    add_class(&shop, json!({"code": "events", "on_site": true})).await;
    let ticket = shop.product("TICKET", 11_900, 0, "events").await;
    shop.bench.change_tax_policy(one_stop_shop()).await;

    // Neither the country's file nor a program that knows no policy removes the mark.
    shop.bench.write(post("/api/v2/setup/country", json!({}))).await.expect(200);
    let classes = json!([shop.read(TAX).await["classes"][0], {"code": "events"}]);
    shop.change(Method::PUT, TAX, json!({"classes": classes})).await.expect(200);

    let at_home = "S DOMESTIC DE 190000: 10000 + 1900";
    for fields in [to("CH 8001"), to("AT 1010"), business("FR 75001", VALID_ID)] {
        assert_eq!(taxes(&shop.quote(&[(&ticket, 1)], fields).await), at_home);
    }

    let placed = shop.place(&[(&ticket, 1)], to("CH 8001")).await;
    let edited = shop.step(&placed, "lines:edit", json!({"items": items(&[(&ticket, 1), (&lamp, 1)])})).await;
    assert_eq!(taxes(&edited), format!("G EXPORT CH 0: 10000 + 0; {at_home}"));
}

#[tokio::test]
async fn british_businesses_owe_their_own_vat_and_pounds_have_their_own_maximum() {
    let (shop, lamp) = lamp_shop().await;
    let pounds = json!([{"currency": "GBP", "order_max_minor": 13_500}]);
    shop.bench.change_tax_policy(json!({"collects_in": [{"place": "GB", "other_maxima": pounds}]})).await;

    let rates = json!([{"country": "DE", "rate_ppm": 190_000}, {"country": "GB", "rate_ppm": 200_000}]);
    shop.change(Method::PUT, TAX, json!({"classes": [{"code": "standard", "rates": rates}]})).await.expect(200);

    let mistyped = shop.bench.write(post("/api/v2/vat-checks", json!({"vat_id": "GB339072748"}))).await.expect(200);
    assert_eq!(mistyped["result"], "INVALID");
    let placed = shop.buy(&[(&lamp, 1)], business("GB N1 9GU", "GB 339 0727 47")).await;
    assert_eq!(taxes(&placed), "S DESTINATION GB 200000: 9917 + 1983");
    let billing = format!("/api/v2/orders/{}/billing", text(&placed["order_no"]));
    shop.bench.until(&billing, |billing| billing["vat_check"]["follow_up"] == "REVIEW").await;

    shop.step(&placed, "vat-check", json!({"confirmed_by_hand": "Looked up on GOV.UK"})).await;
    let corrected = shop.step(&placed, "correct-tax", json!({"refund": true})).await;
    assert_eq!(corrected["lines"][0]["tax_basis"]["reason"], "REVERSE_CHARGE");

    let variant = json!({"code": "POT", "price": {"amount": 16_200, "currency": "GBP"}, "on_hand": 9});
    let pot = post("/api/v2/products", json!({"title": "Pot", "status": "ACTIVE", "variants": [variant]}));
    let pot = text(&shop.bench.write(pot).await.expect(201)["variants"][0]["sku_id"]);
    for (units, flags) in [(1, json!([])), (2, json!(["ABOVE_MAXIMUM"]))] {
        let body = merge([json!({"items": items(&[(&pot, units)]), "currency": "GBP"}), to("GB N1 9GU")]);
        assert_eq!(shop.bench.send(post("/api/v2/quotes", body)).await.expect(200)["tax_flags"], flags);
    }
}

#[tokio::test]
async fn a_flat_fee_serves_only_the_overseas_territories_that_it_names() {
    let (shop, lamp) = lamp_shop().await;
    let fee = json!({"name": "Post", "fee_minor": 500, "regions": ["FR", "JE", "MF"]});
    let method = shop.bench.write(post("/api/v2/shipping-methods/flat", fee)).await.expect(201);

    for (place, is_served) in
        [("FR 75001", true), ("FR 97400", false), ("FR 97054", true), ("GB JE2 3AB", true), ("GB N1 9GU", false)]
    {
        let body = merge([order(&shop.buyer, &[(&lamp, 1)]), to(place), json!({"shipping_method_id": method["id"]})]);
        shop.bench.send(post("/api/v2/quotes", body)).await.expect(if is_served { 200 } else { 409 });
    }
}
