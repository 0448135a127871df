//! Own fields of the demo's teas and customers, and an engraving for its kettle.

use agora_client::Client;
use http::Method;
use serde_json::json;

use super::CURRENCY;

pub async fn create(client: &Client) -> anyhow::Result<()> {
    let definitions = [
        json!({
            "on": "product", "key": "roast", "type": "choice", "label": "Roast", "access": "PUBLIC",
            "choices": ["Light", "Medium"],
            "translations": {"zh-CN": {"label": "焙火", "choices": {"Light": "轻火", "Medium": "中火"}}},
        }),
        json!({
            "on": "product", "key": "altitude_m", "type": "integer", "label": "Altitude (m)", "access": "PUBLIC",
            "translations": {"zh-CN": {"label": "海拔（米）"}},
        }),
        json!({"on": "product", "key": "grower", "type": "text", "label": "Grower"}),
        json!({
            "on": "customer", "key": "birthday", "type": "date", "label": "Birthday", "access": "BUYER",
            "translations": {"zh-CN": {"label": "生日"}},
        }),
        json!({"on": "product", "key": "engravable", "type": "boolean", "label": "Can be engraved"}),
        json!({
            "on": "line", "key": "lid_text", "type": "text", "max": 20, "label": "Engraving on the lid", "access": "BUYER",
            "condition": "line.product.fields.engravable", "surcharge": {CURRENCY: "2000 + 100 * (value|length)"},
            "personalises": true, "translations": {"zh-CN": {"label": "壶盖刻字"}},
        }),
    ];
    for (number, field) in definitions.iter().enumerate() {
        client.post("/api/v2/fields", &format!("demo-own-field-{number}"), field).await?;
    }

    for (slug, roast, altitude_m) in
        [("cliff-oolong-medium-roast", "Medium", 650), ("everyday-oolong-loose", "Light", 900)]
    {
        let id = client.send(Method::GET, &format!("/api/v2/products/{slug}"), None, None).await?.success()?.id()?;
        let values = json!({"fields": {"roast": roast, "altitude_m": altitude_m, "grower": "Lin family"}});
        client
            .patch(&format!("/api/v2/products/{id}"), &format!("demo-roast-{slug}"), "*", &values)
            .await?
            .success()?;
    }

    let id = client.send(Method::GET, "/api/v2/products/cast-iron-kettle", None, None).await?.success()?.id()?;
    let values = json!({"fields": {"engravable": true}});
    client.patch(&format!("/api/v2/products/{id}"), "demo-engravable", "*", &values).await?.success()?;
    Ok(())
}
