//! Copies the values of a country file into a shop's settings, by a three-way merge.
//!
//! Invariant: a setting that differs from the file applied before, or from its default if that file
//! lacked it, is the merchant's. It changes only if the request names it.

use std::collections::BTreeSet;

use serde::de::Error;
use serde_json::{Result, Value, json};

use super::{
    applied_country::{AppliedCountry, CountryRequest, CountryValues},
    consumer_rules::ConsumerRules,
    settings::Rounding,
};
use crate::{
    check::CheckedRule,
    json_reader::from_json,
    pricing::{
        STANDARD_TAX_CLASS, TaxClass, TaxPolicy, TaxRate, TaxRegistration, TaxSettings, TradeSettings,
        country_of_region, place_codes,
    },
    time::Timestamp,
};

/// The settings that applying a file can change although no file has them.
const MERCHANTS_CHOICES: [&str; 4] =
    ["policy/collects_in", "policy/destination_from", "policy/home_region", "policy/small_business"];

/// A setting that differs from the file.
pub struct CountryDifference {
    pub setting: String,
    pub current: Value,
    pub proposed: Value,
    pub is_kept: bool,
}

/// Everything that a country file can change.
#[derive(Clone, Default)]
pub struct CountrySettings {
    pub rounding: Option<Rounding>,
    pub trade: TradeSettings,
    pub tax: TaxSettings,
    pub consumer: ConsumerRules,
    pub applied: AppliedCountry,
}

impl CountrySettings {
    /// Returns the values of a file as they are stored, so that they can be compared with settings.
    ///
    /// # Errors
    /// A name or a value is invalid.
    pub fn stored_form(values: &CountryValues) -> Result<CountryValues> {
        let mut settings = Self::default();
        for (name, value) in values {
            settings.set(name, value).map_err(|error| serde_json::Error::custom(format!("{name}: {error}")))?;
        }
        settings.check()?;
        Ok(values.keys().map(|name| (name.clone(), settings.get(name))).collect())
    }

    /// # Errors
    /// The resulting settings are invalid. The caller must then discard them.
    pub fn apply(&mut self, request: &CountryRequest, now_ms: i64) -> Result<Vec<CountryDifference>> {
        let before = self.clone();
        let earlier = before.applied.values();
        let values = request.file.values();
        let defaults = Self::default();
        let mut differences = Vec::new();

        // Without a policy, a small business has entered 0 %. That rate must not outlast its exemption.
        let becomes_small = before.tax.policy.is_none() && request.small_business == Some(true);

        // The names are sorted, so a class exists before its rates are set.
        for name in earlier.keys().chain(values.keys()).collect::<BTreeSet<_>>() {
            let value_in = |values: &CountryValues| values.get(name).cloned().unwrap_or_else(|| defaults.get(name));
            let current = before.get(name);
            let proposed = value_in(&values);
            if current == proposed {
                continue;
            }

            let is_edited =
                current != value_in(&earlier) || (current.is_null() && self.declines_rate(&before, name, &values));
            let stood_for_exemption = becomes_small && current[0]["rate_ppm"] == 0;
            let is_workaround = stood_for_exemption || before.repeats_home_rate(name, now_ms);
            let is_kept = is_edited && !is_workaround && !request.replace.contains(name);
            if !is_kept {
                self.set(name, &proposed)?;
            }
            differences.push(CountryDifference { setting: name.clone(), current, proposed, is_kept });
        }

        // Without rates, a class that the file has dropped would be tax-free. Its products get the standard rate.
        self.tax.classes.retain(|class| {
            let name = format!("classes/{}", class.code);
            !class.rates.is_empty() || values.contains_key(&name) || !earlier.contains_key(&name)
        });

        let has_policy = values.keys().any(|name| name.starts_with("policy/"));
        if has_policy || request.small_business == Some(true) {
            self.tax.policy.get_or_insert_default();
        }
        if let Some(policy) = &mut self.tax.policy {
            before.carry_over(policy, now_ms);
            take_choices(policy, request, now_ms);
        }
        for name in MERCHANTS_CHOICES {
            let current = before.get(name);
            let proposed = self.get(name);
            if current != proposed {
                differences.push(CountryDifference { setting: name.to_owned(), current, proposed, is_kept: false });
            }
        }

        self.applied = request.file.clone();
        self.check()?;
        Ok(differences)
    }

