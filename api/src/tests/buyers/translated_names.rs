//! The names of shipping methods, promotions, levels and tiers in the buyer's language.

use super::{
    super::{console::load, mailbox::Mailbox, rules::create},
    notified_scenes::{newest, prepare},
    *,
};

fn translate(names: Value) -> Ask {
    ask(Method::PUT, "/api/v2/words/zh-CN/names").json(&json!({"names": names})).header("if-match", "*")
}

fn in_chinese(ask: Ask) -> Ask {
    ask.header("accept-language", "zh-CN")
}

fn names_in(bill: &Value) -> Value {
    json!([bill["shipping_method"]["name"], bill["promotion_names"]["TEN"]])
}

// OFFLINE-GmbH/oc-mall-plugin#714, smartstore/SmartStoreNET#1055, shopware/shopware#718
#[tokio::test(flavor = "multi_thread")]
async fn a_buyer_reads_translated_names_from_the_product_to_the_mail_and_staff_the_originals() {
    let bench = Bench::with(Mailbox::config()).await;
    let sku = prepare(&bench, 1_000).await;
    let variants = [json!({"code": "CUP", "price": money(900), "on_hand": 9})];
    create(&bench, "/api/v2/products", json!({"title": "Cup", "status": "ACTIVE", "variants": variants})).await;
    let template = json!({"code": "POST", "by": "QUANTITY", "zones": [{"regions": ["*"], "first_fee_minor": 300}]});
    let (_, template) = create(&bench, "/api/v2/shipping-templates", template).await;
    let method = |code: &str, name: &str| json!({"code": code, "name": name, "template_id": template});
    let (_, by_post) = create(&bench, "/api/v2/shipping-methods", method("POST", "Post")).await;
    create(&bench, "/api/v2/shipping-methods", method("VAN", "Van")).await;
    let promotion = json!({"code": "TEN", "name": "10% off", "type": "PERCENT", "off_bps": 1_000});
    create(&bench, "/api/v2/promotions", promotion).await;
    bench.write(translate(json!({"Post": ""}))).await.problem(400, "VALIDATION_FAILED");
    bench.write(translate(json!({"Post": "邮政", "10% off": "九折"}))).await.expect(200);
    let chinese = json!(["邮政", "九折"]);

    for (path, is_chinese) in [("/p/cup?lang=zh", true), ("/p/cup?lang=en", false)] {
        let page = load(&bench, Method::GET, path, &[]).await;
        let html = String::from_utf8_lossy(&page.body);
        assert_eq!([html.contains("邮政"), html.contains("九折")], [is_chinese; 2], "{html}");
    }

    let (ada, _) = Shopper::customer(&bench, "ada@example.com").await;
    ada.put(&sku, 1).await;
    let choice = json!({"destination": {"country": "CN"}, "shipping_method_id": by_post});
    let cart = ada.send(in_chinese(change(&ada.cart, choice))).await.expect(200);
    assert_eq!(column(&cart["shipping_methods"], "name"), json!(["邮政", "Van"]));
    assert_eq!(names_in(&cart["quote"]), chinese);

    let checkout = ada.checkout(json!({"address": address(), "payment_provider": "bank_transfer"}));
    let path = format!("/api/v2/orders/{}", text(&ada.send(in_chinese(checkout)).await.expect(201)["order_no"]));
    assert_eq!(names_in(&ada.send(in_chinese(get(&path))).await.expect(200)), chinese);
    assert_eq!(names_in(&ada.send(in_chinese(get("/api/v2/orders"))).await.expect(200)["data"][0]), chinese);
    assert_eq!(names_in(&bench.send(in_chinese(get(&path))).await.expect(200)), json!(["Post", "10% off"]));
    let (_, mail) = newest(&bench, "EMAIL", "order.bank_details", 1).await;
    assert!(mail.contains("九折"), "{mail}");
}

