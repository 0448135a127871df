//! Agents' balances, their withdrawals and their statements.

use agora_actors::WriteRequest;
use agora_domain::{
    Command, KeyRef,
    agents::PayoutGuard,
    document::{DocumentBody, DocumentOperation, DocumentRequest},
    people::{Actor, Requester},
    time::DAY_MS,
};
use futures_util::future::join_all;
use tokio::time::Instant;

use super::*;
use crate::tests::{keys::change_key, reconciliations::shiftable_world, rules::check_fields};

const WITHDRAWALS: &str = "/api/v2/withdrawals";
const CARD: &str = "6222020200112233445";

/// A shop at noon, so that no day ends during a test, with one agent.
struct Desk {
    bench: Bench,
    agent: TestAgent,
    zone: String,
}

impl Desk {
    async fn start(rules: Value, available_minor: i64) -> Self {
        Self::of(Bench::start().await, rules, available_minor).await
    }

    async fn of(bench: Bench, rules: Value, available_minor: i64) -> Self {
        let zone = format!("Etc/GMT{:+}", bench.state.shop.wall_ms() / 3_600_000 % 24 - 12);
        let desk = Self { agent: signed_in_agent(&bench, "mei", json!({})).await, bench, zone };
        desk.configure(Method::PATCH, "settings", json!({"time_zone": desk.zone})).await;
        desk.configure(Method::PATCH, "config/agents", json!({"withdrawals": rules})).await;
        if available_minor > 0 {
            desk.bench.write(desk.adjustment(available_minor, "Opening balance")).await.expect(200);
        }
        desk
    }

    async fn configure(&self, method: Method, page: &str, settings: Value) {
        let change = ask(method, &format!("/api/v2/{page}")).json(&settings);
        self.bench.write(change.header("if-match", "*")).await.expect(200);
    }

    async fn staff(&self, name: &str, role: &str) -> String {
        let email = format!("{name}@shop.example");
        let (_, password) = self.bench.staff(&email, role).await;
        self.bench.sign_in(&email, &password).await.0
    }

    fn adjustment(&self, minor: i64, reason: &str) -> Ask {
        post(&self.agent.path("/adjust"), json!({"amount": money(minor), "reason": reason}))
    }

    fn own(&self, ask: Ask) -> Ask {
        with(ask, &self.agent.token)
    }

    fn request(&self, minor: i64, channel: &str) -> Ask {
        let account = json!({"number": CARD, "name": "张三", "bank": "招商银行"});
        self.own(post(WITHDRAWALS, json!({"amount": money(minor), "channel": channel, "account": account})))
    }

    async fn requested(&self, minor: i64, channel: &str) -> Value {
        self.bench.write(self.request(minor, channel)).await.expect(201)
    }

    async fn step(&self, withdrawal: &Value, name: &str) -> Got {
        self.bench.write(step(withdrawal, name)).await
    }

    async fn read(&self, ask: Ask) -> Value {
        self.bench.send(ask.header("consistency", "leader")).await.expect(200)
    }

    /// Returns `available`, `withdrawing` and `owed`, which must equal the ledger and the last entry.
    async fn amounts(&self) -> [i64; 3] {
        let of = |balance: &Value| ["available", "withdrawing", "owed"].map(|name| minor(&balance[name]));
        let amounts = of(&self.read(self.own(get(&self.agent.path("/balance")))).await);
        assert_eq!(of(&self.read(get(&self.agent.path("/balance/entries"))).await["data"][0]), amounts);
        let books = self.bench.books().await;
        let debit = |name: &str| books[name].as_i64().unwrap_or(0);
        assert_eq!(
            [-debit("commission_available"), -debit("withdrawal_in_progress"), debit("agent_receivable")],
            amounts
        );
        amounts
    }

    /// Returns the field of `/reports/tasks`.
    async fn task(&self, name: &str) -> Value {
        self.read(get("/api/v2/reports/tasks")).await[name].clone()
    }

    /// Returns the `amounts` of the latest change of a document in the audit trail.
    async fn audited(&self, document: &Value) -> Value {
        let trail = self.read(get(&format!("/api/v2/audit?object={}", text(&document["id"])))).await;
        let changes = trail["data"][0]["changes"].as_array().unwrap();
        let change = changes.iter().find(|change| change["aggregate_id"] == document["id"]).unwrap();
        assert_eq!(change["name"], "mei");
        change["amounts"].clone()
    }

    /// Returns the number of an order whose commission of 10.00 is available.
    async fn earn(&self) -> String {
        let rates = json!({"levels": [{"level": 1, "name": "direct", "rate_bps": 1_000}], "freeze_days": 0});
        self.configure(Method::PUT, "config/commission", rates).await;
        let tea = self.bench.sku("TEA", 5_000, 10).await;
        let number = paid_order(&self.bench, &self.agent.id, &[(&tea, 2)]).await;
        let balance = self.agent.path("/balance");
        check_fields(&self.read(get(&balance)).await, json!({"pending": money(1_000), "frozen": money(0)}));
        complete(&self.bench, &number).await;
        self.bench.until(&balance, |balance| balance["available"] == money(1_000)).await;
        number
    }
}

