//! The shipping fee and its discounts.

use serde_json::json;

use super::worksheet::{Worksheet, check_total, line_id};
use crate::{
    address::PricedPlace,
    document::{CodedRefusal, DocumentBody, DocumentId, RefusalCode},
    id::{PrefixedId, Uid},
    money::Money,
    pricing::{
        basket::Article,
        bill::{Bill, BillShipping},
        reason::RejectionReason,
        rule_set::RuleSet,
        rules::{
            promotion::{Promotion, PromotionType, ShippingCoverage},
            shipping::{ShippingMeasure, ShippingMethod, ShippingTemplate, ShippingZone},
            status::RuleStatus,
        },
    },
    rejection::Rejection,
};

impl Worksheet<'_> {
    /// Whether a purchased line needs shipping.
    pub fn has_parcel(&self) -> bool {
        self.basket.lines.iter().any(|(article, _)| article.needs_shipping())
    }

    pub fn add_shipping(&mut self) -> Result<(), Rejection> {
        let Some(id) = self.basket.shipping_method.filter(|_| self.has_parcel()) else { return Ok(()) };
        let set = self.rules.set();
        let id_text = || DocumentId::<ShippingMethod>::from(id).to_string();
        let missing = || CodedRefusal::not_found(ShippingMethod::KIND.name, &id_text());
        let method = set.shipping_methods.get(&id).ok_or_else(missing)?;
        let (country, region, postcode) = self.place();
        let refuse = |why: &str| {
            let detail = format!("shipping method {} {why}: choose another method", method.code);
            let details = json!({"shipping_method_id": id_text(), "country": country, "region": region});
            Err(CodedRefusal::new(RefusalCode::NotDeliverable, detail, &details).into())
        };
        let (RuleStatus::Active, Some(template)) =
            (method.status, set.shipping_templates.get(&method.template_id.uid()))
        else {
            return refuse("is paused");
        };
        if template.currency != self.bill.currency {
            return refuse(&format!("has no fees in {}", self.bill.currency));
        }
        let Some(zone) = template.zone(country, region, postcode) else {
            return refuse(&format!("does not deliver to {}", region.unwrap_or(country)));
        };
        let counted_minor = || self.basket.without_gift_cards(self.counted()).iter().sum::<i64>();
        let is_free = zone.free_over_minor.is_some_and(|needed| counted_minor() >= needed);
        let fee_minor = if is_free { 0 } else { check_total(fee(zone, size(self.basket.lines.iter(), template.by)))? };
        let agreed = self.basket.agreed.as_ref().map(|agreed| agreed.shipping.clone()).unwrap_or_default();
        let given_minor = self.basket.app_fee_minor.or(agreed.fee_minor);
        let fee_minor = self.own_fee_or(given_minor.filter(|_| !is_free).unwrap_or(fee_minor));
        let tax_rate_ppm = self.decide_fee(template, fee_minor, agreed.tax);
        let fee_minor = self.deducted_fee_minor(fee_minor);
        self.tariff = Some((template, zone));
        self.bill.shipping = Some(BillShipping {
            method: id,
            name: method.name.clone(),
            fee_minor,
            discount_minor: 0,
            tax_rate_ppm,
            tax_minor: 0,
            payable_minor: 0,
        });
        Ok(())
    }

    /// Returns the discount on what is left of the fee.
    pub fn free_shipping(&self, promotion: &Promotion, lines: &[usize]) -> Result<i64, RejectionReason> {
        let (template, zone) = self.tariff.ok_or(RejectionReason::NoEffect)?;
        if zone.never_free {
            return Err(RejectionReason::WrongRegion);
        }
        let mut off_minor = self.bill.shipping_minor().min(promotion.off_max_minor.unwrap_or(i64::MAX));
        let is_covered = |line: usize| lines.contains(&line) || !self.basket.lines[line].0.needs_shipping();
        let covers_app_fee = self.basket.app_fee_minor.is_some() && (0..self.basket.lines.len()).all(is_covered);
        if promotion.covers == Some(ShippingCoverage::ItsLines) && !covers_app_fee {
            let fee_without = |lines: &[usize]| {
                let is_paid_for = |line: &usize| {
                    self.basket.lines[*line].0.needs_shipping() && !lines.contains(line) && !self.ships_free(*line)
                };
                let mut others = (0..self.basket.lines.len()).filter(is_paid_for).peekable();
                let has_others = others.peek().is_some();
                if has_others { fee(zone, size(others.map(|line| &self.basket.lines[line]), template.by)) } else { 0 }
            };
            off_minor =
                off_minor.min(self.deducted_fee_minor(fee_without(&[])) - self.deducted_fee_minor(fee_without(lines)));
        }
        if off_minor > 0 { Ok(off_minor) } else { Err(RejectionReason::NoEffect) }
    }

    /// Returns whether an earlier promotion has removed the part of the fee that a line adds.
    fn ships_free(&self, line: usize) -> bool {
        self.applied.iter().zip(&self.bill.promotions).any(|(rule, applied)| {
            rule.covers == Some(ShippingCoverage::ItsLines)
                && rule.off_max_minor != Some(applied.amount_minor)
                && applied.line_ids.contains(&line_id(line))
        })
    }
}

