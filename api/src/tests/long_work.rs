//! Long work runs beside the threads that serve orders, and a network that causes much of it waits apart.

use std::{task::Poll, thread, time::Duration};

use agora_api_base::{
    long_work::{WorkTurn, in_turns},
    slots::WorkSlots,
};
use futures_util::{
    FutureExt, StreamExt,
    future::{join_all, select_all},
    stream,
};
use rustix::time::{ClockId, clock_gettime};

use super::*;
use crate::LimitsConfig;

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

    bench.send(post("/api/v2/graphql", json!({"query": "{ __typename }"})).from(OTHER)).await.expect(200);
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
    assert!(waiting.as_mut().now_or_never().is_none());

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

#[tokio::test(flavor = "multi_thread")]
async fn the_slow_queue_rests_after_work_beside_a_write() {
    let bench = Bench::without_jobs().await;
    use_up_share(&bench);
    let has_two_turns = thread::available_parallelism().unwrap().get() >= 4;
    let _other = if has_two_turns { Some(turn(&bench, GREEDY).await) } else { None };

    bench.sku("TEA", 100, 1).await;
    let work = || {
        let used = || Duration::try_from(clock_gettime(ClockId::ThreadCPUTime)).unwrap();
        let until = used() + Duration::from_millis(25);
        while used() < until {}
        std::time::Instant::now()
    };

    let ended = turn(&bench, GREEDY).await.run(work).await.unwrap();
    turn(&bench, GREEDY).await;
    assert!(ended.elapsed() >= Duration::from_millis(100));
}

#[tokio::test(start_paused = true)]
async fn large_bodies_of_a_network_beyond_its_share_wait_for_each_other() {
    let bench = Bench::without_jobs().await;
    use_up_share(&bench);

    for (address, spaces, served) in [(GREEDY, 1_000_000, 2), (GREEDY, 16_000, 4), (OTHER, 1_000_000, 4)] {
        let body = format!("{{\"email\": 1}}{}", " ".repeat(spaces));
        let request = post("/api/v2/auth/login", json!({})).bytes(body).without("authorization").from(address);
        let responses = join_all((0..4).map(|_| bench.send(request.clone()))).await;
        let count = |status| responses.iter().filter(|response| response.status == status).count();
        assert_eq!((count(400), count(503)), (served, 4 - served), "{address}, {spaces} spaces");
    }
}

#[tokio::test(start_paused = true)]
async fn a_short_body_with_thousands_of_values_counts_as_large() {
    let bench = Bench::without_jobs().await;
    use_up_share(&bench);

    let request = post("/api/v2/graphql", json!({"query": vec![1; 8_000]})).without("authorization").from(GREEDY);
    let responses = join_all((0..110).map(|_| bench.send(request.clone()))).await;
    assert!(responses.iter().any(|response| response.status == 400));
    assert!(responses.iter().any(|response| response.status == 503));
}

