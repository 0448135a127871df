//! Decides whose rate applies to a sale, or why it has no tax. `api/docs/tax.md` has the table and its sources.
//!
//! Invariant: with a policy, a sale is never tax-free because its place is unknown.

use super::{
    app_rates::GivenTax,
    rule_set::RuleSet,
    rules::{
        place::{country_of_region, is_known_country, place_codes},
        postcode::{postcode_matches, region_by_postcode},
        postcode_rates::{AddressRates, PostcodeRate, has_local_taxes},
        tax::{GIFT_CARD_CLASS, STANDARD_TAX_CLASS, TaxClass},
        tax_policy::{TaxPolicy, TaxRegistration, TaxTerritory},
    },
    tax_basis::{TaxBasis, TaxBuyer, TaxComponent, TaxFlag, TaxReason},
};
use crate::{address::PricedPlace, country::iso_code, money::Money};

/// Everything but the rules and the delivery address that a tax depends on. Only a policy uses it.
#[derive(Clone, Debug, Default)]
pub struct TaxFacts {
    pub buyer: TaxBuyer,
    pub billing_postcode: String,
    pub delivery_rates: AddressRates,
    pub billing_rates: AddressRates,
    /// Whether the goods exceed [`TaxRegistration::order_max_minor`].
    pub is_above_maximum: bool,
    /// Whether the buyer collects the goods, so that the shop sends nothing to the address.
    pub is_collected: bool,
    /// The imported rate of the shop's own place. It is read only for collected goods and services on site.
    pub home_rate: Option<PostcodeRate>,
    /// The rates of an app.
    pub given: Option<Box<GivenTax>>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TaxDecision {
    pub rate_ppm: u32,
    /// Its components have no amounts yet. Without a policy, it has no place.
    pub basis: TaxBasis,
    /// The rate of the home tax that comes off the prices.
    pub deducted_ppm: u32,
    pub flags: Vec<TaxFlag>,
    pub(super) rounds_each_component: bool,
    /// Rate and basis of shipping, if a registration leaves its own tax off the fee.
    pub(super) fee: Option<(u32, TaxBasis)>,
    /// The value of the goods up to which the decision holds, in each currency that has one.
    pub(super) maxima: Vec<Money>,
}

impl TaxDecision {
    fn new(reason: TaxReason, place: &str, rate_ppm: u32) -> Self {
        Self {
            rate_ppm,
            basis: TaxBasis::new(reason, place, rate_ppm),
            deducted_ppm: 0,
            flags: Vec::new(),
            rounds_each_component: false,
            fee: None,
            maxima: Vec::new(),
        }
    }

    /// Whether both give the same price, and the same entry in a tax return.
    pub fn is_like(&self, other: &Self) -> bool {
        self.rate_ppm == other.rate_ppm && self.deducted_ppm == other.deducted_ppm && self.basis == other.basis
    }

    /// Takes the rate of an app, for which the gaps in the shop's tables do not matter.
    pub(super) fn take(&mut self, given: &(u32, TaxBasis)) {
        (self.rate_ppm, self.basis) = given.clone();
        self.rounds_each_component = false;
        self.flags.retain(|flag| !matches!(flag, TaxFlag::UnknownPostcode | TaxFlag::StandardRateUsed));
    }

    pub(super) fn for_fee(&self) -> Self {
        let Some((rate_ppm, basis)) = self.fee.clone() else { return self.clone() };
        Self { rate_ppm, basis, ..self.clone() }
    }
}

/// The place that an address counts as.
#[derive(Clone, Copy)]
struct TaxPlace<'a> {
    state: &'a str,
    region: Option<&'a str>,
    /// The country of the address. Its rates apply if the state has none, as those of GB in XI.
    country: &'a str,
    /// Whether it is a part of the state in which the state's tax does not apply.
    is_excluded: bool,
    /// Whether the postcode has overruled the region that the address names.
    is_overruled: bool,
    local_rate: Option<PostcodeRate>,
}

impl TaxPlace<'_> {
    fn is_in(&self, code: &str) -> bool {
        place_codes(self.state, self.region).any(|own| own == code)
    }
}

impl TaxTerritory {
    fn is_whole_country(&self) -> bool {
        self.postcodes.is_empty() && self.regions.is_empty()
    }

