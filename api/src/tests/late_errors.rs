//! An error that follows a write.

use agora_api_base::{
    documents::own_writes::write_once,
    endpoint,
    response::problem::{Code, Problem},
};
use agora_domain::{
    document::{DocumentBody, DocumentRequest},
    reviews::ReviewSettings,
};

use super::*;

#[tokio::test(flavor = "multi_thread")]
async fn an_error_after_the_write_does_not_claim_that_nothing_was_applied() {
    let mut bench = Bench::start().await;
    let mut creation = ENDPOINTS.iter().find(|endpoint| endpoint.operation == "createCategory").unwrap().clone();
    creation.wrap(|call, create| async move {
        let _ = create(call).await;
        Err(Problem::new(Code::Syncing, "this node is rebuilding its rows"))
    });
    let whole = std::mem::replace(&mut bench.router, endpoint::router(&[creation], &bench.state));
    let create = |body| post("/api/v2/categories", body);

    let tea = create(json!({"name": "Tea"})).key("tea");
    assert_eq!(bench.send(tea.clone()).await.problem(503, "SYNCING")["applied"], "unknown");
    assert_eq!(bench.write(create(json!({}))).await.problem(503, "SYNCING")["applied"], false);

    bench.router = whole;
    bench.send(tea).await.expect(201);
    assert_eq!(bench.send(get("/api/v2/categories")).await.expect(200)["data"].as_array().unwrap().len(), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_rejection_after_the_write_is_not_definite() {
    let mut bench = Bench::start().await;
    let mut creation = ENDPOINTS.iter().find(|endpoint| endpoint.operation == "createCategory").unwrap().clone();
    creation.wrap(|call, create| async move {
        create(call).await?;
        Err(Problem::not_found("category", "tea"))
    });
    bench.router = endpoint::router(&[creation], &bench.state);

    let problem = bench.write(post("/api/v2/categories", json!({"name": "Tea"}))).await.problem(404, "NOT_FOUND");
    assert_eq!(problem["applied"], "unknown");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_write_that_a_handler_submits_itself_counts_too() {
    let mut bench = Bench::start().await;
    let mut creation = ENDPOINTS.iter().find(|endpoint| endpoint.operation == "createCategory").unwrap().clone();
    creation.wrap(|call, create| async move {
        let request = DocumentRequest::put(ReviewSettings::KIND.only_id(), &ReviewSettings::default());
        call.api.shop.submit(write_once(&call.api, request.into()), call.deadline).await?;
        let _ = create(call).await;
        Err(Problem::new(Code::Syncing, "this node is rebuilding its rows"))
    });
    bench.router = endpoint::router(&[creation], &bench.state);
    let applied =
        async |body| bench.write(post("/api/v2/categories", body)).await.problem(503, "SYNCING")["applied"].take();

    assert_eq!(applied(json!({})).await, "unknown");
    // The leader rejects the request's own write, which the earlier one has only prepared.
    assert_eq!(applied(json!({"name": "Tea", "parent_id": "cat_01m7vzb9ad0000000100000005"})).await, false);
}
