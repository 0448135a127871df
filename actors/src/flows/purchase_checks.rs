//! The findings of a quote that reject an order, in order of precedence.

use std::borrow::Cow;

use agora_domain::{
    Rejection, Uid,
    document::{CodedRefusal, DocumentId, RefusalCode},
    payments::GiftCard,
    pricing::{FlashSale, RejectedRule, RejectionReason},
    purchase::Purchase,
    rejection::InvalidCoupon,
};
use serde_json::{Value, json};

use crate::{
    checkout::{Checkout, FlowResult, Halt, Undecided},
    flows::{
        app_rates::{has_failed_app, with_answers},
        unpaid::network_id,
    },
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
    admitted: Vec<Uid>,
    is_restock: bool,
) -> FlowResult<Quote> {
    let mut purchase = Cow::Borrowed(purchase);
    if let Some(details) = checkout.billing {
        purchase.to_mut().taxed_by = Some(details.clone().into());
    }
    if purchase.extras.is_none() && !checkout.extras.is_empty() {
        purchase.to_mut().extras = checkout.extras.first().cloned();
    }
    let purchase = &*purchase;

    let item = |sku| checkout.hosts.items.get(checkout.reign, sku, || checkout.view());
    let for_visitor = checkout.requester.actor.is_buyer();
    let options = QuoteOptions { now_ms: checkout.now_ms, simulation: None, for_visitor };
    let counts_networks = for_visitor && !is_restock && rules.checkout.abandoned_holds_max.is_some();
    let network = purchase.account.filter(|_| counts_networks).map(|account| network_id(checkout, account));
    let supply = Supply::new(view, rules, own, &item);
    let quoted = with_answers(checkout, &supply, |supply| {
        quote(supply, purchase, &options, Some(admitted), network, is_restock)
    });
    let quote = match quoted? {
        Ok(quote) => quote,
        // A stored rejection would outlast the outage of the app.
        Err(QuoteError::Rejected(Rejection::Coded(refusal)))
            if refusal.details.contains("NO_APP_FEE") && has_failed_app(checkout) =>
        {
            return Err(Halt::Undecided(Undecided::RatesUnavailable));
        }
        Err(QuoteError::Rejected(rejection)) => return Err(Halt::Refuse(rejection, view.index())),
        Err(QuoteError::Storage(error)) => return Err(error.into()),
    };
    let queue = quote.priced.rejected.iter().find(|rule| rule.reason == RejectionReason::QueueRequired);
    if let Some(sale) = queue.and_then(|rule| rule.id).map(DocumentId::<FlashSale>::from) {
        return Err(Halt::Undecided(Undecided::QueueRequired { flash_sale_id: sale.to_string() }));
    }
    if for_visitor {
        let checked = rules
            .for_visitors()
            .shipping(quote.shipped)
            .check_request(purchase.shipping_method.is_some(), quote.address.as_ref());
        checked.map_err(|refusal| Halt::Refuse(refusal.into(), view.index()))?;
        if !is_restock && let Some(refusal) = rules.refusal_at_checkout(&quote.unasked_fields, &quote.order_fields) {
            return Err(Halt::Refuse(refusal.into(), view.index()));
        }
    }
    if quote.rates.lacks_tax {
        return Err(Halt::Undecided(Undecided::RatesUnavailable));
    }
    check(rules, purchase, &quote).map_err(|rejection| Halt::Refuse(rejection, view.index()))?;
    check_gift_cards(checkout, rules, &quote, is_restock)?;
    Ok(quote)
}

/// Only a line of its own creates cards, and only for its buyer.
fn check_gift_cards(checkout: &Checkout<'_>, rules: &ShopRules, quote: &Quote, is_restock: bool) -> FlowResult<()> {
    let sold = quote.priced.gift_card_lines.iter().map(|id| &quote.lines[*id as usize - 1]);
    if sold.clone().map(|line| line.quantity as usize).sum::<usize>() > GiftCard::PER_ORDER_MAX {
        return Err(Halt::Refuse(
            CodedRefusal::limit("the gift cards of the order", GiftCard::PER_ORDER_MAX).into(),
            0,
        ));
    }

    let policies = quote.lines.iter().filter_map(|line| rules.policies.get(&line.sku));
    let components = policies.flat_map(|policy| &policy.bundle).map(|component| component.sku_id);
    let restocked = sold.filter(|_| is_restock).map(|line| line.sku);
    components.chain(restocked).try_for_each(|sku| checkout.check_no_gift_card(sku))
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
        rules.checkout.check_method(method, &quote.payment_case(rules))?;
    }
    match purchase.expected_total {
        Some(expected) if expected != bill.grand_total() => {
            Err(CodedRefusal::price_changed(expected, bill.grand_total()).into())
        }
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
