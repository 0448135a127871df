//! Flows that issue and revoke coupons.
//!
//! Every coupon is created in one transaction with its use of the batch's quota, under the lock of
//! the rules. So a batch never has more coupons than its limit allows. A deferred coupon leaves that
//! use to its order, so that claims alone cannot use up a public code.

use agora_domain::{
    AccountId, Document, OrderId, QuotaCommand, Uid,
    automations::AutomationRunReason,
    coupon_request::{CodeSeed, CouponRequest},
    document::{CodedRefusal, DocumentBody, RefusalCode, state::parse_body},
    id::PrefixedId,
    pricing::{Coupon, CouponAction, CouponBatch, CouponStatus, Promotion, RejectionReason, RuleStatus},
    quota::{QuotaKey, QuotaRefusal, QuotaUse},
    transaction::Outcome,
};
use serde_json::json;

use crate::{
    checkout::{Checkout, Decided, FlowResult},
    flows::{
        approvals,
        document_grants::again_if_refused,
        documents::{create, perform, perform_on},
        quotas::change_quota,
        rule_checks::{check_customer, check_room, find_rule, refuse},
        take_back,
    },
    quote::coupons_in_batch,
    rules::ShopRules,
};

pub(super) async fn request(checkout: &Checkout<'_>, request: &CouponRequest) -> FlowResult<Decided> {
    match request {
        CouponRequest::CreateBatch { content, seed } => create_batch(checkout, content, seed).await,
        CouponRequest::Print { batch, count, seed } => print_more(checkout, *batch, *count, seed).await,
        CouponRequest::Claim { batch_code, customer, is_by_staff } => {
            claim(checkout, batch_code, *customer, *is_by_staff).await
        }
        CouponRequest::Revoke { coupon, reason } => revoke(checkout, *coupon, reason).await,
    }
}

async fn create_batch(checkout: &Checkout<'_>, content: &str, seed: &CodeSeed) -> FlowResult<Decided> {
    let id = checkout.ids.next(checkout.now_ms, checkout.reign);
    let batch: CouponBatch = parse_body(id, content)?;
    let mut decided = Decided::nothing(Outcome::Document(id), 0);
    decided.grants.rules = Some(checkout.change_rules().await?);
    let rules = checkout.applied_rules()?;
    check_room(checkout, &rules, CouponBatch::KIND.number)?;
    let promotion = find_rule(checkout, &rules.pricing.set().promotions, batch.promotion_id.uid())?;
    if !promotion.needs_coupon {
        let detail = format!("promotion {} applies without a coupon: set needs_coupon", promotion.code);
        let details = json!({"promotion_id": batch.promotion_id});
        return Err(refuse(checkout, CodedRefusal::new(RefusalCode::InvalidTransition, detail, &details)));
    }
    create(checkout, id, &batch, &mut decided).await?;
    if batch.print > 0 {
        CouponIssuer { checkout, id, batch: &batch, promotion }.print(batch.print, seed, &mut decided).await?;
    }
    Ok(decided)
}

async fn print_more(checkout: &Checkout<'_>, id: Uid, count: u32, seed: &CodeSeed) -> FlowResult<Decided> {
    let rules = checkout.lock_rules().await?;
    let batch = find_rule(checkout, &rules.pricing.set().batches, id)?;
    if batch.public {
        let detail = format!("batch {} is public, and customers enter its own code: create another batch", batch.code);
        let details = json!({"code": batch.code});
        return Err(refuse(checkout, CodedRefusal::new(RefusalCode::InvalidTransition, detail, &details)));
    }
    if batch.ends_at.is_some_and(|end| checkout.now_ms >= end.ms()) {
        return Err(refuse(checkout, Coupon::unavailable(&batch.code, RejectionReason::Ended)));
    }
    let promotion = find_rule(checkout, &rules.pricing.set().promotions, batch.promotion_id.uid())?;
    let mut decided = Decided::nothing(Outcome::Document(id), 0);
    CouponIssuer { checkout, id, batch, promotion }.print(count, seed, &mut decided).await?;
    decided.grants.rules = Some(rules.into());
    Ok(decided)
}

