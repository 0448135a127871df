//! `/setup/proposal`: what a new shop in a country will probably choose.
//!
//! The rates of countries are those of the npm package `sales-tax` 2.23.0 (MIT licence), which takes
//! them from the Worldwide Tax Summaries of `PwC`. Those of US states are from the Sales Tax Institute
//! (May 2024), with Louisiana's increase as the Tax Foundation reports it (February 2025). The shipping
//! fees are round numbers and no carrier's prices.

use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    request::parameters::like,
    response::{
        problem::{ApiResult, Success},
        reply::Reply,
        schema::{boolean, count, list, object, one_of, or_null, string},
    },
};
use agora_domain::{
    Currency,
    order::PaymentMethod,
    people::Permission,
    pricing::{country_of_region, is_known_country},
    shop::ShopLanguage,
};
use serde_json::{Value, json};

/// Country, currency, time zone of the largest city, standard rate in parts per million, and shipping
/// fee in whole units.
const COUNTRIES: [(&str, &str, &str, u32, i64); 40] = [
    ("AE", "AED", "Asia/Dubai", 50_000, 20),
    ("AT", "EUR", "Europe/Vienna", 200_000, 5),
    ("AU", "AUD", "Australia/Sydney", 100_000, 10),
    ("BE", "EUR", "Europe/Brussels", 210_000, 5),
    ("BG", "EUR", "Europe/Sofia", 200_000, 5),
    ("CA", "CAD", "America/Toronto", 50_000, 12),
    ("CH", "CHF", "Europe/Zurich", 81_000, 9),
    ("CN", "CNY", "Asia/Shanghai", 130_000, 10),
    ("CY", "EUR", "Asia/Nicosia", 190_000, 5),
    ("CZ", "CZK", "Europe/Prague", 210_000, 100),
    ("DE", "EUR", "Europe/Berlin", 190_000, 5),
    ("DK", "DKK", "Europe/Copenhagen", 250_000, 50),
    ("EE", "EUR", "Europe/Tallinn", 240_000, 5),
    ("ES", "EUR", "Europe/Madrid", 210_000, 5),
    ("FI", "EUR", "Europe/Helsinki", 255_000, 6),
    ("FR", "EUR", "Europe/Paris", 200_000, 6),
    ("GB", "GBP", "Europe/London", 200_000, 4),
    ("GR", "EUR", "Europe/Athens", 240_000, 5),
    ("HR", "EUR", "Europe/Zagreb", 250_000, 5),
    ("HU", "HUF", "Europe/Budapest", 270_000, 1_500),
    ("IE", "EUR", "Europe/Dublin", 230_000, 6),
    ("IT", "EUR", "Europe/Rome", 220_000, 6),
    ("JP", "JPY", "Asia/Tokyo", 100_000, 700),
    ("KR", "KRW", "Asia/Seoul", 100_000, 3_000),
    ("LT", "EUR", "Europe/Vilnius", 210_000, 5),
    ("LU", "EUR", "Europe/Luxembourg", 170_000, 5),
    ("LV", "EUR", "Europe/Riga", 210_000, 5),
    ("MT", "EUR", "Europe/Malta", 180_000, 5),
    ("MX", "MXN", "America/Mexico_City", 160_000, 100),
    ("NL", "EUR", "Europe/Amsterdam", 210_000, 5),
    ("NO", "NOK", "Europe/Oslo", 250_000, 80),
    ("NZ", "NZD", "Pacific/Auckland", 150_000, 8),
    ("PL", "PLN", "Europe/Warsaw", 230_000, 15),
    ("PT", "EUR", "Europe/Lisbon", 230_000, 5),
    ("RO", "RON", "Europe/Bucharest", 210_000, 20),
    ("SE", "SEK", "Europe/Stockholm", 250_000, 60),
    ("SG", "SGD", "Asia/Singapore", 90_000, 5),
    ("SI", "EUR", "Europe/Ljubljana", 220_000, 5),
    ("SK", "EUR", "Europe/Bratislava", 230_000, 5),
    ("US", "USD", "America/New_York", 0, 8),
];

