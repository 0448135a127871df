//! The inspection of returned goods, and the stock that it adds.

use std::collections::BTreeMap;

use serde_json::json;

use super::{
    case::{Aftersale, CaseFlag, CaseLine, InspectedUnits, RestockedUnits},
    request::{BUYER, Disposition, Findings, SYSTEM},
    status::CaseStatus,
};
use crate::{
    document::{CodedRefusal, DocumentBody, DocumentEvent, RefusalCode},
    id::{SkuId, Uid},
    order::{LineUnits, Order},
    sku::{LocatedUnits, LocationId},
    stock::{SkuPolicies, units_of},
};

impl Aftersale {
    /// Records the findings, and the units that enter the stock. `earlier` has those that other
    /// cases of the order have returned.
    ///
    /// # Errors
    /// The findings do not account for exactly the units of the case.
    pub fn inspect(
        &mut self,
        findings: &Findings,
        location: Option<LocationId>,
        order: &Order,
        earlier: &[LocatedUnits],
        policies: &SkuPolicies,
    ) -> Result<(), CodedRefusal> {
        if let Findings::Lines(lines) = findings
            && let Some((line_id, _)) = lines.iter().find(|(id, _)| self.lines.iter().all(|line| line.line_id != *id))
        {
            return Err(CodedRefusal::not_found("line", &line_id.to_string()));
        }
        for line in &mut self.lines {
            line.inspection = Some(found(findings, line)?);
        }
        if self.lines.iter().filter_map(|line| line.inspection).any(|units| units.lost > 0) {
            self.flag(CaseFlag::LostGoods);
        }
        let (lines, mut earlier) = (self.hold(Uid(0)).units(), earlier.to_vec());
        let mut restocked = BTreeMap::<(SkuId, LocationId), [u32; 2]>::new();
        let selections: [fn(InspectedUnits) -> u32; 2] = [|units| units.good, |units| units.damaged];
        for (finding, select) in selections.into_iter().enumerate() {
            for (sku_id, units) in self.stock_of(select, order, policies) {
                let origins = || order.origins((sku_id, units), &lines, &earlier);
                for (location_id, quantity) in location.map_or_else(origins, |location| vec![(location, units)]) {
                    restocked.entry((sku_id, location_id)).or_default()[finding] += quantity;
                    earlier.push(LocatedUnits { sku_id, location_id, quantity });
                }
            }
        }
        let restocked = restocked.into_iter();
        self.restocked = restocked
            .map(|((sku_id, location_id), [good, damaged])| RestockedUnits { sku_id, location_id, good, damaged })
            .collect();
        Ok(())
    }

    /// Whether the units of the case have come back without reaching the buyer. Many parcels have no
    /// tracking, so a missing report of their delivery is not enough.
    pub fn has_refused_parcels(&self, order: &Order) -> bool {
        let is_from_buyer = self.is_requested_by(BUYER) || self.return_parcel.is_some();
        let units = self.hold(Uid(0)).units();
        !is_from_buyer && order.are_undelivered(&units) && order.fill_parcels(&units)
    }

    /// Returns the inspected units for which the buyer of an unpaid order owes nothing. Lost units that have
    /// reached the buyer stay sold, and keep using their coupons and limits.
    pub fn units_not_owed(&self, order: &Order) -> Vec<LineUnits> {
        let mut units = self.hold(Uid(0)).units();
        if self.return_parcel.is_some() || !order.are_undelivered(&units) {
            for (units, line) in units.iter_mut().zip(&self.lines) {
                units.quantity -= line.inspection.map_or(0, |found| found.lost);
            }
            units.retain(|units| units.quantity > 0);
        }
        units
    }

    /// Returns the case that an event writes, if that event is its inspection.
    pub fn inspected_by(event: &DocumentEvent) -> Option<Self> {
        Self::written_by(event, &[".inspected"])
    }

    /// Returns the case that an event writes, if that event ends it without a refund although the
    /// buyer has sent the goods, or may have: a parcel can arrive without having been entered.
    pub fn abandoned_by(event: &DocumentEvent) -> Option<Self> {
        let case = Self::written_by(event, &[".closed", ".rejected", ".cancelled"])?;
        let [.., before, last] = case.history.as_slice() else { return None };
        let is_by_shop = last.by != BUYER && last.by != SYSTEM;
        let may_be_sent = matches!(before.status, CaseStatus::InTransit | CaseStatus::Inspected)
            || (before.status == CaseStatus::AwaitingReturn && is_by_shop);
        (may_be_sent && case.waived.is_none()).then_some(case)
    }

    /// Returns the case that an event writes, if that event is the shipment of its replacement.
    pub fn replaced_by(event: &DocumentEvent) -> Option<Self> {
        Self::written_by(event, &[".replacement_shipped"])
    }

    fn written_by(event: &DocumentEvent, endings: &[&str]) -> Option<Self> {
        let DocumentEvent::Written { kind, event_type, body, .. } = event else { return None };
        let is_meant = *kind == Self::KIND.number && endings.iter().any(|ending| event_type.ends_with(ending));
        is_meant.then(|| Self::parse(body).ok())?
    }

    /// Whether the inspection has found lost or damaged units.
    pub fn has_unsellable_units(&self) -> bool {
        self.lines.iter().filter_map(|line| line.inspection).any(|units| units.lost > 0 || units.damaged > 0)
    }

    fn stock_of(&self, select: fn(InspectedUnits) -> u32, order: &Order, policies: &SkuPolicies) -> Vec<(SkuId, u32)> {
        let selected =
            self.lines.iter().map(|line| (line, line.inspection.map_or(0, select))).filter(|(_, units)| *units > 0);
        let lines: Vec<_> =
            selected.clone().map(|(line, quantity)| LineUnits { line_id: line.line_id, quantity }).collect();
        // The order does not know the components of a bundle that has changed, but the goods are here.
        order.stock_of(&lines, policies).unwrap_or_else(|_| {
            let present = units_of(policies, selected.map(|(line, quantity)| (line.sku_id, quantity)));
            present.into_iter().map(|(sku, units)| (sku, u32::try_from(units).unwrap_or(u32::MAX))).collect()
        })
    }
}

fn found(findings: &Findings, line: &CaseLine) -> Result<InspectedUnits, CodedRefusal> {
    let (CaseLine { line_id, quantity, .. }, none) = (line, InspectedUnits::default());
    let units = match findings {
        Findings::All(Disposition::Good) => InspectedUnits { good: *quantity, ..none },
        Findings::All(Disposition::Damaged) => InspectedUnits { damaged: *quantity, ..none },
        Findings::All(Disposition::Lost) => InspectedUnits { lost: *quantity, ..none },
        Findings::Lines(lines) => lines.iter().find(|(id, _)| id == line_id).map_or(none, |(_, units)| *units),
    };
    let sum = units.good.saturating_add(units.damaged).saturating_add(units.lost);
    if sum == *quantity {
        return Ok(units);
    }
    let detail = format!("line {line_id} has {quantity} units, inspected {sum}: count each as good, damaged or lost");
    Err(CodedRefusal::new(
        RefusalCode::QuantityExceeded,
        detail,
        &json!({"line_id": line_id, "requested": sum, "left": quantity}),
    ))
}
