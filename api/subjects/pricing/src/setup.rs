//! `/setup`: sets up a shop, shows which protections are on, and offers those that are new to it.

use std::sync::LazyLock;

use agora_api_base::{
    access::auth::Access,
    documents::forms::{
        form::{FieldType, FormField, SchemaPurpose, form_schema, optional, required},
        reader::RuleReader,
        write::RuleWrite,
    },
    endpoint::{Call, Endpoint, written_document},
    request::headers::Reading,
    response::{
        problem::{ApiResult, Success},
        reply::Reply,
        schema::{self, boolean, count, list, object, one_of, or_null, string, time},
    },
    shared::settings::{check_may_set_public_url, settings_in},
};
use agora_domain::{
    Command, Currency,
    command::{NAME_CHARS_MAX, TEXT_CHARS_MAX},
    document::{AUDIT_LEVEL, DocumentBody},
    order::PaymentMethod,
    people::Permission,
    pricing::{TradeSettings, WHOLE_PPM, country_of_region, is_known_country},
    rule_request::RuleRequest,
    shop::{
        CheckoutSettings, GeneralSettings, HomeTax, ManualPayment, PROTECTED, ShopLanguage, ShopSetup, protection_names,
    },
};
use http::Method;
use serde_json::{Value, json};

use crate::flat_fee;

const PATH: &str = "/api/v2/setup";

static NAMES: LazyLock<Vec<&'static str>> = LazyLock::new(|| protection_names(u32::MAX));

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get(PATH, Access::Shop, "getSetup", read)
            .needs(Permission::SettingsRead)
            .about("Returns whether the shop is set up, and which protections are on.")
            .packed()
            .gives("Setup"),
        Endpoint::write(Method::POST, PATH, "setUpShop", set_up)
            .needs(Permission::SettingsWrite)
            .about("Sets place, language, tax, a shipping fee and a payment method, and turns on all protections.")
            .takes("NewSetup")
            .gives("Setup"),
        Endpoint::write(Method::POST, "/api/v2/setup/defaults", "reviewDefaults", review_defaults)
            .needs(Permission::SettingsWrite)
            .about("Turns on some protections, and stops offering the others. Changes no other setting.")
            .takes("DefaultsChoice")
            .gives("ReviewedDefaults"),
    ]
}

fn choice_fields() -> Vec<FormField> {
    vec![required("take", FieldType::List(Box::new(FieldType::Choice(NAMES.as_slice()))))]
}

fn fields() -> Vec<FormField> {
    let tax = vec![
        required("rate_ppm", FieldType::Whole(0..=i64::from(WHOLE_PPM))),
        optional("region", FieldType::Text("US-NY")),
        optional("prices_include_tax", FieldType::Flag),
    ];
    let payment = vec![
        required("method", FieldType::Choice(&["cash_on_delivery", "bank_transfer"])),
        optional("bank_details", FieldType::Text("IBAN DE02 1203 0000 0000 2020 51")),
    ];
    vec![
        optional("name", FieldType::Name),
        required("country", FieldType::Text("DE")),
        required("currency", FieldType::Currency),
        required("time_zone", FieldType::TimeZone),
        optional("language", FieldType::Language),
        optional("public_url", FieldType::Text("https://shop.example")),
        optional("tax", FieldType::Object(tax)),
        optional("shipping", FieldType::Object(flat_fee::fields())),
        optional("payment", FieldType::Object(payment)),
        optional("opening", FieldType::Choice(&["OPEN", "COMING_SOON"])),
    ]
}

pub fn schemas() -> Value {
    let mut new = form_schema(&fields(), SchemaPurpose::New);
    new["properties"]["payment"]["oneOf"][0]["properties"]["bank_details"]["oneOf"][0]["maxLength"] =
        TEXT_CHARS_MAX.into();
    json!({
        "NewSetup": new,
        "DefaultsChoice": form_schema(&choice_fields(), SchemaPurpose::New),
        "ReviewedDefaults": object([("defaults_level", count())]),
        "Protection": object([("name", one_of(&NAMES)), ("is_on", boolean()), ("is_offered", boolean())]),
        "Setup": object([
            ("name", string()),
            ("country", string()),
            ("currency", string()),
            ("time_zone", string()),
            ("language", schema::language()),
            ("public_url", or_null(string())),
            ("set_up_at", or_null(time())),
            ("protections", list("Protection")),
        ]),
    })
}

/// `off` contains the names of the protections of the feature `level` that are off.
fn show(general: &GeneralSettings, country: &str, level: u32, off: &[String]) -> Reply {
    let reviewed = protection_names(general.reviewed_level());
    let protections = protection_names(level).into_iter().map(|name| {
        let is_on = off.iter().all(|off| off != name);
        json!({"name": name, "is_on": is_on, "is_offered": !is_on && !reviewed.contains(&name)})
    });
    let body = json!({
        "name": general.name,
        "country": country,
        "currency": general.currency.map(|currency| currency.to_string()),
        "time_zone": general.time_zone,
        "language": general.language.unwrap_or_else(|| ShopLanguage::of_country(country)),
        "public_url": general.public_url,
        "set_up_at": general.set_up_at,
        "protections": protections.collect::<Value>(),
    });
    Reply::json(Success::Ok, &body)
}