/// The states by their rate, in parts per million.
const US_RATES: [(u32, &str); 23] = [
    (0, "AK DE MT NH OR"),
    (29_000, "CO"),
    (40_000, "AL GA HI NY WY"),
    (42_000, "SD"),
    (42_250, "MO"),
    (43_000, "VA"),
    (45_000, "OK"),
    (47_500, "NC"),
    (48_500, "UT"),
    (48_750, "NM"),
    (50_000, "LA ND WI"),
    (55_000, "ME NE"),
    (56_000, "AZ"),
    (57_500, "OH"),
    (60_000, "DC FL IA ID KY MD MI PA SC VT WV"),
    (62_500, "IL MA TX"),
    (63_500, "CT"),
    (65_000, "AR KS WA"),
    (66_250, "NJ"),
    (68_500, "NV"),
    (68_750, "MN"),
    (70_000, "IN MS RI TN"),
    (72_500, "CA"),
];

/// The states whose largest city does not have New York's time.
const US_ZONES: [(&str, &str); 6] = [
    ("America/Chicago", "AL AR IA IL KS LA MN MO MS ND NE OK SD TN TX WI"),
    ("America/Denver", "CO ID MT NM UT WY"),
    ("America/Phoenix", "AZ"),
    ("America/Los_Angeles", "CA NV OR WA"),
    ("America/Anchorage", "AK"),
    ("Pacific/Honolulu", "HI"),
];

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
            ("language", one_of(ShopLanguage::TAGS)),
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

fn of_state<T: Copy>(table: &[(T, &str)], region: Option<&str>) -> Option<T> {
    let state = region?.strip_prefix("US-")?;
    table.iter().find(|(_, states)| states.split(' ').any(|one| one == state)).map(|(value, _)| *value)
}

fn proposal(country: &str, region: Option<&str>) -> Value {
    let language = ShopLanguage::of_country(country);
    let (method, providers) = if country == "CN" {
        (PaymentMethod::CashOnDelivery, vec![PaymentMethod::Wechat, PaymentMethod::Alipay])
    } else {
        (PaymentMethod::BankTransfer, vec![PaymentMethod::Stripe])
    };
    let mut body = json!({
        "country": country, "language": language, "currency": null, "time_zone": null, "tax": null, "shipping": null,
        "payment": {"method": method}, "providers": providers,
        "tax_regions": [], "tax_source": null, "tax_as_of": null, "tax_omits": [],
    });
    let Some(&(_, currency, zone, rate_ppm, fee)) = COUNTRIES.iter().find(|(code, ..)| *code == country) else {
        return body;
    };
    let unit_minor = 10_i64.pow(currency.parse::<Currency>().map_or(0, Currency::exponent));
    body["currency"] = json!(currency);
    body["time_zone"] = json!(of_state(&US_ZONES, region).unwrap_or(zone));
    body["shipping"] = json!({"name": shipping_name(language), "fee_minor": fee * unit_minor});
    let (rate_ppm, source, as_of, omitted) = match country {
        "US" => (of_state(&US_RATES, region), "Sales Tax Institute, Tax Foundation", "2025-02", 5),
        _ => (Some(rate_ppm), "PwC, through sales-tax 2.23.0", "2025-08", if country == "CA" { 4 } else { 3 }),
    };
    let (region, is_included) = (region.filter(|_| country == "US"), !matches!(country, "US" | "CA"));
    body["tax"] =
        json!(rate_ppm.map(|ppm| json!({"rate_ppm": ppm, "region": region, "prices_include_tax": is_included})));
    body["tax_source"] = json!(source);
    body["tax_as_of"] = json!(as_of);
    body["tax_omits"] = json!(OMISSIONS[..omitted]);
    if country == "US" {
        let states = US_RATES.iter().flat_map(|(ppm, states)| states.split(' ').map(move |state| (state, *ppm)));
        let mut states: Vec<_> = states.collect();
        states.sort_unstable();
        let shown = states.iter().map(|(state, ppm)| json!({"region": format!("US-{state}"), "rate_ppm": ppm}));
        body["tax_regions"] = shown.collect();
    }
    body
}

fn shipping_name(language: ShopLanguage) -> &'static str {
    match language {
        ShopLanguage::English => "Standard shipping",
        ShopLanguage::Chinese => "快递",
        ShopLanguage::German => "Standardversand",
        ShopLanguage::French => "Livraison standard",
        ShopLanguage::Spanish => "Envío estándar",
        ShopLanguage::Japanese => "通常配送",
    }
}
