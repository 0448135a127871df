//! `/me/profile`: the data of the customer who has signed in.

use agora_actors::{Consistency, ReadView};
use agora_api_base::{
    access::{auth::Access, identity, mail_links::sends_mail, person::session_ended},
    documents::FieldChanges,
    endpoint::{Call, Endpoint, JsonBody, written_document},
    request::{check::Check, headers::Reading, inputs::Omittable},
    response::{problem::ApiResult, text::Text, typed::Json},
    shared::buyers::mail_consent::{MailConsent, follow_choice},
};
use agora_domain::{
    AccountId,
    agents::Agent,
    buyers::{Customer, CustomerLevel},
    document::{DocumentId, DocumentRequest},
    fields::{FieldOwner, FieldValues, GivenValues},
    quota::QuotaKey,
    shop::ShopLanguage,
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    customer_fields,
    inputs::{TypedLabel, TypedPhone, check_phone},
    wallets::{WalletView, wallets},
};

const PATH: &str = "/api/v2/me/profile";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get(PATH, Access::Customer, "getProfile", read)
            .about("Returns the customer who has signed in, with level and wallets."),
        Endpoint::write(Method::PATCH, PATH, "changeProfile", patch)
            .requires(Access::Customer)
            .about("Changes the customer's name, telephone number, language or consents to marketing."),
    ]
}

