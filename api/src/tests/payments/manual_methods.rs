//! Own payment methods that staff confirm.

use super::*;
use crate::tests::{console::load, mailbox::Mailbox};

const METHODS: &str = "/api/v2/payment-methods";

async fn expect_instructions(mailbox: &mut Mailbox, instructions: &str) {
    let mut mail = mailbox.next_mail().await;
    while mail.recipient != "ada@example.com" {
        mail = mailbox.next_mail().await;
    }
    assert!(mail.text.contains(instructions) && !mail.text.contains("transfer"), "{}", mail.text);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_manual_method_works_like_a_transfer_with_its_own_name_and_account() {
    let bench = Bench::with(Mailbox::config()).await;
    let mut mailbox = Mailbox::start();
    mailbox.connect(&bench).await;
    let english = ask(Method::PATCH, "/api/v2/settings").json(&json!({"language": "en"}));
    bench.write(english.header("if-match", "*")).await.expect(200);
    let cheque = json!({"label": "Cheque", "instructions": "Send it to 1 Tea Street."});
    let method = format!("{METHODS}/{}", text(&bench.write(post(METHODS, cheque)).await.expect(201)["id"]));
    for (code, status) in [("manual_1", 409), ("manual_33", 400), ("app_1", 400), ("stripe", 400)] {
        bench.write(post(METHODS, json!({"code": code, "label": "Other"}))).await.expect(status);
    }
    bench.write(patch(&method, 1, json!({"code": "manual_2"}))).await.expect(400);

    // paynl/magento2-plugin#208: a new method appeared in all checkouts by itself.
    assert_eq!(Guest::wanting(&bench, money(700)).await.cart["payment_methods"], json!([]));
    let offer = json!({"payment_methods": ["manual_1", "manual_2", "manual_3"]});
    bench.write(ask(Method::PATCH, "/api/v2/config/checkout").json(&offer).header("if-match", "*")).await.expect(200);
    bench.write(patch(&method, 1, json!({"label": "Check"}))).await.expect(200);
    let guest = Guest::wanting(&bench, money(4_900)).await;
    let shown = json!({"code": "manual_1", "label": "Check", "instructions": "Send it to 1 Tea Street."});
    assert_eq!(guest.cart["payment_methods"], json!(["manual_1"]));
    assert_eq!(guest.cart["own_payment_methods"], json!([shown]));

    let (sale, token) = guest.order("manual_1").await;
    expect_instructions(&mut mailbox, "1 Tea Street").await;
    let counter = json!({"code": "manual_3", "label": "Counter", "instructions": "Come on Monday."});
    bench.write(post(METHODS, counter)).await.expect(201);
    sale.start("manual_3").await;
    expect_instructions(&mut mailbox, "on Monday").await;

    // Only its buyers read the instructions of a method that is no longer offered.
    let offer = json!({"payment_methods": ["manual_1", "manual_2"]});
    bench.write(ask(Method::PATCH, "/api/v2/config/checkout").json(&offer).header("if-match", "*")).await.expect(200);
    let page = String::from_utf8(load(&bench, Method::GET, "/checkout", &[]).await.body.to_vec()).unwrap();
    assert!(page.contains("1 Tea Street") && !page.contains("on Monday"), "{page}");
    let own = bench.send(with(get(&format!("/api/v2/orders/{}", sale.order_no)), &token)).await.expect(200);
    assert_eq!(own["payment_instructions"], "Come on Monday.");
    let stranger = Guest::wanting(&bench, money(800)).await;
    stranger.check_out(json!({"payment_provider": "manual_3"})).await.problem(409, "PAYMENT_METHOD_UNAVAILABLE");

    let step =
        |name: &str, code: &str| post(&format!("/api/v2/orders/{}/{name}", sale.order_no), json!({"provider": code}));
    bench.write(with(step("pay", "manual_1"), &token)).await.expect(400);
    // shopware/SwagPayPal#547: a refund was offered for money that had never arrived.
    bench.write(post("/api/v2/refunds", json!({"order_no": sale.order_no, "amount": money(1)}))).await.expect(409);

    let key = post("/api/v2/api-keys", json!({"name": "Bridge", "permissions": ["payments:confirm"]}));
    let key = text(&bench.write(key).await.expect(201)["secret"]);
    let wallet = format!("/api/v2/wallets/{}/adjust", bench.account(0).await);
    bench.write(with(post(&wallet, json!({"amount": money(1), "reason": "gift"})), &key)).await.expect(403);
    for (code, status) in [("app_1", 400), ("manual_2", 409), ("manual_1", 200)] {
        bench.write(with(step("confirm-payment", code), &key)).await.expect(status);
    }
    assert_eq!(sale.status().await, "PAID");
    assert_eq!(bench.books().await, json!({"provider_clearing:manual_1": 4_900, "sales_revenue": -4_900}));

    let refund = refund(&sale, json!({"amount": money(900)})).await;
    bench.write(post(&format!("{refund}/confirm"), json!({}))).await.expect(200);
    assert_eq!(collected(&bench).await, 4_000);

    sale.step("cancel", json!({})).await;
    let mut mail = mailbox.next_mail().await;
    while !mail.subject.contains("cancelled") {
        mail = mailbox.next_mail().await;
    }
    assert!(!mail.text.contains("bank account"), "{}", mail.text);
}

#[tokio::test(flavor = "multi_thread")]
async fn no_command_names_a_new_method_during_an_upgrade() {
    let bench = Bench::at_level(8).await;
    let sale = Sale::of(&bench, 700).await;
    let mut new_order = order(&bench.account(0).await, &[(&bench.sku("CUP", 500, 9).await, 1)]);
    new_order["payment_provider"] = "manual_1".into();

    let mut requests = vec![
        post(METHODS, json!({"label": "Cheque"})),
        post("/api/v2/apps", json!({"name": "Pay", "url": "https://localhost", "capabilities": ["PAYMENTS"]})),
        post("/api/v2/api-keys", json!({"name": "Bridge", "permissions": ["payments:confirm"]})),
        post("/api/v2/orders", new_order.clone()),
        post("/api/v2/orders/manual", json!({"order": new_order})),
        post(&format!("/api/v2/orders/{}/confirm-payment", sale.order_no), json!({"provider": "manual_1"})),
    ];
    for method in ["paypal", "app_1", "manual_1"] {
        requests.push(sale.request(json!({"provider": method})));
        requests.push(patch("/api/v2/config/checkout", 1, json!({"payment_methods": [method]})));
    }
    for request in requests {
        bench.write(request).await.problem(503, "UPGRADING");
    }
}
