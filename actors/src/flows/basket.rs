//! Requests grants from several SKUs, and combines their refusals into one rejection.

use std::collections::BTreeMap;

use agora_domain::{
    AccountId, Change, Kind, Rejection, Sku, SkuCommand, SkuEvent, SkuId, Uid,
    purchase::summed_items,
    rejection::{InvalidCoupon, Shortage},
    sku::SkuRefusal,
};

use crate::{
    checkout::{Checkout, FlowResult, Halt, Round, Undecided, answer, undecided},
    grant::{Grant, HostReply},
    refusals, together,
};

/// The replies of several SKUs, grouped by result.
#[derive(Default)]
pub(super) struct SkuAnswers {
    pub(super) granted: BTreeMap<SkuId, Grant<Sku>>,
    missing: Vec<SkuId>,
    unsellable: Vec<SkuId>,
    short: Vec<Shortage>,
    other: Option<Rejection>,
    pub(super) decided_at: u64,
}

impl SkuAnswers {
    fn take(&mut self, id: SkuId, reply: HostReply<Sku>) -> FlowResult<()> {
        match reply {
            HostReply::Granted(grant) => {
                self.granted.insert(id, grant);
                Ok(())
            }
            HostReply::Refused { refusal, decided_at } => {
                self.decided_at = self.decided_at.max(decided_at);
                match refusal {
                    SkuRefusal::NotFound => self.missing.push(id),
                    SkuRefusal::NotSellable => self.unsellable.push(id),
                    // The next round finds the new location in the rows.
                    SkuRefusal::NeedsAllocation => return Err(Halt::NotNow(Kind::Sku, id.0.0)),
                    SkuRefusal::Short { requested, available } => {
                        self.short.push(Shortage { sku: id, requested, available });
                    }
                    other => self.other = Some(refusals::sku(id, other)),
                }
                Ok(())
            }
            HostReply::NotNow => Err(Halt::NotNow(Kind::Sku, id.0.0)),
            other => Err(undecided(other)),
        }
    }

    pub(super) fn first_refused(&self) -> Option<SkuId> {
        let short = self.short.iter().map(|short| &short.sku);
        self.missing.iter().chain(&self.unsellable).chain(short).next().copied()
    }

    /// Returns the rejection of the whole request, if any. The refusals are checked in order of
    /// precedence. A shortage lists every short SKU and every invalid coupon.
    pub(super) fn refusal(&mut self, invalid_coupons: Vec<InvalidCoupon>) -> Option<Rejection> {
        if !self.missing.is_empty() {
            return Some(Rejection::SkusNotFound(std::mem::take(&mut self.missing)));
        }
        if !self.unsellable.is_empty() {
            return Some(Rejection::NotSellable(std::mem::take(&mut self.unsellable)));
        }
        if !self.short.is_empty() {
            return Some(Rejection::Shortage { shortages: std::mem::take(&mut self.short), invalid_coupons });
        }
        if !invalid_coupons.is_empty() {
            return Some(Rejection::CouponsInvalid(invalid_coupons));
        }
        self.other.take()
    }
}

/// What earlier items of the same batch hold: numbers of grants per entity, and their events.
#[derive(Default)]
pub(super) struct Held {
    pub(super) skus: BTreeMap<SkuId, Vec<u64>>,
    pub(super) accounts: BTreeMap<AccountId, Vec<u64>>,
    pub(super) events: BTreeMap<SkuId, Vec<SkuEvent>>,
}

impl Held {
    pub(super) fn of_skus<'a>(grants: impl IntoIterator<Item = &'a Grant<Sku>>) -> Self {
        let mut held = Self::default();
        for grant in grants {
            held.skus.entry(SkuId(Uid(grant.id))).or_default().push(grant.number());
        }
        held
    }
}

/// Requests grants from several SKUs, either all at once or one at a time in id order.
pub(super) async fn ask_skus(
    checkout: &Checkout<'_>,
    asks: &BTreeMap<SkuId, SkuCommand>,
    held: &Held,
    one_by_one: bool,
) -> FlowResult<SkuAnswers> {
    let mut answers = SkuAnswers::default();
    let own = |id: &SkuId| held.skus.get(id).cloned().unwrap_or_default();
    if one_by_one {
        for (id, command) in asks {
            let reply = checkout.hosts.skus.ask(checkout.asker(), id.0.0, command.clone(), own(id), false);
            answers.take(*id, answer(reply).await)?;
        }
        return Ok(answers);
    }
    let asked: Vec<_> = asks
        .iter()
        .map(|(id, command)| (*id, checkout.hosts.skus.ask(checkout.asker(), id.0.0, command.clone(), own(id), false)))
        .collect();
    let mut halted = None;
    for (id, receiver) in asked {
        // Wait for every reply, even after a failure, so that all grants are dropped before the
        // request continues.
        if let Err(halt) = answers.take(id, answer(receiver).await) {
            halted.get_or_insert(halt);
        }
    }
    match halted {
        Some(halt) => Err(halt),
        None => Ok(answers),
    }
}

/// Replaces the refusals of several SKUs by those that are true of one state of the rows. This is
/// necessary because the SKUs have decided at different times.
pub(super) fn told_together(
    checkout: &Checkout<'_>,
    answers: SkuAnswers,
    asks: &BTreeMap<SkuId, SkuCommand>,
    held: &Held,
    round: Round,
) -> FlowResult<SkuAnswers> {
    let Some(first) = answers.first_refused().filter(|_| asks.len() > 1 && round.together) else {
        return Ok(answers);
    };
    let together = together::decide(checkout.rows.as_ref(), asks, &held.events)
        .map_err(|error| Halt::Undecided(Undecided::Failed(error.to_string())))?;
    if together.refused.is_empty() {
        // The shortage results from grants that are in the journal but not applied yet.
        return Err(Halt::NotTogether(first));
    }
    let mut told = SkuAnswers { decided_at: together.index, ..SkuAnswers::default() };
    for (id, refusal) in together.refused {
        told.take(id, HostReply::Refused { refusal, decided_at: together.index })?;
    }
    Ok(told)
}

/// Returns the total quantity per SKU, so that two lines for the same SKU are checked together.
pub(super) fn sum_quantities(items: &[(SkuId, u32)]) -> Result<BTreeMap<SkuId, u32>, Rejection> {
    summed_items(items).map(BTreeMap::from_iter)
}

/// Returns the granted events of a SKU as changes.
pub(super) fn sku_changes(grant: &Grant<Sku>) -> impl Iterator<Item = Change> + '_ {
    let id = SkuId(Uid(grant.id));
    grant.events.iter().map(move |event| Change::Sku(id, event.clone()))
}
