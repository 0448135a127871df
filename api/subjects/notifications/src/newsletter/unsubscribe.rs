//! The link that stops all offers to an address. It never expires. Mail programs post to it (RFC 8058),
//! while `GET` only leads to a page, because scanners open links.

use agora_actors::{Consistency, ReadView};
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
use agora_domain::{Uid, shop::ShopLanguage};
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
    /// See [`MailConsent::holder`].
    pub fn new(api: &ApiState, holder: Uid) -> Self {
        Self { token: api.tokens.link_token(TOKEN_PURPOSE, holder) }
    }

    /// Returns `None` if neither a subscriber nor an account has the address.
    pub fn of(api: &ApiState, view: &ReadView, email: &str) -> ApiResult<Option<Self>> {
        Ok(MailConsent::of(view, email)?.holder().map(|holder| Self::new(api, holder)))
    }

    pub fn page(&self, language: ShopLanguage) -> String {
        format!("/account?lang={}#unsubscribe={}", language.code(), self.token)
    }

    pub fn url(&self, origin: &str) -> String {
        format!("{origin}{PATH}?token={}", self.token)
    }
}

fn holder_in(call: &Call) -> ApiResult<Uid> {
    let holder = call.api.tokens.linked_id(TOKEN_PURPOSE, call.query()?.get("token").unwrap_or_default());
    holder.ok_or_else(|| Problem::new(Code::LinkExpired, "the link is not valid: use that of the latest e-mail"))
}

/// It is not counted as a write of its network, because one mail provider sends the clicks of many readers.
async fn unsubscribe(call: Call) -> ApiResult<Reply> {
    let holder = holder_in(&call)?;
    let view = read(&call.api, Consistency::Linearizable, None).await?;
    let erased = || Problem::new(Code::LinkExpired, "the shop has erased this address, and no longer exports it");
    MailConsent::of_holder(&view, holder)?.ok_or_else(erased)?.unsubscribe(&call).await?;
    Ok(Reply::json(Success::Accepted, &json!({})))
}

async fn open(call: Call) -> ApiResult<Reply> {
    let link = StopLink::new(&call.api, holder_in(&call)?);
    Ok(lead_to(format!("/account#unsubscribe={}", link.token)))
}
