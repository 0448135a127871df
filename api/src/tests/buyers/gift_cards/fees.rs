//! Promise: the surcharge of a field becomes the value of a card, and its fee is taxed revenue.

use super::*;

impl CardShop {
    /// Returns the id of a field of lines that buyers tick.
    async fn add_option(&self, key: &str, price: Value) -> String {
        let field = json!({"on": "line", "key": key, "type": "boolean", "label": key, "access": "BUYER"});
        text(&self.post("fields", merge([field, price])).await.expect(201)["id"])
    }

    async fn place_items(&self, items: Value) -> Value {
        self.post("orders", json!({"user_id": self.buyer, "items": items})).await.expect(201)
    }

    fn printed_cards(&self, quantity: u32) -> Value {
        json!({"sku_id": self.card, "quantity": quantity, "fields": {"printed": true}})
    }
}

fn sold(bill: &Value) -> Vec<String> {
    let lines = bill["lines"].as_array().unwrap().iter();
    lines.map(|line| format!("{} {}", line["quantity"], text(&line["sku_code"]))).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_fee_is_a_taxed_line_and_a_surcharge_is_value() {
    let shop = CardShop::open().await;
    shop.set(Method::PUT, "config/tax", json!({"classes": [{"code": "standard", "rates": [{"rate_ppm": 200_000}]}]}))
        .await;
    shop.add_option("printed", json!({"fee_sku_id": shop.bench.sku("PRINT", 300, 10).await})).await;
    shop.add_option("more", json!({"surcharge": {"CNY": "1000"}})).await;
    let fields = json!({"printed": true, "more": true});

    let quoted = shop.post("quotes/line", json!({"sku_id": shop.card, "fields": fields})).await.expect(200);
    assert_eq!(quoted["surcharge"], money(1_300));
    let guest = Shopper::guest(&shop.bench).await;
    let cart = guest.send(post(&format!("{}/lines", guest.cart), shop.printed_cards(1))).await.expect(200);
    assert_eq!(sold(&cart["quote"]), ["1 CARD", "1 PRINT"]);
    assert_eq!(guest.check_out(as_guest()).await.expect(201)["totals"]["grand_total"], money(5_300));

    let export = shop.bench.send(get("/api/v2/exports/products?complete=1")).await.body.to_vec();
    let other = Bench::start().await;
    let problems = other.problems(&other.import("?currency=CNY", export).await).await;
    assert!(json!(problems).to_string().contains("its fee is a SKU of the other shop"), "{problems:?}");

    let order = shop.place_items(json!([{"sku_id": shop.card, "quantity": 2, "fields": fields}])).await;
    assert_eq!(sold(&order), ["2 CARD", "2 PRINT"]);
    let number = text(&order["order_no"]);
    shop.pay(&number).await;
    assert_eq!(shop.balance(&shop.codes(&number).await[0]).await, 6_000);
    assert_eq!(shop.bench.books().await, json!({"gift_cards": -12_000, "sales_revenue": -500, "tax_payable": -100}));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_edit_neither_doubles_a_fee_nor_adds_one_to_earlier_units() {
    let shop = CardShop::open().await;
    let fee = shop.bench.sku("PRINT", 300, 10).await;
    let field = shop.add_option("printed", json!({})).await;
    let earlier = shop.place_items(json!([shop.printed_cards(1)])).await;
    shop.set(Method::PATCH, &format!("fields/{field}"), json!({"fee_sku_id": fee})).await;
    let later = shop.place_items(json!([shop.printed_cards(1)])).await;

    for (order, items, expected) in [
        (&earlier, json!([shop.printed_cards(2)]), ["2 CARD", "1 PRINT"]),
        (&later, json!([shop.printed_cards(2), {"sku_id": fee, "quantity": 1}]), ["2 CARD", "2 PRINT"]),
        (&later, json!([shop.printed_cards(1)]), ["1 CARD", "1 PRINT"]),
    ] {
        let path = format!("orders/{}/lines:edit", text(&order["order_no"]));
        assert_eq!(sold(&shop.post(&path, json!({"items": items})).await.expect(200)), expected);
    }

    let plain = shop.place(0, 1).await;
    let correction = json!({"line_id": 1, "fields": {"printed": true}});
    let problem = shop.post(&format!("orders/{plain}/fields"), correction).await.problem(409, "FIELD_INVALID");
    assert_eq!(problem["details"]["surcharge"], money(300));

    shop.set(Method::PATCH, &format!("skus/{fee}"), json!({"sellable": false})).await;
    let quoted = shop.post("quotes/line", json!({"sku_id": shop.card})).await.expect(200);
    assert_eq!(quoted["asked_fields"], json!([]));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_fee_of_an_added_item_counts_towards_the_shipping_of_the_parcel() {
    let shop = CardShop::open().await;
    shop.add_option("printed", json!({"fee_sku_id": shop.bench.sku("PRINT", 300, 10).await})).await;
    let zones = json!([{"regions": ["*"], "first_fee_minor": 500, "step": 1, "step_fee_minor": 100}]);
    let template = shop.post("shipping-templates", json!({"code": "POST", "by": "QUANTITY", "zones": zones})).await;
    let method = json!({"code": "POST", "template_id": template.expect(201)["id"]});
    let method = shop.post("shipping-methods", method).await.expect(201)["id"].take();
    let first = merge([order(&shop.buyer, &[(&shop.tea, 1)]), json!({"shipping_method_id": method})]);
    let number = text(&shop.post("orders", first).await.expect(201)["order_no"]);
    shop.pay(&number).await;

    let items = json!({"items": [{"sku_id": shop.tea, "quantity": 1, "fields": {"printed": true}}]});
    let added = shop.post(&format!("orders/{number}/lines:add"), items).await.expect(201);
    assert_eq!(added["totals"]["shipping"], money(200));
}
