//! `POST /payments/{pay_no}/reversals`: plays the dashboard of the mock provider and the buyer's bank.

use agora_actors::Consistency;
use agora_api_base::{
    endpoint::{Call, Endpoint},
    request::{body::parse, check::Check},
    response::{
        money::Amount,
        problem::{ApiResult, Code, Problem},
        reply::Reply,
        schema::{body, label, money, of, text},
    },
};
use agora_domain::{
    Command,
    command::{CODE_CHARS_MAX, TEXT_CHARS_MAX},
    document::DocumentBody,
    order::PaymentMethod,
    payments::{Payment, ReversalReport, ReversalRequest, ReversalStatus},
    people::Permission,
};
use http::Method;
use serde::Deserialize;
use serde_json::{Value, json};

use super::view::{StoredPayment, parse_pay_no};
use crate::reversals::show_reversal;

pub fn endpoint() -> Endpoint {
    Endpoint::write(Method::POST, "/api/v2/payments/{pay_no}/reversals", "reverseMockPayment", reverse)
        .needs(Permission::PaymentsWrite)
        .about("Lets the mock provider report a refund from its dashboard, or a step of a dispute.")
        .takes("MockReversal")
        .gives("Reversal")
}

pub fn schemas() -> Value {
    json!({"MockReversal": body([
        ("provider_ref", label(CODE_CHARS_MAX)),
        ("status", of("ReversalStatus")),
        ("amount?", money(1)),
        ("reason?", text(TEXT_CHARS_MAX)),
    ])})
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct MockReversalBody<'a> {
    provider_ref: String,
    status: ReversalStatus,
    #[serde(borrow)]
    amount: Option<Amount<'a>>,
    reason: Option<String>,
}

impl MockReversalBody<'_> {
    fn into_report(self) -> ApiResult<ReversalReport> {
        let mut check = Check::default();
        let provider_ref = check.label(format_args!("/provider_ref"), &self.provider_ref, CODE_CHARS_MAX);
        let amount = self.amount.and_then(|given| check.refund_amount(&given));
        let reason = check.text(format_args!("/reason"), self.reason);
        let (provider_ref, reason) = check.done(provider_ref.zip(reason))?;
        Ok(ReversalReport { reason, ..ReversalReport::new(provider_ref, self.status, amount) })
    }
}

async fn reverse(mut call: Call) -> ApiResult<Reply> {
    let payment = call.parsed("pay_no", Payment::KIND.name, parse_pay_no)?;
    let report = parse::<MockReversalBody<'_>>(&call.body().await?)?.into_report()?;
    // The provider of a payment never changes.
    let view = call.api.shop.read(Consistency::Linearizable, None, call.deadline).await?;
    let stored = StoredPayment::find(&view, payment)?;
    let stored = stored.ok_or_else(|| Problem::not_found(Payment::KIND.name, payment.to_string()))?;
    drop(view);
    if stored.payment.provider != PaymentMethod::Mock {
        let detail = "only payments of the mock can be reversed by a request: a real provider reports that itself";
        return Err(Problem::new(Code::InvalidTransition, detail));
    }
    show_reversal(&call.write(Command::Reversal(Box::new(ReversalRequest::Report { payment, report }))).await?)
}
