//! A shop that has followed a wrong clock, and whose time is set back.

use agora_api_base::kinds::BooksCheck;
use agora_domain::{
    OrderId,
    catalogue::Category,
    document::{DocumentId, ListKey},
    id::PrefixedId,
};

use super::*;
use crate::tests::reconciliations::ShiftedClock;

const RETURN: &str = "/api/v2/cluster/time/return";
const POSTDATED: &str = "/api/v2/cluster/time/postdated";
const AHEAD_MS: i64 = 40 * DAY_MS;

impl Bench {
    async fn follow_wrong_clock(&self, clock: &ShiftedClock) {
        clock.skip(AHEAD_MS);
        self.time_in("CLOCK_AHEAD").await;
        self.send(confirm()).await.expect(200);
    }

    /// Corrects a clock that is ahead, and sets the shop back.
    pub async fn return_time(&self, clock: &ShiftedClock, ahead_ms: i64) -> Value {
        clock.skip(-ahead_ms);
        self.until(TIME, |time| time["state"] != "AGREED").await;
        let seen_ms = ms(&self.send(get(RETURN)).await.expect(200)["to"]);
        let return_to = |ms| self.send(post(RETURN, json!({"to": Timestamp::clamped(ms)})));
        return_to(seen_ms - HOUR_MS).await.problem(409, "INVALID_TRANSITION");
        let plan = return_to(seen_ms).await.expect(200);
        let time = self.send(get(TIME)).await.expect(200);
        assert_eq!((&time["state"], &time["in_doubt"]), (&json!("AGREED"), &json!(false)));
        plan
    }

    fn short_number(&self, order: &Value) -> String {
        let id = OrderId::parse_number_or_id(&text(&order["order_no"])).unwrap();
        let view = self.state.shop.read_local().unwrap();
        let number = view.short_number(id).unwrap();
        assert_eq!(view.orders_numbered(&number).unwrap(), [id]);
        number
    }

    async fn sell(&self, sku: &str, buyer: &str) -> Value {
        let order = self.place(buyer, &[(sku, 1)]).await.expect(201);
        let path = format!("/api/v2/orders/{}/pay", text(&order["order_no"]));
        self.write(post(&path, json!({"provider": "balance"}))).await.expect(200)
    }
}

#[tokio::test(start_paused = true)]
async fn a_return_keeps_every_order_and_number_and_names_those_that_need_staff() {
    let (world, clock) = with_shiftable_clock(pausable_world());
    let stopped = Bench::wary(&world, None).await;
    for path in [RETURN, POSTDATED] {
        stopped.send(get(path)).await.problem(409, "INVALID_TRANSITION");
    }
    let week = json!({"normal_order_overtime": "7d"});
    stopped.write(ask(Method::PATCH, "/api/v2/settings").json(&week).header("if-match", "*")).await.expect(200);
    let early = stopped.unpaid_order("EARLY").await;
    pass_minutes(1).await;
    stopped.follow_wrong_clock(&clock).await;
    // Without a restart, the timers would give the order its time back.
    stopped.state.shop.shutdown().await;
    drop(stopped);

    let bench = Bench::wary(&world, None).await;
    pass_minutes(1).await;
    let (sku, buyer) = (bench.sku("TEA", 100, 9).await, bench.account(1_000).await);
    let paid = bench.sell(&sku, &buyer).await;
    let unpaid = bench.unpaid_order("UNPAID").await;
    let plan = bench.return_time(&clock, AHEAD_MS).await;
    let listed = ["orders", "unpaid_orders", "cancelled_orders", "invoices"].map(|list| plan[list]["numbers"].clone());
    assert_eq!(json!(listed), json!([["1002", "1003"], ["1003"], ["1001"], []]));
    bench.send(ask(Method::POST, RETURN)).await.problem(409, "INVALID_TRANSITION");

    let trail = bench.send(get("/api/v2/audit?topic_in=settings")).await.expect(200);
    let change = |at: usize| &trail["data"][at]["changes"][0]["after"];
    assert_eq!(change(0)["returned_to"], plan["to"], "{trail}");
    assert_eq!(change(1)["leaps"][0]["vouched_by"], "operator", "{trail}");

    let new = bench.sell(&sku, &buyer).await;
    assert_near(ms(&new["created_at"]), world.clock.wall_ms());
    let again = bench.send(get(POSTDATED)).await.expect(200);
    assert!(["orders", "unpaid_orders", "cancelled_orders"].iter().all(|list| again[list] == plan[list]), "{again}");
    bench.state.shop.shutdown().await;
    drop(bench);

    // The right time passes the wrong one.
    let bench = Bench::wary(&world, None).await;
    let time = bench.time_in("AGREED").await;
    assert_eq!((&time["leaps"], time["returns"].as_array().unwrap().len()), (&json!([]), 1));
    clock.skip(ms(&paid["created_at"]) - world.clock.wall_ms() - 2_000);
    bench.time_in("CLOCK_AHEAD").await;
    bench.send(confirm()).await.expect(200);
    let among = bench.send(post("/api/v2/orders", order(&buyer, &[(&sku, 1)])).key("among")).await.expect(201);
    assert!(text(&among["order_no"]) < text(&paid["order_no"]));
    let numbers = [&early, &paid, &unpaid, &new, &among].map(|order| bench.short_number(order));
    assert_eq!(numbers, ["1001", "1002", "1003", "1004", "1005"]);
}

