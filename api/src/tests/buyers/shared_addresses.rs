//! Several people and accounts with one e-mail address, or with one mailbox.

use super::*;

async fn order_as_guest(bench: &Bench, sku: &str, address: Value) -> Value {
    let methods = change("/api/v2/config/checkout", json!({"payment_methods": ["bank_transfer"]}));
    bench.write(methods.header("if-match", "*")).await.expect(200);
    let guest = Shopper::guest(bench).await;
    guest.put(sku, 1).await;

    let body = json!({"email": "ada@example.com", "payment_provider": "bank_transfer", "address": address});
    guest.check_out(body).await.expect(201)
}

/// CoreShop #2217: a guest got the data of an earlier one. QloApps #1083: the second checkout emptied the name.
#[tokio::test(flavor = "multi_thread")]
async fn an_invoice_names_no_other_guest() {
    let (bench, tea) = open_shop().await;
    let seller = json!({"enabled": true, "seller_name": "Tea Ltd", "seller_address": "Weg 1"});
    bench.write(ask(Method::PUT, "/api/v2/config/invoices").json(&seller).header("if-match", "*")).await.expect(200);
    let first = order_as_guest(&bench, &tea, address()).await;
    let second = order_as_guest(&bench, &tea, json!({"country": "CN"})).await;

    for (order, name) in [(first, "Ada"), (second, "")] {
        let number = text(&order["order_no"]);
        bench
            .write(post(&format!("/api/v2/orders/{number}/confirm-payment"), json!({"provider": "bank_transfer"})))
            .await
            .expect(200);
        let path = format!("/api/v2/invoices?order_no={number}");
        let page = bench.until(&path, |page| page["data"][0].is_object()).await;
        assert_eq!(page["data"][0]["buyer"]["name"], name);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_disabled_address_with_a_tag_blocks_its_whole_mailbox() {
    let (bench, _) = open_shop().await;
    let (_, account) = Shopper::customer(&bench, "eve+1@example.com").await;
    bench.set_up().await;

    for (status, expected) in [("DISABLED", 403), ("ACTIVE", 201)] {
        bench.write(change(&format!("/api/v2/customers/{account}"), json!({"status": status}))).await.expect(200);
        for email in ["eve@example.com", "eve+2@example.com"] {
            bench.send(registration(email)).await.expect(expected);
        }
    }
}

/// PrestaShop #23007 and vendure #762: a registered address could not order as a guest.
#[tokio::test(flavor = "multi_thread")]
async fn staff_get_from_a_guest_to_the_customer_with_its_address_and_back() {
    let (bench, tea) = open_shop().await;
    let (_, customer) = Shopper::customer(&bench, "ada@example.com").await;
    let guest = text(&order_as_guest(&bench, &tea, address()).await["user_id"]);

    for (one, other) in [(&guest, &customer), (&customer, &guest)] {
        let shown = bench.send(get(&format!("/api/v2/customers/{one}"))).await.expect(200);
        assert_eq!(shown["related_ids"], json!([other]));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_time_for_guests_and_confirmed_requests_wait_for_the_upgrade() {
    let bench = Bench::at_level(agora_domain::AUDIT_LEVEL).await;
    let privacy = |body: Value| ask(Method::PUT, "/api/v2/config/privacy").json(&body).header("if-match", "*");
    bench.write(privacy(json!({"cart_days": 7, "guest_days": null}))).await.expect(200);

    let confirmation = patch("/api/v2/config/stock", 1, json!({"requests_need_confirmation": true}));
    for (key, request) in [("guests", privacy(json!({"guest_days": 30}))), ("requests", confirmation)] {
        bench.send(request.key(key)).await.problem(503, "UPGRADING");
    }
}

/// woocommerce-qtranslate-x #3 and NBrightBuy #64: messages lacked the language in which the order was placed.
#[tokio::test(flavor = "multi_thread")]
async fn each_order_of_one_address_keeps_its_guests_name_and_language() {
    let bench = Bench::with(crate::tests::mailbox::Mailbox::config()).await;
    let tea = bench.sku("TEA", 1_000, 10).await;
    bench.write(post("/api/v2/notification-channels", json!({"service": "PREVIEW", "name": "Mail"}))).await.expect(201);
    let methods = change("/api/v2/config/checkout", json!({"payment_methods": ["bank_transfer"]}));
    bench.write(methods.header("if-match", "*")).await.expect(200);
    let languages = json!({"language": "en", "further_languages": ["de", "fr"]});
    bench.write(change("/api/v2/settings", languages).header("if-match", "*")).await.expect(200);
    let seller = json!({"enabled": true, "seller_name": "Tea Ltd", "seller_address": "Weg 1"});
    bench.write(ask(Method::PUT, "/api/v2/config/invoices").json(&seller).header("if-match", "*")).await.expect(200);

    let mut of_bob = address();
    of_bob["name"] = json!("Bob");
    let mut orders = Vec::new();
    for (to, name, language) in
        [(address(), "Ada", "en"), (of_bob, "Bob", "de"), (json!({"country": "CN"}), "Guest", "fr")]
    {
        let guest = Shopper::guest(&bench).await;
        guest.put(&tea, 1).await;
        let checkout =
            guest.checkout(json!({"email": "ada@example.com", "payment_provider": "bank_transfer", "address": to}));
        let order = guest.send(checkout.header("accept-language", language)).await.expect(201);
        orders.push((text(&order["order_no"]), name, language));
    }

    for (number, name, language) in orders {
        let payment = post(&format!("/api/v2/orders/{number}/confirm-payment"), json!({"provider": "bank_transfer"}));
        bench.write(payment).await.expect(200);
        let shown = bench.send(get(&format!("/api/v2/orders/{number}?expand=customer"))).await.expect(200);
        assert_eq!(shown["customer"]["name"], name);

        for list in ["invoices?", "notifications?scene=order.paid&"] {
            let page =
                bench.until(&format!("/api/v2/{list}order_no={number}"), |page| page["data"][0].is_object()).await;
            assert_eq!(page["data"][0]["language"], language, "{list}");
        }
    }

    bench.archive_feed().await.fail();
    bench.send(get("/api/v2/notifications?scene=order.paid")).await.expect(200);
}
