//! `/setup/proposal`: what a new shop in a country will probably choose.

use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    request::parameters::like,
    response::{
        problem::{ApiResult, Success},
        reply::Reply,
        schema::{self, boolean, count, list, object, one_of, or_null, string},
    },
};
use agora_domain::{
    Currency,
    order::PaymentMethod,
    people::Permission,
    pricing::{country_of_region, is_known_country},
    shop::ShopLanguage,
};
use agora_language::{Languages, TextArea};
use serde_json::{Value, json};

/// A line of `setup_places.txt`.
struct ProposedPlace {
    code: &'static str,
    currency: &'static str,
    time_zone: &'static str,
    rate_ppm: u32,
    fee_units: i64,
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
            .gives("SetupProposal"),
    ]
}

pub fn schemas() -> Value {
    let array = |items: Value| json!({"type": "array", "items": items});
    let tax = object([("rate_ppm", count()), ("region", or_null(string())), ("prices_include_tax", boolean())]);
    json!({
        "SetupProposal": object([
            ("country", string()),
            ("language", schema::language()),
            ("currency", or_null(string())),
            ("time_zone", or_null(string())),
            ("tax", or_null(tax)),
            ("shipping", or_null(object([("name", string()), ("fee_minor", count())]))),
            ("payment", object([("method", string())])),
            ("tax_regions", list("ProposedRegion")),
            ("tax_source", or_null(string())),
            ("tax_as_of", or_null(string())),
            ("tax_omits", array(one_of(&OMISSIONS))),
            ("providers", array(string())),
        ]),
        "ProposedRegion": object([("region", string()), ("rate_ppm", count())]),
    })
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

fn proposal(country: &str, region: Option<&str>) -> Value {
    let languages = Languages::built_in();
    let later = languages.all().iter().find(|language| language.facts.countries.iter().any(|code| code == country));
    let language = later.unwrap_or(languages.get(ShopLanguage::of_country(country)));
    let (method, providers) = if country == "CN" {
        (PaymentMethod::CashOnDelivery, vec![PaymentMethod::Wechat, PaymentMethod::Alipay])
    } else {
        (PaymentMethod::BankTransfer, vec![PaymentMethod::Stripe])
    };
    let mut body = json!({
        "country": country, "language": language.id, "currency": null, "time_zone": null, "tax": null, "shipping": null,
        "payment": {"method": method}, "providers": providers,
        "tax_regions": [], "tax_source": null, "tax_as_of": null, "tax_omits": [],
    });
    let Some(home) = places().find(|place| place.code == country) else { return body };
    let state = places().find(|place| Some(place.code) == region);
    let place = state.as_ref().unwrap_or(&home);

    let unit_minor = 10_i64.pow(place.currency.parse::<Currency>().map_or(0, Currency::exponent));
    body["currency"] = json!(place.currency);
    body["time_zone"] = json!(place.time_zone);
    let name = language.named(TextArea::Messages, "words", "standard_shipping");
    body["shipping"] = json!({"name": name, "fee_minor": place.fee_units * unit_minor});

    let (rate_ppm, source, as_of, omitted) = match country {
        "US" => (state.map(|state| state.rate_ppm), "Sales Tax Institute, Tax Foundation", "2025-02", 5),
        _ => (Some(home.rate_ppm), "PwC, through sales-tax 2.23.0", "2025-08", if country == "CA" { 4 } else { 3 }),
    };
    let (region, is_included) = (region.filter(|_| country == "US"), !matches!(country, "US" | "CA"));
    body["tax"] =
        json!(rate_ppm.map(|ppm| json!({"rate_ppm": ppm, "region": region, "prices_include_tax": is_included})));
    body["tax_source"] = json!(source);
    body["tax_as_of"] = json!(as_of);
    body["tax_omits"] = json!(OMISSIONS[..omitted]);

    let states = places().filter(|place| place.code.split_once('-').is_some_and(|(of, _)| of == country));
    body["tax_regions"] = states.map(|state| json!({"region": state.code, "rate_ppm": state.rate_ppm})).collect();
    body
}
