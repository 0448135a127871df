//! The terms of an offer in words: savings, flash sale, presale, limits and delivery.

use agora_actors::ShopRules;
use agora_api_base::response::price::price_text;
use agora_domain::{
    Money,
    catalogue::{Product, WithdrawalException},
    fields::OwnField,
    id::PrefixedId,
    pricing::{BillPresale, DeliveryDays, FlashSale, MissedBalance, RuleStatus, ShippingMethod},
};
use maud::{Html, html};

use crate::{
    layout::{ShopFrame, icon},
    offers::ShownOffer,
    product_facts::{delivery_days, exception_text},
    rows::ShownVariant,
    visit::Visit,
};

/// Maximum number of promotions, and of shipping methods, that the page of a product lists.
const LISTED_MAX: usize = 3;

pub fn offer_label<'a>(visit: &'a Visit, offer: &ShownOffer) -> Option<&'a str> {
    if offer.flash_sale.is_some() && !offer.is_unannounced {
        Some(visit.say("Flash sale"))
    } else if offer.presale.is_some() {
        Some(visit.say("Presale"))
    } else {
        offer.regular_price.map(|_| visit.say("Sale"))
    }
}

pub fn regular_price(visit: &Visit, shop: &ShopFrame, offer: &ShownOffer) -> Html {
    html! {
        @if let Some(price) = offer.regular_price {
            " " s {
                span.unseen { (visit.say("instead of ")) }
                (price_text(price, shop.currency, visit.formats))
            }
        }
    }
}

/// Says which promotions the price includes, and what is added to it.
pub fn price_note(visit: &Visit, shop: &ShopFrame, variant: &ShownVariant) -> Html {
    let offer = &variant.offer;
    html! {
        @if !offer.included.is_empty() { small.good.strong dir="auto" { (offer.included.join(" · ")) } }
        @if variant.handling.is_gift_card {
            small { (visit.say("You get the code by e-mail as soon as you have paid.")) }
        } @else if let Some(note) = &shop.own.price_note {
            @if let Some(words) = note.words(visit, !variant.handling.needs_no_shipping) { small { (words) } }
        } @else if offer.is_before_tax { small { (visit.say("Any tax is added at checkout")) } }
    }
}

/// Returns the list below "Add to cart".
pub fn facts(
    visit: &Visit,
    shop: &ShopFrame,
    product: &Product,
    variant: &ShownVariant,
    rules: &ShopRules,
    asked: &[&OwnField],
) -> Html {
    let (offer, set) = (&variant.offer, rules.pricing.set());
    let mut facts = Vec::new();
    facts.extend(offer.flash_sale.as_ref().map(|(_, sale, units)| flash_sale(visit, shop, offer, sale, *units)));
    facts.extend(offer.presale.map(|payments| presale(visit, shop, variant, payments)));
    let cap = rules.policies.get(&variant.sku_id).and_then(|policy| policy.purchase_cap_per_user);
    facts.extend(cap.map(|cap| fact("user", &limit_text(visit, cap), "")));
    let note = visit.say("applied in your cart when it qualifies");
    facts.extend(offer.further.iter().take(LISTED_MAX).map(|name| fact("tag", name, note)));
    let methods = set.shipping_methods.values().filter(|method| method.status == RuleStatus::Active);
    let methods = methods.filter(|_| !variant.handling.needs_no_shipping);
    let deliveries =
        methods.filter_map(|one| delivery(visit, shop, rules, one, delivery_days(set, one, product, variant)));
    facts.extend(deliveries.take(LISTED_MAX));
    if variant.is_presale
        && set.shipping_methods.values().any(|one| delivery_days(set, one, product, variant).is_some())
    {
        facts.push(fact("truck", visit.say("The delivery time begins when the balance is paid."), ""));
    }
    facts.extend(withdrawal(visit, product, rules, asked));
    html! {
        @if !facts.is_empty() { ul.facts { @for fact in facts { (fact) } } }
    }
}

