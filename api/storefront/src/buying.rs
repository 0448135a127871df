//! The elements that the modules in `storefront/buying/` fill. They are the same for every visitor:
//! carts, orders and accounts come from the API, so no cache can show them to somebody else.

use std::collections::BTreeSet;

use agora_actors::ShopRules;
use agora_api_base::response::problem::ApiResult;
use agora_domain::{
    document::DocumentId,
    fields::{FieldOwner, OwnField},
    fulfilment::{CarrierCode, KNOWN_CARRIERS, TrackingNo},
    order::PaymentMethod,
    pricing::{FlashSale, RuleSet, SAME_PLACES, ShippingZone},
};
use maud::{Html, html};
use serde_json::{Value, json};

use crate::{
    assets::module_address,
    layout::PageHead,
    rows::{ShownVariant, StoreRows},
    tiles::is_scarce,
    visit::Visit,
};

/// Maximum quantity that the page of a product offers.
const QUANTITY_MAX: u64 = 999;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BuyingPage {
    Cart,
    Checkout,
    Order,
    Account,
    Agent,
    Withdrawal,
    Contact,
    GiftCard,
    /// Reports a purchase to the merchant's scripts, which must not run on the page of the order.
    Thanks,
}

pub fn page(visit: &Visit, which: BuyingPage, rows: &StoreRows) -> ApiResult<(PageHead, Html)> {
    let (module, title) = match which {
        BuyingPage::Cart => ("cart-page", visit.say("Cart")),
        BuyingPage::Checkout => ("checkout", visit.say("Checkout")),
        BuyingPage::Thanks => ("thanks", visit.say("Your order")),
        BuyingPage::Order => ("order", visit.say("Your order")),
        BuyingPage::Account => ("account", visit.say("Your account")),
        BuyingPage::Agent => ("agent", visit.say("Agent portal")),
        BuyingPage::GiftCard => ("gift-card-page", visit.say("Gift card")),
        BuyingPage::Contact => ("contact", visit.say("Contact us")),
        BuyingPage::Withdrawal => ("withdrawal", visit.say("Withdraw from contract here")),
    };
    let rules = &rows.offers.rules;
    let is_order = which == BuyingPage::Order;
    // An agent chooses how to pay a restock without a cart, which would list the methods.
    let has_methods = is_order || which == BuyingPage::Agent;
    let methods = if has_methods { Some(rows.instant_payment_methods()?.join(" ")) } else { None };
    let offers = |method| has_methods && rules.checkout.payment_methods.contains(&method);
    let (has_transfers, has_cash) = (offers(PaymentMethod::BankTransfer), offers(PaymentMethod::CashOnDelivery));
    let has_payment = has_methods || matches!(which, BuyingPage::Cart | BuyingPage::Checkout);
    let options = if has_payment { Some(rows.payment_options(visit.language)?.to_string()) } else { None };
    let languages = Vec::from_iter(visit.offered.all().map(|language| language.tag().to_owned())).join(" ");
    let billing = if is_order || which == BuyingPage::Checkout { rows.billing_offer()? } else { None };
    let set = rules.pricing.set();
    let country_rules = country_rules(rows)?;
    let prefixes = rows.order_prefixes()?;
    let main = html! {
        div data-module=(module_address(module)) data-country=(set.trade.country) data-regions=(regions(rules))
            data-countries=(rules.checkout.countries.join(" ")) data-options=[options]
            data-destinations=(Vec::from_iter(rules.for_visitors().destinations()).join(" "))
            data-territories=[(which == BuyingPage::Checkout).then(|| SAME_PLACES.concat().join(" "))]
            data-languages=[(which == BuyingPage::Account).then_some(&languages)]
            data-queues=(queues(set)) data-flash-ms=(rules.checkout.flash_order_overtime.ms)
            data-applications[rules.agents.applications_open] data-cash[has_cash] data-prefixes=[prefixes] data-billing=[billing]
            data-transfer-ms=(rules.checkout.bank_transfer_overtime.ms) data-rules=(country_rules)
            data-gift-cards[is_order && rows.view().has_gift_cards()]
            data-reviews[is_order && rows.review_settings.enabled] data-tracking=[is_order.then(tracking_pages)]
            data-methods=[methods] data-transfers[has_transfers] data-bank=[is_order.then_some(&rules.checkout.bank_details)] {
            noscript { h1.big { (title) } (needs_scripts(visit)) }
        }
    };
    let head = PageHead {
        title: Some(title.to_owned()),
        is_listed: false,
        style_sheet: Some("buying.css"),
        ..PageHead::new("/", title)
    };
    Ok((head, main))
}