    /// Parcels follow the postcode, so the choice of another region must not avoid a tax.
    fn contains(&self, (country, region, postcode): PricedPlace<'_>) -> bool {
        if iso_code(&self.country) != country {
            return false;
        }
        if !postcode.is_empty() && !self.postcodes.is_empty() {
            return self.postcodes.iter().any(|pattern| postcode_matches(country, pattern, postcode));
        }
        self.is_whole_country() || place_codes(country, region).any(|code| self.regions.iter().any(|own| own == code))
    }
}

/// A sale of products of one class.
struct TaxedSale<'a> {
    set: &'a RuleSet,
    policy: &'a TaxPolicy,
    class: Option<&'a TaxClass>,
    facts: &'a TaxFacts,
    now_ms: i64,
}

impl RuleSet {
    /// Decides the tax of a class of products that are delivered to a place.
    pub fn decide_tax(&self, class: &str, place: PricedPlace<'_>, facts: &TaxFacts, now_ms: i64) -> TaxDecision {
        match &self.tax.policy {
            _ if class == GIFT_CARD_CLASS => TaxDecision::new(TaxReason::GiftCard, "", 0),
            Some(policy) => TaxedSale { set: self, policy, class: self.tax.class(class), facts, now_ms }.decide(place),
            None => TaxDecision::new(TaxReason::Unrecorded, "", self.tax.rate_ppm(class, place.0, place.1, now_ms)),
        }
    }
}

impl<'a> TaxedSale<'a> {
    fn decide(&self, delivery: PricedPlace<'a>) -> TaxDecision {
        let facts = self.facts;
        let billing = self.billing_place(delivery);
        let rates = if billing.is_some() { facts.billing_rates } else { facts.delivery_rates };
        let is_collected = facts.is_collected && !self.is_digital();
        let is_at_shop = is_collected || self.class.is_some_and(|class| class.on_site);
        let known = if is_at_shop { Some(self.home()) } else { self.locate(billing.unwrap_or(delivery), rates) };
        let place = known.unwrap_or_else(|| self.home());

        let registration = self.registration(place);
        let has_maximum = !self.is_digital() && !self.is_in_area(place);
        let maxima = registration.filter(|_| has_maximum).map(|one| one.maxima(self.set.currency)).unwrap_or_default();
        let is_above_maximum = facts.is_above_maximum && !maxima.is_empty();
        let reason = self.reason(place, registration.is_some() && !is_above_maximum);

        let mut decision = match reason {
            TaxReason::Domestic | TaxReason::Destination => self.rated(reason, place, true),
            TaxReason::HomeRate => self.rated(reason, self.home(), true),
            _ => self.untaxed(reason, place),
        };
        if decision.rate_ppm > 0 && registration.is_some_and(|one| one.shipping_untaxed) {
            // A federal tax is due without the province's registration, so it stays on the fee.
            let federal = self.rated(reason, place, false);
            let has_federal = federal.rate_ppm < decision.rate_ppm;
            let fee = if has_federal { federal } else { TaxDecision::new(reason, &decision.basis.place, 0) };
            decision.fee = Some((fee.rate_ppm, fee.basis));
        }
        decision.basis.digital = self.is_digital();
        decision.maxima = maxima;

        let countries_differ = billing.is_some_and(|billing| iso_code(billing.0) != iso_code(delivery.0));
        decision.flags.extend(countries_differ.then_some(TaxFlag::CountriesDiffer));
        decision.flags.extend(place.is_overruled.then_some(TaxFlag::UnknownPostcode));
        decision.flags.extend(known.is_none().then_some(TaxFlag::UnknownPlace));
        decision.flags.extend(is_above_maximum.then_some(TaxFlag::AboveMaximum));
        decision.flags.extend(place.is_excluded.then_some(TaxFlag::Territory));
        decision.flags.extend(is_collected.then_some(TaxFlag::Collected));
        decision
    }