fn withdrawal(visit: &Visit, product: &Product, rules: &ShopRules, asked: &[&OwnField]) -> Option<Html> {
    let right = rules.consumer.withdrawal?;
    let is_always_personalised = asked.iter().any(|field| field.personalises && field.required);
    let exception = is_always_personalised.then_some(WithdrawalException::CustomMade).or(product.withdrawal_exception);
    let title = match exception {
        None => visit.fill("{days}-day right of withdrawal from delivery, without a reason", &[("days", &right.days)]),
        Some(sealed @ WithdrawalException::Sealed) => exception_text(visit, sealed).to_owned(),
        Some(other) => return Some(fact("package", exception_text(visit, other), "")),
    };

    let personalising = asked.iter().filter(|field| field.personalises);
    let names = Vec::from_iter(personalising.map(|field| field.label_in(visit.language.tag()))).join(" · ");
    let note = (!names.is_empty()).then(|| visit.fill("No right of withdrawal with: {names}", &[("names", &names)]));
    Some(fact("package", &title, &note.unwrap_or_default()))
}

fn fact(symbol: &str, title: &str, note: &str) -> Html {
    html! { li { (icon(symbol)) p { b dir="auto" { (title) } span.dim { (note) } } } }
}

fn limit_text(visit: &Visit, units: u64) -> String {
    visit.fill("Limit {n} per customer", &[("n", &units)])
}

pub fn time_text(visit: &Visit, shop: &ShopFrame, time_ms: i64) -> String {
    visit.time(shop.time_zone.as_deref(), time_ms)
}

fn flash_sale(visit: &Visit, shop: &ShopFrame, offer: &ShownOffer, sale: &FlashSale, units: u64) -> Html {
    let title = if offer.is_unannounced {
        visit.fill("{n} left at this price", &[("n", &units)])
    } else {
        visit.fill("Flash sale: {n} left at this price", &[("n", &units)])
    };
    let end = sale.ends_at.map(|end| time_text(visit, shop, end.ms()));
    let notes = [
        end.map(|end| visit.fill("Ends {end}", &[("end", &end)])),
        sale.per_user_cap.map(|cap| limit_text(visit, cap)),
        sale.queue.then(|| visit.say("Sign in to join the queue at checkout").to_owned()),
    ];
    fact("zap", &title, &notes.into_iter().flatten().collect::<Vec<_>>().join(" · "))
}

fn presale(visit: &Visit, shop: &ShopFrame, variant: &ShownVariant, payments: BillPresale) -> Html {
    let [deposit, balance] = [payments.deposit_minor, payments.balance_minor]
        .map(|minor| price_text(Money::new(minor, variant.price.currency), shop.currency, visit.formats));
    let [from, until] = [payments.balance_from_ms, payments.balance_until_ms].map(|time| time_text(visit, shop, time));
    let missed = match payments.missed {
        MissedBalance::Forfeit => visit.say("you lose the deposit"),
        MissedBalance::ForfeitAlways => visit.say("you lose the deposit, as you do if you cancel later"),
        MissedBalance::Refund => visit.say("the deposit is refunded"),
    };
    let title = visit.fill("Presale: {deposit} now, {balance} later", &[("deposit", &deposit), ("balance", &balance)]);
    let note = visit.fill(
        "Pay the balance between {from} and {until}; otherwise {missed}.",
        &[("from", &from), ("until", &until), ("missed", &missed)],
    );
    fact("tag", &title, &note)
}

/// Describes the fee in the shop's own country, if the method delivers to all of it.
fn delivery(
    visit: &Visit,
    shop: &ShopFrame,
    rules: &ShopRules,
    method: &ShippingMethod,
    days: Option<DeliveryDays>,
) -> Option<Html> {
    let set = rules.pricing.set();
    let template = set.shipping_templates.get(&method.template_id.uid())?;
    let zone = template.zone(&set.trade.country, None, "")?;
    let text = |minor| price_text(Money::new(minor, template.currency), shop.currency, visit.formats);
    let fee = text(zone.first_fee_minor);
    let note = match zone.free_over_minor.filter(|_| !zone.never_free).map(text) {
        Some(free) => visit.fill(
            "from {fee}; free for orders of {free} or more, depending on the address",
            &[("fee", &fee), ("free", &free)],
        ),
        None => visit.fill("from {fee}", &[("fee", &fee)]),
    };
    let time = days.map(|DeliveryDays { min, max }| {
        if min == max {
            visit.fill("Delivery in {n} working day|Delivery in {n} working days", &[("n", &max)])
        } else {
            visit.fill("Delivery in {min}–{max} working days", &[("min", &min), ("max", &max)])
        }
    });
    Some(fact(
        "truck",
        rules.names_in(visit.language).of(&method.name),
        &Vec::from_iter(time.into_iter().chain([note])).join(" · "),
    ))
}