async fn claim(checkout: &Checkout<'_>, code: &str, customer: AccountId, is_by_staff: bool) -> FlowResult<Decided> {
    let rules = checkout.lock_rules().await?;
    let mut decided = Decided::nothing(Outcome::None, 0);
    let issuer = open_batch(checkout, &rules, code, customer, is_by_staff)?;
    decided.outcome = Outcome::Document(add_claim(&issuer, &rules, customer, None, &mut decided).await?);
    decided.grants.rules = Some(rules.into());
    Ok(decided)
}

/// Returns the issuer of a batch from which a customer can claim now, unless a limit is reached.
fn open_batch<'a>(
    checkout: &'a Checkout<'a>,
    rules: &'a ShopRules,
    code: &str,
    customer: AccountId,
    is_by_staff: bool,
) -> FlowResult<CouponIssuer<'a>> {
    let refused = |reason| refuse(checkout, Coupon::unavailable(code, reason));
    check_customer(checkout, customer)?;
    let found = rules.pricing.batch(code).filter(|(_, batch)| batch.public || is_by_staff);
    let (id, batch) = found.ok_or_else(|| refused(RejectionReason::Unknown))?;
    // The quotas decide about the limits, because only they know the claims in flight.
    batch.check_claim(id, Some(customer), checkout.now_ms, |_| 0).map_err(refused)?;
    let promotion = find_rule(checkout, &rules.pricing.set().promotions, batch.promotion_id.uid())?;
    if promotion.status != RuleStatus::Active {
        return Err(refused(RejectionReason::Inactive));
    }
    if promotion.ends_at.is_some_and(|end| checkout.now_ms >= end.ms()) {
        return Err(refused(RejectionReason::Ended));
    }
    Ok(CouponIssuer { checkout, id, batch, promotion })
}

/// Adds an automation's coupon to a transaction that holds the lock of the rules. Returns its id, or why the
/// customer gets none. The reward for an undone sale is given again, so cancelled orders never add up to more
/// coupons. `given` has those of the run, which the rows may not show yet.
pub(super) async fn add_reward(
    checkout: &Checkout<'_>,
    batch_id: Uid,
    customer: AccountId,
    reward_for: Option<OrderId>,
    given: &[Uid],
    decided: &mut Decided,
) -> FlowResult<Result<Uid, AutomationRunReason>> {
    let rules = checkout.applied_rules()?;
    let batch = find_rule(checkout, &rules.pricing.set().batches, batch_id)?;
    let issuer = open_batch(checkout, &rules, &batch.code, customer, true)?;

    if let Some(order) = reward_for
        && let Some((stored, status)) = unearned_reward(checkout, batch_id, customer, given)?
    {
        let action = CouponAction::Reassign { order, ends_at: Coupon::end_of_new(batch, checkout.now_ms) };
        perform_on::<Coupon>(checkout, stored.id, stored.version, &action, decided).await?;
        Box::pin(take_back::follow_reward(checkout, stored.id, decided)).await?;
        return Ok(if status == CouponStatus::Available {
            Ok(stored.id)
        } else {
            Err(AutomationRunReason::CouponSpent)
        });
    }

    // A regular buyer who has reached the limit is no task for staff. The claim checks the quotas again.
    let owned = checkout.view()?.quota_used(QuotaKey::CustomerUses(batch_id, customer))?;
    if batch.per_customer_max.is_some_and(|limit| owned >= limit) {
        return Ok(Err(AutomationRunReason::CouponLimit));
    }
    add_claim(&issuer, &rules, customer, reward_for, decided).await.map(Ok)
}

fn unearned_reward(
    checkout: &Checkout<'_>,
    batch: Uid,
    customer: AccountId,
    given: &[Uid],
) -> FlowResult<Option<(Document, CouponStatus)>> {
    let view = checkout.view()?;
    for id in coupons_in_batch(&view, customer, batch)?.into_iter().filter(|id| !given.contains(id)) {
        let Some(stored) = view.document::<Coupon>(id.into())? else { continue };
        let coupon = stored.read::<Coupon>()?;
        if coupon.status != CouponStatus::Revoked && view.is_unearned(&coupon)? {
            return Ok(Some((stored, coupon.status)));
        }
    }
    Ok(None)
}

