//! 5,000 buyers compete for a coupon with 500 uses, a budget and a purchase limit, while the leader
//! is killed twice.
//!
//! No order is cancelled, so a limit that is reached stays reached. A rejection is therefore correct
//! if the orders up to its log index have reached the limit that it names.

use std::collections::BTreeSet;

use agora_cluster_tests::{
    check::wait_equal_digests,
    client::{Answer, Call, Client},
    cluster::Cluster,
    config::Overrides,
    shop::{list, money, read, stock, stocked_sku, text},
};
use http::Method;
use serde_json::json;

use super::{BINARY, PRICE, coupon_reason, create_buyers, create_promotion, index, order_with_coupon, total, wave};

const BUYERS: usize = 5_000;
const USES: usize = 500;
const COUPON_OFF: i64 = 200;
/// An automatic promotion, whose budget ends before the coupons do and leaves a remainder.
const SALE_OFF: i64 = 70;
const SALE_USES: usize = 300;
const SALE_REMAINDER: i64 = 69;
/// Maximum number of units per buyer.
const CAP: u64 = 3;
/// Number of requests before the first killed leader is started again.
const FIRST_WAVE: usize = 300;

struct Request<'a> {
    buyer: &'a str,
    quantity: u64,
}

/// Returns the orders of all buyers. Some order in two tabs at once, and some want too much.
fn requests(buyers: &[String]) -> Vec<Request<'_>> {
    let quantities = |number: usize| match number % 20 {
        0 => vec![2, 2],
        1 => vec![1, 2],
        2 => vec![CAP + 1],
        _ => vec![1],
    };
    let buyers = buyers.iter().enumerate();
    buyers
        .flat_map(|(number, buyer)| quantities(number).into_iter().map(|quantity| Request { buyer, quantity }))
        .collect()
}

/// Returns the ids of the coupon's promotion and of the sale.
async fn create_rules(client: &Client, sku: &str) -> (String, String) {
    // The budget would cover one more use, so that it cannot hide an error of the other limit.
    let budget = COUPON_OFF * (USES as i64 + 1);
    let terms = json!({"code": "RUSH", "off_minor": COUPON_OFF, "needs_coupon": true, "uses_max": USES, "budget_minor": budget});
    let coupon = create_promotion(client, sku, terms).await;
    let batch = json!({"code": "RUSH", "promotion_id": coupon, "public": true, "per_customer_max": 2});
    client.must(0, &Call::post("/coupons/batches", batch), 201).await;
    let budget = SALE_OFF * SALE_USES as i64 + SALE_REMAINDER;
    let sale =
        create_promotion(client, sku, json!({"code": "SALE", "off_minor": SALE_OFF, "budget_minor": budget})).await;
    let policy = Call::keyed(Method::PUT, &format!("/skus/{sku}/policy")).header("if-match", "\"v0\"");
    client.must(0, &policy.json(&json!({"purchase_cap_per_user": CAP})), 200).await;
    (coupon, sale)
}

/// Checks that the first orders have both discounts, and all later ones only the coupon.
fn assert_totals(accepted: &[(&Request<'_>, &Answer)]) {
    let with_discount = |off: i64| -> Vec<u64> {
        let has_it = |(request, answer): &&(&Request<'_>, &Answer)| {
            total(&answer.json()) == PRICE * request.quantity as i64 - off
        };
        accepted.iter().filter(has_it).map(|(_, answer)| index(answer)).collect()
    };
    let (early, late) = (with_discount(COUPON_OFF + SALE_OFF), with_discount(COUPON_OFF));
    assert_eq!((early.len(), late.len()), (SALE_USES, USES - SALE_USES));
    assert!(early.iter().max() <= late.iter().min(), "an order missed the sale while its budget lasted");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_coupon_has_exactly_its_uses_while_leaders_are_killed() {
    let cluster = Cluster::start(BINARY, 3, Overrides::none()).await;
    let client = cluster.client();
    let sku = stocked_sku(&client, "RUSH", PRICE, 100_000).await.id;
    let (coupon, sale) = create_rules(&client, &sku).await;
    let buyers = create_buyers(&client, BUYERS).await;
    let requests = requests(&buyers);
    let calls: Vec<Call> =
        requests.iter().map(|request| order_with_coupon(request.buyer, &sku, request.quantity, "RUSH")).collect();

    let mut answers = wave(&cluster, &calls[..FIRST_WAVE], FIRST_WAVE / 3).await;
    // The second leader dies while the orders for the last coupons are in flight.
    answers.extend(wave(&cluster, &calls[FIRST_WAVE..], USES - FIRST_WAVE).await);
    cluster.wait_ready().await;

    let (accepted, rejected): (Vec<_>, Vec<_>) =
        requests.iter().zip(&answers).partition(|(_, answer)| answer.status == 201);
    assert_eq!(accepted.len(), USES);
    assert_totals(&accepted);
    let bought = |buyer: &str, until: u64| -> u64 {
        let own = accepted.iter().filter(|(request, answer)| request.buyer == buyer && index(answer) <= until);
        own.map(|(request, _)| request.quantity).sum()
    };
    let last_use = accepted.iter().map(|(_, answer)| index(answer)).max().expect("orders");
    assert!(accepted.iter().all(|(request, _)| bought(request.buyer, last_use) <= CAP), "a buyer exceeded the limit");
    for (request, answer) in rejected {
        if answer.code() == "PURCHASE_CAP_EXCEEDED" {
            let available = CAP - bought(request.buyer, index(answer));
            assert!(request.quantity > available, "rejected within the limit: {}", answer.text());
            assert_eq!(answer.expect(409)["details"]["available"], available);
        } else {
            assert_eq!(coupon_reason(answer), "USES_EXHAUSTED");
            assert!(index(answer) >= last_use, "rejected at {}, but used at {last_use}", index(answer));
        }
    }

    let acknowledged: BTreeSet<String> = accepted.iter().map(|(_, answer)| text(&answer.json(), "order_no")).collect();
    let units: u64 = accepted.iter().map(|(request, _)| request.quantity).sum();
    for node in cluster.running() {
        for (promotion, uses, left) in [(&coupon, USES, COUPON_OFF), (&sale, SALE_USES, SALE_REMAINDER)] {
            let usage = Call::get(&format!("/promotions/{promotion}/usage")).consistency("linearizable");
            let usage = read(&client, node, &usage).await;
            assert_eq!((&usage["uses"], &usage["left"]), (&json!(uses), &money(left)), "on node {node}");
        }
        // A rejected order leaves neither a claimed coupon nor reserved units.
        for path in ["/orders", "/coupons?batch=RUSH"] {
            let rows = list(&client, node, path, "linearizable").await;
            let orders: BTreeSet<String> = rows.iter().map(|row| text(row, "order_no")).collect();
            assert_eq!((rows.len(), &orders), (USES, &acknowledged), "{path} on node {node}");
        }
        assert_eq!(stock(&client, node, &sku, "linearizable").await.reserved, units);
    }
    wait_equal_digests(&cluster, &client, last_use).await;
}