#[tokio::test(start_paused = true)]
async fn keys_from_before_and_after_a_return_have_one_effect() {
    let (world, clock) = with_shiftable_clock(pausable_world());
    clock.skip(AHEAD_MS);
    let bench = Bench::in_world(ApiConfig::default(), world).await;
    let account = async |key: &str| {
        bench.send(post("/api/v2/accounts", json!({"name": "Ada", "kind": "customer"})).key(key)).await.expect(201)
    };
    // These fill all buckets of responses.
    for bucket in 0..6 {
        clock.leap(&bench, 6 * HOUR_MS).await;
        account(&format!("bucket-{bucket}")).await;
    }
    let before = account("before").await;

    bench.return_time(&clock, AHEAD_MS).await;
    let after = account("after").await;
    for _ in 0..3 {
        clock.leap(&bench, 6 * HOUR_MS).await;
        bench.account(0).await;
        assert_eq!((&account("before").await, &account("after").await), (&before, &after));
    }
    assert_eq!(bench.state.shop.cluster().counters().reigns_broken.get(), 10, "only leaps and the return end an epoch");
}

/// Kilo-Org/kilocode#14331: what was made after a clock had gone back was listed before older things.
#[tokio::test(start_paused = true)]
async fn postdated_documents_are_not_the_newest_and_exist_in_the_past() {
    let (world, clock) = with_shiftable_clock(pausable_world());
    let bench = Bench::in_world(ApiConfig::default(), world).await;
    let mut made = Vec::new();
    for name in ["Early", "Postdated", "Postdated too", "New"] {
        match name {
            "Postdated" => clock.leap(&bench, AHEAD_MS).await,
            "New" => drop(bench.return_time(&clock, AHEAD_MS).await),
            _ => {}
        }
        let category = bench.write(post("/api/v2/categories", json!({"name": name}))).await.expect(201);
        let id = DocumentId::<Category>::parse_prefixed(&text(&category["id"])).unwrap();
        made.push((id, bench.state.shop.read_local().unwrap().index()));
    }
    for (id, _) in &made {
        let rename = ask(Method::PATCH, &format!("/api/v2/categories/{id}")).json(&json!({"name": id}));
        bench.write(rename.header("if-match", "*")).await.expect(200);
    }

    let view = bench.state.shop.read_local().unwrap();
    let pages = std::iter::successors(Some(None), |last| {
        view.document_ids::<Category>(ListKey::ALL, *last, true).next().map(Result::ok)
    });
    assert!(pages.flatten().eq(made.iter().rev().map(|(id, _)| *id)));
    let pages = std::iter::successors(Some(None), |last| {
        view.document_ids::<Category>(ListKey::ALL, *last, false).next().map(Result::ok)
    });
    assert!(pages.flatten().eq(made.iter().map(|(id, _)| *id)));
    for (count, (_, index)) in (1..).zip(&made) {
        let past = view.past(*index).unwrap();
        let existed = made.iter().map(|(id, _)| past.document(view.document(*id).unwrap().unwrap()).unwrap().is_some());
        assert!(existed.eq((0..4).map(|position| position < count)), "after {count}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn after_a_return_everybody_signs_in_again_and_reports_count_the_sales_today() {
    let (world, clock) = shiftable_world();
    let bench = Bench::wary(&world, None).await;
    let (_, password) = bench.staff("ada@example.com", "OWNER").await;
    let (sku, buyer) = (bench.sku("TEA", 100, 9).await, bench.account(1_000).await);
    let sold_by = async |time_ms: i64| {
        let index = bench.state.shop.read_local().unwrap().index();
        let path = format!("/api/v2/reports/sales?from=2025-01-01&to={:.10}", Timestamp::clamped(time_ms).to_string());
        let is_ready = |report: &Value| report["building"] == false && report["as_of_index"].as_u64() >= Some(index);
        bench.until(&path, is_ready).await["totals"][0]["figures"]["net_sales"]["amount"].as_i64().unwrap_or(0)
    };

    bench.follow_wrong_clock(&clock).await;
    let (postdated, _) = bench.sign_in("ada@example.com", &password).await;
    bench.sell(&sku, &buyer).await;
    let soon_ms = real_ms() + 2 * DAY_MS;
    assert_eq!((sold_by(soon_ms).await, sold_by(soon_ms + AHEAD_MS).await), (0, 100));

    bench.return_time(&clock, AHEAD_MS).await;
    bench.send(with(get("/api/v2/me"), &postdated)).await.problem(401, "UNAUTHENTICATED");
    bench.check_sign_in(&password).await;
    bench.sell(&sku, &buyer).await;
    assert_eq!((sold_by(soon_ms).await, sold_by(soon_ms + AHEAD_MS).await), (200, 200));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shop_does_not_return_to_a_clock_that_a_witness_contradicts() {
    let (world, clock) = shiftable_world();
    let witness = StandIn::start().await;
    let bench = Bench::wary(&world, Some(&witness)).await;
    bench.time_in("AGREED").await;

    clock.skip(-AHEAD_MS);
    bench.time_in("CLOCK_WRONG").await;
    bench.send(ask(Method::POST, RETURN)).await.problem(409, "INVALID_TRANSITION");
}

/// glpi-project/glpi-agent#674: after a wrong clock, the next run stayed in the future.
#[tokio::test(start_paused = true)]
async fn the_nightly_check_continues_after_a_return() {
    let (world, clock) = with_shiftable_clock(pausable_world());
    // Noon in China. A shop that opens between midnight and the check has its first one a day later.
    clock.skip_to_dawn();
    let bench = Bench::in_world(ApiConfig::default(), world).await;
    bench.account(0).await;
    let checks_after = async |ms: i64| {
        clock.leap(&bench, ms).await;
        pass_minutes(11).await;
        bench.state.shop.read_local().unwrap().document_ids::<BooksCheck>(ListKey::ALL, None, true).count()
    };

    assert_eq!(checks_after(AHEAD_MS).await, 1);
    bench.return_time(&clock, AHEAD_MS).await;
    assert_eq!((checks_after(DAY_MS).await, checks_after(DAY_MS).await), (2, 3));
}
