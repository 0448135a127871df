//! The style sheet, the script and the hosts of the demo shop.

use std::time::Duration;

use agora_client::Client;
use serde_json::json;

use crate::{config::Address, setup::init::random_hex};

const CSS: &str =
    "/* These rules follow those of the theme. */\n::selection {\n  background: #d9e8c4;\n  color: #1c2b12;\n}\n";
const SCRIPT: &str = "for (const type of ['agora:view', 'agora:cart', 'agora:purchase'])\n  \
                      addEventListener(type, event => console.log(type, event.detail));\n";

pub async fn create(client: &Client) -> anyhow::Result<()> {
    client.put("/api/v2/config/css", "demo-css", &json!({"css": CSS})).await?;
    let script = json!({"name": "Example: log of events", "purpose": "ANALYTICS", "source": SCRIPT, "paused": true});
    client.post("/api/v2/scripts", "demo-script", &script).await?;

    // The example shop of the SDK runs there.
    let front_end = json!({"origins": ["http://localhost:3000"]});
    client.put("/api/v2/config/front-end", "demo-front-end", &front_end).await.map(drop)
}

/// To a browser, `localhost` is another host than the storefront's `127.0.0.1`.
pub async fn move_console(node: &Address, shop_key: &str) -> anyhow::Result<()> {
    let client = Client::new(vec![node.clone()], Some(shop_key), Duration::from_secs(60))?;
    let settings = json!({"console_url": format!("http://localhost:{}", node.port())});
    client.put("/api/v2/config/console", &random_hex(16)?, &settings).await.map(drop)
}
