//! The known races of a checkout. Each runs several times, with the requests on other nodes.

use std::sync::Arc;

use agora_cluster_tests::{
    client::{Answer, Auth, Call, Client},
    cluster::{Lease, Shared},
    config::Overrides,
    load::PATIENCE,
    settings::scaled,
    shop::{
        act, create_account, create_sku, fund, list, money, number, place, read, receive, stock, stocked_sku, text,
    },
};
use http::Method;
use serde_json::{Value, json};

use super::{
    BINARY, PRICE, coupon_reason, create_buyers, create_promotion, index, order_with_coupon, settle_all, total,
};

static CLUSTER: Shared = Shared::new();

/// Number of buyers who want the same unit or coupon.
const RIVALS: usize = 6;
const PLENTY: u64 = 10_000;

async fn cluster() -> (Lease, Client) {
    let cluster = CLUSTER.lease(BINARY, 3, Overrides::none()).await;
    let client = cluster.client();
    (cluster, client)
}

/// Nine rounds send two requests to every pair of nodes.
fn rounds() -> usize {
    scaled(9, 90)
}

async fn race(client: &Client, round: usize, one: &Call, other: &Call) -> (Answer, Answer) {
    let (one, other) = tokio::join!(client.settle(round, one, PATIENCE), client.settle(round / 3, other, PATIENCE));
    (one.answer().clone(), other.answer().clone())
}

/// Returns the only order that was placed, and all rejections.
async fn one_wins(client: &Client, calls: Vec<Call>) -> (Value, Vec<Answer>) {
    let answers = settle_all(client, calls, &Arc::default()).await;
    let (won, lost): (Vec<_>, Vec<_>) = answers.into_iter().partition(|answer| answer.status == 201);
    assert_eq!(won.len(), 1, "accepted: {won:?}, rejected: {lost:?}");
    assert!(lost.iter().all(|lost| index(lost) >= index(&won[0])), "rejected before the winner: {lost:?}");
    (won[0].json(), lost)
}

fn set_line(cart: &Value, sku: &str, quantity: u64) -> Call {
    Call::keyed(Method::PUT, &format!("/carts/{}/lines/{sku}", text(cart, "id"))).json(&json!({"quantity": quantity}))
}

fn check_out(cart: &Value, body: Value) -> Call {
    Call::post(&format!("/carts/{}/checkout", text(cart, "id")), body)
}

/// Returns the buyer's open cart, with one unit.
async fn filled_cart(client: &Client, buyer: &str, sku: &str) -> Value {
    let opened = client.must(0, &Call::post("/carts", json!({"user_id": buyer})), 201).await;
    client.must(0, &set_line(&opened, sku, 1), 200).await
}

async fn reserved(client: &Client, sku: &str) -> u64 {
    stock(client, 1, sku, "linearizable").await.reserved
}

