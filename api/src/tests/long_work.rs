//! Long work runs beside the threads that serve orders, and a network that causes much of it waits apart.

use std::{thread, time::Duration};

use agora_api_base::long_work::{WorkTurn, in_turns};

use super::*;

const GREEDY: &str = "192.0.2.1";
const OTHER: &str = "192.0.2.2";

async fn turn(bench: &Bench, address: &str) -> WorkTurn {
    WorkTurn::wait(&bench.state, address.parse().ok()).await.unwrap()
}

fn is_slow_thread() -> bool {
    thread::current().name() == Some("agora-slow")
}

fn use_up_share(bench: &Bench) {
    bench.state.limits.charge_work(GREEDY.parse().ok(), Duration::from_secs(60));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_network_beyond_its_share_is_still_served_and_takes_no_turn_of_others() {
    let bench = Bench::without_jobs().await;
    assert!(!turn(&bench, GREEDY).await.run(is_slow_thread).await.unwrap());

    use_up_share(&bench);
    let held = [turn(&bench, OTHER).await, turn(&bench, OTHER).await];
    assert!(turn(&bench, GREEDY).await.run(is_slow_thread).await.unwrap());

    let query = post("/api/v2/graphql", json!({"query": "{ storefrontShop { currency } }"})).without("authorization");
    let response = bench.send(query.clone().from(GREEDY)).await.expect(200);
    assert_eq!(response, json!({"data": {"storefrontShop": {"currency": "CNY"}}}));

    bench.send(query.from(OTHER)).await.problem(503, "OVERLOADED");
    for turn in held {
        assert!(!turn.run(is_slow_thread).await.unwrap());
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn requests_that_were_sent_together_move_to_the_slow_queue_while_they_wait() {
    let bench = Bench::without_jobs().await;
    let held = [turn(&bench, GREEDY).await, turn(&bench, GREEDY).await];
    let mut waiting = Box::pin(turn(&bench, GREEDY));
    assert!(futures_util::FutureExt::now_or_never(&mut waiting).is_none());

    use_up_share(&bench);
    drop(held);
    assert!(waiting.await.run(is_slow_thread).await.unwrap());
}

#[tokio::test(flavor = "multi_thread")]
async fn refused_documents_are_charged_to_a_visitor_but_not_to_a_program() {
    let bench = Bench::without_jobs().await;
    let query = post("/api/v2/graphql", json!({"query": format!("{{ {} }}", "a ".repeat(9_900))}));
    for _ in 0..100 {
        bench.send(query.clone().from(OTHER)).await.expect(200);
        bench.send(query.clone().without("authorization").from(GREEDY)).await.expect(200);
        if !bench.state.limits.has_work_left(GREEDY.parse().ok()) {
            return assert!(bench.state.limits.has_work_left(OTHER.parse().ok()));
        }
    }
    panic!("the visitor is not charged");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_future_holds_no_turn_while_it_waits() {
    let bench = Bench::without_jobs().await;
    let (send, receive) = tokio::sync::oneshot::channel();
    let (begin, begun) = tokio::sync::oneshot::channel();
    let waiting = Box::pin(async move {
        begin.send(()).unwrap();
        receive.await.unwrap()
    });
    let others = async {
        begun.await.unwrap();
        let _all = [turn(&bench, OTHER).await, turn(&bench, OTHER).await];
        send.send(7).unwrap();
    };

    let (received, ()) = tokio::join!(in_turns(&bench.state, None, waiting), others);
    assert_eq!(received.unwrap(), 7);
}