    /// The first matching row wins.
    fn reason(&self, place: TaxPlace<'_>, is_registered: bool) -> TaxReason {
        let is_exempt = self.facts.buyer.exempt_in.iter().any(|code| place.is_in(code));
        let is_outside = !self.is_in_area(place);
        let is_abroad = place.state != self.home().state;
        let is_business = is_abroad && self.has_foreign_vat_id();
        let is_local_business = self.facts.buyer.vat_country.as_deref() == Some(place.state);
        let uses_destination = self.policy.destination_from.is_some_and(|from| from.ms() <= self.now_ms);
        let is_small = self.policy.is_small_business_at(self.now_ms);
        let unless_small = |reason| if is_small { TaxReason::SmallBusiness } else { reason };

        let table = [
            (is_exempt && (is_registered || !is_outside), TaxReason::ExemptCustomer),
            (is_outside && is_registered && is_local_business, TaxReason::ReverseCharge),
            (is_outside && is_registered, TaxReason::Destination),
            (is_outside && self.is_digital(), TaxReason::OutOfScope),
            (is_outside, TaxReason::Export),
            (is_business && self.is_digital(), TaxReason::ReverseCharge),
            (is_business, unless_small(TaxReason::IntraCommunity)),
            (is_abroad && uses_destination, TaxReason::Destination),
            (is_abroad, unless_small(TaxReason::HomeRate)),
            (self.policy.needs_registration && !is_registered, TaxReason::NotRegistered),
        ];
        table.into_iter().find(|row| row.0).map_or(unless_small(TaxReason::Domestic), |row| row.1)
    }

    /// Returns the billing address, if it decides the tax.
    fn billing_place(&self, (to_country, to_region, to_postcode): PricedPlace<'_>) -> Option<PricedPlace<'a>> {
        let facts = self.facts;
        let (country, region) = facts.buyer.billed_in.as_ref().filter(|_| self.is_digital())?;
        let region = region.as_deref();
        let postcode = facts.billing_postcode.as_str();

        // US states tax a download where it is received, if the seller knows that place.
        let is_received_at_home =
            self.policy.needs_registration && to_country == self.home().state && to_region.is_some();
        let says_less = country == to_country
            && postcode.is_empty()
            && (region.is_none() || (region == to_region && !to_postcode.is_empty()));
        (!is_received_at_home && !says_less).then_some((country.as_str(), region, postcode))
    }

    fn is_digital(&self) -> bool {
        self.class.is_some_and(TaxClass::is_digital)
    }

    fn is_member(&self, state: &str) -> bool {
        let is_for_goods = |one: &TaxTerritory| one.goods_only && one.counts_as.as_deref() == Some(state);
        let is_left_out = self.is_digital() && self.policy.territories.iter().any(is_for_goods);
        !is_left_out && self.policy.members.iter().any(|member| iso_code(member) == state)
    }

    fn is_in_area(&self, place: TaxPlace<'_>) -> bool {
        !place.is_excluded && (place.state == self.home().state || self.is_member(place.state))
    }

    fn has_foreign_vat_id(&self) -> bool {
        let issuer = self.facts.buyer.vat_country.as_deref().map(iso_code);
        issuer.is_some_and(|state| state != self.home().state && self.is_member(state))
    }

    fn home(&self) -> TaxPlace<'a> {
        let state = iso_code(&self.set.trade.country);
        let policy = self.policy;
        let registered = policy.collects_in.iter().filter(|_| policy.needs_registration).map(|one| &one.place);
        let mut regions = policy.home_region.iter().chain(registered).map(String::as_str);
        let region = regions.find(|region| region.split_once('-').is_some_and(|(of, _)| of == state));
        TaxPlace {
            state,
            region,
            country: state,
            is_excluded: false,
            is_overruled: false,
            local_rate: self.facts.home_rate,
        }
    }

