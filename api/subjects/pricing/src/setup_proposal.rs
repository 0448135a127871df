//! `/setup/proposal`: what a new shop in a country will probably choose.

use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    request::parameters::like,
    response::{
        problem::{ApiResult, Problem},
        typed::Json,
    },
};
use agora_domain::{
    Currency, form,
    order::PaymentMethod,
    people::Permission,
    pricing::{STANDARD_TAX_CLASS, country_of_region, has_local_taxes, is_known_country},
    shop::{CountryRequest, CountrySettings, CountrySource, ShopLanguage},
};
use agora_language::{Languages, TextArea};
use schemars::JsonSchema;
use serde::Serialize;

use crate::country::built_in;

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
            }),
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
    currency: Option<String>,
    time_zone: Option<String>,
    /// The standard rate. In the US it is the base rate of the state in `region`, and null without one.
    tax: Option<ProposedTax>,
    /// A round fee, which is no carrier's price.
    shipping: Option<ProposedFee>,
    /// A method that needs no contract. A transfer also needs `bank_details`.
    payment: ProposedPayment,
    /// The states or provinces to choose from, if the rate depends on them.
    tax_regions: Vec<ProposedRegion>,
    /// The publisher of the rate.
    tax_source: Option<String>,
    /// The month of the latest change that the source contains. Check whether the rate has changed
    /// since.
    tax_as_of: Option<String>,
    /// What the rate does not cover without the country's file.
    #[schemars(transform = form::choice(&OMISSIONS))]
    tax_omits: &'static [&'static str],
    /// The sources of the country's file. Empty if there is none.
    tax_file_sources: Vec<CountrySource>,
    /// Duties that the file does not cover, as in `GET /setup/country`.
    tax_file_omits: Vec<String>,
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
    region: String,
    /// The base rate of the state, in parts per million.
    rate_ppm: u32,
    /// The usual value for a registration there.
    shipping_untaxed: bool,
    /// Whether counties or cities add to the rate, so that it needs a table of ZIP codes.
    has_local_taxes: bool,
}

async fn read(call: Call) -> ApiResult<Json<SetupProposal>> {
    let query = call.query()?;
    let known = |code: &str| is_known_country(code).then(|| code.to_owned());
    let country = match query.read_given("country", "a code of ISO 3166-1, such as CN or DE", known)? {
        Some(country) => country,
        None => call.api.shop.rules()?.pricing.set().trade.country.clone(),
    };
    let inside = |code: &str| (country_of_region(code) == Some(country.as_str())).then(|| code.to_owned());
    let region = query.read_given("region", "the ISO 3166-2 code of a region in the country, such as US-NY", inside)?;
    Ok(Json::new(&proposal(&call, &country, region.as_deref())?))
}

fn proposal(call: &Call, country: &str, region: Option<&str>) -> ApiResult<SetupProposal> {
    let now_ms = call.api.shop.now_ms();
    let languages = Languages::built_in();
    let mut storable = call.api.storable_languages().into_iter().map(|id| languages.get(id));
    let later = storable.find(|language| language.facts.countries.iter().any(|code| code == country));
    let language = later.unwrap_or(languages.get(ShopLanguage::of_country(country)));
    let (method, providers) = if country == "CN" {
        (PaymentMethod::CashOnDelivery, vec![PaymentMethod::Wechat, PaymentMethod::Alipay])
    } else {
        (PaymentMethod::BankTransfer, vec![PaymentMethod::Stripe, PaymentMethod::Paypal])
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
        tax_file_sources: Vec::new(),
        tax_file_omits: Vec::new(),
    };
    let Some((file, resolved)) = built_in(country, Currency::CNY)? else { return Ok(body) };
    let region = region.filter(|region| file.regions.contains_key(*region));
    let shop = &file.proposal;

    let unit_minor = 10_u64.pow(shop.currency.parse::<Currency>().map_or(0, Currency::exponent));
    body.currency = Some(shop.currency.clone());
    body.time_zone = Some(region.map_or(&shop.time_zone, |region| &file.regions[region].time_zone).clone());
    let name = language.named(TextArea::Messages, "words", "standard_shipping").to_owned();
    body.shipping = Some(ProposedFee { name, fee_minor: u64::from(shop.shipping_fee) * unit_minor });

    let request = CountryRequest { file: resolved, ..CountryRequest::default() };
    let mut settings = CountrySettings::default();
    settings.apply(&request, now_ms).map_err(Problem::storage)?;
    let standard = settings.tax.class(STANDARD_TAX_CLASS);
    let rate_in = |region: Option<&str>| Some(standard?.rate_in(country, region, now_ms)?.rate_ppm);

    let prices_include_tax = !shop.prices_exclude_tax;
    body.tax =
        rate_in(region).map(|rate_ppm| ProposedTax { rate_ppm, region: region.map(str::to_owned), prices_include_tax });
    for (region, facts) in &file.regions {
        let rate_ppm = rate_in(Some(region.as_str())).unwrap_or(0);
        body.tax_regions.push(ProposedRegion {
            region: region.clone(),
            rate_ppm,
            shipping_untaxed: facts.shipping_untaxed,
            has_local_taxes: has_local_taxes(region),
        });
    }

    if let Some(first) = file.first_source() {
        body.tax_source = Some(first.source);
        body.tax_as_of = Some(first.as_of);
    }
    body.tax_omits = match rate_in(None) {
        None => &OMISSIONS[..],
        Some(_) if region.is_none() && !file.regions.is_empty() => &OMISSIONS[..4],
        Some(_) => &OMISSIONS[..3],
    };
    body.tax_file_sources = request.file.sources;
    body.tax_file_omits = request.file.omits;
    Ok(body)
}
