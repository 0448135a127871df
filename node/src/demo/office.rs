//! The paperwork of the demo shop: invoices, a credit note, a request for a 发票, an order by telephone, and an erasure.

use agora_client::Client;
use anyhow::Context;
use serde_json::json;

use super::{
    NAME,
    sales::{address, take_steps},
};

/// Codes of a SKU without tax and one with.
const SKUS: [&str; 2] = ["DAY-1", "BOW-1"];
/// Position of the customer that is a company.
const TEAHOUSE: usize = 9;

/// `skus` has codes and ids. Invoices are issued by hand, because a visitor's test payment would get none anyway.
pub async fn create(client: &Client, customers: &[String], skus: &[(String, String)]) -> anyhow::Result<()> {
    let settings = json!({
        "enabled": true, "issue_when": "MANUAL", "collects_fapiao": true, "seller_name": NAME,
        "tax_no": "DEMO-0000", "exemption_note": "The demo shop charges no tax on this amount.",
        "seller_address": "1 Example Road\n310000 Hangzhou", "footer": "An example from a demo shop. Nothing is owed.",
    });
    client.put("/api/v2/config/invoices", "demo-invoices", &settings).await?;
    let mut items = Vec::new();
    for wanted in SKUS {
        let (_, sku) = skus.iter().find(|(code, _)| code == wanted).context("a SKU is missing")?;
        items.push(json!({"sku_id": sku, "quantity": 2}));
    }
    let order_of = |at: usize| json!({"user_id": customers[at], "items": items, "address": address(at)});
    let fapiao = json!({"holder": "COMPANY", "title": "示例茶馆有限公司", "tax_no": "91350100M000100Y43"});
    for (at, billing) in [
        (8, json!({"company": "Example Office Ltd"})),
        (2, json!({"fapiao": {"holder": "PERSON", "title": "李四"}})),
        (TEAHOUSE, json!({"company": "Demo Teahouse Ltd", "fapiao": fapiao})),
    ] {
        let (key, mut order) = (format!("demo-invoiced-{at}"), order_of(at));
        order["address"]["company"] = billing["company"].clone();
        order["billing"] = billing;
        let placed = client.post("/api/v2/orders", &key, &order).await?;
        take_steps(client, &key, &placed.id()?, 2_000 + at, &["pay", "ship"]).await?;
        let order_no = &placed.body["order_no"];
        client.post("/api/v2/invoices", &format!("{key}-invoice"), &json!({"order_no": order_no})).await?;
        if at == TEAHOUSE {
            let lines = [json!({"line_id": 2, "quantity": 1})];
            let refund = json!({"order_no": order_no, "lines": lines, "reason": "One bowl was chipped"});
            client.post("/api/v2/refunds", &format!("{key}-refund"), &refund).await?;
        }
    }
    let discount = json!({"off_bps": 1_000, "reason": "Agreed by telephone"});
    let manual = json!({"order": order_of(TEAHOUSE), "discount": discount, "time_to_pay": "7d"});
    client.post("/api/v2/orders/manual", "demo-manual-order", &manual).await?;
    let note = json!({"text": "Orders by telephone, and needs a fapiao each time. Deliver before 11:00."});
    client.post(&format!("/api/v2/customers/{}/notes", customers[TEAHOUSE]), "demo-customer-note", &note).await?;
    let embassy = json!({"name": "Embassy canteen", "email": "embassy@example.com"});
    let embassy = client.post("/api/v2/customers", "demo-exempt-customer", &embassy).await?.id()?;
    let exempt = json!({"tax_exemptions": [{"place": "CN", "certificate": "Diplomatic note 17"}]});
    client.patch(&format!("/api/v2/customers/{embassy}"), "demo-exemption", "*", &exempt).await?.success()?;
    let former = json!({"name": "Former customer", "email": "former@example.com"});
    let former = client.post("/api/v2/customers", "demo-former-customer", &former).await?.id()?;
    client.post(&format!("/api/v2/customers/{former}/erase"), "demo-erasure", &json!({})).await?;

    let statement = json!({"name": "Guest buyer", "order_no": "The teapot of last week", "email": "guest@example.com"});
    client.post("/api/v2/revocations", "demo-revocation", &statement).await?;
    Ok(())
}
