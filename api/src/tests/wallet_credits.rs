//! Credits to wallets that need approval.

use futures_util::future::join_all;

use super::{sign_in::with, *};

const CREDITS: &str = "/api/v2/wallet-credits";

fn credit(account: &str, amount: Value) -> Ask {
    post(&format!("/api/v2/wallets/{account}/adjust"), json!({"amount": amount, "reason": "goodwill"}))
}

fn review(credit: &Value, step: &str) -> Ask {
    post(&format!("{CREDITS}/{}/{step}", text(&credit["id"])), json!({}))
}

async fn balance(bench: &Bench, account: &str) -> Value {
    bench.send(get(&format!("/api/v2/wallets/{account}?currency=CNY"))).await.expect(200)["balance"]["amount"].clone()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_credit_above_the_limit_waits_for_a_second_person_and_counts_once() {
    let bench = Bench::start().await;
    let (account, finance) = (bench.account(0).await, bench.signed_in_as("FINANCE").await);
    bench.write(patch("/api/v2/config/refunds", 1, json!({"wallet_approval_above_minor": 1_000}))).await.expect(200);
    let request = with(credit(&account, money(100_000_000)), &finance).key("million");
    let waiting = bench.write(request.clone()).await.expect(202);
    assert_eq!((&waiting["status"], balance(&bench, &account).await), (&json!("REQUESTED"), json!(0)));
    bench.write(with(review(&waiting, "approve"), &finance)).await.problem(403, "FOUR_EYES_REQUIRED");
    let listed = bench.send(get(&format!("{CREDITS}?status_in=REQUESTED"))).await.expect(200);
    assert_eq!((&listed["data"][0]["id"], &listed["data"][0]["account_name"]), (&waiting["id"], &json!("Ada")));

    for (reader, count) in [(finance.clone(), json!(1)), (bench.signed_in_as("WAREHOUSE").await, Value::Null)] {
        let tasks = bench.send(with(get("/api/v2/reports/tasks"), &reader)).await.expect(200);
        assert_eq!(tasks["credits_to_approve"], count);
    }

    let approvals = join_all((0..5).map(|_| bench.write(review(&waiting, "approve")))).await;
    assert_eq!(approvals.iter().filter(|got| got.status == 200).count(), 1, "{approvals:?}");
    bench.write(review(&waiting, "reject")).await.problem(409, "INVALID_TRANSITION");
    assert_eq!(bench.write(request).await.expect(202), waiting);
    assert_eq!(balance(&bench, &account).await, 100_000_000);

    let own = bench.write(credit(&account, money(1_001))).await.expect(202);
    bench.write(review(&own, "approve")).await.problem(403, "FOUR_EYES_REQUIRED");
    assert_eq!(bench.write(review(&own, "reject")).await.expect(200)["status"], "REJECTED");
    bench.write(with(review(&own, "approve"), &finance)).await.problem(409, "INVALID_TRANSITION");
    bench.write(credit(&account, money(-100_000_000))).await.expect(200);
    bench.write(credit("acc_00000000000000000000000000", money(5_000))).await.problem(404, "NOT_FOUND");
}

#[tokio::test(flavor = "multi_thread")]
async fn neither_small_steps_nor_other_wallets_nor_another_currency_avoid_the_limit() {
    let bench = Bench::in_world(ApiConfig::default(), crate::tests::reconciliations::world_at_dawn().0).await;
    let accounts = [bench.account(0).await, bench.account(0).await];
    bench.write(patch("/api/v2/config/refunds", 1, json!({"wallet_approval_above_minor": 1_000}))).await.expect(200);
    let steps = join_all((0..10).map(|step| bench.write(credit(&accounts[step % 2], money(300))))).await;
    let count = |status| steps.iter().filter(|got| got.status == status).count();
    assert_eq!((count(200), count(202)), (3, 7), "{steps:?}");
    bench.write(credit(&accounts[0], json!({"amount": 1, "currency": "KWD"}))).await.expect(202);
    bench.write(credit(&accounts[0], money(100))).await.expect(200);
}

#[tokio::test(flavor = "multi_thread")]
async fn in_a_shop_that_is_set_up_only_an_owner_credits_alone() {
    let bench = Bench::start().await;
    let account = bench.account(0).await;
    let (finance, owner) = (bench.signed_in_as("FINANCE").await, bench.signed_in_as("OWNER").await);
    bench.write(with(credit(&account, money(1)), &finance)).await.expect(200);
    bench.set_up().await;
    let waiting = bench.write(with(credit(&account, money(1)), &finance)).await.expect(202);
    bench.write(with(review(&waiting, "approve"), &finance)).await.problem(403, "FOUR_EYES_REQUIRED");
    bench.write(with(credit(&account, money(10)), &owner)).await.expect(200);

    bench.write(patch("/api/v2/config/refunds", 2, json!({"wallet_approval_above_minor": 0}))).await.expect(200);
    let own = bench.write(with(credit(&account, money(100)), &owner)).await.expect(202);
    let approved = bench.write(with(review(&own, "approve"), &owner)).await.expect(200);
    assert_eq!((&approved["reviewed_by"], balance(&bench, &account).await), (&own["requested_by"], json!(111)));
}