fn minor(money: &Value) -> i64 {
    money["amount"].as_i64().unwrap_or_else(|| panic!("{money} is no money"))
}

fn path(withdrawal: &Value) -> String {
    format!("{WITHDRAWALS}/{}", text(&withdrawal["id"]))
}

fn step(withdrawal: &Value, name: &str) -> Ask {
    let body = if name == "mark-paid" { json!({"reference": "Statement 7"}) } else { json!({}) };
    post(&format!("{}/{name}", path(withdrawal)), body)
}

fn refund_one(number: &str) -> Ask {
    post("/api/v2/refunds", json!({"order_no": number, "lines": [{"line_id": 1, "quantity": 1}]}))
}

// yudao's withdrawal service at fe1a8c0 stored a fee, but transferred the whole amount.
// wyx2685/v2board#272: a withdrawal to the wallet counted as revenue.
#[tokio::test(flavor = "multi_thread")]
async fn the_payee_receives_the_amount_without_the_fee() {
    let desk = Desk::start(json!({"fee_bps": 150}), 10_000).await;
    let request = desk.request(999, "wallet").key("once");
    let first = desk.bench.write(request.clone()).await;
    let withdrawal = first.expect(201);
    check_fields(&withdrawal, json!({"fee": money(14), "payout": money(985), "account": null, "status": "REQUESTED"}));
    assert_eq!(desk.step(&withdrawal, "approve").await.expect(200)["status"], "PAID");
    assert_eq!(desk.bench.write(request).await.body, first.body);
    desk.step(&withdrawal, "approve").await.problem(409, "INVALID_TRANSITION");
    assert_eq!(desk.read(get(&format!("/api/v2/wallets/{}", desk.agent.account))).await["balance"], money(985));

    let by_bank = desk.requested(2_000, "bank_transfer").await;
    desk.step(&by_bank, "mark-paid").await.problem(409, "INVALID_TRANSITION");
    assert_eq!(desk.step(&by_bank, "approve").await.expect(200)["status"], "APPROVED");
    desk.step(&by_bank, "cancel").await.problem(409, "INVALID_TRANSITION");
    check_fields(
        &desk.step(&by_bank, "mark-paid").await.expect(200),
        json!({"status": "PAID", "reference": "Statement 7"}),
    );
    assert_eq!(desk.amounts().await, [7_001, 0, 0]);
    let books =
        json!({"bank": -1_970, "commission_available": -7_001, "commission_expense": 10_000, "withdrawal_fee": -44});
    assert_eq!(desk.bench.books().await, books);
    let fees = desk.read(get("/api/v2/ledger/entries?account=withdrawal_fee")).await;
    assert_eq!(fees["data"][0]["documents"], json!([by_bank["id"]]));
}

