//! What consumers are told about a product before they order: the price per unit, the meaning of other
//! prices, delivery times, warnings and the manufacturer.

use agora_api_base::response::price::price_text;
use agora_domain::{
    Money,
    catalogue::{ContentMeasure, Product, WithdrawalException},
    id::PrefixedId,
    pricing::{DeliveryDays, RuleSet, ShippingMethod},
};
use maud::{Html, html};

use crate::{
    layout::ShopFrame,
    offers::{PriceBasis, ShownOffer},
    rows::{ShownProduct, ShownVariant},
    visit::Visit,
};

/// Returns the lines below a price.
pub fn comparisons(
    visit: &Visit,
    shop: &ShopFrame,
    price: Money,
    offer: &ShownOffer,
    basis: Option<PriceBasis>,
) -> Html {
    let text = |price: Money| price_text(price, shop.currency, visit.formats);
    let per_unit = basis.and_then(|basis| basis.measures).and_then(|(content, base)| {
        let amount = text(content.price_of(base, price)?);
        let base = measure_text(visit, base);
        Some(format!("{} · {amount}/{}", measure_text(visit, content), base.trim_start_matches("1\u{a0}")))
    });
    let prior = offer.regular_price.zip(offer.prior_price_days).map(|(prior, days)| {
        visit.fill("Lowest price of the {days} days before: {price}", &[("days", &days), ("price", &text(prior))])
    });
    let recommended = offer
        .recommended_price
        .map(|price| visit.fill("Recommended retail price: {price}", &[("price", &text(price))]));

    html! { @for line in [per_unit, prior, recommended].into_iter().flatten() { " " small.compared { (line) } } }
}

fn measure_text(visit: &Visit, measure: ContentMeasure) -> String {
    let text = measure.to_string();
    let (number, unit) = text.split_once(' ').unwrap_or_default();
    let unit = match unit {
        "item" => visit.say("pc."),
        "m2" => "m²",
        "m3" => "m³",
        "ft2" => "ft²",
        "floz" => "fl oz",
        symbol => symbol,
    };
    format!("{}\u{a0}{unit}", number.replace('.', &visit.formats.decimal.to_string()))
}

/// Returns the delivery time within the shop's country. As in an order, there is none
/// for a backorder unless the product adds days.
pub fn delivery_days(
    set: &RuleSet,
    method: &ShippingMethod,
    product: &Product,
    variant: &ShownVariant,
) -> Option<DeliveryDays> {
    let is_open = variant.is_awaited && !variant.is_presale && product.extra_delivery_days.is_none();
    if is_open || variant.available_units == 0 || variant.handling.needs_no_shipping {
        return None;
    }

    let zone = set.shipping_templates.get(&method.template_id.uid())?.zone(&set.trade.country, None, "")?;
    Some(zone.delivery_days?.plus(product.extra_delivery_days.unwrap_or(0)))
}

pub fn exception_text(visit: &Visit, exception: WithdrawalException) -> &str {
    if exception == WithdrawalException::Sealed {
        visit.say("No right of withdrawal once the seal is broken")
    } else {
        visit.say("Excluded from the right of withdrawal")
    }
}

/// It is never folded, because the offer itself must show it clearly: Regulation (EU) 2023/988, article 19.
pub fn safety(visit: &Visit, product: &ShownProduct) -> Html {
    let party = |role: &str, lines: [&String; 3]| {
        html! { div { dt { (role) } dd dir="auto" { (lines[0]) br; (lines[1]) br; (lines[2]) } } }
    };
    let warnings = product.content.safety_warnings.as_ref();

    html! {
        @if warnings.is_some() || product.manufacturer.is_some() {
            dl.properties.safety {
                @if let Some(text) = warnings {
                    div { dt { (visit.say("Safety information")) } dd dir="auto" { (text) } }
                }
                @if let Some(maker) = &product.manufacturer {
                    (party(visit.say("Manufacturer"), [&maker.name, &maker.postal_address, &maker.electronic_address]))
                    @if let Some(person) = &maker.responsible_person {
                        @let lines = [&person.name, &person.postal_address, &person.electronic_address];
                        (party(visit.say("Responsible person in the EU"), lines))
                    }
                }
            }
        }
    }
}