/// Adds a customer's new coupon to a transaction that holds the lock of the rules, and returns its id.
async fn add_claim(
    issuer: &CouponIssuer<'_>,
    rules: &ShopRules,
    customer: AccountId,
    reward_for: Option<OrderId>,
    decided: &mut Decided,
) -> FlowResult<Uid> {
    let CouponIssuer { checkout, id, batch, promotion } = *issuer;
    let code = batch.code.as_str();
    let refused = |reason| refuse(checkout, Coupon::unavailable(code, reason));

    let coupon = checkout.ids.next(checkout.now_ms, checkout.reign);
    let deferred = rules.pricing.set().trade.release_claimed_coupons
        && checkout.requester.actor.is_buyer()
        && batch.total_max.is_some();
    for QuotaUse { quota, amount, limit } in batch.claim_uses(id, customer) {
        if deferred && quota == QuotaKey::Uses(id) {
            if checkout.view()?.quota_used(quota)? >= limit {
                return Err(refused(RejectionReason::UsesExhausted));
            }
            continue;
        }
        let command = QuotaCommand::Use { by: coupon, amount, limit };
        if change_quota(checkout, quota.id(), command, decided).await?.is_err() {
            let is_total = quota == QuotaKey::Uses(id);
            return Err(refused(if is_total {
                RejectionReason::UsesExhausted
            } else {
                RejectionReason::CustomerLimit
            }));
        }
    }
    let own_code = Coupon::claimed_code(code, coupon);
    let content = Coupon::claimed(id, batch, &promotion.code, own_code, Some(customer), checkout.now_ms);
    issue(checkout, coupon, &Coupon { deferred, reward_for, ..content }, decided).await?;
    Ok(coupon)
}

async fn revoke(checkout: &Checkout<'_>, id: Uid, reason: &str) -> FlowResult<Decided> {
    // An action does not know the time.
    let rules = checkout.applied_rules()?;
    let coupon = checkout.view()?.content::<Coupon>(id)?.map(|coupon| rules.extended(coupon));
    if let Some(coupon) = coupon.filter(|coupon| coupon.status_at(checkout.now_ms) == CouponStatus::Expired) {
        return Err(refuse(checkout, Coupon::unavailable(&coupon.code, RejectionReason::Ended)));
    }
    let mut decided = Decided::nothing(Outcome::Document(id), 0);
    perform::<Coupon>(checkout, id, &CouponAction::Revoke { reason: reason.to_owned() }, &mut decided).await?;
    Ok(decided)
}

/// Issues coupons of the batch `id`.
struct CouponIssuer<'a> {
    checkout: &'a Checkout<'a>,
    id: Uid,
    batch: &'a CouponBatch,
    promotion: &'a Promotion,
}

impl CouponIssuer<'_> {
    async fn print(&self, count: u32, seed: &CodeSeed, decided: &mut Decided) -> FlowResult<()> {
        let Self { checkout, id, batch, promotion } = *self;
        let command = QuotaCommand::Use { by: id, amount: count.into(), limit: batch.total_max.unwrap_or(u64::MAX) };
        let used = change_quota(checkout, QuotaKey::Uses(id).id(), command, decided).await?;
        if let Err(QuotaRefusal::Exhausted { requested, available }) = used {
            let detail = format!("requested {requested} coupons, available {available}: raise total_max");
            let details = json!({"code": batch.code, "reason": RejectionReason::UsesExhausted});
            return Err(refuse(checkout, CodedRefusal::new(RefusalCode::CouponExhausted, detail, &details)));
        }
        let printed_by = approvals::rules(checkout)?.supervised_name();
        for _ in 0..count {
            let coupon = checkout.ids.next(checkout.now_ms, checkout.reign);
            let code = seed.printed_code(&batch.code, coupon);
            let content = Coupon::claimed(id, batch, &promotion.code, code, None, checkout.now_ms);
            issue(checkout, coupon, &Coupon { printed_by: printed_by.clone(), ..content }, decided).await?;
        }
        Ok(())
    }
}

async fn issue(checkout: &Checkout<'_>, id: Uid, coupon: &Coupon, decided: &mut Decided) -> FlowResult<()> {
    // If the code is taken, the next round has another one.
    create(checkout, id, coupon, decided).await.map_err(|halt| again_if_refused(halt, id))
}
