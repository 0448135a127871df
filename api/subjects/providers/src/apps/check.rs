//! `POST /apps/{id}/check`: sends samples to an app, and explains its wrong answers.

use std::time::Duration;

use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    request::headers::Reading,
    response::{
        problem::{ApiResult, Code},
        typed::Json,
    },
    shared::{app_clients::app_client, settings::settings_in},
};
use agora_connectors::{AppClient, ProviderError, WebhookSecret};
use agora_domain::{Uid, app::App, document::DocumentId, id::PrefixedId, people::Permission, time::Timestamp};
use http::Method;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Value, json};
use tokio::time::{Instant, timeout_at};

use super::protocol::{CHECKED_CALLS, samples};

/// Maximum time for all calls together.
const CHECK_TIMEOUT: Duration = Duration::from_secs(8);
/// Maximum time for one call. A checkout and a callback wait no longer.
const CALL_TIMEOUT: Duration = Duration::from_secs(4);
/// Time after which the sample of a payment expires, in milliseconds.
const TIME_TO_PAY_MS: i64 = 60 * 60_000;

pub fn endpoint() -> Endpoint {
    Endpoint::act(Method::POST, "/api/v2/apps/{app_id}/check", "checkApp", check)
        .needs(Permission::ProvidersWrite)
        .requires(Access::Shop)
        .about("Sends samples with `test: true` to an app, and one with a wrong signature. Tries no refund or label.")
        .may_fail_with(&[Code::ProviderUnavailable])
}

#[derive(Serialize, JsonSchema)]
struct AppCheck {
    /// Whether no call has a `fault`.
    passed: bool,
    /// The calls in the order in which they were made.
    calls: Vec<CheckedAppCall>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct CheckedAppCall {
    /// The type of the call, or `signature` for the one that the app must reject.
    r#type: &'static str,
    /// Explains what is wrong with the answer; null if it is right.
    fault: Option<String>,
}

async fn check(call: Call, id: DocumentId<App>) -> ApiResult<Json<AppCheck>> {
    let view = call.view(Reading::One).await?;
    let (app, mut client) = app_client(&call.api, &view, id.uid())?;
    let currency = settings_in(&view, &call.api.shop)?.currency;
    drop(view);
    client.is_test = true;

    let now_ms = call.api.shop.wall_ms();
    let deadline = Instant::now() + CHECK_TIMEOUT;
    let pay_no = Uid(call.api.new_trace()).to_string();
    let mut calls = Vec::new();
    let mut answered = None;
    let mut reference = Value::Null;
    for &(name, capability, judge) in CHECKED_CALLS {
        if !app.capabilities.contains(&capability) {
            continue;
        }
        let mut data = samples()[name.replace('.', "_")]["data"].take();
        if data.get("pay_no").is_some() {
            data["pay_no"] = json!(pay_no);
            data["reference"] = reference.clone();
            data["callback_url"] = Value::Null;
            data["amount"]["currency"] = json!(currency.map(|currency| currency.to_string()));
            data["expires_at"] = json!(Timestamp::clamped(now_ms + TIME_TO_PAY_MS));
        }

        let answer = send(&client, name, data.clone(), now_ms, deadline).await;
        if let Ok(answer) = &answer
            && answered.is_none()
        {
            reference = answer["reference"].clone();
            answered = Some((name, data.clone()));
        }
        let fault = answer.and_then(|answer| judge(&data, &answer)).err();
        calls.push(CheckedAppCall { r#type: name, fault: fault.as_ref().map(ToString::to_string) });
    }

    if let Some((name, data)) = answered {
        client.secrets = Vec::from_iter(WebhookSecret::parse(&WebhookSecret::text_of(&[0; 32])).zip(Some(i64::MAX)));
        let fault = match send(&client, name, data, now_ms, deadline).await {
            Err(ProviderError::Keys(_)) => None,
            Err(other) => Some(format!("a wrong signature must get the status 401: {other}")),
            Ok(_) => Some("the app accepts a wrong signature, so anybody can call it: respond with 401".to_owned()),
        };
        calls.push(CheckedAppCall { r#type: "signature", fault });
    }
    Ok(Json::new(&AppCheck { passed: calls.iter().all(|one| one.fault.is_none()), calls }))
}

async fn send(
    client: &AppClient,
    name: &str,
    data: Value,
    now_ms: i64,
    deadline: Instant,
) -> Result<Value, ProviderError> {
    let late =
        |_| ProviderError::Unavailable(format!("no response within {CALL_TIMEOUT:?}, or {CHECK_TIMEOUT:?} in all"));
    timeout_at(deadline.min(Instant::now() + CALL_TIMEOUT), client.call(name, data, now_ms)).await.map_err(late)?
}