#[tokio::test(flavor = "multi_thread")]
async fn uploads_that_stall_reject_no_order() {
    let bench = Bench::without_jobs().await;
    let upload = |path: &str, body: Body| {
        let request = Request::post(path).header("content-type", "application/json");
        bench.router.clone().oneshot(request.extension(PeerAddress(GREEDY.parse().unwrap())).body(body).unwrap())
    };
    let chunk = |text: String| stream::iter([std::io::Result::Ok(text)]);
    let endless = || Body::from_stream(chunk(" ".repeat(20_000)).chain(stream::pending()));
    let (refused, _, _stalled) = select_all((0..65).map(|_| Box::pin(upload("/api/v2/auth/login", endless())))).await;
    assert_eq!(refused.unwrap().status(), 503);

    bench.write(post("/api/v2/carts", json!({})).without("authorization").from(OTHER)).await.expect(201);
    let without_length = Body::from_stream(chunk(json!({"query": "{ __typename }"}).to_string()));
    assert_eq!(upload("/api/v2/graphql", without_length).await.unwrap().status(), 200);
    let large = format!("{{\"name\": \"Tea\"}}{}", " ".repeat(100_000));
    bench.write(post("/api/v2/categories", json!({})).bytes(large)).await.expect(201);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_visitor_over_the_limit_is_rejected_before_the_upload() {
    let limits = LimitsConfig { buyer_writes_per_minute: 1, ..LimitsConfig::default() };
    let bench = Bench::with(ApiConfig { limits, ..ApiConfig::default() }).await;
    let ask_for_reset = async |body: Body| {
        let request = Request::post("/api/v2/auth/password-reset").header("content-type", "application/json");
        let request = request.extension(PeerAddress(GREEDY.parse().unwrap())).body(body).unwrap();
        bench.router.clone().oneshot(request).await.unwrap().status()
    };
    assert_eq!(ask_for_reset(Body::from("{}")).await, 400);

    let unreadable = stream::poll_fn(|_| -> Poll<Option<std::io::Result<String>>> { panic!("the body was read") });
    assert_eq!(ask_for_reset(Body::from_stream(unreadable)).await, 429);
}

/// woocommerce #62473, prestashop #34415 and #38320: crawlers that combined filters made the shop unavailable.
#[tokio::test(flavor = "multi_thread")]
async fn searches_that_wait_delay_neither_other_visitors_nor_a_cart() {
    let bench = Bench::without_jobs().await;
    let search = get("/api/v2/storefront/products?q=tea&filter=Size:L&available=1").without("authorization");
    bench.send(search.clone().from(OTHER)).await.expect(200);
    use_up_share(&bench);
    let _held = turn(&bench, GREEDY).await;

    let mut crawler = Box::pin(join_all((0..20).map(|_| bench.send(search.clone().from(GREEDY)))));
    assert!(crawler.as_mut().now_or_never().is_none());
    bench.send(search.clone().from(OTHER)).await.expect(200);
    bench.write(post("/api/v2/carts", json!({})).without("authorization").from(GREEDY)).await.expect(201);
}

/// magento2 #26231, bagisto #4680: each line made a cart slower.
#[tokio::test(flavor = "multi_thread")]
async fn only_a_large_cart_waits_for_a_turn() {
    let bench = Bench::without_jobs().await;
    let cart = bench.write(post("/api/v2/carts", json!({})).without("authorization")).await.expect(201);
    let add = async |number: usize| {
        let variants = json!([{"code": format!("TEA-{number}"), "price": money(100), "on_hand": 5}]);
        let product = json!({"title": format!("Tea {number}"), "status": "ACTIVE", "variants": variants});
        let product = bench.write(post("/api/v2/products", product)).await.expect(201);
        let path = format!("/api/v2/carts/{}/lines/{}", text(&cart["id"]), text(&product["variants"][0]["sku_id"]));
        let line = ask(Method::PUT, &path).json(&json!({"quantity": 1})).from(OTHER).without("authorization");
        bench.write(line.header("authorization", &format!("Bearer {}", text(&cart["token"])))).await.expect(200)
    };

    let held = [turn(&bench, OTHER).await, turn(&bench, OTHER).await];
    for number in 0..10 {
        add(number).await;
    }
    let mut eleventh = Box::pin(add(10));
    assert!(tokio::time::timeout(Duration::from_secs(1), &mut eleventh).await.is_err());

    drop(held);
    assert_eq!(eleventh.await["lines"].as_array().unwrap().len(), 11);

    let _held = [turn(&bench, OTHER).await, turn(&bench, OTHER).await];
    let read = get(&format!("/api/v2/carts/{}", text(&cart["id"]))).from(OTHER).without("authorization");
    let read = read.header("authorization", &format!("Bearer {}", text(&cart["token"])));
    bench.send(read).await.problem(503, "OVERLOADED");
}

#[tokio::test(start_paused = true)]
async fn the_checkout_of_a_large_cart_waits_if_its_network_is_beyond_its_share() {
    let bench = Bench::with_paused_clock().await;
    let variant = |n: u32| json!({"code": format!("V{n}"), "options": [n.to_string()], "price": money(100)});
    let variants = Vec::from_iter((0..20).map(variant));
    let product = json!({"title": "Tea", "status": "ACTIVE", "options": ["Size"], "variants": variants});
    let product = bench.write(post("/api/v2/products", product)).await.expect(201);

    let cart = bench.write(post("/api/v2/carts", json!({})).without("authorization")).await.expect(201);
    let path = format!("/api/v2/carts/{}", text(&cart["id"]));
    let token = format!("Bearer {}", text(&cart["token"]));
    for variant in product["variants"].as_array().unwrap() {
        let line = ask(Method::PUT, &format!("{path}/lines/{}", text(&variant["sku_id"])));
        let line = line.json(&json!({"quantity": 1})).without("authorization");
        bench.write(line.header("authorization", &token)).await.expect(200);
    }

    use_up_share(&bench);
    for (address, waits) in [(OTHER, false), (GREEDY, true)] {
        let began = tokio::time::Instant::now();
        let checkout = post(&format!("{path}/checkout"), json!({})).from(address).without("authorization");
        let rejected = bench.write(checkout.header("authorization", &token)).await.expect(400);
        assert_eq!(rejected["errors"][0]["pointer"], "/email");
        assert_eq!(began.elapsed() >= Duration::from_millis(5), waits, "{address}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn each_shop_and_each_kind_of_work_has_its_own_slots() {
    const UPLOADS: WorkSlots = WorkSlots::new(1);
    const REPORTS: WorkSlots = WorkSlots::new(1);
    let bench = Bench::without_jobs().await;
    let other = Bench::without_jobs().await;

    let permit = UPLOADS.take(&bench.state).await;
    assert!(UPLOADS.try_take(&bench.state).is_none());
    assert!(REPORTS.try_take(&bench.state).is_some());
    assert!(UPLOADS.try_take(&other.state).is_some());

    drop(permit);
    assert!(UPLOADS.try_take(&bench.state).is_some());
}
