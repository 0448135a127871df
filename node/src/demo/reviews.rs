//! The demo's sample reviews. They are imported, because nobody writes a review in a buyer's name.

use agora_client::Client;
use bytes::Bytes;
use serde_json::json;

const SAMPLES: &str = "\
product_title,rating,title,text,author,date,status,reply
Jasmine pearls,5,Sample: praise,This sample shows how a review appears below a product.,Sample 1,2026-09-14,published,
Jasmine pearls,3,Sample: criticism,A critical review counts like any other.,Sample 2,2026-10-02,published,This sample shows a reply.
Jasmine pearls,5,,,Sample 3,2026-10-21,published,
Cast iron kettle,4,Sample: four stars,Buyers write their reviews on the page of a shipped order.,Sample 4,2026-10-09,published,
Cast iron kettle,5,Sample: not yet published,This sample waits until staff publish or reject it.,Sample 5,2026-11-03,pending,
";

pub async fn create(client: &Client) -> anyhow::Result<()> {
    client.put("/api/v2/settings/reviews", "demo-review-settings", &json!({"enabled": true})).await?;

    let file = Bytes::from_static(SAMPLES.as_bytes());
    client.upload("/api/v2/imports?name=sample-reviews.csv", "demo-reviews", "text/csv", file).await.map(drop)
}
