//! Seeks evidence while the time is in doubt. Every node does so for itself, because any may have to
//! check a one-time code, or lead next.

use std::time::Duration;

use agora_actors::JobResult;
use agora_api_base::{response::problem::ApiResult, state::ApiState};
use agora_domain::{
    Backoff,
    people::{Actor, Requester},
    time::MINUTE_MS,
    time_leaps::TimeVoucher,
};
use agora_raft::{ClockGap, GapState, TimeEvidence, contradict};
use tokio::time::sleep;

use super::{record, witnesses};

/// Time without a witness after which log time follows clocks that are ahead of it, in milliseconds.
const PATIENCE_MS: i64 = 10 * MINUTE_MS;
/// Pauses between the rounds of requests. The network of a host that boots can be a few seconds late.
const PAUSES: Backoff<Duration> = Backoff { first: Duration::from_secs(1), max: Duration::from_secs(30) };

/// Returns the time until log time follows the clocks without evidence, in milliseconds.
pub fn patience_ms(gap: ClockGap) -> Option<i64> {
    (gap.state == GapState::Held && gap.is_clock_ahead()).then(|| (PATIENCE_MS - gap.lasted_ms).max(0))
}

pub async fn seek_evidence(api: ApiState) -> JobResult {
    let journal = api.shop.cluster().journal();
    let mut gaps = journal.gap_watch();
    let mut reigns = journal.reign_watch();
    let mut rounds = 0_u32;
    loop {
        gaps.mark_unchanged();
        reigns.mark_unchanged();
        let is_in_doubt = round(&api).await.map_err(|problem| problem.detail.to_string())?;

        let pause = PAUSES.nth(rounds);
        rounds = if is_in_doubt { rounds.saturating_add(1) } else { 0 };
        tokio::select! {
            biased;
            _ = gaps.changed() => {}
            _ = reigns.changed() => {}
            () = sleep(pause), if is_in_doubt => {}
        }
    }
}

/// Returns whether another round may be needed.
async fn round(api: &ApiState) -> ApiResult<bool> {
    let journal = api.shop.cluster().journal();
    match journal.clock_gap() {
        Some(gap) if gap.state.is_in_doubt() => settle_gap(api, gap).await?,
        None if journal.reign().is_some() && api.shop.is_time_in_doubt() => settle_leap(api).await?,
        Some(_) | None => return Ok(false),
    }
    Ok(true)
}

async fn settle_gap(api: &ApiState, asked: ClockGap) -> ApiResult<()> {
    let journal = api.shop.cluster().journal();
    let witnessed_ms = witnesses::ask(api, &[asked.clock_ms, asked.log_ms]).await;
    let Some(gap) = journal.clock_gap() else { return Ok(()) };

    let (evidence, to_ms, voucher) = match witnessed_ms {
        Some(time_ms) if contradict(time_ms, gap.clock_ms) => {
            (TimeEvidence::Witness(time_ms), time_ms, Some(TimeVoucher::Witness))
        }
        Some(_) => (TimeEvidence::Clocks, gap.clock_ms, Some(TimeVoucher::Witness)),
        // Only a leader can record that its leap has no evidence.
        None if patience_ms(gap) == Some(0) && journal.reign().is_some() => (TimeEvidence::Clocks, gap.clock_ms, None),
        None => (TimeEvidence::Nothing, gap.log_ms, None),
    };

    // Before its first epoch, a leader has dated nothing.
    if journal.reign().is_some() {
        record::leap(api, Requester::of(Actor::Timer), gap, to_ms, voucher).await?;
    }
    journal.weigh(gap.clock_ms, evidence);
    Ok(())
}

async fn settle_leap(api: &ApiState) -> ApiResult<()> {
    let now_ms = api.shop.now_ms();
    if witnesses::ask(api, &[now_ms]).await.is_some_and(|time_ms| !contradict(time_ms, now_ms)) {
        record::vouch(api, Requester::of(Actor::Timer), now_ms, TimeVoucher::Witness).await?;
    }
    Ok(())
}
