//! Works out a purchase on one state of the rows: its bill, and the stock, quotas and coupons that
//! it needs.
//!
//! Nothing is written or reserved here. A quote returns the result; an order then asks the entities
//! for what it names (`flows/purchase.rs`). So both always agree.

mod agents;
mod app_rates;
mod automations;
mod buyer;
mod cart;
mod delivery;
mod judge;
mod kept;
mod listed;
mod own_fields;
mod shared_limits;
mod stock;
mod supply;
mod trial;
mod verdicts;
mod visitor;

use std::{collections::BTreeMap, sync::Arc};

use agora_domain::{
    Currency, Money, Rejection, SELLING_LEVEL, SkuId, SkuTerms, Uid,
    address::Address,
    document::CodedRefusal,
    fields::FieldEntry,
    media::PictureHash,
    order::{Line, TermsDates},
    pricing::{Basket, Bill, CheckoutRule, DeliveryDays, Priced, PricingRules, RuleSet, price},
    purchase::{Purchase, summed_items},
    quota::{QuotaKey, QuotaUse},
    rejection::Shortage,
    shop::{PaymentCase, ShippedGoods},
    stock::units_of,
};

pub(crate) use self::{
    agents::BuyerAgents,
    app_rates::{AppFee, not_offered},
    automations::ConditionVerdict,
    buyer::coupons_in_batch,
    own_fields::ValueFault,
    stock::StockNeeds,
    supply::{OwnChanges, QuoteError, Supply},
};
pub use self::{
    app_rates::QuotedRates,
    buyer::Simulation,
    cart::{CartQuote, extras_of, purchase_of},
    listed::{GuestPricing, ListedVariant, VariantOffer, shown_prices},
    trial::{ConditionTrial, TrialFindings},
};
use self::{judge::Judge, stock::StoredAvailability};
use crate::rules::ShopRules;

pub struct QuoteOptions {
    /// Milliseconds since the Unix epoch.
    pub now_ms: i64,
    pub simulation: Option<Simulation>,
    /// Whether the rules for customers and guests apply.
    pub for_visitor: bool,
}

pub struct Quote {
    pub priced: Priced,
    /// One for each line of the bill.
    pub lines: Vec<Line>,
    /// One for each line of the bill.
    pub pictures: Vec<Option<PictureHash>>,
    /// Names the components of a bundle, not the bundle.
    pub shortages: Vec<Shortage>,
    /// Purchase limits, presale quotas and rules for visitors that would reject an order.
    pub exceeded: Vec<CodedRefusal>,
    /// The keys of the fields of orders whose condition is not true.
    pub unasked_fields: Vec<String>,
    broken_rules: Vec<Arc<CheckoutRule>>,
    /// The values of the order itself.
    pub order_fields: Vec<FieldEntry>,
    pub shipped: ShippedGoods,
    pub delivery_days: Option<DeliveryDays>,
    pub rates: QuotedRates,
    pub(crate) address: Option<Address>,
    pub(crate) agents: BuyerAgents,
    /// The terms on which the lines were priced.
    pub(crate) terms: BTreeMap<SkuId, Arc<SkuTerms>>,
    pub(crate) needs: StockNeeds,
    /// `None` unless an edit keeps the terms of its order.
    pub(crate) dates: Option<TermsDates>,
    /// See [`Supply::shared_turn`]. `None` if the purchase has no limit per customer.
    pub(crate) shared_turn: Option<QuotaUse>,
    is_size_limited: bool,
    /// The first SKU of which unpaid orders would hold too much, and the units that this order may hold.
    pub unpaid_limit: Option<(SkuId, u64)>,
}

impl Quote {
    pub fn payment_case(&self, rules: &ShopRules) -> PaymentCase<'_> {
        let bill = &self.priced.bill;
        let exceeds_unpaid_share = self.unpaid_limit.is_some();
        let (total, is_visitor) = (bill.grand_total(), self.is_size_limited);
        PaymentCase {
            total,
            due: None,
            bill: Some(bill),
            shop_currency: rules.pricing.set().currency,
            is_shop_set_up: rules.is_set_up,
            is_visitor,
            exceeds_unpaid_share,
            carrier_collects: false,
            broken_rules: &self.broken_rules,
        }
    }
}

