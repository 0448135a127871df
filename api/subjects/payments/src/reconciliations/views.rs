//! Reconciliations in responses, and the schemas of their endpoints.

use agora_actors::{ReadView, Written};
use agora_api_base::{
    documents::{self, DocumentView, path_id},
    endpoint::{Call, written_document},
    response::{
        page,
        problem::{ApiResult, Success},
        reply::Reply,
        schema::{
            body, boolean, count, id, integer, list, maybe_count, object, of, one_of, or_null, string, text, time,
        },
    },
};
use agora_domain::{
    Document,
    command::TEXT_CHARS_MAX,
    payments::{Difference, Reconciliation},
};
use serde::Serialize;
use serde_json::{Value, json};

pub const STATUSES: [&str; 7] =
    ["RUNNING", "AWAITING_FILE", "FAILED", "DIFFERENCES", "MATCHED", "CLOSED", "UNCONFIRMED"];
const ACTIONS: [&str; 13] = [
    "QUERY_PAYMENT",
    "CHECK_REFUND",
    "FIND_ORIGIN",
    "ASK_PROVIDER",
    "SETTLE_AMOUNT",
    "REFUND_DUPLICATE",
    "REVIEW_REVERSAL",
    "COMPARE_EARLIER_DAY",
    "BOOK_REFUND",
    "BOOK_FAILED_REFUND",
    "BOOK_DISPUTE",
    "BOOK_CHARGEBACK",
    "BOOK_WON_DISPUTE",
];

#[derive(Serialize)]
pub struct ReconciliationView {
    #[serde(flatten)]
    document: DocumentView<Reconciliation>,
    can_close: bool,
    provisional: bool,
}

impl ReconciliationView {
    pub fn new(call: &Call, document: &Document, log_index: u64) -> ApiResult<Self> {
        let body: Reconciliation = document.read()?;
        Ok(Self {
            can_close: body.obstacle_to_closing(&call.principal().public_name()).is_none(),
            provisional: body.is_provisional(),
            document: DocumentView::with(body, document, log_index),
        })
    }
}

/// Returns the reconciliation that the path names.
pub fn find(call: &Call, view: &ReadView) -> ApiResult<Document> {
    documents::find(view, path_id::<Reconciliation>(call)?)
}

pub fn show_written(call: &Call, written: &Written, success: Success) -> ApiResult<Reply> {
    let document = written_document(written)?;
    let reply = Reply::json(success, &ReconciliationView::new(call, document, written.index)?);
    Ok(reply.version(document.version).written(written.index, written.replayed))
}

pub fn schemas() -> Value {
    let provider = || one_of(&["wechat", "alipay", "stripe", "mock"]);
    let numbers = || json!({"type": "array", "items": string()});
    json!({
        "NewReconciliation": body([
            ("provider", provider()),
            ("provider_account_id?", id("pva_")),
            ("date?", json!({"type": "string", "description": "Such as 2026-11-20, or today or yesterday."})),
            ("window?", json!({"type": "string", "description": "Instead of a date: from 1m to 24h."})),
        ]),
        "DayClosing": body([("note?", text(TEXT_CHARS_MAX))]),
        "DifferenceResolution": body([("note?", text(TEXT_CHARS_MAX)), ("book?", boolean())]),
        "SignOff": object([("by", string()), ("note", string())]),
        "TransferTotals": object([
            ("payments", count()),
            ("paid_minor", integer()),
            ("refunds", count()),
            ("refunded_minor", integer()),
        ]),
        "ComparedTotals": object([
            ("currency", string()),
            ("local", of("TransferTotals")),
            ("remote", of("TransferTotals")),
            ("fees_minor", integer()),
        ]),
        "ComparisonSummary": object([
            ("source", one_of(&["DOWNLOAD", "UPLOAD", "QUERY"])),
            ("compared_at", time()),
            ("matched", count()),
            ("in_flight", count()),
            ("of_other_days", numbers()),
            ("deferred", numbers()),
            ("totals", list("ComparedTotals")),
        ]),
        "Reconciliation": documents::schema::<Reconciliation>(object([
            ("provider", provider()),
            ("provider_account_id", or_null(id("pva_"))),
            ("date", or_null(string())),
            ("from", time()),
            ("to", time()),
            ("status", one_of(&STATUSES)),
            ("result", or_null(of("ComparisonSummary"))),
            ("open_differences", count()),
            ("resolved_differences", count()),
            ("unlisted_differences", count()),
            ("unbooked_differences?", count()),
            ("uploaded_by?", string()),
            ("failures", count()),
            ("last_error", or_null(string())),
            ("next_at", or_null(time())),
            ("closed", or_null(of("SignOff"))),
            ("can_close", boolean()),
            ("provisional", boolean()),
        ])),
        "ReconciliationPage": page::schema("Reconciliation"),
        "Difference": documents::schema::<Difference>(object([
            ("reconciliation_id", id("rec_")),
            ("status", one_of(&["OPEN", "RESOLVED"])),
            ("resolution", or_null(of("SignOff"))),
            ("reversal_id?", id("rev_")),
            ("uploaded_by?", string()),
            ("class", one_of(&["MISSING_LOCAL", "MISSING_REMOTE", "AMOUNT", "STATUS", "DUPLICATE"])),
            ("kind", one_of(&["PAYMENT", "REFUND", "REVERSAL"])),
            ("number", string()),
            ("provider_ref", string()),
            ("order_no", or_null(string())),
            ("local", or_null(of("Money"))),
            ("remote", or_null(of("Money"))),
            ("line", maybe_count()),
            ("suggested_action", one_of(&ACTIONS)),
        ])),
        "DifferencePage": page::schema("Difference"),
    })
}
