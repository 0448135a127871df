//! `/me/identities` and `/customers/{id}/identities`: the identities that a customer has, adds and removes.

use agora_actors::{Consistency, ReadView};
use agora_api_base::{
    access::{
        auth::Access,
        identity::{read, read_session},
        person::session_ended,
    },
    endpoint::{Call, Endpoint, JsonBody, OptionalBody, written_document},
    request::headers::Reading,
    response::{
        problem::{ApiResult, Code, Problem},
        text::Text,
        typed::Json,
    },
};
use agora_domain::{
    AccountId, Command, Uid,
    buyers::{Customer, CustomerIdentity, IdentityKind, ProvenIdentity},
    document::{DocumentBody, DocumentId},
    id::PrefixedId,
    people::Permission,
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    alipay::prove_alipay_user,
    owners::{linking, owner_of, unless_lost_race, unlinking},
    routes::{APP_ERRORS, SMS_ERRORS},
    sms::prove_phone,
    ways::WorkingWays,
    wechat::{WechatCode, prove_user},
};
use crate::{
    buyers::registration::SignedInCustomerView,
    oidc::providers,
    session_steps::{begin, confirm_customer},
};

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/customers/{account_id}/identities", Access::Shop, "listCustomerIdentities", of_customer)
            .needs(Permission::CustomersRead)
            .for_one_account()
            .about("Lists the telephone number, the apps and the providers with which a customer signs in."),
        Endpoint::get("/api/v2/me/identities", Access::Customer, "listMyIdentities", of_caller)
            .about("Lists the telephone number, the apps and the providers with which the customer signs in."),
        Endpoint::write(Method::POST, "/api/v2/me/identities/phone", "linkMyPhone", link_phone)
            .requires(Access::Customer)
            .about("Lets the customer sign in with a number, which replaces the previous one.")
            .may_fail_with(SMS_ERRORS),
        Endpoint::write(Method::POST, "/api/v2/me/identities/wechat", "linkMyWechat", link_wechat)
            .requires(Access::Customer)
            .about("Lets the customer sign in through WeChat.")
            .may_fail_with(APP_ERRORS),
        Endpoint::write(Method::POST, "/api/v2/me/identities/alipay", "linkMyAlipay", link_alipay)
            .requires(Access::Customer)
            .about("Lets the customer sign in through Alipay's mini program.")
            .may_fail_with(APP_ERRORS),
        Endpoint::write(Method::POST, "/api/v2/me/identities/{identity_id}/unlink", "unlinkMyIdentity", unlink)
            .requires(Access::Customer)
            .about("Removes an identity; WeChat and Alipay in all apps. Ends all sessions and begins a new one."),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct SmsCode {
    /// A mobile number in one of `sms_countries`.
    phone: String,
    /// The six digits of the latest SMS.
    code: String,
    /// From the request for the code. It gives two more tries, which strangers cannot use up.
    challenge: Option<String>,
    /// Required if the customer has a password. Other customers must have signed in within ten
    /// minutes.
    current_password: Option<String>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct WechatLink {
    /// From `wx.login` in a mini program, or from the address to which WeChat has returned.
    code: String,
    /// Default: the first mini program, or in a browser the first official account.
    app_id: Option<String>,
    /// From the address to which WeChat has returned. A mini program omits it.
    state: Option<String>,
    /// Required if the customer has a password. Other customers must have signed in within ten
    /// minutes.
    current_password: Option<String>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct AlipayLink {
    /// From `my.getAuthCode`, with the scope `auth_base`.
    code: String,
    /// Required if the customer has a password. Other customers must have signed in within ten
    /// minutes.
    current_password: Option<String>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct IdentityRemoval {
    /// Required if the customer has a password. Other customers must have signed in within ten
    /// minutes.
    current_password: Option<String>,
}

#[derive(Serialize, JsonSchema)]
pub struct Identities {
    data: Vec<IdentityView>,
}

/// A telephone number or a user of another service, with which a customer signs in.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Identity")]
struct IdentityView {
    id: DocumentId<CustomerIdentity>,
    customer_id: Text<AccountId>,
    /// `WECHAT_UNION` joins a user's apps, and occurs only in events.
    kind: IdentityKind,
    /// The app of an openid, or the issuer for `OIDC`.
    app_id: Option<String>,
    /// In the form of E.164, and masked for the role `SUPPORT`. Null for other kinds.
    phone: Option<String>,
    /// Only for `OIDC`, while the shop has the provider.
    #[serde(skip_serializing_if = "Option::is_none")]
    provider_name: Option<String>,
}

fn listed(call: &Call, view: &ReadView, account: AccountId) -> ApiResult<Json<Identities>> {
    let providers = providers::of_customers(view)?;
    let shown = |(id, identity): (Uid, CustomerIdentity)| {
        let CustomerIdentity { kind, app_id, subject, .. } = identity;
        let phone = (kind == IdentityKind::Phone).then(|| call.caller.shown_phone(subject));
        let provider = providers.iter().find(|provider| app_id.as_ref() == Some(&provider.issuer));
        let provider_name = provider.map(|provider| provider.name.clone());
        IdentityView { id: id.into(), customer_id: Text(account), kind, app_id, phone, provider_name }
    };
    let all = view.identities(account)?.into_iter().filter(|(_, one)| one.kind != IdentityKind::WechatUnion);
    Ok(Json::new(&Identities { data: all.map(shown).collect() }))
}

async fn of_customer(call: Call) -> ApiResult<Json<Identities>> {
    let (account, view) = (call.account_id()?, call.view(Reading::One).await?);
    view.account(account)?.ok_or_else(|| Problem::not_found(AccountId::KIND, account.to_string()))?;
    Ok(listed(&call, &view, account)?.read(&view))
}

async fn of_caller(call: Call) -> ApiResult<Json<Identities>> {
    let view = call.view(Reading::One).await?;
    Ok(listed(&call, &view, AccountId(call.caller.person()?))?.read(&view))
}

async fn link_phone(call: Call, JsonBody(given): JsonBody<SmsCode>) -> ApiResult<Json<Identities>> {
    let SmsCode { phone, code, challenge, current_password } = given;
    confirm_customer(&call, current_password).await?;
    let proven = prove_phone(&call, &phone, &code, challenge.as_deref()).await?;
    link(&call, vec![proven]).await
}

async fn link_wechat(call: Call, JsonBody(given): JsonBody<WechatLink>) -> ApiResult<Json<Identities>> {
    let WechatLink { code, app_id, state, current_password } = given;
    confirm_customer(&call, current_password).await?;
    let (openid, unionid) = prove_user(&call, &WechatCode { code, app_id, state }).await?;
    link(&call, [openid].into_iter().chain(unionid).collect()).await
}

async fn link_alipay(mut call: Call, JsonBody(given): JsonBody<AlipayLink>) -> ApiResult<Json<Identities>> {
    let AlipayLink { code, current_password } = given;
    confirm_customer(&call, current_password).await?;
    let proven = prove_alipay_user(&mut call, &code).await?;
    link(&call, proven).await
}

/// Only somebody who has proven an identity learns that it has another owner.
pub async fn link(call: &Call, proven: Vec<ProvenIdentity>) -> ApiResult<Json<Identities>> {
    let account = AccountId(call.caller.person()?);
    let view = read(&call.api, Consistency::Linearizable, None).await?;
    let mut added = Vec::new();
    for identity in proven {
        match owner_of(&view, &identity)? {
            None => added.push(identity),
            Some(owner) if owner == account => {}
            Some(_) => {
                let detail = "this identity belongs to another account: sign in to that one, and unlink it there";
                return Err(Problem::new(Code::DuplicateExternalId, detail));
            }
        }
    }
    if added.is_empty() {
        return listed(call, &view, account);
    }
    let own = view.identities(account)?;
    let replaced = own.iter().find(|(_, old)| added.iter().any(|new| old.is_alternative_to(new)));
    if replaced.is_some_and(|(_, old)| old.kind != IdentityKind::Phone) {
        return Err(Problem::new(
            Code::InvalidTransition,
            "the account has another user of this service: unlink that one first",
        ));
    }
    let customer = view.stored::<Customer>(account.0)?.ok_or_else(session_ended)?;
    let requests = linking(&view, &customer, &added, replaced)?;
    drop(view);
    let written = call.write_once(Command::Documents(requests)).await.map_err(unless_lost_race)?;
    Ok(listed(call, &read_session(&call.api, written.index).await?, account)?.written_at(written.index, false))
}

async fn unlink(
    mut call: Call,
    id: DocumentId<CustomerIdentity>,
    OptionalBody(given): OptionalBody<IdentityRemoval>,
) -> ApiResult<Json<SignedInCustomerView>> {
    let account = AccountId(call.caller.person()?);
    confirm_customer(&call, given.current_password).await?;
    let view = read(&call.api, Consistency::Linearizable, None).await?;
    let named = view.content::<CustomerIdentity>(id.uid())?.filter(|one| one.customer_id == account);
    let named = named.ok_or_else(|| Problem::not_found(CustomerIdentity::KIND.name, id.to_string()))?;
    let (removed, kept): (Vec<_>, Vec<_>) =
        view.identities(account)?.into_iter().partition(|(_, one)| named.is_of_same_service(one));
    let customer = view.stored::<Customer>(account.0)?.ok_or_else(session_ended)?;
    if customer.password_hash.is_none() && !WorkingWays::read(&call.api, &view)?.accept_any(&kept) {
        return Err(Problem::new(Code::InUse, "this is the only way to sign in to the account: add another one first"));
    }
    let requests = unlinking(&view, &customer, &removed, kept.len())?;
    drop(view);
    let written = call.write_once(Command::Documents(requests)).await.map_err(unless_lost_race)?;
    begin::<Customer>(&mut call, account.0, written_document(&written)?.read()?).await
}
