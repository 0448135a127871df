//! The link that stops all offers to an address. It never expires. Mail programs post to it (RFC 8058),
//! while `GET` only leads to a page, because scanners open links.

use agora_actors::Consistency;
use agora_api_base::{
    access::{auth::Access, identity::read},
    endpoint::{Call, Endpoint},
    request::body::Nothing,
    response::{
        problem::{ApiResult, Code, Problem},
        typed::{Accepted, Json},
    },
    shared::buyers::mail_consent::MailConsent,
    state::ApiState,
};
use agora_domain::{AccountId, Uid, buyers::Customer, shop::ShopLanguage};

use crate::restock::unsubscribe::{UnsubscribePage, lead_to, parameter};

const PATH: &str = "/api/v2/subscribers/unsubscribe";
const TOKEN_PURPOSE: &str = "unsubscription";

pub fn endpoints() -> Vec<Endpoint> {
    let all = [
        Endpoint::callback(PATH, "unsubscribeFromOffers", unsubscribe)
            .about("Stops the newsletter and all other offers to an address. The body is ignored."),
        Endpoint::get(PATH, Access::SignIn, "openOffersUnsubscribePage", open)
            .about("Leads a browser to the page that stops all offers to an address."),
    ];
    all.map(|one| one.reads(&["token"]).describes(parameter).may_fail_with(&[Code::LinkExpired])).into()
}

pub struct StopLink {
    token: String,
}

impl StopLink {
    pub fn new(api: &ApiState, email: &str, account: Option<AccountId>) -> Self {
        let account = account.map(|account| account.0.to_string()).unwrap_or_default();
        Self { token: api.tokens.address_token(TOKEN_PURPOSE, &format!("{account} {email}")) }
    }

    pub fn page(&self, language: ShopLanguage) -> String {
        format!("/account?lang={}#unsubscribe={}", language.code(), self.token)
    }

    pub fn url(&self, origin: &str) -> String {
        format!("{origin}{PATH}?token={}", self.token)
    }
}

/// Returns the address of a link, and the account that had it at that time.
fn recipient_in(call: &Call) -> ApiResult<(String, Option<AccountId>)> {
    let invalid = || Problem::new(Code::LinkExpired, "the link is not valid: use that of the latest e-mail");
    let text = call.api.tokens.linked_address(TOKEN_PURPOSE, call.query()?.get("token").unwrap_or_default());
    let (account, email) = text.as_deref().and_then(|text| text.split_once(' ')).ok_or_else(invalid)?;
    Ok((email.to_owned(), account.parse::<Uid>().ok().map(AccountId)))
}

/// It is not counted as a write of its network, because one mail provider sends the clicks of many readers.
async fn unsubscribe(call: Call) -> ApiResult<Accepted<Nothing>> {
    let (email, account) = recipient_in(&call)?;
    let view = read(&call.api, Consistency::Linearizable, None).await?;
    let consent = MailConsent::of(&view, &email)?;
    let owner = account.map_or(Ok(None), |account| view.content::<Customer>(account.0))?;

    // An erased address gets no offers, and must not be stored again.
    let is_known = consent.subscriber.is_some() || !consent.accounts.is_empty();
    if is_known || owner.is_some_and(|owner| owner.erased_at.is_none()) {
        consent.unsubscribe(&call).await?;
    }
    Ok(crate::empty_reply())
}

async fn open(call: Call) -> ApiResult<Json<UnsubscribePage>> {
    let (email, account) = recipient_in(&call)?;
    let link = StopLink::new(&call.api, &email, account);
    Ok(lead_to(format!("/account#unsubscribe={}", link.token)))
}
