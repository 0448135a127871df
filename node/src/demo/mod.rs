//! The tea shop that `agora dev` begins with, so that there is something to see and to order.
//!
//! It is created through the public API under fixed idempotency keys, and the created ids are stored
//! in a file next to the data. A restart therefore creates nothing twice: while the keys are valid
//! they return the same result, and after that the file is used.

mod goods;
mod locations;
pub mod more;
mod parcels;
mod past_orders;
mod payments;
mod rules;
mod sales;

use std::{
    fs::{self, OpenOptions},
    io::Write,
    os::unix::fs::OpenOptionsExt,
    path::Path,
    time::Duration,
};

use agora_load::client::Client;
use anyhow::Context;
use http::Method;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::{config::Address, init};

const CURRENCY: &str = "CNY";
const NOTE: &str = "demo.json";
/// Name of the shop.
const NAME: &str = "Three Hills Tea";
/// E-mail address of the owner.
const OWNER: &str = "owner@example.com";
/// Number of orders that a new shop has.
const ORDERS: usize = 150;
/// Codes of the SKUs that are kept at all locations and shipped in tracked parcels.
const PLENTIFUL: [&str; 3] = ["BLK-2", "ROC-1", "DAY-1"];
/// Time limit of each request, including retries.
const DEADLINE: Duration = Duration::from_secs(30);

/// How to sign in to the console.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DemoOwner {
    pub email: String,
    pub password: String,
}

/// The created account and SKUs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Demo {
    /// Id of a customer with money in the wallet.
    pub account: String,
    /// Code and id of each SKU.
    pub skus: Vec<(String, String)>,
    /// `None` in a directory of a release without a console.
    #[serde(default)]
    pub owner: Option<DemoOwner>,
}

/// Creates the shop, or reads the ids that an earlier run stored in `dir`.
pub async fn load(dir: &Path, endpoints: Vec<Address>, shop_key: &str) -> anyhow::Result<Demo> {
    let note = dir.join(NOTE);
    let client = Client::new(endpoints.clone(), Some(shop_key), DEADLINE)?;
    let mut demo: Demo = match fs::read_to_string(&note) {
        Ok(text) => serde_json::from_str(&text)
            .with_context(|| format!("cannot parse {}; delete it to create the demo shop again", note.display()))?,
        Err(_) => create(&client, &endpoints, shop_key).await.context("cannot create the demo shop")?,
    };
    if demo.owner.is_none() {
        demo.owner = Some(create_owner(&client).await.context("cannot create the owner of the demo shop")?);
        // It contains a password.
        let file = OpenOptions::new().write(true).create(true).truncate(true).mode(0o600).open(&note);
        file.and_then(|mut file| file.write_all(serde_json::to_string_pretty(&demo)?.as_bytes()))
            .with_context(|| format!("cannot write {}", note.display()))?;
    }
    set_public_url(&client, &endpoints).await.context("cannot set the address of the demo shop")?;
    Ok(demo)
}

/// Makes the links in messages lead to the first node, unless the shop has an address.
async fn set_public_url(client: &Client, endpoints: &[Address]) -> anyhow::Result<()> {
    let settings = client.send(Method::GET, "/api/v2/settings", None, None).await?.success()?;
    if let Some(first) = endpoints.first().filter(|_| settings.body["public_url"].is_null()) {
        let key = format!("demo-address-{}", init::random_hex(8)?);
        client
            .patch("/api/v2/settings", &key, "*", &json!({"public_url": format!("http://{first}")}))
            .await?
            .success()?;
    }
    Ok(())
}

async fn create(client: &Client, endpoints: &[Address], shop_key: &str) -> anyhow::Result<Demo> {
    let settings = json!({ "name": NAME, "further_languages": ["en", "de", "fr", "es", "ja"] });
    client.patch("/api/v2/settings", "demo-name", "*", &settings).await?.success()?;
    // Before the first order, so that it has nothing to send until it is paused.
    create_webhook(client).await?;
    rules::configure(client).await?;
    let categories = goods::create_categories(client).await?;
    let skus = goods::create(client, &categories).await?;
    rules::create_promotions(client, &categories).await?;
    let customers = sales::create_customers(client).await?;
    past_orders::create(client, &customers).await?;
    let clients = sales::clients(endpoints, shop_key)?;
    sales::sell(clients, &customers, &skus, ORDERS).await?;
    // Only the orders from here on have messages.
    create_mail_channel(client).await?;
    payments::pay_and_refund(client, &customers, &skus).await?;
    let plentiful = skus.iter().filter(|(code, _)| PLENTIFUL.contains(&code.as_str()));
    let plentiful: Vec<&str> = plentiful.map(|(_, id)| id.as_str()).collect();
    locations::create(client, &plentiful).await?;
    parcels::ship_and_return(client, &customers, &plentiful).await?;
    parcels::correct_order(client, &customers, &plentiful).await?;
    // Created last, so that the orders above leave its units to visitors.
    rules::create_flash_sale(client, &skus).await?;
    set_public_url(client, endpoints).await?;
    goods::request_sold_out(client, &skus).await?;
    let account = customers.into_iter().next().context("there are no customers")?;
    payments::request_credit(client, &account).await?;
    Ok(Demo { account, skus, owner: None })
}

/// Creates a paused webhook. No server can have a name that ends in `.invalid`.
async fn create_webhook(client: &Client) -> anyhow::Result<()> {
    let body = json!({"name": "Example: ERP", "url": "https://erp.invalid/agora", "types": ["order.*"]});
    let made = client.send(Method::POST, "/api/v2/webhooks", Some("demo-webhook"), Some(&body)).await?.success()?;
    let id = made.body["id"].as_str().context("the response contains no id")?;
    let path = format!("/api/v2/webhooks/{id}");
    client.patch(&path, "demo-webhook-pause", "*", &json!({"status": "PAUSED"})).await?.success()?;
    Ok(())
}

/// Lets the console show the e-mails that the shop would send.
async fn create_mail_channel(client: &Client) -> anyhow::Result<()> {
    let body = json!({"service": "PREVIEW", "name": "Preview of e-mails", "staff_recipients": [OWNER]});
    // A refusal is no error: an earlier release's configuration lacks `preview`, and a shop whose note
    // was deleted has its channel.
    client.send(Method::POST, "/api/v2/notification-channels", Some("demo-mail"), Some(&body)).await?;
    Ok(())
}

async fn create_owner(client: &Client) -> anyhow::Result<DemoOwner> {
    let body = json!({"email": OWNER, "name": "Demo owner", "role": "OWNER"});
    let mut created = client.send(Method::POST, "/api/v2/staff", Some("demo-owner"), Some(&body)).await?;
    // The note with the password was deleted.
    if let Some(id) = created.body["details"]["existing_id"].as_str() {
        let path = format!("/api/v2/staff/{id}/reset-password");
        let key = format!("demo-password-{}", init::random_hex(8)?);
        created = client.send(Method::POST, &path, Some(&key), Some(&json!({}))).await?;
    }
    let created = created.success()?;
    let password = created.body["password"].as_str().context("the response contains no password")?;
    Ok(DemoOwner { email: OWNER.to_owned(), password: password.to_owned() })
}
