//! The parts that buyers, support and the warehouse have in a case, and the photos of buyers.

use super::{super::console::load, *};
use crate::tests::samples::{encoded, turned, two_colours};

fn photo(bought: &Bought<'_>, width: u32) -> Ask {
    ask(Method::POST, &format!("{CASES}/photos?order_no={}", bought.order_no)).bytes(turned(&two_colours(width, 4)))
}

/// Returns a guest's shipped order for the smaller of two variants, and its token.
async fn guest_order(bench: &Bench) -> (Bought<'_>, String) {
    guest_order_beside(bench, 1_200).await
}

async fn guest_order_beside(bench: &Bench, other_price: i64) -> (Bought<'_>, String) {
    bench.offer_all_methods().await;
    let variant = |code, price| json!({"code": code, "price": money(price), "on_hand": 5, "options": [code]});
    let variants = [variant("S", 1_000), variant("L", other_price)];
    let product = json!({"title": "Pot", "status": "ACTIVE", "options": ["Size"], "variants": variants});
    let sku = text(&bench.write(post("/api/v2/products", product)).await.expect(201)["variants"][0]["sku_id"]);
    let cart = bench.send(post("/api/v2/carts", json!({})).without("authorization")).await.expect(201);
    let (path, token) = (format!("/api/v2/carts/{}", text(&cart["id"])), text(&cart["token"]));
    let line = ask(Method::PUT, &format!("{path}/lines/{sku}")).json(&json!({"quantity": 2}));
    bench.write(with(line, &token)).await.expect(200);
    let checkout = json!({"email": "ada@example.com", "payment_provider": "bank_transfer"});
    let order = bench.write(with(post(&format!("{path}/checkout"), checkout), &token)).await.expect(201);
    let bought = Bought { bench, sku, buyer: text(&order["user_id"]), order_no: text(&order["order_no"]) };
    bought.step("confirm-payment", json!({"provider": "bank_transfer"})).await.expect(200);
    bought.ship().await;
    (bought, text(&order["order_token"]))
}

