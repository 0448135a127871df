//! Own fields of the demo's teas and customers.

use agora_client::Client;
use http::Method;
use serde_json::json;

pub async fn create(client: &Client) -> anyhow::Result<()> {
    let definitions = [
        json!({
            "on": "product", "key": "roast", "type": "choice", "label": "Roast", "access": "PUBLIC",
            "choices": ["Light", "Medium"],
            "translations": {"zh-CN": {"label": "焙火", "choices": {"Light": "轻火", "Medium": "中火"}}},
        }),
        json!({"on": "product", "key": "grower", "type": "text", "label": "Grower"}),
        json!({
            "on": "customer", "key": "birthday", "type": "date", "label": "Birthday", "access": "BUYER",
            "translations": {"zh-CN": {"label": "生日"}},
        }),
    ];
    for (number, field) in definitions.iter().enumerate() {
        client.post("/api/v2/fields", &format!("demo-own-field-{number}"), field).await?;
    }

    for (slug, roast) in [("cliff-oolong-medium-roast", "Medium"), ("everyday-oolong-loose", "Light")] {
        let id = client.send(Method::GET, &format!("/api/v2/products/{slug}"), None, None).await?.success()?.id()?;
        let values = json!({"fields": {"roast": roast, "grower": "Lin family"}});
        client
            .patch(&format!("/api/v2/products/{id}"), &format!("demo-roast-{slug}"), "*", &values)
            .await?
            .success()?;
    }
    Ok(())
}
