//! Prices with the shipping fees and tax rates of apps.
//!
//! Nothing here calls an app. A question without an answer yet is priced by the shop's tables, so one pass finds
//! all questions. No order is placed with such a price (`flows/app_rates.rs`).

use agora_domain::{
    Currency, Order, Rejection, SkuId, Uid,
    address::Address,
    document::{CodedRefusal, DocumentId, RefusalCode},
    id::PrefixedId,
    order::TermsDates,
    pricing::{
        Article, Basket, Bill, GivenTax, OnFailure, OrderTax, Priced, RateAnswer, RateOrigin, RateOrigins,
        RateQuestion, RatedGoods, RatedLine, RatedPlace, ShippingMethod, TaxBasis, TaxFlag, TaxReason, WHOLE_BPS,
    },
};
use agora_storage::Result;
use serde_json::json;

use super::supply::{QuoteError, Supply};

type DatedPrice = (Priced, Option<TermsDates>);

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum AppFee {
    Minor(i64),
    Fallback,
    NotOffered,
}

enum AppTax {
    Given(GivenTax),
    Fallback,
    Unavailable,
}

/// The part that apps have in a quote.
#[derive(Default)]
pub struct QuotedRates {
    origins: RateOrigins,
    /// Whether the tax is only an estimate, at which the shop accepts no order.
    pub(crate) lacks_tax: bool,
}

impl QuotedRates {
    pub fn origins(&self) -> Option<RateOrigins> {
        Some(self.origins).filter(|origins| *origins != RateOrigins::default())
    }
}

pub(crate) fn not_offered(method: Uid, address: Option<&Address>) -> Rejection {
    let details = json!({
        "shipping_method_id": DocumentId::<ShippingMethod>::from(method).to_string(),
        "reason": "NO_APP_FEE",
        "country": address.map(|to| &to.country),
        "region": address.and_then(|to| to.region.as_ref()),
    });
    let detail = "the carrier has no fee for these goods and this address: choose another method";
    CodedRefusal::new(RefusalCode::NotDeliverable, detail, &details).into()
}

fn is_same_place(order: &Order, address: Option<&Address>) -> bool {
    order.address().map(RatedPlace::of_any) == address.map(RatedPlace::of_any)
}