impl Supply<'_> {
    /// Returns the quote that a buyer sees before ordering.
    pub(crate) fn preview(
        &self,
        purchase: &Purchase,
        options: &QuoteOptions,
        is_restock: bool,
    ) -> agora_storage::Result<Result<Quote, Rejection>> {
        let of_buyer = |supply: &Supply<'_>| quote(supply, purchase, options, None, None, is_restock);
        match self.for_buyer(purchase.account, &purchase.items, of_buyer)? {
            Ok(quote) => Ok(Ok(quote)),
            Err(QuoteError::Rejected(rejection)) => Ok(Err(rejection)),
            Err(QuoteError::Storage(error)) => Err(error),
        }
    }
}

/// `admitted` are the flash sales whose queues the buyer has passed; `None` for all. Only an
/// order knows the buyer's `network`.
pub(crate) fn quote(
    supply: &Supply<'_>,
    purchase: &Purchase,
    options: &QuoteOptions,
    admitted: Option<Vec<Uid>>,
    network: Option<Uid>,
    is_restock: bool,
) -> Result<Quote, QuoteError> {
    let item = |sku| supply.item(sku).map(|item| item.at(options.now_ms));
    let timed = Supply::new(supply.view, supply.rules, supply.own, &item);
    let supply = &timed.answering(supply.answer);

    let simulation = options.simulation.as_ref();
    let without_lists;
    let rules = match simulation.and_then(|simulation| simulation.rules.as_ref()) {
        Some(simulated) => simulated,
        // Until the upgrade is finished, orders ignore the price lists of earlier releases.
        None if supply.view.state().feature_level < SELLING_LEVEL => {
            let set = supply.rules.pricing.set();
            without_lists = PricingRules::new(RuleSet::new(set.currency, set.rounding));
            &without_lists
        }
        None => &supply.rules.pricing,
    };
    let (buyer, agents) = buyer::buyer(supply, purchase.account, simulation, is_restock)?;
    let address = buyer::address(supply.view, purchase)?;
    let items = summed_items(&purchase.items)?;
    let mut lines = supply.articles(&items, options.for_visitor)?;
    let currency = match purchase.currency {
        Some(currency) => currency,
        None => common_currency(lines.iter().map(|(article, _)| article.own_price))?.unwrap_or(rules.set().currency),
    };
    let is_order = admitted.is_some();
    let judge = Judge::of_purchase(supply, purchase, options.now_ms);
    let values = own_fields::enter(supply, purchase, &mut lines, currency, options, is_restock)?;
    let offer = StoredAvailability::new(
        &judge,
        address.as_ref(),
        purchase.account,
        units_of(&supply.rules.policies, lines.iter().map(|(article, units)| (article.sku, *units))),
        simulation.map(|simulation| &simulation.uses),
        network,
        options.now_ms,
    );
    let mut basket = Basket {
        currency,
        lines,
        buyer,
        coupons: buyer::coupons(supply, purchase)?,
        coupons_max: supply.rules.checkout.coupons_per_order_max.filter(|_| options.for_visitor),
        country: address.as_ref().map(|address| address.country.clone()),
        region: address.as_ref().and_then(|address| address.region.clone()),
        postcode: address.as_ref().map(|address| address.postal_code.clone()).unwrap_or_default(),
        tax: supply.view.purchase_tax_facts(rules.set(), purchase, address.as_ref(), options.now_ms)?,
        shipping_method: purchase.shipping_method,
        app_fee_minor: None,
        admitted: admitted.unwrap_or_else(|| rules.set().flash_sales.keys().copied().collect()),
        now_ms: options.now_ms,
        is_simulation: simulation.is_some(),
        manual: purchase.manual.clone(),
        agreed: None,
    };
    let price_of = |basket: &Basket| match &supply.own.agreement {
        Some(agreement) => agreement.price(rules, basket.clone(), &offer).map(|(priced, dates)| (priced, Some(dates))),
        None => price(rules, basket, &offer).map(|priced| (priced, None)),
    };
    let priced = supply.price_with_apps(&mut basket, address.as_ref(), &price_of);
    offer.finish()?;
    let ((priced, dates), rates) = priced?;
    let stock::StockCheck { needs, mut shortages, mut exceeded } =
        stock::check(supply, &priced.bill, purchase.account, is_restock)?;
    exceeded.extend(values.refusals);
    let is_own_limit = |needed: &QuotaUse| {
        needed.limit < u64::MAX && matches!(needed.quota, QuotaKey::CustomerUses(..) | QuotaKey::Purchased(..))
    };
    let has_limit = !priced.coupons.is_empty() || priced.quota_uses.iter().chain(&needs.quotas).any(is_own_limit);
    let binds_visitor = options.for_visitor && !is_restock;
    let verdicts = verdicts::of_purchase(&judge, purchase, &priced, address.as_ref(), binds_visitor, is_order)?;
    exceeded.extend(verdicts.refusals);
    let shared_turn = match purchase.account {
        Some(buyer) if judge.has_found_new_buyer() => Some(supply.first_order_turn(buyer)?),
        Some(buyer) if has_limit => supply.shared_turn(buyer)?,
        _ => None,
    };
    let (for_visitor, shipped) = (options.for_visitor, shipped_goods(supply, &priced.bill)?);
    // Agents buy in bulk, and the shop has admitted them.
    let is_size_limited = for_visitor && !is_restock;
    if for_visitor {
        let visitors = supply.rules.for_visitors().shipping(shipped);
        let excess = if is_size_limited { visitors.excess_lines(&priced.bill) } else { Vec::new() };
        if !excess.is_empty() {
            // A shortage would disclose the exact stock to anybody who asks for a huge quantity.
            shortages.clear();
        }
        exceeded.extend(excess.into_iter().chain(visitors.obstacles(&priced.bill, address.as_ref())));
    }
    let unpaid_limit = if is_size_limited { visitor::unpaid_limit(supply, &priced.bill, network)? } else { None };
    let (mut lines, mut pictures, mut terms) = (Vec::new(), Vec::new(), BTreeMap::new());
    for line in &priced.bill.lines {
        let sku = supply.sku(line.sku)?.ok_or_else(|| Rejection::SkusNotFound(vec![line.sku]))?;
        lines.push(Line {
            sku: line.sku,
            code: sku.terms.code.clone(),
            name: sku.terms.name.clone(),
            quantity: line.quantity,
            unit_price: Money::new(line.unit_price_minor, currency),
            total: Money::new(line.total_minor, currency),
        });
        pictures.push(supply.item(line.sku)?.picture);
        terms.insert(line.sku, sku.terms);
    }
    Ok(Quote {
        delivery_days: delivery::days(supply, &priced.bill, address.as_ref(), &needs)?,
        priced,
        lines,
        pictures,
        shortages,
        exceeded,
        order_fields: values.of_order,
        unasked_fields: verdicts.unasked_fields,
        broken_rules: verdicts.broken_rules,
        shipped,
        address,
        agents,
        terms,
        dates,
        needs,
        shared_turn,
        rates,
        is_size_limited,
        unpaid_limit,
    })
}

fn shipped_goods(supply: &Supply<'_>, bill: &Bill) -> agora_storage::Result<ShippedGoods> {
    let mut shipped = ShippedGoods::Nothing;
    for line in &bill.lines {
        if supply.needs_shipping(line.sku)? {
            shipped = shipped.max(if line.gift { ShippedGoods::OnlyGifts } else { ShippedGoods::Purchased });
        }
    }
    Ok(shipped)
}

fn common_currency(mut prices: impl Iterator<Item = Money>) -> Result<Option<Currency>, Rejection> {
    let Some(left) = prices.next() else { return Ok(None) };
    match prices.find(|price| price.currency != left.currency) {
        Some(right) => Err(Rejection::CurrencyMismatch { left, right }),
        None => Ok(Some(left.currency)),
    }
}
