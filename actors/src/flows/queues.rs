//! The queue of a flash sale.
//!
//! Each second has a quota of admissions, and a customer takes the first second that has room. Uses
//! of a quota commute, so a rush does not wait for one commit per customer. Places are in the log:
//! the order and the rate hold across all nodes and changes of the leader.

use std::ops::Range;

use agora_domain::{
    AccountId, QuotaCommand, Uid,
    document::{CodedRefusal, DocumentBody, DocumentRequest, RefusalCode},
    pricing::{FlashSale, RuleStatus},
    quota::QuotaKey,
    shop::{QUEUE_WAIT_S_MAX, QueuePlace},
    time::Timestamp,
    transaction::Outcome,
};
use serde_json::json;

use crate::{
    checkout::{Checkout, Decided, FlowResult, Halt},
    flows::{
        document_grants::{again_if_refused, use_document},
        documents::write_also,
        quotas::change_quota,
        rule_checks::{check_customer, find_rule, refuse},
    },
};

/// Returns the customer's place. Only a customer who has none, or an expired one, takes a new one.
pub(super) async fn join(checkout: &Checkout<'_>, sale_id: Uid, customer: AccountId) -> FlowResult<Decided> {
    let rules = checkout.lock_rules().await?;
    let sale = find_rule(checkout, &rules.pricing.set().flash_sales, sale_id)?;
    let seconds = open_seconds(sale, checkout.now_ms).map_err(|refusal| refuse(checkout, refusal))?;
    check_customer(checkout, customer)?;
    let (kind, id) = (QueuePlace::KIND.number, QueuePlace::id(sale_id, sale.starts_at, customer));
    let mut decided = Decided::nothing(Outcome::Document(id), 0);
    let stored = match use_document(checkout, kind, id).await {
        Ok(grant) => {
            let stored = grant.terms.clone();
            decided.grants.documents.push(grant);
            stored
        }
        Err(Halt::Refuse(..)) => None,
        Err(other) => return Err(other),
    };
    if let Some(stored) = &stored {
        let place: QueuePlace = stored.read()?;
        if checkout.now_ms < place.expires_at.ms() {
            return Ok(decided);
        }
    }
    let second = take_second(checkout, (sale_id, sale), seconds, id, &mut decided).await?;
    let place = QueuePlace::new(sale.code.clone(), customer, second);
    let request = DocumentRequest::put(id, &place).if_version(stored.map_or(0, |stored| stored.version));
    // If another request of this customer was first, the next round returns its place.
    write_also(checkout, id, &request, &mut decided).await.map_err(|halt| again_if_refused(halt, id))?;
    decided.grants.rules = Some(rules.into());
    Ok(decided)
}

/// Returns the seconds since the Unix epoch in which a customer who joins now can be admitted.
fn open_seconds(sale: &FlashSale, now_ms: i64) -> Result<Range<u64>, CodedRefusal> {
    let (starts_ms, ends_ms) = (sale.starts_at.map_or(0, Timestamp::ms), sale.ends_at.map_or(i64::MAX, Timestamp::ms));
    let obstacles = [
        (sale.status != RuleStatus::Active, "is paused"),
        (now_ms >= ends_ms, "has ended"),
        (!sale.queue, "has no queue: order without a token"),
    ];
    if let Some((_, why)) = obstacles.into_iter().find(|(applies, _)| *applies) {
        let detail = format!("flash sale {} {why}", sale.code);
        return Err(CodedRefusal::new(RefusalCode::InvalidTransition, detail, &json!({"code": sale.code})));
    }
    let first = (now_ms.unsigned_abs() / 1_000).max(starts_ms.unsigned_abs().div_ceil(1_000));
    Ok(first..ends_ms.unsigned_abs().div_ceil(1_000).min(first + QUEUE_WAIT_S_MAX))
}

/// Uses one admission of the first second that has one left, and returns that second.
async fn take_second(
    checkout: &Checkout<'_>,
    (sale_id, sale): (Uid, &FlashSale),
    seconds: Range<u64>,
    place: Uid,
    decided: &mut Decided,
) -> FlowResult<u64> {
    let limit = sale.admissions_per_second.into();
    for second in last_used_second(checkout, sale_id, seconds.clone())?..seconds.end {
        let command = QuotaCommand::Use { by: place, amount: 1, limit };
        if change_quota(checkout, QuotaKey::Admissions(sale_id, second).id(), command, decided).await?.is_ok() {
            return Ok(second);
        }
    }
    let what = format!("the wait in the queue of flash sale {}, in seconds,", sale.code);
    Err(refuse(checkout, CodedRefusal::limit(what, seconds.count())))
}

/// Returns the end of the queue in the applied rows, by binary search. Earlier seconds have room
/// after the rate was raised, but a customer who took one would overtake the others.
fn last_used_second(checkout: &Checkout<'_>, sale_id: Uid, mut seconds: Range<u64>) -> FlowResult<u64> {
    let rows = checkout.view()?;
    while seconds.start + 1 < seconds.end {
        let middle = seconds.start.midpoint(seconds.end);
        if rows.quota_used(QuotaKey::Admissions(sale_id, middle))? > 0 {
            seconds.start = middle;
        } else {
            seconds.end = middle;
        }
    }
    Ok(seconds.start)
}
