//! Who sees commissions, and the review of those that look like an agent's own purchase.

use super::*;

pub(super) fn home() -> Value {
    json!({"name": "Ada", "country": "CN", "region": "CN-33", "city": "杭州", "line1": "西湖路 1", "phone": "13800138000"})
}

/// A paused clock would pass the deadline of a request while its password is hashed.
async fn in_real_time<T>(work: impl Future<Output = T>) -> T {
    tokio::time::resume();
    let result = work.await;
    tokio::time::pause();
    result
}

impl Trade {
    /// Starts a shop whose agent has signed in as `ada@example.com`, and has saved an address.
    pub(super) async fn of_ada() -> (Self, TestAgent) {
        let trade = Self::start().await;
        let ada = in_real_time(signed_in_agent(&trade.bench, "ada", json!({}))).await;
        let save = post("/api/v2/me/addresses", json!({"address": home()}));
        trade.bench.write(with(save, &ada.token)).await.expect(201);
        (Self { agent: ada.id.clone(), ..trade }, ada)
    }

    pub(super) async fn paid_with(&self, fields: Value) -> String {
        let number = self.place(fields).await;
        self.step(&number, "pay", json!({"provider": "balance"})).await;
        number
    }

    async fn review(&self, number: &str, verdict: &str) -> Ask {
        let id = text(&self.commission(number).await["id"]);
        post(&format!("/api/v2/commissions/{id}/{verdict}"), json!({"note": "Asked her"}))
    }

    async fn listed(&self, query: &str, bearer: &str) -> Vec<String> {
        let page = self.bench.send(with(get(&format!("/api/v2/commissions?{query}")), bearer)).await.expect(200);
        let mut numbers: Vec<_> = page["data"].as_array().unwrap().iter().map(|one| text(&one["order_no"])).collect();
        numbers.sort();
        numbers
    }
}

// AffiliateWP/AffiliateWP#519: agents earned with their own purchases under another e-mail address.
#[tokio::test(start_paused = true)]
async fn the_contact_data_of_the_agent_flag_a_commission() {
    let (trade, _) = Trade::of_ada().await;
    let to = |line1: &str, phone: &str| {
        let mut address = home();
        (address["name"], address["line1"], address["phone"]) = (json!("Bob"), json!(line1), json!(phone));
        json!({"address": address})
    };
    let alias = in_real_time(member(&trade.bench, "ada+shop", None)).await.account;
    trade.act(&format!("wallets/{alias}/adjust"), json!({"amount": money(10_000), "reason": "top up"})).await;
    for (fields, flag) in [
        (to("西湖路1", "13900139000"), "OWN_ADDRESS"),
        (to("西湖路 2", "+86 138 0013 8000"), "OWN_PHONE"),
        (json!({"user_id": alias}), "OWN_EMAIL"),
    ] {
        let number = trade.paid_with(fields).await;
        check_fields(&trade.commission(&number).await, json!({"flags": [flag], "flagged": true}));
    }
    let moved = trade.paid_with(to("西湖路 2", "13900139000")).await;
    assert_eq!(trade.commission(&moved).await["flagged"], false);
    trade.step(&moved, "address", to("西湖路 1", "13900139000")).await;
    assert_eq!(trade.commission(&moved).await["flags"], json!(["OWN_ADDRESS"]));
}

#[tokio::test(start_paused = true)]
async fn a_flagged_commission_waits_until_staff_accept_it() {
    let (trade, ada) = Trade::of_ada().await;
    let bench = &trade.bench;
    configure(bench, Method::PUT, "commission", json!({"levels": [{"level": 1, "rate_bps": 1_000}], "freeze_days": 0}))
        .await;
    let (number, honest) = (trade.paid_with(json!({"address": home()})).await, trade.paid().await);
    complete(bench, &number).await;
    assert_eq!(trade.when_due(&number).await, "FROZEN 1000 0");
    assert_eq!(trade.listed("flagged=1", SHOP_KEY).await, [number.as_str()]);
    assert_eq!(bench.send(get("/api/v2/reports/tasks")).await.expect(200)["commissions_to_review"], 1);
    bench.write(trade.review(&honest, "accept").await).await.problem(409, "INVALID_TRANSITION");
    let accept = trade.review(&number, "accept").await.key("accept");
    bench.write(with(accept.clone(), &ada.token)).await.expect(403);
    let accepted = bench.write(accept.clone()).await.expect(200);
    check_fields(&accepted, json!({"flagged": false, "review": {"by": "shop", "note": "Asked her"}}));
    let trail =
        bench.send(get(&format!("/api/v2/audit?actor=shop&object={}", text(&accepted["id"])))).await.expect(200);
    assert_eq!(trail["data"][0]["changes"][0]["amounts"], json!([{"kind": "REVIEWED", "amount": money(1_000)}]));
    let path = format!("/api/v2/commissions/{}", text(&accepted["id"]));
    bench.until(&path, |commission| commission["status"] == "AVAILABLE").await;
    assert_eq!(bench.write(accept).await.expect(200), accepted);
    assert!(trade.listed("flagged=1", SHOP_KEY).await.is_empty());
}

