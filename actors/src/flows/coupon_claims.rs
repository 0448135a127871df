//! The claims of provisional and deferred coupons, which count towards the limits of their batch only
//! while their order can become a sale.

use agora_domain::{
    Order, OrderId, QuotaCommand, Uid,
    id::PrefixedId,
    pricing::{Coupon, CouponAction, CouponStatus, RejectionReason},
    quota::{QuotaKey, QuotaUse},
};

use crate::{
    checkout::{Checkout, Decided, FlowResult},
    flows::{
        document_grants::failed,
        documents::{perform, written},
        quotas::change_quota,
        rule_checks::{find_rule, refuse},
    },
    read::ReadView,
};

/// Takes a coupon from an order that is no sale. A provisional one returns its claim to the batch, but
/// that of a paid order stays with its buyer unless refunds return the coupon.
pub(super) async fn take_back_coupon(
    checkout: &Checkout<'_>,
    id: Uid,
    action: &CouponAction,
    order: OrderId,
    decided: &mut Decided,
) -> FlowResult<()> {
    perform::<Coupon>(checkout, id, action, decided).await?;
    let Some((_, coupon)) = written::<Coupon>(decided)?.filter(|(changed, _)| *changed == id) else { return Ok(()) };
    let (CouponStatus::Released, Some(owner)) = (coupon.status, coupon.customer_id) else { return Ok(()) };
    let (batch, is_own_released) = (coupon.batch_id.uid(), *action != CouponAction::Cancel || coupon.return_on_refund);
    for quota in
        is_own_released.then_some(QuotaKey::CustomerUses(batch, owner)).into_iter().chain([QuotaKey::Uses(batch)])
    {
        let command = QuotaCommand::Release { by: order.0, amount: 1 };
        let released = change_quota(checkout, quota.id(), command, decided).await?;
        released.map_err(|_| failed(format!("the claim of coupon {id} cannot be released")))?;
    }
    Ok(())
}

/// Returns ids and amounts of the totals of batches that an order uses for its deferred coupons.
pub(super) fn deferred_uses(view: &ReadView, order: &Order) -> FlowResult<Vec<(Uid, u64)>> {
    let mut uses = Vec::new();
    for id in order.holdings().coupons {
        uses.extend(view.content::<Coupon>(id)?.and_then(|coupon| order.use_of(QuotaKey::Uses(coupon.batch_id.uid()))));
    }
    Ok(uses)
}

/// Claims a released coupon again, for the order that a late payment revives. The transaction must
/// hold that order and the lock of the rules.
pub(super) async fn claim_again(
    checkout: &Checkout<'_>,
    id: Uid,
    order: OrderId,
    decided: &mut Decided,
) -> FlowResult<()> {
    let coupon = checkout.view()?.content::<Coupon>(id)?;
    let Some(Coupon { status: CouponStatus::Released, batch_id, customer_id: Some(owner), code, .. }) = coupon else {
        return Ok(());
    };
    let rules = checkout.applied_rules()?;
    let batch = find_rule(checkout, &rules.pricing.set().batches, batch_id.uid())?;
    let reasons = [RejectionReason::CustomerLimit, RejectionReason::UsesExhausted];
    for (QuotaUse { quota, amount, limit }, reason) in batch.claim_uses(batch_id.uid(), owner).into_iter().zip(reasons)
    {
        let used =
            change_quota(checkout, quota.id(), QuotaCommand::Use { by: order.0, amount, limit }, decided).await?;
        used.map_err(|_| refuse(checkout, Coupon::unavailable(&code, reason)))?;
    }
    Ok(())
}
