//! Compares responses with the state at one place.

use std::fmt::Debug;

use agora_history::{Account, Answer, Op, Order, Sku, Stock};

use super::Trade;
use crate::model::{Place, Verdict};

fn same<T: PartialEq + Debug>(what: &str, returned: T, truth: T) -> Verdict {
    if returned == truth { Ok(()) } else { Err(format!("{what} {returned:?} was returned instead of {truth:?}")) }
}

fn units(stock: i64) -> u64 {
    u64::try_from(stock).unwrap_or(u64::MAX)
}

pub(super) fn sku(trade: &Trade<'_>, returned: &Sku, place: Place) -> Verdict {
    let known = trade.skus.get(returned.id.as_str()).ok_or_else(|| format!("{} never existed", returned.id))?;
    let terms = known.terms.at(place).ok_or_else(|| format!("{} did not exist yet", returned.id))?;
    same("code", returned.code.as_str(), known.code)?;
    same("price", returned.price, terms.price)?;
    same("sellable", returned.sellable, terms.sellable)?;
    same("version", returned.version, terms.version)
}

pub(super) fn stock(trade: &Trade<'_>, returned: &Stock, place: Place) -> Verdict {
    let known = trade.skus.get(returned.sku.as_str()).ok_or_else(|| format!("{} never existed", returned.sku))?;
    let stock = known.stock.at(place).ok_or_else(|| format!("{} did not exist yet", returned.sku))?;
    let in_order = (returned.on_hand, returned.reserved, returned.available, returned.version);
    let truth = (units(stock.on_hand), units(stock.reserved), units(stock.available()), stock.version);
    same("(on hand, reserved, available, version)", in_order, truth)
}

pub(super) fn account(trade: &Trade<'_>, returned: &Account, place: Place) -> Verdict {
    let known = trade.accounts.get(returned.id.as_str()).ok_or_else(|| format!("{} never existed", returned.id))?;
    let wallet = known.at(place).ok_or_else(|| format!("{} did not exist yet", returned.id))?;
    let truth = (wallet.balance, wallet.held, wallet.version);
    same("(balance, held, version)", (returned.balance, returned.held, returned.version), truth)
}

/// Compares an order in the response to a read, or to the write that changed it.
pub(super) fn order(trade: &Trade<'_>, returned: &Order, place: Place) -> Verdict {
    same("no_change", returned.no_change, false)?;
    unchanged_order(trade, returned, place)
}

/// Compares an order in the response to a write that found it as requested.
pub(super) fn unchanged_order(trade: &Trade<'_>, returned: &Order, place: Place) -> Verdict {
    let known = trade.orders.get(returned.id.as_str()).ok_or_else(|| format!("{} never existed", returned.id))?;
    let version = known.version_at(place);
    let steps = &known.steps[..version];
    let Some(last) = steps.last() else { return Err(format!("{} did not exist yet", returned.id)) };
    same("version", returned.version, version as u64)?;
    same("status", returned.status.as_str(), last.status.name())?;
    same("account", returned.account.as_str(), known.account)?;
    same("total", returned.total, known.total)?;
    let lines = returned.lines.iter().map(|line| (line.sku.as_str(), i64::from(line.quantity), line.unit_price));
    let mut lines: Vec<_> = lines.collect();
    // Only the lines of plain orders are sorted by SKU.
    if trade.selling.applies_to(&returned.id) {
        lines.sort_unstable();
    }
    if !lines.into_iter().eq(known.lines.iter().map(|line| (line.sku, line.quantity, line.unit_price))) {
        return Err(format!("lines {:?} were returned instead of {:?}", returned.lines, known.lines));
    }
    let returned_steps = returned.steps.iter().map(|(status, index)| (status.as_str(), *index));
    // The history lists changes of the status, and refunds.
    let mut listed = steps.to_vec();
    listed.dedup_by(|step, before| {
        step.status == before.status && known.refunded.iter().all(|(at, _)| *at != step.place)
    });
    if !returned_steps.eq(listed.iter().map(|step| (step.status.name(), step.index))) {
        return Err(format!("steps {:?} were returned instead of {listed:?}", returned.steps));
    }
    Ok(())
}

pub(super) fn ledger(trade: &Trade<'_>, returned: (i64, i64), place: Place) -> Verdict {
    let posted = trade.posted.at(place).unwrap_or_default();
    same("(debits, credits)", returned, (posted, posted))
}

/// Compares a rule, its usage, a coupon or a cart.
pub(super) fn selling(trade: &Trade<'_>, request: &Op, answer: &Answer, place: Place) -> Verdict {
    match trade.selling.shows(request, answer, place) {
        true => Ok(()),
        false => Err(format!("{answer:?} was returned, which is not the state in the feed")),
    }
}