impl RuleSet {
    /// Returns the fee of a method for a delivery to a place. If it has none there, returns the lowest
    /// among the active methods that have one. `goods` counts towards free shipping.
    pub fn delivery_fee_minor(
        &self,
        method: Option<Uid>,
        lines: &[(Article, u32)],
        goods: Money,
        (country, region, postcode): PricedPlace<'_>,
    ) -> Option<i64> {
        let fee_of = |id: &Uid| {
            let template = self.template_of(*id).filter(|template| template.currency == goods.currency)?;
            let zone = template.zone(country, region, postcode).filter(|zone| zone.charges())?;
            let is_free = zone.free_over_minor.is_some_and(|needed| goods.minor >= needed);
            Some(if is_free { 0 } else { fee(zone, size(lines.iter(), template.by)) })
        };
        let active = self.shipping_methods.iter().filter(|(_, method)| method.status == RuleStatus::Active);
        method.as_ref().and_then(fee_of).or_else(|| active.filter_map(|(id, _)| fee_of(id)).min())
    }

    /// Returns the template for goods that join those of a bill in their parcel. It charges what they add
    /// to the fee, and nothing if the parcel travels for free.
    pub fn template_for_addition(
        &self,
        bill: &Bill,
        postcode: &str,
        packed: &[(Article, u32)],
        packed_minor: i64,
        added: &[(Article, u32)],
    ) -> Option<ShippingTemplate> {
        let template = self.template_of(bill.shipping.as_ref()?.method)?;
        let zone = template.zone(&bill.country, bill.region.as_deref(), postcode)?;
        let before_minor = fee(zone, size(packed.iter(), template.by));
        let after_minor = fee(zone, size(packed.iter().chain(added), template.by));
        let is_capped = self
            .promotions
            .values()
            .any(|rule| rule.kind == PromotionType::FreeShipping && rule.off_max_minor.is_some());
        let flat = ShippingZone {
            regions: vec!["*".to_owned()],
            first_fee_minor: if bill.shipping_minor() == 0 && !is_capped { 0 } else { after_minor - before_minor },
            postcodes: Vec::new(),
            step: None,
            free_over_minor: zone.free_over_minor.map(|needed| needed - packed_minor),
            ..*zone
        };
        Some(ShippingTemplate { zones: vec![flat], ..template.clone() })
    }

    /// Whether an active method serves a place, or any place if none is given. A shop without methods
    /// delivers everywhere.
    pub fn delivers_to(&self, place: Option<PricedPlace<'_>>) -> bool {
        let active = self.shipping_methods.iter().filter(|(_, method)| method.status == RuleStatus::Active);
        let mut templates = active.filter_map(|(id, _)| self.template_of(*id));
        self.shipping_methods.is_empty()
            || templates.any(|template| {
                place.is_none_or(|(country, region, postcode)| template.zone(country, region, postcode).is_some())
            })
    }

    pub fn has_rate_apps(&self) -> bool {
        self.tax.policy.as_ref().is_some_and(|policy| policy.app.is_some())
            || self.shipping_methods.values().any(|method| method.app.is_some())
    }

    pub fn has_same_zones(&self, old: PricedPlace<'_>, new: PricedPlace<'_>) -> bool {
        self.shipping_templates.values().all(|one| one.zone(old.0, old.1, old.2) == one.zone(new.0, new.1, new.2))
    }

    /// Whether a method is marked as one with which buyers collect their goods.
    pub fn is_collected(&self, method: Option<Uid>) -> bool {
        method.and_then(|id| self.shipping_methods.get(&id)).is_some_and(|method| method.pick_up)
    }

    /// Whether a method is marked as a pick-up, or serves a place without ever charging for it.
    pub fn is_pick_up(&self, method: Uid, (country, region, postcode): PricedPlace<'_>) -> bool {
        let zone = self.template_of(method).and_then(|template| template.zone(country, region, postcode));
        let has_app = self.shipping_methods.get(&method).is_some_and(|method| method.app.is_some());
        self.is_collected(Some(method)) || (!has_app && zone.is_some_and(|zone| !zone.charges()))
    }

    pub(super) fn template_of(&self, method: Uid) -> Option<&ShippingTemplate> {
        Some(self.shipping_templates.get(&self.shipping_methods.get(&method)?.template_id.uid())?.as_ref())
    }
}

/// Counts only purchased lines, so a gift never increases the fee.
pub(super) fn size<'a>(purchased: impl Iterator<Item = &'a (Article, u32)>, measure: ShippingMeasure) -> u64 {
    let of_line = |(article, quantity): &(Article, u32)| match measure {
        ShippingMeasure::Weight => u64::from(*quantity) * u64::from(article.facts.weight_g),
        ShippingMeasure::Quantity => u64::from(*quantity),
    };
    purchased.filter(|(article, _)| article.needs_shipping()).map(of_line).fold(0, u64::saturating_add)
}

pub(super) fn fee(zone: &ShippingZone, size: u64) -> i64 {
    let steps = zone.step.map_or(0, |step| size.saturating_sub(zone.first.into()).div_ceil(step.max(1).into()));
    let steps = i64::try_from(steps).unwrap_or(i64::MAX);
    steps.saturating_mul(zone.step_fee_minor.unwrap_or(0)).saturating_add(zone.first_fee_minor)
}