/// Returns the largest quantity that is offered of an available variant.
pub fn quantity_max(variant: &ShownVariant, rules: &ShopRules) -> u64 {
    // Pages do not disclose a large stock.
    let units = if is_scarce(variant.available_units) { variant.available_units } else { QUANTITY_MAX };
    let cap = rules.policies.get(&variant.sku_id).and_then(|policy| policy.purchase_cap_per_user);
    cap.into_iter().chain(rules.checkout.line_quantity_max.map(u64::from)).fold(units, u64::min)
}

/// Returns the own fields that buyers fill in when they add a variant to the cart.
pub fn asked_fields<'a>(rows: &'a StoreRows, variant: Option<&ShownVariant>) -> ApiResult<Vec<&'a OwnField>> {
    let rules = &rows.offers.rules;
    let mut fields = rules.open_fields(FieldOwner::Line, true);
    let Some(variant) = variant.filter(|_| !fields.is_empty()) else { return Ok(Vec::new()) };

    let goods = rows.view().goods_facts(variant.sku_id)?;
    fields.retain(|field| rules.conditions.asks(field, &goods));
    Ok(fields)
}

pub fn add_to_cart(visit: &Visit, variant: &ShownVariant, rules: &ShopRules, has_fields: bool) -> Html {
    let most = quantity_max(variant, rules);
    html! {
        div.add data-module=(module_address("add-to-cart")) data-sku=(variant.sku_id) data-most=(most) data-fields[has_fields] {
            noscript { (needs_scripts(visit)) }
        }
    }
}

pub fn tell_me(variant: &ShownVariant) -> Html {
    html! { div.add data-module=(module_address("tell-me")) data-sku=(variant.sku_id) {} }
}

fn needs_scripts(visit: &Visit) -> Html {
    html! { p.banner { (visit.say("Turn on JavaScript to order.")) } }
}

/// Returns a JSON list with the names of each carrier and the address of a parcel, whose number is `NUMBER`.
fn tracking_pages() -> String {
    let pages = KNOWN_CARRIERS.iter().filter_map(|carrier| {
        let number: TrackingNo = "NUMBER".parse().ok()?;
        let url = carrier.code.parse::<CarrierCode>().ok()?.tracking_url(&number)?;
        Some(json!({"names": [carrier.code, carrier.name, carrier.chinese_name], "url": url}))
    });
    pages.collect::<Value>().to_string()
}

/// Returns the JSON that `buying/shop-rules.js` reads.
fn country_rules(rows: &StoreRows) -> ApiResult<String> {
    let rules = &rows.offers.rules;
    let set = rules.pricing.set();
    let zones = set.shipping_templates.values().flat_map(|template| &template.zones);
    let mut by_postcode = BTreeSet::from_iter(zones.filter_map(ShippingZone::postcode_country));
    let mut untaxes_businesses = false;
    let mut collects_in_britain = false;
    if let Some(policy) = &set.tax.policy {
        let territories = policy.territories.iter().filter(|territory| !territory.postcodes.is_empty());
        by_postcode.extend(territories.map(|territory| territory.country.as_str()));
        let is_registered = |country: &str| policy.collects_in.iter().any(|one| one.place.starts_with(country));
        by_postcode.extend(["CA", "US"].into_iter().filter(|code| set.trade.country == *code || is_registered(code)));

        let lacks_vat_id = rows.view().seller_lacks_vat_id()?;
        untaxes_businesses = !lacks_vat_id && !policy.is_small_business_at(rows.api.shop.now_ms());
        collects_in_britain = !lacks_vat_id && is_registered("GB");
    }

    let tax_area = set.tax.policy.as_ref().map(|policy| &policy.members);
    let shown = json!({
        "consumer": rules.consumer, "tax_area": tax_area, "postcode_countries": by_postcode,
        "untaxes_businesses": untaxes_businesses, "prices_by_street": set.has_rate_apps(),
        "rewards_sign_in": rules.conditions.rewards_sign_in, "needs_history": rules.conditions.needs_history,
        "judges_address": rules.conditions.reads_address, "collects_in_britain": collects_in_britain,
    });
    Ok(shown.to_string())
}

/// Returns the ids of the flash sales that have a queue.
fn queues(set: &RuleSet) -> String {
    let queued = set.flash_sales.iter().filter(|(_, sale)| sale.queue);
    queued.map(|(id, _)| DocumentId::<FlashSale>::from(*id).to_string()).collect::<Vec<_>>().join(" ")
}

/// Returns the codes of the places that have a tax rate, a shipping fee or a condition of their own.
fn regions(rules: &ShopRules) -> String {
    let set = rules.pricing.set();
    let ruled = set.tax.regions().chain(&rules.conditions.regions);
    let zones = set.shipping_templates.values().flat_map(|template| &template.zones);
    let codes: BTreeSet<&str> = zones.flat_map(|zone| &zone.regions).chain(ruled).map(String::as_str).collect();
    Vec::from_iter(codes).join(" ")
}
