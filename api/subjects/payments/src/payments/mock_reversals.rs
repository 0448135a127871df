//! `POST /payments/{pay_no}/reversals`: plays the dashboard of the mock provider and the buyer's bank.
//! It also records the reversals that an app does not report.

use agora_actors::Consistency;
use agora_api_base::{
    endpoint::{Call, Endpoint, Later, Valid},
    request::{
        checked_body::{ValidFields, apply},
        inputs::{FreeText, Label, Plain},
    },
    response::{
        money::GivenMoney,
        problem::{ApiResult, Code, Problem},
        typed::Json,
    },
};
use agora_domain::{
    Command,
    command::CODE_CHARS_MAX,
    document::DocumentBody,
    order::PaymentMethod,
    payments::{Payment, ReversalReport, ReversalRequest, ReversalStatus},
    people::Permission,
};
use http::Method;
use schemars::JsonSchema;
use serde::Deserialize;

use super::view::{StoredPayment, parse_pay_no};
use crate::reversals::{ReversalView, show_reversal};

pub fn endpoint() -> Endpoint {
    Endpoint::write(Method::POST, "/api/v2/payments/{pay_no}/reversals", "reverseMockPayment", reverse)
        .needs(Permission::PaymentsWrite)
        .about("Reports a refund from the dashboard or a step of a dispute, for the mock or, with `providers:write`, an app.")
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "MockReversal")]
struct MockReversalBody {
    /// The provider's id, or any name. Reports with the same one are about the same reversal.
    provider_ref: Label<CODE_CHARS_MAX>,
    status: Plain<ReversalStatus>,
    /// Default: the whole payment.
    amount: Option<GivenMoney<1>>,
    reason: Option<FreeText>,
}

async fn reverse(mut call: Call, given: Later<Valid<MockReversalBody>>) -> ApiResult<Json<ReversalView>> {
    let payment = call.parsed("pay_no", Payment::KIND.name, parse_pay_no)?;
    let Valid(given) = given.receive(&mut call).await?;
    let reason = given.reason.unwrap_or_default();
    let report = ReversalReport { reason, ..ReversalReport::new(given.provider_ref, given.status, given.amount) };

    // The provider of a payment never changes.
    let view = call.api.shop.read(Consistency::Linearizable, None, call.deadline).await?;
    let stored = StoredPayment::find(&view, payment)?;
    let stored = stored.ok_or_else(|| Problem::not_found(Payment::KIND.name, payment.to_string()))?;
    drop(view);
    if stored.payment.provider != PaymentMethod::Mock && !stored.payment.provider.is_app() {
        let detail =
            "only payments of the mock or an app can be reversed by a request: a real provider reports that itself";
        return Err(Problem::new(Code::InvalidTransition, detail));
    }
    // This permission can replace the app, and with it all its answers.
    if stored.payment.provider.is_app() && !call.caller.permissions.has(Permission::ProvidersWrite) {
        return Err(Problem::new(Code::Forbidden, "a report in place of an app needs the permission providers:write"));
    }
    show_reversal(&call.write(Command::Reversal(Box::new(ReversalRequest::Report { payment, report }))).await?)
}
