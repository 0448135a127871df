//! Promise: a node with too many pending purchases does no work for further ones.

use std::time::Duration;

use agora_actors::{ShopConfig, WriteError, Written};
use agora_api_base::documents::own_writes::write_once;
use agora_domain::{
    Command, Uid,
    buyers::Cart,
    document::{DocumentBody, DocumentOperation, DocumentRequest},
};
use futures_util::{FutureExt, future::BoxFuture};
use tokio::time::Instant;

use super::*;

/// Returns writes of carts that stay pending, because each is polled only once.
fn pending_writes(bench: &Bench, count: u64) -> Vec<BoxFuture<'_, Result<Written, WriteError>>> {
    let mut pending = Vec::new();
    for id in 1..=count {
        let operation = DocumentOperation::Remove;
        let request =
            DocumentRequest { kind: Cart::KIND.number, id: Some(Uid(id.into())), if_version: None, operation };
        let request = write_once(&bench.state, Command::Document(request));
        let mut write = bench.state.shop.submit(request, Instant::now() + Duration::from_secs(60));
        assert!(write.as_mut().now_or_never().is_none());
        pending.push(write);
    }
    pending
}

#[tokio::test]
async fn a_busy_node_opens_the_cart_of_an_account_but_not_of_a_guest() {
    let bench = Bench::start().await;
    let of_account = post("/api/v2/carts", json!({"user_id": bench.account(0).await}));
    bench.send(of_account.clone()).await.expect(201);

    let pending = pending_writes(&bench, ShopConfig::default().admission_max);
    bench.send(new_cart().without("authorization")).await.problem(503, "OVERLOADED");
    bench.send(of_account).await.expect(201);
    drop(pending);
}

#[tokio::test]
async fn a_full_node_rejects_a_step_before_it_reads_the_body_unless_it_knows_the_key() {
    let bench = Bench::start().await;
    let tea = bench.sku("TEA", 1_000, 10).await;
    let guest = Shopper::guest(&bench).await;
    let put = async |quantity: i32, key: &str| {
        bench.send(with(guest.line(&tea, json!({"quantity": quantity})).key(key), &guest.token)).await
    };
    put(1, "known").await.expect(200);

    let pending = pending_writes(&bench, 2 * ShopConfig::default().admission_max);
    put(-1, "new").await.problem(503, "OVERLOADED");
    put(1, "known").await.expect(200);

    drop(pending);
    put(-1, "new").await.problem(400, "VALIDATION_FAILED");
}
