//! The calls to apps: their types for the reference, and what a check expects. `protocol.json` has a
//! sample of each.

use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    response::{problem::ApiResult, typed::Json},
    shared::rate_calls::read_rates,
};
use agora_connectors::{
    AppLabelRequest, AppLabels, AppParcel, AppParcelNumber, AppPayment, AppPaymentState, AppRefund, AppRefundState,
    AppScans, AppStatement, AppStatementRequest, AppWaybill, ProviderError, read_answer,
};
use agora_domain::{
    app::AppCapability,
    order::PaymentMethod,
    payments::PaymentReport,
    people::Permission,
    pricing::{AppTaxRates, RatedGoods, ServiceRates},
};
use schemars::JsonSchema;
use serde_json::Value;

#[derive(JsonSchema)]
#[schemars(inline)]
#[allow(dead_code, reason = "it only declares a schema")]
struct AppCall<Question, Answer> {
    /// The `type` in the body of the call.
    r#type: String,
    /// The `data` in the body of the call.
    data: Question,
    /// The body of the app's response, with status 200.
    answer: Answer,
}

#[derive(JsonSchema)]
#[allow(dead_code, reason = "it only declares a schema")]
struct AppProtocol {
    /// Begins a payment. For a known `pay_no`, the app returns its present state.
    payment_create: AppCall<AppPayment<'static>, AppPaymentState>,
    /// Requests the state of a payment, after a callback and every five minutes. An unknown one is `OPEN`.
    payment_query: AppCall<AppPayment<'static>, AppPaymentState>,
    /// Ends a payment. It is `CLOSED`, also if it is unknown, or `PAID` if the buyer was faster. After
    /// `OPEN`, the call is repeated.
    payment_close: AppCall<AppPayment<'static>, AppPaymentState>,
    /// Returns money to the buyer. For a known `refund_no`, the app returns its present state.
    refund_create: AppCall<AppRefund<'static>, AppRefundState>,
    /// Requests the state of a refund. An unknown one gets the status 404.
    refund_query: AppCall<AppRefund<'static>, AppRefundState>,
    /// Requests the transfers and fees of a day, from an app with the capability `STATEMENTS`.
    statement_list: AppCall<AppStatementRequest<'static>, AppStatement>,
    /// Requests the fees of all services for a parcel.
    shipping_rates: AppCall<RatedGoods, ServiceRates>,
    /// Requests the tax rates of goods at an address. It reports no sale.
    tax_rates: AppCall<RatedGoods, AppTaxRates>,
    /// Buys a label. For a known `reference`, the app returns the same number.
    waybill_create: AppCall<AppParcel, AppWaybill>,
    /// Requests labels for printing.
    waybill_labels: AppCall<AppLabelRequest, AppLabels>,
    /// Requests the events of a parcel every two hours, also for a number that staff have typed.
    waybill_track: AppCall<AppParcelNumber, AppScans>,
    /// Cancels an unused label. It may be repeated.
    waybill_cancel: AppCall<AppParcelNumber, AppDone>,
}

/// An empty object.
#[derive(JsonSchema)]
#[allow(dead_code, reason = "it only declares a schema")]
struct AppDone {}

/// Judges the answer to a sample. Receives the `data` and the answer.
type AnswerCheck = fn(&Value, &Value) -> Result<(), ProviderError>;

/// The calls of a check, in their order. Refunds and labels are missing, because they move real money.
pub const CHECKED_CALLS: &[(&str, AppCapability, AnswerCheck)] = &[
    ("payment.create", AppCapability::Payments, |_, answer| expect_payment(answer, true, "OPEN")),
    ("payment.query", AppCapability::Payments, |_, answer| expect_payment(answer, false, "OPEN")),
    ("payment.close", AppCapability::Payments, |_, answer| expect_payment(answer, false, "CLOSED")),
    ("statement.list", AppCapability::Statements, AppStatement::check),
    ("shipping.rates", AppCapability::ShippingRates, |data, answer| {
        read_rates(false, &read_answer(data)?, answer).map(drop)
    }),
    ("tax.rates", AppCapability::Tax, |data, answer| read_rates(true, &read_answer(data)?, answer).map(drop)),
    ("waybill.track", AppCapability::Labels, |_, answer| AppScans::read(answer).map(drop)),
];

/// Some providers cannot close a payment before it expires, so it may always stay open.
fn expect_payment(answer: &Value, is_new: bool, status: &str) -> Result<(), ProviderError> {
    let report = read_answer::<AppPaymentState>(answer)?.report(PaymentMethod::App(1), is_new, 0)?;
    if answer["status"] == status || report == PaymentReport::StillOpen {
        return Ok(());
    }
    Err(ProviderError::Refused(format!("nobody has paid the sample: expected {status}, received {}", answer["status"])))
}

pub fn samples() -> Value {
    include_str!("protocol.json").parse().expect("the samples are JSON")
}

pub fn endpoint() -> Endpoint {
    Endpoint::get("/api/v2/app-protocol", Access::Shop, "getAppProtocol", read).needs(Permission::SettingsRead).about(
        "Returns a sample of each call to an app. The shop posts `{type, version, test, data}`, signed according to \
         Standard Webhooks.",
    )
}

async fn read(_: Call) -> ApiResult<Json<AppProtocol>> {
    Ok(Json::unchecked(Json::new(&samples()).into()))
}
