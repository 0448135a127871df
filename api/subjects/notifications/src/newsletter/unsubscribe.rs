//! The link that stops all offers to an address. It never expires. Mail programs post to it (RFC 8058),
//! while `GET` only leads to a page, because scanners open links.

use agora_actors::Consistency;
use agora_api_base::{
    access::{auth::Access, identity::read},
    endpoint::{Call, Endpoint},
    request::body::Nothing,
    response::{
        problem::{ApiResult, Code, Problem, Success},
        reply::Reply,
    },
    shared::buyers::mail_consent::MailConsent,
    state::ApiState,
};
use agora_domain::shop::ShopLanguage;
use serde_json::json;

use crate::restock::unsubscribe::{UnsubscribePage, lead_to, parameter};

const PATH: &str = "/api/v2/subscribers/unsubscribe";
const TOKEN_PURPOSE: &str = "unsubscription";

pub fn endpoints() -> Vec<Endpoint> {
    let all = [
        Endpoint::callback(PATH, "unsubscribeFromOffers", unsubscribe)
            .about("Stops the newsletter and all other offers to an address. The body is ignored.")
            .starts::<Nothing>(),
        Endpoint::get(PATH, Access::SignIn, "openOffersUnsubscribePage", open)
            .about("Leads a browser to the page that stops all offers to an address.")
            .returns::<UnsubscribePage>(),
    ];
    all.map(|one| one.reads(&["token"]).describes(parameter).may_fail_with(&[Code::LinkExpired])).into()
}

pub struct StopLink {
    token: String,
}

impl StopLink {
    pub fn new(api: &ApiState, email: &str) -> Self {
        Self { token: api.tokens.address_token(TOKEN_PURPOSE, email) }
    }

    pub fn page(&self, language: ShopLanguage) -> String {
        format!("/account?lang={}#unsubscribe={}", language.code(), self.token)
    }

    pub fn url(&self, origin: &str) -> String {
        format!("{origin}{PATH}?token={}", self.token)
    }
}

fn address_in(call: &Call) -> ApiResult<String> {
    let email = call.api.tokens.linked_address(TOKEN_PURPOSE, call.query()?.get("token").unwrap_or_default());
    email.ok_or_else(|| Problem::new(Code::LinkExpired, "the link is not valid: use that of the latest e-mail"))
}

/// It is not counted as a write of its network, because one mail provider sends the clicks of many readers.
async fn unsubscribe(call: Call) -> ApiResult<Reply> {
    let email = address_in(&call)?;
    let view = read(&call.api, Consistency::Linearizable, None).await?;
    MailConsent::of(&view, &email)?.unsubscribe(&call).await?;
    Ok(Reply::json(Success::Accepted, &json!({})))
}

async fn open(call: Call) -> ApiResult<Reply> {
    let link = StopLink::new(&call.api, &address_in(&call)?);
    Ok(lead_to(format!("/account#unsubscribe={}", link.token)))
}
