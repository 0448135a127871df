//! `/cluster/time`: whether the shop's time is in doubt, and what an operator can do about it.

mod job;
mod postdated;
mod record;
mod witnesses;

use std::{sync::Arc, time::Duration};

use agora_actors::ReadError;
use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint, NoBody, OptionalBody},
    prometheus::MetricsPage,
    response::{
        problem::{ApiResult, Code, Problem},
        typed::Json,
    },
    state::ApiState,
};
use agora_domain::{
    document::GUARDS_LEVEL,
    people::Permission,
    time::{MINUTE_MS, Timestamp},
    time_leaps::{TimeLeap, TimeVoucher},
    time_returns::TimeReturn,
};
use agora_raft::{ClockGap, GapState, TimeEvidence};
use agora_storage::codec;
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use tokio::time::{Instant, sleep};

pub use self::postdated::{PostdatedList, TimeReturnPlan};

/// The leader's service that takes a [`TimeQuery`], and returns its log time and its gap.
const SERVICE: &str = "time";
const LEADER_TIMEOUT: Duration = Duration::from_secs(3);
/// Interval between two questions to a leader whose time is leaping.
const SETTLING_INTERVAL: Duration = Duration::from_millis(50);
/// Maximum time until a return must be in the rows.
const RETURN_TIMEOUT: Duration = Duration::from_secs(8);
/// Maximum difference between the time that an operator has seen and that to which the shop returns.
const PREVIEW_VALID_MS: i64 = 15 * MINUTE_MS;
/// Maximum number of returns in the life of a shop. Each list of documents passes through all of them.
const RETURNS_MAX: usize = 100;

#[derive(Clone, Copy, Serialize, Deserialize)]
enum TimeQuery {
    Read,
    Confirm { clock_ms: i64 },
    Return { to_ms: i64 },
}

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/cluster/time", Access::Admin, "getShopTime", read)
            .needs(Permission::ClusterRead)
            .about("Returns the shop's time beside that of its clocks, and whether it is in doubt."),
        Endpoint::act(Method::POST, "/api/v2/cluster/time/confirm", "confirmShopTime", confirm)
            .needs(Permission::ClusterWrite)
            .about("Confirms that the clocks are right, which ends a doubt. What then expires stays expired."),
        Endpoint::get("/api/v2/cluster/time/return", Access::Admin, "previewTimeReturn", preview_return)
            .needs(Permission::ClusterRead)
            .about("Lists what a shop whose time is ahead has done by that time, and changes nothing."),
        Endpoint::act(Method::POST, "/api/v2/cluster/time/return", "returnShopTime", return_time)
            .needs(Permission::ClusterWrite)
            .about("Sets back the time of a shop that is ahead. No order is lost, and sessions of that time end."),
        Endpoint::get("/api/v2/cluster/time/postdated", Access::Admin, "getPostdated", read_postdated)
            .needs(Permission::ClusterRead)
            .about("Lists what the shop had done by a wrong time before its latest return."),
    ]
}

pub fn start(api: &ApiState) {
    let journal = api.shop.cluster().journal().clone();
    let service = move |query: &[u8], log_ms: i64| {
        journal.reign()?;
        match codec::decode(query).ok()? {
            TimeQuery::Read => {}
            TimeQuery::Confirm { clock_ms } => journal.weigh(clock_ms, TimeEvidence::Confirmation),
            TimeQuery::Return { to_ms } => journal.return_time(to_ms),
        }
        Some(codec::encode(&(log_ms, journal.clock_gap())))
    };
    api.shop.serve_as_leader(SERVICE, Arc::new(service));

    let state = api.clone();
    api.shop.start_node_job("time", move || job::seek_evidence(state.clone()));
}

pub fn write_metrics(api: &ApiState, page: &mut MetricsPage) {
    let is_in_doubt = api.shop.cluster().journal().reign().is_some() && api.shop.is_time_in_doubt();
    page.gauge("agora_time_in_doubt", "1 on a leader whose time is in doubt.", is_in_doubt.into());
}

#[derive(Serialize, Deserialize, JsonSchema)]
pub struct ShopTime {
    pub state: TimeState,
    /// Whether work waits that deletes, cancels or pays out by the time. The shop sells all the same.
    pub in_doubt: bool,
    /// The time that new orders get.
    pub shop_at: Timestamp,
    /// The time of the voters' clocks.
    pub clock_at: Timestamp,
    /// The time of the clocks at which the doubt ends by itself; null if it does not.
    pub doubt_ends_at: Option<Timestamp>,
    /// The servers that the responding node would ask for the time.
    pub witnesses: Vec<String>,
    /// The latest leaps of the shop's time after a doubt, the oldest first.
    pub leaps: Vec<TimeLeap>,
    /// Each time that the shop's time was set back, the oldest first.
    pub returns: Vec<PastReturn>,
}

