//! The own fields of an order, as its different readers see them.

use agora_api_base::response::schema::merge;

use super::*;
use crate::tests::rules::create;

#[tokio::test(flavor = "multi_thread")]
async fn papers_have_local_dates_and_support_sees_only_choices() {
    let (bench, tea) = open_shop().await;
    let seller = json!({"enabled": true, "issue_when": "SHIPPED", "seller_name": "Tee", "seller_address": "Weg 1"});
    let invoices = ask(Method::PUT, "/api/v2/config/invoices").json(&seller);
    for settings in [invoices, change("/api/v2/settings", json!({"language": "de"}))] {
        bench.write(settings.header("if-match", "*")).await.expect(200);
    }
    for field in [
        json!({"on": "order", "key": "door", "type": "text"}),
        json!({"on": "line", "key": "born", "type": "date"}),
        json!({"on": "line", "key": "engraving", "type": "text"}),
        json!({"on": "line", "key": "wood", "type": "choice", "choices": ["Walnut"]}),
    ] {
        create(&bench, "/api/v2/fields", merge([field, json!({"label": "Own", "access": "BUYER"})])).await;
    }

    let values = json!({"born": "1964-02-29", "engraving": "1999-12-31", "wood": "Walnut"});
    let item = json!({"sku_id": tea, "quantity": 1, "fields": values});
    let guest = Shopper::guest(&bench).await;
    guest.send(post(&format!("{}/lines", guest.cart), item.clone())).await.expect(200);

    let buyer = bench.account(10_000).await;
    let purchase = json!({"user_id": buyer, "items": [item], "address": address(), "fields": {"door": "Sesame"}});
    let order = text(&bench.write(post("/api/v2/orders", purchase)).await.expect(201)["order_no"]);
    bench.write(post(&format!("/api/v2/orders/{order}/pay"), json!({"provider": "balance"}))).await.expect(200);
    let invoice = text(&bench.write(post("/api/v2/invoices", json!({"order_no": order}))).await.json()["id"]);

    let content = async |request: Ask| String::from_utf8_lossy(&bench.send(request).await.body).into_owned();
    for path in [
        format!("/api/v2/invoices/{invoice}/pdf"),
        format!("/api/v2/shipments/pending/packing-slips?order_nos={order}&language=de"),
        format!("/api/v2/shipments/pending/picking-list?order_nos={order}&language=de"),
    ] {
        let paper = content(get(&path)).await;
        assert!(paper.contains("29.02.1964") && paper.contains("1999-12-31"), "{path}: {paper}");
    }

    let (_, password) = bench.staff("sam@example.com", "SUPPORT").await;
    let (token, _) = bench.sign_in("sam@example.com", &password).await;
    for (request, expected) in [
        (with(get(&format!("/api/v2/orders/{order}")), &token), "Walnut"),
        (with(get(&guest.cart), &token), "Walnut"),
        (with(get("/api/v2/exports/orders?details=1"), &token), "Walnut"),
        (with(get(&format!("/api/v2/invoices/{invoice}")), &token), "TEA"),
        (get("/api/v2/events?types=billing.invoice.issued"), "TEA"),
    ] {
        let shown = content(request).await;
        let reveals = ["Sesame", "1964-02-29", "29.02.1964", "1999-12-31"].iter().any(|value| shown.contains(value));
        assert!(shown.contains(expected) && !reveals, "{shown}");
    }
}