#[tokio::test(start_paused = true)]
async fn a_voided_commission_stays_reversed_whatever_its_order_does() {
    let trade = Trade::start().await;
    let (pending, released) = (trade.paid().await, trade.completed().await);
    trade.when_due(&released).await;
    for number in [&pending, &released] {
        let voided = trade.bench.write(trade.review(number, "void").await).await.expect(200);
        check_fields(&voided, json!({"status": "REVERSED", "voided": true, "earned": money(1_000)}));
        trade.bench.write(trade.review(number, "void").await).await.problem(409, "INVALID_TRANSITION");
        trade.refund_one(number).await;
    }
    complete(&trade.bench, &pending).await;
    assert_eq!(trade.when_due(&pending).await, "REVERSED 0 0");
    assert_eq!(balance(&trade.bench, &trade.agent).await, [0, 0]);
    assert_eq!(booked(&trade.bench, "commission_expense").await, 0);
}

#[tokio::test(start_paused = true)]
async fn an_agent_sees_only_their_own_commissions_and_not_the_buyer() {
    let (trade, ada) = Trade::of_ada().await;
    let bench = &trade.bench;
    let other = chain(bench, 1).await.remove(0);
    let own = trade.paid_with(json!({"address": home()})).await;
    let foreign = completed_order(bench, &other, &[(&trade.tea, 1)]).await;
    for (query, of_staff, of_ada) in [
        (format!("agent_id={}", ada.id), vec![own.as_str()], vec![own.as_str()]),
        (format!("order_no={foreign}"), vec![foreign.as_str()], vec![]),
        ("status=FROZEN,REVERSED".to_owned(), vec![foreign.as_str()], vec![]),
        ("status=PENDING&flagged=1".to_owned(), vec![own.as_str()], vec![own.as_str()]),
    ] {
        assert_eq!(trade.listed(&query, SHOP_KEY).await, of_staff, "{query}");
        assert_eq!(trade.listed(&query, &ada.token).await, of_ada, "{query}");
    }
    let read =
        async |path: String, bearer: &str| bench.send(with(get(&format!("/api/v2/commissions{path}")), bearer)).await;
    let (whole, hidden) = (trade.commission(&own).await, trade.commission(&foreign).await);
    let shown = read(format!("/{}", text(&whole["id"])), &ada.token).await.expect(200);
    assert_eq!([text(&whole["customer_name"]), text(&shown["customer_name"])], ["Ada", "A***"]);
    assert_eq!(shown["line_names"].as_array().unwrap().len(), shown["lines"].as_array().unwrap().len());
    assert!(shown["flagged"] == true && shown["flags"].is_null() && shown["customer_id"].is_null(), "{shown}");
    read(format!("/{}", text(&hidden["id"])), &ada.token).await.expect(404);
    read(format!("?agent_id={other}"), &ada.token).await.expect(404);
    read(String::new(), &in_real_time(member(bench, "bob", None)).await.token).await.expect(404);
    for query in ["?status=WITHDRAWN", "?agent_id=1", "?order_no=1", "?flagged=yes"] {
        read(query.to_owned(), SHOP_KEY).await.problem(400, "VALIDATION_FAILED");
    }
}

// AffiliateWP/AffiliateWP#974: agents earned with their own orders as guests.
#[tokio::test(start_paused = true)]
async fn the_address_of_an_own_order_flags_a_commission_although_it_is_not_saved() {
    let (trade, ada) = Trade::of_ada().await;
    let mut office = home();
    office["line1"] = json!("龙井路 9");
    office["phone"] = json!("13700137000");
    trade.place(json!({"user_id": ada.account, "address": office})).await;

    let number = trade.paid_with(json!({"address": office})).await;
    assert_eq!(trade.commission(&number).await["flags"], json!(["OWN_PHONE", "OWN_ADDRESS"]));
}
