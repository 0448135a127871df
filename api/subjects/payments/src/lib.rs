//! Money: payments, refunds, reversals, their reconciliation with the providers, and the ledger.

pub mod jobs;
mod ledger;
mod payments;
mod period;
pub mod reconciliations;
mod refunds;
mod reversals;

use agora_api_base::{
    endpoint::Endpoint,
    prometheus::MetricsPage,
    state::ApiState,
    subject::{Chapter, Subject},
};

use crate::{jobs::provider_work::start, reconciliations::backlog::Backlog};

pub const SUBJECT: Subject = Subject { chapter: CHAPTER, start, write_metrics, ..Subject::of(endpoints) };

const CHAPTER: Chapter = Chapter {
    title: "Payments",
    tags: &[
        ("payments", "Payments", "A payment is one attempt to pay an order. An order keeps the money of one."),
        ("refunds", "Refunds", "Money that the shop returns, with its approval."),
        ("reversals", "Disputes", "Money that a provider takes back, or refunds from its own dashboard."),
        ("reconciliations", "Reconciliation", "The daily comparison with the records of each provider."),
        ("ledger", "Ledger", "The double-entry books of all money."),
    ],
};

fn endpoints() -> Vec<Endpoint> {
    [
        payments::endpoints(),
        refunds::endpoints(),
        reversals::endpoints(),
        reconciliations::endpoints(),
        ledger::endpoints(),
        ledger::checks::endpoints(),
        ledger::receipts::endpoints(),
    ]
    .concat()
}

fn write_metrics(api: &ApiState, page: &mut MetricsPage) {
    payments::write_metrics(api, page);
    jobs::payment_starts::write_metrics(api, page);
    jobs::webhook_checks::write_metrics(api, page);
    let Ok(view) = api.shop.read_local() else { return };
    ledger::checks::write_metrics(&view, page);
    page.head("agora_revenue", "gauge", "Paid sales less refunds, without tax and shipping, in major units.");
    for row in view.revenue().unwrap_or_default() {
        let major = (row.credit_minor - row.debit_minor) as f64 / f64::from(10_u32.pow(row.currency.exponent()));
        page.sample("agora_revenue", &format!("currency=\"{}\"", row.currency), major);
    }
    if let Ok(Backlog { differences, overdue_days }) = Backlog::of(&view) {
        page.gauge("agora_reconciliation_differences", "Open differences to the providers' records.", differences);
        page.gauge("agora_reconciliation_overdue_days", "Days whose reconciliation is overdue.", overdue_days);
    }
}