#[derive(Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct PastReturn {
    /// Entries before this log index that are later than `to` are postdated.
    pub index: u64,
    /// The shop's time before the return.
    pub from: Timestamp,
    /// The shop's time after the return.
    pub to: Timestamp,
}

impl From<&TimeReturn> for PastReturn {
    fn from(one: &TimeReturn) -> Self {
        Self { index: one.index, from: Timestamp::clamped(one.from_ms), to: Timestamp::clamped(one.to_ms) }
    }
}

/// `AGREED`: the shop follows its clocks. `CLOCK_AHEAD` and `CLOCK_BEHIND`: they differ from it by more than 15
/// minutes, and no witness has responded. `CLOCK_WRONG`: a witness agrees with the shop. `SHOP_AHEAD`: the shop has
/// followed a wrong clock, and its time runs at half speed until it returns. `UNWITNESSED_LEAP`: it has leapt by more than a day
/// without evidence.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum TimeState {
    Agreed,
    ClockAhead,
    ClockBehind,
    ClockWrong,
    ShopAhead,
    UnwitnessedLeap,
}

impl TimeState {
    fn of(gap: ClockGap) -> Self {
        match gap.state {
            GapState::Overruled => Self::ClockWrong,
            GapState::Closing if gap.return_ms().is_some() => Self::ShopAhead,
            GapState::Held | GapState::Closing if gap.is_clock_ahead() => Self::ClockAhead,
            GapState::Held => Self::ClockBehind,
            GapState::Closing | GapState::Accepted => Self::ShopAhead,
        }
    }
}

/// Returns the leader's log time and gap.
async fn ask_leader(api: &ApiState, query: TimeQuery) -> ApiResult<(i64, Option<ClockGap>)> {
    if api.shop.cluster().journal().feature_level() < GUARDS_LEVEL {
        return Ok((api.shop.now_ms(), None));
    }

    let deadline = Instant::now() + LEADER_TIMEOUT;
    loop {
        match api.shop.ask_leader(SERVICE, &codec::encode(&query), deadline).await {
            // A leap begins a new epoch.
            Err(ReadError::NoLeader) if Instant::now() < deadline => sleep(SETTLING_INTERVAL).await,
            reply => return Ok(codec::decode(&reply?)?),
        }
    }
}

async fn shop_time(api: &ApiState) -> ApiResult<ShopTime> {
    let (log_ms, gap) = ask_leader(api, TimeQuery::Read).await?;
    let view = record::latest_rows(api).await?;
    let leaps = record::load(&view)?.content;

    let doubted_until_ms = leaps.doubted_until_ms(log_ms);
    let (state, ends_ms) = match gap {
        Some(gap) => (TimeState::of(gap), job::patience_ms(gap).map(|left_ms| gap.clock_ms + left_ms)),
        None if doubted_until_ms.is_some() => (TimeState::UnwitnessedLeap, doubted_until_ms),
        None => (TimeState::Agreed, None),
    };
    // Below level 10, the leader reports no gap.
    let clock_ms = gap.map_or_else(|| api.shop.wall_ms(), |gap| gap.clock_ms);
    Ok(ShopTime {
        state,
        in_doubt: gap.map_or(doubted_until_ms.is_some(), |gap| gap.state.is_in_doubt()),
        shop_at: Timestamp::clamped(log_ms),
        clock_at: Timestamp::clamped(clock_ms),
        doubt_ends_at: ends_ms.map(Timestamp::clamped),
        witnesses: witnesses::of_shop(api).into_iter().map(|witness| witness.origin).collect(),
        leaps: leaps.leaps,
        returns: view.time_returns()?.0.iter().map(PastReturn::from).collect(),
    })
}

async fn read(call: Call) -> ApiResult<Json<ShopTime>> {
    Ok(Json::new(&shop_time(&call.api).await?))
}

