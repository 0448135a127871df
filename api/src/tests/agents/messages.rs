//! The messages to agents, and to staff about agents.
//!
//! The notifier handles events in order. So a test waits for the message of a later event before it
//! claims that an earlier one has none.

use super::*;
use crate::tests::mailbox::Mailbox;

const LOG: &str = "/api/v2/notifications";

/// An English shop with a channel for all scenes, and an agent whose commissions are not frozen.
struct Newsroom {
    bench: Bench,
    agent: TestAgent,
}

impl Newsroom {
    async fn start() -> Self {
        let bench = Bench::with(Mailbox::config()).await;
        let agent = signed_in_agent(&bench, "mei", json!({})).await;
        let levels = json!([{"level": 1, "name": "direct", "rate_bps": 1_000}]);
        for (method, page, body) in [
            (Method::PATCH, "settings", json!({"public_url": "https://shop.example", "language": "en"})),
            (Method::PATCH, "config/agents", json!({"applications_open": true, "withdrawals": {"fee_bps": 100}})),
            (Method::PUT, "config/commission", json!({"levels": levels, "freeze_days": 0})),
        ] {
            bench.write(ask(method, &format!("/api/v2/{page}")).json(&body).header("if-match", "*")).await.expect(200);
        }
        let channel = json!({"service": "PREVIEW", "name": "Mail", "staff_recipients": ["team@example.com"]});
        bench.write(post("/api/v2/notification-channels", channel)).await.expect(201);
        Self { bench, agent }
    }

    /// Waits until a scene has `count` e-mails with a status, and returns the texts of all, newest first.
    async fn mails(&self, scene: &str, status: &str, count: usize) -> Vec<String> {
        let path = format!("{LOG}?medium=EMAIL&scene={scene}&status={status}");
        let page = self.bench.until(&path, |page| page["data"].as_array().unwrap().len() >= count).await;
        let mut texts = Vec::new();
        for mail in page["data"].as_array().unwrap() {
            let mail = self.bench.send(get(&format!("{LOG}/{}", text(&mail["id"])))).await.expect(200);
            texts.push(text(&mail["content"]["text"]));
        }
        texts
    }

    /// Returns the path of the withdrawal.
    async fn withdraw(&self, minor: i64) -> String {
        let body = json!({"amount": money(minor), "channel": "bank_transfer", "account": "6222020200112233445"});
        let made = self.bench.write(with(post("/api/v2/withdrawals", body), &self.agent.token)).await.expect(201);
        format!("/api/v2/withdrawals/{}", text(&made["id"]))
    }

    async fn step(&self, path: &str, name: &str, body: Value) {
        self.bench.write(post(&format!("{path}/{name}"), body)).await.expect(200);
    }

    async fn credit(&self, minor: i64) {
        self.step(&self.agent.path(""), "adjust", json!({"amount": money(minor), "reason": "Bonus"})).await;
    }
}

