//! The tea shop that `agora dev` begins with, so that there is something to see and to order.
//!
//! It is created through the public API under fixed idempotency keys, and the created ids are stored
//! in a file next to the data. A restart therefore creates nothing twice: while the keys are valid
//! they return the same result, and after that the file is used.

mod agents;
pub mod alerts;
mod automations;
pub mod backups;
mod fields;
mod gift_cards;
mod goods;
mod locations;
mod look;
pub mod maintenance;
mod marketing;
pub mod more;
mod office;
mod parcels;
mod past_orders;
mod payments;
mod reviews;
mod rules;
mod sales;
mod undo;
mod visitors;
pub mod web;

use std::{
    collections::BTreeMap,
    fs::{self, OpenOptions},
    io::Write,
    os::unix::fs::OpenOptionsExt,
    path::Path,
    time::Duration,
};

use agora_client::Client;
use anyhow::Context;
use futures_util::future::{try_join, try_join3};
use http::Method;
use serde::{Deserialize, Serialize};
use serde_json::json;

use self::goods::DemoGoods;
use crate::{config::Address, setup::init};

const CURRENCY: &str = "CNY";
const NOTE: &str = "demo.json";
/// Name of the shop.
const NAME: &str = "Three Hills Tea";
/// E-mail address of the owner.
const OWNER: &str = "owner@example.com";
/// Number of orders that a new shop places for its customers without agents. With more, today would dwarf the
/// history in every chart.
const ORDERS: usize = 20;
/// Codes of the SKUs that are kept at all locations and shipped in tracked parcels.
const PLENTIFUL: [&str; 3] = ["BLK-2", "ROC-1", "DAY-1"];
/// Time limit of each request, including retries.
const DEADLINE: Duration = Duration::from_secs(30);

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DemoSignIn {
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
    pub owner: Option<DemoSignIn>,
    /// `None` in a directory of a release without agents.
    #[serde(default)]
    pub agent: Option<DemoSignIn>,
}

