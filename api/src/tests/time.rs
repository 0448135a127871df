//! A shop of one node whose clock is wrong, or that was stopped for long.

mod returns;

use agora_api_base::config::ServiceUrls;
use agora_domain::time::{DAY_MS, HOUR_MS, MINUTE_MS, Timestamp};

use super::{
    provider_bench::{pass_minutes, pausable_world},
    reconciliations::{shiftable_world, with_shiftable_clock},
    sign_in::with,
    stand_in::{StandIn, eventually},
    *,
};

const TIME: &str = "/api/v2/cluster/time";
const JUMPS_MS: [i64; 4] = [2 * HOUR_MS, 40 * DAY_MS, -2 * HOUR_MS, -40 * DAY_MS];

fn confirm() -> Ask {
    ask(Method::POST, "/api/v2/cluster/time/confirm")
}

fn ms(time: &Value) -> i64 {
    serde_json::from_value::<Timestamp>(time.clone()).unwrap().ms()
}

fn real_ms() -> i64 {
    jiff::Timestamp::now().as_millisecond()
}

#[track_caller]
fn assert_near(found_ms: i64, expected_ms: i64) {
    assert!((found_ms - expected_ms).abs() < MINUTE_MS, "{} ms later than expected", found_ms - expected_ms);
}

impl Bench {
    /// Starts a shop that does not trust its clock.
    async fn wary(world: &World, witness: Option<&StandIn>) -> Self {
        let time_witness = witness.map(|witness| witness.url.clone()).unwrap_or_default();
        let config =
            ApiConfig { services: ServiceUrls { time_witness, ..ServiceUrls::default() }, ..ApiConfig::default() };
        Self::started_with(crate::start, config, world.clone(), RaftConfig::default()).await
    }

    async fn time_in(&self, state: &str) -> Value {
        self.until(TIME, |time| time["state"] == state).await
    }

    async fn unpaid_order(&self, code: &str) -> Value {
        let sku = self.sku(code, 100, 1).await;
        self.place(&self.account(1_000).await, &[(&sku, 1)]).await.expect(201)
    }

    async fn is_unpaid(&self, order: &Value) -> bool {
        let now = self.send(get(&format!("/api/v2/orders/{}", text(&order["order_no"])))).await.expect(200);
        now["status"] == order["status"]
    }

    async fn check_sign_in(&self, password: &str) {
        let (token, _) = self.sign_in("ada@example.com", password).await;
        self.send(with(get("/api/v2/me"), &token)).await.expect(200);
    }
}

