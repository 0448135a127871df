//! Refunds: their requests and their approval, and in `payouts` their way to the buyer.

mod payouts;
mod requests;

use super::*;

const REFUNDS: &str = "/api/v2/refunds";

/// An order of two units, from a stock of 10.
struct Sold<'a> {
    bench: &'a Bench,
    sku: String,
    buyer: String,
    order_no: String,
}

impl<'a> Sold<'a> {
    async fn unpaid(bench: &'a Bench, unit_price: i64, coupon_codes: &[&str]) -> Self {
        let buyer = bench.account(10_000).await;
        let sku = bench.sku(&buyer, unit_price, 10).await;
        let body = json!({"user_id": buyer, "items": items(&[(&sku, 2)]), "coupon_codes": coupon_codes});
        let order_no = text(&bench.write(post("/api/v2/orders", body)).await.expect(201)["order_no"]);
        Self { bench, sku, buyer, order_no }
    }

    /// Pays 1,000 for each unit.
    async fn from_wallet(bench: &'a Bench) -> Self {
        let sold = Self::unpaid(bench, 1_000, &[]).await;
        sold.step("pay", json!({"provider": "balance"})).await.expect(200);
        sold
    }

    fn path(&self) -> String {
        format!("/api/v2/orders/{}", self.order_no)
    }

    async fn step(&self, name: &str, body: Value) -> Got {
        self.bench.write(post(&format!("{}/{name}", self.path()), body)).await
    }

    async fn status(&self) -> String {
        let order = self.bench.send(get(&self.path())).await.expect(200);
        format!("{} {}", text(&order["status"]), text(&order["refund_status"]))
    }

    fn request(&self, query: &str, mut fields: Value) -> Ask {
        fields["order_no"] = json!(self.order_no);
        post(&format!("{REFUNDS}{query}"), fields)
    }

    async fn refund(&self, fields: Value) -> Got {
        self.bench.write(self.request("", fields)).await
    }

    /// Makes a refund, and checks that its preview has the same figures.
    async fn previewed(&self, fields: Value) -> Value {
        let preview = self.bench.send(self.request("?dry_run=true", fields.clone())).await.expect(201);
        let refund = self.refund(fields).await.expect(201);
        assert!(preview["dry_run"] == true && preview["id"].is_null(), "{preview}");
        for name in ["status", "amount", "tax", "lines", "shipping", "withheld", "left", "coupons_returned"] {
            assert_eq!(preview[name], refund[name], "{name}");
        }
        refund
    }
}

fn units(quantity: i64) -> Value {
    json!({"lines": [{"line_id": 1, "quantity": quantity}]})
}

fn path_of(refund: &Value) -> String {
    format!("{REFUNDS}/{}", text(&refund["id"]))
}

fn action(refund: &Value, name: &str) -> Ask {
    post(&format!("{}/{name}", path_of(refund)), json!({}))
}