#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
struct ProfilePatch {
    name: Omittable<TypedLabel>,
    phone: Omittable<TypedPhone>,
    language: Omittable<ShopLanguage>,
    accepts_marketing: Omittable<bool>,
    accepts_sms_marketing: Omittable<bool>,
    /// Values of own fields, by their keys. Those that are not named stay, and null removes one.
    fields: Omittable<GivenValues>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Profile")]
pub struct ProfileView {
    id: Text<AccountId>,
    /// Empty if the customer has only signed in by SMS or through WeChat.
    email: String,
    /// Whether a link has proved the address. Orders placed with it as a guest are then the
    /// customer's too.
    email_verified: bool,
    /// The address that waits for its confirmation.
    #[serde(skip_serializing_if = "Option::is_none")]
    new_email: Option<String>,
    /// True if the customer has no password; otherwise absent.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    needs_password: bool,
    /// Whether the address can be verified and changed.
    shop_sends_mail: bool,
    name: String,
    phone: String,
    /// The language of messages. Without it, or if it is not offered, they are in the shop's own.
    #[serde(skip_serializing_if = "Option::is_none")]
    language: Option<ShopLanguage>,
    /// The consent to marketing by e-mail. A response lacks it if it is not known.
    #[serde(skip_serializing_if = "Option::is_none")]
    accepts_marketing: Option<bool>,
    /// The consent to marketing by SMS. A response lacks it if it is not known.
    #[serde(skip_serializing_if = "Option::is_none")]
    accepts_sms_marketing: Option<bool>,
    /// The customer's own agent or application, if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    agent_id: Option<DocumentId<Agent>>,
    /// The code of the assigned level, or else of the highest one reached.
    level: Option<String>,
    level_name: Option<String>,
    /// The points that paid orders have earned.
    growth: u64,
    /// The part of `growth` that does not count yet, because its orders are not shipped.
    pending_growth: u64,
    /// Null if more points would change nothing.
    next_level: Option<CustomerLevel>,
    /// One for each currency.
    wallets: Vec<WalletView>,
    /// The values of the own fields that buyers see, by their keys.
    #[serde(skip_serializing_if = "FieldValues::is_empty")]
    fields: FieldValues,
}

impl ProfileView {
    pub fn new(call: &Call, view: &ReadView, customer: Customer) -> ApiResult<Self> {
        let account = view.account(customer.account_id)?.ok_or_else(session_ended)?;
        let growth = view.quota_used(QuotaKey::Growth(account.id))?;
        let rules = call.api.shop.rules()?;
        let level = view.customer_level(&rules, account.id)?;
        let defined = rules.levels.levels.iter().find(|known| Some(&known.code) == level.as_ref());

        // Anybody can register with an address, and must not learn what its owner has decided.
        let verified = customer.email.as_deref().filter(|_| customer.email_verified);
        let consent = verified.map(|email| MailConsent::of(view, email)).transpose()?;
        let is_subscribed = consent.filter(|one| one.subscriber.is_some()).map(|one| one.is_subscribed());
        let mut next_level = rules.levels.next_after(growth).filter(|_| customer.level.is_none()).cloned();
        if let Some(next) = &mut next_level {
            next.name = call.shown_name(&next.name)?;
        }

        Ok(Self {
            id: Text(account.id),
            wallets: wallets(&account),
            fields: rules.fields.public(FieldOwner::Customer, &customer.fields),
            email: customer.email.unwrap_or_default(),
            email_verified: customer.email_verified,
            new_email: customer.new_email,
            needs_password: customer.password_hash.is_none(),
            shop_sends_mail: sends_mail(&call.api, view)?,
            name: customer.name.unwrap_or(account.name),
            phone: customer.phone,
            language: customer.language,
            accepts_marketing: is_subscribed.or(customer.accepts_marketing),
            accepts_sms_marketing: customer.accepts_sms_marketing,
            agent_id: customer.agent_id,
            level_name: defined
                .map(|level| &level.name)
                .or(level.as_ref())
                .map(|name| call.shown_name(name))
                .transpose()?,
            level,
            growth,
            pending_growth: view.quota_used(QuotaKey::PendingGrowth(account.id))?,
            next_level,
        })
    }
}

/// Returns the customer who has signed in.
pub fn own_customer(call: &Call, view: &ReadView) -> ApiResult<Customer> {
    view.content(call.caller.person()?)?.ok_or_else(session_ended)
}

async fn read(call: Call) -> ApiResult<Json<ProfileView>> {
    let view = call.view(Reading::One).await?;
    let body = ProfileView::new(&call, &view, own_customer(&call, &view)?)?;
    Ok(Json::new(&body).read(&view))
}

async fn patch(call: Call, JsonBody(given): JsonBody<ProfilePatch>) -> ApiResult<Json<ProfileView>> {
    let known = call.storable_languages(given.language.0.as_slice()).await?;
    let (mut check, mut changes) = (Check::default(), FieldChanges::default());
    changes.read(&mut check, "", "name", given.name);
    let rules = call.api.shop.rules()?;
    let phone = given.phone.0.map(|phone| check_phone(&mut check, &rules, &phone));
    changes.set("phone", phone.as_ref());
    if let Some(language) = given.language.0 {
        check.language(format_args!("/language"), "WRONG_TYPE", language.tag(), &known);
    }
    changes.set("language", given.language.0);
    changes.set("accepts_marketing", given.accepts_marketing.0);
    changes.set("accepts_sms_marketing", given.accepts_sms_marketing.0);
    let fields = given.fields.0.unwrap_or_default();
    changes.set("fields", fields.patch());
    let changes = changes.not_empty(&mut check, "");
    let mut changes = check.done(changes)?;
    customer_fields::check_change(&call, Some(call.caller.person()?), &fields).await?;

    let id = call.caller.person()?;
    // A retry finds the new number, so the fingerprint has only what the client has sent.
    let key = call.key(&DocumentRequest::patch::<Customer>(id, &changes).into())?;
    if let Some(phone) = phone.filter(|_| given.accepts_sms_marketing.0.is_none()) {
        let present = identity::read(&call.api, Consistency::Linearizable, None).await?;
        if own_customer(&call, &present)?.loses_sms_consent_with(&phone) {
            changes.reset("accepts_sms_marketing");
        }
    }

    let view = call.api.shop.read_local()?;
    let written = call.write_under(key, DocumentRequest::patch::<Customer>(id, &changes)).await?;
    let mut body = ProfileView::new(&call, &view, written_document(&written)?.read()?)?;
    if let Some(accepts) = given.accepts_marketing.0 {
        let has_resumed = follow_choice(&call, body.id.0, &written).await?;
        if has_resumed || !accepts {
            body.accepts_marketing = Some(accepts);
        }
    }
    Ok(Json::new(&body).written(&written))
}
