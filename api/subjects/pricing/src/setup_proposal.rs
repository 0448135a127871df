//! `/setup/proposal`: what a new shop in a country will probably choose.

use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    request::parameters::like,
    response::{
        problem::{ApiResult, Success},
        reply::Reply,
    },
};
use agora_domain::{
    Currency, form,
    order::PaymentMethod,
    people::Permission,
    pricing::{country_of_region, is_known_country},
    shop::ShopLanguage,
};
use agora_language::{Languages, TextArea};
use schemars::JsonSchema;
use serde::Serialize;

/// A line of `setup_places.txt`.
struct ProposedPlace {
    code: &'static str,
    currency: &'static str,
    time_zone: &'static str,
    rate_ppm: u32,
    fee_units: u64,
}

fn places() -> impl Iterator<Item = ProposedPlace> {
    include_str!("setup_places.txt").lines().filter(|line| !line.starts_with('#')).map(|line| {
        let mut cells = line.split(' ');
        let mut cell = || cells.next().expect("a place has five cells");
        ProposedPlace {
            code: cell(),
            currency: cell(),
            time_zone: cell(),
            rate_ppm: cell().parse().expect("a rate"),
            fee_units: cell().parse().expect("a fee"),
        }
    })
}

const OMISSIONS: [&str; 5] = ["REDUCED_RATES", "SMALL_BUSINESS_RULES", "SALES_ABROAD", "REGIONAL_TAX", "OTHER_STATES"];

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/setup/proposal", Access::Shop, "getSetupProposal", read)
            .needs(Permission::SettingsRead)
            .about("Proposes language, currency, time zone, tax, a shipping fee and a payment method for a country.")
            .reads(&["country", "region"])
            .describes(|name| match name {
                "country" => Some(like("DE", "ISO 3166-1. Default: the shop's country.")),
                "region" => Some(like("US-NY", "The merchant's state, where `tax_regions` lists some.")),
                _ => None,
            })
            .returns::<SetupProposal>(),
    ]
}

/// Values for the fields of `POST /setup`, and notes on them. Null where nothing is known of the country.
#[derive(Serialize, JsonSchema)]
struct SetupProposal {
    /// ISO 3166-1.
    country: String,
    /// That of most buyers in the country, or English.
    language: ShopLanguage,
    /// ISO 4217.
    currency: Option<&'static str>,
    time_zone: Option<&'static str>,
    /// The standard rate. In the US it is the base rate of the state in `region`, and null without one.
    tax: Option<ProposedTax>,
    /// A round fee, which is no carrier's price.
    shipping: Option<ProposedFee>,
    /// A method that needs no contract. A transfer also needs `bank_details`.
    payment: ProposedPayment,
    /// The states to choose from, if the country has no rate of its own.
    tax_regions: Vec<ProposedRegion>,
    /// The publisher of the rate.
    tax_source: Option<&'static str>,
    /// The month of the latest change that the source contains. Check whether the rate has changed
    /// since.
    tax_as_of: Option<&'static str>,
    /// What the rate does not cover.
    #[schemars(transform = form::choice(&OMISSIONS))]
    tax_omits: &'static [&'static str],
    /// The providers to connect for online payments.
    #[schemars(with = "Vec<String>")]
    providers: Vec<PaymentMethod>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct ProposedTax {
    /// In parts per million: 19 % is 190000.
    rate_ppm: u32,
    /// ISO 3166-2. Without it, the rate is that of the whole country.
    region: Option<String>,
    /// Whether the prices of products contain the tax.
    prices_include_tax: bool,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct ProposedFee {
    name: String,
    /// In minor units of the currency.
    fee_minor: u64,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct ProposedPayment {
    /// `bank_transfer` or `cash_on_delivery`.
    #[schemars(with = "String")]
    method: PaymentMethod,
}

#[derive(Serialize, JsonSchema)]
struct ProposedRegion {
    /// ISO 3166-2.
    region: &'static str,
    /// The base rate of the state, in parts per million.
    rate_ppm: u32,
}

async fn read(call: Call) -> ApiResult<Reply> {
    let query = call.query()?;
    let known = |code: &str| is_known_country(code).then(|| code.to_owned());
    let country = match query.read_given("country", "a code of ISO 3166-1, such as CN or DE", known)? {
        Some(country) => country,
        None => call.api.shop.rules()?.pricing.set().trade.country.clone(),
    };
    let inside = |code: &str| (country_of_region(code) == Some(country.as_str())).then(|| code.to_owned());
    let region = query.read_given("region", "the ISO 3166-2 code of a region in the country, such as US-NY", inside)?;
    Ok(Reply::json(Success::Ok, &proposal(&country, region.as_deref())))
}

fn proposal(country: &str, region: Option<&str>) -> SetupProposal {
    let languages = Languages::built_in();
    let later = languages.all().iter().find(|language| language.facts.countries.iter().any(|code| code == country));
    let language = later.unwrap_or(languages.get(ShopLanguage::of_country(country)));
    let (method, providers) = if country == "CN" {
        (PaymentMethod::CashOnDelivery, vec![PaymentMethod::Wechat, PaymentMethod::Alipay])
    } else {
        (PaymentMethod::BankTransfer, vec![PaymentMethod::Stripe])
    };
    let mut body = SetupProposal {
        country: country.to_owned(),
        language: language.id,
        currency: None,
        time_zone: None,
        tax: None,
        shipping: None,
        payment: ProposedPayment { method },
        providers,
        tax_regions: Vec::new(),
        tax_source: None,
        tax_as_of: None,
        tax_omits: &[],
    };
    let Some(home) = places().find(|place| place.code == country) else { return body };
    let state = places().find(|place| Some(place.code) == region);
    let place = state.as_ref().unwrap_or(&home);

    let unit_minor = 10_u64.pow(place.currency.parse::<Currency>().map_or(0, Currency::exponent));
    body.currency = Some(place.currency);
    body.time_zone = Some(place.time_zone);
    let name = language.named(TextArea::Messages, "words", "standard_shipping").to_owned();
    body.shipping = Some(ProposedFee { name, fee_minor: place.fee_units * unit_minor });

    let (rate_ppm, source, as_of, omitted) = match country {
        "US" => (state.map(|state| state.rate_ppm), "Sales Tax Institute, Tax Foundation", "2025-02", 5),
        _ => (Some(home.rate_ppm), "PwC, through sales-tax 2.23.0", "2025-08", if country == "CA" { 4 } else { 3 }),
    };
    let region = region.filter(|_| country == "US").map(str::to_owned);
    let prices_include_tax = !matches!(country, "US" | "CA");
    body.tax = rate_ppm.map(|rate_ppm| ProposedTax { rate_ppm, region, prices_include_tax });
    body.tax_source = Some(source);
    body.tax_as_of = Some(as_of);
    body.tax_omits = &OMISSIONS[..omitted];

    let states = places().filter(|place| place.code.split_once('-').is_some_and(|(of, _)| of == country));
    body.tax_regions = states.map(|state| ProposedRegion { region: state.code, rate_ppm: state.rate_ppm }).collect();
    body
}