#[track_caller]
fn assert_stale(answer: &Answer, reason: &str) {
    assert_eq!(answer.expect_problem(409, "QUOTE_STALE")["details"]["reason"], reason);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_last_unit_goes_to_one_cart() {
    let (_cluster, client) = cluster().await;
    let sku = create_sku(&client, "LAST", PRICE).await.id;
    let buyers = create_buyers(&client, RIVALS).await;
    for _ in 0..rounds() {
        receive(&client, &sku, 1).await;
        let mut checkouts = Vec::new();
        for buyer in &buyers {
            checkouts.push(check_out(&filled_cart(&client, buyer, &sku).await, json!({})));
        }
        for lost in one_wins(&client, checkouts).await.1 {
            assert_eq!(lost.expect_problem(409, "INVENTORY_SHORTAGE")["details"]["shortages"][0]["available"], 0);
        }
    }
    assert_eq!(reserved(&client, &sku).await, rounds() as u64);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_single_use_coupon_is_used_once() {
    let (_cluster, client) = cluster().await;
    let sku = stocked_sku(&client, "COUPON", PRICE, PLENTY).await.id;
    let promotion =
        create_promotion(&client, &sku, json!({"code": "ONCE", "off_minor": 300, "needs_coupon": true})).await;
    let batch = json!({"code": "ONCE", "promotion_id": promotion, "public": false, "print": rounds()});
    client.must(0, &Call::post("/coupons/batches", batch), 201).await;
    for coupon in list(&client, 1, "/coupons?batch=ONCE", "linearizable").await {
        let order = |buyer: &String| order_with_coupon(buyer, &sku, 1, &text(&coupon, "code"));
        // A printed coupon belongs to the first buyer, and is unknown to all others.
        let (won, lost) = one_wins(&client, create_buyers(&client, RIVALS).await.iter().map(order).collect()).await;
        assert_eq!(total(&won), PRICE - 300);
        lost.iter().for_each(|lost| assert_eq!(coupon_reason(lost), "UNKNOWN"));

        // A cancellation returns it to its owner, who tries it in several tabs.
        let owner = text(&won, "user_id");
        client.must(0, &act(&text(&won, "order_no"), "cancel", json!({})), 200).await;
        let (_, lost) = one_wins(&client, (0..RIVALS).map(|_| order(&owner)).collect()).await;
        lost.iter().for_each(|lost| assert_eq!(coupon_reason(lost), "COUPON_LOCKED"));
    }
    assert_eq!(reserved(&client, &sku).await, rounds() as u64);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cart_is_either_changed_or_checked_out() {
    let (_cluster, client) = cluster().await;
    let sku = stocked_sku(&client, "CHANGED", PRICE, PLENTY).await.id;
    let buyer = create_account(&client, "buyer").await;
    let mut units = 0;
    for round in 0..rounds() {
        let cart = filled_cart(&client, &buyer, &sku).await;
        let checkout = check_out(&cart, json!({"cart_version": cart["version"]}));
        let (ordered, changed) = race(&client, round, &checkout, &set_line(&cart, &sku, 5)).await;
        if ordered.status == 201 {
            assert_eq!(total(&ordered.json()), PRICE);
            assert_stale(&changed, "CHECKED_OUT");
            units += 1;
            continue;
        }
        assert_stale(&ordered, "CHANGED");
        let again = || check_out(&cart, json!({"cart_version": changed.expect(200)["version"]}));
        let (won, lost) = one_wins(&client, vec![again(), again()]).await;
        assert_eq!(total(&won), 5 * PRICE);
        assert_stale(&lost[0], "CHECKED_OUT");
        units += 5;
    }
    assert_eq!(reserved(&client, &sku).await, units);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_buyer_pays_the_expected_total_or_nothing() {
    let (_cluster, client) = cluster().await;
    let sku = stocked_sku(&client, "REPRICED", PRICE, PLENTY).await.id;
    let promotion = create_promotion(&client, &sku, json!({"code": "SALE", "off_minor": 500})).await;
    let buyer = create_account(&client, "buyer").await;
    let (mut seen, mut units) = (PRICE - 500, 0);
    for round in 0..rounds() {
        let (version, step) = (round as u64 + 1, round as i64 + 1);
        // Each change makes the cart one minor unit more expensive.
        for change in [
            Call::patch(&format!("/skus/{sku}"), version, json!({"price": money(PRICE + step)})),
            Call::patch(&format!("/promotions/{promotion}"), version, json!({"off_minor": 500 - step})),
        ] {
            let cart = filled_cart(&client, &buyer, &sku).await;
            assert_eq!(total(&cart["quote"]), seen);
            let checkout = check_out(&cart, json!({"expected_total": money(seen)}));
            let (ordered, changed) = race(&client, round, &checkout, &change).await;
            changed.expect(200);
            if ordered.status == 201 {
                assert_eq!(total(&ordered.json()), seen);
                assert!(index(&ordered) <= index(&changed), "sold at the old price after the change");
                units += 1;
            } else {
                let details = &ordered.expect_problem(409, "PRICE_CHANGED")["details"];
                assert_eq!((&details["expected_total"], &details["grand_total"]), (&money(seen), &money(seen + 1)));
                assert!(index(&ordered) >= index(&changed), "rejected before the change");
            }
            seen += 1;
        }
    }
    assert_eq!(reserved(&client, &sku).await, units);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn two_tabs_pay_an_order_once() {
    let (_cluster, client) = cluster().await;
    let sku = stocked_sku(&client, "TABS", PRICE, PLENTY).await.id;
    create_promotion(&client, &sku, json!({"code": "TABS", "off_minor": 100})).await;
    let buyer = create_account(&client, "buyer").await;
    let mut balance = 1_000 * PRICE;
    fund(&client, &buyer, balance).await;
    for round in 0..rounds() {
        let order_no = text(&place(&client, round, &buyer, &[(&sku, 1)]).await, "order_no");
        let pay = || act(&order_no, "pay", json!({"provider": "balance"}));
        let (one, other) = race(&client, round, &pay(), &pay()).await;
        let paid = [one.expect(200), other.expect(200)];
        assert!(paid.iter().all(|order| order["status"] == "PAID"), "{paid:?}");
        assert_eq!(paid.iter().filter(|order| order["no_change"] == true).count(), 1, "{paid:?}");
        balance -= PRICE - 100;
    }
    let wallet = read(&client, 1, &Call::get(&format!("/wallets/{buyer}"))).await;
    assert_eq!((&wallet["balance"], &wallet["held"]), (&money(balance), &money(0)));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_guest_cart_is_either_merged_at_sign_in_or_checked_out() {
    let (_cluster, client) = cluster().await;
    let sku = stocked_sku(&client, "GUEST", PRICE, PLENTY).await.id;
    let methods = json!({"payment_methods": ["balance", "cash_on_delivery"]});
    client.must(0, &Call::patch("/config/checkout", 1, methods), 200).await;
    let registration = json!({"email": "buyer@example.com", "password": "a long enough password", "name": "Buyer"});
    let signed_in = client.must(0, &Call::post("/auth/register", registration).auth(Auth::Nobody), 201).await;
    let customer = text(&signed_in, "access_token");
    for round in 0..rounds() {
        let own = client.must(0, &Call::post("/carts", json!({})).bearer(&customer), 201).await;
        let cart = client.must(0, &Call::post("/carts", json!({})).auth(Auth::Nobody), 201).await;
        let guest = text(&cart, "token");
        client.must(0, &set_line(&cart, &sku, 2).bearer(&guest), 200).await;

        let body = json!({"email": "buyer@example.com", "payment_provider": "cash_on_delivery"});
        let path = format!("/carts/{}", text(&own, "id"));
        let merge = Call::post(&format!("{path}/merge"), json!({"cart_token": guest})).bearer(&customer);
        let (ordered, merged) = race(&client, round, &check_out(&cart, body).bearer(&guest), &merge).await;
        let own = read(&client, 1, &Call::get(&path).bearer(&customer)).await;
        if ordered.status == 201 {
            assert_stale(&merged, "CHECKED_OUT");
            assert_eq!(own["lines"], json!([]), "the ordered units are in a cart again");
            assert_ne!(ordered.json()["user_id"], signed_in["customer"]["id"], "a guest ordered as the customer");
            client.must(0, &act(&text(&ordered.json(), "order_no"), "cancel", json!({})), 200).await;
        } else {
            assert_stale(&ordered, "MERGED");
            assert_eq!((merged.status, number(&own["lines"][0], "quantity")), (200, 2));
            client.must(0, &set_line(&own, &sku, 0).bearer(&customer), 200).await;
        }
    }
    assert_eq!(reserved(&client, &sku).await, 0, "an order was placed without a response");
}
