//! The correction of a member's address.

use super::*;

async fn put(bench: &Bench, id: u64, body: Value) -> Got {
    bench.send(ask(Method::PUT, &format!("/api/v2/cluster/members/{id}/address")).json(&body)).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_corrected_address_is_in_the_answer_and_bad_ones_are_refused() {
    let bench = Bench::start().await;
    // Once there is a leader, the membership is known.
    bench.account(0).await;
    let corrected = put(&bench, 1, json!({"peer": "shop-1:7401"})).await.expect(200);
    let expected = json!({"id": 1, "peer": "shop-1:7401", "http": "127.0.0.1:0", "replicated": true, "leader": 1});
    assert_eq!(corrected, expected);
    let corrected = put(&bench, 1, json!({"peer": "shop-1:7401", "http": "shop-1:8081"})).await.expect(200);
    assert_eq!((&corrected["http"], &corrected["replicated"]), (&json!("shop-1:8081"), &json!(true)));
    put(&bench, 9, json!({"peer": "shop-9:7401"})).await.problem(404, "NOT_FOUND");
    put(&bench, 1, json!({"peer": "nowhere"})).await.problem(400, "VALIDATION_FAILED");
    put(&bench, 1, json!({"peer": "shop-1:7401", "port": 1})).await.problem(400, "UNKNOWN_FIELD");
}
