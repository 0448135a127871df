//! Delivery and returns: shipments, carriers and after-sales cases.

mod aftersales;
pub mod carriers;
mod jobs;
mod parsed;
mod revocations;
mod shipments;
mod shortfalls;

use agora_api_base::{
    endpoint::Endpoint,
    prometheus::MetricsPage,
    state::ApiState,
    subject::{Chapter, Subject},
};
use agora_domain::document::DocumentRules;

pub const SUBJECT: Subject = Subject { kinds: KINDS, chapter: CHAPTER, start, write_metrics, ..Subject::of(endpoints) };

static KINDS: &[DocumentRules] = &[DocumentRules::of::<carriers::label_copy::LabelCopy>()];

const CHAPTER: Chapter = Chapter {
    title: "Fulfilment",
    tags: &[
        ("shipments", "Shipments", "Parcels, with their labels and tracking."),
        (
            "aftersales",
            "After-sales",
            "Returns, exchanges and claims. `allowed_actions` lists the next steps of a case.",
        ),
        ("revocations", "Withdrawals from orders", "The statements by which consumers use their right of withdrawal."),
        ("shortfalls", "Shortfalls", "Benefits that orders keep although their reason was taken back."),
        ("carriers", "Carriers", "The carriers that the shop knows."),
        ("carrier-accounts", "Carrier accounts", "The accounts of the shop at carriers and tracking services."),
    ],
};

fn endpoints() -> Vec<Endpoint> {
    [
        shipments::endpoints(),
        aftersales::endpoints(),
        revocations::endpoints(),
        shortfalls::endpoints(),
        carriers::endpoints(),
    ]
    .concat()
}

fn start(api: &ApiState) {
    jobs::carrier_calls::start(api);
    jobs::shipping_reports::start(api);
}

fn write_metrics(api: &ApiState, page: &mut MetricsPage) {
    carriers::write_metrics(api, page);
}