    /// Returns `None` if there is no such country, or an address lacks the region that decides its tax.
    fn locate(&self, address: PricedPlace<'a>, rates: AddressRates) -> Option<TaxPlace<'a>> {
        let (country, region, postcode) = address;
        let country = iso_code(country);
        let place = TaxPlace {
            state: country,
            region,
            country,
            is_excluded: false,
            is_overruled: false,
            local_rate: rates.named,
        };
        let policy = self.policy;

        let mut territories = policy.territories.iter().filter(|one| !(one.goods_only && self.is_digital()));
        if let Some(territory) = territories.find(|one| one.contains((country, region, postcode))) {
            let Some(code) = territory.counts_as.as_deref() else {
                return Some(TaxPlace { is_excluded: !territory.is_whole_country(), ..place });
            };
            let state = country_of_region(code);
            return Some(TaxPlace { state: state.unwrap_or(code), region: state.and(Some(code)), ..place });
        }

        // Parcels follow the postcode, so the name of another state must not avoid a tax.
        let home = self.home();
        if rates.named.is_none()
            && let Some(own) = region_by_postcode(country, region, postcode)
        {
            let moved =
                TaxPlace { region: Some(own), is_overruled: region.is_some(), local_rate: rates.by_postcode, ..place };
            let is_taxed = self.registration(moved).is_some() || (country == home.state && !policy.needs_registration);
            if is_taxed || region.is_none() {
                return Some(moved);
            }
        }

        if country == home.state && region.is_none() && home.region.is_some() {
            return postcode.is_empty().then_some(home);
        }
        let is_regional = |one: &TaxRegistration| country_of_region(&one.place) == Some(country);
        let would_be_export = region.is_none() && !self.is_in_area(place) && self.registration(place).is_none();
        if would_be_export && policy.registrations_at(self.now_ms).any(is_regional) {
            return None;
        }

        let is_territory = |code: &str| policy.territories.iter().any(|one| one.counts_as.as_deref() == Some(code));
        let place = TaxPlace { region: region.filter(|code| postcode.is_empty() || !is_territory(code)), ..place };
        (self.is_in_area(place) || self.registration(place).is_some() || is_known_country(country)).then_some(place)
    }

    fn registration(&self, place: TaxPlace<'_>) -> Option<&'a TaxRegistration> {
        let policy = self.policy;
        let found = place_codes(place.state, place.region).find_map(|code| policy.registration_at(code, self.now_ms));
        found.filter(|_| !place.is_excluded)
    }

    fn untaxed(&self, reason: TaxReason, place: TaxPlace<'_>) -> TaxDecision {
        let has_home_tax = self.set.trade.prices_include_tax && !self.policy.is_small_business_at(self.now_ms);
        let deducts = self.policy.deduct_tax && has_home_tax && reason != TaxReason::NotRegistered;
        let deducted_ppm = if deducts { self.rated(TaxReason::Domestic, self.home(), true).rate_ppm } else { 0 };
        TaxDecision { deducted_ppm, ..TaxDecision::new(reason, self.name_of(place), 0) }
    }

    fn name_of<'p>(&self, place: TaxPlace<'p>) -> &'p str {
        let is_by_region = self.policy.needs_registration && place.state == self.home().state;
        place.region.filter(|_| is_by_region || place.local_rate.is_some()).unwrap_or(place.state)
    }

    fn rated(&self, reason: TaxReason, place: TaxPlace<'_>, with_registered: bool) -> TaxDecision {
        let name = self.name_of(place);
        let special = self.class.filter(|class| !class.has_standard_rates());
        // Goods that are tax-free at home need not be so abroad.
        if reason != TaxReason::Destination && special.is_some_and(|class| class.rates.is_empty()) {
            return TaxDecision::new(reason, name, 0);
        }

        let rate_of = |class: &'a TaxClass| {
            let of_state = class.rate_in(place.state, place.region, self.now_ms);
            of_state.or_else(|| class.rate_in(place.country, None, self.now_ms))
        };
        let own = special.and_then(rate_of);
        let standard = self.set.tax.class(STANDARD_TAX_CLASS).and_then(rate_of);
        // Imported tables have only the general rate.
        let is_general =
            own.is_none_or(|own| own.rate_ppm > 0 && Some(own.rate_ppm) == standard.map(|rate| rate.rate_ppm));
        let component = |name: &str, rate_ppm: u32| TaxComponent { name: name.to_owned(), rate_ppm, tax_minor: 0 };

        let mut decision;
        if let Some(local) = place.local_rate.filter(|_| is_general) {
            decision = TaxDecision::new(reason, name, local.rate_ppm());
            decision.basis.components = local.components().map(|(name, rate)| component(name, rate)).collect();
        } else if let Some(rate) = own.or(standard) {
            let is_registered = with_registered
                && rate.place().is_some_and(|code| self.policy.registration_at(code, self.now_ms).is_some());
            let due = rate.components.iter().filter(|one| is_registered || !one.needs_registration);
            let due: Vec<TaxComponent> = due.map(|one| component(&one.name, one.rate_ppm)).collect();
            let due_ppm: u32 = due.iter().map(|one| one.rate_ppm).sum();
            let rate_ppm = if rate.components.is_empty() { rate.rate_ppm } else { due_ppm };

            decision = TaxDecision::new(reason, rate.region.as_deref().unwrap_or(name), rate_ppm);
            decision.rounds_each_component = true;
            decision.basis.components = due;
            let lacks_local_taxes = is_general && place.region.is_some_and(has_local_taxes);
            decision.flags.extend(lacks_local_taxes.then_some(TaxFlag::UnknownPostcode));
        } else {
            return TaxDecision::new(TaxReason::NoRate, name, 0);
        }
        decision.flags.extend((special.is_some() && own.is_none()).then_some(TaxFlag::StandardRateUsed));
        decision
    }
}
