//! Reads and writes the record of the leaps.

use std::time::Duration;

use agora_actors::{Consistency, ReadView, WriteRequest};
use agora_api_base::{
    access::identity::read,
    documents::own_writes::{accepted, write_once},
    response::problem::ApiResult,
    state::ApiState,
};
use agora_domain::{
    document::{DocumentBody, Stored},
    people::Requester,
    time::Timestamp,
    time_leaps::{TimeLeap, TimeLeaps, TimeVoucher},
};
use agora_raft::{ClockGap, contradict};
use tokio::time::Instant;

const WRITE_TIMEOUT: Duration = Duration::from_secs(5);

pub async fn latest_rows(api: &ApiState) -> ApiResult<ReadView> {
    read(api, Consistency::Linearizable, None).await
}

pub fn load(view: &ReadView) -> ApiResult<Stored<TimeLeaps>> {
    Ok(view.stored_or(TimeLeaps::KIND.only_id(), TimeLeaps::default)?)
}

/// Records that log time is about to leap to `to_ms`, if that is far ahead of it. The audit trail names `by`.
pub async fn leap(
    api: &ApiState,
    by: Requester,
    gap: ClockGap,
    to_ms: i64,
    vouched_by: Option<TimeVoucher>,
) -> ApiResult<()> {
    if to_ms < gap.log_ms || !contradict(to_ms, gap.log_ms) {
        return Ok(());
    }

    let leap = TimeLeap {
        held_at: Timestamp::clamped(gap.log_ms - gap.lasted_ms),
        from: Timestamp::clamped(gap.log_ms),
        to: Timestamp::clamped(to_ms),
        vouched_by,
    };
    change(api, by, |leaps| leaps.record(leap)).await
}

/// Ends the doubt that has followed a leap, if there is one.
pub async fn vouch(api: &ApiState, by: Requester, now_ms: i64, voucher: TimeVoucher) -> ApiResult<()> {
    let vouch = |leaps: &mut TimeLeaps| {
        if leaps.doubted_until_ms(now_ms).is_some() {
            leaps.vouch(voucher);
        }
    };
    change(api, by, vouch).await
}

/// Records that log time is about to return, and removes the leaps that this undoes. They would count again when the
/// right time reaches them.
pub async fn time_return(api: &ApiState, by: Requester, to: Timestamp) -> ApiResult<()> {
    let undo = |leaps: &mut TimeLeaps| {
        leaps.leaps.retain(|leap| leap.to <= to);
        leaps.returned_to = Some(to);
    };
    change(api, by, undo).await
}

async fn change(api: &ApiState, requester: Requester, edit: impl FnOnce(&mut TimeLeaps)) -> ApiResult<()> {
    let stored = load(&latest_rows(api).await?)?;
    let mut next = stored.content.clone();
    edit(&mut next);
    if next == stored.content {
        return Ok(());
    }

    let write = WriteRequest { requester, ..write_once(api, stored.replace_with(&next).into()) };
    accepted(api.shop.submit(write, Instant::now() + WRITE_TIMEOUT).await?).map(drop)
}
