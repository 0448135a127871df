//! The rules that apply to customers and guests, but not to the shop's own programs and staff.
//!
//! The leader applies them together with the order. Carts and quotes show the same results earlier.

use std::collections::BTreeSet;

use serde_json::json;

use super::checkout::CheckoutSettings;
use crate::{
    address::Address,
    country::{Country, iso_code},
    document::{CodedRefusal, RefusalCode},
    id::PrefixedId,
    order::PaymentMethod,
    pricing::{Bill, BillLine, RuleSet, RuleStatus, is_known_country, place_codes},
};

/// Maximum number of unpaid orders of a customer, and of a guest's e-mail address in one network.
pub const UNPAID_ORDERS_MAX: u64 = 10;
/// Maximum time to pay with which an order does not count in the unpaid share, in milliseconds.
pub const SHORT_HOLD_MS: u64 = 60 * 60 * 1_000;
/// Units of a SKU that unpaid orders may always hold, so that the last ones can be bought in any way.
const UNPAID_UNITS_MIN: u64 = 5;

impl CheckoutSettings {
    /// Whether visitors cannot order a SKU that has this price before promotions.
    pub fn is_only_gift(&self, set: &RuleSet, price_minor: i64) -> bool {
        price_minor == 0 && self.free_skus_blocked && !set.trade.allow_free_orders
    }
}

/// Something without which a parcel, its tax or its fee would be wrong.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DeliveryGap {
    ShippingMethod,
    Address,
    Region,
    /// No country has the code, or the rules know the country by another one.
    Country,
    Name,
    Line1,
    /// It is missing, or has another form than those of its country.
    Postcode,
}

impl DeliveryGap {
    /// Returns the JSON pointer to the field in a request.
    pub fn pointer(self) -> &'static str {
        match self {
            Self::ShippingMethod => "/shipping_method_id",
            Self::Address => "/address",
            Self::Region => "/address/region",
            Self::Country => "/address/country",
            Self::Name => "/address/name",
            Self::Line1 => "/address/line1",
            Self::Postcode => "/address/postal_code",
        }
    }
}

/// The goods of an order that need shipping.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ShippedGoods {
    Nothing,
    /// Gifts need an address, but never cost a fee.
    OnlyGifts,
    Purchased,
}

#[derive(Clone, Copy)]
pub struct VisitorRules<'a> {
    pub settings: &'a CheckoutSettings,
    pub set: &'a RuleSet,
    pub shipped: ShippedGoods,
    /// Whether a condition reads the address, so that a visitor could avoid it by giving none.
    pub is_address_judged: bool,
    pub is_postcode_judged: bool,
    /// The regions that conditions name.
    pub judged_regions: &'a [String],
}

