//! `/cluster/time`: whether the shop's time is in doubt, and an operator's word that the clocks are right.

mod job;
mod record;
mod witnesses;

use std::{sync::Arc, time::Duration};

use agora_actors::{Consistency, ReadError};
use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint, NoBody},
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
    time::Timestamp,
    time_leaps::{TimeLeap, TimeVoucher},
};
use agora_raft::{ClockGap, GapState, TimeEvidence};
use agora_storage::codec;
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use tokio::time::{Instant, sleep};

/// The leader's service that returns its gap. A query has the time of the clocks that an operator confirms, if any.
const SERVICE: &str = "time";
const LEADER_TIMEOUT: Duration = Duration::from_secs(3);
/// Interval between two questions to a leader whose time is leaping.
const SETTLING_INTERVAL: Duration = Duration::from_millis(50);

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/cluster/time", Access::Admin, "getShopTime", read)
            .needs(Permission::ClusterRead)
            .about("Returns the shop's time beside that of its clocks, and whether it is in doubt."),
        Endpoint::act(Method::POST, "/api/v2/cluster/time/confirm", "confirmShopTime", confirm)
            .needs(Permission::ClusterWrite)
            .about("Confirms that the clocks are right, which ends a doubt. A leap of the time cannot be undone."),
    ]
}

pub fn start(api: &ApiState) {
    let journal = api.shop.cluster().journal().clone();
    let service = move |query: &[u8], log_ms: i64| {
        journal.reign()?;
        if let Some(clock_ms) = codec::decode::<Option<i64>>(query).ok()? {
            journal.weigh(clock_ms, TimeEvidence::Confirmation);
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
}

/// `AGREED`: the shop follows its clocks. `CLOCK_AHEAD` and `CLOCK_BEHIND`: they differ from it by more than 15
/// minutes, and no witness has responded. `CLOCK_WRONG`: a witness agrees with the shop. `SHOP_AHEAD`: the shop has
/// followed a wrong clock, and its time runs at half speed. `UNWITNESSED_LEAP`: it has leapt by more than a day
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
            GapState::Held | GapState::Closing if gap.is_clock_ahead() => Self::ClockAhead,
            GapState::Held => Self::ClockBehind,
            GapState::Closing | GapState::Accepted => Self::ShopAhead,
        }
    }
}

/// Returns the leader's log time and gap.
async fn ask_leader(api: &ApiState, confirmed_ms: Option<i64>) -> ApiResult<(i64, Option<ClockGap>)> {
    if api.shop.cluster().journal().feature_level() < GUARDS_LEVEL {
        return Ok((api.shop.now_ms(), None));
    }

    let deadline = Instant::now() + LEADER_TIMEOUT;
    loop {
        match api.shop.ask_leader(SERVICE, &codec::encode(&confirmed_ms), deadline).await {
            // A leap begins a new epoch.
            Err(ReadError::NoLeader) if Instant::now() < deadline => sleep(SETTLING_INTERVAL).await,
            reply => return Ok(codec::decode(&reply?)?),
        }
    }
}

async fn shop_time(api: &ApiState) -> ApiResult<ShopTime> {
    let (log_ms, gap) = ask_leader(api, None).await?;
    let leaps = record::load(api, Consistency::Linearizable).await?.content;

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
    })
}

async fn read(call: Call) -> ApiResult<Json<ShopTime>> {
    Ok(Json::new(&shop_time(&call.api).await?))
}

async fn confirm(call: Call, _: NoBody) -> ApiResult<Json<ShopTime>> {
    let api = &call.api;
    match ask_leader(api, None).await? {
        (_, Some(gap)) if gap.state == GapState::Overruled => {
            let detail = "a witness contradicts the clocks, and the shop keeps the right time: repair NTP";
            return Err(Problem::new(Code::InvalidTransition, detail));
        }
        (_, Some(gap)) => {
            record::leap(api, gap, gap.clock_ms, Some(TimeVoucher::Operator)).await?;
            ask_leader(api, Some(gap.clock_ms)).await?;
        }
        (log_ms, None) => record::vouch(api, log_ms, TimeVoucher::Operator).await?,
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