    fn check(&self) -> Result<()> {
        let fault = self.tax.faults().into_iter().chain(self.consumer.faults()).next();
        fault.map_or(Ok(()), |fault| Err(Error::custom(format!("{}: {}", fault.pointer, fault.message))))
    }

    fn class(&self, code: &str) -> Option<&TaxClass> {
        self.tax.classes.iter().find(|class| class.code == code)
    }

    /// Whether a new rate would overrule the merchant, who has removed its class, left it tax-free, or charges
    /// a rate of their own in the whole country.
    fn declines_rate(&self, before: &Self, name: &str, values: &CountryValues) -> bool {
        let ["rates", code, place] = parts(name) else { return false };
        let Some(class) = self.class(code) else { return true };
        let is_own_class = before.applied.country.is_none() && code != STANDARD_TAX_CLASS;
        let is_tax_free = is_own_class && before.class(code).is_some_and(|own| own.rates.is_empty());

        let home = self.trade.country.as_str();
        let of_file = values.get(&format!("rates/{code}/{home}")).and_then(Value::as_array);
        let is_of_file = |rate: &TaxRate| of_file.into_iter().flatten().any(|one| one["rate_ppm"] == rate.rate_ppm);
        let is_own_and_wide = |rate: &TaxRate| rate.place().is_none_or(|of| of == home) && !is_of_file(rate);
        let is_at_home = country_of_region(place).unwrap_or(place) == home;
        is_tax_free || (is_at_home && class.rates.iter().any(is_own_and_wide))
    }

    /// Whether a shop without a policy has entered its own rate for another country, as it had to below the
    /// threshold. That rate must not become the destination's.
    fn repeats_home_rate(&self, name: &str, now_ms: i64) -> bool {
        let ["rates", code, place] = parts(name) else { return false };
        let home = self.trade.country.as_str();
        let is_abroad = country_of_region(place).is_none() && place_codes(home, None).all(|own| own != place);
        self.tax.policy.is_none()
            && is_abroad
            && self.get(name)[0]["rate_ppm"] == self.tax.rate_ppm(code, home, None, now_ms)
    }

    /// Returns null for a class or a rate that does not exist.
    fn get(&self, name: &str) -> Value {
        match parts(name) {
            ["trade", "rounding", ""] => json!(self.rounding),
            ["trade", "tax_calculation", ""] => json!(self.trade.tax_calculation),
            ["policy", field, ""] => json!(self.tax.policy.clone().unwrap_or_default())[field].clone(),
            ["consumer", field, ""] => json!(self.consumer)[field].clone(),
            ["classes", code, ""] => self.class(code).map(|class| json!({"digital": class.digital})).into(),
            ["rates", code, place] => {
                let rates = self.class(code).into_iter().flat_map(|class| &class.rates);
                let here: Vec<&TaxRate> = rates.filter(|rate| is_in(rate, place)).collect();
                if here.is_empty() { Value::Null } else { json!(here) }
            }
            _ => Value::Null,
        }
    }

    fn set(&mut self, name: &str, value: &Value) -> Result<()> {
        let with = |mut content: Value, field: &str| {
            content[field] = value.clone();
            content.to_string()
        };
        match parts(name) {
            ["trade", "rounding", ""] => self.rounding = from_json(&value.to_string())?,
            ["trade", "tax_calculation", ""] => self.trade.tax_calculation = from_json(&value.to_string())?,
            ["policy", field, ""] if !MERCHANTS_CHOICES.contains(&name) => {
                let policy = self.tax.policy.take().unwrap_or_default();
                self.tax.policy = Some(from_json(&with(json!(policy), field))?);
            }
            ["consumer", field, ""] if field != "guarantee_picture" => {
                self.consumer = from_json(&with(json!(self.consumer), field))?;
            }
            // A class stays as long as it has rates.
            ["classes", _, ""] if value.is_null() => {}
            ["classes", code, ""] => class_in(&mut self.tax, code).digital = value["digital"] == true,
            ["rates", code, place] => {
                let new: Option<Vec<TaxRate>> = from_json(&value.to_string())?;
                let rates = &mut class_in(&mut self.tax, code).rates;
                let new_row = if place == self.trade.country { 0 } else { rates.len() };
                let row = rates.iter().position(|rate| is_in(rate, place)).unwrap_or(new_row);
                rates.retain(|rate| !is_in(rate, place));
                rates.splice(row..row, new.unwrap_or_default());
            }
            _ => return Err(Error::custom("a country file cannot set this")),
        }
        Ok(())
    }