#[tokio::test(flavor = "multi_thread")]
async fn each_step_of_a_withdrawal_is_a_task_and_has_its_amount_in_the_audit_trail() {
    let desk = Desk::start(json!({"fee_bps": 100}), 5_000).await;
    let withdrawal = desk.requested(1_000, "bank_transfer").await;
    assert_eq!(desk.task("withdrawals_to_approve").await, 1);
    let tasks = with(get("/api/v2/reports/tasks"), &desk.staff("wen", "WAREHOUSE").await);
    assert_eq!(desk.read(tasks).await.get("withdrawals_to_approve"), None);
    for (name, to_pay, kind, minor) in
        [("approve", json!(1), "REVIEWED", 1_000), ("mark-paid", Value::Null, "PAID_OUT", 990)]
    {
        desk.step(&withdrawal, name).await.expect(200);
        assert_eq!(desk.task("withdrawals_to_approve").await, Value::Null);
        assert_eq!(desk.task("withdrawals_to_pay").await, to_pay);
        assert_eq!(desk.audited(&withdrawal).await, json!([{"kind": kind, "amount": money(minor)}]));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_postings_of_an_order_include_the_release_and_name_the_agent() {
    let desk = Desk::start(json!({}), 0).await;
    let number = desk.earn().await;
    for query in [format!("order_no={number}"), "account=commission_available".to_owned()] {
        let postings = desk.read(get(&format!("/api/v2/ledger/entries?{query}"))).await;
        let release = &postings["data"][0];
        assert_eq!(release["order_no"], json!(number));
        let leg = release["legs"].as_array().unwrap().iter().find(|leg| leg["account"] == "commission_available");
        check_fields(leg.unwrap(), json!({"agent_id": desk.agent.id, "agent_name": "mei", "credit": 1_000}));
    }
}

// getdokan/dokan#189: several requests for the same money made the balance negative.
// cedar2025/Xboard#860: the same money could be withdrawn and moved to the wallet.
#[tokio::test(flavor = "multi_thread")]
async fn the_same_money_is_withdrawn_once() {
    let desk = Desk::start(json!({}), 1_000).await;
    let requests = ["wallet", "bank_transfer"].repeat(6).into_iter().map(|channel| desk.request(400, channel));
    let all = join_all(requests.map(|request| desk.bench.write(request))).await;
    let (made, refused): (Vec<_>, Vec<_>) = all.iter().partition(|got| got.status == 201);
    assert_eq!(made.len(), 2);
    for got in refused {
        got.problem(409, "INSUFFICIENT_BALANCE");
    }
    assert_eq!(desk.amounts().await, [200, 800, 0]);
    let withdrawal = made[0].json();
    let steps = join_all(["cancel", "reject", "cancel", "reject"].map(|name| desk.step(&withdrawal, name))).await;
    assert_eq!(steps.iter().filter(|got| got.status == 200).count(), 1);
    assert_eq!(desk.amounts().await, [600, 400, 0]);
}

// BobCoderS9/SSPanel-Metron#10 and #14: a negative amount was accepted, or left a record.
// idcsmart/ZJMF-CBAP#17: a request did not take the money, so a rejection could not return it.
#[tokio::test(flavor = "multi_thread")]
async fn limits_refuse_with_their_reasons_and_returned_money_frees_the_day() {
    let desk = Desk::start(json!({"min_minor": 100, "max_minor": 500, "daily_limit_minor": 800}), 5_000).await;
    for (minor, channel, status, code) in [
        (-100, "wallet", 400, "VALIDATION_FAILED"),
        (0, "wallet", 400, "VALIDATION_FAILED"),
        (100, "cash", 400, "VALIDATION_FAILED"),
        (100, "alipay", 409, "PAYMENT_METHOD_UNAVAILABLE"),
        (100, "wechat", 400, "VALIDATION_FAILED"),
        (99, "wallet", 409, "WITHDRAWAL_BELOW_MIN"),
        (501, "wallet", 409, "WITHDRAWAL_LIMIT"),
    ] {
        desk.bench.write(desk.request(minor, channel)).await.problem(status, code);
    }
    let by_wechat = post(WITHDRAWALS, json!({"amount": money(100), "channel": "wechat"}));
    desk.bench.write(desk.own(by_wechat)).await.problem(409, "PAYMENT_METHOD_UNAVAILABLE");
    let without_account = post(WITHDRAWALS, json!({"amount": money(100), "channel": "bank_transfer"}));
    desk.bench.write(desk.own(without_account)).await.problem(400, "VALIDATION_FAILED");
    assert_eq!(desk.read(get(WITHDRAWALS)).await["data"], json!([]));

    let first = desk.requested(500, "wallet").await;
    assert_eq!(desk.amounts().await, [4_500, 500, 0]);
    desk.bench.write(desk.request(301, "wallet")).await.problem(409, "WITHDRAWAL_LIMIT");
    let terms = desk.read(desk.own(get(&desk.agent.path("/withdrawal-terms")))).await;
    check_fields(
        &terms,
        json!({"channels": ["wallet", "bank_transfer"], "min": money(100), "withdrawable": money(300)}),
    );
    desk.bench.write(desk.own(step(&first, "cancel"))).await.expect(200);
    assert_eq!(desk.amounts().await, [5_000, 0, 0]);
    desk.requested(500, "wallet").await;
    desk.requested(300, "wallet").await;
}

// getdokan/dokan#905 and #1575: the balance stayed the same after a refund.
#[tokio::test(flavor = "multi_thread")]
async fn a_refund_after_the_request_blocks_its_approval() {
    let desk = Desk::start(json!({}), 0).await;
    let number = desk.earn().await;
    let withdrawal = desk.requested(1_000, "wallet").await;
    desk.bench.write(refund_one(&number)).await.expect(201);
    assert_eq!(desk.amounts().await, [0, 1_000, 500]);
    desk.step(&withdrawal, "approve").await.problem(409, "WITHDRAWAL_LOCKED");
    assert_eq!(desk.read(get(&path(&withdrawal))).await["agent_owed"], money(500));
    desk.step(&withdrawal, "reject").await.expect(200);
    assert_eq!(desk.amounts().await, [500, 0, 0]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_withdrawal_that_races_a_refund_never_stops_it() {
    let desk = Desk::start(json!({}), 0).await;
    let number = desk.earn().await;
    let got = join_all([desk.request(1_000, "wallet"), refund_one(&number)].map(|ask| desk.bench.write(ask))).await;
    got[1].expect(201);
    let expected = if got[0].status == 201 { [0, 1_000, 500] } else { [500, 0, 0] };
    assert_eq!(desk.amounts().await, expected);
}

#[tokio::test(flavor = "multi_thread")]
async fn reviewers_differ_from_the_requester_and_from_each_other() {
    let desk = Desk::start(json!({"approval_above_minor": 500, "channels": ["mock"]}), 5_000).await;
    let finance = desk.staff("fen", "FINANCE").await;
    let body = json!({"agent_id": desk.agent.id, "amount": money(500), "channel": "mock"});
    let small = desk.bench.write(post(WITHDRAWALS, body)).await.expect(201);
    desk.step(&small, "approve").await.problem(403, "FOUR_EYES_REQUIRED");
    desk.bench.write(desk.own(step(&small, "approve"))).await.problem(403, "FORBIDDEN");
    assert_eq!(desk.bench.write(with(step(&small, "approve"), &finance)).await.expect(200)["status"], "PAID");

    let large = desk.requested(501, "mock").await;
    for _retry in 0..2 {
        assert_eq!(desk.bench.write(step(&large, "approve").key("first")).await.expect(200)["status"], "REQUESTED");
    }
    desk.step(&large, "approve").await.problem(403, "FOUR_EYES_REQUIRED");
    assert_eq!(desk.bench.write(with(step(&large, "approve"), &finance)).await.expect(200)["status"], "PAID");
    assert_eq!(desk.amounts().await, [3_999, 0, 0]);
}

#[tokio::test(flavor = "multi_thread")]
async fn only_payers_see_the_account_and_they_see_that_it_has_changed() {
    let desk = Desk::start(json!({}), 5_000).await;
    let first = desk.requested(100, "bank_transfer").await;
    assert_eq!((&first["account"]["number"], &first["payee_check"]), (&json!("****3445"), &json!("FIRST")));
    let manager = desk.staff("max", "MANAGER").await;
    for token in [&manager, &desk.agent.token] {
        assert_eq!(desk.read(with(get(&path(&first)), token)).await["account"], first["account"]);
    }
    check_fields(&desk.read(get(&path(&first))).await["account"], json!({"number": CARD, "name": "张三"}));
    desk.step(&first, "approve").await.expect(200);
    desk.step(&first, "mark-paid").await.expect(200);
    let events =
        desk.read(get("/api/v2/changes?types=agent.withdrawal.requested,agent.withdrawal.paid")).await.to_string();
    assert!(events.contains("****3445") && !events.contains(CARD) && !events.contains("encrypted"), "{events}");

    assert_eq!(desk.requested(100, "bank_transfer").await["payee_check"], "SAME");
    let body = json!({"amount": money(100), "channel": "bank_transfer", "account": "6222020200999993445"});
    for _second_attempt in 0..2 {
        let other = desk.bench.write(desk.own(post(WITHDRAWALS, body.clone()))).await.expect(201);
        check_fields(&other, json!({"payee_check": "CHANGED", "previous_account": first["account"]}));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_mistyped_iban_is_refused_and_only_an_own_account_is_used_again() {
    const IBAN: &str = "DE89 3704 0044 0532 0130 00";
    let desk = Desk::start(json!({"channels": ["bank_transfer", "alipay"]}), 5_000).await;
    let request = |channel: &str, mut body: Value| {
        (body["amount"], body["channel"]) = (money(100), json!(channel));
        post(WITHDRAWALS, body)
    };
    let to = |channel: &str, number: &str| desk.own(request(channel, json!({"account": number})));
    for number in [&IBAN[..IBAN.len() - 1], "my bank", "1234/5678"] {
        desk.bench.write(to("bank_transfer", number)).await.problem(400, "VALIDATION_FAILED");
    }
    desk.bench.write(to("alipay", "wu88@example.com")).await.expect(201);
    let first = desk.bench.write(to("bank_transfer", IBAN)).await.expect(201);
    assert_eq!(first["account"]["number"], "****3000");

    let again = |channel: &str| request(channel, json!({"same_account_as": first["id"]}));
    let repeated = desk.own(again("bank_transfer")).key("again");
    let second = desk.bench.write(repeated.clone()).await.expect(201);
    assert_eq!(desk.bench.write(repeated).await.expect(201), second);
    assert_eq!(desk.read(get(&path(&second))).await["account"]["number"], IBAN);
    let other = signed_in_agent(&desk.bench, "lin", json!({})).await;
    let both = request("bank_transfer", json!({"same_account_as": first["id"], "account": CARD}));
    for refused in [with(again("bank_transfer"), &other.token), desk.own(again("alipay")), desk.own(both)] {
        desk.bench.write(refused).await.problem(400, "VALIDATION_FAILED");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_failed_payout_is_repeated_only_with_money_that_is_still_there() {
    let desk = Desk::start(json!({}), 1_000).await;
    let failed = desk.requested(1_000, "bank_transfer").await;
    desk.step(&failed, "approve").await.expect(200);
    assert_eq!(desk.step(&failed, "mark-failed").await.expect(200)["status"], "FAILED");
    let other = desk.requested(1, "wallet").await;
    desk.step(&failed, "retry").await.problem(409, "INSUFFICIENT_BALANCE");
    desk.step(&other, "cancel").await.expect(200);
    let again = desk.step(&failed, "retry").await.expect(200);
    check_fields(&again, json!({"status": "APPROVED", "payout_no": failed["payout_no"]}));
    assert_eq!(desk.amounts().await, [0, 1_000, 0]);
    let queue = desk.read(get("/api/v2/withdrawals?status=APPROVED&sort=created_at")).await;
    assert_eq!((queue["data"].as_array().unwrap().len(), &queue["data"][0]["agent_name"]), (1, &json!("mei")));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_credit_by_staff_waits_for_a_second_person() {
    let desk = Desk::start(json!({}), 100).await;
    desk.bench.write(desk.adjustment(-101, "Fine")).await.problem(409, "INSUFFICIENT_BALANCE");
    desk.bench.write(desk.adjustment(5, " ")).await.problem(400, "VALIDATION_FAILED");
    desk.bench.write(desk.own(desk.adjustment(5, "Bonus"))).await.problem(403, "FORBIDDEN");
    desk.configure(Method::PATCH, "config/refunds", json!({"wallet_approval_above_minor": 500})).await;
    let credit = desk.bench.write(desk.adjustment(501, "Bonus")).await.expect(202);
    assert_eq!(desk.amounts().await, [100, 0, 0]);
    let approve = || post(&format!("/api/v2/balance-adjustments/{}/approve", text(&credit["id"])), json!({}));
    desk.bench.write(approve()).await.problem(403, "FOUR_EYES_REQUIRED");
    assert_eq!(desk.task("adjustments_to_approve").await, 1);
    let finance = desk.staff("fen", "FINANCE").await;
    desk.bench.write(with(approve(), &finance)).await.expect(200);
    assert_eq!(desk.task("adjustments_to_approve").await, Value::Null);
    assert_eq!(desk.audited(&credit).await, json!([{"kind": "REVIEWED", "amount": money(501)}]));
    desk.bench.write(with(approve(), &finance)).await.problem(409, "INVALID_TRANSITION");
    assert_eq!(desk.amounts().await, [601, 0, 0]);
}

#[tokio::test(flavor = "multi_thread")]
async fn after_a_restore_payouts_wait_for_an_owner() {
    let desk = Desk::start(json!({}), 1_000).await;
    let withdrawal = desk.requested(100, "bank_transfer").await;
    let guard = || get("/api/v2/withdrawals/guard");
    check_fields(&desk.read(guard()).await, json!({"is_held": false, "lineage": format!("{:032x}", 7)}));
    // The rows of a backup name the lineage of the old cluster.
    let operation = DocumentOperation::Patch(json!(PayoutGuard::allowing(6)).to_string());
    let (kind, id) = (PayoutGuard::KIND.number, Some(PayoutGuard::KIND.only_id()));
    let command = Command::Document(DocumentRequest { kind, id, if_version: None, operation });
    let key = KeyRef { hash: desk.bench.state.new_trace(), fingerprint: 0 };
    let request = WriteRequest { key, trace: 0, requester: Requester::of(Actor::Shop), command };
    desk.bench.state.shop.submit(request, Instant::now() + std::time::Duration::from_secs(60)).await.unwrap();

    desk.configure(Method::PATCH, "config/agents", json!({"applications_open": true})).await;
    assert_eq!(desk.read(guard()).await["is_held"], true);
    assert_eq!(desk.task("payouts_held").await, true);
    desk.step(&withdrawal, "approve").await.problem(409, "WITHDRAWAL_LOCKED");
    assert_eq!(desk.read(get(&path(&withdrawal))).await["is_account_whole"], false);
    let resume = || post("/api/v2/withdrawals/guard/resume", json!({"note": "Compared with the bank"}));
    desk.bench.write(with(resume(), &desk.staff("fen", "FINANCE").await)).await.problem(403, "FORBIDDEN");
    assert_eq!(desk.bench.write(resume()).await.expect(200)["is_held"], false);
    assert_eq!(desk.task("payouts_held").await, Value::Null);
    assert_eq!(desk.step(&withdrawal, "approve").await.expect(200)["payout_no"], withdrawal["payout_no"]);
}

// ssrpanel/SSRPanel#1446: the sum covered more records than the details. getdokan/dokan#1839: a fine had no reason
// in the statement. opencollective/opencollective#8546: the column of balances was empty.
// Automattic/woocommerce-payments#8522: a file did not name the time zone of its times.
#[tokio::test(flavor = "multi_thread")]
async fn a_statement_adds_up_on_every_page_and_in_its_files() {
    let desk = Desk::start(json!({"fee_bps": 100}), 0).await;
    let number = desk.earn().await;
    desk.bench.write(refund_one(&number)).await.expect(201);
    desk.step(&desk.requested(200, "wallet").await, "approve").await.expect(200);
    desk.bench.write(desk.adjustment(-50, "=1+1")).await.expect(200);
    desk.requested(100, "wallet").await;
    let statement = |query: &str| desk.own(get(&desk.agent.path(&format!("/statement?{query}"))));
    let sums = |page: &Value| {
        ["opening", "released", "reversed", "withdrawn", "adjusted", "closing"].map(|name| minor(&page[name]))
    };
    let first = desk.read(statement("limit=4")).await;
    let second = desk.read(statement(&format!("limit=4&cursor={}", text(&first["next_cursor"])))).await;
    assert_eq!([sums(&first), sums(&second)], [[0, 1_000, 500, 200, -50, 250]; 2]);
    let entries = [&first, &second].into_iter().flat_map(|page| page["data"].as_array().unwrap());
    assert_eq!(entries.map(|entry| minor(&entry["change"])).collect::<Vec<_>>(), [1_000, -500, 0, -200, -50, 0]);
    assert_eq!((&first["data"][0]["order_no"], &second["has_more"]), (&json!(number), &json!(false)));
    assert_eq!(desk.amounts().await, [150, 100, 0]);
    assert_eq!(sums(&desk.read(statement("month=2000-12")).await), [0; 6]);
    assert_eq!(sums(&desk.read(statement("month=2999-02")).await), [250, 0, 0, 0, 0, 250]);
    for bad in ["month=2026-13", "month=2026-1", "month=2026-11-01", "month=9999-12", "format=pdf"] {
        assert_eq!(desk.bench.send(statement(bad)).await.status, 400, "{bad}");
    }

    check_fields(&first["data"][3], json!({"cause": "WITHDRAWN", "fee": money(2), "payout": money(198)}));
    assert_eq!(first["data"][2].get("fee"), None);

    desk.configure(Method::PATCH, "settings", json!({"name": "Teehaus"})).await;
    let file = desk.bench.send(statement("format=csv&bom=0").header("consistency", "leader")).await;
    let lines: Vec<&str> = std::str::from_utf8(&file.body).unwrap().lines().collect();
    let opening = format!(
        "{}-01 00:00:00,{},OPENING,,,0.00,CNY,,,,mei,Teehaus,,,",
        text(&first["month"]),
        text(&first["time_zone"])
    );
    assert_eq!((lines.len(), lines[1]), (9, opening.as_str()));
    assert!(lines[5].contains(",WITHDRAWN,2.00,") && lines[5].ends_with(",Teehaus,0.02,1.98,"), "{}", lines[5]);
    assert!(lines[6].contains(",ADJUSTED,-0.50,-0.50,2.50,") && lines[6].contains("'=1+1"), "{}", lines[6]);
    assert!(lines[8].contains(" 23:59:59,") && lines[8].contains(",CLOSING,,,2.50,"), "{}", lines[8]);
    assert!(desk.bench.send(statement("format=xlsx")).await.body.starts_with(b"PK"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_statement_has_postdated_entries_in_the_month_of_the_return() {
    let (world, clock) = shiftable_world();
    let desk = Desk::of(Bench::in_world(ApiConfig::default(), world).await, json!({}), 100).await;
    clock.leap(&desk.bench, 40 * DAY_MS).await;
    desk.bench.write(desk.adjustment(20, "Postdated")).await.expect(200);
    desk.bench.return_time(&clock, 40 * DAY_MS).await;
    desk.bench.write(desk.adjustment(3, "New")).await.expect(200);

    let statement = desk.read(get(&desk.agent.path("/statement"))).await;
    let changes = Vec::from_iter(statement["data"].as_array().unwrap().iter().map(|entry| minor(&entry["change"])));
    assert_eq!((changes, minor(&statement["closing"])), (vec![100, 20, 3], 123));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_money_of_another_agent_does_not_exist() {
    let desk = Desk::start(json!({}), 1_000).await;
    let withdrawal = desk.requested(100, "wallet").await;
    let entry = desk.read(get(&desk.agent.path("/balance/entries"))).await["data"][0]["id"].clone();
    let other = signed_in_agent(&desk.bench, "lin", json!({})).await;
    let suffixes = ["/balance", "/balance/entries", "/withdrawal-terms", "/statement", "/statement?format=csv"];
    let others = [
        path(&withdrawal),
        format!("{WITHDRAWALS}?agent_id={}", desk.agent.id),
        format!("/api/v2/balance-entries/{}", text(&entry)),
    ];
    for path in suffixes.map(|suffix| desk.agent.path(suffix)).into_iter().chain(others) {
        desk.bench.send(with(get(&path), &other.token)).await.problem(404, "NOT_FOUND");
    }
    let take = post(WITHDRAWALS, json!({"agent_id": desk.agent.id, "amount": money(1), "channel": "wallet"}));
    for write in [take, step(&withdrawal, "cancel")] {
        desk.bench.write(with(write, &other.token)).await.problem(404, "NOT_FOUND");
    }
    assert_eq!(desk.read(with(get(WITHDRAWALS), &other.token)).await["data"], json!([]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refund_after_the_approval_stops_a_payout_by_hand() {
    let desk = Desk::start(json!({}), 0).await;
    let number = desk.earn().await;
    let (sent, unsent) = (desk.requested(300, "bank_transfer").await, desk.requested(700, "bank_transfer").await);
    for withdrawal in [&sent, &unsent] {
        desk.step(withdrawal, "approve").await.expect(200);
    }
    desk.bench.write(refund_one(&number)).await.expect(201);
    check_fields(&desk.read(get(&path(&unsent))).await, json!({"is_account_whole": false, "agent_owed": money(500)}));
    desk.step(&sent, "mark-paid").await.expect(200);
    assert_eq!(desk.step(&unsent, "reject").await.expect(200)["status"], "REJECTED");
    desk.step(&unsent, "retry").await.problem(409, "INVALID_TRANSITION");
    assert_eq!(desk.amounts().await, [200, 0, 0]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_manager_changes_neither_the_rules_of_withdrawals_nor_the_rates() {
    let desk = Desk::start(json!({"approval_above_minor": 500}), 0).await;
    let manager = desk.staff("max", "MANAGER").await;
    let (settings, rules) = ("/api/v2/config/agents", |rules: Value| json!({"withdrawals": rules}));
    for (method, path, body, status) in [
        (Method::PATCH, settings, rules(json!({"approval_above_minor": null})), 403),
        (Method::PATCH, settings, rules(json!({"channels": ["mock"]})), 403),
        (Method::PATCH, settings, rules(json!({"approval_above_minor": 500})), 200),
        (Method::PATCH, settings, json!({"applications_open": true}), 200),
        (Method::PUT, "/api/v2/config/commission", json!({"levels": [{"level": 1, "rate_bps": 9_000}]}), 403),
    ] {
        desk.bench.write(with(ask(method, path).json(&body).header("if-match", "*"), &manager)).await.expect(status);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn one_refund_changes_one_balance_twice() {
    let desk = Desk::start(json!({}), 0).await;
    let Desk { bench, agent, .. } = &desk;
    let levels = json!([{"level": 1, "rate_bps": 0}, {"level": 2, "rate_bps": 500}]);
    let rates = json!({"levels": levels, "self_purchase": "CREDIT", "freeze_days": 0});
    desk.configure(Method::PUT, "config/commission", rates).await;
    desk.configure(Method::PATCH, &format!("agents/{}", agent.id), json!({"tier": "A"})).await;
    let tea = bench.sku("TEA", 1_000, 10).await;
    let list = post("/api/v2/price-lists", json!({"code": "AGENTS", "name": "Agents", "agent_tiers": ["A"]}));
    let prices = format!("price-lists/{}/prices", text(&bench.write(list).await.expect(201)["id"]));
    desk.configure(Method::PUT, &prices, json!({"prices": [{"sku_id": tea, "price_minor": 600}]})).await;
    let credit = json!({"amount": money(2_000), "reason": "top up"});
    bench.write(post(&format!("/api/v2/wallets/{}/adjust", agent.account), credit)).await.expect(200);

    // The buyer is level 0 and, above the seller, level 2.
    let mut body = order(&agent.account, &[(&tea, 2)]);
    body["agent_id"] = appoint(bench, &bench.account(0).await, json!({"parent_id": agent.id})).await["id"].take();
    let number = text(&bench.write(post("/api/v2/orders", body)).await.expect(201)["order_no"]);
    bench.write(post(&format!("/api/v2/orders/{number}/pay"), json!({"provider": "balance"}))).await.expect(200);
    complete(bench, &number).await;
    let flagged = desk.read(get("/api/v2/commissions?flagged=1")).await;
    let accept = format!("/api/v2/commissions/{}/accept", text(&flagged["data"][0]["id"]));
    bench.write(post(&accept, json!({}))).await.expect(200);
    bench.until(&agent.path("/balance"), |balance| balance["available"] == money(860)).await;
    desk.requested(450, "wallet").await;
    bench.write(refund_one(&number)).await.expect(201);
    assert_eq!(desk.amounts().await, [0, 450, 20]);
    let commissions = desk.read(get(&format!("/api/v2/commissions?order_no={number}"))).await;
    let of_level = |one: &Value| ["amount", "clawback"].map(|name| minor(&one[name]));
    assert_eq!(commissions["data"].as_array().unwrap().iter().map(of_level).collect::<Vec<_>>(), [[400, 0], [30, 20]]);
}

/// interledger/rafiki#3778: stored data did not follow a new key.
#[tokio::test(flavor = "multi_thread")]
async fn the_account_of_a_payee_outlives_a_key() {
    let desk = Desk::start(json!({"fee_bps": 0}), 10_000).await;
    let paid = desk.requested(1_000, "bank_transfer").await;
    for name in ["approve", "mark-paid"] {
        desk.step(&paid, name).await.expect(200);
    }
    let open = desk.requested(2_000, "bank_transfer").await;
    desk.step(&open, "approve").await.expect(200);
    change_key(&desk.bench).await;
    assert_eq!(desk.read(get(&path(&open))).await["account"]["number"], CARD);
    desk.step(&open, "mark-paid").await.expect(200);
    let again = json!({
        "agent_id": desk.agent.id, "amount": money(1_000), "channel": "bank_transfer", "same_account_as": paid["id"],
    });
    assert_eq!(desk.bench.write(post(WITHDRAWALS, again)).await.expect(201)["payee_check"], "SAME");
    assert_eq!(desk.bench.books().await["bank"], -3_000);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_owner_needs_a_second_reviewer_only_while_there_is_one() {
    let desk = Desk::start(json!({"approval_above_minor": 500}), 5_000).await;
    let owner = desk.staff("olga", "OWNER").await;
    desk.staff("max", "MANAGER").await;
    let approve = |withdrawal: &Value| with(step(withdrawal, "approve"), &owner);
    assert_eq!(desk.bench.write(approve(&desk.requested(600, "wallet").await)).await.expect(200)["status"], "PAID");

    let (finance, _) = desk.bench.staff("fen@shop.example", "FINANCE").await;
    let waiting = desk.requested(600, "wallet").await;
    assert_eq!(desk.bench.write(approve(&waiting)).await.expect(200)["status"], "REQUESTED");
    desk.bench.write(approve(&waiting)).await.problem(403, "FOUR_EYES_REQUIRED");

    desk.configure(Method::PATCH, &format!("staff/{finance}"), json!({"status": "DISABLED"})).await;
    assert_eq!(desk.bench.write(approve(&waiting)).await.expect(200)["status"], "PAID");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_agent_or_an_owner_confirms_a_new_account_that_staff_have_entered() {
    let desk = Desk::start(json!({}), 5_000).await;
    desk.bench.set_up().await;
    let manager = desk.staff("max", "MANAGER").await;
    let finance = desk.staff("fen", "FINANCE").await;
    let request = async |account: &str| {
        let body =
            json!({"agent_id": desk.agent.id, "amount": money(500), "channel": "bank_transfer", "account": account});
        desk.bench.write(with(post(WITHDRAWALS, body), &manager)).await.expect(201)
    };
    let switch_off = ask(Method::PATCH, "/api/v2/config/agents").json(&json!({"new_payees_confirmed": false}));
    desk.bench.write(with(switch_off.header("if-match", "*"), &manager)).await.problem(403, "FORBIDDEN");

    let first = request(CARD).await;
    desk.step(&first, "approve").await.problem(409, "WITHDRAWAL_LOCKED");
    let stranger = signed_in_agent(&desk.bench, "bob", json!({})).await.token;
    for (token, status) in [(&manager, 403), (&finance, 409), (&stranger, 404)] {
        desk.bench.write(with(step(&first, "confirm-account"), token)).await.expect(status);
    }
    assert_eq!(desk.read(desk.own(get(&path(&first)))).await["account"]["number"], CARD);
    desk.bench.write(desk.own(step(&first, "confirm-account"))).await.expect(200);
    desk.step(&first, "approve").await.expect(200);
    desk.step(&first, "mark-paid").await.expect(200);

    assert!(request(CARD).await["is_account_unconfirmed"].is_null());
    assert!(desk.requested(100, "bank_transfer").await["is_account_unconfirmed"].is_null());
    let changed = request("6222020200119999999").await;
    assert_eq!(changed["is_account_unconfirmed"], true);
    let reuse = json!({"amount": money(100), "channel": "bank_transfer", "same_account_as": changed["id"]});
    desk.bench.write(desk.own(post(WITHDRAWALS, reuse))).await.expect(400);
    desk.step(&changed, "confirm-account").await.expect(200);
    desk.step(&changed, "approve").await.expect(200);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reviewer_sees_the_open_cases_and_the_assigned_buyers_behind_a_withdrawal() {
    let desk = Desk::start(json!({}), 0).await;
    let bench = &desk.bench;
    let earned = desk.earn().await;
    let manager = desk.staff("max", "MANAGER").await;
    let buyer = bench.account(3_000).await;
    let bind =
        ask(Method::PUT, &format!("/api/v2/customers/{buyer}/referrer")).json(&json!({"referrer_id": desk.agent.id}));
    bench.write(with(bind, &manager)).await.expect(200);
    let trail = desk.read(get("/api/v2/audit?topic_in=money")).await;
    assert_eq!(trail["data"][0]["changes"][0]["after"]["referrer_id"], desk.agent.id);
    assert!(trail.to_string().contains("agent.agent.created"), "{trail}");

    let cup = bench.sku("CUP", 3_000, 1).await;
    let number = text(&bench.place(&buyer, &[(&cup, 1)]).await.expect(201)["order_no"]);
    bench.write(post(&format!("/api/v2/orders/{number}/pay"), json!({"provider": "balance"}))).await.expect(200);
    complete(bench, &number).await;
    bench.until(&desk.agent.path("/balance"), |balance| balance["available"] == money(1_300)).await;
    let lines = json!([{"line_id": 1, "quantity": 1}]);
    let case = json!({"order_no": earned, "type": "RETURN_REFUND", "lines": lines, "reason": "Too bitter"});
    let case = bench.write(post("/api/v2/aftersales", case)).await.expect(201);

    let read = get(&path(&desk.requested(1_300, "wallet").await));
    let shown = desk.read(read.clone()).await;
    check_fields(&shown["open_cases"][0], json!({"id": case["id"], "order_no": earned, "commission": money(1_000)}));
    let expected = json!({"customer_id": buyer, "actor": trail["data"][0]["actor"], "commission": money(300)});
    check_fields(&shown["assigned_buyers"][0], expected);
    assert!(shown["assigned_buyers"][1].is_null(), "{shown}");
    let own = desk.read(desk.own(read)).await;
    assert!(own["open_cases"].is_null() && own["assigned_buyers"].is_null(), "{own}");
}
