//! The address in the header `List-Unsubscribe`. Mail programs post to it (RFC 8058), or open it in a
//! browser. Scanners of links open it too, so `GET` only leads to the page with the button.

use agora_actors::ReadView;
use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    kinds::RestockRequest,
    request::body::Nothing,
    response::{
        problem::{ApiResult, Code, Problem},
        schema::{about, string},
        typed::{Accepted, Json},
    },
    shared::settings::settings_in,
    state::ApiState,
};
use agora_domain::Uid;
use http::header::REFRESH;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

use super::{
    mail::{mailbox_in, stop_token},
    routes::withdraw_all,
};

const PATH: &str = "/api/v2/stock/requests/unsubscribe";

pub fn endpoints() -> Vec<Endpoint> {
    let all = [
        Endpoint::callback(PATH, "unsubscribeFromRestockMails", unsubscribe)
            .about("Withdraws all requests of an address, for the button of a mail program. The body is ignored."),
        Endpoint::get(PATH, Access::SignIn, "openUnsubscribePage", open)
            .about("Leads a browser to the page that withdraws all requests of an address."),
    ];
    all.map(|one| one.reads(&["token"]).describes(parameter).may_fail_with(&[Code::LinkExpired])).into()
}

#[derive(Serialize, JsonSchema)]
pub struct UnsubscribePage {
    /// The path to which the header `Refresh` leads.
    page: String,
}

pub fn parameter(name: &str) -> Option<Value> {
    (name == "token").then(|| about(string(), "The token in the header `List-Unsubscribe` of an e-mail."))
}

pub fn url(api: &ApiState, view: &ReadView, address: &str) -> ApiResult<Option<String>> {
    let origin = settings_in(view, &api.shop)?.public_url;
    Ok(origin.map(|origin| format!("{origin}{PATH}?token={}", stop_token(api, address))))
}

/// Returns the token of a request, and its mailbox.
fn token_of(call: &Call) -> ApiResult<(String, Uid)> {
    let token = call.query()?.get("token").unwrap_or_default().to_owned();
    let invalid = || Problem::new(Code::LinkExpired, "the link is not valid: use that of the latest e-mail");
    let mailbox = mailbox_in(&call.api, &token).ok_or_else(invalid)?;
    Ok((token, mailbox))
}

async fn unsubscribe(call: Call) -> ApiResult<Accepted<Nothing>> {
    let (_, mailbox) = token_of(&call)?;
    call.count_write()?;
    withdraw_all(&call, RestockRequest::of_mailbox(mailbox)).await
}

async fn open(call: Call) -> ApiResult<Json<UnsubscribePage>> {
    let (token, _) = token_of(&call)?;
    Ok(lead_to(format!("/account#stop={token}")))
}

pub fn lead_to(page: String) -> Json<UnsubscribePage> {
    let refresh = format!("0; url={page}");
    Json::new(&UnsubscribePage { page }).with_header(REFRESH, &refresh)
}
