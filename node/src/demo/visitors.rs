//! Today's visitors of the demo shop, and their carts.

use agora_client::Client;
use http::Method;
use serde_json::json;

use super::{DEADLINE, past_orders::name_of, sales::address_of};
use crate::{config::Address, terminal::output::list};

const VISITORS: usize = 60;
/// Number of visitors who look at a second page.
const CURIOUS: usize = 40;
/// Only the first one is checked out.
const CARTS: usize = 4;

/// All go to the first node. The others learn of them within a quarter of an hour.
pub async fn visit(endpoints: &[Address]) -> anyhow::Result<()> {
    let mut client = Client::new(endpoints.to_vec(), None, DEADLINE)?;
    for visitor in (0..VISITORS).chain(0..CURIOUS) {
        client.set_user_agent(format!("Mozilla/5.0 (demo visitor {visitor})"));
        // A refusal is no error: the configuration may allow fewer page views.
        client.send(Method::POST, "/api/v2/visits", None, None).await?;
    }
    Ok(())
}

/// `buyers` has the ids of the former shop's customers, and `goods` those of SKUs with enough stock.
pub async fn fill_carts(client: &Client, buyers: &[String], goods: &[&str]) -> anyhow::Result<()> {
    for (at, (buyer, sku)) in buyers.iter().zip(goods.iter().cycle()).take(CARTS).enumerate() {
        // `POST /carts` ignores its key, so an interrupted start would open a second cart after the checkout.
        if !list(&client.get(&format!("/api/v2/orders?user_id={buyer}")).await?.body, "data").is_empty() {
            continue;
        }
        let key = |step| format!("demo-cart-{at}-{step}");
        let cart = client.post("/api/v2/carts", &key("create"), &json!({"user_id": buyer})).await?.id()?;
        let path = format!("/api/v2/carts/{cart}");
        client.put(&format!("{path}/lines/{sku}"), &key("line"), &json!({"quantity": 2})).await?;
        if at == 0 {
            let choices = json!({"coupon_codes": ["WELCOME"], "destination": {"country": "CN"}});
            let cart = client.patch(&path, &key("coupon"), "*", &choices).await?.success()?;
            let (address, method) =
                (address_of(&name_of(at), 40), &cart.body["shipping_methods"][0]["shipping_method_id"]);
            let checkout = json!({"address": address, "shipping_method_id": method, "payment_provider": "mock"});
            let order = client.post(&format!("{path}/checkout"), &key("checkout"), &checkout).await?.id()?;
            client.post(&format!("/api/v2/orders/{order}/pay"), &key("pay"), &json!({"provider": "mock"})).await?;
        }
    }
    Ok(())
}
