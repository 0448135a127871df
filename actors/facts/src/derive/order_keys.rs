//! The keys of an order's rows, and the steps from which they count.

use std::sync::Arc;

use agora_actors::{FeedItem, ReadView};
use agora_domain::{
    Change, DocumentEvent, Order, OrderId, OrderStatus, Uid,
    address::Address,
    buyers::Cart,
    document::DocumentBody,
    id::PrefixedId,
    order::{Part, PaymentMethod, Step},
    pricing::{Coupon, canonical_place, country_of_region, is_country},
};
use agora_storage::Result;

use super::recent::RecentMap;
use crate::row::{OrderKeys, SalesChannel};

/// Maximum number of replacements that are followed to their original order.
const REPLACEMENTS_MAX: usize = 16;

/// The orders that log entries have placed from carts.
#[derive(Default)]
pub(super) struct CartCheckouts(RecentMap<u64, Vec<OrderId>>);

impl CartCheckouts {
    pub(super) fn note(&mut self, entry: &[FeedItem]) {
        let places = |item: &&FeedItem| matches!(&item.fact.change, Change::Order(_, event) if event.is_placement());
        if let Some(item) = entry.iter().find(places) {
            self.0.insert(item.index, entry.iter().filter_map(checked_out_order).collect());
        }
    }

    fn channel(&mut self, order: &Order, rows: &ReadView) -> Result<SalesChannel> {
        if order.restock_of().is_some() {
            return Ok(SalesChannel::Restock);
        }
        if order.manual_terms().is_some() {
            return Ok(SalesChannel::Manual);
        }
        let index = order.steps.first().map_or(0, |step| step.index);
        if self.0.get(&index).is_none() {
            self.note(&rows.feed(index.saturating_sub(1), 1)?);
        }
        let is_from_cart = self.0.get(&index).is_some_and(|orders| orders.contains(&order.id));
        Ok(if is_from_cart { SalesChannel::Cart } else { SalesChannel::Api })
    }

    /// A replacement or an addition has the channel and the agent of its original order.
    pub(super) fn keys(&mut self, order: &Order, rows: &ReadView) -> Result<OrderKeys> {
        let mut original: Option<Order> = None;
        for _ in 0..REPLACEMENTS_MAX {
            let Some(earlier) = continued_order(original.as_ref().unwrap_or(order)) else { break };
            original = rows.order(earlier)?;
        }
        let original = original.as_ref().unwrap_or(order);
        let method = order.receipts().last().map(|(_, receipt)| receipt.method);
        let method = method.or_else(|| order.open_attempts().last().map(|attempt| attempt.method));
        Ok(OrderKeys {
            currency: Some(order.total.currency),
            channel: self.channel(original, rows)?,
            provider: method.or_else(|| order.payment_method()).map(PaymentMethod::as_str).map(Arc::from),
            region: order.address().and_then(region_of),
            agent: original.agents().and_then(|agents| agents.levels.first()).map(|level| level.agent),
            is_returning: false,
            is_unknown_buyer: false,
            is_test: order.is_test(),
        })
    }
}

/// Returns the order that a replacement or an addition belongs to. Reports count only that one.
pub(super) fn continued_order(order: &Order) -> Option<OrderId> {
    order.replaces().map(|exchange| exchange.order).or_else(|| order.adds_to())
}

fn checked_out_order(item: &FeedItem) -> Option<OrderId> {
    let Change::Document(_, event) = &item.fact.change else { return None };
    let DocumentEvent::Written { kind, event_type, body, .. } = event.as_ref() else { return None };
    if *kind != Cart::KIND.number || !event_type.ends_with(".checked_out") {
        return None;
    }
    OrderId::parse_number_or_id(&Cart::parse(body).ok()?.order_no?).ok()
}

/// The address of a past order can have the name of a region, or no country.
pub(super) fn region_of(address: &Address) -> Option<Arc<str>> {
    let region = address.region.as_deref().filter(|region| country_of_region(region).is_some());
    let country = is_country(&address.country).then_some(address.country.as_str());
    region.or(country).map(canonical_place).map(Arc::from)
}

pub(super) fn coupons_of(order: &Order) -> &[Uid] {
    let held = order.parts.iter().rev().find_map(|(_, part)| match part {
        Part::Holdings(holdings) => Some(holdings.coupons.as_slice()),
        _ => None,
    });
    held.unwrap_or_default()
}

/// Coupons are never removed, and keep their batch.
pub(super) fn batches_of(order: &Order, rows: &ReadView) -> Result<Vec<Uid>> {
    let mut batches = Vec::new();
    for id in coupons_of(order) {
        batches.extend(rows.content::<Coupon>(*id)?.map(|coupon| coupon.batch_id.uid()));
    }
    Ok(sorted(batches))
}

pub(super) fn sorted(mut ids: Vec<Uid>) -> Vec<Uid> {
    ids.sort_unstable();
    ids.dedup();
    ids
}

pub(super) fn sale_step(order: &Order) -> Option<&Step> {
    order.steps.get(order.sale_version()?.checked_sub(1)?)
}

pub(super) fn first_parcel(order: &Order) -> Option<&Step> {
    order.steps.iter().find(|step| matches!(step.status, OrderStatus::Shipped | OrderStatus::PartiallyShipped))
}