#[tokio::test(flavor = "multi_thread")]
async fn levels_and_tiers_keep_their_codes_beside_the_translation() {
    let bench = Bench::start().await;
    let levels = json!({"levels": [{"code": "GOLD", "name": "Gold", "min_growth": 500}]});
    bench.write(patch("/api/v2/config/levels", 1, levels)).await.expect(200);
    bench.write(patch("/api/v2/config/agents", 1, json!({"enabled": true}))).await.expect(200);
    bench.write(translate(json!({"Gold": "金卡", "RESELLER": "分销商"}))).await.expect(200);
    let (ada, account) = Shopper::customer(&bench, "ada@example.com").await;
    bench.write(post("/api/v2/agents", json!({"customer_id": account, "tier": "RESELLER"}))).await.expect(201);

    let next = ada.send(in_chinese(get("/api/v2/me/profile"))).await.expect(200)["next_level"].take();
    assert_eq!(json!([next["code"], next["name"]]), json!(["GOLD", "金卡"]));
    let agent = ada.send(in_chinese(get("/api/v2/me/agent"))).await.expect(200);
    assert_eq!(json!([agent["tier"], agent["tier_name"]]), json!(["RESELLER", "分销商"]));
}

/// craftcms/commerce#1897 and PrestaShop/PrestaShop#7687 (the original names), PrestaShop/PrestaShop#7893 (no options).
#[tokio::test(flavor = "multi_thread")]
async fn an_invoice_names_the_goods_as_the_buyer_read_them_and_its_correction_keeps_them() {
    let bench = Bench::with(Mailbox::config()).await;
    prepare(&bench, 1_000).await;
    let seller = json!({"enabled": true, "seller_name": "Tea Ltd", "seller_address": "1 Lane"});
    bench.write(ask(Method::PUT, "/api/v2/config/invoices").json(&seller).header("if-match", "*")).await.expect(200);
    let variants = [json!({"code": "CUP", "price": money(900), "on_hand": 9, "options": ["Red"]})];
    let product = json!({"title": "Cup", "status": "ACTIVE", "options": ["Colour"], "variants": variants});
    let product = bench.write(post("/api/v2/products", product)).await.expect(201);
    let name_cup = async |name: &str| {
        let translation = json!({"name": name, "options": [{"option": "Colour", "value": "Red", "text": "红"}]});
        let put = ask(Method::PUT, &format!("/api/v2/translations/{}/zh-CN", text(&product["id"])));
        bench.write(put.json(&translation).header("if-match", "*")).await.expect(200);
    };
    name_cup("茶杯").await;

    let (ada, _) = Shopper::customer(&bench, "ada@example.com").await;
    ada.put(&text(&product["variants"][0]["sku_id"]), 1).await;
    let checkout = ada.checkout(json!({"address": address(), "payment_provider": "bank_transfer"}));
    let number = text(&ada.send(in_chinese(checkout)).await.expect(201)["order_no"]);
    for (step, body) in [("confirm-payment", json!({"provider": "bank_transfer"})), ("ship", json!({}))] {
        bench.write(post(&format!("/api/v2/orders/{number}/{step}"), body)).await.expect(200);
    }
    let papers = format!("/api/v2/invoices?order_no={number}");
    let invoice = bench.until(&papers, |page| page["data"][0].is_object()).await["data"][0].take();
    let name = text(&invoice["lines"][0]["name"]);
    assert!(name.contains("茶杯") && name.contains('红'), "{name}");

    name_cup("马克杯").await;
    let correction =
        post(&format!("/api/v2/invoices/{}/correct", text(&invoice["id"])), json!({"billing": {"company": "Ada Ltd"}}));
    let corrected = bench.write(correction).await;
    assert!(corrected.status < 300, "{}", corrected.json());
    let all = bench.send(get(&papers)).await.expect(200)["data"].take();
    assert_eq!(
        Vec::from_iter(all.as_array().unwrap().iter().map(|paper| text(&paper["lines"][0]["name"]))),
        [name.as_str(); 3]
    );
}
