//! An error that follows a write.

use agora_api_base::{
    endpoint,
    response::problem::{Code, Problem},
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