async fn read(call: Call) -> ApiResult<Reply> {
    let rows = call.view(Reading::One).await?;
    let trade = rows.content::<TradeSettings>(TradeSettings::KIND.only_id())?;
    let level = rows.state().feature_level.max(AUDIT_LEVEL);
    let mut off = Vec::new();
    for settings in PROTECTED {
        let content = rows.protected_content(settings)?;
        off.extend(settings.turned_on(&content, level).into_iter().map(|(name, _)| name));
    }
    let reply = show(&settings_in(&rows, &call.api.shop)?, &trade.unwrap_or_default().country, level, &off);
    Ok(reply.read(rows.index(), rows.staleness()))
}

fn given_setup(write: &RuleWrite) -> ApiResult<ShopSetup> {
    write.read(|reader| {
        let given = reader.object("", &fields(), &write.given, &Value::Null)?;
        let text = |name: &str| given[name].as_str().map(str::to_owned);
        let name = text("name").and_then(|name| reader.check.label(format_args!("/name"), &name, NAME_CHARS_MAX));
        let (country, currency) = (text("country"), text("currency").and_then(|code| code.parse().ok()));
        if country.as_ref().is_some_and(|code| !is_known_country(code)) {
            reader.wrong("/country", "INVALID", "must be a code of ISO 3166-1, such as CN or DE");
        }
        if currency.is_some_and(|currency| !Currency::is_iso(currency)) {
            reader.wrong("/currency", "INVALID", "must be a code of ISO 4217, such as CNY or EUR");
        }
        let language = given["language"].as_str().and_then(ShopLanguage::parse);
        let public_url = text("public_url").map(|url| reader.check.public_url(&url));
        let tax = serde_json::from_value::<HomeTax>(given["tax"].clone()).ok();
        let region = tax.as_ref().and_then(|tax| tax.region.as_deref());
        if region.is_some_and(|region| country_of_region(region) != country.as_deref()) {
            reader.wrong(
                "/tax/region",
                "INVALID",
                "must be the ISO 3166-2 code of a region in the country, such as US-NY",
            );
        }
        let shipping = flat_fee::read(reader, "/shipping", &given["shipping"]);
        let payment = given_payment(reader, &given["payment"])?;
        let opening = serde_json::from_value(given["opening"].clone()).ok();
        let complete = country.zip(currency).zip(text("time_zone"));
        Ok(complete.map(|((country, currency), time_zone)| ShopSetup {
            name,
            country,
            currency,
            time_zone,
            language,
            public_url,
            tax,
            shipping,
            payment,
            opening,
        }))
    })
}

/// Buyers cannot pay a transfer without the bank details.
fn given_payment(reader: &mut RuleReader<'_>, content: &Value) -> ApiResult<Option<ManualPayment>> {
    let Ok(payment) = serde_json::from_value::<ManualPayment>(content.clone()) else { return Ok(None) };
    let stored: CheckoutSettings = reader.rows.content(CheckoutSettings::KIND.only_id())?.unwrap_or_default();
    reader.check.text(format_args!("/payment/bank_details"), payment.bank_details.clone());
    let details = payment.bank_details.as_ref().unwrap_or(&stored.bank_details);
    if payment.method == PaymentMethod::BankTransfer && details.trim().is_empty() {
        reader.wrong("/payment/bank_details", "REQUIRED", "missing field `bank_details`");
    }
    Ok(Some(payment))
}

async fn set_up(mut call: Call) -> ApiResult<Reply> {
    let write = RuleWrite::receive(&mut call, None).await?;
    let setup = given_setup(&write)?;
    if setup.public_url.is_some() {
        check_may_set_public_url(&call)?;
    }
    let country = setup.country.clone();
    let written = write.submit(&call, |_| Ok(Command::Rule(RuleRequest::SetUp(Box::new(setup))))).await?;
    let general: GeneralSettings = written_document(&written)?.read()?;
    let level = general.reviewed_level();
    let reply = show(&general.or(&call.api.shop.default_settings()), &country, level, &[]);
    Ok(reply.written(written.index, written.replayed))
}

async fn review_defaults(mut call: Call) -> ApiResult<Reply> {
    let write = RuleWrite::receive(&mut call, None).await?;
    let taken = write.read(|reader| {
        let given = reader.object("", &choice_fields(), &write.given, &Value::Null)?;
        Ok(serde_json::from_value::<Vec<String>>(given["take"].clone()).ok())
    })?;

    let written = write.submit(&call, |_| Ok(Command::Rule(RuleRequest::ReviewDefaults(taken)))).await?;
    let general: GeneralSettings = written_document(&written)?.read()?;
    let body = json!({"defaults_level": general.reviewed_level()});
    Ok(Reply::json(Success::Ok, &body).written(written.index, written.replayed))
}
