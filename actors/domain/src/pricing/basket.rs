//! Everything besides the rules that a price depends on. The caller reads it from the shop.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use super::{
    bill::{Bill, BillLine},
    manual::ManualTerms,
    rules::{
        coupon::Coupon,
        tax::{GIFT_CARD_CLASS, STANDARD_TAX_CLASS, TaxSettings},
    },
    tax_decision::{TaxDecision, TaxFacts},
};
use crate::{
    catalogue::Handling,
    fields::{FieldEntry, surcharge_of},
    id::{AccountId, SkuId, Uid},
    money::{Currency, Money},
    order::TermsDate,
    quota::QuotaKey,
};

/// A SKU, as pricing sees it.
#[derive(Clone, Debug)]
pub struct Article {
    pub sku: SkuId,
    pub own_price: Money,
    pub facts: Arc<ArticleFacts>,
    /// The values of its line.
    pub entries: Vec<FieldEntry>,
}

impl Article {
    /// Returns what its values add to any price of the SKU.
    pub fn surcharge_minor(&self) -> i64 {
        surcharge_of(&self.entries)
    }

    /// An article that is not shipped cannot be an export of goods, so its standard class is the digital one.
    pub fn tax_class<'a>(&'a self, tax: &'a TaxSettings) -> &'a str {
        if self.is_gift_card() {
            return GIFT_CARD_CLASS;
        }

        let named = self.facts.tax_class.as_deref().unwrap_or(STANDARD_TAX_CLASS);
        let is_download = !self.needs_shipping() && named == STANDARD_TAX_CLASS;
        if is_download { tax.download_class().unwrap_or(named) } else { named }
    }

    pub fn is_gift_card(&self) -> bool {
        self.facts.handling.is_gift_card
    }

    pub fn needs_shipping(&self) -> bool {
        !self.facts.handling.needs_no_shipping
    }
}

/// The properties that a SKU has from its product.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ArticleFacts {
    /// The product's categories and all their ancestors.
    pub categories: Vec<Uid>,
    pub weight_g: u32,
    /// `None` for the standard class.
    pub tax_class: Option<String>,
    /// The components of a bundle, each with its categories and their ancestors.
    pub components: Vec<(SkuId, Vec<Uid>)>,
    pub handling: Handling,
}

/// The effect of the buyer's tier as an agent.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum TierUse {
    /// It opens price lists and promotions.
    #[default]
    Prices,
    /// It opens only promotions. The prices of its lists become [`super::Priced::agent_prices`].
    Credit,
    /// It opens price lists. Only automatic promotions that name it apply: the others are meant for
    /// consumers, and a few restocks would use up their budgets and quotas.
    Restock,
}

#[derive(Clone, Debug, Default)]
pub struct Buyer {
    /// `None` for an unknown buyer, who counts as one who has not ordered before.
    pub account: Option<AccountId>,
    pub level: Option<String>,
    pub agent_tier: Option<String>,
    pub tier_use: TierUse,
}

impl Buyer {
    /// Returns the tier if it gives access to price lists.
    pub fn tier_for_lists(&self) -> Option<&str> {
        self.agent_tier.as_deref().filter(|_| self.tier_use != TierUse::Credit)
    }
}

#[derive(Clone, Debug)]
pub struct EnteredCoupon {
    /// Trimmed and in upper case.
    pub code: String,
    /// The coupon with this code, or the buyer's coupons of the batch with this code.
    pub found: Vec<(Uid, Coupon)>,
}

#[derive(Clone, Debug)]
pub struct Basket {
    pub currency: Currency,
    /// Articles and their quantities. A SKU can have several lines.
    pub lines: Vec<(Article, u32)>,
    pub buyer: Buyer,
    pub coupons: Vec<EnteredCoupon>,
    /// Maximum number of coupons, without those for free shipping.
    pub coupons_max: Option<u32>,
    /// `None` for the country of the shop.
    pub country: Option<String>,
    pub region: Option<String>,
    /// As it was typed; empty if it is unknown.
    pub postcode: String,
    pub tax: TaxFacts,
    pub shipping_method: Option<Uid>,
    /// Replaces the fee of the template.
    pub app_fee_minor: Option<i64>,
    /// The flash sales whose queue the buyer has passed.
    pub admitted: Vec<Uid>,
    pub now_ms: i64,
    /// Whether the code of a promotion counts as a coupon, and promotions outside their validity
    /// window are disclosed.
    pub is_simulation: bool,
    pub manual: Option<Arc<ManualTerms>>,
    /// The terms that an edited order keeps.
    pub agreed: Option<Arc<AgreedBasket>>,
}

