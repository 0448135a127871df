//! The queues of flash sales. Sales that begin in the future make the admitted seconds exact.

use std::time::Duration;

use agora_actors::WriteRequest;
use agora_api_base::response::{schema::merge, time::timestamp};
use agora_domain::{
    AccountId, Command, KeyRef,
    document::{DocumentBody, DocumentId, DocumentOperation, DocumentRequest},
    id::PrefixedId,
    people::{Actor, Requester},
    pricing::FlashSale,
    shop::QueuePlace,
};
use futures_util::future::join_all;
use serde_json::{Value, json};

use super::{
    Bench, Got, get, order, patch, post,
    rules::{create, delete},
    text,
};

const START: &str = "2099-01-01T00:00:00Z";

/// Creates a sale with a queue, and returns its path and its SKU.
async fn sale(bench: &Bench, fields: Value) -> (String, String) {
    let sku = bench.sku("TEA", 1000, 10).await;
    let body = json!({"code": "NOON", "sku_id": sku, "price_minor": 100, "quota": 5, "queue": true});
    (create(bench, "/api/v2/flash-sales", merge([body, fields])).await.0, sku)
}

async fn join(bench: &Bench, sale: &str, customer: &str) -> Got {
    bench.write(post(&format!("{sale}/queue-token"), json!({"customer_id": customer}))).await
}

/// Returns the number of seconds from [`START`] to the admission.
fn second(got: &Got) -> u8 {
    text(&got.expect(200)["admitted_at"]).strip_prefix("2099-01-01T00:00:").unwrap()[..2].parse().unwrap()
}

#[tokio::test]
async fn customers_are_admitted_at_the_rate_of_the_queue_however_often_they_ask() {
    let bench = Bench::start().await;
    let (sale, _) = sale(&bench, json!({"starts_at": START, "admissions_per_second": 3})).await;
    let customers = join_all((0..8).map(|_| bench.account(0))).await;
    let ask_often = |customer| join_all([(); 4].map(|()| join(&bench, &sale, customer)));
    let mut seconds = Vec::new();
    for answers in join_all(customers.iter().map(String::as_str).map(ask_often)).await {
        assert!(answers.iter().all(|got| got.expect(200)["token"] == answers[0].json()["token"]));
        seconds.push(second(&answers[0]));
    }
    seconds.sort_unstable();
    assert_eq!(seconds, [0, 0, 0, 1, 1, 1, 2, 2]);
}

#[tokio::test]
async fn nobody_overtakes_after_the_rate_was_raised_and_the_queue_ends_with_the_sale() {
    let bench = Bench::start().await;
    let fields = json!({"starts_at": START, "ends_at": "2099-01-01T00:00:03Z", "admissions_per_second": 1});
    let (sale, _) = sale(&bench, fields).await;
    let next = async || join(&bench, &sale, &bench.account(0).await).await;
    assert_eq!([next().await, next().await, next().await].each_ref().map(second), [0, 1, 2]);
    next().await.problem(409, "LIMIT_EXCEEDED");
    bench.write(patch(&sale, 1, json!({"admissions_per_second": 2}))).await.expect(200);
    assert_eq!(second(&next().await), 2);
    bench.write(patch(&sale, 2, json!({"status": "PAUSED"}))).await.expect(200);
    next().await.problem(409, "INVALID_TRANSITION");
}

#[tokio::test]
async fn a_customer_whose_place_has_expired_joins_at_the_end() {
    let bench = Bench::start().await;
    let (sale, _) = sale(&bench, json!({"starts_at": START, "admissions_per_second": 1})).await;
    let customer = bench.account(0).await;
    let first = join(&bench, &sale, &customer).await.expect(200);
    let sale_id = DocumentId::<FlashSale>::parse_prefixed(&text(&first["flash_sale_id"])).unwrap();
    let id = QueuePlace::id(sale_id.uid(), timestamp(START), AccountId::parse_prefixed(&customer).unwrap());
    // An expired place exists until the timer removes it.
    let expire = DocumentOperation::Patch(json!({"expires_at": "2020-01-01T00:00:00.000Z"}).to_string());
    for (next, operation) in [(1, expire), (2, DocumentOperation::Remove)] {
        let request = DocumentRequest { kind: QueuePlace::KIND.number, id: Some(id), if_version: None, operation };
        let key = KeyRef { hash: u128::from(next), fingerprint: 0 };
        let request =
            WriteRequest { key, trace: 0, requester: Requester::of(Actor::Shop), command: Command::Document(request) };
        bench.state.shop.submit(request, tokio::time::Instant::now() + Duration::from_secs(10)).await.unwrap();
        let answers = join_all([(); 3].map(|()| join(&bench, &sale, &customer))).await;
        assert_eq!(answers.iter().map(second).collect::<Vec<_>>(), [next; 3]);
    }
}

#[tokio::test]
async fn a_token_admits_only_its_customer_and_only_from_its_time() {
    let bench = Bench::start().await;
    let (sale, sku) = sale(&bench, json!({"starts_at": START})).await;
    let (customer, other) = (bench.account(0).await, bench.account(0).await);
    let early = join(&bench, &sale, &customer).await.expect(200);
    bench.write(patch(&sale, 1, json!({"starts_at": null}))).await.expect(200);
    let place = join(&bench, &sale, &customer).await.expect(200);
    let buy = |customer: &str, tokens: Value| {
        bench.write(post("/api/v2/orders", merge([order(customer, &[(&sku, 2)]), json!({"queue_tokens": tokens})])))
    };
    buy(&customer, json!([])).await.problem(429, "QUEUE_REQUIRED");
    buy(&customer, json!([early["token"]])).await.problem(429, "QUEUE_REQUIRED");
    buy(&other, json!([place["token"]])).await.problem(429, "QUEUE_REQUIRED");
    buy(&customer, json!([text(&place["token"]).to_lowercase()])).await.expect(400);
    assert_eq!(buy(&customer, json!([place["token"]])).await.expect(201)["totals"]["grand_total"]["amount"], 200);
    let listed = bench.send(get("/api/v2/flash-sales")).await.expect(200);
    assert_eq!(listed["data"][0]["usage"], json!({"sold": 2, "left": 3}));
    bench.write(delete(&sale)).await.problem(409, "IN_USE");
}