/// GraseHotspot/grase-www-portal#61: sessions were dated by a clock that had gone back.
/// evercam/ex_nvr#404: records kept the wrong time of a clock that NTP corrected a moment later.
#[tokio::test(flavor = "multi_thread")]
async fn a_clock_that_is_wrong_for_a_moment_leaves_no_trace() {
    let (world, clock) = shiftable_world();
    let bench = Bench::wary(&world, None).await;
    let (_, password) = bench.staff("ada@example.com", "OWNER").await;
    let (early_token, _) = bench.sign_in("ada@example.com", &password).await;
    let early = bench.unpaid_order("EARLY").await;

    for jump_ms in JUMPS_MS {
        clock.skip(jump_ms);
        let time = bench.time_in(if jump_ms > 0 { "CLOCK_AHEAD" } else { "CLOCK_BEHIND" }).await;
        assert_eq!((&time["in_doubt"], time["doubt_ends_at"].is_string()), (&json!(true), jump_ms > 0));
        assert!(bench.state.metrics_page().contains("\nagora_time_in_doubt 1\n"));
        bench.check_sign_in(&password).await;
        bench.send(with(get("/api/v2/me"), &early_token)).await.expect(200);
        assert_near(ms(&bench.unpaid_order(&format!("AT{jump_ms}")).await["created_at"]), real_ms());

        clock.skip(-jump_ms);
        let time = bench.time_in("AGREED").await;
        assert_eq!((&time["in_doubt"], &time["leaps"]), (&json!(false), &json!([])));
        assert_near(ms(&time["shop_at"]), real_ms());
        bench.check_sign_in(&password).await;
    }
    assert!(bench.is_unpaid(&early).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_witness_overrules_a_wrong_clock_and_the_work_continues() {
    let (world, clock) = shiftable_world();
    let witness = StandIn::start().await;
    let bench = Bench::wary(&world, Some(&witness)).await;
    bench.time_in("AGREED").await;
    assert_eq!(witness.state.lock().requests, [""; 0], "nobody is asked without a reason");

    for jump_ms in JUMPS_MS {
        clock.skip(jump_ms);
        assert_eq!(bench.time_in("CLOCK_WRONG").await["in_doubt"], false);
        assert!(!bench.state.shop.is_time_in_doubt());
        // One-time codes and the signatures of providers are checked with this time.
        assert_near(bench.state.shop.wall_ms(), real_ms());
        bench.send(confirm()).await.problem(409, "INVALID_TRANSITION");

        clock.skip(-jump_ms);
        assert_eq!(bench.time_in("AGREED").await["leaps"], json!([]));
    }
}

/// cockroachdb/cockroach#23717: a jump forward is right after a machine was suspended.
#[tokio::test(flavor = "multi_thread")]
async fn the_shop_leaps_to_the_time_of_a_witness_and_no_further() {
    let (world, clock) = shiftable_world();
    let witness = StandIn::start().await;
    let bench = Bench::wary(&world, Some(&witness)).await;

    witness.state.lock().ahead_ms = 7 * DAY_MS;
    clock.skip(7 * DAY_MS);
    let time = bench.until(TIME, |time| time["state"] == "AGREED" && time["leaps"][0].is_object()).await;
    assert_eq!((&time["in_doubt"], &time["leaps"][0]["vouched_by"]), (&json!(false), &json!("witness")));
    assert_near(ms(&time["shop_at"]), real_ms() + 7 * DAY_MS);

    witness.state.lock().ahead_ms = 8 * DAY_MS;
    clock.skip(40 * DAY_MS);
    assert_near(ms(&bench.time_in("CLOCK_WRONG").await["shop_at"]), real_ms() + 8 * DAY_MS);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_restart_after_a_week_begins_at_the_right_time_with_a_witness() {
    let (world, clock) = shiftable_world();
    let witness = StandIn::start().await;
    let stopped = Bench::wary(&world, Some(&witness)).await;
    let early = stopped.unpaid_order("EARLY").await;
    stopped.state.shop.shutdown().await;
    drop(stopped);

    witness.state.lock().ahead_ms = 7 * DAY_MS;
    clock.skip(7 * DAY_MS);
    let bench = Bench::wary(&world, Some(&witness)).await;
    bench.time_in("AGREED").await;
    let late =
        bench.send(post("/api/v2/accounts", json!({"name": "Ada", "kind": "customer"})).key("late")).await.expect(201);
    assert_near(ms(&late["created_at"]), real_ms() + 7 * DAY_MS);
    bench.until(&format!("/api/v2/orders/{}", text(&early["order_no"])), |now| now["status"] == "CANCELLED").await;
}

#[tokio::test(start_paused = true)]
async fn without_a_witness_the_shop_leaps_after_ten_minutes_and_cancels_nothing_until_it_is_confirmed() {
    let (world, clock) = with_shiftable_clock(pausable_world());
    let bench = Bench::wary(&world, None).await;
    let order = bench.unpaid_order("EARLY").await;

    clock.skip(40 * DAY_MS);
    pass_minutes(9).await;
    bench.time_in("CLOCK_AHEAD").await;
    pass_minutes(2).await;
    let time = bench.time_in("UNWITNESSED_LEAP").await;
    assert_near(ms(&time["doubt_ends_at"]), ms(&time["leaps"][0]["to"]) + DAY_MS);
    pass_minutes(20).await;
    assert!(bench.is_unpaid(&order).await);

    let time = bench.send(confirm()).await.expect(200);
    assert_eq!((&time["state"], &time["leaps"][0]["vouched_by"]), (&json!("AGREED"), &json!("operator")));
    pass_minutes(1).await;
    assert!(!bench.is_unpaid(&order).await);
}

#[tokio::test(start_paused = true)]
async fn an_order_of_a_held_time_keeps_its_time_to_pay_across_the_leap_and_a_restart() {
    let (world, clock) = with_shiftable_clock(pausable_world());
    let stopped = Bench::wary(&world, None).await;
    let early = stopped.unpaid_order("EARLY").await;
    pass_minutes(1).await;
    clock.skip(7 * DAY_MS);
    stopped.time_in("CLOCK_AHEAD").await;
    let held = stopped.unpaid_order("HELD").await;
    assert_eq!(stopped.send(confirm()).await.expect(200)["state"], "AGREED");
    stopped.state.shop.shutdown().await;
    drop(stopped);

    let bench = Bench::wary(&world, None).await;
    pass_minutes(13).await;
    assert_eq!((bench.is_unpaid(&early).await, bench.is_unpaid(&held).await), (false, true));
    pass_minutes(4).await;
    assert!(!bench.is_unpaid(&held).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shop_whose_time_is_ahead_lets_everybody_sign_in_and_holds_its_jobs() {
    let (world, clock) = shiftable_world();
    let bench = Bench::wary(&world, None).await;
    let (_, password) = bench.staff("ada@example.com", "OWNER").await;
    let runs = Arc::new(());
    let running = Arc::clone(&runs);
    bench.state.shop.start_job("probe", move |_| {
        let run = Arc::clone(&running);
        async move {
            let _held = run;
            std::future::pending().await
        }
    });
    // The test and the job's closure hold this value, and so does each run that is not dropped.
    let is_running = || Arc::strong_count(&runs) > 2;
    eventually("the job", is_running).await;

    clock.skip(40 * DAY_MS);
    bench.time_in("CLOCK_AHEAD").await;
    bench.send(confirm()).await.expect(200);
    clock.skip(-40 * DAY_MS);
    assert_eq!(bench.time_in("CLOCK_BEHIND").await["in_doubt"], true);
    eventually("the end of the job", || !is_running()).await;
    bench.check_sign_in(&password).await;

    bench.send(confirm()).await.problem(409, "INVALID_TRANSITION");
    assert_eq!(bench.send(get("/api/v2/reports/tasks")).await.expect(200)["time_in_doubt"], true);
    bench.return_time(&clock, 0).await;
    eventually("the job again", is_running).await;
}

#[tokio::test(start_paused = true)]
async fn an_idle_shop_writes_often_enough_that_a_restart_is_no_jump() {
    let bench = Bench::wary(&pausable_world(), None).await;
    pass_minutes(16).await;
    let written_ms = bench.state.shop.read_local().unwrap().state().log_time_ms;
    assert!(bench.state.shop.now_ms() - written_ms < 6 * MINUTE_MS);
}