    /// Adapts a policy to the shop's past. A shop that gets its first one keeps collecting wherever the
    /// merchant has entered a rate. A shop that has moved loses its registrations and its exemption
    /// in the former country.
    fn carry_over(&self, policy: &mut TaxPolicy, now_ms: i64) {
        let home = self.trade.country.as_str();
        if let Some(former) = self.applied.country.as_deref() {
            if place_codes(home, None).all(|code| code != former) {
                policy.home_region = None;
                policy.home_postcode = None;
                policy.destination_from = None;
                policy.small_business = false;
                policy.small_business_from = None;
                policy.small_business_until = None;
                policy.collects_in.retain(|registration| country_of_region(&registration.place) != Some(former));
            }
            return;
        }
        if self.tax.policy.is_some() {
            return;
        }

        for class in &self.tax.classes {
            let home_ppm = self.tax.rate_ppm(&class.code, home, None, now_ms);
            let is_charged = |rate: &&TaxRate| rate.rate_ppm > 0 && rate.ends_at.is_none_or(|end| end.ms() > now_ms);
            for rate in class.rates.iter().filter(is_charged) {
                let place = rate.place().unwrap_or(home);
                let country = country_of_region(place).unwrap_or(place);
                let is_home = place_codes(country, None).any(|code| code == home);
                let is_member = place_codes(country, None).any(|code| policy.members.iter().any(|one| one == code));

                if is_member && !is_home && rate.rate_ppm != home_ppm {
                    let start = Timestamp::clamped(rate.starts_at.map_or(now_ms, Timestamp::ms));
                    policy.destination_from = Some(policy.destination_from.map_or(start, |other| other.min(start)));
                }
                let is_registration = if is_home { policy.needs_registration } else { !is_member };
                if is_registration {
                    register(policy, TaxRegistration { place: place.to_owned(), ..TaxRegistration::default() });
                }
            }
        }
    }
}

fn take_choices(policy: &mut TaxPolicy, request: &CountryRequest, now_ms: i64) {
    if let Some(is_chosen) = request.destination_rates {
        let start = policy.destination_from.unwrap_or(Timestamp::clamped(now_ms));
        policy.destination_from = is_chosen.then_some(start);
    }
    policy.small_business = request.small_business.unwrap_or(policy.small_business);
    if let Some(home) = &request.home {
        policy.home_region = Some(home.place.clone());
        register(policy, home.clone());
    }
}

fn register(policy: &mut TaxPolicy, new: TaxRegistration) {
    if policy.collects_in.iter().all(|known| known.place != new.place) {
        policy.collects_in.push(new);
    }
}

/// Splits the name of a setting. Missing parts are empty.
fn parts(name: &str) -> [&str; 3] {
    let mut parts = name.splitn(3, '/');
    std::array::from_fn(|_| parts.next().unwrap_or_default())
}

/// A rate for `UK` is also that of `GB`.
fn is_in(rate: &TaxRate, place: &str) -> bool {
    place_codes(place, None).any(|code| rate.place() == Some(code))
}

/// Returns a class, which is added if it does not exist.
fn class_in<'a>(tax: &'a mut TaxSettings, code: &str) -> &'a mut TaxClass {
    let known = tax.classes.iter().position(|class| class.code == code);
    let row = known.unwrap_or(if code == STANDARD_TAX_CLASS { 0 } else { tax.classes.len() });
    if known.is_none() {
        tax.classes.insert(row, TaxClass { code: code.to_owned(), ..TaxClass::default() });
    }
    &mut tax.classes[row]
}
