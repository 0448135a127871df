//! `/me/profile`: the data of the customer who has signed in.

use agora_actors::{ReadView, ShopRules};
use agora_api_base::{
    access::{auth::Access, mail_links::sends_mail, person::session_ended},
    documents::{FieldChanges, change},
    endpoint::{Call, Endpoint, written_document},
    request::{body::parse, check::Check, fields::present, headers::Reading},
    response::{
        problem::{ApiResult, Success},
        reply::Reply,
        schema::{self, body, boolean, count, id, label, object, of, or_null, string, text},
        text::Text,
    },
};
use agora_domain::{
    AccountId,
    agents::Agent,
    buyers::{Customer, CustomerLevel},
    command::NAME_CHARS_MAX,
    document::{DocumentId, DocumentOperation},
    quota::QuotaKey,
    shop::ShopLanguage,
    typed::plain_code,
};
use http::Method;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::wallets::{WalletView, wallets};

const PATH: &str = "/api/v2/me/profile";
/// Maximum length of a telephone number, in characters.
pub const PHONE_CHARS_MAX: usize = 40;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get(PATH, Access::Customer, "getProfile", read)
            .about("Returns the customer who has signed in, with level and wallets.")
            .gives("Profile"),
        Endpoint::write(Method::PATCH, PATH, "changeProfile", patch)
            .requires(Access::Customer)
            .about("Changes the customer's name, telephone number, language or consents to marketing.")
            .takes("ProfilePatch")
            .gives("Profile"),
    ]
}

pub fn schemas() -> Value {
    json!({
            "ProfilePatch": body([
                ("name?", label(NAME_CHARS_MAX)),
                ("phone?", text(PHONE_CHARS_MAX)),
                ("language?", schema::language()),
                ("accepts_marketing?", boolean()),
                ("accepts_sms_marketing?", boolean()),
            ]),
            "Profile": object([
                ("id", id("acc_")),
                ("email", string()),
                ("email_verified", boolean()),
                ("new_email?", string()),
                ("needs_password?", boolean()),
                ("shop_sends_mail", boolean()),
                ("name", string()),
                ("phone", string()),
                ("language?", schema::language()),
                ("accepts_marketing?", boolean()),
                ("accepts_sms_marketing?", boolean()),
                ("agent_id?", id("agt_")),
                ("level", or_null(string())),
                ("level_name", or_null(string())),
    ("growth", count()), ("pending_growth", count()),
                ("next_level", or_null(of("CustomerLevel"))),
                ("wallets", schema::list("CurrencyWallet")),
            ]),
        })
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ProfilePatch {
    #[serde(default, deserialize_with = "present")]
    name: Option<String>,
    #[serde(default, deserialize_with = "present")]
    phone: Option<String>,
    #[serde(default, deserialize_with = "present")]
    language: Option<ShopLanguage>,
    #[serde(default, deserialize_with = "present")]
    accepts_marketing: Option<bool>,
    #[serde(default, deserialize_with = "present")]
    accepts_sms_marketing: Option<bool>,
}

#[derive(Serialize)]
pub struct ProfileView {
    id: Text<AccountId>,
    email: String,
    email_verified: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    new_email: Option<String>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    needs_password: bool,
    shop_sends_mail: bool,
    name: String,
    phone: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    language: Option<ShopLanguage>,
    #[serde(skip_serializing_if = "Option::is_none")]
    accepts_marketing: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    accepts_sms_marketing: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    agent_id: Option<DocumentId<Agent>>,
    level: Option<String>,
    level_name: Option<String>,
    growth: u64,
    /// The part of `growth` that does not count yet, because its orders are not shipped.
    pending_growth: u64,
    /// `None` if more points would change nothing.
    next_level: Option<CustomerLevel>,
    wallets: Vec<WalletView>,
}

impl ProfileView {
    pub fn new(call: &Call, view: &ReadView, customer: Customer) -> ApiResult<Self> {
        let account = view.account(customer.account_id)?.ok_or_else(session_ended)?;
        let growth = view.quota_used(QuotaKey::Growth(account.id))?;
        let rules = call.api.shop.rules()?;
        let level = view.customer_level(&rules, account.id)?;
        let defined = rules.levels.levels.iter().find(|known| Some(&known.code) == level.as_ref());
        Ok(Self {
            id: Text(account.id),
            wallets: wallets(&account),
            email: customer.email.unwrap_or_default(),
            email_verified: customer.email_verified,
            new_email: customer.new_email,
            needs_password: customer.password_hash.is_none(),
            shop_sends_mail: sends_mail(&call.api, view)?,
            name: customer.name.unwrap_or(account.name),
            phone: customer.phone,
            language: customer.language,
            accepts_marketing: customer.accepts_marketing,
            accepts_sms_marketing: customer.accepts_sms_marketing,
            agent_id: customer.agent_id,
            level_name: defined.map(|level| &level.name).or(level.as_ref()).cloned(),
            level,
            growth,
            pending_growth: view.quota_used(QuotaKey::PendingGrowth(account.id))?,
            next_level: rules.levels.next_after(growth).filter(|_| customer.level.is_none()).cloned(),
        })
    }
}

/// Checks the field `phone`, which may be empty.
pub fn check_phone(check: &mut Check, rules: &ShopRules, typed: &str) -> String {
    let text = plain_code(typed);
    if rules.is_set_up {
        check.possible_phone("/phone", &text, &rules.pricing.set().trade.country);
    }
    let text = Some(text.as_str()).filter(|text| !text.is_empty());
    text.and_then(|text| check.label(format_args!("/phone"), text, PHONE_CHARS_MAX)).unwrap_or_default()
}

/// Returns the customer who has signed in.
pub fn own_customer(call: &Call, view: &ReadView) -> ApiResult<Customer> {
    view.content(call.caller.person()?)?.ok_or_else(session_ended)
}

async fn read(call: Call) -> ApiResult<Reply> {
    let view = call.view(Reading::One).await?;
    let body = ProfileView::new(&call, &view, own_customer(&call, &view)?)?;
    Ok(Reply::json(Success::Ok, &body).read(view.index(), view.staleness()))
}

async fn patch(mut call: Call) -> ApiResult<Reply> {
    let given = parse::<ProfilePatch>(&call.body().await?)?;
    let (mut check, mut changes) = (Check::default(), FieldChanges::default());
    changes.set("name", given.name.map(|name| check.label(format_args!("/name"), name.trim(), NAME_CHARS_MAX)));
    let rules = call.api.shop.rules()?;
    changes.set("phone", given.phone.map(|phone| check_phone(&mut check, &rules, &phone)));
    if let Some(language) = given.language {
        check.language(format_args!("/language"), "WRONG_TYPE", language.tag(), &call.api.storable_languages());
    }
    changes.set("language", given.language);
    changes.set("accepts_marketing", given.accepts_marketing);
    changes.set("accepts_sms_marketing", given.accepts_sms_marketing);
    let operation = DocumentOperation::Patch(changes.done(check)?.into_json());
    let view = call.api.shop.read_local()?;
    let written = change::<Customer>(&call, call.caller.person()?.into(), None, operation).await?;
    let body = ProfileView::new(&call, &view, written_document(&written)?.read()?)?;
    Ok(Reply::json(Success::Ok, &body).written(written.index, written.replayed))
}