/// Asserts that exactly one of the texts has all parts.
#[track_caller]
fn assert_one_has(texts: &[String], parts: &[&str]) {
    let found = texts.iter().filter(|text| parts.iter().all(|part| text.contains(part)));
    assert_eq!(found.count(), 1, "{parts:?} in {texts:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_commissions_of_an_hour_share_one_message_also_under_a_new_leader() {
    let shop = Newsroom::start().await;
    let (bench, tea) = (&shop.bench, shop.bench.sku("TEA", 5_000, 100).await);
    let earn = async |units: u64, available_minor: i64| {
        completed_order(bench, &shop.agent.id, &[(&tea, units)]).await;
        bench.until(&shop.agent.path("/balance"), |balance| balance["available"] == money(available_minor)).await;
    };
    earn(1, 500).await;
    let first = shop.mails("commission.credited", "SENT", 1).await;
    assert_one_has(&first, &["5.00 in commission", "https://shop.example/agent?lang=en#commissions", "as an agent"]);

    earn(2, 1_500).await;
    shop.mails("commission.credited", "PENDING", 1).await;
    bench.state.shop.cluster().journal().end_reign("a test");
    earn(3, 3_000).await;
    earn(4, 5_000).await;
    shop.credit(700).await;
    shop.withdraw(100).await;
    shop.mails("withdrawal.requested", "SENT", 1).await;
    let planned = shop.mails("commission.credited", "PENDING", 1).await;
    assert_eq!(planned.len(), 1);
    assert_one_has(&planned, &["45.00 in commission", "56.00"]);
    assert_eq!(shop.mails("commission.credited", "SENT", 1).await, first);
    let inbox = bench.send(with(get("/api/v2/me/notifications"), &shop.agent.token)).await.expect(200);
    assert_eq!(inbox["data"].as_array().unwrap().len(), 3);
    let oldest = &inbox["data"][2];
    assert_eq!((&oldest["link"], &oldest["order_no"]), (&json!("/agent?lang=en#commissions"), &Value::Null));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_agent_is_notified_of_a_correction_and_of_a_debt_but_not_of_a_covered_refund() {
    let shop = Newsroom::start().await;
    let (bench, tea) = (&shop.bench, shop.bench.sku("TEA", 5_000, 100).await);
    let number = paid_order(bench, &shop.agent.id, &[(&tea, 2)]).await;
    complete(bench, &number).await;
    bench.until(&shop.agent.path("/balance"), |balance| balance["available"] == money(1_000)).await;
    let refund = || post("/api/v2/refunds", json!({"order_no": number, "lines": [{"line_id": 1, "quantity": 1}]}));
    bench.write(refund()).await.expect(201);
    shop.credit(100).await;
    shop.withdraw(400).await;
    bench.write(refund()).await.expect(201);

    let mails = shop.mails("balance.corrected", "SENT", 2).await;
    assert_eq!(mails.len(), 2);
    assert_one_has(&mails, &["1.00", "Reason: Bonus", "6.00", "/agent?lang=en#statements"]);
    assert_one_has(&mails, &["5.00", "was refunded", "3.00. Your next commissions"]);
    assert_one_has(&mails, &["You owe"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn each_decision_about_a_withdrawal_keeps_its_reason_and_repeated_requests_reach_staff_once() {
    let shop = Newsroom::start().await;
    shop.credit(100_000).await;
    shop.step(&shop.withdraw(1_000).await, "cancel", json!({})).await;
    shop.step(&shop.withdraw(2_000).await, "reject", json!({"reason": "Wrong name"})).await;
    let path = shop.withdraw(30_000).await;
    shop.step(&path, "approve", json!({})).await;
    shop.step(&path, "mark-failed", json!({"reason": "Closed account"})).await;
    shop.step(&path, "retry", json!({})).await;
    shop.step(&path, "mark-paid", json!({"reference": "Statement 7"})).await;

    let mails = shop.mails("withdrawal.reviewed", "SENT", 5).await;
    assert_eq!(mails.len(), 5);
    assert_one_has(&mails, &["20.00 was declined.", "Reason: Wrong name"]);
    assert_one_has(&mails, &["300.00 has failed.", "Reason: Closed account", "back in your balance"]);
    assert_one_has(&mails, &["300.00 has been paid.", "297.00", "/agent?lang=en#withdrawals"]);
    assert_eq!(mails.iter().filter(|mail| mail.contains("is approved") && !mail.contains("Reason")).count(), 2);
    let requests = shop.mails("withdrawal.requested", "SENT", 2).await;
    assert_eq!(requests.len(), 2);
    assert_one_has(&requests, &["mei has requested", "300.00", "https://shop.example/console/#/withdrawals"]);
    assert!(mails.iter().chain(&requests).all(|mail| !mail.contains("3445") && !mail.contains("Statement")));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_applicant_hears_why_and_only_staff_for_agents_hear_of_the_application() {
    let shop = Newsroom::start().await;
    let (bench, lan) = (&shop.bench, member(&shop.bench, "lan", None).await);
    let apply = || with(post("/api/v2/me/agent", json!({})), &lan.token);
    let refused = bench.send(with(get("/api/v2/commissions"), &lan.token)).await.problem(404, "NOT_FOUND");
    assert!(text(&refused["detail"]).contains("POST /me/agent"), "{refused}");
    bench.write(apply()).await.expect(201);
    let refused = bench.write(apply()).await.problem(409, "INVALID_TRANSITION");
    assert!(text(&refused["detail"]).contains("wait for the shop's decision"), "{refused}");
    let own = bench.send(with(get("/api/v2/me/agent"), &lan.token)).await.expect(200);
    let path = format!("/api/v2/agents/{}", text(&own["id"]));
    shop.step(&path, "reject", json!({"reason": "Where do you sell?"})).await;
    bench.write(apply()).await.expect(201);
    let approval = json!({"status": "ACTIVE", "reason": "A friend of the owner"});
    bench.write(ask(Method::PATCH, &path).json(&approval).header("if-match", "*")).await.expect(200);

    let mails = shop.mails("agent.reviewed", "SENT", 2).await;
    assert_one_has(&mails, &["cannot accept", "Reason: Where do you sell?"]);
    assert_one_has(&mails, &["You are now an agent"]);
    assert!(mails.iter().all(|mail| !mail.contains("A friend")));
    for (role, count) in [("FINANCE", 2), ("WAREHOUSE", 0)] {
        let email = format!("{}@shop.example", role.to_lowercase());
        let (_, password) = bench.staff(&email, role).await;
        let (token, _) = bench.sign_in(&email, &password).await;
        let inbox = bench.send(with(get("/api/v2/me/inbox"), &token)).await.expect(200);
        let link = format!("/console/#/agents/{}", text(&own["id"]));
        assert_eq!(inbox["data"].as_array().unwrap().iter().filter(|item| item["link"] == link).count(), count);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_agent_is_asked_to_confirm_a_new_account_and_staff_are_notified_afterwards() {
    let shop = Newsroom::start().await;
    let bench = &shop.bench;
    shop.credit(1_000).await;
    let protect = ask(Method::PATCH, "/api/v2/config/agents").json(&json!({"new_payees_confirmed": true}));
    bench.write(protect.header("if-match", "*")).await.expect(200);

    let body = json!({"agent_id": shop.agent.id, "amount": money(500), "channel": "bank_transfer", "account": "12345"});
    let made =
        bench.write(with(post("/api/v2/withdrawals", body), &bench.signed_in_as("MANAGER").await)).await.expect(201);
    assert_one_has(
        &shop.mails("withdrawal.reviewed", "SENT", 1).await,
        &["5.00 needs your confirmation", "a new account"],
    );

    shop.step(&format!("/api/v2/withdrawals/{}", text(&made["id"])), "confirm-account", json!({})).await;
    assert_one_has(&shop.mails("withdrawal.requested", "SENT", 1).await, &["5.00"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_mail_about_a_refund_omits_what_has_paid_the_agents_debt() {
    let shop = Newsroom::start().await;
    let bench = &shop.bench;
    let protect = ask(Method::PATCH, "/api/v2/config/agents").json(&json!({"debts_set_off": true}));
    bench.write(protect.header("if-match", "*")).await.expect(200);
    bench.offer_all_methods().await;
    let tea = bench.sku("TEA", 10_000, 10).await;
    let refund_all = |number: &str| post("/api/v2/refunds", json!({"order_no": number, "all": true}));

    let sold = completed_order(bench, &shop.agent.id, &[(&tea, 1)]).await;
    bench.until(&shop.agent.path("/balance"), |balance| balance["available"] == money(1_000)).await;
    shop.credit(-1_000).await;
    bench.write(refund_all(&sold)).await.expect(201);

    let account = text(&bench.send(get(&shop.agent.path(""))).await.expect(200)["customer_id"]);
    let own = text(&bench.place(&account, &[(&tea, 1)]).await.expect(201)["order_no"]);
    shop.step(&format!("/api/v2/orders/{own}"), "confirm-payment", json!({"provider": "bank_transfer"})).await;
    let refund = text(&bench.write(refund_all(&own)).await.expect(201)["id"]);
    shop.step(&format!("/api/v2/refunds/{refund}"), "confirm", json!({"reference": "8", "amount": money(9_000)})).await;
    assert_one_has(&shop.mails("refund.succeeded", "SENT", 1).await, &["90.00"]);
}