impl Supply<'_> {
    /// Prices twice if an app gives the tax, because rates can depend on the discounted amounts.
    pub(super) fn price_with_apps(
        &self,
        basket: &mut Basket,
        address: Option<&Address>,
        price: &dyn Fn(&Basket) -> std::result::Result<DatedPrice, Rejection>,
    ) -> std::result::Result<(DatedPrice, QuotedRates), QuoteError> {
        let mut rates = QuotedRates::default();
        rates.origins.shipping = self.set_fee(basket, address)?;
        let (priced, dates) = price(basket)?;
        let Some(tax) = &priced.tax else { return Ok(((priced, dates), rates)) };

        // An edit keeps the tax of the units that stay at their address.
        let agreement = self.own.agreement.as_ref().filter(|one| is_same_place(&one.order, address));
        let is_kept = |at: usize| {
            let date = dates.as_ref().and_then(|dates| dates.lines.get(at));
            agreement.zip(date).is_some_and(|(agreement, date)| agreement.dates.lines.contains(date))
        };
        let earlier = agreement.and_then(|one| one.order.rate_origins()?.tax);
        let asked = self.app_tax(&priced.bill, tax, address, &is_kept)?;
        rates.lacks_tax = matches!(asked, Some(AppTax::Unavailable));
        let (origin, mut given) = match asked {
            None => (earlier, GivenTax::default()),
            Some(AppTax::Given(given)) => (earlier.or(Some(RateOrigin::App)), given),
            Some(AppTax::Fallback | AppTax::Unavailable) => (Some(RateOrigin::Fallback), GivenTax::default()),
        };
        rates.origins.tax = origin;

        if let Some(agreed) = agreement.and_then(|one| one.order.tax()).filter(|_| earlier.is_some())
            && !tax.flags.contains(&TaxFlag::Collected)
        {
            given.lines.extend(tax.as_given(&priced.bill).lines.into_iter().filter(|(at, _)| is_kept(*at)));
            given.fee = agreed.only_fee().or(given.fee);
        }
        if given.lines.is_empty() {
            return Ok(((priced, dates), rates));
        }

        basket.tax.given = Some(Box::new(given));
        Ok((price(basket)?, rates))
    }

    fn set_fee(
        &self,
        basket: &mut Basket,
        address: Option<&Address>,
    ) -> std::result::Result<Option<RateOrigin>, QuoteError> {
        let is_own_fee = basket.manual.as_ref().is_some_and(|terms| terms.shipping_fee_minor.is_some());
        let Some(method) = basket.shipping_method.filter(|_| !is_own_fee) else { return Ok(None) };

        if let Some(agreement) = &self.own.agreement
            && let Some(agreed) = agreement.order.bill().and_then(|bill| bill.shipping.as_ref())
            && agreed.method == method
        {
            let order = &agreement.order;
            let Some(earlier) = order.rate_origins().and_then(|origins| origins.shipping) else { return Ok(None) };
            let units = |lines: &[(Article, u32)], sku: SkuId| -> u32 {
                lines.iter().filter(|line| line.0.sku == sku).map(|line| line.1).sum()
            };
            let is_within = |inner: &[(Article, u32)], outer: &[(Article, u32)]| {
                inner.iter().all(|line| units(inner, line.0.sku) <= units(outer, line.0.sku))
            };
            if agreed.fee_minor > 0 && is_same_place(order, address) && is_within(&basket.lines, &agreement.goods) {
                let deduction = order.tax().and_then(|tax| tax.fee_deduction);
                let mut fee_minor = deduction.map_or(agreed.fee_minor, |stated| stated.price_minor);
                if !is_within(&agreement.goods, &basket.lines)
                    && let Some(AppFee::Minor(minor)) = self.app_fee(method, &basket.lines, basket.currency, address)?
                {
                    fee_minor = fee_minor.min(minor);
                }
                basket.app_fee_minor = Some(fee_minor);
                return Ok(Some(earlier));
            }
        }

        match self.app_fee(method, &basket.lines, basket.currency, address)? {
            None => Ok(None),
            Some(AppFee::Fallback) => Ok(Some(RateOrigin::Fallback)),
            Some(AppFee::NotOffered) => Err(not_offered(method, address).into()),
            Some(AppFee::Minor(minor)) => {
                basket.app_fee_minor = Some(minor);
                Ok(Some(RateOrigin::App))
            }
        }
    }

    /// Returns `None` if the method has no app, or none of the goods is shipped.
    pub(crate) fn app_fee(
        &self,
        method: Uid,
        goods: &[(Article, u32)],
        currency: Currency,
        address: Option<&Address>,
    ) -> Result<Option<AppFee>> {
        let set = self.rules.pricing.set();
        let Some(method) = set.shipping_methods.get(&method) else { return Ok(None) };
        let Some(source) = &method.app else { return Ok(None) };
        let shipped = goods.iter().filter(|(article, units)| article.needs_shipping() && *units > 0);
        let lines = shipped.map(|(article, units)| self.rated_line(article, *units)).collect::<Result<Vec<_>>>()?;
        if lines.is_empty() {
            return Ok(None);
        }

        // The template rejects the places outside its zones, so a call would be wasted.
        let template = set.shipping_templates.get(&method.template_id.uid());
        let is_served = |to: &RatedPlace| {
            template.is_some_and(|one| one.zone(&to.country, to.region.as_deref(), &to.postal_code).is_some())
        };
        let Some(to) = address.and_then(RatedPlace::of).filter(is_served) else { return Ok(Some(AppFee::Fallback)) };

        let goods = RatedGoods { currency: currency.to_string(), to, lines };
        Ok(Some(match (self.answer)(RateQuestion { app: source.app_id.uid(), is_about_tax: false, goods }) {
            Some(RateAnswer::Shipping(answer)) => {
                let fees = answer.rates.iter().filter(|rate| rate.service == source.service).map(|rate| rate.fee_minor);
                let markup = |minor: i64| minor.saturating_mul(source.markup_bps.into()) / i64::from(WHOLE_BPS);
                fees.min().map_or(AppFee::NotOffered, |minor| AppFee::Minor(minor + markup(minor)))
            }
            Some(_) if source.on_failure == OnFailure::Refuse => AppFee::NotOffered,
            _ => AppFee::Fallback,
        }))
    }

    /// Asks about the lines on which the policy owes the tax of the address. Returns `None` if there are none.
    fn app_tax(
        &self,
        bill: &Bill,
        tax: &OrderTax,
        address: Option<&Address>,
        is_kept: &dyn Fn(usize) -> bool,
    ) -> Result<Option<AppTax>> {
        let set = self.rules.pricing.set();
        let source = set.tax.policy.as_ref().and_then(|policy| policy.app.as_ref());
        let is_needed = || bill.grand_total().minor > 0 && !tax.flags.contains(&TaxFlag::Collected);
        let Some((source, address)) = source.zip(address).filter(|_| is_needed()) else { return Ok(None) };

        let is_owed = |basis: &TaxBasis| basis.has_local_rate() && basis.place.starts_with(&address.country);
        let mut positions = Vec::new();
        let mut lines = Vec::new();
        for (at, (line, basis)) in bill.lines.iter().zip(&tax.lines).enumerate() {
            let Some(sku) = self.sku(line.sku)?.filter(|_| !line.gift && is_owed(basis) && !is_kept(at)) else {
                continue;
            };
            let rated = self.rated_line(&self.article(&sku)?, line.quantity)?;
            if !set.tax.class(&rated.tax_class).is_some_and(|class| class.on_site) {
                positions.push(at);
                lines.push(RatedLine { total_minor: Some(line.total_minor - line.discount_minor()), ..rated });
            }
        }
        if lines.is_empty() {
            return Ok(None);
        }

        let has_own_rates = positions.iter().all(|at| tax.lines[*at].reason != TaxReason::NoRate);
        let may_fall_back = has_own_rates && source.on_failure == OnFailure::Fallback;
        if may_fall_back && RatedPlace::of(address).is_none() {
            return Ok(Some(AppTax::Fallback));
        }

        let goods = RatedGoods { currency: bill.currency.to_string(), to: RatedPlace::of_any(address), lines };
        Ok(Some(match (self.answer)(RateQuestion { app: source.app_id.uid(), is_about_tax: true, goods }) {
            Some(RateAnswer::Tax(answer)) => {
                let home = &set.trade.country;
                let lines = positions.into_iter().zip(&answer.lines);
                let fee = tax.fee.iter().map(|(_, basis)| basis).find(|basis| is_owed(basis));
                AppTax::Given(GivenTax {
                    lines: lines.map(|(at, rate)| (at, rate.instead_of(&tax.lines[at], home))).collect(),
                    fee: answer.shipping.as_ref().zip(fee).map(|(rate, basis)| rate.instead_of(basis, home)),
                })
            }
            Some(_) if !may_fall_back => AppTax::Unavailable,
            _ => AppTax::Fallback,
        }))
    }

    /// Whether the apps give an order's parcel the same fee at another address, and the order the same tax.
    pub(crate) fn rates_alike(&self, order: &Order, parcel: &[(Article, u32)], address: &Address) -> Result<bool> {
        let rated = order.rate_origins().zip(order.bill()).filter(|_| !is_same_place(order, Some(address)));
        let Some((origins, bill)) = rated else { return Ok(true) };

        let mut is_shipped_alike = true;
        if let Some(shipping) = bill.shipping.as_ref().filter(|_| origins.shipping.is_some()) {
            let fee_at = |to: Option<&Address>| self.app_fee(shipping.method, parcel, bill.currency, to);
            let new = fee_at(Some(address))?;
            let is_free = bill.shipping_minor() == 0;
            let is_unknown = new == Some(AppFee::Fallback) && origins.shipping == Some(RateOrigin::App);
            is_shipped_alike =
                new != Some(AppFee::NotOffered) && !is_unknown && (is_free || new == fee_at(order.address())?);
        }

        let Some(tax) = order.tax().filter(|_| origins.tax.is_some()) else { return Ok(is_shipped_alike) };
        let is_taxed_alike = match self.app_tax(bill, tax, Some(address), &|_| false)? {
            Some(AppTax::Given(given)) => {
                given.lines.iter().all(|(at, (rate_ppm, _))| bill.lines[*at].tax_rate_ppm == *rate_ppm)
                    && given.fee.zip(tax.only_fee()).is_none_or(|(new, old)| new.0 == old.0)
            }
            Some(AppTax::Unavailable) => false,
            Some(AppTax::Fallback) => origins.tax == Some(RateOrigin::Fallback),
            None => true,
        };
        Ok(is_shipped_alike && is_taxed_alike)
    }

    fn rated_line(&self, article: &Article, quantity: u32) -> Result<RatedLine> {
        Ok(RatedLine {
            sku_code: self.sku(article.sku)?.map(|sku| sku.terms.code.clone()).unwrap_or_default(),
            quantity,
            weight_g: u64::from(quantity) * u64::from(article.facts.weight_g),
            tax_class: article.tax_class(&self.rules.pricing.set().tax).to_owned(),
            total_minor: None,
        })
    }
}
