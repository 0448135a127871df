//! After-sales cases over HTTP.

mod access;
mod amounts;
mod approvals;
mod apps;
mod exchanges;
mod losses;
mod previews;
mod requests;
mod reversals;
mod review;
mod thresholds;
mod transitions;
mod vouchers;

use agora_api_base::response::schema::merge;
use futures_util::future::join_all;

use super::{
    rules::{check_fields, check_invalid},
    sign_in::with,
    *,
};

const CASES: &str = "/api/v2/aftersales";

/// An order of two units, from a stock of 10.
#[derive(Clone)]
struct Bought<'a> {
    bench: &'a Bench,
    sku: String,
    buyer: String,
    order_no: String,
}

struct Case<'a> {
    bench: &'a Bench,
    path: String,
}

impl<'a> Bought<'a> {
    async fn unpaid(bench: &'a Bench, unit_price: i64, mut fields: Value) -> Self {
        let buyer = bench.account(100_000).await;
        let sku = bench.sku(&buyer, unit_price, 10).await;
        (fields["user_id"], fields["items"]) = (json!(buyer), items(&[(&sku, 2)]));
        let order_no = text(&bench.write(post("/api/v2/orders", fields)).await.expect(201)["order_no"]);
        Self { bench, sku, buyer, order_no }
    }

    /// Pays 1,000 for each unit from the wallet.
    async fn shipped(bench: &'a Bench) -> Self {
        let bought = Self::unpaid(bench, 1_000, json!({})).await;
        bought.pay().await;
        bought.ship().await;
        bought
    }

    fn path(&self) -> String {
        format!("/api/v2/orders/{}", self.order_no)
    }

    async fn step(&self, name: &str, body: Value) -> Got {
        self.bench.write(post(&format!("{}/{name}", self.path()), body)).await
    }

    async fn pay(&self) {
        self.step("pay", json!({"provider": "balance"})).await.expect(200);
    }

    async fn ship(&self) {
        self.step("ship", json!({})).await.expect(200);
    }

    async fn status(&self) -> Value {
        self.bench.send(get(&self.path())).await.expect(200)["status"].clone()
    }

    async fn returnable(&self) -> Value {
        self.bench.send(get(&format!("{}/returnable", self.path()))).await.expect(200)
    }

    /// Returns the request for one unit of the first line, with some fields replaced.
    fn request(&self, kind: &str, fields: Value) -> Ask {
        let body = json!({"order_no": self.order_no, "type": kind, "lines": units(1), "reason": "太小了"});
        post(CASES, merge([body, fields]))
    }

    /// Requests a case, and checks that its preview has the same result.
    async fn try_open(&self, kind: &str, fields: Value) -> Got {
        let request = self.request(kind, fields);
        let preview = self.bench.send(Ask { path: format!("{CASES}?dry_run=true"), ..request.clone() }).await.json();
        let got = self.bench.write(request).await;
        for name in ["code", "lines", "amount", "surcharge"] {
            assert_eq!(preview[name], got.json()[name], "{name}: {preview}");
        }
        got
    }

    async fn open(&self, kind: &str, fields: Value) -> Case<'a> {
        Case::of(self.bench, &self.try_open(kind, fields).await.expect(201))
    }

    /// Returns one unit of the first line, and reports the money for it.
    async fn return_one(&self) -> Value {
        self.open("RETURN_REFUND", json!({})).await.walk("approve receive inspect refund").await["amount"].clone()
    }

    async fn refund(&self, mut fields: Value) -> Got {
        fields["order_no"] = json!(self.order_no);
        self.bench.write(post("/api/v2/refunds", fields)).await
    }

    fn replacement(&self, case: &Value) -> Self {
        Self { order_no: text(&case["replacement_order_no"]), ..self.clone() }
    }
}

impl<'a> Case<'a> {
    fn of(bench: &'a Bench, case: &Value) -> Self {
        Self { bench, path: format!("{CASES}/{}", text(&case["id"])) }
    }

    /// Returns a valid request for a step.
    fn request(&self, step: &str) -> Ask {
        let body = match step {
            "reject" | "appeal" => json!({"reason": "See the photos"}),
            "buyer-ship" => json!({"carrier": "顺丰", "tracking_no": "sf １２-34"}),
            "inspect" => json!({"disposition": "GOOD"}),
            "ship-replacement" => json!({"carrier": "manual"}),
            _ => json!({}),
        };
        post(&format!("{}/{step}", self.path), body)
    }

    async fn step(&self, step: &str, body: Value) -> Got {
        self.bench.write(post(&format!("{}/{step}", self.path), body)).await
    }

    /// Takes some steps, and returns the case afterwards.
    async fn walk(&self, steps: &str) -> Value {
        for step in steps.split_whitespace() {
            self.bench.write(self.request(step)).await.expect(200);
        }
        self.read().await
    }

    async fn read(&self) -> Value {
        self.bench.send(get(&self.path)).await.expect(200)
    }

    async fn reaches(&self, status: &str) -> Value {
        self.bench.until(&self.path, |case| case["status"] == status).await
    }
}

fn units(quantity: i64) -> Value {
    json!([{"line_id": 1, "quantity": quantity}])
}

/// Returns one field of every item, separated by spaces.
fn words(list: &Value, field: &str) -> String {
    list.as_array().unwrap().iter().map(|item| text(&item[field])).collect::<Vec<_>>().join(" ")
}

/// Returns a step of the first refund of a case.
fn refund_step(case: &Value, step: &str) -> Ask {
    post(&format!("/api/v2/refunds/{}/{step}", text(&case["refunds"][0]["id"])), json!({}))
}

async fn configure(bench: &Bench, page: &str, settings: Value) {
    let change = ask(Method::PATCH, &format!("/api/v2/config/{page}")).json(&settings);
    bench.write(change.header("if-match", "*")).await.expect(200);
}

/// Changes the only document in a list, such as `promotions`.
async fn change_only_rule(bench: &Bench, list: &str, changes: Value) {
    let id = text(&bench.send(get(&format!("/api/v2/{list}"))).await.expect(200)["data"][0]["id"]);
    let change = ask(Method::PATCH, &format!("/api/v2/{list}/{id}")).json(&changes);
    bench.write(change.header("if-match", "*")).await.expect(200);
}

async fn key_with(bench: &Bench, permissions: &[&str]) -> String {
    let body = json!({"name": "colleague", "permissions": permissions});
    text(&bench.write(post("/api/v2/api-keys", body)).await.expect(201)["secret"])
}