impl VisitorRules<'_> {
    #[must_use]
    pub fn shipping(self, shipped: ShippedGoods) -> Self {
        Self { shipped, ..self }
    }

    /// Whether visitors must choose a shipping method.
    pub fn needs_shipping(self) -> bool {
        self.shipped == ShippedGoods::Purchased && self.has_active_method()
    }

    fn has_active_method(self) -> bool {
        self.set.shipping_methods.values().any(|method| method.status == RuleStatus::Active)
    }

    pub fn needs_address(self) -> bool {
        let mut rates = self.set.tax.classes.iter().flat_map(|class| &class.rates);
        self.shipped != ShippedGoods::Nothing
            && (self.has_active_method()
                || self.is_address_judged
                || !self.settings.countries.is_empty()
                || rates.any(|rate| rate.country.is_some() || rate.region.is_some()))
    }

    /// Whether visitors must say where they are, even if nothing is sent there.
    pub fn needs_country(self) -> bool {
        let home = iso_code(&self.set.trade.country);
        let is_abroad = |country: &str| iso_code(country) != home;
        let mut rates = self.set.tax.classes.iter().flat_map(|class| &class.rates);
        self.needs_address()
            || self.is_address_judged
            || self.set.tax.policy.as_ref().is_some_and(|policy| !policy.collects_in.is_empty())
            || !self.settings.countries.is_empty()
            || rates.any(|rate| rate.region.is_some() || rate.country.as_deref().is_some_and(is_abroad))
    }

    /// Returns what an order omits, and could thus avoid the shipping fee or a tax.
    pub fn delivery_gaps(self, has_shipping_method: bool, address: Option<&Address>) -> Vec<DeliveryGap> {
        let mut gaps = address.map_or_else(|| vec![DeliveryGap::Address], |address| self.address_gaps(address));
        if !self.needs_country() {
            gaps.retain(|gap| *gap == DeliveryGap::Country);
        } else if !self.needs_address() {
            gaps.retain(|gap| !matches!(gap, DeliveryGap::Name | DeliveryGap::Line1));
        } else if !has_shipping_method && self.needs_shipping() {
            gaps.insert(0, DeliveryGap::ShippingMethod);
        }
        gaps
    }

    pub fn address_gaps(self, address: &Address) -> Vec<DeliveryGap> {
        let is_blank = |text: &str| !text.chars().any(char::is_alphanumeric);
        // An address in `UK` cannot have the regions of `GB`.
        let has_other_code = place_codes(&address.country, None).skip(1).any(|other| self.has_regional_rules(other));
        let has_postcode =
            || Country::of(&address.country).is_none_or(|of| of.allows_postal_code(&address.postal_code));
        let gaps = [
            (DeliveryGap::Region, address.region.is_none() && self.has_regional_rules(&address.country)),
            (DeliveryGap::Country, has_other_code || !self.is_country(&address.country)),
            (DeliveryGap::Name, is_blank(&address.name)),
            (DeliveryGap::Line1, is_blank(&address.line1)),
            (DeliveryGap::Postcode, self.has_postcode_rules(&address.country) && !has_postcode()),
        ];
        gaps.into_iter().filter_map(|(gap, is_there)| is_there.then_some(gap)).collect()
    }

    /// The rules may name a territory that ISO 3166-1 lacks, such as `IC` for the Canary Islands.
    fn is_country(self, code: &str) -> bool {
        let mut zones = self.set.shipping_templates.values().flat_map(|template| &template.zones);
        let mut rates = self.set.tax.classes.iter().flat_map(|class| &class.rates);
        is_known_country(code)
            || zones.any(|zone| zone.regions.iter().any(|place| place == code))
            || rates.any(|rate| rate.country.as_deref() == Some(code))
    }

    /// Returns the countries to which visitors can have parcels sent. Empty if there is no limit.
    pub fn destinations(self) -> BTreeSet<String> {
        let methods = self.set.shipping_methods.values().filter(|method| method.status == RuleStatus::Active);
        let templates = methods.filter_map(|method| self.set.shipping_templates.get(&method.template_id.uid()));
        let places = templates.flat_map(|template| &template.zones).flat_map(|zone| &zone.regions);
        let codes = places.flat_map(|place| match place.split_once('-') {
            Some((country, _)) => place_codes(country, Some(place.as_str())),
            None => place_codes(place, None),
        });
        let reached: BTreeSet<&str> = codes.filter(|code| !code.contains('-')).map(iso_code).collect();
        let listed: BTreeSet<&str> = self.settings.countries.iter().map(|code| iso_code(code)).collect();
        let countries = if reached.contains("*") {
            listed
        } else if listed.is_empty() {
            reached
        } else if listed.is_disjoint(&reached) {
            listed
        } else {
            &listed & &reached
        };
        countries.into_iter().map(str::to_owned).collect()
    }

    /// Whether a price differs between the postcodes of a country.
    fn has_postcode_rules(self, country: &str) -> bool {
        let templates = self.set.shipping_templates.values().filter(|_| self.shipped != ShippedGoods::Nothing);
        let mut zones = templates.flat_map(|template| &template.zones);
        let policy = self.set.tax.policy.as_ref();
        let decides_tax = policy.is_some_and(|policy| {
            let has_local_rates = country == "US" && policy.collects_in.iter().any(|one| one.place.starts_with("US"));
            let mut territories = policy.territories.iter().filter(|_| self.shipped != ShippedGoods::Nothing);
            has_local_rates || territories.any(|one| one.country == iso_code(country) && !one.postcodes.is_empty())
        });
        let is_judged = self.is_postcode_judged
            && Country::of(country).is_some_and(|of| of.required.contains('Z'))
            && self.shipped != ShippedGoods::Nothing;
        decides_tax
            || is_judged
            || zones.any(|zone| zone.postcode_country().is_some_and(|of| iso_code(of) == iso_code(country)))
    }

    /// Whether tax, shipping fees or conditions differ between the regions of a country.
    fn has_regional_rules(self, country: &str) -> bool {
        let templates = self.set.shipping_templates.values().filter(|_| self.shipped != ShippedGoods::Nothing);
        let zones = templates.flat_map(|template| &template.zones);
        let mut places = zones.flat_map(|zone| &zone.regions).chain(self.set.tax.regions()).chain(self.judged_regions);
        places.any(|place| place.split_once('-').is_some_and(|(of, _)| of == country))
    }

    /// Checks that the shop takes orders from visitors, and that this one has no gaps. The node that
    /// receives a request has reported both already, unless a rule has changed since.
    ///
    /// # Errors
    /// It does not, or it has.
    pub fn check_request(self, has_shipping_method: bool, address: Option<&Address>) -> Result<(), CodedRefusal> {
        if !self.settings.public_checkout {
            let detail = "this shop no longer takes orders from visitors: contact the shop";
            return Err(CodedRefusal::new(RefusalCode::InvalidTransition, detail, &json!({"reason": "SHOP_CLOSED"})));
        }
        let Some(&gap) = self.delivery_gaps(has_shipping_method, address).first() else { return Ok(()) };
        let detail = format!("the delivery needs a valid {}: send the order again with it", gap.pointer());
        Err(CodedRefusal::new(RefusalCode::NotDeliverable, detail, &json!({"reason": "INCOMPLETE"})))
    }

    /// # Errors
    /// The shop does not sell to the country of the address.
    pub fn check_country(self, Address { country, region, .. }: &Address) -> Result<(), CodedRefusal> {
        let countries = &self.settings.countries;
        let is_listed = |code: &str| countries.iter().any(|listed| listed == code);
        if self.is_country(country) && (countries.is_empty() || place_codes(country, region.as_deref()).any(is_listed))
        {
            return Ok(());
        }
        let detail = format!("this shop does not sell to {country}: give an address in another country");
        let details = json!({"reason": "COUNTRY", "country": country, "countries": countries});
        Err(CodedRefusal::new(RefusalCode::NotDeliverable, detail, &details))
    }

    /// Returns a refusal for each line with more units than a visitor may order.
    pub fn excess_lines(self, bill: &Bill) -> Vec<CodedRefusal> {
        let Some(limit) = self.settings.line_quantity_max else { return Vec::new() };
        let refusal = |(at, &BillLine { sku, .. }): (usize, &BillLine)| {
            let is_same = |line: &&BillLine| line.sku == sku && !line.gift;
            let quantity: u32 = bill.lines.iter().filter(is_same).map(|line| line.quantity).sum();
            if quantity <= limit || bill.lines[..at].iter().any(|earlier| earlier.sku == sku) {
                return None;
            }

            let detail =
                format!("{sku} has a limit of {limit} per order: requested {quantity}; order fewer, or ask the shop");
            let details =
                json!({"reason": "LINE_QUANTITY", "sku_id": sku.to_string(), "limit": limit, "requested": quantity});
            Some(CodedRefusal::new(RefusalCode::LimitExceeded, detail, &details))
        };
        bill.lines.iter().enumerate().filter_map(refusal).collect()
    }

    /// Returns the reasons against an order, besides [`Self::excess_lines`].
    pub fn obstacles(self, bill: &Bill, address: Option<&Address>) -> Vec<CodedRefusal> {
        let free =
            bill.lines.iter().filter(|line| !line.gift && self.settings.is_only_gift(self.set, line.unit_price_minor));
        let not_sold = |BillLine { sku, .. }: &BillLine| {
            let detail = format!("{sku} has no price and is not sold by itself: order without it");
            let details = json!({"reason": "FREE", "sku_id": sku.to_string(), "sku_ids": [sku.to_string()]});
            CodedRefusal::new(RefusalCode::SkuNotSellable, detail, &details)
        };
        let mut obstacles: Vec<_> = free.map(not_sold).collect();
        let is_paused = !self.set.shipping_methods.is_empty() && !self.has_active_method();
        if self.settings.paused_shipping_blocked && is_paused && self.shipped != ShippedGoods::Nothing {
            let detail = "this shop has paused all its deliveries: order again later";
            obstacles.push(CodedRefusal::new(
                RefusalCode::NotDeliverable,
                detail,
                &json!({"reason": "SHIPPING_PAUSED"}),
            ));
        }
        obstacles.extend(address.and_then(|address| self.check_country(address).err()));
        obstacles
    }

    /// Returns how many units a network that holds none of a SKU may order, whatever the unpaid share. In a
    /// shop that guests cannot pay at once, the share would otherwise refuse ordinary orders.
    pub fn unpaid_allowance_units(self) -> u64 {
        let mut methods = self.settings.payment_methods.iter();
        let is_paid_later = methods.all(|method| method.is_manual() || *method == PaymentMethod::Balance);
        let counts_networks = self.settings.abandoned_holds_max.is_some();
        if !is_paid_later || !counts_networks {
            return 0;
        }
        self.settings.unpaid_allowance_units.map_or(UNPAID_UNITS_MIN, u64::from)
    }

    /// Returns how many of the units that the shop can sell may be held by unpaid orders.
    pub fn unpaid_units_max(self, units: u64) -> u64 {
        let share = |bps| (units.saturating_mul(u64::from(bps)) / 10_000).max(UNPAID_UNITS_MIN);
        self.settings.unpaid_share_max_bps.map_or(u64::MAX, share)
    }
}

/// Returns the refusal of a further unpaid order.
pub fn too_many_unpaid(unpaid: u64, limit: u64, is_guest: bool) -> CodedRefusal {
    let (whose, other_way) = if is_guest { (" from this network", ", or sign in") } else { ("", "") };
    let detail =
        format!("{unpaid} orders{whose} are unpaid, and the limit is {limit}: pay or cancel one first{other_way}");
    CodedRefusal::new(RefusalCode::LimitExceeded, detail, &json!({"unpaid_orders": unpaid, "limit": limit}))
}
