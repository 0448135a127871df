//! `/setup`: sets up a shop, shows which protections are on, and offers those that are new to it.

use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint, SentBody, written_document},
    forms::{Form, FormBody, NewBody, RuleReader, RuleWrite},
    request::{check::check_public_url, headers::Reading},
    response::{problem::ApiResult, text::Text, typed::Json},
    shared::settings::{check_may_set_public_url, settings_in},
};
use agora_domain::{
    Command, Currency, ErrorText,
    command::{NAME_CHARS_MAX, TEXT_CHARS_MAX},
    document::{AUDIT_LEVEL, DocumentBody},
    form,
    order::PaymentMethod,
    people::Permission,
    pricing::{TradeSettings, country_of_region, is_known_country},
    rule_request::RuleRequest,
    shop::{
        CheckoutSettings, GeneralSettings, HomeTax, ManualPayment, PROTECTED, ShopLanguage, ShopSetup, protection_names,
    },
    time::Timestamp,
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::{
    country::{self, SetupCountryFields},
    flat_fee,
};

const PATH: &str = "/api/v2/setup";

static SETUP_FORM: Form<ShopSetup> = Form::plain();
static CHOICE_FORM: Form<DefaultsChoice> = Form::plain();

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get(PATH, Access::Shop, "getSetup", read)
            .needs(Permission::SettingsRead)
            .about("Returns whether the shop is set up, and which protections are on.")
            .packed(),
        Endpoint::write(Method::POST, PATH, "setUpShop", set_up)
            .needs(Permission::SettingsWrite)
            .about("Sets place, language, tax, a shipping fee and a payment method, and turns on all protections.")
            .body_also::<SetupCountryFields>(),
        Endpoint::write(Method::POST, "/api/v2/setup/defaults", "reviewDefaults", review_defaults)
            .needs(Permission::SettingsWrite)
            .about("Turns on some protections, and stops offering the others. Changes no other setting."),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct DefaultsChoice {
    /// The protections to turn on. Those that are on keep their values. An empty list declines all.
    #[schemars(transform = form::choice(&protection_names(u32::MAX)))]
    take: Vec<String>,
}

#[derive(Serialize, JsonSchema)]
struct ReviewedDefaults {
    /// The feature level up to which no protection is offered again.
    defaults_level: u32,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Protection")]
struct ProtectionView {
    /// The field of the setting.
    #[schemars(transform = form::choice(&protection_names(u32::MAX)))]
    name: &'static str,
    is_on: bool,
    /// Whether it is off, and the shop has neither had nor declined it.
    is_offered: bool,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Setup")]
struct SetupView {
    /// The name of the shop, as customers see it.
    #[schemars(required)]
    name: Option<String>,
    /// ISO 3166-1. It decides tax and shipping of orders without an address.
    country: String,
    /// The shop's currency, in ISO 4217.
    #[schemars(required)]
    currency: Option<Text<Currency>>,
    #[schemars(required)]
    time_zone: Option<String>,
    /// Language of the storefront for browsers that name none which it offers. Default: that of the
    /// shop's country, or English.
    language: ShopLanguage,
    /// The HTTPS origin with which the links in messages begin, such as `https://shop.example`. It has
    /// no default.
    public_url: Option<String>,
    /// When the shop was first set up with `POST /setup`.
    set_up_at: Option<Timestamp>,
    /// The settings that a setup turns on.
    protections: Vec<ProtectionView>,
}

/// `off` contains the names of the protections of the feature `level` that are off.
fn show(general: GeneralSettings, country: &str, level: u32, off: &[String]) -> Json<SetupView> {
    let reviewed = protection_names(general.reviewed_level());
    let protections = protection_names(level).into_iter().map(|name| {
        let is_on = off.iter().all(|off| off != name);
        ProtectionView { name, is_on, is_offered: !is_on && !reviewed.contains(&name) }
    });
    let body = SetupView {
        name: general.name,
        country: country.to_owned(),
        currency: general.currency.map(Text),
        time_zone: general.time_zone,
        language: general.language.unwrap_or_else(|| ShopLanguage::of_country(country)),
        public_url: general.public_url,
        set_up_at: general.set_up_at,
        protections: protections.collect(),
    };
    Json::new(&body)
}

async fn read(call: Call) -> ApiResult<Json<SetupView>> {
    let rows = call.view(Reading::One).await?;
    let trade = rows.content::<TradeSettings>(TradeSettings::KIND.only_id())?;
    let level = rows.state().feature_level.max(AUDIT_LEVEL);
    let mut off = Vec::new();
    for settings in PROTECTED {
        let content = rows.protected_content(settings)?;
        off.extend(settings.turned_on(&content, level).into_iter().map(|(name, _)| name));
    }
    let reply = show(settings_in(&rows, &call.api.shop)?, &trade.unwrap_or_default().country, level, &off);
    Ok(reply.read(&rows))
}

fn given_setup(write: &RuleWrite) -> ApiResult<ShopSetup> {
    let mut fields = write.given.as_object().cloned().unwrap_or_default();
    fields.retain(|name, _| !matches!(name.as_str(), "country_rules" | "small_business"));

    write.read(|reader| {
        let given = reader.content(&SETUP_FORM, &fields.into(), &Value::Null)?;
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
        let public_url = text("public_url").map(|url| check_public_url(reader.check, &url));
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
    reader.check.long_text(
        format_args!("/payment/bank_details"),
        payment.bank_details.clone().unwrap_or_default(),
        TEXT_CHARS_MAX,
    );
    let details = payment.bank_details.as_ref().unwrap_or(&stored.bank_details);
    if payment.method == PaymentMethod::BankTransfer && details.trim().is_empty() {
        let message = ErrorText::new("missing field `{name}`").with("name", "bank_details");
        reader.wrong("/payment/bank_details", "REQUIRED", message);
    }
    Ok(Some(payment))
}

async fn set_up(call: Call, sent: SentBody<NewBody<ShopSetup>>) -> ApiResult<Json<SetupView>> {
    let write = RuleWrite::new(&call, &sent).await?;
    // A retry gets its stored answer even if its body is no longer valid.
    let setup = given_setup(&write);
    if setup.as_ref().is_ok_and(|setup| setup.public_url.is_some()) {
        check_may_set_public_url(&call)?;
    }

    let country = write.given["country"].as_str().unwrap_or_default().to_owned();
    let written = write.submit(&call, |write| country::with_file(write, setup?).map(Command::Rule)).await?;
    let general: GeneralSettings = written_document(&written)?.read()?;
    let level = general.reviewed_level();
    let reply = show(general.or(&call.api.shop.default_settings()), &country, level, &[]);
    Ok(reply.written(&written))
}

async fn review_defaults(call: Call, sent: SentBody<FormBody<DefaultsChoice>>) -> ApiResult<Json<ReviewedDefaults>> {
    let write = RuleWrite::new(&call, &sent).await?;
    let taken = write.content(&CHOICE_FORM)?.take;

    let written = write.submit(&call, |_| Ok(Command::Rule(RuleRequest::ReviewDefaults(taken)))).await?;
    let general: GeneralSettings = written_document(&written)?.read()?;
    let body = ReviewedDefaults { defaults_level: general.reviewed_level() };
    Ok(Json::new(&body).written(&written))
}
