//! What a merchant expects of promotions: their `prices`, their `refunds`, and the `tax` after them.

mod additions;
mod app_rates;
mod edits;
mod exchanges;
mod later_settings;
mod postcodes;
mod prices;
mod refunds;
mod tax;
mod tax_cases;
mod tax_policy;

use agora_api_base::response::schema::merge;

use super::{
    rules::{check_invalid, create},
    *,
};

type Items<'a> = &'a [(&'a str, u64)];

/// A shop with one buyer, whose wallet pays for everything.
struct Merchant {
    bench: Bench,
    buyer: String,
}

impl Merchant {
    async fn start() -> Self {
        let bench = Bench::start().await;
        Self { buyer: bench.account(10_000_000).await, bench }
    }

    /// Returns a SKU with 100 units.
    async fn sku(&self, code: &str, price: i64) -> String {
        self.bench.sku(code, price, 100).await
    }

    async fn product(&self, code: &str, price: i64, weight_g: u32, tax_class: &str) -> String {
        let variant = json!({"code": code, "price": money(price), "on_hand": 100, "weight_g": weight_g});
        let product = json!({"title": code, "status": "ACTIVE", "tax_class": tax_class, "variants": [variant]});
        text(&self.bench.write(post("/api/v2/products", product)).await.expect(201)["variants"][0]["sku_id"])
    }

    /// Creates a promotion, by default with the code `OFFER`. Returns its path.
    async fn promotion(&self, fields: Value) -> String {
        create(&self.bench, "/api/v2/promotions", merge([json!({"code": "OFFER"}), fields])).await.0
    }

    /// Creates the public code `CODE`, which a full refund returns.
    async fn coupon(&self, fields: Value) {
        let promotion = merge([json!({"code": "CODE", "needs_coupon": true}), fields]);
        let (_, id) = create(&self.bench, "/api/v2/promotions", promotion).await;
        let batch = json!({"code": "CODE", "promotion_id": id, "public": true, "return_on_refund": true});
        create(&self.bench, "/api/v2/coupons/batches", batch).await;
    }

    /// Creates a shipping method, and returns the fields of an order that chooses it.
    async fn shipping(&self, template: Value) -> Value {
        let template = merge([json!({"code": "POST", "by": "WEIGHT"}), template]);
        let (_, id) = create(&self.bench, "/api/v2/shipping-templates", template).await;
        let (_, id) = create(&self.bench, "/api/v2/shipping-methods", json!({"code": "POST", "template_id": id})).await;
        json!({"shipping_method_id": id})
    }

    async fn change(&self, method: Method, path: &str, body: Value) -> Got {
        self.bench.write(ask(method, path).json(&body).header("if-match", "*")).await
    }

    async fn read(&self, path: &str) -> Value {
        self.bench.send(get(path)).await.expect(200)
    }

    async fn quote(&self, lines: Items<'_>, fields: Value) -> Value {
        self.bench.send(post("/api/v2/quotes", merge([order(&self.buyer, lines), fields]))).await.expect(200)
    }

    /// Places and pays an order.
    async fn buy(&self, lines: Items<'_>, fields: Value) -> Value {
        let body = merge([order(&self.buyer, lines), fields]);
        let placed = self.bench.write(post("/api/v2/orders", body)).await.expect(201);
        self.step(&placed, "pay", json!({"provider": "balance"})).await
    }

    async fn step(&self, order: &Value, name: &str, body: Value) -> Value {
        self.bench.write(post(&format!("/api/v2/orders/{}/{name}", text(&order["order_no"])), body)).await.expect(200)
    }

    /// Refunds units of one line. Returns the amount, and what was withheld.
    async fn refund(&self, order: &Value, line_id: u32, quantity: u32) -> (i64, i64) {
        let body = json!({"order_no": order["order_no"], "lines": [{"line_id": line_id, "quantity": quantity}]});
        let refund = self.bench.write(post("/api/v2/refunds", body)).await.expect(201);
        (minor(&refund["amount"]), minor(&refund["withheld"]))
    }
}

fn minor(money: &Value) -> i64 {
    money["amount"].as_i64().unwrap()
}

/// Returns one amount of each line.
fn of_lines(bill: &Value, field: &str) -> Vec<i64> {
    bill["lines"].as_array().unwrap().iter().map(|line| minor(&line[field])).collect()
}

fn with_code() -> Value {
    json!({"coupon_codes": ["CODE"]})
}

/// Returns "buy one, get one free" with the discount on the free units.
fn one_free(fields: Value) -> Value {
    merge([json!({"type": "BUY_X_GET_Y", "buy_quantity": 1, "get_quantity": 1, "allocation": "GET_LINES"}), fields])
}

fn only(sku: &str) -> Value {
    json!({"sku_ids": [sku]})
}