async fn confirm(call: Call, _: NoBody) -> ApiResult<Json<ShopTime>> {
    let api = &call.api;
    match ask_leader(api, TimeQuery::Read).await? {
        (_, Some(gap)) if gap.state == GapState::Overruled => {
            let detail = "a witness contradicts the clocks, and the shop keeps the right time: repair NTP";
            return Err(Problem::new(Code::InvalidTransition, detail));
        }
        (_, Some(gap)) if gap.return_ms().is_some() => {
            let detail =
                "the shop is ahead of the clocks, so its deadlines would come early: run `agora cluster time return`";
            return Err(Problem::new(Code::InvalidTransition, detail));
        }
        (_, Some(gap)) => {
            record::leap(api, call.requester(), gap, gap.clock_ms, Some(TimeVoucher::Operator)).await?;
            ask_leader(api, TimeQuery::Confirm { clock_ms: gap.clock_ms }).await?;
        }
        (log_ms, None) => record::vouch(api, call.requester(), log_ms, TimeVoucher::Operator).await?,
    }

    let deadline = Instant::now() + LEADER_TIMEOUT;
    loop {
        let time = shop_time(api).await?;
        if !time.in_doubt || Instant::now() >= deadline {
            return Ok(Json::new(&time));
        }
        sleep(SETTLING_INTERVAL).await;
    }
}

/// Returns the plan, and the number of earlier returns.
async fn plan_return(api: &ApiState) -> ApiResult<(TimeReturnPlan, usize)> {
    let refused = |detail: &'static str| Err(Problem::new(Code::InvalidTransition, detail));
    if api.shop.cluster().journal().feature_level() < GUARDS_LEVEL {
        return refused("the time can return only after a finished upgrade: run `agora upgrade --finish` first");
    }
    let (log_ms, gap) = ask_leader(api, TimeQuery::Read).await?;
    let Some(to_ms) = gap.and_then(|gap| gap.return_ms()) else {
        return refused("the shop is not ahead of the right time by more than 15 minutes: see `agora cluster time`");
    };

    let view = record::latest_rows(api).await?;
    let earlier = view.time_returns()?.0.len();
    if earlier >= RETURNS_MAX {
        return refused("the time of this shop has returned too often: repair NTP, and let it slow down");
    }
    let plan = api.shop.run_blocking(move || TimeReturnPlan::read(&view, log_ms, to_ms, view.index()));
    Ok((plan.await.map_err(Problem::storage)??, earlier))
}

async fn preview_return(call: Call) -> ApiResult<Json<TimeReturnPlan>> {
    Ok(Json::new(&plan_return(&call.api).await?.0))
}

async fn read_postdated(call: Call) -> ApiResult<Json<TimeReturnPlan>> {
    let view = record::latest_rows(&call.api).await?;
    let Some(&latest) = view.time_returns()?.0.last() else {
        return Err(Problem::new(
            Code::InvalidTransition,
            "the shop's time has never returned, so nothing is postdated",
        ));
    };
    let plan =
        call.api.shop.run_blocking(move || TimeReturnPlan::read(&view, latest.from_ms, latest.to_ms, latest.index));
    Ok(Json::new(&plan.await.map_err(Problem::storage)??))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct ReturnShopTime {
    /// The right time as a preview has shown it. If the shop would return to one that is more than 15 minutes from it,
    /// nothing changes.
    to: Option<Timestamp>,
}

async fn return_time(call: Call, OptionalBody(body): OptionalBody<ReturnShopTime>) -> ApiResult<Json<TimeReturnPlan>> {
    let api = &call.api;
    let (plan, earlier) = plan_return(api).await?;
    if body.to.is_some_and(|seen| (plan.to.ms() - seen.ms()).abs() > PREVIEW_VALID_MS) {
        return Err(Problem::new(
            Code::InvalidTransition,
            "the clock is no longer as the preview has shown it: look again",
        ));
    }

    record::time_return(api, call.requester(), plan.to).await?;
    await_return(api, plan.to.ms(), earlier).await.map_err(Problem::after_write)?;
    tracing::warn!(event = "time_returned", from = %plan.from, to = %plan.to, "an operator has set the time back");
    // This waits for an epoch, so that the next request finds one.
    let _ = ask_leader(api, TimeQuery::Read).await;
    Ok(Json::new(&plan))
}

async fn await_return(api: &ApiState, to_ms: i64, earlier: usize) -> ApiResult<()> {
    ask_leader(api, TimeQuery::Return { to_ms }).await?;
    let deadline = Instant::now() + RETURN_TIMEOUT;
    while api.shop.read_local()?.time_returns()?.0.len() == earlier {
        if Instant::now() >= deadline {
            let detail = "the leader or its clock has changed: see `agora cluster time`, and try again";
            return Err(Problem::new(Code::NoLeader, detail));
        }
        sleep(SETTLING_INTERVAL).await;
    }
    Ok(())
}