#[tokio::test(flavor = "multi_thread")]
async fn a_guest_exchanges_for_a_variant_and_sees_neither_flags_nor_other_cases() {
    let bench = Bench::start().await;
    configure(&bench, "aftersales", json!({"flag_cases_per_month": 1, "return_address": "Gate 2"})).await;
    let ((bought, token), other) = (guest_order(&bench).await, Bought::shipped(&bench).await);
    let (guest, foreign) = (|ask| bench.write(with(ask, &token)), other.open("CLAIM", json!({})).await);
    let preview = Ask { path: format!("{CASES}?dry_run=true"), ..other.request("CLAIM", json!({})) };
    let returnable = |bought: &Bought<'_>| get(&format!("{}/returnable", bought.path()));
    for request in [
        get(&foreign.path),
        foreign.request("cancel"),
        other.request("CLAIM", json!({})),
        preview,
        returnable(&other),
        photo(&other, 4),
    ] {
        guest(request).await.problem(404, "NOT_FOUND");
    }
    assert_eq!(guest(get(&format!("{CASES}?order_no={}", other.order_no))).await.expect(200)["data"], json!([]));

    let large = guest(returnable(&bought)).await.expect(200)["lines"][0]["exchanges"][1].clone();
    check_fields(&large, json!({"sku_code": "L", "difference": money(200), "in_stock": true}));
    let exchange = |sku: &str| {
        bought.request("EXCHANGE", json!({"lines": [{"line_id": 1, "quantity": 2, "exchange_sku_id": sku}]}))
    };
    guest(exchange(&other.sku)).await.problem(409, "NOT_RETURNABLE");
    let request = exchange(&text(&large["sku_id"])).key("once");
    let opened = guest(request.clone()).await.expect(201);
    check_fields(
        &opened,
        json!({"flags": [], "surcharge": money(400), "allowed_actions": ["cancel"], "return_address": ""}),
    );
    let own = json!({"name": "app", "permissions": ["orders:read"], "account_id": other.buyer});
    let own = text(&bench.write(post("/api/v2/api-keys", own)).await.expect(201)["secret"]);
    assert_eq!(words(&bench.send(with(get(CASES), &own)).await.expect(200)["data"], "type"), "CLAIM");
    let case = Case::of(&bench, &opened);
    for step in ["approve", "reject", "receive", "inspect", "refund", "ship-replacement", "close"] {
        guest(case.request(step)).await.problem(403, "FORBIDDEN");
    }
    let support = key_with(&bench, &["aftersales:write"]).await;
    assert_eq!(bench.write(with(case.request("approve"), &support)).await.expect(200)["flags"], json!(["FREQUENT"]));
    guest(case.request("buyer-ship")).await.expect(200);
    assert_eq!(guest(request).await.expect(201), opened);
    let seen = &guest(get(CASES)).await.expect(200)["data"][0];
    assert_eq!(
        (words(&seen["history"], "by"), &seen["return_address"]),
        ("buyer shop shop shop buyer".into(), &json!("Gate 2"))
    );
    let payment = json!({"order_no": seen["replacement_order_no"], "provider": "mock"});
    bench.write(with(post("/api/v2/payments", payment), &text(&seen["replacement_order_token"]))).await.expect(201);
    bench.until(&bought.replacement(seen).path(), |order| order["status"] == "PAID").await;
    case.walk("close").await;
    bench.until(&bought.replacement(seen).path(), |order| order["status"] == "CANCELLED").await;
    assert_eq!(bench.books().await, json!({"bank": 2_000, "sales_revenue": -4_000}));
    let cap = ask(Method::PUT, &format!("/api/v2/skus/{}/policy", text(&large["sku_id"]))).header("if-match", "*");
    bench.write(cap.json(&json!({"purchase_cap_per_user": 1}))).await.expect(200);
    guest(exchange(&text(&large["sku_id"]))).await.problem(409, "NOT_RETURNABLE");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_buyer_cannot_exchange_for_a_bundle_of_a_capped_sku() {
    let bench = Bench::start().await;
    let ((bought, token), rare) = (guest_order(&bench).await, bench.sku("RARE", 500, 9).await);
    let choices = async || bought.returnable().await["lines"][0]["exchanges"].clone();
    let policy = |sku: &str, body: Value| {
        ask(Method::PUT, &format!("/api/v2/skus/{sku}/policy")).json(&body).header("if-match", "*")
    };
    let large = text(&choices().await[1]["sku_id"]);
    bench.write(policy(&large, json!({"bundle": items(&[(&rare, 2)])}))).await.expect(200);
    assert_eq!(words(&choices().await, "sku_code"), "S L");
    bench.write(policy(&rare, json!({"purchase_cap_per_user": 1}))).await.expect(200);
    assert_eq!(words(&choices().await, "sku_code"), "S");
    let request =
        bought.request("EXCHANGE", json!({"lines": [{"line_id": 1, "quantity": 2, "exchange_sku_id": large}]}));
    bench.write(with(request.clone(), &token)).await.problem(409, "NOT_RETURNABLE");
    bench.write(request).await.expect(201);
}

#[tokio::test(flavor = "multi_thread")]
async fn support_cannot_exceed_its_limit_by_splitting_and_only_the_warehouse_inspects() {
    let bench = Bench::start().await;
    configure(&bench, "aftersales", json!({"support_limit_minor": 1_500})).await;
    let (support, warehouse) =
        (key_with(&bench, &["aftersales:write"]).await, key_with(&bench, &["shipments:write"]).await);
    let bought = Bought::shipped(&bench).await;
    bench
        .write(with(bought.request("CLAIM", json!({"ignore_window": true})), &support))
        .await
        .problem(403, "FORBIDDEN");
    let whole = bought.open("EXCHANGE", json!({"lines": units(2)})).await;
    bench.write(with(whole.request("approve"), &support)).await.problem(403, "FORBIDDEN");
    whole.walk("cancel").await;
    let cases = [bought.open("RETURN_REFUND", json!({})).await, bought.open("RETURN_REFUND", json!({})).await];
    for (step, may, may_not) in
        [("approve", &support, &warehouse), ("receive", &warehouse, &support), ("inspect", &warehouse, &support)]
    {
        for case in &cases {
            bench.write(with(case.request(step), may_not)).await.problem(403, "FORBIDDEN");
            bench.write(with(case.request(step), may)).await.expect(200);
        }
    }
    join_all(cases.iter().map(|case| bench.write(with(case.request("refund"), &support)))).await;
    assert_eq!(bench.books().await, json!({"sales_revenue": -1_000}));
}

#[tokio::test(flavor = "multi_thread")]
async fn photos_lose_their_metadata_are_limited_per_order_and_are_flagged_in_another() {
    let bench = Bench::start().await;
    let ((bought, token), other) = (guest_order(&bench).await, Bought::shipped(&bench).await);
    let upload = |width| bench.write(with(photo(&bought, width), &token));
    let hash = text(&upload(4).await.expect(201)["hash"]);
    let has_exif = |bytes: &[u8]| bytes.windows(4).any(|four| four == b"Exif");
    let stored = load(&bench, Method::GET, &format!("/media/{hash}"), &[]).await;
    assert!(stored.status == 200 && has_exif(&photo(&bought, 4).body) && !has_exif(&stored.body));
    for (order, flags) in [(&bought, json!([])), (&other, json!(["REUSED_PHOTO"]))] {
        let case = order.try_open("CLAIM", json!({"evidence": [hash, hash]})).await.expect(201);
        check_fields(&case, json!({"evidence": [hash], "flags": flags}));
    }
    for width in 5..33 {
        upload(width).await.expect(201);
    }
    let last = join_all([40, 41].map(upload)).await;
    assert_eq!(last[0].status + last[1].status, 201 + 409, "{last:?}");
    assert_eq!(upload(4).await.expect(201)["hash"], hash);
    bench.write(photo(&other, 4).bytes("<svg/>")).await.problem(415, "UNSUPPORTED_MEDIA");
    bench.write(photo(&Bought::unpaid(&bench, 1, json!({})).await, 4)).await.problem(409, "NOT_RETURNABLE");
    assert_eq!(bench.send(get("/api/v2/files")).await.expect(200)["data"], json!([]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_private_photo_needs_its_link_and_its_hash_does_not_help_another_buyer() {
    let bench = Bench::start().await;
    configure(&bench, "aftersales", json!({"private_photos": true})).await;
    let (victim, (thief, token)) = (Bought::shipped(&bench).await, guest_order(&bench).await);
    let uploaded = bench.write(photo(&victim, 4)).await.expect(201);
    let own = bench.write(with(photo(&thief, 5), &token)).await.expect(201);
    let (hash, url) = (text(&uploaded["hash"]), text(&uploaded["url"]));
    let request = thief.request("CLAIM", json!({"evidence": [hash, own["hash"]]}));
    let links = bench.write(with(request, &token)).await.expect(201)["evidence_urls"].clone();
    let of_staff = &bench.send(get(CASES)).await.expect(200)["data"][0]["evidence_urls"];
    for (path, status) in [
        (format!("/media/{hash}"), 404),
        (format!("/media/{hash}/160"), 404),
        (text(&own["url"]).replace(&text(&own["hash"]), &hash), 404),
        (text(&links[0]), 404),
        (text(&links[1]), 200),
        (text(&of_staff[0]), 200),
        (url.replace('?', "/160?"), 200),
    ] {
        assert_eq!(load(&bench, Method::GET, &path, &[]).await.status, status, "{path}");
    }
    assert_eq!(load(&bench, Method::GET, &url, &[]).await.header("cache-control"), Some("private, max-age=3600"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_photo_that_compresses_badly_is_kept_in_a_smaller_size() {
    let bench = Bench::start().await;
    let mut noise = vec![0; 1_200 * 1_800 * 3];
    blake3::Hasher::new().finalize_xof().fill(&mut noise);
    noise.iter_mut().for_each(|byte| *byte = if *byte < 128 { 0 } else { 255 });
    let picture = encoded(image::RgbImage::from_raw(1_200, 1_800, noise).unwrap(), image::ImageFormat::Jpeg);
    bench.write(photo(&Bought::shipped(&bench).await, 4).bytes(picture)).await.expect(201);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_buyer_cannot_exchange_for_a_variant_that_is_only_a_gift() {
    let bench = Bench::start().await;
    let (bought, token) = guest_order_beside(&bench, 0).await;
    let free = bought.returnable().await["lines"][0]["exchanges"][1]["sku_id"].take();
    configure(&bench, "checkout", json!({"free_skus_blocked": true})).await;
    assert_eq!(words(&bought.returnable().await["lines"][0]["exchanges"], "sku_code"), "S");
    let request =
        bought.request("EXCHANGE", json!({"lines": [{"line_id": 1, "quantity": 1, "exchange_sku_id": free}]}));
    bench.write(with(request.clone(), &token)).await.problem(409, "NOT_RETURNABLE");
    bench.write(request).await.expect(201);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_return_goes_to_the_seller_unless_the_shop_has_an_address_for_returns() {
    let bench = Bench::start().await;
    let is_done = async || {
        let list = bench.send(get("/api/v2/setup/checklist")).await.expect(200);
        list["steps"].as_array().unwrap().iter().any(|step| step["code"] == "RETURN_ADDRESS" && step["is_done"] == true)
    };
    let early = Bought::shipped(&bench).await.open("RETURN_REFUND", json!({})).await;
    assert_eq!(early.walk("approve").await["return_address"], "");
    assert!(!is_done().await);

    let look = json!({"contact": {"address": {"default": "Lane 3"}}});
    bench.write(ask(Method::PUT, "/api/v2/config/look").json(&look).header("if-match", "*")).await.expect(200);
    assert_eq!(early.read().await["return_address"], "Lane 3");

    let seller = json!({"seller_name": "Teehaus GmbH", "seller_address": "Ring 1, Bonn"});
    bench.write(ask(Method::PUT, "/api/v2/config/invoices").json(&seller).header("if-match", "*")).await.expect(200);
    assert!(is_done().await);
    assert_eq!(early.read().await["return_address"], "Teehaus GmbH\nRing 1, Bonn");

    let later = Bought::shipped(&bench).await.open("RETURN_REFUND", json!({})).await;
    later.walk("approve").await;
    configure(&bench, "aftersales", json!({"return_address": "Gate 2"})).await;
    assert_eq!(later.read().await["return_address"], "Teehaus GmbH\nRing 1, Bonn");
}
