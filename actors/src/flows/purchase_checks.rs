//! The findings of a quote that reject an order, in order of precedence.

use agora_domain::{
    Money, Rejection, Uid,
    document::{CodedRefusal, DocumentId, RefusalCode},
    order::PaymentMethod,
    pricing::{FlashSale, RejectedRule, RuleReason},
    purchase::Purchase,
    rejection::InvalidCoupon,
};
use serde_json::{Value, json};

use crate::{
    checkout::{Checkout, FlowResult, Halt, Undecided},
    quote::{OwnChanges, Quote, QuoteError, QuoteOptions, Supply, quote},
    read::ReadView,
    rules::ShopRules,
};

/// Returns the quote for a purchase, if it can become an order.
pub(super) fn checked_quote(
    checkout: &Checkout<'_>,
    view: &ReadView,
    rules: &ShopRules,
    purchase: &Purchase,
    own: &OwnChanges,
    admitted: Option<Vec<Uid>>,
) -> FlowResult<Quote> {
    let item = |sku| checkout.hosts.items.get(checkout.reign, sku, || ReadView::of(checkout.rows.as_ref()));
    let options = QuoteOptions { now_ms: checkout.now_ms, simulation: None };
    let quote = match quote(&Supply::new(view, rules, own, &item), purchase, &options, admitted) {
        Ok(quote) => quote,
        Err(QuoteError::Rejected(rejection)) => return Err(Halt::Refuse(rejection, view.index())),
        Err(QuoteError::Storage(error)) => return Err(error.into()),
    };
    if let Some(sale) = unpassed_queue(rules, &quote) {
        return Err(Halt::Undecided(Undecided::QueueRequired { flash_sale_id: sale.to_string() }));
    }
    check(rules, purchase, &quote).map_err(|rejection| Halt::Refuse(rejection, view.index()))?;
    Ok(quote)
}

fn unpassed_queue(rules: &ShopRules, quote: &Quote) -> Option<DocumentId<FlashSale>> {
    let rejected = quote.priced.rejected.iter().find(|rule| rule.reason == RuleReason::QueueRequired)?;
    let mut sales = rules.pricing.set().flash_sales.iter();
    sales.find(|(_, sale)| sale.code == rejected.code).map(|(id, _)| DocumentId::from(*id))
}

fn check(rules: &ShopRules, purchase: &Purchase, quote: &Quote) -> Result<(), Rejection> {
    let invalid: Vec<(&String, &RejectedRule)> =
        quote.priced.rejected.iter().filter_map(|rule| Some((rule.coupon_code.as_ref()?, rule))).collect();
    if !quote.shortages.is_empty() {
        let coupons = invalid
            .into_iter()
            .map(|(code, rule)| InvalidCoupon { code: code.clone(), reason: rule.reason.as_str().to_owned() });
        return Err(Rejection::Shortage { shortages: quote.shortages.clone(), invalid_coupons: coupons.collect() });
    }
    if let Some(exceeded) = quote.exceeded.first() {
        return Err(exceeded.clone().into());
    }
    if let Some((code, first)) = invalid.first() {
        let detail = format!("coupon {code} cannot be used ({}): order without it", first.reason.as_str());
        let coupons: Vec<Value> = invalid.iter().map(|(code, rule)| describe_coupon(code, rule)).collect();
        return Err(CodedRefusal::new(RefusalCode::CouponInvalid, detail, &json!({"invalid_coupons": coupons})).into());
    }
    let bill = &quote.priced.bill;
    if let Some(method) = purchase.payment_method {
        rules.checkout.check_method(method)?;
        if method == PaymentMethod::CashOnDelivery && bill.presale.is_some() {
            let detail = "the deposit of a presale cannot be paid on delivery: choose another payment method";
            return Err(CodedRefusal::new(RefusalCode::PaymentMethodUnavailable, detail, &json!({})).into());
        }
    }
    match purchase.expected_total {
        Some(expected) if expected != bill.grand_total() => Err(price_changed(expected, bill.grand_total()).into()),
        _ => Ok(()),
    }
}

fn describe_coupon(code: &str, rule: &RejectedRule) -> Value {
    let fields = [
        ("code", json!(code)),
        ("reason", json!(rule.reason)),
        ("needed", json!(rule.needed)),
        ("have", json!(rule.have)),
        ("by", json!(rule.by)),
    ];
    fields.into_iter().filter(|(_, value)| !value.is_null()).collect()
}

fn price_changed(expected: Money, total: Money) -> CodedRefusal {
    let money = |money: Money| json!({"amount": money.minor, "currency": money.currency.as_str()});
    let detail = format!("the total is {total}, not {expected}: show it to the buyer and order again");
    CodedRefusal::new(
        RefusalCode::PriceChanged,
        detail,
        &json!({"expected_total": money(expected), "grand_total": money(total)}),
    )
}
