//! The endpoints of rehearsals. Only a real node runs one: see `node/tests/suite/rehearsal.rs`.

use agora_api_base::response::schema::merge;
use serde_json::{Value, json};

use super::{Bench, Got, get, post, rules::create};
use crate::RehearsalBoard;

async fn sale(bench: &Bench, code: &str, fields: Value) -> String {
    let body = json!({"code": code, "sku_id": bench.sku(code, 1000, 10).await, "price_minor": 100, "quota": 5});
    create(bench, "/api/v2/flash-sales", merge([body, fields])).await.0
}

async fn rehearse(bench: &Bench, sale: &str, body: Value) -> Got {
    bench.write(post(&format!("{sale}/rehearse"), body)).await
}

/// locustio/locust#2135: a new test began with the users of the stopped one.
#[tokio::test]
async fn one_rehearsal_runs_at_a_time_and_a_retry_starts_no_other() {
    let bench = Bench::start().await;
    let (noon, night) = (sale(&bench, "NOON", json!({})).await, sale(&bench, "NIGHT", json!({})).await);
    let keyed = |buyers: u64| post(&format!("{noon}/rehearse"), json!({"buyers": buyers})).key("once");
    let first = bench.send(keyed(7)).await.expect(202);
    assert_eq!(bench.send(keyed(7)).await.expect(202), first);
    bench.send(keyed(8)).await.expect(422);
    bench.write(post(&format!("{night}/rehearsals/stop"), json!({}))).await.expect(200);
    rehearse(&bench, &night, json!({})).await.expect(409);
    bench.write(post(&format!("{noon}/rehearsals/stop"), json!({}))).await.expect(200);
    assert_eq!(bench.send(keyed(7)).await.expect(202)["status"], "STOPPED");

    let second = rehearse(&bench, &night, json!({"buyers": 2})).await.expect(202);
    let board = bench.state.part::<RehearsalBoard>();
    assert!(!board.update(first["id"].as_str().unwrap(), |one| one.yielded = true));
    assert_eq!(board.next().await.request.at_once, 2);
    assert_eq!(bench.send(get(&format!("{night}/rehearsals"))).await.expect(200)["data"], json!([second]));
}

#[tokio::test]
async fn a_sale_that_has_ended_or_has_no_units_is_not_rehearsed() {
    let bench = Bench::start().await;
    let ended = sale(&bench, "ENDED", json!({"ends_at": "2020-01-01T00:00:00Z"})).await;
    rehearse(&bench, &ended, json!({})).await.expect(409);
    let empty = sale(&bench, "EMPTY", json!({"quota": 0})).await;
    for (body, status) in [(json!({"buyers": 0}), 400), (json!({}), 409), (json!({"units": 3}), 202)] {
        rehearse(&bench, &empty, body).await.expect(status);
    }
}