/// Creates the shop, or reads the ids that an earlier run stored in `dir`.
pub async fn load(dir: &Path, endpoints: Vec<Address>, shop_key: &str) -> anyhow::Result<Demo> {
    let note = dir.join(NOTE);
    // A busy machine scales a picture slowly, and the next node would begin again.
    let client = Client::new(endpoints.clone(), Some(shop_key), DEADLINE)?.patient();
    let mut demo: Demo = match fs::read_to_string(&note) {
        Ok(text) => serde_json::from_str(&text)
            .with_context(|| format!("cannot parse {}; delete it to create the demo shop again", note.display()))?,
        Err(_) => create(&client, &endpoints, shop_key).await.context("cannot create the demo shop")?,
    };
    if demo.owner.is_none() {
        demo.owner = Some(create_owner(&client).await.context("cannot create the owner of the demo shop")?);
        // It contains passwords.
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
    let languages = ["en", "de", "fr", "es", "ja", "zh-TW", "it", "pt-PT", "nl", "pl", "ko"];
    let settings = json!({ "name": NAME, "further_languages": languages });
    client.patch("/api/v2/settings", "demo-name", "*", &settings).await?.success()?;
    client.patch("/api/v2/config/order-numbers", "demo-prefix", "*", &json!({"prefix": "TEA"})).await?.success()?;
    // The protections would refuse what programs, tests and benchmarks do with a demo, such as many orders of
    // guests at one address.
    client.post("/api/v2/setup/defaults", "demo-defaults", &json!({"take": []})).await?;
    // It is not offered, because the demo's own texts would count as untranslated.
    let british = serde_json::from_str(include_str!("en-GB.json"))?;
    client.put("/api/v2/languages/en-GB", "demo-language", &british).await?;
    // Before the first order, so that it has nothing to send until it is paused.
    create_webhook(client).await?;
    let stocking = async {
        rules::configure(client).await?;
        let categories = goods::create_categories(client).await?;
        let goods = goods::create(client, &categories).await?;
        rules::create_promotions(client, &categories).await?;
        anyhow::Ok((categories, goods))
    };
    let many = sales::clients(endpoints, shop_key, past_orders::CLIENTS)?;
    let ((categories, goods), buyers) = Box::pin(try_join(stocking, past_orders::create_buyers(&many))).await?;
    let customers = sales::create_customers(client, ORDERS).await?;
    let history = past_orders::create(&many, &buyers, &customers);
    let today = create_today(client, endpoints, shop_key, &categories, &goods, &customers, &buyers.ids);
    let ((), (), agent) = Box::pin(try_join3(history, visitors::visit(endpoints), today)).await?;
    marketing::confirm_subscribers(client).await?;
    // Created last, so that no event waits for it.
    create_sink(client).await?;
    let account = customers.into_iter().next().context("there are no customers")?;
    payments::request_credit(client, &account).await?;
    client.post("/api/v2/ledger/checks", "demo-books", &json!({})).await?;
    Ok(Demo { account, skus: goods.skus, owner: None, agent: Some(agent) })
}

/// Creates today's orders and all that follows from them. Returns the sign-in of an agent.
async fn create_today(
    client: &Client,
    endpoints: &[Address],
    shop_key: &str,
    categories: &BTreeMap<&str, String>,
    DemoGoods { skus, translations }: &DemoGoods,
    customers: &[String],
    former_buyers: &[String],
) -> anyhow::Result<DemoSignIn> {
    let clients = sales::clients(endpoints, shop_key, sales::CLIENTS)?;
    let plentiful = skus.iter().filter(|(code, _)| PLENTIFUL.contains(&code.as_str()));
    let plentiful: Vec<&str> = plentiful.map(|(_, id)| id.as_str()).collect();
    let selling = sales::sell(clients, customers, skus, ORDERS);
    let furnishing = async {
        // A client sends one request at a time.
        let own = Client::new(endpoints.to_vec(), Some(shop_key), DEADLINE)?.patient();
        goods::translate(&own, translations).await?;
        goods::set_costs(&own, skus).await?;
        fields::create(&own).await?;
        look::create(&own, categories).await?;
        web::create(&own).await?;
        reviews::create(&own).await?;
        gift_cards::create(&own).await?;
        undo::create(&own).await?;
        office::create(&own, customers, skus).await
    };
    let ((), (), team) =
        Box::pin(try_join3(selling, furnishing, agents::create(client, endpoints, &plentiful))).await?;
    visitors::fill_carts(client, former_buyers, &plentiful).await?;
    // Only the orders from here on have messages.
    create_mail_channel(client).await?;
    payments::pay_and_refund(client, customers, skus).await?;
    locations::create(client, &plentiful, skus).await?;
    parcels::ship_and_return(client, customers, &plentiful).await?;
    parcels::correct_order(client, customers, &plentiful).await?;
    parcels::add_to_order(client, customers, &plentiful).await?;
    parcels::withdraw_unit(client, customers, &plentiful).await?;
    automations::create(client, customers, &plentiful).await?;
    // Created last, so that the orders above leave their units to visitors.
    rules::create_flash_sale(client, skus).await?;
    rules::create_presale(client, skus).await?;
    set_public_url(client, endpoints).await?;
    marketing::create(client, NAME).await?;
    goods::request_sold_out(client, skus).await?;
    team.finish(client).await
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

async fn create_sink(client: &Client) -> anyhow::Result<()> {
    let kafka = json!({"servers": ["kafka.invalid:9093"], "topic": "agora"});
    let body = json!({"name": "Example: data warehouse", "status": "PAUSED", "types": ["order.*"], "kafka": kafka});
    client.post("/api/v2/sinks", "demo-sink", &body).await.map(|_| ())
}

/// Lets the console show the e-mails that the shop would send.
async fn create_mail_channel(client: &Client) -> anyhow::Result<()> {
    let body = json!({"service": "PREVIEW", "name": "Preview of e-mails", "staff_recipients": [OWNER]});
    // A refusal is no error: an earlier release's configuration lacks `preview`, and a shop whose note
    // was deleted has its channel.
    client.send(Method::POST, "/api/v2/notification-channels", Some("demo-mail"), Some(&body)).await?;
    Ok(())
}

async fn create_owner(client: &Client) -> anyhow::Result<DemoSignIn> {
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
    Ok(DemoSignIn { email: OWNER.to_owned(), password: password.to_owned() })
}