impl Basket {
    /// Returns the units of a SKU in all its lines, which reach a quantity price together.
    pub(super) fn quantity_of(&self, sku: SkuId) -> u32 {
        self.lines
            .iter()
            .filter(|(article, _)| article.sku == sku)
            .map(|(_, units)| *units)
            .fold(0, u32::saturating_add)
    }

    /// Returns an amount of each line, with 0 for gift cards.
    pub(super) fn without_gift_cards(&self, amounts: &[i64]) -> Vec<i64> {
        self.lines
            .iter()
            .zip(amounts)
            .map(|((article, _), minor)| if article.is_gift_card() { 0 } else { *minor })
            .collect()
    }

    /// See [`super::Priced::fields`].
    pub(super) fn entries(&self) -> Vec<Vec<FieldEntry>> {
        let count = self.lines.iter().rposition(|(article, _)| !article.entries.is_empty()).map_or(0, |last| last + 1);
        self.lines[..count].iter().map(|(article, _)| article.entries.clone()).collect()
    }

    /// Returns the amount by which staff have raised the price of a unit. It adds nothing to an agent's credit.
    pub(super) fn markup_minor(&self, sku: SkuId, usual_minor: i64) -> i64 {
        let own = self.manual.iter().flat_map(|terms| &terms.unit_prices).find(|own| own.0 == sku);
        own.map_or(0, |own| (own.1 - usual_minor).max(0))
    }
}

impl Basket {
    /// Returns the basket of an unknown buyer, without coupons and shipping.
    pub fn new(currency: Currency, lines: Vec<(Article, u32)>, now_ms: i64) -> Self {
        Self {
            currency,
            lines,
            buyer: Buyer::default(),
            coupons: Vec::new(),
            coupons_max: None,
            country: None,
            region: None,
            postcode: String::new(),
            tax: TaxFacts::default(),
            shipping_method: None,
            app_fee_minor: None,
            admitted: Vec::new(),
            now_ms,
            is_simulation: false,
            manual: None,
            agreed: None,
        }
    }
}

/// The terms that replace the present rules in the calculation of an edit.
#[derive(Debug)]
pub struct AgreedBasket {
    /// One for each line of the basket.
    pub(super) lines: Vec<AgreedLine>,
    /// The offers whose time and audience are not checked again.
    pub(super) admitted: BTreeSet<Uid>,
    /// The promotion of each coupon that the order has, by the coupon's code.
    pub(super) coupons: BTreeMap<String, Uid>,
    pub(super) gifts: Vec<BillLine>,
    pub(super) shipping: AgreedShipping,
    /// Whether the order has the reasons of its tax, which it keeps even if the policy was removed since.
    pub(super) has_tax_basis: bool,
}

#[derive(Clone, Debug, Default)]
pub(super) struct AgreedShipping {
    /// Applies unless the goods reach the threshold of free shipping.
    pub fee_minor: Option<i64>,
    pub tax: Option<TaxDecision>,
}

#[derive(Clone, Debug)]
pub(super) struct AgreedLine {
    pub article: Article,
    /// Its prices, like all in an [`AgreedBasket`], are those before a deduction of the home tax.
    /// They lack the surcharges of `article`.
    pub billed: BillLine,
    pub tax: TaxDecision,
    /// The unit price of the buyer's tier, if the difference is credited.
    pub agent_minor: Option<i64>,
    /// The offers that may cover it.
    pub offers: BTreeSet<Uid>,
    pub date: TermsDate,
}

/// The counters that other orders change. They are read only for rules that would otherwise apply.
pub trait Availability {
    fn used(&self, quota: QuotaKey) -> u64;

    /// Returns the amount that an edited order has of a quota. It keeps that under any limit.
    fn held(&self, _quota: QuotaKey) -> u64 {
        0
    }

    /// Returns the coupons of a batch that the buyer and the other account with the same e-mail
    /// address have used together, or 0 if that account has used none.
    fn coupons_shared(&self, _batch: Uid) -> u64 {
        0
    }

    /// Returns whether the condition of a promotion is true for each purchased line of an unfinished bill.
    fn selects(&self, _condition: &str, basket: &Basket, _bill: &Bill) -> Vec<bool> {
        vec![false; basket.lines.len()]
    }

    /// Whether a checkout rule or the condition of the shipping method keeps a gift out of an unfinished bill.
    fn bars_gift(&self, _sku: SkuId, _basket: &Basket, _bill: &Bill) -> bool {
        false
    }

    /// Returns a SKU and the units that are left beyond the purchased ones and the `earlier` gifts,
    /// with which a bundle can share components. `None` if the SKU is not for sale.
    fn gift(&self, sku: SkuId, earlier: &[(SkuId, u32)]) -> Option<(Article, u64)>;
}
